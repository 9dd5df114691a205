//! Talks to a running network: observes it, reads its ledgers, and calls its chaincodes.

mod ledger;
mod observe;
mod transactions;

pub use ledger::{Caller, Failure};
pub use observe::observe;
pub use transactions::Outcome;

use crate::cluster::{Cluster, DEADLINE};
use crate::crypto::{Credentials, Wallet};
use crate::network::{self, Listener, Network, Node, OrgId};
use fabric_client::{Endpoint, Error, Orderer, Peer, Result, Tls};
use std::sync::Arc;
use time::OffsetDateTime;

/// A network, and all that is needed to reach its nodes.
pub struct Live {
    pub network: Network,
    /// In the order of the network's orgs.
    pub wallets: Vec<Wallet>,
    pub cluster: Cluster,
}

impl Live {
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
