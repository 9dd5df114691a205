//! The mark: the annotation of a node's volume claim that says which network its ledgers belong to.
//! It is in no manifest, so kubectl never overwrites it, and it exists exactly as long as the
//! volume.

use super::{Desired, DesiredNode};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The annotation of a volume claim that identifies the network of its ledgers. Channels and CAs
/// come and go, so a volume collects all that it has seen, and one of each is enough for a match.
/// `templates/job/_volumes.jq` has the same rules.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeMark {
    /// The fingerprints of the network's genesis blocks, present and former.
    #[serde(rename = "blocks")]
    pub genesis_fingerprints: BTreeSet<String>,
    /// The key fingerprints of the CAs of the node's org, present and retired. Companies share
    /// genesis blocks, but not CAs.
    #[serde(rename = "authorities")]
    pub ca_fingerprints: BTreeSet<String>,
    /// The fingerprint of each channel's genesis block, by channel name. It is written before any
    /// node joins, so that no two nodes get different blocks.
    pub channels: BTreeMap<String, String>,
}

impl VolumeMark {
    /// Whether two marks belong to the same network: they share a genesis block and a CA.
    pub fn matches(&self, other: &Self) -> bool {
        !self
            .genesis_fingerprints
            .is_disjoint(&other.genesis_fingerprints)
            && !self.ca_fingerprints.is_disjoint(&other.ca_fingerprints)
    }

    /// Adds the genesis blocks, CAs and channels of an `earlier` mark to this one.
    pub fn merged_with(mut self, earlier: Option<&Self>) -> Self {
        if let Some(earlier) = earlier.cloned() {
            self.genesis_fingerprints
                .extend(earlier.genesis_fingerprints);
            self.ca_fingerprints.extend(earlier.ca_fingerprints);
            self.channels.extend(earlier.channels);
        }
        self
    }
}

impl Desired {
    /// The mark for the volume of a node, still without channels. `None` if the project has no
    /// genesis block, or the node's org is unknown.
    pub fn volume_mark(&self, node: &DesiredNode) -> Option<VolumeMark> {
        if self.genesis_fingerprints.is_empty() {
            return None;
        }
        let org = self.orgs.iter().find(|org| org.name == node.org)?;
        Some(VolumeMark {
            channels: BTreeMap::new(),
            genesis_fingerprints: self.genesis_fingerprints.clone(),
            ca_fingerprints: org
                .ca_fingerprints
                .iter()
                .chain(org.retired_cas.keys())
                .cloned()
                .collect(),
        })
    }
}
