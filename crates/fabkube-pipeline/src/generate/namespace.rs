//! Refuses genesis blocks that lead to the orderers of another namespace.

use fabkube_channel::{first_external_participant, read_genesis_block};
use fabkube_diagnostics::{
    Code, Place, Problem, Stop, advice, command, help_with_new_network_hint,
};
use fabkube_network::{Channel, HostPort, Network, Node, Role, addresses};
use fabkube_project::Project;
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use std::path::PathBuf;

/// An orderer that a block expects in another namespace.
struct MovedOrderer<'a> {
    node: &'a Node,
    /// The namespace that the block has for the orderer.
    old_namespace: String,
}

/// Fails if a stored genesis block has the network's orderers in another namespace, because nodes
/// would dial those of another network. Peers may move, because an update corrects the anchor
/// peers.
pub(crate) fn check_orderers_have_not_moved(
    project: &Project,
    network: &Network,
    block_store: &Store,
    lock: &Lock,
) -> Result<(), Stop> {
    let mut first_moved = None;
    let mut places = Vec::new();
    for channel in network.channels_with_block() {
        // The orderers of another company's channel are not ours, even if they have the same names.
        if channel.belongs_to_other_party() {
            continue;
        }
        let file = PathBuf::from(channel.artifact_file());
        // A later step reports blocks that cannot be read.
        if let Ok(Some(bytes)) = block_store.read(&file)
            && let Ok(block) = read_genesis_block(&bytes)
            && let Some(moved_orderer) = find_moved_orderer(network, channel, &block.addresses)
        {
            first_moved.get_or_insert((channel, moved_orderer));
            places.push(Place::file(&block_store.path(&file)));
        }
    }
    // Until the blocks are pinned, a network may run with any of the drafts.
    if first_moved.is_none() && !lock.is_pinned() {
        for block in fabkube_channel::kept_blocks(network, block_store, lock)? {
            if let Some(channel) = network.channel(&block.content.channel)
                && let Some(moved) = find_moved_orderer(network, channel, &block.content.addresses)
            {
                first_moved.get_or_insert((channel, moved));
                places.push(Place::file(&block.path));
            }
        }
    }
    let Some((channel, moved_orderer)) = first_moved else {
        return Ok(());
    };

    let old_namespace = &moved_orderer.old_namespace;
    let new_namespace = &moved_orderer.node.namespace;
    let message = format!(
        "the genesis blocks were generated for orderers in the namespace `{old_namespace}`, not in \
         `{new_namespace}`"
    );
    let is_shared_or_imported = first_external_participant(channel).is_some()
        || lock.current_imported_channel(&channel.name).is_some();
    // Another company may have chosen the old namespace, so do not advise using or deleting it.
    let help = if is_shared_or_imported {
        help_with_new_network_hint(
            "if you have moved your orderers, use the same `-f`, `--set` and `-n` as before; \
             otherwise, ask the company that created the channel for a block with their addresses",
        )
    } else {
        help_with_new_network_hint(advice!(
            "leave its orderers in `{old_namespace}`: use the same `-f`, `--set` and `-n` as \
             before, or set `namespaces` in {}\n\
             to run a second network, add an environment (`fabkube explain environments`)\n\
             to delete the old network and all its ledgers, run {}, and then start again",
            project.environment_path("values.yaml").display(),
            command::on_cluster(format!("destroy --delete-volumes -n {old_namespace}"))
                .without_user_option("-n")
        ))
    };
    Err(Problem::new(Code::BlockForOtherNamespace, message)
        .at_places(places)
        .help(help)
        .into())
}

/// An orderer that a block's addresses put in another namespace. `None` if there is none, or if the
/// block has any orderer in its present namespace.
fn find_moved_orderer<'a>(
    network: &'a Network,
    channel: &Channel,
    block_addresses: &[HostPort],
) -> Option<MovedOrderer<'a>> {
    // In a shared channel, consider only its orderer orgs: an unrelated orderer of ours can have
    // the same name as another company's.
    let is_shared = first_external_participant(channel).is_some();
    let is_in_orderer_org = |node: &Node| {
        channel
            .config
            .orderer_orgs()
            .iter()
            .any(|member| member.local_org_id() == Some(node.id.org()))
    };
    let may_serve_channel = |node: &Node| !is_shared || is_in_orderer_org(node);
    let orderers = network
        .nodes()
        .filter(|node| node.role == Role::Orderer && may_serve_channel(node));

    let mut moved_orderer = None;
    for node in orderers {
        for HostPort { host, .. } in block_addresses {
            let Some(namespace) = namespace_if_service_of(node, host) else {
                continue;
            };
            // One orderer at its current address shows that the block is for this network.
            if namespace == node.namespace {
                return None;
            }

            // A host that the profile still lists is another company's orderer with the same name.
            let is_in_profile = channel
                .config
                .addresses()
                .any(|address| address.deployed_host_port().host == *host);
            if !is_in_profile {
                moved_orderer = Some(MovedOrderer {
                    node,
                    old_namespace: namespace.to_owned(),
                });
            }
        }
    }
    moved_orderer
}

/// The namespace in `host`, if that is the full name of a Service that is named like `node`.
fn namespace_if_service_of<'h>(node: &Node, host: &'h str) -> Option<&'h str> {
    let service_name = host.split('.').next()?;
    if service_name == node.name && addresses::is_service_fqdn(host) {
        addresses::namespace_of(host)
    } else {
        None
    }
}
