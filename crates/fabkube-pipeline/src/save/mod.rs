//! The last stage: [`Stores`] holds the keys, blocks and lock file that the earlier stages have
//! changed in memory, and [`Stores::save`] writes them.
//!
//! - `ci` keeps a CI job from saving keys that it will lose.
//! - `ignored` tells the user what to commit, and which necessary files git ignores.
//! - `input_files` lists the user's files in the lock file, and notices when one is gone.
//! - `lock_file` reads the lock file, and records node ports and other choices in it.

pub(crate) mod ci;
pub(crate) mod ignored;
pub(crate) mod input_files;
pub(crate) mod lock_file;

use crate::{BuildMode, BuildOptions, KeyLifetime};
use fabkube_channel::{KeptBlock, StoredChannels};
use fabkube_crypto::{Consent, KeyRequirement, NetworkArchive};
use fabkube_diagnostics::{Code, NoProgress, Place, Problem, Problems, Stop};
use fabkube_fs::{Dir, DirLock, KeyListings, UserPath};
use fabkube_network::Network;
use fabkube_project::lock::{Lock, LockPolicy};
use fabkube_project::store::Store;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A project's keys, blocks and lock file, with the unsaved changes of a build. [`Stores::save`]
/// writes the changes, and dropping the value discards them.
pub struct Stores {
    /// The store of keys and certificates: `crypto-config/`.
    pub keys: Store,
    /// The store of genesis blocks: `channel-artifacts/`.
    pub(crate) blocks: Store,
    /// The lock file before this build.
    pub old_lock: Lock,
    /// With `--new-network`, the lock file of the replaced network.
    pub(crate) replaced_lock: Option<Lock>,
    /// The lock file to save.
    pub new_lock: Lock,
    pub additions: Additions,
    /// Whether the new keys outlive this run, or end with a CI job.
    pub key_lifetime: KeyLifetime,
    key_listings: KeyListings,
    lock_file: UserPath,
    /// The bytes of the lock file when it was read; `None` if it did not exist.
    lock_bytes_at_open: Option<Vec<u8>>,
    mode: BuildMode,
    /// The lock that makes other runs wait. Only [`BuildMode::Generate`] takes it before saving.
    write_guard: Option<DirLock>,
}

/// The keys, blocks and node ports that a build has generated, to report them to the user.
#[derive(Clone, Debug, Default)]
pub struct Additions {
    /// The folders in `crypto-config` with new keys, such as
    /// `peerOrganizations/org1.example.com/ca`.
    pub keys: Vec<String>,
    /// The number of keys that have got a sealed file.
    pub sealed_keys: usize,
    /// The files of the new genesis blocks.
    pub blocks: Vec<String>,
    /// The path at which each replaced genesis block is kept, by channel name.
    pub replaced_blocks: BTreeMap<String, PathBuf>,
    /// The newly allotted node ports, each as text that also names its owner.
    pub ports: Vec<String>,
    /// With `--new-network`, the domains of the orgs whose CAs are replaced.
    pub replaced_cas: Vec<String>,
    /// With `--new-network`, the names of the shared channels whose genesis blocks stay.
    pub channels_with_kept_block: Vec<String>,
}

impl Additions {
    /// Whether the build has generated no key, genesis block or node port.
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
            && self.blocks.is_empty()
            && self.replaced_blocks.is_empty()
            && self.ports.is_empty()
    }
}

/// The result of [`Stores::save`].
#[derive(Clone, Debug, Default)]
pub struct Saved {
    pub additions: Additions,
    /// Whether the lock file was created or changed.
    pub has_changed_lock: bool,
    /// The folder in `crypto-config` that keeps what `--new-network` has replaced; `None` if
    /// nothing was replaced.
    pub replaced_network_dir: Option<PathBuf>,
}

