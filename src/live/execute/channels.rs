//! Joins, leaves, creates and updates channels.

use super::{Error, Executor, done};
use crate::channel::{Current, Edit};
use crate::cluster::DEADLINE;
use crate::diag::Problems;
use crate::live::ledger::{Failure, at};
use crate::network::{Beginning, Listener, Role};
use crate::reconcile::action::Source;
use crate::reconcile::desired::Node;
use fabric_client::proto::configtx::Config;
use fabric_client::{Blocks, Participation, Position, Signer, Transaction};
use std::time::{Duration, Instant};

const PAUSE: Duration = Duration::from_millis(200);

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
                done(node, peer.with_timeout(DEADLINE * 3).join(&block).await)?;
            }
        }
        Ok(())
    }

    pub(super) async fn leave(&self, orderer: &Node, channel: &str) -> Result<(), Failure> {
        self.live.session(orderer, |it| it.genesis.remove(channel));
        match self.participation(orderer)?.remove(channel).await {
            Err(fabric_client::Error::NotFound(_)) => Ok(()),
            removed => removed.map_err(at(orderer)),
        }
    }

    pub(super) async fn create(&self, channel: &str, signers: &[String]) -> Result<(), Error> {
        let mut channels = self.live.desired.channels.iter();
        let system = channels.find(|it| it.beginning == Beginning::SystemBlock);
        let orderers = self.serving(Role::Orderer, system.map_or("", |it| &it.name));
        let signers = self.signers(signers);
        let (Some(&node), Some(&sender)) = (orderers.first(), signers.first()) else {
            return Err(Error::Outdated(
                "no orderer serves the system channel".to_owned(),
            ));
        };

        let create = async {
            let transaction = Transaction::config_update(
                channel,
                self.beginning(channel).unwrap_or_default(),
                &signers,
                sender,
            )?;
            self.live
                .own_orderer(node)?
                .broadcast(&transaction.envelope)
                .await
        };
        create.await.map_err(at(node))?;
        self.wait_for_config(node, channel, 0).await
    }

    /// The encoded update, unless the configuration has changed since it was observed.
    pub(super) async fn compute_update(
        &self,
        source: &Node,
        channel: &str,
        sequence: u64,
        edit: &Edit,
    ) -> Result<Vec<u8>, Error> {
        let config = self.config(source, channel).await?;
        let outdated = || Error::Outdated(format!("`{channel}` has changed meanwhile"));
        let wanted = self.deployment.configs.get(channel);
        let wanted = wanted
            .filter(|_| config.sequence == sequence)
            .ok_or_else(outdated)?;

        let mut problems = Problems::new();
        let update = Current::new(channel, config).update(wanted, edit, &mut problems);
        update.ok().flatten().ok_or_else(|| {
            let reason = problems
                .iter()
                .next()
                .map_or("it changes nothing", |it| &it.message);
            at(source)(fabric_client::Error::Refused(reason.to_owned())).into()
        })
    }

    pub(super) async fn update(
        &self,
        channel: &str,
        sequence: u64,
        update: &[u8],
        signers: &[String],
    ) -> Result<(), Error> {
        // In maintenance mode, only orderers may send. Policies can also exclude administrators.
        let signers = self.signers(signers);
        let all = Vec::from_iter(self.live.desired.signers.iter().cloned());
        let mut failure = Error::Outdated("no administrator can send the update".to_owned());
        for sender in signers.iter().copied().chain(self.signers(&all)) {
            let transaction = Transaction::config_update(channel, update, &signers, sender);
            let transaction = transaction.map_err(|error| Failure {
                node: channel.to_owned(),
                error,
            })?;
            match self.submit(&transaction).await {
                Ok(node) => {
                    return self
                        .wait_for_config(node, channel, sequence.saturating_add(1))
                        .await;
                }
                Err(
                    denied @ Error::Node(Failure {
                        error: fabric_client::Error::Denied(_),
                        ..
                    }),
                ) => failure = denied,
                Err(error) => return Err(error),
            }
        }
        Err(failure)
    }

    /// A change of the leader can lose an update that an orderer has accepted.
    async fn wait_for_config(
        &self,
        node: &Node,
        channel: &str,
        sequence: u64,
    ) -> Result<(), Error> {
        let until = Instant::now() + DEADLINE;
        while Instant::now() < until {
            match self.config(node, channel).await {
                Ok(config) if config.sequence >= sequence => return Ok(()),
                // The update has removed this node's organization.
                Err(Failure {
                    error: fabric_client::Error::Denied(_),
                    ..
                }) => return Ok(()),
                _ => tokio::time::sleep(PAUSE).await,
            }
        }
        Err(Error::Outdated(format!(
            "`{}` does not have the update yet",
            node.key.name
        )))
    }

    async fn config(&self, node: &Node, channel: &str) -> Result<Config, Failure> {
        let config = match node.role {
            Role::Peer => {
                self.live
                    .own_peer(node)
                    .map_err(at(node))?
                    .config(channel)
                    .await
            }
            Role::Orderer => {
                let block = self.blocks(node, channel)?.get(Position::Config).await;
                block.and_then(|it| it.config())
            }
        };
        config.map_err(at(node))
    }

    fn blocks(&self, node: &Node, channel: &str) -> Result<Blocks, Failure> {
        let blocks = match node.role {
            Role::Peer => self.live.own_peer(node).map(|it| it.blocks(channel)),
            Role::Orderer => self.live.own_orderer(node).map(|it| it.blocks(channel)),
        };
        blocks.map_err(at(node))
    }

    fn participation(&self, orderer: &Node) -> Result<Participation, Failure> {
        let endpoint = self
            .live
            .endpoint(orderer, Listener::Admin, Some(self.admin(orderer)?));
        endpoint.map(Participation::new).map_err(at(orderer))
    }

    fn beginning(&self, channel: &str) -> Result<&[u8], Error> {
        let bytes = self.deployment.beginnings.get(channel).map(Vec::as_slice);
        bytes.ok_or_else(|| Error::Outdated(format!("`{channel}` has no genesis block")))
    }

    /// The administrators of these MSPs.
    fn signers(&self, msp_ids: &[String]) -> Vec<&dyn Signer> {
        let all = self.deployment.administrators.iter();
        all.filter(|it| msp_ids.iter().any(|id| id == it.msp_id()))
            .map(|it| it as &dyn Signer)
            .collect()
    }
}
