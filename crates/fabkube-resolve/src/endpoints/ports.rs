//! The ports of a node's containers and of its Service.

use super::exposure::{Exposures, ExternalAddress};
use super::hosts;
use super::ordering::{ClusterPort, OrderingService};
use crate::context::Context;
use crate::topology::Topology;
use crate::topology::drafts::{NodeDraft, OrgDraft};
use fabkube_diagnostics::Code;
use fabkube_network::addresses::port;
use fabkube_network::{Channel, HostPort, Listener, NodeId, Port, Role, ServicePort};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// An address of a node in a channel's configuration or outside the cluster, and the listener that
/// it leads to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ListenerAddress<'a> {
    pub address: &'a HostPort,
    pub listener: Listener,
}

impl<'a> ListenerAddress<'a> {
    pub(crate) fn new(address: &'a HostPort, listener: Listener) -> Self {
        Self { address, listener }
    }
}

/// How a node is reached in the cluster.
#[derive(Clone, Debug)]
pub(crate) struct ClusterEndpoint {
    /// The host by which the node is dialled: its Service's full name, or its common name with
    /// `addressing: domain`.
    pub host: String,
    /// The `host:port` of the node's gRPC listener.
    pub address: String,
    /// The `host:port` that a peer announces if it has no external address: its host with its
    /// `discoveryPort`, or else with its gRPC port.
    pub discovery_address: String,
    /// Every host by which the node is dialled, `host` first.
    pub dialled_hosts: Vec<String>,
    /// The ports on which the node's containers listen.
    pub ports: Vec<Port>,
    /// The ports that the node's Service offers.
    pub service_ports: Vec<ServicePort>,
}

/// The endpoints of all nodes, in the order of the orgs.
#[derive(Debug)]
pub(crate) struct Endpoints(Vec<Vec<ClusterEndpoint>>);

impl Endpoints {
    /// Builds the in-cluster endpoint of every node. Each node's Service also offers the ports that
    /// channels and external clients use for the node.
    pub(crate) fn new(
        cx: &Context<'_>,
        topology: &Topology<'_>,
        ordering: &OrderingService,
        exposures: &Exposures,
        channels: &[Channel],
    ) -> Self {
        let external_addresses = exposures.addresses();
        let addresses_by_node = collect_node_addresses(channels, ordering, &external_addresses);

        let mut endpoints_by_org = Vec::new();
        for org in &topology.orgs {
            let org_endpoints = org
                .nodes
                .iter()
                .map(|node| {
                    let addresses = addresses_by_node
                        .get(&node.id)
                        .map(Vec::as_slice)
                        .unwrap_or_default();
                    build_endpoint(cx, org, node, ordering, addresses)
                })
                .collect();
            endpoints_by_org.push(org_endpoints);
        }
        Self(endpoints_by_org)
    }

    /// The host and ports by which a node is reached in the cluster.
    pub(crate) fn for_node(&self, node: NodeId) -> &ClusterEndpoint {
        &self.0[node.org().index()][node.index()]
    }
}

