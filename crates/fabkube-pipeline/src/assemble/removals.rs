//! Notices the nodes, channels and chaincodes that have left the files since the last render.
//! kubectl deletes nothing, so they keep running.

use crate::Stores;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{Network, previous_nodes};
use fabkube_project::lock::{Lock, folder_key};
use std::collections::BTreeSet;

const MAX_LISTED_PARTS: usize = 4;

/// Records what the blocks and servers in the lock file do not say about channels and chaincodes.
pub(super) fn record_channels_and_chaincodes(network: &Network, lock: &mut Lock) {
    // A removed channel keeps its block in the lock file, so that it can be added again.
    lock.removed_channels = lock
        .channels
        .keys()
        .filter(|name| network.channel(name).is_none())
        .cloned()
        .collect();
    lock.channels_without_blocks = network
        .channels
        .iter()
        .filter(|channel| {
            !channel.belongs_to_other_party() && !lock.channels.contains_key(&channel.name)
        })
        .map(|channel| channel.name.clone())
        .collect();

    lock.chaincodes_without_servers.clear();
    for chaincode in &network.chaincodes {
        for install in &chaincode.installs {
            let org = network.org(install.org);
            let has_server = org
                .chaincode_servers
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
pub(super) fn removal_note(network: &Network, stores: &Stores) -> Option<Problem> {
    let old_lock = &stores.old_lock;
    let is_first_render = old_lock.deployed.is_empty();
    let old_parts = rendered_part_descriptions(old_lock);
    let mut new_parts = rendered_part_descriptions(&stores.new_lock);
    new_parts.extend(approved_chaincode_descriptions(network));
    let removed_parts: BTreeSet<_> = old_parts.difference(&new_parts).cloned().collect();
    if is_first_render || removed_parts.is_empty() {
        return None;
    }

    let message = format!(
        "`kubectl apply` does not stop what the manifests no longer have: {}",
        list_at_most(MAX_LISTED_PARTS, removed_parts.iter())
    );
    let help = removal_help(&removed_parts, network, old_lock);
    Some(Problem::new(Code::RemovalNeedsApply, message).help(help))
}

/// Whether the files have lost an orderer of the last render, or an org with all its nodes.
pub(super) fn removes_org_or_orderer(stores: &Stores) -> bool {
    let new_nodes = previous_nodes(&stores.new_lock);
    previous_nodes(&stores.old_lock).iter().any(|old| {
        !new_nodes.iter().any(|new| {
            new.deployed_org.org_dir == old.deployed_org.org_dir
                && (new.common_name == old.common_name || !old.is_orderer())
        })
    })
}

/// How to complete a removal, and what Fabric keeps despite it.
fn removal_help(
    removed_part_descriptions: &BTreeSet<String>,
    network: &Network,
    old_lock: &Lock,
) -> Advice {
    let version = &network.fabric_version;
    let removes_application_channel = rendered_channels(old_lock).any(|name| {
        *name != old_lock.system_channel
            && removed_part_descriptions.contains(&describe_channel(name))
    });
    if removes_application_channel && !version.features().can_unjoin {
        return advice!(
            "peers of Fabric {version} cannot leave a channel, so if the network is running, put \
             the channel back into network.yaml; other removals need {}",
            command::apply()
        );
    }

    let mut help = advice!(
        "if the network is running, complete the removal with {}",
        command::apply()
    );
    if removes_application_channel && network.system_channel().is_some() {
        help += "; orderers with a system channel keep all their channels";
    }
    let removes_serverless_chaincode = serverless_chaincode_descriptions(old_lock)
        .any(|part| removed_part_descriptions.contains(&part));
    if removes_serverless_chaincode {
        help += "; clients can still call a chaincode for which fabkube runs no server, because \
                 Fabric keeps its definition and its package";
    }
    help
}

/// The nodes, channels and chaincodes of a render, as a message names them.
fn rendered_part_descriptions(lock: &Lock) -> BTreeSet<String> {
    let nodes = lock
        .deployed
        .values()
        .flat_map(|org| org.nodes.keys())
        .map(|common_name| format!("the node `{common_name}`"));
    let channels = rendered_channels(lock).map(|name| describe_channel(name));
    let chaincode_servers = lock
        .chaincodes
        .values()
        .map(|server| describe_chaincode(&server.org_dir, &server.chaincode));
    nodes
        .chain(channels)
        .chain(chaincode_servers)
        .chain(serverless_chaincode_descriptions(lock))
        .collect()
}

/// The chaincodes that orgs approve in one of their channels. If an org no longer runs such a
/// chaincode, the Job switches its peers off.
fn approved_chaincode_descriptions(network: &Network) -> Vec<String> {
    let mut descriptions = Vec::new();
    if network.fabric_version.features().can_query_approved {
        for channel in &network.channels {
            for definition in network.chaincodes_in(channel) {
                descriptions.extend(channel.members.iter().map(|&id| {
                    let org_dir = folder_key(&network.org(id).dir());
                    describe_chaincode(&org_dir, &definition.chaincode.name)
                }));
            }
        }
    }
    descriptions
}

fn rendered_channels(lock: &Lock) -> impl Iterator<Item = &String> {
    lock.channels
        .keys()
        .filter(move |name| !lock.removed_channels.contains(*name))
        .chain(&lock.channels_without_blocks)
}

fn describe_channel(name: &str) -> String {
    format!("the channel `{name}`")
}

fn serverless_chaincode_descriptions(lock: &Lock) -> impl Iterator<Item = String> {
    lock.chaincodes_without_servers
        .iter()
        .flat_map(|(org_dir, names)| {
            names
                .iter()
                .map(move |name| describe_chaincode(org_dir, name))
        })
}

fn describe_chaincode(org_dir: &str, name: &str) -> String {
    let domain = org_dir.rsplit('/').next().unwrap_or_default();
    format!("the chaincode `{name}` of `{domain}`")
}
