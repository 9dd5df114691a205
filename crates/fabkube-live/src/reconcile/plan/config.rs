//! Compares a channel's configuration with the files, value by value, and plans its updates.

use super::difference::{Difference, is_consenter_of};
use super::draft::Draft;
use super::groups::Groups;
use super::planner::Planner;
use super::view::View;
use crate::reconcile::action::{Effect, Step};
use crate::reconcile::control::foreign_rights;
use crate::reconcile::hazard::{Harm, Hazard};
use crate::reconcile::record::DifferenceOrigin;
use fabkube_generate::channel::{Comparison, ConsensusState, Edit, SettingPart, UpdateGroup};
use fabkube_generate::desired::DesiredNode;
use fabkube_model::diag::{Code, Problem};
use fabkube_model::words::first_few;
use fabkube_model::{advice, command};
use std::collections::BTreeSet;

impl<'a> Planner<'a> {
    /// Plans the updates of a channel, in the order of their groups. `lost` is the result of
    /// [`Self::lost_orderers`].
    pub(super) fn config(&self, view: &View<'a>, lost: &[&'a DesiredNode], out: &mut Draft<'a>) {
        let Some(comparison) = view.comparison else {
            return;
        };
        let mut all = self.differences(view, comparison, lost, out);
        self.take_back_rights(view, &mut all);
        let (theirs, mut to_apply): (Vec<_>, Vec<_>) = all
            .iter()
            .partition(|difference| difference.origin == DifferenceOrigin::Channel);
        if !theirs.is_empty() {
            out.plan.obstacles.push(changed_by_others(view, &theirs));
        }
        to_apply.retain(|difference| !self.replaces_unmanaged_key(view, difference));
        let mut steps: Vec<_> = to_apply
            .iter()
            .filter_map(|difference| self.revoke_users(view, difference, out))
            .collect();
        steps.extend(self.updates(view, self.groups(view, &to_apply, lost), lost, out));

        if comparison.state == ConsensusState::Maintenance && out.record.migration.is_none() {
            let name = view.name();
            let message = format!("`{name}` is in maintenance mode, and accepts no transactions");
            let help = advice!(
                "end it with {} (`fabkube explain channels`)",
                command::fabkube("channel update --state normal")
            );
            let problem = Problem::new(Code::ChannelDrift, message).help(help);
            out.plan.obstacles.push(problem);
        }

