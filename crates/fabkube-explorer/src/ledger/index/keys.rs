//! The state, and the history of keys.

use super::{LedgerIndex, decode_height, encode_height};
use crate::ledger::source::Error;
use crate::ledger::summary::Summary;
use fabkube_deploy::world_state::{KeySelection, LedgerKey, Value, policy_text};
use fabric_proto::definition::StoredDefinition;
use fabric_proto::effects::{Height, StateKey};
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use rusqlite::{OptionalExtension, Row, params};
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;

/// The key under which peers note that `Init` was called. Chaincodes do not see it.
const INIT_MARKER_KEY: &str = "\0\u{10ffff}initialized";

/// The length in bytes above which [`abbreviate_key`] abbreviates a key.
const MAX_KEY_BYTES: usize = 4096;

/// Appended to a prefix, gives an upper bound of its keys. It is longer than any SHA-256 hash.
const UPPER_BOUND_SUFFIX: &[u8] = &[0xff; 33];

/// The SQL clauses that select the writes of one key before a position.
const FROM_EARLIER_KEY_WRITES: &str =
    "FROM writes WHERE chaincode = ? AND collection = ? AND key = ? AND position < ?";

/// A key with its current value.
#[derive(Clone, Debug, Serialize)]
pub struct StateEntry {
    #[serde(flatten)]
    pub key: LedgerKey,
    pub value: Value,
    /// The block and position of the transaction that wrote the current value.
    pub version: Height,
}

/// The last write of a key, which need not exist any more.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LastWrite {
    #[serde(flatten)]
    pub key: LedgerKey,
    /// The current value; `None` if the key was deleted, or has expired.
    pub value: Option<Value>,
    /// Whether peers have purged this private data because of its age.
    pub is_expired: bool,
    /// The block and position of the transaction that wrote or deleted the key.
    pub version: Height,
}

/// One write in the history of a key.
#[derive(Clone, Debug, Serialize)]
pub struct KeyChange {
    pub transaction: Summary,
    /// The value that the transaction wrote; `None` if it deleted the key.
    pub value: Option<Value>,
}

/// The endorsement policy of a key, and the transaction that has set it.
pub(in crate::ledger) struct KeyPolicy {
    /// The block and position of the transaction that set the policy.
    pub height: Height,
    /// The policy as encoded in the write set; empty if the transaction removed it.
    pub policy: Vec<u8>,
}

/// A row of `writes`.
struct StoredWrite {
    key: Vec<u8>,
    height: Height,
    value: Option<Vec<u8>>,
}

/// The CRC-32 of a row of `writes`. SQLite notices damage to its structure, but not to the content
/// of a row.
pub(super) fn row_checksum(key: &[u8], position: i64, value: Option<&[u8]>) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    for part in [key, &position.to_le_bytes(), value.unwrap_or_default()] {
        hasher.update(part);
    }
    hasher.finalize()
}

/// A key as the index stores it for searches: a digest replaces the end of a long key. SQLite reads
/// a whole key for each comparison, so one huge key would slow down the search for all others.
pub(super) fn abbreviate_key(key: &[u8]) -> Vec<u8> {
    if key.len() <= MAX_KEY_BYTES {
        return key.to_vec();
    }
    [&key[..MAX_KEY_BYTES], &Sha256::digest(key)].concat()
}

/// The parameters of [`FROM_EARLIER_KEY_WRITES`].
fn key_params(key: &StateKey, before: Height) -> (&str, &str, Vec<u8>, i64) {
    let stored = abbreviate_key(&key.key);
    (
        &key.chaincode,
        &key.collection,
        stored,
        encode_height(before),
    )
}

/// Whether private data is gone at this age in blocks. Peers purge it with block
/// `written + blockToLive + 1` (fabric `core/ledger/pvtdatapolicy/btlpolicy.go`).
fn is_private_data_expired(definition: &StoredDefinition, collection: &str, age: u64) -> bool {
    let lifetime = definition
        .collection(collection)
        .map_or(0, |config| config.block_to_live);
    lifetime > 0 && age.saturating_sub(1) > lifetime
}

