//! Creates and updates channels.

use super::{Error, Executor};
use crate::channel::{Current, Edit};
use crate::cluster::DEADLINE;
use crate::diag::Problems;
use crate::live::ledger::{Failure, at};
use crate::network::{Beginning, Role};
use crate::reconcile::desired::Node;
use crate::reconcile::record::Signature;
use fabric_client::proto::configtx::{Config, ConfigSignature, ConfigUpdateEnvelope};
use fabric_client::{Position, Signer, Transaction};
use std::time::{Duration, Instant};

const PAUSE: Duration = Duration::from_millis(200);

/// A computed update.
pub(super) struct Update<'a> {
    pub channel: &'a str,
    /// Of the configuration that it changes.
    pub sequence: u64,
    pub edit: &'a Edit,
    /// The encoded `ConfigUpdate`.
    pub bytes: Vec<u8>,
    /// The MSP IDs of the administrators who sign it here.
    pub signers: &'a [String],
}

fn failure_of(channel: &str, error: fabric_client::Error) -> Failure {
    Failure {
        node: channel.to_owned(),
        error,
    }
}

fn signatures(
    update: &[u8],
    signers: &[&dyn Signer],
) -> fabric_client::Result<Vec<ConfigSignature>> {
    let signers = signers.iter();
    signers
        .map(|it| ConfigSignature::new(update, *it))
        .collect()
}

impl Executor<'_> {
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
            let update = self.beginning(channel).unwrap_or_default();
            let signatures = signatures(update, &signers)?;
            let transaction = Transaction::config_update(channel, update, signatures, sender)?;
            self.live
                .own_orderer(node, channel)?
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
        let wanted = self.deployment.payload.configs.get(channel);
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

    /// The signatures that agents have published for the same configuration and the same files.
    fn published(&self, update: &Update<'_>) -> impl Iterator<Item = &Signature> {
        let (inventory, checksum) = (&self.observed.inventory, &self.live.desired.checksum);
        inventory.signatures_for(update.channel, update.sequence, checksum)
    }

    pub(super) async fn publish(&self, update: &Update<'_>) -> Result<(), Error> {
        let desired = &self.live.desired;
        let own = self
            .published(update)
            .filter(|it| desired.signers.contains(&it.msp_id));
        let mut own = Vec::from_iter(own.cloned());
        for signer in self.signers(update.signers) {
            let signed = ConfigSignature::new(&update.bytes, signer)
                .map_err(|it| failure_of(update.channel, it))?;
            own.push(Signature {
                channel: update.channel.to_owned(),
                sequence: update.sequence,
                checksum: desired.checksum.clone(),
                edit: update.edit.clone(),
                msp_id: signer.identity().mspid,
                header: hex::encode(signed.signature_header),
                signature: hex::encode(signed.signature),
            });
        }
        let cluster = &self.live.cluster;
        Ok(cluster
            .write_signatures(&desired.name, desired.home(), update.channel, &own)
            .await?)
    }

    pub(super) async fn update(&self, update: &Update<'_>) -> Result<(), Error> {
        let signers = self.signers(update.signers);
        let mut signatures =
            signatures(&update.bytes, &signers).map_err(|it| failure_of(update.channel, it))?;
        let of_others = self.published(update);
        let of_others =
            of_others.filter(|it| it.edit == *update.edit && !update.signers.contains(&it.msp_id));
        signatures.extend(of_others.map(|it| ConfigSignature {
            signature_header: hex::decode(&it.header).unwrap_or_default(),
            signature: hex::decode(&it.signature).unwrap_or_default(),
        }));

        let signed = ConfigUpdateEnvelope {
            config_update: update.bytes.clone(),
            signatures,
        };
        self.send(update.channel, update.sequence, &signed, update.signers)
            .await
    }

    /// Submits an update with these signatures, and waits until the channel has it.
    pub(super) async fn send(
        &self,
        channel: &str,
        sequence: u64,
        update: &ConfigUpdateEnvelope,
        senders: &[String],
    ) -> Result<(), Error> {
        // In maintenance mode, only orderers may send. Policies can also exclude administrators.
        let all = Vec::from_iter(self.live.desired.signers.iter().cloned());
        let mut failure = Error::Outdated("no administrator can send the update".to_owned());
        for sender in self.signers(senders).into_iter().chain(self.signers(&all)) {
            let transaction = Transaction::config_update(
                channel,
                &update.config_update,
                update.signatures.clone(),
                sender,
            );
            let transaction = transaction.map_err(|it| failure_of(channel, it))?;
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

    pub(super) async fn config(&self, node: &Node, channel: &str) -> Result<Config, Failure> {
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

    /// The administrators of these MSPs.
    fn signers(&self, msp_ids: &[String]) -> Vec<&dyn Signer> {
        let all = self.deployment.administrators.iter();
        all.filter(|it| msp_ids.iter().any(|id| id == it.msp_id()))
            .map(|it| it as &dyn Signer)
            .collect()
    }
}
