//! Chooses the cure that destroys least.

use super::{Damage, NodeFault, is_known_to_lack_ledger};
use crate::action::{Action, Effect, Step};
use crate::hazard::{Harm, Hazard};
use crate::quorum::Quorum;
use crate::{Observed, RunScope};
use fabkube_channel::Membership;
use fabkube_desired::{CouchDbLocation, Desired, DesiredChannel, DesiredNode};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Role;
use std::collections::BTreeSet;

/// A change to the volumes of stopped nodes. It can be interrupted at any point: the nodes then
/// work, or still show damage.
#[derive(Clone, Debug)]
pub enum Cure<'a> {
    /// Deletes the databases that a node can rebuild from its own blocks.
    RebuildDatabases(&'a DesiredNode),
    /// Deletes all ledgers of a node, unless it has the last copy of a block. A peer keeps its
    /// private data.
    DeleteLedgers(&'a DesiredNode),
    /// Like [`Self::DeleteLedgers`], but deletes a peer's private data too.
    DeletePrivateData(StoreDeletion<'a>),
    /// Restores a channel's quorum by copying one consenter's ledger to the others.
    QuorumRecovery(QuorumRecovery<'a>),
}

/// The deletion of a peer's store of private data.
#[derive(Clone, Debug)]
pub struct StoreDeletion<'a> {
    pub peer: &'a DesiredNode,
    /// Why the peer cannot keep the store.
    pub reason: String,
    /// The possible losses that are known. If the stopped peer shows any other, nothing is deleted.
    pub losses: BTreeSet<Hazard>,
}

/// Gives all other consenters of a channel the ledger and the Raft log of one. Raft logs from
/// different times could not be combined.
#[derive(Clone, Debug)]
pub struct QuorumRecovery<'a> {
    pub channel: &'a str,
    /// The consenter whose ledger is copied.
    pub survivor: &'a DesiredNode,
    /// The consenters that get the copy.
    pub recipients: Vec<&'a DesiredNode>,
    /// Whether the channel uses Raft, so that the consensus log is copied too. A BFT log belongs to
    /// one node, and all nodes start without one.
    pub is_raft: bool,
}

/// How much of a node's data is wrong, at least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum DamageExtent {
    Databases,
    Ledgers,
}

impl NodeFault {
    /// The data that a cure for this fault must replace. `None` if the node has blocks that no
    /// other has, so that every cure would lose them.
    fn curable_depth(&self) -> Option<DamageExtent> {
        match self {
            Self::DamagedDatabase | Self::UnloadableLedger { .. } | Self::StaleState { .. } => {
                Some(DamageExtent::Databases)
            }
            // A rebuild goes by the verdicts that the peer has stored in its blocks.
            Self::ForkedState { .. }
            | Self::DisputedValidity { .. }
            | Self::RebuildStoppedByPurge { .. }
            | Self::DamagedConsensusLog => Some(DamageExtent::Ledgers),
            Self::ForkedBlocks { .. } | Self::RejectsBlocks => None,
        }
    }
}

/// The next cures for the damage of nodes that this run manages. A node that is still damaged after
/// a cure in `applied_cures` gets the next stronger one. Fails if a node has had all.
pub fn next_cures<'a>(
    scope: RunScope<'a>,
    observed: &Observed,
    damages: &[Damage],
    applied_cures: &[Cure<'_>],
) -> Result<Vec<Cure<'a>>, Problem> {
    let desired = scope.desired;
    let mut node_cures: Vec<Cure<'a>> = Vec::new();
    for node in scope.managed_nodes() {
        let deepest_damage = damages
            .iter()
            .filter(|damage| damage.is_at_node(&node.key))
            .filter_map(|damage| damage.fault()?.curable_depth())
            .max();
        let Some(depth) = deepest_damage else {
            continue;
        };

        let last_cure = applied_cures.iter().rfind(|cure| {
            !matches!(cure, Cure::QuorumRecovery(_)) && cure.main_node().key == node.key
        });
        node_cures.push(choose_node_cure(desired, observed, node, depth, last_cure)?);
    }

    // Nodes are cured before quorums, because a cured node may have the longest ledger.
    if node_cures.is_empty() {
        return next_quorum_recoveries(scope, observed, damages, applied_cures);
    }
    Ok(node_cures)
}

