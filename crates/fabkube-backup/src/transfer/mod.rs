//! Works on the volumes of nodes: copies them to a store and back, and repairs them.
//! [`crate::plan`] and `fabkube_reconcile::damage` decide which, and
//! docs/internals/backup-format.md describes the files in a store.
//!
//! `create` orders the steps of a backup, and `outage` continues them after a lost Lease. The data
//! goes from `copies` through `volume`, which reads with a `shell`, into the `pool` of
//! `parts`. A `restore` uses `verify` to `salvage` the intact volumes, sends the archives of
//! `unpack`, repeats revocations in each `fabric_ca`, and lets the peers `catch_up`. The `catalog`
//! has the indexes, `retention` expires backups of the same `origin`, and `store` and `claim` keep
//! the files.

mod catalog;
mod catch_up;
mod claim;
mod copies;
mod create;
mod credentials;
mod fabric_ca;
mod missing;
mod origin;
mod outage;
mod parts;
mod pool;
mod purges;
mod repair;
mod restore;
mod retention;
mod retries;
mod salvage;
mod shell;
mod store;
#[cfg(test)]
mod tests;
mod unpack;
mod verify;
mod volume;

pub use create::SavedBackup;
pub(crate) use fabric_ca::CaRevocations;
pub(crate) use missing::MissingStatefulSets;
pub(crate) use pool::pool_folder;
pub(crate) use repair::RepairOutcome;
pub(crate) use restore::Restoration;
pub(crate) use retention::unfreed_parts_warning;
pub(crate) use salvage::RestorableSubset;
pub use salvage::UnusableCopies;
pub use store::BackupStore;

use fabkube_deploy::CopyProgress;
use fabkube_deploy::controller::NetworkClient;
use fabkube_desired::{CouchDbLocation, DesiredWorkload, NamespacedName};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, Stop, advice, command};
use fabkube_kubernetes::{Backoff, Cluster, Script, StatefulSet, VOLUME_HELPER};
use fabkube_network::Paths;
use fabkube_reconcile::retry::RETRY_TIME_LIMIT;
use fabkube_reconcile::{Observed, other_network_problem};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::timeout;

/// The name of a backup's index in its folder.
const INDEX_FILE: &str = "index.json";

/// How long a helper pod lives without a command, so that a killed run does not hold a volume.
const HELPER_IDLE_LIMIT: Duration = Duration::from_secs(90);

/// How long a failed run tries to start its nodes.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(120);

/// Why a backup, a restore or a repair has failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A request to Kubernetes has failed.
    #[error(transparent)]
    Cluster(#[from] fabkube_kubernetes::Error),
    /// Reading the files, asking for consent or running the loop has failed.
    #[error(transparent)]
    Deploy(#[from] fabkube_deploy::Error),
    /// The store for backups cannot be opened, read or written, for this reason.
    #[error("cannot use the store for backups: {0}")]
    Store(String),
    /// A problem with the user's files, options or backup prevents the operation.
    #[error("{}", .0.message)]
    Refused(Box<Problem>),
    /// A pod, a volume or the restore of a part did not behave as expected; the text says how.
    #[error("{0}")]
    Failed(String),
    /// The nodes have not stopped or started in time.
    #[error("{0}")]
    TimedOut(String),
    /// The operation was told to stop, such as by Ctrl-C.
    #[error("interrupted")]
    Interrupted,
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Self {
        Self::Refused(problem.into())
    }
}

impl From<Stop> for Error {
    fn from(stop: Stop) -> Self {
        Self::Deploy(stop.into())
    }
}

/// An [`Error::Store`] with the text of `error`, shortened and without the queries of URLs.
fn store_error(error: impl std::fmt::Display) -> Error {
    // The query of a URL can contain a token.
    let text = error.to_string();
    let words: Vec<_> = text
        .split(' ')
        .map(|word| match word.split_once('?') {
            Some((without_query, _)) if word.contains("://") => without_query,
            _ => word,
        })
        .collect();
    Error::Store(format!("{:.600}", words.join(" ")))
}

fn delete_command(backup_name: &str) -> command::SuggestedCommand {
    command::on_cluster(format!(
        "backup delete {}",
        command::shell_quoted(backup_name)
    ))
}

/// A borrowed receiver for the progress of a backup, a restore or a repair.
pub(crate) type ProgressRef<'a> = &'a dyn CopyProgress;

/// One backup, restore or repair.
pub struct VolumeRun<'a> {
    live: &'a NetworkClient,
    store: &'a BackupStore,
    /// How long a pod can take to stop or start. Copies have no limit.
    timeout: Duration,
    progress: ProgressRef<'a>,
    /// The StatefulSets that this run has stopped, and not started again.
    stopped_workloads: RefCell<Vec<&'a DesiredWorkload>>,
}

