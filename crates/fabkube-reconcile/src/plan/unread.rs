//! Which channels a plan cannot judge yet, because no node shows their present state.

use super::planner::Planner;
use super::view::ChannelView;
use fabkube_desired::DesiredNode;
use fabric_client::Error;

impl ChannelView<'_> {
    /// Whether only the project's orderers order the channel. Otherwise, it may have run for years,
    /// although the project's nodes are empty.
    pub(super) fn is_ordered_by_project(&self) -> bool {
        !self.orderers.is_empty() && !self.desired.has_external_consenters
    }

    /// Whether it is certain that the channel has no transactions, and so no chaincodes.
    pub(super) fn has_no_transactions(&self) -> bool {
        let has_only_genesis_block = self.height == 1;
        !self.is_shared() && self.is_ordered_by_project() && (self.is_new || has_only_genesis_block)
    }
}

impl<'a> Planner<'a> {
    /// Whether a channel may need steps of this run that cannot be planned yet.
    pub(super) fn is_unread(&self, view: &ChannelView<'a>) -> bool {
        let manages_peers = self.manages_any(&view.peers);
        let is_config_unknown = view.comparison.is_none();
        if is_config_unknown || self.may_show_old_blocks(view) {
            return manages_peers || self.manages_any(&view.orderers);
        }

        if !manages_peers || view.has_no_transactions() {
            return false;
        }

        let has_synced_peer = self.has_synced_peer(view);
        view.desired.chaincodes.iter().any(|chaincode| {
            let observed_definition = view
                .observed
                .and_then(|channel| channel.chaincodes.get(&chaincode.name));
            let is_definition_read = has_synced_peer && matches!(observed_definition, Some(Ok(_)));
            !is_definition_read
        })
    }

    /// Whether any peer has the channel's highest known block.
    pub(super) fn has_synced_peer(&self, view: &ChannelView<'_>) -> bool {
        view.peers
            .iter()
            .any(|peer| self.synced_ledger(peer, view).is_some())
    }

    /// Whether new nodes are still fetching a channel that moves into the cluster. Its past must not
    /// become the base of steps, or of its first record.
    pub(super) fn is_moving_into_cluster(&self, view: &ChannelView<'_>) -> bool {
        // The orderers of a founder may have to join before any peer can catch up.
        let is_among_consenters = !view.quorum.own_consenters.is_empty();
        let may_all_stay_unready = view
            .peers
            .iter()
            .all(|peer| self.may_stay_unready(peer, view));
        let would_wait_in_vain = view.is_shared() && (is_among_consenters || may_all_stay_unready);
        !view.has_record_or_digests() && !would_wait_in_vain && self.may_show_old_blocks(view)
    }

    /// Whether a peer may not become ready even with all blocks of this channel, because it also
    /// needs a chaincode, and admission to its other channels.
    fn may_stay_unready(&self, peer: &DesiredNode, view: &ChannelView<'_>) -> bool {
        let is_excluded_elsewhere = self
            .observed
            .ledgers(peer)
            .into_iter()
            .flatten()
            .filter(|(channel, _)| channel.as_str() != view.name())
            .any(|(_, ledger)| match ledger {
                Ok(ledger) => ledger.is_refused_by_orderers,
                Err(error) => matches!(error, Error::Denied(_)),
            });
        let skips_chaincodes = self.scope.limits.chaincodes.is_some();
        is_excluded_elsewhere || skips_chaincodes
    }

    /// Whether orderers outside the project may be far ahead of all its nodes. A new peer becomes
    /// ready only when it has their newest block.
    pub(super) fn may_show_old_blocks(&self, view: &ChannelView<'_>) -> bool {
        view.desired.has_external_consenters
            && !view.peers.iter().chain(&view.orderers).any(|node| {
                self.is_ready(node)
                    && self
                        .synced_ledger(node, view)
                        .is_some_and(|ledger| !ledger.is_passive_orderer)
            })
    }
}
