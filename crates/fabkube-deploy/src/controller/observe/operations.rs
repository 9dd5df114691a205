//! Queries a node's operations service.

use crate::controller::NetworkClient;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_network::{Listener, Role, names};
use fabkube_reconcile::observed::{ObservedPod, PodState};
use fabric_client::Error;
use fabric_client::endpoint::ClientTls;
use fabric_client::operations::{NodeMetrics, OperationsClient};
use fabric_proto::signer::TlsIdentity;

impl NetworkClient {
    /// A client of a node's operations port. It presents the key pair in the org's Secret for
    /// Prometheus, if this run may read that.
    pub async fn operations_client(&self, node: &DesiredNode) -> Result<OperationsClient, Error> {
        let no_user = None;
        let endpoint = self.endpoint(node, Listener::Operations, no_user)?;
        // The name of an org can end with its namespace.
        let org_name = node.org.split('.').next().unwrap_or_default();
        let secret = NamespacedName::new(&node.key.namespace, &names::prometheus_secret(org_name));
        let key_pair = self.cluster.tls_key_pair(&secret).await.ok().flatten();
        let identity = key_pair
            .as_ref()
            .map(|[certificate, key]| TlsIdentity { certificate, key });

        // A node that has not restarted since new keys refuses the handshake, even for `/version`.
        let (_, wallet) = self
            .org_with_wallet(&node.org)
            .map_err(Error::Credentials)?;
        let tls_choices = identity
            .map(Some)
            .into_iter()
            .chain([None])
            .filter_map(|identity| ClientTls::new(&wallet.tls_roots_pem, identity).ok());
        Ok(OperationsClient::with_any_scheme(&endpoint, tls_choices))
    }
}

/// The answers of an operations service. All are optional: users can disable metrics, and may lack
/// the right to read the Secret for them.
#[derive(Default)]
pub(super) struct OperationsAnswers {
    pub version: Option<String>,
    /// An orderer's metrics.
    pub metrics: Option<NodeMetrics>,
    /// The failed health checks of a peer that is not ready.
    pub failed_checks: Vec<String>,
}

/// Asks a node's operations service, and stops at the first failure.
pub(super) async fn query_operations(
    live: &NetworkClient,
    node: &DesiredNode,
    pod: &ObservedPod,
) -> OperationsAnswers {
    let mut answers = OperationsAnswers {
        version: live.with_session(node, |session| session.version.clone()),
        ..OperationsAnswers::default()
    };
    let needs_more_than_version = node.role == Role::Orderer || pod.state != PodState::Ready;
    if answers.version.is_some() && !needs_more_than_version {
        return answers;
    }
    let Ok(mut client) = live.operations_client(node).await else {
        return answers;
    };

    if answers.version.is_none() {
        let Ok(version) = client.version().await else {
            return answers;
        };
        live.with_session(node, |session| session.version = Some(version.clone()));
        answers.version = Some(version);
    }

    // Orderers get no health check, because with Kafka it writes to each channel's topic.
    match node.role {
        Role::Orderer => answers.metrics = client.metrics().await.ok(),
        Role::Peer if pod.state != PodState::Ready => {
            answers.failed_checks = client.failed_checks().await.unwrap_or_default();
        }
        Role::Peer => {}
    }
    answers
}
