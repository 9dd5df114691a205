//! Joins and leaves channels.

use super::{Error, Executor, ignore_already_exists};
use crate::controller::NodeFailure;
use crate::controller::ledger::{POLL_PERIOD, at_node};
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_kubernetes::REQUEST_TIMEOUT;
use fabkube_network::{Listener, Role};
use fabkube_reconcile::action::JoinSource;
use fabric_client::deliver::BlockPosition;
use fabric_client::participation::Participation;
use std::time::Duration;
use tokio::time::sleep;

/// How long an orderer's pod gets to delete the consensus log of a channel that it has left. It
/// looks for logs without a ledger once a second; a join before that would use the old log.
const CONSENSUS_LOG_DELETION_TIME: Duration = Duration::from_secs(3);

/// How long a peer gets to join a channel. It is slow, because a ledger has several databases.
const PEER_JOIN_TIMEOUT: Duration = REQUEST_TIMEOUT.saturating_mul(3);

impl Executor<'_> {
    /// Joins a peer or an orderer to a channel, with the block or snapshot of `join_source`.
    /// Succeeds if the node has already joined.
    pub(super) async fn join(
        &self,
        node: &DesiredNode,
        channel: &str,
        join_source: &JoinSource,
    ) -> Result<(), Error> {
        let block = match join_source {
            JoinSource::Genesis => self.genesis_artifact(channel)?.to_vec(),
            JoinSource::GenesisFromNode(source_key) => {
                self.fetch_block(source_key, channel, BlockPosition::Number(0))
                    .await?
            }
            JoinSource::ConfigBlock(source_key) => {
                self.fetch_block(source_key, channel, BlockPosition::Config)
                    .await?
            }
            JoinSource::Snapshot(source_key) => {
                let source_node = self.node(source_key)?;
                return self.join_by_snapshot(node, source_node, channel).await;
            }
        };

        match node.role {
            Role::Orderer => {
                ignore_already_exists(node, self.participation_client(node)?.join(&block).await)?;
            }
            Role::Peer => {
                let peer = self.peer_client(node, PEER_JOIN_TIMEOUT)?;
                ignore_already_exists(node, peer.join(&block).await)?;
            }
        }
        Ok(())
    }

    /// Removes a channel from an orderer, and waits until its ledger is deleted. Succeeds if the
    /// orderer does not have the channel.
    pub(super) async fn leave(
        &self,
        orderer: &DesiredNode,
        channel: &str,
    ) -> Result<(), NodeFailure> {
        // The cached hash would be wrong if the orderer later joins with another genesis block.
        self.live
            .with_session(orderer, |session| session.genesis_hashes.remove(channel));
        let mut client = self.participation_client(orderer)?;
        match client.remove(channel).await {
            Err(fabric_client::Error::NotFound(_)) => {}
            result => result.map_err(at_node(orderer))?,
        }

        // Wait until the orderer has deleted the ledger, which it does in the background.
        loop {
            let channels = client.channels().await.map_err(at_node(orderer))?;
            let is_still_listed = channels.iter().any(|name| name == channel);
            if !is_still_listed {
                break;
            }
            sleep(POLL_PERIOD).await;
        }
        sleep(CONSENSUS_LOG_DELETION_TIME).await;
        Ok(())
    }

    /// Fetches one block of a channel from a node, and returns its encoded bytes.
    async fn fetch_block(
        &self,
        node: &NamespacedName,
        channel: &str,
        position: BlockPosition,
    ) -> Result<Vec<u8>, Error> {
        let node = self.node(node)?;
        let blocks = self
            .live
            .block_stream(node, channel)
            .map_err(at_node(node))?;
        Ok(blocks
            .get(position)
            .await
            .map_err(at_node(node))?
            .to_bytes())
    }

    fn participation_client(&self, orderer: &DesiredNode) -> Result<Participation, NodeFailure> {
        self.live
            .endpoint(orderer, Listener::Admin, Some(self.admin(orderer)?))
            .map(Participation::new)
            .map_err(at_node(orderer))
    }

    /// The encoded genesis block of a channel, or the update that creates it through the system
    /// channel. Fails if the payload has neither.
    pub(super) fn genesis_artifact(&self, channel: &str) -> Result<&[u8], Error> {
        self.apply_inputs
            .payload
            .genesis_artifacts
            .get(channel)
            .map(Vec::as_slice)
            .ok_or_else(|| Error::Outdated(format!("`{channel}` has no genesis block")))
    }
}
