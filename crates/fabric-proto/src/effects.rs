//! What a chaincode has read and written: the read-write sets of a transaction.

use crate::Result;
use crate::ledger::{
    HashedRwSet, KvMetadataEntry, KvRead, KvRwSet, RangeQueryInfo, TxReadWriteSet, Version,
};
use crate::lenient::decode;
use crate::policies::SignaturePolicyEnvelope;
use prost::Message;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The length in bytes above which names of chaincodes and collections are abbreviated, because
/// each key repeats them.
const MAX_NAME_LENGTH: usize = 128;

/// The [`StateKey::collection`] of public data.
const NO_COLLECTION: &str = "";

/// The place of a transaction in a ledger. It is also the version of the keys that it has written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
pub struct Height {
    /// The number of the transaction's block.
    pub block: u64,
    /// The transaction's position in the block, from 0.
    pub index: u64,
}

/// A key in the state of a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct StateKey {
    pub chaincode: String,
    /// The name of the private data collection; empty for public data.
    pub collection: String,
    /// The key itself for public data, or its SHA-256 in a collection.
    pub key: Vec<u8>,
}

/// The reads and writes of a transaction, in all chaincodes and collections.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    pub reads: Vec<StateRead>,
    pub ranges: Vec<RangeRead>,
    /// The transaction's writes, one for each key, sorted by key.
    pub writes: Vec<Write>,
}

/// A key that a transaction has read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateRead {
    pub key: StateKey,
    /// The position of the transaction that had last written the key; `None` if the key did not
    /// exist.
    pub version: Option<Height>,
}

/// A range query. Peers repeat it before they commit the transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RangeRead {
    pub chaincode: String,
    /// The first key of the range.
    pub start: Vec<u8>,
    /// The key at which the range ends; empty if the range is open. It is part of the range only if
    /// `is_exhausted` is false.
    pub end: Vec<u8>,
    /// Whether the chaincode has read the range to its end. If not, it has stopped at `end`, which
    /// is then part of the range.
    pub is_exhausted: bool,
    /// The keys that the query has found; `None` if there were so many that only their hash is
    /// known.
    pub result_keys: Option<BTreeSet<Vec<u8>>>,
    /// The SHA-256 of the query with the keys that it has found, and their versions.
    pub digest: [u8; 32],
}

/// A transaction's change to one key of the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    pub key: StateKey,
    pub update: ValueUpdate,
    /// The key's new endorsement policy, encoded: empty if the policy is removed, and `None` if the
    /// write sets no policy.
    pub policy: Option<Vec<u8>>,
}

/// What a write does to the value of its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValueUpdate {
    /// The key gets this value. In a collection, the bytes are the SHA-256 of the value.
    Put(Vec<u8>),
    Delete,
    /// Only the metadata changes. Peers ignore that if the key does not exist.
    MetadataOnly,
}

impl RangeRead {
    /// Whether the range covers a key.
    pub fn contains(&self, key: &StateKey) -> bool {
        let is_before_end = if self.is_exhausted {
            self.end.is_empty() || key.key < self.end
        } else {
            key.key <= self.end
        };
        key.chaincode == self.chaincode
            && key.collection.is_empty()
            && key.key >= self.start
            && is_before_end
    }

    fn new(chaincode: &str, query: RangeQueryInfo) -> Self {
        let digest = Sha256::digest(query.encode_to_vec()).into();
        let are_results_hashed = query.reads_merkle_hashes.is_some();
        let result_keys = if are_results_hashed {
            None
        } else {
            let reads = query.raw_reads.unwrap_or_default().kv_reads;
            Some(reads.into_iter().map(|read| read.key.into()).collect())
        };
        Self {
            chaincode: chaincode.to_owned(),
            start: query.start_key.into(),
            end: query.end_key.into(),
            is_exhausted: query.itr_exhausted,
            digest,
            result_keys,
        }
    }
}

impl Effects {
    /// Whether `other`, the effects of another run of the same call, has read another version of a
    /// key, or other results of a range query.
    pub fn has_different_reads(&self, other: &Self) -> bool {
        let other_versions: BTreeMap<_, _> = other
            .reads
            .iter()
            .map(|read| (&read.key, read.version))
            .collect();
        let key_versions_differ = self.reads.iter().any(|read| {
            other_versions
                .get(&read.key)
                .is_some_and(|other_version| *other_version != read.version)
        });
        let range_results_differ =
            self.ranges
                .iter()
                .zip(&other.ranges)
                .any(|(range, other_range)| {
                    let is_same_query = range.start == other_range.start;
                    is_same_query && range.digest != other_range.digest
                });
        key_versions_differ || range_results_differ
    }

    /// Decodes `ChaincodeAction.results`. An empty value deletes its key (fabric
    /// `core/ledger/kvledger/txmgmt/rwsetutil`, IsKVWriteDelete and IsKVWriteHashDelete).
    pub fn decode(results: &[u8]) -> Result<Self> {
        let mut effects = Self::default();
        let mut operations_by_key = BTreeMap::<_, Operations>::new();
        for chaincode_set in decode::<TxReadWriteSet>(results)?.ns_rwset {
            let chaincode = shorten_if_overlong(&chaincode_set.namespace);
            let public_set = decode::<KvRwSet>(&chaincode_set.rwset)?;
            effects.add_public_set(&chaincode, public_set, &mut operations_by_key);

            for collection_set in &chaincode_set.collection_hashed_rwset {
                let collection = shorten_if_overlong(&collection_set.collection_name);
                let hashed_set = decode::<HashedRwSet>(&collection_set.hashed_rwset)?;
                effects.add_hashed_set(&chaincode, &collection, hashed_set, &mut operations_by_key);
            }
        }

        for (key, operations) in operations_by_key {
            effects.writes.push(operations.into_write(key));
        }
        Ok(effects)
    }

