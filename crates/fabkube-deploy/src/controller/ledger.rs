//! Reads a channel as one user, from whichever node of the user's org answers.

use super::NetworkClient;
use crate::controller::NodeFailure;
use fabkube_crypto::Credentials;
use fabkube_desired::DesiredNode;
use fabkube_network::Role;
use fabkube_pipeline::commands::SelectedCaller;
use fabric_client::Error;
use fabric_client::deliver::{BlockPosition, BlockStream};
use fabric_client::peer::PeerClient;
use fabric_proto::common::Block;
use fabric_proto::signer::Signer;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long other nodes get to show a higher ledger after the first node has answered.
const LATE_ANSWER_TIMEOUT: Duration = Duration::from_millis(300);

/// How long `follow_blocks` waits for a node to return.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(120);

/// The pause before a node is asked again.
pub const POLL_PERIOD: Duration = Duration::from_secs(1);

/// Returns a function for `map_err` that adds the node's name to an error.
pub fn at_node(node: &DesiredNode) -> impl Fn(Error) -> NodeFailure {
    |error| NodeFailure::new(node, error)
}

/// A user who reads one channel and calls its chaincodes, through the nodes of the user's org.
#[derive(Clone)]
pub struct Caller {
    pub live: Rc<NetworkClient>,
    /// The `DesiredOrg::name` of the org whose nodes are called: that of the user, if it has any.
    pub org: String,
    /// The credentials that sign the user's requests.
    pub user: Arc<Credentials>,
    pub channel: String,
}

/// A node from which a channel can be read, with an open connection.
pub struct SourceNode<'a> {
    pub node: &'a DesiredNode,
    /// The number of blocks in the node's ledger of the channel.
    pub height: u64,
    /// The client for the node if it is a peer; `None` for an orderer.
    pub peer: Option<PeerClient>,
    blocks: BlockStream,
}

impl NetworkClient {
    /// The encoded genesis block of a channel, from the first orderer that delivers it; `None` if
    /// none does.
    pub async fn genesis_block(&self, channel: &str) -> Option<Vec<u8>> {
        for node in self.desired.orderers() {
            if let Ok(orderer) = self.orderer_client_as_admin(node, channel)
                && let Ok(block) = orderer.blocks(channel).get(BlockPosition::Number(0)).await
            {
                return Some(block.to_bytes());
            }
        }
        None
    }
}

impl Caller {
    /// Connects a user of the project to its running network.
    pub fn new(live: Rc<NetworkClient>, caller: SelectedCaller) -> Self {
        Self {
            org: live.desired.orgs[caller.org.index()].name.clone(),
            user: caller.user,
            channel: caller.channel,
            live,
        }
    }

    /// Whether the files let the user's org write to the channel.
    pub fn may_write(&self) -> bool {
        let channel = self.live.desired.channel(&self.channel);
        channel.is_none_or(|channel| channel.may_write(&self.user.identity().mspid))
    }

    /// Whether the user's org has peers in the channel. Only peers know which transactions are
    /// valid.
    pub fn has_peers(&self) -> bool {
        self.channel_nodes(Role::Peer)
            .iter()
            .any(|node| node.org == self.org)
    }

    /// Fetches one block of the channel. Fails if no node of the user's org delivers it.
    pub async fn block(&self, position: BlockPosition) -> Result<Block, NodeFailure> {
        let SourceNode { node, blocks, .. } = self.node_with_highest_ledger(Some(position)).await?;
        blocks.get(position).await.map_err(at_node(node))
    }

    /// The number of blocks in the channel.
    pub async fn height(&self) -> Result<u64, NodeFailure> {
        Ok(self.node_with_highest_ledger(None).await?.height)
    }

    /// Passes on each block in a range once, in order, and waits for those that do not exist yet.
    /// Continues at another node if one fails, and gives up after two minutes without any.
    pub async fn follow_blocks<E: From<NodeFailure>>(
        &self,
        mut remaining_blocks: Range<u64>,
        mut on_block: impl AsyncFnMut(Block) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut last_answer_at = Instant::now();
        // The block that the last source lacked, which the next source must have.
        let mut missing_block = None;
        while !remaining_blocks.is_empty() {
            let source = match self.node_with_highest_ledger(missing_block).await {
                Ok(source) => source,
                Err(failure) => {
                    let is_block_unavailable = missing_block.is_some();
                    let has_timed_out = last_answer_at.elapsed() > RECONNECT_TIMEOUT;
                    if is_block_unavailable || has_timed_out {
                        return Err(failure.into());
                    }
                    tokio::time::sleep(POLL_PERIOD).await;
                    continue;
                }
            };

            // A node rejects a start block above its height.
            let first_block = remaining_blocks.start.min(source.height);
            let mut blocks = source.blocks.follow(first_block);
            while !remaining_blocks.is_empty()
                && let Some(answer) = blocks.next().await
            {
                match answer {
                    // A source that lags repeats blocks that were already delivered.
                    Ok(block) if block.number() < remaining_blocks.start => {}
                    Ok(block) => {
                        on_block(block).await?;
                        remaining_blocks.start += 1;
                        missing_block = None;
                    }
                    Err(Error::NotFound(_)) if missing_block.is_none() => {
                        missing_block = Some(BlockPosition::Number(remaining_blocks.start));
                    }
                    // The channel is idle, or the node is frozen. Reconnecting shows which.
                    Err(Error::Timeout(_)) if remaining_blocks.start >= source.height => {}
                    Err(error)
                        if error.is_transient() && last_answer_at.elapsed() < RECONNECT_TIMEOUT =>
                    {
                        tokio::time::sleep(POLL_PERIOD).await;
                        break;
                    }
                    Err(error) => return Err(NodeFailure::new(source.node, error).into()),
                }
                last_answer_at = Instant::now();
            }
        }
        Ok(())
    }

