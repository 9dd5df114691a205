//! What the user's files say should run, without secrets. The loop reads these types, and not the
//! model's `Network`:
//!
//! - [`Desired`] has the orgs, workloads, nodes and channels, which every live command knows.
//! - [`PlanFacts`] and [`ChannelFacts`] add what only a plan needs, from a build or a bundle.
//! - [`ProjectFacts`] adds what only the user's machine knows.
//! - [`Bundle`] joins [`Desired`] and [`PlanFacts`] with the data that actions send to nodes.
//!
//! `fabkube-reconcile` combines them with the `RunLimits` of one run into a `PlanInput`.

mod build;
mod bundle;
mod channel_facts;
mod digests;
mod facts;
mod namespaced_name;
mod mark;
mod own_channels;
mod project;
mod protection;
mod checksums;
mod secret_files;

pub use bundle::{AgentBundle, Bundle, OrgCertificates, Payload};
pub use channel_facts::{ChannelFacts, GenesisFacts};
pub use checksums::ManifestChecksums;
pub use digests::{DIGEST_FORMAT, Digests, NO_PACKAGE, sanitize_subject, version_subject};
pub use facts::{OrgPackages, PlanFacts};
pub use project::{CertificateValidity, DesiredVolume, ProjectFacts};

pub use build::{org_joins_channel, role_joins_channel};
pub use mark::VolumeMark;
pub use namespaced_name::{NamespacedName, ObjectKey};
pub use protection::{VolumeProtection, protection_patch};
pub use secret_files::{NodeSecretFiles, SecretFiles};

use fabkube_diagnostics::Place;
use fabkube_network::{
    ChannelItem, CreatedBy, FabricVersion, JoinBy, Language, Lifecycle, Listener, ReadOnlyMembers,
    Role, names,
};
use fabric_proto::rpc::lifecycle::Definition;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The network that the user's files describe, as far as every live command knows it. [`PlanFacts`]
/// and [`ProjectFacts`] have the rest. Lists are in the user's order.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Desired {
    pub name: String,
    /// The version of Fabric that the network runs.
    pub version: FabricVersion,
    /// The DNS domain of the Kubernetes cluster, such as `cluster.local`.
    pub cluster_domain: String,
    /// The orgs of this project, without those of other companies.
    pub orgs: Vec<DesiredOrg>,
    /// All StatefulSets and Deployments, including those of nodes, but not chaincode servers with 0
    /// replicas.
    pub workloads: Vec<DesiredWorkload>,
    pub nodes: Vec<DesiredNode>,
    pub channels: Vec<DesiredChannel>,
    /// The fingerprints of the genesis blocks of present and former channels, as in the lock file.
    pub genesis_fingerprints: BTreeSet<String>,
    /// The namespaces that the files name for other purposes than workloads: for applications, for
    /// the Jobs of chaincodes, and for redirections to partners.
    pub other_namespaces: BTreeSet<String>,
    /// The lines from which pods write their hosts files, as [`Network::host_lines`] has them.
    ///
    /// [`Network::host_lines`]: fabkube_network::Network::host_lines
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// The IDs of the hazards that `operator.allow` accepts.
    pub allowed_hazards: BTreeSet<String>,
}

/// An organization of the project, with its administrator, its CAs and its revocations.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredOrg {
    /// The org's name as in labels, or `NAME.NAMESPACE` if another org has the same name.
    pub name: String,
    pub msp_id: String,
    /// The common name of the org's administrator; empty if it has none.
    pub admin: String,
    /// The Secret with the org's root certificates.
    #[serde(rename = "secret")]
    pub msp_secret: NamespacedName,
    /// The key fingerprints of the org's CAs and TLS CAs; empty if the project has none yet.
    #[serde(rename = "authorities")]
    pub ca_fingerprints: BTreeSet<String>,
    /// The CAs that the org has replaced, by the fingerprints of their keys.
    pub retired_cas: BTreeMap<String, RetiredCaFacts>,
    /// The users who may still hold certificates from a replaced CA. Empty if no CA was replaced.
    #[serde(rename = "users")]
    pub users_of_retired_cas: Vec<String>,
    /// The certificates that the org's present CAs have revoked, as
    /// [`fabkube_crypto::Revocations::revoked_cert_names`] names them. [`PlanFacts::revocations`]
    /// also has those of retired CAs.
    pub current_revocations: BTreeSet<String>,
}

