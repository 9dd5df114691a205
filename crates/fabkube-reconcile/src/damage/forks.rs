//! Compares the hashes of all nodes of a channel, and decides which nodes are wrong.

use super::{Damage, NodeFault};
use crate::Observed;
use crate::observed::ObservedLedger;
use fabkube_desired::{Desired, DesiredChannel, DesiredNode};
use fabkube_network::Role;
use fabric_proto::block::BlockHashes;
use std::collections::{BTreeMap, BTreeSet};

/// A node with its ledger.
type NodeLedger<'a> = (&'a DesiredNode, &'a ObservedLedger);

/// A comparison of the ledgers of one channel.
struct ForkSearch<'a> {
    channel: &'a str,
    /// The nodes that have not been found wrong so far.
    trusted_ledgers: Vec<NodeLedger<'a>>,
    damage: Vec<Damage>,
    /// The block from which commit hashes differ without a sign of damage, if there is one.
    commit_hash_fork_block: Option<u64>,
}

/// The forks among the ledgers of a channel. Empty if all observed ledgers agree.
pub(super) fn find(
    desired: &Desired,
    observed: &Observed,
    channel: &DesiredChannel,
) -> Vec<Damage> {
    compare_ledgers(desired, observed, channel).damage
}

/// The number of the block from which the commit hashes of peers differ, although they have
/// accepted the same transactions in it. `None` if there is no such block. The cause need not be
/// damage: if a transaction only changes a key's endorsement policy, the hash covers the value as
/// the database returns it, and CouchDB reformats JSON (fabric
/// `core/ledger/kvledger/txmgmt/validation/tx_ops.go`).
pub fn first_block_with_differing_hash(
    desired: &Desired,
    observed: &Observed,
    channel: &DesiredChannel,
) -> Option<u64> {
    compare_ledgers(desired, observed, channel).commit_hash_fork_block
}

fn compare_ledgers<'a>(
    desired: &'a Desired,
    observed: &'a Observed,
    channel: &'a DesiredChannel,
) -> ForkSearch<'a> {
    let trusted_ledgers: Vec<_> = desired
        .nodes_of(channel)
        .filter_map(|node| Some((node, observed.ledger(node, &channel.name)?)))
        .collect();
    let block_numbers: BTreeSet<_> = trusted_ledgers
        .iter()
        .flat_map(|(_, ledger)| ledger.block_hashes.keys().copied())
        .collect();
    let last_block = block_numbers.last().copied().unwrap_or_default();
    let mut search = ForkSearch {
        channel: &channel.name,
        trusted_ledgers,
        damage: Vec::new(),
        commit_hash_fork_block: None,
    };

    // Clients have already seen the peers' blocks, so a group with peers outranks one without.
    let rank_group = |_hash: &[u8], group: &[&DesiredNode]| {
        (
            has_role(group, Role::Peer),
            has_role(group, Role::Orderer),
            group.len(),
        )
    };
    for &block in &block_numbers {
        let (correct_nodes, forked_nodes) =
            search.best_group_and_rest(block, |hashes| &hashes.header, rank_group);
        let have_all_orderers_forked =
            has_role(&forked_nodes, Role::Orderer) && !has_role(&correct_nodes, Role::Orderer);
        if have_all_orderers_forked {
            search.damage.push(Damage::LostBlocks {
                channel: channel.name.clone(),
                first: block,
                last: last_block,
                are_replaced: true,
            });
            return search;
        }
        let fault = NodeFault::ForkedBlocks {
            channel: channel.name.clone(),
            block,
        };
        search.blame(&forked_nodes, &fault);
    }

    // Only peers validate transactions, and have a state.
    search
        .trusted_ledgers
        .retain(|(node, _)| node.role == Role::Peer);
    for &block in &block_numbers {
        search.compare_validation_codes(block);
        search.compare_commit_hashes(block);
    }
    search
}

fn has_role(group: &[&DesiredNode], role: Role) -> bool {
    group.iter().any(|node| node.role == role)
}

