//! Lists, checks, renews and revokes the certificates of a network, and seals their keys.

use super::key_change::{KeyChange, with_locked_store};
use crate::save::lock_file;
use crate::{BuildOptions, Saved, generate, load, past};
use fabkube_crypto::{
    BackupKey, Consent, KeyRequirement, is_admin_key, is_ca_key, unseal_in_memory, unseal_to_disk,
};
use fabkube_diagnostics::{NoProgress, Problems, Progress, Stop};
use fabkube_network::{Network, Org, Stage};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use fabkube_project::{Project, clock};
use std::path::Path;

/// The administrators who can sign on this machine, and the orgs that the project knows.
pub struct Signers {
    /// The administrators of the project's orgs whose keys exist.
    pub identities: Vec<fabkube_crypto::SigningIdentity>,
    /// The MSP IDs of all orgs in the files, including those of other companies.
    pub msp_ids: Vec<String>,
}

/// Reads the keys of the project's administrators.
pub fn load_administrators(project: &Project, problems: &mut Problems) -> Result<Signers, Stop> {
    let network = load::network_for(project, Stage::Keys, problems)?;
    let store = fabkube_crypto::open_key_store(&project.crypto_dir())?;
    let lock = lock_file::load(project, problems)?;
    unseal_in_memory(&store, &is_admin_key)?;
    fabkube_crypto::warn_of_committable_keys(&store, problems);
    let request = fabkube_crypto::KeyRequest::new(&network, &store, &lock);
    Ok(Signers {
        identities: fabkube_crypto::read_administrators(&request, problems)?,
        msp_ids: network.msp_ids().map(str::to_owned).collect(),
    })
}

/// Generates and saves missing keys, as cryptogen does. Returns the network's orgs, and what was
/// saved.
pub fn generate_keys(
    options: BuildOptions<'_>,
    problems: &mut Problems,
) -> Result<(Vec<Org>, Saved), Stop> {
    let network = options.load_up_to(Stage::Keys, problems)?;
    let (material, mut stores) =
        generate::provision_keys(options, &network, Stage::Keys, problems)?;
    // A later `render --frozen` cannot record the new users.
    past::record_users(options.project, &network, &material, &mut stores)?;
    fabkube_crypto::note_orphaned_folders(&network, &stores.keys, &stores.new_lock, problems)?;
    let saved = stores.save(problems)?;
    Ok((network.orgs, saved))
}

/// Lists every stored certificate that the project names. Generates nothing.
pub fn list_certificates(
    project: &Project,
    problems: &mut Problems,
) -> Result<Vec<fabkube_crypto::CertificateEntry>, Stop> {
    let network = load::network_for(project, Stage::Keys, problems)?;
    let store = Store::open(&project.crypto_dir())?;
    fabkube_crypto::list_certificates(&network, &store, problems)
}

/// Checks the stored keys. Reads stored blocks to find the keys that they need; an unreadable block
/// is reported like other problems. Returns the number of certificates.
pub fn verify_keys(
    project: &Project,
    private_keys: KeyRequirement,
    problems: &mut Problems,
) -> Result<usize, Stop> {
    let network = load::network_for(project, Stage::Keys, problems)?;
    let lock = lock_file::load(project, problems)?;
    let block_store = Store::open(&project.blocks_dir())?;
    let stored_channels =
        fabkube_channel::read_stored_channels(&network, &block_store, &lock, problems)?;

    let key_store = fabkube_crypto::open_key_store(&project.crypto_dir())?;
    let request = fabkube_crypto::KeyRequest {
        consenter_keys_in_blocks: &stored_channels.consenter_keys,
        orgs_in_blocks: &stored_channels.orgs_in_blocks,
        private_keys,
        ..fabkube_crypto::KeyRequest::new(&network, &key_store, &lock)
    };

    fabkube_crypto::warn_of_committable_keys(&key_store, problems);
    fabkube_crypto::warn_of_unsealed_keys(&key_store, problems)?;
    fabkube_crypto::verify(&request, problems)
}

