//! Creates and moves folders atomically with all their files.

use super::error::{Result, failed};
use super::write::{make_dir, scratch};
use super::{Dir, NewFile, parent};
use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

impl Dir {
    /// Writes a new folder with all its files, atomically. Returns false, and writes nothing, if
    /// the folder already exists or is on another disk.
    pub fn write_new_dir(&self, below: &Path, files: &[NewFile<'_>]) -> Result<bool> {
        for file in files {
            file.mode
                .check(&self.writable(&below.join(file.path))?, file.bytes)?;
        }
        let dir = &self.writable(below)?;
        let scratch = &self.writable(&scratch())?;
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let new = scratch.join(format!("{}-{number}", std::process::id()));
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

    /// Moves a file or a folder to a path that does not exist yet, atomically.
    pub fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        let from = &self.writable(from)?;
        let to = &self.writable(to)?;
        make_dir(parent(to))?;
        rename(from, to).map_err(failed("move", from))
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

/// Renames a folder without replacing another one. File systems without NOREPLACE get a plain
/// `rename`, which never replaces a folder that is not empty.
fn rename(new: &Path, dir: &Path) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        use io::ErrorKind::{InvalidInput, Unsupported};
        use rustix::fs::{CWD, RenameFlags, renameat_with};

        match renameat_with(CWD, new, CWD, dir, RenameFlags::NOREPLACE).map_err(io::Error::from) {
            Err(error) if matches!(error.kind(), InvalidInput | Unsupported) => {}
            renamed => return renamed,
        }
    }
    fs::rename(new, dir)
}

fn move_new_dir(new: &Path, dir: &Path) -> Result<bool> {
    use io::ErrorKind::{AlreadyExists, CrossesDevices, DirectoryNotEmpty};

    let renamed = match rename(new, dir) {
        Err(e) if e.kind() == io::ErrorKind::NotFound => {
            make_dir(parent(dir))?;
            rename(new, dir)
        }
        renamed => renamed,
    };
    match renamed {
        Ok(()) => Ok(true),
        Err(e) if matches!(e.kind(), AlreadyExists | CrossesDevices | DirectoryNotEmpty) => {
            Ok(false)
        }
        Err(e) => Err(failed("write", dir)(e)),
    }
}
