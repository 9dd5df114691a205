//! What the files say should run. It contains no secrets.

mod build;
mod bundle;
mod digests;
mod key;
mod mark;
mod settings;

pub use bundle::{Bundle, Payload};
pub use digests::Digests;
pub(crate) use digests::{plain, version_subject};
pub use settings::WorkloadSettings;

pub use build::joins;
pub use key::{Key, ObjectKey};
pub use mark::Mark;

use crate::channel::Comparison;
use crate::crypto::EntryRole;
use fabkube_model::diag::{Place, Problem};
use fabkube_model::network::{
    CreatedBy, FabricVersion, JoinBy, Language, Lifecycle, Listener, Role, Storage, names,
};
use fabric_proto::rpc::lifecycle::Definition;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use time::OffsetDateTime;

/// The network in the files. Lists are in the user's order. [`Desired::new`] is enough for the
/// status; a plan also needs a [`RunLimits`], genesis blocks and packages.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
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
    #[serde(default)]
    pub first_blocks: BTreeSet<String>,
    /// Those that the files name besides the namespaces of workloads: for applications, for the
    /// Jobs of chaincodes, and for redirections to partners.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub other_namespaces: BTreeSet<String>,
    /// The name of the system channel, if the files no longer have it.
    pub former_system_channel: Option<String>,
    /// The public key for backups. Agents know it only if backups are scheduled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_key: Option<String>,
    /// The IDs of the hazards that `operator.allow` accepts.
    pub allowed: BTreeSet<String>,
    #[serde(skip)]
    pub local: Local,
    #[serde(skip)]
    pub limits: RunLimits,
}

/// What agents do not need to know, because they neither apply manifests nor report the status.
#[derive(Clone, Debug, Default)]
pub struct Local {
    pub volumes: Vec<DesiredVolume>,
    pub certificates: Vec<CertificateValidity>,
    /// Those of [`Desired::other_namespaces`] that are for redirections.
    pub partner_namespaces: BTreeSet<String>,
    /// The administrators' Secrets, if `render` may print them for Jobs.
    pub job_secrets: BTreeSet<Key>,
    /// The name of the claim that stores backups.
    pub backup_claim: Option<String>,
    /// The images that `chaincode build` provides.
    pub built_images: BTreeSet<String>,
    /// Whether Jobs run the loop, and so keep a record in each namespace.
    pub jobs_run_loop: bool,
    /// The names of the Jobs that carry out these files. Only `status --wait` needs them.
    pub jobs: BTreeSet<String>,
}

/// What one run may change, and by which means. By default: the whole network, without signatures.
#[derive(Clone, Debug, Default)]
pub struct RunLimits {
    pub mode: RunMode,
    /// See [`DesiredOrg::name`]; `None` for all.
    pub orgs: Option<BTreeSet<String>>,
    /// By name; `None` for all.
    pub chaincodes: Option<BTreeSet<String>>,
    /// The MSP IDs of the administrators who sign.
    pub signers: BTreeSet<String>,
    /// An MSP ID for each further administrator who can sign.
    pub further_admins: Vec<String>,
    /// Of the [`Bundle`] of these files; empty if no pod runs fabkube.
    pub checksum: String,
    /// The nodes whose databases this run has emptied.
    pub emptied: BTreeSet<Key>,
    /// The channels that must not be created, by name, each with the reason.
    pub unworkable: BTreeMap<String, Problem>,
}

/// Who runs fabkube, and who applies the manifests.
#[derive(Clone, Debug, Default)]
pub enum RunMode {
    /// A person runs it, and it applies the manifests of these objects.
    WithManifests(Vec<ObjectKey>),
    /// A person runs it, and others apply the manifests.
    #[default]
    WithoutManifests,
    /// It runs in the cluster, in the namespace of this bundle, and others apply the manifests.
    Agent { bundle: Key },
}

/// An organization.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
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
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub former: BTreeMap<String, RetiredCaFacts>,
    /// If it has replaced a CA: those whose certificates applications can have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<String>,
    /// The certificates that it has revoked. See [`crate::crypto::Revocations::names`].
    pub revoked: BTreeSet<String>,
    /// For a plan: whether its administrator is among them.
    pub is_locked_out: bool,
    /// In a bundle: the certificates of its TLS CAs, as PEM.
    pub tls_roots: String,
    /// In a bundle: the [`digest`] of its administrator's certificate.
    pub admin_certificate: String,
}