impl StoredWrite {
    /// Reads the columns `key, position, value, checksum`. Fails if the checksum does not match.
    fn read(row: &Row<'_>) -> Result<Self, Error> {
        let key: Vec<u8> = row.get(0)?;
        let value: Option<Vec<u8>> = row.get(2)?;
        if row_checksum(&key, row.get(1)?, value.as_deref()) != row.get::<_, u32>(3)? {
            return Err(Error::DamagedIndex);
        }
        let height = decode_height(row.get(1)?);
        Ok(Self { key, height, value })
    }
}

impl LedgerIndex {
    /// The block and position that the next transaction would have.
    fn next_height(&self) -> Height {
        decode_height(self.end_position())
    }

    /// The chaincodes that have written anything.
    pub fn chaincodes(&self) -> Result<Vec<String>, Error> {
        let query = "SELECT min(chaincode) FROM writes WHERE chaincode > ?1";
        self.distinct_names(query, &[])
    }

    /// The chaincodes that have written anything, or have a definition.
    pub fn known_chaincodes(&self) -> Result<BTreeSet<String>, Error> {
        let mut names: BTreeSet<String> = self.chaincodes()?.into_iter().collect();
        // Fabric 2 has one such key for each definition, and Fabric 1 the key NAME in `lscc`.
        for (chaincode, prefix) in [(LIFECYCLE_CHAINCODE, "namespaces/metadata/"), ("lscc", "")] {
            let selection = KeySelection {
                chaincode: chaincode.to_owned(),
                collection: None,
                key_text: prefix.to_owned(),
            };
            names.extend(self.last_writes(&selection, None, usize::MAX, |write| {
                let name = write.key.key.strip_prefix(prefix)?;
                // `NAME~collection` has the collections of a chaincode.
                (!name.contains('~')).then(|| name.to_owned())
            })?);
        }
        Ok(names)
    }

    /// Whether a chaincode is defined or has keys. Always true if the index begins with a snapshot,
    /// before which any name may have been defined.
    pub fn may_have_chaincode(&self, chaincode: &str) -> Result<bool, Error> {
        Ok(self.oldest_block()? > 0
            || self.current_definition(chaincode)?.policy.is_some()
            || self.chaincodes()?.iter().any(|name| name == chaincode))
    }

    /// The collections that a chaincode has written to.
    pub fn collections(&self, chaincode: &str) -> Result<Vec<String>, Error> {
        let query = "SELECT min(collection) FROM writes WHERE collection > ?1 AND chaincode = ?2";
        self.distinct_names(query, &[chaincode])
    }

    /// The collections that a chaincode has written to, or that its definition lists.
    pub fn known_collections(&self, chaincode: &str) -> Result<BTreeSet<String>, Error> {
        let defined = self.current_definition(chaincode)?.collections;
        let defined_names = defined.into_iter().map(|config| config.name);
        Ok(defined_names.chain(self.collections(chaincode)?).collect())
    }

    /// Repeats a query for the next greater name. `SELECT DISTINCT` would read all rows.
    fn distinct_names(
        &self,
        next_name_query: &str,
        extra_params: &[&str],
    ) -> Result<Vec<String>, Error> {
        let mut names: Vec<String> = Vec::new();
        loop {
            let last_name = names.last().map_or("", String::as_str);
            let parameters =
                rusqlite::params_from_iter(std::iter::once(&last_name).chain(extra_params));
            let next_name: Option<String> =
                self.database
                    .query_row(next_name_query, parameters, |row| row.get(0))?;
            match next_name {
                Some(name) if name.as_str() > last_name => names.push(name),
                // Only a damaged index returns names out of order. Going on could loop forever.
                Some(_) => return Err(Error::DamagedIndex),
                None => return Ok(names),
            }
        }
    }

    /// The current entries whose keys begin with the selection, in key order: at most `limit`, and
    /// only those after the key `after`. Without a prefix and a collection, the keys of all
    /// collections follow the public ones.
    pub fn state_entries(
        &self,
        selection: &KeySelection,
        after: Option<&LedgerKey>,
        limit: usize,
    ) -> Result<Vec<StateEntry>, Error> {
        self.last_writes(selection, after, limit, |write| {
            Some(StateEntry {
                key: write.key,
                value: write.value?,
                version: write.version,
            })
        })
    }

