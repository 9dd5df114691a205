//! The folders `replaced-<date>`, each of which keeps a network that another one has replaced.
//!
//! Such a folder has a copy of all public files, and the folders that the next network could not
//! use. Private keys are moved and never copied, so a key that stays in use exists only once.
//! `match_keys.rs` brings a key back when its certificate returns, even through `git checkout`.

use super::{layout, spare_keys};
use crate::x509::certificate::holds_pem;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::{Dir, FileMode, KeyDir, NewFile, key_detection};
use fabkube_network::OrgKind;
use fabkube_project::store::Store;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const CERTIFICATES_DIR: &str = "certificates";
const BLOCKS_DIR: &str = "channel-artifacts";
const LOCK_FILE: &str = "fabkube.lock";
/// The name of a marker file that exists until the next network is completely saved.
const UNFINISHED_MARKER: &str = "unfinished";

/// The contents of public files, by their paths.
type Files = BTreeMap<PathBuf, Vec<u8>>;

/// A folder `replaced-<date>`, with the keys, blocks and lock file of a replaced network.
pub struct NetworkArchive {
    /// The folder's path in the store.
    pub dir_name: PathBuf,
    dir: Dir,
}

impl NetworkArchive {
    fn new(key_store: &Store, name: PathBuf) -> Result<Self, Stop> {
        let dir = key_store.dir().subdir(&name)?;
        Ok(Self {
            dir_name: name,
            dir,
        })
    }

    /// Opens the folder `replaced-<date>` that the user has named. Fails if the store does not have
    /// it.
    pub fn open(key_store: &Store, requested_dir: &Path) -> Result<Self, Stop> {
        let replaced_dirs = layout::replaced_network_dirs(key_store)?;
        let matching_dir = replaced_dirs
            .iter()
            .find(|dir| requested_dir.ends_with(dir));
        if let Some(dir) = matching_dir {
            return Self::new(key_store, dir.clone());
        }

        let message = format!("unknown replaced network `{}`", requested_dir.display());
        let dir_names: Vec<&str> = replaced_dirs
            .iter()
            .filter_map(|dir| dir.to_str())
            .collect();
        let help_if_none =
            "run this command in the copy of the project where the new network was started";
        let help = list_names_or_fallback("use one of", &dir_names, help_if_none);
        Err(Problem::new(Code::UnknownName, message).help(help).into())
    }

    /// Copies the public files of the network on disk to a new folder, and moves there what
    /// `key_store` hides. Each step is atomic. Returns the folder with the last complete network:
    /// after a killed run, that is the folder of that run.
    pub fn create(
        key_store: &Store,
        block_store: &Store,
        lock_bytes: Option<&[u8]>,
    ) -> Result<Self, Stop> {
        let interrupted_archive = Self::find_interrupted(key_store, lock_bytes)?;

        // `*` ignores keys of any name, and the `.gitignore` itself, so none of them is committed.
        let mut files = Files::from([(".gitignore".into(), b"*\n".to_vec())]);
        if interrupted_archive.is_none() {
            files.insert(UNFINISHED_MARKER.into(), Vec::new());
        }
        if let Some(lock_bytes) = lock_bytes {
            files.insert(LOCK_FILE.into(), lock_bytes.to_vec());
        }
        for (path, bytes) in public_files(key_store.dir())? {
            files.insert(Path::new(CERTIFICATES_DIR).join(path), bytes);
        }
        for (path, bytes) in artifact_files(block_store.dir())? {
            files.insert(Path::new(BLOCKS_DIR).join(path), bytes);
        }
        let mode = FileMode::PublicWithoutKeyCheck;
        let new_files: Vec<_> = files
            .iter()
            .map(|(path, bytes)| NewFile { path, bytes, mode })
            .collect();

        let dir_name = key_store.unused_dated_folder(layout::REPLACED_PREFIX)?;
        // `key_store` only stages its changes, but the archive must reach the disk first.
        let unstaged_store = Store::new(key_store.dir().clone());
        unstaged_store.add_all(&dir_name, &new_files)?;
        unstaged_store.sync_to_disk()?;
        for replaced_path in key_store.paths_treated_as_missing() {
            key_store
                .dir()
                .rename(&replaced_path, &dir_name.join(&replaced_path))?;
        }
        unstaged_store.sync_to_disk()?;

        // If a run was interrupted, return its archive, which holds the original network. The new
        // folder holds only what that run left behind.
        match interrupted_archive {
            Some(archive) => Ok(archive),
            None => Self::new(key_store, dir_name),
        }
    }

