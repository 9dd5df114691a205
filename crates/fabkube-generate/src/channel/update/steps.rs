//! Splits a change into steps that orderers accept. Raft only accepts one consenter at a time
//! ("update of more than one consenter at a time is not supported", fabric
//! `orderer/consensus/etcdraft/membership.go`). BFT accepts any number, but a channel stops
//! if too many of them do not run yet, so they are also added one by one.

use crate::channel::config::consensus::{consenters, of_channel, replace_consenters};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::smartbft::Consenter;

/// What happens to one consenter. Such changes run in this order, which keeps as many votes as possible.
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
    let consensus = |group| of_channel(group).map(|consensus| consensus.r#type);
    let mut steps = Vec::new();
    if consensus(current) == consensus(&target) {
        let mut with_leaving = target.clone();
        if let Some(orderer) = with_leaving.groups.get_mut("Orderer") {
            let known = current.at(&["Orderer"]).into_iter();
            for (name, org) in known.flat_map(|orderer| &orderer.groups) {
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

/// BFT identifies consenters by their IDs, Raft by their certificates.
fn is_same(one: &Consenter, other: &Consenter) -> bool {
    if one.msp_id.is_empty() {
        one.client_tls_cert == other.client_tls_cert
    } else {
        (one.id, &one.msp_id) == (other.id, &other.msp_id)
    }
}

/// Whether a Raft consenter has the address of another one, and so replaces it.
fn is_at(one: &Consenter, other: &Consenter) -> bool {
    one.msp_id.is_empty() && (&one.host, one.port) == (&other.host, other.port)
}

/// The lists of consenters between the old and the new one.
fn memberships(old: &[Consenter], new: &[Consenter]) -> Vec<Vec<Consenter>> {
    let has = |list: &[Consenter], consenter: &Consenter| {
        list.iter().any(|known| is_same(known, consenter))
    };
    let at = |list: &[Consenter], consenter: &Consenter| {
        list.iter().position(|known| is_at(known, consenter))
    };
    // Remaining consenters get all their changes in the first step.
    let newest = old.iter().map(|known| {
        let new = new.iter().find(|new| is_same(new, known));
        new.unwrap_or(known).clone()
    });
    let mut list: Vec<Consenter> = newest.collect();
    let mut lists = Vec::new();
    let is_rotated = |consenter: &Consenter| at(old, consenter).is_some_and(|i| !has(new, &old[i]));
    let coming = new.iter().filter(|consenter| !has(old, consenter));
    let coming = coming.map(|consenter| match is_rotated(consenter) {
        true => (ConsenterChange::Replace, consenter),
        false => (ConsenterChange::Add, consenter),
    });
    let leaving = old.iter().filter(|consenter| !has(new, consenter));
    let mut changes: Vec<_> = coming
        .chain(leaving.map(|consenter| (ConsenterChange::Remove, consenter)))
        .collect();
    changes.sort_by_key(|(change, _)| *change);

    for (change, consenter) in changes {
        let same = list.iter().position(|known| is_same(known, consenter));
        match (change, at(&list, consenter), same) {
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
