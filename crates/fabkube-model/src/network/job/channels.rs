//! Orderers and peers join the channels of network.yaml. Channels that need a transaction are
//! created first.

use super::variables::{Variables, with_peers};
use crate::network::{CreatedBy, Listener, Network, Node, Org, OrgRoot, ServicePort};

/// Orderers join channels with a genesis block. Those of a system channel create the other channels
/// automatically.
pub(super) fn orderer_joins(network: &Network, org: &Org) -> String {
    let mut lines = Vec::new();
    for channel in &network.channels {
        if channel.created_by == CreatedBy::Block && channel.config.is_ordered_by(org.id) {
            for address in org.nodes.iter().filter_map(admin) {
                lines.push(format!("{} {address}", channel.name));
            }
        }
    }
    lines.join("\n")
}

pub(super) fn of_peers(network: &Network, org: &Org) -> Variables {
    let mut joins = Vec::new();
    let mut created = Vec::new();
    for channel in &network.channels {
        if channel.created_by == CreatedBy::SystemBlock || !channel.members.contains(&org.id) {
            continue;
        }
        for node in &org.nodes {
            joins.push(format!("{} {}", channel.name, node.address));
        }
        if channel.created_by == CreatedBy::Transaction {
            // One org creates the channel, and the others wait.
            let is_first = with_peers(network, &channel.members)
                .next()
                .is_some_and(|first| first.id == org.id);
            let role = if is_first { "makes" } else { "waits" };
            created.push(format!("{} {role}", channel.name));
        }
    }
    vec![("JOINS", joins.join("\n")), ("CREATED", created.join("\n"))]
}

/// `host:port` at which an orderer is asked to join channels.
fn admin(node: &Node) -> Option<String> {
    let admin = ServicePort::to(Listener::Admin, &node.service_ports)?;
    Some(format!("{}:{admin}", node.host))
}

/// The URLs that show whether a channel is in use: the public metrics of each org's first node.
pub(super) fn metrics(network: &Network) -> String {
    let mut urls = Vec::new();
    for node in network.orgs.iter().filter_map(Org::bootstrap) {
        if node.operations.is_public()
            && let Some(port) = ServicePort::to(Listener::Operations, &node.service_ports)
        {
            let host = network.service_fqdn(node);
            urls.push(format!("http://{host}:{port}/metrics"));
        }
    }
    urls.join("\n")
}

/// A line for each of the project's consenters that joins a channel: `channel host:port root`.
pub(super) fn consenters(network: &Network) -> String {
    let mut lines = Vec::new();
    for channel in &network.channels {
        if channel.created_by != CreatedBy::Block {
            continue;
        }
        for consenter in channel.config.consenters() {
            let Some(id) = consenter.node() else { continue };
            let address = &network.node(id).address;
            let root = OrgRoot::of(network.org(id.org())).file;
            lines.push(format!("{} {address} {root}", channel.name));
        }
    }
    lines.join("\n")
}
