//! Restarts peers when their channel loses an orderer. The gateway of a peer that had the channel
//! at its start keeps the orderers of that moment, because it subscribes to updates too late
//! (fabric 2.5 and 3.1 `internal/peer/node/start.go`, serve).

use super::draft::Draft;
use super::planner::Planner;
use super::view::View;
use fabkube_generate::channel::ChannelSettings;
use std::collections::BTreeSet;

/// The orderers' addresses, each with the value that lists it.
fn endpoints(settings: &ChannelSettings) -> BTreeSet<String> {
    let mut endpoints = BTreeSet::new();
    for (key, setting) in settings.iter().filter(|(key, _)| key.lists_orderers()) {
        for address in setting.facts.keys() {
            endpoints.insert(format!("{key} {address}"));
        }
    }
    endpoints
}

impl View<'_> {
    /// Whether the files drop every orderer address that the channel has. Peers can fetch the
    /// block with the new addresses only from the old ones.
    pub(super) fn replaces_all_endpoints(&self) -> bool {
        self.comparison.is_some_and(|comparison| {
            let running = endpoints(&comparison.running);
            !running.is_empty() && running.is_disjoint(&endpoints(&comparison.wanted))
        })
    }
}

impl<'a> Planner<'a> {
    /// Notes the pods that know removed orderers, in the record and for [`Self::restarts`].
    pub(super) fn find_stale_gateways(&self, view: &View<'a>, out: &mut Draft<'a>) {
        let Some(comparison) = view.comparison else {
            return;
        };
        if !self.desired.version.features().gateway {
            return;
        }
        let running = endpoints(&comparison.running);
        let has_lost = !out.record.endpoints.is_subset(&running) && !view.is_new;
        let will_lose = !running.is_subset(&endpoints(&comparison.wanted)) && !view.is_new;
        let known = std::mem::take(&mut out.record.stale_gateways);
        out.record.endpoints = running;

        for &peer in &view.peers {
            let ledger = self.observed.ledger(peer, view.name());
            let is_following = ledger.is_some_and(|ledger| ledger.has_joined_since_start);
            if is_following || self.lacks_ledger(peer, view.name()) {
                continue;
            }
            let Some(pod) = self.pod(peer) else {
                continue;
            };
            let is_stale = has_lost || known.contains(&pod.uid);
            if is_stale {
                out.record.stale_gateways.insert(pod.uid.clone());
            }
            if (is_stale || will_lose) && self.scope.manages(&peer.org) {
                out.has_stale_gateways |= is_stale;
                // The pod must be in the record, and the peer must restart with the new config.
                let is_due = known.contains(&pod.uid) && self.synced(peer, view).is_some();
                out.stale_gateways.insert(&peer.key, is_due);
            }
        }
    }
}