/// Describes a shell script to run in a helper pod.
fn helper_script<'a>(
    pod: &'a NamespacedName,
    text: &'static str,
    arguments: &'a [&'a str],
) -> Script<'a> {
    Script {
        pod,
        container: VOLUME_HELPER,
        text,
        arguments,
    }
}

/// Reads a StatefulSet from the cluster. If it is not deployed, it fails with a problem that has
/// this `help`.
async fn require_stateful_set(
    cluster: &Cluster,
    key: &NamespacedName,
    help: Advice,
) -> Result<StatefulSet, Error> {
    match cluster.stateful_set(key).await {
        Err(fabkube_kubernetes::Error::NotFound(_)) => {
            let message = format!(
                "`{key}` is not deployed in the namespace `{}`",
                key.namespace
            );
            Err(Problem::new(Code::UnusableBackup, message)
                .help(help)
                .into())
        }
        result => Ok(result?),
    }
}

impl<'a> VolumeRun<'a> {
    /// Prepares a backup, a restore or a repair, without starting it. `timeout` limits each wait
    /// for a pod or a Lease.
    pub fn new(
        live: &'a NetworkClient,
        store: &'a BackupStore,
        timeout: Duration,
        progress: ProgressRef<'a>,
    ) -> Self {
        Self {
            live,
            store,
            timeout,
            progress,
            stopped_workloads: RefCell::default(),
        }
    }

    /// Runs `work` while holding the Leases. Fails if the cluster has another network, or lacks one
    /// of this network's StatefulSets.
    async fn with_leases<T>(
        &self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let no_missing_workloads = BTreeSet::new();
        self.with_leases_allowing_missing(&no_missing_workloads, work)
            .await
    }

    /// Runs `work` like [`Self::with_leases`], but accepts that `missing_workloads` are not
    /// deployed.
    async fn with_leases_allowing_missing<T>(
        &self,
        missing_workloads: &BTreeSet<&NamespacedName>,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let live = self.live;
        let namespaces = live.scope().managed_namespaces();
        let claims = self
            .check_deployed_and_list_claims(missing_workloads)
            .await?;

        let on_wait = |holder: &str| self.report_lease_holder(holder);
        let clean_up_then_work = async {
            live.cluster
                .delete_helper_pods(&live.desired.name, &claims, self.timeout)
                .await?;
            work.await
        };
        live.cluster
            .with_leases(&namespaces, self.timeout, on_wait, clean_up_then_work)
            .await?
    }

    fn report_lease_holder(&self, holder: &str) {
        self.progress
            .note(&format!("waiting for another run of fabkube ({holder})"));
    }

    /// Runs `work`. If `stop_signal` completes first, it releases the Leases and fails with
    /// [`Error::Interrupted`].
    async fn run_until<T>(
        &self,
        stop_signal: impl Future,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        tokio::select! {
            result = work => return result,
            _ = stop_signal => {}
        }
        self.live
            .cluster
            .release_leases(&self.live.lease_namespaces())
            .await;
        Err(Error::Interrupted)
    }

    /// Returns the volume claims of all StatefulSets except `missing_workloads`. Fails if any
    /// other StatefulSet is not deployed, or if the cluster has another network.
    async fn check_deployed_and_list_claims(
        &self,
        missing_workloads: &BTreeSet<&NamespacedName>,
    ) -> Result<BTreeSet<NamespacedName>, Error> {
        let mut claims = BTreeSet::new();
        for workload in self.live.scope().stateful_sets() {
            if missing_workloads.contains(&workload.key) {
                continue;
            }
            let help = advice!("run {}", command::apply());
            let stateful_set =
                require_stateful_set(&self.live.cluster, &workload.key, help).await?;
            claims.extend(stateful_set.claim_keys(workload.stateful_replicas));
        }

        let observed = self.live.observe_without_nodes().await?;
        match other_network_problem(&self.live.desired, &observed) {
            Some(refusal) => Err(refusal.into()),
            None => Ok(claims),
        }
    }

