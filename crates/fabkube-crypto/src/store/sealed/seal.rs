//! Seals keys for a list of recipients. Each function has its own reason to trust that list.

use super::encryption::{self, Confirmation, Recipient};
use super::list::{Access, ListedRecipient, RecipientList, merge_problem};
use super::trust::{check_list_fits_files, confirming_cas, contradiction, missing_list_problem};
use super::unseal::{decrypt_file, is_admin_key, require_identities, unseal_in_memory};
use super::{
    SealedEntry, StoredKey, candidate_certificates, environment_suffix, header_line,
    list_sealed_entries, read_stored_keys, short_digest,
};
use crate::store::layout;
use crate::x509::certificate::Certificate;
use fabkube_diagnostics::{Code, Problem, Stop, advice, command};
use fabkube_fs::SecretBytes;
use fabkube_project::store::Store;
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// The result of sealing a store's private keys, as numbers of keys.
#[derive(Debug, Default)]
pub struct SealCounts {
    /// The number of keys that have got a new sealed file.
    pub sealed_keys: usize,
    /// The number of keys that were already sealed for these recipients.
    pub unchanged_keys: usize,
    /// The number of sealed keys whose private key is not in the store. They keep their recipients.
    pub sealed_only_keys: usize,
}

/// How [`seal_new_keys`] treats the keys for which no sealed file vouches.
#[derive(Clone, Copy)]
pub enum Consent<'a> {
    /// They stay unsealed.
    NotAsked,
    /// The function gets the list, and the number of these keys. It fails unless a person agrees.
    Ask(&'a dyn Fn(&RecipientList, usize) -> Result<(), Stop>),
}

/// Writes the sealed files of one list.
struct Writer<'a> {
    store: &'a Store,
    digest: String,
    /// The recipients, the stanza, and the end of the names of the files for each access.
    audiences: BTreeMap<Access, (Vec<Recipient>, Confirmation, String)>,
}

impl<'a> Writer<'a> {
    fn new(store: &'a Store, list: &RecipientList) -> Self {
        let audiences = [Access::Owner, Access::Deployer].map(|access| {
            let (recipients, confirmation) = list.audience(access);
            // Each list has its own names, so that a merge keeps both files, and damages none.
            let mut lines: Vec<_> = recipients.iter().map(Recipient::to_string).collect();
            lines.push(confirmation.digest.clone());
            let name = short_digest(&lines.join("\n")) + &environment_suffix(store);
            (access, (recipients, confirmation, name))
        });
        Self {
            store,
            digest: list.digest(),
            audiences: audiences.into(),
        }
    }

    fn entry(&self, key_path: &std::path::Path, key_id: &str, access: Access) -> SealedEntry {
        SealedEntry {
            key_path: key_path.to_owned(),
            key_id: key_id.to_owned(),
            audience: self.audiences[&access].2.clone(),
        }
    }

    /// The keys that lack a file for the list, each with the access that it needs.
    fn unsealed<'k>(&self, keys: &'k [StoredKey]) -> Result<Vec<(&'k StoredKey, Access)>, Stop> {
        // A key can be stored at several paths. If one of them is only for owners, all of them are.
        let owner_only_ids: BTreeSet<_> = keys
            .iter()
            .filter(|key| !layout::is_deployer_key(&key.path))
            .map(|key| &key.id)
            .collect();
        let results: Vec<_> = keys
            .par_iter()
            .map(|key| {
                let access = if owner_only_ids.contains(&key.id) {
                    Access::Owner
                } else {
                    Access::Deployer
                };
                let file = self.entry(&key.path, &key.id, access).read(self.store)?;
                let is_sealed = encryption::is_well_formed(&file)
                    && Confirmation::of(&file).is_some_and(|claim| claim.digest == self.digest);
                Ok((!is_sealed).then_some((key, access)))
            })
            .collect();
        results.into_iter().filter_map(Result::transpose).collect()
    }

    fn write(&self, keys: &[(&StoredKey, Access)]) -> Result<(), Stop> {
        let files: Vec<_> = keys
            .par_iter()
            .map(|&(key, access)| {
                let (recipients, confirmation, _) = &self.audiences[&access];
                let header = header_line(self.store, &key.path);
                let plain = SecretBytes::new([header.as_bytes(), key.contents.expose()].concat());
                let file = encryption::encrypt_as_text(recipients, confirmation, plain.expose())?;
                Ok::<_, Stop>((self.entry(&key.path, &key.id, access).sealed_path(), file))
            })
            .collect();
        for file in files {
            let (path, bytes) = file?;
            self.store.replace(&path, &bytes)?;
        }
        Ok(self.store.sync_to_disk()?)
    }

    fn is_for_list(&self, entry: &SealedEntry) -> bool {
        self.audiences
            .values()
            .any(|(.., name)| *name == entry.audience)
    }

    /// Removes the files of these keys that have another list, or whose key has moved. Returns how
    /// many files of other keys have another list.
    fn remove_superseded(&self, old: &[SealedEntry], sealed: &[&StoredKey]) -> Result<usize, Stop> {
        let mut keys_by_id = BTreeMap::<_, Vec<_>>::new();
        for key in sealed {
            keys_by_id.entry(&key.id).or_default().push(key);
        }
        let mut other_count = 0;
        for entry in old {
            let keys = keys_by_id.get(&entry.key_id).map_or(&[][..], Vec::as_slice);
            if self.is_for_list(entry) && keys.iter().any(|key| key.path == entry.key_path) {
                continue;
            }
            let has_moved = !keys.is_empty() && !entry.seals_current_key(self.store)?;
            if has_moved || keys.iter().any(|key| entry.seals_key(key)) {
                self.store.remove(&entry.sealed_path())?;
            } else if !self.is_for_list(entry) {
                other_count += 1;
            }
        }
        self.store.sync_to_disk()?;
        Ok(other_count)
    }
}

