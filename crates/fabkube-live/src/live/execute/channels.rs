//! Joins and leaves channels.

use super::{Error, Executor, done};
use crate::cluster::REQUEST_DEADLINE;
use crate::ledger::Failure;
use crate::live::ledger::{POLL_PERIOD, at};
use crate::reconcile::action::Source;
use fabkube_generate::desired::Node;
use fabkube_model::network::{Listener, Role};
use fabric_client::{Blocks, Participation, Position};
use std::time::Duration;
use tokio::time::sleep;

/// An orderer's pod looks for consensus logs without a ledger once a second. A join before that
/// would use the old log.
const TIME_TO_DELETE_LOG: Duration = Duration::from_secs(3);

impl Executor<'_> {
    pub(super) async fn join(
        &self,
        node: &Node,
        channel: &str,
        from: &Source,
    ) -> Result<(), Error> {
        let fetch = async |source, position| {
            let source = self.node(source)?;
            let block = self.blocks(source, channel)?.get(position).await;
            Ok::<_, Error>(block.map_err(at(source))?.to_bytes())
        };
        let block = match from {
            Source::Genesis => self.beginning(channel)?.to_vec(),
            Source::FirstBlock(source) => fetch(source, Position::Number(0)).await?,
            Source::ConfigBlock(source) => fetch(source, Position::Config).await?,
            Source::Snapshot(source) => {
                return self
                    .join_by_snapshot(node, self.node(source)?, channel)
                    .await;
            }
        };
        match node.role {
            Role::Orderer => done(node, self.participation(node)?.join(&block).await)?,
            Role::Peer => {
                // A new ledger creates several databases.
                let peer = self.live.own_peer(node).map_err(at(node))?;
                done(
                    node,
                    peer.with_timeout(REQUEST_DEADLINE * 3).join(&block).await,
                )?;
            }
        }
        Ok(())
    }

    pub(super) async fn leave(&self, orderer: &Node, channel: &str) -> Result<(), Failure> {
        self.live
            .session(orderer, |session| session.genesis.remove(channel));
        let mut admin = self.participation(orderer)?;
        match admin.remove(channel).await {
            Err(fabric_client::Error::NotFound(_)) => {}
            removed => removed.map_err(at(orderer))?,
        }
        // The orderer deletes the ledger in the background.
        while admin
            .channels()
            .await
            .map_err(at(orderer))?
            .iter()
            .any(|name| name == channel)
        {
            sleep(POLL_PERIOD).await;
        }
        sleep(TIME_TO_DELETE_LOG).await;
        Ok(())
    }

    pub(super) fn blocks(&self, node: &Node, channel: &str) -> Result<Blocks, Failure> {
        let blocks = match node.role {
            Role::Peer => self.live.own_peer(node).map(|peer| peer.blocks(channel)),
            Role::Orderer => self
                .live
                .own_orderer(node, channel)
                .map(|orderer| orderer.blocks(channel)),
        };
        blocks.map_err(at(node))
    }

    fn participation(&self, orderer: &Node) -> Result<Participation, Failure> {
        let endpoint = self
            .live
            .endpoint(orderer, Listener::Admin, Some(self.admin(orderer)?));
        endpoint.map(Participation::new).map_err(at(orderer))
    }

    pub(super) fn beginning(&self, channel: &str) -> Result<&[u8], Error> {
        let bytes = self
            .deployment
            .payload
            .beginnings
            .get(channel)
            .map(Vec::as_slice);
        bytes.ok_or_else(|| Error::Outdated(format!("`{channel}` has no genesis block")))
    }
}
