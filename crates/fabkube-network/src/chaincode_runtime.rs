//! Where a peer's chaincodes run.

use crate::docker::{Docker, DockerHost};
use crate::{Image, Labels};
use fabkube_project::choices::RuntimeKind;
use serde::Serialize;

/// A chaincode runtime; templates read `kind`.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum ChaincodeRuntime {
    /// Chaincode as a service: Kubernetes runs it, and the peer dials it.
    Ccaas,
    /// The peer starts a Kubernetes Job for each chaincode, which connects to the peer.
    K8s(K8sBuilder),
    /// The peer builds and starts chaincodes with Docker.
    Docker(Docker),
    /// The peer runs no chaincodes.
    None,
}

impl ChaincodeRuntime {
    /// The choice in values.yaml that selects it.
    pub fn kind(&self) -> RuntimeKind {
        match self {
            Self::Ccaas => RuntimeKind::Ccaas,
            Self::K8s(_) => RuntimeKind::K8s,
            Self::Docker(Docker {
                host: DockerHost::Pod(_) | DockerHost::Org,
                ..
            }) => RuntimeKind::Dind,
            Self::Docker(Docker {
                host: DockerHost::Machine(_),
                ..
            }) => RuntimeKind::DockerSocket,
            Self::None => RuntimeKind::None,
        }
    }

    /// The Docker that peers build chaincodes with, if any.
    pub fn docker(&self) -> Option<&Docker> {
        match self {
            Self::Docker(docker) => Some(docker),
            Self::Ccaas | Self::K8s(_) | Self::None => None,
        }
    }
}

/// The external builder that starts chaincodes as Kubernetes Jobs
/// (hyperledger-labs/fabric-builder-k8s), and its permissions.
#[derive(Clone, Debug, Serialize)]
pub struct K8sBuilder {
    /// The image that its programs are taken from.
    pub image: Image,
    /// The namespace of the chaincodes' Jobs. It is separate, because a peer that can start pods
    /// can read every Secret next to them.
    pub namespace: String,
    /// The name of the peers' Role in `namespace`, and of the chaincodes' ServiceAccount:
    /// `<org>-chaincode`.
    pub account_name: String,
    pub labels: Labels,
    /// The image pull Secrets of the chaincodes' ServiceAccount.
    pub pull_secrets: Vec<String>,
    /// The prefix of the Jobs' names.
    pub job_prefix: String,
}
