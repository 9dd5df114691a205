//! Creates, lists, verifies and deletes the backups of a project. `transfer` copies the data.

use crate::plan::{BackupIndex, IndexFile, KeyedHash, SCHEDULED_PREFIX};
use crate::transfer::{
    BackupStore, CaRevocations, Error, VolumeRun, pool_folder, unfreed_parts_warning,
};
use fabkube_channel::KeptBlock;
use fabkube_crypto::{BackupKey, Revocations, Wallet};
use fabkube_deploy::controller::{LoadedAgent, NetworkClient};
use fabkube_deploy::{
    DeployOptions, Message, Prepared, Question, UserInterface, discarding_warnings,
    prepare_despite_faults, read_retired_keys,
};
use fabkube_desired::{NamespacedName, digest};
use fabkube_diagnostics::words::{list_at_most, timestamp};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_kubernetes::Cluster;
use fabkube_network::{Network, backup as settings};
use fabkube_pipeline::{Generated, commands};
use fabkube_reconcile::{PlanInput, RunScope};
use indicatif::HumanBytes;
use rand_core::{OsRng, RngCore};
use std::collections::BTreeMap;
use std::rc::Rc;

/// What a command does with the backup store. This decides which keys it needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum BackupAccess {
    Create,
    Restore,
    /// Listing or verifying backups.
    Read,
    Delete,
}

/// A project with its open backup store, for one `backup` command.
pub struct BackupSession {
    /// The desired network, the facts for its plans, and the limits of this run.
    pub input: Rc<PlanInput>,
    pub store: BackupStore,
    pub(crate) options: DeployOptions,
    pub(crate) network: Network,
    /// What the project has revoked, by the StatefulSet of each Fabric CA.
    pub(crate) ca_revocations: BTreeMap<NamespacedName, CaRevocations>,
    /// The genesis blocks that the project has replaced, newest first.
    kept_blocks: Vec<KeptBlock>,
    /// Access to the running network, or why there is none. Not every command needs a cluster.
    live: Result<NetworkClient, fabkube_kubernetes::Error>,
}

fn ca_revocations(generated: &Generated) -> BTreeMap<NamespacedName, CaRevocations> {
    let mut revocations_by_ca = BTreeMap::new();
    for org in &generated.network.orgs {
        if let Some(ca) = &org.fabric_ca {
            let crls = &generated.material.public().org(org.id).msp.crls;
            let revocations = CaRevocations {
                lists: crls
                    .iter()
                    .map(|crl| (crl.name.clone(), Revocations::serials_in(&crl.bytes)))
                    .collect(),
                registrar: ca.user.clone(),
            };
            revocations_by_ca.insert(NamespacedName::new(&ca.namespace, &ca.name), revocations);
        }
    }
    revocations_by_ca
}

impl BackupSession {
    /// Reads the key for backups, and opens the store, which the caller must close. To create or
    /// restore a backup, the private keys of the managed orgs' administrators must be present. An
    /// error in `cluster` only matters once a cluster is needed.
    pub async fn open(
        prepared: Prepared,
        access: BackupAccess,
        cluster: Result<Cluster, fabkube_kubernetes::Error>,
    ) -> Result<Self, Error> {
        let Prepared {
            options,
            generated,
            kept_blocks,
            wallets,
            input,
            ..
        } = prepared;
        let input = Rc::new(input);
        let ca_revocations = ca_revocations(&generated);
        let network = generated.network;

        if matches!(access, BackupAccess::Create | BackupAccess::Restore) {
            check_admin_keys_present(input.scope(), &wallets)?;
        }
        let backup_key = match commands::backup_key(&options.project, &network) {
            // A backup whose key is lost can still be deleted.
            Err(_) if access == BackupAccess::Delete => None,
            backup_key => backup_key?,
        };

        let mut store = match &network.agents.backups.location {
            settings::BackupLocation::Folder { path } => {
                let path = options.project.environment_path(path);
                let may_create_folder = access == BackupAccess::Create;
                if may_create_folder || path.exists() {
                    BackupStore::open_folder(&options.project.user_path(&path))?
                } else {
                    BackupStore::empty()
                }
            }
            location => BackupStore::open(location, &input.desired, &cluster).await?,
        };
        store.key = backup_key;

        Ok(Self {
            live: cluster.map(|cluster| NetworkClient::for_plans(&input, wallets, cluster)),
            input,
            store,
            options,
            network,
            ca_revocations,
            kept_blocks,
        })
    }

