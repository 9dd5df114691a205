//! Splits a change into steps that orderers accept. Raft only accepts one consenter at a time
//! ("update of more than one consenter at a time is not supported", fabric
//! `orderer/consensus/etcdraft/membership.go`). BFT accepts any number, but a channel stops
//! if too many of them do not run yet, so they are also added one by one.

use crate::channel::config::consensus::{consenters, orderer_type, replace_consenters};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::smartbft::Consenter;

/// What happens to one consenter. Changes run in this order, which keeps the most votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConsenterChange {
    Add,
    /// It gets a new certificate or a new address.
    Replace,
    Remove,
}

/// The configurations from `current` to `target`, which is the last. The first step contains all
/// changes that do not concern consenters. Only the removal of ordering orgs comes later, because
/// their consenters must leave first.
///
/// Consenters are added before others are removed, so that there is always a majority. A consenter
/// with a new certificate at its old address takes one step, as Fabric rotates certificates.
pub(super) fn steps(current: &ConfigGroup, target: ConfigGroup) -> Vec<ConfigGroup> {
    let mut steps = Vec::new();
    if orderer_type(current) == orderer_type(&target) {
        let mut with_leaving = target.clone();
        if let Some(orderer) = with_leaving.groups.get_mut("Orderer") {
            for (name, org) in current.groups_at(&["Orderer"]) {
                orderer
                    .groups
                    .entry(name.clone())
                    .or_insert_with(|| org.clone());
            }
        }
        for list in memberships(&consenters(current), &consenters(&target)) {
            let mut step = with_leaving.clone();
            replace_consenters(&mut step, list);
            steps.push(step);
        }
    }
    steps.push(target);
    steps
}

/// Finds a consenter in a list. BFT identifies consenters by their IDs, Raft by their certificates.
fn position(list: &[Consenter], wanted: &Consenter) -> Option<usize> {
    list.iter().position(|known| {
        if known.msp_id.is_empty() {
            known.client_tls_cert == wanted.client_tls_cert
        } else {
            known.id == wanted.id && known.msp_id == wanted.msp_id
        }
    })
}

/// Finds the Raft consenter that a new one would replace, because it has the same address.
fn position_by_address(list: &[Consenter], new: &Consenter) -> Option<usize> {
    list.iter()
        .position(|known| known.msp_id.is_empty() && known.address() == new.address())
}

/// The lists of consenters between the old and the new one.
fn memberships(old: &[Consenter], new: &[Consenter]) -> Vec<Vec<Consenter>> {
    let mut changes = Vec::new();
    for consenter in new.iter().filter(|new| position(old, new).is_none()) {
        let change = match position_by_address(old, consenter) {
            Some(i) if position(new, &old[i]).is_none() => ConsenterChange::Replace,
            _ => ConsenterChange::Add,
        };
        changes.push((change, consenter));
    }
    let mut list = Vec::new();
    for consenter in old {
        if let Some(i) = position(new, consenter) {
            // Remaining consenters get all their changes in the first step.
            list.push(new[i].clone());
        } else {
            list.push(consenter.clone());
            changes.push((ConsenterChange::Remove, consenter));
        }
    }
    changes.sort_by_key(|(change, _)| *change);

    let mut lists = Vec::new();
    for (change, consenter) in changes {
        let same = position(&list, consenter);
        match (change, position_by_address(&list, consenter), same) {
            (ConsenterChange::Add, ..) => list.push(consenter.clone()),
            (ConsenterChange::Replace, Some(i), _) => list[i] = consenter.clone(),
            (ConsenterChange::Remove, _, Some(i)) => _ = list.remove(i),
            // Another one has replaced it.
            _ => continue,
        }
        lists.push(list.clone());
    }
    // The target already has the last list.
    lists.pop();
    lists
}
