//! Talks to a running network: observes it, makes it equal to the files, reads its ledgers, and
//! calls its chaincodes.

mod agent;
mod agent_inputs;
mod converge;
mod destroy;
mod diagnosis;
mod endorsers;
mod cluster_driver;
mod execute;
mod journal;
mod ledger;
mod leftovers;
mod metrics;
mod node_failure;
pub mod observe;
mod driver;
mod protection;
mod running;
mod transactions;

pub use agent::AgentLoop;
pub use agent_inputs::{LoadedAgent, load_agent};
pub use cluster_driver::ClusterDriver;
pub use converge::{Run, RunEvent};
pub use destroy::{Teardown, VolumeFate};
pub use driver::{Driver, ObjectStates};
pub use execute::Error as StepError;
pub use execute::{Executor, ProposalHandler};
pub use journal::{Journal, outcome_and_reason};
pub use ledger::{Caller, POLL_PERIOD, SourceNode, at_node};
pub use node_failure::NodeFailure;
pub use transactions::{DISCOVERY_TIMEOUT, Reply, TransactionOutcome, is_refusal};

use fabkube_channel::DesiredConfig;
use fabkube_crypto::{Credentials, SigningIdentity, Wallet};
use fabkube_desired::{
    Desired, DesiredNode, DesiredOrg, NamespacedName, Payload, ProjectFacts, Security,
};
use fabkube_diagnostics::words::list_at_most;
use fabkube_kubernetes::{Cluster, Manifests, REQUEST_TIMEOUT};
use fabkube_network::{Listener, Role, addresses};
use fabkube_project::clock;
use fabkube_reconcile::action::Step;
use fabkube_reconcile::observed::{PrivateStore, StoreError};
use fabkube_reconcile::record::Record;
use fabkube_reconcile::{Observed, PlanInput, RunLimits, RunScope};
use fabric_client::deliver::{BlockPosition, BlockStream};
use fabric_client::endpoint::{ClientTls, Endpoint};
use fabric_client::orderer::OrdererClient;
use fabric_client::peer::PeerClient;
use fabric_client::{Error, Result};
use fabric_proto::configtx::Config;
use futures_util::future::LocalBoxFuture;
use observe::private_data::PrivateDataCache;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::rc::Rc;
use std::sync::Arc;

/// Access to a running network: what the files say should run, what this run may change, and the
/// credentials and connections that reach the cluster and the nodes.
pub struct NetworkClient {
    /// The network as the files describe it.
    pub desired: Desired,
    /// The facts of the project that no bundle carries. Empty for agents, which have no project.
    pub project: ProjectFacts,
    /// What this run may change. For a command that makes no plan: the whole network.
    pub limits: RunLimits,
    /// The input of this run's plans. If it is set, observations also ask for the facts that only a
    /// plan needs. `None` if the command only inspects or destroys the network.
    plan_input: Option<Rc<PlanInput>>,
    /// The nodes whose databases this run has emptied so far.
    pub emptied_databases: BTreeSet<NamespacedName>,
    /// The UID of the pod that this run has ended so that a peer loads its ledgers again, by peer.
    /// An operator gets a new pod with each new template, and so forgets these.
    pods_ended_to_load_ledgers: RefCell<BTreeMap<NamespacedName, String>>,
    private_data_cache: RefCell<PrivateDataCache>,
    /// The credentials of each org, in the order of [`Desired::orgs`].
    pub wallets: Vec<Wallet>,
    pub cluster: Cluster,
    /// Observes and changes the peers and orderers: Fabric's own, unless a simulation replaces
    /// them.
    pub node_backend: Box<dyn Nodes>,
    route: Route,
    /// The open connections and cached answers of each node, by the node's key.
    sessions: RefCell<BTreeMap<NamespacedName, Session>>,
}

/// The calls that observe and change peers and orderers. A simulation implements this trait in
/// place of Fabric.
pub trait Nodes {
    /// Asks the running nodes, and adds their answers to `observed`. `configs` has the wanted
    /// configurations by channel name; those channels are also compared with them, for a plan.
    fn observe<'a>(
        &'a self,
        live: &'a NetworkClient,
        configs: &'a BTreeMap<String, DesiredConfig>,
        observed: &'a mut Observed,
    ) -> LocalBoxFuture<'a, ()>;

    /// Finds out which private data a running peer has. Fails with the reason why it cannot.
    fn read_private_store<'a>(
        &'a self,
        live: &'a NetworkClient,
        peer: &'a NamespacedName,
    ) -> LocalBoxFuture<'a, std::result::Result<PrivateStore, StoreError>>;

    /// Carries out a step that calls peers or orderers, such as a join or a channel update.
    fn execute<'a>(
        &'a self,
        executor: &'a Executor<'_>,
        step: &'a Step,
    ) -> LocalBoxFuture<'a, std::result::Result<(), StepError>>;
}