        // A new BFT consenter that misses exactly one block does not notice it.
        let is_joining =
            !view.is_migrating()
                && view.quorum.own.iter().any(|node| {
                    !view.has_old_key(node) && self.observed.is_passive(node, view.name())
                });
        // Each update needs the configuration that the previous one leads to, so only one can run.
        let mut has_ready_update = false;
        for step in steps {
            let must_wait = is_joining && step.effect != Effect::Remove;
            let step = step.later_if(must_wait || !view.takes_transactions() || has_ready_update);
            has_ready_update |= step.wait.is_none();
            out.plan.add(step);
        }
        if !has_ready_update {
            self.cosign(view, &all, out);
        }
    }

    /// Makes the plan undo the changes that have given others rights over our organizations. That
    /// needs consent, so it comes after revocations, which must not wait for any.
    fn take_back_rights(&self, view: &View<'a>, differences: &mut Vec<Difference<'a>>) {
        let rights = foreign_rights(self.desired, self.observed, view.name());
        let keys: Vec<_> = rights.iter().flat_map(|right| &right.setting).collect();
        let is_revoking = differences.iter().any(|difference| {
            difference.origin == DifferenceOrigin::Files
                && difference.revoking_msp_id().is_some()
                && self.can_sign(difference.guard)
        });
        differences.retain_mut(|difference| {
            if difference.origin != DifferenceOrigin::Channel
                || keys.iter().all(|(key, _)| key != difference.key)
            {
                return true;
            }
            difference.origin = DifferenceOrigin::Both;
            !is_revoking
        });
    }

    /// Whether a difference is the new key of a consenter that this run does not manage. A key
    /// has to change together with a restart, so that is left to the run that can restart the node.
    fn replaces_unmanaged_key(&self, view: &View<'a>, difference: &Difference<'a>) -> bool {
        view.orderers.iter().any(|node| {
            is_consenter_of(difference.key, node)
                && view.has_old_key(node)
                && !self.scope.manages(&node.org)
        })
    }

    /// The updates of all groups, in order.
    fn updates(
        &self,
        view: &View<'a>,
        groups: Groups<'_, 'a>,
        lost: &[&'a DesiredNode],
        out: &mut Draft<'a>,
    ) -> Vec<Step> {
        let mut steps = Vec::new();
        for (group, differences) in groups {
            match group {
                UpdateGroup::Revocations
                | UpdateGroup::OwnSettings
                | UpdateGroup::SharedSettings => {
                    out.is_changing |= group != UpdateGroup::SharedSettings;
                    let must_wait = differences
                        .iter()
                        .any(|difference| self.awaits_restarts(view, difference));
                    steps.push(self.update(view, &differences).later_if(must_wait));
                }
                UpdateGroup::Consensus if view.is_migrating() => {
                    out.is_changing = true;
                    let must_wait = !steps.is_empty();
                    for step in self.begin_migration(view, &differences, out) {
                        steps.push(step.later_if(must_wait));
                    }
                }
                UpdateGroup::Consensus => {
                    steps.extend(self.consenter_updates(view, &differences, lost, out));
                }
                UpdateGroup::AfterConsensus => steps.push(self.update(view, &differences).later()),
            }
        }
        steps
    }

    /// The settings that differ, without those inside a group that is added or removed.
    fn differences(
        &self,
        view: &View<'a>,
        comparison: &'a Comparison,
        lost: &[&'a DesiredNode],
        out: &mut Draft<'a>,
    ) -> Vec<Difference<'a>> {
        // A new channel starts from its genesis block, so an older record does not count.
        let recorded = if view.is_new { None } else { view.recorded };
        let mut keys: BTreeSet<_> = comparison.running.keys().collect();
        keys.extend(comparison.wanted.keys());

        let mut differences = Vec::new();
        for key in keys {
            let is_lost = lost.iter().any(|node| is_consenter_of(key, node));
            let running = comparison.running.get(key);
            let wanted = if is_lost {
                None
            } else {
                comparison.wanted.get(key)
            };
            let [old, new] =
                [running, wanted].map(|setting| setting.map(|setting| &*setting.digest));
            let Some(origin) = out.record.compare(recorded, key.to_string(), old, new) else {
                continue;
            };
            let mut origin = view.origin(origin, &key.to_string(), old, new);

            // A partner removes its lost consenter, and adds it again.
            let is_added_again = running.is_none() && self.partner_consenter(view, key).is_some();
            // If the files drop a consenter before the channel has its new key, the record lists
            // that consenter under the new key.
            let has_new_key = match &key.part {
                SettingPart::Consenter(key) if comparison.new_tls_keys.contains(key) => true,
                SettingPart::Consenter(_) if wanted.is_none() => recorded
                    .zip(old)
                    .is_some_and(|(record, old)| record.has_digest(old)),
                _ => false,
            };
            // Other companies add a member without its anchor peers, also for a second time.
            let lacks_anchors = running.is_none()
                && key.is_value("AnchorPeers")
                && !view.desired.external_msp_ids.is_empty();
            if view.is_new || is_lost || has_new_key || is_added_again || lacks_anchors {
                origin = DifferenceOrigin::Files;
            }
            if origin == DifferenceOrigin::Files {
                out.record.announce(key.to_string(), old, new);
            } else if origin == DifferenceOrigin::Channel {
                out.record.disown(&key.to_string(), old);
            }

            let parent = key
                .parent()
                .filter(|parent| comparison.wanted.contains_key(parent));
            let Some(parent) = parent.and_then(|parent| comparison.running.get(&parent)) else {
                continue;
            };
            // The parent's policy decides on additions and removals, except for consenters.
            let owner = match key.part {
                SettingPart::Consenter(_) => running.or(wanted),
                _ if wanted.is_some() => running,
                _ => None,
            };
            differences.push(Difference {
                key,
                running,
                wanted,
                origin,
                guard: &owner.unwrap_or(parent).guard,
            });
        }
        differences
    }

    /// Whether a difference must wait until nodes have restarted. Nodes must have their new version
    /// and their new certificates before a channel requires them.
    pub(super) fn awaits_restarts(&self, view: &View<'a>, difference: &Difference<'a>) -> bool {
        let mut nodes = self
            .managed(&view.orderers)
            .chain(self.managed(&view.peers));
        if let Some(msp_id) = difference.revoking_msp_id() {
            return nodes.any(|node| node.msp_id == msp_id && self.may_use_old_key(node, view));
        }
        (difference.key.is_value("Capabilities") || difference.key.is_value("MSP"))
            && nodes.any(|node| self.is_outdated(node) || self.may_use_old_key(node, view))
    }

    /// The update that revokes only the users of an MSP whose other revocations must wait for its
    /// nodes. That can take long, for example if their Secrets are stale.
    fn revoke_users(
        &self,
        view: &View<'a>,
        difference: &Difference<'a>,
        out: &mut Draft<'a>,
    ) -> Option<Step> {
        let msp_id = difference.revoking_msp_id()?;
        let (old, new) = difference.running.zip(difference.wanted)?;
        let serials = self.input.project.revoked_users.get(msp_id)?;
        let is_due = serials
            .iter()
            .any(|serial| new.revokes(serial) && !old.revokes(serial));
        if !is_due
            || !difference.only_adds()
            || !self.can_sign(difference.guard)
            || !self.awaits_restarts(view, difference)
        {
            return None;
        }

        // The digest of the result is unknown, and must not look like somebody else's change.
        out.record.keep(None, difference.key.to_string());
        let edit = Edit::Revoke {
            msp: difference.key.clone(),
            serials: serials.clone(),
        };
        let mut step = self.signed(view, edit, [difference.guard].into_iter());
        step.title = format!("revoke users of {msp_id}");
        Some(step)
    }

    /// One update with all these differences.
    pub(super) fn update(&self, view: &View<'a>, differences: &[&Difference<'a>]) -> Step {
        let edit = if let [only] = differences
            && let SettingPart::Consenter(key) = &only.key.part
            && only.wanted.is_none()
        {
            Edit::RemoveConsenter(key.clone())
        } else {
            let keys = differences.iter().map(|difference| difference.key.clone());
            Edit::Settings(keys.collect())
        };
        let guards = differences.iter().map(|difference| difference.guard);
        let mut step = self.signed(view, edit, guards);

        let orgs = &self.desired.orgs;
        for difference in differences {
            step.details.extend(difference.lines());
            step.hazards.extend(difference.hazards(view.name(), orgs));
        }
        for difference in differences {
            step.details.extend(difference.locked_out_users_line(orgs));
        }
        step.hazards.extend(doubts(view, differences));

        let without_anchors: Vec<_> = differences
            .iter()
            .filter(|difference| difference.key.is_value("AnchorPeers"))
            .filter(|difference| difference.wanted.is_some())
            .filter_map(|difference| difference.key.group.last())
            .filter(|org| view.desired.orgs_without_anchors.contains(org))
            .collect();
        if !without_anchors.is_empty() {
            step.reason = format!(
                "configtx.yaml has no anchor peers for {}, so each gets its first peer",
                first_few(5, without_anchors.iter())
            );
        }
        step
    }
}

