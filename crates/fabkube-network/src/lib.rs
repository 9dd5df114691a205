//! The network model: every name, address, port, label, image and setting, decided once. It
//! contains no secrets and is always valid.
//!
//! Start reading at [`Network`]. Only `fabkube-resolve` creates one.

pub mod agent;
mod allotted_port;
mod application;
pub mod backup;
mod chaincode;
mod chaincode_runtime;
mod channel;
mod channel_address;
mod channel_item;
mod cli;
mod consensus;
mod container;
mod docker;
mod exposure;
mod external_node;
mod external_secrets;
pub mod fabric;
mod fabric_ca;
mod forward;
mod host_port;
mod ids;
mod kafka;
mod key_algorithm;
pub mod kubernetes;
pub mod managed;
pub mod monitoring;
mod namespace;
mod network_policy;
mod node;
mod node_changes;
mod operations;
mod org;
mod overrides;
mod patch;
mod period;
pub mod pod;
mod ports;
mod roots;
mod stage;
mod state_database;
mod workload;
mod write_access;
pub mod scaffold;

pub use allotted_port::PortAllocation;
pub use chaincode::{
    Chaincode, ChaincodeChannel, ChaincodeInChannel, ChaincodePlugins, ChaincodeServer,
    ChaincodeTls, Collection, Endorsement, ImageBuild, Install, Lifecycle, PackageContent,
    ServerTls,
};
pub use chaincode_runtime::{ChaincodeRuntime, K8sBuilder};
pub use channel::{
    Acl, AnchorPeer, ApplicationConfig, BatchSize, Capabilities, Channel, ChannelConfig,
    Consortium, CreatedBy, MAX_CHANNEL_NAME_LENGTH, MemberOrg, MspSource, OrdererConfig,
    SYSTEM_BLOCK_FILE, StandaloneOrg, check_channel_name, enables_v2_lifecycle,
    is_channel_name_char,
};
pub use channel_address::Address;
pub use channel_item::ChannelItem;
pub use cli::{CliPaths, CliPod};
pub use consensus::{
    BftConsenter, BftOptions, CertificateSource, Consensus, Consenter, LeaderRotation, RaftOptions,
};
pub use container::{EnvVar, Image, Resources, Storage, Toleration, VolumeClaim};
pub use docker::{Dind, Docker, DockerHost, DockerServer, MachineDocker};
pub use exposure::{Backend, ExposedBy, ExposedPort, Exposure, RouteParent, SelectedPods};
pub use external_node::{ExternalNode, ExternalService, Redirect, is_cluster_internal};
pub use external_secrets::ExternalSecrets;
pub use fabkube_project::choices::{Addressing, JoinBy, Language, Role};
pub use fabric::features::Features;
pub use fabric::node_ous::{MspVersion, NodeOus};
pub use fabric::policy::{ImplicitRule, Policy, Principal, PrincipalRole, Rule, format_n_out_of};
pub use fabric::units::parse_go_duration;
pub use fabric::versions::{
    DEFAULT_FABRIC_3_VERSION, DEFAULT_VERSION, FabricVersion, parse_fabric_version,
};
pub use fabric_ca::{FabricCa, FabricCaPaths, FabricCaSecrets};
pub use forward::{LOCALHOST, PortForward, Upstream};
pub use host_port::HostPort;
pub use ids::{NodeId, OrgId};
pub use kafka::{BrokerService, DataPaths, Kafka, PodSet, ZooKeeper, ZooKeeperPorts};
pub use key_algorithm::KeyAlgorithm;
pub use kubernetes::quantity::parse_quantity;
pub use kubernetes::{addresses, names, pod_security};
pub use monitoring::{Monitoring, OrgMonitoring};
pub use namespace::{GenesisSecret, LimitRange, Namespace};
pub use network_policy::{AllowedClients, Ingress, NetworkPolicy, PodSource};
pub use node::{Node, NodeSecrets, Paths, Probe, Probes};
pub use node_changes::{PreviousNode, previous_nodes};
pub use operations::{MetricsConfig, OperationsPort, OperationsTls};
pub use org::{
    AdminSecrets, CertificateAuthority, DisruptionBudget, NamedUser, Org, OrgKind, OrgSecrets,
    SharedService, Subject, User,
};
pub use overrides::Overrides;
pub use patch::Patch;
pub use period::Period;
pub use pod::{AffinityNamespaces, AntiAffinity, HostAlias, PodOptions, PodSecurity};
pub use ports::{Listener, Port, ServicePort, SessionAffinity};
pub use roots::OrgRoot;
pub use stage::Stage;
pub use state_database::{CouchDb, ExternalCouchDb, StateDatabase};
pub use workload::{PodTemplate, Workload};
pub use write_access::{APPROVALS_RESOURCE, ReadOnlyMembers};

