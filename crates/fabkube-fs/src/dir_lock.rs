//! Locks folders, so that only one process at a time changes a project.

use crate::Dir;
use crate::error::Result;
use std::fs;
use std::path::{Path, PathBuf};

/// An exclusive lock on a folder. It lasts until this is dropped.
#[derive(Debug)]
pub struct DirLock {
    dir: PathBuf,
    /// Whether the folder was created for the lock. It is then removed again if it stays empty.
    was_dir_created: bool,
    /// The open folder that holds the lock; `None` if the system or the disk does not support such
    /// locks (folders on Windows, some network disks).
    _lock: Option<fs::File>,
}

impl Drop for DirLock {
    fn drop(&mut self) {
        if self.was_dir_created {
            let _ = fs::remove_dir(&self.dir);
        }
    }
}

impl Dir {
    /// Locks this folder, and creates it if necessary. Returns `None` if another process has locked
    /// it. The lock needs no file, so it always ends with the process.
    pub fn try_lock_exclusive(&self) -> Result<Option<DirLock>> {
        let dir = self.real_path();
        loop {
            let was_missing = !self.is_dir(Dir::itself())?;
            if was_missing {
                self.create()?;
            }

            // Where the system cannot lock folders, the command continues without a lock.
            let locked_handle = match fs::File::open(dir) {
                Ok(handle) => match handle.try_lock() {
                    Ok(()) if is_still_at(&handle, dir) => Some(handle),
                    // The previous owner of the lock has removed the folder, so start over.
                    Ok(()) => continue,
                    Err(fs::TryLockError::WouldBlock) => return Ok(None),
                    Err(fs::TryLockError::Error(_)) => None,
                },
                Err(_) => None,
            };
            return Ok(Some(DirLock {
                dir: dir.to_path_buf(),
                was_dir_created: was_missing,
                _lock: locked_handle,
            }));
        }
    }
}

#[cfg(unix)]
fn is_still_at(open: &fs::File, dir: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    match (open.metadata(), fs::metadata(dir)) {
        (Ok(open), Ok(named)) => open.dev() == named.dev() && open.ino() == named.ino(),
        _ => false,
    }
}

#[cfg(not(unix))]
fn is_still_at(_: &fs::File, dir: &Path) -> bool {
    dir.is_dir()
}
