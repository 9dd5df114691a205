//! Creates folders atomically with all their files.

use super::error::{Result, failed};
use super::write::{make_dir, scratch};
use super::{Dir, NewFile, parent};
use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

#[cfg(target_os = "linux")]
use rustix::fs::{CWD, RenameFlags};

impl Dir {
    /// Writes a new folder with all its files, atomically. Returns false, and writes nothing, if
    /// the folder already exists or is on another disk.
    pub fn write_new_dir(&self, below: &Path, files: &[NewFile<'_>]) -> Result<bool> {
        for file in files {
            file.mode
                .check(&self.writable(&below.join(file.path))?, file.bytes)?;
        }
        let (dir, scratch) = (&self.writable(below)?, &self.writable(&scratch())?);
        let new = scratch.join(format!(
            "{}-{}",
            std::process::id(),
            NEXT.fetch_add(1, Ordering::Relaxed)
        ));
        // `scratch` is usually missing only for the first folder, so it is not checked each time.
        if fs::create_dir(&new).is_err() {
            make_dir(scratch)?;
            fs::create_dir(&new).map_err(failed("create the folder", &new))?;
        }
        let written = fill(&new, files).and_then(|()| move_new_dir(&new, dir));
        if !matches!(written, Ok(true)) {
            // The caller reports the error, and the next run removes what is left here.
            let _ = fs::remove_dir_all(&new);
        }
        written
    }
}

/// Numbers the folders that this process creates.
static NEXT: AtomicUsize = AtomicUsize::new(0);

fn fill(dir: &Path, files: &[NewFile<'_>]) -> Result<()> {
    let mut made: Vec<&Path> = Vec::new();
    for file in files {
        let folders: Vec<&Path> = file
            .path
            .ancestors()
            .skip(1)
            .filter(|folder| !folder.as_os_str().is_empty())
            .collect();
        for folder in folders.into_iter().rev() {
            if !made.contains(&folder) {
                fs::create_dir(dir.join(folder))
                    .map_err(failed("create the folder", &dir.join(folder)))?;
                made.push(folder);
            }
        }
        let path = dir.join(file.path);
        let mut options = fs::OpenOptions::new();
        options.write(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, file.mode.bits());
        let mut open = options.open(&path).map_err(failed("write", &path))?;
        open.write_all(file.bytes).map_err(failed("write", &path))?;
        #[cfg(not(target_os = "linux"))]
        open.sync_all().map_err(failed("write", &path))?;
    }
    Ok(())
}

fn move_new_dir(new: &Path, dir: &Path) -> Result<bool> {
    let rename = || {
        #[cfg(target_os = "linux")]
        let renamed = rustix::fs::renameat_with(CWD, new, CWD, dir, RenameFlags::NOREPLACE)
            .map_err(io::Error::from);
        // The fallback for file systems without NOREPLACE, and other systems: `rename` never
        // replaces a folder that is not empty.
        #[cfg(target_os = "linux")]
        let renamed = match renamed {
            Err(e)
                if matches!(
                    e.kind(),
                    io::ErrorKind::InvalidInput | io::ErrorKind::Unsupported
                ) =>
            {
                fs::rename(new, dir)
            }
            renamed => renamed,
        };
        #[cfg(not(target_os = "linux"))]
        let renamed = fs::rename(new, dir);
        renamed
    };
    let renamed = match rename() {
        Err(e) if e.kind() == io::ErrorKind::NotFound => {
            make_dir(parent(dir))?;
            rename()
        }
        renamed => renamed,
    };
    use io::ErrorKind::{AlreadyExists, CrossesDevices, DirectoryNotEmpty};
    match renamed {
        Ok(()) => Ok(true),
        Err(e) if matches!(e.kind(), AlreadyExists | CrossesDevices | DirectoryNotEmpty) => {
            Ok(false)
        }
        Err(e) => Err(failed("write", dir)(e)),
    }
}
