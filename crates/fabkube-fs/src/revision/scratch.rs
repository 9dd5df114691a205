//! The temporary folder for the files of a revision. A killed run cannot remove its folder, so the
//! next run does.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const PREFIX: &str = "fabkube-base-";

/// A folder that is removed when this value is dropped.
pub(super) struct Scratch {
    dir: TempDir,
    /// Holds the lock that shows other runs that the folder is in use.
    _lock: Option<File>,
}

impl Scratch {
    /// The folder in which to create one that may get `size` bytes. Creating the thousands of files
    /// of a large network takes much longer on a disk than in memory.
    pub(super) fn parent_dir(size: usize) -> PathBuf {
        let memory_dir = Path::new("/dev/shm");
        if std::env::var_os("TMPDIR").is_none() && has_room(memory_dir, size) {
            memory_dir.to_owned()
        } else {
            std::env::temp_dir()
        }
    }

    pub(super) fn create_in(parent_dir: &Path) -> io::Result<Self> {
        let parent_dir = parent_dir.canonicalize()?;
        remove_abandoned(&parent_dir);

        let mut builder = tempfile::Builder::new();
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let dir = builder.prefix(PREFIX).tempdir_in(parent_dir)?;
        let lock = try_lock(dir.path());
        // This marks the root, to which the paths and links in a project are confined. It follows
        // the lock, so that no other run takes a new folder for an abandoned one.
        fs::create_dir(dir.path().join(".git"))?;
        Ok(Self { dir, _lock: lock })
    }

    pub(super) fn path(&self) -> &Path {
        self.dir.path()
    }
}

/// `None` if another run has the lock, or if the system cannot lock folders.
fn try_lock(dir: &Path) -> Option<File> {
    File::open(dir)
        .ok()
        .filter(|handle| handle.try_lock().is_ok())
}

/// Removes the folders whose runs have ended. Those of other users cannot be opened.
fn remove_abandoned(parent_dir: &Path) {
    for entry in fs::read_dir(parent_dir).into_iter().flatten().flatten() {
        let dir = entry.path();
        if entry.file_name().to_string_lossy().starts_with(PREFIX)
            && entry.file_type().is_ok_and(|file_type| file_type.is_dir())
            // The `.git` of a real repository is not empty.
            && fs::read_dir(dir.join(".git")).is_ok_and(|mut entries| entries.next().is_none())
            && let Some(_lock) = try_lock(&dir)
        {
            let _ = fs::remove_dir_all(&dir);
        }
    }
}

#[cfg(unix)]
fn has_room(dir: &Path, size: usize) -> bool {
    use rustix::fs::{Access, access, statvfs};
    let free_bytes = statvfs(dir).map_or(0, |disk| disk.f_bavail.saturating_mul(disk.f_frsize));
    free_bytes >= size as u64 && access(dir, Access::WRITE_OK).is_ok()
}

#[cfg(not(unix))]
fn has_room(_: &Path, _: usize) -> bool {
    false
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn only_the_folder_of_an_ended_run_is_removed() {
        let parent = TempDir::new().unwrap();
        let [abandoned, repository] = ["old", "repository"].map(|name| {
            let dir = parent.path().join(format!("{PREFIX}{name}"));
            fs::create_dir_all(dir.join(".git")).unwrap();
            dir
        });
        fs::write(repository.join(".git/HEAD"), "").unwrap();

        let running = Scratch::create_in(parent.path()).unwrap();
        let _next = Scratch::create_in(parent.path()).unwrap();
        assert!(running.path().exists() && repository.exists() && !abandoned.exists());
    }
}
