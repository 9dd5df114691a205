//! Answers questions about one channel: from single blocks where that is enough, and otherwise from
//! the index, which it builds and repairs.

use super::conflict::Search;
use super::explanation::Explanation;
use super::index::LedgerIndex;
use super::source::{BlockSource, Error};
use super::transaction::{Summary, TransactionDetails};
use super::value::Value;
use super::{policy, run_blocking};
use fabkube_model::diag::Progress;
use fabkube_model::fs::Dir;
use fabkube_model::words::first_few;
use fabric_proto::block::{BlockTransaction, ValidationCode};
use fabric_proto::common::Block;
use fabric_proto::configtx::Config;
use fabric_proto::effects::Height;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How far the search for a conflict goes back, in blocks.
const SEARCH_DEPTH: u64 = 1000;

/// The size in bytes above which fetched blocks are saved to the index.
const BATCH_BYTES: usize = 16 << 20;
/// The time after which fetched blocks are saved to the index, however small they are.
const BATCH_TIME: Duration = Duration::from_secs(2);

/// The length of a whole transaction ID, in hex digits.
pub const ID_LENGTH: usize = 64;

/// Parses the place of a transaction, written as `BLOCK.POSITION`; `None` for any other text.
pub fn parse_height(text: &str) -> Option<Height> {
    let (block, index) = text.split_once('.')?;
    Some(Height {
        block: block.parse().ok()?,
        index: index.parse().ok()?,
    })
}

/// Reads the blocks, transactions and state of one channel, from `source` and a local index.
pub struct LedgerBrowser<S> {
    pub channel: String,
    /// Where the channel's blocks come from, usually its peers.
    pub source: S,
    /// The folder with the ledger indexes of the network, one SQLite file for each channel.
    pub cache: Dir,
}

/// A transaction with the block that contains it.
pub struct LocatedTransaction {
    block: Block,
    pub transaction: BlockTransaction,
}

impl LocatedTransaction {
    fn within(block: Block, is_it: impl Fn(&BlockTransaction) -> bool) -> Option<Self> {
        let transaction = block.transactions().into_iter().find(is_it)?;
        Some(Self { block, transaction })
    }

    /// The previous value for each write. Empty unless the index in this file has the block and
    /// all before it.
    fn values_before(&self, file: &Path) -> Result<Vec<Option<Value>>, Error> {
        let index = LedgerIndex::open(file, self.block.number())?;
        if !index.has(&self.block)?
            || index.oldest_block()? > 0
            || index.unreadable_warning()?.is_some()
        {
            return Ok(Vec::new());
        }
        let values = self.transaction.effects.writes.iter().map(|write| {
            let value = index.value_before(&write.key, self.transaction.height)?;
            Ok(value.map(|value| Value::of(&write.key, &value)))
        });
        values.collect()
    }
}

impl<S: BlockSource> LedgerBrowser<S> {
    /// Fetches the block with this number. Fails with [`Error::Unknown`] if it does not exist yet,
    /// or is older than the snapshot that the peers began from.
    pub async fn block(&self, number: u64) -> Result<Block, Error> {
        if let Some(block) = self.source.block(number).await? {
            return Ok(block);
        }
        let channel = &self.channel;
        let newest = self.source.height().await?.saturating_sub(1);
        Err(Error::Unknown(if number > newest {
            format!("block {number} does not exist: the newest of `{channel}` is {newest}")
        } else {
            format!("the peers began from a snapshot, and do not have block {number}")
        }))
    }

    /// Finds and describes a transaction by its ID, a unique prefix of the ID, or `BLOCK.POSITION`,
    /// which config transactions need because they have no ID. A prefix is looked up in the index.
    /// Fails with [`Error::Unknown`] if no transaction matches, or several do.
    pub async fn find(
        &self,
        id: &str,
        progress: &dyn Progress,
    ) -> Result<TransactionDetails, Error> {
        if let Some(height) = parse_height(id) {
            return self.transaction(height, progress).await;
        }
        if id.len() >= ID_LENGTH {
            return match self.locate(id).await? {
                Some(found) => self.describe(found, progress).await,
                None => Err(self.unknown(id).await),
            };
        }

        match &self.indexed(progress, |index| index.with_id(id)).await?[..] {
            [] => Err(self.unknown(id).await),
            [only] => self.transaction(only.height, progress).await,
            all => Err(Error::Unknown(format!(
                "several transactions begin with `{id}`: {}",
                first_few(3, all.iter().map(|one| format!("{:.16}", one.id)))
            ))),
        }
    }

