//! Jobs, other runs of fabkube, and whatever else only the status reads.

use super::QueryResult;
use crate::history;
use fabkube_crypto::Certificate;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::advice::Advice;
use std::collections::{BTreeMap, BTreeSet};
use time::OffsetDateTime;

/// What else happens in the network's namespaces. Only the status needs it.
#[derive(Clone, Debug, Default)]
pub struct ClusterActivity {
    /// The Services that the files have, but that are known not to exist.
    pub missing_services: BTreeSet<NamespacedName>,
    /// A description of the run that holds the Lease, by namespace.
    pub lease_holders: BTreeMap<String, String>,
    /// What the operator has last written into the history, by namespace.
    pub last_operator_runs: BTreeMap<String, history::HistoryEntry>,
    /// The pods with the network's labels, each with the name of its workload, or `None` if it
    /// belongs to no workload.
    pub workload_by_pod: BTreeMap<NamespacedName, Option<String>>,
    /// The Job of the manifests that were applied last, by namespace.
    pub jobs: BTreeMap<String, ObservedJob>,
    /// The state of the scheduled backups; `None` if the files have no schedule.
    pub backups: Option<ScheduledBackups>,
    /// Why the records or the volume claims cannot be read, and the remedy, by namespace.
    pub unreadable_namespaces: BTreeMap<String, (String, Advice)>,
    /// The certificates in the network's Secrets, by namespace and common name. They are read only
    /// if a record has revocations.
    pub certificates: BTreeMap<NamespacedName, Vec<Certificate>>,
    /// The committed chaincodes of shared channels that have too few endorsers, by channel and
    /// chaincode. Each has the MSP IDs of the other companies of which our peers know no peer,
    /// or an error if none of our peers has answered.
    pub absent_endorsers: BTreeMap<(String, String), QueryResult<BTreeSet<String>>>,
}

/// What the cluster shows of the CronJob for backups.
#[derive(Clone, Debug)]
pub enum ScheduledBackups {
    /// The user may not read the CronJob or its Jobs.
    Forbidden,
    Missing,
    Deployed(ObservedCronJob),
}

/// A CronJob, and its runs since its last success.
#[derive(Clone, Debug)]
pub struct ObservedCronJob {
    pub schedule: String,
    pub is_suspended: bool,
    /// When a Job has last succeeded, or else when the CronJob was created.
    pub no_success_since: OffsetDateTime,
    /// When the newest Job was created; `None` if no Job exists.
    pub last_run: Option<OffsetDateTime>,
    /// The Jobs that have failed since the last success, and all unfinished ones, the newest first.
    pub unresolved_jobs: Vec<ObservedJob>,
}

/// A Job of the manifests, or of a CronJob.
#[derive(Clone, Debug)]
pub struct ObservedJob {
    pub name: String,
    pub state: JobState,
}

/// How far a Job has got.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JobState {
    /// The Job is running. Holds the newest line of its log, which may say what it waits for.
    Running(Option<String>),
    Complete,
    /// The Job's pod has not started, for this reason.
    Stuck(String),
    /// The Job's own container has ended, but the sidecar with this name still runs.
    HeldBySidecar(String),
    /// The Job has failed. Holds the line of its log that says why, or else the reason that
    /// Kubernetes gives.
    Failed(String),
    /// The user may not list Jobs.
    Forbidden,
}
