//! Carries out the cures of [`fabkube_reconcile::check_damage`].

use super::{Error, VolumeRun, helper_script};
use crate::plan::PART_SIZE;
use fabkube_deploy::controller::Journal;
use fabkube_deploy::controller::observe::{AfterSearch, PeerVolume};
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::{Code, Problem};
use fabkube_kubernetes::{StatefulSet, VOLUME_HELPER};
use fabkube_network::Role;
use fabkube_reconcile::PlanInput;
use fabkube_reconcile::damage::{Cure, QuorumRecovery, store_fault};
use fabkube_reconcile::hazard::Hazard;
use fabric_proto::block::last_stored_block;
use std::collections::BTreeSet;

/// A script that deletes the paths in its arguments from the volume, or everything if it has no
/// arguments. Each path disappears at once, so that an interruption leaves no half of a database.
const DISCARD_SCRIPT: &str = r#"cd /volume; rm -rf .discarded; [ $# != 0 ] || set -- * .[!.]*
    mkdir .discarded; n=0
    for path; do
        n=$((n + 1)); [ ! -e "$path" ] || [ "$path" = lost+found ] || mv "$path" .discarded/$n
    done
    sync; rm -rf .discarded"#;

/// A script that runs in the folder `$1` of the volume, if that exists. It fails if a folder on the
/// way cannot be listed, because the blocks in it would seem to be missing, and be deleted.
macro_rules! script_in_folder {
    ($script:literal) => {
        concat!(
            r#"cd /volume; set -f; IFS=/
            for part in $1; do [ -d "$part" ] || exit 0; cd "./$part"; ls >/dev/null; done
            set +f; "#,
            $script
        )
    };
}

// After the macro, which it uses.
mod emptying;

/// A script that prints the last two block files in the folder `$1`. The last one can be empty.
const LAST_BLOCK_FILES_SCRIPT: &str = script_in_folder!(
    r#"set -- blockfile_*; [ $# -lt 3 ] || shift $(($# - 2)); [ ! -e "$1" ] || cat "$@""#
);

/// A script that prints a tar archive of those paths in its arguments that exist.
const SEND_SCRIPT: &str = r#"cd /volume
    for path; do shift; [ ! -e "$path" ] || set -- "$@" "$path"; done; tar -c -f - "$@"
    read -r _"#;

/// A script that unpacks a tar archive from its input into the volume's folder `.received`.
const RECEIVE_SCRIPT: &str =
    "cd /volume; rm -rf .received; mkdir .received; tar -x -o -f - -C .received";

/// A script that moves the paths in its arguments into place, if [`RECEIVE_SCRIPT`] has unpacked
/// them.
const MOVE_RECEIVED_SCRIPT: &str = r#"cd /volume
    for path; do
        [ ! -e ".received/$path" ] || { mkdir -p "${path%/*}"; mv ".received/$path" "$path"; }
    done
    rm -rf .received; sync"#;

/// What `peer node rebuild-dbs` deletes, with the state first (fabric
/// `core/ledger/kvledger/drop_dbs.go`). Private data and the list of channels stay.
const PEER_DATABASES: [&str; 5] = [
    "ledgersData/stateLeveldb",
    "ledgersData/configHistory",
    "ledgersData/bookkeeper",
    "ledgersData/historyLeveldb",
    "ledgersData/chains/index",
];

const ORDERER_INDEX_DIR: &str = "index";

/// The volume with the data of a peer's CouchDB.
const COUCHDB_VOLUME: &str = "couchdb";

/// The ordinal of the one pod of a peer or an orderer.
const ONLY_POD_ORDINAL: usize = 0;

/// The paths that make [`VolumeRun::discard_paths`] delete everything.
const WHOLE_VOLUME: &[&str] = &[];

