//! Makes a backup. All volumes are copied while their nodes run, and then each node stops only for
//! the rest. The stops follow each other closely, because a restored peer lacks the private data
//! that arrived between its own stop and the orderer's. All nodes are started again, also after a
//! failure.

use super::copies::Copies;
use super::pool::Pool;
use super::{Error, VolumeRun, delete_command};
use crate::plan;
use crate::plan::{BackupIndex, NextStop, StopSequence};
use fabkube_desired::{DesiredWorkload, NamespacedName, ORDERERS_BACKUP_OWNER};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_reconcile::PlanInput;
use fabkube_reconcile::observed::ObservedWorkload;
use fabkube_reconcile::retry::RETRY_TIME_LIMIT;
use std::collections::BTreeSet;
use time::OffsetDateTime;
use tokio::time::Instant;

/// A backup that is under way. Its work can be cancelled at any `await`, and continue from this.
pub(super) struct Draft<'a> {
    index: BackupIndex,
    pool: Pool<'a>,
    copies: Copies<'a>,
    stops: StopSequence<'a>,
    /// Whether the index is final, so that the store may already have it.
    has_begun_commit: bool,
}

impl Draft<'_> {
    /// Adds the result of the stops to the index. Fails if they have left no usable volume.
    fn record_flaws(&mut self) -> Result<(), Problem> {
        // An orderer cannot be restored without Kafka and ZooKeeper.
        if self.stops.has_skipped_kafka_or_zookeeper() {
            self.index
                .volumes
                .retain(|volume| volume.owner != ORDERERS_BACKUP_OWNER);
        }
        self.index.flaws = self.stops.flaws();

        let has_skipped_all_nodes = self.index.volumes.is_empty() && !self.index.flaws.is_empty();
        if has_skipped_all_nodes {
            // Return a refusal, which the Job does not retry: each retry could break more nodes.
            let help = advice!(
                "{} shows why; correct that, and make another backup",
                command::status()
            );
            return Err(Problem::new(Code::UnusableBackup, "no node can be saved").help(help));
        }
        Ok(())
    }
}

/// A backup that has been saved.
pub struct SavedBackup {
    pub index: BackupIndex,
    /// How many bytes were written to the store. All other parts were there already.
    pub bytes_written: u64,
}

impl<'a> VolumeRun<'a> {
    /// Saves a backup of the network under a new name. Stopped nodes are started again, also after
    /// a failure. Nodes that cannot be saved, or do not come back, are listed in the index's flaws.
    /// Fails if the name is taken, or if `stop_signal` completes first.
    pub async fn create(
        &self,
        input: &PlanInput,
        name: &str,
        stop_signal: impl Future,
    ) -> Result<SavedBackup, Error> {
        plan::check_orderers_interchangeable(self.live.scope())?;
        let result = self
            .run_until(stop_signal, Box::pin(self.save_across_outages(input, name)))
            .await;

        if let Err(error) = &result {
            self.restart_if_left_stopped().await;
            self.report_what_was_saved(name, error).await;
        }
        result
    }

    async fn report_what_was_saved(&self, backup_name: &str, error: &Error) {
        // Despite the error, the index may have been written, so ask the store.
        match self.store.find_index(backup_name).await {
            Ok(None) => {
                let has_files = self
                    .store
                    .list_files(backup_name)
                    .await
                    .is_ok_and(|files| !files.is_empty());
                if has_files {
                    self.progress.advise(&advice!(
                        "note: the next backup reuses what this one has copied; {} frees it",
                        delete_command(backup_name)
                    ));
                }
            }
            Ok(Some(_)) if matches!(error, Error::Interrupted) => {
                self.progress
                    .note(&format!("the backup `{backup_name}` is complete"));
            }
            _ => {}
        }
    }

    /// Begins a backup, or continues its `draft`. The caller must hold the Leases.
    pub(super) async fn save(
        &self,
        input: &PlanInput,
        name: &str,
        draft: &mut Option<Draft<'a>>,
    ) -> Result<SavedBackup, Error> {
        self.undo_earlier_stops().await?;
        // After an outage, the draft of the earlier attempt is continued.
        let draft = match draft {
            Some(draft) => draft,
            None => draft.insert(self.new_draft(input, name).await?),
        };

        if !draft.has_begun_commit {
            Box::pin(self.copy_running_nodes(draft)).await?;
            Box::pin(self.stop_and_save_each_node(draft)).await?;
            draft.record_flaws()?;
        }
        // A commit that an outage has interrupted may still have reached the store.
        if !self.is_committed(draft).await? {
            draft.has_begun_commit = true;
            draft.pool.commit(&mut draft.index).await?;
        }

        self.free_unused_parts_or_warn().await;
        Ok(SavedBackup {
            index: draft.index.clone(),
            bytes_written: draft.pool.bytes_written(),
        })
    }

