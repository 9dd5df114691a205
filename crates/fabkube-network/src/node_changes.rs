//! Compares the network with the lock file: new nodes and renamed nodes.

use crate::{Network, Node, Org, Role, names};
use fabkube_diagnostics::{
    Code, Problem, Problems, ValuesFile, advice, help_with_new_network_hint,
};
use fabkube_project::lock::{self, DeployedOrg, Lock};
use std::collections::BTreeMap;

/// The namespace and the name of a node, which identify its volumes.
type NamespacedName<'a> = (&'a str, &'a str);

fn namespaced_name(node: &Node) -> NamespacedName<'_> {
    (&node.namespace, &node.name)
}

/// A node that was rendered before.
pub struct PreviousNode<'l> {
    pub namespace: &'l str,
    /// The org's name in the names of its objects.
    org_name: &'l str,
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
        self.namespaced_name() == namespaced_name(node)
    }

    fn namespaced_name(&self) -> NamespacedName<'_> {
        (self.namespace, &self.name)
    }
}

impl Org {
    /// The org's key among the deployed orgs in the lock file: `<namespace>/<name>`.
    pub fn deployed_key(&self) -> String {
        Lock::deployed_key(&self.namespace, &self.name)
    }
}

impl Network {
    /// Warns about nodes that would get empty volumes, or those of another node, because names have
    /// changed since the lock file was written.
    pub fn check_renamed_nodes(&self, lock: &Lock, problems: &mut Problems) {
        let locked_nodes = previous_nodes(lock);
        let nodes_by_name = locked_nodes
            .iter()
            .map(|node| (node.namespaced_name(), node))
            .collect();
        for org in &self.orgs {
            check_volume_owners(org, &nodes_by_name, problems);
        }
    }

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

/// Reports nodes that would lose their volumes or get those of another node. Kubernetes finds a
/// volume by the namespace and the name of its node.
fn check_volume_owners(
    org: &Org,
    previous_by_name: &BTreeMap<NamespacedName<'_>, &PreviousNode<'_>>,
    problems: &mut Problems,
) {
    let org_dir = lock::folder_key(&org.dir());
    let mut new_names = Vec::new();
    let mut first_renamed_node = None;
    let mut reused_names = Vec::new();
    for node in &org.nodes {
        let is_same_node = |previous_node: &&PreviousNode<'_>| {
            previous_node.deployed_org.org_dir == org_dir
                && previous_node.common_name == node.common_name
        };
        if let Some(volume_owner) = previous_by_name.get(&namespaced_name(node)) {
            if !is_same_node(volume_owner) {
                reused_names.push(node.name.as_str());
            }
        } else if let Some(previous_node) = previous_by_name.values().copied().find(is_same_node) {
            new_names.push(node.name.as_str());
            first_renamed_node.get_or_insert(previous_node);
        }
    }

    if let Some(previous_node) = first_renamed_node {
        problems.push(renamed_nodes_problem(org, &new_names, previous_node));
    }
    if !reused_names.is_empty() {
        problems.push(reused_names_problem(org, &reused_names));
    }
}

/// The problem of nodes that would get new names and empty volumes. `previous_node` is the first of
/// them as it was rendered before.
fn renamed_nodes_problem(
    org: &Org,
    new_names: &[&str],
    previous_node: &PreviousNode<'_>,
) -> Problem {
    let message = format!(
        "nodes of `{}` would get new names and empty volumes: `{}`",
        org.short_name,
        new_names.join("`, `")
    );
    let is_namespace_changed = previous_node.namespace != org.namespace;
    let is_org_renamed = previous_node.org_name != org.name;
    let remedy = if is_namespace_changed {
        advice!(
            "keep the namespace `{}`, in {} or with the `-f` or `--set` of your last render \
             (`fabkube explain production`)",
            previous_node.namespace,
            ValuesFile
        )
    } else if is_org_renamed {
        advice!(
            "write the old name of the org in {}: `orgs: {{{}: {{name: {}}}}}`",
            ValuesFile,
            org.domain,
            previous_node.org_name
        )
    } else {
        advice!("restore the old Hostnames in crypto-config.yaml")
    };
    Problem::new(Code::RenamedVolumes, message)
        .at(&org.place)
        .help(help_with_new_network_hint(remedy))
}

fn reused_names_problem(org: &Org, reused_names: &[&str]) -> Problem {
    let message = format!(
        "nodes of `{}` would get the volumes of other nodes, which had these names before: `{}`",
        org.short_name,
        reused_names.join("`, `")
    );
    let help = advice!(
        "give the org another name in {} (`orgs: {{{}: {{name: …}}}}`), or change the Hostnames of \
         the nodes; to give up the ledgers of the old nodes instead, see `fabkube explain \
         teardown`",
        ValuesFile,
        org.domain
    );
    Problem::new(Code::RenamedVolumes, message)
        .at(&org.place)
        .help(help_with_new_network_hint(help))
}