    /// Builds with the kept genesis blocks that a backup has, in place of those in the files.
    pub fn adopt_blocks_of(&mut self, index: &BackupIndex) -> Result<(), Error> {
        let mut blocks = self.kept_blocks.clone();
        blocks.retain(|block| {
            index.genesis_hashes.get(&block.content.channel) == Some(&hex::encode(&block.data_hash))
        });
        self.rebuild_with(blocks)
    }

    /// Builds with the kept genesis blocks that the cluster has, in place of those in the files.
    pub(crate) async fn adopt_running_blocks(&mut self) -> Result<(), Error> {
        let blocks = self
            .live()?
            .running_kept_blocks(&self.input, &self.kept_blocks)
            .await?;
        self.rebuild_with(blocks)
    }

    fn rebuild_with(&mut self, blocks: Vec<KeptBlock>) -> Result<(), Error> {
        let old_blocks = self
            .options
            .running_blocks
            .iter()
            .map(|block| &block.fingerprint);
        if old_blocks.eq(blocks.iter().map(|block| &block.fingerprint)) {
            return Ok(());
        }
        self.options.running_blocks = blocks;
        let prepared = discarding_warnings(|problems| {
            prepare_despite_faults(self.network.clone(), self.options.clone(), problems)
        })?;
        self.input = Rc::new(prepared.input);
        if let Ok(live) = &mut self.live {
            *live = NetworkClient::for_plans(&self.input, prepared.wallets, live.cluster.clone());
        }
        Ok(())
    }

    /// Tells the user which network and cluster the command works on. Fails without a cluster.
    pub(crate) fn announce_network(&self, user: &impl UserInterface) -> Result<(), Error> {
        user.note(&self.live()?.heading());
        Ok(())
    }

    pub(crate) fn live(&self) -> Result<&NetworkClient, fabkube_kubernetes::Error> {
        self.live.as_ref().map_err(Clone::clone)
    }

    /// Saves a new backup. A project without a key for backups gets one first.
    pub async fn create(&mut self, name: &str, user: &impl UserInterface) -> Result<(), Error> {
        self.announce_network(user)?;
        self.adopt_running_blocks().await?;
        if self.store.key.is_none() {
            self.store.key = Some(self.generate_first_key(user).await?);
        }

        check_backup_key(self.live()?, &self.store).await?;
        self.options.pin_blocks()?;
        self.live()?.protect_volumes(&self.network, user).await;
        let index = create_backup(self.live()?, &self.input, &self.store, name, user).await?;
        if let settings::BackupLocation::Folder { path } = &self.network.agents.backups.location {
            user.note(&format!(
                "note: it is only in `{}`, and not in git; keep a copy of that whole folder on another \
                 machine",
                self.options.project.environment_path(path).display()
            ));
        }
        check_no_flaws(&index)
    }

    /// Generates the project's key for backups. Fails if the store already has a complete backup:
    /// the key was then probably lost, as can happen after each run in CI.
    async fn generate_first_key(&self, user: &impl UserInterface) -> Result<BackupKey, Error> {
        if let Some(backup_name) = self.first_complete_backup().await? {
            let message =
                format!("the project has no key for backups, but `{backup_name}` is encrypted");
            let help = advice!(
                "get `backup.key` and `backup.pub` from whoever has saved it; if it is of another \
                 network, {} generates a key for this one",
                command::fabkube("crypto seal")
            );
            return Err(Problem::new(Code::NoBackupKey, message).help(help).into());
        }

        let project = &self.options.project;
        let key = discarding_warnings(|problems| {
            let key = commands::generate_backup_key(project, &self.network, problems)?;
            // These warnings are new, so they are shown before they are discarded.
            user.show(Message::Warnings(problems));
            Ok(key)
        })?;
        user.show(Message::Advice(&advice!(
            "note: generated `{}`; without it, your backups cannot be restored: keep it with {}",
            project.crypto_dir().join("backup.key").display(),
            command::fabkube("crypto seal")
        )));
        Ok(key)
    }

    /// The name of the first backup in the store that has an index.
    async fn first_complete_backup(&self) -> Result<Option<String>, Error> {
        for name in self.store.backup_names().await? {
            if self.has_index(&name).await? {
                return Ok(Some(name));
            }
        }
        Ok(None)
    }

