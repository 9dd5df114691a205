//! A folder where files are added, but never overwritten or deleted. Only renewals, revocations and
//! `channel genesis --replace` replace files. `crypto` and `channel` decide what is in it.

mod policy;
#[cfg(test)]
mod tests;

pub use policy::{Generate, HasKeys, Keys, Policy};

use crate::diag::{Code, Place, Problem, Problems, Progress, Stop};
use crate::fs::{self, Claim, Dir, Existing, KeyDir, Mode, NewFile, Reason, SecretBytes, Staging};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use time::Date;

/// What [`Store::add_all`] did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Added {
    /// Created the folder, which contains only the added files.
    Folder,
    /// Added files to an existing folder.
    Files,
}

/// A folder where files are only added. All paths are relative to it.
#[derive(Debug)]
pub struct Store {
    dir: Dir,
    /// Without it, the store looks like a clone without private keys.
    keys: Option<KeyDir>,
    generate: Generate,
    /// New files, if they are not written to disk. Reads check here first.
    memory: Option<Mutex<BTreeMap<PathBuf, SecretBytes>>>,
}

/// How long a run waits for another one: longer than generating keys takes.
const TIME_TO_GET_CLAIM: Duration = Duration::from_secs(120);

/// The time between two flushes to disk while files are added: longer than a small network takes.
const FLUSH_PERIOD: Duration = Duration::from_millis(100);

impl Drop for Store {
    fn drop(&mut self) {
        if self.generate.writes() {
            self.dir.close_scratch();
        }
    }
}

impl Store {
    /// The store in a folder that the user has named, which may not exist yet. It cannot open
    /// private keys.
    pub fn open(dir: &Path, generate: Generate) -> Result<Self, fs::Error> {
        Ok(Self::new(Dir::named(dir)?, generate))
    }

    /// Like [`Store::open`], for a command that uses or generates private keys.
    pub fn with_keys(dir: &Path, generate: Generate) -> Result<Self, fs::Error> {
        let mut store = Self::open(dir, generate)?;
        store.keys = Some(KeyDir::new(&store.dir));
        Ok(store)
    }

    /// `None` unless it comes from [`Store::with_keys`].
    pub fn keys(&self) -> Option<&KeyDir> {
        self.keys.as_ref()
    }

    /// With [`Generate::InMemory`], nothing is ever written.
    pub fn new(dir: Dir, generate: Generate) -> Self {
        let memory = (generate == Generate::InMemory).then(Mutex::default);
        Self {
            dir,
            keys: None,
            generate,
            memory,
        }
    }

    /// Its folder on disk, without the files that are only in memory.
    pub fn dir(&self) -> &Dir {
        &self.dir
    }

    /// What may be added to it.
    pub fn generate(&self) -> Generate {
        self.generate
    }

    /// The full path of a file in the store, for messages.
    pub fn path(&self, below: &Path) -> PathBuf {
        self.dir.path(below)
    }

    /// The place of a problem with a file or folder in the store.
    pub fn place(&self, below: &Path) -> Place {
        Place::file(&self.path(below))
    }

    /// Whether a file or folder exists. Fails like [`Dir::exists`].
    pub fn has(&self, below: &Path) -> Result<bool, fs::Error> {
        if let Some(files) = self.memory()
            && let Some((next, _)) = files.range(below.to_path_buf()..).next()
            && next.starts_with(below)
        {
            return Ok(true);
        }
        self.dir.exists(below)
    }

    /// The bytes of a file, or `None` if it does not exist.
    pub fn read(&self, below: &Path) -> Result<Option<Vec<u8>>, fs::Error> {
        if let Some(files) = self.memory()
            && let Some(bytes) = files.get(below)
        {
            return Ok(Some(bytes.expose().to_vec()));
        }
        self.dir.read(below)
    }

    /// Like [`Store::read`], for a file that may contain a private key.
    pub fn read_secret(&self, below: &Path) -> Result<Option<SecretBytes>, fs::Error> {
        if let Some(files) = self.memory()
            && let Some(bytes) = files.get(below)
        {
            return Ok(Some(SecretBytes::copy_of(bytes.expose())));
        }
        if let Some(keys) = &self.keys {
            return keys.read(below);
        }
        let file = match self.dir.read(below) {
            Err(fs::Error::Refused(refusal)) if matches!(refusal.reason, Reason::KeyFile) => None,
            read => read?.map(SecretBytes::new),
        };
        // The key of a company's CA can have any name. One in a certificate's file is reported.
        Ok(file.filter(|file| {
            let has = |label: &[u8]| memchr::memmem::find(file.expose(), label).is_some();
            !has(b"PRIVATE KEY") || has(b"BEGIN CERT")
        }))
    }

    /// The names in a folder, sorted; empty if it does not exist. Fails like [`Dir::list`].
    pub fn list(&self, below: &Path) -> Result<Vec<String>, fs::Error> {
        let mut names = self.dir.list(below)?;
        if let Some(files) = self.memory() {
            // Paths are sorted by component, so the content of a folder is one range.
            let inside = files
                .range(below.to_path_buf()..)
                .map_while(|(path, _)| path.strip_prefix(below).ok())
                .filter_map(|path| path.iter().next());
            names.extend(inside.map(|name| name.to_string_lossy().into_owned()));
        }
        names.sort();
        names.dedup();
        Ok(names)
    }