/// The facts that the loop needs about a CA that an org has replaced: a summary of a
/// `fabkube_crypto::RetiredCa`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RetiredCaFacts {
    /// The key fingerprint of the new CA that this retired CA has certified; `None` if it has
    /// certified none.
    pub successor: Option<String>,
    /// Whether nodes still run with certificates from this retired CA.
    pub is_in_use: bool,
    /// The names of the certificates that this CA had revoked.
    pub revoked: BTreeSet<String>,
}

impl DesiredOrg {
    /// Whether the org has replaced the CA with this key fingerprint, and its nodes no longer use
    /// that CA.
    pub fn has_stopped_using_ca(&self, authority: &str) -> bool {
        self.retired_cas
            .get(authority)
            .is_some_and(|retired| !retired.is_in_use)
    }

    /// Whether channels still have to trust a CA that the org has replaced.
    pub fn is_replacing_ca(&self) -> bool {
        self.retired_cas
            .keys()
            .any(|key| self.ca_fingerprints.contains(key))
    }
}

/// A StatefulSet or a Deployment.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredWorkload {
    /// The namespace and name of the StatefulSet or Deployment.
    pub key: NamespacedName,
    /// The image of the main container; empty if a patch may have changed it.
    pub image: String,
    /// The [`DesiredOrg::name`] of the workload's org; empty for Kafka, ZooKeeper and operators.
    pub org: String,
    /// The value of the workload's label `app.kubernetes.io/component`.
    pub component: String,
    /// The number of pods if the workload is a StatefulSet; otherwise 0.
    #[serde(rename = "statefulPods")]
    pub stateful_replicas: usize,
}

/// The [`DesiredWorkload::backup_owner`] of all orderers. A backup has one volume for them, which
/// each of them gets in a restore.
pub const ORDERERS_BACKUP_OWNER: &str = "orderers";

impl DesiredWorkload {
    pub fn is_orderer(&self) -> bool {
        self.component == Role::Orderer.as_str()
    }

    /// Whether the workload belongs to no org: true for Kafka and ZooKeeper, and also for
    /// operators.
    pub fn is_broker(&self) -> bool {
        self.org.is_empty()
    }

    /// The name that identifies the volumes of one pod in a backup, independently of the namespace:
    /// `ORG/NAME-ORDINAL`, or [`ORDERERS_BACKUP_OWNER`] for an orderer.
    pub fn backup_owner(&self, ordinal: usize) -> String {
        if self.is_orderer() {
            ORDERERS_BACKUP_OWNER.to_owned()
        } else {
            format!("{}/{}-{ordinal}", self.org, self.key)
        }
    }

    /// Whether the workload is a StatefulSet rather than a Deployment.
    pub fn is_stateful_set(&self) -> bool {
        self.stateful_replicas > 0
    }

    /// Whether the workload is fabkube's operator.
    pub fn is_operator(&self) -> bool {
        self.component == names::OPERATOR
    }
}