use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_yaml::Spanned;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// A whole network. Everything is in the user's order: ordering orgs first, then peer orgs, as
/// their file lists them.
#[derive(Clone, Debug, Serialize)]
pub struct Network {
    /// `network.name` of values.yaml, also in the labels `part-of` and `instance`.
    pub name: String,
    pub fabric_version: FabricVersion,
    /// Why the files imply this version, as the end of a sentence; `None` if the user has set it.
    #[serde(skip)]
    pub inferred_version_reason: Option<&'static str>,
    pub tls: Tls,
    /// Whether nodes require client certificates.
    #[serde(skip)]
    pub has_mutual_tls: bool,
    /// Whether volume claims get a finalizer; `None` if the user has not decided.
    #[serde(skip)]
    pub protects_volumes: Option<bool>,
    /// The namespaces that are rendered only because `namespaces.create` is not set.
    #[serde(skip)]
    pub namespaces_created_by_default: Vec<Spanned<String>>,
    pub addressing: Addressing,
    /// The context in the user's kubeconfig, if the files name one.
    #[serde(skip)]
    pub kube_context: Option<String>,
    /// The user's labels for all objects.
    pub common_labels: Labels,
    /// The user's annotations for all objects.
    pub common_annotations: BTreeMap<String, String>,
    /// The user's changes to rendered objects, in their order.
    #[serde(skip)]
    pub patches: Vec<Patch>,
    /// The map `custom` of values.yaml, for the user's templates.
    pub custom: fabkube_yaml::Value,
    /// The cluster's DNS domain: `cluster.local` in most clusters.
    pub cluster_domain: String,
    /// Whether the cluster is OpenShift, which assigns the user and group IDs of pods.
    pub openshift: bool,
    #[serde(skip)]
    pub external_secrets: ExternalSecrets,
    /// The namespace of all orgs; `None` where each has its own.
    #[serde(skip)]
    pub common_namespace: Option<String>,
    /// The namespaces of all orgs and of Kafka, each once.
    pub namespaces: Vec<Namespace>,
    pub orgs: Vec<Org>,
    pub channels: Vec<Channel>,
    pub chaincodes: Vec<Chaincode>,
    /// Kafka, if channels use it and fabkube runs it.
    pub kafka: Option<Kafka>,
    /// The pod settings of Jobs, flows and backups, by namespace, for each namespace with orgs.
    /// Their image has curl.
    pub job_pods: BTreeMap<String, PodTemplate>,
    #[serde(skip)]
    pub agents: agent::AgentConfig,
    /// How many brokers should store a channel's topic; `None` if no channel uses Kafka.
    pub topic_replicas: Option<usize>,
    pub monitoring: Monitoring,
    /// New node ports, which are neither declared nor in the lock file.
    #[serde(skip)]
    pub new_port_allocations: Vec<PortAllocation>,
    /// External nodes that no DNS resolves.
    #[serde(skip)]
    pub external_nodes: Vec<ExternalNode>,
    /// The namespaces in which Services may redirect to external nodes: `namespaces.partners`.
    #[serde(skip)]
    pub partner_namespaces: Vec<String>,
}

impl Network {
    /// The configuration that has a channel's orderers: its own, or that of the system channel if
    /// its profile has no ordering organizations.
    pub fn ordering_config<'a>(&'a self, channel: &'a Channel) -> &'a ChannelConfig {
        let inherits_orderers = channel.created_by == CreatedBy::Transaction
            && channel.config.orderer_orgs().is_empty();
        match self.system_channel() {
            Some(system_channel) if inherits_orderers => &system_channel.config,
            _ => &channel.config,
        }
    }

