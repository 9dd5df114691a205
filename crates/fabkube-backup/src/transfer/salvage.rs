//! Verifies the volumes that a restore uses, and finds out what it can do without the unusable
//! ones.

use super::pool::pool_folder;
use super::verify::VolumeVerifier;
use super::{BackupStore, Error, ProgressRef};
use crate::plan::{BackupIndex, FlawKind, RestoreTarget, SavedVolume};
use fabkube_desired::DesiredWorkload;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::names;
use std::collections::BTreeSet;

/// What a restore does if the copy of a peer or a Fabric CA is damaged, or was skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnusableCopies {
    /// The restore fails before it changes a node.
    Refuse,
    /// Such a peer is emptied, and such a Fabric CA keeps its current data. The copy of an orderer
    /// that did not come back is used, peers may get blocks that the orderers lack, and an external
    /// CouchDB is overwritten from any cluster.
    Accept,
}

/// The part of a backup that can be restored.
#[derive(Debug)]
pub(crate) struct RestorableSubset<'a> {
    /// The backup's index, without the volumes of nodes whose copy is unusable.
    pub index: BackupIndex,
    /// The StatefulSets whose volumes are replaced. Those that `index` lacks are emptied.
    pub targets: Vec<RestoreTarget<'a>>,
}

impl RestorableSubset<'_> {
    fn discard_copy_of(&mut self, node: &LostNode<'_>) {
        // A peer's blocks and its CouchDB only work together, so it gets neither.
        self.index
            .volumes
            .retain(|volume| !volume.belongs_to(node.workload));
        // A Fabric CA cannot fetch its data again, so it is not emptied.
        if node.is_fabric_ca() {
            self.targets
                .retain(|target| target.workload.key != node.workload.key);
        }
    }
}

/// A peer or a Fabric CA that a restore cannot give its data.
struct LostNode<'a> {
    workload: &'a DesiredWorkload,
    /// A clause that says why, and begins with "the backup".
    reason: String,
}

impl LostNode<'_> {
    fn is_fabric_ca(&self) -> bool {
        self.workload.component == names::CA
    }

    fn describe(&self) -> String {
        let consequence = if self.is_fabric_ca() {
            "is left as it is, without its saved registrations and revocations"
        } else {
            "has to start empty, and loses all private data that no other peer has"
        };
        format!(
            "`{}` {consequence}, because {}",
            self.workload.key, self.reason
        )
    }
}

impl BackupStore {
    /// Verifies the saved volumes of the `targets`, and no others. Fails if the store does, if the
    /// ordering service cannot be restored, or if `unusable_copies` refuses the loss of a node.
    pub(super) async fn find_restorable_subset<'a>(
        &self,
        index: &BackupIndex,
        targets: &[RestoreTarget<'a>],
        unusable_copies: UnusableCopies,
        progress: ProgressRef<'_>,
    ) -> Result<RestorableSubset<'a>, Error> {
        progress.begin(
            &format!("verifying `{}`", index.name),
            saved_bytes(index, targets),
        );

        let mut verifier = VolumeVerifier::new(self, progress);
        let mut lost_nodes = Vec::new();
        for target in targets {
            let workload = target.workload;
            let reason = match unusable_reason(&mut verifier, index, workload).await? {
                Some(reason) => reason,
                None if self.has_purge_before_rebuild(index, target).await? => {
                    "the backup lacks its external CouchDB, which it cannot rebuild after a purge \
                     of private data"
                        .to_owned()
                }
                None => continue,
            };
            if is_ordering_service(workload) {
                // A full verification flags all damaged parts, so that no new backup reuses them.
                let _ = self.verify(index, progress).await;
                return Err(lost_ordering_service_problem(index, workload, &reason).into());
            }
            lost_nodes.push(LostNode { workload, reason });
        }

