//! All access to files. Others can choose paths and links in a project, so code gets a [`Dir`] that
//! it cannot leave, or reads a file that the user has [`named`]. Errors contain the path, and
//! writes are atomic.
//!
//! Start reading at [`Dir`], and then at [`KeyDir`], the only type that opens private keys.

#![expect(
    clippy::disallowed_methods,
    reason = "all access to the disk goes through this module"
)]

mod dir_lock;
mod dir;
mod error;
mod git;
mod git_index;
pub mod gitignore;
mod key_paths;
mod keys;
mod links;
pub mod named;
mod named_path;
mod new_dir;
pub mod process;
mod redirected;
mod revision;
mod secret_bytes;
mod secret_manifests;
mod size_limit;
#[doc(hidden)]
pub mod testing;
#[cfg(test)]
#[cfg(unix)]
mod tests;
pub mod text;
mod write;
pub mod conflict;
pub mod key_detection;

pub use dir::Dir;
pub use dir_lock::DirLock;
pub use error::{Error, PathRefusal, RefusalReason};
pub use git::GitError;
pub use key_paths::{is_identity_dir, is_in_key_tree, is_key_file};
pub use keys::{KeyDir, KeyListings};
pub use links::path_to_enclosing_project;
pub use named_path::UserPath;
pub use redirected::RedirectedFile;
pub use revision::{Extent, Revision, RevisionError};
pub use secret_bytes::SecretBytes;
pub use size_limit::SizeLimit;
pub use write::{FileMode, IfExists, NewFile, Staging};

use std::path::Path;

/// The prefix of the names of temporary files and folders, which are renamed once they are
/// complete.
pub const TEMPORARY_PREFIX: &str = ".fabkube-";

/// The file in which a project names its version of fabkube. It is not temporary.
pub const VERSION_FILE: &str = ".fabkube-version";

/// A path with `/` between its parts, on every system.
pub fn to_slash_path(path: &Path) -> String {
    path.to_string_lossy()
        .replace(std::path::MAIN_SEPARATOR, "/")
}

/// The parent folder of a path; `.` if the path names none.
pub fn parent(path: &Path) -> &Path {
    path.parent()
        .filter(|dir| !dir.as_os_str().is_empty())
        .unwrap_or(Path::new("."))
}