    /// Scales StatefulSets to zero, and waits until their pods are gone. Returns the StatefulSets
    /// as they are after scaling, in the same order.
    async fn stop_workloads(
        &self,
        workloads: &[&'a DesiredWorkload],
    ) -> Result<Vec<StatefulSet>, Error> {
        let cluster = &self.live.cluster;
        // A backup can take hours, in which somebody may delete a claim.
        self.check_no_deleted_claims().await?;
        self.write_stop_markers(workloads).await?;

        let mut stateful_sets = Vec::new();
        for workload in workloads {
            self.stopped_workloads.borrow_mut().push(workload);
            cluster.scale(&workload.key, 0).await?;
            stateful_sets.push(cluster.stateful_set(&workload.key).await?);
        }
        for (workload, stateful_set) in workloads.iter().zip(&stateful_sets) {
            for ordinal in 0..workload.stateful_replicas {
                cluster
                    .wait_until_gone(&stateful_set.pod(ordinal), self.timeout)
                    .await?;
            }
        }
        Ok(stateful_sets)
    }

    /// Records the coming stops in the cluster, so that the next holder of the Lease starts these
    /// StatefulSets if this run dies.
    async fn write_stop_markers(&self, workloads: &[&DesiredWorkload]) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let mut revisions_by_namespace = BTreeMap::<_, BTreeMap<_, _>>::new();
        for workload in workloads {
            let stateful_set = cluster.stateful_set(&workload.key).await?;
            let mut stopped_revision = stateful_set.revision();
            if stateful_set.replicas() > 0 {
                // Scaling to zero will increase the generation.
                stopped_revision.generation += 1;
            }
            revisions_by_namespace
                .entry(&workload.key.namespace)
                .or_default()
                .insert(workload.key.name.as_str(), stopped_revision);
        }

        for (namespace, revisions) in &revisions_by_namespace {
            cluster
                .mark_stopped(&self.live.desired.name, namespace, revisions)
                .await?;
        }
        Ok(())
    }

    /// Fails if a stopped StatefulSet has been changed or started since `stateful_set` was read. A
    /// copy is worthless if its pod has run meanwhile.
    async fn check_still_stopped(&self, stateful_set: &StatefulSet) -> Result<(), Error> {
        let current = self.live.cluster.stateful_set(&stateful_set.key).await?;
        if current.revision() != stateful_set.revision() || current.replicas() > 0 {
            return Err(Error::Failed(format!(
                "somebody else has changed or started `{}` meanwhile; pause Argo CD or Flux, or \
                 let them ignore `spec.replicas`",
                stateful_set.key
            )));
        }
        Ok(())
    }

    /// Starts what [`Self::stop_workloads`] has stopped. One failure does not keep the others
    /// stopped.
    async fn start_stopped_workloads(&self) -> Result<(), Error> {
        // Copy the list, because the loop removes each workload that it has started.
        let workloads = self.stopped_workloads.borrow().clone();
        // One failure must not keep the other workloads stopped.
        let mut result = Ok(());
        for workload in workloads {
            let cluster = &self.live.cluster;
            match cluster
                .scale(&workload.key, workload.stateful_replicas)
                .await
            {
                Ok(()) => self
                    .stopped_workloads
                    .borrow_mut()
                    .retain(|stopped_workload| stopped_workload.key != workload.key),
                Err(error) => result = Err(error.into()),
            }
        }
        result
    }

    /// Starts the stopped nodes after a failure, or tells the user how to. It takes the Leases
    /// again, because they may have been lost, and a restore may have begun since.
    async fn restart_if_left_stopped(&self) {
        const MAX_LISTED_NODES: usize = 3;

        if self.stopped_workloads.borrow().is_empty() {
            return;
        }

        let retry_until_started = async {
            let backoff = Backoff::new(RECOVERY_TIMEOUT);
            while self
                .with_leases(Box::pin(self.start_unless_restoring()))
                .await
                .is_err()
            {
                backoff.wait_for_retry().await;
            }
        };
        let has_timed_out = timeout(RECOVERY_TIMEOUT, retry_until_started)
            .await
            .is_err();
        if has_timed_out {
            let nodes = list_at_most(
                MAX_LISTED_NODES,
                self.stopped_workloads
                    .borrow()
                    .iter()
                    .map(|workload| &workload.key.name),
            );
            self.progress.advise(&advice!(
                "cannot start {nodes} again: run {}",
                command::apply()
            ));
        }
    }

    /// Starts the stopped StatefulSets. Fails instead if a restore is unfinished.
    async fn start_unless_restoring(&self) -> Result<(), Error> {
        self.live.check_no_unfinished_restore().await?;
        self.start_stopped_workloads().await
    }

    /// Fails if a node would lose its data by stopping, because its claim is being deleted.
    async fn check_no_deleted_claims(&self) -> Result<(), Error> {
        let observed = self.live.observe_without_nodes().await?;
        let stateful_sets = self.live.scope().stateful_sets();
        let claims = observed.deleted_claims(stateful_sets.map(|workload| &workload.key));
        match claims.to_problem() {
            Some(refusal) => Err(refusal.into()),
            None => Ok(()),
        }
    }

