//! Empties a stopped node, unless that takes away the last copy of a block or of private data.

use super::{
    PEER_DATABASES, RepairOutcome, StoredBlock, WHOLE_VOLUME, chains_folder, last_copy_error,
    volume_in,
};
use crate::transfer::{Error, VolumeRun};
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_kubernetes::StatefulSet;
use fabkube_network::Role;
use fabkube_reconcile::PlanInput;
use fabkube_reconcile::damage::{Cure, reason_not_to_keep_store};
use fabkube_reconcile::hazard::Hazard;
use fabkube_reconcile::observed::{PrivateStore, StoreError};
use fabkube_reconcile::plan::check_emptying;
use std::collections::BTreeSet;

/// The folders that are deleted to empty a peer. Installed packages stay. Snapshots go, because
/// they could pass a fork on to another peer.
const PEER_LEDGERS: [&str; 3] = ["snapshots", "transientstore", "ledgersData"];

/// What is left of [`PEER_LEDGERS`] without [`PEER_DATABASES`] and the private data, including that
/// of uncommitted transactions. The list of channels goes last: a join would fail at old blocks, and
/// Fabric then deletes the private data.
const PEER_BLOCKS: [&str; 5] = [
    "snapshots",
    "ledgersData/couchdbRedoLogs",
    "ledgersData/fileLock",
    "ledgersData/chains",
    "ledgersData/ledgerProvider",
];

impl VolumeRun<'_> {
    /// Deletes all ledgers of a stopped orderer.
    pub(super) async fn empty_orderer(
        &self,
        orderer: &DesiredNode,
        stateful_set: &StatefulSet,
        accepted_cures: &[Cure<'_>],
    ) -> Result<(), Error> {
        self.with_data_helper_pod(stateful_set, async |helper_pod: &NamespacedName| {
            self.check_blocks_survive(orderer, helper_pod, accepted_cures)
                .await?;
            self.discard_paths(stateful_set, helper_pod, WHOLE_VOLUME)
                .await
        })
        .await
    }

    /// Deletes all ledgers of a stopped peer, and its private data if `cure` covers that.
    pub(super) async fn empty_peer(
        &self,
        input: &PlanInput,
        cure: &Cure<'_>,
        stateful_set: &StatefulSet,
        accepted_cures: &[Cure<'_>],
    ) -> Result<RepairOutcome, Error> {
        let peer = cure.main_node();
        let store = self
            .with_data_helper_pod(stateful_set, async |helper_pod: &NamespacedName| {
                self.check_blocks_survive(peer, helper_pod, accepted_cures)
                    .await?;
                let volume = volume_in(helper_pod);
                Ok(volume.read_stopped_store(&self.live.cluster).await)
            })
            .await?;

        let (reason, accepted_losses) = match cure {
            Cure::DeletePrivateData(deletion) => {
                (Some(deletion.reason.clone()), Some(&deletion.losses))
            }
            _ => (reason_not_to_keep_store(&input.desired, peer, &store), None),
        };
        let paths = if let Some(reason) = reason {
            let losses = self.find_losses(input, peer, store, accepted_cures).await?;
            let is_accepted = accepted_losses.is_some_and(|accepted| {
                (losses.iter()).all(|loss| accepted.iter().any(|known| known.id == loss.id))
            });
            if !is_accepted {
                return Ok(RepairOutcome::NeedsConsent { reason, losses });
            }
            PEER_LEDGERS.to_vec()
        } else {
            // Damaged block files can hide the last blocks. If the orderers have lost these, the
            // peer would take the private data of new blocks from its store.
            for (channel, ledger) in store.iter().flatten() {
                let block = StoredBlock {
                    number: ledger.height.saturating_sub(1),
                    ..StoredBlock::UNREADABLE
                };
                if !self
                    .block_survives_cures(channel, &block, accepted_cures)
                    .await
                {
                    return Err(last_copy_error(&peer.key, channel, block.number));
                }
            }
            [&PEER_DATABASES[..], &PEER_BLOCKS].concat()
        };

        // A helper pod would not have outlived a long look at the other peers.
        self.with_data_helper_pod(stateful_set, async |helper_pod: &NamespacedName| {
            self.discard_couchdb_and_paths(stateful_set, helper_pod, &paths)
                .await
        })
        .await?;
        Ok(RepairOutcome::Repaired)
    }

    /// The possible losses if the `store` of a stopped peer is deleted.
    async fn find_losses(
        &self,
        input: &PlanInput,
        peer: &DesiredNode,
        store: Result<PrivateStore, StoreError>,
        accepted_cures: &[Cure<'_>],
    ) -> Result<BTreeSet<Hazard>, Error> {
        let emptied_nodes = emptied_nodes(accepted_cures);
        let mut observed = self.observe_network().await?;
        observed.private_data.stores.insert(peer.key.clone(), store);
        self.live
            .add_unread_stores(&mut observed, |observed| {
                check_emptying(input, observed, peer, &emptied_nodes).unread_stores
            })
            .await;
        Ok(check_emptying(input, &observed, peer, &emptied_nodes).losses)
    }

    /// Fails if a stopped node, whose volume is in `helper_pod`, may have the last copy of a block.
    async fn check_blocks_survive(
        &self,
        node: &DesiredNode,
        helper_pod: &NamespacedName,
        accepted_cures: &[Cure<'_>],
    ) -> Result<(), Error> {
        let list_channels_script = script_in_folder!("ls");
        let channels = self
            .exec(
                helper_pod,
                list_channels_script,
                &[chains_folder(node.role)],
            )
            .await?;
        for channel in channels.lines() {
            if let Some(block) = self.last_block(helper_pod, node.role, channel).await?
                && !self
                    .block_survives_cures(channel, &block, accepted_cures)
                    .await
            {
                return Err(last_copy_error(&node.key, channel, block.number));
            }
        }
        Ok(())
    }

    /// Whether a block survives `accepted_cures`: an orderer that is not emptied has it, or the
    /// channel's orderers belong to other companies. Nodes fetch blocks only from orderers.
    async fn block_survives_cures(
        &self,
        channel: &str,
        block: &StoredBlock,
        accepted_cures: &[Cure<'_>],
    ) -> bool {
        let desired = &self.live.desired;
        for node in &desired.nodes {
            let will_be_emptied = emptied_nodes(accepted_cures).contains(&&node.key);
            if node.role != Role::Orderer || will_be_emptied {
                continue;
            }
            // The first orderer that has a block with this number decides.
            if let Ok(blocks) = self.live.block_stream(node, channel)
                && let Ok(hashes) = blocks.hashes(block.number).await
            {
                return block.is_hash_unknown() || hashes.header == block.header_hash;
            }
        }

        // Other companies' orderers cannot be queried. If there are any, assume they have it.
        desired.channel(channel).is_some_and(|desired_channel| {
            let has_no_own_orderer = desired
                .nodes_of(desired_channel)
                .all(|node| node.role == Role::Peer);
            desired_channel.has_external_consenters || has_no_own_orderer
        })
    }
}

fn emptied_nodes<'a>(cures: &[Cure<'a>]) -> Vec<&'a NamespacedName> {
    let emptying_cures = cures.iter().filter(|cure| cure.empties_node());
    emptying_cures.map(|cure| &cure.main_node().key).collect()
}
