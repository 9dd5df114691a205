//! A folder where files are added, but never overwritten or deleted. Only renewals, revocations,
//! imports, new networks and `channel genesis --replace` replace files. `crypto` and `channel`
//! decide what is in it.

mod staged;
#[cfg(test)]
mod tests;

use crate::clock;
use fabkube_diagnostics::{Code, Place, Problem, Progress, Stop};
use fabkube_fs::{
    Dir, DirLock, FileMode, IfExists, KeyDir, NewFile, RefusalReason, SecretBytes, Staging,
    UserPath,
};
use staged::Staged;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, Instant};
use time::Date;

/// What [`Store::add_all`] did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Added {
    /// Created the folder, which contains only the added files.
    NewFolder,
    /// Added files to an existing folder.
    ToExistingFolder,
}

/// A folder where files are only added. All paths are relative to it.
#[derive(Debug)]
pub struct Store {
    dir: Dir,
    /// The access to private keys. If it is `None`, the store looks like a clone without them.
    key_dir: Option<KeyDir>,
    /// The changes since [`Store::begin_staging`]. If it is `None`, each change goes to the disk at
    /// once.
    staged: Option<RwLock<Staged>>,
    /// The private keys that are unsealed only in memory. They hide the files at their paths.
    unsealed: OnceLock<BTreeMap<PathBuf, SecretBytes>>,
    needs_scratch_cleanup: AtomicBool,
    /// The files that were read, and have only certificates.
    public_files: Mutex<BTreeSet<OsString>>,
}

/// How long a run waits for another one to unlock the store: longer than generating keys takes.
const LOCK_TIMEOUT: Duration = Duration::from_secs(120);

impl Drop for Store {
    fn drop(&mut self) {
        if *self.needs_scratch_cleanup.get_mut() {
            self.dir.remove_empty_scratch();
        }
    }
}

impl Store {
    /// The store in a folder that the user has named, which may not exist yet. It cannot open
    /// private keys.
    pub fn open(dir: &UserPath) -> Result<Self, fabkube_fs::Error> {
        Ok(Self::new(Dir::from_user_path(dir)?.held_open()))
    }

    /// Like [`Store::open`], for a command that uses or generates private keys.
    pub fn open_for_private_keys(dir: &UserPath) -> Result<Self, fabkube_fs::Error> {
        let mut store = Self::open(dir)?;
        store.key_dir = Some(KeyDir::new(&store.dir));
        Ok(store)
    }

    /// The access to the store's private keys; `None` unless the store comes from
    /// [`Store::open_for_private_keys`].
    pub fn key_dir(&self) -> Option<&KeyDir> {
        self.key_dir.as_ref()
    }

    /// The store in a folder. It cannot open private keys.
    pub fn new(dir: Dir) -> Self {
        Self {
            dir,
            key_dir: None,
            staged: None,
            unsealed: OnceLock::new(),
            needs_scratch_cleanup: AtomicBool::new(false),
            public_files: Mutex::default(),
        }
    }

    /// The store's folder on disk, without the staged changes.
    pub fn dir(&self) -> &Dir {
        &self.dir
    }

    /// The full path of a file in the store, for messages.
    pub fn path(&self, relative_path: &Path) -> PathBuf {
        self.dir.display_path(relative_path)
    }

    /// The place of a problem with a file or folder in the store.
    pub fn place(&self, relative_path: &Path) -> Place {
        Place::file(&self.path(relative_path))
    }

    /// Whether a file or folder exists. Fails like [`Dir::exists`].
    pub fn exists(&self, relative_path: &Path) -> Result<bool, fabkube_fs::Error> {
        match self
            .staged()
            .and_then(|staged| staged.exists(relative_path))
        {
            Some(exists) => Ok(exists),
            None if self.unsealed_below(relative_path).next().is_some() => Ok(true),
            None => self.dir.exists(relative_path),
        }
    }

    /// Lets the store have these private keys, without writing them. Only the first call counts.
    pub fn hold_in_memory(&self, keys: BTreeMap<PathBuf, SecretBytes>) {
        self.unsealed.get_or_init(|| keys);
    }

    pub fn holds_keys_in_memory(&self) -> bool {
        self.unsealed.get().is_some()
    }

    /// The paths of the keys of [`Store::hold_in_memory`] at or below a path, relative to it.
    pub fn unsealed_below<'s>(&'s self, dir: &'s Path) -> impl Iterator<Item = &'s Path> {
        let keys = self.unsealed.get().into_iter();
        keys.flat_map(move |keys| keys.range(dir.to_path_buf()..))
            .map_while(move |(path, _)| path.strip_prefix(dir).ok())
    }

