//! Exposures of nodes and gateways outside the cluster. `target` reads the settings of one;
//! `node_ports` allocates ports.

mod checks;
mod node_ports;
mod taken;
mod target;
#[cfg(test)]
mod tests;

use super::ordering::OrderingService;
use crate::context::Context;
use crate::topology::drafts::OrgDraft;
use fabkube_network::{Exposure, HostPort, Listener, NodeId, OrgId, PortAllocation};
use fabkube_project::choices::ExposeType;
use fabkube_project::values::ExposureSettings;
use std::collections::BTreeMap;
use target::ExposureTarget;

/// Every node, gateway and Fabric CA that is reached from outside.
#[derive(Debug)]
pub(crate) struct Exposures {
    /// The exposure of each node, gateway and Fabric CA that has one, nodes first.
    by_owner: BTreeMap<Owner, Exposure>,
    /// The Kubernetes node ports that were chosen in this run, and are not in the lock file yet.
    pub new_node_ports: Vec<PortAllocation>,
}

/// The external address of a node's listener.
#[derive(Clone, Debug)]
pub(crate) struct ExternalAddress {
    pub node: NodeId,
    pub listener: Listener,
    pub address: HostPort,
}

/// The owner of an exposure or of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Node(NodeId),
    /// The Service for all nodes of an org.
    Gateway(OrgId),
    FabricCa(OrgId),
}

/// The external hosts that belong to exactly one node, each with that node. The user's files may
/// use such a host as the node's name.
pub(crate) fn unique_node_hosts(cx: &Context<'_>, orgs: &[OrgDraft]) -> Vec<(NodeId, String)> {
    let mut nodes_by_host: BTreeMap<String, Vec<NodeId>> = BTreeMap::new();
    for org in orgs {
        for node in &org.nodes {
            let settings =
                cx.inputs
                    .values
                    .exposure_settings(node.role.as_str(), &org.domain, &node.hostname);
            let is_exposed = !settings.kind.is(ExposeType::None);
            if is_exposed
                && let Some(host) =
                    target::declared_host(&settings, &node.name, Some(&node.common_name))
            {
                nodes_by_host.entry(host.value).or_default().push(node.id);
            }
        }
    }

    nodes_by_host
        .into_iter()
        .filter_map(|(host, nodes)| match nodes.as_slice() {
            [only_node] => Some((*only_node, host)),
            _ => None,
        })
        .collect()
}

/// The nodes, the gateway and the Fabric CA of an org, each with its `expose` settings.
fn exposable_targets(
    cx: &Context<'_>,
    org: &OrgDraft,
    ordering: &OrderingService,
) -> Vec<(Owner, ExposureTarget, ExposureSettings)> {
    let values = &cx.inputs.values;
    let mut targets = Vec::new();
    for node in &org.nodes {
        let target = ExposureTarget::for_node(cx, org, node, ordering);
        let settings = values.exposure_settings(node.role.as_str(), &org.domain, &node.hostname);
        targets.push((Owner::Node(node.id), target, settings));
    }

    if org.has_peers() {
        let settings = values.gateway_settings(&org.domain).expose;
        let target = ExposureTarget::for_gateway(cx, org);
        targets.push((Owner::Gateway(org.id), target, settings));
    }

    let ca_settings = values.ca_settings(&org.domain);
    if ca_settings.enabled.value {
        let target = ExposureTarget::for_fabric_ca(cx, org);
        targets.push((Owner::FabricCa(org.id), target, ca_settings.expose));
    }
    targets
}

impl Exposures {
    /// Reads `expose` of every node, gateway and Fabric CA, chooses their node ports, and reports
    /// invalid settings and conflicting addresses.
    pub(crate) fn new(cx: &Context<'_>, orgs: &[OrgDraft], ordering: &OrderingService) -> Self {
        let mut exposed_targets: Vec<(Owner, ExposureTarget, Exposure)> = Vec::new();
        let mut port_requests = Vec::new();
        for org in orgs {
            for (owner, target, settings) in exposable_targets(cx, org, ordering) {
                if let Some(exposure) = target.build_exposure(cx, &settings) {
                    port_requests.extend(target.node_port_requests(cx, &exposure, &settings));
                    exposed_targets.push((owner, target, exposure));
                }
            }
        }

        let (assigned_ports, new_node_ports) = node_ports::allocate(
            cx,
            &port_requests,
            &cx.inputs.values.settings.node_ports.range,
            &cx.lock.node_ports,
        );

        let mut exposures = Self {
            by_owner: BTreeMap::new(),
            new_node_ports,
        };
        for (owner, target, mut exposure) in exposed_targets {
            for exposed_port in &mut exposure.ports {
                // Node ports are keyed by crypto directory and listener, as in the lock file.
                let port_key = (target.crypto_dir.as_str(), exposed_port.listener.as_str());
                exposed_port.node_port = assigned_ports.get(&port_key).copied();
                // Without a declared port, clients connect to the node port itself.
                if exposed_port.port == target::PENDING_NODE_PORT {
                    exposed_port.port = exposed_port.node_port.unwrap_or_default();
                }
            }
            exposures.by_owner.insert(owner, exposure);
        }

        taken::check_hosts_and_addresses(cx, &exposures, orgs);
        exposures
    }

    /// The exposure of a node; `None` if it is not exposed outside the cluster.
    pub(crate) fn node(&self, id: NodeId) -> Option<&Exposure> {
        self.by_owner.get(&Owner::Node(id))
    }

    /// The exposure of an org's gateway, the Service for all its peers; `None` if it is not
    /// exposed.
    pub(crate) fn gateway(&self, id: OrgId) -> Option<&Exposure> {
        self.by_owner.get(&Owner::Gateway(id))
    }

    /// The exposure of an org's Fabric CA; `None` if the org has none, or it is not exposed.
    pub(crate) fn fabric_ca(&self, id: OrgId) -> Option<&Exposure> {
        self.by_owner.get(&Owner::FabricCa(id))
    }

    /// The declared external addresses of nodes.
    pub(crate) fn addresses(&self) -> Vec<ExternalAddress> {
        let mut addresses = Vec::new();
        for (owner, exposure) in &self.by_owner {
            let Owner::Node(node) = *owner else { continue };
            for port in &exposure.ports {
                let listener = port.listener;
                if let Some(address) = exposure.address(listener) {
                    addresses.push(ExternalAddress {
                        node,
                        listener,
                        address,
                    });
                }
            }
        }
        addresses
    }

    /// The external address of a node's listener, if it is declared.
    pub(crate) fn external_address(&self, node: NodeId, listener: Listener) -> Option<HostPort> {
        self.node(node)
            .and_then(|exposure| exposure.address(listener))
    }
}
