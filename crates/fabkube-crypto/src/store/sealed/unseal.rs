//! Restores missing keys from their sealed copies.

use super::backup_key::BackupPublicFile;
use super::encryption::{DecryptFailure, Identities};
use super::{
    SealedEntry, StoredKey, header_line, key_id, list_sealed_entries, read_key, read_stored_keys,
};
use crate::store::{layout, spare_keys};
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::process::IDENTITY_VARIABLE;
use fabkube_fs::{SecretBytes, key_detection};
use fabkube_network::Network;
use fabkube_project::store::Store;
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Reads the user's identities. It may ask for a passphrase, so it runs once, when they are needed.
type IdentitySource = fn() -> Result<Identities, Problem>;

static IDENTITY_SOURCE: OnceLock<IdentitySource> = OnceLock::new();
static IDENTITIES: OnceLock<Result<Identities, Problem>> = OnceLock::new();

/// Says whether a run needs the key at a path in the store.
type Need<'a> = &'a (dyn Fn(&Path) -> bool + Sync);

/// Lets this process unseal the keys that it needs.
pub fn set_identity_source(source: IdentitySource) {
    IDENTITY_SOURCE.get_or_init(|| source);
}

pub(super) fn require_identities() -> Result<&'static Identities, Stop> {
    let Some(&source) = IDENTITY_SOURCE.get() else {
        let message = "this needs your identity, to check the sealed keys";
        let help = format!(
            "name your private key of SSH or age: `export {IDENTITY_VARIABLE}=~/.ssh/id_ed25519`"
        );
        return Err(Problem::new(Code::SealingFailed, message).help(help).into());
    };
    let identities = IDENTITIES.get_or_init(source).as_ref();
    identities.map_err(|problem| problem.clone().into())
}

/// Whether the user has an identity, and this store may open keys, but has not unsealed them yet.
pub(crate) fn can_unseal(store: &Store) -> bool {
    IDENTITY_SOURCE.get().is_some() && store.key_dir().is_some() && !store.holds_keys_in_memory()
}

/// Whether a key is one of an org's `Admin`.
pub fn is_admin_key(path: &Path) -> bool {
    let org_dir: PathBuf = path.iter().take(layout::ORG_DIR_DEPTH).collect();
    let admin_dir = fabkube_fs::parent(&layout::admin_msp(&org_dir)).to_owned();
    path.starts_with(admin_dir) && !layout::is_archived(path)
}

/// Whether a key is one of a CA that issues.
pub fn is_ca_key(path: &Path) -> bool {
    !layout::is_deployer_key(path) && !layout::is_archived(path)
}

/// The sealed files of the keys that the store lacks, among those that `is_selected` accepts.
fn missing_entries(store: &Store, is_selected: Need<'_>) -> Result<Vec<SealedEntry>, Stop> {
    let is_missing = |entry: &SealedEntry| {
        // A key file can have any name.
        let dir = fabkube_fs::parent(&entry.key_path);
        for name in store.list(dir)? {
            let path = entry.key_path.with_file_name(name);
            if !store.dir().is_dir(&path)?
                && read_key(store, path)?.is_some_and(|key| key.id == entry.key_id)
            {
                return Ok(false);
            }
        }
        entry.seals_current_key(store)
    };
    let results: Vec<Result<_, Stop>> = list_sealed_entries(store)?
        .into_par_iter()
        .filter(|entry| is_selected(&entry.key_path))
        .map(|entry| Ok(is_missing(&entry)?.then_some(entry)))
        .collect();
    results.into_iter().filter_map(Result::transpose).collect()
}

/// Decrypts the missing keys that `is_wanted` accepts, if the user has an identity, and if a needed
/// key is among the missing ones. Those that are sealed only for others stay missing.
fn decrypt_if_needed(
    store: &Store,
    is_needed: Need<'_>,
    is_wanted: Need<'_>,
) -> Result<Vec<StoredKey>, Stop> {
    if !can_unseal(store) || missing_entries(store, is_needed)?.is_empty() {
        return Ok(Vec::new());
    }

    let identities = require_identities()?;
    let entries = missing_entries(store, is_wanted)?;
    let results: Vec<_> = entries
        .par_iter()
        .map(|entry| decrypt_key(store, entry, identities))
        .collect();
    let mut keys = Vec::new();
    for (entry, result) in entries.iter().zip(results) {
        match result? {
            Ok(key) => keys.push(key),
            Err(DecryptFailure::Damaged) if is_needed(&entry.key_path) => {
                return Err(damaged_or_foreign_file_problem(store, entry).into());
            }
            Err(_) => {}
        }
    }
    Ok(keys)
}

