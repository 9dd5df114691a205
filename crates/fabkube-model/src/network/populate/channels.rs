//! Orderers and peers join the channels of network.yaml. Channels that need a transaction are
//! created first, and get their anchor peers.

use super::steps::{Action, Step, orderers, orderers_roots, with_peers};
use crate::network::{
    Beginning, Channel, Listener, Network, Node, Org, OrgKind, OrgRoot, ServicePort, names,
};

/// The steps that create and join channels.
pub fn steps(network: &Network) -> Vec<Step> {
    let channels = network.channels.iter();
    let channels: Vec<_> = channels
        .filter(|channel| channel.begins_with != Beginning::SystemBlock)
        .collect();
    let step = |org: &Org| match org.kind {
        OrgKind::Orderer => of_orderers(network, org, &channels),
        OrgKind::Peer => of_peers(network, org, &channels),
    };
    network.orgs.iter().filter_map(step).collect()
}

/// The ConfigMap with a channel's genesis block or transaction. Channels whose names differ only in
/// a dot share one.
pub fn files_of(network: &Network, channel: &Channel) -> String {
    format!("{}-channel-{}", network.name, names::slug(&channel.name))
}

/// Orderers join channels with a genesis block. Those of a system channel create the other channels
/// automatically.
fn of_orderers(network: &Network, org: &Org, channels: &[&Channel]) -> Option<Step> {
    let ordering = |channel: &Channel| {
        channel.begins_with == Beginning::Block && channel.config.is_ordered_by(org.id)
    };
    let joined: Vec<&&Channel> = channels
        .iter()
        .filter(|channel| ordering(channel))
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
    let joins = joined.iter().flat_map(|channel| {
        org.nodes
            .iter()
            .map(move |node| format!("{} {}", channel.name, node.address))
    });
    let created = joined
        .iter()
        .filter(|channel| channel.begins_with == Beginning::Transaction);
    let created = created.map(|channel| {
        // One org creates the channel, and the others wait.
        let is_first = with_peers(network, &channel.members)
            .next()
            .is_some_and(|first| first.id == org.id);
        let role = if is_first { "makes" } else { "waits" };
        format!("{} {role} {}", channel.name, anchors(channel, org))
    });
    let own = vec![
        ("JOINS", joins.collect::<Vec<_>>().join("\n")),
        ("CREATED", created.collect::<Vec<_>>().join("\n")),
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
    let nodes = network.orgs.iter().filter_map(Org::bootstrap);
    let urls = nodes
        .filter(|node| node.operations.is_public())
        .filter_map(|node| {
            let port = ServicePort::to(Listener::Operations, &node.service_ports)?;
            Some(format!(
                "http://{}:{port}/metrics",
                network.service_fqdn(node)
            ))
        });
    urls.collect::<Vec<_>>().join(" ")
}

/// A line for each of the project's consenters that joins a channel: `channel host:port root`.
fn consenters(network: &Network, channels: &[&&Channel]) -> String {
    let channels = channels
        .iter()
        .filter(|channel| channel.begins_with == Beginning::Block);
    let lines = channels.flat_map(|channel| {
        let all = channel
            .config
            .consenters()
            .into_iter()
            .filter_map(|consenter| consenter.node());
        all.map(move |id| {
            let root = OrgRoot::of(network.org(id.org())).file;
            format!("{} {} {root}", channel.name, network.node(id).address)
        })
    });
    lines.collect::<Vec<_>>().join("\n")
}
