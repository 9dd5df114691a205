//! An organization: its names, its CA, its users and its nodes.

use crate::{
    Chaincode, ChaincodeRuntime, ChaincodeServer, CliPod, DockerServer, Exposure, FabricCa,
    K8sBuilder, KeyAlgorithm, Labels, Node, NodeId, NodeOus, OrgId, OrgMonitoring, OrgRoot, Role,
    ServicePort, SessionAffinity, Workload,
};
use fabkube_diagnostics::Place;
use fabkube_project::choices::UserRole;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The section of crypto-config.yaml that lists an org. It decides what cryptogen generates, and in
/// which folder. An org under `PeerOrgs` can have orderers too, so ask a node for its own role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum OrgKind {
    Orderer,
    Peer,
}

impl OrgKind {
    /// The role that cryptogen gives all nodes of such an org.
    pub fn default_role(self) -> Role {
        match self {
            OrgKind::Orderer => Role::Orderer,
            OrgKind::Peer => Role::Peer,
        }
    }

    /// The folder of an org of this kind in cryptogen's tree: `peerOrganizations/<domain>`.
    pub fn dir(self, domain: &str) -> PathBuf {
        let section = match self {
            OrgKind::Orderer => "ordererOrganizations",
            OrgKind::Peer => "peerOrganizations",
        };
        [section, domain].iter().collect()
    }
}

/// An organization.
#[derive(Clone, Debug, Serialize)]
pub struct Org {
    pub id: OrgId,
    pub kind: OrgKind,
    /// The org's name in the names of Kubernetes objects: by default, the slug of `short_name`.
    pub name: String,
    /// `Name` of crypto-config.yaml, or the first label of its Domain.
    pub short_name: String,
    pub domain: String,
    pub msp_id: String,
    pub node_ous: NodeOus,
    pub ca: CertificateAuthority,
    /// The org's users: `User1@<domain>` …, the named users, and always `Admin@<domain>` as the
    /// last, as in cryptogen.
    pub users: Vec<User>,
    /// The org's peers and orderers. They are not serialized, because templates get each node
    /// separately.
    #[serde(skip)]
    pub nodes: Vec<Node>,
    /// The peer from which gossip starts, or an orderer if the org has no peers.
    #[serde(skip)]
    pub bootstrap_node: Option<NodeId>,
    pub namespace: String,
    pub secrets: OrgSecrets,
    pub admin_secrets: AdminSecrets,
    pub labels: Labels,
    /// The gateway Service of the org's peers, or the Service of its orderers if it has no peers.
    pub service: Option<SharedService>,
    /// The Service of the org's orderers, if it also has peers.
    pub second_service: Option<SharedService>,
    /// How the org's gateway is reached from outside the cluster, if it is exposed.
    pub exposure: Option<Exposure>,
    /// The servers of chaincodes that it runs for its peers.
    pub chaincode_servers: Vec<ChaincodeServer>,
    /// The Docker that its peers share, if they share one.
    pub docker: Option<DockerServer>,
    /// The server that runs its CAs, if the user wants one.
    pub fabric_ca: Option<FabricCa>,
    /// A pod that acts as its administrator, if the user wants one.
    pub cli: Option<CliPod>,
    /// The name of the ConfigMap with the org's connection profile, if there is one.
    pub connection_profile: Option<String>,
    /// The PodDisruptionBudget of the org's peers; `None` if it has only one, and for orderers,
    /// which have a budget per namespace.
    pub budget: Option<DisruptionBudget>,
    pub monitoring: OrgMonitoring,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

impl Org {
    /// The org's nodes of both roles, in the order of their IDs.
    pub fn all_nodes(&self) -> &[Node] {
        &self.nodes
    }

    pub fn peers(&self) -> impl Iterator<Item = &Node> + Clone {
        self.nodes.iter().filter(|node| node.role == Role::Peer)
    }

    pub fn orderers(&self) -> impl Iterator<Item = &Node> + Clone {
        self.nodes.iter().filter(|node| node.role == Role::Orderer)
    }

    /// The Services for all peers of the org, and for all its orderers.
    pub fn services(&self) -> impl Iterator<Item = &SharedService> {
        self.service.iter().chain(&self.second_service)
    }

    /// The Service for all peers of the org; `None` if it has none.
    pub fn gateway(&self) -> Option<&SharedService> {
        self.services().find(|service| service.role == Role::Peer)
    }

    /// Whether the org's peers call chaincode servers, or would for a chaincode that it installs.
    pub fn may_have_servers(&self) -> bool {
        let is_ccaas =
            |peer: &Node| matches!(peer.chaincode_runtime, Some(ChaincodeRuntime::Ccaas));
        !self.chaincode_servers.is_empty() || self.nodes.iter().any(is_ccaas)
    }