    /// Whether the store has the index of this draft.
    pub(super) async fn is_committed(&self, draft: &Draft<'a>) -> Result<bool, Error> {
        if !draft.has_begun_commit {
            return Ok(false);
        }
        // Another run may have used the same name during an outage.
        let stored_index = self.store.find_index(&draft.index.name).await?;
        Ok(stored_index.is_some_and(|file| file.parts == draft.index.parts))
    }

    /// Starts the nodes that an outage or a killed run has left stopped. Fails instead if a restore
    /// is unfinished.
    async fn undo_earlier_stops(&self) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let no_missing_workloads = BTreeSet::new();
        let claims = self
            .check_deployed_and_list_claims(&no_missing_workloads)
            .await?;
        cluster
            .delete_helper_pods(&self.live.desired.name, &claims, self.timeout)
            .await?;
        self.start_unless_restoring().await?;

        // A killed run may have stopped StatefulSets that this run has no record of.
        for workload in self.live.scope().stateful_sets() {
            if cluster.stateful_set(&workload.key).await?.replicas() == 0 {
                cluster
                    .scale(&workload.key, workload.stateful_replicas)
                    .await?;
            }
        }
        Ok(())
    }

    async fn new_draft(&self, input: &PlanInput, name: &str) -> Result<Draft<'a>, Error> {
        // A node without a pod is skipped, so what refuses its pods must not stop the backup.
        let mut observed = self.observe_objects().await?;
        self.live.add_missing_mounts(&mut observed).await?;
        for workload in self.live.scope().stateful_sets() {
            if observed
                .workloads
                .get(&workload.key)
                .is_some_and(ObservedWorkload::is_ready)
                && let Some(reason) = observed.missing_mount_reason(&workload.key)
            {
                let help = advice!("run {}, or create it again", command::apply());
                return Err(Problem::new(Code::UnusableBackup, reason).help(help).into());
            }
        }
        let workloads_with_pods = self.live.scope().stateful_sets().filter(|desired| {
            let workload = observed.workloads.get(&desired.key);
            workload.is_some_and(|workload| !workload.pods.is_empty())
        });
        self.check_before_stopping(workloads_with_pods).await?;

        // `Refused` means that an index exists but is damaged. Other errors prove nothing: S3
        // returns 403 for a missing file if the user may not list the bucket.
        let is_name_taken = matches!(
            self.store.find_index(name).await,
            Ok(Some(_)) | Err(Error::Refused(_))
        );
        if is_name_taken {
            let problem = Problem::new(
                Code::UnusableBackup,
                format!("the backup `{name}` already exists"),
            );
            return Err(problem.help("use another name").into());
        }

        let mut index = BackupIndex::new(name, input, OffsetDateTime::now_utc().unix_timestamp());
        let inventory = self.live.read_inventory().await?;
        index.records = inventory.records.into_values().collect();
        index.add_digests(&input.desired, &inventory.channel_digests);
        Ok(Draft {
            index,
            pool: self.begin_backup(name).await?,
            copies: Copies::default(),
            stops: StopSequence::new(self.live.scope()),
            has_begun_commit: false,
        })
    }

    /// Copies all nodes that run, waits for the others, and then catches up with all of them.
    async fn copy_running_nodes(&self, draft: &mut Draft<'a>) -> Result<(), Error> {
        let observed = self.observe_network().await?;
        let workloads = draft.stops.workloads_to_copy(&observed);
        self.copy_concurrently(&workloads, &mut draft.copies, &draft.pool)
            .await?;

        self.wait_for_nodes(&mut draft.stops).await?;
        let workloads = draft.stops.workloads_to_copy(draft.stops.baseline());
        self.copy_concurrently(&workloads, &mut draft.copies, &draft.pool)
            .await
    }

    /// Stops and saves one node after another, and waits for each to come back.
    async fn stop_and_save_each_node(&self, draft: &mut Draft<'a>) -> Result<(), Error> {
        let mut refreshed_workloads = BTreeSet::<NamespacedName>::new();
        self.wait_for_nodes(&mut draft.stops).await?;
        while let Some(workloads) = self.next_workloads_to_stop(&draft.stops).await? {
            // An outdated copy is refreshed while its node runs, to keep the stop short. Another
            // node can fail meanwhile, so the next iteration chooses again.
            let outdated_workload = workloads.iter().copied().find(|workload| {
                !refreshed_workloads.contains(&workload.key)
                    && !draft
                        .copies
                        .get_or_create(workload)
                        .has_recently_caught_up()
            });
            let copy_result = if let Some(workload) = outdated_workload {
                refreshed_workloads.insert(workload.key.clone());
                self.copy_while_running(draft.copies.get_or_create(workload), &draft.pool)
                    .await
            } else {
                self.stop_and_save(&workloads, draft).await
            };

            self.start_stopped_workloads().await?;
            // An error of the store is fatal even if the node has died, so do not wait for it.
            if matches!(copy_result, Err(Error::Store(_))) {
                return copy_result;
            }
            self.wait_for_nodes(&mut draft.stops).await?;
            // A node that has died during its copy is skipped like one that was dead before.
            let has_died = workloads
                .iter()
                .any(|workload| draft.stops.has_given_up_on(workload));
            if !has_died {
                copy_result?;
            }
        }
        Ok(())
    }

    /// The StatefulSets that may stop now, together; `None` after the last stop.
    async fn next_workloads_to_stop(
        &self,
        stops: &StopSequence<'a>,
    ) -> Result<Option<Vec<&'a DesiredWorkload>>, Error> {
        match stops.next_stop() {
            None => Ok(None),
            Some(NextStop::Workloads(workloads)) => Ok(Some(workloads)),
            Some(NextStop::Orderer) => match self.wait_for_orderer(stops).await {
                Err(Error::TimedOut(reason)) => {
                    self.progress
                        .note(&format!("warning: no orderer is saved: {reason}"));
                    Ok(None)
                }
                Err(error) => Err(error),
                Ok(orderer) => Ok(Some(vec![orderer])),
            },
        }
    }

    /// Waits for an orderer that has all blocks of the saved peers, and can be spared. Fails with
    /// [`Error::TimedOut`] if there is none.
    async fn wait_for_orderer(
        &self,
        stops: &StopSequence<'a>,
    ) -> Result<&'a DesiredWorkload, Error> {
        let target_heights = plan::channel_heights(stops.baseline());
        let started_at = Instant::now();
        let (choice, _observed) = self
            .observe_until_ok(|observed| {
                // Give up early if an orderer is dead: `wait_for_nodes` has already waited for it.
                let should_give_up =
                    stops.has_dead_orderer() && started_at.elapsed() > RETRY_TIME_LIMIT;
                // The outer `Ok` ends the wait, with the inner result as its outcome.
                match stops.choose_orderer(observed, &target_heights) {
                    Ok(orderer) => Ok(Ok(orderer)),
                    Err(reason) if should_give_up => Ok(Err(reason)),
                    Err(reason_to_wait) => Err(reason_to_wait),
                }
            })
            .await?;
        choice.map_err(Error::TimedOut)
    }

    /// Waits until each node works as it did before, or counts as dead.
    async fn wait_for_nodes(&self, stops: &mut StopSequence<'a>) -> Result<(), Error> {
        let started_at = Instant::now();
        let result = self
            .observe_until_ok(|observed| {
                match stops.reason_to_wait(observed, started_at.elapsed()) {
                    Some(reason) => Err(reason),
                    None => Ok(()),
                }
            })
            .await;
        let observed = match result {
            Ok(((), observed)) => observed,
            // The backup goes on after a timeout, and counts the nodes that still fail as dead.
            Err(Error::TimedOut(_)) => self.observe_network().await?,
            Err(error) => return Err(error),
        };

        let new_failures = stops.set_baseline(observed);
        for failure in new_failures {
            self.progress
                .note(&format!("warning: {failure}; no longer waiting for it"));
        }
        Ok(())
    }

    /// Stops StatefulSets, and adds either all their volumes to the draft, or none.
    async fn stop_and_save(
        &self,
        workloads: &[&'a DesiredWorkload],
        draft: &mut Draft<'a>,
    ) -> Result<(), Error> {
        for workload in workloads {
            if draft.stops.is_last_surviving_peer(workload) {
                self.progress.note(&format!(
                    "warning: {} is the last working peer of its organization, whose transactions \
                     fail while it is stopped",
                    workload.key
                ));
            }
            self.progress.note(&format!("stopping {}", workload.key));
            draft.stops.record_stopped(workload);
        }
        let volumes = self
            .stop_and_copy(workloads, &mut draft.copies, &draft.pool)
            .await?;

        draft.index.volumes.extend(volumes);
        for workload in workloads {
            draft.stops.record_saved(workload);
        }
        // The index's channel state must match the most recently saved ledger, and brokers have no
        // ledger.
        if !workloads.iter().any(|workload| workload.is_broker()) {
            let observed_before_stop = draft.stops.baseline();
            draft.index.raft_consenters =
                plan::raft_consenters_by_channel(&self.live.desired, observed_before_stop);
            draft
                .index
                .record_observation(self.live.scope(), observed_before_stop);
        }
        Ok(())
    }
}
