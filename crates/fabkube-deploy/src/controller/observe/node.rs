//! The questions to one node.

use super::operations::query_operations;
use super::packages::{installed_packages, query_runnable};
use crate::controller::{NetworkClient, Session};
use fabkube_crypto::key_fingerprint;
use fabkube_desired::DesiredNode;
use fabkube_kubernetes::run_concurrently;
use fabkube_network::{FabricVersion, Listener, Role};
use fabkube_reconcile::observed::{
    ObservedLedger, ObservedNode, ObservedPod, PodState, QueryResult,
};
use fabkube_reconcile::retry;
use fabric_client::Error;
use fabric_client::deliver::{BlockPosition, BlockStream};
use fabric_client::operations::{NodeMetrics, OperationsClient};
use fabric_client::orderer::OrdererClient;
use fabric_client::participation::{Participation, ParticipationState, Relation};
use fabric_client::peer::PeerClient;
use fabric_client::symptom::{
    FailedDial, has_started_without_channel, is_refused_by_orderers, unloaded_channels,
};
use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;
use tokio::time::Instant;

/// A node's ledgers by channel name, each as observed or with the error of asking for it.
type Ledgers = BTreeMap<String, QueryResult<ObservedLedger>>;

/// A running node, with its open connections and its answers so far.
pub(super) struct NodeProbe<'a> {
    pub live: &'a NetworkClient,
    pub node: &'a DesiredNode,
    /// The client that asks the node, or why none could be created.
    pub client: QueryResult<Client>,
    /// The node's answers so far.
    pub observed: ObservedNode,
}

/// How a node is asked about its channels.
pub(super) enum Client {
    /// A peer, called as an administrator.
    Peer(PeerClient),
    /// An orderer, called as an administrator, with a client for its admin port if that is usable.
    Orderer {
        orderer: OrdererClient,
        participation: Option<Box<Participation>>,
    },
    /// A node whose org has no usable administrator. Only its metrics show its channels.
    Anonymous(Box<OperationsClient>),
}

impl<'a> NodeProbe<'a> {
    /// Asks for the node's version, health and ledgers.
    pub(super) async fn new(
        live: &'a NetworkClient,
        node: &'a DesiredNode,
        pod: &ObservedPod,
    ) -> Self {
        let pod_uid_and_restarts = (pod.uid.clone(), pod.restarts);
        live.with_session(node, |session| {
            let has_restarted = session.pod_uid_and_restarts != pod_uid_and_restarts;
            if has_restarted {
                *session = Session {
                    pod_uid_and_restarts,
                    ..Session::default()
                };
            }
        });

        let mut client = Client::new(live, node).await;
        let query_ledgers = async {
            match &mut client {
                Ok(client) => client.query_ledgers(&node.channels).await,
                Err(error) => Err(error.clone()),
            }
        };
        let (ledgers, operations, has_outdated_key) = tokio::join!(
            query_ledgers,
            query_operations(live, node, pod),
            presents_outdated_key(live, node, pod)
        );

        let observed = ObservedNode {
            version: operations.version,
            credentials_error: live.admin(&node.org).err(),
            details: operations.failed_checks,
            has_outdated_key,
            ..ObservedNode::new(ledgers)
        };
        let mut probe = Self {
            live,
            node,
            client,
            observed,
        };
        probe.bypass_admin_port_if_unusable(pod).await;
        if let (Ok(ledgers), Ok(client)) = (&mut probe.observed.ledgers, &probe.client) {
            add_consensus_state(ledgers, client, operations.metrics.as_ref()).await;
        }
        probe
    }

    /// Asks an orderer for its blocks instead, if its admin port cannot list its channels.
    async fn bypass_admin_port_if_unusable(&mut self, pod: &ObservedPod) {
        let Ok(Client::Orderer {
            orderer,
            participation: Some(_),
        }) = &self.client
        else {
            return;
        };
        let mut deliver_client = Client::Orderer {
            orderer: orderer.clone(),
            participation: None,
        };
        let channels = &self.node.channels;

        // Before its upgrade, an orderer may lack the admin port that the files give it.
        if let Some(version) = &self.observed.version
            && let Ok(running_version) = FabricVersion::from_str(version)
            && !running_version.features().has_channel_participation
        {
            self.observed.ledgers = deliver_client.query_ledgers(channels).await;
            self.client = Ok(deliver_client);
            return;
        }

        // The admin port rejects a renewed admin certificate until the orderer restarts.
        if let Err(admin_error) = &self.observed.ledgers
            && pod.state == PodState::Ready
            && !matches!(admin_error, Error::Timeout(_))
            && let Ok(mut ledgers) = deliver_client.query_ledgers(channels).await
        {
            // A follower delivers no blocks, so report missing channels as errors, not as absent.
            for channel in channels {
                ledgers
                    .entry(channel.clone())
                    .or_insert(Err(admin_error.clone()));
            }
            self.observed.admin_error = Some(admin_error.clone());
            self.observed.ledgers = Ok(ledgers);
            self.client = Ok(deliver_client);
        }
    }

