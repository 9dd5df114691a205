//! Finds ledgers that have forked, or have lost data. Waiting does not help with these, and `apply`
//! cannot correct them. The status, plans and `repair` all go by this one diagnosis.

mod cure;
mod forks;
mod purges;
mod store;

pub use cure::{Cure, QuorumRecovery, StoreDeletion, next_cures};
pub use forks::first_block_with_differing_hash;
pub use purges::purge_problem;
pub use store::{reason_not_to_keep_store, store_fault};

use crate::observed::{ObservedLedger, PodState, QueryResult};
use crate::quorum::Quorum;
use crate::{Observed, RunScope};
use fabkube_desired::{Desired, DesiredChannel, DesiredNode, NamespacedName};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Role;
use fabric_client::symptom::Symptom;
use std::collections::BTreeMap;

/// Damage to one node or one channel.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Damage {
    Node {
        node: NamespacedName,
        fault: NodeFault,
        /// The log lines or the error message in which the node reports the fault. Can be empty.
        details: Vec<String>,
    },
    /// Peers have the blocks `first` to `last`, which no orderer has. If the orderers have replaced
    /// them, the loss may have begun earlier.
    LostBlocks {
        channel: String,
        first: u64,
        last: u64,
        /// Whether the orderers have already created other blocks with these numbers.
        are_replaced: bool,
    },
    /// Too many consenters have lost their ledger.
    LostQuorum {
        channel: String,
        /// The consenters that have no ledger of the channel.
        empty_consenters: Vec<NamespacedName>,
        /// The orderer whose ledger can be copied to the others. `None` if there is no such
        /// orderer.
        survivor: Option<NamespacedName>,
    },
}

/// What is wrong with a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeFault {
    /// A database or a block file is damaged.
    DamagedDatabase,
    /// An orderer's consensus log is damaged or outdated.
    DamagedConsensusLog,
    /// A peer has failed to load its ledger of this channel, and runs without it.
    UnloadableLedger { channel: String },
    /// A peer runs without this channel, because a purge of private data has stopped the rebuild of
    /// its databases. Its volume still has the private data.
    RebuildStoppedByPurge { channel: String },
    /// A peer has lost its ledger, but its CouchDB may still have the state.
    StaleState { channel: String },
    /// A peer has the right blocks, but its state differs from that of other peers since `block`.
    ForkedState { channel: String, block: u64 },
    /// The node has forked: its block with the number `block` differs from that of other nodes.
    ForkedBlocks { channel: String, block: u64 },
    /// Peers differ as in [`Self::ForkedState`], but nothing shows which of them are right.
    DisputedValidity { channel: String, block: u64 },
    /// The node crashes because the orderers' next block does not follow its last one.
    RejectsBlocks,
}

/// All damage that an observation proves. Each cause is reported once.
pub fn diagnose(scope: RunScope<'_>, observed: &Observed) -> Vec<Damage> {
    let desired = scope.desired;
    let mut damages: Vec<_> = desired
        .nodes
        .iter()
        .filter_map(|node| diagnose_node(desired, observed, node))
        .collect();
    for channel in &desired.channels {
        let forks = forks::find(desired, observed, channel);
        // `diagnose_ordering` compares ledger heights, which is meaningless if the blocks differ.
        let have_same_blocks = forks.iter().all(Damage::is_state_fork);
        if have_same_blocks && let Some(damage) = diagnose_ordering(scope, observed, channel) {
            damages.push(damage);
        }
        damages.extend(forks);
    }
    damages
}

fn diagnose_node(desired: &Desired, observed: &Observed, node: &DesiredNode) -> Option<Damage> {
    let node_damage = |fault, details: &[String]| Damage::Node {
        node: node.key.clone(),
        fault,
        details: details.to_vec(),
    };
    // Misplaced ledgers are not damaged, and a repair would discard them.
    if let Some(pod) = observed.pod(node)
        && let PodState::Crashing { container, .. } = &pod.state
        && container == node.role.as_str()
        && !pod.has_misplaced_ledgers()
    {
        // The details end with the node's panic message, or else with its last log line.
        let last_line = pod.details.last()?;
        let fault = match Symptom::from_text(last_line)? {
            Symptom::Database => NodeFault::DamagedDatabase,
            Symptom::ConsensusLog => NodeFault::DamagedConsensusLog,
            Symptom::ChainMismatch => NodeFault::RejectsBlocks,
        };
        return Some(node_damage(fault, &pod.details));
    }

    // Until the peer has restarted, its other errors and its missing ledgers prove nothing.
    if observed.unloaded_ledger(node).is_some() {
        return None;
    }

    let observed_node = observed.nodes.get(&node.key)?;
    if let Some((channel, log_line)) = observed_node.unloaded_channels.first_key_value() {
        let channel = channel.clone();
        let fault = if purges::is_failed_rebuild(log_line) {
            NodeFault::RebuildStoppedByPurge { channel }
        } else {
            NodeFault::UnloadableLedger { channel }
        };
        return Some(node_damage(fault, std::slice::from_ref(log_line)));
    }

    let ledgers = observed_node.ledgers.as_ref().ok()?;
    if let Some(error) = find_database_error(ledgers) {
        return Some(node_damage(
            NodeFault::DamagedDatabase,
            &[error.to_string()],
        ));
    }

    diagnose_stale_state(desired, observed, node, ledgers)
}