    /// The bytes of a file, or `None` if it does not exist.
    pub fn read(&self, relative_path: &Path) -> Result<Option<Vec<u8>>, fabkube_fs::Error> {
        if let Some(staged) = self.staged()
            && let Some(file) = staged.files.get(relative_path)
        {
            return Ok(file.as_ref().map(|file| file.bytes.expose().to_vec()));
        }
        if self.is_treated_as_missing(relative_path) {
            return Ok(None);
        }
        self.dir.read(relative_path)
    }

    /// Notes that a file was read, and has only certificates. A search for keys can skip it.
    pub fn note_as_public(&self, relative_path: &Path) {
        if let Ok(mut files) = self.public_files.lock() {
            files.insert(relative_path.into());
        }
    }

    pub fn is_known_to_be_public(&self, relative_path: &Path) -> bool {
        let files = self.public_files.lock();
        files.is_ok_and(|files| files.contains(relative_path.as_os_str()))
    }

    /// The bytes of a file that may contain a private key. `None` if it does not exist, or if it is
    /// a private key and the store does not come from [`Store::open_for_private_keys`].
    pub fn read_secret(
        &self,
        relative_path: &Path,
    ) -> Result<Option<SecretBytes>, fabkube_fs::Error> {
        if let Some(staged) = self.staged()
            && let Some(staged_file) = staged.files.get(relative_path)
        {
            // `staged_file` is `None` if its removal is staged.
            return Ok(staged_file
                .as_ref()
                .map(|file| SecretBytes::copy_of(file.bytes.expose())));
        }
        if self.is_treated_as_missing(relative_path) {
            return Ok(None);
        }
        match self.unsealed.get().and_then(|keys| keys.get(relative_path)) {
            Some(key) => Ok(Some(SecretBytes::copy_of(key.expose()))),
            None => self.read_secret_from_disk(relative_path),
        }
    }

    fn read_secret_from_disk(
        &self,
        relative_path: &Path,
    ) -> Result<Option<SecretBytes>, fabkube_fs::Error> {
        if let Some(key_dir) = &self.key_dir {
            return key_dir.read(relative_path);
        }

        // Without access to private keys, the store treats their files as missing.
        let content = match self.dir.read(relative_path) {
            Err(fabkube_fs::Error::Refused(refusal))
                if matches!(refusal.reason, RefusalReason::KeyFile) =>
            {
                None
            }
            result => result?.map(SecretBytes::new),
        };

        // The key file of a company's own CA can have any name, so also hide key files by their
        // content. A certificate file that contains a key stays readable, so that the misplaced
        // key can be reported.
        Ok(content.filter(|content| {
            let contains = |label: &[u8]| memchr::memmem::find(content.expose(), label).is_some();
            let is_key_file = contains(b"PRIVATE KEY") && !contains(b"BEGIN CERT");
            !is_key_file
        }))
    }

    /// The names in a folder, sorted; empty if it does not exist. Fails like [`Dir::list`].
    pub fn list(&self, relative_path: &Path) -> Result<Vec<String>, fabkube_fs::Error> {
        let mut names = self.dir.list(relative_path)?;
        if self.holds_keys_in_memory() {
            let unsealed = self
                .unsealed_below(relative_path)
                .filter_map(|path| path.iter().next());
            names.extend(unsealed.map(|name| name.to_string_lossy().into_owned()));
            names.sort();
            names.dedup();
        }
        if let Some(staged) = self.staged() {
            staged.update_list(relative_path, &mut names);
        }
        Ok(names)
    }

    /// An unused name for a new folder at the top of the store: the first of today's
    /// [`dated_name`] names for `stem`.
    pub fn unused_dated_folder(&self, stem: &str) -> Result<PathBuf, fabkube_fs::Error> {
        let today = clock::now().date();
        let mut number = 1;
        loop {
            let folder = PathBuf::from(dated_name(stem, today, number));
            if !self.exists(&folder)? {
                return Ok(folder);
            }
            number += 1;
        }
    }

    /// Adds a new file, atomically. Fails if it exists.
    pub fn add(&self, path: &Path, bytes: &[u8], mode: FileMode) -> Result<(), fabkube_fs::Error> {
        self.write(NewFile { path, bytes, mode }, IfExists::Fail)
    }