    /// Asks the orderer of a partner for the heights of these channels. An agent needs that to
    /// notice when all its own peers lag.
    pub(super) async fn for_partner(
        live: &'a NetworkClient,
        node: &'a DesiredNode,
        managed_channels: &BTreeSet<&String>,
    ) -> Self {
        let mut client = Err(Error::NotFound("it has none of these channels".to_owned()));
        let mut ledgers = Ledgers::new();
        for channel in node
            .channels
            .iter()
            .filter(|name| managed_channels.contains(name))
        {
            // Each channel may need another administrator. The probe keeps the last client.
            client = live
                .orderer_client_as_admin(node, channel)
                .map(|orderer| Client::Orderer {
                    orderer,
                    participation: None,
                });
            let Ok(client) = &mut client else { break };
            match client.query_ledgers(std::slice::from_ref(channel)).await {
                Ok(channel_ledgers) => ledgers.extend(channel_ledgers),
                Err(error) if error.is_transient() => break,
                Err(_) => {}
            }
        }
        Self {
            live,
            node,
            client,
            observed: ObservedNode::new(Ok(ledgers)),
        }
    }

    /// The node's ledgers that were observed without an error, each with its channel's name.
    pub(super) fn ledgers(&self) -> impl Iterator<Item = (&String, &ObservedLedger)> {
        self.observed
            .ledgers
            .iter()
            .flatten()
            .filter_map(|(channel, ledger)| Some((channel, ledger.as_ref().ok()?)))
    }

    /// The height of the node's ledger of a channel; `None` if no such ledger was observed.
    pub(super) fn height(&self, channel: &str) -> Option<u64> {
        Some(self.ledger(channel)?.height)
    }

    /// The node's ledger of a channel, if it was observed without an error.
    pub(super) fn ledger(&self, channel: &str) -> Option<&ObservedLedger> {
        self.ledgers()
            .find(|(name, _)| *name == channel)
            .map(|(_, ledger)| ledger)
    }

    fn lags_behind(&self, heights: &BTreeMap<String, u64>) -> bool {
        self.ledgers().any(|(channel, ledger)| {
            self.node.channels.contains(channel)
                && !ledger.is_passive_orderer
                && ledger.height < heights[channel]
        })
    }

    /// Asks for the node's ledgers again until they reach `channel_heights`, or `deadline`
    /// has passed. If the node still lags then, it notes the last warning of its container.
    pub(super) async fn wait_for_catch_up(
        &mut self,
        channel_heights: &BTreeMap<String, u64>,
        deadline: Instant,
    ) {
        let mut is_past_deadline = false;
        while self.lags_behind(channel_heights) {
            if is_past_deadline {
                let pod = self.node.pod();
                let container = self.node.role.as_str();
                if let Some(warning) = self.live.cluster.last_warning(&pod, container).await {
                    self.observed.details.push(warning);
                }
                return;
            }
            tokio::time::sleep(retry::MIN_DELAY).await;

            let (Ok(client), Ok(ledgers)) = (&mut self.client, &mut self.observed.ledgers) else {
                return;
            };
            let new_ledgers = match client.query_ledgers(&self.node.channels).await {
                Ok(new_ledgers) => new_ledgers,
                Err(error) => {
                    self.observed.ledgers = Err(error);
                    return;
                }
            };
            update_heights(ledgers, new_ledgers);
            is_past_deadline = Instant::now() > deadline;
        }
    }

    /// Notes the last warning in the log of a node that has not answered.
    pub(super) async fn observe_last_warning(&mut self) {
        if self.observed.errors_mut().is_empty() {
            return;
        }
        let (pod, container) = (self.node.pod(), self.node.role.as_str());
        self.observed.last_warning = self.live.cluster.last_warning(&pod, container).await;
    }