fn find_database_error(
    ledgers: &BTreeMap<String, QueryResult<ObservedLedger>>,
) -> Option<&fabric_client::Error> {
    let ledger_errors = ledgers.values().filter_map(|ledger| ledger.as_ref().err());
    let chaincode_errors = ledgers
        .values()
        .filter_map(|ledger| ledger.as_ref().ok())
        .flat_map(|ledger| ledger.chaincodes.values())
        .filter_map(|answer| answer.as_ref().err());
    ledger_errors
        .chain(chaincode_errors)
        .find(|error| error.damage_symptom().is_some())
}

/// The damage of a peer that has lost one of its `ledgers`, while its CouchDB may have the state.
fn diagnose_stale_state(
    desired: &Desired,
    observed: &Observed,
    node: &DesiredNode,
    ledgers: &BTreeMap<String, QueryResult<ObservedLedger>>,
) -> Option<Damage> {
    let lost_channel = node
        .channels
        .iter()
        .find(|channel| {
            let had_ledger = observed
                .inventory
                .records
                .get(*channel)
                .is_some_and(|record| record.couchdb_peers.contains(&node.key.name));
            had_ledger && !ledgers.contains_key(*channel)
        })
        .cloned()?;

    // A peer usually empties its CouchDB when it starts without any ledger, or leaves a channel.
    // If it has lost only this ledger, neither has happened, and the old state remains.
    let has_other_ledgers = !ledgers.is_empty();
    let channel_exists = observed.channels.contains_key(&lost_channel);
    let has_missed_cleanup = has_other_ledgers && channel_exists;
    let has_stale_state = desired.state_outlives_volume(node) || has_missed_cleanup;
    let is_already_repaired = observed.emptied_databases.contains(&node.key);
    if !has_stale_state || is_already_repaired {
        return None;
    }
    Some(Damage::Node {
        node: node.key.clone(),
        fault: NodeFault::StaleState {
            channel: lost_channel,
        },
        details: Vec::new(),
    })
}

/// Whether it is certain that an orderer has no ledger of a channel.
fn is_known_to_lack_ledger(
    scope: RunScope<'_>,
    observed: &Observed,
    orderer: &DesiredNode,
    channel: &str,
) -> bool {
    // A partner's orderer that seems to lack the ledger may just have failed to answer.
    if scope.is_partner_namespace(&orderer.key.namespace) {
        return false;
    }

    observed
        .nodes
        .get(&orderer.key)
        .filter(|node| node.credentials_error.is_none())
        .and_then(|node| node.ledgers.as_ref().ok())
        .is_some_and(|ledgers| !ledgers.contains_key(channel))
}

fn diagnose_ordering(
    scope: RunScope<'_>,
    observed: &Observed,
    channel: &DesiredChannel,
) -> Option<Damage> {
    let channel_name = &channel.name;
    // A channel with only its genesis block has nothing to lose.
    if observed.channel_height(channel_name) <= 1 {
        return None;
    }
    let membership = observed.membership(channel_name)?;
    // Kafka orderers recover missing blocks from Kafka, so a short ledger proves no loss.
    if membership.is_kafka() {
        return None;
    }

    let quorum = Quorum::new(scope, observed, channel, Some(membership));
    if quorum.own_consenters.is_empty() {
        return None;
    }
    diagnose_lost_blocks(scope, observed, channel, &quorum)
        .or_else(|| diagnose_lost_quorum(scope, observed, channel_name, &quorum))
}

