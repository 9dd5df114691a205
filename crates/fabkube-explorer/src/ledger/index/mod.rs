//! The transactions and the valid writes of a ledger, in a SQLite file. It is only a cache.
//!
//! Rows are only added, so an answer can be for any height: that of a peer that lags behind, or
//! that of an old transaction. Several processes can read and extend the file at the same time.

mod append;
mod approvals;
mod conflicts;
mod keys;

pub use approvals::Approval;
pub use keys::{KeyChange, LastWrite, StateEntry};

use super::activity::{BlockActivity, ChannelActivity, Count, TransactionGroup};
use super::source::Error;
use super::summary::{LedgerIdentity, Summary, format_rfc3339, sender_signature_verdict};
use fabkube_diagnostics::words::list_at_most;
use fabric_proto::block::ValidationCode;
use fabric_proto::common::Block;
use fabric_proto::effects::Height;
use rusqlite::{Connection, Row, params};
use std::path::Path;
use std::time::Duration;

/// The schema of the index. A `position` is a [`Height`] as one number. A `value` is NULL after a
/// deletion. A write that changes only the key's `policy` repeats the value, and has `is_kept`.
/// `long_key` is NULL unless `key` is abbreviated.
const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS blocks (
        number INTEGER PRIMARY KEY, hash BLOB, codes BLOB, commit_hash BLOB);
    CREATE TABLE IF NOT EXISTS transactions (
        position INTEGER PRIMARY KEY, id TEXT, time INTEGER, msp_id TEXT, sender TEXT,
        code INTEGER, is_config INTEGER, chaincode TEXT, function TEXT, is_unreadable INTEGER);
    CREATE INDEX IF NOT EXISTS unreadable ON transactions (position) WHERE is_unreadable;
    CREATE INDEX IF NOT EXISTS ids ON transactions (id);
    CREATE INDEX IF NOT EXISTS invalid ON transactions (position) WHERE code != 0;
    CREATE TABLE IF NOT EXISTS counts (
        block INTEGER, time INTEGER, msp_id TEXT, chaincode TEXT, valid INTEGER, invalid INTEGER);
    CREATE TABLE IF NOT EXISTS approvals (
        position INTEGER PRIMARY KEY, checksum INTEGER, argument BLOB);
    CREATE TABLE IF NOT EXISTS conflicts (
        position INTEGER PRIMARY KEY, chaincode TEXT, collection TEXT, key BLOB);
    CREATE TABLE IF NOT EXISTS writes (
        chaincode TEXT, collection TEXT, key BLOB, position INTEGER,
        is_kept INTEGER, checksum INTEGER, long_key BLOB, policy BLOB, value BLOB,
        PRIMARY KEY (chaincode, collection, key, position));";

const SELECT_SUMMARIES: &str = "SELECT position, id, time, msp_id, sender, code, is_config, \
                                chaincode, function, is_unreadable FROM transactions";

/// The number of positions reserved for each block. No block has that many transactions, because
/// Fabric's messages have at most 100 MB.
const POSITIONS_PER_BLOCK: i64 = 1 << 24;

/// The SQLite index of a channel's transactions and writes, which answers as of one ledger height.
pub struct LedgerIndex {
    database: Connection,
    /// The ledger height as of which the index answers. Later blocks in the file are ignored.
    pub(super) height: u64,
}

fn to_sql_integer(number: u64) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

fn encode_height(height: Height) -> i64 {
    to_sql_integer(height.block)
        .saturating_mul(POSITIONS_PER_BLOCK)
        .saturating_add(to_sql_integer(height.index))
}

fn decode_height(position: i64) -> Height {
    Height {
        block: (position / POSITIONS_PER_BLOCK).unsigned_abs(),
        index: (position % POSITIONS_PER_BLOCK).unsigned_abs(),
    }
}

/// Reads a list from `group_concat`, which is NULL if it is empty.
fn read_list(row: &Row<'_>, column: &str) -> rusqlite::Result<String> {
    let names: Option<String> = row.get(column)?;
    Ok(names.unwrap_or_default().replace(',', ", "))
}