        if unusable_copies == UnusableCopies::Refuse {
            let mut risks = Vec::new();
            if !lost_nodes.is_empty() {
                risks.push(
                    self.lost_nodes_problem(&mut verifier, index, targets, &lost_nodes)
                        .await?,
                );
            }
            let orderer_check =
                check_ordering_service_recovered(index, targets).map_err(Error::from);
            refuse_with_combined_risks(risks, orderer_check)?;
        }

        let mut restorable_subset = RestorableSubset {
            index: index.clone(),
            targets: targets.to_vec(),
        };
        for node in &lost_nodes {
            progress.note(&format!("warning: {}", node.describe()));
            restorable_subset.discard_copy_of(node);
        }
        Ok(restorable_subset)
    }

    async fn lost_nodes_problem(
        &self,
        verifier: &mut VolumeVerifier<'_>,
        index: &BackupIndex,
        targets: &[RestoreTarget<'_>],
        lost_nodes: &[LostNode<'_>],
    ) -> Result<Problem, Error> {
        let older_names = self.older_backup_names(index).await?;
        let orderer = targets.iter().find(|target| target.workload.is_orderer());

        let mut help = "to accept that, add `--allow-destructive`".to_owned();
        for node in lost_nodes {
            let node_key = &node.workload.key;
            // A backup only helps if its copy of the orderer is intact too.
            let needed_targets: Vec<_> = targets
                .iter()
                .filter(|target| target.workload.key == *node_key)
                .chain(orderer)
                .collect();
            let older_backup = self
                .first_intact_backup(verifier, &older_names, &needed_targets)
                .await?;
            help += &match older_backup {
                Some(older) => format!(
                    "; or restore the older backup `{}` of {}, which has `{node_key}`",
                    older.name,
                    older.formatted_time()
                ),
                None => format!("; no older backup can restore `{node_key}` instead"),
            };
        }

        let losses: Vec<_> = lost_nodes.iter().map(LostNode::describe).collect();
        Ok(Problem::new(Code::NoConsent, losses.join("; ")).help(help))
    }

    /// The refusal of a backup that has none of the `workloads`. It names an older one that has any.
    pub(crate) async fn unsaved_nodes_problem(
        &self,
        index: &BackupIndex,
        workloads: &[&DesiredWorkload],
    ) -> Result<Problem, Error> {
        let problem = BackupIndex::unusable_problem(&index.name, "has none of these nodes");
        for name in self.older_backup_names(index).await? {
            let older = self.open_index(&name).await?;
            if let Some(node) = workloads.iter().find(|node| older.has_volumes_of(node)) {
                return Ok(problem.help(format!(
                    "restore the older backup `{name}` of {}, which has `{}`",
                    older.formatted_time(),
                    node.key
                )));
            }
        }
        Ok(problem)
    }

    /// The names of the same network's earlier backups, newest first.
    async fn older_backup_names(&self, index: &BackupIndex) -> Result<Vec<String>, Error> {
        let mut times_and_names = BTreeSet::new();
        for name in self.backup_names().await? {
            match self.open_index(&name).await {
                Ok(other_index)
                    if other_index.pool == index.pool && other_index.created < index.created =>
                {
                    times_and_names.insert((other_index.created, name));
                }
                // A refused index is missing, damaged or for another key, so it is of no use.
                Ok(_) | Err(Error::Refused(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(times_and_names
            .into_iter()
            .rev()
            .map(|(_, name)| name)
            .collect())
    }

    /// The first of these backups that has a usable copy of each target. The copies are read,
    /// because backups share their parts, and so their damage.
    async fn first_intact_backup(
        &self,
        verifier: &mut VolumeVerifier<'_>,
        backup_names: &[String],
        targets: &[&RestoreTarget<'_>],
    ) -> Result<Option<BackupIndex>, Error> {
        'backups: for name in backup_names {
            let index = self.open_index(name).await?;
            for target in targets {
                let workload = target.workload;
                let is_intact = index.has_volumes_of(workload)
                    && !index.has_flaw(workload, FlawKind::FailedToRecover)
                    && verifier.find_damage(&index, workload).await?.is_none();
                if !is_intact || self.has_purge_before_rebuild(&index, target).await? {
                    continue 'backups;
                }
            }
            return Ok(Some(index));
        }
        Ok(None)
    }
}

/// Returns `other_check` if there are no `risks`, or if consent would not cure its error.
/// Otherwise, one refusal names all that `--allow-destructive` would accept, so that it accepts
/// nothing unseen.
pub(super) fn refuse_with_combined_risks<T>(
    mut risks: Vec<Problem>,
    other_check: Result<T, Error>,
) -> Result<T, Error> {
    if risks.is_empty() {
        return other_check;
    }

    match other_check {
        Ok(_) => {}
        Err(Error::Refused(problem)) if problem.code == Code::NoConsent => risks.push(*problem),
        Err(error) => return Err(error),
    }

    let messages: Vec<_> = risks.iter().map(|risk| risk.message.as_str()).collect();
    let mut refusal = Problem::new(Code::NoConsent, messages.join("; "));
    refusal.help = risks
        .into_iter()
        .filter_map(|risk| risk.help)
        .reduce(|earlier, next| advice!("{}\n{}", earlier, next));
    Err(refusal.into())
}

/// The size of the targets' volumes in a backup.
fn saved_bytes(index: &BackupIndex, targets: &[RestoreTarget<'_>]) -> u64 {
    index
        .volumes
        .iter()
        .filter(|volume| {
            targets
                .iter()
                .any(|target| volume.belongs_to(target.workload))
        })
        .map(SavedVolume::size)
        .fold(0, u64::saturating_add)
}

/// Why a backup cannot give a workload its data. `None` if it can, or if the workload was added
/// later, and so had none.
async fn unusable_reason(
    verifier: &mut VolumeVerifier<'_>,
    index: &BackupIndex,
    workload: &DesiredWorkload,
) -> Result<Option<String>, Error> {
    if index.has_volumes_of(workload) {
        return verifier.find_damage(index, workload).await;
    }
    let was_skipped = index.has_flaw(workload, FlawKind::Skipped);
    Ok(was_skipped.then(|| format!("the backup `{}` has skipped it", index.name)))
}

/// Fails if the saved orderer or Kafka did not work again. All orderers depend on these copies.
fn check_ordering_service_recovered(
    index: &BackupIndex,
    targets: &[RestoreTarget<'_>],
) -> Result<(), Problem> {
    let has_failed_to_recover = targets
        .iter()
        .map(|target| target.workload)
        .filter(|workload| is_ordering_service(workload))
        .any(|workload| index.has_flaw(workload, FlawKind::FailedToRecover));
    if !has_failed_to_recover {
        return Ok(());
    }

    let message = format!(
        "the orderers may not start with their copy in `{}`",
        index.name
    );
    Err(Problem::new(Code::NoConsent, message).help(advice!(
        "{} shows other backups; to replace the ledgers with this one, add `--allow-destructive`",
        command::on_cluster("backup list")
    )))
}

fn is_ordering_service(workload: &DesiredWorkload) -> bool {
    // A node that the files lack has neither an org nor a component.
    let is_in_files = !workload.component.is_empty();
    workload.is_orderer() || (is_in_files && workload.is_broker())
}

fn lost_ordering_service_problem(
    index: &BackupIndex,
    workload: &DesiredWorkload,
    reason: &str,
) -> Problem {
    let message = format!("cannot restore `{}`, because {reason}", workload.key);
    Problem::new(Code::UnusableBackup, message).help(advice!(
        "if you have another copy of the store, copy its folder `{}` back; if your orderers are \
         healthy, restore only peers, with `--org ORG`; otherwise, {} shows other backups",
        pool_folder(index.pool),
        command::on_cluster("backup list")
    ))
}
