//! Creates and updates channels.

use super::{Error, Executor};
use crate::controller::NodeFailure;
use crate::controller::ledger::at_node;
use fabkube_channel::{Edit, ProposalState, RunningConfig, SignableUpdate};
use fabkube_desired::DesiredNode;
use fabkube_diagnostics::{Place, Problems};
use fabkube_kubernetes::{Backoff, REQUEST_TIMEOUT};
use fabkube_network::Role;
use fabkube_reconcile::record::PublishedSignature;
use fabric_client::proposal::EndorsedTransaction;
use fabric_client::symptom::is_refused_by_orderers;
use fabric_proto::configtx::{Config, ConfigSignature, ConfigUpdateEnvelope};
use fabric_proto::signer::Signer;

/// A computed update of a channel's configuration, not signed yet.
pub(super) struct Update<'a> {
    pub channel: &'a str,
    /// The sequence number of the configuration that the update changes.
    pub sequence: u64,
    /// The planned edit from which the update was computed.
    pub edit: &'a Edit,
    /// The encoded `ConfigUpdate`.
    pub bytes: Vec<u8>,
    /// The MSP IDs of the administrators who sign the update in this run.
    pub signer_msp_ids: &'a [String],
}

/// A failure that names the channel in place of a node.
fn channel_failure(channel: &str, error: fabric_client::Error) -> NodeFailure {
    NodeFailure {
        node: channel.to_owned(),
        error,
    }
}

fn sign_update(
    update: &[u8],
    signers: &[&dyn Signer],
) -> fabric_client::Result<Vec<ConfigSignature>> {
    signers
        .iter()
        .map(|signer| Ok(ConfigSignature::new(update, *signer)?))
        .collect()
}

/// Sends as one administrator after another, until one is not denied.
async fn send_until_admitted<S, T>(
    senders: impl Iterator<Item = S>,
    send: impl AsyncFn(S) -> Result<T, Error>,
) -> Result<T, Error> {
    let mut last_error = Error::Outdated("no administrator can send the update".to_owned());
    for sender in senders {
        match send(sender).await {
            Err(Error::Node(failure)) if is_access_denied(&failure) => {
                last_error = Error::Node(failure);
            }
            result => return result,
        }
    }
    Err(last_error)
}

/// Whether the answer to a request for a channel's configuration shows that it has an update. A
/// higher sequence does not prove it, because another update may have come first.
fn shows_update(answer: Result<Config, NodeFailure>, update: &SignableUpdate) -> bool {
    match answer {
        Ok(config) => matches!(
            RunningConfig::new(&update.channel, config).review(update, None),
            ProposalState::Done
        ),
        // The node has just given this administrator the configuration that the update changes. So
        // the update has removed its organization, or replaced the administrator.
        Err(failure) => is_access_denied(&failure),
    }
}

fn is_access_denied(failure: &NodeFailure) -> bool {
    matches!(failure.error, fabric_client::Error::Denied(_))
}

