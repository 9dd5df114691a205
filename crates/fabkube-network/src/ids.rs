//! The IDs by which parts of the model refer to orgs and nodes.

use serde::Serialize;

/// The ID of an org. Only the model creates it, so its org always exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct OrgId(usize);

impl OrgId {
    pub fn new(index: usize) -> Self {
        Self(index)
    }

    /// Its index in [`crate::Network::orgs`]. Key material has the same order.
    pub fn index(self) -> usize {
        self.0
    }
}

/// The ID of a node. Only the model creates it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct NodeId {
    org: OrgId,
    index: usize,
}

impl NodeId {
    pub fn new(org: OrgId, index: usize) -> Self {
        Self { org, index }
    }

    pub fn org(self) -> OrgId {
        self.org
    }

    /// Its index among the nodes of its org. Key material has the same order.
    pub fn index(self) -> usize {
        self.index
    }
}
