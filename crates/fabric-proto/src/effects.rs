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
const LONGEST_NAME: usize = 128;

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
    pub found: Option<BTreeSet<Vec<u8>>>,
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
    Keep,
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
        let reads = query.raw_reads.unwrap_or_default().kv_reads.into_iter();
        Self {
            chaincode: chaincode.to_owned(),
            start: query.start_key.into(),
            end: query.end_key.into(),
            is_exhausted: query.itr_exhausted,
            digest,
            found: (query.reads_merkle_hashes.is_none())
                .then(|| reads.map(|read| read.key.into()).collect()),
        }
    }
}

impl Effects {
    /// Whether `other`, the effects of another run of the same call, has read another version of a
    /// key, or other results of a range query.
    pub fn saw_other_state(&self, other: &Self) -> bool {
        let versions: BTreeMap<_, _> = other
            .reads
            .iter()
            .map(|read| (&read.key, read.version))
            .collect();
        for read in &self.reads {
            if versions
                .get(&read.key)
                .is_some_and(|other| *other != read.version)
            {
                return true;
            }
        }
        let mut ranges = self.ranges.iter().zip(&other.ranges);
        ranges.any(|(one, other)| one.start == other.start && one.digest != other.digest)
    }

    /// Decodes `ChaincodeAction.results`. An empty value deletes its key (fabric
    /// `core/ledger/kvledger/txmgmt/rwsetutil`, IsKVWriteDelete and IsKVWriteHashDelete).
    pub fn decode(results: &[u8]) -> Result<Self> {
        let mut all = Self::default();
        let mut writes = BTreeMap::<_, Operations>::new();
        for sets in decode::<TxReadWriteSet>(results)?.ns_rwset {
            let chaincode = abbreviated(&sets.namespace);
            let key = |collection: &str, key: Vec<u8>| StateKey {
                chaincode: chaincode.clone(),
                collection: collection.to_owned(),
                key,
            };

            let public = decode::<KvRwSet>(&sets.rwset)?;
            for KvRead { key: name, version } in public.reads {
                all.read(key("", name.into()), version);
            }
            for query in public.range_queries_info {
                all.ranges.push(RangeRead::new(&chaincode, query));
            }
            for write in public.writes {
                let is_put = !write.is_delete && !write.value.is_empty();
                let operations = writes.entry(key("", write.key.into())).or_default();
                operations.write(is_put.then_some(write.value));
            }
            for write in public.metadata_writes {
                let operations = writes.entry(key("", write.key.into())).or_default();
                operations.write_metadata(write.entries);
            }

            for set in &sets.collection_hashed_rwset {
                let name = &abbreviated(&set.collection_name);
                let hashed = decode::<HashedRwSet>(&set.hashed_rwset)?;
                for read in hashed.hashed_reads {
                    all.read(key(name, read.key_hash), read.version);
                }
                for write in hashed.hashed_writes {
                    let hash = write.value_hash;
                    let is_put =
                        !write.is_delete && !hash.is_empty() && *hash != *Sha256::digest([]);
                    let operations = writes.entry(key(name, write.key_hash)).or_default();
                    operations.write(is_put.then_some(hash));
                }
                for write in hashed.metadata_writes {
                    let operations = writes.entry(key(name, write.key_hash)).or_default();
                    operations.write_metadata(write.entries);
                }
            }
        }

        for (key, operations) in writes {
            all.writes.push(operations.into_write(key));
        }
        Ok(all)
    }

    fn read(&mut self, key: StateKey, version: Option<Version>) {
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

    fn add(&mut self, flag: u8) {
        self.flags = self.flags.wrapping_add(flag);
    }

    fn write(&mut self, value: Option<Vec<u8>>) {
        if value.is_none() {
            return self.add(Self::DELETE);
        }
        self.add(Self::PUT);
        self.value = value;
    }

    /// Records a write of `entries`, which replace all metadata of the key.
    fn write_metadata(&mut self, entries: Vec<KvMetadataEntry>) {
        if entries.is_empty() {
            return self.add(Self::DELETE_METADATA);
        }
        self.add(Self::PUT_METADATA);
        let mut entries = entries.into_iter();
        let policy = entries.rfind(|entry| entry.name == "VALIDATION_PARAMETER");
        self.policy = policy.unwrap_or_default().value;
    }

    fn into_write(self, key: StateKey) -> Write {
        let has = |flags| self.flags & flags != 0;
        let put = self.value.map_or(ValueUpdate::Keep, ValueUpdate::Put);
        let (update, policy) = if has(Self::DELETE) {
            (ValueUpdate::Delete, None)
        } else if !has(!Self::PUT) {
            (put, None)
        } else if has(Self::PUT) && has(Self::PUT_METADATA | Self::DELETE_METADATA) {
            (put, Some(self.policy))
        } else {
            (ValueUpdate::Keep, Some(self.policy))
        };
        Write {
            key,
            update,
            policy,
        }
    }
}

/// Shortens a name that exceeds `LONGEST_NAME` to its beginning and its hash, so that different
/// names stay different.
fn abbreviated(name: &str) -> String {
    if name.len() <= LONGEST_NAME {
        return name.to_owned();
    }
    let mut short = format!("{name:.16}…");
    for byte in Sha256::digest(name) {
        short += &format!("{byte:02x}");
    }
    short
}

/// Decodes [`Write::policy`]; `None` if it is empty or invalid.
pub fn key_policy(bytes: &[u8]) -> Option<SignaturePolicyEnvelope> {
    let policy = decode::<SignaturePolicyEnvelope>(bytes).ok();
    policy.filter(|policy| policy.rule.is_some())
}
