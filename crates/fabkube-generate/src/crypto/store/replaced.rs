//! The folders `replaced-<date>`, each of which keeps a network that another one has replaced.
//!
//! Such a folder has a copy of all public files, and the folders that the next network could not
//! use. Private keys are moved and never copied, so a key that stays in use exists only once.
//! `match_keys.rs` brings a key back when its certificate returns, even through `git checkout`.

use super::{layout, spare_keys};
use crate::crypto::x509::certificate::holds_pem;
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::{self, Dir, FileMode, KeyDir, NewFile};
use fabkube_model::network::OrgKind;
use fabkube_model::store::Store;
use fabkube_model::words::names_or;
use fabkube_model::{advice, command, guard};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const CERTIFICATES: &str = "certificates";
const BLOCKS: &str = "channel-artifacts";
const LOCK: &str = "fabkube.lock";
/// The name of a marker file that exists until the next network is completely saved.
const UNFINISHED: &str = "unfinished";

/// The contents of public files, by their paths.
type Files = BTreeMap<PathBuf, Vec<u8>>;

/// A folder `replaced-<date>`, with the keys, blocks and lock file of a replaced network.
pub(crate) struct Replaced {
    /// The folder's path in the store.
    pub name: PathBuf,
    dir: Dir,
}

impl Replaced {
    fn new(keys: &Store, name: PathBuf) -> Result<Self, Stop> {
        let dir = keys.dir().sub(&name)?;
        Ok(Self { name, dir })
    }

    /// Opens the folder `replaced-<date>` that the user has named. Fails if the store does not have
    /// it.
    pub(crate) fn open(keys: &Store, named: &Path) -> Result<Self, Stop> {
        let all = layout::replaced_dirs(keys)?;
        if let Some(name) = all.iter().find(|name| named.ends_with(name)) {
            return Self::new(keys, name.clone());
        }
        let message = format!("unknown replaced network `{}`", named.display());
        let known: Vec<&str> = all.iter().filter_map(|name| name.to_str()).collect();
        let none = "run this command in the copy of the project where the new network was started";
        let help = names_or("use one of", &known, none);
        Err(Problem::new(Code::UnknownName, message).help(help).into())
    }

    /// Copies the public files of the network on disk to a new folder, and moves there what `keys`
    /// hides. Each step is atomic. Returns the folder with the last complete network: after a
    /// killed run, that is the folder of that run.
    pub(crate) fn create(keys: &Store, blocks: &Store, lock: Option<&[u8]>) -> Result<Self, Stop> {
        let mut of_killed_run = None;
        for name in layout::replaced_dirs(keys)? {
            if keys.has(&name.join(UNFINISHED))? {
                let folder = Self::new(keys, name)?;
                if folder.lock()?.as_deref() == lock {
                    of_killed_run = Some(folder);
                }
            }
        }

        // The rule covers keys of any name, and its own file, which therefore is in no commit.
        let mut files = Files::from([(".gitignore".into(), b"*\n".to_vec())]);
        if of_killed_run.is_none() {
            files.insert(UNFINISHED.into(), Vec::new());
        }
        files.extend(lock.map(|lock| (PathBuf::from(LOCK), lock.to_vec())));
        for (path, bytes) in public_files(keys.dir())? {
            files.insert(Path::new(CERTIFICATES).join(path), bytes);
        }
        for (path, bytes) in artifact_files(blocks.dir())? {
            files.insert(Path::new(BLOCKS).join(path), bytes);
        }
        let mode = FileMode::Checked;
        let files: Vec<_> = files
            .iter()
            .map(|(path, bytes)| NewFile { path, bytes, mode })
            .collect();

        let name = keys.unused_dated_folder(layout::REPLACED)?;
        let on_disk = Store::new(keys.dir().clone());
        on_disk.add_all(&name, &files)?;
        on_disk.sync_to_disk()?;
        for path in keys.hidden() {
            keys.dir().rename(&path, &name.join(&path))?;
        }
        on_disk.sync_to_disk()?;
        of_killed_run.map_or_else(|| Self::new(keys, name), Ok)
    }

    /// Records that the next network is completely saved, by removing this folder's marker file.
    pub(crate) fn finish(&self) -> Result<(), Stop> {
        Ok(self.dir.remove(Path::new(UNFINISHED))?)
    }

    /// The content of the replaced network's lock file, which can have merge conflicts; `None` if
    /// it had none.
    pub(crate) fn lock(&self) -> Result<Option<Vec<u8>>, Stop> {
        Ok(self.dir.read_output(Path::new(LOCK))?)
    }