    /// The orderer or peer orgs in channels that other companies run, each with the folder of its
    /// MSP. Each MSP ID is listed once.
    pub fn external_members(&self, kind: OrgKind) -> Vec<(&MemberOrg, &Path)> {
        let mut external_members: Vec<(&MemberOrg, &Path)> = Vec::new();
        for channel in &self.channels {
            let members = match kind {
                OrgKind::Orderer => channel.config.orderer_orgs(),
                OrgKind::Peer => channel.config.application_orgs(),
            };
            for member in members {
                // Only an external org has its MSP in a folder.
                let MspSource::Folder(msp_dir) = &member.msp else {
                    continue;
                };
                let is_listed = external_members
                    .iter()
                    .any(|(listed_member, _)| listed_member.msp_id == member.msp_id);
                if !is_listed {
                    external_members.push((member, msp_dir));
                }
            }
        }
        external_members
    }

    pub fn org(&self, id: OrgId) -> &Org {
        &self.orgs[id.index()]
    }

    pub fn node(&self, id: NodeId) -> &Node {
        &self.org(id.org()).nodes[id.index()]
    }

    /// The org that `--org NAME` selects. Reports a problem and fails if there is none.
    pub fn select_org(&self, name: &str, problems: &mut Problems) -> Result<&Org, Stop> {
        if let Some(org) = self.orgs.iter().find(|org| org.is_selected_by(name)) {
            return Ok(org);
        }

        let org_names: Vec<_> = self.orgs.iter().map(|org| &*org.short_name).collect();
        let message = format!("unknown organization `{name}`");
        let help = list_names_or_fallback("use `--org` with one of", &org_names, "remove `--org`");
        let place = Place::cli_option("--org");
        problems.report_at(Code::UnknownName, &place, message, help);
        Err(Stop::Reported)
    }

    /// The chaincodes that peers install.
    pub fn installed_chaincodes(&self) -> impl Iterator<Item = &Chaincode> {
        self.chaincodes
            .iter()
            .filter(|chaincode| chaincode.needs_install(&self.channels))
    }

