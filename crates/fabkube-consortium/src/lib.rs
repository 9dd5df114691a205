//! The file that a party of a consortium sends to the others: its organizations, the addresses of
//! their nodes, and the genesis blocks of shared channels. All of it is public: its types cannot
//! contain a private key.
//!
//! Start reading at [`export`], which creates the file, and at [`Import`], which takes it in.

mod blocks;
mod configtx;
mod control;
mod databases;
mod external_access;
mod first_blocks;
mod folder;
mod import;
mod local_state;
mod party_file;
mod organization;
mod other_nodes;
mod printed_org;
mod selection;
mod trust;

pub use external_access::{ExternalAccess, MachineAddress, Services};
pub use import::{Import, read};
pub use local_state::LocalState;
pub use party_file::{MAX_FILE_SIZE, PartyFile, file_too_large_problem};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabkube_channel::ChannelBlock;
use fabkube_crypto::{MspFolder, PublicMaterial};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, ValuesFile, advice};
use fabkube_fs::key_detection;
use fabkube_network::{
    ExternalNode, HostPort, Listener, Network, Node, Org, Role, is_cluster_internal,
};
use fabkube_yaml::{Rules, Spanned};
use organization::{Organization, PartyNode, role_name};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The version of the file format.
const API_VERSION: &str = "fabkube/v1";
const KIND: &str = "Party";

/// The rules for reading a party's file.
const FILE_RULES: Rules = Rules {
    help_by_unknown_key: &[(
        "*",
        "a newer fabkube may have written this key: upgrade yours (`fabkube explain \
         upgrade-fabkube`); if somebody has edited the file, ask the sender for it again",
    )],
    ..Rules::STRICT
};

/// A party's file, as `export` writes it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ExportedFile {
    api_version: &'static str,
    kind: &'static str,
    organizations: Vec<Organization>,
    channels: Vec<PartyChannel>,
}

/// A party's file, as `import` reads it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ImportedFile {
    api_version: Spanned<String>,
    kind: Spanned<String>,
    organizations: Vec<Spanned<Organization>>,
    channels: Option<Vec<Spanned<PartyChannel>>>,
}

/// A channel and its genesis block.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct PartyChannel {
    name: String,
    /// The genesis block, in base64.
    block: String,
}

/// Where the recipients of an export run, which decides the addresses that it contains.
#[derive(Debug)]
pub enum Recipients {
    /// The recipients run in other clusters, and need external addresses.
    InOtherClusters(ExternalAccess),
    /// The recipients run in other namespaces of this cluster.
    InThisCluster,
}

/// What to export.
#[derive(Clone, Copy, Debug)]
pub struct ExportOptions<'a> {
    /// The orgs that the user has named, each by its name, its Domain or its MSP ID.
    pub orgs: &'a [String],
    /// The channels whose genesis blocks are exported; `None` if the user has not chosen.
    pub channels: Option<&'a [String]>,
    pub recipients: &'a Recipients,
}

/// The result of `export`: the file for other parties, and its fingerprints.
#[derive(Debug)]
pub struct Export {
    pub yaml: String,
    /// The fingerprint of the whole file, which `import` shows too.
    pub fingerprint: String,
    /// Lines with the fingerprint of each CA, administrator and block in the file.
    pub fingerprint_lines: Vec<String>,
    /// The names of the project's orgs that the file lacks.
    pub omitted_orgs: Vec<String>,
}