    /// Replaces a public file, atomically. The caller must keep a copy of the old one first.
    pub fn replace(&self, path: &Path, bytes: &[u8]) -> Result<(), fabkube_fs::Error> {
        let mode = FileMode::Public;
        self.write(NewFile { path, bytes, mode }, IfExists::Replace)
    }

    fn write(&self, file: NewFile<'_>, if_exists: IfExists) -> Result<(), fabkube_fs::Error> {
        if self.is_staging() {
            return self.stage_file(file, if_exists);
        }
        self.needs_scratch_cleanup.store(true, Ordering::Relaxed);
        self.dir.write_file(file, if_exists, Staging::ScratchDir)
    }

    /// Removes a file or a folder, if it exists; after [`Store::begin_staging`], only a file. The
    /// caller must keep a copy first.
    pub fn remove(&self, relative_path: &Path) -> Result<(), fabkube_fs::Error> {
        if self.is_staging() {
            return self.stage_removal(relative_path);
        }
        self.dir.remove(relative_path)
    }

    /// Adds files to a folder, in this order, or atomically if the folder is new. The paths of the
    /// files are relative to it.
    pub fn add_all(
        &self,
        relative_path: &Path,
        files: &[NewFile<'_>],
    ) -> Result<Added, fabkube_fs::Error> {
        if self.exists(relative_path)? {
            return self.add_each(relative_path, files);
        }
        if let Some(mut staged) = self.staged_mut() {
            staged.add_folder(relative_path, files);
            return Ok(Added::NewFolder);
        }
        self.write_folder(relative_path, files)
    }

    /// Writes a folder that did not exist when it was last checked.
    fn write_folder(&self, dir: &Path, files: &[NewFile<'_>]) -> Result<Added, fabkube_fs::Error> {
        self.needs_scratch_cleanup.store(true, Ordering::Relaxed);
        if self.dir.try_write_new_dir(dir, files)? {
            return Ok(Added::NewFolder);
        }
        // The folder has appeared in the meantime, or cannot be created atomically.
        self.add_each(dir, files)
    }

    fn add_each(&self, dir: &Path, files: &[NewFile<'_>]) -> Result<Added, fabkube_fs::Error> {
        for file in files {
            self.add(&dir.join(file.path), file.bytes, file.mode)?;
        }
        Ok(Added::ToExistingFolder)
    }

    /// Keeps other runs from changing the store until the result is dropped, and removes the
    /// incomplete files of a killed run. Waits for another run that has it, and shows that.
    pub fn lock_exclusive(&self, progress: &dyn Progress) -> Result<DirLock, Stop> {
        const SILENT_WAIT: Duration = Duration::from_secs(1);
        const POLL_PERIOD: Duration = Duration::from_millis(50);

        let store_root = self.path(Dir::itself());
        let displayed_root = store_root.display();
        let started_at = Instant::now();
        let mut has_reported_wait = false;

        loop {
            if let Some(dir_lock) = self.dir.try_lock_exclusive()? {
                self.dir.clear_scratch()?;
                return Ok(dir_lock);
            }

            if started_at.elapsed() > LOCK_TIMEOUT {
                let message = format!("another fabkube is using `{displayed_root}`");
                let help = "wait until it has ended, or stop it, and run this command again";
                return Err(Problem::new(Code::ProjectLocked, message).help(help).into());
            }
            if !has_reported_wait && started_at.elapsed() > SILENT_WAIT {
                progress.note(&format!(
                    "waiting for another fabkube that is using `{displayed_root}`"
                ));
                has_reported_wait = true;
            }
            std::thread::sleep(POLL_PERIOD);
        }
    }

    /// Flushes the added files to disk. Does nothing while changes are staged.
    pub fn sync_to_disk(&self) -> Result<(), fabkube_fs::Error> {
        if self.is_staging() {
            Ok(())
        } else {
            self.dir.sync_to_disk()
        }
    }

    fn staged(&self) -> Option<RwLockReadGuard<'_, Staged>> {
        let staged = self.staged.as_ref()?;
        Some(staged.read().unwrap_or_else(PoisonError::into_inner))
    }

    fn staged_mut(&self) -> Option<RwLockWriteGuard<'_, Staged>> {
        let staged = self.staged.as_ref()?;
        Some(staged.write().unwrap_or_else(PoisonError::into_inner))
    }
}

/// The name of a folder for replaced files: `renewed-2026-11-20`, `renewed-2026-11-20.2`.
pub fn dated_name(stem: &str, day: Date, number: u32) -> String {
    match number {
        1 => format!("{stem}-{day}"),
        _ => format!("{stem}-{day}.{number}"),
    }
}
