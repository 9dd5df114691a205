//! The ports on the user's machine that `fabkube connect` forwards. They depend only on the files,
//! so a connection profile can name them, and they are those of Fabric's test-network.

use crate::{Listener, Network, Node, OrgId, Port, Role, ServicePort, Workload};

/// The host of all forwarded ports. Every generated TLS certificate contains it.
pub const LOCALHOST: &str = "localhost";

const GATEWAY_PORTS: PortSeries = PortSeries {
    first: 7051,
    step: 2000,
};
const ORDERER_PORTS: PortSeries = PortSeries {
    first: 7050,
    step: 1000,
};
const FABRIC_CA_PORTS: PortSeries = PortSeries {
    first: 7054,
    step: 1000,
};

/// The lowest port at which a user other than root can listen.
const FIRST_UNPRIVILEGED_PORT: u16 = 1024;

/// The port of a pod to which `fabkube connect` forwards a local port.
#[derive(Clone, Debug)]
pub struct Upstream {
    pub namespace: String,
    pub pod: String,
    pub port: u16,
    /// The host names that select this pod when a client asks for one in its TLS handshake.
    pub hosts: Vec<String>,
}

/// A port on localhost that `fabkube connect` forwards to a gateway, an orderer or a Fabric CA.
#[derive(Clone, Debug)]
pub struct PortForward {
    /// The name of the Service or the node that the port leads to.
    pub name: String,
    pub org: OrgId,
    /// Whether the port leads to peers or to an orderer; `None` for a Fabric CA.
    pub role: Option<Role>,
    /// The port number on localhost; 0 if the network is so large that no number is left.
    pub port: u16,
    /// The pods behind the port. The first one that is ready gets a connection.
    pub upstreams: Vec<Upstream>,
}

impl PortForward {
    /// Whether the port leads to a Fabric CA rather than to nodes.
    pub fn is_for_fabric_ca(&self) -> bool {
        self.role.is_none()
    }
}

impl Network {
    /// The local ports that `fabkube connect` forwards: to the gateways (7051, 9051, …), the
    /// orderers (7050, 8050, …) and the CAs (7054, 8054, …). The ports that the channels give the
    /// orderers come last.
    pub fn forwarded_ports(&self) -> Vec<PortForward> {
        let (peer_orgs, orderer_orgs): (Vec<_>, Vec<_>) =
            self.orgs.iter().partition(|org| org.is_peer_org());
        let orgs = [peer_orgs, orderer_orgs].concat();

        let mut forwards = Vec::new();
        for (index, org) in orgs.iter().filter(|org| org.has_peers()).enumerate() {
            let gateway_name = match org.gateway() {
                Some(service) => &service.name,
                None => &org.name,
            };
            forwards.push(PortForward {
                name: gateway_name.clone(),
                org: org.id,
                role: Some(Role::Peer),
                port: GATEWAY_PORTS.nth(index),
                upstreams: org.peers().filter_map(node_upstream).collect(),
            });
        }

        let orderers = || self.nodes().filter(|node| node.role == Role::Orderer);
        for (index, node) in orderers().enumerate() {
            forwards.push(orderer_forward(node, ORDERER_PORTS.nth(index)));
        }

        for (index, org) in orgs.iter().enumerate() {
            let Some(ca) = &org.fabric_ca else { continue };
            forwards.push(PortForward {
                name: ca.name.clone(),
                org: org.id,
                role: None,
                port: FABRIC_CA_PORTS.nth(index),
                upstreams: listener_upstream(ca, &ca.ports, Listener::Https)
                    .into_iter()
                    .collect(),
            });
        }

        // An SDK with `asLocalhost` dials the discovered port. If several nodes have the same one,
        // the TLS server name selects among them.
        for node in orderers() {
            for ServicePort { port, target, .. } in &node.service_ports {
                let is_taken = forwards.iter().any(|forward| forward.port == *port);
                if *target == Listener::Grpc && *port >= FIRST_UNPRIVILEGED_PORT && !is_taken {
                    forwards.push(orderer_forward(node, *port));
                }
            }
        }
        forwards
    }
}

fn orderer_forward(node: &Node, port: u16) -> PortForward {
    PortForward {
        name: node.name.clone(),
        org: node.id.org(),
        role: Some(Role::Orderer),
        port,
        upstreams: node_upstream(node).into_iter().collect(),
    }
}

/// The local ports for one kind of server.
struct PortSeries {
    first: usize,
    step: usize,
}

impl PortSeries {
    /// The port for the server with this index; 0 if no number is left.
    fn nth(&self, index: usize) -> u16 {
        u16::try_from(self.first + self.step * index).unwrap_or(0)
    }
}

fn node_upstream(node: &Node) -> Option<Upstream> {
    let mut hosts = node.dialled_hosts.clone();
    hosts.push(node.common_name.clone());
    Some(Upstream {
        hosts,
        ..listener_upstream(node, &node.ports, Listener::Grpc)?
    })
}

fn listener_upstream(
    stateful_set: &Workload,
    ports: &[Port],
    listener: Listener,
) -> Option<Upstream> {
    Some(Upstream {
        namespace: stateful_set.namespace.clone(),
        pod: format!("{}-0", stateful_set.name),
        port: ports.iter().find(|port| port.name == listener)?.port,
        hosts: Vec::new(),
    })
}
