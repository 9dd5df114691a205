//! Restores a backup. It begins anew each time, so it can be repeated after any interruption.

use super::retries::Retries;
use super::salvage::refuse_with_combined_risks;
use super::unpack::{Archive, UNPACK_SCRIPT};
use super::{
    CaRevocations, Error, MissingStatefulSets, RestorableSubset, UnusableCopies, VolumeRun,
    helper_script,
};
use crate::plan;
use crate::plan::{BackupIndex, RestoreTarget, SavedVolume};
use fabkube_deploy::controller::{Journal, observe};
use fabkube_desired::{GenesisFacts, NamespacedName, VolumeMark};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_kubernetes::{Backoff, Manifests, RestoreMarker, StatefulSet};
use fabkube_network::Role;
use fabkube_reconcile::Observed;
use fabkube_reconcile::history::RunOutcome;
use futures_util::StreamExt;
use std::collections::BTreeMap;

/// A script that deletes the content of a volume.
const CLEAR_VOLUME_SCRIPT: &str =
    "cd /volume; find . -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +; sync";

/// A script that deletes the consensus logs of the channels in its arguments.
const DISCARD_LOGS_SCRIPT: &str = r#"cd /volume
    for channel; do rm -rf "etcdraft/wal/$channel" "etcdraft/snapshot/$channel"; done; sync"#;

/// The input of a restore: the backup, the StatefulSets to restore, and what must be deployed.
pub(crate) struct Restoration<'r, 'a> {
    /// The index of the backup to restore.
    pub index: &'r BackupIndex,
    /// The genesis blocks with which the restored ledgers begin, by channel name.
    pub genesis: &'r BTreeMap<String, GenesisFacts>,
    /// The StatefulSets whose volumes are replaced.
    pub targets: &'r [RestoreTarget<'a>],
    /// The StatefulSets that the cluster lacks, which the restore deploys first.
    pub missing_stateful_sets: MissingStatefulSets<'r>,
    /// The manifests that the nodes need to start with this backup, if the cluster has others: for
    /// another version of Fabric, or with old keys.
    pub updated_manifests: &'r Manifests,
    /// Whether the backup's channels accept keys that were replaced or revoked since. The peers
    /// then stay stopped, for a plan to start them.
    pub accepts_old_keys: bool,
    /// What the project has revoked, by the StatefulSet of each Fabric CA.
    pub ca_revocations: &'r BTreeMap<NamespacedName, CaRevocations>,
    /// Whether the restore may go on without the data of some nodes.
    pub unusable_copies: UnusableCopies,
}

impl<'a> VolumeRun<'a> {
    /// Observes the workloads and the orgs' Secrets in the cluster, without any call to a node.
    pub(crate) async fn observe_objects(&self) -> Result<Observed, Error> {
        Ok(observe::observe_cluster(self.live).await?)
    }

    /// Verifies the targets' copies, replaces their volumes with them, and starts their nodes.
    /// `stop_signal` interrupts it. After a failure, stopped nodes stay stopped until it is run
    /// again.
    pub(crate) async fn restore<'t: 'a>(
        &self,
        restoration: &Restoration<'_, 't>,
        journal: &Journal,
        stop_signal: impl Future,
    ) -> Result<RestorableSubset<'t>, Error> {
        self.create_namespaces(&restoration.missing_stateful_sets)
            .await?;
        let work = self.with_leases_allowing_missing(
            &restoration.missing_stateful_sets.keys,
            Box::pin(self.verify_and_replace(restoration, journal)),
        );
        let result = self.run_until(stop_signal, work).await;

        let (outcome, reason) = match &result {
            Ok(_) => (RunOutcome::Done, None),
            Err(Error::Interrupted) => (RunOutcome::Interrupted, None),
            Err(error) => (RunOutcome::Failed, Some(error.to_string())),
        };
        journal.end(self.live, outcome, reason).await;
        if result.is_err() && !self.stopped_workloads.borrow().is_empty() {
            self.progress
                .note("the nodes stay stopped until you run the restore again");
        }

