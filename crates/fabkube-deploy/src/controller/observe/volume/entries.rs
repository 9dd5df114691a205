//! Reads the entries of a peer's `pvtdataStore`, which are the same in Fabric 2 and 3 (fabric
//! `core/ledger/pvtdatastorage/kv_encoding.go`). Private keys and values are dropped at once.

use super::leveldb::{Write, varint};
use fabkube_reconcile::observed::{
    CollectionId, PrivateLedger, PrivateStore, TransactionPlace, Writes,
};
use fabric_proto::ledger::{CollectionPvtReadWriteSet, KvRwSet};
use prost::Message;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

// A key has the channel's name, a zero byte, and one of these types.
const LAST_BLOCK: u8 = 1;
const DATA: u8 = 2;
const MISSING: u8 = 4;
const MISSING_AS_OUTSIDER: u8 = 5;
const MISSING_AFTER_ATTEMPT: u8 = 8;
const LAST_BLOCK_OF_SNAPSHOT: u8 = b'a';
const PURGED_COLLECTION: u8 = b'd';

/// A function that decodes one kind of LevelDB's files.
pub(super) type FileReader = fn(&[u8], &mut dyn FnMut(Write<'_>)) -> Option<()>;

/// A write to the store, without secrets.
pub(super) struct Entry {
    key: Vec<u8>,
    sequence: u64,
    value: Value,
}

enum Value {
    Deleted,
    /// What remains of the private data of a transaction.
    Data(Writes),
    Bytes(Vec<u8>),
}

/// The entries of the known types in a file; `None` if it is damaged.
pub(super) fn read_entries(file: &[u8], reader: FileReader) -> Option<Vec<Entry>> {
    let mut entries = Vec::new();
    reader(file, &mut |write| {
        let value = match split_name(write.key).and_then(|(_, rest)| rest.first()) {
            Some(&DATA) => write.value.map(|value| Value::Data(classify(value))),
            Some(
                &(LAST_BLOCK
                | MISSING
                | MISSING_AS_OUTSIDER
                | MISSING_AFTER_ATTEMPT
                | LAST_BLOCK_OF_SNAPSHOT
                | PURGED_COLLECTION),
            ) => write.value.map(|value| Value::Bytes(value.to_vec())),
            _ => return,
        };
        entries.push(Entry {
            key: write.key.to_vec(),
            sequence: write.sequence,
            value: value.unwrap_or(Value::Deleted),
        });
    })?;
    Some(entries)
}

/// What a transaction has written to a collection. Data in an unknown form counts as values.
fn classify(data: &[u8]) -> Writes {
    let decoded = CollectionPvtReadWriteSet::decode(data)
        .and_then(|collection| KvRwSet::decode(collection.rwset.as_slice()));
    let Ok(set) = decoded else {
        return Writes::Values;
    };
    let keys: BTreeSet<_> = set.writes.iter().map(|write| &write.key).collect();
    if keys.is_empty() {
        Writes::NoValues
    } else if set
        .metadata_writes
        .iter()
        .all(|write| keys.contains(&write.key))
    {
        Writes::Values
    } else {
        Writes::ValuesAndOtherPolicies
    }
}

/// The private data that the entries of all files describe, for a peer that has joined `channels`.
/// `None` if an entry is malformed.
pub(super) fn to_store(channels: Vec<String>, files: &[Arc<[Entry]>]) -> Option<PrivateStore> {
    let mut newest_entries = BTreeMap::new();
    for entry in files.iter().flat_map(|file| file.iter()) {
        let newest = newest_entries.entry(&entry.key).or_insert(entry);
        if entry.sequence > newest.sequence {
            *newest = entry;
        }
    }

    let mut store: PrivateStore = channels
        .into_iter()
        .map(|channel| (channel, PrivateLedger::default()))
        .collect();
    for entry in newest_entries.into_values() {
        let (channel, rest) = split_name(&entry.key)?;
        let (kind, key) = rest.split_first()?;
        match &entry.value {
            Value::Deleted => {}
            Value::Data(writes) => {
                let (block, rest) = split_ascending_number(key)?;
                let (index, rest) = split_ascending_number(rest)?;
                let ledger = store.entry(channel.to_owned()).or_default();
                let places = ledger.held.entry(collection_id(rest)?).or_default();
                places.insert(TransactionPlace { block, index }, *writes);
            }
            Value::Bytes(value) => {
                add_entry(
                    store.entry(channel.to_owned()).or_default(),
                    *kind,
                    key,
                    value,
                )?;
            }
        }
    }
    Some(store)
}

/// Adds one entry of the database to a ledger. `key` is what follows its type. Returns `None` if
/// the entry is malformed.
fn add_entry(ledger: &mut PrivateLedger, kind: u8, key: &[u8], mut value: &[u8]) -> Option<()> {
    let (collection, block) = match kind {
        LAST_BLOCK => {
            ledger.height = varint(&mut value)?.checked_add(1)?;
            return Some(());
        }
        LAST_BLOCK_OF_SNAPSHOT => {
            ledger.snapshot_height = varint(&mut value)?.checked_add(1)?;
            return Some(());
        }
        PURGED_COLLECTION => {
            ledger.purged.insert(collection_id(key)?);
            return Some(());
        }
        MISSING | MISSING_AFTER_ATTEMPT => {
            let (block, rest) = split_descending_number(key)?;
            (collection_id(rest)?, block)
        }
        MISSING_AS_OUTSIDER => {
            let (chaincode, rest) = split_name(key)?;
            let (name, rest) = split_name(rest)?;
            let (block, _) = split_descending_number(rest)?;
            (CollectionId::new(chaincode, name), block)
        }
        _ => return Some(()),
    };

    let places = ledger.missing.entry(collection).or_default();
    places.extend(set_bits(value)?.map(|index| TransactionPlace { block, index }));
    Some(())
}

/// Splits bytes at their first zero, into a name and the rest.
fn split_name(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let end = bytes.iter().position(|byte| *byte == 0)?;
    Some((str::from_utf8(&bytes[..end]).ok()?, &bytes[end + 1..]))
}

fn collection_id(bytes: &[u8]) -> Option<CollectionId> {
    let (chaincode, name) = split_name(bytes)?;
    Some(CollectionId::new(chaincode, str::from_utf8(name).ok()?))
}

/// Splits off a number that is written as its length and its bytes, the highest first.
fn split_ascending_number(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let (length, rest) = bytes.split_first()?;
    let (digits, rest) = rest.split_at_checked(usize::from(*length))?;
    Some((big_endian(digits.iter().copied()), rest))
}

/// Splits off a number that is written with inverted bytes, after the count of those left out.
fn split_descending_number(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let (omitted, rest) = bytes.split_first()?;
    let length = size_of::<u64>().checked_sub(usize::from(*omitted))?;
    let (digits, rest) = rest.split_at_checked(length)?;
    Some((big_endian(digits.iter().map(|digit| !digit)), rest))
}

fn big_endian(digits: impl Iterator<Item = u8>) -> u64 {
    digits.fold(0, |number, digit| number << 8 | u64::from(digit))
}

/// The positions of the ones in a Go `bitset`: its length, and then words of 64 bits.
fn set_bits(bytes: &[u8]) -> Option<impl Iterator<Item = u64>> {
    let ([_length, words @ ..], []) = bytes.as_chunks() else {
        return None;
    };
    Some(words.iter().zip(0..).flat_map(|(word, number)| {
        let word = u64::from_be_bytes(*word);
        (0..64)
            .filter(move |bit| word >> bit & 1 == 1)
            .map(move |bit| number * 64 + bit)
    }))
}