/// The implementation of [`Nodes`] that calls real peers and orderers.
struct FabricNodes;

impl Nodes for FabricNodes {
    fn observe<'a>(
        &'a self,
        live: &'a NetworkClient,
        configs: &'a BTreeMap<String, DesiredConfig>,
        observed: &'a mut Observed,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(observe::ask_nodes(live, configs, observed))
    }

    fn read_private_store<'a>(
        &'a self,
        live: &'a NetworkClient,
        peer: &'a NamespacedName,
    ) -> LocalBoxFuture<'a, std::result::Result<PrivateStore, StoreError>> {
        Box::pin(live.read_store(peer))
    }

    fn execute<'a>(
        &'a self,
        executor: &'a Executor<'_>,
        step: &'a Step,
    ) -> LocalBoxFuture<'a, std::result::Result<(), StepError>> {
        Box::pin(executor.run_fabric_action(step))
    }
}

/// How connections reach nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Route {
    /// Through port-forwards of the API server, from outside the cluster.
    PortForwards,
    /// Through the nodes' Services, from within the cluster.
    Services,
}

/// The connection to a node, and its answers that only change when it restarts.
#[derive(Clone, Default)]
struct Session {
    /// The process that the session belongs to: the pod's UID, and its number of restarts.
    pod_uid_and_restarts: (String, u32),
    /// The connection to a peer, as its org's administrator. `None` until the first call.
    peer: Option<PeerClient>,
    /// The connections to an orderer, by the name of the org whose administrator calls it.
    orderer_clients_by_org: BTreeMap<String, OrdererClient>,
    /// The Fabric version that the node has reported. `None` until it has answered.
    version: Option<String>,
    /// Whether the node presents another TLS key than the files have. `None` until that is known.
    has_outdated_key: Option<bool>,
    /// The data hash of the node's genesis block, by channel name. `None` if the node did not
    /// deliver that block.
    genesis_hashes: BTreeMap<String, Option<Vec<u8>>>,
}

/// Everything that actions send to the cluster and to nodes.
pub struct ApplyInputs {
    /// The rendered objects to apply to the cluster. Empty for agents, which apply none.
    pub manifests: Manifests,
    /// The wanted channel configurations, genesis artifacts and chaincode packages.
    pub payload: Payload,
    /// The administrators who sign channel updates, once for each certificate by which a channel
    /// may know them.
    pub administrators: Vec<SigningIdentity>,
    /// Named users who sign too if a policy needs several administrators of their org.
    pub additional_admins: Vec<Arc<Credentials>>,
    /// Fingerprints of the keys of all CAs that the project has had, also those of removed orgs.
    pub ca_fingerprints: BTreeSet<String>,
}

impl NetworkClient {
    /// Access to the whole network, for a command that makes no plan. Does not connect yet.
    pub fn new(
        desired: Desired,
        project: ProjectFacts,
        wallets: Vec<Wallet>,
        cluster: Cluster,
    ) -> Self {
        Self {
            desired,
            project,
            limits: RunLimits::default(),
            plan_input: None,
            emptied_databases: BTreeSet::new(),
            pods_ended_to_load_ledgers: RefCell::default(),
            private_data_cache: RefCell::default(),
            wallets,
            cluster,
            node_backend: Box::new(FabricNodes),
            route: Route::PortForwards,
            sessions: RefCell::default(),
        }
    }

    /// Access to the network for a run that makes plans from `input`, within its limits. Does not
    /// connect yet.
    pub fn for_plans(input: &Rc<PlanInput>, wallets: Vec<Wallet>, cluster: Cluster) -> Self {
        Self {
            limits: input.limits.clone(),
            plan_input: Some(Rc::clone(input)),
            ..Self::new(
                input.desired.clone(),
                input.project.clone(),
                wallets,
                cluster,
            )
        }
    }

    /// Whether this was created by [`Self::for_plans`], and so observes what plans need.
    fn is_for_plans(&self) -> bool {
        self.plan_input.is_some()
    }

