//! Joins a peer to a channel with a snapshot of another peer.

use super::{Error, Executor, ignore_already_exists, peer_script};
use crate::controller::NodeFailure;
use crate::controller::ledger::{POLL_PERIOD, at_node};
use fabkube_desired::DesiredNode;
use fabkube_network::Paths;
use fabric_client::peer::PeerClient;

// Each script gets a folder as `$1`.
const PACK_SCRIPT: &str = r#"tar -c -C "$1" .; read -r _"#;
const UNPACK_SCRIPT: &str = r#"rm -rf "$1"; mkdir -p "$1"; tar -x -m -C "$1""#;
const REMOVE_SCRIPT: &str = r#"rm -rf "$1""#;
const LIST_SCRIPT: &str = r#"ls "$1""#;
/// A script that deletes the snapshots of the block `$2` and of later ones.
const REMOVE_NEWEST_SCRIPT: &str = r#"for snapshot in "$1"/[0-9]*; do
        if [ "${snapshot##*/}" -ge "$2" ] 2>/dev/null; then rm -rf "$snapshot"; fi
    done"#;

/// The block number that makes a peer create a snapshot at its newest block.
const NEWEST_BLOCK: u64 = 0;

impl Executor<'_> {
    /// Joins the peer `node` to a channel with a snapshot that the peer `source` creates, and waits
    /// for the import.
    pub(super) async fn join_by_snapshot(
        &self,
        node: &DesiredNode,
        source: &DesiredNode,
        channel: &str,
    ) -> Result<(), Error> {
        let cluster = &self.live.cluster;
        let peer = self.live.peer_as_admin(node).map_err(at_node(node))?;
        let pod = node.pod();
        let import_dir = format!("{}/snapshots/import", Paths::STANDARD.peer_data);

        // First wait for any import that an interrupted run has started.
        let is_already_imported = wait_for_import(&peer, channel)
            .await
            .map_err(at_node(node))?;
        if !is_already_imported {
            let snapshot_dir = self.create_snapshot(source, channel).await?;
            cluster
                .pipe(
                    peer_script(&source.pod(), PACK_SCRIPT, &[&snapshot_dir]),
                    peer_script(&pod, UNPACK_SCRIPT, &[&import_dir]),
                )
                .await?;

            ignore_already_exists(node, peer.join_by_snapshot(&import_dir).await)?;
            let is_imported = wait_for_import(&peer, channel)
                .await
                .map_err(at_node(node))?;
            if !is_imported {
                let reason = "it could not import the snapshot; its log says why".to_owned();
                return Err(NodeFailure::new(node, fabric_client::Error::Refused(reason)).into());
            }
        }
        cluster
            .exec(peer_script(&pod, REMOVE_SCRIPT, &[&import_dir]))
            .await?;
        Ok(())
    }

    /// Makes a peer create a snapshot at its newest block, and returns the snapshot's folder in its
    /// pod. The snapshot is kept.
    async fn create_snapshot(&self, source: &DesiredNode, channel: &str) -> Result<String, Error> {
        let peer = self.live.peer_as_admin(source).map_err(at_node(source))?;
        let data_dir = Paths::STANDARD.peer_data;
        let snapshots_dir = format!("{data_dir}/snapshots/completed/{channel}");
        let pod = source.pod();

        // Any snapshot that could pass for the new one may be from an earlier channel with this
        // name. A peer would not replace it, because it creates no second one of the same block.
        let old_height = peer.height(channel).await.map_err(at_node(source))?;
        let first_new_block = old_height.saturating_sub(1);
        let arguments = [snapshots_dir.as_str(), &first_new_block.to_string()];
        self.live
            .cluster
            .exec(peer_script(&pod, REMOVE_NEWEST_SCRIPT, &arguments))
            .await?;

        ignore_already_exists(source, peer.request_snapshot(channel, NEWEST_BLOCK).await)?;
        let height = peer.height(channel).await.map_err(at_node(source))?;
        loop {
            let pending_blocks = peer
                .pending_snapshots(channel)
                .await
                .map_err(at_node(source))?;
            // Users can request snapshots of future blocks, so don't wait for those.
            let is_snapshot_done = pending_blocks.iter().all(|block| *block > height);
            if is_snapshot_done {
                break;
            }
            tokio::time::sleep(POLL_PERIOD).await;
        }

        let listing = self
            .live
            .cluster
            .exec(peer_script(&pod, LIST_SCRIPT, &[&snapshots_dir]))
            .await?;
        let newest_block = listing
            .lines()
            .filter_map(|dir_name| dir_name.parse::<u64>().ok())
            .filter(|block| *block >= first_new_block)
            .max()
            .ok_or_else(|| {
                fabric_client::Error::NotFound(format!("`{snapshots_dir}` has no new snapshot"))
            })
            .map_err(at_node(source))?;
        Ok(format!("{snapshots_dir}/{newest_block}"))
    }
}

/// Waits until a peer imports no snapshot, and returns whether it has the channel.
async fn wait_for_import(peer: &PeerClient, channel: &str) -> fabric_client::Result<bool> {
    while peer.is_joining_by_snapshot().await? {
        tokio::time::sleep(POLL_PERIOD).await;
    }
    Ok(peer.channels().await?.iter().any(|name| name == channel))
}