impl Stores {
    /// Opens both stores and reads the lock file. With [`BuildMode::Generate`], waits for other
    /// runs, and keeps them out until the result is saved or dropped.
    pub(crate) fn open(options: BuildOptions<'_>, problems: &mut Problems) -> Result<Self, Stop> {
        let BuildOptions { project, mode, .. } = options;
        let blocks = Store::open(&project.blocks_dir())?;
        let reads_private_keys = options.private_keys != KeyRequirement::NeverRead;
        let keys = if reads_private_keys {
            fabkube_crypto::open_key_store(&project.crypto_dir())?
        } else {
            Store::open(&project.crypto_dir())?
        };
        let write_guard = match mode {
            BuildMode::Generate(_) => Some(keys.lock_exclusive(options.progress)?),
            BuildMode::Frozen | BuildMode::Plan => None,
        };

        // Reload the lock file: another run may have written it since the network was resolved.
        let lock_file = project.lock_file();
        let lock_bytes_at_open = fabkube_fs::named::read(&lock_file)?;
        let mut old_lock = Lock::load(&lock_file, options.lock_policy(), problems)?;
        let replaced_lock = (options.lock_policy() == LockPolicy::Replace)
            .then(|| lock_file::load(project, &mut Problems::new()).unwrap_or_default());
        if let Some(ca_rotations) = options.ca_rotations {
            old_lock.ca_rotations.clone_from(ca_rotations);
        }

        // The namespaces of a replaced network, and the objects of its templates, may still exist.
        let cluster_lock = replaced_lock.as_ref().unwrap_or(&old_lock);
        Ok(Self {
            keys: keys.begin_staging(),
            blocks: blocks.begin_staging(),
            new_lock: Lock {
                // This makes the locks differ if the file must be rewritten.
                has_conflicts_on_disk: false,
                user_kinds: cluster_lock.user_kinds.clone(),
                shared_namespaces: cluster_lock.shared_namespaces.clone(),
                ..old_lock.clone()
            },
            replaced_lock,
            old_lock,
            additions: Additions::default(),
            key_lifetime: KeyLifetime::default(),
            key_listings: project.key_listings.clone(),
            lock_file,
            lock_bytes_at_open,
            mode,
            write_guard,
        })
    }

    /// Reads the genesis blocks of a network, and records them in the new lock file.
    pub(crate) fn read_channels(
        &mut self,
        network: &Network,
        problems: &mut Problems,
    ) -> Result<StoredChannels, Stop> {
        let stored =
            fabkube_channel::read_stored_channels(network, &self.blocks, &self.new_lock, problems)?;
        let listed_blocks = self.new_lock.replaced_blocks.clone();
        stored.record_in_lock(network, &mut self.new_lock);
        // A block that the user has overwritten, as by copying the running one back, is not kept.
        self.new_lock
            .replaced_blocks
            .retain(|hash| listed_blocks.contains(hash));
        Ok(stored)
    }

    /// Whether the genesis blocks are drafts, or were drafts until this build.
    pub(crate) fn has_had_drafts(&self) -> bool {
        self.old_lock.has_drafts() || self.new_lock.has_drafts()
    }

    /// The kept genesis blocks of a network, newest first, including those that this build
    /// replaces.
    pub fn kept_blocks(&self, network: &Network) -> Result<Vec<KeptBlock>, Stop> {
        fabkube_channel::kept_blocks(network, &self.blocks, &self.new_lock)
    }

    /// Undoes the replacement of drafts, so that it has happened only in memory.
    pub fn keep_old_drafts(&mut self) {
        for (channel, kept_path) in std::mem::take(&mut self.additions.replaced_blocks) {
            // The kept copy has the same file name as the block.
            self.blocks
                .unstage_files_named(kept_path.file_name().unwrap_or_default());
            if let Some(entry) = self.old_lock.channels.get(&channel) {
                self.new_lock.channels.insert(channel, entry.clone());
            }
        }
    }

