//! Decides what a backup contains, and what a restore does with it.
//!
//! All orderers have the same data, so only one is saved. It is saved after the peers, so that no
//! peer has a block that it lacks. A restore starts every orderer with its data. Raft logs from
//! different times could not be combined: one would have entries as committed that the others
//! decide again.

mod digests;
mod fit;
mod index;
mod keyed_hash;
mod list;
mod series;
mod stops;
#[cfg(test)]
mod tests;

pub use index::{BackupIndex, Flaw, FlawKind, IndexFile, SavedDigests, SavedVolume, VolumeContent};
pub use keyed_hash::KeyedHash;
pub(crate) use list::PART_SIZE;
pub use list::{Entry, EntryKind};
pub(crate) use series::{Expiry, Verdict};
pub use series::{SCHEDULED_PREFIX, SeriesFinder, VolumeIds};
pub(crate) use stops::{NextStop, StopSequence};

use fabkube_desired::{CouchDbLocation, Desired, DesiredChannel, DesiredNode, DesiredWorkload};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::names;
use fabkube_reconcile::{Observed, PlanInput, RunScope};
use std::collections::{BTreeMap, BTreeSet};

const MAX_LISTED_NODES: usize = 5;

/// The height of each channel, by its name.
pub(crate) type Heights = BTreeMap<String, u64>;

/// Checks that one orderer's data can serve all orderers. Fails if the run is limited to some orgs,
/// if the orderers have different channels, or if none is a consenter of every channel. Succeeds if
/// the run manages no orderer.
pub(crate) fn check_orderers_interchangeable(scope: RunScope<'_>) -> Result<(), Problem> {
    let mut orderers = scope.desired.orderers();
    if !orderers.any(|orderer| scope.manages(&orderer.org)) {
        return Ok(());
    }

    let help = "select an organization with peers: `--org ORG`; its peers fetch newer blocks from \
                the orderers";
    let refusal =
        |message: &str| Problem::new(Code::PartialOrdererRestore, message.to_owned()).help(help);

    let is_limited_to_orgs = scope.limits.orgs.is_some();
    if is_limited_to_orgs {
        return Err(refusal(
            "orderers can only be saved and restored with the whole network",
        ));
    }
    match scope.desired.obstacle_to_backups() {
        Some(obstacle) => Err(refusal(&obstacle)),
        None => Ok(()),
    }
}

/// The orderers of this run that are consenters of all their channels.
fn consenters_of_all_channels(scope: RunScope<'_>) -> impl Iterator<Item = &DesiredNode> {
    let consenters = scope.desired.consenters_of_all_channels();
    consenters.filter(move |orderer| scope.manages(&orderer.org))
}

/// The height of the highest observed ledger of each channel.
pub(crate) fn channel_heights(observed: &Observed) -> Heights {
    observed
        .channels
        .iter()
        .map(|(name, channel)| (name.clone(), channel.height))
        .collect()
}

/// The names of the orderers that may use a channel's Raft log, by channel name. A BFT channel has
/// none: its logs belong to one node, which tolerates their loss.
pub(crate) fn raft_consenters_by_channel(
    desired: &Desired,
    observed: &Observed,
) -> BTreeMap<String, BTreeSet<String>> {
    let mut consenters_by_channel = BTreeMap::new();
    for channel in &desired.channels {
        let membership = observed.membership(&channel.name);
        let is_raft_consenter = |node: &DesiredNode| {
            if let Some(membership) = membership
                && let Some(tls_key) = &node.tls_key_fingerprint
            {
                membership.is_raft() && membership.consenter_keys.contains(tls_key)
            } else {
                // The membership or the node's key is unknown, so rely on the project's files.
                !channel.is_bft && desired.is_consenter(node, channel)
            }
        };
        let consenters = desired
            .orderers()
            .filter(|node| is_raft_consenter(node))
            .map(|node| node.key.name.clone())
            .collect();
        consenters_by_channel.insert(channel.name.clone(), consenters);
    }
    consenters_by_channel
}