/// See [`crate::crypto::RetiredCaFacts`].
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
        let former = self.former.get(authority);
        former.is_some_and(|former| !former.is_in_use)
    }

    /// Whether channels still have to trust a CA that it has replaced.
    pub fn is_replacing_ca(&self) -> bool {
        self.former.keys().any(|key| self.authorities.contains(key))
    }
}

/// A StatefulSet or a Deployment.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredWorkload {
    pub key: Key,
    /// Of its main container; empty if a patch may have changed it.
    pub image: String,
    /// If others apply the manifests: see [`WorkloadSettings`].
    pub settings: BTreeSet<String>,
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

/// A volume that a StatefulSet claims.
#[derive(Clone, Debug)]
pub struct DesiredVolume {
    pub workload: Key,
    /// The name of its claim template.
    pub name: &'static str,
    pub storage: Storage,
}

/// A peer or an orderer.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredNode {
    pub key: Key,
    pub role: Role,
    /// See [`DesiredOrg::name`].
    pub org: String,
    pub msp_id: String,
    pub common_name: String,
    /// The fingerprint of its TLS key, by which channels know a consenter.
    pub tls_key: Option<String>,
    /// For a plan: the fingerprint of its signing key.
    pub signing_key: String,
    /// For a plan: whether its org has revoked one of its former certificates.
    pub has_revoked_key: bool,
    /// The channels that it joins.
    pub channels: Vec<String>,
    pub join_by: JoinBy,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub couchdb: Option<CouchDbLocation>,
    /// The IDs of the packages that it installs.
    pub packages: Vec<String>,
    /// A name in its TLS certificate.
    pub host: String,
    /// Those that fabkube calls.
    pub ports: Vec<DesiredPort>,
    /// For a plan: the [`digest`] of the certificate in each of its Secrets, by the name of the
    /// Secret.
    pub secrets: BTreeMap<String, String>,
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
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredChannel {
    pub name: String,
    /// Those of this project.
    pub consenters: Vec<Key>,
    pub chaincodes: Vec<DesiredChaincode>,
    #[serde(rename = "beginning")]
    pub created_by: CreatedBy,
    pub is_bft: bool,
    /// Whether it also has consenters that are not in [`Self::consenters`].
    pub has_other_consenters: bool,
    /// `None` if a transaction creates the channel.
    #[serde(skip)]
    pub genesis: Option<GenesisFacts>,
    /// For a plan.
    #[serde(skip)]
    pub digests: Digests,
    /// The MSP IDs of other companies in it.
    pub others: BTreeSet<String>,
    /// The names of the orgs that have no anchor peers in the files.
    pub without_anchors: Vec<String>,
    #[serde(skip)]
    pub place: Place,
}

/// The genesis block of a channel.
#[derive(Clone, Debug)]
pub struct GenesisFacts {
    /// Of its data.
    pub hash: Vec<u8>,
    /// Its configuration, beside that in the files; `None` if no update can lead there.
    pub comparison: Option<Comparison>,
}

/// A chaincode in one channel.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DesiredChaincode {
    pub name: String,
    /// Its sequence is 0 if fabkube counts.
    #[serde(with = "crate::channel::as_base64")]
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
    /// The ID of each org's package, by MSP ID.
    pub packages: BTreeMap<String, String>,
    #[serde(skip)]
    pub place: Place,
}

/// A certificate in the project.
#[derive(Clone, Debug)]
pub struct CertificateValidity {
    /// The common name of its holder.
    pub holder: String,
    pub role: EntryRole,
    pub begins: OffsetDateTime,
    pub expires: OffsetDateTime,
}

impl Desired {
    /// The StatefulSets that this run may stop.
    pub fn stateful_sets(&self) -> impl Iterator<Item = &DesiredWorkload> {
        self.managed_workloads()
            .filter(|workload| workload.stateful_pods > 0)
    }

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

