//! Files that the command line names, and those with a fixed name in the project. They can be
//! anywhere, but not through a link that leaves its repository.

use super::error::{Reason, Result, failed, if_there};
use super::links::{Follow, locate};
use super::{Dir, Mode, parent};
use std::fs;
use std::path::Path;

/// The bytes of a file, or `None` if it does not exist. Outside of projects, it can be a pipe.
pub fn read(path: &Path) -> Result<Option<Vec<u8>>> {
    let located = locate(path, Follow::Inside)?;
    if located.link.is_some() && super::is_key_file(&located.real) {
        return Err(Reason::KeyFile.at(path));
    }
    if located.is_shared
        && let Ok(found) = located.real.metadata()
        && !found.is_file()
        && !found.is_dir()
    {
        return Err(Reason::Special.at(path));
    }
    if_there(path, "read", fs::read(path))
}

/// Whether a file or folder exists. Fails like [`Dir::exists`].
pub fn exists(path: &Path) -> Result<bool> {
    locate(path, Follow::Inside)?;
    Ok(if_there(path, "access", fs::metadata(path))?.is_some())
}

/// Whether others can change a file: it is in a repository or a project, or a link there leads to
/// it.
pub fn is_shared(path: &Path) -> Result<bool> {
    let located = locate(path, Follow::Inside)?;
    Ok(located.is_shared || located.link.is_some())
}

/// Writes a new file, atomically. Fails if it exists.
pub fn write_new(path: &Path, bytes: &[u8], mode: Mode) -> Result<()> {
    Dir::named(parent(path))?.write_new(file_name(path)?, bytes, mode)
}

/// Like [`Dir::write`].
pub fn write(path: &Path, bytes: &[u8], mode: Mode) -> Result<()> {
    check_writable(path)?;
    // The user's own link stays a link.
    let real = locate(path, Follow::Inside)?.real;
    let path = if path.is_symlink() { &real } else { path };
    Dir::named(parent(path))?.write(file_name(path)?, bytes, mode)
}

/// Fails if a link of a repository or a project is on the way to a file.
pub fn check_writable(path: &Path) -> Result<()> {
    let link = locate(path, Follow::Inside)?.link;
    link.map_or(Ok(()), |link| Err(Reason::Link.at(&link)))
}

fn file_name(path: &Path) -> Result<&Path> {
    path.file_name()
        .map(Path::new)
        .ok_or_else(|| failed("write", path)(std::io::ErrorKind::IsADirectory.into()))
}