    /// The archive of an interrupted run of this command: an unfinished one with the same lock
    /// file.
    fn find_interrupted(
        key_store: &Store,
        lock_bytes: Option<&[u8]>,
    ) -> Result<Option<Self>, Stop> {
        let mut last_match = None;
        for dir_name in layout::replaced_network_dirs(key_store)? {
            if key_store.exists(&dir_name.join(UNFINISHED_MARKER))? {
                let archive = Self::new(key_store, dir_name)?;
                if archive.read_lock_file()?.as_deref() == lock_bytes {
                    last_match = Some(archive);
                }
            }
        }
        Ok(last_match)
    }

    /// Records that the next network is completely saved, by removing this folder's marker file.
    pub fn remove_unfinished_marker(&self) -> Result<(), Stop> {
        Ok(self.dir.remove(Path::new(UNFINISHED_MARKER))?)
    }

    /// The content of the replaced network's lock file, which can have merge conflicts; `None` if
    /// it had none.
    pub fn read_lock_file(&self) -> Result<Option<Vec<u8>>, Stop> {
        Ok(self.dir.read_output(Path::new(LOCK_FILE))?)
    }

    /// Stages the replaced network's certificates and blocks in place of the current ones.
    pub fn stage_public_files(&self, key_store: &Store, block_store: &Store) -> Result<(), Stop> {
        let files_to_restore = public_files(&self.dir.subdir(Path::new(CERTIFICATES_DIR))?)?;
        for (path, bytes) in public_files(key_store.dir())? {
            if files_to_restore.get(&path) == Some(&bytes) {
                continue;
            }
            // Paths that are treated as missing are later moved to the archive. Take the holder's
            // whole folder, so that the private key moves together with its certificate.
            let depth = if layout::is_member_path(&path) {
                layout::MEMBER_DIR_DEPTH
            } else {
                layout::ORG_SUBDIR_DEPTH
            };
            let holder_path: PathBuf = path.iter().take(depth).collect();
            key_store.treat_as_missing(&holder_path)?;
            if path == Path::new(layout::BACKUP_PUBLIC_KEY) {
                key_store.treat_as_missing(Path::new(layout::BACKUP_KEY))?;
            }
        }

        for (path, bytes) in &files_to_restore {
            // The loop above misses damaged files, so archive whatever is still at this path.
            if key_store.read(path)?.as_ref() != Some(bytes) {
                key_store.treat_as_missing(path)?;
                key_store.add(path, bytes, FileMode::Public)?;
            }
        }

        for path in artifact_files(block_store.dir())?.keys() {
            block_store.remove(path)?;
        }
        for (path, bytes) in artifact_files(&self.dir.subdir(Path::new(BLOCKS_DIR))?)? {
            block_store.add(&path, &bytes, FileMode::Public)?;
        }
        Ok(())
    }

    /// Moves the replaced network's private keys and other files back to where the store lacks
    /// them, even keys that fabkube cannot read. The store must not be staging.
    pub fn restore_private_files(&self, key_store: &Store) -> Result<(), Stop> {
        layout::gitignore_keys(key_store)?;
        for path in org_file_paths(&self.dir)? {
            if !key_store.exists(&path)? {
                spare_keys::check_gitignored(key_store, &path)?;
                key_store.dir().rename(&self.dir_name.join(&path), &path)?;
            }
        }
        Ok(key_store.sync_to_disk()?)
    }

