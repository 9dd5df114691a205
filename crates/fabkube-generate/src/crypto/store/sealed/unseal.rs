//! Restores missing keys from their sealed copies.

use super::backup_key::BackupPublicFile;
use super::encryption::{Identities, Unopened};
use super::{SealedName, StoredKey, first_line, identify, keys, names};
use crate::crypto::store::{layout, spare_keys};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::SecretBytes;
use fabkube_model::network::Network;
use fabkube_model::store::Store;
use fabkube_model::{advice, command, guard};
use std::collections::BTreeSet;
use std::path::Path;

/// The result of unsealing a store's private keys, as numbers of keys.
#[derive(Debug, Default)]
pub struct Unsealed {
    /// The number of missing keys that were restored.
    pub restored: usize,
    /// The number of keys that could be opened, but were already in the store.
    pub present: usize,
    /// The number of keys that are sealed only for other recipients.
    pub for_others: usize,
}

/// Restores the keys that are missing, and that these identities can open. Checks all against
/// their certificates before it writes the first. Other keys in their places are set aside.
pub(crate) fn unseal(
    network: &Network,
    store: &Store,
    identities: &Identities,
    problems: &mut Problems,
) -> Result<Unsealed, Stop> {
    let names = names(store)?;
    let here = keys(store)?;
    let mut opened = Vec::<StoredKey>::new();
    let mut closed = BTreeSet::new();
    for name in &names {
        // Keys that are here are opened too, to test whether a clone could restore them.
        if name.is_current(store)? && opened.iter().all(|key| key.path != name.path) {
            match open(store, name, identities)? {
                Ok(key) => opened.push(key),
                Err(Unopened::ForOthers) => drop(closed.insert(&name.path)),
                Err(Unopened::Damaged) => problems.push(damaged(store, name)),
            }
        }
    }
    closed.retain(|path| opened.iter().all(|key| key.path != **path));
    problems.stop_on_errors()?;
    if opened.is_empty() {
        return Err(nothing_to_open(store, closed.len()).into());
    }

    let (present, missing): (Vec<&StoredKey>, Vec<&StoredKey>) = opened.iter().partition(|key| {
        here.iter()
            .any(|other| other.path.parent() == key.path.parent() && other.id == key.id)
    });
    for key in &missing {
        store.dir().writable(&key.path)?;
        if let Some(file) = store.read_secret(&key.path)?
            && !guard::holds_key(file.expose())
        {
            problems.push(in_the_way(store, &key.path));
        }
    }
    problems.stop_on_errors()?;

    restore(network, store, &missing)?;
    Ok(Unsealed {
        restored: missing.len(),
        present: present.len(),
        for_others: closed.len(),
    })
}

/// Writes the `missing` keys.
fn restore(network: &Network, store: &Store, missing: &[&StoredKey]) -> Result<(), Stop> {
    layout::ignore_keys(store)?;
    let (for_backups, others): (Vec<&StoredKey>, Vec<&StoredKey>) = missing
        .iter()
        .partition(|key| key.path == Path::new(layout::BACKUP_KEY));
    let add = |key: &StoredKey| spare_keys::put(store, &key.path, key.file.expose());
    others.into_iter().try_for_each(add)?;
    store.sync_to_disk()?;
    // The key for backups comes last, because the administrators' keys must confirm it.
    for (key, public) in for_backups.into_iter().zip(BackupPublicFile::read(store)?) {
        public.check(network, store)?;
        add(key)?;
        store.sync_to_disk()?;
    }
    Ok(())
}

fn open(
    store: &Store,
    name: &SealedName,
    identities: &Identities,
) -> Result<Result<StoredKey, Unopened>, Stop> {
    let plain = match identities.decrypt(&store.read(&name.file())?.unwrap_or_default()) {
        Ok(plain) => plain,
        Err(unopened) => return Ok(Err(unopened)),
    };
    let line = first_line(store, &name.path);
    let file = plain.expose().strip_prefix(line.as_bytes());
    let file = SecretBytes::copy_of(file.unwrap_or_default());
    let id = identify(store, &name.path, file.expose())?.filter(|id| *id == name.id);
    let path = name.path.clone();
    Ok(id
        .map(|id| StoredKey { path, id, file })
        .ok_or(Unopened::Damaged))
}

fn damaged(store: &Store, name: &SealedName) -> Problem {
    if name.is_from_elsewhere(store) {
        let help = advice!(
            "if you have moved the folder, repeat {} where the keys are, or move it back to \
             unseal them; otherwise, find out with `git log` who has copied them",
            command::fabkube("crypto seal --to …")
        );
        return Problem::new(
            Code::SealingFailed,
            "some keys were not sealed in this environment",
        )
        .at(&store.place(layout::SEALED.as_ref()))
        .help(help);
    }
    let message = "this sealed file is damaged, or does not contain the key that its name says";
    Problem::new(Code::SealingFailed, message)
        .at(&store.place(&name.file()))
        .help("find out with `git log` who has changed it, and restore it from git")
}

fn in_the_way(store: &Store, path: &Path) -> Problem {
    Problem::new(
        Code::SealingFailed,
        "this file is not the key that is sealed",
    )
    .at(&store.place(path))
    .help("move it out of `crypto-config`, and run this command again")
}

fn nothing_to_open(store: &Store, closed: usize) -> Problem {
    let (message, help) = match closed {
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
                "use another identity, or let somebody who has the keys add your public key to {}",
                command::fabkube("crypto seal")
            ),
        ),
    };
    Problem::new(Code::SealingFailed, message)
        .at(&store.place(layout::SEALED.as_ref()))
        .help(help)
}