    /// Reads a whole backup, and checks that it is intact and fits the files.
    pub async fn verify(&mut self, name: &str, user: &impl UserInterface) -> Result<(), Error> {
        let retired_keys = read_retired_keys(&self.options.project, &self.network)?;
        let index = self.store.open_index(name).await?;
        self.store.verify(&index, &user.copy_progress()).await?;
        user.note(&format!("`{}` is intact: {}", index.name, index.summary()));
        for flaw in &index.flaws {
            user.note(&format!("warning: the backup is marked, because {flaw}"));
        }

        self.adopt_blocks_of(&index)?;
        let adjustments = index.restore_adjustments(&self.input, &retired_keys)?;
        if adjustments.accepts_old_keys {
            user.note("note: you have replaced or revoked keys since; a restore does that again");
        }
        Ok(())
    }

    /// Whether a backup has an index, even one that this fabkube cannot read.
    async fn has_index(&self, name: &str) -> Result<bool, Error> {
        match self.store.find_index(name).await {
            Err(Error::Refused(_)) => Ok(true),
            index => Ok(index?.is_some()),
        }
    }

    /// Deletes a backup after the user has agreed, and frees the parts that no other one needs.
    /// Fails if it does not exist, or its restore is unfinished. For an incomplete backup, first
    /// waits for the Leases, because it may still be being written.
    pub async fn delete(&self, name: &str, user: &impl UserInterface) -> Result<(), Error> {
        let stored_names = self.store.backup_names().await?;
        if !stored_names.iter().any(|stored_name| stored_name == name) {
            return Err(BackupIndex::unusable_problem(name, "was not found").into());
        }

        let index = self.store.find_index(name).await.unwrap_or_default();
        // A backup writes its index last, so one without an index may still be running.
        let may_be_under_way = index.is_none() && !self.has_index(name).await?;
        let is_offline = self.live.is_err();
        if may_be_under_way && is_offline {
            let reason = "has no index, and only the cluster shows whether it is under way";
            let help = format!("if it is not, delete the folder `{name}` in the store yourself");
            return Err(BackupIndex::unusable_problem(name, reason)
                .help(help)
                .into());
        }

        if may_be_under_way {
            user.note(
                "note: if another cluster is still writing this backup, deleting it can make it \
                 fail",
            );
        }
        user.confirm(Question::DataLoss(&format!("delete the backup `{name}`")))
            .await?;

        let namespaces = self.input.scope().managed_namespaces();
        if let Ok(live) = &self.live {
            self.announce_network(user)?;
            let restore = live
                .cluster
                .unfinished_restore(&self.input.desired.name, &namespaces)
                .await?;
            if restore.is_some_and(|restore| restore.backup == name) {
                return Err(fabkube_kubernetes::Error::UnfinishedRestore(name.to_owned()).into());
            }
        }

        let deletion = Box::pin(self.store.delete_backup(name));
        if may_be_under_way {
            // Take the Leases, to wait for a backup that is still running.
            let cluster = &self.live()?.cluster;
            let ignore_wait = |_holder: &str| {};
            cluster
                .with_leases(&namespaces, user.timeout(), ignore_wait, deletion)
                .await??;
        } else {
            deletion.await?;
        }

        self.free_parts_of_deleted_backup(index.as_ref(), user)
            .await
    }

    async fn free_parts_of_deleted_backup(
        &self,
        index: Option<&IndexFile>,
        user: &impl UserInterface,
    ) -> Result<(), Error> {
        let project_pool = self
            .store
            .key
            .as_ref()
            .map(|key| KeyedHash::for_pool(key, &self.input.desired.name));
        // Without a readable index that names the backup's pool, assume the project's.
        let Some(pool) = index.map(|index| index.pool).or(project_pool) else {
            return Ok(());
        };

        let folder = pool_folder(pool);
        if project_pool != Some(pool) {
            user.note(&format!(
                "note: its parts stay in `{folder}`, because they belong to another key or \
                 network; delete that folder after the last backup whose index.json names `{pool}`"
            ));
            return Ok(());
        }

        match self.free_parts_under_lease(user).await {
            Ok(()) => {}
            Err(error @ Error::Refused(_)) => {
                user.show(Message::Advice(&unfreed_parts_warning(&error)));
            }
            Err(error) => {
                user.note(&format!(
                    "note: its parts stay in `{folder}` until the next backup: {error}"
                ));
                if self.store.backup_names().await?.is_empty() {
                    user.note("note: the store has no other backup, so you can delete that folder");
                }
            }
        }
        Ok(())
    }