fn read_summary(row: &Row<'_>) -> rusqlite::Result<Summary> {
    let height = decode_height(row.get("position")?);
    let code = ValidationCode(row.get("code")?);
    Ok(Summary {
        height,
        id: row.get("id")?,
        time: format_rfc3339(row.get("time")?),
        sender: LedgerIdentity {
            msp_id: row.get("msp_id")?,
            name: row.get("sender")?,
            signature: sender_signature_verdict(code, height),
        },
        validity: code.to_string(),
        is_config: row.get("is_config")?,
        chaincode: row.get("chaincode")?,
        function: row.get("function")?,
        is_unreadable: row.get("is_unreadable")?,
        conflict_key: None,
    })
}

impl LedgerIndex {
    /// Opens or creates the index in `file`, for answers as of the ledger height `height`.
    pub(super) fn open(file: &Path, height: u64) -> Result<Self, Error> {
        let database = Connection::open(file)?;
        database.busy_timeout(Duration::from_secs(60))?;
        // A negative cache size is in KiB. The changes of a batch stay in the cache, so that
        // readers wait only for the commit.
        database.execute_batch("PRAGMA cache_size = -32768; PRAGMA cache_spill = OFF")?;
        database.execute_batch(SCHEMA)?;
        Ok(Self { database, height })
    }

    /// The range of block numbers in the index. It begins after 0 if the peers began from a
    /// snapshot.
    pub fn block_range(&self) -> Result<std::ops::Range<u64>, Error> {
        let query = "SELECT (SELECT min(number) FROM blocks), (SELECT max(number) + 1 FROM blocks)";
        let (start, end): (Option<i64>, Option<i64>) =
            self.database.query_row(query, [], |row| row.try_into())?;
        Ok(start.unwrap_or(0).unsigned_abs()..end.unwrap_or(0).unsigned_abs())
    }

    /// The number of the oldest block in the index, which is above 0 if the peers began from a
    /// snapshot. For an empty index, the ledger's height.
    pub fn oldest_block(&self) -> Result<u64, Error> {
        Ok(self.block_range()?.next().unwrap_or(self.height))
    }

    /// Whether the index has this block with the same hash and validation codes, and with the same
    /// commit hash if both have one.
    pub(super) fn has_block(&self, block: &Block) -> Result<bool, Error> {
        let hashes = block.hashes();
        let query = "SELECT 1 FROM blocks WHERE number = ?1 AND hash = ?2 AND codes = ?3
                     AND (commit_hash = ?4 OR commit_hash = x'' OR ?4 = x'')";
        let number = to_sql_integer(block.number());
        let values = params![
            number,
            block.hash(),
            hashes.validation_codes,
            hashes.commit_hash
        ];
        Ok(self.database.prepare(query)?.exists(values)?)
    }

    /// The position after the last transaction that answers cover.
    fn end_position(&self) -> i64 {
        to_sql_integer(self.height).saturating_mul(POSITIONS_PER_BLOCK)
    }

    /// The position of `before`, but at most [`Self::end_position`].
    fn end_position_before(&self, before: Option<Height>) -> i64 {
        match before {
            Some(before) => encode_height(before).min(self.end_position()),
            None => self.end_position(),
        }
    }

    /// The summary of the transaction at this block and position. Fails if the index lacks it.
    pub(super) fn summary(&self, height: Height) -> Result<Summary, Error> {
        let query = format!("{SELECT_SUMMARIES} WHERE position = ?");
        let mut statement = self.database.prepare(&query)?;
        Ok(statement.query_row([encode_height(height)], read_summary)?)
    }

