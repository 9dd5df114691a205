//! The channels and their configuration, read from the profiles of configtx.yaml and checked.
//! Nothing is encoded here.

mod bft;
mod capabilities;
mod clusters;
mod consensus;
mod consenters;
mod followed;
mod guesses;
mod keys;
mod learn;
mod members;
mod orderer;
mod organization;
mod policies;
mod profile;
mod sanity;
mod unsure;

use crate::channel_selection::{RequiredFeatures, version_dependent_keys};
use crate::context::Context;
use crate::endpoints::exposure::{self, Exposures};
use crate::endpoints::hosts::{self, HostIndex, ResolvedHost};
use crate::topology::Topology;
use crate::topology::drafts::{NodeDraft, OrgDraft};
use crate::topology::orgs::TopologyCompleteness;
use fabkube_diagnostics::{Code, Place, Problem, Severity, advice};
use fabkube_network::fabric::versions::{self, ConfigtxgenDefaults};
use fabkube_network::{
    Address, Addressing, Channel, HostPort, Listener, NodeId, OrgKind, Role, StandaloneOrg,
    addresses,
};
use fabkube_project::ConfigTxFile;
use fabkube_project::configtx::ConfigTx;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use unsure::HostFallback;

/// The help for problems that a missing configtx.yaml causes.
const MISSING_CONFIGTX_HELP: &str =
    "put configtx.yaml into the project folder, or write its path: `--configtx FILE`";

/// Reads the profiles of configtx.yaml.
struct ProfileReader<'a> {
    orgs: &'a [OrgDraft],
    topology_completeness: TopologyCompleteness,
    exposures: &'a Exposures,
    cx: &'a Context<'a>,
    /// Whether the channel that is being read already has its genesis block.
    has_genesis_block: bool,
    required_features: RequiredFeatures,
    hosts: HostIndex,
    /// The MSP IDs of the orgs that order for the channels of a consortium, by the name of the
    /// consortium.
    orderer_msps_by_consortium: BTreeMap<String, BTreeSet<String>>,
    configtx: &'a ConfigTxFile,
}

/// Builds every channel and reports its problems: first the system channel, then the others in the
/// user's order, and followed channels last. Channels that cannot be read are left out.
pub(super) fn build(
    cx: &Context<'_>,
    topology: &Topology<'_>,
    exposures: &Exposures,
) -> Vec<Channel> {
    let Some(configtx) = &cx.inputs.configtx else {
        report_channels_without_configtx(cx);
        return Vec::new();
    };

    for problem in cx.selected_channels.problems.iter() {
        cx.report(problem.clone());
    }

    let channels_with_profile = &cx.selected_channels.with_profile;
    let required_features = RequiredFeatures::new(
        &configtx.content,
        channels_with_profile,
        cx.inputs.address_form,
    );
    let mut reader = ProfileReader::new(cx, topology, exposures, configtx, required_features);
    reader.check_keys_are_supported(&configtx.content);
    for (_, profile) in configtx.content.profiles.iter() {
        reader.record_ordering_orgs(profile);
    }
    // Record all consenters before guessing endpoints: a consenter in one profile can identify
    // the node behind an address in another.
    for channel in channels_with_profile {
        reader.record_consenter_addresses(&channel.profile);
    }
    for channel in channels_with_profile {
        reader.record_endpoints_in_other_namespaces(&channel.profile);
        reader.guess_orderer_endpoints(channel);
        reader.assign_loopback_endpoints(&channel.profile);
    }

    let mut channels: Vec<Channel> = Vec::new();
    for selected_channel in channels_with_profile {
        reader.has_genesis_block = cx.lock.channels.contains_key(&selected_channel.name);
        if let Some(channel) = reader.read_channel(selected_channel) {
            channels.push(channel);
        }
    }
    for entry in &cx.selected_channels.followed_channels {
        if let Some(channel) = reader.followed_channel(entry) {
            channels.push(channel);
        }
    }
    clusters::assign_cluster_ports(cx, exposures, channels)
}

