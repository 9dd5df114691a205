//! A folder where files are added, but never overwritten or deleted. Only renewals, revocations and `channel genesis --replace` replace files.
//! `crypto` and `channel` decide what is in it.

mod policy;
#[cfg(test)]
mod tests;

pub use policy::{Generate, HasKeys, Keys, Policy};

use crate::diag::{Code, Problem, Problems, Progress, Stop};
use crate::fs::{self, Claim, Mode, NewFile, SecretBytes};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::mpsc::{self, RecvTimeoutError};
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
    dir: PathBuf,
    generate: Generate,
    /// New files, if they are not written to disk. Reads check here first.
    memory: Option<Mutex<BTreeMap<PathBuf, SecretBytes>>>,
}

/// How long a run waits for another one: longer than generating keys takes.
const PATIENCE: Duration = Duration::from_secs(120);

/// The time between two flushes to disk while files are added: longer than a small network takes.
const KEEP: Duration = Duration::from_millis(100);

impl Drop for Store {
    fn drop(&mut self) {
        if self.generate.writes() {
            fs::remove_empty_dir(&self.scratch());
        }
    }
}

impl Store {
    /// The store in `dir`, which may not exist yet. With [`Generate::InMemory`], nothing is ever written.
    pub fn open(dir: &Path, generate: Generate) -> Self {
        let memory = (generate == Generate::InMemory).then(Mutex::default);
        Self {
            dir: dir.to_path_buf(),
            generate,
            memory,
        }
    }

    /// What may be added to it.
    pub fn generate(&self) -> Generate {
        self.generate
    }

    /// The full path of a file in the store, for messages.
    pub fn path(&self, below: &Path) -> PathBuf {
        if below.as_os_str().is_empty() {
            self.dir.clone()
        } else {
            self.dir.join(below)
        }
    }

    /// Whether a file or folder exists. Fails like [`fs::exists`].
    pub fn has(&self, below: &Path) -> Result<bool, fs::Error> {
        let remembered = |files: &mut BTreeMap<PathBuf, _>| {
            files
                .range(below.to_path_buf()..)
                .next()
                .is_some_and(|(path, _)| path.starts_with(below))
        };
        Ok(self.remembered(remembered).unwrap_or_default() || fs::exists(&self.dir.join(below))?)
    }

    /// The bytes of a file, or `None` if it does not exist.
    pub fn read(&self, below: &Path) -> Result<Option<Vec<u8>>, fs::Error> {
        match self
            .remembered(|files| files.get(below).map(|bytes| bytes.expose().to_vec()))
            .flatten()
        {
            Some(bytes) => Ok(Some(bytes)),
            None => fs::read_if_there(&self.dir.join(below)),
        }
    }

    /// Like [`Store::read`], for a file that may contain a private key.
    pub fn read_secret(&self, below: &Path) -> Result<Option<SecretBytes>, fs::Error> {
        match self
            .remembered(|files| {
                files
                    .get(below)
                    .map(|bytes| SecretBytes::copy_of(bytes.expose()))
            })
            .flatten()
        {
            Some(bytes) => Ok(Some(bytes)),
            None => fs::read_secret_if_there(&self.dir.join(below)),
        }
    }

    /// The names in a folder, sorted; empty if it does not exist. Fails like [`fs::list_text`].
    pub fn list(&self, below: &Path) -> Result<Vec<String>, fs::Error> {
        let mut names = fs::list_text(&self.dir.join(below))?;
        let remembered = self.remembered(|files| {
            // Paths are sorted by component, so the content of a folder is one range.
            let from = files
                .range(below.to_path_buf()..)
                .map(|(path, _)| path.strip_prefix(below));
            let inside = from
                .map_while(Result::ok)
                .filter_map(|path| path.components().next());
            inside
                .map(|name| name.as_os_str().to_string_lossy().into_owned())
                .collect::<Vec<_>>()
        });
        names.extend(remembered.unwrap_or_default());
        names.sort();
        names.dedup();
        Ok(names)
    }

    /// Adds a new file, atomically. Fails if it exists.
    pub fn add(&self, below: &Path, bytes: &[u8], mode: Mode) -> Result<(), fs::Error> {
        match self
            .remembered(|files| files.insert(below.to_path_buf(), SecretBytes::copy_of(bytes)))
        {
            Some(_) => Ok(()),
            None => fs::write_new_by(&self.scratch(), &self.dir.join(below), bytes, mode),
        }
    }