    fn add_public_set(
        &mut self,
        chaincode: &str,
        public_set: KvRwSet,
        operations_by_key: &mut BTreeMap<StateKey, Operations>,
    ) {
        let state_key = |key: String| StateKey {
            chaincode: chaincode.to_owned(),
            collection: NO_COLLECTION.to_owned(),
            key: key.into(),
        };

        for KvRead { key, version } in public_set.reads {
            self.add_read(state_key(key), version);
        }
        for query in public_set.range_queries_info {
            self.ranges.push(RangeRead::new(chaincode, query));
        }

        for write in public_set.writes {
            let operations = operations_by_key.entry(state_key(write.key)).or_default();
            // Fabric treats an empty value as a deletion.
            if write.is_delete || write.value.is_empty() {
                operations.delete();
            } else {
                operations.put(write.value);
            }
        }
        for write in public_set.metadata_writes {
            let operations = operations_by_key.entry(state_key(write.key)).or_default();
            operations.write_metadata(write.entries);
        }
    }

    fn add_hashed_set(
        &mut self,
        chaincode: &str,
        collection: &str,
        hashed_set: HashedRwSet,
        operations_by_key: &mut BTreeMap<StateKey, Operations>,
    ) {
        let state_key = |key_hash: Vec<u8>| StateKey {
            chaincode: chaincode.to_owned(),
            collection: collection.to_owned(),
            key: key_hash,
        };

        for read in hashed_set.hashed_reads {
            self.add_read(state_key(read.key_hash), read.version);
        }

        for write in hashed_set.hashed_writes {
            let value_hash = write.value_hash;
            let is_empty_value = value_hash.is_empty() || value_hash[..] == Sha256::digest(b"")[..];
            let operations = operations_by_key
                .entry(state_key(write.key_hash))
                .or_default();
            // Fabric treats an empty value as a deletion.
            if write.is_delete || is_empty_value {
                operations.delete();
            } else {
                operations.put(value_hash);
            }
        }
        for write in hashed_set.metadata_writes {
            let operations = operations_by_key
                .entry(state_key(write.key_hash))
                .or_default();
            operations.write_metadata(write.entries);
        }
    }

    fn add_read(&mut self, key: StateKey, version: Option<Version>) {
        let version = version.map(|version| Height {
            block: version.block_num,
            index: version.tx_num,
        });
        self.reads.push(StateRead { key, version });
    }
}

/// All that one transaction does to one key. Peers add up a flag for each operation, so that
/// repeated ones turn into others: two puts change only the metadata, and two deletions delete
/// nothing (fabric `core/ledger/kvledger/txmgmt/validation/tx_ops.go`).
#[derive(Default)]
struct Operations {
    flags: u8,
    value: Option<Vec<u8>>,
    policy: Vec<u8>,
}

impl Operations {
    const PUT: u8 = 1;
    const PUT_METADATA: u8 = 2;
    const DELETE_METADATA: u8 = 4;
    const DELETE: u8 = 8;

    fn add_flag(&mut self, flag: u8) {
        self.flags = self.flags.wrapping_add(flag);
    }

    fn delete(&mut self) {
        self.add_flag(Self::DELETE);
    }

    fn put(&mut self, value: Vec<u8>) {
        self.add_flag(Self::PUT);
        self.value = Some(value);
    }

    /// Records a write of `entries`, which replace all metadata of the key.
    fn write_metadata(&mut self, entries: Vec<KvMetadataEntry>) {
        if entries.is_empty() {
            return self.add_flag(Self::DELETE_METADATA);
        }
        self.add_flag(Self::PUT_METADATA);
        let policy = entries
            .into_iter()
            .rfind(|entry| entry.name == "VALIDATION_PARAMETER");
        self.policy = policy.unwrap_or_default().value;
    }

    fn into_write(self, key: StateKey) -> Write {
        // Fabric adds the flags instead of ORing them, so a repeated operation carries into another
        // flag's bit. `self.flags` reproduces that.
        let has_any_flag = |flags| self.flags & flags != 0;
        let keeps_metadata = self.flags == 0 || self.flags == Self::PUT;
        let changes_value_and_metadata =
            has_any_flag(Self::PUT) && has_any_flag(Self::PUT_METADATA | Self::DELETE_METADATA);
        let value_update = self
            .value
            .map_or(ValueUpdate::MetadataOnly, ValueUpdate::Put);

        let (update, policy) = if has_any_flag(Self::DELETE) {
            (ValueUpdate::Delete, None)
        } else if keeps_metadata {
            (value_update, None)
        } else if changes_value_and_metadata {
            (value_update, Some(self.policy))
        } else {
            (ValueUpdate::MetadataOnly, Some(self.policy))
        };
        Write {
            key,
            update,
            policy,
        }
    }
}

/// Shortens a name that exceeds `MAX_NAME_LENGTH` to its beginning and its hash, so that different
/// names stay different.
fn shorten_if_overlong(name: &str) -> String {
    if name.len() <= MAX_NAME_LENGTH {
        return name.to_owned();
    }
    let mut abbreviation = format!("{name:.16}…");
    for byte in Sha256::digest(name) {
        abbreviation += &format!("{byte:02x}");
    }
    abbreviation
}

/// Decodes [`Write::policy`]; `None` if it is empty or invalid.
pub fn decode_key_policy(bytes: &[u8]) -> Option<SignaturePolicyEnvelope> {
    decode::<SignaturePolicyEnvelope>(bytes)
        .ok()
        .filter(|policy| policy.rule.is_some())
}