/// A peer or an orderer.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredNode {
    /// The namespace and name of the node's StatefulSet.
    pub key: NamespacedName,
    pub role: Role,
    /// The [`DesiredOrg::name`] of the node's org.
    pub org: String,
    pub msp_id: String,
    pub common_name: String,
    /// The fingerprint of the node's TLS key, by which channels know a consenter. `None` if the
    /// project has no TLS certificate for the node.
    pub tls_key_fingerprint: Option<String>,
    /// The names of the channels that the node joins.
    pub channels: Vec<String>,
    /// Whether the node joins channels with their genesis block or from a snapshot.
    pub join_by: JoinBy,
    /// Where the peer's CouchDB runs; `None` for an orderer, and for a peer with LevelDB.
    pub couchdb: Option<CouchDbLocation>,
    /// The host name of the node, which its TLS certificate contains.
    pub host: String,
    /// The node's ports that fabkube calls: gRPC, admin and operations.
    pub ports: Vec<DesiredPort>,
}

/// Where the CouchDB of a peer runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CouchDbLocation {
    /// CouchDB is a container in the peer's pod.
    InPod,
    /// CouchDB is a server that fabkube does not deploy.
    External,
}

impl DesiredNode {
    /// The only pod of the node's StatefulSet.
    pub fn pod(&self) -> NamespacedName {
        NamespacedName::new(&self.key.namespace, &format!("{}-0", self.key))
    }
}

/// A port of a node that fabkube calls, and how to connect to it.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredPort {
    /// The endpoint that listens on the port, such as gRPC or operations.
    pub listener: Listener,
    /// The port number on the pod.
    pub pod_port: u16,
    /// The port number on the node's Service; that of the pod if the Service lacks the port.
    pub service_port: u16,
    pub security: Security,
}

/// How a client connects to a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Security {
    /// No TLS.
    Plain,
    /// TLS without a client certificate, because the node would refuse those of its own org.
    Tls,
    /// TLS with the user's client certificate, if there is one.
    MutualTls,
}

/// A channel as the user's files describe it, with its consenters and chaincodes.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredChannel {
    pub name: String,
    /// The project's orderers that the channel's profile lists as consenters. Empty for Solo and
    /// Kafka, and if the channel inherits its consenters.
    pub consenters: Vec<NamespacedName>,
    pub chaincodes: Vec<DesiredChaincode>,
    pub created_by: CreatedBy,
    pub is_bft: bool,
    /// Whether the channel also has consenters of other companies, which are not in
    /// [`Self::consenters`].
    #[serde(rename = "hasOtherConsenters")]
    pub has_external_consenters: bool,
    /// The MSP IDs of the channel's members that other companies run.
    pub external_msp_ids: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "ReadOnlyMembers::is_empty")]
    pub read_only_members: ReadOnlyMembers,
    /// The names of the application orgs that have no anchor peers in the files.
    pub orgs_without_anchors: Vec<String>,
    /// Where the user's files define the channel, for messages; empty if read from a bundle.
    #[serde(skip)]
    pub place: Place,
}

impl DesiredChannel {
    /// Whether a member may send transactions and updates, ask for definitions and use discovery.
    pub fn may_write(&self, msp_id: &str) -> bool {
        !self.read_only_members.contains(msp_id)
    }

    /// See [`ReadOnlyMembers::must_approve`].
    pub fn must_approve(&self, msp_id: &str, chaincode: &DesiredChaincode) -> bool {
        self.read_only_members.must_approve(msp_id, &chaincode.orgs)
    }
}

/// A chaincode in one channel.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredChaincode {
    pub name: String,
    /// The chaincode definition in the files. Its sequence is 0 if fabkube chooses the number.
    #[serde(with = "fabkube_channel::as_base64")]
    pub definition: Definition,
    pub lifecycle: Lifecycle,
    /// The language of the chaincode's sources; `None` unless peers build it.
    pub language: Option<Language>,
    /// The arguments of the chaincode's first `Init` call, while it has no data.
    pub init_arguments: Vec<String>,
    /// The arguments of `Init` for each later version; `None` if no upgrade may call `Init`.
    pub upgrade_arguments: Option<Vec<String>>,
    /// The MSP IDs of the orgs whose peers run the chaincode.
    pub orgs: Vec<String>,
    /// The workloads of the chaincode servers that run this version; empty if it has no servers.
    pub servers: BTreeSet<NamespacedName>,
    /// The item of this channel in network.yaml, for advice.
    pub item: ChannelItem,
    /// Where the user's files define the chaincode, for messages; empty if read from a bundle.
    #[serde(skip)]
    pub place: Place,
}