    /// Like [`Self::state_entries`], but also with deleted and expired keys. Returns what `select`
    /// makes of each key, and skips those for which it returns `None`.
    pub fn last_writes<T>(
        &self,
        selection: &KeySelection,
        after: Option<&LedgerKey>,
        limit: usize,
        select: impl Fn(LastWrite) -> Option<T>,
    ) -> Result<Vec<T>, Error> {
        let chaincode = &selection.chaincode;
        let mut collections = self.selected_collections(selection)?;
        let cursor = after.map(LedgerKey::to_state_key).unwrap_or_default();
        collections.retain(|collection| *collection >= cursor.collection);
        let definition = self.chaincode_definition_before(chaincode, self.next_height())?;

        // With `max`, SQLite takes the other columns from the row that has the maximum.
        let mut statement = self.database.prepare(
            "SELECT ifnull(long_key, key), max(position), value, checksum FROM writes
             WHERE chaincode = ? AND collection = ? AND key >= ? AND key < ? AND position < ?
             GROUP BY key ORDER BY key",
        )?;
        let mut entries = Vec::new();
        for collection in &collections {
            for prefix in selection.prefixes() {
                let mut start_key = abbreviate_key(&prefix);
                let end_key = [&start_key[..], UPPER_BOUND_SUFFIX].concat();
                let resumes_here = *collection == cursor.collection && !cursor.key.is_empty();
                if resumes_here {
                    let first_key_after_cursor = [&abbreviate_key(&cursor.key)[..], b"\0"].concat();
                    start_key = start_key.max(first_key_after_cursor);
                }

                let mut rows = statement.query(params![
                    chaincode,
                    collection,
                    start_key,
                    end_key,
                    self.end_position()
                ])?;
                while entries.len() < limit
                    && let Some(row) = rows.next()?
                {
                    let StoredWrite { key, height, value } = StoredWrite::read(row)?;
                    if key == INIT_MARKER_KEY.as_bytes() {
                        continue;
                    }

                    let age_in_blocks = self.height - height.block;
                    let is_expired = value.is_some()
                        && is_private_data_expired(&definition, collection, age_in_blocks);
                    let key = StateKey {
                        chaincode: chaincode.clone(),
                        collection: collection.clone(),
                        key,
                    };
                    let current_value = if is_expired { None } else { value };
                    entries.extend(select(LastWrite {
                        key: LedgerKey::new(&key),
                        value: current_value.map(|value| Value::for_key(&key, &value)),
                        is_expired,
                        version: height,
                    }));
                }
            }
        }
        Ok(entries)
    }

    /// The collections that the selection covers. The empty name stands for the public state.
    fn selected_collections(&self, selection: &KeySelection) -> Result<Vec<String>, Error> {
        if let Some(collection) = &selection.collection {
            return Ok(vec![collection.clone()]);
        }

        let public_state = String::new();
        let mut collections = vec![public_state];
        let selects_all_keys = selection.key_text.is_empty();
        if selects_all_keys {
            collections.extend(self.collections(&selection.chaincode)?);
        }
        Ok(collections)
    }

    /// Finds the stored key that a user's text stands for: a plain, composite or private key.
    /// `None` if no valid transaction has written such a key.
    pub fn find_key(&self, selection: &KeySelection) -> Result<Option<LedgerKey>, Error> {
        // A key in a collection is found by a prefix of its hash, a public one by its whole name.
        let (candidates, range_end_suffix) = match selection.collection {
            Some(_) => (selection.prefixes(), UPPER_BOUND_SUFFIX),
            None => (Vec::from(selection.public_state_keys()), b"".as_slice()),
        };

        let query = "SELECT ifnull(long_key, key) FROM writes WHERE chaincode = ?
                     AND collection = ? AND key BETWEEN ? AND ? AND position < ? LIMIT 1";
        // The public state is stored under the empty collection name.
        let collection = selection.collection.clone().unwrap_or_default();
        for candidate in candidates {
            let range_start = abbreviate_key(&candidate);
            let range_end = [&range_start, range_end_suffix].concat();
            let parameters = params![
                selection.chaincode,
                collection,
                range_start,
                range_end,
                self.end_position()
            ];
            let stored_key = self
                .database
                .query_row(query, parameters, |row| row.get(0))
                .optional()?;
            if let Some(key) = stored_key {
                let state_key = StateKey {
                    chaincode: selection.chaincode.clone(),
                    collection,
                    key,
                };
                return Ok(Some(LedgerKey::new(&state_key)));
            }
        }
        Ok(None)
    }

