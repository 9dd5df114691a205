//! All access to `std::fs`, with the path in every error, atomic writes, and file modes.

#![expect(
    clippy::disallowed_methods,
    reason = "all access to the disk goes through this module"
)]

mod claim;
mod new_dir;
mod secret_bytes;
#[cfg(test)]
mod tests;

pub use claim::{Claim, claim};
pub use new_dir::{NewFile, write_new_dir};
pub use secret_bytes::SecretBytes;

use std::ffi::OsString;
use std::fs;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

/// The prefix of incomplete files and folders.
pub const TEMPORARY: &str = ".fabkube-";

/// The folder of a store where files and folders are written before they are moved to their place. So nothing incomplete is ever
/// anywhere else.
pub fn scratch(store: &Path) -> PathBuf {
    store.join(format!("{TEMPORARY}new"))
}

/// A failed operation on a path.
#[derive(Debug, thiserror::Error)]
#[error("could not {action} `{}`", path.display())]
pub struct Error {
    action: &'static str,
    path: PathBuf,
    source: io::Error,
}

impl Error {
    /// Whether the path is a folder instead of a file.
    pub fn is_of_folder(&self) -> bool {
        // Windows reports this as a denied permission.
        self.source.kind() == io::ErrorKind::IsADirectory || self.path.is_dir()
    }

    /// Whether the permission was denied.
    pub fn is_denied(&self) -> bool {
        self.source.kind() == io::ErrorKind::PermissionDenied
    }
}

type Result<T> = std::result::Result<T, Error>;

fn failed<'a>(action: &'static str, path: &'a Path) -> impl FnOnce(io::Error) -> Error + 'a {
    move |source| Error {
        action,
        path: path.to_path_buf(),
        source,
    }
}

/// Who may read a new file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// 0644: certificates, blocks, manifests.
    Public,
    /// 0600: private keys, and folders of manifests that hold Secrets.
    Secret,
}

impl Mode {
    #[cfg(unix)]
    fn bits(self) -> u32 {
        match self {
            Mode::Public => 0o644,
            Mode::Secret => 0o600,
        }
    }
}

/// The bytes of a file, or `None` if it does not exist.
pub fn read_if_there(path: &Path) -> Result<Option<Vec<u8>>> {
    // Most files are certificates that fit into this buffer. `take` avoids asking the system for the size of each one.
    let mut bytes = Vec::with_capacity(1024);
    let read = fs::File::open(path).and_then(|file| file.take(u64::MAX).read_to_end(&mut bytes));
    if_there(path, "read", read.map(|_| bytes))
}

/// Like [`read_if_there`], for a file that may contain a private key.
pub fn read_secret_if_there(path: &Path) -> Result<Option<SecretBytes>> {
    let read = || {
        let file = fs::File::open(path)?;
        // One byte more than the file, so that reading its end does not move the buffer. If the file grows meanwhile, the buffer is
        // moved, and a copy stays in memory.
        let length = usize::try_from(file.metadata()?.len())
            .unwrap_or(0)
            .saturating_add(1);
        let mut bytes = Vec::new();
        bytes
            .try_reserve_exact(length)
            .map_err(|_| io::ErrorKind::OutOfMemory)?;
        let read = file.take(u64::MAX).read_to_end(&mut bytes);
        let bytes = SecretBytes::new(bytes);
        read.map(|_| bytes)
    };
    if_there(path, "read", read())
}

/// The bytes of a file that must exist.
pub fn read(path: &Path) -> Result<Vec<u8>> {
    fs::read(path).map_err(failed("read", path))
}

/// Whether a file or folder exists. Fails if this is unknown: in a folder without permission, or behind a broken link.
pub fn exists(path: &Path) -> Result<bool> {
    Ok(if_there(path, "access", fs::metadata(path))?.is_some())
}

/// Whether a folder exists. Fails like [`exists`].
pub fn is_dir(path: &Path) -> Result<bool> {
    Ok(if_there(path, "access", fs::metadata(path))?.is_some_and(|metadata| metadata.is_dir()))
}

/// Whether a path itself is a link.
pub fn is_link(path: &Path) -> bool {
    path.symlink_metadata()
        .is_ok_and(|metadata| metadata.is_symlink())
}

/// Whether two paths are the same file or folder. False if one of them cannot be accessed.
pub fn is_one_place(one: &Path, other: &Path) -> bool {
    matches!((fs::canonicalize(one), fs::canonicalize(other)), (Ok(one), Ok(other)) if one == other)
}

