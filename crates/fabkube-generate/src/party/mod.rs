//! The file that a party of a consortium sends to the others: its organizations, the addresses of
//! their nodes, and the genesis blocks of shared channels. All of it is public: its types cannot
//! contain a private key.

mod blocks;
mod configtx;
mod control;
mod external_access;
mod first_blocks;
mod folder;
mod import;
mod organization;
mod other_nodes;
mod printed_org;
mod trust;

pub use external_access::{ExternalAccess, Machines, Services};
pub(crate) use import::Import;
pub use import::{LARGEST_FILE, LocalState, PartyFile, read, too_large};

use crate::channel::{self, ChannelBlock};
use crate::crypto::{MspFolder, PublicMaterial};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::network::{
    ExternalNode, HostPort, Listener, Network, Node, Org, Role, is_cluster_internal,
};
use fabkube_model::yaml::{self, Spanned};
use fabkube_model::{advice, command, guard};
use organization::{Organization, PartyNode, role_name};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The version of the file format.
const VERSION: &str = "fabkube/v1";
const KIND: &str = "Party";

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
pub enum Readers {
    /// The recipients run in other clusters, and need external addresses.
    Elsewhere(ExternalAccess),
    /// The recipients run in other namespaces of this cluster.
    InThisCluster,
}

/// What to export.
#[derive(Clone, Copy, Debug)]
pub struct ExportOptions<'a> {
    /// The only org to export, by its name, its Domain or its MSP ID. `None` exports all orgs.
    pub org: Option<&'a str>,
    /// The only channel whose genesis block is exported. `None` exports all genesis blocks.
    pub channel: Option<&'a str>,
    pub readers: &'a Readers,
}

/// The result of `export`: the file for other parties, and its fingerprints.
#[derive(Debug)]
pub struct Export {
    pub yaml: String,
    /// Lines with the fingerprints that `import` shows too.
    pub fingerprints: Vec<String>,
}

/// Builds the file for other parties, with the project's organizations and genesis blocks. Fails if
/// a selected org or channel is unknown, or if others could not use the addresses in it.
pub(crate) fn export(
    network: &Network,
    public: &PublicMaterial,
    blocks: &[ChannelBlock],
    asked: ExportOptions<'_>,
    problems: &mut Problems,
) -> Result<Export, Stop> {
    let readers = asked.readers;
    let orgs: Vec<&Org> = match asked.org {
        Some(name) => network.select_org(name, problems).into_iter().collect(),
        None => network.orgs.iter().collect(),
    };
    let blocks = select_blocks(blocks, asked.channel, problems);
    let organizations: Vec<Organization> = orgs
        .into_iter()
        .map(|org| organization(network, public, org, readers, problems))
        .collect();
    let mut fingerprints: Vec<_> = organizations.iter().flat_map(trust::describe).collect();
    let mut channels = Vec::new();
    for block in &blocks {
        let channel = network.channel(&block.channel);
        if let Readers::Elsewhere(outside) = readers
            && channel.is_none_or(|channel| channel.followed.is_none())
        {
            check_addresses(network, block, outside, problems)?;
        }
        fingerprints.push(trust::describe_block(&block.channel, &block.sha256));
        channels.push(PartyChannel {
            name: block.channel.clone(),
            block: BASE64_STANDARD.encode(&block.bytes),
        });
    }
    problems.stop_on_errors()?;
    let written = ExportedFile {
        api_version: VERSION,
        kind: KIND,
        organizations,
        channels,
    };
    let yaml = yaml::to_text(&yaml::value_of(&written).map_err(Stop::Internal)?);
    if guard::holds_key(yaml.as_bytes()) {
        let block = blocks.iter().find(|block| guard::holds_key(&block.bytes));
        let source = block.map_or("crypto-config", |block| &block.file);
        return Err(Problem::private_key("the export")
            .at(&Place::option(source))
            .into());
    }
    Ok(Export { yaml, fingerprints })
}

/// The genesis block of one channel, or all of them.
fn select_blocks<'b>(
    blocks: &'b [ChannelBlock],
    channel: Option<&str>,
    problems: &mut Problems,
) -> Vec<&'b ChannelBlock> {
    let mut selected: Vec<_> = blocks.iter().collect();
    let Some(name) = channel else { return selected };
    selected.retain(|block| block.channel == name);
    if selected.is_empty() {
        let message = format!("no genesis block was found for channel `{name}`");
        let place = Place::option(&format!("--channel {name}"));
        let known: Vec<&str> = blocks.iter().map(|block| block.channel.as_str()).collect();
        let help = if known.is_empty() {
            advice!(
                "run {} to generate the genesis blocks of channels without external organizations",
                command::fabkube("render")
            )
        } else {
            advice!("use one of `{}`", known.join("`, `"))
        };
        problems.report_at(Code::ChannelNotSelected, &place, message, help);
    }
    selected
}