/// If a needed key is only sealed, gives the store all its missing keys in memory. Returns whether
/// it has done so.
pub fn unseal_in_memory(store: &Store, is_needed: Need<'_>) -> Result<bool, Stop> {
    let keys = decrypt_if_needed(store, is_needed, &|_| true)?;
    let keys: BTreeMap<_, _> = keys
        .into_iter()
        .map(|key| (key.path, key.contents))
        .collect();
    let has_keys = !keys.is_empty();
    if has_keys {
        store.hold_in_memory(keys);
    }
    Ok(has_keys)
}

/// Writes the needed keys that are only sealed, for a run that moves their files, or passes them on.
pub fn unseal_to_disk(network: &Network, store: &Store, is_needed: Need<'_>) -> Result<(), Stop> {
    let keys = decrypt_if_needed(store, is_needed, is_needed)?;
    let mut problems = Problems::new();
    for key in &keys {
        check_destination(store, &key.path, &mut problems)?;
    }
    match problems.iter().next() {
        Some(problem) => Err(problem.clone().into()),
        None if keys.is_empty() => Ok(()),
        None => restore_keys(network, store, &keys.iter().collect::<Vec<_>>()),
    }
}

/// The result of unsealing a store's private keys, as numbers of keys.
#[derive(Debug, Default)]
pub struct UnsealCounts {
    /// The number of missing keys that were restored.
    pub restored_keys: usize,
    /// The number of keys that could be opened, but were already in the store.
    pub existing_keys: usize,
    /// The number of keys that are sealed only for other recipients.
    pub skipped_keys: usize,
}

/// Restores the keys that are missing, and that these identities can open. Checks all against
/// their certificates before it writes the first. Other keys in their places are set aside.
pub fn unseal(
    network: &Network,
    store: &Store,
    identities: &Identities,
    problems: &mut Problems,
) -> Result<UnsealCounts, Stop> {
    let sealed_entries = list_sealed_entries(store)?;
    let stored_keys = read_stored_keys(store)?;

    let mut decrypted_keys = Vec::<StoredKey>::new();
    let mut undecryptable_paths = BTreeSet::new();
    for entry in &sealed_entries {
        let is_already_decrypted = || has_key_at(&decrypted_keys, &entry.key_path);
        if !entry.seals_current_key(store)? || is_already_decrypted() {
            continue;
        }
        // Keys that are on disk are decrypted too, to test whether a clone could restore them.
        match decrypt_key(store, entry, identities)? {
            Ok(key) => decrypted_keys.push(key),
            Err(DecryptFailure::ForOtherRecipients) => {
                undecryptable_paths.insert(&entry.key_path);
            }
            Err(DecryptFailure::Damaged) => {
                problems.push(damaged_or_foreign_file_problem(store, entry));
            }
        }
    }
    // A key can have several sealed files, and one that opens is enough.
    undecryptable_paths.retain(|path| !has_key_at(&decrypted_keys, path));
    problems.stop_on_errors()?;
    if decrypted_keys.is_empty() {
        return Err(nothing_to_unseal_problem(store, undecryptable_paths.len()).into());
    }

    // A key file can have any name, so only its folder is compared.
    let is_stored = |key: &StoredKey| {
        stored_keys.iter().any(|stored_key| {
            stored_key.path.parent() == key.path.parent() && stored_key.id == key.id
        })
    };
    let (existing_keys, missing_keys): (Vec<&StoredKey>, Vec<&StoredKey>) =
        decrypted_keys.iter().partition(|key| is_stored(key));
    for key in &missing_keys {
        check_destination(store, &key.path, problems)?;
    }
    problems.stop_on_errors()?;

    restore_keys(network, store, &missing_keys)?;
    Ok(UnsealCounts {
        restored_keys: missing_keys.len(),
        existing_keys: existing_keys.len(),
        skipped_keys: undecryptable_paths.len(),
    })
}

fn has_key_at(keys: &[StoredKey], path: &Path) -> bool {
    keys.iter().any(|key| key.path == path)
}