    /// Takes the Leases, and frees the parts that no backup needs.
    async fn free_parts_under_lease(&self, user: &impl UserInterface) -> Result<(), Error> {
        let namespaces = self.input.scope().managed_namespaces();
        let on_wait = |holder: &str| user.show(Message::WaitingForLease(holder));
        let origin = self.store.origin(self.live()?).await?;
        let free_parts = Box::pin(self.store.free_unused_parts(&origin));
        self.live()?
            .cluster
            .with_leases(&namespaces, user.timeout(), on_wait, free_parts)
            .await?
    }
}

/// Fails if the private key of a managed org's administrator is missing. Only these keys tie the
/// key for backups to the network: a pull request could remove their sealed copies, and add an org
/// of its own.
fn check_admin_keys_present(scope: RunScope<'_>, wallet_per_org: &[Wallet]) -> Result<(), Error> {
    for (org, wallet) in scope.desired.orgs.iter().zip(wallet_per_org) {
        if scope.manages(&org.name) && !wallet.users.contains_key(&org.admin) {
            let message = format!("the private key of `{}` was not found", org.admin);
            let help = advice!(
                "run {}, or select another organization with `--org`",
                command::fabkube("crypto unseal")
            );
            return Err(Problem::new(Code::MissingPrivateKey, message)
                .help(help)
                .into());
        }
    }
    Ok(())
}

/// Fails if the records in the cluster name another key for backups than the store has. Old files
/// still have valid proofs, and kubectl replaces the CronJob's Secret without asking.
async fn check_backup_key(live: &NetworkClient, store: &BackupStore) -> Result<(), Error> {
    let mut records = Vec::new();
    for namespace in live.scope().managed_namespaces() {
        records.extend(live.cluster.read_bookkeeping(namespace).await?.records);
    }

    records.retain(|(network, record)| {
        *network == live.desired.name || record.belongs_to(&live.desired)
    });
    // In this order, the key of a newer record overwrites that of an older one.
    records.sort_by_key(|(_, record)| record.revision);
    let mut latest_key_by_channel = BTreeMap::new();
    for (_, record) in records {
        if let Some(key) = record.backup_key {
            latest_key_by_channel.insert(record.channel, key);
        }
    }

    let current_public_key = store
        .key
        .as_ref()
        .map(BackupKey::recipient)
        .unwrap_or_default();
    let Some(previous_public_key) = latest_key_by_channel
        .values()
        .find(|key| **key != current_public_key)
    else {
        return Ok(());
    };

    let message = format!(
        "the key for backups has changed from {previous_public_key} to {current_public_key}"
    );
    let help = advice!(
        "if you have replaced it, confirm that with {}; otherwise, find out who has changed \
         `backup.pub`, and undo that",
        command::apply()
    );
    Err(Problem::new(Code::UnconfirmedBackupKey, message)
        .help(help)
        .into())
}

/// Does the work of the backup CronJob: saves a backup with the keys in `secret_ref`, and deletes the
/// scheduled backups of its series except the newest `keep_count`.
pub async fn run_scheduled_backup(
    agent: &LoadedAgent,
    secret_ref: &NamespacedName,
    location: &settings::BackupLocation,
    keep_count: usize,
    user: &impl UserInterface,
) -> Result<(), Error> {
    let LoadedAgent { input, live, .. } = agent;
    let mut secret_data = live.cluster.read_secret(secret_ref).await?;
    let recipient = secret_data.remove(settings::RECIPIENT).unwrap_or_default();
    let hmac_key = secret_data.remove(settings::HMAC_KEY).unwrap_or_default();
    let key = BackupKey::for_writing(&recipient, &hmac_key)
        .ok_or_else(|| Error::Store(format!("the Secret `{secret_ref}` has no key")))?;

    // `open` takes a `Result` because the CLI can use some stores without a cluster.
    let connection = Ok(live.cluster.clone());
    let mut store = BackupStore::open(location, &live.desired, &connection).await?;
    store.key = Some(key);
    check_backup_key(live, &store).await?;

    // Networks can share a store and even a name, so the key tells their backups apart.
    let short_key_digest: String = digest(&recipient).chars().take(6).collect();
    let prefix = format!("{SCHEDULED_PREFIX}{short_key_digest}-");
    // Avoid a name clash with a copy of this CronJob in another cluster, as in a restore drill.
    let random_suffix = OsRng.next_u32() & 0xffff;
    let name = format!("{prefix}{}-{random_suffix:04x}", timestamp());

    match create_backup(live, input, &store, &name, user).await {
        Ok(index) => {
            let prune_result = prune_backups(live, &store, &prefix, keep_count, user)
                .await
                .or_else(|error| handle_prune_error(error, &name, |text| user.note(text)));
            // Flaws of the new backup take precedence over a failure to prune.
            check_no_flaws(&index)?;
            prune_result
        }
        // A store error can mean that the store is full, so delete incomplete backups. After other
        // errors they are kept, so that the next run can reuse their uploaded parts.
        Err(error @ Error::Store(_)) => {
            // Only a new backup shows which series is current, so all complete ones stay.
            let keep_all = usize::MAX;
            let _ = prune_backups(live, &store, &prefix, keep_all, user).await;
            Err(error)
        }
        Err(error) => Err(error),
    }
}

