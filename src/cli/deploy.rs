//! The commands that deploy a network and its changes, as every hint names them.

use crate::network::{Network, NodeChanges, OrgKind};

/// The command that deploys everything. `again` has the options that select the project.
pub fn command(again: &str) -> String {
    format!("`fabkube apply{again}`")
}

/// The command for running channels, if the new nodes are orderers or belong to new orgs.
pub fn channel_update(
    network: &Network,
    node_changes: &NodeChanges,
    again: &str,
) -> Option<String> {
    let is_new = |name: &String| node_changes.new.contains(name);
    let is_needed = network.orgs.iter().any(|org| {
        let mut nodes = org.nodes.iter().map(|node| &node.name);
        match org.kind {
            OrgKind::Orderer => nodes.any(is_new),
            OrgKind::Peer => !org.nodes.is_empty() && nodes.all(is_new),
        }
    });
    (node_changes.kept > 0 && is_needed).then(|| {
        format!("after `kubectl apply`, let running channels accept the new nodes: `fabkube apply --skip-manifests{again}`")
    })
}
