//! A node: a peer or an orderer, with everything that its pod, its Service and its certificates
//! need.

use crate::workload::embeds;
use crate::{
    ChaincodeRuntime, EnvVar, Exposure, KeyAlgorithm, NodeId, OperationsPort, Overrides, Port,
    ServicePort, StateDatabase, VolumeClaim, Workload,
};
use fabkube_diagnostics::Place;
use fabkube_project::choices::{JoinBy, Role, Rollout};
use fabkube_yaml::Value;
use serde::Serialize;
use std::collections::BTreeMap;

/// A peer or an orderer.
#[derive(Clone, Debug, Serialize)]
pub struct Node {
    pub id: NodeId,
    pub role: Role,
    /// The node's StatefulSet and pod, named `<org>-<hostname>`.
    #[serde(flatten)]
    pub workload: Workload,
    pub hostname: String,
    /// The common name of its certificates and its folder in cryptogen's tree.
    pub common_name: String,
    /// The folder of its org that contains the node's folder: `peers` or `orderers`. cryptogen
    /// writes `peers` for all nodes under `PeerOrgs`.
    #[serde(skip)]
    pub parent_folder: &'static str,
    pub key_algorithm: KeyAlgorithm,
    pub msp_id: String,
    /// The host name by which other nodes and clients in the cluster reach the node.
    pub host: String,
    /// `host:port` of its gRPC listener, as other nodes dial it.
    pub address: String,
    /// The `HOST:PORT` that a peer announces to other orgs and to SDKs, unless it is exposed.
    #[serde(skip)]
    pub discovery_address: String,
    /// Every host name by which the node is reached, in the cluster and in channel configurations;
    /// `host` is the first.
    pub dialled_hosts: Vec<String>,
    /// The names in a generated TLS server certificate: cryptogen's first, then the Service's.
    /// They include IP addresses.
    pub sans: Vec<String>,
    /// The names among `sans` that crypto-config.yaml lists under `SANS`.
    #[serde(skip)]
    pub configured_sans: Vec<String>,
    /// The host names of the org's Service for the nodes of this role, which only clients dial.
    pub shared_service_hosts: Vec<String>,
    pub secrets: NodeSecrets,
    /// Whether the private key of its identity is in an HSM, and not in a file.
    pub uses_hsm: bool,
    /// How it is reached from outside the cluster, if it is exposed.
    pub exposure: Option<Exposure>,
    /// The ports that the node's containers listen on.
    pub ports: Vec<Port>,
    /// The ports of its Service: the listeners, and every port that the user wrote for it.
    pub service_ports: Vec<ServicePort>,
    pub env: Vec<EnvVar>,
    /// The user's additions to core.yaml or orderer.yaml.
    pub config: Value,
    /// Whether values.yaml gives the node settings that can make its core.yaml or orderer.yaml
    /// differ from that of the other nodes of its org.
    #[serde(skip)]
    pub has_own_config: bool,
    /// The Fabric settings from `config` and from the user's environment variables, by key.
    #[serde(skip)]
    pub overrides: Overrides,
    /// The images that a peer's Docker pulls for chaincodes, by purpose: `builder`, `golang`,
    /// `java`, `node`.
    pub build_images: BTreeMap<&'static str, String>,
    /// The volumes that its pod keeps.
    pub claims: Vec<VolumeClaim>,
    pub paths: Paths,
    pub rollout: Rollout,
    #[serde(skip)]
    pub join_by: JoinBy,
    /// How long its pod may take to stop; `None`: Kubernetes' default. Only peers have this
    /// setting.
    pub termination_grace_period_seconds: Option<u64>,
    pub probes: Probes,
    /// The folders in a peer's data that must have content before the peer is ready for clients.
    /// They are filled once it has joined a channel and has a chaincode. Empty for orderers, and
    /// for peers that join no channel.
    pub awaited_folders: Vec<&'static str>,
    pub operations: OperationsPort,
    /// A peer's state database; `None` for an orderer.
    pub state_database: Option<StateDatabase>,
    /// Where the user has chosen that database; `None` for the default one.
    #[serde(skip)]
    pub state_database_place: Option<Place>,
    /// The text of the ini file that overrides the settings of CouchDB's image. Peers with other
    /// databases have it too: if Kubernetes refuses their StatefulSet, the old one still mounts
    /// this file.
    pub couchdb_ini: Option<String>,
    /// Where a peer's chaincodes run; `None` for an orderer.
    pub chaincode_runtime: Option<ChaincodeRuntime>,
    /// The Secret with the system channel's genesis block, for an orderer that starts with it.
    pub genesis: Option<String>,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

embeds!(Node, workload: Workload);

impl Node {
    /// Whether `host` is the node's external host, and not also its host inside the cluster.
    pub fn is_external_host(&self, host: &str) -> bool {
        let external_host = self
            .exposure
            .as_ref()
            .and_then(|exposure| exposure.host.as_deref());
        host != self.host && external_host == Some(host)
    }
}

/// The names of a node's Secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NodeSecrets {
    pub msp: String,
    pub tls: String,
    /// The Secret with CouchDB's credentials. It exists only for peers with CouchDB in their pod.
    pub couchdb: String,
}

/// Where things are mounted in a node's container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Paths {
    /// The folder with core.yaml or orderer.yaml.
    pub config: &'static str,
    pub scripts: &'static str,
    pub msp: &'static str,
    pub tls: &'static str,
    /// The folder with the system channel's genesis block, as `genesis.block`.
    pub genesis: &'static str,
    /// The folder with the socket of a peer's Docker.
    pub docker: &'static str,
    pub docker_socket: &'static str,
    /// The folder with the CA of clients that may read metrics, if it is not the node's own.
    pub operations: &'static str,
    pub peer_data: &'static str,
    pub orderer_data: &'static str,
    /// A folder of marker files: a peer that starts leaves each channel that has a file in it.
    pub unjoin: &'static str,
    /// A marker file: a peer that finds it when it starts empties its external CouchDB.
    pub rebuild: &'static str,
    /// The programs of the k8s builder for chaincodes.
    pub k8s_builder: &'static str,
}

impl Paths {
    /// The mount paths of every node. They do not hide the image's sample files in
    /// `/etc/hyperledger/fabric`.
    pub const STANDARD: Paths = Paths {
        config: "/etc/hyperledger/config",
        scripts: "/opt/fabkube/scripts",
        msp: "/etc/hyperledger/msp",
        tls: "/etc/hyperledger/tls",
        genesis: "/etc/hyperledger/genesis",
        docker: "/var/run/dind",
        docker_socket: "/var/run/dind/docker.sock",
        operations: "/etc/hyperledger/operations",
        peer_data: "/var/hyperledger/production",
        unjoin: "/var/hyperledger/production/unjoin",
        rebuild: "/var/hyperledger/production/rebuild",
        orderer_data: "/var/hyperledger/production/orderer",
        k8s_builder: "/opt/hyperledger/k8s_builder",
    };
}

/// The probes of a node's main container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Probes {
    /// The endpoint that Kubernetes asks whether the node is ready.
    pub readiness: Probe,
    /// The endpoint that Kubernetes asks whether the node must be restarted.
    pub liveness: Probe,
}

/// The endpoint of a probe. No probe opens the gRPC port, because Fabric logs an error for each
/// connection that ends before its TLS handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Probe {
    /// `/healthz` of the operations port, which also checks what the node depends on.
    Health,
    /// `/version` of the operations port.
    Version,
}