    /// Undoes all changes of the new lock file except new keys, blocks and node ports, because a
    /// preview is not deployed.
    pub fn treat_as_preview(&mut self) {
        let preview_lock = std::mem::replace(&mut self.new_lock, self.old_lock.clone());
        let lock = &mut self.new_lock;

        // The output can be deployed after all, so the state of the blocks is always saved.
        for (name, entry) in &preview_lock.channels {
            lock.switch_block(name, &entry.block_hash);
        }
        lock.replaced_blocks
            .retain(|hash| preview_lock.replaced_blocks.contains(hash));
        lock.channels = preview_lock.channels;
        lock.drafts_span_namespaces = preview_lock.drafts_span_namespaces;

        let is_first_run = lock.orgs.is_empty();
        if is_first_run {
            // Keep these settings, because the keys and blocks just generated depend on them.
            lock.addressing = preview_lock.addressing;
            lock.system_channel = preview_lock.system_channel;
        }
        if is_first_run || !self.additions.is_empty() {
            lock.orgs = preview_lock.orgs;
            // The next render must still notice a new MSP ID, and may give new nodes other roles.
            for (dir, org) in &mut lock.orgs {
                if let Some(old_org) = self.old_lock.orgs.get(dir) {
                    org.msp_id.clone_from(&old_org.msp_id);
                    org.roles.clone_from(&old_org.roles);
                }
            }
            lock.node_ports = preview_lock.node_ports;
        }
    }

    /// The first step of [`Stores::save`], for a command that should fail before it asks the user.
    /// It refuses keys that a CI job would lose, and makes git ignore the keys that already exist.
    pub fn prepare_saving(&self, problems: &mut Problems) -> Result<(), Stop> {
        if self.mode == BuildMode::Frozen {
            return Ok(());
        }
        if let Some(problem) = self.key_lifetime.problem_if_saved() {
            problems.push(problem);
        }
        problems.stop_on_errors()?;

        // Earlier warnings may be about keys that git will ignore now.
        problems.retain(|problem| problem.code != Code::KeysNotIgnored);
        fabkube_crypto::protect_existing_keys(&self.keys, &self.key_listings, problems);
        problems.stop_on_errors()
    }

    /// Seals the keys that lack a sealed file, in memory, if the project seals its keys.
    pub fn seal(&mut self, consent: Consent<'_>) -> Result<(), Stop> {
        let generated = self.keys.staged_keys();
        self.additions.sealed_keys +=
            fabkube_crypto::seal_new_keys(&self.keys, &generated, consent)?;
        Ok(())
    }

    /// Drops unsaved [`KeyLifetime::LostWithCiJob`] keys, and reports that. If they were saved, a
    /// later step of the CI job would take them for committed ones.
    pub fn discard(self, problems: &mut Problems) {
        problems.push(ci::unsaved_keys_note());
    }

    /// Writes keys, then blocks, then the lock file. If the run is killed, the next one adds the
    /// existing keys and blocks to the lock file. Fails without writing if `problems` has an error,
    /// if something is not writable, or if another run has changed the same files. A frozen build,
    /// or one that has not opened the private keys, saves nothing.
    pub fn save(mut self, problems: &mut Problems) -> Result<Saved, Stop> {
        problems.stop_on_errors()?;
        // Without private keys, new certificates are unsigned, and must not be saved.
        let has_private_keys = self.keys.key_dir().is_some();
        if self.mode == BuildMode::Frozen || !has_private_keys {
            return Ok(Saved::default());
        }

        let _write_guard = match self.write_guard.take() {
            Some(write_guard) => write_guard,
            None => self.keys.lock_exclusive(&NoProgress)?,
        };
        let has_changed_lock = self.new_lock != self.old_lock;
        if has_changed_lock {
            self.check_lock_file_can_be_replaced()?;
        }
        if !self.additions.keys.is_empty() {
            // A warning below names the keys that stay unsealed.
            match self.seal(Consent::NotAsked) {
                Ok(()) | Err(Stop::Refused(_)) => {}
                Err(stop) => return Err(stop),
            }
        }
        self.check_no_concurrent_store_changes()?;
        self.prepare_saving(problems)?;

        // When replacing a network, write no interim lock, so that an aborted run can be repeated.
        let replaced_network = self.set_aside_replaced_network()?;
        let interim_lock = self.interim_lock();
        if replaced_network.is_none() && interim_lock != self.old_lock {
            interim_lock.save(&self.lock_file)?;
        }

        self.keys.commit()?;
        self.blocks.dir().clear_scratch()?;
        self.blocks.commit()?;
        if has_changed_lock {
            self.new_lock.save(&self.lock_file)?;
        }
        if let Some(replaced_network) = &replaced_network {
            replaced_network.remove_unfinished_marker()?;
        }

        if replaced_network.is_some() {
            // Keys with unusual names have new paths.
            fabkube_crypto::gitignore_existing_keys(&self.keys, &KeyListings::default());
        }
        if !self.additions.keys.is_empty() {
            // Check the keys again now that they are on disk, where git can see them.
            problems.retain(|problem| {
                !matches!(problem.code, Code::KeysNotIgnored | Code::UnsealedKeys)
            });
            fabkube_crypto::warn_of_committable_keys(&self.keys, problems);
            fabkube_crypto::warn_of_unsealed_keys(&self.keys, problems)?;
        }
        // After a replacement, the caller must first say how to restore the old network, even if
        // these warnings count as errors.
        if replaced_network.is_none() {
            problems.stop_on_errors()?;
        }
        Ok(Saved {
            additions: self.additions,
            has_changed_lock,
            replaced_network_dir: replaced_network
                .map(|replaced_network| replaced_network.dir_name),
        })
    }

