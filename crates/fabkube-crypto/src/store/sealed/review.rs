//! Finds out, without any private key, whether a clone could unseal what it needs to deploy.

use super::backup_key::BackupPublicFile;
use super::trust::check_list_fits_files;
use super::{
    SealedEntry, list_sealed_entries, short_digest, unsealed_keys_problem,
    warn_of_ignored_sealed_files,
};
use crate::store::layout;
use crate::store::reader::{self, StoredOrg};
use crate::x509::profile::Usage;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop, advice, command};
use fabkube_network::{Network, Org};
use fabkube_project::store::Store;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Warns of what would stop a deployer, if the project seals its keys. `ungenerated_items` names
/// the keys, blocks and ports that the project still lacks.
pub fn warn_if_undeployable(
    network: &Network,
    store: &Store,
    ungenerated_items: &[String],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let sealed_entries = list_sealed_entries(store)?;
    if sealed_entries.is_empty() {
        return Ok(());
    }
    warn_of_ignored_sealed_files(store, problems);

    let mut discarded_problems = Problems::new();
    let stored_orgs = reader::read_orgs(network, store, &mut discarded_problems)?;

    if let Some(first_item) = ungenerated_items.first() {
        let message = format!("`{first_item}` is not generated yet, so a clone cannot deploy");
        let help = advice!("run {}, and commit", command::fabkube("generate"));
        problems.push(Problem::new(Code::MissingInClone, message).help(help));
    }

    let current_entries = filter_current_entries(store, &sealed_entries)?;
    let mut paths_to_seal = BTreeSet::new();
    for entry in &current_entries {
        if !entry.has_usable_file(store)? {
            paths_to_seal.insert(entry.key_path.clone());
        }
    }

    let backup_file = BackupPublicFile::read(store)?;
    let mut required_public_keys: BTreeMap<PathBuf, String> = BTreeMap::new();
    if let Some(backup_file) = &backup_file {
        required_public_keys.insert(layout::BACKUP_KEY.into(), backup_file.recipient.clone());
    }
    for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
        required_public_keys.extend(deployed_key_fingerprints(org, stored_org));
        if let Some(problem) = unopenable_fabric_ca_key_problem(org, &current_entries) {
            problems.push(problem);
        }
        if let Some(backup_file) = &backup_file
            && let Some(problem) = backup_file.missing_proof_problem(store, org, stored_org)
        {
            problems.push(problem);
        }
    }

    paths_to_seal.extend(paths_without_sealed_file(
        required_public_keys,
        &current_entries,
    ));

    if let Some(problem) = unsealed_keys_problem(store, &paths_to_seal) {
        problems.push(problem);
    }
    problems.extend(mixed_recipients_problem(store, &current_entries)?);
    Ok(())
}

/// The paths of the keys for which none of `sealed_entries` has the same folder and key ID.
fn paths_without_sealed_file(
    public_keys_by_path: BTreeMap<PathBuf, String>,
    sealed_entries: &[&SealedEntry],
) -> Vec<PathBuf> {
    // A key file can have any name, so only its folder is compared.
    let sealed_dirs_and_key_ids: BTreeSet<_> = sealed_entries
        .iter()
        .map(|entry| (fabkube_fs::parent(&entry.key_path), &entry.key_id))
        .collect();
    let mut paths = Vec::new();
    for (path, public_key) in public_keys_by_path {
        let key_id = short_digest(&public_key);
        let is_sealed = sealed_dirs_and_key_ids.contains(&(fabkube_fs::parent(&path), &key_id));
        if !is_sealed {
            paths.push(path);
        }
    }
    paths
}

/// The sealed files whose keys still belong at their paths. `unseal` opens only these.
pub(super) fn filter_current_entries<'n>(
    store: &Store,
    entries: &'n [SealedEntry],
) -> Result<Vec<&'n SealedEntry>, Stop> {
    let mut current_entries = Vec::new();
    for entry in entries {
        if entry.seals_current_key(store)? {
            current_entries.push(entry);
        }
    }
    Ok(current_entries)
}

/// The fingerprints of the keys that an org's Secrets need, by their usual paths. The keys of other
/// users and of CAs may be kept elsewhere.
fn deployed_key_fingerprints(org: &Org, stored_org: &StoredOrg) -> BTreeMap<PathBuf, String> {
    let mut fingerprints = BTreeMap::new();
    for (member, stored_member) in stored_org.members_of(org) {
        if member.has_kubernetes_secret() {
            for &usage in member.usages_with_key_file() {
                if let Some(fingerprint) = stored_member.pair(usage).key_fingerprint() {
                    fingerprints.insert(layout::key_path(org, member, usage), fingerprint);
                }
            }
        }
    }

    if org.fabric_ca.is_some() {
        for usage in Usage::BOTH {
            if let Some(fingerprint) = stored_org.ca_pair(usage).key_fingerprint() {
                let path = layout::ca_dir(org, usage).join(layout::KEY_FILE);
                fingerprints.insert(path, fingerprint);
            }
        }
    }
    fingerprints
}