    /// Replaces a public file, atomically. The caller must keep a copy of the old one first.
    pub fn replace(&self, below: &Path, bytes: &[u8]) -> Result<(), fs::Error> {
        match self
            .remembered(|files| files.insert(below.to_path_buf(), SecretBytes::copy_of(bytes)))
        {
            Some(_) => Ok(()),
            None => fs::write_by(&self.scratch(), &self.dir.join(below), bytes, Mode::Public),
        }
    }

    /// Removes a file or a folder from the disk, if it exists. The caller must keep a copy first.
    pub fn remove(&self, below: &Path) -> Result<(), fs::Error> {
        let path = self.dir.join(below);
        match fs::is_dir(&path)? {
            true => fs::remove_dir(&path),
            false => fs::remove_file(&path),
        }
    }

    /// Fails if the store is not writable. Call it before generating anything that depends on the store.
    pub fn try_adding(&self) -> Result<(), fs::Error> {
        if self.generate.writes() {
            fs::try_writing(&self.dir)
        } else {
            Ok(())
        }
    }

    /// Adds files to a folder, in this order, or atomically if the folder is new. The paths of the files are relative to it.
    pub fn add_all(&self, below: &Path, files: &[NewFile<'_>]) -> Result<Added, fs::Error> {
        let dir = self.dir.join(below);
        if self.memory.is_none()
            && !fs::exists(&dir)?
            && fs::write_new_dir(&self.scratch(), &dir, files)?
        {
            return Ok(Added::Folder);
        }
        files.iter().try_for_each(|NewFile { path, bytes, mode }| {
            self.add(&below.join(path), bytes, *mode)
        })?;
        Ok(Added::Files)
    }

    /// Keeps other runs from adding files until the claim is dropped. Waits for another run that has a claim, and shows that.
    /// Returns `None` for commands that write nothing.
    pub fn claim(
        &self,
        problems: &mut Problems,
        progress: &dyn Progress,
    ) -> Result<Option<Claim>, Stop> {
        let begun = Instant::now();
        let mut said = false;
        while self.generate.writes() {
            if let Some(claim) = fs::claim(&self.dir)? {
                return Ok(Some(claim));
            }
            if begun.elapsed() > PATIENCE {
                let problem = Problem::new(
                    Code::FK0603,
                    format!("another fabkube is using `{}`", self.dir.display()),
                );
                problems.push(
                    problem.help("wait until it has ended, or stop it, and run this command again"),
                );
                return Err(Stop::Reported);
            }
            if !said && begun.elapsed() > Duration::from_secs(1) {
                progress.note(&format!(
                    "waiting for another fabkube that is using `{}`",
                    self.dir.display()
                ));
                said = true;
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(None)
    }

    /// Removes incomplete files of a killed run. The caller must have the claim.
    pub fn clean(&self) -> Result<(), fs::Error> {
        if self.generate.writes() {
            fs::remove_dir(&self.scratch())
        } else {
            Ok(())
        }
    }

    fn scratch(&self) -> PathBuf {
        fs::scratch(&self.dir)
    }

    /// Flushes the added files to disk.
    pub fn keep(&self) -> Result<(), fs::Error> {
        if self.memory.is_some() {
            Ok(())
        } else {
            fs::keep(&self.dir)
        }
    }

    /// Runs `work`, which adds files, and `then`, which adds none. Flushes the files to disk at the same time, so that there is
    /// little to wait for at the end.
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
                while worked.recv_timeout(KEEP) == Err(RecvTimeoutError::Timeout) {
                    fs::keep(&self.dir)?;
                }
                fs::keep(&self.dir)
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

    fn remembered<T>(
        &self,
        look: impl FnOnce(&mut BTreeMap<PathBuf, SecretBytes>) -> T,
    ) -> Option<T> {
        let mut files = self
            .memory
            .as_ref()?
            .lock()
            .unwrap_or_else(|poisoned| poisoned.into_inner());
        Some(look(&mut files))
    }
}

/// The name of a folder for replaced files: `renewed-2026-11-20`, `renewed-2026-11-20.2`.
pub fn dated(stem: &str, day: Date, number: u32) -> String {
    match number {
        1 => format!("{stem}-{day}"),
        more => format!("{stem}-{day}.{more}"),
    }
}