    /// The blocks of a channel, unless no administrator can ask for them.
    pub(super) fn block_stream(&self, channel: &str) -> Option<BlockStream> {
        match self.client.as_ref().ok()? {
            Client::Peer(peer) => Some(peer.blocks(channel)),
            // The orderer of a partner can need another caller for each channel.
            Client::Orderer { .. } => {
                let orderer = self.live.orderer_client_as_admin(self.node, channel).ok()?;
                Some(orderer.blocks(channel))
            }
            Client::Anonymous(_) => None,
        }
    }

    /// Searches a peer's log for channels whose ledgers it has failed to load. A peer does not list
    /// these, so only its log distinguishes them from channels that it has not joined.
    pub(super) async fn observe_unloaded_channels(&mut self) {
        let node = self.node;
        let (Ok(Client::Peer(_)), Ok(ledgers)) = (&self.client, &self.observed.ledgers) else {
            return;
        };
        let has_all_ledgers = node
            .channels
            .iter()
            .all(|channel| ledgers.contains_key(channel));
        if has_all_ledgers {
            return;
        }

        let cluster = &self.live.cluster;
        let log_lines = cluster
            .first_log_lines(&node.pod(), node.role.as_str())
            .await;
        self.observed.unloaded_channels = unloaded_channels(&log_lines)
            .map(|(channel, text)| (channel.to_owned(), text))
            .filter(|(channel, _)| {
                node.channels.contains(channel) && !ledgers.contains_key(channel)
            })
            .collect();
    }

    /// Searches the node's log for a failed connection to an orderer, if the node is not ready,
    /// knows no leader, or lags behind `channel_heights`.
    pub(super) async fn observe_failed_dial(
        &mut self,
        channel_heights: &BTreeMap<String, u64>,
        observed_pod: Option<&ObservedPod>,
    ) {
        let is_unready = observed_pod.is_some_and(|pod| pod.state == PodState::NotReady);
        let lacks_leader = self.ledgers().any(|(_, ledger)| ledger.is_leaderless());
        let has_channels = self.ledgers().next().is_some();
        let may_be_disconnected =
            (is_unready && has_channels) || lacks_leader || self.lags_behind(channel_heights);
        if may_be_disconnected {
            let pod = self.node.pod();
            let container = self.node.role.as_str();
            let lines = self.live.cluster.recent_log_lines(&pod, container).await;
            self.observed.failed_dial = FailedDial::last_in_log(&lines);
        }
    }

    /// Searches a peer's log for trouble in channels that have consenters of other companies, and
    /// notes it in the observed ledgers. Only the log shows such trouble.
    pub(super) async fn observe_external_orderer_problems(&mut self) {
        let (Ok(Client::Peer(_)), Ok(ledgers)) = (&self.client, &mut self.observed.ledgers) else {
            return;
        };
        let externally_ordered_channels: Vec<_> = self
            .live
            .desired
            .channels
            .iter()
            .filter(|channel| channel.has_external_consenters)
            .collect();
        if externally_ordered_channels.is_empty() {
            return;
        }

        let cluster = &self.live.cluster;
        let pod = self.node.pod();
        let container = "peer";
        let (first_lines, recent_lines) = tokio::join!(
            cluster.first_log_lines(&pod, container),
            cluster.recent_log_lines(&pod, container)
        );

        for channel in externally_ordered_channels {
            if let Some(Ok(ledger)) = ledgers.get_mut(&channel.name) {
                ledger.is_refused_by_orderers =
                    is_refused_by_orderers(&recent_lines, &channel.name);
                ledger.has_joined_since_start =
                    has_started_without_channel(&first_lines, &channel.name);
            }
        }
    }

