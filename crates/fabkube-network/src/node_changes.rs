//! The nodes of a network, as the lock file records them.

use crate::{Network, Node, Org, Role, names};
use fabkube_project::lock::{self, DeployedOrg, Lock};

/// A node that was rendered before.
pub struct PreviousNode<'l> {
    pub namespace: &'l str,
    /// The org's name in the names of its objects.
    pub org_name: &'l str,
    pub deployed_org: &'l DeployedOrg,
    pub common_name: &'l str,
    /// The name of its StatefulSet and its Service.
    pub name: String,
    /// The role that the lock file pins; `None` if the folder of the node's org implies it.
    pinned_role: Option<Role>,
}

impl PreviousNode<'_> {
    pub fn is_orderer(&self) -> bool {
        let org_dir = &self.deployed_org.org_dir;
        self.pinned_role == Some(Role::Orderer) || org_dir.starts_with("ordererOrganizations/")
    }

    /// Whether a node has the Service and the volumes of this one.
    pub fn is_same_workload(&self, node: &Node) -> bool {
        self.namespace == node.namespace && self.name == node.name
    }
}

impl Org {
    /// The org's key among the deployed orgs in the lock file: `<namespace>/<name>`.
    pub fn deployed_key(&self) -> String {
        Lock::deployed_key(&self.namespace, &self.name)
    }
}

impl Network {
    /// Records this network's orgs and nodes in `lock.deployed`, in place of the earlier ones, and
    /// pins the roles that crypto-config.yaml does not show.
    pub fn record_deployed_nodes(&self, lock: &mut Lock) {
        lock.deployed.clear();
        for org in self.orgs.iter().filter(|org| !org.nodes.is_empty()) {
            let has_default_ca_name = org.ca.common_name == format!("ca.{}", org.domain);
            let custom_ca_name = if has_default_ca_name {
                String::new()
            } else {
                org.ca.common_name.clone()
            };

            let deployed_org = DeployedOrg {
                org_dir: lock::folder_key(&org.dir()),
                name: org.short_name.clone(),
                has_node_ous: org.node_ous.has_roles(org.kind),
                custom_ca_name,
                bootstrap_peer: org
                    .bootstrap_node()
                    .map(|node| node.common_name.clone())
                    .unwrap_or_default(),
                nodes: org
                    .nodes
                    .iter()
                    .map(|node| (node.common_name.clone(), node.hostname.clone()))
                    .collect(),
            };
            if let Some(org_lock) = lock.orgs.get_mut(&deployed_org.org_dir)
                && (org.has_orderers_among_peers() || !org_lock.roles.is_empty())
            {
                for node in &org.nodes {
                    org_lock.roles.insert(node.common_name.clone(), node.role);
                }
            }
            lock.deployed.insert(org.deployed_key(), deployed_org);
        }
    }
}

/// The nodes that were rendered before.
pub fn previous_nodes(lock: &Lock) -> Vec<PreviousNode<'_>> {
    let mut nodes = Vec::new();
    for (qualified_org_name, org) in &lock.deployed {
        let Some((namespace, org_name)) = qualified_org_name.split_once('/') else {
            continue;
        };
        let org_lock = lock.orgs.get(&org.org_dir);
        nodes.extend(
            org.nodes
                .iter()
                .map(|(common_name, hostname)| PreviousNode {
                    namespace,
                    org_name,
                    deployed_org: org,
                    common_name,
                    name: names::node(org_name, hostname, common_name),
                    pinned_role: org_lock.and_then(|entry| entry.roles.get(common_name).copied()),
                }),
        );
    }
    nodes
}