    /// Adds a new file, atomically. Fails if it exists.
    pub fn add(&self, path: &Path, bytes: &[u8], mode: Mode) -> Result<(), fs::Error> {
        self.write(NewFile { path, bytes, mode }, Existing::Fail)
    }

    /// Replaces a public file, atomically. The caller must keep a copy of the old one first.
    pub fn replace(&self, path: &Path, bytes: &[u8]) -> Result<(), fs::Error> {
        let mode = Mode::Public;
        self.write(NewFile { path, bytes, mode }, Existing::Replace)
    }

    fn write(&self, file: NewFile<'_>, existing: Existing) -> Result<(), fs::Error> {
        if self.memory.is_none() {
            return self.dir.write_file(file, existing, Staging::Scratch);
        }
        file.mode.check(&self.path(file.path), file.bytes)?;
        if let Some(mut files) = self.memory() {
            files.insert(file.path.to_owned(), SecretBytes::copy_of(file.bytes));
        }
        Ok(())
    }

    /// Removes a file or a folder from the disk, if it exists. The caller must keep a copy first.
    pub fn remove(&self, below: &Path) -> Result<(), fs::Error> {
        self.dir.remove(below)
    }

    /// Fails if the store is not writable. Call it before generating anything that depends on the
    /// store.
    pub fn try_adding(&self) -> Result<(), fs::Error> {
        if self.generate.writes() {
            self.dir.try_writing()
        } else {
            Ok(())
        }
    }

    /// Adds files to a folder, in this order, or atomically if the folder is new. The paths of the
    /// files are relative to it.
    pub fn add_all(&self, below: &Path, files: &[NewFile<'_>]) -> Result<Added, fs::Error> {
        if self.memory.is_none()
            && !self.dir.exists(below)?
            && self.dir.write_new_dir(below, files)?
        {
            return Ok(Added::Folder);
        }
        for file in files {
            self.add(&below.join(file.path), file.bytes, file.mode)?;
        }
        Ok(Added::Files)
    }

    /// Keeps other runs from adding files until the claim is dropped. Waits for another run that
    /// has a claim, and shows that. Returns `None` for commands that write nothing.
    pub fn claim(
        &self,
        problems: &mut Problems,
        progress: &dyn Progress,
    ) -> Result<Option<Claim>, Stop> {
        let path = self.path(Path::new(""));
        let dir = path.display();
        let begun = Instant::now();
        let mut has_noted = false;
        while self.generate.writes() {
            if let Some(claim) = self.dir.claim()? {
                return Ok(Some(claim));
            }
            if begun.elapsed() > TIME_TO_GET_CLAIM {
                let message = format!("another fabkube is using `{dir}`");
                let help = "wait until it has ended, or stop it, and run this command again";
                problems.push(Problem::new(Code::ProjectLocked, message).help(help));
                return Err(Stop::Reported);
            }
            if !has_noted && begun.elapsed() > Duration::from_secs(1) {
                progress.note(&format!(
                    "waiting for another fabkube that is using `{dir}`"
                ));
                has_noted = true;
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(None)
    }

    /// Removes incomplete files of a killed run. The caller must have the claim.
    pub fn clean(&self) -> Result<(), fs::Error> {
        if self.generate.writes() {
            self.dir.clear_scratch()
        } else {
            Ok(())
        }
    }

    /// Flushes the added files to disk.
    pub fn keep(&self) -> Result<(), fs::Error> {
        if self.memory.is_some() {
            Ok(())
        } else {
            self.dir.keep()
        }
    }

    /// Runs `work`, which adds files, and `then`, which adds none. Flushes the files to disk at the
    /// same time, so that there is little to wait for at the end.
    pub fn keeping<W, T>(
        &self,
        work: impl FnOnce() -> Result<W, Stop>,
        then: impl FnOnce(W) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        if self.memory.is_some() {
            return work().and_then(then);
        }
        let (working, worked) = mpsc::channel::<()>();
        std::thread::scope(|scope| {
            let keeper = scope.spawn(move || {
                // The system reports each failure only once, so none can be ignored.
                while worked.recv_timeout(FLUSH_PERIOD) == Err(RecvTimeoutError::Timeout) {
                    self.dir.keep()?;
                }
                self.dir.keep()
            });
            let done = work();
            drop(working);
            let done = done.and_then(then)?;
            keeper
                .join()
                .unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
            Ok(done)
        })
    }

    /// The new files; `None` if they are written to disk.
    fn memory(&self) -> Option<MutexGuard<'_, BTreeMap<PathBuf, SecretBytes>>> {
        let files = self.memory.as_ref()?;
        Some(files.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// The name of a folder for replaced files: `renewed-2026-11-20`, `renewed-2026-11-20.2`.
pub fn dated(stem: &str, day: Date, number: u32) -> String {
    match number {
        1 => format!("{stem}-{day}"),
        more => format!("{stem}-{day}.{more}"),
    }
}
