//! Atomic writes into a confined folder. A public file never gets a private key.

use crate::error::{Error, RefusalReason, Result, broken_link_error, io_context};
use crate::{Dir, TEMPORARY_PREFIX, key_detection, parent};
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// Who may read a new file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileMode {
    /// Mode 0644, for certificates, blocks and manifests. Writing fails if the bytes contain a
    /// private key.
    Public,
    /// Mode 0644 without the check for private keys, for content that is not checked again, such as
    /// chaincode packages, which may contain test keys.
    PublicWithoutKeyCheck,
    /// Mode 0600, for private keys and manifests of Secrets.
    Secret,
}

impl FileMode {
    #[cfg(unix)]
    pub(crate) fn bits(self) -> u32 {
        match self {
            FileMode::Public | FileMode::PublicWithoutKeyCheck => 0o644,
            FileMode::Secret => 0o600,
        }
    }

    /// Fails if a public file would contain a private key.
    pub fn check_no_key_leak(self, path: &Path, bytes: &[u8]) -> Result<()> {
        if self == FileMode::Public && key_detection::contains_private_key(bytes) {
            return Err(RefusalReason::ContainsPrivateKey.into_error_at(path));
        }
        Ok(())
    }
}

/// Where a file is written before it gets its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Staging {
    /// The temporary file is written in the same folder as the final file.
    SameDir,
    /// In the scratch folder of a store, so that a killed run leaves nothing incomplete anywhere
    /// else.
    ScratchDir,
}

/// What happens if a file exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IfExists {
    /// The write fails, and the existing file stays.
    Fail,
    /// The file is replaced, unless it already has the same bytes.
    Replace,
}

/// A file to write.
#[derive(Clone, Copy)]
pub struct NewFile<'a> {
    /// The file's path, relative to the folder that it is written into.
    pub path: &'a Path,
    pub bytes: &'a [u8],
    pub mode: FileMode,
}

impl Dir {
    /// Writes a new file, atomically. Fails if it exists.
    pub fn write_new(&self, path: &Path, bytes: &[u8], mode: FileMode) -> Result<()> {
        let file = NewFile { path, bytes, mode };
        self.write_file(file, IfExists::Fail, Staging::SameDir)
    }

    /// Writes a file or replaces it, atomically. A file that has these bytes stays unchanged.
    pub fn write(&self, path: &Path, bytes: &[u8], mode: FileMode) -> Result<()> {
        let file = NewFile { path, bytes, mode };
        self.write_file(file, IfExists::Replace, Staging::SameDir)
    }

    /// Writes a file and its missing folders, atomically.
    pub fn write_file(
        &self,
        file: NewFile<'_>,
        if_exists: IfExists,
        staging: Staging,
    ) -> Result<()> {
        let path = &self.writable_path(file.path)?;
        file.mode.check_no_key_leak(path, file.bytes)?;
        let is_up_to_date = if_exists == IfExists::Replace
            && self.read_output(file.path)?.as_deref() == Some(file.bytes);
        if is_up_to_date {
            return Ok(());
        }

        create_dir_all(parent(path))?;
        let staging_dir = match staging {
            Staging::SameDir => parent(path).to_owned(),
            Staging::ScratchDir => {
                let scratch_dir = self.writable_path(&scratch_dir_name())?;
                create_dir_all(&scratch_dir)?;
                scratch_dir
            }
        };
        let temp_file = write_temp_file(&staging_dir, file).map_err(io_context("write", path))?;

        let persist_result = match if_exists {
            IfExists::Fail => temp_file.persist_noclobber(path),
            IfExists::Replace => temp_file.persist(path),
        };
        match persist_result.map_err(|failure| failure.error) {
            Err(error)
                if error.kind() == io::ErrorKind::CrossesDevices
                    && staging == Staging::ScratchDir =>
            {
                self.write_file(file, if_exists, Staging::SameDir)
            }
            Err(error) => Err(Error::io("write", path, error)),
            Ok(_) => Ok(()),
        }
    }

    /// Removes a file, or a folder with everything in it, if it exists.
    pub fn remove(&self, relative_path: &Path) -> Result<()> {
        let path = &self.writable_path(relative_path)?;
        let result = if path.is_dir() {
            fs::remove_dir_all(path)
        } else {
            fs::remove_file(path)
        };
        match result {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result.map_err(io_context("remove", path)),
        }
    }

    /// Removes the incomplete files that a killed run has left in [`Staging::ScratchDir`].
    pub fn clear_scratch(&self) -> Result<()> {
        if self.exists(&scratch_dir_name())? {
            self.remove(&scratch_dir_name())?;
        }
        Ok(())
    }

    /// Removes the folder of [`Staging::ScratchDir`] if it is empty.
    pub fn remove_empty_scratch(&self) {
        if let Ok(path) = self.writable_path(&scratch_dir_name()) {
            let _ = fs::remove_dir(path);
        }
    }

    /// Checks that files can be created in this folder, or in its nearest existing parent. Leaves
    /// nothing behind, even if the process is killed.
    pub fn check_can_create_files(&self) -> Result<()> {
        let dir = self.writable_path(Dir::itself())?;
        let existing_dir = dir
            .ancestors()
            .find(|dir| dir.exists())
            .unwrap_or(Path::new("."));
        tempfile::tempfile_in(existing_dir)
            .map(drop)
            .map_err(io_context("write to", existing_dir))
    }

    /// Creates this folder and its parents, unless it exists.
    pub fn create(&self) -> Result<()> {
        create_dir_all(&self.writable_path(Dir::itself())?)
    }

    /// Creates this folder so that other users cannot read it and git ignores it. Does nothing if
    /// it exists.
    pub fn create_private(&self) -> Result<()> {
        if self.exists(Dir::itself())? {
            return Ok(());
        }
        self.write_new(Path::new(".gitignore"), b"*\n", FileMode::Public)?;
        #[cfg(unix)]
        fs::set_permissions(
            self.real_path(),
            std::os::unix::fs::PermissionsExt::from_mode(0o700),
        )
        .map_err(io_context("protect the folder", self.real_path()))?;
        Ok(())
    }

    /// Flushes everything written to this folder to the disk. Call it once for many files:
    /// `sync_all` for each one takes ten times as long as generating the keys in them.
    pub fn sync_to_disk(&self) -> Result<()> {
        // On other systems, each file was already flushed when it was written.
        #[cfg(target_os = "linux")]
        if let Ok(folder) = fs::File::open(self.real_path()) {
            let path = self.display_path(Dir::itself());
            rustix::fs::syncfs(&folder).map_err(|error| Error::io("write", &path, error.into()))?;
        }
        Ok(())
    }
}

/// The folder of [`Staging::ScratchDir`].
pub(crate) fn scratch_dir_name() -> PathBuf {
    format!("{TEMPORARY_PREFIX}new").into()
}

/// Creates a folder and its parents.
pub(crate) fn create_dir_all(dir: &Path) -> Result<()> {
    fs::create_dir_all(dir).map_err(|error| {
        broken_link_error(dir).unwrap_or_else(|| Error::io("create the folder", dir, error))
    })
}

fn write_temp_file(dir: &Path, file: NewFile<'_>) -> io::Result<NamedTempFile> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(TEMPORARY_PREFIX);
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(
        file.mode.bits(),
    ));

    let mut temp_file = builder.tempfile_in(dir)?;
    temp_file.write_all(file.bytes)?;
    #[cfg(not(target_os = "linux"))]
    temp_file.as_file().sync_all()?;
    Ok(temp_file)
}
