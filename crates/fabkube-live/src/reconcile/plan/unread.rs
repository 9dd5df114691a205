//! Which channels a plan cannot judge yet, because no node shows their present state.

use super::planner::Planner;
use super::view::ChannelView;

impl ChannelView<'_> {
    /// Whether only the project's orderers order the channel. Otherwise, it may have run for years,
    /// although the project's nodes are empty.
    pub(super) fn is_ordered_by_project(&self) -> bool {
        !self.orderers.is_empty() && !self.desired.has_other_consenters
    }

    /// Whether it is certain that the channel has no transactions, and so no chaincodes.
    pub(super) fn is_unused(&self) -> bool {
        let has_only_genesis_block = self.height == 1;
        !self.is_shared() && self.is_ordered_by_project() && (self.is_new || has_only_genesis_block)
    }
}

impl<'a> Planner<'a> {
    /// Whether a channel may need steps of this run that cannot be planned yet.
    pub(super) fn is_unread(&self, view: &ChannelView<'a>) -> bool {
        let manages_peers = self.manages_any(&view.peers);
        if view.comparison.is_none() || self.may_show_old_blocks(view) {
            return manages_peers || self.manages_any(&view.orderers);
        }

        let has_synced_peer = self.has_synced_peer(view);
        let are_definitions_read = view.desired.chaincodes.iter().all(|chaincode| {
            let answer = view
                .observed
                .and_then(|channel| channel.chaincodes.get(&chaincode.name));
            has_synced_peer && matches!(answer, Some(Ok(_)))
        });
        manages_peers && !are_definitions_read && !view.is_unused()
    }

    /// Whether any peer has the channel's highest known block.
    pub(super) fn has_synced_peer(&self, view: &ChannelView<'_>) -> bool {
        view.peers
            .iter()
            .any(|peer| self.synced_ledger(peer, view).is_some())
    }

    /// Whether new nodes are still fetching a channel that moves into the cluster. Its past must not
    /// become the base of steps, or of its first record. Partners' channels are exempt, because a
    /// peer is not ready until it is admitted to all of them.
    pub(super) fn is_moving_in(&self, view: &ChannelView<'_>) -> bool {
        !view.has_record_or_digests() && !view.is_shared() && self.may_show_old_blocks(view)
    }

    /// Whether orderers outside the project may be far ahead of all its nodes. A new peer becomes
    /// ready only when it has their newest block.
    fn may_show_old_blocks(&self, view: &ChannelView<'_>) -> bool {
        view.desired.has_other_consenters
            && !view.peers.iter().chain(&view.orderers).any(|node| {
                self.is_ready(node)
                    && self
                        .synced_ledger(node, view)
                        .is_some_and(|ledger| !ledger.is_passive)
            })
    }
}
