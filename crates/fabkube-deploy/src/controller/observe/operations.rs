//! Queries a node's operations service.

use crate::controller::NetworkClient;
use fabkube_network::{Listener, Role};
use fabkube_pipeline::desired::DesiredNode;
use fabkube_reconcile::observed::{ObservedPod, PodState};
use fabric_client::operations::{NodeMetrics, OperationsClient};

/// The answers of an operations service. All are optional: users can disable metrics, or reserve
/// them for Prometheus.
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
    let admin = live.admin(&node.org).ok();
    let Ok(endpoint) = live.endpoint(node, Listener::Operations, admin) else {
        return answers;
    };
    let mut client = OperationsClient::new(endpoint);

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