    fn check_lock_file_can_be_replaced(&self) -> Result<(), Stop> {
        fabkube_fs::named::check_writable(&self.lock_file)?;
        Dir::from_user_path(&self.lock_file.parent_dir())?.check_can_create_files()?;
        if fabkube_fs::named::read(&self.lock_file)? != self.lock_bytes_at_open {
            return Err(concurrent_change_error(&self.lock_file));
        }
        Ok(())
    }

    fn check_no_concurrent_store_changes(&self) -> Result<(), Stop> {
        let key_conflict = self.keys.find_conflict()?;
        let block_conflict = self.blocks.find_conflict()?;
        match key_conflict.or(block_conflict) {
            Some(path) => Err(concurrent_change_error(&path)),
            None => Ok(()),
        }
    }

    /// Sets aside the keys, blocks and lock file that `--new-network` replaces. `None` without that
    /// option, or if there is no earlier network.
    fn set_aside_replaced_network(&self) -> Result<Option<NetworkArchive>, Stop> {
        if self.mode != BuildMode::Generate(LockPolicy::Replace) {
            return Ok(None);
        }
        let is_first_network = self.lock_bytes_at_open.is_none()
            && self.keys.paths_treated_as_missing().is_empty()
            && fabkube_crypto::artifact_files(self.blocks.dir())?.is_empty();
        if is_first_network {
            return Ok(None);
        }
        NetworkArchive::create(&self.keys, &self.blocks, self.lock_bytes_at_open.as_deref())
            .map(Some)
    }

    /// The lock file that a killed run leaves. It accepts both versions of a replaced block. It has
    /// the new node ports before any key exists, so keys without a lock file show that it was lost.
    fn interim_lock(&self) -> Lock {
        let mut lock = self.old_lock.clone();
        lock.node_ports.clone_from(&self.new_lock.node_ports);
        lock.replaced_blocks
            .clone_from(&self.new_lock.replaced_blocks);
        lock.channels
            .retain(|name, entry| match self.new_lock.channels.get(name) {
                Some(new_entry) if new_entry.block_hash == entry.block_hash => true,
                // Without an entry, the next run would take the draft for a supplied block, and pin
                // it.
                Some(new_entry) if new_entry.is_draft => {
                    entry.pending_hash = Some(new_entry.block_hash.clone());
                    lock.replaced_blocks.push(new_entry.block_hash.clone());
                    true
                }
                _ => false,
            });
        lock
    }
}

fn concurrent_change_error(path: &Path) -> Stop {
    let message = "this has changed since fabkube read the project, so nothing was saved";
    Problem::new(Code::ChangedMeanwhile, message)
        .at(&Place::file(path))
        .help("run the command again")
        .into()
}
