//! Notices the nodes, channels and chaincodes that have left the files since the last render.
//! kubectl deletes nothing, so they keep running.

use fabkube_model::diag::{Code, Problem};
use fabkube_model::lock::{Lock, folder_key};
use fabkube_model::network::Network;
use fabkube_model::words::first_few;
use fabkube_model::{advice, command};
use std::collections::BTreeSet;

const MAX_LISTED_PARTS: usize = 4;

/// Records what the blocks and servers in the lock file do not say about channels and chaincodes.
pub(super) fn record_parts(network: &Network, lock: &mut Lock) {
    // The blocks of removed channels stay in the lock file, so that they can return.
    lock.removed_channels = lock
        .channels
        .keys()
        .filter(|name| network.channel(name).is_none())
        .cloned()
        .collect();
    lock.channels_without_blocks = network
        .channels
        .iter()
        .filter(|channel| channel.followed.is_none() && !lock.channels.contains_key(&channel.name))
        .map(|channel| channel.name.clone())
        .collect();

    lock.chaincodes_without_servers.clear();
    for chaincode in &network.chaincodes {
        for install in &chaincode.installs {
            let org = network.org(install.org);
            let has_server = org
                .chaincodes
                .iter()
                .any(|server| server.chaincode == chaincode.name);
            if !has_server {
                lock.chaincodes_without_servers
                    .entry(folder_key(&org.dir()))
                    .or_default()
                    .insert(chaincode.name.clone());
            }
        }
    }
}

/// The note about the parts of the network that only the old lock file has, if there are any.
pub(super) fn note(old_lock: &Lock, new_lock: &Lock) -> Option<Problem> {
    let is_first_render = old_lock.deployed.is_empty();
    let removed_parts = &rendered_parts(old_lock) - &rendered_parts(new_lock);
    if is_first_render || removed_parts.is_empty() {
        return None;
    }

    let message = format!(
        "`kubectl apply` does not stop what the manifests no longer have: {}",
        first_few(MAX_LISTED_PARTS, removed_parts.iter())
    );
    let help = advice!(
        "if the network is running, complete the removal with {}",
        command::apply()
    );
    Some(Problem::new(Code::RemovalNeedsApply, message).help(help))
}

/// The nodes, channels and chaincodes of a render, as a message names them.
fn rendered_parts(lock: &Lock) -> BTreeSet<String> {
    let nodes = lock
        .deployed
        .values()
        .flat_map(|org| org.nodes.keys())
        .map(|name| format!("the node `{name}`"));
    let channels = lock
        .channels
        .keys()
        .filter(|name| !lock.removed_channels.contains(*name))
        .chain(&lock.channels_without_blocks)
        .map(|name| format!("the channel `{name}`"));
    let servers = lock
        .chaincodes
        .values()
        .map(|server| (&server.org_dir, &server.chaincode));
    let chaincodes = lock
        .chaincodes_without_servers
        .iter()
        .flat_map(|(org_dir, names)| names.iter().map(move |name| (org_dir, name)))
        .chain(servers)
        .map(|(org_dir, name)| {
            let domain = org_dir.rsplit('/').next().unwrap_or_default();
            format!("the chaincode `{name}` of `{domain}`")
        });
    nodes.chain(channels).chain(chaincodes).collect()
}