fn organization(
    network: &Network,
    public: &PublicMaterial,
    org: &Org,
    readers: &Readers,
    problems: &mut Problems,
) -> Organization {
    let of_org = public.org(org.id);
    let mut files = files(&of_org.msp);
    for (node, public) in org.nodes.iter().zip(&of_org.nodes) {
        if node.role != Role::Orderer {
            continue;
        }
        // Others need these certificates to name the orderer as a consenter in configtx.yaml.
        let name = &node.common_name;
        files.insert(
            format!("orderers/{name}/tls/server.crt"),
            text(&public.tls.certificate.pem),
        );
        files.insert(
            format!("orderers/{name}/msp/signcerts/{name}-cert.pem"),
            text(&public.certificate.pem),
        );
    }
    let nodes = org
        .nodes
        .iter()
        .filter_map(|node| dialled(network, node, readers, problems))
        .collect();
    Organization {
        name: org.short_name.clone(),
        msp_id: org.msp_id.clone(),
        domain: org.domain.clone(),
        role: role_name(org.kind).to_owned(),
        files,
        nodes,
        former_cas: of_org.retired_ca_fingerprints(),
        printed: None,
    }
}

/// The address by which the readers of the file dial a node, if they can.
fn dialled(
    network: &Network,
    node: &Node,
    readers: &Readers,
    problems: &mut Problems,
) -> Option<PartyNode> {
    let node_at = |HostPort { host, port }, at: Option<HostPort>| {
        Some(PartyNode {
            name: node.common_name.clone(),
            host,
            port,
            at: at.map(|at| at.to_string()),
        })
    };
    let outside = match readers {
        Readers::InThisCluster => return node_at(within(node)?, None),
        Readers::Elsewhere(outside) => outside,
    };
    // Hosts that are set in `expose` resolve everywhere.
    if let Some(exposure) = &node.exposure
        && let Some(address) = exposure.address(Listener::Grpc)
    {
        return node_at(address, None);
    }
    let address = within(node)?;
    let is_known = is_known_by_domain(network, node, &address);
    // A name that external DNS resolves needs no other name.
    let at = outside
        .address_of(node)
        .filter(|at| !is_known || at.host.parse::<IpAddr>().is_ok());
    let Some(at) = at else {
        if is_known {
            return node_at(address, None);
        }
        problems.push(not_exposed(network, node));
        return None;
    };
    let external = ExternalNode { address, at };
    if let Err(reason) = external.redirect(&network.name, &network.cluster_domain) {
        let message = format!("others cannot connect to `{}`: {reason}", node.name);
        let problem = Problem::new(Code::UnreachableExternalNode, message).at(&node.place);
        problems.push(problem.help(
            if is_cluster_internal(&external.address.host, &network.cluster_domain) {
                "use `--node-ip IP` instead, with an IP address that others can reach: it also \
                 works if the ports differ. Or set a `host` in `expose` that their DNS resolves \
                 (`fabkube explain parties`)"
            } else {
                "set a `host` in `expose` that their DNS resolves (`fabkube explain exposure`)"
            },
        ));
    }
    node_at(external.address, Some(external.at))
}

fn not_exposed(network: &Network, node: &Node) -> Problem {
    let message = format!(
        "others cannot connect to `{}`: it is not exposed, or its external address is unknown",
        node.name
    );
    Problem::new(Code::UnreachableForPartners, message)
        .at(&node.place)
        .help(format!(
            "expose it in values.yaml, for example with `{}: {{expose: {{type: nodePort, domain: \
             {}.example.org}}}}` (`fabkube explain exposure`); if it is exposed already, add \
             `--node-ip IP` or `--services FILE` to this command (`fabkube explain parties`)",
            node.role.as_str(),
            network.name
        ))
}

/// The address of a node in its own cluster.
fn within(node: &Node) -> Option<HostPort> {
    let port = node
        .service_ports
        .iter()
        .find(|port| port.target == Listener::Grpc)?
        .port;
    Some(HostPort::new(node.host.clone(), port))
}

/// Whether a node has the same address inside and outside its cluster, because it is dialled by its
/// domain.
fn is_known_by_domain(network: &Network, node: &Node, address: &HostPort) -> bool {
    let mut ports = node
        .exposure
        .iter()
        .flat_map(|exposure| &exposure.ports)
        .filter(|port| port.name == Listener::Grpc);
    !is_cluster_internal(&address.host, &network.cluster_domain)
        && ports.any(|port| port.port == address.port)
}

/// The public files of an org's MSP, by their paths.
fn files(msp: &MspFolder) -> BTreeMap<String, String> {
    msp.files()
        .into_iter()
        .filter(|(path, _)| !path.starts_with("signcerts/"))
        .map(|(path, bytes)| (format!("msp/{path}"), text(bytes)))
        .collect()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Whether other clusters can connect to an address, directly or through a redirection.
fn is_reachable(address: &HostPort, network: &Network, outside: &ExternalAccess) -> bool {
    let mut own = network
        .nodes()
        .filter(|node| within(node).as_ref() == Some(address));
    let mut external = network.external_nodes.iter();
    !is_cluster_internal(&address.host, &network.cluster_domain)
        || own.any(|node| outside.address_of(node).is_some())
        || external.any(|node| node.address == *address)
}

/// Reports a genesis block with addresses that only work in this cluster: external nodes could
/// never connect to them without further information.
fn check_addresses(
    network: &Network,
    block: &ChannelBlock,
    outside: &ExternalAccess,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let addresses = channel::read_genesis_block(&block.bytes)
        .map_err(Stop::Internal)?
        .addresses;
    let unreachable = addresses
        .iter()
        .find(|address| !is_reachable(address, network, outside));
    if let Some(first) = unreachable {
        let message = format!(
            "the genesis block of channel `{}` contains addresses that only work in this cluster: \
             `{first}`",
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
