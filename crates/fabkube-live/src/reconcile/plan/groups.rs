//! The order in which a channel's differences are applied. [`Group`] lists the groups in that
//! order, and [`Planner::group_of`] says which one a difference belongs to.

use super::difference::Difference;
use super::migration;
use super::planner::Planner;
use super::view::View;
use fabkube_generate::desired::Node;
use std::collections::BTreeMap;

/// Differences that are applied together, in the order of their updates. An update that has to
/// wait does not hold up those of later groups, except where a group says so.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Group {
    /// Revocations that this run can sign and apply now. They come first, because a stolen key
    /// works until the channel has its revocation.
    Revocations,
    /// All other settings that this run can sign. They have an update of their own, so that they
    /// do not wait for other companies.
    OwnSettings,
    /// Settings that also need the signatures of others.
    SharedSettings,
    /// Consenters, with one update for each, because Fabric changes only one at a time. They come
    /// after the settings, which add the organization and the CAs of a new consenter. A new
    /// consensus type is a single update instead, and waits for all earlier groups.
    Consensus,
    /// Settings that wait until the consenters have changed. Peers must not get the address of an
    /// orderer that cannot serve them yet, and consenters must leave before their org does.
    AfterConsensus,
}

/// The groups that have at least one difference.
pub(super) type Groups<'d, 'a> = BTreeMap<Group, Vec<&'d Difference<'a>>>;

/// What all differences of a channel change together. The group of each one depends on this.
struct Changes {
    consensus: bool,
    /// Whether a consenter is added, and the orderers' addresses can wait for that.
    defers_addresses: bool,
}

impl Changes {
    fn new(view: &View<'_>, differences: &[&Difference<'_>]) -> Self {
        let mut consensus = false;
        let mut adds_consenter = false;
        let mut changes_capabilities = false;
        for difference in differences {
            consensus |= is_consensus(view, difference);
            adds_consenter |= difference.is_consenter() && difference.running.is_none();
            changes_capabilities |= difference.key.is_value("Capabilities");
        }
        Self {
            consensus,
            // The capability of Fabric 3 requires new addresses in the same update.
            defers_addresses: adds_consenter && !view.is_migrating() && !changes_capabilities,
        }
    }
}

fn is_consensus(view: &View<'_>, difference: &Difference<'_>) -> bool {
    difference.is_consenter() || migration::is_part(difference.key) && view.is_migrating()
}

impl<'a> Planner<'a> {
    /// Sorts the differences that this run applies into their groups. `lost` is the result of
    /// [`Self::lost_orderers`].
    pub(super) fn groups<'d>(
        &self,
        view: &View<'a>,
        differences: &[&'d Difference<'a>],
        lost: &[&Node],
    ) -> Groups<'d, 'a> {
        let changes = Changes::new(view, differences);
        let mut groups = Groups::new();
        for &difference in differences {
            let group = self.group_of(difference, view, &changes);
            groups.entry(group).or_default().push(difference);
        }

        if let Some(consenters) = groups.get_mut(&Group::Consensus) {
            consenters.sort_by_key(|difference| difference.address());
        }
        if let Some(last) = groups.get_mut(&Group::AfterConsensus) {
            last.sort_by_key(|difference| difference.removes_ordering_org());
        }
        if !view.desired.others.is_empty() && !view.is_migrating() && lost.is_empty() {
            self.combine_shared(&mut groups);
        }
        groups
    }

    fn group_of(&self, difference: &Difference<'a>, view: &View<'a>, changes: &Changes) -> Group {
        if is_consensus(view, difference) {
            Group::Consensus
        } else if changes.consensus && difference.removes_ordering_org()
            || changes.defers_addresses && difference.key.lists_orderers()
        {
            Group::AfterConsensus
        } else if !self.can_sign(difference.guard) {
            Group::SharedSettings
        } else if difference.revoking().is_some() && !self.awaits_restarts(view, difference) {
            Group::Revocations
        } else {
            Group::OwnSettings
        }
    }

    /// The one exception to the groups. If exactly one consenter is added or removed, all
    /// that other companies must sign becomes one update, so that they sign only once.
    fn combine_shared(&self, groups: &mut Groups<'_, 'a>) {
        let Some(&[consenter]) = groups.get(&Group::Consensus).map(Vec::as_slice) else {
            return;
        };
        let is_replaced = consenter.running.is_some() && consenter.wanted.is_some();
        if is_replaced || self.can_sign(consenter.guard) {
            return;
        }

        let last: Vec<_> = groups
            .entry(Group::AfterConsensus)
            .or_default()
            .extract_if(.., |difference| !self.can_sign(difference.guard))
            .collect();
        if groups.contains_key(&Group::SharedSettings) || !last.is_empty() {
            groups.remove(&Group::Consensus);
            let shared = groups.entry(Group::SharedSettings).or_default();
            shared.push(consenter);
            shared.extend(last);
        }
        groups.retain(|_, differences| !differences.is_empty());
    }
}