/// Seals all keys in the store for exactly these recipients, whom the user has named. Returns the
/// recipients whom this removes, too. Fails if one was removed before.
pub fn seal(
    store: &Store,
    recipients: &[ListedRecipient],
) -> Result<(SealCounts, Vec<ListedRecipient>), Stop> {
    let old_entries = list_sealed_entries(store)?;
    // Neither source is confirmed, but each can only make this command more careful.
    let text = store.read(&RecipientList::path())?.unwrap_or_default();
    let mut text = String::from_utf8_lossy(&text).into_owned();
    for entry in &old_entries {
        if !layout::is_deployer_key(&entry.key_path) && entry.seals_current_key(store)? {
            text.push('\n');
            text.extend(entry.claim(store)?.map(|claim| claim.list));
        }
    }
    let old_list = RecipientList::parse(&text);

    let mut list = RecipientList::default();
    let mut removed = Vec::new();
    for old in old_list.entries() {
        let is_named = recipients.iter().any(|recipient| recipient.key == old.key);
        match (is_named, old.access) {
            (true, Access::Removed) => return Err(readmission_problem(store, old).into()),
            // The name in the file may be another recipient's.
            (true, _) => continue,
            (false, Access::Removed) => {}
            (false, _) => removed.push(old.clone()),
        }
        list.set(&ListedRecipient {
            access: Access::Removed,
            ..old.clone()
        });
    }
    // An owner who is named as a deployer too stays an owner.
    for access in [Access::Deployer, Access::Owner] {
        for recipient in recipients
            .iter()
            .filter(|recipient| recipient.access == access)
        {
            list.set(recipient);
        }
    }

    let writer = Writer::new(store, &list);
    let stale_paths: BTreeSet<_> = stale_key_paths(&writer, &old_entries);
    unseal_in_memory(store, &|path| stale_paths.contains(path))?;
    let keys = read_stored_keys(store)?;
    let unsealed = writer.unsealed(&keys)?;
    writer.write(&unsealed)?;
    list.write(store)?;
    let counts = SealCounts {
        sealed_keys: unsealed.len(),
        unchanged_keys: keys.len() - unsealed.len(),
        sealed_only_keys: writer
            .remove_superseded(&old_entries, &keys.iter().collect::<Vec<_>>())?,
    };
    layout::gitignore_keys(store)?;
    Ok((counts, removed))
}

fn stale_key_paths(writer: &Writer<'_>, entries: &[SealedEntry]) -> BTreeSet<PathBuf> {
    let stale_entries = entries.iter().filter(|entry| !writer.is_for_list(entry));
    stale_entries.map(|entry| entry.key_path.clone()).collect()
}

/// The problem that a list from the command line names a removed recipient.
pub fn readmission_problem(store: &Store, recipient: &ListedRecipient) -> Problem {
    let message = format!("`{}` was removed from the recipients", recipient.name);
    let help = advice!(
        "your list may be outdated, so leave that key out; to admit it again, run {}",
        command::fabkube(format!(
            "crypto seal --add {}",
            command::shell_quoted(&recipient.key)
        ))
    );
    Problem::new(Code::SealingFailed, message)
        .at(&store.place(&RecipientList::path()))
        .help(help)
}

