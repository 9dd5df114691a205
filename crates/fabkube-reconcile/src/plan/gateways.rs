//! Restarts peers when the orderers of their channel change. The gateway of a peer that had the
//! channel at its start keeps the orderers that it first saw, because it subscribes to updates too
//! late (fabric 2.5 and 3.1 `internal/peer/node/start.go`, serve).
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
    /// Notes the orderers' TLS CAs in the record. Returns whether the channel has gained such a CA
    /// or an endpoint since the last record, or without one, since its import.
    fn record_new_orderers(
        &self,
        view: &ChannelView<'a>,
        running_endpoints: &BTreeSet<String>,
        draft: &mut Draft<'a>,
    ) -> bool {
        let record = &mut draft.record;
        let mut has_new_orderers = if record.endpoints.is_empty() {
            !running_endpoints.is_empty()
                && self
                    .observed
                    .is_import_outdated(&self.input.project, view.name())
        } else {
            !running_endpoints.is_subset(&record.endpoints)
        };
        if view.desired.has_external_consenters
            && let Some(running) = self.observed.orderers(view.name())
        {
            has_new_orderers |= record.lacks_orderer_cas(&running);
            record.orderer_cas = running.tls_cas;
        }
        has_new_orderers && !view.is_new
    }

    /// Notes the pods that know earlier orderers, in the record and for [`Self::restarts`].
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
        let will_change_endpoints =
            running_endpoints != orderer_endpoints(&comparison.wanted) && !view.is_new;
        let has_new_orderers = self.record_new_orderers(view, &running_endpoints, draft);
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
            let has_missed_change =
                has_lost_endpoint || (has_new_orderers && !gateway_follows_config_updates);
            let is_stale = has_missed_change || is_recorded_as_stale || had_old_endpoints;
            if !has_caught_up && (had_old_endpoints || (is_stale && lags)) {
                draft.record.peers_with_old_endpoints.insert(name);
            }
            let Some(pod) = pod else {
                continue;
            };

            // A later pod is listed only once it has caught up, so that it gets the time for that.
            if has_missed_change || is_recorded_as_stale || (had_old_endpoints && has_caught_up) {
                draft.record.stale_gateways.insert(pod.uid.clone());
            }
            if (is_stale || will_change_endpoints) && self.scope.manages(&peer.org) {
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
