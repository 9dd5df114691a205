//! Makes a backup. Each volume is copied while its node runs, and the node stops only for the rest.
//! One node stops at a time, and all of them run again afterwards, also after a failure.

use super::pool::Pool;
use super::retries::Retries;
use super::shell::{NodeState, SHELL_SCRIPT, Shell};
use super::volume::VolumeCopy;
use super::{Error, VolumeRun, helper_script};
use crate::cluster::{Script, StatefulSet};
use crate::reconcile::backup::{self, BackupIndex, SavedVolume, VolumeContent};
use crate::reconcile::{Observed, PlanInput};
use fabkube_generate::desired::{DesiredWorkload, Key};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::{advice, command};
use std::collections::BTreeMap;
use time::OffsetDateTime;

/// A pass that has to read less than this many bytes takes about a second, so another one would not
/// shorten the time for which the node is stopped.
const SMALL_PASS_BYTES: u64 = 128 << 20;

/// The copies of volumes that have begun, by claim.
#[derive(Default)]
struct Copies(BTreeMap<Key, VolumeCopy>);

impl Copies {
    fn for_claim(&mut self, claim: Key) -> &mut VolumeCopy {
        self.0
            .entry(claim)
            .or_insert_with_key(|claim| VolumeCopy::new(claim.name.clone()))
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
    /// a failure. Fails if the name is taken, or if `stop` completes first.
    pub(crate) async fn create(
        &self,
        input: &PlanInput,
        name: &str,
        stop: impl Future,
    ) -> Result<SavedBackup, Error> {
        backup::check_orderers(self.live.scope())?;
        let result = self
            .run_until(stop, self.with_leases(Box::pin(self.save(input, name))))
            .await;

        if let Err(error) = &result {
            self.restart_after_failure().await;
            self.report_what_was_saved(name, error).await;
        }
        result
    }

    async fn report_what_was_saved(&self, name: &str, error: &Error) {
        // The index may have been written, even if the answer was lost.
        match self.store.find_index(name).await {
            Ok(None) => {
                let has_files = self
                    .store
                    .list_files(name)
                    .await
                    .is_ok_and(|files| !files.is_empty());
                if has_files {
                    self.progress.advise(&advice!(
                        "note: the next backup reuses what this one has copied; {} frees it",
                        command::on_cluster(format!(
                            "backup delete {}",
                            command::shell_quoted(name)
                        ))
                    ));
                }
            }
            Ok(Some(_)) if matches!(error, Error::Interrupted) => {
                self.progress
                    .note(&format!("the backup `{name}` is complete"));
            }
            _ => {}
        }
    }

    async fn save(&self, input: &PlanInput, name: &str) -> Result<SavedBackup, Error> {
        let cluster = &self.live.cluster;
        let desired = &self.live.desired;
        let scope = self.live.scope();
        self.live.check_no_restore().await?;

        // A killed run may have left a StatefulSet stopped.
        for workload in scope.stateful_sets() {
            if cluster.stateful_set(&workload.key).await?.replicas() == 0 {
                cluster.scale(&workload.key, workload.stateful_pods).await?;
            }
        }

        // S3 answers 403 for a missing file if the user may not list the bucket.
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
        index.save_digests(&input.desired, &inventory.digests);
        let no_baseline = Observed::default();
        let mut observed = self.wait_until_safe_to_stop(&no_baseline).await?;

        let pool = &self.begin_backup(name).await?;
        for workload in backup::workloads_backed_up_first(scope) {
            observed = self
                .back_up_volumes(&[workload], pool, &observed, &mut index)
                .await?;
            observed = self.wait_until_safe_to_stop(&observed).await?;
        }

        let target_heights = backup::channel_heights(&observed);
        let (orderer, _) = self
            .observe_until(|observed| backup::orderer_to_back_up(scope, observed, &target_heights))
            .await?;
        let observed = self
            .back_up_volumes(orderer.as_slice(), pool, &observed, &mut index)
            .await?;
        index.log_users = backup::raft_consenters_by_channel(desired, &observed);
        index.record_observation(scope, &observed);

        let brokers = backup::workloads_backed_up_last(scope);
        if !brokers.is_empty() {
            self.back_up_volumes(&brokers, pool, &observed, &mut index)
                .await?;
        }
        pool.commit(&mut index).await?;

        self.free_parts().await;
        if let Err(error) = self.wait_until_safe_to_stop(&observed).await {
            self.progress
                .note(&format!("the backup is complete, but {error}"));
        }
        let bytes_written = pool.bytes_written();
        Ok(SavedBackup {
            index,
            bytes_written,
        })
    }

    /// Waits until the next pod may stop: all are ready, and have caught up with `before`. Returns
    /// the observation that shows this.
    async fn wait_until_safe_to_stop(&self, before: &Observed) -> Result<Observed, Error> {
        let ((), observed) = self
            .observe_until(|observed| {
                match backup::reason_not_to_stop(self.live.scope(), observed, before) {
                    Some(reason) => Err(reason),
                    None => Ok(()),
                }
            })
            .await?;
        Ok(observed)
    }

    /// Saves the volumes of StatefulSets that stop together, and adds them to `index`. They stop
    /// only when all nodes have caught up with `baseline`. Returns the observation from just before
    /// they stopped.
    async fn back_up_volumes(
        &self,
        workloads: &[&'a DesiredWorkload],
        pool: &Pool<'_>,
        baseline: &Observed,
        index: &mut BackupIndex,
    ) -> Result<Observed, Error> {
        let mut copies = self.copy_while_running(workloads, pool).await?;
        // The copy can take hours, in which another node may have failed.
        let observed = self.wait_until_safe_to_stop(baseline).await?;

        for workload in workloads {
            self.progress.note(&format!("stopping {}", workload.key));
        }
        let stateful_sets = self.stop_workloads(workloads).await?;
        for (workload, stateful_set) in workloads.iter().zip(stateful_sets) {
            for ordinal in 0..workload.stateful_pods {
                for volume in stateful_set.data_volumes() {
                    let copy = copies.for_claim(stateful_set.claim(volume, ordinal));
                    let content = self
                        .copy_stopped_volume(&stateful_set, volume, ordinal, copy, pool)
                        .await?;
                    index.volumes.push(SavedVolume {
                        owner: workload.backup_owner(ordinal),
                        name: volume.to_owned(),
                        content,
                    });
                }
            }
            self.check_still_stopped(&stateful_set).await?;
        }
        self.start_stopped_workloads().await?;
        Ok(observed)
    }

    /// Copies the volumes of running StatefulSets. Their nodes write meanwhile, so this makes more
    /// passes, as long as each has at most half as much to read as the one before.
    async fn copy_while_running(
        &self,
        workloads: &[&DesiredWorkload],
        pool: &Pool<'_>,
    ) -> Result<Copies, Error> {
        let mut copies = Copies::default();
        let mut previous_pass_bytes = u64::MAX;
        loop {
            let mut pass_bytes = 0_u64;
            for workload in workloads {
                let stateful_set = self.live.cluster.stateful_set(&workload.key).await?;
                for ordinal in 0..workload.stateful_pods {
                    for volume in stateful_set.data_volumes() {
                        let copy = copies.for_claim(stateful_set.claim(volume, ordinal));
                        let bytes_read = self
                            .copy_running_volume(&stateful_set, volume, ordinal, copy, pool)
                            .await?;
                        pass_bytes = pass_bytes.saturating_add(bytes_read);
                    }
                }
            }

            let has_stopped_shrinking = pass_bytes > previous_pass_bytes / 2;
            if pass_bytes < SMALL_PASS_BYTES || has_stopped_shrinking {
                return Ok(copies);
            }
            previous_pass_bytes = pass_bytes;
        }
    }

    /// Makes one pass over a volume of a running pod, and returns how many bytes it had to read. It
    /// runs in the pod's own container, because a helper might get another machine, which cannot
    /// mount the volume.
    async fn copy_running_volume(
        &self,
        stateful_set: &StatefulSet,
        volume: &str,
        ordinal: usize,
        copy: &mut VolumeCopy,
        pool: &Pool<'_>,
    ) -> Result<u64, Error> {
        let Some(mount) = stateful_set.mount(volume) else {
            return Ok(0);
        };
        let script = Script {
            pod: &stateful_set.pod(ordinal),
            container: mount.container,
            text: SHELL_SCRIPT,
            arguments: &[mount.path],
        };

        let mut retries = Retries::default();
        loop {
            let attempt = async {
                let mut shell = Shell(self.live.cluster.exec_duplex(script).await?);
                copy.copy_changed_files(&mut shell, NodeState::Running, pool, self.progress)
                    .await
            };
            let error = match attempt.await {
                Ok(bytes_read) => return Ok(bytes_read),
                Err(error) => error,
            };
            let bytes_transferred = copy.bytes_read().saturating_add(pool.bytes_written());
            retries
                .wait_or_give_up(error, bytes_transferred, self.progress)
                .await?;
        }
    }

    /// Makes the last pass over a volume of a stopped pod, in a helper pod, and returns what the
    /// index needs to find its files. Fails if somebody starts the pod meanwhile.
    async fn copy_stopped_volume(
        &self,
        stateful_set: &StatefulSet,
        volume: &str,
        ordinal: usize,
        copy: &mut VolumeCopy,
        pool: &Pool<'_>,
    ) -> Result<VolumeContent, Error> {
        let mut retries = Retries::default();
        loop {
            let attempt = async |pod: &Key| {
                let script = helper_script(pod, SHELL_SCRIPT, &["/volume"]);
                let mut shell = Shell(self.live.cluster.exec_duplex(script).await?);
                copy.finish(&mut shell, pool, self.progress).await
            };
            let error = match self
                .with_helper_pod(stateful_set, volume, ordinal, attempt)
                .await
            {
                Ok(content) => return Ok(content),
                Err(error) => error,
            };

            // If somebody has started the pod, that is the cause of the error, so report it
            // instead.
            if let Err(cause @ Error::Failed(_)) = self.check_still_stopped(stateful_set).await {
                return Err(cause);
            }
            let bytes_transferred = copy.bytes_read().saturating_add(pool.bytes_written());
            retries
                .wait_or_give_up(error, bytes_transferred, self.progress)
                .await?;
        }
    }
}