    /// Stages the replaced network's certificates and blocks in place of the current ones.
    pub(crate) fn stage_public_files(&self, keys: &Store, blocks: &Store) -> Result<(), Stop> {
        let wanted = public_files(&self.dir.sub(Path::new(CERTIFICATES))?)?;
        for (path, bytes) in public_files(keys.dir())? {
            if wanted.get(&path) == Some(&bytes) {
                continue;
            }
            // A private key leaves together with its public file.
            let depth = if layout::is_deployed(&path) { 4 } else { 3 };
            keys.hide(&path.iter().take(depth).collect::<PathBuf>())?;
            if path == Path::new(layout::BACKUP_PUBLIC) {
                keys.hide(Path::new(layout::BACKUP_KEY))?;
            }
        }
        for (path, bytes) in &wanted {
            // A damaged file can be in the way.
            if keys.read(path)?.as_ref() != Some(bytes) {
                keys.hide(path)?;
                keys.add(path, bytes, FileMode::Public)?;
            }
        }

        for path in artifact_files(blocks.dir())?.keys() {
            blocks.remove(path)?;
        }
        for (path, bytes) in artifact_files(&self.dir.sub(Path::new(BLOCKS))?)? {
            blocks.add(&path, &bytes, FileMode::Public)?;
        }
        Ok(())
    }

    /// Moves the replaced network's private keys and other files back to where the store lacks
    /// them, even keys that fabkube cannot read. The store must not be staging.
    pub(crate) fn return_private_files(&self, keys: &Store) -> Result<(), Stop> {
        layout::ignore_keys(keys)?;
        for path in files_of_orgs(&self.dir)? {
            if !keys.has(&path)? {
                spare_keys::check_ignored(keys, &path)?;
                keys.dir().rename(&self.name.join(&path), &path)?;
            }
        }
        Ok(keys.sync_to_disk()?)
    }

    /// Whether this folder has the key of a certificate that is current again. No key is opened.
    fn has_current_key(&self, keys: &Store) -> Result<bool, Stop> {
        let is_current = |dir: &Path| {
            let own = certificates_in(&self.dir, dir);
            !own.is_empty() && own == certificates_in(keys.dir(), dir)
        };
        let mut paths = files_of_orgs(&self.dir)?;
        paths.retain(|path| fs::is_key_file(path));
        let mut dirs = paths.iter().flat_map(|key| layout::certificate_dirs(key));
        Ok(dirs.any(|dir| is_current(&dir)))
    }
}

/// Warns of the folders that look like leftovers, but have keys of the current network. That
/// happens after `git checkout`, until a command that opens the keys moves them back.
pub(crate) fn warn_of_keys_in_replaced(keys: &Store, problems: &mut Problems) -> Result<(), Stop> {
    for name in layout::replaced_dirs(keys)? {
        let folder = Replaced::new(keys, name)?;
        if folder.has_current_key(keys)? {
            let message = "this folder has the only copies of keys of the current network";
            let help = advice!(
                "run {}, which moves them back to their certificates",
                command::fabkube("crypto verify")
            );
            let place = keys.place(&folder.name);
            problems.report_at(Code::KeysInReplaced, &place, message, help);
        }
    }
    Ok(())
}

/// The readable files in a folder that are named like certificates.
fn certificates_in(root: &Dir, dir: &Path) -> Vec<Vec<u8>> {
    let names = root.list(dir).unwrap_or_default();
    names
        .iter()
        .filter(|name| [".pem", ".crt"].iter().any(|end| name.ends_with(end)))
        .map(|name| dir.join(name))
        .filter(|path| !fs::is_key_file(path))
        .filter_map(|path| root.read(&path).ok()?)
        .collect()
}

/// The contents of the `.block` and `.tx` files in a folder such as `channel-artifacts`, by file
/// name.
pub(crate) fn artifact_files(dir: &Dir) -> Result<Files, Stop> {
    let mut files = Files::new();
    for path in dir.list(Path::new(""))?.into_iter().map(PathBuf::from) {
        if path
            .extension()
            .is_some_and(|end| end == "block" || end == "tx")
        {
            files.extend(dir.read(&path)?.map(|bytes| (path, bytes)));
        }
    }
    Ok(files)
}

fn files_of_orgs(dir: &Dir) -> Result<Vec<PathBuf>, Stop> {
    let mut paths = dir.walk(&OrgKind::Orderer.dir(""))?;
    paths.extend(dir.walk(&OrgKind::Peer.dir(""))?);
    Ok(paths)
}

/// The files in a folder such as `crypto-config` that are known to be public, except sealed keys.
/// Those stay where they are, because `unseal` opens only the keys of current certificates.
fn public_files(dir: &Dir) -> Result<Files, Stop> {
    let mut paths = files_of_orgs(dir)?;
    paths.retain(|path| !fs::is_key_file(path));
    paths.push(layout::BACKUP_PUBLIC.into());
    // A key can have any name, so each file is read like one.
    let with_keys = KeyDir::new(dir);
    let mut files = Files::new();
    for path in paths {
        let is_text = path.ends_with("config.yaml") || path.ends_with(layout::BACKUP_PUBLIC);
        if let Some(file) = with_keys.read(&path)?
            && (is_text || holds_pem(file.expose()))
            && !guard::holds_key(file.expose())
        {
            files.insert(path, file.expose().to_vec());
        }
    }
    Ok(files)
}