/// Renews certificates with their existing keys.
pub fn renew(
    project: &Project,
    selection: &fabkube_crypto::RenewalSelection<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<fabkube_crypto::RenewalOutcome, Stop> {
    // With its old and its renewed certificate, one key can sign twice for a policy. So signing
    // certificates are only renewed if all policies can be read.
    let renews_signing_certs = selection.by_date.is_some()
        || !selection.member_names.is_empty()
        || !selection.org_names.is_empty();
    let network_with_policies = if renews_signing_certs {
        load_with_policies(project, problems)?
    } else {
        None
    };
    let rules = network_with_policies
        .as_ref()
        .map(fabkube_crypto::multi_signer_rules)
        .unwrap_or_default();
    let network = load::network_for(project, Stage::Keys, problems)?;
    let change = KeyChange::new(project, &network, progress);
    change.run(
        problems,
        |store| unseal_for_renewal(&network, store, selection),
        |request, problems| fabkube_crypto::renew(request, selection, &rules, problems, progress),
    )
}

fn unseal_for_renewal(
    network: &Network,
    store: &Store,
    selection: &fabkube_crypto::RenewalSelection<'_>,
) -> Result<(), Stop> {
    if !selection.ca_names.is_empty() {
        return unseal_to_disk(network, store, &is_ca_key);
    }
    if let Some(by_date) = selection.by_date {
        let entries = fabkube_crypto::list_certificates(network, store, &mut Problems::new())?;
        let mut certificates = entries
            .iter()
            .filter(|entry| !entry.is_revoked)
            .flat_map(|entry| &entry.certificate);
        let is_any_due = certificates.any(|one| by_date.includes(one.lifetime(), clock::now()));
        let selects_more = selection.adds_missing_sans
            || selection.adds_missing_roles
            || !selection.member_names.is_empty()
            || !selection.org_names.is_empty();
        if !is_any_due && !selects_more {
            return Ok(());
        }
    }
    unseal_in_memory(store, &is_ca_key).map(drop)
}

/// The network with its channels and chaincodes; `None` if the project has no configtx.yaml. Their
/// problems are only reported if there is an error.
fn load_with_policies(project: &Project, problems: &mut Problems) -> Result<Option<Network>, Stop> {
    if fabkube_project::load(project, problems)?.configtx.is_none() {
        return Ok(None);
    }
    let mut all_problems = problems.clone();
    let network = load::network_for(project, Stage::Deployment, &mut all_problems);
    if network.is_err() {
        *problems = all_problems;
    }
    network.map(Some)
}

/// Replaces keys, revokes the old ones, and updates the lock file. Without a CA's key, adopts the
/// new keys that this CA has certified.
pub fn replace_keys(
    project: &Project,
    new_keys: fabkube_crypto::KeyReplacementSelection<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<fabkube_crypto::ReplacedKeys>, Stop> {
    let save_lock = |lock: &Lock| lock.save(&project.lock_file());
    let network = load::network_for(project, Stage::Keys, problems)?;
    let unseal = |store: &Store| unseal_to_disk(&network, store, &|_| true);
    KeyChange::new(project, &network, progress).run_and_pin(
        problems,
        unseal,
        |request, problems| new_keys.replace(request, problems, save_lock),
    )
}

/// Replaces CAs and all keys that they have certified, and updates the lock file. No later run can
/// seal the new CAs for the project's list, so this one asks for `consent`.
pub fn replace_cas(
    project: &Project,
    new_cas: fabkube_crypto::CaReplacementSelection<'_>,
    consent: Consent<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<fabkube_crypto::ReplacedCa>, Stop> {
    let save_lock = |lock: &Lock| lock.save(&project.lock_file());
    let network = load::network_for(project, Stage::Keys, problems)?;
    let unseal = |store: &Store| unseal_to_disk(&network, store, &|_| true);
    let change = KeyChange {
        consent,
        ..KeyChange::new(project, &network, progress)
    };
    change.run_and_pin(problems, unseal, |request, problems| {
        new_cas.replace(request, problems, save_lock)
    })
}

/// Runs a command that seals. A project without a key for backups gets one first, so that later
/// backups need no further commit.
pub fn seal<T>(
    project: &Project,
    problems: &mut Problems,
    progress: &dyn Progress,
    seal_keys: impl FnOnce(&Store) -> Result<T, Stop>,
) -> Result<T, Stop> {
    let network = load::network_for(project, Stage::Keys, problems)?;
    seal_network(project, &network, problems, progress, seal_keys)
}

/// Like [`seal`], for a command that has loaded the project's network.
pub fn seal_network<T>(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
    progress: &dyn Progress,
    seal_keys: impl FnOnce(&Store) -> Result<T, Stop>,
) -> Result<T, Stop> {
    let unseal = |store: &Store| unseal_in_memory(store, &is_key_for_backups).map(drop);
    KeyChange::new(project, network, progress).run_and_pin(problems, unseal, |request, _| {
        if fabkube_crypto::backup_key(network, request.store)?.is_none() {
            fabkube_crypto::generate_backup_key(network, request.store)?;
        }
        seal_keys(request.store)
    })
}

/// Whether a key is the one for backups, or confirms it.
fn is_key_for_backups(path: &Path) -> bool {
    path == Path::new("backup.key") || is_admin_key(path)
}

/// Restores the missing private keys that `identities` can open from their sealed copies. Checks
/// all against their certificates before it writes the first.
pub fn unseal(
    project: &Project,
    identities: &fabkube_crypto::Identities,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<fabkube_crypto::UnsealCounts, Stop> {
    let network = load::network_for(project, Stage::Keys, problems)?;
    with_locked_store(
        project,
        &network,
        problems,
        progress,
        |request, problems| {
            fabkube_crypto::unseal(request.network, request.store, identities, problems)
        },
    )
}

/// Reads the project's key for backups; `None` if it has never had one. Fails if the key is
/// missing, or if the administrators' keys do not confirm it.
pub fn backup_key(project: &Project, network: &Network) -> Result<Option<BackupKey>, Stop> {
    let store = fabkube_crypto::open_key_store(&project.crypto_dir())?;
    unseal_in_memory(&store, &is_key_for_backups)?;
    fabkube_crypto::backup_key(network, &store)
}

/// Gives a project a key for backups, unless another run has just done so.
pub fn generate_backup_key(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<BackupKey, Stop> {
    let unseal = |store: &Store| unseal_in_memory(store, &is_key_for_backups).map(drop);
    KeyChange::new(project, network, &NoProgress).run(problems, unseal, |request, _| {
        match fabkube_crypto::backup_key(request.network, request.store)? {
            Some(existing_key) => Ok(existing_key),
            None => fabkube_crypto::generate_backup_key(request.network, request.store),
        }
    })
}

/// Confirms `key` as the project's key for backups, by writing the administrators' proofs to
/// `backup.pub`. Fails if the stored key for backups is another one.
pub fn trust_backup_key(
    project: &Project,
    key: &fabkube_crypto::Recipient,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let network = load::network_for(project, Stage::Keys, problems)?;
    with_locked_store(project, &network, problems, &NoProgress, |request, _| {
        unseal_in_memory(request.store, &is_admin_key)?;
        fabkube_crypto::trust_backup_key(request.network, request.store, key)
    })
}

/// Revokes all certificates of some keys. Checks everything before it writes the first file.
pub fn revoke(
    project: &Project,
    selection: fabkube_crypto::RevocationSelection<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<fabkube_crypto::Revoked>, Stop> {
    let network = load::network_for(project, Stage::Keys, problems)?;
    let unseal = |store: &Store| unseal_in_memory(store, &is_ca_key).map(drop);
    KeyChange::new(project, &network, progress).run_and_pin(
        problems,
        unseal,
        |request, problems| fabkube_crypto::revoke(request, selection, problems),
    )
}
