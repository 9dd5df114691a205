//! Talks to a running network: observes it, makes it equal to the files, reads its ledgers, and
//! calls its chaincodes.

mod converge;
mod destroy;
mod execute;
mod ledger;
mod observe;
mod transactions;

pub use converge::{Consent, Ending, Event, Run};
pub use destroy::{Teardown, Volumes};
pub use ledger::{Caller, Failure};
pub use observe::observe;
pub use transactions::Outcome;

use crate::chaincode::Package;
use crate::channel::Wanted;
use crate::cluster::{Cluster, DEADLINE, Manifests};
use crate::crypto::{Credentials, SigningIdentity, Wallet};
use crate::network::{self, Listener, Network, Node, NodeId, OrgId};
use crate::reconcile::Desired;
use fabric_client::{Endpoint, Error, Orderer, Peer, Result, Tls};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use time::OffsetDateTime;

/// A network, and all that is needed to reach its nodes.
pub struct Live {
    pub network: Network,
    /// In the order of the network's orgs.
    pub wallets: Vec<Wallet>,
    pub cluster: Cluster,
    sessions: RefCell<BTreeMap<NodeId, Session>>,
}

/// The connection to a node, and its answers that only change when it restarts.
#[derive(Clone, Default)]
struct Session {
    /// The UID of its pod, and the number of its restarts.
    process: (String, u32),
    /// As the administrator.
    peer: Option<Peer>,
    orderer: Option<Orderer>,
    version: Option<String>,
    /// See [`crate::reconcile::observed::Ledger::genesis`].
    genesis: BTreeMap<String, Option<Vec<u8>>>,
}

/// What the files say, with everything that actions send to the cluster and to nodes.
pub struct Deployment {
    pub desired: Desired,
    pub manifests: Manifests,
    /// By channel.
    pub configs: BTreeMap<String, Wanted>,
    /// By channel: its genesis block, or the `ConfigUpdate` that creates it.
    pub beginnings: BTreeMap<String, Vec<u8>>,
    /// Those who sign updates of channels, with each certificate by which a channel may know them.
    pub administrators: Vec<SigningIdentity>,
    /// By ID.
    pub packages: BTreeMap<String, Package>,
}

impl Live {
    /// Does not connect yet.
    pub fn new(network: Network, wallets: Vec<Wallet>, cluster: Cluster) -> Self {
        Self {
            network,
            wallets,
            cluster,
            sessions: RefCell::default(),
        }
    }

    fn session<T>(&self, node: &Node, with: impl FnOnce(&mut Session) -> T) -> T {
        with(self.sessions.borrow_mut().entry(node.id).or_default())
    }

    /// A peer as its administrator, on one connection for all calls.
    fn own_peer(&self, node: &Node) -> Result<Peer> {
        let admin = self.admin(node.id.org()).map_err(Error::Credentials)?;
        self.session(node, |session| match &session.peer {
            Some(peer) => Ok(peer.clone()),
            None => Ok(session.peer.insert(self.peer(node, admin)?).clone()),
        })
    }

    /// The same for an orderer.
    fn own_orderer(&self, node: &Node) -> Result<Orderer> {
        let admin = self.admin(node.id.org()).map_err(Error::Credentials)?;
        self.session(node, |session| match &session.orderer {
            Some(orderer) => Ok(orderer.clone()),
            None => Ok(session.orderer.insert(self.orderer(node, admin)?).clone()),
        })
    }

    /// The administrator of an org, or why nodes would not accept one.
    fn admin(&self, org: OrgId) -> std::result::Result<&Arc<Credentials>, String> {
        let name = self
            .network
            .org(org)
            .admin()
            .map_or("", |it| &it.common_name);
        match self.wallets[org.index()].users.get(name) {
            None => Err(format!("the private key of `{name}` was not found")),
            Some(admin) if admin.certificate.not_after < OffsetDateTime::now_utc() => {
                Err(format!("the certificate of `{name}` has expired"))
            }
            Some(admin) => Ok(admin),
        }
    }

    fn peer(&self, node: &Node, user: &Arc<Credentials>) -> Result<Peer> {
        Ok(Peer::new(
            self.endpoint(node, Listener::Grpc, Some(user))?,
            user.clone(),
        ))
    }

    fn orderer(&self, node: &Node, user: &Arc<Credentials>) -> Result<Orderer> {
        Ok(Orderer::new(
            self.endpoint(node, Listener::Grpc, Some(user))?,
            user.clone(),
        ))
    }

    /// Fails with [`Error::Unsupported`] if the node does not have this listener.
    fn endpoint(
        &self,
        node: &Node,
        listener: Listener,
        user: Option<&Arc<Credentials>>,
    ) -> Result<Endpoint> {
        let port = node.ports.iter().find(|port| port.name == listener);
        let port = port
            .ok_or_else(|| Error::Unsupported(format!("it has no port `{}`", listener.as_str())))?;
        let (has_tls, user) = match listener {
            // With a separate CA for clients, the node refuses the certificates of its own org.
            Listener::Operations => (
                node.operations.tls.is_some(),
                user.filter(|_| node.operations.client_secret().is_none()),
            ),
            // Orderers require a client certificate here, even in a network without TLS.
            Listener::Admin => (true, user),
            _ => (self.network.tls == network::Tls::On, user),
        };

        let roots = &self.wallets[node.id.org().index()].tls_roots;
        Ok(Endpoint {
            dialer: self.cluster.forward(&node.namespace, pod(node), port.port),
            host: node.host.clone(),
            tls: has_tls
                .then(|| Tls::new(roots, user.and_then(|it| it.tls())))
                .transpose()?,
            timeout: DEADLINE,
        })
    }
}

/// The only pod of a node's StatefulSet.
fn pod(node: &Node) -> String {
    format!("{}-0", node.name)
}