fn report_channels_without_configtx(cx: &Context<'_>) {
    let Some(network_file) = &cx.inputs.network else {
        return;
    };
    for entry in &network_file.content.network.channels {
        let message = format!(
            "configtx.yaml was not found, but the channel `{}` needs a profile from it",
            entry.name.value
        );
        cx.report_at(
            Code::UnknownProfile,
            &entry.name.place,
            message,
            MISSING_CONFIGTX_HELP,
        );
    }
}

/// Reads the organization `org_name` of configtx.yaml without a channel, from `profile` if one is
/// given; `None` if it is unknown or invalid, which is reported.
pub(super) fn build_organization(
    cx: &Context<'_>,
    topology: &Topology<'_>,
    exposures: &Exposures,
    org_name: &str,
    profile: Option<&str>,
) -> Option<StandaloneOrg> {
    let Some(configtx) = &cx.inputs.configtx else {
        let message =
            format!("the organization `{org_name}` needs configtx.yaml, which was not found");
        cx.report(Problem::new(Code::UnknownProfile, message).help(MISSING_CONFIGTX_HELP));
        return None;
    };

    let no_channels = [];
    let required_features =
        RequiredFeatures::new(&configtx.content, &no_channels, cx.inputs.address_form);
    let mut reader = ProfileReader::new(cx, topology, exposures, configtx, required_features);
    reader.check_keys_are_supported(&configtx.content);
    reader.read_organization(org_name, profile, &configtx.content)
}

/// A path in the `crypto-config` folder.
#[derive(Debug)]
struct StorePath<'a> {
    org: &'a OrgDraft,
    /// The path below the org's folder, with `/` as separator.
    subpath: String,
}

impl StorePath<'_> {
    /// Whether the path is the MSP folder of the org, or of one of its nodes or users: Fabric
    /// verifies the same members with each of them.
    fn is_msp(&self) -> bool {
        match self.subpath.split('/').collect::<Vec<_>>().as_slice() {
            ["msp"] => true,
            [section, _, "msp"] => ["orderers", "peers", "users"].contains(section),
            _ => false,
        }
    }
}

impl<'a> ProfileReader<'a> {
    fn new(
        cx: &'a Context<'a>,
        topology: &'a Topology<'a>,
        exposures: &'a Exposures,
        configtx: &'a ConfigTxFile,
        required_features: RequiredFeatures,
    ) -> Self {
        let external_hosts = exposure::unique_node_hosts(cx, &topology.orgs);
        let hosts = HostIndex::new(cx, &topology.orgs, &external_hosts);
        Self {
            orgs: &topology.orgs,
            topology_completeness: topology.completeness,
            exposures,
            cx,
            has_genesis_block: false,
            required_features,
            hosts,
            orderer_msps_by_consortium: BTreeMap::new(),
            configtx,
        }
    }
}

