//! What the files say should run. It contains no secrets.

mod build;
mod bundle;
mod digests;
mod facts;
mod key;
mod mark;
mod project;
mod settings;
mod wire;

pub use bundle::{AgentBundle, Bundle, OrgCertificates, Payload};
pub use digests::Digests;
pub(crate) use digests::{plain, version_subject};
pub use facts::{ChannelFacts, GenesisFacts, OrgPackages, PlanFacts};
pub use project::{CertificateValidity, DesiredVolume, ProjectFacts};
pub use settings::{SettingDigests, WorkloadSettings};

pub use build::joins;
pub use key::{Key, ObjectKey};
pub use mark::Mark;

use fabkube_model::diag::Place;
use fabkube_model::network::{
    CreatedBy, FabricVersion, JoinBy, Language, Lifecycle, Listener, Role, names,
};
use fabric_proto::rpc::lifecycle::Definition;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The network in the files, as far as every command knows it. Lists are in the user's order.
#[derive(Clone, Debug)]
pub struct Desired {
    pub name: String,
    pub version: FabricVersion,
    pub cluster_domain: String,
    pub orgs: Vec<DesiredOrg>,
    /// All StatefulSets and Deployments, including those of nodes.
    pub workloads: Vec<DesiredWorkload>,
    pub nodes: Vec<DesiredNode>,
    pub channels: Vec<DesiredChannel>,
    /// The hashes of the first blocks of its present and former channels, as in the lock file.
    pub first_blocks: BTreeSet<String>,
    /// Those that the files name besides the namespaces of workloads: for applications, for the
    /// Jobs of chaincodes, and for redirections to partners.
    pub other_namespaces: BTreeSet<String>,
    /// The IDs of the hazards that `operator.allow` accepts.
    pub allowed_hazards: BTreeSet<String>,
}

/// An organization.
#[derive(Clone, Debug, Default)]
pub struct DesiredOrg {
    /// Its name in labels; with its namespace, if another org has that name too.
    pub name: String,
    pub msp_id: String,
    /// The common name of its administrator.
    pub admin: String,
    /// The Secret with its root certificates.
    pub secret: Key,
    /// Fingerprints of the keys of its CAs; empty if the project has none yet.
    pub authorities: BTreeSet<String>,
    /// The CAs that it has replaced, by the fingerprints of their keys.
    pub retired_cas: BTreeMap<String, RetiredCaFacts>,
    /// The users who may still hold certificates from a replaced CA. Empty if no CA was replaced.
    pub users: Vec<String>,
    /// The certificates that its present CAs have revoked, as [`crate::crypto::Revocations::names`]
    /// names them. [`PlanFacts::revocations`] also has those of retired CAs.
    pub current_revocations: BTreeSet<String>,
}

/// A CA that an organization has replaced. See [`crate::crypto::RetiredCa`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RetiredCaFacts {
    /// The fingerprint of the CA that it has certified.
    pub successor: Option<String>,
    pub is_in_use: bool,
    /// The certificates that it had revoked.
    #[serde(default)]
    pub revoked: BTreeSet<String>,
}

impl DesiredOrg {
    /// Whether it has replaced the CA with this fingerprint, and its nodes no longer use it.
    pub fn has_left(&self, authority: &str) -> bool {
        let retired = self.retired_cas.get(authority);
        retired.is_some_and(|retired| !retired.is_in_use)
    }

    /// Whether channels still have to trust a CA that it has replaced.
    pub fn is_replacing_ca(&self) -> bool {
        self.retired_cas
            .keys()
            .any(|key| self.authorities.contains(key))
    }
}

/// A StatefulSet or a Deployment.
#[derive(Clone, Debug, Default)]
pub struct DesiredWorkload {
    pub key: Key,
    /// Of its main container; empty if a patch may have changed it.
    pub image: String,
    /// See [`DesiredOrg::name`]; empty for Kafka and for operators.
    pub org: String,
    /// Its label `app.kubernetes.io/component`.
    pub component: String,
    /// The number of its pods, if it is a StatefulSet; otherwise 0.
    pub stateful_pods: usize,
}

/// The owner of the one volume in a backup that all orderers get.
pub const ORDERERS: &str = "orderers";

impl DesiredWorkload {
    pub fn is_orderer(&self) -> bool {
        self.component == Role::Orderer.as_str()
    }

    /// Whether it is Kafka or ZooKeeper.
    pub fn is_broker(&self) -> bool {
        self.org.is_empty()
    }

    /// Identifies the volumes of one of its pods in a backup, independently of its namespace.
    pub fn owner(&self, ordinal: usize) -> String {
        if self.is_orderer() {
            ORDERERS.to_owned()
        } else {
            format!("{}/{}-{ordinal}", self.org, self.key)
        }
    }

    /// Whether it is fabkube's operator.
    pub fn is_operator(&self) -> bool {
        self.component == names::OPERATOR
    }
}

/// A peer or an orderer.
#[derive(Clone, Debug)]
pub struct DesiredNode {
    pub key: Key,
    pub role: Role,
    /// See [`DesiredOrg::name`].
    pub org: String,
    pub msp_id: String,
    pub common_name: String,
    /// The fingerprint of its TLS key, by which channels know a consenter.
    pub tls_key: Option<String>,
    /// The channels that it joins.
    pub channels: Vec<String>,
    pub join_by: JoinBy,
    pub couchdb: Option<CouchDbLocation>,
    /// A name in its TLS certificate.
    pub host: String,
    /// Those that fabkube calls.
    pub ports: Vec<DesiredPort>,
}

