//! Finds channels whose peers would fork, because their state databases accept different writes.
//! CouchDB refuses keys that start with `_`, and some JSON values, so only its peers mark such a
//! transaction as invalid (Fabric's `ValidateKeyValue`).

use crate::resolve::context::Context;
use crate::{Network, Node, Org, StateDatabase};
use fabkube_diagnostics::{Code, ValuesFile, advice};
use std::collections::BTreeSet;

/// Reports each channel that has peers with LevelDB and with CouchDB.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    let uses_leveldb =
        |(_, peer): &(&Org, &Node)| matches!(peer.state_database, Some(StateDatabase::LevelDb));
    let mut reported_peers = BTreeSet::new();
    for channel in &network.channels {
        let (leveldb_peers, couchdb_peers): (Vec<_>, Vec<_>) = channel
            .members
            .iter()
            .map(|id| network.org(*id))
            .flat_map(|org| org.nodes.iter().map(move |node| (org, node)))
            .filter(|(_, node)| node.state_database.is_some())
            .partition(uses_leveldb);
        let Some(((org, leveldb_peer), (_, couchdb_peer))) =
            leveldb_peers.first().zip(couchdb_peers.first())
        else {
            continue;
        };
        if !reported_peers.insert(leveldb_peer.id) {
            continue;
        }

        let settings = cx.inputs.values.node_settings(
            leveldb_peer.role.as_str(),
            &org.domain,
            &leveldb_peer.hostname,
        );
        let message = format!(
            "in the channel `{}`, `{}` has LevelDB and `{}` has CouchDB, so one write can fork their ledgers",
            channel.name, leveldb_peer.name, couchdb_peer.name
        );
        let help = advice!(
            "give all peers of the channel the same `stateDatabase`\n\
             for a migration, or a network that cannot change, write `allow: [{}]` in {}",
            Code::MixedStateDatabases.to_string(),
            ValuesFile
        );
        cx.report_at(
            Code::MixedStateDatabases,
            &settings.state_database.place,
            message,
            help,
        );
    }
}