    /// The org's servers for one version of a chaincode.
    pub fn servers_of<'a>(
        &'a self,
        chaincode: &'a Chaincode,
    ) -> impl Iterator<Item = &'a ChaincodeServer> {
        self.chaincode_servers.iter().filter(|server| {
            server.chaincode == chaincode.name && server.version == chaincode.version
        })
    }

    /// The names of the administrator's Secrets that only Jobs and flows mount.
    pub fn secrets_for_jobs(&self) -> Vec<&str> {
        match self.admin_secrets {
            AdminSecrets::All => Vec::new(),
            AdminSecrets::OnlyForJobs => vec![&self.secrets.admin_msp, &self.secrets.admin_tls],
        }
    }

    /// Whether this project runs at least one peer for the org.
    pub fn has_peers(&self) -> bool {
        self.peers().next().is_some()
    }

    /// Whether this project runs at least one orderer for the org.
    pub fn has_orderers(&self) -> bool {
        self.orderers().next().is_some()
    }

    /// Whether the org has orderers, or is listed under `OrdererOrgs` without any.
    pub fn is_ordering_org(&self) -> bool {
        self.kind == OrgKind::Orderer || self.has_orderers()
    }

    /// Whether the org has peers, or is listed under `PeerOrgs` without any node.
    pub fn is_peer_org(&self) -> bool {
        self.has_peers() || !self.is_ordering_org()
    }

    /// Whether the org is listed under `PeerOrgs` and has orderers, so that only configtx.yaml,
    /// values.yaml and the lock file tell the roles of its nodes.
    pub fn has_orderers_among_peers(&self) -> bool {
        self.kind == OrgKind::Peer && self.has_orderers()
    }

    /// Whether a name means this org: its name in crypto-config.yaml, its Domain or its MSP ID, in
    /// any case.
    pub fn has_name(&self, name: &str) -> bool {
        [&self.short_name, &self.domain, &self.msp_id]
            .into_iter()
            .any(|org_name| org_name.eq_ignore_ascii_case(name))
    }

    /// Whether `--org` selects this org: by a name of [`Self::has_name`], or by [`Self::name`], in
    /// any case.
    pub fn is_selected_by(&self, name: &str) -> bool {
        self.has_name(name) || self.name.eq_ignore_ascii_case(name)
    }

    /// Its folder in cryptogen's tree: `peerOrganizations/<domain>`.
    pub fn dir(&self) -> PathBuf {
        self.kind.dir(&self.domain)
    }

    /// The peer from which gossip starts, or an orderer if the org has no peers. It stays the same
    /// when nodes are added.
    pub fn bootstrap_node(&self) -> Option<&Node> {
        self.bootstrap_node
            .and_then(|id| self.nodes.get(id.index()))
    }

    /// The Secret with which clients read the metrics of its nodes; `None` if they need none.
    pub fn prometheus_secret(&self) -> Option<String> {
        let has_tls = self.nodes.first()?.operations.tls.is_some();
        has_tls.then(|| crate::names::prometheus_secret(&self.name))
    }

    /// Where its peers run chaincodes, which is the same for all of them.
    pub fn chaincode_runtime(&self) -> Option<&ChaincodeRuntime> {
        self.nodes
            .iter()
            .find_map(|node| node.chaincode_runtime.as_ref())
    }

    /// The builder that runs the org's chaincodes as Jobs; `None` with another chaincode runtime.
    pub fn k8s_builder(&self) -> Option<&K8sBuilder> {
        match self.chaincode_runtime()? {
            ChaincodeRuntime::K8s(builder) => Some(builder),
            _ => None,
        }
    }

    /// The workloads of the org's nodes, Fabric CA, CLI pod, Docker and chaincode servers.
    pub fn workloads(&self) -> impl Iterator<Item = &Workload> {
        let nodes = self.nodes.iter().map(|node| &node.workload);
        let servers = self.chaincode_servers.iter().map(|server| &server.workload);
        nodes
            .chain(self.fabric_ca.iter().map(|ca| &ca.workload))
            .chain(self.cli.iter().map(|cli| &cli.workload))
            .chain(self.docker.iter().map(|docker| &docker.workload))
            .chain(servers)
    }

    /// The one user who is the org's administrator.
    pub fn admin(&self) -> Option<&User> {
        self.users.iter().find(|user| user.is_default_admin)
    }
}

impl OrgRoot {
    pub fn for_org(org: &Org) -> Self {
        Self::new(org.id, &org.name, &org.namespace)
    }
}

/// The names of an org's Secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OrgSecrets {
    /// The Secret with the org's root certificates.
    pub msp: String,
    /// The Secret with the administrator's MSP identity.
    pub admin_msp: String,
    /// The Secret with the administrator's TLS key pair.
    pub admin_tls: String,
}