/// A StatefulSet whose volumes a restore replaces.
#[derive(Clone, Debug)]
pub struct RestoreTarget<'a> {
    pub workload: &'a DesiredWorkload,
    /// The names of the channels whose consensus logs this orderer must not get from the backup.
    /// Empty for other StatefulSets.
    pub channels_with_logs_to_discard: Vec<&'a str>,
    /// Whether this is a peer that has to rebuild its state, because no backup has an external
    /// CouchDB.
    pub rebuilds_state: bool,
}

impl SavedVolume {
    /// Whether a restore gives this volume to a pod of the StatefulSet.
    pub(crate) fn belongs_to(&self, workload: &DesiredWorkload) -> bool {
        (0..workload.stateful_replicas).any(|ordinal| self.owner == workload.backup_owner(ordinal))
    }
}

impl BackupIndex {
    /// Whether the backup is marked for the StatefulSet in this way.
    pub(crate) fn has_flaw(&self, workload: &DesiredWorkload, kind: FlawKind) -> bool {
        self.flaws
            .iter()
            .any(|flaw| flaw.node == workload.key.name && flaw.kind == kind)
    }

    /// Whether the backup has a copy for the StatefulSet, intact or not.
    pub(crate) fn has_volumes_of(&self, workload: &DesiredWorkload) -> bool {
        let first_pod = workload.backup_owner(0);
        self.volumes.iter().any(|volume| volume.owner == first_pod)
    }
}

/// Whether this run would restore orderers from a backup.
fn has_saved_orderers(scope: RunScope<'_>, index: &BackupIndex) -> bool {
    scope
        .stateful_sets()
        .any(|workload| workload.is_orderer() && index.has_volumes_of(workload))
}

/// The nodes in the cluster that were added after a backup, and that the files lack because they
/// date from the time of the backup. Empty if the backup has no records.
pub(crate) fn nodes_added_since(
    desired: &Desired,
    observed: &Observed,
    index: &BackupIndex,
) -> Vec<DesiredWorkload> {
    // Only the records tell which nodes existed at the time of the backup.
    if index.records.is_empty() {
        return Vec::new();
    }
    let saved_nodes: BTreeSet<_> = index
        .records
        .iter()
        .flat_map(|record| &record.nodes)
        .collect();

    // The files date from the backup, so a node that was added later looks like a removed one.
    observed
        .removed_nodes(desired)
        .filter(|key| !saved_nodes.contains(&key.name))
        .map(|key| DesiredWorkload {
            key: key.clone(),
            stateful_replicas: 1,
            ..DesiredWorkload::default()
        })
        .collect()
}

/// The StatefulSets whose volumes a restore replaces. Fails if the backup does not fit the files,
/// or would restore only some orderers. If the orderers are restored, nodes
/// that the backup lacks start empty, because they would be ahead. `added_nodes` is the result of
/// `nodes_added_since`.
pub fn restore_targets<'a>(
    input: &'a PlanInput,
    index: &'a BackupIndex,
    added_nodes: &'a [DesiredWorkload],
) -> Result<Vec<RestoreTarget<'a>>, Problem> {
    let scope = input.scope();
    index.check_network(input)?;
    let rolls_back_orderers = has_saved_orderers(scope, index);
    if rolls_back_orderers {
        check_orderers_interchangeable(scope)?;
        check_no_external_consenters(&input.desired)?;
    } else {
        check_orderers_not_skipped(scope, index)?;
    }

    let mut workloads: Vec<_> = scope
        .stateful_sets()
        .filter(|workload| {
            // After a rollback, a node without saved volumes must not keep its newer blocks.
            let must_be_reset = rolls_back_orderers && workload.component != names::CA;
            index.has_volumes_of(workload) || must_be_reset
        })
        .collect();
    if rolls_back_orderers {
        workloads.extend(added_nodes);
    }

    let targets: Vec<_> = workloads
        .into_iter()
        .map(|workload| RestoreTarget {
            workload,
            channels_with_logs_to_discard: channels_without_raft_log(index, workload).collect(),
            rebuilds_state: input
                .desired
                .node(&workload.key)
                .is_some_and(|node| node.couchdb == Some(CouchDbLocation::External)),
        })
        .collect();
    Ok(targets)
}

