//! The last stage: writes the keys, blocks and lock file that the earlier stages have changed in
//! memory.

pub(super) mod ci;
pub(super) mod ignored;
pub(super) mod input_files;
pub(crate) mod lock_file;

use crate::crypto::{self, PrivateKeys, Replaced};
use crate::pipeline::{BuildMode, BuildOptions, KeyLifetime};
use fabkube_model::diag::{Code, Place, Problem, Problems, Silent, Stop};
use fabkube_model::fs::{self, Dir, DirLock, NamedPath};
use fabkube_model::lock::{Lock, LockPolicy};
use fabkube_model::store::Store;
use std::path::{Path, PathBuf};

/// Dropping it discards the changes, and [`Stores::save`] writes them.
pub struct Stores {
    /// `crypto-config/`.
    pub keys: Store,
    /// `channel-artifacts/`.
    pub(crate) blocks: Store,
    /// The lock file before this build.
    pub old_lock: Lock,
    /// The lock file to save.
    pub new_lock: Lock,
    pub additions: Additions,
    pub key_lifetime: KeyLifetime,
    lock_file: NamedPath,
    /// Its bytes when it was read.
    lock_bytes: Option<Vec<u8>>,
    mode: BuildMode,
    dir_lock: Option<DirLock>,
}

/// What a build has generated, to report it.
#[derive(Clone, Debug, Default)]
pub struct Additions {
    /// Folders in `crypto-config`: `peerOrganizations/org1.example.com/ca`.
    pub keys: Vec<String>,
    /// The files of genesis blocks.
    pub blocks: Vec<String>,
    /// Node ports, each with its owner.
    pub ports: Vec<String>,
    /// For a new network, the domains of the orgs that had other CAs.
    pub replaced_cas: Vec<String>,
    /// For a new network, the shared channels whose genesis blocks stay.
    pub kept_blocks: Vec<String>,
}

impl Additions {
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.blocks.is_empty() && self.ports.is_empty()
    }
}

/// The result of [`Stores::save`].
#[derive(Clone, Debug, Default)]
pub struct Saved {
    pub additions: Additions,
    pub has_new_lock: bool,
    /// The folder in `crypto-config` that keeps what a new network has replaced.
    pub replaced: Option<PathBuf>,
}

impl Stores {
    pub(crate) fn open(options: BuildOptions<'_>, problems: &mut Problems) -> Result<Self, Stop> {
        let BuildOptions { project, mode, .. } = options;
        let blocks = Store::open(&project.artifacts_store())?;
        let keys = match options.private_keys {
            PrivateKeys::Unopened => Store::open(&project.crypto_store())?,
            _ => crypto::open_keys(&project.crypto_store())?,
        };
        let dir_lock = match mode {
            BuildMode::Generate(_) => Some(keys.lock_exclusive(options.progress)?),
            BuildMode::Frozen | BuildMode::Plan => None,
        };

        // Another run may have written it since the network was resolved.
        let lock_file = project.lock_file();
        let lock_bytes = fs::named::read(&lock_file)?;
        let mut old_lock = Lock::load(&lock_file, options.lock_policy(), problems)?;
        if let Some(replacing) = options.replacing {
            old_lock.replacing.clone_from(replacing);
        }
        Ok(Self {
            keys: keys.begin(),
            blocks: blocks.begin(),
            new_lock: Lock {
                is_merged: false,
                ..old_lock.clone()
            },
            old_lock,
            additions: Additions::default(),
            key_lifetime: KeyLifetime::default(),
            lock_file,
            lock_bytes,
            mode,
            dir_lock,
        })
    }

    /// Records only new keys, blocks and node ports, because a preview is not deployed.
    pub fn treat_as_preview(&mut self) {
        let new = std::mem::replace(&mut self.new_lock, self.old_lock.clone());
        let lock = &mut self.new_lock;

        if lock.orgs.is_empty() {
            // The first keys and blocks work only with the choices that they were generated for.
            lock.addressing = new.addressing;
            lock.system_channel = new.system_channel;
        } else if self.additions.is_empty() {
            return;
        }
        lock.orgs = new.orgs;
        lock.channels = new.channels;
        lock.node_ports = new.node_ports;
    }

