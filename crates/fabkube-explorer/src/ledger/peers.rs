//! The peers of our orgs, as the source of a ledger's blocks.

use crate::ledger::{self, BlockSource};
use fabkube_deploy::controller::{Caller, NodeFailure, SourceNode, at_node};
use fabkube_desired::DesiredNode;
use fabric_client::Error;
use fabric_client::deliver::BlockPosition;
use fabric_client::peer::PeerClient;
use fabric_proto::common::Block;
use fabric_proto::configtx::Config;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::time::{Duration, Instant};

/// How long a peer is used before the highest one is chosen again. A peer that has stalled still
/// answers.
const RESELECT_PEER_AFTER: Duration = Duration::from_secs(15);

/// A source of a channel's blocks that reads from the peers of its callers' orgs. It asks one peer
/// on one connection, and another one if that fails or lacks a block. It turns to another org only
/// if no peer of the current one can answer.
pub struct Peers {
    /// A user of each org, all for the same channel. Never empty.
    callers: Vec<Caller>,
    /// The index of the caller whose org has answered last.
    current_caller: Cell<usize>,
    /// The peer in use; `None` until one is chosen, and after it has failed.
    current_peer: RefCell<Option<PeerClient>>,
    /// When the current peer was chosen.
    chosen_at: Cell<Instant>,
}

impl Peers {
    /// A block source that reads the caller's channel as that user. Does not connect yet.
    pub fn new(caller: Caller) -> Self {
        Self {
            callers: vec![caller],
            current_caller: Cell::default(),
            current_peer: RefCell::default(),
            chosen_at: Instant::now().into(),
        }
    }

    /// Adds the org of another caller in the same channel, unless this source already has it.
    pub fn add_fallback(&mut self, caller: Caller) {
        if self.callers.iter().all(|known| known.org != caller.org) {
            self.callers.push(caller);
        }
    }

    fn caller(&self) -> &Caller {
        &self.callers[self.current_caller.get()]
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
            .choose_node(needed_block.map(BlockPosition::Number))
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

    /// The best node of the current org, or else that of the org which answers first, and which
    /// then becomes the current one. If all fail, the error is that of the current org.
    async fn choose_node(
        &self,
        needed_block: Option<BlockPosition>,
    ) -> Result<SourceNode<'_>, NodeFailure> {
        let ask = |index: usize| async move {
            let source = self.callers[index]
                .node_with_highest_ledger(needed_block)
                .await?;
            self.current_caller.set(index);
            Ok::<_, NodeFailure>(source)
        };
        let current_index = self.current_caller.get();
        let failure = match ask(current_index).await {
            Ok(source) => return Ok(source),
            Err(failure) => failure,
        };

        // All at once, so that the timeouts of several silent orgs do not add up.
        let mut answers: FuturesUnordered<_> = (0..self.callers.len())
            .filter(|index| *index != current_index)
            .map(ask)
            .collect();
        while let Some(answer) = answers.next().await {
            if answer.is_ok() {
                return answer;
            }
        }
        Err(failure)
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
        let channel = &self.caller().channel;
        self.call_peer(None, async |peer| peer.height(channel).await)
            .await
    }

    async fn config(&self) -> Result<Config, NodeFailure> {
        let channel = &self.caller().channel;
        self.call_peer(None, async |peer| peer.config(channel).await)
            .await
    }

    async fn block(&self, number: u64) -> Result<Option<Block>, NodeFailure> {
        let channel = &self.caller().channel;
        let position = BlockPosition::Number(number);
        self.call_peer_or_none(number, async |peer| {
            peer.blocks(channel).get(position).await
        })
        .await
    }

    async fn block_with_transaction(&self, id: &str) -> Result<Option<Block>, NodeFailure> {
        let channel = &self.caller().channel;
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
            let deliver_service = peer.blocks(&self.caller().channel);
            let mut blocks = deliver_service.follow(remaining_blocks.start);
            while !remaining_blocks.is_empty()
                && let Some(Ok(block)) = blocks.next().await
            {
                on_block(block).await?;
                remaining_blocks.start += 1;
            }
        }

        // If the current peer has failed, other nodes deliver the remaining blocks. If no org
        // answers now, `follow_blocks` waits for the current one.
        if !remaining_blocks.is_empty() {
            let _ = self.choose_peer(Some(remaining_blocks.start)).await;
        }
        self.caller()
            .follow_blocks(remaining_blocks, on_block)
            .await
    }
}
