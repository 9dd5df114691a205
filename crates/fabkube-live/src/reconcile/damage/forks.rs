//! Compares the hashes of all nodes of a channel, and decides which nodes are wrong.

use super::{Damage, Fault};
use crate::reconcile::Observed;
use crate::reconcile::observed::Ledger;
use fabkube_generate::desired::Desired;
use fabkube_generate::desired::{Channel, Node};
use fabkube_model::network::Role;
use fabric_proto::BlockHashes;
use std::collections::{BTreeMap, BTreeSet};

/// A node with its ledger.
type Witness<'a> = (&'a Node, &'a Ledger);

/// The result of a comparison.
#[derive(Default)]
struct Forks {
    damage: Vec<Damage>,
    /// See [`has_other_values`].
    other_values: Option<u64>,
}

pub(super) fn find(desired: &Desired, observed: &Observed, channel: &Channel) -> Vec<Damage> {
    compare(desired, observed, channel).damage
}

/// The block from which the commit hashes of peers differ, although they have accepted the same
/// transactions in it. That needs no damage: if a transaction only changes a key's endorsement
/// policy, the hash covers the value as the database returns it, and CouchDB reformats JSON
/// (fabric `core/ledger/kvledger/txmgmt/validation/tx_ops.go`).
pub fn has_other_values(desired: &Desired, observed: &Observed, channel: &Channel) -> Option<u64> {
    compare(desired, observed, channel).other_values
}

fn compare(desired: &Desired, observed: &Observed, channel: &Channel) -> Forks {
    let name = &channel.name;
    let members = desired.members(channel);
    let mut left: Vec<Witness<'_>> = members
        .filter_map(|node| Some((node, observed.ledger(node, name)?)))
        .collect();
    let numbers: BTreeSet<_> = left
        .iter()
        .flat_map(|(_, ledger)| ledger.blocks.keys().copied())
        .collect();

    let mut forks = Forks::default();
    let mut blame = |left: &mut Vec<Witness<'_>>, wrong: &[&Node], fault: Fault| {
        left.retain(|(node, _)| wrong.iter().all(|other| other.key != node.key));
        forks.damage.extend(wrong.iter().map(|node| Damage::Node {
            node: node.key.clone(),
            fault: fault.clone(),
            details: Vec::new(),
        }));
    };
    for &block in &numbers {
        let has = |side: &[&Node], role| side.iter().any(|node| node.role == role);
        // Clients have been told what the peers have, so these count more than orderers alone.
        let (right, wrong) = sides(
            &left,
            block,
            |hashes| &hashes.header,
            |_, side| (has(side, Role::Peer), has(side, Role::Orderer), side.len()),
        );
        if has(&wrong, Role::Orderer) && !has(&right, Role::Orderer) {
            forks.damage.push(Damage::LostBlocks {
                channel: name.clone(),
                first: block,
                last: *numbers.last().unwrap_or(&block),
                are_replaced: true,
            });
            return forks;
        }
        let channel = name.clone();
        blame(&mut left, &wrong, Fault::OtherBlocks { channel, block });
    }

    left.retain(|(node, _)| node.role == Role::Peer);
    for &block in &numbers {
        let fault = Fault::OtherState {
            channel: name.clone(),
            block,
        };
        // A wrong state usually makes valid transactions look like conflicts, and is usually that
        // of a minority. But several peers can have had the same accident.
        let valid = |codes: &[u8]| codes.iter().filter(|code| **code == 0).count();
        let (right, wrong) = sides(
            &left,
            block,
            |hashes| &hashes.codes,
            |codes, side| (side.len(), valid(codes)),
        );
        let (lenient, _) = sides(
            &left,
            block,
            |hashes| &hashes.codes,
            |codes, side| (valid(codes), side.len()),
        );
        if lenient.first().map(|node| &node.key) == right.first().map(|node| &node.key) {
            blame(&mut left, &wrong, fault.clone());
        } else {
            let channel = name.clone();
            blame(
                &mut left,
                &[right, wrong].concat(),
                Fault::Disputed { channel, block },
            );
        }

        let commit_hashes = |block| {
            sides(
                &left,
                block,
                |hashes| &hashes.commit_hash,
                |_, side| side.len(),
            )
        };
        let (_, wrong) = commit_hashes(block);
        if wrong.is_empty() || forks.other_values.is_some() {
            continue;
        }
        let has_previous = |(_, ledger): &Witness<'_>| {
            !ledger.blocks.contains_key(&block)
                || ledger.blocks.contains_key(&block.wrapping_sub(1))
        };
        match left.iter().all(has_previous) {
            true => forks.other_values = Some(block),
            false => blame(&mut left, &wrong, fault),
        }
    }
    forks
}

/// Groups nodes by a part of one block, and returns the group with the highest rank, and all other
/// nodes. A node without that part is in neither.
fn sides<'a, R: Ord>(
    witnesses: &[Witness<'a>],
    block: u64,
    part: impl Fn(&BlockHashes) -> &Vec<u8>,
    rank: impl Fn(&[u8], &[&Node]) -> R,
) -> (Vec<&'a Node>, Vec<&'a Node>) {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (node, ledger) in witnesses {
        if let Some(part) = ledger
            .blocks
            .get(&block)
            .map(&part)
            .filter(|part| !part.is_empty())
        {
            groups.entry(part).or_default().push(*node);
        }
    }
    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.sort_by_key(|(part, side)| rank(part, side));
    let right = groups.pop().map(|(_, side)| side).unwrap_or_default();
    (
        right,
        groups.into_iter().flat_map(|(_, side)| side).collect(),
    )
}