    /// The desired network together with this run's limits, which say what the run may change.
    pub fn scope(&self) -> RunScope<'_> {
        RunScope {
            desired: &self.desired,
            limits: &self.limits,
        }
    }

    /// A heading for output, which names the network, the kubectl context and the namespaces that
    /// this run may change.
    pub fn heading(&self) -> String {
        let namespaces = list_at_most(3, self.scope().managed_namespaces().iter());
        format!(
            "network `{}` (context {}, namespace {namespaces})",
            self.desired.name, self.cluster.context
        )
    }

    /// The namespaces whose Leases this run must hold to make changes. A person's run needs all
    /// namespaces that it may change. An agent needs its own, and that of the first org, whose
    /// Lease all agents share.
    pub fn lease_namespaces(&self) -> BTreeSet<&str> {
        let desired = &self.desired;
        let scope = self.scope();
        if !scope.is_agent() {
            return scope.managed_namespaces();
        }

        let mut namespaces = BTreeSet::from([scope.record_namespace()]);
        // All agents share the Lease of the first org.
        if let Some(first_org) = desired.orgs.first() {
            namespaces.insert(first_org.msp_secret.namespace.as_str());
        }
        namespaces
    }

    /// Fails if a restore is unfinished in a namespace that this run may change.
    pub async fn check_no_unfinished_restore(
        &self,
    ) -> std::result::Result<(), fabkube_kubernetes::Error> {
        let namespaces = self.scope().managed_namespaces();
        self.cluster
            .check_no_unfinished_restore(&self.desired.name, &namespaces)
            .await
    }

    /// Writes a channel's record into the home namespace, and into that of each org that this run
    /// may change. The agent of each namespace has its own record, and must know what this run has
    /// done.
    pub async fn write_record(
        &self,
        record: &Record,
    ) -> std::result::Result<(), fabkube_kubernetes::Error> {
        let desired = &self.desired;
        let scope = self.scope();
        let managed_namespaces = scope.managed_namespaces();
        // The agent of each org's namespace reads its own copy of the record.
        let mut namespaces: BTreeSet<_> = scope
            .managed_orgs()
            .map(|org| org.msp_secret.namespace.as_str())
            .filter(|namespace| managed_namespaces.contains(namespace))
            .collect();
        namespaces.insert(scope.record_namespace());

        for namespace in namespaces {
            self.cluster
                .write_record(desired, namespace, record)
                .await?;
        }
        Ok(())
    }

    /// Deletes Jobs in the namespaces that this run may change, so that kubectl runs them again.
    pub async fn delete_jobs(
        &self,
        outdated: fabkube_kubernetes::OutdatedJobs,
    ) -> std::result::Result<(), fabkube_kubernetes::Error> {
        let namespaces = self.scope().managed_namespaces();
        self.cluster
            .delete_outdated_jobs(&self.desired.name, &namespaces, outdated)
            .await
    }

    fn with_session<T>(&self, node: &DesiredNode, action: impl FnOnce(&mut Session) -> T) -> T {
        let mut sessions = self.sessions.borrow_mut();
        action(sessions.entry(node.key.clone()).or_default())
    }

    /// A client that calls a peer as its org's administrator. All calls share one connection.
    fn peer_as_admin(&self, node: &DesiredNode) -> Result<PeerClient> {
        let admin = self.admin(&node.org).map_err(Error::Credentials)?;
        self.with_session(node, |session| match &session.peer {
            Some(peer) => Ok(peer.clone()),
            None => Ok(session.peer.insert(self.peer_client(node, admin)?).clone()),
        })
    }

    /// A client that calls an orderer as its org's administrator, on a shared connection. An agent
    /// calls a partner's orderer as the administrator of one of its own orgs in `channel`.
    fn orderer_client_as_admin(&self, node: &DesiredNode, channel: &str) -> Result<OrdererClient> {
        let scope = self.scope();
        // An agent lacks the keys of a partner's administrator, so it uses one of its own orgs.
        let admin_org = if scope.is_partner_namespace(&node.key.namespace) {
            scope
                .managed_nodes()
                .find(|managed_node| managed_node.channels.iter().any(|name| name == channel))
                .map_or(&node.org, |managed_node| &managed_node.org)
        } else {
            &node.org
        };
        let admin = self.admin(admin_org).map_err(Error::Credentials)?;
        self.with_session(node, |session| {
            match session.orderer_clients_by_org.entry(admin_org.clone()) {
                btree_map::Entry::Occupied(entry) => Ok(entry.get().clone()),
                btree_map::Entry::Vacant(entry) => {
                    Ok(entry.insert(self.orderer_client(node, admin)?).clone())
                }
            }
        })
    }

    /// A node's blocks of a channel, as an administrator reads them.
    pub fn block_stream(&self, node: &DesiredNode, channel: &str) -> Result<BlockStream> {
        match node.role {
            Role::Peer => Ok(self.peer_as_admin(node)?.blocks(channel)),
            Role::Orderer => Ok(self.orderer_client_as_admin(node, channel)?.blocks(channel)),
        }
    }

    /// The newest configuration that a node has of a channel.
    async fn fetch_config(&self, node: &DesiredNode, channel: &str) -> Result<Config> {
        if node.role == Role::Peer {
            return self.peer_as_admin(node)?.config(channel).await;
        }
        let block = self
            .block_stream(node, channel)?
            .get(BlockPosition::Config)
            .await?;
        Ok(block.config()?)
    }

    /// The org with this name, and its wallet. Fails with a message if the name is unknown.
    fn org_with_wallet(&self, name: &str) -> std::result::Result<(&DesiredOrg, &Wallet), String> {
        self.desired
            .orgs
            .iter()
            .zip(&self.wallets)
            .find(|(org, _)| org.name == name)
            .ok_or_else(|| format!("unknown organization `{name}`"))
    }

    /// The credentials of an org's administrator. Fails with a message if the private key is
    /// missing or the certificate has expired.
    pub fn admin(&self, org: &str) -> std::result::Result<&Arc<Credentials>, String> {
        let (org, wallet) = self.org_with_wallet(org)?;
        let name = &org.admin;
        match wallet.users.get(name) {
            None => Err(format!("the private key of `{name}` was not found")),
            Some(admin) if admin.certificate.not_after < clock::now() => {
                Err(format!("the certificate of `{name}` has expired"))
            }
            Some(admin) => Ok(admin),
        }
    }

    fn peer_client(&self, node: &DesiredNode, user: &Arc<Credentials>) -> Result<PeerClient> {
        let endpoint = self.endpoint(node, Listener::Grpc, Some(user))?;
        Ok(PeerClient::new(endpoint, user.clone()))
    }

    fn orderer_client(&self, node: &DesiredNode, user: &Arc<Credentials>) -> Result<OrdererClient> {
        let endpoint = self.endpoint(node, Listener::Grpc, Some(user))?;
        Ok(OrdererClient::new(endpoint, user.clone()))
    }

    /// The route and TLS settings for one listener of a node. `user` supplies the client
    /// certificate for mutual TLS. Fails with [`Error::Unsupported`] if the node does not have this
    /// listener.
    pub fn endpoint(
        &self,
        node: &DesiredNode,
        listener: Listener,
        user: Option<&Arc<Credentials>>,
    ) -> Result<Endpoint> {
        let port = node
            .ports
            .iter()
            .find(|port| port.listener == listener)
            .ok_or_else(|| Error::Unsupported(format!("it has no port `{}`", listener.as_str())))?;
        let (_, wallet) = self
            .org_with_wallet(&node.org)
            .map_err(Error::Credentials)?;
        let roots = &wallet.tls_roots_pem;
        let tls = match port.security {
            Security::Plain => None,
            Security::Tls => {
                let no_client_identity = None;
                Some(ClientTls::new(roots, no_client_identity)?)
            }
            Security::MutualTls => {
                let client_identity = user.and_then(|user| user.tls());
                Some(ClientTls::new(roots, client_identity)?)
            }
        };

        let pod = node.pod();
        let dialer = if self.route == Route::Services {
            let host = addresses::service_fqdn(
                &node.key.name,
                &pod.namespace,
                &self.desired.cluster_domain,
            );
            // The dot at the end prevents DNS from searching other domains.
            let address = format!("{host}.:{}", port.service_port);
            // `String` implements `Dialer` by opening a TCP connection to that address.
            Arc::new(address)
        } else {
            self.cluster
                .port_forward_dialer(&pod.namespace, pod.name, port.pod_port)
        };
        Ok(Endpoint {
            dialer,
            host: node.host.clone(),
            tls,
            timeout: REQUEST_TIMEOUT,
        })
    }
}

/// Whether a question to a node has got no answer at all.
pub fn is_unanswered(error: &Error) -> bool {
    matches!(
        error,
        Error::NoRoute(_) | Error::Connection(_) | Error::Timeout(_)
    )
}