/// Where the CouchDB of a peer runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CouchDbLocation {
    InPod,
    External,
}

impl DesiredNode {
    /// The only pod of its StatefulSet.
    pub fn pod(&self) -> Key {
        Key::new(&self.key.namespace, &format!("{}-0", self.key))
    }
}

/// A port of a node.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredPort {
    pub listener: Listener,
    pub of_pod: u16,
    pub of_service: u16,
    pub security: Security,
}

/// How a client connects to a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Security {
    Plain,
    /// Without a client certificate: the node would refuse those of its own org.
    Tls,
    /// With the user's client certificate, if there is one.
    MutualTls,
}

/// A channel.
#[derive(Clone, Debug)]
pub struct DesiredChannel {
    pub name: String,
    /// Those of this project.
    pub consenters: Vec<Key>,
    pub chaincodes: Vec<DesiredChaincode>,
    pub created_by: CreatedBy,
    pub is_bft: bool,
    /// Whether it also has consenters that are not in [`Self::consenters`].
    pub has_other_consenters: bool,
    /// The MSP IDs of other companies in it.
    pub others: BTreeSet<String>,
    /// The names of the orgs that have no anchor peers in the files.
    pub without_anchors: Vec<String>,
    pub place: Place,
}

/// A chaincode in one channel.
#[derive(Clone, Debug)]
pub struct DesiredChaincode {
    pub name: String,
    /// Its sequence is 0 if fabkube counts.
    pub definition: Definition,
    pub lifecycle: Lifecycle,
    /// Of its sources, if peers build it.
    pub language: Option<Language>,
    /// The arguments of its first call.
    pub init_arguments: Vec<String>,
    /// See [`fabkube_model::network::DesiredChaincode::upgrade_arguments`].
    pub upgrade_arguments: Option<Vec<String>>,
    /// The MSP IDs of the orgs whose peers run it.
    pub orgs: Vec<String>,
    pub servers: BTreeSet<Key>,
    pub place: Place,
}

impl Desired {
    pub fn orderers(&self) -> impl Iterator<Item = &DesiredNode> {
        self.nodes.iter().filter(|node| node.role == Role::Orderer)
    }

    /// Whether the files make an orderer a consenter. Solo and Kafka have none, and channels that a
    /// transaction has created usually inherit theirs.
    pub fn is_consenter(&self, orderer: &DesiredNode, channel: &DesiredChannel) -> bool {
        let channel = match self.system_channel() {
            Some(system) if channel.consenters.is_empty() => system,
            _ => channel,
        };
        channel.consenters.is_empty() || channel.consenters.contains(&orderer.key)
    }

    /// The peer or the orderer with this key.
    pub fn node(&self, key: &Key) -> Option<&DesiredNode> {
        self.nodes.iter().find(|node| node.key == *key)
    }

    /// The namespaces that have an operator.
    pub fn operated_namespaces(&self) -> BTreeSet<&str> {
        self.workloads
            .iter()
            .filter(|workload| workload.is_operator())
            .map(|workload| &*workload.key.namespace)
            .collect()
    }

    /// The namespaces of all workloads.
    pub fn namespaces(&self) -> BTreeSet<&str> {
        self.workloads
            .iter()
            .map(|workload| &*workload.key.namespace)
            .collect()
    }

    /// Whether the state of a peer can outlive its volume. Other peers empty their CouchDB when
    /// they start without any channel.
    pub fn keeps_state(&self, peer: &DesiredNode) -> bool {
        match peer.couchdb {
            Some(CouchDbLocation::InPod) => !self.version.features().empties_couchdb,
            Some(CouchDbLocation::External) => true,
            None => false,
        }
    }

    /// The system channel, if there is one.
    pub fn system_channel(&self) -> Option<&DesiredChannel> {
        self.channels
            .iter()
            .find(|channel| channel.created_by == CreatedBy::SystemBlock)
    }

    /// Whether orderers create channels themselves, and cannot join or leave them on request.
    pub fn has_system_channel(&self) -> bool {
        self.system_channel().is_some()
    }

    /// Each chaincode, once for each of its channels.
    pub fn chaincodes(&self) -> impl Iterator<Item = &DesiredChaincode> {
        self.channels.iter().flat_map(|channel| &channel.chaincodes)
    }

    /// The orderers that join a channel.
    pub fn orderers_of<'a>(
        &'a self,
        channel: &'a DesiredChannel,
    ) -> impl Iterator<Item = &'a DesiredNode> {
        self.members(channel)
            .filter(|node| node.role == Role::Orderer)
    }

    /// The nodes that join a channel.
    pub fn members<'a>(
        &'a self,
        channel: &'a DesiredChannel,
    ) -> impl Iterator<Item = &'a DesiredNode> {
        self.nodes
            .iter()
            .filter(|node| node.channels.contains(&channel.name))
    }
}

/// Identifies the content of a file, without the white space around it.
pub fn digest(bytes: &[u8]) -> String {
    hex::encode(&Sha256::digest(bytes.trim_ascii())[..10])
}
