//! The annotation by which a node's volume claim says whose ledgers it has. It is in no manifest,
//! so kubectl never overwrites it, and it exists exactly as long as the volume.

use super::{Desired, DesiredNode};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Identifies a network. Channels and CAs come and go, so a volume collects all that it has seen,
/// and one of each is enough for a match. `templates/job/_volumes.jq` has the same rules.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// See [`Desired::first_blocks`].
    pub blocks: BTreeSet<String>,
    /// Fingerprints of the CAs of the node's org. Companies share blocks, but not these.
    pub authorities: BTreeSet<String>,
}

impl Mark {
    /// Whether both are of the same network.
    pub fn matches(&self, other: &Self) -> bool {
        !self.blocks.is_disjoint(&other.blocks) && !self.authorities.is_disjoint(&other.authorities)
    }

    /// The same, with everything that an `earlier` one has.
    pub fn after(mut self, earlier: Option<&Self>) -> Self {
        if let Some(earlier) = earlier.cloned() {
            self.blocks.extend(earlier.blocks);
            self.authorities.extend(earlier.authorities);
        }
        self
    }
}

impl Desired {
    /// The mark for the volume of a node. `None` if the project has no first block.
    pub fn mark(&self, node: &DesiredNode) -> Option<Mark> {
        let org = self.orgs.iter().find(|org| org.name == node.org)?;
        let authorities = org.authorities.iter().chain(org.retired_cas.keys());
        (!self.first_blocks.is_empty()).then(|| Mark {
            blocks: self.first_blocks.clone(),
            authorities: authorities.cloned().collect(),
        })
    }
}
