//! Secrets that another controller owns.

use super::{ObjectState, Observed};
use fabkube_pipeline::desired::NamespacedName;
use std::collections::BTreeSet;

/// The object from which a controller creates a Secret, such as an ExternalSecret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Controller {
    pub kind: String,
    pub name: String,
}

/// A Secret that another controller owns, and whose data differs from the files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StaleSecret {
    pub controller: Controller,
    /// The workloads whose manifests read the Secret.
    pub readers: BTreeSet<NamespacedName>,
}

impl Observed {
    /// The stale Secrets that this run has seen, whoever applies the manifests.
    pub fn stale_secrets(&self) -> impl Iterator<Item = (&NamespacedName, &StaleSecret)> {
        self.inventory
            .objects
            .iter()
            .filter_map(|(object, state)| match state {
                ObjectState::Stale(stale) => Some((&object.key, stale)),
                _ => None,
            })
            .chain(&self.stale_node_secrets)
    }
}