/// Builds the file for other parties, with the selected genesis blocks and the organizations that
/// their readers need. Fails if the selection is invalid, or if others could not use the addresses.
pub fn export(
    network: &Network,
    material: &PublicMaterial,
    blocks: &[ChannelBlock],
    options: ExportOptions<'_>,
    problems: &mut Problems,
) -> Result<Export, Stop> {
    let recipients = options.recipients;
    let selected_orgs = selection::select_orgs(network, blocks, options, problems);
    let blocks = selection::select_blocks(network, blocks, options, problems);
    problems.stop_on_errors()?;

    let omitted_orgs = network
        .orgs
        .iter()
        .filter(|org| selected_orgs.iter().all(|selected| selected.id != org.id))
        .map(|org| org.short_name.clone())
        .collect();
    let exported_orgs: Vec<Organization> = selected_orgs
        .into_iter()
        .map(|org| export_organization(network, material, org, recipients, problems))
        .collect();

    let mut fingerprint_lines: Vec<_> = exported_orgs
        .iter()
        .flat_map(trust::fingerprint_lines)
        .collect();
    let mut channels = Vec::new();
    for block in &blocks {
        let belongs_to_other_party = network
            .channel(&block.channel)
            .is_some_and(|channel| channel.followed.is_some());
        if let Recipients::InOtherClusters(external_access) = recipients
            && !belongs_to_other_party
        {
            check_addresses(network, block, external_access, problems)?;
        }
        fingerprint_lines.push(trust::describe_block(&block.channel, 0, &block.sha256));
        channels.push(PartyChannel {
            name: block.channel.clone(),
            block: BASE64_STANDARD.encode(&block.bytes),
        });
    }
    problems.stop_on_errors()?;

    let mut yaml = databases::comments(&exported_orgs);
    let exported_file = ExportedFile {
        api_version: API_VERSION,
        kind: KIND,
        organizations: exported_orgs,
        channels,
    };
    yaml +=
        &fabkube_yaml::to_text(&fabkube_yaml::to_value(&exported_file).map_err(Stop::Internal)?);
    check_no_private_key(&yaml, &blocks)?;
    Ok(Export {
        fingerprint: trust::export_fingerprint(&yaml),
        yaml,
        fingerprint_lines,
        omitted_orgs,
    })
}

fn check_no_private_key(yaml: &str, blocks: &[&ChannelBlock]) -> Result<(), Stop> {
    if !key_detection::contains_private_key(yaml.as_bytes()) {
        return Ok(());
    }
    let leaking_file = blocks
        .iter()
        .find(|block| key_detection::contains_private_key(&block.bytes))
        .map_or("crypto-config", |block| &block.file);
    Err(Problem::key_in_public_text("the export")
        .at(&Place::cli_option(leaking_file))
        .into())
}

fn export_organization(
    network: &Network,
    material: &PublicMaterial,
    org: &Org,
    recipients: &Recipients,
    problems: &mut Problems,
) -> Organization {
    let org_certs = material.org(org.id);
    let mut files = public_msp_files(&org_certs.msp);
    for (node, node_certs) in org.all_nodes().iter().zip(&org_certs.nodes) {
        if node.role != Role::Orderer {
            continue;
        }
        // Other parties need these certificates to list the orderer as a consenter.
        let name = &node.common_name;
        let folder = node.parent_folder;
        files.insert(
            format!("{folder}/{name}/tls/server.crt"),
            lossy_string(&node_certs.tls.certificate.pem),
        );
        files.insert(
            format!("{folder}/{name}/msp/signcerts/{name}-cert.pem"),
            lossy_string(&node_certs.signing_cert.pem),
        );
    }

    let nodes = org
        .all_nodes()
        .iter()
        .filter_map(|node| export_node(network, node, recipients, problems))
        .collect();
    Organization {
        name: org.short_name.clone(),
        msp_id: org.msp_id.clone(),
        domain: org.domain.clone(),
        role: role_name(org.kind).to_owned(),
        files,
        nodes,
        former_cas: org_certs.retired_ca_fingerprints(),
        databases: org
            .all_nodes()
            .iter()
            .filter_map(Node::database_engine)
            .collect(),
        configtxgen_org: None,
    }
}

/// The address by which the readers of the file dial a node, if they can.
fn export_node(
    network: &Network,
    node: &Node,
    recipients: &Recipients,
    problems: &mut Problems,
) -> Option<PartyNode> {
    let has_own_role = network.org(node.id.org()).has_orderers_among_peers();
    let party_node = |HostPort { host, port }| PartyNode {
        name: node.common_name.clone(),
        host,
        port,
        real_address: None,
        role: has_own_role.then_some(node.role),
    };
    let external_access = match recipients {
        Recipients::InThisCluster => return in_cluster_address(node).map(party_node),
        Recipients::InOtherClusters(external_access) => external_access,
    };
    // Hosts that are set in `expose` resolve everywhere, so they need no redirect.
    if let Some(exposure) = &node.exposure
        && let Some(address) = exposure.address(Listener::Grpc)
    {
        return Some(party_node(address));
    }

    let internal_address = in_cluster_address(node)?;
    let real_address = external_access.address_of(node);
    let real_host_is_ip = real_address
        .as_ref()
        .is_some_and(|real_address| real_address.host.parse::<IpAddr>().is_ok());
    // If external DNS resolves the node's name, only an IP address is worth adding.
    if has_same_address_outside(network, node, &internal_address) && !real_host_is_ip {
        return Some(party_node(internal_address));
    }
    let Some(real_address) = real_address else {
        problems.push(not_exposed_problem(network, node));
        return None;
    };

    let external_node = ExternalNode {
        address: internal_address,
        real_address,
    };
    check_can_be_redirected(network, node, &external_node, problems);
    Some(PartyNode {
        real_address: Some(external_node.real_address.to_string()),
        ..party_node(external_node.address)
    })
}