/// A recovery for each channel that has lost its quorum, has a survivor, and has not had one yet.
fn next_quorum_recoveries<'a>(
    scope: RunScope<'a>,
    observed: &Observed,
    damages: &[Damage],
    applied_cures: &[Cure<'_>],
) -> Result<Vec<Cure<'a>>, Problem> {
    let desired = scope.desired;
    let mut cures = Vec::new();
    for channel in &desired.channels {
        let survivor_key = damages.iter().find_map(|damage| match damage {
            Damage::LostQuorum { survivor, .. } if damage.stops_ordering(&channel.name) => {
                survivor.as_ref()
            }
            _ => None,
        });
        let Some(survivor_key) = survivor_key else {
            continue;
        };
        let was_recovered = applied_cures.iter().any(
            |cure| matches!(cure, Cure::QuorumRecovery(recovery) if recovery.channel == channel.name),
        );
        if was_recovered {
            continue;
        }

        if let Some(survivor) = desired
            .nodes_of(channel)
            .find(|node| node.key == *survivor_key)
        {
            let recovery = plan_quorum_recovery(scope, observed, channel, survivor)?;
            cures.push(Cure::QuorumRecovery(recovery));
        }
    }
    Ok(cures)
}

/// The mildest cure for a node that goes as deep as its damage, and has not failed before.
fn choose_node_cure<'a>(
    desired: &Desired,
    observed: &Observed,
    node: &'a DesiredNode,
    depth: DamageExtent,
    last_cure: Option<&Cure<'_>>,
) -> Result<Cure<'a>, Problem> {
    if depth == DamageExtent::Databases && last_cure.is_none() {
        return Ok(Cure::RebuildDatabases(node));
    }

    if node.role == Role::Peer && matches!(last_cure, Some(Cure::DeleteLedgers(_))) {
        return Ok(Cure::DeletePrivateData(StoreDeletion {
            peer: node,
            reason: "it is damaged again with that data".to_owned(),
            losses: BTreeSet::new(),
        }));
    }
    if last_cure.is_some_and(Cure::empties_node) {
        let message = format!("`{}` is damaged again, although it was emptied", node.key);
        return Err(Problem::new(Code::Damage, message).help("check its disk, and its log"));
    }
    if node.role == Role::Orderer && desired.has_system_channel() {
        let message = format!(
            "`{}` cannot fetch its ledgers again, because the network has a system channel",
            node.key
        );
        let help = advice!("restore a backup ({})", command::on_cluster("backup list"));
        return Err(Problem::new(Code::Damage, message).help(help));
    }
    check_blocks_exist_elsewhere(desired, observed, node)?;
    Ok(Cure::DeleteLedgers(node))
}

/// Fails if `node` is an orderer, and no other orderer has all blocks of one of its channels. Its
/// own files may be too damaged to show which blocks only it has, so the peers' heights count.
fn check_blocks_exist_elsewhere(
    desired: &Desired,
    observed: &Observed,
    node: &DesiredNode,
) -> Result<(), Problem> {
    if node.role != Role::Orderer {
        return Ok(());
    }

    for channel in &desired.channels {
        let channel_name = &channel.name;
        if !node.channels.contains(channel_name) {
            continue;
        }
        if channel.has_external_consenters {
            // The orderers of other companies are assumed to have the blocks.
            continue;
        }

        let height_elsewhere = desired
            .orderers_of(channel)
            .filter(|orderer| orderer.key != node.key)
            .filter_map(|orderer| Some(observed.ledger(orderer, channel_name)?.height))
            .max();
        let channel_height = observed.channel_height(channel_name);
        let has_full_copy = height_elsewhere.is_some_and(|height| height >= channel_height);
        if !has_full_copy {
            let message = format!(
                "`{}` cannot be emptied, because no other orderer has all blocks of \
                 `{channel_name}`",
                node.key
            );
            let help = "if other orderers are down, start them, and run this command again; \
                        otherwise restore a backup (`fabkube explain damage`)";
            return Err(Problem::new(Code::Damage, message).help(help));
        }
    }
    Ok(())
}

fn plan_quorum_recovery<'a>(
    scope: RunScope<'a>,
    observed: &Observed,
    channel: &'a DesiredChannel,
    survivor: &'a DesiredNode,
) -> Result<QuorumRecovery<'a>, Problem> {
    let channel_name = &channel.name;
    let silent_nodes: Vec<_> = scope
        .desired
        .nodes_of(channel)
        .filter(|node| observed.ledger(node, channel_name).is_none())
        .filter(|node| !is_known_to_lack_ledger(scope, observed, node, channel_name))
        .map(|node| &node.key.name)
        .collect();
    if !silent_nodes.is_empty() {
        let max_listed = 5;
        let message = format!(
            "{} did not answer, and may have blocks of `{channel_name}` that {} lacks",
            list_at_most(max_listed, silent_nodes.iter()),
            survivor.key
        );
        let help = advice!(
            "correct what {} reports about them, and run this command again",
            command::status()
        );
        return Err(Problem::new(Code::Damage, message).help(help));
    }

    let membership = observed.membership(channel_name);
    let mut recipients = Quorum::new(scope, observed, channel, membership).own_consenters;
    if !recipients.iter().all(|node| scope.manages(&node.org)) {
        let message =
            format!("the repair of `{channel_name}` changes the orderers of other organizations");
        return Err(Problem::new(Code::Damage, message).help("leave out `--org`"));
    }
    recipients.retain(|node| node.key != survivor.key);
    Ok(QuorumRecovery {
        channel: channel_name,
        survivor,
        recipients,
        is_raft: membership.is_some_and(Membership::is_raft),
    })
}