    /// The first transaction for each of at most ten IDs that begin with `prefix`.
    pub fn find_by_id_prefix(&self, prefix: &str) -> Result<Vec<Summary>, Error> {
        let query = format!(
            "{SELECT_SUMMARIES} WHERE position IN (SELECT min(position) FROM transactions
             WHERE id >= ?1 AND id < ?1 || char(1114111) AND position < ?2 GROUP BY id LIMIT 10)"
        );
        let mut statement = self.database.prepare(&query)?;
        let rows = statement.query_map(params![prefix, self.end_position()], read_summary)?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// The newest ten transactions whose function or sender has this name, in any case.
    pub fn find_by_function_or_sender(&self, name: &str) -> Result<Vec<Summary>, Error> {
        let query = format!(
            "{SELECT_SUMMARIES} WHERE (function = ?1 COLLATE NOCASE OR sender = ?1 COLLATE NOCASE)
             AND position < ?2 ORDER BY position DESC LIMIT 10"
        );
        let mut statement = self.database.prepare(&query)?;
        let rows = statement.query_map(params![name, self.end_position()], read_summary)?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// At most `limit` invalid transactions with the keys of their conflicts, the newest first.
    pub fn invalid_transactions(
        &self,
        before: Option<Height>,
        limit: u32,
    ) -> Result<Vec<Summary>, Error> {
        let query = format!(
            "{SELECT_SUMMARIES} WHERE code != 0 AND position < ? ORDER BY position DESC LIMIT ?"
        );
        let mut statement = self.database.prepare(&query)?;
        let end_position = self.end_position_before(before);
        let rows = statement.query_map(params![end_position, limit], read_summary)?;
        rows.map(|row| {
            let mut summary = row?;
            summary.conflict_key = self.conflict_key(summary.height)?;
            Ok(summary)
        })
        .collect()
    }

    /// A warning that state and history may differ from those of the peers, which names the valid
    /// transactions that fabkube cannot decode. `None` if there are none.
    pub fn unreadable_transactions_warning(&self) -> Result<Option<String>, Error> {
        let query = "SELECT position FROM transactions WHERE is_unreadable AND position < ?
                     ORDER BY position";
        let mut statement = self.database.prepare(query)?;
        let rows = statement.query_map([self.end_position()], |row| {
            let Height { block, index } = decode_height(row.get("position")?);
            Ok(format!("{block}.{index}"))
        })?;
        let positions = rows.collect::<Result<Vec<_>, _>>()?;
        if positions.is_empty() {
            return Ok(None);
        }

        let max_listed = 10;
        Ok(Some(format!(
            "keys and values may differ from those of the peers, because fabkube cannot read \
             these valid transactions: {}",
            list_at_most(max_listed, positions.iter())
        )))
    }

    /// Whether the index has this block and all before it, and could read all their writes.
    pub(super) fn has_complete_history_to(&self, block: &Block) -> Result<bool, Error> {
        if !self.has_block(block)? || self.oldest_block()? > 0 {
            return Ok(false);
        }
        let has_unreadable_transactions = self.unreadable_transactions_warning()?.is_some();
        Ok(!has_unreadable_transactions)
    }

    /// At most `limit` blocks before block `before`, the newest first.
    pub fn newest_blocks(&self, before: u64, limit: u64) -> Result<Vec<BlockActivity>, Error> {
        let end = before.min(self.height);
        let start = end.saturating_sub(limit);
        let mut statement = self.database.prepare(
            "SELECT block, max(time) AS last_time,
             sum(valid) AS valid_count, sum(invalid) AS invalid_count,
             group_concat(DISTINCT nullif(chaincode, '')) AS chaincodes,
             group_concat(DISTINCT msp_id) AS orgs
             FROM counts WHERE block >= ? AND block < ? GROUP BY block ORDER BY block DESC",
        )?;
        let rows = statement.query_map([to_sql_integer(start), to_sql_integer(end)], |row| {
            // SQLite has only signed integers.
            let block_number: i64 = row.get("block")?;
            Ok(BlockActivity {
                number: block_number.unsigned_abs(),
                time: format_rfc3339(row.get("last_time")?),
                count: Count {
                    valid: row.get::<_, u32>("valid_count")?.into(),
                    invalid: row.get::<_, u32>("invalid_count")?.into(),
                },
                chaincodes: read_list(row, "chaincodes")?,
                orgs: read_list(row, "orgs")?,
            })
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Counts all transactions by organization, chaincode and period. `now` is in seconds since
    /// 1970.
    pub fn activity(&self, now: i64) -> Result<ChannelActivity, Error> {
        let query = "SELECT time, msp_id, chaincode, valid, invalid FROM counts WHERE block < ?
                     ORDER BY rowid";
        let mut statement = self.database.prepare(query)?;
        let rows = statement.query_map([to_sql_integer(self.height)], |row| {
            Ok(TransactionGroup {
                time: row.get("time")?,
                msp_id: row.get("msp_id")?,
                chaincode: row.get("chaincode")?,
                count: Count {
                    valid: row.get::<_, u32>("valid")?.into(),
                    invalid: row.get::<_, u32>("invalid")?.into(),
                },
            })
        })?;
        let groups = rows.collect::<Result<Vec<_>, _>>()?;
        Ok(ChannelActivity::new(&groups, now))
    }
}