impl Desired {
    pub fn orderers(&self) -> impl Iterator<Item = &DesiredNode> {
        self.nodes.iter().filter(|node| node.role == Role::Orderer)
    }

    /// Whether the files make an orderer a consenter of a channel. A channel that lists none
    /// inherits those of the system channel. With Solo and Kafka, this is true for every orderer.
    pub fn is_consenter(&self, orderer: &DesiredNode, channel: &DesiredChannel) -> bool {
        let channel = match self.system_channel() {
            Some(system) if channel.consenters.is_empty() => system,
            _ => channel,
        };
        channel.consenters.is_empty() || channel.consenters.contains(&orderer.key)
    }

    /// The orderers that are consenters of all their channels.
    pub fn consenters_of_all_channels(&self) -> impl Iterator<Item = &DesiredNode> {
        self.orderers().filter(|orderer| {
            self.channels
                .iter()
                .filter(|channel| orderer.channels.contains(&channel.name))
                .all(|channel| self.is_consenter(orderer, channel))
        })
    }

    /// Why the network cannot be backed up; `None` if it can. A backup saves one orderer, whose
    /// data must serve all of them.
    pub fn obstacle_to_backups(&self) -> Option<String> {
        let first = self.orderers().next()?;
        if let Some(other) = self
            .orderers()
            .find(|other| other.channels != first.channels)
        {
            return Some(format!(
                "all orderers would get the same data, but `{}` and `{}` have different channels",
                first.key, other.key
            ));
        }
        let has_common_consenter = self.consenters_of_all_channels().next().is_some();
        (!has_common_consenter).then(|| "no orderer is a consenter of every channel".to_owned())
    }

    /// The peer or the orderer with this key.
    pub fn node(&self, key: &NamespacedName) -> Option<&DesiredNode> {
        self.nodes.iter().find(|node| node.key == *key)
    }

    /// The channel with this name.
    pub fn channel(&self, name: &str) -> Option<&DesiredChannel> {
        self.channels.iter().find(|channel| channel.name == name)
    }

    /// Whether peers with this MSP ID are in a channel with another company.
    pub fn shares_channel(&self, msp_id: &str) -> bool {
        self.channels
            .iter()
            .filter(|channel| !channel.external_msp_ids.is_empty())
            .flat_map(|channel| self.nodes_of(channel))
            .any(|node| node.role == Role::Peer && node.msp_id == msp_id)
    }

    /// The namespaces that have an operator.
    pub fn operator_namespaces(&self) -> BTreeSet<&str> {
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

    /// Whether the state database of a peer can outlive the peer's volume. Other peers use LevelDB,
    /// or empty their CouchDB when they start without any channel.
    pub fn state_outlives_volume(&self, peer: &DesiredNode) -> bool {
        match peer.couchdb {
            Some(CouchDbLocation::InPod) => !self.version.features().rebuild_empties_couchdb,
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

    /// Whether the network has a system channel. Orderers then create channels themselves, and
    /// cannot join or leave them on request.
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
        self.nodes_of(channel)
            .filter(|node| node.role == Role::Orderer)
    }

    /// The nodes that join a channel.
    pub fn nodes_of<'a>(
        &'a self,
        channel: &'a DesiredChannel,
    ) -> impl Iterator<Item = &'a DesiredNode> {
        self.nodes
            .iter()
            .filter(|node| node.channels.contains(&channel.name))
    }
}

/// A short digest of some content, without the white space around it: the first 10 bytes of its
/// SHA-256, in hex.
pub fn digest(bytes: &[u8]) -> String {
    hex::encode(&Sha256::digest(bytes.trim_ascii())[..10])
}