/// The absolute path of an existing file or folder, without links and `..`.
pub fn real(path: &Path) -> Result<PathBuf> {
    fs::canonicalize(path).map_err(failed("access", path))
}

/// Whether the owner may run a file. Never on Windows.
pub fn is_executable(path: &Path) -> bool {
    #[cfg(unix)]
    if let Ok(metadata) = path.metadata() {
        return std::os::unix::fs::MetadataExt::mode(&metadata) & 0o100 != 0;
    }
    false
}

/// The names in a folder, sorted; empty if the folder does not exist.
pub fn list(dir: &Path) -> Result<Vec<OsString>> {
    let Some(entries) = if_there(dir, "list", fs::read_dir(dir))? else {
        return Ok(Vec::new());
    };
    let mut names = entries
        .map(|entry| entry.map(|e| e.file_name()))
        .collect::<io::Result<Vec<_>>>()
        .map_err(failed("list", dir))?;
    names.sort();
    Ok(names)
}

/// The names in a folder as text, sorted. Fails if a name is not UTF-8: if it were skipped, the file would seem to be missing.
pub fn list_text(dir: &Path) -> Result<Vec<String>> {
    let text = |name: OsString| {
        let wrong = || io::Error::other("its name is not UTF-8; rename it");
        name.into_string()
            .map_err(|name| failed("use", &dir.join(name))(wrong()))
    };
    list(dir)?.into_iter().map(text).collect()
}

/// The result for a path, or `None` if it does not exist; this includes a missing parent folder, or a file in its place.
fn if_there<T>(path: &Path, action: &'static str, found: io::Result<T>) -> Result<Option<T>> {
    match found {
        Ok(found) => Ok(Some(found)),
        Err(e)
            if matches!(
                e.kind(),
                io::ErrorKind::NotFound | io::ErrorKind::NotADirectory
            ) =>
        {
            match dangling(path) {
                Some(link) => Err(link),
                None => Ok(None),
            }
        }
        Err(e) => Err(failed(action, path)(e)),
    }
}

/// An error for a broken link on the way to a path, if that is why nothing was found. Its target may be on a disk that is not
/// mounted, so it must not be created again.
fn dangling(path: &Path) -> Option<Error> {
    let (link, metadata) = path
        .ancestors()
        .find_map(|path| Some((path, path.symlink_metadata().ok()?)))?;
    if !metadata.is_symlink() || fs::metadata(link).is_ok() {
        return None;
    }
    let target = fs::read_link(link).ok()?;
    Some(failed("follow the link", link)(io::Error::other(format!(
        "it points to `{}`, which does not exist",
        target.display()
    ))))
}

