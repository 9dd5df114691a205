//! Lets restored peers fetch the blocks that are newer than their copies.
//!
//! The private data of these blocks may exist nowhere, and a peer usually waits a minute for it at
//! each one. `templates/peer/_start.sh` shortens that wait until the peer has caught up. It needs
//! only a folder on the volume, so the usual wait also returns if fabkube is killed.

use super::{Error, RestorableSubset, VolumeRun};
use crate::plan;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{advice, command};
use fabkube_kubernetes::{Backoff, Script};
use fabkube_network::{Paths, Role};
use fabkube_reconcile::Observed;
use std::collections::BTreeMap;
use tokio::time::Instant;

/// A script that asks a peer to catch up with the channels in its arguments. A file in the folder
/// exempts each other channel, whose orderers may be gone.
const REQUEST_CATCH_UP_SCRIPT: &str = r#"cd /volume; rm -rf restored; mkdir restored
    for folder in ledgersData/chains/chains/*; do
        [ ! -d "$folder" ] || touch "restored/${folder##*/}"
    done
    for channel; do rm -f "restored/$channel"; done; sync"#;

/// A script that fails while the peer with the data folder `$1` has its short wait.
const IS_OUT_OF_CATCH_UP_MODE_SCRIPT: &str = r#"[ ! -e "$1/short-wait" ]"#;

impl VolumeRun<'_> {
    /// Makes a peer catch up at its next start, and ignores other workloads. `pod` has its volume
    /// `data`.
    pub(super) async fn request_catch_up(
        &self,
        workload: &NamespacedName,
        pod: &NamespacedName,
    ) -> Result<(), Error> {
        let Some(peer) = self.desired_peer(workload) else {
            return Ok(());
        };
        let channels: Vec<_> = peer.channels.iter().map(String::as_str).collect();
        self.run_script(pod, REQUEST_CATCH_UP_SCRIPT, &channels)
            .await
    }

    /// Waits as long as the restored peers advance, and says whether they have caught up. A stall
    /// is only a warning, because the data is restored, and `apply` may have the cure.
    pub(crate) async fn wait_for_catch_up(
        &self,
        restored_subset: &RestorableSubset<'_>,
    ) -> Result<(), Error> {
        const MAX_LISTED_PEERS: usize = 3;

        let mut pending_peers = Vec::new();
        for target in &restored_subset.targets {
            let Some(peer) = self.desired_peer(&target.workload.key) else {
                continue;
            };
            if restored_subset.index.has_volumes_of(target.workload) {
                pending_peers.push(peer);
            } else {
                self.progress.note(&format!(
                    "note: `{}` is empty, and has no channel until the next `apply`",
                    peer.key
                ));
            }
        }
        if pending_peers.is_empty() {
            return Ok(());
        }

        self.progress.note("waiting for the peers to catch up");
        let started_at = Instant::now();
        let mut backoff = Backoff::new(self.timeout);
        let mut max_heights = BTreeMap::new();
        loop {
            // A peer restarts to leave catch-up mode. Check that first, so that the observation
            // below is from after the restart.
            let restarted_peers = self.peers_out_of_catch_up_mode(&pending_peers).await;
            let observed = self.observe_network().await?;
            pending_peers.retain(|peer| {
                let is_done = restarted_peers.contains(&peer.key)
                    && plan::has_caught_up(peer, &restored_subset.targets, &observed);
                !is_done
            });
            if pending_peers.is_empty() {
                let seconds = started_at.elapsed().as_secs();
                self.progress.note(&format!(
                    "the restored peers have caught up, after {seconds}s"
                ));
                return Ok(());
            }

            for &peer in &pending_peers {
                let height = total_height(peer, &observed);
                let max_height = max_heights.entry(&peer.key).or_insert(0);
                let is_behind = !plan::has_newest_blocks(peer, &observed);
                // Progress resets the timeout only while a peer is behind, or a busy channel would
                // prolong the wait indefinitely.
                if height > *max_height && is_behind {
                    *max_height = height;
                    backoff = Backoff::new(self.timeout);
                }
            }
            if !backoff.wait_for_retry().await {
                self.progress.advise(&advice!(
                    "warning: {} did not catch up; {} shows why",
                    list_at_most(
                        MAX_LISTED_PEERS,
                        pending_peers.iter().map(|peer| &peer.key.name)
                    ),
                    command::status()
                ));
                return Ok(());
            }
        }
    }

    fn desired_peer(&self, workload: &NamespacedName) -> Option<&DesiredNode> {
        self.live
            .desired
            .node(workload)
            .filter(|node| node.role == Role::Peer)
    }

    /// The peers that are known to have their usual wait for private data. Readiness would not
    /// show that, because a peer may lack a chaincode until `apply`.
    async fn peers_out_of_catch_up_mode(&self, peers: &[&DesiredNode]) -> Vec<NamespacedName> {
        let mut peer_keys = Vec::new();
        for peer in peers {
            let script = Script {
                pod: &peer.pod(),
                container: Role::Peer.as_str(),
                text: IS_OUT_OF_CATCH_UP_MODE_SCRIPT,
                arguments: &[Paths::STANDARD.peer_data],
            };
            if self.live.cluster.exec(script).await.is_ok() {
                peer_keys.push(peer.key.clone());
            }
        }
        peer_keys
    }
}

/// The number of blocks that a peer has in all its channels.
fn total_height(peer: &DesiredNode, observed: &Observed) -> u64 {
    peer.channels
        .iter()
        .filter_map(|channel| observed.ledger(peer, channel))
        .map(|ledger| ledger.height)
        .fold(0, u64::saturating_add)
}