    /// Notes the data hash of the node's genesis block, for each channel that has a genesis block
    /// in the project. Does nothing unless the observation is for a plan.
    pub(super) async fn fetch_genesis_hashes(&mut self) {
        let (Some(input), Ok(ledgers)) = (&self.live.plan_input, &mut self.observed.ledgers) else {
            return;
        };
        for channel in &input.desired.channels {
            let channel_name = &channel.name;
            let has_genesis_in_project = input.channels.genesis.contains_key(channel_name);
            if !has_genesis_in_project {
                continue;
            }
            let (Some(Ok(ledger)), Ok(client)) = (ledgers.get_mut(channel_name), &self.client)
            else {
                continue;
            };

            let cached_hash = self.live.with_session(self.node, |session| {
                session.genesis_hashes.get(channel_name).cloned()
            });
            if let Some(hash) = cached_hash {
                ledger.genesis_data_hash = hash;
                continue;
            }

            let blocks = match client {
                Client::Peer(peer) => peer.blocks(channel_name),
                Client::Orderer { orderer, .. } => orderer.blocks(channel_name),
                Client::Anonymous(_) => continue,
            };
            let hash = match blocks.get(BlockPosition::Number(0)).await {
                Ok(block) => Some(block.data_hash()),
                Err(error) if error.is_transient() => continue,
                // A peer from a snapshot lacks the block, and one that has left the channel may
                // not read it.
                Err(_) => None,
            };
            ledger.genesis_data_hash.clone_from(&hash);
            self.live.with_session(self.node, |session| {
                session.genesis_hashes.insert(channel_name.clone(), hash);
            });
        }
    }

    /// Asks a peer for its packages, and whether it can serve the chaincodes of its org.
    pub(super) async fn query_chaincodes(&mut self) {
        let desired = &self.live.desired;
        let (Ok(Client::Peer(peer)), Ok(ledgers)) = (&self.client, &mut self.observed.ledgers)
        else {
            return;
        };
        let packages = installed_packages(peer, desired).await;

        let mut org_chaincodes = Vec::new();
        for channel in &desired.channels {
            let has_joined = matches!(ledgers.get(&channel.name), Some(Ok(_)));
            for chaincode in &channel.chaincodes {
                if has_joined && chaincode.orgs.contains(&self.node.msp_id) {
                    org_chaincodes.push((channel, chaincode));
                }
            }
        }

        let queries = org_chaincodes.iter().map(|(channel, chaincode)| {
            query_runnable(peer, &packages, channel, chaincode, &self.node.msp_id)
        });
        let answers = run_concurrently(queries).await;
        for ((channel, chaincode), answer) in org_chaincodes.into_iter().zip(answers) {
            if let Some(Ok(ledger)) = ledgers.get_mut(&channel.name) {
                ledger.chaincodes.insert(chaincode.name.clone(), answer);
            }
        }
        self.observed.packages = Some(packages);
    }
}

impl Client {
    async fn new(live: &NetworkClient, node: &DesiredNode) -> QueryResult<Self> {
        Ok(match (live.admin(&node.org), node.role) {
            (Ok(_), Role::Peer) => Self::Peer(live.peer_as_admin(node)?),
            (Ok(admin), Role::Orderer) => {
                // The admin port requires a TLS client certificate.
                let participation = match live.endpoint(node, Listener::Admin, Some(admin)) {
                    Ok(endpoint) if admin.tls().is_some() => {
                        Some(Box::new(Participation::new(endpoint)))
                    }
                    _ => None,
                };
                // The channel matters only for the orderer of a partner.
                let no_channel = "";
                let orderer = live.orderer_client_as_admin(node, no_channel)?;
                Self::Orderer {
                    orderer,
                    participation,
                }
            }
            (Err(_), _) => Self::Anonymous(Box::new(live.operations_client(node).await?)),
        })
    }

    /// Asks the node for its channels and their heights. An orderer that cannot list its channels
    /// is asked for each channel in `desired_channels`.
    async fn query_ledgers(&mut self, desired_channels: &[String]) -> QueryResult<Ledgers> {
        let mut ledgers = Ledgers::new();
        match self {
            Self::Peer(peer) => {
                let channels = peer.channels().await?;
                let heights =
                    run_concurrently(channels.iter().map(|channel| peer.height(channel))).await;
                for (channel, height) in channels.into_iter().zip(heights) {
                    ledgers.insert(channel, height.map(ledger_with_height));
                }
            }
            Self::Orderer {
                participation: Some(participation),
                ..
            } => {
                for channel in participation.channels().await? {
                    let info = participation.channel(&channel).await?;
                    // Solo and Kafka orderers report `Other`.
                    let is_ordering = matches!(
                        info.consensus_relation,
                        Relation::Consenter | Relation::Other
                    );
                    let mut ledger = ledger_with_height(info.height);
                    ledger.is_passive_orderer =
                        !is_ordering || info.status != ParticipationState::Active;
                    ledgers.insert(channel, Ok(ledger));
                }
            }
            Self::Orderer {
                orderer,
                participation: None,
            } => {
                for channel in desired_channels {
                    let height = match orderer.blocks(channel).get(BlockPosition::Newest).await {
                        Err(Error::NotFound(_)) => continue,
                        newest_block => newest_block?.number().saturating_add(1),
                    };
                    ledgers.insert(channel.clone(), Ok(ledger_with_height(height)));
                }
            }
            Self::Anonymous(operations) => {
                let metrics = operations.metrics().await.map_err(|error| match error {
                    Error::Denied(_) | Error::NotFound(_) => {
                        Error::Credentials("its metrics cannot be read".to_owned())
                    }
                    error => error,
                })?;
                for (channel, height) in metrics.heights() {
                    ledgers.insert(channel.to_owned(), Ok(ledger_with_height(height)));
                }
            }
        }
        Ok(ledgers)
    }
}

