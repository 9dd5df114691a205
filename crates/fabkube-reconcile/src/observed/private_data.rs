//! Which private data peers have. Fabric has no call for that, so it comes from their volumes.

use fabkube_desired::NamespacedName;
use fabric_proto::names::IMPLICIT_COLLECTION_PREFIX;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What a plan has asked about the private data of peers. It has no keys and no values.
#[derive(Clone, Debug, Default)]
pub struct ObservedPrivateData {
    /// The store of each peer that a plan has named in `Plan::unread_stores`, or why it cannot be
    /// read.
    pub stores: BTreeMap<NamespacedName, Result<PrivateStore, StoreError>>,
    /// The channels in which a purge of private data forbids a rebuild, by peer. Only running peers
    /// that get another state database are searched.
    pub purged_channels: BTreeMap<NamespacedName, Vec<String>>,
    /// The time of the observation by the cluster's clock, in seconds since 1970.
    pub time: i64,
}

impl ObservedPrivateData {
    /// A peer's private data in a channel; `None` if it has not joined.
    pub(crate) fn ledger(
        &self,
        peer: &NamespacedName,
        channel: &str,
    ) -> Result<Option<&PrivateLedger>, StoreError> {
        let reason = match self.stores.get(peer).map(Result::as_ref).transpose() {
            Err(error) => return Err(error.clone()),
            Ok(None) => "it was not asked",
            Ok(Some(store)) => match store.get(channel) {
                Some(ledger) if ledger.height == 0 => "its store has no entries for the channel",
                ledger => return Ok(ledger),
            },
        };
        Err(StoreError::Unreadable(reason.to_owned()))
    }
}

/// A peer's private data in each channel that it has joined, by channel name.
pub type PrivateStore = BTreeMap<String, PrivateLedger>;

/// Why a peer's private data is unknown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoreError {
    /// The peer has replaced its files faster than they arrived. A later attempt can succeed.
    KeepsChanging,
    /// The store cannot be read, for this reason.
    Unreadable(String),
}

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

/// What a transaction has written to a collection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Writes {
    /// Values or deletions, and perhaps the endorsement policies of the same keys.
    Values,
    /// Values or deletions, and the endorsement policies of other keys.
    ValuesAndOtherPolicies,
    /// Only endorsement policies, or values that were purged. Peers never fetch the former later
    /// (fabric `kvledger/hashcheck_pvtdata.go`).
    NoValues,
}

/// A peer's private data in one channel.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrivateLedger {
    /// The number of blocks that the store has processed; 0 if it has no entries for the channel.
    pub height: u64,
    /// The number of blocks that the peer has skipped with a snapshot; 0 if it has none.
    pub snapshot_height: u64,
    /// The transactions whose private data the peer has.
    pub held: BTreeMap<CollectionId, BTreeMap<TransactionPlace, Writes>>,
    /// The transactions whose private data the peer lists as missing, as a member or not.
    pub missing: BTreeMap<CollectionId, BTreeSet<TransactionPlace>>,
    /// The collections in which a key was purged, whether the peer is a member or not.
    pub purged: BTreeSet<CollectionId>,
}

impl PrivateLedger {
    /// What a transaction has written; `None` if the peer lacks its private data.
    pub(crate) fn writes(&self, id: &CollectionId, place: TransactionPlace) -> Option<Writes> {
        self.held.get(id)?.get(&place).copied()
    }

    /// Whether the peer knows of purges, but stores nothing of their collections. A rebuild checks
    /// only the private data that a peer stores (fabric `validation/batch_preparer.go`).
    pub fn has_only_foreign_purges(&self) -> bool {
        !self.purged.is_empty() && !self.stores_purged_collection()
    }

    /// Whether the peer stores data of a collection in which a key was purged.
    pub(crate) fn stores_purged_collection(&self) -> bool {
        self.purged.iter().any(|id| self.held.contains_key(id))
    }
}
