//! Orderers and peers join the channels of network.yaml. Channels that need a transaction are
//! created first, and get their anchor peers.

use super::steps::{Action, Step, orderers, orderers_roots, with_peers};
use crate::network::{
    Beginning, Channel, Listener, Network, Node, Org, OrgKind, OrgRoot, ServicePort, names,
};

/// The steps that create and join channels.
pub fn steps(network: &Network) -> Vec<Step> {
    let channels: Vec<_> = network
        .channels
        .iter()
        .filter(|channel| channel.begins_with != Beginning::SystemBlock)
        .collect();
    network
        .orgs
        .iter()
        .filter_map(|org| match org.kind {
            OrgKind::Orderer => of_orderers(network, org, &channels),
            OrgKind::Peer => of_peers(network, org, &channels),
        })
        .collect()
}

/// The ConfigMap with a channel's genesis block or transaction. Channels whose names differ only in
/// a dot share one.
pub fn files_of(network: &Network, channel: &Channel) -> String {
    format!("{}-channel-{}", network.name, names::slug(&channel.name))
}

/// Orderers join channels with a genesis block. Those of a system channel create the other channels
/// automatically.
fn of_orderers(network: &Network, org: &Org, channels: &[&Channel]) -> Option<Step> {
    let joined: Vec<&&Channel> = channels
        .iter()
        .filter(|channel| {
            channel.begins_with == Beginning::Block && channel.config.is_ordered_by(org.id)
        })
        .collect();
    let joins = joined
        .iter()
        .flat_map(|channel| org.nodes.iter().map(move |node| (channel, node)));
    let lines: Vec<String> = joins
        .filter_map(|(channel, node)| Some(format!("{} {}", channel.name, admin(node)?)))
        .collect();
    if lines.is_empty() {
        return None;
    }
    let own = vec![("JOINS", lines.join("\n")), ("METRICS", metrics(network))];
    let image = &network.flow.image;
    let mut step = Step::new(network, org, Action::JoinOrderers, image).with_env(own);
    step.files = joined
        .iter()
        .map(|channel| files_of(network, channel))
        .collect();
    Some(step)
}

fn of_peers(network: &Network, org: &Org, channels: &[&Channel]) -> Option<Step> {
    let joined: Vec<&&Channel> = channels
        .iter()
        .filter(|channel| channel.members.contains(&org.id))
        .collect();
    let image = &org.nodes.first()?.image;
    if joined.is_empty() {
        return None;
    }
    let mut joins = Vec::new();
    let mut created = Vec::new();
    for channel in &joined {
        for node in &org.nodes {
            joins.push(format!("{} {}", channel.name, node.address));
        }
        if channel.begins_with == Beginning::Transaction {
            // One org creates the channel, and the others wait.
            let is_first = with_peers(network, &channel.members)
                .next()
                .is_some_and(|first| first.id == org.id);
            let role = if is_first { "makes" } else { "waits" };
            created.push(format!("{} {role} {}", channel.name, anchors(channel, org)));
        }
    }
    let own = vec![
        ("JOINS", joins.join("\n")),
        ("CREATED", created.join("\n")),
        ("ORDERERS", orderers(network)),
        ("CONSENTERS", consenters(network, &joined)),
    ];
    let mut step = Step::new(network, org, Action::JoinPeers, image).with_env(own);
    step.files = joined
        .iter()
        .map(|channel| files_of(network, channel))
        .chain([orderers_roots(network)])
        .collect();
    Some(step)
}

/// The hosts of an org's anchor peers in a channel. They show whether the channel already has them.
fn anchors(channel: &Channel, org: &Org) -> String {
    let members = channel.config.application_orgs();
    let own = members.iter().find(|member| member.org() == Some(org.id));
    let hosts = own
        .into_iter()
        .flat_map(|member| &member.anchor_peers)
        .map(|anchor| anchor.address.deployed().host.clone());
    hosts.collect::<Vec<_>>().join(",")
}

/// `host:port` at which an orderer is asked to join channels.
fn admin(node: &Node) -> Option<String> {
    let admin = ServicePort::to(Listener::Admin, &node.service_ports)?;
    Some(format!("{}:{admin}", node.host))
}

/// The URLs that show whether a channel is in use: the public metrics of each org's first node.
fn metrics(network: &Network) -> String {
    let mut urls = Vec::new();
    for node in network.orgs.iter().filter_map(Org::bootstrap) {
        if node.operations.is_public()
            && let Some(port) = ServicePort::to(Listener::Operations, &node.service_ports)
        {
            let host = network.service_fqdn(node);
            urls.push(format!("http://{host}:{port}/metrics"));
        }
    }
    urls.join(" ")
}

/// A line for each of the project's consenters that joins a channel: `channel host:port root`.
fn consenters(network: &Network, channels: &[&&Channel]) -> String {
    let mut lines = Vec::new();
    for channel in channels {
        if channel.begins_with != Beginning::Block {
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
