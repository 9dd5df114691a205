//! Copies the volumes of a backup's nodes: while they run, and once more while they are stopped.

use super::pool::Pool;
use super::retries::Retries;
use super::shell::{NodeState, SHELL_SCRIPT, Shell};
use super::volume::VolumeCopy;
use super::{Error, VolumeRun, helper_script};
use crate::plan::{SavedVolume, VolumeContent};
use fabkube_desired::{DesiredWorkload, NamespacedName};
use fabkube_kubernetes::{Script, StatefulSet};
use futures_util::{StreamExt, stream};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// How many nodes hash their volumes at once. They may share a machine or a file server.
const CONCURRENT_NODES: usize = 4;

/// A pass that has to read less than this many bytes takes about a second, so another one would not
/// shorten the time for which the node is stopped.
const SMALL_PASS_BYTES: u64 = 128 << 20;

/// How long after a pass a node has written too little to be worth another one.
const RECENT_COPY_AGE: Duration = Duration::from_secs(15);

/// The copies that have begun, by StatefulSet.
#[derive(Default)]
pub(super) struct Copies<'a>(BTreeMap<&'a NamespacedName, NodeCopy<'a>>);

impl<'a> Copies<'a> {
    /// The copy of a StatefulSet, which begins now if there is none.
    pub(super) fn get_or_create(&mut self, workload: &'a DesiredWorkload) -> &mut NodeCopy<'a> {
        self.0.entry(&workload.key).or_insert_with(|| NodeCopy {
            workload,
            volumes: BTreeMap::new(),
            last_pass_bytes: u64::MAX,
            caught_up_at: None,
        })
    }

    /// The copies of these StatefulSets, in the order of their keys. Missing ones begin now.
    fn get_or_create_all(&mut self, workloads: &[&'a DesiredWorkload]) -> Vec<&mut NodeCopy<'a>> {
        for workload in workloads {
            self.get_or_create(workload);
        }
        let is_selected =
            |key: &NamespacedName| workloads.iter().any(|workload| workload.key == *key);
        self.0
            .values_mut()
            .filter(|copy| is_selected(&copy.workload.key))
            .collect()
    }
}

/// The copy of all volumes of one StatefulSet.
pub(super) struct NodeCopy<'a> {
    workload: &'a DesiredWorkload,
    /// The copy of each volume, by its claim.
    volumes: BTreeMap<NamespacedName, VolumeCopy>,
    /// How many bytes the last pass had to read.
    last_pass_bytes: u64,
    /// When further passes last stopped being useful.
    caught_up_at: Option<Instant>,
}

impl NodeCopy<'_> {
    fn volume_copy(&mut self, claim: NamespacedName) -> &mut VolumeCopy {
        self.volumes
            .entry(claim)
            .or_insert_with_key(|claim| VolumeCopy::new(claim.clone()))
    }

    /// Whether the copy has just caught up with its node.
    pub(super) fn has_recently_caught_up(&self) -> bool {
        self.caught_up_at
            .is_some_and(|time| time.elapsed() < RECENT_COPY_AGE)
    }
}

impl<'a> VolumeRun<'a> {
    /// Copies running StatefulSets, several at a time. A pod that cannot be read is skipped for now:
    /// by the time of its stop, it may work again, or be known to be dead.
    pub(super) async fn copy_concurrently(
        &self,
        workloads: &[&'a DesiredWorkload],
        copies: &mut Copies<'a>,
        pool: &Pool<'_>,
    ) -> Result<(), Error> {
        let tasks = copies
            .get_or_create_all(workloads)
            .into_iter()
            .map(|copy| self.copy_while_running(copy, pool));

        let mut results = stream::iter(tasks).buffer_unordered(CONCURRENT_NODES);
        while let Some(result) = results.next().await {
            // Ignore cluster errors: an unfinished copy is retried before its node is stopped.
            match result {
                Ok(()) | Err(Error::Cluster(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Makes the copy of a running StatefulSet current. Its node writes meanwhile, so this makes
    /// more passes, as long as each has at most half as much to read as the one before.
    pub(super) async fn copy_while_running(
        &self,
        node_copy: &mut NodeCopy<'a>,
        pool: &Pool<'_>,
    ) -> Result<(), Error> {
        let workload = node_copy.workload;
        while !node_copy.has_recently_caught_up() {
            let stateful_set = self.live.cluster.stateful_set(&workload.key).await?;
            let mut pass_bytes = 0_u64;
            for ordinal in 0..workload.stateful_replicas {
                for volume in stateful_set.data_volumes() {
                    let copy = node_copy.volume_copy(stateful_set.claim(volume, ordinal));
                    let bytes_read = self
                        .copy_running_volume(&stateful_set, volume, ordinal, copy, pool)
                        .await?;
                    pass_bytes = pass_bytes.saturating_add(bytes_read);
                }
            }

            let has_stopped_shrinking = pass_bytes > node_copy.last_pass_bytes / 2;
            if pass_bytes < SMALL_PASS_BYTES || has_stopped_shrinking {
                node_copy.caught_up_at = Some(Instant::now());
            }
            node_copy.last_pass_bytes = pass_bytes;
        }
        Ok(())
    }

    /// Stops StatefulSets together, and completes their copies. The caller must start them again.
    pub(super) async fn stop_and_copy(
        &self,
        workloads: &[&'a DesiredWorkload],
        copies: &mut Copies<'a>,
        pool: &Pool<'_>,
    ) -> Result<Vec<SavedVolume>, Error> {
        let stateful_sets = self.stop_workloads(workloads).await?;
        let mut saved_volumes = Vec::new();
        for (workload, stateful_set) in workloads.iter().zip(stateful_sets) {
            for ordinal in 0..workload.stateful_replicas {
                for volume in stateful_set.data_volumes() {
                    let copy = copies
                        .get_or_create(workload)
                        .volume_copy(stateful_set.claim(volume, ordinal));
                    let content = self
                        .copy_stopped_volume(&stateful_set, volume, ordinal, copy, pool)
                        .await?;
                    saved_volumes.push(SavedVolume {
                        owner: workload.backup_owner(ordinal),
                        name: volume.to_owned(),
                        content,
                    });
                }
            }
            self.check_still_stopped(&stateful_set).await?;
        }
        Ok(saved_volumes)
    }

    /// Makes one pass over a volume of a running pod, and returns how many bytes it had to read. It
    /// runs in the pod's own container, because a helper might get another machine, which cannot
    /// mount the volume.
    async fn copy_running_volume(
        &self,
        stateful_set: &StatefulSet,
        volume: &str,
        ordinal: usize,
        volume_copy: &mut VolumeCopy,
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
                volume_copy
                    .copy_changed_files(&mut shell, NodeState::Running, pool, self.progress)
                    .await
            };
            let error = match attempt.await {
                Ok(bytes_read) => return Ok(bytes_read),
                Err(error) => error,
            };
            retries
                .wait_or_give_up(error, volume_copy.bytes_transferred(), self.progress)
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
            let attempt = async |pod: &NamespacedName| {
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
            retries
                .wait_or_give_up(error, copy.bytes_transferred(), self.progress)
                .await?;
        }
    }
}
