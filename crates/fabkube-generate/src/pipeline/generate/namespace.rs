//! Refuses genesis blocks that lead to the orderers of another namespace.

use crate::channel::{read_genesis_block, shared_with};
use fabkube_model::diag::{Code, Place, Problem, Stop, start_again_or};
use fabkube_model::lock::Lock;
use fabkube_model::network::{Channel, HostPort, Network, Node, Role, addresses};
use fabkube_model::project::Project;
use fabkube_model::store::Store;
use fabkube_model::{advice, command};
use std::path::PathBuf;

/// An orderer that a block expects in another namespace.
struct Moved<'a> {
    node: &'a Node,
    /// The namespace that the block has for the orderer.
    from: String,
}

/// Fails if a stored genesis block has the network's orderers in another namespace, because nodes
/// would dial those of another network. Peers may move, because an update corrects the anchor
/// peers.
pub(crate) fn check_blocks(
    project: &Project,
    network: &Network,
    blocks: &Store,
    lock: &Lock,
) -> Result<(), Stop> {
    let mut first = None;
    let mut places = Vec::new();
    let mut is_from_others = false;
    for channel in network.channels_with_block() {
        // The orderers of a followed channel are not ours, even if they have the same names.
        if channel.followed.is_some() {
            continue;
        }
        let file = PathBuf::from(channel.file());
        // A later step reports blocks that cannot be read.
        if let Ok(Some(bytes)) = blocks.read(&file)
            && let Ok(block) = read_genesis_block(&bytes)
            && let Some(moved) = moved(network, channel, &block.addresses)
        {
            is_from_others |= first.is_none()
                && (shared_with(channel).is_some() || lock.imported(&channel.name).is_some());
            first.get_or_insert(moved);
            places.push(Place::file(&blocks.path(&file)));
        }
    }
    let Some(Moved { node, from }) = first else {
        return Ok(());
    };
    let to = &node.namespace;
    let message = format!(
        "the genesis blocks were generated for orderers in the namespace `{from}`, not in `{to}`"
    );
    // Another company may have chosen this namespace, so no help may use or delete it.
    let help = if is_from_others {
        start_again_or(
            "if you have moved your orderers, use the same `-f`, `--set` and `-n` as before; \
             otherwise, ask the company that created the channel for a block with their addresses",
        )
    } else {
        start_again_or(advice!(
            "leave its orderers in `{from}`: use the same `-f`, `--set` and `-n` as before, or set \
         `namespaces` in {}\n\
         to run a second network, add an environment (`fabkube explain environments`)\n\
         to delete the old network and all its ledgers, run {}, and then start again",
            project.env_path("values.yaml").display(),
            command::on_cluster(format!("destroy --delete-volumes -n {from}")).without("-n")
        ))
    };
    Err(Problem::new(Code::BlockForOtherNamespace, message)
        .at_all(places)
        .help(help)
        .into())
}

/// An orderer that a block's addresses put in another namespace. `None` if there is none, or if the
/// block has any orderer in its present namespace.
fn moved<'a>(network: &'a Network, channel: &Channel, in_block: &[HostPort]) -> Option<Moved<'a>> {
    let mut moved = None;
    // An orderer that serves only our own channels can have the name of another company's.
    let serves = |node: &Node| {
        let mut orgs = channel.config.orderer_orgs().iter();
        shared_with(channel).is_none() || orgs.any(|member| member.org() == Some(node.id.org()))
    };
    for node in network
        .nodes()
        .filter(|node| node.role == Role::Orderer && serves(node))
    {
        for HostPort { host, .. } in in_block {
            if host.split('.').next() != Some(&node.name) || !addresses::is_service(host) {
                continue;
            }
            let Some(namespace) = addresses::namespace_of(host) else {
                continue;
            };
            if namespace == node.namespace {
                return None;
            }
            // The orderer of another company can have the same name.
            if !channel
                .config
                .addresses()
                .any(|known| known.deployed().host == *host)
            {
                moved = Some(Moved {
                    node,
                    from: namespace.to_owned(),
                });
            }
        }
    }
    moved
}