fn check_destination(store: &Store, key_path: &Path, problems: &mut Problems) -> Result<(), Stop> {
    // This fails if a link would redirect the key.
    store.dir().writable_path(key_path)?;
    if let Some(file) = store.read_secret(key_path)?
        && !key_detection::contains_private_key(file.expose())
    {
        problems.push(conflicting_file_problem(store, key_path));
    }
    Ok(())
}

/// Writes the `missing_keys`.
fn restore_keys(network: &Network, store: &Store, missing_keys: &[&StoredKey]) -> Result<(), Stop> {
    layout::gitignore_keys(store)?;
    let is_backup_key = |key: &StoredKey| key.path == Path::new(layout::BACKUP_KEY);
    for key in missing_keys.iter().filter(|key| !is_backup_key(key)) {
        if layout::has_unusual_key_name(&key.path) {
            layout::gitignore_unusual_key(store, &key.path)?;
        }
        spare_keys::write_key(store, &key.path, key.contents.expose())?;
    }
    store.sync_to_disk()?;

    // The key for backups comes last, because the administrators' keys must confirm it.
    if let Some(public_file) = BackupPublicFile::read(store)?
        && let Some(key) = missing_keys.iter().find(|key| is_backup_key(key))
    {
        public_file.check_confirmed_by_admins(network, store)?;
        spare_keys::write_key(store, &key.path, key.contents.expose())?;
        store.sync_to_disk()?;
    }
    Ok(())
}

/// Decrypts a sealed file, and does not check that its content is the key of a certificate.
pub(super) fn decrypt_file(
    store: &Store,
    entry: &SealedEntry,
    identities: &Identities,
) -> Result<Result<StoredKey, DecryptFailure>, Stop> {
    // The header contains the key's path, so a sealed key that was moved is rejected.
    let header = header_line(store, &entry.key_path);
    Ok(identities
        .decrypt(&entry.read(store)?)
        .and_then(|plaintext| {
            let key = plaintext.expose().strip_prefix(header.as_bytes());
            Ok(StoredKey {
                path: entry.key_path.clone(),
                id: entry.key_id.clone(),
                contents: SecretBytes::copy_of(key.ok_or(DecryptFailure::Damaged)?),
            })
        }))
}

pub(super) fn decrypt_key(
    store: &Store,
    entry: &SealedEntry,
    identities: &Identities,
) -> Result<Result<StoredKey, DecryptFailure>, Stop> {
    Ok(match decrypt_file(store, entry, identities)? {
        Ok(key) if key_id(store, &key.path, key.contents.expose())?.as_ref() != Some(&key.id) => {
            Err(DecryptFailure::Damaged)
        }
        result => result,
    })
}

fn damaged_or_foreign_file_problem(store: &Store, entry: &SealedEntry) -> Problem {
    if entry.is_from_other_environment(store) {
        let help = advice!(
            "if you have moved the folder, repeat {} where the keys are, or move it back to \
             unseal them; otherwise, find out with `git log` who has copied them",
            command::fabkube("crypto seal --to …")
        );
        return Problem::new(
            Code::SealingFailed,
            "some keys were not sealed in this environment",
        )
        .at(&store.place(layout::SEALED_DIR.as_ref()))
        .help(help);
    }

    let message = "this sealed file is damaged, or does not contain the key that its name says";
    Problem::new(Code::SealingFailed, message)
        .at(&store.place(&entry.sealed_path()))
        .help("find out with `git log` who has changed it, and restore it from git")
}

fn conflicting_file_problem(store: &Store, path: &Path) -> Problem {
    Problem::new(
        Code::SealingFailed,
        "this file is not the key that is sealed",
    )
    .at(&store.place(path))
    .help("move it out of `crypto-config`, and run this command again")
}

fn nothing_to_unseal_problem(store: &Store, undecryptable_count: usize) -> Problem {
    let (message, help) = match undecryptable_count {
        0 => (
            "this project has no sealed keys",
            advice!(
                "run {} on the machine that has the keys, and commit `crypto-config`",
                command::fabkube("crypto seal --to KEY.pub")
            ),
        ),
        _ => (
            "no key is sealed for this identity",
            advice!(
                "use another identity, or let an owner add your public key with {}",
                command::fabkube("crypto seal --add KEY")
            ),
        ),
    };
    Problem::new(Code::SealingFailed, message)
        .at(&store.place(layout::SEALED_DIR.as_ref()))
        .help(help)
}
