//! Files that the command line names, and those with a fixed name in the project. They can be
//! anywhere, but not through a link that leaves its repository.

use crate::error::{Error, RefusalReason, Result, none_if_missing};
use crate::{Dir, FileMode, SizeLimit, UserPath};
use std::fs;
use std::path::{Path, PathBuf};

/// The bytes of a text file, or `None` if it does not exist. Outside of projects, it can be a pipe.
pub fn read(path: &UserPath) -> Result<Option<Vec<u8>>> {
    read_within(path, SizeLimit::TEXT)
}

/// Like [`read`], for a file with another limit.
pub fn read_within(path: &UserPath, limit: SizeLimit) -> Result<Option<Vec<u8>>> {
    let resolved_path = path.resolve()?;
    if resolved_path.untrusted_link.is_some() && crate::is_key_file(&resolved_path.real_path) {
        return Err(RefusalReason::KeyFile.into_error_at(path));
    }
    if let Ok(metadata) = resolved_path.real_path.metadata()
        && !metadata.is_file()
        && !metadata.is_dir()
        && resolved_path.is_in_shared_tree(path.real_project().as_deref())
    {
        return Err(RefusalReason::SpecialFile.into_error_at(path));
    }
    none_if_missing(path, "read", fs::File::open(path))?
        .map(|file| limit.read(path, file))
        .transpose()
}

/// Whether a file or folder exists. Fails like [`Dir::exists`].
pub fn exists(path: &UserPath) -> Result<bool> {
    path.resolve()?;
    Ok(none_if_missing(path, "access", fs::metadata(path))?.is_some())
}

/// Whether others can change a file: it is in a repository or a project, or a link there leads to
/// it.
pub fn is_reached_through_repository(path: &UserPath) -> Result<bool> {
    let resolved_path = path.resolve()?;
    Ok(
        resolved_path.is_in_shared_tree(path.real_project().as_deref())
            || resolved_path.untrusted_link.is_some(),
    )
}

/// The real path of a file; `None` if the file is a link, or if a link of a repository or a project
/// is on the way.
pub fn real_path_unless_linked(path: &UserPath) -> Option<PathBuf> {
    let resolved_path = path.resolve().ok()?;
    (resolved_path.untrusted_link.is_none() && !path.is_symlink())
        .then_some(resolved_path.real_path)
}

/// Whether two paths lead to the same file.
pub fn is_same_file(path: &UserPath, other: &UserPath) -> bool {
    other
        .resolve()
        .is_ok_and(|other| leads_to(path, &other.real_path))
}

/// Whether a path leads to the file with this real path.
pub fn leads_to(path: &UserPath, real_path: &Path) -> bool {
    path.resolve()
        .is_ok_and(|resolved_path| resolved_path.real_path == real_path)
}

/// Writes a new file, atomically. Fails if it exists.
pub fn write_new(path: &UserPath, bytes: &[u8], mode: FileMode) -> Result<()> {
    Dir::from_user_path(&path.parent_dir())?.write_new(file_name(path)?, bytes, mode)
}

/// Writes or replaces a file atomically, like [`Dir::write`]. Fails if a link of a repository or a
/// project is on the way.
pub fn write(path: &UserPath, bytes: &[u8], mode: FileMode) -> Result<()> {
    check_writable(path)?;
    // The user's own link stays a link.
    let real_path = path.in_same_project(path.resolve()?.real_path);
    let path = if path.is_symlink() { &real_path } else { path };
    Dir::from_user_path(&path.parent_dir())?.write(file_name(path)?, bytes, mode)
}

/// Fails if a link of a repository or a project is on the way to a file.
pub fn check_writable(path: &UserPath) -> Result<()> {
    match path.resolve()?.untrusted_link {
        Some(link) => Err(RefusalReason::Link.into_error_at(&link)),
        None => Ok(()),
    }
}

fn file_name(path: &Path) -> Result<&Path> {
    path.file_name()
        .map(Path::new)
        .ok_or_else(|| Error::io("write", path, std::io::ErrorKind::IsADirectory.into()))
}