fn build_endpoint(
    cx: &Context<'_>,
    org: &OrgDraft,
    node: &NodeDraft,
    ordering: &OrderingService,
    addresses: &[ListenerAddress<'_>],
) -> ClusterEndpoint {
    let host = hosts::in_cluster_host(cx, node);
    let custom_discovery_address =
        discovery_port(cx, org, node).map(|port| HostPort::new(host.clone(), port));
    let mut addresses = addresses.to_vec();
    if let Some(address) = &custom_discovery_address {
        addresses.push(ListenerAddress::new(address, Listener::Grpc));
    }

    let (container_ports, service_ports) =
        container_and_service_ports(listeners(cx, node.role, ordering), &addresses);
    let mut dialled_hosts = vec![host.clone()];
    for ListenerAddress { address, .. } in addresses {
        if !dialled_hosts.contains(&address.host) {
            dialled_hosts.push(address.host.clone());
        }
    }

    let grpc_address = format!("{host}:{}", port::grpc(node.role));
    ClusterEndpoint {
        discovery_address: match custom_discovery_address {
            Some(address) => address.to_string(),
            None => grpc_address.clone(),
        },
        address: grpc_address,
        host,
        dialled_hosts,
        ports: container_ports,
        service_ports,
    }
}

fn discovery_port(cx: &Context<'_>, org: &OrgDraft, node: &NodeDraft) -> Option<u16> {
    let values = &cx.inputs.values;
    let setting = values.discovery_port(node.role.as_str(), &org.domain, &node.hostname)?;
    if node.role == Role::Peer
        && let Ok(port) = u16::try_from(setting.value)
        && port != 0
    {
        return Some(port);
    }

    let message = format!("invalid `discoveryPort` `{setting}`");
    let help = "write a number from 1 to 65535, and only for peers";
    cx.report_at(Code::InvalidQuantity, &setting.place, message, help);
    None
}

/// Collects the addresses of each node: those in channels, then external ones.
fn collect_node_addresses<'a>(
    channels: &'a [Channel],
    ordering: &OrderingService,
    external_addresses: &'a [ExternalAddress],
) -> BTreeMap<NodeId, Vec<ListenerAddress<'a>>> {
    let mut addresses_by_node: BTreeMap<NodeId, Vec<ListenerAddress>> = BTreeMap::new();
    for config in channels.iter().map(|channel| &channel.config) {
        let consenter_addresses = config
            .consenters()
            .into_iter()
            .map(|consenter| (&consenter.address, ordering.cluster_port.listener()));
        let grpc_addresses = config.endpoints().map(|address| (address, Listener::Grpc));
        for (address, listener) in consenter_addresses.chain(grpc_addresses) {
            if let Some(node) = address.node {
                addresses_by_node
                    .entry(node)
                    .or_default()
                    .push(ListenerAddress::new(&address.in_cluster, listener));
            }
        }
    }

    // If the cluster's DNS resolves an external host to the Service, the Service must also offer
    // the external port.
    for external in external_addresses {
        addresses_by_node
            .entry(external.node)
            .or_default()
            .push(ListenerAddress::new(&external.address, external.listener));
    }
    addresses_by_node
}

/// The listeners of a peer or orderer, each with its container port, gRPC first.
pub(crate) fn listeners(
    cx: &Context<'_>,
    role: Role,
    ordering: &OrderingService,
) -> Vec<(Listener, u16)> {
    match role {
        Role::Peer => vec![
            (Listener::Grpc, port::PEER_GRPC),
            (Listener::Chaincode, port::PEER_CHAINCODE),
            (Listener::Operations, port::OPERATIONS),
        ],
        Role::Orderer => {
            let mut listeners = vec![(Listener::Grpc, port::ORDERER_GRPC)];
            if ordering.cluster_port == ClusterPort::Separate {
                listeners.push((Listener::Cluster, port::ORDERER_CLUSTER));
            }
            if cx.version.features().has_channel_participation {
                listeners.push((Listener::Admin, port::ORDERER_ADMIN));
            }
            listeners.push((Listener::Operations, port::OPERATIONS));
            listeners
        }
    }
}