    /// The first step of [`Stores::save`], for a command that should fail before it asks the user.
    /// It refuses keys that a CI job would lose, and makes git ignore the keys that already exist.
    pub fn prepare_saving(&self, problems: &mut Problems) -> Result<(), Stop> {
        if self.mode == BuildMode::Frozen {
            return Ok(());
        }
        problems.extend(self.key_lifetime.problem_of_saving());
        problems.stop_on_errors()?;

        crypto::ignore_existing_keys(&self.keys);
        problems.retain(|problem| problem.code != Code::KeysNotIgnored);
        crypto::warn_of_committable_keys(&self.keys, problems);
        problems.stop_on_errors()
    }

    /// Drops [`KeyLifetime::Lost`] keys, and says so. If they were saved, a later step of the CI job
    /// would take them for committed ones.
    pub fn discard(self, problems: &mut Problems) {
        problems.push(ci::unsaved_keys());
    }

    /// Writes keys, then blocks, then the lock file. If the run is killed, the next one adds the
    /// existing keys and blocks to the lock file. Writes nothing if `problems` has an error, if
    /// something is not writable, or if another run has changed the same files.
    pub fn save(mut self, problems: &mut Problems) -> Result<Saved, Stop> {
        problems.stop_on_errors()?;
        // Without private keys, new certificates are unsigned.
        if self.mode == BuildMode::Frozen || self.keys.key_dir().is_none() {
            return Ok(Saved::default());
        }
        let _dir_lock = match self.dir_lock.take() {
            Some(dir_lock) => dir_lock,
            None => self.keys.lock_exclusive(&Silent)?,
        };
        let has_new_lock = self.new_lock != self.old_lock;
        if has_new_lock {
            fs::named::check_writable(&self.lock_file)?;
            Dir::named(&self.lock_file.folder())?.try_writing()?;
            if fs::named::read(&self.lock_file)? != self.lock_bytes {
                return Err(conflict(&self.lock_file));
            }
        }
        if let Some(path) = self.keys.find_conflict()?.or(self.blocks.find_conflict()?) {
            return Err(conflict(&path));
        }
        self.prepare_saving(problems)?;

        // A replaced network keeps its lock file to the end, so that the run can be repeated.
        let replaced = self.keep_replaced_network()?;
        let interim = self.interim_lock();
        if replaced.is_none() && interim != self.old_lock {
            interim.save(&self.lock_file)?;
        }
        self.keys.commit()?;
        self.blocks.dir().clear_scratch()?;
        self.blocks.commit()?;
        if has_new_lock {
            self.new_lock.save(&self.lock_file)?;
        }
        if let Some(replaced) = &replaced {
            replaced.finish()?;
        }

        if !self.additions.keys.is_empty() {
            // Git can only be asked about files that exist.
            problems.retain(|problem| {
                !matches!(problem.code, Code::KeysNotIgnored | Code::UnsealedKeys)
            });
            crypto::warn_of_committable_keys(&self.keys, problems);
            crypto::warn_of_unsealed(&self.keys, problems)?;
        }
        // The caller must first tell the way back, even if these warnings count as errors.
        if replaced.is_none() {
            problems.stop_on_errors()?;
        }
        Ok(Saved {
            additions: self.additions,
            has_new_lock,
            replaced: replaced.map(|replaced| replaced.name),
        })
    }

    /// Makes room for a new network; `None` if there is none, or if it is the first.
    fn keep_replaced_network(&self) -> Result<Option<Replaced>, Stop> {
        if self.mode != BuildMode::Generate(LockPolicy::Replace) {
            return Ok(None);
        }
        let is_first = self.lock_bytes.is_none()
            && self.keys.hidden().is_empty()
            && crypto::artifact_files(self.blocks.dir())?.is_empty();
        if is_first {
            return Ok(None);
        }
        Replaced::create(&self.keys, &self.blocks, self.lock_bytes.as_deref()).map(Some)
    }

    /// The lock file that a killed run leaves. It accepts both versions of a replaced block. It has
    /// the new node ports before any key exists, so keys without a lock file show that it was lost.
    fn interim_lock(&self) -> Lock {
        let mut lock = self.old_lock.clone();
        lock.node_ports.clone_from(&self.new_lock.node_ports);
        lock.replaced_blocks
            .clone_from(&self.new_lock.replaced_blocks);
        let new = &self.new_lock.channels;
        lock.channels
            .retain(|name, old| new.get(name).is_some_and(|new| new.block == old.block));
        lock
    }
}

fn conflict(path: &Path) -> Stop {
    let message = "this has changed since fabkube read the project, so nothing was saved";
    let problem = Problem::new(Code::ChangedMeanwhile, message).at(&Place::file(path));
    problem.help("run the command again").into()
}