/// Fails if the whole network is restored from a marked backup. It is for backups without orderers.
fn check_orderers_not_skipped(scope: RunScope<'_>, index: &BackupIndex) -> Result<(), Problem> {
    // Any flaw counts, because the skipped node may be Kafka, or an orderer that was removed since.
    let may_have_skipped_nodes = !index.flaws.is_empty();
    let has_orderers = scope.stateful_sets().any(DesiredWorkload::is_orderer);
    let is_whole_network = scope.limits.orgs.is_none();
    if may_have_skipped_nodes && has_orderers && is_whole_network {
        // In a new cluster, the peers would get blocks that the empty orderers lack.
        let help = advice!(
            "if your orderers still have their ledgers, restore only peers, with `--org ORG`; \
             otherwise, {} shows other backups",
            command::on_cluster("backup list")
        );
        return Err(
            BackupIndex::unusable_problem(&index.name, "has skipped the orderers").help(help),
        );
    }
    Ok(())
}

fn check_no_external_consenters(desired: &Desired) -> Result<(), Problem> {
    let shared_channel = desired
        .channels
        .iter()
        .find(|channel| channel.has_external_consenters);
    if let Some(channel) = shared_channel {
        let message = format!(
            "the orderers of others in `{}` would not be restored",
            channel.name
        );
        let help = advice!(
            "restore only the peers of one organization: `--org ORG`; for an orderer that has \
             lost its volume, run {}",
            command::apply()
        );
        return Err(Problem::new(Code::PartialOrdererRestore, message)
            .at(&channel.place)
            .help(help));
    }
    Ok(())
}

/// The channels whose saved Raft log an orderer must not get. Empty for other workloads.
fn channels_without_raft_log<'a>(
    index: &'a BackupIndex,
    workload: &DesiredWorkload,
) -> impl Iterator<Item = &'a str> {
    index
        .raft_consenters
        .iter()
        .filter(move |(_, consenters)| {
            workload.is_orderer() && !consenters.contains(&workload.key.name)
        })
        .map(|(channel, _)| channel.as_str())
}

