//! Where blocks come from, and what can go wrong.

use fabric_proto::common::Block;
use fabric_proto::configtx::Config;
use std::ops::Range;

/// A failed call, with the node that was called.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{node}: {error}")]
pub struct NodeFailure {
    pub node: String,
    pub error: fabric_client::Error,
}

/// Why a ledger cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Peer(#[from] NodeFailure),
    /// The user has named a transaction or a block that does not exist.
    #[error("{0}")]
    Unknown(String),
    #[error("block {0} does not fit the hash chain of its ledger")]
    BrokenChain(u64),
    #[error("cannot use the index of the ledger: {0}")]
    Index(#[from] rusqlite::Error),
    #[error("the index of the ledger is damaged")]
    DamagedIndex,
    #[error(transparent)]
    Cache(#[from] fabkube_model::fs::Error),
}

/// The peers of a channel, or recorded blocks.
#[expect(async_fn_in_trait, reason = "everything runs on one thread")]
pub trait BlockSource {
    /// The number of blocks.
    async fn height(&self) -> Result<u64, NodeFailure>;

    /// The current configuration.
    async fn config(&self) -> Result<Config, NodeFailure>;

    /// `None` if it does not exist yet, or is older than the snapshot that the peers began from.
    async fn block(&self, number: u64) -> Result<Option<Block>, NodeFailure>;

    /// The block with the first transaction that has this ID.
    async fn block_with(&self, id: &str) -> Result<Option<Block>, NodeFailure>;

    /// Passes on each block of a range, in order.
    async fn stream(
        &self,
        range: Range<u64>,
        each: impl AsyncFnMut(Block) -> Result<(), Error>,
    ) -> Result<(), Error>;
}
