//! The ports on the user's machine that `fabkube connect` forwards. They depend only on the files,
//! so a connection profile can name them, and they are those of Fabric's test-network.

use super::{Listener, Network, Node, OrgId, OrgKind, Port, Role, Workload};

/// The host of all forwarded ports. Every generated TLS certificate contains it.
pub const LOCALHOST: &str = "localhost";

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
pub struct LocalPort {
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

impl Network {
    /// The local ports that `fabkube connect` forwards: to the gateways (7051, 9051, …), the
    /// orderers (7050, 8050, …) and the CAs (7054, 8054, …).
    pub fn forwards(&self) -> Vec<LocalPort> {
        let mut orgs: Vec<_> = self.orgs.iter().collect();
        orgs.sort_by_key(|org| org.kind != OrgKind::Peer);

        let mut forwards = Vec::new();
        for (index, org) in orgs.iter().filter(|org| org.has_peers()).enumerate() {
            let gateway = org.service.as_ref();
            forwards.push(LocalPort {
                name: gateway.map_or(&org.name, |service| &service.name).clone(),
                org: org.id,
                role: Some(Role::Peer),
                port: port(7051, 2000, index),
                upstreams: org.nodes.iter().filter_map(of_node).collect(),
            });
        }
        let orderers = self.nodes().filter(|node| node.role == Role::Orderer);
        for (index, node) in orderers.enumerate() {
            forwards.push(LocalPort {
                name: node.name.clone(),
                org: node.id.org(),
                role: Some(Role::Orderer),
                port: port(7050, 1000, index),
                upstreams: of_node(node).into_iter().collect(),
            });
        }
        for (index, org) in orgs.iter().enumerate() {
            let Some(ca) = &org.fabric_ca else { continue };
            forwards.push(LocalPort {
                name: ca.name.clone(),
                org: org.id,
                role: None,
                port: port(7054, 1000, index),
                upstreams: upstream(ca, &ca.ports, Listener::Https)
                    .into_iter()
                    .collect(),
            });
        }
        forwards
    }
}

fn port(first: usize, step: usize, index: usize) -> u16 {
    u16::try_from(first + step * index).unwrap_or(0)
}

fn of_node(node: &Node) -> Option<Upstream> {
    Some(Upstream {
        hosts: [&node.dialled[..], std::slice::from_ref(&node.common_name)].concat(),
        ..upstream(node, &node.ports, Listener::Grpc)?
    })
}

fn upstream(set: &Workload, ports: &[Port], listener: Listener) -> Option<Upstream> {
    Some(Upstream {
        namespace: set.namespace.clone(),
        pod: format!("{}-0", set.name),
        port: ports.iter().find(|port| port.name == listener)?.port,
        hosts: Vec::new(),
    })
}
