//! Compares the hashes of all nodes of a channel, and decides which nodes are wrong.

use super::{Damage, NodeFault};
use crate::reconcile::Observed;
use crate::reconcile::observed::ObservedLedger;
use fabkube_generate::desired::{Desired, DesiredChannel, DesiredNode};
use fabkube_model::network::Role;
use fabric_proto::block::BlockHashes;
use std::collections::{BTreeMap, BTreeSet};

/// A node with its ledger.
type Witness<'a> = (&'a DesiredNode, &'a ObservedLedger);

/// A comparison of the ledgers of one channel.
struct Forks<'a> {
    channel: &'a str,
    /// The nodes that have not been found wrong so far.
    trusted: Vec<Witness<'a>>,
    damage: Vec<Damage>,
    /// The block from which commit hashes differ without a sign of damage, if there is one.
    other_values: Option<u64>,
}

/// The forks among the ledgers of a channel. Empty if all observed ledgers agree.
pub(super) fn find(
    desired: &Desired,
    observed: &Observed,
    channel: &DesiredChannel,
) -> Vec<Damage> {
    compare(desired, observed, channel).damage
}

/// The number of the block from which the commit hashes of peers differ, although they have
/// accepted the same transactions in it. `None` if there is no such block. The cause need not be
/// damage: if a transaction only changes a key's endorsement policy, the hash covers the value as
/// the database returns it, and CouchDB reformats JSON (fabric
/// `core/ledger/kvledger/txmgmt/validation/tx_ops.go`).
pub(crate) fn first_differing_commit_hash(
    desired: &Desired,
    observed: &Observed,
    channel: &DesiredChannel,
) -> Option<u64> {
    compare(desired, observed, channel).other_values
}

fn compare<'a>(
    desired: &'a Desired,
    observed: &'a Observed,
    channel: &'a DesiredChannel,
) -> Forks<'a> {
    let trusted: Vec<_> = desired
        .members(channel)
        .filter_map(|node| Some((node, observed.ledger(node, &channel.name)?)))
        .collect();
    let numbers: BTreeSet<_> = trusted
        .iter()
        .flat_map(|(_, ledger)| ledger.blocks.keys().copied())
        .collect();
    let mut forks = Forks {
        channel: &channel.name,
        trusted,
        damage: Vec::new(),
        other_values: None,
    };

    for &block in &numbers {
        let channel = channel.name.clone();
        // Clients have been told what the peers have, so peers count more than orderers.
        let (right, wrong) = forks.sides(
            block,
            |hashes| &hashes.header,
            |_, side| (has(side, Role::Peer), has(side, Role::Orderer), side.len()),
        );
        if has(&wrong, Role::Orderer) && !has(&right, Role::Orderer) {
            forks.damage.push(Damage::LostBlocks {
                channel,
                first: block,
                last: *numbers.last().unwrap_or(&block),
                are_replaced: true,
            });
            return forks;
        }
        forks.blame(&wrong, &NodeFault::OtherBlocks { channel, block });
    }

    forks.trusted.retain(|(node, _)| node.role == Role::Peer);
    for &block in &numbers {
        forks.compare_validation_codes(block);
        forks.compare_commit_hashes(block);
    }
    forks
}

fn has(side: &[&DesiredNode], role: Role) -> bool {
    side.iter().any(|node| node.role == role)
}

#[expect(clippy::naive_bytecount, reason = "a block has few transactions")]
fn count_valid(codes: &[u8]) -> usize {
    codes.iter().filter(|code| **code == 0).count()
}

impl<'a> Forks<'a> {
    /// Blames the peers that disagree on the valid transactions in a block. A wrong state usually
    /// makes valid transactions look like conflicts, and is usually that of a minority. But several
    /// peers can have had the same accident, so both signs must agree.
    fn compare_validation_codes(&mut self, block: u64) {
        let (majority, others) = self.sides(
            block,
            |hashes| &hashes.codes,
            |codes, side| (side.len(), count_valid(codes)),
        );
        let (lenient, _) = self.sides(
            block,
            |hashes| &hashes.codes,
            |codes, side| (count_valid(codes), side.len()),
        );
        let channel = self.channel.to_owned();
        if lenient.first().map(|node| &node.key) == majority.first().map(|node| &node.key) {
            self.blame(&others, &NodeFault::OtherState { channel, block });
        } else {
            let all = [majority, others].concat();
            self.blame(&all, &NodeFault::Disputed { channel, block });
        }
    }

    fn compare_commit_hashes(&mut self, block: u64) {
        let (_, wrong) = self.sides(block, |hashes| &hashes.commit_hash, |_, side| side.len());
        if wrong.is_empty() || self.other_values.is_some() {
            return;
        }
        let begins_here = self.trusted.iter().all(|(_, ledger)| {
            !ledger.blocks.contains_key(&block)
                || ledger.blocks.contains_key(&block.wrapping_sub(1))
        });
        if begins_here {
            self.other_values = Some(block);
        } else {
            let channel = self.channel.to_owned();
            self.blame(&wrong, &NodeFault::OtherState { channel, block });
        }
    }

    fn blame(&mut self, wrong: &[&DesiredNode], fault: &NodeFault) {
        for node in wrong {
            self.trusted.retain(|(other, _)| other.key != node.key);
            self.damage.push(Damage::Node {
                node: node.key.clone(),
                fault: fault.clone(),
                details: Vec::new(),
            });
        }
    }

    /// Groups nodes by a part of one block, and returns the group with the highest rank, and all
    /// other nodes. A node without that part is in neither.
    fn sides<R: Ord>(
        &self,
        block: u64,
        part: impl Fn(&BlockHashes) -> &Vec<u8>,
        rank: impl Fn(&[u8], &[&DesiredNode]) -> R,
    ) -> (Vec<&'a DesiredNode>, Vec<&'a DesiredNode>) {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for (node, ledger) in &self.trusted {
            if let Some(part) = ledger.blocks.get(&block).map(&part)
                && !part.is_empty()
            {
                groups.entry(part).or_default().push(*node);
            }
        }
        let mut groups: Vec<_> = groups.into_iter().collect();
        groups.sort_by_key(|(part, side)| rank(part, side));
        let right = groups.pop().map(|(_, side)| side).unwrap_or_default();
        let wrong = groups.into_iter().flat_map(|(_, side)| side).collect();
        (right, wrong)
    }
}