/// Whether a node presents another TLS key than the files have. `false` if that cannot be found
/// out.
async fn presents_outdated_key(
    live: &NetworkClient,
    node: &DesiredNode,
    pod: &ObservedPod,
) -> bool {
    if !pod.may_have_outdated_secrets() || node.tls_key_fingerprint.is_none() {
        return false;
    }
    if let Some(cached_answer) = live.with_session(node, |session| session.has_outdated_key) {
        return cached_answer;
    }

    let tls_endpoint = [Listener::Grpc, Listener::Admin]
        .into_iter()
        .filter_map(|listener| {
            let admin = live.admin(&node.org).ok();
            live.endpoint(node, listener, admin).ok()
        })
        .find(|endpoint| endpoint.tls.is_some());
    let Some(endpoint) = tls_endpoint else {
        return false;
    };

    let is_outdated = match endpoint.certificate().await {
        Ok(Some(der)) => {
            let pem = fabric_proto::pem::write("CERTIFICATE", &der);
            key_fingerprint(pem.as_bytes()) != node.tls_key_fingerprint
        }
        // If the org has replaced a CA, an unknown issuer means that the node has its old key.
        Err(Error::UnknownAuthority) => live
            .desired
            .orgs
            .iter()
            .any(|org| org.name == node.org && !org.retired_cas.is_empty()),
        Ok(None) | Err(_) => return false,
    };
    live.with_session(node, |session| {
        session.has_outdated_key = Some(is_outdated);
    });
    is_outdated
}

/// Copies the heights and the errors of `new_ledgers` into the ledgers that are already known.
fn update_heights(ledgers: &mut Ledgers, new_ledgers: Ledgers) {
    for (channel, new_ledger) in new_ledgers {
        match (ledgers.get_mut(&channel), new_ledger) {
            (Some(Ok(ledger)), Ok(new_ledger)) => ledger.height = new_ledger.height,
            (Some(ledger), Err(error)) => *ledger = Err(error),
            _ => {}
        }
    }
}

fn ledger_with_height(height: u64) -> ObservedLedger {
    ObservedLedger {
        height,
        ..ObservedLedger::default()
    }
}

/// Adds an orderer's view of consensus to its ledgers: whether it leads, whether the channel has a
/// leader, and how many consenters are active.
async fn add_consensus_state(
    ledgers: &mut Ledgers,
    client: &Client,
    metrics: Option<&NodeMetrics>,
) {
    let leadership = &metrics.map(NodeMetrics::leadership).unwrap_or_default();
    let active_by_channel = &metrics
        .map(NodeMetrics::active_consenters)
        .unwrap_or_default();
    run_concurrently(ledgers.iter_mut().map(|(channel, ledger)| async move {
        let Ok(ledger) = ledger else { return };
        ledger.is_leader = leadership.get(channel.as_str()).copied();
        // Only a leader announces the count of active consenters (since Fabric 2), so a count above
        // zero proves that there is a leader.
        let active_consenters = active_by_channel
            .get(channel.as_str())
            .filter(|count| **count > 0);
        ledger.active_consenters = active_consenters.and_then(|count| usize::try_from(*count).ok());
        ledger.has_leader = if active_consenters.is_some() {
            Some(true)
        } else if let Client::Orderer { orderer, .. } = client {
            // An orderer without a leader refuses to deliver blocks.
            orderer.blocks(channel).is_served().await.ok()
        } else {
            None
        };
    }))
    .await;
}
