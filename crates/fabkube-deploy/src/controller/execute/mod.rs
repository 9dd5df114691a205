//! Carries out the actions of a plan. It decides nothing, and repeats nothing: after a failure, the
//! next observation shows what has happened.

mod chaincodes;
mod channels;
mod proposals;
mod snapshots;
mod updates;

pub use proposals::ProposalHandler;

use super::ledger::at_node;
use super::observe::{AfterSearch, PeerVolume};
use super::{ApplyInputs, NetworkClient};
use crate::controller::NodeFailure;
use fabkube_channel::Setting;
use fabkube_crypto::Credentials;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_kubernetes::{Backoff, Script, WriteMode};
use fabkube_network::{Paths, Role};
use fabkube_reconcile::Observed;
use fabkube_reconcile::action::{Action, Step, UpdateDelivery};
use fabkube_reconcile::damage::purge_problem;
use fabkube_reconcile::retry::RETRY_TIME_LIMIT;
use fabric_client::proposal::EndorsedTransaction;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// How long a deleted peer may take to stop. Kubernetes kills it after 30 seconds.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// Asks a peer to leave the channels `$2`… at its next start, by files in the folder `$1`. They
/// only stay if the container is stopped, which kills this script. If fabkube dies before that, the
/// input ends, so that no later restart deletes a ledger without consent.
const MARK_UNJOINS_SCRIPT: &str = r#"dir=$1; shift; mkdir -p "$dir"; rm -f "$dir"/*; trap 'rm -f "$dir"/*' EXIT
    for channel; do touch "$dir/$channel"; done; echo; timeout 90 cat"#;

/// Why a step of a plan has failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// A request to Kubernetes has failed.
    #[error(transparent)]
    Cluster(#[from] fabkube_kubernetes::Error),
    /// A call to a peer or an orderer has failed.
    #[error(transparent)]
    Node(#[from] NodeFailure),
    /// The plan no longer fits the network, for this reason. A new plan may succeed.
    #[error("{0}")]
    Outdated(String),
    /// The step has not ended within this time limit.
    #[error("it has not ended within {0:?}")]
    TimedOut(Duration),
}

impl Error {
    /// Whether the error is likely to go away, so that the step is worth another attempt.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Cluster(error) => error.is_transient(),
            Self::Node(failure) => failure.error.is_transient(),
            Self::Outdated(_) | Self::TimedOut(_) => true,
        }
    }
}

/// Runs the actions that were planned from one observation.
pub struct Executor<'a> {
    pub live: &'a Rc<NetworkClient>,
    /// The manifests, blocks and packages that actions send, and the administrators who sign them.
    pub apply_inputs: &'a ApplyInputs,
    /// The observation from which the steps were planned.
    pub observed: &'a Observed,
}