    /// Whether this folder has the key of a certificate that is current again. No key is opened.
    fn has_current_key(&self, key_store: &Store) -> Result<bool, Stop> {
        let is_current = |dir: &Path| {
            let archived_certs = certificates_in(&self.dir, dir);
            !archived_certs.is_empty() && archived_certs == certificates_in(key_store.dir(), dir)
        };
        let mut paths = org_file_paths(&self.dir)?;
        paths.retain(|path| fabkube_fs::is_key_file(path));
        Ok(paths
            .iter()
            .flat_map(|key| layout::certificate_dirs(key))
            .any(|dir| is_current(&dir)))
    }
}

/// Warns of the folders that look like leftovers, but have keys of the current network. That
/// happens after `git checkout`, until a command that opens the keys moves them back.
pub fn warn_of_current_keys_in_archives(
    key_store: &Store,
    problems: &mut Problems,
) -> Result<(), Stop> {
    for dir_name in layout::replaced_network_dirs(key_store)? {
        let archive = NetworkArchive::new(key_store, dir_name)?;
        if archive.has_current_key(key_store)? {
            let message = "this folder has the only copies of keys of the current network";
            let help = advice!(
                "run {}, which moves them back to their certificates",
                command::fabkube("crypto verify")
            );
            let place = key_store.place(&archive.dir_name);
            problems.report_at(Code::KeysInReplaced, &place, message, help);
        }
    }
    Ok(())
}

/// The readable files in a folder that are named like certificates.
fn certificates_in(root: &Dir, dir: &Path) -> Vec<Vec<u8>> {
    root.list(dir)
        .unwrap_or_default()
        .iter()
        .filter(|name| {
            [".pem", ".crt"]
                .iter()
                .any(|extension| name.ends_with(extension))
        })
        .map(|name| dir.join(name))
        .filter(|path| !fabkube_fs::is_key_file(path))
        .filter_map(|path| root.read(&path).ok().flatten())
        .collect()
}

/// The contents of the `.block` and `.tx` files in a folder such as `channel-artifacts`, by file
/// name.
pub fn artifact_files(dir: &Dir) -> Result<Files, Stop> {
    let mut files = Files::new();
    for path in dir.list(Path::new(""))?.into_iter().map(PathBuf::from) {
        let is_artifact = path
            .extension()
            .is_some_and(|extension| extension == "block" || extension == "tx");
        if is_artifact && let Some(bytes) = dir.read(&path)? {
            files.insert(path, bytes);
        }
    }
    Ok(files)
}

fn org_file_paths(dir: &Dir) -> Result<Vec<PathBuf>, Stop> {
    let mut paths = dir.walk(&layout::orgs_dir(OrgKind::Orderer))?;
    paths.extend(dir.walk(&layout::orgs_dir(OrgKind::Peer))?);
    Ok(paths)
}

/// The files in a folder such as `crypto-config` that are known to be public, except sealed keys.
/// Those stay where they are, because `unseal` opens only the keys of current certificates.
fn public_files(dir: &Dir) -> Result<Files, Stop> {
    let mut paths = org_file_paths(dir)?;
    paths.retain(|path| !fabkube_fs::is_key_file(path));
    paths.push(layout::BACKUP_PUBLIC_KEY.into());

    // A private key can have any file name, so read every file as a secret.
    let key_dir = KeyDir::new(dir);
    let mut files = Files::new();
    for path in paths {
        let is_public_by_name =
            path.ends_with("config.yaml") || path.ends_with(layout::BACKUP_PUBLIC_KEY);
        if let Some(contents) = key_dir.read(&path)?
            && (is_public_by_name || holds_pem(contents.expose()))
            && !key_detection::contains_private_key(contents.expose())
        {
            files.insert(path, contents.expose().to_vec());
        }
    }
    Ok(files)
}
