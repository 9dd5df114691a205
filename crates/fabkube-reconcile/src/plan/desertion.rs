//! Notices when an org's last peers leave a shared channel before the channel has removed the org.
//! Its endorsement policies still count the org, so the transactions of all other members can fail.

use super::planner::Planner;
use crate::hazard::{Harm, Hazard};
use fabkube_desired::NamespacedName;
use fabkube_network::Role;
use fabric_client::Error;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// The hazard of taking a peer of this org out of a channel. `None` if the org keeps a peer
    /// there, if the channel has no other company, or if it is known to have removed the org.
    pub(super) fn desertion_hazard(&self, msp_id: &str, channel: &str) -> Option<Hazard> {
        let observed = self.observed;
        let nodes = self.desired.nodes.iter();
        let mut peers = nodes.filter(|node| node.role == Role::Peer && node.msp_id == msp_id);
        let keeps_peer = peers
            .clone()
            .any(|peer| peer.channels.iter().any(|name| name == channel));
        // Orderers do not deliver the block that removes an org to its peers.
        let is_refused = peers.any(|peer| {
            let ledger = observed.ledger(peer, channel);
            ledger.is_some_and(|ledger| ledger.is_refused_by_orderers)
        });

        let config = observed
            .channels
            .get(channel)
            .and_then(|channel| channel.config.as_ref());
        let members = observed
            .membership(channel)
            .map(|membership| &membership.anchor_peer_counts);
        let is_removed = is_refused
            || matches!(config, Some(Err(Error::Denied(_))))
            || members.is_some_and(|members| !members.contains_key(msp_id));

        let is_external =
            |member: &String| self.desired.orgs.iter().all(|org| org.msp_id != *member);
        let is_shared = match observed.inventory.records.get(channel) {
            Some(record) => record.is_shared,
            // Jobs write no record.
            None => members.is_some_and(|members| members.keys().any(is_external)),
        };

        let harm = Harm::DesertsChannel {
            msp_id: msp_id.to_owned(),
            channel: channel.to_owned(),
        };
        (is_shared && !keeps_peer && !is_removed).then(|| harm.identified_by(&[channel, msp_id]))
    }

    /// The hazards of deleting a peer that the files no longer have, for each channel in which its
    /// org has had peers.
    pub(super) fn desertions_by_removing(&self, peer: &NamespacedName) -> Vec<Hazard> {
        let workload = self.observed.workloads.get(peer);
        let Some(msp_id) = workload.and_then(|workload| workload.msp_id.as_deref()) else {
            return Vec::new();
        };
        // The same edit may have taken the channel out of the files.
        let channels: BTreeSet<_> = (self.desired.channels.iter())
            .map(|channel| &channel.name)
            .chain(self.observed.inventory.records.keys())
            .collect();
        channels
            .into_iter()
            .filter(|channel| {
                let digests = self.stored_digests(channel);
                digests.iter().any(|digests| digests.has_peers_of(msp_id))
            })
            .filter_map(|channel| self.desertion_hazard(msp_id, channel))
            .collect()
    }
}