fn unopenable_fabric_ca_key_problem(
    org: &Org,
    current_entries: &[&SealedEntry],
) -> Option<Problem> {
    let runs_fabric_ca = org.fabric_ca.is_some();
    if !runs_fabric_ca {
        return None;
    }

    let audience_of = |key_dir: &Path| {
        let entry = current_entries
            .iter()
            .find(|entry| entry.key_path.starts_with(key_dir))?;
        Some(&entry.audience)
    };
    let ca_audience = audience_of(&layout::ca_dir(org, Usage::Identity))?;
    let admin_audience = audience_of(&layout::admin_msp(&org.dir()))?;
    // The administrator's key is sealed for all deployers, so compare with its audience.
    let can_deployers_open_ca_key = ca_audience == admin_audience;
    if can_deployers_open_ca_key {
        return None;
    }

    let message = format!(
        "the Fabric CA of `{}` needs the keys of its CAs, which a `--deployer` cannot open",
        org.domain
    );
    let help = advice!(
        "make the deployer an owner, with {}; if no deployer applies the Secrets, add `--allow \
         FK1052`",
        command::fabkube("crypto seal --add KEY")
    );
    Some(
        Problem::new(Code::FabricCaSealed, message)
            .at(&org.place)
            .help(help),
    )
}

/// The problem of a list that the CAs contradict, or of keys that are sealed for other recipients
/// than the rest. One list has one audience for the keys of CAs, and one for all others.
pub(super) fn mixed_recipients_problem(
    store: &Store,
    current_entries: &[&SealedEntry],
) -> Result<Option<Problem>, Stop> {
    let has_list = match check_list_fits_files(store) {
        Ok(list) => list.is_some(),
        // The keys still open, so this must not stop a command for an emergency.
        Err(Stop::Refused(problem)) => {
            return Ok(Some(Problem {
                code: Code::RecipientsDiffer,
                severity: Severity::Warning,
                ..*problem
            }));
        }
        Err(stop) => return Err(stop),
    };

    // The keys of CAs may be sealed for other recipients than the rest, so compare them separately.
    let (deployer_key_entries, ca_key_entries): (Vec<&SealedEntry>, Vec<&SealedEntry>) =
        current_entries
            .iter()
            .partition(|entry| layout::is_deployer_key(&entry.key_path));
    let mut outliers = entries_with_minority_recipients(&deployer_key_entries);
    outliers.extend(entries_with_minority_recipients(&ca_key_entries));
    if outliers.is_empty() {
        return Ok(None);
    }

    let key_count = count(outliers.len(), "private key");
    let message = format!("{key_count} not sealed for the same recipients as the others");
    let options = if has_list {
        ""
    } else {
        " --to KEY… [--deployer KEY…]"
    };
    let help = advice!(
        "as an owner, run {}, and commit",
        command::fabkube(format!("crypto seal{options}"))
    );
    let places = outliers
        .iter()
        .map(|entry| store.place(&entry.sealed_path()));
    Ok(Some(
        Problem::new(Code::RecipientsDiffer, message)
            .at_places(places)
            .help(help),
    ))
}

/// The entries whose audience differs from the most common one.
fn entries_with_minority_recipients<'a>(entries: &[&'a SealedEntry]) -> Vec<&'a SealedEntry> {
    let mut entries_by_audience = BTreeMap::<_, Vec<_>>::new();
    for &entry in entries {
        entries_by_audience
            .entry(&entry.audience)
            .or_default()
            .push(entry);
    }
    let mut groups: Vec<_> = entries_by_audience.into_values().collect();
    groups.sort_by_key(Vec::len);
    let _majority = groups.pop();
    groups.concat()
}

/// A sealed file, as a reviewer can see it.
pub struct SealedFile {
    /// The path of its key in the store.
    pub key_path: PathBuf,
    pub key_id: String,
    /// The digest in its name that stands for its recipients.
    pub audience: String,
    /// The rest of its name, which stands for its environment.
    pub environment: String,
    /// A digest of its content, whatever its line endings.
    pub content: String,
}

pub fn sealed_files(store: &Store) -> Result<Vec<SealedFile>, Stop> {
    let mut files = Vec::new();
    for entry in list_sealed_entries(store)? {
        let text = String::from_utf8_lossy(&entry.read(store)?).replace('\r', "");
        let (audience, environment) = entry
            .audience
            .split_once('@')
            .unwrap_or((&entry.audience, ""));
        files.push(SealedFile {
            audience: audience.to_owned(),
            environment: environment.to_owned(),
            content: hex::encode(Sha256::digest(text)),
            key_path: entry.key_path,
            key_id: entry.key_id,
        });
    }
    Ok(files)
}
