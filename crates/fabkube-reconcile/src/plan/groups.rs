//! Puts a channel's differences into the groups of [`UpdateOrder`], and divides them by who signs.

use super::difference::Difference;
use super::planner::Planner;
use super::view::ChannelView;
use fabkube_channel::{UpdateGroup, UpdateOrder};
use fabkube_desired::DesiredNode;
use std::collections::BTreeMap;

/// The differences in each update group. A group without differences has no entry.
pub(super) type DifferencesByGroup<'d, 'a> = BTreeMap<UpdateGroup, Vec<&'d Difference<'a>>>;

impl<'a> Planner<'a> {
    /// Sorts the differences that this run applies into their groups. `lost_orderers` comes from
    /// [`Self::lost_orderers`].
    pub(super) fn group_differences<'d>(
        &self,
        view: &ChannelView<'a>,
        differences: &[&'d Difference<'a>],
        lost_orderers: &[&DesiredNode],
    ) -> DifferencesByGroup<'d, 'a> {
        let update_order = UpdateOrder {
            differences: differences
                .iter()
                .map(|difference| (difference.key, difference.operation()))
                .collect(),
            is_migration: view.is_migrating(),
        };
        let mut groups = DifferencesByGroup::new();
        for &difference in differences {
            let group = match update_order.group_of(difference.key, difference.operation()) {
                // `UpdateOrder` does not know who must sign, so this group is divided further.
                UpdateGroup::OwnSettings => self.setting_group(difference, view),
                group => group,
            };
            groups.entry(group).or_default().push(difference);
        }

        if let Some(consenter_changes) = groups.get_mut(&UpdateGroup::Consensus) {
            consenter_changes.sort_by_key(|difference| difference.consenter_address());
        }
        if let Some(after_consensus) = groups.get_mut(&UpdateGroup::AfterConsensus) {
            // Changes of ordering orgs come last.
            after_consensus.sort_by_key(|difference| difference.key.is_ordering_org());
        }

        if view.is_shared() && !view.is_migrating() && lost_orderers.is_empty() {
            self.merge_shared_updates(&mut groups);
        }
        groups
    }

    fn setting_group(&self, difference: &Difference<'a>, view: &ChannelView<'a>) -> UpdateGroup {
        if !self.can_sign(difference.required_signers) {
            UpdateGroup::SharedSettings
        } else if difference.revoking_msp_id().is_some() && !self.awaits_restarts(view, difference)
        {
            UpdateGroup::Revocations
        } else {
            UpdateGroup::OwnSettings
        }
    }

    /// Merges all that other companies must sign into one update, so that they sign only once. This
    /// exception to the groups applies only if exactly one consenter is added or removed.
    fn merge_shared_updates(&self, groups: &mut DifferencesByGroup<'_, 'a>) {
        let Some(&[only_consenter_change]) = groups.get(&UpdateGroup::Consensus).map(Vec::as_slice)
        else {
            return;
        };
        let changes_existing_consenter =
            only_consenter_change.running.is_some() && only_consenter_change.wanted.is_some();
        // An update is shared if other companies must sign it, that is, if we cannot sign it alone.
        if changes_existing_consenter || self.can_sign(only_consenter_change.required_signers) {
            return;
        }

        let shared_later_changes: Vec<_> = groups
            .entry(UpdateGroup::AfterConsensus)
            .or_default()
            .extract_if(.., |difference| !self.can_sign(difference.required_signers))
            .collect();
        let has_other_shared_changes =
            groups.contains_key(&UpdateGroup::SharedSettings) || !shared_later_changes.is_empty();
        if has_other_shared_changes {
            groups.remove(&UpdateGroup::Consensus);
            let shared_settings = groups.entry(UpdateGroup::SharedSettings).or_default();
            shared_settings.push(only_consenter_change);
            shared_settings.extend(shared_later_changes);
        }
        groups.retain(|_, differences| !differences.is_empty());
    }
}