fn diagnose_lost_blocks(
    scope: RunScope<'_>,
    observed: &Observed,
    channel: &DesiredChannel,
    quorum: &Quorum<'_>,
) -> Option<Damage> {
    let channel_name = &channel.name;
    let height_of = |node: &DesiredNode| {
        observed
            .ledger(node, channel_name)
            .map(|ledger| ledger.height)
    };
    let has_no_ledger =
        |node: &DesiredNode| is_known_to_lack_ledger(scope, observed, node, channel_name);
    let has_external_consenters = quorum.own_consenters.len() < quorum.size;
    let has_unknown_height = has_external_consenters
        || quorum
            .own_consenters
            .iter()
            .any(|node| height_of(node).is_none() && !has_no_ledger(node));
    if has_unknown_height {
        return None;
    }

    // A block reaches a peer only after a consenter has stored it, so if a peer is ahead of all
    // consenters, they have lost blocks.
    let max_peer_height = scope
        .desired
        .nodes_of(channel)
        .filter(|node| node.role == Role::Peer)
        .filter_map(height_of)
        .max()
        .unwrap_or(0)
        // Ignore blocks that are newer than the start of the observation, because the consenters
        // may have been asked before they had them.
        .min(observed.channel_height(channel_name));
    let max_orderer_height = quorum
        .own_consenters
        .iter()
        .copied()
        .filter_map(height_of)
        .max()
        .unwrap_or(0);
    // Blocks are numbered from 0, so a height is the number of the next block.
    (max_orderer_height < max_peer_height).then(|| Damage::LostBlocks {
        channel: channel_name.clone(),
        first: max_orderer_height,
        last: max_peer_height - 1,
        are_replaced: false,
    })
}

fn diagnose_lost_quorum(
    scope: RunScope<'_>,
    observed: &Observed,
    channel: &str,
    quorum: &Quorum<'_>,
) -> Option<Damage> {
    let empty_consenters: Vec<_> = quorum
        .own_consenters
        .iter()
        .filter(|node| is_known_to_lack_ledger(scope, observed, node, channel))
        .map(|node| node.key.clone())
        .collect();
    // With two consenters, both store every block, so the empty one can simply rejoin.
    let can_rejoin = quorum.size == 2 && empty_consenters.len() == 1;
    let intact_count = quorum.size - empty_consenters.len();
    let has_quorum = intact_count >= quorum.needed_votes;
    if has_quorum || can_rejoin {
        return None;
    }

    let height_of = |node: &DesiredNode| {
        observed
            .ledger(node, channel)
            .map_or(0, |ledger| ledger.height)
    };
    let most_advanced_consenter = quorum
        .own_consenters
        .iter()
        .max_by_key(|node| height_of(node))?;
    let owns_all_consenters = quorum.own_consenters.len() == quorum.size;
    let can_copy_ledger = owns_all_consenters
        && !scope.desired.has_system_channel()
        && height_of(most_advanced_consenter) > 0;
    Some(Damage::LostQuorum {
        channel: channel.to_owned(),
        empty_consenters,
        survivor: can_copy_ledger.then(|| most_advanced_consenter.key.clone()),
    })
}

impl Damage {
    /// The name of the damaged node or channel.
    pub fn subject(&self) -> &String {
        match self {
            Self::Node { node, .. } => &node.name,
            Self::LostBlocks { channel, .. } | Self::LostQuorum { channel, .. } => channel,
        }
    }

    fn fault(&self) -> Option<&NodeFault> {
        match self {
            Self::Node { fault, .. } => Some(fault),
            Self::LostBlocks { .. } | Self::LostQuorum { .. } => None,
        }
    }

    /// Whether the damage is a fork between peers that have the same blocks.
    fn is_state_fork(&self) -> bool {
        matches!(
            self.fault(),
            Some(NodeFault::ForkedState { .. } | NodeFault::DisputedValidity { .. })
        )
    }

    /// Whether the node `key` is the damaged one.
    pub fn is_at_node(&self, key: &NamespacedName) -> bool {
        matches!(self, Self::Node { node, .. } if node == key)
    }

    /// Whether it is clear which nodes are wrong. False only for [`NodeFault::DisputedValidity`].
    pub fn is_certain(&self) -> bool {
        !matches!(self.fault(), Some(NodeFault::DisputedValidity { .. }))
    }

    /// Whether `repair` cures the damage only if the user names the node: it is not certain, or the
    /// only cure would delete private data that is still intact.
    pub fn needs_decision(&self) -> bool {
        !self.is_certain() || matches!(self.fault(), Some(NodeFault::RebuildStoppedByPurge { .. }))
    }

    /// Whether the node `key` is the damaged one, or is an empty consenter of a lost quorum.
    pub fn concerns(&self, key: &NamespacedName) -> bool {
        match self {
            Self::LostQuorum {
                empty_consenters, ..
            } => empty_consenters.contains(key),
            _ => self.is_at_node(key),
        }
    }

