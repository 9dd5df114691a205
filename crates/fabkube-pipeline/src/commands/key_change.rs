//! What each change of the stored keys needs before it and after it.

use crate::save::lock_file;
use fabkube_crypto::{Consent, KeyRequest};
use fabkube_diagnostics::{Problems, Progress, Stop};
use fabkube_network::Network;
use fabkube_project::Project;
use fabkube_project::store::Store;

pub(super) struct KeyChange<'a> {
    pub project: &'a Project,
    pub network: &'a Network,
    pub progress: &'a dyn Progress,
    /// Whether to ask before new keys are sealed for which no CA vouches.
    pub consent: Consent<'a>,
}

impl<'a> KeyChange<'a> {
    pub(super) fn new(
        project: &'a Project,
        network: &'a Network,
        progress: &'a dyn Progress,
    ) -> Self {
        Self {
            project,
            network,
            progress,
            consent: Consent::NotAsked,
        }
    }

    /// Runs a change that only the keys of a running network need, and so pins the genesis blocks.
    pub(super) fn run_and_pin<T>(
        &self,
        problems: &mut Problems,
        unseal: impl FnOnce(&Store) -> Result<(), Stop>,
        change: impl FnOnce(&KeyRequest<'_>, &mut Problems) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        let outcome = self.run(problems, unseal, change)?;
        lock_file::pin_blocks(self.project, problems)?;
        Ok(outcome)
    }

    /// Runs a change while other runs wait. Keeps the key for backups trusted, records the users'
    /// certificates, and seals the new keys.
    pub(super) fn run<T>(
        &self,
        problems: &mut Problems,
        unseal: impl FnOnce(&Store) -> Result<(), Stop>,
        change: impl FnOnce(&KeyRequest<'_>, &mut Problems) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        let Self {
            project, network, ..
        } = *self;
        with_locked_store(
            project,
            network,
            problems,
            self.progress,
            |request, problems| {
                let store = request.store;
                unseal(store)?;
                // New CAs cannot contradict an edited list, so the old ones must confirm it.
                let consent = match self.consent {
                    Consent::Ask(_) if fabkube_crypto::has_confirmed_list(store) => self.consent,
                    _ => Consent::NotAsked,
                };
                let old_keys = fabkube_crypto::key_ids(store)?;
                let outcome = fabkube_crypto::with_backup_proofs_updated(network, store, || {
                    change(request, problems)
                })?;

                let old_lock = lock_file::load(project, &mut Problems::new())?;
                let mut lock = old_lock.clone();
                fabkube_crypto::record_stored_users(network, store, &mut lock)?;
                if lock != old_lock && problems.stop_on_errors().is_ok() {
                    lock.save(&project.lock_file())?;
                }

                let generated = fabkube_crypto::keys_added_since(store, &old_keys)?;
                if !generated.is_empty() {
                    match fabkube_crypto::seal_new_keys(store, &generated, consent) {
                        // The change is made, and a warning below names the unsealed keys.
                        Ok(_) | Err(Stop::Refused(_)) => {}
                        Err(stop) => return Err(stop),
                    }
                }
                fabkube_crypto::warn_of_unsealed_keys(store, problems)?;
                Ok(outcome)
            },
        )
    }
}

/// Runs a change of the stored keys while other runs wait, and then makes git ignore private keys.
pub(super) fn with_locked_store<T>(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
    progress: &dyn Progress,
    change: impl FnOnce(&KeyRequest<'_>, &mut Problems) -> Result<T, Stop>,
) -> Result<T, Stop> {
    let store = fabkube_crypto::open_key_store(&project.crypto_dir())?;
    let _store_guard = store.lock_exclusive(progress)?;
    let project_lock = lock_file::load(project, problems)?;
    fabkube_fs::named::check_writable(&project.lock_file())?;

    let request = KeyRequest::new(network, &store, &project_lock);
    let result = change(&request, problems);
    if result.is_ok() {
        fabkube_crypto::protect_existing_keys(
            &store,
            &fabkube_fs::KeyListings::default(),
            problems,
        );
    } else {
        fabkube_crypto::warn_of_committable_keys(&store, problems);
    }
    result
}
