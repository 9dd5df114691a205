//! Why a file cannot be used: the system has failed, or a rule forbids it.

use crate::conflict::MergeConflict;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// A failed operation on a path.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The operating system has reported an error.
    #[error("could not {action} `{}`", path.display())]
    Failed {
        /// The verb for the message, such as `read`.
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// fabkube refuses to use the path.
    #[error(transparent)]
    Refused(#[from] PathRefusal),
}

/// A path that fabkube does not use, because somebody else may have chosen it.
#[derive(Clone, Debug, thiserror::Error)]
#[error("`{}` {reason}", path.display())]
pub struct PathRefusal {
    pub path: PathBuf,
    pub reason: RefusalReason,
}

/// The rule that a path breaks. It is displayed as the rest of a sentence about that path.
#[derive(Clone, Debug, thiserror::Error)]
pub enum RefusalReason {
    /// The path leads out of this folder, to which it is confined.
    #[error("leads out of `{}`", .0.display())]
    LeadsOutside(PathBuf),
    /// The path leads into this hidden folder, such as `.git`.
    #[error("leads into the hidden folder `{}`", .0.file_name().unwrap_or_default().display())]
    EntersHiddenDir(PathBuf),
    /// The path is a link that disguises another type of file, such as a key named `values.yaml`.
    #[error("is a link to another type of file")]
    LinkToOtherFileType,
    /// The path is a link, and would be written through.
    #[error("is a link, and fabkube does not write through links")]
    Link,
    /// The path is a pipe, a device or another special file.
    #[error("is not a regular file")]
    SpecialFile,
    /// The content for a public file contains a private key.
    #[error("would contain a private key")]
    ContainsPrivateKey,
    /// The path leads to a private key or a Secret, which the caller may not open.
    #[error("leads to a private key or a Secret")]
    KeyFile,
    /// The path is a link in the folder of keys.
    #[error("is a link in the folder of keys")]
    LinkAmongKeys,
    /// The file has git's conflict markers, which begin at this line.
    #[error("has a merge conflict")]
    MergeConflict { line: u32 },
    /// A rendered manifest has git's conflict markers.
    #[error("has a merge conflict")]
    ConflictInRenderedFile,
    /// A file such as `.gitignore` has an unsupported pattern at this line.
    #[error("has an unsupported pattern")]
    UnsupportedPattern { line: u32 },
    /// The file has bytes that are not text, beginning at this line.
    #[error("is neither UTF-8 text, nor UTF-16 with a byte order mark (BOM)")]
    NotText { line: u32 },
    /// The file is larger than any file of its kind may be.
    #[error("is larger than {mebibytes} MiB")]
    TooLarge { mebibytes: u64 },
}

impl RefusalReason {
    pub(crate) fn into_error_at(self, path: &Path) -> Error {
        Error::Refused(PathRefusal {
            path: path.to_owned(),
            reason: self,
        })
    }
}

impl Error {
    /// An error of the operating system, with the action that failed and its path.
    pub(crate) fn io(action: &'static str, path: &Path, source: io::Error) -> Self {
        Self::Failed {
            action,
            path: path.to_path_buf(),
            source,
        }
    }

    /// Whether the operation failed on a path that is a folder, where a file was expected.
    pub fn path_is_dir(&self) -> bool {
        // Windows reports this as a denied permission.
        matches!(self, Self::Failed { path, .. } if path.is_dir())
    }

    /// Whether a file or folder could not be written, because it is read-only for this user.
    pub fn is_read_only(&self) -> bool {
        let Self::Failed { action, source, .. } = self else {
            return false;
        };
        let is_write = action.starts_with("write") || action.starts_with("create");
        is_write
            && (self.is_permission_denied() || source.kind() == io::ErrorKind::ReadOnlyFilesystem)
    }

    /// Whether the permission was denied.
    pub fn is_permission_denied(&self) -> bool {
        matches!(self, Self::Failed { source, .. } if source.kind() == io::ErrorKind::PermissionDenied)
    }
}

pub(crate) type Result<T> = std::result::Result<T, Error>;

/// Fails for a certificate, a template or the like with a merge conflict. Their parsers would
/// silently take one side, or both. Other files, such as a chaincode's, may quote markers.
pub(crate) fn check_no_merge_conflict(path: &Path, bytes: &[u8]) -> Result<()> {
    let Some(MergeConflict { line, .. }) = MergeConflict::find(bytes) else {
        return Ok(());
    };
    // The readers of these two files join both sides, or say how to.
    if path.ends_with("backup.pub") || path.ends_with("sealed/recipients") {
        return Ok(());
    }
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("pem" | "crt" | "cer" | "crl" | "pub" | "json" | "j2" | "sh") => {}
        Some("age") => return Ok(()),
        _ if crate::is_in_key_tree(path) => {}
        _ => return Ok(()),
    }
    Err(RefusalReason::MergeConflict { line }.into_error_at(path))
}

/// A function for `map_err` that adds the action and the path to an I/O error.
pub(crate) fn io_context<'a>(
    action: &'static str,
    path: &'a Path,
) -> impl FnOnce(io::Error) -> Error + 'a {
    move |source| Error::io(action, path, source)
}

/// Whether a path does not exist. This includes a missing parent folder, or a file in its place.
pub(crate) fn is_missing(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory
    )
}

/// Converts the result of an operation on `path`: `None` if the path does not exist. A broken link
/// on the way is an error.
pub(crate) fn none_if_missing<T>(
    path: &Path,
    action: &'static str,
    result: io::Result<T>,
) -> Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if is_missing(&error) => match broken_link_error(path) {
            Some(link_error) => Err(link_error),
            None => Ok(None),
        },
        Err(error) => Err(Error::io(action, path, error)),
    }
}

/// An error for a broken link on the way to a path, if that is why nothing was found. Its target
/// may be on a disk that is not mounted, so it must not be created again.
pub(crate) fn broken_link_error(path: &Path) -> Option<Error> {
    let (link, metadata) = path
        .ancestors()
        .find_map(|path| Some((path, path.symlink_metadata().ok()?)))?;
    if !metadata.is_symlink() || fs::metadata(link).is_ok() {
        return None;
    }

    let target = fs::read_link(link).ok()?;
    let reason = format!("it points to `{}`, which does not exist", target.display());
    Some(Error::io("follow the link", link, io::Error::other(reason)))
}
