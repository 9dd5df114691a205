//! Checks that a channel can get from the consensus type of its genesis block to that of the files.
//! Fabric only migrates from Solo or Kafka to Raft, and from Raft to BFT (fabric
//! `orderer/common/msgprocessor/maintenancefilter.go`).

use super::history::StoredChannels;
use crate::config::block;
use crate::config::consensus::{OrdererType, orderer_type};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, help_with_new_network_hint};
use fabkube_network::{Channel, CreatedBy, Network};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use fabric_proto::configtx::ConfigGroup;
use std::path::{Path, PathBuf};

/// The number of migrations from one `OrdererType` to another; `None` if none lead there.
pub fn migration_count(from: OrdererType, to: OrdererType) -> Option<usize> {
    let stage = |orderer_type: OrdererType| match orderer_type {
        OrdererType::Bft => 2_usize,
        OrdererType::Raft => 1,
        _ => 0,
    };
    let steps = stage(to).checked_sub(stage(from))?;
    (steps > 0 || from == to).then_some(steps)
}

/// Reports the first channel whose stored block cannot lead to the consensus type of the files.
pub fn check_migration(
    network: &Network,
    stored: &StoredChannels,
    store: &Store,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<(), Stop> {
    // One edit usually affects all channels, so only the first problem is reported.
    let mut first_problem = None;
    // `genesis_per_channel` was read in the order of `channels_with_block`.
    for (channel, genesis) in network
        .channels_with_block()
        .zip(&stored.genesis_per_channel)
    {
        if let Some(genesis) = genesis
            && let Some(problem) =
                migration_problem(network, channel, &genesis.group, &genesis.path)
        {
            first_problem.get_or_insert(problem);
        }
    }

    // Kafka needs a system channel, so a change to Kafka takes the application channels out of
    // `channels_with_block`. Their old genesis blocks are checked here.
    for channel in &network.channels {
        let file = PathBuf::from(format!("{}.block", channel.name));
        let once_had_genesis_block = channel.created_by == CreatedBy::Transaction
            && lock.channels.contains_key(&channel.name);
        if once_had_genesis_block
            && let Some(bytes) = store.read(&file)?
            && let Ok(block) = block::read_genesis(&bytes)
            && let Some(problem) =
                migration_problem(network, channel, &block.root_group, &store.path(&file))
        {
            first_problem.get_or_insert(problem);
        }
    }

    if let Some(problem) = first_problem {
        problems.push(problem);
    }
    Ok(())
}

fn migration_problem(
    network: &Network,
    channel: &Channel,
    genesis_config: &ConfigGroup,
    block_path: &Path,
) -> Option<Problem> {
    let is_ordered_by_partner = channel.followed.is_some();
    if is_ordered_by_partner {
        return None;
    }

    let old_type = orderer_type(genesis_config)?;
    let new_type = OrdererType::from(network.ordering_config(channel).consensus()?);
    let can_migrate = migration_count(old_type, new_type).is_some();
    if can_migrate {
        return None;
    }

    let message = format!(
        "the genesis block of channel `{}` has the `OrdererType` `{old_type}`, which Fabric cannot \
         change to `{new_type}`",
        channel.name
    );
    let help = help_with_new_network_hint("undo this edit of configtx.yaml");
    Some(
        Problem::new(Code::UnusableBlock, message)
            .at_places([Place::file(block_path), channel.place.clone()])
            .help(help),
    )
}

#[cfg(test)]
mod tests {
    use super::OrdererType::{Bft, Kafka, Raft, Solo};
    use super::*;

    #[test]
    fn migrations_lead_only_towards_bft() {
        let types = [Solo, Kafka, Raft, Bft];
        let from = |old| types.map(|new| migration_count(old, new));
        assert_eq!(from(Solo), [Some(0), None, Some(1), Some(2)]);
        assert_eq!(from(Kafka), [None, Some(0), Some(1), Some(2)]);
        assert_eq!(from(Raft), [None, None, Some(0), Some(1)]);
        assert_eq!(from(Bft), [None, None, None, Some(0)]);
    }
}
