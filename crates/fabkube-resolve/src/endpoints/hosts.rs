//! Finds the node that a host in configtx.yaml means.

use crate::context::Context;
use crate::topology::drafts::{NodeDraft, OrgDraft};
use fabkube_network::{Addressing, HostPort, NodeId, Role, addresses, names};
use std::collections::{BTreeMap, BTreeSet};

/// What a host in configtx.yaml refers to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ResolvedHost {
    /// The name of exactly one node of this network.
    Node(NodeId),
    /// A host with a dot, or an IP address, that belongs to no node of this network.
    External,
    /// A loopback host, which could mean several nodes.
    Loopback,
    /// The Service name of a node with a wrong namespace.
    OtherNamespace(NodeId),
    /// A name that several nodes have, with the common names of these nodes.
    Ambiguous(Vec<String>),
    /// A name without a dot that no node has, or the name of a node with another role.
    Unknown,
}

#[derive(Debug)]
struct IndexedNode {
    role: Role,
    common_name: String,
}

/// An index of all names of this network's nodes, to find the node that a host means.
#[derive(Debug, Default)]
pub(crate) struct HostIndex {
    /// The nodes by their common name in lower case. These names take precedence.
    nodes_by_common_name: BTreeMap<String, BTreeSet<NodeId>>,
    nodes_by_alias: BTreeMap<String, BTreeSet<NodeId>>,
    /// The orderers by a `host:port` that configtx.yaml uses for them, as `record_orderer_address`
    /// recorded it.
    orderers_by_address: BTreeMap<HostPort, NodeId>,
    nodes: BTreeMap<NodeId, IndexedNode>,
    /// The nodes by the name of their Service, without its namespace.
    nodes_by_service: BTreeMap<String, BTreeSet<NodeId>>,
    cluster_domain: String,
}

impl HostIndex {
    /// Collects all names of nodes; `external_hosts` are their external hosts.
    pub(crate) fn new(
        cx: &Context<'_>,
        orgs: &[OrgDraft],
        external_hosts: &[(NodeId, String)],
    ) -> Self {
        let mut index = Self {
            cluster_domain: cx.cluster_domain.clone(),
            ..Self::default()
        };
        for org in orgs {
            for node in &org.nodes {
                let indexed_node = IndexedNode {
                    role: node.role,
                    common_name: node.common_name.clone(),
                };
                index.nodes.insert(node.id, indexed_node);
                add_to_index(&mut index.nodes_by_common_name, &node.common_name, node.id);
                add_to_index(&mut index.nodes_by_service, &node.name, node.id);
                for name in node_aliases(cx, org, node) {
                    add_to_index(&mut index.nodes_by_alias, &name, node.id);
                }
            }
        }

        for (node, host) in external_hosts {
            add_to_index(&mut index.nodes_by_alias, host, *node);
        }
        index
    }

    /// Makes a consenter's `host:port` mean its node everywhere, for networks on loopback hosts
    /// with one port per node.
    pub(crate) fn record_orderer_address(&mut self, address: HostPort, node: NodeId) {
        self.orderers_by_address.insert(address, node);
    }

    /// Whether [`Self::record_orderer_address`] has recorded an address for this node.
    pub(crate) fn has_recorded_address(&self, node: NodeId) -> bool {
        self.orderers_by_address
            .values()
            .any(|consenter| *consenter == node)
    }

    /// Resolves an address in configtx.yaml where a node of `role` is expected. Recorded addresses
    /// of consenters take precedence over names.
    pub(crate) fn resolve(&self, address: &HostPort, role: Role) -> ResolvedHost {
        if role != Role::Orderer {
            return self.resolve_host(&address.host, role);
        }
        if let Some(node) = self.orderers_by_address.get(address) {
            return ResolvedHost::Node(*node);
        }

        let resolved_host = self.resolve_host(&address.host, role);
        let is_unresolved = matches!(
            resolved_host,
            ResolvedHost::External | ResolvedHost::OtherNamespace(_) | ResolvedHost::Unknown
        );
        // Ignore the port: a consenter may be listed with its cluster port and not its gRPC port.
        if is_unresolved && let Some(consenter) = self.only_consenter_at(&address.host) {
            return ResolvedHost::Node(consenter);
        }
        resolved_host
    }

    /// The only consenter with a host, at any port: its entry may have the cluster port, and its
    /// endpoint the gRPC port.
    fn only_consenter_at(&self, host: &str) -> Option<NodeId> {
        let mut nodes = self
            .orderers_by_address
            .iter()
            .filter(|(address, _)| address.host == host)
            .map(|(_, node)| *node);
        let first = nodes.next()?;
        nodes.all(|node| node == first).then_some(first)
    }