    /// Asks the peers for the first transaction with this whole ID.
    pub async fn locate(&self, id: &str) -> Result<Option<LocatedTransaction>, Error> {
        let Some(block) = self.source.block_with(id).await? else {
            return Ok(None);
        };
        let id = id.to_owned();
        Ok(run_blocking(move || LocatedTransaction::within(block, |one| one.id == id)).await)
    }

    async fn unknown(&self, id: &str) -> Error {
        let limit = match self.source.block(0).await {
            Ok(None) => " since the snapshot that its peers began from",
            _ => "",
        };
        Error::Unknown(format!(
            "`{}` has no transaction `{id}`{limit}",
            self.channel
        ))
    }

    /// Describes the transaction at this block and position. Fails with [`Error::Unknown`] if there
    /// is none.
    pub async fn transaction(
        &self,
        height: Height,
        progress: &dyn Progress,
    ) -> Result<TransactionDetails, Error> {
        let block = self.block(height.block).await?;
        let found =
            run_blocking(move || LocatedTransaction::within(block, |one| one.height == height));
        let Some(found) = found.await else {
            let message = format!("block {} has no transaction {}", height.block, height.index);
            return Err(Error::Unknown(message));
        };
        self.describe(found, progress).await
    }

    async fn describe(
        &self,
        found: LocatedTransaction,
        progress: &dyn Progress,
    ) -> Result<TransactionDetails, Error> {
        let config = self.config_before(&found.block).await?.unwrap_or_default();
        // The previous values are optional, so the index is not built for them.
        let has_index = self.cache.exists(&self.file()).unwrap_or(false);
        let file = self.cache.real().join(self.file());
        let (mut described, found, config) = run_blocking(move || {
            let mut described = TransactionDetails::new(&found.transaction, &config);
            if has_index && let Ok(before) = found.values_before(&file) {
                for (written, before) in described.writes.iter_mut().zip(before) {
                    written.before = Some(before);
                }
            }
            (described, found, config)
        })
        .await;

        let block = found.block;
        let transaction = &found.transaction;
        if transaction.is_config
            && let Some(old) = &config.channel_group
            && let Some(new) = block.config().ok().and_then(|config| config.channel_group)
        {
            let changes = fabkube_generate::channel::between(old, &new);
            described.changes = changes
                .iter()
                .map(fabkube_generate::channel::ConfigChange::as_in_plan)
                .collect();
        }
        match transaction.code {
            ValidationCode::MVCC_READ_CONFLICT | ValidationCode::PHANTOM_READ_CONFLICT => {
                described.explanation = Some(self.conflict(block, transaction).await?);
            }
            // Any older transaction can have given a key a policy of its own.
            ValidationCode::ENDORSEMENT_POLICY_FAILURE => {
                let explain =
                    |index: &LedgerIndex| policy::explain(transaction, &described, &config, index);
                described.explanation = Some(self.indexed(progress, explain).await?);
            }
            ValidationCode::DUPLICATE_TXID => {
                let first = self.locate(&transaction.id).await?;
                if let Some(explanation) = &mut described.explanation {
                    explanation.winner = first.map(|first| Summary::new(&first.transaction));
                }
            }
            _ => {}
        }
        Ok(described)
    }

    async fn conflict(&self, block: Block, loser: &BlockTransaction) -> Result<Explanation, Error> {
        let mut search = Search::new(loser);
        let mut found = search.look_at(&run_blocking(move || block.transactions()).await);
        let mut depth = 0;
        while found.is_none()
            && !search.is_over()
            && depth < SEARCH_DEPTH.min(loser.height.block)
            && let Some(block) = self.source.block(loser.height.block - depth - 1).await?
        {
            found = search.look_at(&run_blocking(move || block.transactions()).await);
            depth += 1;
        }
        Ok(found.unwrap_or_else(|| search.give_up(depth)))
    }