#[expect(clippy::naive_bytecount, reason = "a block has few transactions")]
fn count_valid(codes: &[u8]) -> usize {
    codes.iter().filter(|code| **code == 0).count()
}

impl<'a> ForkSearch<'a> {
    /// Blames the peers that disagree on the valid transactions in a block. A wrong state usually
    /// makes valid transactions look like conflicts, and is usually that of a minority. But several
    /// peers can have had the same accident, so both signs must agree.
    fn compare_validation_codes(&mut self, block: u64) {
        let (majority, minority) = self.best_group_and_rest(
            block,
            |hashes| &hashes.validation_codes,
            |codes, group| (group.len(), count_valid(codes)),
        );
        let (group_with_most_valid, _) = self.best_group_and_rest(
            block,
            |hashes| &hashes.validation_codes,
            |codes, group| (count_valid(codes), group.len()),
        );

        let channel = self.channel.to_owned();
        // Two groups are either identical or disjoint, so comparing their first nodes is enough.
        let majority_has_most_valid = group_with_most_valid.first().map(|node| &node.key)
            == majority.first().map(|node| &node.key);
        if majority_has_most_valid {
            self.blame(&minority, &NodeFault::ForkedState { channel, block });
        } else {
            let disputing_nodes = [majority, minority].concat();
            self.blame(
                &disputing_nodes,
                &NodeFault::DisputedValidity { channel, block },
            );
        }
    }

    fn compare_commit_hashes(&mut self, block: u64) {
        let rank_by_size = |_hash: &[u8], group: &[&DesiredNode]| group.len();
        let (_majority, minority) =
            self.best_group_and_rest(block, |hashes| &hashes.commit_hash, rank_by_size);
        if minority.is_empty() || self.commit_hash_fork_block.is_some() {
            return;
        }

        // The previous block's hashes were only fetched if the difference begins at this block.
        let is_first_difference = block > 0
            && self
                .trusted_ledgers
                .iter()
                .filter(|(_, ledger)| ledger.block_hashes.contains_key(&block))
                .all(|(_, ledger)| ledger.block_hashes.contains_key(&(block - 1)));
        if is_first_difference {
            // The peers have accepted the same transactions in this block, so none is blamed: the
            // hashes can differ just because CouchDB reformats JSON.
            self.commit_hash_fork_block = Some(block);
        } else {
            let channel = self.channel.to_owned();
            self.blame(&minority, &NodeFault::ForkedState { channel, block });
        }
    }

    fn blame(&mut self, faulty_nodes: &[&DesiredNode], fault: &NodeFault) {
        for node in faulty_nodes {
            self.trusted_ledgers
                .retain(|(trusted_node, _)| trusted_node.key != node.key);
            self.damage.push(Damage::Node {
                node: node.key.clone(),
                fault: fault.clone(),
                details: Vec::new(),
            });
        }
    }

    /// Groups nodes by a part of one block, and returns the group with the highest rank, and all
    /// other nodes. A node without that part is in neither.
    fn best_group_and_rest<R: Ord>(
        &self,
        block_number: u64,
        compared_field: impl Fn(&BlockHashes) -> &Vec<u8>,
        rank: impl Fn(&[u8], &[&DesiredNode]) -> R,
    ) -> (Vec<&'a DesiredNode>, Vec<&'a DesiredNode>) {
        let mut nodes_by_value = BTreeMap::<_, Vec<_>>::new();
        for (node, ledger) in &self.trusted_ledgers {
            if let Some(value) = ledger.block_hashes.get(&block_number).map(&compared_field)
                && !value.is_empty()
            {
                nodes_by_value.entry(value).or_default().push(*node);
            }
        }

        let mut worst_to_best: Vec<_> = nodes_by_value.into_iter().collect();
        worst_to_best.sort_by_key(|(value, group)| rank(value, group));
        let best_group = worst_to_best
            .pop()
            .map(|(_, group)| group)
            .unwrap_or_default();
        let other_nodes = worst_to_best
            .into_iter()
            .flat_map(|(_, group)| group)
            .collect();
        (best_group, other_nodes)
    }
}
