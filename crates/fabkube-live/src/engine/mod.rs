//! Talks to a running network: observes it, makes it equal to the files, reads its ledgers, and
//! calls its chaincodes.

mod agent;
pub mod backup;
mod bench;
mod converge;
mod destroy;
mod diagnosis;
mod endorsers;
mod cluster_driver;
mod execute;
mod journal;
mod ledger;
mod metrics;
mod observe;
mod driver;
mod peers;
mod running;
mod transactions;

pub use agent::{AgentLoop, Loaded, load};
pub use bench::Bench;
pub(crate) use cluster_driver::ClusterDriver;
pub(crate) use converge::Run;
pub use converge::RunEvent;
pub use destroy::{Teardown, VolumeFate};
#[cfg(test)]
pub(crate) use driver::Driver;
pub(crate) use driver::Objects;
pub(crate) use execute::Error as StepError;
pub(crate) use execute::{Executor, Proposals};
pub(crate) use journal::Journal;
pub use journal::summary;
pub use ledger::Caller;
pub use peers::Peers;
pub use transactions::{Reply, TransactionOutcome};

use crate::cluster::{self, Cluster, Manifests, REQUEST_DEADLINE};
use crate::reconcile::action::Step;
use crate::reconcile::record::Record;
use crate::reconcile::{Observed, PlanInput, RunLimits, RunScope};
use fabkube_generate::channel::WantedConfig;
use fabkube_generate::crypto::{Credentials, SigningIdentity, Wallet};
use fabkube_generate::desired::{
    Desired, DesiredNode, DesiredOrg, Key, Payload, ProjectFacts, Security,
};
use fabkube_model::clock;
use fabkube_model::network::{Listener, Role, addresses};
use fabkube_model::words::first_few;
use fabric_client::deliver::{BlockPosition, BlockStream};
use fabric_client::endpoint::{ClientTls, Endpoint};
use fabric_client::orderer::OrdererClient;
use fabric_client::peer::PeerClient;
use fabric_client::{Error, Result};
use fabric_proto::configtx::Config;
use futures_util::future::LocalBoxFuture;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::rc::Rc;
use std::sync::Arc;

/// A network, and all that is needed to reach its nodes.
pub struct Live {
    pub desired: Desired,
    pub project: ProjectFacts,
    pub limits: RunLimits,
    /// The input of this run's plans, for which observations ask more. `None` if the command only
    /// inspects or destroys the network.
    plan_input: Option<Rc<PlanInput>>,
    /// The nodes whose databases this run has emptied so far.
    pub(crate) emptied_databases: BTreeSet<Key>,
    /// In the order of the network's orgs.
    pub wallets: Vec<Wallet>,
    pub cluster: Cluster,
    pub nodes: Box<dyn Nodes>,
    route: Route,
    sessions: RefCell<BTreeMap<Key, Session>>,
}

/// The peers and orderers behind the cluster. Only simulations replace them.
pub trait Nodes {
    /// Adds the answers of the running nodes. Channels with an entry in `configs` also get the
    /// facts that only a plan needs.
    fn observe<'a>(
        &'a self,
        live: &'a Live,
        configs: &'a BTreeMap<String, WantedConfig>,
        observed: &'a mut Observed,
    ) -> LocalBoxFuture<'a, ()>;

    /// Takes a step that is a call to nodes.
    fn execute<'a>(
        &'a self,
        executor: &'a Executor<'_>,
        step: &'a Step,
    ) -> LocalBoxFuture<'a, std::result::Result<(), StepError>>;
}

/// Fabric's own peers and orderers.
struct Fabric;

impl Nodes for Fabric {
    fn observe<'a>(
        &'a self,
        live: &'a Live,
        configs: &'a BTreeMap<String, WantedConfig>,
        observed: &'a mut Observed,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(observe::ask_nodes(live, configs, observed))
    }

    fn execute<'a>(
        &'a self,
        executor: &'a Executor<'_>,
        step: &'a Step,
    ) -> LocalBoxFuture<'a, std::result::Result<(), StepError>> {
        Box::pin(executor.call_nodes(step))
    }
}

/// How connections reach nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Route {
    PortForwards,
    /// From within the cluster.
    Services,
}

