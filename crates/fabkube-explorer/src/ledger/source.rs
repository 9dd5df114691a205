//! Where blocks come from, and what can go wrong.

use fabkube_deploy::controller::NodeFailure;
use fabric_proto::common::Block;
use fabric_proto::configtx::Config;
use std::ops::Range;

/// Why a ledger cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A call to a peer failed.
    #[error(transparent)]
    Peer(#[from] NodeFailure),
    /// The user has named a transaction, block, key or page that does not exist. The text is the
    /// whole message.
    #[error("{0}")]
    NotFound(String),
    /// The block with this number is damaged, or does not match the blocks in the index.
    #[error("block {0} does not fit the hash chain of its ledger")]
    BrokenChain(u64),
    /// SQLite failed to read or write the index.
    #[error("cannot use the index of the ledger: {0}")]
    Index(#[from] rusqlite::Error),
    /// The content of the index is inconsistent, such as a row with a wrong checksum.
    #[error("the index of the ledger is damaged")]
    DamagedIndex,
    /// The folder of the indexes cannot be used.
    #[error(transparent)]
    Cache(#[from] fabkube_fs::Error),
}

/// A source of one channel's blocks: its peers, or recorded blocks.
#[expect(async_fn_in_trait, reason = "everything runs on one thread")]
pub trait BlockSource {
    /// The height of the ledger: the number of its newest block plus one.
    async fn height(&self) -> Result<u64, NodeFailure>;

    /// The channel's current configuration.
    async fn config(&self) -> Result<Config, NodeFailure>;

    /// Fetches the block with this number. `None` if it does not exist yet, or is older than the
    /// snapshot that the peers began from.
    async fn block(&self, number: u64) -> Result<Option<Block>, NodeFailure>;

    /// Fetches the block with the first transaction that has this ID; `None` if there is none.
    async fn block_with_transaction(&self, id: &str) -> Result<Option<Block>, NodeFailure>;

    /// Calls `on_block` for every block in a range of block numbers, in order.
    async fn stream(
        &self,
        range: Range<u64>,
        on_block: impl AsyncFnMut(Block) -> Result<(), Error>,
    ) -> Result<(), Error>;
}