    /// At most `limit` writes of a key, the newest first. Like `GetHistoryForKey`, it omits those
    /// that change only the policy.
    pub fn history(
        &self,
        key: &LedgerKey,
        before: Option<Height>,
        limit: u32,
    ) -> Result<Vec<KeyChange>, Error> {
        let state_key = key.to_state_key();
        let end_position = self.end_position_before(before);
        // `is_kept` marks the writes that change only the key's policy.
        let mut statement = self.database.prepare(&format!(
            "SELECT ifnull(long_key, key), position, value, checksum {FROM_EARLIER_KEY_WRITES}
             AND NOT is_kept
             ORDER BY position DESC LIMIT ?"
        ))?;
        let parameters = params![
            state_key.chaincode,
            state_key.collection,
            abbreviate_key(&state_key.key),
            end_position,
            limit
        ];
        let changes = statement.query_and_then(parameters, |row| {
            let StoredWrite { height, value, .. } = StoredWrite::read(row)?;
            Ok(KeyChange {
                transaction: self.summary(height)?,
                value: value.map(|value| Value::for_key(&state_key, &value)),
            })
        })?;
        changes.collect()
    }

    /// The current key-level endorsement policy of a key, as text; `None` if the key has none.
    pub fn key_policy_text(&self, key: &LedgerKey) -> Result<Option<String>, Error> {
        let key_policy = self.policy_before(&key.to_state_key(), self.next_height())?;
        Ok(key_policy
            .map(|key_policy| policy_text(&key_policy.policy))
            .filter(|text| !text.is_empty()))
    }

    /// The definition that a chaincode has now.
    pub fn current_definition(&self, chaincode: &str) -> Result<StoredDefinition, Error> {
        self.chaincode_definition_before(chaincode, self.next_height())
    }

    /// The definition that a chaincode had just before the transaction at `before`.
    pub(in crate::ledger) fn chaincode_definition_before(
        &self,
        chaincode: &str,
        before: Height,
    ) -> Result<StoredDefinition, Error> {
        StoredDefinition::read(chaincode, |key| self.value_before(key, before))
    }

    /// The value that a key had just before the transaction at `before`. `None` if the key did not
    /// exist, was deleted, or was private data that had expired.
    pub(in crate::ledger) fn value_before(
        &self,
        key: &StateKey,
        before: Height,
    ) -> Result<Option<Vec<u8>>, Error> {
        // `long_key` holds the full key if `key` is abbreviated.
        let mut statement = self.database.prepare(&format!(
            "SELECT ifnull(long_key, key), position, value, checksum {FROM_EARLIER_KEY_WRITES}
             ORDER BY position DESC LIMIT 1"
        ))?;
        let parameters = key_params(key, before);
        let last_row = statement
            .query_and_then(parameters, StoredWrite::read)?
            .next();
        let Some(last_write) = last_row.transpose()? else {
            return Ok(None);
        };

        let is_private = !key.collection.is_empty();
        if is_private {
            let definition = self.chaincode_definition_before(&key.chaincode, before)?;
            let age_in_blocks = before.block.saturating_sub(last_write.height.block);
            if is_private_data_expired(&definition, &key.collection, age_in_blocks) {
                return Ok(None);
            }
        }
        Ok(last_write.value)
    }

    /// The last change of a key's own endorsement policy before the transaction at `before`. `None`
    /// if there is none, or if the key was deleted since.
    pub(in crate::ledger) fn policy_before(
        &self,
        key: &StateKey,
        before: Height,
    ) -> Result<Option<KeyPolicy>, Error> {
        // Deleting a key also removes its policy, so deletions (a NULL value) count as changes.
        let query = format!(
            "SELECT position, policy {FROM_EARLIER_KEY_WRITES}
             AND (policy IS NOT NULL OR value IS NULL) ORDER BY position DESC LIMIT 1"
        );
        let last_change: Option<(i64, Option<Vec<u8>>)> = self
            .database
            .query_row(&query, key_params(key, before), |row| {
                Ok((row.get("position")?, row.get("policy")?))
            })
            .optional()?;
        let Some((position, Some(policy))) = last_change else {
            return Ok(None);
        };
        Ok(Some(KeyPolicy {
            height: decode_height(position),
            policy,
        }))
    }
}