/// Which pods need the identity of an org's administrator. Its Secret is deployed only with them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum AdminSecrets {
    /// Only Jobs and flows need the administrator's Secrets, so `apply` does not create them.
    #[serde(rename = "jobs")]
    OnlyForJobs,
    /// Pods that `apply` deploys, such as the operator, also need the administrator's Secrets.
    All,
}

/// The signing CA of an org; its TLS CA has the same subject and `tls` before the common name.
#[derive(Clone, Debug, Serialize)]
pub struct CertificateAuthority {
    pub common_name: String,
    /// What every certificate of the org inherits from `CA:`.
    pub subject: Subject,
    pub key_algorithm: KeyAlgorithm,
    /// How long the certificates that fabkube issues with this CA are valid.
    #[serde(skip)]
    pub issued_cert_lifetime: time::Duration,
}

/// The attributes, other than O and CN, that `CA:` gives to all certificates of an org. Empty ones
/// are left out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Subject {
    pub country: String,
    pub province: String,
    pub locality: String,
    pub organizational_unit: String,
    pub street_address: String,
    pub postal_code: String,
}

/// A user of an org, with an MSP identity and a TLS client key pair.
#[derive(Clone, Debug, Serialize)]
pub struct User {
    /// `User1@org1.example.com`: the common name and the folder.
    pub common_name: String,
    /// Whether this is the user `Admin`, as whom fabkube acts.
    pub is_default_admin: bool,
    /// Whether a node asks this user for a TLS client certificate: with mutual TLS, or, for
    /// `Admin`, at the admin port of an orderer.
    #[serde(skip)]
    pub needs_tls: bool,
    pub key_algorithm: KeyAlgorithm,
    /// The user's settings from values.yaml; `None` if values.yaml does not define the user.
    #[serde(skip)]
    pub settings: Option<NamedUser>,
}

impl User {
    /// The part of its name before the `@`.
    pub fn short_name(&self) -> &str {
        self.common_name.split('@').next().unwrap_or_default()
    }

    /// Whether `name`, as given to `--user`, is this user's short or common name, in any case.
    pub fn has_name(&self, name: &str) -> bool {
        [self.short_name(), &self.common_name]
            .iter()
            .any(|user_name| user_name.eq_ignore_ascii_case(name))
    }

    /// The namespace that gets a Secret with this user's keys, for an application; `None` if
    /// values.yaml asks for no such Secret.
    pub fn secret_namespace(&self) -> Option<&str> {
        self.settings.as_ref()?.secret_namespace.as_deref()
    }

    /// Whether this user has the rights of `Admin`, but another name.
    pub fn is_additional_admin(&self) -> bool {
        self.has_admin_rights() && !self.is_default_admin
    }

    /// Whether this user is `Admin`, or a named user with the same rights.
    pub fn has_admin_rights(&self) -> bool {
        self.is_default_admin
            || self
                .settings
                .as_ref()
                .is_some_and(|named| named.role == UserRole::Admin)
    }
}

/// A user in values.yaml.
#[derive(Clone, Debug)]
pub struct NamedUser {
    pub role: UserRole,
    /// The attributes in the user's certificate, by name, which chaincodes can read.
    pub attributes: BTreeMap<String, String>,
    /// The namespace that gets a Secret with the user's keys, for an application; `None` for no
    /// Secret.
    pub secret_namespace: Option<String>,
    pub place: Place,
}

/// A PodDisruptionBudget: how many pods of a kind may be evicted at once.
#[derive(Clone, Debug, Serialize)]
pub struct DisruptionBudget {
    pub name: String,
    pub labels: Labels,
    pub selector: Labels,
    /// How many of the selected pods must stay. Manifests have this number, because with
    /// `maxUnavailable`, Kubernetes does not count a node that a backup has scaled to 0.
    pub min_available: usize,
    /// How many of the selected pods may be down at once.
    pub max_unavailable: usize,
}

impl DisruptionBudget {
    /// A budget for `pod_count` pods that keep working without `tolerated_failures` of them. It
    /// always allows one eviction, because a drain, and the automatic upgrade of a machine, would
    /// never end.
    pub fn new(
        name: String,
        labels: Labels,
        selector: Labels,
        pod_count: usize,
        tolerated_failures: usize,
    ) -> Self {
        let max_unavailable = tolerated_failures.max(1);
        Self {
            name,
            labels,
            selector,
            min_available: pod_count.saturating_sub(max_unavailable),
            max_unavailable,
        }
    }
}

/// A Service for the nodes of an org that have the same role.
#[derive(Clone, Debug, Serialize)]
pub struct SharedService {
    pub role: Role,
    pub name: String,
    pub labels: Labels,
    pub selector: Labels,
    pub ports: Vec<ServicePort>,
    /// The Service's session affinity; `None` if each connection goes to any of the pods.
    pub session_affinity: Option<SessionAffinity>,
}