impl ProfileReader<'_> {
    /// Reports each key of configtx.yaml that this Fabric version does not know. configtxgen
    /// refuses a file with such a key, wherever the key is.
    pub(crate) fn check_keys_are_supported(&self, configtx: &ConfigTx) {
        for (key, place) in version_dependent_keys(configtx) {
            let version = self.cx.version;
            if versions::releases_with_key(key).is_none_or(|releases| releases.contains(version)) {
                continue;
            }
            let message = format!(
                "configtxgen of Fabric {version} does not know `{key}` and refuses the file"
            );
            let help = advice!("remove it; or {}", self.required_features.version_help());
            self.cx
                .report_at(Code::UnsupportedKey, place, message, help);
        }
    }

    /// The defaults of this version's configtxgen.
    fn configtxgen_defaults(&self) -> ConfigtxgenDefaults {
        self.cx.version.configtxgen_defaults()
    }

    /// Sets the severity of a mistake that configtxgen accepts but that breaks a network: it is
    /// only a warning if the user wants exactly the output of configtxgen.
    fn as_warning_in_configtxgen_mode(&self, mut problem: Problem) -> Problem {
        if self.cx.mimics_configtxgen() {
            problem.severity = Severity::Warning;
        }
        problem
    }

    /// Splits a path that contains `{peer,orderer}Organizations/<Domain>` of one of our orgs;
    /// `None` for other paths. Such a path means the `crypto-config` folder, wherever it points.
    fn parse_crypto_store_path(&self, path: &str) -> Option<StorePath<'_>> {
        let parts: Vec<&str> = path
            .split(['/', '\\'])
            .filter(|part| !part.is_empty() && *part != ".")
            .collect();

        // crypto-config can be anywhere, so find the last local `ORGS_FOLDER/DOMAIN`.
        (0..parts.len()).rev().find_map(|start| {
            let [orgs_folder, domain, subpath_parts @ ..] = &parts[start..] else {
                return None;
            };
            let kind = match *orgs_folder {
                "ordererOrganizations" => OrgKind::Orderer,
                "peerOrganizations" => OrgKind::Peer,
                _ => return None,
            };
            let org = self
                .orgs
                .iter()
                .find(|org| org.kind == kind && org.domain == *domain)?;
            Some(StorePath {
                org,
                subpath: subpath_parts.join("/"),
            })
        })
    }

    /// A path as Fabric reads it: from the folder of configtx.yaml.
    fn resolve_path(&self, text: &str) -> PathBuf {
        self.configtx.resolve_path(text)
    }

    fn node(&self, id: NodeId) -> &NodeDraft {
        &self.orgs[id.org().index()].nodes[id.index()]
    }

    /// Resolves an address in configtx.yaml to the node that it means, and reports unknown,
    /// ambiguous and doubtful hosts.
    fn resolve_address(&self, written_address: HostPort, role: Role, place: &Place) -> Address {
        let resolved_host = self.hosts.resolve(&written_address, role);
        if matches!(resolved_host, ResolvedHost::External)
            && !self.cx.mimics_configtxgen()
            && let Some(declared_address) = self
                .cx
                .partner_nodes
                .declared_address(&written_address, role)
        {
            return Address {
                in_cluster: declared_address.clone(),
                external: None,
                written: written_address,
                node: None,
            };
        }

        let node = match resolved_host {
            ResolvedHost::Node(node) => Some(node),
            // Like configtxgen, keep the host as it is written.
            _ if self.cx.mimics_configtxgen() => None,
            ResolvedHost::External => {
                self.warn_of_unknown_host_in_domain(&written_address.host, role, place);
                self.warn_of_missing_address(&written_address, role, place);
                None
            }
            ResolvedHost::OtherNamespace(node) => {
                self.warn_of_other_namespace(
                    &written_address.host,
                    node,
                    HostFallback::External,
                    place,
                );
                None
            }
            ResolvedHost::Loopback => {
                self.report_loopback(&written_address, role, place);
                None
            }
            ResolvedHost::Ambiguous(node_names) => {
                self.report_ambiguous_host(&written_address.host, &node_names, place);
                None
            }
            // Avoid a follow-on error: the host may name a node that was dropped as invalid.
            ResolvedHost::Unknown if self.has_dropped_orgs_or_nodes() => None,
            ResolvedHost::Unknown => {
                let host = &written_address.host;
                let is_reported = role == Role::Orderer && self.report_if_orderer_is_peer(host);
                if !is_reported {
                    self.report_unknown_host(&written_address, role, place);
                }
                None
            }
        };
        self.address_for_node(written_address, node)
    }

    /// Whether orgs or nodes were left out after a reported problem, so that a reference to them
    /// would seem unknown.
    fn has_dropped_orgs_or_nodes(&self) -> bool {
        matches!(self.topology_completeness, TopologyCompleteness::Incomplete)
    }

    fn report_ambiguous_host(&self, host: &str, node_names: &[String], place: &Place) {
        let message = format!(
            "the host `{host}` is ambiguous: it can mean `{}`",
            node_names.join("`, `")
        );
        let help = "write one of these names";
        self.cx.report_at(Code::AmbiguousHost, place, message, help);
    }

    fn report_loopback(&self, address: &HostPort, role: Role, place: &Place) {
        let (reason, help) = match role {
            Role::Orderer => (
                "no consenter has this address",
                "replace the loopback host with the common name of the orderer, such as \
                 `orderer0.example.com`",
            ),
            Role::Peer => (
                "its org has no peer in crypto-config.yaml",
                "write the host that other orgs use for this peer; if its org is in \
                 crypto-config.yaml, also correct the `MSPDir` of the org",
            ),
        };
        let message = format!("no node found for the loopback address `{address}`: {reason}");
        self.cx
            .report_at(Code::LoopbackAddress, place, message, help);
    }

    fn report_unknown_host(&self, address: &HostPort, role: Role, place: &Place) {
        let suggestions = self.hosts.suggested_names(&address.host, role);
        let help = match suggestions.as_slice() {
            [] if role == Role::Peer
                && matches!(
                    self.hosts.resolve(address, Role::Orderer),
                    ResolvedHost::Node(_)
                ) =>
            {
                format!(
                    "each node under `OrdererOrgs` is an orderer; {}",
                    members::ONE_MSP_HELP
                )
            }
            [] => format!("crypto-config.yaml has no {}s", role.as_str()),
            suggestions => format!(
                "the {}s in crypto-config.yaml are `{}`",
                role.as_str(),
                suggestions.join("`, `")
            ),
        };
        let message = format!("unknown {} `{}`", role.as_str(), address.host);
        self.cx.report_at(Code::UnknownHost, place, message, help);
    }

    /// Whether a host without its port is valid: the name of a node, or any DNS name or IP address.
    fn check_host(&self, host: &str, role: Role, place: &Place) -> bool {
        if let ResolvedHost::Node(_) = self.hosts.resolve_host(host, role) {
            return true;
        }
        if let Err(reason) = addresses::check_host(host) {
            let help = "if it contains a port, write the port separately, as `Port`";
            self.cx.report_at(Code::InvalidAddress, place, reason, help);
            return false;
        }
        true
    }

    /// An address as written, inside the cluster and outside. `clusters` changes it for consenters
    /// with a separate port.
    fn address_for_node(&self, written: HostPort, node: Option<NodeId>) -> Address {
        let host = match node.map(|node| self.node(node)) {
            Some(node_draft) if !self.keeps_written_host(&written.host, node_draft) => {
                hosts::in_cluster_host(self.cx, node_draft)
            }
            _ => written.host.clone(),
        };
        Address {
            in_cluster: HostPort::new(host, written.port),
            external: node.and_then(|node| self.exposures.external_address(node, Listener::Grpc)),
            written,
            node,
        }
    }

    /// Whether a host in the user's files is kept: with `addressing: domain`, if the cluster's DNS
    /// can resolve it. A name without a dot can only be a Service, which is only known in its
    /// own namespace.
    fn keeps_written_host(&self, host: &str, node: &NodeDraft) -> bool {
        if self.cx.addressing != Addressing::Domain {
            return false;
        }
        let is_service_in_shared_namespace =
            host == node.name && self.orgs.iter().all(|org| org.namespace == node.namespace);
        if is_service_in_shared_namespace {
            return true;
        }
        let is_domain_name = host.contains('.') && host.parse::<std::net::IpAddr>().is_err();
        if !is_domain_name {
            return false;
        }

        // Don't keep a Service name with the wrong namespace, which cluster DNS cannot resolve.
        let resolved_host = self.hosts.resolve_host(host, node.role);
        !matches!(resolved_host, ResolvedHost::OtherNamespace(_))
    }
}