    /// The same network, for a run with this scope.
    pub fn within(self, limits: RunLimits) -> Self {
        Self { limits, ..self }
    }

    /// Whether this run applies the manifests itself.
    pub fn applies_manifests(&self) -> bool {
        matches!(self.limits.mode, RunMode::WithManifests(_))
    }

    /// The objects that this run applies.
    pub fn objects(&self) -> &[ObjectKey] {
        match &self.limits.mode {
            RunMode::WithManifests(objects) => objects,
            RunMode::WithoutManifests | RunMode::Agent { .. } => &[],
        }
    }

    /// The bundle of this run, if it is an agent.
    pub fn agent(&self) -> Option<&Key> {
        match &self.limits.mode {
            RunMode::Agent { bundle } => Some(bundle),
            RunMode::WithManifests(_) | RunMode::WithoutManifests => None,
        }
    }

    /// The workloads that this run may change.
    pub fn managed_workloads(&self) -> impl Iterator<Item = &DesiredWorkload> {
        self.workloads
            .iter()
            .filter(|workload| self.manages(&workload.org))
    }

    /// The nodes that this run may change.
    pub fn managed_nodes(&self) -> impl Iterator<Item = &DesiredNode> {
        self.nodes.iter().filter(|node| self.manages(&node.org))
    }

    /// The orgs whose objects and nodes this run may change.
    pub fn managed_orgs(&self) -> impl Iterator<Item = &DesiredOrg> {
        self.orgs.iter().filter(|org| self.manages(&org.name))
    }

    /// The peer or the orderer with this key.
    pub fn node(&self, key: &Key) -> Option<&DesiredNode> {
        self.nodes.iter().find(|node| node.key == *key)
    }

    /// Whether the objects and nodes of an org may change.
    pub fn manages(&self, org: &str) -> bool {
        let orgs = self.limits.orgs.as_ref();
        orgs.is_none_or(|orgs| orgs.contains(org))
    }

    /// Whether the agent of another namespace acts for the objects in this one. Agents see only
    /// their own namespace, and each has only the keys of its own administrators.
    pub fn is_partner(&self, namespace: &str) -> bool {
        self.agent()
            .is_some_and(|agent| agent.namespace != namespace)
    }

    /// The orgs in those namespaces.
    pub fn partners(&self) -> impl Iterator<Item = &DesiredOrg> {
        self.orgs
            .iter()
            .filter(|org| self.is_partner(&org.secret.namespace))
    }

    /// The namespaces that have an operator.
    pub fn operated_namespaces(&self) -> BTreeSet<&str> {
        self.workloads
            .iter()
            .filter(|workload| workload.is_operator())
            .map(|workload| &*workload.key.namespace)
            .collect()
    }

    /// The namespaces in which objects and nodes may change.
    pub fn managed_namespaces(&self) -> BTreeSet<&str> {
        self.managed_workloads()
            .map(|workload| &workload.key)
            .chain(self.agent())
            .map(|key| &*key.namespace)
            .collect()
    }

    /// Whether an object with the network's labels can be this project's. Partners propose their
    /// namespaces, and these can contain another network with the same name.
    pub fn can_own(&self, namespace: &str, component: &str) -> bool {
        component == names::EXTERNAL_NODE
            || !self.local.partner_namespaces.contains(namespace)
            || self
                .workloads
                .iter()
                .any(|workload| workload.key.namespace == namespace)
    }

    /// The namespaces that the files give to this run. Deleting anywhere else needs consent.
    pub fn named_namespaces(&self) -> BTreeSet<&str> {
        let mut all = self.managed_namespaces();
        all.extend(self.objects().iter().map(|object| &*object.key.namespace));
        if self.limits.orgs.is_none() {
            all.extend(self.other_namespaces.iter().map(String::as_str));
        }
        // Cluster-wide objects have no namespace.
        all.remove("");
        all
    }

    /// The namespace in which this run keeps its records. The orderers come first, and their
    /// namespace is the least likely to be removed.
    pub fn home(&self) -> &str {
        let first_node = self.managed_nodes().next().map(|node| &node.key);
        self.agent().or(first_node).map_or("", |key| &key.namespace)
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