fn check_can_be_redirected(
    network: &Network,
    node: &Node,
    external_node: &ExternalNode,
    problems: &mut Problems,
) {
    if let Err(reason) = external_node.redirect(&network.name, &network.cluster_domain) {
        let message = format!("others cannot connect to `{}`: {reason}", node.name);
        let help = if is_cluster_internal(&external_node.address.host, &network.cluster_domain) {
            "use `--node-ip IP` instead, with an IP address that others can reach: it also works \
             if the ports differ. Or set a `host` in `expose` that their DNS resolves (`fabkube \
             explain parties`)"
        } else {
            "set a `host` in `expose` that their DNS resolves (`fabkube explain exposure`)"
        };
        problems.push(
            Problem::new(Code::UnreachableExternalNode, message)
                .at(&node.place)
                .help(help),
        );
    }
}

fn not_exposed_problem(network: &Network, node: &Node) -> Problem {
    let message = format!(
        "others cannot connect to `{}`: it is not exposed, or its external address is unknown",
        node.name
    );
    Problem::new(Code::UnreachableForPartners, message)
        .at(&node.place)
        .help(advice!(
            "expose it in {}, for example with `{}: {{expose: {{type: nodePort, domain: \
             {}.example.org}}}}` (`fabkube explain exposure`); if it is exposed already, add \
             `--node-ip IP` or `--services FILE` to this command (`fabkube explain parties`)",
            ValuesFile,
            node.role.as_str(),
            network.name
        ))
}

/// The address of a node in its own cluster.
fn in_cluster_address(node: &Node) -> Option<HostPort> {
    let port = node
        .service_ports
        .iter()
        .find(|port| port.target == Listener::Grpc)?
        .port;
    Some(HostPort::new(node.host.clone(), port))
}

/// Whether a node has the same address inside and outside its cluster, because it is dialled by its
/// domain.
fn has_same_address_outside(network: &Network, node: &Node, address: &HostPort) -> bool {
    !is_cluster_internal(&address.host, &network.cluster_domain)
        && node
            .exposure
            .iter()
            .flat_map(|exposure| &exposure.ports)
            .filter(|port| port.listener == Listener::Grpc)
            .any(|port| port.port == address.port)
}

/// The public files of an org's MSP, by their paths.
fn public_msp_files(msp: &MspFolder) -> BTreeMap<String, String> {
    msp.files()
        .into_iter()
        .filter(|(path, _)| !path.starts_with("signcerts/"))
        .map(|(path, bytes)| (format!("msp/{path}"), lossy_string(bytes)))
        .collect()
}

fn lossy_string(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Whether other clusters can connect to an address, directly or through a redirection.
fn is_reachable(address: &HostPort, network: &Network, external_access: &ExternalAccess) -> bool {
    let is_exposed_own_node = network
        .nodes()
        .filter(|node| in_cluster_address(node).as_ref() == Some(address))
        .any(|node| external_access.address_of(node).is_some());
    let is_external_node = network
        .external_nodes
        .iter()
        .any(|node| node.address == *address);
    !is_cluster_internal(&address.host, &network.cluster_domain)
        || is_exposed_own_node
        || is_external_node
}

/// Reports a genesis block with addresses that only work in this cluster: external nodes could
/// never connect to them without further information.
fn check_addresses(
    network: &Network,
    block: &ChannelBlock,
    external_access: &ExternalAccess,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let addresses = fabkube_channel::read_genesis_block(&block.bytes)
        .map_err(Stop::Internal)?
        .addresses;
    let unreachable_address = addresses
        .iter()
        .find(|address| !is_reachable(address, network, external_access));
    if let Some(address) = unreachable_address {
        let message = format!(
            "the genesis block of channel `{}` contains addresses that only work in this cluster: \
             `{address}`",
            block.channel
        );
        let place = network
            .channel(&block.channel)
            .map(|channel| channel.place.clone())
            .unwrap_or_default();
        let help = "expose these nodes (`fabkube explain exposure`), and add `--node-ip IP` or \
                    `--services FILE` to this command: the clusters of others then redirect these \
                    names to the external addresses (`fabkube explain parties`)";
        problems.report_at(Code::InternalAddresses, &place, message, help);
    }
    Ok(())
}