        let restored_subset = result?;
        if restoration.accepts_old_keys {
            // The peers stay stopped until the old keys are replaced, so don't wait for them.
            return Ok(restored_subset);
        }

        // Wait for running rather than ready: an emptied peer must first rejoin its channels.
        self.observe_until_ok(|observed| check_running(&restored_subset.targets, observed))
            .await?;
        Ok(restored_subset)
    }

    /// The part of a restore that needs the Leases.
    async fn verify_and_replace<'t: 'a>(
        &self,
        restoration: &Restoration<'_, 't>,
        journal: &Journal,
    ) -> Result<RestorableSubset<'t>, Error> {
        let Restoration { index, targets, .. } = *restoration;
        let observed = self.observe_objects().await?;
        plan::check_unrestored_nodes(&self.live.desired, &observed, targets)?;
        self.check_before_stopping(targets.iter().map(|target| target.workload))
            .await?;

        let unaccepted_risks = match restoration.unusable_copies {
            UnusableCopies::Refuse => self.risks_in_cluster(index, targets).await?,
            UnusableCopies::Accept => Vec::new(),
        };
        let verification = self
            .store
            .find_restorable_subset(index, targets, restoration.unusable_copies, self.progress)
            .await;
        // Risks are refused only after the verification, so that one refusal names all that needs
        // consent.
        let restorable_subset = refuse_with_combined_risks(unaccepted_risks, verification)?;

        let marker = RestoreMarker {
            backup: index.name.clone(),
            stateful_sets: restorable_subset
                .targets
                .iter()
                .map(|target| target.workload.key.clone())
                .collect(),
        };
        self.check_covers_unfinished_restore(&marker).await?;

        for target in &restorable_subset.targets {
            journal.add(
                &format!("restore `{}`", index.name),
                &target.workload.key.name,
            );
        }
        journal.begin(self.live).await;
        self.replace_data(restoration, &restorable_subset, &marker)
            .await?;
        Ok(restorable_subset)
    }

    /// The reasons why a restore in this cluster needs consent, even if the backup is intact.
    async fn risks_in_cluster(
        &self,
        backup_index: &BackupIndex,
        targets: &[RestoreTarget<'_>],
    ) -> Result<Vec<Problem>, Error> {
        let desired = &self.live.desired;
        let mut risks = Vec::new();

        let claim_uids = self.store.origin(self.live).await?.claim_uids();
        risks.extend(
            plan::check_external_couchdbs(desired, &claim_uids, backup_index, targets).err(),
        );

        if !plan::restores_orderers(targets) {
            let observed = self.observe_network().await?;
            risks.extend(
                plan::check_orderers_have_blocks(desired, &observed, backup_index, targets).err(),
            );
        }
        Ok(risks)
    }

    /// Fails if the targets need other data in Secrets that another controller owns, such as the
    /// former keys of orderers. `manifests` are those of the [`Restoration`].
    pub(crate) async fn check_secrets_writable(
        &self,
        manifests: &Manifests,
        targets: &[RestoreTarget<'_>],
    ) -> Result<(), Error> {
        const MAX_LISTED_SECRETS: usize = 5;

        let workloads: Vec<_> = targets.iter().map(|target| &target.workload.key).collect();
        let secrets = self
            .live
            .cluster
            .unwritable_secrets(manifests, &workloads)
            .await?;
        if secrets.is_empty() {
            return Ok(());
        }

        let message = format!(
            "the restore has to change these Secrets, but another controller owns them: {}",
            list_at_most(
                MAX_LISTED_SECRETS,
                secrets.keys().map(|secret| &secret.name)
            )
        );
        let mut owners_by_namespace = BTreeMap::<_, Vec<_>>::new();
        for (secret, controller) in &secrets {
            let owner = format!("{}/{}", controller.kind.to_lowercase(), controller.name);
            owners_by_namespace
                .entry(&secret.namespace)
                .or_default()
                .push(command::shell_quoted(owner));
        }

        let mut help = advice!("pause Argo CD or Flux, release the Secrets with ");
        for (namespace, owners) in owners_by_namespace {
            let delete = format!("delete --cascade=orphan {}", owners.join(" "));
            help += advice!("{}, ", command::kubectl_in(namespace, &delete));
        }
        help += "and restore again; afterwards, deploy your manifests to give them back";
        Err(Problem::new(Code::RestoreNeedsSecret, message)
            .help(help)
            .into())
    }

    /// Fails if `marker` leaves out a StatefulSet of an unfinished earlier restore, which may have
    /// left any of its volumes half written.
    async fn check_covers_unfinished_restore(
        &self,
        marker: &RestoreMarker,
    ) -> Result<(), fabkube_kubernetes::Error> {
        let cluster = &self.live.cluster;
        let desired = &self.live.desired;
        let namespaces = self.live.scope().managed_namespaces();
        let earlier_marker = cluster
            .unfinished_restore(&desired.name, &namespaces)
            .await?;
        let Some(earlier_marker) = earlier_marker else {
            return Ok(());
        };

        let omits_a_workload = desired.workloads.iter().any(|workload| {
            earlier_marker.stateful_sets.contains(&workload.key)
                && !marker.stateful_sets.contains(&workload.key)
        });
        if omits_a_workload {
            return Err(fabkube_kubernetes::Error::UnfinishedRestore(
                earlier_marker.backup,
            ));
        }
        Ok(())
    }

    async fn replace_data(
        &self,
        restoration: &Restoration<'_, 'a>,
        restorable_subset: &RestorableSubset<'a>,
        marker: &RestoreMarker,
    ) -> Result<(), Error> {
        let RestorableSubset { index, targets } = restorable_subset;
        let cluster = &self.live.cluster;
        let desired = &self.live.desired;
        let namespaces = self.live.scope().managed_namespaces();

        cluster
            .set_restore_marker(&desired.name, &namespaces, marker)
            .await?;
        Box::pin(self.deploy_missing_stateful_sets(&restoration.missing_stateful_sets)).await?;
        // Check again, because another tool may have deployed the Secrets in the meantime.
        self.check_secrets_writable(restoration.updated_manifests, targets)
            .await?;
        self.create_claims(targets).await?;

        // Stop all nodes first, so that a restored node cannot fetch newer blocks from another.
        self.progress.note("stopping the nodes");
        let workloads: Vec<_> = targets.iter().map(|target| target.workload).collect();
        let stateful_sets = self.stop_workloads(&workloads).await?;
        let claims = self.live.read_inventory().await?.claims;
        for (target, stateful_set) in targets.iter().zip(&stateful_sets) {
            let revocations = restoration.ca_revocations.get(&stateful_set.key);
            self.replace_volumes(index, target, stateful_set, revocations)
                .await?;
            let old_mark = claims
                .get(&stateful_set.key.data_claim())
                .and_then(|claim| claim.mark.as_ref());
            self.mark_data_claim(&stateful_set.key, old_mark, restoration)
                .await?;
        }
        for stateful_set in &stateful_sets {
            self.check_still_stopped(stateful_set).await?;
        }

        let workload_keys: Vec<_> = workloads.iter().map(|workload| &workload.key).collect();
        cluster
            .apply_stopped(restoration.updated_manifests, &workload_keys)
            .await?;
        // Applying has changed the StatefulSets' revisions, so mark them as stopped again.
        self.stopped_workloads.borrow_mut().clear();
        self.stop_workloads(&workloads).await?;

        if plan::restores_orderers(targets) {
            self.restore_records(restoration).await?;
        }
        // The restore may have undone the work of finished Jobs, so they must run again.
        self.live
            .delete_jobs(fabkube_kubernetes::OutdatedJobs::Finished)
            .await?;
        cluster
            .clear_restore_marker(&desired.name, &namespaces)
            .await?;
        if restoration.accepts_old_keys {
            // Only the workloads in this list are started. Peers stay stopped until the channels
            // have the new keys and revocations again.
            self.stopped_workloads
                .borrow_mut()
                .retain(|workload| workload.component != Role::Peer.as_str());
        }
        self.start_stopped_workloads().await
    }

    /// Annotates a node's data claim with the network that its ledgers belong to. The channels in
    /// its mark get the genesis blocks of the restored ledgers.
    async fn mark_data_claim(
        &self,
        workload: &NamespacedName,
        old_mark: Option<&VolumeMark>,
        restoration: &Restoration<'_, '_>,
    ) -> Result<(), Error> {
        let desired = &self.live.desired;
        if let Some(node) = desired.node(workload)
            && let Some(mut mark) = desired.volume_mark(node)
        {
            let claim = workload.data_claim();
            if let Some(old_mark) = old_mark {
                mark.channels.clone_from(&old_mark.channels);
            }
            for (channel, block) in &mut mark.channels {
                if let Some(genesis) = restoration.genesis.get(channel) {
                    block.clone_from(&genesis.fingerprint);
                }
            }
            self.live
                .cluster
                .mark_claim(&desired.name, &claim, &mark)
                .await?;
        }
        Ok(())
    }

    /// Gives each volume of a stopped StatefulSet its saved content, or empties it if it has none.
    /// Only a Fabric CA has `revocations`.
    async fn replace_volumes(
        &self,
        index: &BackupIndex,
        target: &RestoreTarget<'a>,
        stateful_set: &StatefulSet,
        revocations: Option<&CaRevocations>,
    ) -> Result<(), Error> {
        for ordinal in 0..target.workload.stateful_replicas {
            let owner = target.workload.backup_owner(ordinal);
            for volume_name in stateful_set.data_volumes() {
                let saved_volume = index
                    .volumes
                    .iter()
                    .find(|volume| volume.owner == owner && volume.name == volume_name);
                let claim = stateful_set.claim(volume_name, ordinal);
                let volume = if let Some(volume) = saved_volume {
                    self.progress
                        .begin(&format!("restoring {claim}"), volume.size());
                    volume
                } else {
                    self.progress.note(&format!("emptying {claim}"));
                    &SavedVolume::default()
                };

                // The restore has begun, so an error must not claim that nothing was changed.
                let archives = self
                    .store
                    .split_into_archives(index, &volume.content)
                    .await
                    .map_err(refusal_to_failure)?;

                let mut unpacked_archives = 0;
                let mut retries = Retries::default();
                loop {
                    let write_volume = async |pod: &NamespacedName| {
                        // A repeated attempt continues after the archives that are complete.
                        if unpacked_archives == 0 {
                            self.run_script(pod, CLEAR_VOLUME_SCRIPT, &[]).await?;
                        }
                        for archive in &archives[unpacked_archives..] {
                            self.unpack_archive(pod, index, archive).await?;
                            unpacked_archives += 1;
                        }
                        if let Some(revocations) = revocations {
                            self.repeat_revocations(pod, index, volume, revocations)
                                .await
                                .map_err(refusal_to_failure)?;
                        }
                        self.prepare_volume_for_start(pod, target, stateful_set, volume_name)
                            .await
                    };
                    let result = self
                        .with_helper_pod(stateful_set, volume_name, ordinal, write_volume)
                        .await;
                    let Err(error) = result else {
                        break;
                    };
                    retries
                        .wait_or_give_up(error, unpacked_archives as u64, self.progress)
                        .await?;
                }
            }
        }
        Ok(())
    }

    /// Prepares the restored volume of the helper `pod` for the next start of its node.
    async fn prepare_volume_for_start(
        &self,
        pod: &NamespacedName,
        target: &RestoreTarget<'a>,
        stateful_set: &StatefulSet,
        volume_name: &str,
    ) -> Result<(), Error> {
        self.run_script(
            pod,
            DISCARD_LOGS_SCRIPT,
            &target.channels_with_logs_to_discard,
        )
        .await?;
        if volume_name == "data" {
            self.request_catch_up(&stateful_set.key, pod).await?;
        }
        self.schedule_external_couchdb_reset(&stateful_set.key, pod)
            .await
    }

    /// Starts the targets whose volume claims do not exist, and waits for the claims. Kubernetes
    /// creates claims only with their pod.
    async fn create_claims(&self, targets: &[RestoreTarget<'a>]) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        for target in targets {
            let stateful_set = cluster.stateful_set(&target.workload.key).await?;
            let backoff = Backoff::new(self.timeout);
            loop {
                let existing_claims = cluster.claims(&stateful_set.key.namespace).await?;
                let has_all_claims = stateful_set
                    .claim_keys(target.workload.stateful_replicas)
                    .all(|claim| existing_claims.contains_key(&claim));
                if has_all_claims {
                    break;
                }

                // Kubernetes creates the claims along with the pods.
                cluster
                    .scale(&stateful_set.key, target.workload.stateful_replicas)
                    .await?;
                if !backoff.wait_for_retry().await {
                    return Err(Error::Failed(format!(
                        "Kubernetes has not created the volumes of `{}`",
                        stateful_set.key
                    )));
                }
            }
        }
        Ok(())
    }

    /// Unpacks an archive into the volume of the helper `pod`.
    async fn unpack_archive(
        &self,
        pod: &NamespacedName,
        index: &BackupIndex,
        archive: &Archive,
    ) -> Result<(), Error> {
        let arguments = ["/volume", &archive.size().to_string()];
        let script = helper_script(pod, UNPACK_SCRIPT, &arguments);
        let mut stdin = self.live.cluster.exec_writer(script).await?;
        let mut pieces = archive.read(self.store, index);
        while let Some(piece) = pieces.next().await {
            let piece = piece.map_err(refusal_to_failure)?;
            let is_written = stdin.write(&piece).await;
            if !is_written {
                // `finish` reports why the script has stopped reading.
                break;
            }
            self.progress.advance(piece.len() as u64);
        }
        Ok(stdin.finish().await?)
    }

    /// Replaces the channels' records and digests with those of the backup. With newer ones, the
    /// old channels would look like somebody else's changes.
    async fn restore_records(&self, restoration: &Restoration<'_, 'a>) -> Result<(), Error> {
        let backup_index = restoration.index;
        let cluster = &self.live.cluster;
        let desired = &self.live.desired;
        let inventory = self.live.read_inventory().await?;
        let managed_namespaces = self.live.scope().managed_namespaces();
        let restored_digests = backup_index.restored_digests(desired, &inventory.channel_digests);
        for (config_map, mut digests) in restored_digests {
            let is_managed = managed_namespaces.contains(config_map.namespace.as_str());
            let is_in_cluster = inventory.channel_digests.contains_key(&config_map);
            if !is_managed && !is_in_cluster {
                continue;
            }
            // These digests predate a revocation, so the Job must not take them for up to date.
            if restoration.accepts_old_keys {
                digests = digests.with_unfinished_mark();
            }
            cluster
                .write_digests(desired, &config_map, &digests)
                .await?;
        }

        for channel in inventory.records.keys() {
            for namespace in desired.namespaces() {
                cluster
                    .delete_record(&desired.name, namespace, channel)
                    .await?;
            }
        }

        for record in &backup_index.records {
            self.live.write_record(record).await?;
        }
        Ok(())
    }
}

/// Turns a refusal into a plain failure, because its help would claim that nothing was changed.
fn refusal_to_failure(error: Error) -> Error {
    match error {
        Error::Refused(problem) => Error::Failed(problem.message),
        error => error,
    }
}

/// Fails with the first target whose pod does not run.
fn check_running(targets: &[RestoreTarget<'_>], observed: &Observed) -> Result<(), String> {
    for target in targets {
        let key = &target.workload.key;
        let is_running = observed
            .workloads
            .get(key)
            .is_some_and(|workload| workload.pods.iter().any(|pod| pod.is_running));
        if !is_running {
            return Err(format!("{key}: the pod does not run"));
        }
    }
    Ok(())
}