/// Gives all sealed keys the recipients of `list`, if their own files confirm one of `old_lists`.
/// Fails, before it writes, if a key in use does not. A key that confirms only one of several lists
/// needs `consent` to get the recipients of another. Returns the number of keys.
pub fn reseal(
    store: &Store,
    old_lists: &[RecipientList],
    list: &RecipientList,
    consent: Consent<'_>,
) -> Result<usize, Stop> {
    let identities = require_identities()?;
    let writer = Writer::new(store, list);
    let old_entries = list_sealed_entries(store)?;
    // An interrupted run has left some files for the new list.
    let lists = old_lists.iter().chain([list]);
    let lists: BTreeMap<_, _> = lists.map(|list| (list.digest(), list)).collect();

    let opened: Vec<_> = old_entries
        .par_iter()
        .map(|entry| {
            (
                entry,
                decrypt_file(store, entry, identities),
                entry.claim(store),
            )
        })
        .collect();
    let mut keys = BTreeMap::new();
    let mut own_lists = BTreeMap::<_, Vec<&RecipientList>>::new();
    let mut unconfirmed = Vec::new();
    for (entry, key, claim) in opened {
        match (key?, claim?) {
            (Ok(key), Some(claim)) if lists.contains_key(&claim.digest) => {
                // The file says whether deployers could open it, whatever its path has become.
                let access = if claim.list.is_empty() {
                    Access::Deployer
                } else {
                    Access::Owner
                };
                let id = (&entry.key_path, &entry.key_id);
                keys.insert(id, (key, access));
                own_lists.entry(id).or_default().push(lists[&claim.digest]);
            }
            _ => unconfirmed.push(entry),
        }
    }
    for entry in unconfirmed {
        if !keys.contains_key(&(&entry.key_path, &entry.key_id))
            && entry.seals_current_key(store)?
        {
            let reason = "was sealed for another list, or does not open with your identity";
            return Err(contradiction(store, &entry.key_path, reason));
        }
    }

    own_lists.retain(|_, own| list.inherits_beyond(old_lists, own));
    if !own_lists.is_empty() {
        check_no_vouching_key(store, own_lists.keys().map(|(path, _)| *path))?;
        match consent {
            Consent::Ask(ask) => ask(list, own_lists.len())?,
            Consent::NotAsked => return Err(merge_problem(store).into()),
        }
    }

    let keys: Vec<_> = keys.values().map(|(key, access)| (key, *access)).collect();
    writer.write(&keys)?;
    list.write(store)?;
    let sealed: Vec<_> = keys.iter().map(|(key, _)| *key).collect();
    writer.remove_superseded(&old_entries, &sealed)?;
    Ok(keys.len())
}

/// Fails if one of these keys, which confirm another list, is too valuable for a question. A pull
/// request can make its own CAs confirm a list, but not these keys.
fn check_no_vouching_key<'p>(
    store: &Store,
    mut paths: impl Iterator<Item = &'p PathBuf>,
) -> Result<(), Stop> {
    let is_vouching = |path: &&PathBuf| {
        !layout::is_deployer_key(path) || is_admin_key(path) || path.ends_with(layout::BACKUP_KEY)
    };
    match paths.find(is_vouching) {
        Some(path) => Err(contradiction(store, path, "was sealed for another list")),
        None => Ok(()),
    }
}

/// Removes the files for other lists whose keys also have one for `list`, as after an interrupted
/// run.
pub fn remove_outdated_files(store: &Store, list: &RecipientList) -> Result<(), Stop> {
    let writer = Writer::new(store, list);
    let entries = list_sealed_entries(store)?;
    let (current, outdated): (Vec<_>, Vec<_>) =
        entries.iter().partition(|entry| writer.is_for_list(entry));
    let sealed: BTreeSet<_> = current
        .iter()
        .map(|entry| (&entry.key_path, &entry.key_id))
        .collect();
    for entry in outdated {
        if sealed.contains(&(&entry.key_path, &entry.key_id)) {
            store.remove(&entry.sealed_path())?;
        }
    }
    Ok(())
}

/// The number of keys that have a file for another list than `list`.
pub fn count_keys_of_other_lists(store: &Store, list: &RecipientList) -> Result<usize, Stop> {
    let mut entries = Vec::new();
    for entry in list_sealed_entries(store)? {
        if entry.seals_current_key(store)? {
            entries.push(entry);
        }
    }
    Ok(stale_key_paths(&Writer::new(store, list), &entries).len())
}