    /// The org's node with the highest ledger, among those that answer promptly and have the
    /// `needed_block`. A peer that has started from a snapshot lacks older blocks.
    pub async fn node_with_highest_ledger(
        &self,
        needed_block: Option<BlockPosition>,
    ) -> Result<SourceNode<'_>, NodeFailure> {
        let mut answers: FuturesUnordered<_> = self
            .live
            .desired
            .nodes
            .iter()
            .filter(|node| node.org == self.org)
            // Only peers can answer queries, so they come before the orderers of their org.
            .filter(|node| node.role == Role::Peer || !self.has_peers())
            .map(|node| async move {
                self.connect_to_source(node, needed_block)
                    .await
                    .map_err(at_node(node))
            })
            .collect();

        let mut failure_to_report = NodeFailure {
            node: self.org.clone(),
            error: Error::NotFound("it has no nodes".to_owned()),
        };
        let mut best_source = loop {
            match answers.next().await {
                Some(Ok(source)) => break source,
                Some(Err(failure)) => {
                    // `NotFound` is the least telling error: a node that fails differently may
                    // have the channel or the block.
                    if matches!(failure_to_report.error, Error::NotFound(_)) {
                        failure_to_report = failure;
                    }
                }
                None => return Err(failure_to_report),
            }
        };

        // Slower nodes get a little more time, in case one has a higher ledger.
        let deadline = tokio::time::Instant::now() + LATE_ANSWER_TIMEOUT;
        while let Ok(Some(answer)) = tokio::time::timeout_at(deadline, answers.next()).await {
            if let Ok(source) = answer
                && source.height > best_source.height
            {
                best_source = source;
            }
        }
        Ok(best_source)
    }

    /// Connects to a node as the user, and reads its height. Fails with `NotFound` if the node has
    /// not joined the channel, or lacks the `needed_block`.
    async fn connect_to_source<'a>(
        &self,
        node: &'a DesiredNode,
        needed_block: Option<BlockPosition>,
    ) -> fabric_client::Result<SourceNode<'a>> {
        let height_from_blocks = async |blocks: &BlockStream| {
            let newest_block = blocks.get(BlockPosition::Newest).await?;
            Ok(newest_block.number().saturating_add(1))
        };
        let (height_result, block_client, peer) = match node.role {
            Role::Peer => {
                let peer = self.live.peer_client(node, &self.user)?;
                let block_client = peer.blocks(&self.channel);
                // A peer answers the query for its height only to users of its own org.
                let height_result = if self.user.identity().mspid == node.msp_id {
                    peer.height(&self.channel).await
                } else {
                    height_from_blocks(&block_client).await
                };
                (height_result, block_client, Some(peer))
            }
            Role::Orderer => {
                let block_client = self
                    .live
                    .orderer_client(node, &self.user)?
                    .blocks(&self.channel);
                let height_result = height_from_blocks(&block_client).await;
                (height_result, block_client, None)
            }
        };
        let height = height_result.map_err(|error| match error {
            Error::NotFound(_) => Error::NotFound(format!("it has not joined `{}`", self.channel)),
            error => error,
        })?;

        if let Some(needed_position) = needed_block
            && let Err(Error::NotFound(_)) = block_client.get(needed_position).await
        {
            let newest_number = height.saturating_sub(1);
            return Err(Error::NotFound(match needed_position {
                BlockPosition::Number(number) if number > newest_number => format!(
                    "block {number} does not exist: the newest block of `{}` is {newest_number}",
                    self.channel
                ),
                _ => "it has started from a snapshot, and lacks older blocks; ask the orderers \
                      with `--org`"
                    .to_owned(),
            }));
        }
        Ok(SourceNode {
            node,
            height,
            peer,
            blocks: block_client,
        })
    }
}