/// All files (not folders) below a folder, as relative paths, sorted; empty if the folder does not exist.
pub fn walk(dir: &Path) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let mut pending = vec![PathBuf::new()];
    while let Some(below) = pending.pop() {
        for name in list(&dir.join(&below))? {
            let path = below.join(name);
            if is_dir(&dir.join(&path))? {
                pending.push(path);
            } else {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Checks that files can be created in a folder, or in its nearest existing parent. Leaves nothing behind, even if it is killed.
pub fn try_writing(dir: &Path) -> Result<()> {
    let mut nearest = Path::new(".");
    for dir in dir.ancestors().filter(|dir| !dir.as_os_str().is_empty()) {
        if exists(dir)? {
            nearest = dir;
            break;
        }
    }
    tempfile::tempfile_in(nearest)
        .map(drop)
        .map_err(failed("write to", nearest))
}

/// Creates a folder and its parents.
pub fn make_dir(dir: &Path) -> Result<()> {
    fs::create_dir_all(dir)
        .map_err(|e| dangling(dir).unwrap_or_else(|| failed("create the folder", dir)(e)))
}

/// Creates a folder that other users cannot read and git ignores, unless it exists.
pub fn make_private_dir(dir: &Path) -> Result<()> {
    if exists(dir)? {
        return Ok(());
    }
    write_new(&dir.join(".gitignore"), b"*\n", Mode::Public)?;
    #[cfg(unix)]
    fs::set_permissions(dir, std::os::unix::fs::PermissionsExt::from_mode(0o700))
        .map_err(failed("protect the folder", dir))?;
    Ok(())
}

fn written_in(
    dir: &Path,
    path: &Path,
    bytes: &[u8],
    mode: Mode,
) -> Result<tempfile::NamedTempFile> {
    make_dir(dir)?;
    let mut builder = tempfile::Builder::new();
    builder.prefix(TEMPORARY);
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        builder.permissions(fs::Permissions::from_mode(mode.bits()));
    }
    #[cfg(not(unix))]
    let _ = mode;
    let mut file = builder.tempfile_in(dir).map_err(failed("write", path))?;
    file.write_all(bytes).map_err(failed("write", path))?;
    #[cfg(not(target_os = "linux"))]
    file.as_file().sync_all().map_err(failed("write", path))?;
    Ok(file)
}

/// A path with `/` between its parts, on every system.
pub fn slashed(path: &Path) -> String {
    path.to_string_lossy()
        .replace(std::path::MAIN_SEPARATOR, "/")
}

/// The parent folder of a path.
pub fn parent(path: &Path) -> &Path {
    path.parent()
        .filter(|dir| !dir.as_os_str().is_empty())
        .unwrap_or(Path::new("."))
}

/// Flushes everything written to a folder to the disk. Call it once for many files: `sync_all` for each one takes ten times as long
/// as generating the keys in them.
pub fn keep(dir: &Path) -> Result<()> {
    #[cfg(target_os = "linux")]
    if let Ok(folder) = fs::File::open(dir) {
        rustix::fs::syncfs(&folder).map_err(|e| failed("write", dir)(e.into()))?;
    }
    // On other systems, each file was already flushed when it was written.
    #[cfg(not(target_os = "linux"))]
    let _ = dir;
    Ok(())
}

/// Writes a new file, atomically. Fails if it exists.
pub fn write_new(path: &Path, bytes: &[u8], mode: Mode) -> Result<()> {
    written_in(parent(path), path, bytes, mode)?
        .persist_noclobber(path)
        .map(drop)
        .map_err(|e| failed("write", path)(e.error))
}

/// Like [`write_new`], but through a folder on the same disk, so that a killed run leaves nothing beside the file.
pub fn write_new_by(scratch: &Path, path: &Path, bytes: &[u8], mode: Mode) -> Result<()> {
    make_dir(parent(path))?;
    match written_in(scratch, path, bytes, mode)?.persist_noclobber(path) {
        Ok(_) => Ok(()),
        Err(e) if e.error.kind() == io::ErrorKind::CrossesDevices => write_new(path, bytes, mode),
        Err(e) => Err(failed("write", path)(e.error)),
    }
}

/// Removes a folder with everything in it, if it exists.
pub fn remove_dir(dir: &Path) -> Result<()> {
    match fs::remove_dir_all(dir) {
        Err(e) if e.kind() != io::ErrorKind::NotFound => Err(failed("remove", dir)(e)),
        _ => Ok(()),
    }
}

/// Removes a file, if it exists.
pub fn remove_file(path: &Path) -> Result<()> {
    match fs::remove_file(path) {
        Err(e) if e.kind() != io::ErrorKind::NotFound => Err(failed("remove", path)(e)),
        _ => Ok(()),
    }
}

/// Removes a folder if it exists and is empty.
pub fn remove_empty_dir(dir: &Path) {
    let _ = fs::remove_dir(dir);
}

/// Writes a file or replaces it, atomically. A file that already has these bytes stays unchanged.
pub fn write(path: &Path, bytes: &[u8], mode: Mode) -> Result<()> {
    if read_if_there(path)?.as_deref() == Some(bytes) {
        return Ok(());
    }
    // A link stays a link, and its target is written.
    let path = &fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
    written_in(parent(path), path, bytes, mode)?
        .persist(path)
        .map(drop)
        .map_err(|e| failed("write", path)(e.error))
}

/// Like [`write()`], but through a folder on the same disk, so that a killed run leaves nothing beside the file.
pub fn write_by(scratch: &Path, path: &Path, bytes: &[u8], mode: Mode) -> Result<()> {
    if read_if_there(path)?.as_deref() == Some(bytes) {
        return Ok(());
    }
    let target = &fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
    match written_in(scratch, target, bytes, mode)?.persist(target) {
        Ok(_) => Ok(()),
        Err(e) if e.error.kind() == io::ErrorKind::CrossesDevices => write(target, bytes, mode),
        Err(e) => Err(failed("write", path)(e.error)),
    }
}