/// Whether the repair of a damaged node could be carried out.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RepairOutcome {
    /// The cure was carried out.
    Repaired,
    /// A peer that has started from a snapshot lacks the blocks for a rebuild. Nothing has changed.
    LacksBlocks,
    /// A peer's store of private data has this fault, so a rebuild cannot start from it. Nothing
    /// has changed.
    DamagedStore(String),
    /// A peer's blocks have a purge of private data, which a rebuild cannot pass. Nothing has changed.
    HasPurge,
    /// A peer's blocks could not be searched for a purge, for this reason. Nothing has changed.
    SearchFailed(String),
    /// A peer can only be emptied together with its private data, for this `reason` and with these
    /// possible `losses`. The cure does not cover that, so nothing has changed.
    NeedsConsent {
        reason: String,
        losses: BTreeSet<Hazard>,
    },
}

/// The folder that has one folder with block files for each channel.
fn chains_folder(role: Role) -> &'static str {
    match role {
        Role::Peer => "ledgersData/chains/chains",
        Role::Orderer => "chains",
    }
}

/// A block in a node's block files.
#[derive(PartialEq, Eq)]
struct StoredBlock {
    number: u64,
    header_hash: Vec<u8>,
}

impl StoredBlock {
    /// Stands for the last block of files that cannot be parsed.
    const UNREADABLE: Self = Self {
        number: 0,
        header_hash: Vec::new(),
    };

    fn is_hash_unknown(&self) -> bool {
        self.header_hash.is_empty()
    }
}

