//! Jobs, other runs of fabkube, and whatever else only the status reads.

use crate::reconcile::history;
use fabkube_generate::crypto::Certificate;
use fabkube_generate::desired::Key;
use fabkube_model::advice::Advice;
use std::collections::{BTreeMap, BTreeSet};

/// What else happens in the network's namespaces. Only the status needs it.
#[derive(Clone, Debug, Default)]
pub struct ClusterActivity {
    /// The entries of [`super::Workload::mounts`] that are known not to exist.
    pub missing: BTreeSet<(&'static str, Key)>,
    /// The run that holds the Lease, by namespace.
    pub holders: BTreeMap<String, String>,
    /// What the operator has last written into the history, by namespace.
    pub operators: BTreeMap<String, history::HistoryEntry>,
    /// The pods with the network's labels, each with the name of its workload.
    pub pods: BTreeMap<Key, Option<String>>,
    /// By namespace.
    pub jobs: BTreeMap<String, ObservedJob>,
    /// Why the records or the volume claims of a namespace cannot be read, and the remedy.
    pub unread: BTreeMap<String, (String, Advice)>,
    /// If a record has revocations: those in the network's Secrets, by namespace and common name.
    pub certificates: BTreeMap<Key, Vec<Certificate>>,
}

/// The Job of the manifests that were applied last.
#[derive(Clone, Debug)]
pub struct ObservedJob {
    pub name: String,
    pub state: JobState,
}

/// How far a Job has got.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JobState {
    /// With the newest line of its log, which may say what it waits for.
    Running(Option<String>),
    Complete,
    /// Its pod has not started, for this reason.
    Stuck(String),
    /// Its own container has ended, but the container with this name still runs.
    Held(String),
    /// With its last line, or else the reason that Kubernetes gives.
    Failed(String),
    /// The user may not list Jobs.
    Hidden,
}