/// Turns a failure to prune after a complete backup into a warning or a refusal. The Job repeats a
/// run after any error except a refusal, and would stop all nodes again.
fn handle_prune_error(error: Error, backup_name: &str, warn: impl Fn(&str)) -> Result<(), Error> {
    match error {
        Error::Cluster(error) => {
            warn(&format!(
                "warning: expired backups stay until the next run: {error}"
            ));
            Ok(())
        }
        Error::Store(reason) => Err(failed_expiry_problem(backup_name, &reason).into()),
        error => Err(error),
    }
}

fn failed_expiry_problem(backup_name: &str, reason: &str) -> Problem {
    let message = format!(
        "the backup `{backup_name}` is saved, but expired ones cannot be deleted: {reason}"
    );
    Problem::new(Code::UnusableBackup, message)
        .help("check that the store lets the CronJob delete files; the next run tries again")
}

/// Deletes the expired backups whose names begin with `prefix`, and frees their parts, while it
/// holds the Leases. Tells the user which backups `keep` does not count.
async fn prune_backups(
    live: &NetworkClient,
    store: &BackupStore,
    prefix: &str,
    keep_count: usize,
    user: &impl UserInterface,
) -> Result<(), Error> {
    let namespaces = live.scope().managed_namespaces();
    let prune_and_free = async {
        let own_origin = store.origin(live).await?;
        let pruned = store.prune(prefix, keep_count, &own_origin).await?;
        if !pruned.deleted.is_empty() {
            VolumeRun::new(live, store, user.timeout(), &user.copy_progress())
                .free_unused_parts_or_warn()
                .await;
        }
        Ok::<_, Error>(pruned)
    };

    let ignore_wait = |_holder: &str| {};
    let pruned = live
        .cluster
        .with_leases(&namespaces, user.timeout(), ignore_wait, prune_and_free)
        .await??;
    for name in pruned.deleted {
        user.note(&format!("deleted `{name}`"));
    }
    if !pruned.other_series.is_empty() {
        user.show(Message::Advice(&advice!(
            "note: `keep` counts only the current series of backups; the others ({}) stay until you \
             run {}",
            list_at_most(3, pruned.other_series.iter()),
            command::on_cluster("backup delete NAME")
        )));
    }
    Ok(())
}

async fn create_backup(
    live: &NetworkClient,
    input: &PlanInput,
    store: &BackupStore,
    name: &str,
    user: &impl UserInterface,
) -> Result<BackupIndex, Error> {
    let saved_backup = VolumeRun::new(live, store, user.timeout(), &user.copy_progress())
        .create(input, name, user.interrupted())
        .await?;
    user.note(&format!(
        "saved `{}`: {}; wrote {} to the store",
        saved_backup.index.name,
        saved_backup.index.summary(),
        HumanBytes(saved_backup.bytes_written)
    ));
    Ok(saved_backup.index)
}

/// Fails if a new backup lacks a node, or if one has not come back.
fn check_no_flaws(index: &BackupIndex) -> Result<(), Error> {
    if index.flaws.is_empty() {
        return Ok(());
    }
    let flaws = list_at_most(5, index.flaws.iter().map(ToString::to_string));
    let message = format!("the backup `{}` is saved, but {flaws}", index.name);
    let help = advice!(
        "{} shows which nodes do not work; correct that, and make another backup",
        command::status()
    );
    Err(Problem::new(Code::MarkedBackup, message).help(help).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_that_denies_deletions_causes_a_refusal_which_no_job_repeats() {
        let denial = Error::Store("403 Forbidden".to_owned());
        let result = handle_prune_error(denial, "nightly", |_| {});
        assert!(matches!(result, Err(Error::Refused(_))));
    }
}