/// Fails if a restore replaces the orderers' ledgers, but leaves out a node that the files lack.
/// That node would keep the blocks that all others forget.
pub(crate) fn check_unrestored_nodes(
    desired: &Desired,
    observed: &Observed,
    targets: &[RestoreTarget<'_>],
) -> Result<(), Problem> {
    let restored_nodes: BTreeSet<_> = targets.iter().map(|target| &target.workload.key).collect();
    let unrestored_nodes: Vec<_> = observed
        .removed_nodes(desired)
        .filter(|key| !restored_nodes.contains(key))
        .collect();
    if unrestored_nodes.is_empty() || !restores_orderers(targets) {
        return Ok(());
    }

    let message = format!(
        "{} would keep newer blocks, because your files lack them",
        list_at_most(
            MAX_LISTED_NODES,
            unrestored_nodes.iter().map(|key| &key.name)
        )
    );
    let help = advice!(
        "use the files of the running network, or first remove these nodes with {}",
        command::apply()
    );
    Err(Problem::new(Code::PartialOrdererRestore, message).help(help))
}

/// Fails if restored peers would get blocks that all orderers are known to lack. These would make
/// other blocks with the same numbers. It is for `targets` without orderers.
pub(crate) fn check_orderers_have_blocks(
    desired: &Desired,
    observed: &Observed,
    index: &BackupIndex,
    targets: &[RestoreTarget<'_>],
) -> Result<(), Problem> {
    let saved_heights = &index.heights;
    let orderers_lack_blocks = |channel: &DesiredChannel| {
        let Some(&saved_height) = saved_heights.get(&channel.name) else {
            return false;
        };
        let orderers: Vec<_> = desired.orderers_of(channel).collect();
        !orderers.is_empty()
            && orderers.iter().all(|orderer| {
                is_known_to_lack_blocks(observed, orderer, &channel.name, saved_height)
            })
    };

    let channel_with_lost_blocks = targets
        .iter()
        .filter_map(|target| desired.node(&target.workload.key))
        .flat_map(|peer| &peer.channels)
        .filter_map(|name| desired.channel(name))
        .filter(|channel| !channel.has_external_consenters)
        .find(|channel| orderers_lack_blocks(channel));
    let Some(channel) = channel_with_lost_blocks else {
        return Ok(());
    };

    let message = format!(
        "the peers would get blocks of `{}` that no orderer in this cluster has",
        channel.name
    );
    let help = "restore a backup of the whole network, without `--org`; to restore the peers \
                anyway, which forks the channel if the orderers go on without these blocks, add \
                `--allow-destructive`";
    Err(Problem::new(Code::NoConsent, message).help(help))
}

fn is_known_to_lack_blocks(
    observed: &Observed,
    orderer: &DesiredNode,
    channel: &str,
    needed_height: u64,
) -> bool {
    let Some(ledgers) = observed.ledgers(orderer) else {
        // An orderer that does not exist has no blocks. One that does not answer may have them.
        let may_be_deployed = observed.workloads.contains_key(&orderer.key)
            || observed
                .forbidden_namespaces
                .contains_key(&orderer.key.namespace);
        return !may_be_deployed;
    };
    match ledgers.get(channel) {
        Some(Ok(ledger)) => ledger.height < needed_height,
        Some(Err(_unreadable)) => false,
        // The orderer has not joined the channel.
        None => true,
    }
}

/// Fails if a restore would overwrite an external CouchDB, and the cluster has none of the claims
/// from the time of the backup. The saved network may then still run elsewhere, as during a drill.
pub(crate) fn check_external_couchdbs(
    desired: &Desired,
    deployed_claim_uids: &BTreeSet<String>,
    index: &BackupIndex,
    targets: &[RestoreTarget<'_>],
) -> Result<(), Problem> {
    let affected_peers: Vec<_> = targets
        .iter()
        .filter_map(|target| desired.node(&target.workload.key))
        .filter(|node| node.couchdb == Some(CouchDbLocation::External))
        .collect();
    let was_saved_here = !index.claim_uids.is_disjoint(deployed_claim_uids);
    if affected_peers.is_empty() || was_saved_here {
        return Ok(());
    }

    let message = format!(
        "the restore would overwrite the external CouchDB of {}, which the saved network may \
         still use in another cluster or namespace",
        list_at_most(
            MAX_LISTED_NODES,
            affected_peers.iter().map(|peer| &peer.key.name)
        )
    );
    let help = "for a drill, give each peer another `couchdb.external.address`, and deploy that if \
                the peers already exist; once no other network uses the databases, add \
                `--allow-destructive`";
    Err(Problem::new(Code::NoConsent, message).help(help))
}

/// Whether a restore replaces the ledgers of orderers.
pub(crate) fn restores_orderers(targets: &[RestoreTarget<'_>]) -> bool {
    targets.iter().any(|target| target.workload.is_orderer())
}

/// Whether a restored peer has the newest blocks of the channels that it has joined. If the
/// `targets` include orderers, one of them must have answered: the peers could all be behind.
pub(crate) fn has_caught_up(
    peer: &DesiredNode,
    targets: &[RestoreTarget<'_>],
    observed: &Observed,
) -> bool {
    let Some(ledgers) = observed.ledgers(peer) else {
        return false;
    };
    let has_orderer_answered = |channel: &str| {
        targets
            .iter()
            .filter(|target| target.workload.is_orderer())
            .filter_map(|target| observed.nodes.get(&target.workload.key))
            .filter_map(|orderer| orderer.ledgers.as_ref().ok()?.get(channel))
            .any(Result::is_ok)
    };

    // Restored orderers determine the channel's height, so one of them must have answered.
    let are_heights_known = !restores_orderers(targets)
        || peer
            .channels
            .iter()
            .filter(|channel| ledgers.contains_key(*channel))
            .all(|channel| has_orderer_answered(channel));
    are_heights_known && has_newest_blocks(peer, observed)
}

/// Whether a peer has reached the observed height of each channel that it has joined.
pub(crate) fn has_newest_blocks(peer: &DesiredNode, observed: &Observed) -> bool {
    let Some(ledgers) = observed.ledgers(peer) else {
        return false;
    };
    peer.channels
        .iter()
        .filter(|channel_name| ledgers.contains_key(*channel_name))
        .all(|channel_name| {
            observed
                .ledger(peer, channel_name)
                .zip(observed.channels.get(channel_name))
                .is_some_and(|(ledger, channel)| ledger.height >= channel.height)
        })
}
