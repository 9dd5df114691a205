//! The peers of one org, as the source of a ledger's blocks.

use crate::ledger::{self, BlockSource};
use fabkube_deploy::controller::{Caller, NodeFailure, at_node};
use fabkube_desired::DesiredNode;
use fabric_client::Error;
use fabric_client::deliver::BlockPosition;
use fabric_client::peer::PeerClient;
use fabric_proto::common::Block;
use fabric_proto::configtx::Config;
use futures_util::StreamExt;
use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::time::{Duration, Instant};

/// How long a peer is used before the highest one is chosen again. A peer that has stalled still
/// answers.
const RESELECT_PEER_AFTER: Duration = Duration::from_secs(15);

/// A source of a channel's blocks that reads from the peers of the caller's org. It asks one peer
/// on one connection, and another one if that fails or lacks a block.
pub struct Peers {
    caller: Caller,
    /// The peer in use; `None` until one is chosen, and after it has failed.
    current_peer: RefCell<Option<PeerClient>>,
    /// When the current peer was chosen.
    chosen_at: Cell<Instant>,
}

impl Peers {
    /// A block source that reads the caller's channel as that user. Does not connect yet.
    pub fn new(caller: Caller) -> Self {
        Self {
            caller,
            current_peer: RefCell::default(),
            chosen_at: Instant::now().into(),
        }
    }

    /// Makes a call at the current peer. If that fails, it chooses a peer that has the
    /// `needed_block`, and calls once more.
    async fn call_peer<T>(
        &self,
        needed_block: Option<u64>,
        call: impl AsyncFn(&PeerClient) -> fabric_client::Result<T>,
    ) -> Result<T, NodeFailure> {
        let current_peer = self.current_peer.borrow().clone();
        if let Some(peer) = current_peer {
            match call(&peer).await {
                Ok(answer) => return Ok(answer),
                // This peer works, but another one may have the block.
                Err(Error::NotFound(_)) => {}
                Err(_) => {
                    self.current_peer.replace(None);
                }
            }
        }

        let (node, peer) = self.choose_peer(needed_block).await?;
        call(&peer).await.map_err(at_node(node))
    }

    /// Connects to the best peer that has the `needed_block`, and makes it the current peer.
    async fn choose_peer(
        &self,
        needed_block: Option<u64>,
    ) -> Result<(&DesiredNode, PeerClient), NodeFailure> {
        let source = self
            .caller
            .node_with_highest_ledger(needed_block.map(BlockPosition::Number))
            .await?;
        let Some(peer) = source.peer else {
            // The source is an orderer.
            let reason = "only peers know which transactions are valid";
            let error = Error::Unsupported(reason.to_owned());
            return Err(NodeFailure::new(source.node, error));
        };
        self.current_peer.replace(Some(peer.clone()));
        self.chosen_at.set(Instant::now());
        Ok((source.node, peer))
    }

    /// Makes a call like [`Self::call_peer`], but returns `None` if the block or transaction is not
    /// found.
    async fn call_peer_or_none<T>(
        &self,
        needed_block: u64,
        call: impl AsyncFn(&PeerClient) -> fabric_client::Result<T>,
    ) -> Result<Option<T>, NodeFailure> {
        if self.current_peer.borrow().is_none() {
            // Choose a peer first, so that a missing channel is not taken for a missing block.
            let no_needed_block = None;
            self.choose_peer(no_needed_block).await?;
        }
        match self.call_peer(Some(needed_block), call).await {
            Err(failure) if matches!(failure.error, Error::NotFound(_)) => Ok(None),
            answer => answer.map(Some),
        }
    }
}

impl BlockSource for Peers {
    async fn height(&self) -> Result<u64, NodeFailure> {
        if self.chosen_at.get().elapsed() > RESELECT_PEER_AFTER {
            self.current_peer.take();
        }
        let channel = &self.caller.channel;
        self.call_peer(None, async |peer| peer.height(channel).await)
            .await
    }

    async fn config(&self) -> Result<Config, NodeFailure> {
        let channel = &self.caller.channel;
        self.call_peer(None, async |peer| peer.config(channel).await)
            .await
    }

    async fn block(&self, number: u64) -> Result<Option<Block>, NodeFailure> {
        let channel = &self.caller.channel;
        let position = BlockPosition::Number(number);
        self.call_peer_or_none(number, async |peer| {
            peer.blocks(channel).get(position).await
        })
        .await
    }

    async fn block_with_transaction(&self, id: &str) -> Result<Option<Block>, NodeFailure> {
        let channel = &self.caller.channel;
        self.call_peer_or_none(0, async |peer| {
            peer.block_with_transaction(channel, id).await
        })
        .await
    }

    async fn stream(
        &self,
        mut remaining_blocks: Range<u64>,
        mut on_block: impl AsyncFnMut(Block) -> Result<(), ledger::Error>,
    ) -> Result<(), ledger::Error> {
        let current_peer = self.current_peer.borrow().clone();
        if let Some(peer) = current_peer {
            let deliver_service = peer.blocks(&self.caller.channel);
            let mut blocks = deliver_service.follow(remaining_blocks.start);
            while !remaining_blocks.is_empty()
                && let Some(Ok(block)) = blocks.next().await
            {
                on_block(block).await?;
                remaining_blocks.start += 1;
            }
        }

        // If the current peer has failed, other nodes deliver the remaining blocks.
        self.caller.follow_blocks(remaining_blocks, on_block).await
    }
}
