//! Finds channels whose peers would fork, because their state databases accept different writes.
//! CouchDB refuses keys that start with `_`, and some JSON values, so only its peers mark such a
//! transaction as invalid (Fabric's `ValidateKeyValue`).

use super::Past;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, help_with_new_network_hint};
use fabkube_network::{Channel, Network, Node, previous_nodes};
use fabkube_project::lock::{DatabaseEngine, Lock};
use std::collections::BTreeSet;

/// One of the project's peers, and other peers of its channel that have another database.
struct Mismatch<'a> {
    peer: &'a Node,
    engine: DatabaseEngine,
    /// The other peers and their database, for the message.
    others: String,
    remedy: Advice,
}

/// A problem for each channel that has, or has had, peers with LevelDB and with CouchDB. `lock` has
/// the databases of other companies.
pub(super) fn problems(past: &Past<'_>, network: &Network, lock: &Lock) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut reported_peers = BTreeSet::new();
    for channel in &network.channels {
        let Some(mismatch) = find_mismatch(past, network, channel, lock) else {
            continue;
        };
        let peer = mismatch.peer;
        if !reported_peers.insert(peer.id) {
            continue;
        }

        let message = format!(
            "in the channel `{}`, `{}` has {} and {}, so one write can fork their ledgers",
            channel.name, peer.name, mismatch.engine, mismatch.others
        );
        let help = advice!(
            "{}\nfor a migration, or a network that cannot change, write `allow: [{}]` in {}",
            mismatch.remedy,
            Code::MixedStateDatabases.to_string(),
            ValuesFile
        );
        let place = peer.state_database_place.as_ref().unwrap_or(&channel.place);
        problems.push(
            Problem::new(Code::MixedStateDatabases, message)
                .at(place)
                .help(help),
        );
    }
    problems
}

fn find_mismatch<'a>(
    past: &Past<'_>,
    network: &'a Network,
    channel: &Channel,
    lock: &Lock,
) -> Option<Mismatch<'a>> {
    let peers = network.peers_with_engines(channel);
    let &(peer, engine) = peers.iter().min_by_key(|(_, engine)| *engine)?;
    let mismatch = |others, remedy: &str| Mismatch {
        peer,
        engine,
        others,
        remedy: remedy.into(),
    };

    if let Some((other_peer, other)) = peers.iter().find(|(_, other)| *other != engine) {
        return Some(mismatch(
            format!("`{}` has {other}", other_peer.name),
            "give all peers of the channel the same `stateDatabase`",
        ));
    }

    for msp_id in channel.external_msp_ids() {
        let mut engines = lock.external_databases.get(&msp_id).into_iter().flatten();
        if let Some(other) = engines.find(|other| **other != engine) {
            return Some(mismatch(
                format!("peers of `{msp_id}` have {other}"),
                "agree on one `stateDatabase` with that company; if it changes its own, import its \
                 new export",
            ));
        }
    }

    // A peer that stays has changed its database together with the others, unless another of its
    // channels shows that it has had the new database all along.
    let former = past.lock.state_databases.get(&channel.name)?;
    let had_engine = |peer: &Node| {
        network.channels.iter().any(|other| {
            other.members.contains(&peer.id.org())
                && past.lock.state_databases.get(&other.name) == Some(&engine)
        })
    };
    let has_remaining_peer = || {
        let old_nodes = previous_nodes(past.lock);
        peers.iter().any(|(peer, _)| {
            !had_engine(peer) && old_nodes.iter().any(|old| old.is_same_workload(peer))
        })
    };
    if *former == engine || has_remaining_peer() {
        return None;
    }
    let mut replacement = mismatch(
        format!("the peers that it replaces have {former}"),
        "give the new peers the `stateDatabase` of the old ones; you can change it later, for all \
         peers together",
    );
    if past.may_never_have_run() {
        replacement.remedy = help_with_new_network_hint(replacement.remedy);
    }
    Some(replacement)
}