    /// Fails if a claim is being deleted, or if the cluster would refuse the helper pods of these
    /// StatefulSets. Call it before any node stops. StatefulSets that do not exist yet are skipped.
    async fn check_before_stopping(
        &self,
        workloads: impl Iterator<Item = &DesiredWorkload>,
    ) -> Result<(), Error> {
        self.check_no_deleted_claims().await?;

        let cluster = &self.live.cluster;
        for DesiredWorkload { key, .. } in workloads {
            let stateful_set = match cluster.stateful_set(key).await {
                Err(fabkube_kubernetes::Error::NotFound(_)) => continue,
                answer => answer?,
            };
            if let Some(reason) = cluster.helper_pod_refusal(&stateful_set).await? {
                let message = format!(
                    "the cluster would refuse the helper pod for the volumes of `{key}`: {reason}"
                );
                let help = "helper pods get the labels, the image and the security context of their nodes: \
                            deploy what is missing, such as with `commonLabels`, or ask the cluster's \
                            administrator";
                return Err(Problem::new(Code::ObjectRejected, message)
                    .help(help)
                    .into());
            }
        }
        Ok(())
    }

    /// Runs `work` with a helper pod that has a volume of a stopped pod at `/volume`.
    async fn with_helper_pod<T>(
        &self,
        stateful_set: &StatefulSet,
        volume: &str,
        ordinal: usize,
        work: impl AsyncFnOnce(&NamespacedName) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let cluster = &self.live.cluster;
        let claim = stateful_set.claim(volume, ordinal);
        // Delete any helper pod of a failed attempt, which may still be writing to the volume.
        let claims = BTreeSet::from([claim.clone()]);
        cluster
            .delete_helper_pods(&self.live.desired.name, &claims, self.timeout)
            .await?;

        let helper_pod = cluster
            .start_helper_pod(
                stateful_set,
                volume,
                &claim.name,
                self.timeout,
                HELPER_IDLE_LIMIT,
            )
            .await?;
        let result = work(&helper_pod).await;
        cluster.delete_helper_pod(&helper_pod, self.timeout).await?;
        result
    }

    /// Runs a short script in a helper pod, and returns its output.
    async fn exec(
        &self,
        pod: &NamespacedName,
        text: &'static str,
        arguments: &[&str],
    ) -> Result<String, Error> {
        let script = helper_script(pod, text, arguments);
        Ok(self.live.cluster.exec(script).await?)
    }

    /// Runs a script that prints nothing in a helper pod. Unlike a short one, it can take minutes.
    async fn run_script(
        &self,
        pod: &NamespacedName,
        script_text: &'static str,
        arguments: &[&str],
    ) -> Result<(), Error> {
        let script = helper_script(pod, script_text, arguments);
        self.live
            .cluster
            .exec_reader(script)
            .await?
            .finish()
            .await?;
        Ok(())
    }

    /// Makes a peer empty its external CouchDB at its next start. `pod` has its volume `data`.
    async fn schedule_external_couchdb_reset(
        &self,
        peer: &NamespacedName,
        pod: &NamespacedName,
    ) -> Result<(), Error> {
        let node = self.live.desired.node(peer);
        if node.is_some_and(|node| node.couchdb == Some(CouchDbLocation::External)) {
            let paths = Paths::STANDARD;
            let rebuild_file_in_volume = paths.rebuild.trim_start_matches(paths.peer_data);
            self.exec(pod, r#"touch "/volume$1"; sync"#, &[rebuild_file_in_volume])
                .await?;
        }
        Ok(())
    }

    async fn observe_network(&self) -> Result<Observed, Error> {
        let no_desired_configs = BTreeMap::new();
        Ok(Box::pin(self.live.observe(&no_desired_configs)).await?)
    }

    /// Observes the network until `check` returns `Ok`, and returns that value with the
    /// observation. An `Err` of `check` is the reason to keep waiting, which a timeout reports.
    async fn observe_until_ok<T>(
        &self,
        check: impl Fn(&Observed) -> Result<T, String>,
    ) -> Result<(T, Observed), Error> {
        let backoff = Backoff::new(self.timeout);
        let mut is_wait_reported = false;
        loop {
            let observed = self.observe_network().await?;
            let reason_to_wait = match check(&observed) {
                Ok(value) => return Ok((value, observed)),
                Err(reason_to_wait) => reason_to_wait,
            };

            if !backoff.wait_for_retry().await {
                return Err(Error::TimedOut(format!(
                    "{reason_to_wait}, after {:?}",
                    self.timeout
                )));
            }
            if backoff.elapsed() > RETRY_TIME_LIMIT && !is_wait_reported {
                is_wait_reported = true;
                self.progress.note(&format!("waiting: {reason_to_wait}"));
            }
        }
    }
}
