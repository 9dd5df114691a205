//! Secrets that differ from the files, and that fabkube does not write.

use super::{ObjectState, Observed};
use fabkube_desired::NamespacedName;
use std::collections::BTreeSet;
use std::fmt;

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

/// Why a node must not restart with one of its Secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretFault {
    /// The files with these keys are missing, or have another content.
    OutdatedFiles(Vec<String>),
    Unreadable,
}

/// Displays the fault as the rest of a sentence about the Secret.
impl fmt::Display for SecretFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OutdatedFiles(keys) => write!(f, "lacks the current `{}`", keys.join("`, `")),
            Self::Unreadable => f.write_str("cannot be read"),
        }
    }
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