impl Executor<'_> {
    /// Carries out one step, in the cluster or at the nodes.
    pub(super) async fn run(&self, step: &Step) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let manifests = &self.apply_inputs.manifests;
        match &step.action {
            Action::Apply(object) | Action::Recreate(object) => {
                // With `rollout: rolling`, Kubernetes restarts the node at once.
                if object.is_workload()
                    && let Some(node) = self.live.desired.node(&object.key)
                {
                    self.prepare_rebuild(node).await?;
                }
                match &step.action {
                    Action::Recreate(_) => cluster.recreate(manifests, object).await?,
                    _ => cluster.apply(manifests, object).await?,
                }
            }
            Action::Delete(object) => cluster.delete(object).await?,
            Action::GrowVolume { claim, size } => {
                cluster.resize_claim(claim, size, WriteMode::Write).await?;
            }
            Action::Restart {
                node,
                pod_uid,
                channels_to_leave,
            } => {
                self.restart(self.node(node)?, pod_uid, channels_to_leave)
                    .await?;
            }
            Action::Start { workload, pods } => self.start_workload(workload, *pods).await?,
            Action::WriteRecord(record) => self.live.write_record(record).await?,
            Action::WriteDigests { key, digests } => {
                cluster
                    .write_digests(&self.live.desired, key, digests)
                    .await?;
            }
            Action::WriteHosts { namespace, lines } => {
                let network = &self.live.desired.name;
                cluster.write_hosts(network, namespace, lines).await?;
            }
            Action::ProtectVolume(claim) => {
                cluster
                    .protect_claim(&self.live.desired.name, claim)
                    .await?;
            }
            Action::UnprotectVolume(claim) => {
                cluster
                    .unprotect_claim(&self.live.desired.name, claim)
                    .await?;
            }
            Action::MarkVolume {
                claim,
                mark,
                wrong_fingerprints,
            } => {
                // Correct the records first: once the mark is replaced, those with wrong genesis
                // blocks no longer count as this network's.
                cluster
                    .correct_recorded_genesis_blocks(
                        &self.live.desired,
                        &claim.namespace,
                        wrong_fingerprints,
                    )
                    .await?;
                cluster
                    .mark_claim(&self.live.desired.name, claim, mark)
                    .await?;
            }
            Action::DisplayOnly | Action::Wait => {}
            Action::Join { .. }
            | Action::Leave { .. }
            | Action::CreateChannel { .. }
            | Action::UpdateConfig { .. }
            | Action::Install { .. }
            | Action::CallLifecycle { .. } => self.live.node_backend.execute(self, step).await?,
        }
        Ok(())
    }

    /// Carries out a step that calls peers or orderers. Fails for any other step.
    pub(super) async fn run_fabric_action(&self, step: &Step) -> Result<(), Error> {
        match &step.action {
            Action::Join {
                node,
                channel,
                from,
            } => self.join(self.node(node)?, channel, from).await?,
            Action::Leave { node, channel } => self.leave(self.node(node)?, channel).await?,
            Action::CreateChannel { channel } => {
                self.create_channel(channel, &step.signers).await?;
            }
            Action::UpdateConfig {
                channel,
                sequence,
                edit,
                source,
                delivery,
            } => {
                let source = self.node(source)?;
                let bytes = self
                    .compute_update(source, channel, *sequence, edit)
                    .await?;
                let update = updates::Update {
                    channel,
                    sequence: *sequence,
                    edit,
                    bytes,
                    signer_msp_ids: &step.signers,
                };
                match delivery {
                    UpdateDelivery::Submit => self.sign_and_submit(&update).await?,
                    UpdateDelivery::Publish => self.publish_signatures(&update).await?,
                }
            }
            Action::Install { node, package } => self.install(self.node(node)?, package).await?,
            Action::CallLifecycle {
                channel,
                call,
                definition,
                endorsers,
            } => {
                let endorsers = endorsers
                    .iter()
                    .map(|key| self.node(key))
                    .collect::<Result<Vec<_>, _>>()?;
                self.send_lifecycle_transaction(channel, *call, definition, &endorsers)
                    .await?;
            }
            action => {
                return Err(Error::Outdated(format!(
                    "{:?} is not a call to nodes",
                    action.kind()
                )));
            }
        }
        Ok(())
    }

    fn node(&self, key: &NamespacedName) -> Result<&DesiredNode, Error> {
        self.live
            .desired
            .node(key)
            .ok_or_else(|| Error::Outdated(format!("unknown node `{key}`")))
    }

    fn admin(&self, node: &DesiredNode) -> Result<&Arc<Credentials>, NodeFailure> {
        self.live
            .admin(&node.org)
            .map_err(fabric_client::Error::Credentials)
            .map_err(at_node(node))
    }

    /// Lets the next start of a peer with another state database pass the purges that do not concern
    /// it. Fails if one does.
    async fn prepare_rebuild(&self, node: &DesiredNode) -> Result<(), Error> {
        if !self.observed.awaits_risky_rebuild(&self.live.desired, node) {
            return Ok(());
        }
        let volume = PeerVolume::in_pod_of(&node.key);
        let channels = self
            .live
            .purged_channels(&volume, AfterSearch::Rebuild)
            .await?;
        let Some(channel) = channels.first() else {
            return Ok(());
        };
        let reason = purge_problem(&node.key, channel).message;
        Err(fabkube_kubernetes::Error::Rejected(reason).into())
    }

    /// Restarts a node by deleting its pod with this UID. A peer leaves the channels in
    /// `channels_to_leave` at its next start.
    async fn restart(
        &self,
        node: &DesiredNode,
        pod_uid: &str,
        channels_to_leave: &[String],
    ) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let pod = &node.pod();
        let observed_node = self.observed.nodes.get(&node.key);
        if observed_node.is_some_and(|node| !node.unloaded_channels.is_empty()) {
            let mut ended_pods = self.live.pods_ended_to_load_ledgers.borrow_mut();
            ended_pods.insert(node.key.clone(), pod_uid.to_owned());
        }
        self.prepare_rebuild(node).await?;
        if channels_to_leave.is_empty() {
            return Ok(cluster.delete_pod(pod, pod_uid).await?);
        }

        // A running peer cannot leave a channel, so a marker tells it to leave at its next start.
        let unjoin_marker_dir = Paths::STANDARD.unjoin;
        let mut arguments = vec![unjoin_marker_dir];
        arguments.extend(channels_to_leave.iter().map(String::as_str));

        // The script removes its markers when it exits, so they stay only if the pod is deleted
        // while it runs.
        let marker_script = cluster
            .exec_until_dropped(peer_script(pod, MARK_UNJOINS_SCRIPT, &arguments))
            .await?;
        cluster.delete_pod(pod, pod_uid).await?;
        // Ignore the script's result: the next observation shows whether the peer has left.
        let _ = tokio::time::timeout(STOP_TIMEOUT, marker_script.finish()).await;
        Ok(())
    }

    /// Scales a StatefulSet that a killed backup has left stopped back to `replicas` pods. The
    /// backup's helper pod may still hold its volumes.
    async fn start_workload(
        &self,
        workload: &NamespacedName,
        replicas: usize,
    ) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let is_chaincode_server = (self.observed.workloads.get(workload))
            .is_some_and(|workload| workload.package_id.is_some());
        if is_chaincode_server {
            return Ok(cluster.scale_deployment(workload, replicas).await?);
        }

        let desired = &self.live.desired;
        let scope = self.live.scope();
        let workload_claims = self
            .observed
            .inventory
            .claims
            .keys()
            .filter(|claim| {
                claim.namespace == workload.namespace && workload.owns_claim(&claim.name)
            })
            .cloned()
            .collect();

        // A backup's helper pod may still mount the volumes. Agents lack the permission to delete
        // it, and rely on it exiting when idle.
        if !scope.is_agent() {
            cluster
                .delete_helper_pods(&desired.name, &workload_claims, STOP_TIMEOUT)
                .await?;
        }
        Ok(cluster.scale(workload, replicas).await?)
    }

    /// The nodes with this role that were observed to serve a channel, the leader and the highest
    /// ledgers first. Orderers that do not order the channel are left out.
    fn serving_nodes(&self, role: Role, channel: &str) -> Vec<&DesiredNode> {
        let mut nodes_with_ledgers: Vec<_> = self
            .live
            .desired
            .nodes
            .iter()
            .filter_map(|node| Some((node, self.observed.ledger(node, channel)?)))
            .filter(|(node, ledger)| node.role == role && !ledger.is_passive_orderer)
            .collect();
        // The leader comes first, and then the highest ledgers.
        nodes_with_ledgers
            .sort_by_key(|(_, ledger)| std::cmp::Reverse((ledger.is_leader, ledger.height)));
        nodes_with_ledgers
            .into_iter()
            .map(|(node, _)| node)
            .collect()
    }

    /// The consenters of a channel that still run, although the files no longer have them. Each is
    /// described like another orderer of its org, whose ports and TLS CA it shares. A host need not
    /// resemble the name of its node, so the list has each combination, and TLS refuses wrong ones.
    fn former_consenters(&self, channel: &str) -> Vec<DesiredNode> {
        let observed_channel = self.observed.channels.get(channel);
        let Some(Ok(config)) = observed_channel.and_then(|channel| channel.comparison.as_ref())
        else {
            return Vec::new();
        };
        let desired = &self.live.desired;
        let orderers_by_org: BTreeMap<_, _> =
            desired.orderers().map(|node| (&node.org, node)).collect();
        let addresses = config
            .comparison
            .running
            .values()
            .filter_map(Setting::consenter_address);

        let hosts: Vec<_> = addresses
            .filter_map(|address| Some(address.rsplit_once(':')?.0))
            .collect();

        let mut consenters = Vec::new();
        for sibling in orderers_by_org.values() {
            // The name of an org can end with `.NAMESPACE`, which the names of its nodes lack.
            let prefix = format!("{}-", sibling.org.split('.').next().unwrap_or_default());
            for (key, workload) in &self.observed.workloads {
                if workload.is_node
                    && key.namespace == sibling.key.namespace
                    && key.name.starts_with(&prefix)
                    && desired.node(key).is_none()
                {
                    consenters.extend(hosts.iter().map(|host| DesiredNode {
                        key: key.clone(),
                        host: (*host).to_owned(),
                        ..(*sibling).clone()
                    }));
                }
            }
        }
        consenters
    }

    /// Sends a transaction to the first orderer that takes it, and returns that node. If the
    /// files have no consenter, a former one or a gateway gets it. Sending it twice does no harm.
    async fn submit(&self, transaction: &EndorsedTransaction) -> Result<DesiredNode, Error> {
        let channel = &transaction.channel;
        let mut nodes = self.serving_nodes(Role::Orderer, channel);
        if nodes.is_empty() {
            // The address overrides of a restarted peer already lead its gateway to new orderers.
            for node in self.former_consenters(channel) {
                if let Ok(orderer) = self.live.orderer_client_as_admin(&node, channel)
                    && orderer.broadcast(&transaction.envelope).await.is_ok()
                {
                    return Ok(node);
                }
            }
            // A peer's gateway can also reach the orderers of other companies.
            nodes = self.serving_nodes(Role::Peer, channel);
        }

        let mut last_failure = Error::Outdated(format!("no node serves `{channel}`"));
        for node in nodes {
            let send_transaction = async {
                match node.role {
                    Role::Orderer => {
                        let orderer = self.live.orderer_client_as_admin(node, channel)?;
                        orderer.broadcast(&transaction.envelope).await
                    }
                    Role::Peer => self.submit_through_gateway(node, transaction).await,
                }
            };
            let Err(error) = send_transaction.await else {
                return Ok(node.clone());
            };

            let may_try_next_node =
                error.is_transient() || matches!(error, fabric_client::Error::NotFound(_));
            last_failure = NodeFailure::new(node, error).into();
            if !may_try_next_node {
                break;
            }
        }
        Err(last_failure)
    }

    /// Sends a transaction through a peer's gateway, and repeats that while it meets an orderer
    /// that does not order the channel yet. The gateway chooses one at random, and tries no other
    /// after such an answer (fabric `internal/pkg/gateway/submit.go`).
    async fn submit_through_gateway(
        &self,
        peer: &DesiredNode,
        transaction: &EndorsedTransaction,
    ) -> fabric_client::Result<()> {
        let gateway = self.live.peer_as_admin(peer)?;
        let backoff = Backoff::new(RETRY_TIME_LIMIT);
        loop {
            let result = gateway.submit(transaction).await;
            let met_follower = matches!(result, Err(fabric_client::Error::NotFound(_)));
            if !met_follower || !backoff.wait_for_retry().await {
                return result;
            }
        }
    }
}

/// Treats `AlreadyExists` as success, because the action's work is then done. Adds the node's name
/// to any other error.
fn ignore_already_exists<T>(
    node: &DesiredNode,
    result: fabric_client::Result<T>,
) -> Result<(), NodeFailure> {
    match result {
        Ok(_) | Err(fabric_client::Error::AlreadyExists(_)) => Ok(()),
        Err(error) => Err(NodeFailure::new(node, error)),
    }
}

/// Describes a shell script to run in the main container of a peer's pod.
fn peer_script<'a>(
    pod: &'a NamespacedName,
    text: &'static str,
    arguments: &'a [&'a str],
) -> Script<'a> {
    Script {
        pod,
        container: Role::Peer.as_str(),
        text,
        arguments,
    }
}
