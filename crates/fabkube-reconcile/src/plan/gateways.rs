//! Restarts peers when their channel loses an orderer. The gateway of a peer that had the channel
//! at its start keeps the orderers of that moment, because it subscribes to updates too late
//! (fabric 2.5 and 3.1 `internal/peer/node/start.go`, serve).
//!
//! A peer may also wait for blocks at an orderer that has left, and keeps the connection open. It
//! restarts twice: to get its blocks from another orderer, and for its gateway once it has them.

use super::draft::Draft;
use super::planner::Planner;
use super::view::ChannelView;
use fabkube_channel::{ChannelSettings, SettingContent};
use std::collections::BTreeSet;

/// The orderers' addresses, each with the value that lists it.
fn orderer_endpoints(settings: &ChannelSettings) -> BTreeSet<String> {
    let mut endpoints = BTreeSet::new();
    for (key, setting) in settings {
        if key.is_orderer_addresses()
            && let SettingContent::Addresses(addresses) = &setting.content
        {
            endpoints.extend(addresses.iter().map(|address| format!("{key} {address}")));
        }
    }
    endpoints
}

impl ChannelView<'_> {
    /// Whether the files drop every orderer address that the channel has. Peers can fetch the
    /// block with the new addresses only from the old ones.
    pub(super) fn replaces_all_endpoints(&self) -> bool {
        self.comparison.is_some_and(|comparison| {
            let running_endpoints = orderer_endpoints(&comparison.running);
            !running_endpoints.is_empty()
                && running_endpoints.is_disjoint(&orderer_endpoints(&comparison.wanted))
        })
    }
}

impl<'a> Planner<'a> {
    /// Notes the pods that know removed orderers, in the record and for [`Self::restarts`].
    pub(super) fn record_stale_gateways(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        let Some(comparison) = view.comparison else {
            return;
        };
        if !self.desired.version.features().has_gateway {
            return;
        }

        // For a channel that its peer had at startup, a gateway keeps the orderers of that moment.
        let running_endpoints = orderer_endpoints(&comparison.running);
        let has_lost_endpoint =
            !draft.record.endpoints.is_subset(&running_endpoints) && !view.is_new;
        let will_lose_endpoint =
            !running_endpoints.is_subset(&orderer_endpoints(&comparison.wanted)) && !view.is_new;
        let recorded_stale_pods = std::mem::take(&mut draft.record.stale_gateways);
        let peers_with_old_endpoints = std::mem::take(&mut draft.record.peers_with_old_endpoints);
        draft.record.endpoints = running_endpoints;

        for &peer in &view.peers {
            let ledger = self.observed.ledger(peer, view.name());
            let lags = ledger.is_some_and(|ledger| view.lags(peer, ledger));
            let gateway_follows_config_updates =
                ledger.is_some_and(|ledger| ledger.has_joined_since_start);
            if (gateway_follows_config_updates && !lags) || self.lacks_ledger(peer, view.name()) {
                continue;
            }
            let name = peer.key.qualified();
            let had_old_endpoints = peers_with_old_endpoints.contains(&name);
            let has_caught_up = self.synced_ledger(peer, view).is_some();
            let pod = self.pod(peer);
            let is_recorded_as_stale =
                pod.is_some_and(|pod| recorded_stale_pods.contains(&pod.uid));
            let is_stale = has_lost_endpoint || is_recorded_as_stale || had_old_endpoints;
            if !has_caught_up && (had_old_endpoints || (is_stale && lags)) {
                draft.record.peers_with_old_endpoints.insert(name);
            }
            let Some(pod) = pod else {
                continue;
            };

            // A later pod is listed only once it has caught up, so that it gets the time for that.
            if has_lost_endpoint || is_recorded_as_stale || (had_old_endpoints && has_caught_up) {
                draft.record.stale_gateways.insert(pod.uid.clone());
            }
            if (is_stale || will_lose_endpoint) && self.scope.manages(&peer.org) {
                draft.has_stale_gateways |= is_stale;
                let can_catch_up = view
                    .observed
                    .is_some_and(|channel| channel.peers_that_can_catch_up.contains(&peer.key));
                // Restart only once the record has what the next round needs to know.
                let can_restart =
                    is_recorded_as_stale && (has_caught_up || (had_old_endpoints && can_catch_up));
                draft.gateway_restarts.insert(&peer.key, can_restart);
            }
        }
    }
}