/// The connection to a node, and its answers that only change when it restarts.
#[derive(Clone, Default)]
struct Session {
    /// The UID of its pod, and the number of its restarts.
    process: (String, u32),
    /// As the administrator.
    peer: Option<PeerClient>,
    /// By the org of the administrator.
    orderers: BTreeMap<String, OrdererClient>,
    version: Option<String>,
    has_other_key: Option<bool>,
    /// See [`crate::reconcile::observed::Ledger::genesis`].
    genesis: BTreeMap<String, Option<Vec<u8>>>,
}

/// Everything that actions send to the cluster and to nodes.
pub struct Deployment {
    pub manifests: Manifests,
    pub payload: Payload,
    /// Those who sign updates of channels, with each certificate by which a channel may know them.
    pub administrators: Vec<SigningIdentity>,
    /// Named users who sign too if a policy needs several administrators of their org.
    pub further_admins: Vec<Arc<Credentials>>,
    /// Fingerprints of the keys of all CAs that the project has had, also those of removed orgs.
    pub authorities: BTreeSet<String>,
}

impl Live {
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
            wallets,
            cluster,
            nodes: Box::new(Fabric),
            route: Route::PortForwards,
            sessions: RefCell::default(),
        }
    }

    /// Access for a run with this input. Does not connect yet.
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

    /// The part of the network that this run may change.
    pub fn scope(&self) -> RunScope<'_> {
        RunScope {
            desired: &self.desired,
            limits: &self.limits,
        }
    }

    /// Names the network, the context and the namespaces.
    pub fn heading(&self) -> String {
        let namespaces = first_few(3, self.scope().managed_namespaces().iter());
        format!(
            "network `{}` (context {}, namespace {namespaces})",
            self.desired.name, self.cluster.context
        )
    }

    /// The namespaces whose Leases this run needs. All agents share that of the first namespace.
    pub fn leases(&self) -> BTreeSet<&str> {
        let desired = &self.desired;
        let scope = self.scope();
        if scope.agent().is_none() {
            return scope.managed_namespaces();
        }
        let first = desired.orgs.first().map(|org| &*org.secret.namespace);
        first.into_iter().chain([scope.home()]).collect()
    }

    /// Fails if a restore is unfinished in a namespace that this run may change.
    pub async fn check_no_restore(&self) -> std::result::Result<(), cluster::Error> {
        let namespaces = self.scope().managed_namespaces();
        self.cluster
            .check_no_restore(&self.desired.name, &namespaces)
            .await
    }

    /// The agent of each namespace has its own record, and must know what this run has done.
    async fn write_record(&self, record: &Record) -> std::result::Result<(), cluster::Error> {
        let desired = &self.desired;
        let scope = self.scope();
        let mut namespaces: BTreeSet<_> = scope
            .managed_orgs()
            .map(|org| &*org.secret.namespace)
            .collect();
        namespaces = &namespaces & &scope.managed_namespaces();
        namespaces.insert(scope.home());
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
        outdated: cluster::Outdated,
    ) -> std::result::Result<(), cluster::Error> {
        let namespaces = self.scope().managed_namespaces();
        self.cluster
            .delete_outdated_jobs(&self.desired.name, &namespaces, outdated)
            .await
    }

    fn session<T>(&self, node: &DesiredNode, with: impl FnOnce(&mut Session) -> T) -> T {
        let mut sessions = self.sessions.borrow_mut();
        with(sessions.entry(node.key.clone()).or_default())
    }

    /// A peer as its administrator, on one connection for all calls.
    fn own_peer(&self, node: &DesiredNode) -> Result<PeerClient> {
        let admin = self.admin(&node.org).map_err(Error::Credentials)?;
        self.session(node, |session| match &session.peer {
            Some(peer) => Ok(peer.clone()),
            None => Ok(session.peer.insert(self.peer(node, admin)?).clone()),
        })
    }

    /// The same for an orderer. An agent calls those of its partners as a member of `channel`.
    fn own_orderer(&self, node: &DesiredNode, channel: &str) -> Result<OrdererClient> {
        let is_partner = self.scope().is_partner(&node.key.namespace);
        let caller = self
            .scope()
            .managed_nodes()
            .find(|other| is_partner && other.channels.iter().any(|name| name == channel));
        let org = &caller.unwrap_or(node).org;
        let admin = self.admin(org).map_err(Error::Credentials)?;
        self.session(node, |session| match session.orderers.entry(org.clone()) {
            btree_map::Entry::Occupied(known) => Ok(known.get().clone()),
            btree_map::Entry::Vacant(new) => Ok(new.insert(self.orderer(node, admin)?).clone()),
        })
    }

    /// A node's blocks of a channel, as an administrator reads them.
    fn blocks(&self, node: &DesiredNode, channel: &str) -> Result<BlockStream> {
        match node.role {
            Role::Peer => Ok(self.own_peer(node)?.blocks(channel)),
            Role::Orderer => Ok(self.own_orderer(node, channel)?.blocks(channel)),
        }
    }

    /// The newest configuration that a node has of a channel.
    async fn config(&self, node: &DesiredNode, channel: &str) -> Result<Config> {
        if node.role == Role::Peer {
            return self.own_peer(node)?.config(channel).await;
        }
        let block = self
            .blocks(node, channel)?
            .get(BlockPosition::Config)
            .await?;
        Ok(block.config()?)
    }

    fn org(&self, name: &str) -> std::result::Result<(&DesiredOrg, &Wallet), String> {
        let mut all = self.desired.orgs.iter().zip(&self.wallets);
        all.find(|(org, _)| org.name == name)
            .ok_or_else(|| format!("unknown organization `{name}`"))
    }

    /// The administrator of an org, or why nodes would not accept one.
    fn admin(&self, org: &str) -> std::result::Result<&Arc<Credentials>, String> {
        let (org, wallet) = self.org(org)?;
        let name = &org.admin;
        match wallet.users.get(name) {
            None => Err(format!("the private key of `{name}` was not found")),
            Some(admin) if admin.certificate.not_after < clock::now() => {
                Err(format!("the certificate of `{name}` has expired"))
            }
            Some(admin) => Ok(admin),
        }
    }

    fn peer(&self, node: &DesiredNode, user: &Arc<Credentials>) -> Result<PeerClient> {
        let endpoint = self.endpoint(node, Listener::Grpc, Some(user))?;
        Ok(PeerClient::new(endpoint, user.clone()))
    }

    fn orderer(&self, node: &DesiredNode, user: &Arc<Credentials>) -> Result<OrdererClient> {
        let endpoint = self.endpoint(node, Listener::Grpc, Some(user))?;
        Ok(OrdererClient::new(endpoint, user.clone()))
    }

    /// Fails with [`Error::Unsupported`] if the node does not have this listener.
    fn endpoint(
        &self,
        node: &DesiredNode,
        listener: Listener,
        user: Option<&Arc<Credentials>>,
    ) -> Result<Endpoint> {
        let port = node.ports.iter().find(|port| port.listener == listener);
        let port = port
            .ok_or_else(|| Error::Unsupported(format!("it has no port `{}`", listener.as_str())))?;
        let roots = &self.org(&node.org).map_err(Error::Credentials)?.1.tls_roots;
        let tls = match port.security {
            Security::Plain => None,
            Security::Tls => Some(ClientTls::new(roots, None)?),
            Security::MutualTls => Some(ClientTls::new(roots, user.and_then(|user| user.tls()))?),
        };
        let Key { namespace, name } = node.pod();
        let dialer = if self.route == Route::Services {
            let host =
                addresses::service_fqdn(&node.key.name, &namespace, &self.desired.cluster_domain);
            // The dot at the end prevents DNS from searching other domains.
            Arc::new(format!("{host}.:{}", port.of_service))
        } else {
            self.cluster.forward(&namespace, name, port.of_pod)
        };
        Ok(Endpoint {
            dialer,
            host: node.host.clone(),
            tls,
            timeout: REQUEST_DEADLINE,
        })
    }
}

/// Whether a question to a node has got no answer at all.
fn is_unanswered(error: &Error) -> bool {
    matches!(
        error,
        Error::NoRoute(_) | Error::Connection(_) | Error::Timeout(_)
    )
}