impl Executor<'_> {
    /// Creates a channel through the system channel, signed by the administrators with these MSP
    /// IDs, and waits until an orderer has it.
    pub(super) async fn create_channel(
        &self,
        channel: &str,
        signer_msp_ids: &[String],
    ) -> Result<(), Error> {
        let orderers = match self.live.desired.system_channel() {
            Some(system_channel) => self.serving_nodes(Role::Orderer, &system_channel.name),
            None => Vec::new(),
        };
        let signers = self.signers(signer_msp_ids);
        let (Some(&orderer_node), Some(&sender)) = (orderers.first(), signers.first()) else {
            return Err(Error::Outdated(
                "no orderer serves the system channel".to_owned(),
            ));
        };

        let broadcast_creation = async {
            // With a system channel, a channel's artifact is its creation update.
            let update = self.genesis_artifact(channel).unwrap_or_default();
            let signatures = sign_update(update, &signers)?;
            let transaction =
                EndorsedTransaction::config_update(channel, update, signatures, sender)?;
            let orderer = self.live.orderer_client_as_admin(orderer_node, channel)?;
            orderer.broadcast(&transaction.envelope).await
        };
        broadcast_creation.await.map_err(at_node(orderer_node))?;

        // "Access denied" also proves that the channel now exists.
        self.wait_for_config(orderer_node, channel, |answer| match answer {
            Ok(_) => true,
            Err(failure) => is_access_denied(&failure),
        })
        .await
    }

    /// Computes the encoded `ConfigUpdate` for `edit`, from the configuration that `source` has.
    /// Fails if that no longer has `planned_sequence`, or if the edit is invalid or changes
    /// nothing.
    pub(super) async fn compute_update(
        &self,
        source: &DesiredNode,
        channel: &str,
        planned_sequence: u64,
        edit: &Edit,
    ) -> Result<Vec<u8>, Error> {
        let current_config = self.fetch_config(source, channel).await?;
        let has_config_changed = current_config.sequence != planned_sequence;
        let desired_config = match self.apply_inputs.payload.configs.get(channel) {
            Some(desired_config) if !has_config_changed => desired_config,
            _ => {
                return Err(Error::Outdated(format!(
                    "`{channel}` has changed meanwhile"
                )));
            }
        };

        let mut problems = Problems::new();
        let update = RunningConfig::new(channel, current_config).encode_update(
            desired_config,
            edit,
            &mut problems,
        );
        if let Ok(Some(bytes)) = update {
            return Ok(bytes);
        }

        let reason = problems
            .iter()
            .next()
            .map_or("it changes nothing", |problem| &problem.message);
        Err(NodeFailure::new(source, fabric_client::Error::Refused(reason.to_owned())).into())
    }

    /// The signatures that agents have published for the same configuration and the same files.
    fn published_signatures(
        &self,
        update: &Update<'_>,
    ) -> impl Iterator<Item = &PublishedSignature> {
        let inventory = &self.observed.inventory;
        let checksum = &self.live.limits.bundle_checksum;
        inventory.signatures_for(update.channel, update.sequence, checksum)
    }

    /// Signs an update, and stores the signatures in the cluster for the agent that submits it.
    pub(super) async fn publish_signatures(&self, update: &Update<'_>) -> Result<(), Error> {
        let desired = &self.live.desired;
        let scope = self.live.scope();

        // Writing replaces this agent's signatures, so it must include the earlier ones.
        let mut own_signatures: Vec<_> = self
            .published_signatures(update)
            .filter(|signature| scope.limits.signer_msp_ids.contains(&signature.msp_id))
            .cloned()
            .collect();

        for signer in self.signers(update.signer_msp_ids) {
            let config_signature = ConfigSignature::new(&update.bytes, signer)
                .map_err(|error| channel_failure(update.channel, error.into()))?;
            own_signatures.push(PublishedSignature {
                channel: update.channel.to_owned(),
                sequence: update.sequence,
                bundle_checksum: scope.limits.bundle_checksum.clone(),
                edit: update.edit.clone(),
                msp_id: signer.identity().mspid,
                header: hex::encode(config_signature.signature_header),
                signature: hex::encode(config_signature.signature),
            });
        }

        self.live
            .cluster
            .write_signatures(
                &desired.name,
                scope.record_namespace(),
                update.channel,
                &own_signatures,
            )
            .await?;
        Ok(())
    }

    /// Signs an update, adds the signatures that other agents have published, submits it, and waits
    /// until the channel has it.
    pub(super) async fn sign_and_submit(&self, update: &Update<'_>) -> Result<(), Error> {
        let signers = self.signers(update.signer_msp_ids);
        let mut signatures = sign_update(&update.bytes, &signers)
            .map_err(|error| channel_failure(update.channel, error))?;
        let partner_signatures = self
            .published_signatures(update)
            .filter(|signature| signature.edit == *update.edit)
            .filter(|signature| !update.signer_msp_ids.contains(&signature.msp_id));
        signatures.extend(partner_signatures.map(PublishedSignature::decoded));

        let envelope = ConfigUpdateEnvelope {
            config_update: update.bytes.clone(),
            signatures,
        };
        self.submit_update(update.channel, &envelope, update.signer_msp_ids)
            .await
    }

    /// Submits a signed update, and waits until the channel has it. The administrators with the MSP
    /// IDs in `preferred_msp_ids` try first; if they are denied, the run's other signers try.
    pub(super) async fn submit_update(
        &self,
        channel: &str,
        envelope: &ConfigUpdateEnvelope,
        preferred_msp_ids: &[String],
    ) -> Result<(), Error> {
        let expected_update = SignableUpdate::from_bytes(
            &envelope.config_update,
            Place::default(),
            &mut Problems::new(),
        )
        .map_err(|_| Error::Outdated(format!("invalid update of `{channel}`")))?;

        // Fall back to all other signers as senders: in maintenance mode only orderer orgs may
        // send, and policies can exclude administrators.
        let all_msp_ids: Vec<_> = self.live.limits.signer_msp_ids.iter().cloned().collect();
        let senders = self
            .signers(preferred_msp_ids)
            .into_iter()
            .chain(self.signers(&all_msp_ids));
        let submit_as = async |sender| {
            let signatures = envelope.signatures.clone();
            let transaction = EndorsedTransaction::config_update(
                channel,
                &envelope.config_update,
                signatures,
                sender,
            )
            .map_err(|error| channel_failure(channel, error))?;
            self.submit(&transaction).await
        };

        let node = send_until_admitted(senders, submit_as).await?;
        self.wait_for_config(&node, channel, |config_result| {
            shows_update(config_result, &expected_update)
        })
        .await
    }

    /// Asks a node for a channel's configuration until `has_update` accepts the answer, or fails
    /// after a deadline. A change of the leader can lose an update that an orderer has accepted.
    async fn wait_for_config(
        &self,
        node: &DesiredNode,
        channel: &str,
        has_update: impl Fn(Result<Config, NodeFailure>) -> bool,
    ) -> Result<(), Error> {
        let backoff = Backoff::new(REQUEST_TIMEOUT);
        while !has_update(self.fetch_config(node, channel).await) {
            if Box::pin(self.is_cut_off_by_orderers(node, channel)).await {
                break;
            }
            let may_retry = backoff.wait_for_retry().await;
            if !may_retry {
                return Err(Error::Outdated(format!(
                    "`{}` does not have the update yet",
                    node.key
                )));
            }
        }
        Ok(())
    }

    /// Whether the orderers have begun to refuse a peer since the observation. They do not deliver the
    /// block that removes its org, so its configuration never shows that update.
    async fn is_cut_off_by_orderers(&self, node: &DesiredNode, channel: &str) -> bool {
        let was_served = self
            .observed
            .ledger(node, channel)
            .is_some_and(|ledger| !ledger.is_refused_by_orderers);
        if node.role != Role::Peer || !was_served {
            return false;
        }
        let cluster = &self.live.cluster;
        let log = cluster.recent_log_lines(&node.pod(), "peer").await;
        is_refused_by_orderers(&log, channel)
    }

    pub(super) async fn fetch_config(
        &self,
        node: &DesiredNode,
        channel: &str,
    ) -> Result<Config, NodeFailure> {
        self.live
            .fetch_config(node, channel)
            .await
            .map_err(at_node(node))
    }

    /// The administrators of these MSPs: `Admin`, and a further one each time an ID is repeated.
    fn signers(&self, msp_ids: &[String]) -> Vec<&dyn Signer> {
        let mut signers: Vec<_> = self
            .apply_inputs
            .administrators
            .iter()
            .filter(|admin| msp_ids.iter().any(|id| id == admin.msp_id()))
            .map(|admin| admin as &dyn Signer)
            .collect();

        // Each repetition of an MSP ID asks for one more administrator of that org.
        let mut unused_admins: Vec<_> = self.apply_inputs.additional_admins.iter().collect();
        for (position, msp_id) in msp_ids.iter().enumerate() {
            let is_repetition = msp_ids[..position].contains(msp_id);
            if is_repetition
                && let Some(index) = unused_admins
                    .iter()
                    .position(|admin| admin.identity().mspid == *msp_id)
            {
                signers.push(unused_admins.remove(index).as_ref() as &dyn Signer);
            }
        }
        signers
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabric_client::Error::{Denied, Refused};
    use fabric_proto::configtx::{ConfigGroup, ConfigValue};
    use futures_util::FutureExt;

    #[test]
    fn every_administrator_is_tried_while_access_is_denied() {
        let send = async |sender| match sender {
            "excluded" => Err(channel_failure("one", Denied(String::new())).into()),
            "invalid" => Err(channel_failure("one", Refused(String::new())).into()),
            _ => Ok(sender),
        };
        let admitted = |senders: [&'static str; 3]| {
            send_until_admitted(senders.into_iter(), send)
                .now_or_never()?
                .ok()
        };
        assert_eq!(admitted(["excluded", "writer", "other"]), Some("writer"));
        assert_eq!(admitted(["excluded", "invalid", "writer"]), None);
    }

    #[test]
    fn another_update_does_not_count_as_this_one() {
        let group = |version, value: u8| {
            let value = ConfigValue {
                version,
                value: vec![8, value],
                ..Default::default()
            };
            let values = [("BlockDataHashingStructure".to_owned(), value)]
                .into_iter()
                .collect();
            Some(ConfigGroup {
                values,
                ..Default::default()
            })
        };
        // An encoded `ConfigUpdate` that writes the value of `group(1, 7)`.
        let field = |number: u8, bytes: &[u8]| {
            [&[number << 3 | 2, bytes.len().try_into().unwrap()], bytes].concat()
        };
        let value = [vec![8, 1], field(2, &[8, 7])].concat();
        let entry = [field(1, b"BlockDataHashingStructure"), field(2, &value)].concat();
        let update = [field(1, b"one"), field(2, &[]), field(3, &field(3, &entry))].concat();
        let update =
            SignableUpdate::from_bytes(&update, Place::default(), &mut Problems::new()).unwrap();

        let shows = |answer| shows_update(answer, &update);
        let config = |value| {
            Ok(Config {
                sequence: 1,
                channel_group: group(1, value),
            })
        };
        assert!(shows(config(7)) && !shows(config(8)));
        assert!(shows(Err(channel_failure("one", Denied(String::new())))));
        assert!(!shows(Err(channel_failure("one", Refused(String::new())))));
    }
}
