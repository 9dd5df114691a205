//! Peers that could not reach their database while they loaded a ledger. Fabric tries that only
//! once, so such a peer runs without the channel until it restarts, although nothing is damaged.

use crate::Observed;
use crate::observed::PodState;
use fabkube_desired::DesiredNode;
use fabric_client::symptom::is_machine_failure;

/// An undamaged ledger that a running peer has failed to load.
pub(crate) struct UnloadedLedger<'a> {
    pub channel: &'a str,
    /// The line in which the peer has logged the failure.
    pub log_line: &'a str,
}

impl UnloadedLedger<'_> {
    /// What is wrong, as the text that follows the peer's name.
    pub(crate) fn message(&self) -> String {
        format!(
            "runs without its ledger of `{}`, because it could not reach its data when it started",
            self.channel
        )
    }
}

impl Observed {
    /// A ledger that a peer has failed to load for another reason than damage, if there is one.
    pub(crate) fn unloaded_ledger(&self, peer: &DesiredNode) -> Option<UnloadedLedger<'_>> {
        let (channel, log_line) = self
            .nodes
            .get(&peer.key)?
            .unloaded_channels
            .iter()
            .find(|(_, log_line)| is_machine_failure(log_line))?;
        Some(UnloadedLedger { channel, log_line })
    }

    /// Whether this run has already restarted a peer for an unloaded ledger, and it has a new pod.
    pub(crate) fn was_restarted_to_load_ledger(&self, peer: &DesiredNode) -> bool {
        let old_pod_uid = self.pods_ended_to_load_ledgers.get(&peer.key);
        old_pod_uid
            .zip(self.pod(peer))
            .is_some_and(|(old_uid, pod)| pod.uid != *old_uid)
    }

    /// Whether a peer has an unloaded ledger, and a restart can cure that now: its database
    /// answers, and no restart has failed to help.
    pub(crate) fn can_restart_load_ledger(&self, peer: &DesiredNode) -> bool {
        if self.unloaded_ledger(peer).is_none() || self.was_restarted_to_load_ledger(peer) {
            return false;
        }

        let do_containers_run = self
            .pod(peer)
            .is_some_and(|pod| matches!(pod.state, PodState::Ready | PodState::NotReady));
        let has_failed_database_check = self.nodes[&peer.key]
            .details
            .iter()
            .any(|check| check.starts_with("couchdb:"));
        do_containers_run && !has_failed_database_check
    }
}