/// The container ports and the Service ports for these listeners. The Service also offers each port
/// in `addresses`; an auxiliary listener whose usual port is taken that way gets the next free one.
pub(crate) fn container_and_service_ports(
    listeners: Vec<(Listener, u16)>,
    addresses: &[ListenerAddress<'_>],
) -> (Vec<Port>, Vec<ServicePort>) {
    let Some(((main_listener, main_port), auxiliary_listeners)) = listeners.split_first() else {
        return (Vec::new(), Vec::new());
    };
    let mut service_ports = vec![ServicePort {
        name: main_listener.as_str().to_owned(),
        port: *main_port,
        target: *main_listener,
    }];
    add_dialled_ports(&mut service_ports, &listeners, addresses);
    add_auxiliary_ports(&mut service_ports, auxiliary_listeners);

    let container_ports = listeners
        .into_iter()
        .map(|(name, port)| Port { name, port })
        .collect();
    (container_ports, service_ports)
}

fn is_port_free(service_ports: &[ServicePort], port: u16) -> bool {
    service_ports
        .iter()
        .all(|service_port| service_port.port != port)
}

/// Adds the ports at which `addresses` dial a listener, if they differ from the container's.
fn add_dialled_ports(
    service_ports: &mut Vec<ServicePort>,
    container_ports: &[(Listener, u16)],
    addresses: &[ListenerAddress<'_>],
) {
    // Only a DNS name can resolve to the Service, so an IP address needs no Service port.
    let has_dns_name = |address: &HostPort| address.host.parse::<IpAddr>().is_err();
    // The set orders the Service's ports by number, and then by the listener's name.
    let dialled_ports: BTreeSet<(u16, &str)> = addresses
        .iter()
        .filter(|dialled| has_dns_name(dialled.address))
        .map(|dialled| (dialled.address.port, dialled.listener.as_str()))
        .collect();

    for (dialled_port, listener_name) in dialled_ports {
        let Some(&(target_listener, container_port)) = container_ports
            .iter()
            .find(|(listener, _)| listener.as_str() == listener_name)
        else {
            continue;
        };
        if dialled_port != container_port && is_port_free(service_ports, dialled_port) {
            service_ports.push(ServicePort {
                name: format!("{listener_name}-{dialled_port}"),
                port: dialled_port,
                target: target_listener,
            });
        }
    }
}

/// Adds a port for each listener: that of the container, or else the next free one.
fn add_auxiliary_ports(
    service_ports: &mut Vec<ServicePort>,
    auxiliary_listeners: &[(Listener, u16)],
) {
    for &(target, container_port) in auxiliary_listeners {
        let belongs_to_other_listener = |port: u16| {
            auxiliary_listeners
                .iter()
                .any(|&(listener, listener_port)| listener != target && listener_port == port)
        };
        // The Service may already use `container_port` for another listener, so take the next free
        // number, wrapping around after 65535.
        let port = (container_port..=u16::MAX)
            .chain(1..container_port)
            .find(|&port| is_port_free(service_ports, port) && !belongs_to_other_listener(port))
            .unwrap_or(container_port);
        service_ports.push(ServicePort {
            name: target.as_str().to_owned(),
            port,
            target,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consenters_and_clients_are_routed_to_separate_listeners() {
        let address = |port: u16| HostPort::new("a", port);
        let clients = address(7053);
        let usual = address(7050);
        let consenters = address(8059);
        let outside = HostPort::new("192.0.2.1", 30000);
        let written = [
            ListenerAddress::new(&outside, Listener::Grpc),
            ListenerAddress::new(&clients, Listener::Grpc),
            ListenerAddress::new(&usual, Listener::Grpc),
            ListenerAddress::new(&consenters, Listener::Cluster),
        ];
        let listeners = vec![
            (Listener::Grpc, 7050),
            (Listener::Cluster, 7059),
            (Listener::Admin, 7053),
        ];
        let (ports, offered) = container_and_service_ports(listeners, &written);
        assert_eq!(
            ports.iter().map(|port| port.port).collect::<Vec<_>>(),
            [7050, 7059, 7053]
        );
        let offered: Vec<String> = offered
            .iter()
            .map(|port| format!("{} {} {}", port.name, port.port, port.target.as_str()))
            .collect();
        assert_eq!(
            offered,
            [
                "grpc 7050 grpc",
                "grpc-7053 7053 grpc",
                "cluster-8059 8059 cluster",
                "cluster 7059 cluster",
                "admin 7054 admin"
            ]
        );
    }
}