    fn has_role(&self, node: NodeId, role: Role) -> bool {
        self.nodes
            .get(&node)
            .is_some_and(|indexed_node| indexed_node.role == role)
    }

    /// Resolves a host without a port by the names of the nodes, where a node of `role` is
    /// expected.
    pub(crate) fn resolve_host(&self, host: &str, role: Role) -> ResolvedHost {
        let host = addresses::normalize_host(host);
        if addresses::is_loopback(&host) {
            return ResolvedHost::Loopback;
        }

        let candidates = self
            .nodes_by_common_name
            .get(&host)
            .or_else(|| self.nodes_by_alias.get(&host));
        if let Some(nodes) = candidates {
            return match self.nodes_with_role(nodes, role)[..] {
                [] => ResolvedHost::Unknown,
                [node] => ResolvedHost::Node(node),
                _ => ResolvedHost::Ambiguous(
                    nodes
                        .iter()
                        .filter_map(|id| self.nodes.get(id))
                        .map(|node| node.common_name.clone())
                        .collect(),
                ),
            };
        }

        let is_qualified_or_ip = host.contains(['.', ':']);
        match self.node_in_other_namespace(&host, role) {
            Some(node) => ResolvedHost::OtherNamespace(node),
            None if is_qualified_or_ip => ResolvedHost::External,
            None => ResolvedHost::Unknown,
        }
    }

    fn nodes_with_role(&self, nodes: &BTreeSet<NodeId>, role: Role) -> Vec<NodeId> {
        nodes
            .iter()
            .copied()
            .filter(|&node| self.has_role(node, role))
            .collect()
    }

    /// The only node whose Service has this name in another namespace.
    fn node_in_other_namespace(&self, host: &str, role: Role) -> Option<NodeId> {
        let cluster_suffix = format!(".svc.{}", self.cluster_domain);
        let short_host = host
            .strip_suffix(&cluster_suffix)
            .or_else(|| host.strip_suffix(".svc"))
            .unwrap_or(host);
        let (service, namespace) = short_host.split_once('.')?;
        if names::check_namespace(namespace).is_err() {
            return None;
        }

        // The namespaces need no comparison, because a host with the node's own namespace would
        // have been found among the node's aliases before this call.
        let nodes = self.nodes_by_service.get(service)?;
        match self.nodes_with_role(nodes, role)[..] {
            [node] => Some(node),
            _ => None,
        }
    }

    /// The names of the nodes with `role`, to suggest for an unknown host: PIVT's Service names if
    /// the host looks like one of them, or else the common names.
    pub(crate) fn suggested_names(&self, host: &str, role: Role) -> Vec<&str> {
        // Files that were written for PIVT's Helm charts use the names of its Services.
        let pivt_prefix = format!("hlf-{}--", role.as_str());
        if host.starts_with(&pivt_prefix) {
            return self
                .nodes_by_alias
                .keys()
                .filter(|name| name.starts_with(&pivt_prefix))
                .map(String::as_str)
                .collect();
        }

        self.nodes
            .values()
            .filter(|node| node.role == role)
            .map(|node| node.common_name.as_str())
            .collect()
    }
}

fn add_to_index(names: &mut BTreeMap<String, BTreeSet<NodeId>>, name: &str, node: NodeId) {
    if !name.is_empty() && !addresses::is_loopback(name) {
        names
            .entry(name.to_ascii_lowercase())
            .or_default()
            .insert(node);
    }
}

/// A node's names besides its common name: its Hostname, with and without the Domain, its SANS, the
/// names of its Service, and the name of PIVT's Service for it.
fn node_aliases(cx: &Context<'_>, org: &OrgDraft, node: &NodeDraft) -> Vec<String> {
    let mut names = node.cryptogen_sans.clone();
    names.push(node.hostname.clone());
    names.push(format!("{}.{}", node.hostname, org.domain));
    names.extend(cx.service_names(&node.name, &node.namespace));
    let pivt_service_name = format!(
        "hlf-{}--{}--{}",
        node.role.as_str(),
        org.short_name,
        node.hostname
    );
    names.push(pivt_service_name);
    names
}

/// The host by which a node is dialled in this cluster.
pub(crate) fn in_cluster_host(cx: &Context<'_>, node: &NodeDraft) -> String {
    match cx.addressing {
        Addressing::Service => cx.service_fqdn(&node.name, &node.namespace),
        Addressing::Domain => node.common_name.clone(),
    }
}