    /// The configuration by which a block was validated, if it is known.
    async fn config_before(&self, block: &Block) -> Result<Option<Config>, Error> {
        let number = match block.last_config() {
            _ if block.number() == 0 => None,
            Ok(number) if number == block.number() => self.last_config(number - 1).await?,
            number => number.ok(),
        };
        let Some(number) = number else {
            return Ok(None);
        };
        if let Some(block) = self.source.block(number).await? {
            return Ok(block.config().ok());
        }
        // Peers that began from a snapshot lack that block, but it may still be in force.
        let current = self.source.config().await?;
        let newest = self.source.height().await?.saturating_sub(1);
        Ok((self.last_config(newest).await? == Some(number)).then_some(current))
    }

    async fn last_config(&self, number: u64) -> Result<Option<u64>, Error> {
        let block = self.source.block(number).await?;
        Ok(block.and_then(|block| block.last_config().ok()))
    }

    /// The name of the channel's index file. Increase the number in it when the tables change.
    fn file(&self) -> PathBuf {
        format!("{}.2.sqlite", self.channel).into()
    }

    /// Estimates how many blocks the index lacks, if the ledger has this height.
    pub fn unindexed_blocks(&self, height: u64) -> u64 {
        let known = self.open(height).and_then(|index| index.blocks());
        height.saturating_sub(known.map_or(0, |known| known.end))
    }

    fn open(&self, height: u64) -> Result<LedgerIndex, Error> {
        self.cache.make_private()?;
        LedgerIndex::open(&self.cache.real().join(self.file()), height)
    }

    /// Brings the index up to date, and reads it. An index that is damaged, or belongs to another
    /// ledger, is built again.
    pub async fn indexed<T>(
        &self,
        progress: &dyn Progress,
        read: impl Fn(&LedgerIndex) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let attempt = async || {
            let index = self.update(progress).await;
            progress.end();
            read(&index?)
        };
        match attempt().await {
            Err(Error::Index(_) | Error::DamagedIndex | Error::BrokenChain(_)) => {
                self.cache.remove(&self.file())?;
                attempt().await
            }
            result => result,
        }
    }

    async fn update(&self, progress: &dyn Progress) -> Result<LedgerIndex, Error> {
        let height = self.source.height().await?;
        let index = self.open(height)?;
        let Range {
            start: mut first,
            end: mut next,
        } = index.blocks()?;
        if first >= next {
            first = self.first_block(height).await?;
            next = first;
        } else {
            // The peers must have the last block of the index, and none before its first.
            let common = next.min(height).saturating_sub(1);
            let last = self.source.block(common).await?;
            let has_older = first > 0 && matches!(self.source.block(first - 1).await, Ok(Some(_)));
            if has_older || !last.map_or(Ok(false), |block| index.has(&block))? {
                return Err(Error::BrokenChain(common));
            }
        }
        if next >= height {
            return Ok(index);
        }

        let missing = usize::try_from(height - next).unwrap_or(usize::MAX);
        let task = format!("reading the blocks of `{}`", self.channel);
        progress.begin(&task, missing);
        let mut batch = Vec::new();
        let mut bytes = 0;
        let mut saved = Instant::now();
        let add = async |block: Block| {
            progress.step();
            bytes += block.size();
            batch.push(block);
            if bytes > BATCH_BYTES || saved.elapsed() > BATCH_TIME {
                self.append(std::mem::take(&mut batch), first).await?;
                bytes = 0;
                saved = Instant::now();
            }
            Ok(())
        };
        self.source.stream(next..height, add).await?;
        self.append(batch, first).await?;
        Ok(index)
    }

    async fn append(&self, blocks: Vec<Block>, first: u64) -> Result<(), Error> {
        let index = self.open(first)?;
        run_blocking(move || index.append(&blocks, first)).await
    }

    /// The oldest block that the peers have.
    async fn first_block(&self, height: u64) -> Result<u64, Error> {
        let mut unknown = 0..height;
        let mut number = 0;
        while !unknown.is_empty() {
            match self.source.block(number).await? {
                Some(_) => unknown.end = number,
                None => unknown.start = number + 1,
            }
            number = unknown.start.midpoint(unknown.end);
        }
        Ok(unknown.start)
    }
}