impl VolumeRun<'_> {
    /// Stops the nodes of a cure, changes their volumes, and starts them again, also after a
    /// failure. The user has accepted `accepted_cures` with it. `stop_signal` interrupts it.
    pub(crate) async fn apply_cure(
        &self,
        input: &PlanInput,
        cure: &Cure<'_>,
        accepted_cures: &[Cure<'_>],
        journal: &Journal,
        stop_signal: impl Future,
    ) -> Result<RepairOutcome, Error> {
        let live = self.live;
        let nodes = cure.nodes_to_stop();
        let work = async {
            live.check_no_unfinished_restore().await?;
            journal.begin(live).await;
            let workloads: Vec<_> = nodes
                .iter()
                .filter_map(|node| {
                    live.scope()
                        .stateful_sets()
                        .find(|workload| workload.key == node.key)
                })
                .collect();
            self.check_before_stopping(workloads.iter().copied())
                .await?;
            let stateful_sets = self.stop_workloads(&workloads).await?;
            let Some((first_stateful_set, other_stateful_sets)) = stateful_sets.split_first()
            else {
                return Ok(RepairOutcome::Repaired);
            };

            let outcome = match cure {
                Cure::RebuildDatabases(node) => {
                    self.discard_databases(node, first_stateful_set).await?
                }
                Cure::DeleteLedgers(node) if node.role == Role::Orderer => {
                    self.empty_orderer(node, first_stateful_set, accepted_cures)
                        .await?;
                    RepairOutcome::Repaired
                }
                Cure::DeleteLedgers(_) | Cure::DeletePrivateData(_) => {
                    Box::pin(self.empty_peer(input, cure, first_stateful_set, accepted_cures))
                        .await?
                }
                Cure::QuorumRecovery(recovery) => {
                    // The survivor is the first of the nodes to stop.
                    self.recover_quorum(recovery, first_stateful_set, other_stateful_sets)
                        .await?;
                    RepairOutcome::Repaired
                }
            };
            self.start_stopped_workloads().await?;
            Ok(outcome)
        };

        let result = self
            .run_until(stop_signal, self.with_leases(Box::pin(work)))
            .await;
        self.restart_if_left_stopped().await;
        result
    }

    /// Deletes a stopped peer's databases or a stopped orderer's block index, which the node
    /// rebuilds from its blocks at its next start.
    async fn discard_databases(
        &self,
        node: &DesiredNode,
        stateful_set: &StatefulSet,
    ) -> Result<RepairOutcome, Error> {
        self.with_data_helper_pod(stateful_set, async |helper_pod: &NamespacedName| {
            if node.role == Role::Orderer {
                self.discard_paths(stateful_set, helper_pod, &[ORDERER_INDEX_DIR])
                    .await?;
                return Ok(RepairOutcome::Repaired);
            }

            let find_markers_script = script_in_folder!("find . -name bootstrappingSnapshot.info");
            let snapshot_markers = self
                .exec(helper_pod, find_markers_script, &[chains_folder(node.role)])
                .await?;
            let has_joined_from_snapshot = !snapshot_markers.is_empty();
            if has_joined_from_snapshot {
                return Ok(RepairOutcome::LacksBlocks);
            }

            let volume = volume_in(helper_pod);
            match self
                .live
                .purged_channels(&volume, AfterSearch::Rebuild)
                .await
            {
                Ok(channels) if channels.is_empty() => {}
                Ok(_) => return Ok(RepairOutcome::HasPurge),
                Err(fabkube_kubernetes::Error::Rejected(reason)) => {
                    return Ok(RepairOutcome::SearchFailed(reason));
                }
                Err(error) => return Err(error.into()),
            }

            let store = volume.read_stopped_store(&self.live.cluster).await;
            if let Some(fault) = store_fault(node, &store) {
                return Ok(RepairOutcome::DamagedStore(fault));
            }

            self.discard_couchdb_and_paths(stateful_set, helper_pod, &PEER_DATABASES)
                .await?;
            Ok(RepairOutcome::Repaired)
        })
        .await
    }

    /// Copies the survivor's ledger of a channel, and its Raft log, to the other consenters. Fails
    /// if one of them has a block that would be lost.
    async fn recover_quorum(
        &self,
        recovery: &QuorumRecovery<'_>,
        survivor: &StatefulSet,
        other_consenters: &[StatefulSet],
    ) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let channel = recovery.channel;
        let wal_dir = format!("etcdraft/wal/{channel}");
        let snapshot_dir = format!("etcdraft/snapshot/{channel}");
        let block_dir = format!("chains/{channel}");
        let join_file = format!("pendingops/join/{channel}.join");
        let consensus_log_dirs = [wal_dir.as_str(), &snapshot_dir];

        let mut copied_dirs = Vec::new();
        if recovery.is_raft {
            copied_dirs.extend(consensus_log_dirs);
        }
        copied_dirs.push(block_dir.as_str());
        let paths_to_discard = [
            ORDERER_INDEX_DIR,
            &join_file,
            &block_dir,
            &wal_dir,
            &snapshot_dir,
        ];

        for consenter in other_consenters {
            let copy_ledger = async |source_pod: &NamespacedName, target_pod: &NamespacedName| {
                self.check_survivor_has_blocks(&consenter.key, channel, source_pod, target_pod)
                    .await?;

                self.progress
                    .note(&format!("copying `{channel}` to {}", consenter.key));
                cluster
                    .pipe(
                        helper_script(source_pod, SEND_SCRIPT, &copied_dirs),
                        helper_script(target_pod, RECEIVE_SCRIPT, &[]),
                    )
                    .await?;
                self.check_still_stopped(survivor).await?;
                self.discard_paths(consenter, target_pod, &paths_to_discard)
                    .await?;
                self.exec(target_pod, MOVE_RECEIVED_SCRIPT, &copied_dirs)
                    .await
                    .map(drop)
            };
            self.with_data_helper_pod(survivor, async |source_pod: &NamespacedName| {
                self.with_data_helper_pod(consenter, async |target_pod| {
                    copy_ledger(source_pod, target_pod).await
                })
                .await
            })
            .await?;
        }

        // A BFT log cannot be copied between nodes, so the survivor starts without one too.
        if !recovery.is_raft {
            self.with_data_helper_pod(survivor, async |pod| {
                self.discard_paths(survivor, pod, &consensus_log_dirs).await
            })
            .await?;
        }
        Ok(())
    }

    /// Refuses to overwrite a consenter's ledger that is ahead of the survivor's, or has forked.
    async fn check_survivor_has_blocks(
        &self,
        consenter: &NamespacedName,
        channel: &str,
        survivor_pod: &NamespacedName,
        consenter_pod: &NamespacedName,
    ) -> Result<(), Error> {
        let survivor_block = self
            .last_block(survivor_pod, Role::Orderer, channel)
            .await?;
        let consenter_block = self
            .last_block(consenter_pod, Role::Orderer, channel)
            .await?;
        let Some(consenter_block) = consenter_block else {
            return Ok(());
        };

        let survivor_has_block = survivor_block.is_some_and(|survivor_block| {
            survivor_block.number > consenter_block.number || survivor_block == consenter_block
        });
        if !survivor_has_block {
            return Err(last_copy_error(consenter, channel, consenter_block.number));
        }
        Ok(())
    }

    /// The last whole block of a channel, from the volume of a stopped node in the helper `pod`.
    /// `None` without block data; [`StoredBlock::UNREADABLE`] if no block is readable.
    async fn last_block(
        &self,
        pod: &NamespacedName,
        role: Role,
        channel: &str,
    ) -> Result<Option<StoredBlock>, Error> {
        let folder = format!("{}/{channel}", chains_folder(role));
        let arguments = [folder.as_str()];
        let script = helper_script(pod, LAST_BLOCK_FILES_SCRIPT, &arguments);
        let mut output = self.live.cluster.exec_reader(script).await?;
        let block_file_bytes = output.read_to_end(PART_SIZE).await?;
        output.finish().await?;

        if block_file_bytes.is_empty() {
            return Ok(None);
        }
        let block = match last_stored_block(&block_file_bytes) {
            Some((number, header_hash)) => StoredBlock {
                number,
                header_hash,
            },
            None => StoredBlock::UNREADABLE,
        };
        Ok(Some(block))
    }

    /// Runs `work` with a helper pod that mounts the volume `data` of a peer or an orderer.
    fn with_data_helper_pod<T>(
        &self,
        stateful_set: &StatefulSet,
        work: impl AsyncFnOnce(&NamespacedName) -> Result<T, Error>,
    ) -> impl Future<Output = Result<T, Error>> {
        self.with_helper_pod(stateful_set, "data", ONLY_POD_ORDINAL, work)
    }

    /// Empties a peer's CouchDB, and then deletes these paths of its volume in `data_helper_pod`.
    /// Blocks without a state are harmless, but a state without its blocks is not.
    async fn discard_couchdb_and_paths(
        &self,
        stateful_set: &StatefulSet,
        data_helper_pod: &NamespacedName,
        paths: &[&str],
    ) -> Result<(), Error> {
        self.schedule_external_couchdb_reset(&stateful_set.key, data_helper_pod)
            .await?;
        if stateful_set
            .data_volumes()
            .any(|name| name == COUCHDB_VOLUME)
        {
            self.with_helper_pod(
                stateful_set,
                COUCHDB_VOLUME,
                ONLY_POD_ORDINAL,
                async |couchdb_helper_pod| {
                    self.discard_paths(stateful_set, couchdb_helper_pod, WHOLE_VOLUME)
                        .await
                },
            )
            .await?;
        }
        self.discard_paths(stateful_set, data_helper_pod, paths)
            .await
    }

    /// Deletes `paths` from the volume in the helper `pod`, or everything if `paths` is empty.
    /// Fails if the StatefulSet has been changed or started meanwhile.
    async fn discard_paths(
        &self,
        set: &StatefulSet,
        pod: &NamespacedName,
        paths: &[&str],
    ) -> Result<(), Error> {
        self.check_still_stopped(set).await?;
        self.run_script(pod, DISCARD_SCRIPT, paths).await
    }
}

fn volume_in(helper_pod: &NamespacedName) -> PeerVolume {
    PeerVolume {
        pod: helper_pod.clone(),
        container: VOLUME_HELPER,
        path: "/volume",
    }
}

/// The refusal to delete a node's data, because it may have the last copy of block `number`.
fn last_copy_error(node: &NamespacedName, channel: &str, number: u64) -> Error {
    let message = format!(
        "`{node}` keeps its data, because no other orderer has shown its block {number} of \
         `{channel}`"
    );
    let help = "if an orderer that has it is down, start that one, and run this command again; \
                otherwise decide what to lose, as `fabkube explain damage` describes";
    Problem::new(Code::Damage, message).help(help).into()
}