/// Seals the keys that lack a file for the store's list, and returns their number. `generated` are
/// the paths of the keys that this run has made. Does nothing in a store without sealed keys.
pub fn seal_new_keys(
    store: &Store,
    generated: &BTreeSet<PathBuf>,
    consent: Consent<'_>,
) -> Result<usize, Stop> {
    let old_entries = list_sealed_entries(store)?;
    let Some(list) = RecipientList::read(store)? else {
        if old_entries.is_empty() || generated.is_empty() {
            return Ok(0);
        }
        check_list_fits_files(store)?;
        return Err(missing_list_problem().into());
    };
    let writer = Writer::new(store, &list);
    let stale_paths = stale_key_paths(&writer, &old_entries);
    if matches!(consent, Consent::Ask(_)) {
        unseal_in_memory(store, &|path| stale_paths.contains(path))?;
    }
    let keys = read_stored_keys(store)?;
    let unsealed = writer.unsealed(&keys)?;
    if unsealed.is_empty() {
        if !stale_paths.is_empty() && check_list_fits_files(store).is_ok() {
            remove_outdated_files(store, &list)?;
        }
        return Ok(0);
    }

    let cas = confirming_cas(store, &list, generated)?;
    let mut entries_by_id = BTreeMap::<_, Vec<_>>::new();
    for entry in &old_entries {
        entries_by_id.entry(&entry.key_id).or_default().push(entry);
    }
    let mut vouched = Vec::new();
    let mut paths_of_other_lists = Vec::new();
    for &(key, access) in &unsealed {
        let is_vouched = if generated.contains(&key.path) {
            // Whoever could forge that CA's file could issue this certificate anyway.
            layout::is_member_path(&key.path) && is_issued_by_one_of(store, key, &cas)?
        } else {
            let own_entries = entries_by_id.get(&key.id).map_or(&[][..], Vec::as_slice);
            has_only_moved(&writer, key, access, own_entries)?
        };
        if is_vouched {
            vouched.push((key, access));
        } else if entries_by_id.contains_key(&key.id) {
            paths_of_other_lists.push(&key.path);
        }
    }
    let sealed = match consent {
        Consent::Ask(ask) if vouched.len() < unsealed.len() => {
            check_no_vouching_key(store, paths_of_other_lists.into_iter())?;
            ask(&list, unsealed.len() - vouched.len())?;
            unsealed
        }
        _ => vouched,
    };

    writer.write(&sealed)?;
    let sealed: Vec<_> = sealed.iter().map(|(key, _)| *key).collect();
    writer.remove_superseded(&old_entries, &sealed)?;
    Ok(sealed.len())
}

fn is_issued_by_one_of(store: &Store, key: &StoredKey, cas: &[Certificate]) -> Result<bool, Stop> {
    let certificates = candidate_certificates(store, &key.path)?;
    Ok(certificates.iter().any(|certificate| {
        short_digest(&certificate.key_fingerprint) == key.id && certificate.is_signed_by_one_of(cas)
    }))
}

/// Whether a key is already sealed for the list, at the path that it had before a replacement.
fn has_only_moved(
    writer: &Writer<'_>,
    key: &StoredKey,
    access: Access,
    entries: &[&SealedEntry],
) -> Result<bool, Stop> {
    for entry in entries {
        if entry.claim(writer.store)?.as_ref() == Some(&writer.audiences[&access].1)
            && let Ok(sealed_key) = decrypt_file(writer.store, entry, require_identities()?)?
            && sealed_key.contents.expose() == key.contents.expose()
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The IDs of the keys in a store that has sealed keys, for [`keys_added_since`].
pub fn key_ids(store: &Store) -> Result<BTreeSet<String>, Stop> {
    if !layout::has_sealed_keys(store)? {
        return Ok(BTreeSet::new());
    }
    Ok(read_stored_keys(store)?
        .into_iter()
        .map(|key| key.id)
        .collect())
}

/// The paths of the keys that a store with sealed keys has got since it had these.
pub fn keys_added_since(store: &Store, ids: &BTreeSet<String>) -> Result<BTreeSet<PathBuf>, Stop> {
    if !layout::has_sealed_keys(store)? {
        return Ok(BTreeSet::new());
    }
    let mut keys = read_stored_keys(store)?;
    keys.retain(|key| !ids.contains(&key.id));
    Ok(keys.into_iter().map(|key| key.path).collect())
}