impl QuorumRecovery<'_> {
    fn to_step(&self) -> Step {
        let title = format!("copy `{}` from {}", self.channel, self.survivor.key);
        let recipient_names = self.recipients.iter().map(|node| &node.key.name);
        let no_limit = self.recipients.len();
        let subject = list_at_most(no_limit, recipient_names);
        let reason = "it has every block that your peers have; these orderers all stop meanwhile";
        Step {
            interrupts_clients: true,
            ..Step::new(Action::DisplayOnly, Effect::Change, title, &subject).with_reason(reason)
        }
    }
}

impl<'a> Cure<'a> {
    /// The nodes that must stop during the cure. In a quorum recovery, the survivor comes first.
    pub fn nodes_to_stop(&self) -> Vec<&'a DesiredNode> {
        match self {
            Self::QuorumRecovery(recovery) => {
                [&[recovery.survivor], &recovery.recipients[..]].concat()
            }
            _ => vec![self.main_node()],
        }
    }

    /// Whether the cure deletes all blocks of its [`Self::main_node`].
    pub fn empties_node(&self) -> bool {
        matches!(self, Self::DeleteLedgers(_) | Self::DeletePrivateData(_))
    }

    /// The damaged node, or the survivor of a quorum recovery.
    pub fn main_node(&self) -> &'a DesiredNode {
        match self {
            Self::RebuildDatabases(node) | Self::DeleteLedgers(node) => node,
            Self::DeletePrivateData(deletion) => deletion.peer,
            Self::QuorumRecovery(recovery) => recovery.survivor,
        }
    }

    /// Describes the cure as a step of a plan: what it does, and what it loses.
    pub fn to_step(&self, desired: &Desired) -> Step {
        let node = self.main_node();
        let mut step = match self {
            Self::RebuildDatabases(_) => {
                let title = "rebuild databases";
                Step::new(Action::DisplayOnly, Effect::Change, title, &node.key).with_reason(
                    "from its own blocks; nothing is lost, and it serves no clients meanwhile",
                )
            }
            Self::DeleteLedgers(_) => {
                let mut step = emptying_step("empty", desired, node);
                if node.role == Role::Peer {
                    let promise = "it keeps its private data; if it cannot, nothing is deleted yet";
                    step.details.push(promise.to_owned());
                }
                step
            }
            Self::DeletePrivateData(StoreDeletion { reason, losses, .. }) => {
                let mut step = emptying_step("empty, and delete private data", desired, node);
                step.details.extend([
                    format!("it cannot keep its private data: {reason}"),
                    "fabkube first checks which of that data other peers have".to_owned(),
                ]);
                step.hazards.extend(losses.iter().cloned());
                step
            }
            Self::QuorumRecovery(recovery) => recovery.to_step(),
        };

        if matches!(node.couchdb, Some(CouchDbLocation::External)) {
            if desired.version.features().rebuild_empties_couchdb {
                step.details
                    .push("deletes all databases in its external CouchDB".to_owned());
            } else {
                step.hazards
                    .push(Harm::KeepsStaleState.identified_by(&[&node.key.qualified()]));
            }
        }
        step
    }
}

fn emptying_step(title: &str, desired: &Desired, node: &DesiredNode) -> Step {
    let mut step = Step::new(Action::DisplayOnly, Effect::Remove, title, &node.key)
        .with_reason("it fetches all blocks again; fabkube first checks that an orderer has them");
    let is_in_shared_channel = desired
        .channels
        .iter()
        .any(|channel| channel.has_external_consenters && node.channels.contains(&channel.name));
    if is_in_shared_channel {
        let caveat = "it has to assume that for the orderers of other companies";
        step.details.push(caveat.to_owned());
    }
    if node.role == Role::Peer {
        let channels = node.channels.clone();
        step.hazards
            .push(Harm::DeletesLedgers { channels }.identified_by(&[&node.key.qualified()]));
    }
    step
}
