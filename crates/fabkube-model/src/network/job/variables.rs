//! The variables of a whole network, and those of each org.

use super::chaincodes::{self, Packaged};
use super::{channels, elsewhere};
use crate::network::agent::admin_folder;
use crate::network::{Network, Org, OrgId, OrgKind, OrgRoot, Role, Tls, names};

/// The names and values of shell variables.
pub type Variables = Vec<(&'static str, String)>;

/// What all scripts of a namespace know.
pub fn of_network(network: &Network, namespace: &str) -> Variables {
    let namespaces = network.org_namespaces();
    // As for the operators, the Lease of the first namespace keeps the Jobs of all others out.
    let first = namespaces.first().copied().unwrap_or(namespace);
    let mut leases = vec![first, namespace];
    leases.sort_unstable();
    leases.dedup();
    let labels = names::labels(&network.name, "fabkube", names::RECORD, None);
    vec![
        ("NAMESPACES", namespaces.join("\n")),
        ("LEASES", leases.join(" ")),
        ("RECORD_LABELS", format!("{:#}", serde_json::json!(labels))),
        ("TLS", (network.tls == Tls::On).to_string()),
        ("ORDERERS", orderers(network)),
        ("PEERS", peers(network)),
        ("CONSENTERS", channels::consenters(network)),
        ("METRICS", channels::metrics(network)),
    ]
}

/// What the script that acts as an org's administrator knows. `packages` are those of all orgs.
pub fn of_org(network: &Network, org: &Org, packages: &[Packaged]) -> Variables {
    let mut all = vec![("ADMIN", admin_folder(org)), ("MSP_ID", org.msp_id.clone())];
    match org.kind {
        OrgKind::Orderer => all.push(("JOINS", channels::orderer_joins(network, org))),
        OrgKind::Peer => {
            let first = org.bootstrap().map(|node| node.address.clone());
            all.push(("PEER", first.unwrap_or_default()));
            all.extend(channels::of_peers(network, org));
            all.extend(chaincodes::variables(network, org, packages));
        }
    }
    all
}

/// A file that sets the variables. No value can end its quotes.
pub fn to_shell(variables: &Variables) -> String {
    let mut text = String::new();
    for (name, value) in variables {
        text += &format!("{name}='{}'\n", value.replace('\'', r"'\''"));
    }
    text
}

/// Every orderer, external ones last, with the file of its TLS root certificate. Each of them
/// accepts a transaction.
fn orderers(network: &Network) -> String {
    let mut lines = Vec::new();
    for node in network.nodes().filter(|node| node.role == Role::Orderer) {
        let root = OrgRoot::of(network.org(node.id.org())).file;
        lines.push(format!("{} {root}", node.address));
    }
    lines.extend(elsewhere::orderers(network));
    lines.join("\n")
}

/// One line per org, `org MSP-ID root host:port…`. Any peer of an org can endorse for it.
fn peers(network: &Network) -> String {
    let mut lines = Vec::new();
    for org in network.orgs.iter().filter(|org| org.has_peers()) {
        let peers: Vec<&str> = org.nodes.iter().map(|node| node.address.as_str()).collect();
        let addresses = peers.join(" ");
        let root = OrgRoot::of(org).file;
        lines.push(format!("{} {} {root} {addresses}", org.name, org.msp_id));
    }
    lines.extend(elsewhere::peers(network));
    lines.join("\n")
}

/// The orgs among these that have peers. The first one performs the steps that must run only once.
pub(super) fn with_peers<'n>(
    network: &'n Network,
    orgs: &'n [OrgId],
) -> impl Iterator<Item = &'n Org> {
    orgs.iter()
        .map(|id| network.org(*id))
        .filter(|org| !org.nodes.is_empty())
}
