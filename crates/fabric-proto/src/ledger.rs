//! Packages `rwset` and `kvrwset`: what a transaction read and wrote.

use super::schema::FieldKind::{EncodedMessage, Enum};
use super::schema::{MajorVersion, messages};

messages! {
    TxReadWriteSet = "rwset.TxReadWriteSet" {
        1 data_model: i32, json(Enum(&["KV"]));
        2 ns_rwset: Vec<NsReadWriteSet>;
    }

    NsReadWriteSet = "rwset.NsReadWriteSet", part() {
        1 namespace: String;
        2 rwset: Vec<u8>, json(EncodedMessage(KvRwSet::schema));
        3 collection_hashed_rwset: Vec<CollectionHashedReadWriteSet>;
    }

    /// The hashed reads and writes of one private data collection. In JSON, they stay bytes,
    /// because protolator looks for a field `rwset`, which this message does not have.
    CollectionHashedReadWriteSet = "rwset.CollectionHashedReadWriteSet", part() {
        1 collection_name: String;
        2 hashed_rwset: Vec<u8>;
        3 pvt_rwset_hash: Vec<u8>;
    }

    /// The private writes of one collection, as peers store them. `rwset` is a [`KvRwSet`].
    CollectionPvtReadWriteSet = "rwset.CollectionPvtReadWriteSet", part() {
        1 collection_name: String;
        2 rwset: Vec<u8>;
    }

    KvRwSet = "kvrwset.KVRWSet" {
        1 reads: Vec<KvRead>;
        2 range_queries_info: Vec<RangeQueryInfo>;
        3 writes: Vec<KvWrite>;
        4 metadata_writes: Vec<KvMetadataWrite>;
    }

    HashedRwSet = "kvrwset.HashedRWSet" {
        1 hashed_reads: Vec<KvReadHash>;
        2 hashed_writes: Vec<KvWriteHash>;
        3 metadata_writes: Vec<KvMetadataWriteHash>;
    }

    KvRead = "kvrwset.KVRead", part() {
        1 key: String;
        2 version: Option<Version>;
    }

    Version = "kvrwset.Version", part() {
        1 block_num: u64;
        2 tx_num: u64;
    }

    KvWrite = "kvrwset.KVWrite", part() {
        1 key: String;
        2 is_delete: bool;
        3 value: Vec<u8>;
    }

    KvMetadataWrite = "kvrwset.KVMetadataWrite", part() {
        1 key: String;
        2 entries: Vec<KvMetadataEntry>;
    }

    KvMetadataEntry = "kvrwset.KVMetadataEntry", part() {
        1 name: String;
        2 value: Vec<u8>;
    }

    KvReadHash = "kvrwset.KVReadHash", part() {
        1 key_hash: Vec<u8>;
        2 version: Option<Version>;
    }

    KvWriteHash = "kvrwset.KVWriteHash", part() {
        1 key_hash: Vec<u8>;
        2 is_delete: bool;
        3 value_hash: Vec<u8>;
        4 is_purge: bool, since(MajorVersion::V2);
    }

    KvMetadataWriteHash = "kvrwset.KVMetadataWriteHash", part() {
        1 key_hash: Vec<u8>;
        2 entries: Vec<KvMetadataEntry>;
    }

    RangeQueryInfo = "kvrwset.RangeQueryInfo", part() {
        1 start_key: String;
        2 end_key: String;
        3 itr_exhausted: bool;
        4 raw_reads: Option<QueryReads>, choice();
        5 reads_merkle_hashes: Option<QueryReadsMerkleSummary>, choice();
    }

    QueryReads = "kvrwset.QueryReads", part() {
        1 kv_reads: Vec<KvRead>;
    }

    QueryReadsMerkleSummary = "kvrwset.QueryReadsMerkleSummary", part() {
        1 max_degree: u32;
        2 max_level: u32;
        3 max_level_hashes: Vec<Vec<u8>>;
    }
}