    /// The chaincodes that the project's orgs define in a channel, in the order of network.yaml.
    pub fn chaincodes_in(&self, channel: &Channel) -> Vec<ChaincodeInChannel<'_>> {
        self.chaincodes
            .iter()
            .flat_map(Chaincode::definitions)
            .filter(|definition| definition.channel_settings.name == channel.name)
            .collect()
    }

    /// The orgs whose chaincode packages contain the certificate of their TLS CA.
    pub fn orgs_with_tls_packages(&self) -> BTreeSet<OrgId> {
        self.chaincodes
            .iter()
            .flat_map(|chaincode| &chaincode.installs)
            .filter(|install| install.content.has_tls())
            .map(|install| install.org)
            .collect()
    }

    /// The chaincode servers whose images fabkube builds.
    pub fn servers_with_builds(&self) -> impl Iterator<Item = &ChaincodeServer> {
        self.orgs
            .iter()
            .flat_map(|org| &org.chaincode_servers)
            .filter(|server| server.build.is_some())
    }

    /// How fabkube builds the image of each chaincode server that has no image from the user.
    pub fn image_builds(&self) -> impl Iterator<Item = &ImageBuild> {
        self.servers_with_builds().flat_map(|server| &server.build)
    }

    /// The warnings about the sources of the chaincode images that fabkube builds.
    pub fn source_warnings(&self) -> impl Iterator<Item = Problem> {
        self.image_builds()
            .flat_map(|build| build.sources.warnings.clone())
    }

    /// The MSP IDs of its orgs and of all members of its channels, with repetitions.
    pub fn msp_ids(&self) -> impl Iterator<Item = &str> {
        self.orgs
            .iter()
            .map(|org| org.msp_id.as_str())
            .chain(self.channel_members().map(|member| member.msp_id.as_str()))
    }

    /// The signature policies of all channels, chaincodes and collections, with repetitions.
    pub fn signature_rules(&self) -> Vec<&Rule> {
        let mut policy_lists: Vec<_> = self
            .channel_members()
            .map(|member| &member.policies)
            .collect();
        for Channel { config, .. } in &self.channels {
            policy_lists.push(&config.policies);
            if let Some(orderer) = &config.orderer {
                policy_lists.push(&orderer.policies);
            }
            if let Some(application) = &config.application {
                policy_lists.push(&application.policies);
            }
        }

        let mut rules = Vec::new();
        for (_, policy) in policy_lists.into_iter().flatten() {
            if let Policy::Signature(rule) = policy {
                rules.push(rule);
            }
        }

        for channel in self.chaincodes.iter().flat_map(|entry| &entry.channels) {
            let collection_endorsements = channel
                .collections
                .iter()
                .map(|collection| &collection.endorsement);
            for endorsement in std::iter::once(&channel.endorsement).chain(collection_endorsements)
            {
                if let Some(Endorsement::Signature(Policy::Signature(rule))) = endorsement {
                    rules.push(rule);
                }
            }
        }
        rules
    }

    /// The organizations of all channels, with repetitions.
    fn channel_members(&self) -> impl Iterator<Item = &MemberOrg> {
        self.channels
            .iter()
            .flat_map(|channel| channel.config.orgs())
            .map(|(_, member)| member)
    }

    /// The channel with a name.
    pub fn channel(&self, name: &str) -> Option<&Channel> {
        self.channels.iter().find(|channel| channel.name == name)
    }

    /// The system channel, if there is one.
    pub fn system_channel(&self) -> Option<&Channel> {
        self.channels
            .iter()
            .find(|channel| channel.created_by == CreatedBy::SystemBlock)
    }

    /// Every node of every org.
    pub fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.orgs.iter().flat_map(Org::all_nodes)
    }

    /// The exposures of all nodes, gateways and Fabric CAs.
    pub fn exposures(&self) -> impl Iterator<Item = &Exposure> {
        let fabric_cas = self.orgs.iter().flat_map(|org| &org.fabric_ca);
        self.nodes()
            .filter_map(|node| node.exposure.as_ref())
            .chain(self.orgs.iter().filter_map(|org| org.exposure.as_ref()))
            .chain(fabric_cas.flat_map(|ca| &ca.exposure))
    }

    /// Hosts of nodes that the cluster's DNS does not resolve, each with its node.
    pub fn hosts_to_resolve(&self) -> BTreeMap<&str, &Node> {
        match self.addressing {
            Addressing::Service => BTreeMap::new(),
            Addressing::Domain => self
                .nodes()
                .flat_map(|node| {
                    node.dialled_hosts
                        .iter()
                        .map(move |host| (host.as_str(), node))
                })
                .filter(|(host, node)| {
                    let is_in_dns = self.is_service_name(node, host) || node.is_external_host(host);
                    !is_in_dns
                })
                .collect(),
        }
    }

    /// The [`Self::hosts_to_resolve`] as pods read them: `HOST SERVICE_FQDN.` for each. The dot at
    /// the end prevents DNS from searching other domains.
    pub fn host_lines(&self) -> Vec<String> {
        self.hosts_to_resolve()
            .into_iter()
            .map(|(host, node)| format!("{host} {}.", self.service_fqdn(node)))
            .collect()
    }

    /// Whether `host` names a node of this network, but cannot be resolved by a Service, by a hosts
    /// file, or outside the cluster.
    pub fn is_unresolvable_node_host(&self, host: &str) -> bool {
        let is_node_host = self.is_node_host_in_configtx(host)
            || self
                .nodes()
                .any(|node| node.sans.iter().any(|name| name == host));
        is_node_host && !self.nodes().any(|node| self.makes_resolvable(node, host))
    }

    /// Whether configtx.yaml has this host for one of the nodes. configtxgen copies it into blocks,
    /// even if it is in no certificate, like the names of PIVT's Services.
    pub fn is_node_host_in_configtx(&self, host: &str) -> bool {
        self.channels
            .iter()
            .flat_map(|channel| channel.config.addresses())
            .any(|address| address.node.is_some() && address.written.host == host)
    }

    /// Whether a host is an address of the node, or is in the hosts file of its pod.
    fn makes_resolvable(&self, node: &Node, host: &str) -> bool {
        let aliases = &node.pod.host_aliases;
        node.dialled_hosts.iter().any(|dialled| dialled == host)
            || node.is_external_host(host)
            || self.is_service_name(node, host)
            || aliases
                .iter()
                .any(|alias| alias.hostnames.iter().any(|name| name == host))
    }

    /// The node that our pods reach when they dial an address; `None` if it leads elsewhere.
    pub fn node_at(&self, address: &HostPort) -> Option<&Node> {
        let host = addresses::normalize_host(&address.host);
        self.nodes().find(|node| {
            let external_address = node
                .exposure
                .as_ref()
                .and_then(|exposure| exposure.address(Listener::Grpc));
            // Several companies can share an external host, so the port must match too.
            if let Some(external_address) = external_address
                && external_address.host == host
            {
                return external_address.port == address.port;
            }

            let is_internal_alias =
                node.dialled_hosts.contains(&host) && !node.is_external_host(&host);
            is_internal_alias || self.is_service_name(node, &host)
        })
    }

    /// Whether any channel has an organization with this MSP ID.
    pub fn has_channel_member(&self, msp_id: &str) -> bool {
        self.channel_members().any(|member| member.msp_id == msp_id)
    }

    /// The full DNS name of a node's Service.
    pub fn service_fqdn(&self, node: &Node) -> String {
        addresses::service_fqdn(&node.name, &node.namespace, &self.cluster_domain)
    }

    /// Whether a host is one of the names of the node's Service, which the cluster's DNS resolves.
    fn is_service_name(&self, node: &Node, host: &str) -> bool {
        addresses::service_names(&node.name, &node.namespace, &self.cluster_domain)
            .iter()
            .any(|name| name == host)
    }

    /// Whether a channel's block contains the TLS certificate of this node as a consenter.
    pub fn is_consenter(&self, id: NodeId) -> bool {
        self.channels
            .iter()
            .filter_map(|channel| channel.config.consensus())
            .any(|consensus| consensus.has_consenter(id))
    }

    /// Whether a channel's block contains the signing certificate of this node, as with BFT.
    pub fn is_signing_consenter(&self, id: NodeId) -> bool {
        self.channels
            .iter()
            .filter_map(|channel| channel.config.consensus())
            .flat_map(Consensus::signing_certificates)
            .any(|identity| *identity == CertificateSource::NodeSigning(id))
    }

    /// Copies of all channels, in which each local member without anchor peers has its first peer
    /// as one. Genesis blocks lack these anchor peers, because they equal those of configtxgen.
    /// The [`Self::members_without_sender`] get none, and find the others through theirs.
    pub fn channels_with_default_anchors_added(&self) -> Vec<Channel> {
        let mut channels = self.channels.clone();
        for channel in &mut channels {
            let members_without_sender = self.members_without_sender(channel);
            let orgs_with_joined_peers = &channel.members;
            let Some(application) = &mut channel.config.application else {
                continue;
            };
            for channel_org in &mut application.orgs {
                if !channel_org.anchor_peers.is_empty() {
                    continue;
                }
                if let Some(org_id) = channel_org.local_org_id()
                    && orgs_with_joined_peers.contains(&org_id)
                    && !members_without_sender.contains(&org_id)
                    && let Some(first_peer) = self.org(org_id).peers().next()
                    && let Some(anchor_peer) = AnchorPeer::for_peer(first_peer)
                {
                    channel_org.anchor_peers.push(anchor_peer);
                }
            }
        }
        channels
    }

    /// The network without the nodes and users whose certificates are in no block. An org without
    /// NodeOUs keeps its users, because blocks list the certificates of its administrators.
    pub fn reduced_to_genesis_identities(mut self) -> Self {
        // Unset the schedule so that no backup encryption key is required.
        self.agents.backups.schedule = None;
        for org in &mut self.orgs {
            // IDs are indexes, so an org with orderers keeps its peers too.
            if !org.has_orderers() {
                org.nodes.clear();
            }
            if !org.node_ous.uses_admincerts() {
                org.users.clear();
            }
            org.fabric_ca = None;
            org.chaincode_servers.clear();
        }
        self
    }

    /// The channels whose genesis block is generated here. With a transaction, orderers generate
    /// it.
    pub fn channels_with_block(&self) -> impl Iterator<Item = &Channel> {
        self.channels
            .iter()
            .filter(|channel| channel.created_by != CreatedBy::Transaction)
    }
}

/// Whether nodes speak TLS with each other and with clients; consenters always do among themselves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Tls {
    On,
    Off,
}

/// Kubernetes labels, sorted.
pub type Labels = BTreeMap<String, String>;