/// The reasons why an update may break its channel. They concern all differences together, but a
/// consenter or a revocation must not wait for consent to the others.
fn doubts(view: &View<'_>, differences: &[&Difference<'_>]) -> Vec<Hazard> {
    let change: String = differences
        .iter()
        .filter(|difference| {
            !difference.key.is_consenter() && difference.revoking_msp_id().is_none()
        })
        .filter_map(|difference| difference.wanted.or(difference.running))
        .map(|setting| &*setting.digest)
        .collect();
    let mut hazards = Vec::new();
    if let Some(comparison) = view.comparison
        && !change.is_empty()
    {
        for (key, reason) in &comparison.doubts {
            let reason = reason.clone();
            hazards.push(Harm::MayBreakChannel { reason }.into_hazard(&[
                view.name(),
                key,
                &change,
            ]));
        }
    }
    hazards
}

/// The problem that says how the files can follow the changes that somebody else has made.
fn changed_by_others(view: &View<'_>, differences: &[&Difference<'_>]) -> Problem {
    let mut lines = Vec::new();
    for &difference in differences {
        let reversed = Difference {
            running: difference.wanted,
            wanted: difference.running,
            ..*difference
        };
        lines.extend(reversed.lines());
    }
    let name = view.name();
    let message = format!("somebody else has changed `{name}`, and fabkube keeps that");
    let help = format!(
        "make the same changes in configtx.yaml:\n{}",
        lines.join("\n")
    );
    Problem::new(Code::ChannelDrift, message)
        .at(&view.desired.place)
        .help(help)
}
