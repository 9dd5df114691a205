//! Which private data peers have. Fabric has no call for that, so it comes from their volumes.

use fabkube_pipeline::desired::NamespacedName;
use fabric_proto::names::IMPLICIT_COLLECTION_PREFIX;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What a plan has asked about the private data of peers. It has no keys and no values.
#[derive(Clone, Debug, Default)]
pub struct ObservedPrivateData {
    /// The store of each peer that a plan has named in `Plan::unread_stores`, or why it cannot be
    /// read.
    pub stores: BTreeMap<NamespacedName, Result<PrivateStore, String>>,
    /// The channels whose blocks purge private data, by peer. Only running peers that get another
    /// state database are searched.
    pub purged_channels: BTreeMap<NamespacedName, Vec<String>>,
    /// The time of the observation by the cluster's clock, in seconds since 1970.
    pub time: i64,
}

/// A peer's private data, by channel name.
pub type PrivateStore = BTreeMap<String, PrivateLedger>;

/// A collection of a chaincode.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CollectionId {
    pub chaincode: String,
    pub name: String,
}

impl CollectionId {
    pub fn new(chaincode: &str, name: &str) -> Self {
        Self {
            chaincode: chaincode.to_owned(),
            name: name.to_owned(),
        }
    }

    /// The MSP ID of the only member, if this is the implicit collection of an organization.
    pub(crate) fn implicit_member(&self) -> Option<&str> {
        self.name.strip_prefix(IMPLICIT_COLLECTION_PREFIX)
    }
}

impl fmt::Display for CollectionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` of `{}`", self.name, self.chaincode)
    }
}

/// The place of a transaction in a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TransactionPlace {
    pub block: u64,
    pub index: u64,
}

/// A peer's private data in one channel.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrivateLedger {
    /// The number of blocks that the store has processed.
    pub height: u64,
    /// The number of blocks that the peer has skipped with a snapshot; 0 if it has none.
    pub snapshot_height: u64,
    /// The transactions whose private data the peer has.
    pub held: BTreeMap<CollectionId, BTreeSet<TransactionPlace>>,
    /// The transactions whose private data the peer lists as missing, as a member or not.
    pub missing: BTreeMap<CollectionId, BTreeSet<TransactionPlace>>,
}

impl PrivateLedger {
    /// Whether the peer has what it needs of a transaction. Of those before its snapshot, it needs
    /// only the ones that it lists as missing, because the others were overwritten.
    pub(crate) fn has(&self, collection: &CollectionId, place: TransactionPlace) -> bool {
        let is_in = |lists: &BTreeMap<CollectionId, BTreeSet<_>>| {
            lists
                .get(collection)
                .is_some_and(|places| places.contains(&place))
        };
        is_in(&self.held) || (place.block < self.snapshot_height && !is_in(&self.missing))
    }
}