    /// Whether the damage keeps the orderers from ordering the channel `name` correctly.
    pub fn stops_ordering(&self, name: &str) -> bool {
        !matches!(self, Self::Node { .. }) && self.subject() == name
    }

    /// What is wrong, as the text that follows [`Self::subject`].
    pub fn message(&self) -> String {
        match self {
            Self::Node { fault, .. } => match fault {
                NodeFault::DamagedDatabase => "a database or a block file is damaged".to_owned(),
                NodeFault::DamagedConsensusLog => {
                    "its consensus log is damaged or outdated".to_owned()
                }
                NodeFault::UnloadableLedger { channel } => {
                    format!("cannot load its ledger of `{channel}`")
                }
                NodeFault::RebuildStoppedByPurge { channel } => format!(
                    "cannot rebuild its databases of `{channel}`, because private data was purged \
                     there"
                ),
                NodeFault::StaleState { channel } => format!(
                    "has lost its ledger of `{channel}`, and would fork with the old state in its \
                     CouchDB"
                ),
                NodeFault::ForkedState { channel, block } => format!(
                    "has forked: its state of `{channel}` differs from that of other peers since \
                     block {block}"
                ),
                NodeFault::ForkedBlocks { channel, block } => format!(
                    "has forked: its block {block} of `{channel}` is not that of the other nodes"
                ),
                NodeFault::DisputedValidity { channel, block } => format!(
                    "some of these peers have forked: they disagree on the valid transactions in \
                     block {block} of `{channel}`"
                ),
                NodeFault::RejectsBlocks => {
                    "has forked: the orderers' next block does not follow its last one".to_owned()
                }
            },
            Self::LostBlocks {
                first,
                are_replaced: true,
                ..
            } => format!("the orderers have forked: their block {first} is not that of the peers"),
            Self::LostBlocks { first, last, .. } => {
                let blocks = if first == last {
                    format!("block {last}")
                } else {
                    format!("blocks {first} to {last}")
                };
                format!(
                    "the orderers are behind the peers: they have lost {blocks}, and new \
                     transactions will crash all peers"
                )
            }
            Self::LostQuorum {
                empty_consenters, ..
            } => {
                let max_listed = 5;
                let orderers =
                    list_at_most(max_listed, empty_consenters.iter().map(|node| &node.name));
                format!("has lost its quorum with the ledgers of {orderers}")
            }
        }
    }

    /// The advice that tells the user how to repair the damage.
    pub fn help(&self) -> Advice {
        let repair_command = command::on_cluster("repair");
        let restore_advice = advice!(
            "restore a backup ({}), which loses every transaction since then",
            command::on_cluster("backup list")
        );
        match self {
            Self::Node {
                fault: NodeFault::ForkedBlocks { .. } | NodeFault::RejectsBlocks,
                ..
            } => advice!(
                "stop all clients, and decide what to lose, because this node may have the only \
                 copy of some blocks: {}, or see `fabkube explain damage`",
                restore_advice
            ),
            Self::Node {
                fault: NodeFault::DisputedValidity { .. },
                ..
            } => advice!(
                "compare {} for each organization, and run {} for each peer that is wrong",
                command::on_cluster("ledger blocks --org ORG"),
                command::on_cluster("repair PEER")
            ),
            Self::Node {
                node,
                fault: NodeFault::RebuildStoppedByPurge { .. },
                ..
            } => advice!(
                "keep its volume, which still has its private data, and restore a backup from \
                 before the rebuild ({}); only if other peers have that data, empty it with {} \
                 (`fabkube explain purge`)",
                command::on_cluster("backup list"),
                command::on_cluster(format!("repair {node}"))
            ),
            Self::Node { .. } => advice!("run {}", repair_command),
            Self::LostQuorum {
                survivor: Some(survivor),
                ..
            } => {
                advice!(
                    "run {}, which copies the ledger of {survivor} to them",
                    repair_command
                )
            }
            Self::LostQuorum { survivor: None, .. } => {
                advice!(
                    "restore their volumes from snapshots, or {}",
                    restore_advice
                )
            }
            Self::LostBlocks { .. } => advice!(
                "stop all clients; put the orderers' newest volumes back, or {} (`fabkube explain \
                 damage`)",
                restore_advice
            ),
        }
    }

    /// The damage as a problem, which a plan lists as an obstacle.
    pub fn to_problem(&self) -> Problem {
        let message = format!("{}: {}", self.subject(), self.message());
        Problem::new(Code::Damage, message).help(self.help())
    }
}
