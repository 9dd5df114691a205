//! Compares a channel's configuration with the files, value by value, and plans its updates.

use super::config_messages::{default_anchors_reason, drift_problem, maintenance_mode_problem};
use super::difference::{Difference, is_consenter_entry_for};
use super::draft::Draft;
use super::groups::DifferencesByGroup;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Effect, Step};
use crate::control::foreign_rights;
use crate::hazard::{Harm, Hazard};
use crate::record::{DifferenceOrigin, Record};
use fabkube_channel::{Comparison, ConsensusState, Edit, SettingKey, SettingPart, UpdateGroup};
use fabkube_desired::DesiredNode;
use fabkube_diagnostics::Problem;
use std::collections::BTreeSet;

/// A setting that differs between a channel and the files. A digest is `None` if the setting does
/// not exist on that side.
#[derive(Clone, Copy)]
struct ChangedSetting<'s> {
    key: &'s SettingKey,
    running_digest: Option<&'s str>,
    wanted_digest: Option<&'s str>,
}

impl ChangedSetting<'_> {
    /// Whether this is a consenter whose TLS key the files have replaced.
    fn has_new_tls_key(self, comparison: &Comparison, old_record: Option<&Record>) -> bool {
        let SettingPart::Consenter(tls_key) = &self.key.part else {
            return false;
        };
        if comparison.new_tls_keys.contains(tls_key) {
            return true;
        }

        // If the files drop a consenter before the channel has its new key, the record lists that
        // consenter under the new key.
        let is_dropped = self.wanted_digest.is_none();
        let is_recorded = |digest: &str| old_record.is_some_and(|record| record.has_digest(digest));
        is_dropped && self.running_digest.is_some_and(is_recorded)
    }
}

impl<'a> Planner<'a> {
    /// A note for each of our orgs whose new `Name` a channel does not get. The build has reported
    /// those that the genesis block has, but cannot know the names of later members.
    pub(super) fn renamed_org_notes(&self, view: &ChannelView<'a>) -> Vec<Problem> {
        let Some(comparison) = view.comparison else {
            return Vec::new();
        };
        let is_in_genesis = |name: &String| {
            view.genesis_settings
                .is_some_and(|settings| settings.keys().any(|key| key.group.last() == Some(name)))
        };
        comparison
            .renamed_orgs
            .iter()
            .filter(|org| self.signs_for(&org.msp_id) && !is_in_genesis(&org.old_name))
            .map(|org| org.note(view.name()))
            .collect()
    }

    /// Plans the updates of a channel, in the order of their groups. `lost_orderers` comes from
    /// [`Self::lost_orderers`].
    pub(super) fn plan_config_updates(
        &self,
        view: &ChannelView<'a>,
        lost_orderers: &[&'a DesiredNode],
        draft: &mut Draft<'a>,
    ) {
        let Some(comparison) = view.comparison else {
            return;
        };
        let mut differences = self.compare_settings(view, comparison, lost_orderers, draft);
        self.take_back_foreign_rights(view, &mut differences);
        let (external_changes, mut differences_to_apply): (Vec<_>, Vec<_>) = differences
            .iter()
            .partition(|difference| difference.origin == DifferenceOrigin::ChannelChanged);
        if !external_changes.is_empty() {
            draft
                .plan
                .obstacles
                .push(drift_problem(view, &external_changes));
        }

        differences_to_apply.retain(|difference| !self.replaces_unmanaged_key(view, difference));
        let mut steps: Vec<_> = differences_to_apply
            .iter()
            .filter_map(|difference| self.revoke_users_step(view, difference, draft))
            .collect();
        let groups = self.group_differences(view, &differences_to_apply, lost_orderers);
        steps.extend(self.update_steps(view, groups, lost_orderers, draft));

        let is_unplanned_maintenance =
            comparison.state == ConsensusState::Maintenance && draft.record.migration.is_none();
        if is_unplanned_maintenance {
            draft
                .plan
                .obstacles
                .push(maintenance_mode_problem(view.name()));
        }

        // Defer updates while a consenter joins: with BFT, it would not notice that it has missed
        // the update's block.
        let is_joining = |node: &DesiredNode| {
            !view.lists_old_key_of(node) && self.observed.is_passive(node, view.name())
        };
        let has_joining_consenter = !view.is_migrating()
            && view
                .quorum
                .own_consenters
                .iter()
                .any(|node| is_joining(node));

        // Each update needs the configuration that the previous one leads to, so only one can run.
        let mut has_ready_update = false;
        for step in steps {
            let awaits_new_consenter = has_joining_consenter && step.effect != Effect::Remove;
            let step = step.deferred_if(
                awaits_new_consenter || !view.accepts_transactions() || has_ready_update,
            );
            has_ready_update |= step.wait.is_none();
            draft.plan.add(step);
        }
        self.record_awaited_update(view, draft);
        if !has_ready_update {
            self.cosign_partner_update(view, &differences, draft);
        }
    }

    /// Makes the plan undo the changes that have given others rights over our organizations. That
    /// needs consent, so it comes after revocations, which must not wait for any.
    fn take_back_foreign_rights(
        &self,
        view: &ChannelView<'a>,
        differences: &mut Vec<Difference<'a>>,
    ) {
        let rights = foreign_rights(self.desired, self.observed, view.name());
        let granting_settings: Vec<_> = rights
            .iter()
            .filter_map(|right| right.fixable_setting.as_ref())
            .map(|setting| &setting.key)
            .collect();
        let revokes_certificates = differences.iter().any(|difference| {
            difference.origin == DifferenceOrigin::FilesChanged
                && difference.revoking_msp_id().is_some()
                && self.can_sign(difference.required_signers)
        });

        let grants_foreign_right = |difference: &Difference<'_>| {
            difference.origin == DifferenceOrigin::ChannelChanged
                && granting_settings.contains(&difference.key)
        };
        if revokes_certificates {
            // Taking a right back needs consent, which must not delay a revocation.
            differences.retain(|difference| !grants_foreign_right(difference));
            return;
        }

        // A change made only in the channel is kept. Treat these as conflicts instead, so that they
        // are overwritten after consent.
        for difference in differences {
            if grants_foreign_right(difference) {
                difference.origin = DifferenceOrigin::BothChanged;
            }
        }
    }

    /// Whether a difference is the new key of a consenter that this run does not manage. A key
    /// has to change together with a restart, so that is left to the run that can restart the node.
    fn replaces_unmanaged_key(&self, view: &ChannelView<'a>, difference: &Difference<'a>) -> bool {
        view.orderers.iter().any(|node| {
            is_consenter_entry_for(difference.key, node)
                && view.lists_old_key_of(node)
                && !self.scope.manages(&node.org)
        })
    }

    /// The updates of all groups, in order.
    fn update_steps(
        &self,
        view: &ChannelView<'a>,
        groups: DifferencesByGroup<'_, 'a>,
        lost_orderers: &[&'a DesiredNode],
        draft: &mut Draft<'a>,
    ) -> Vec<Step> {
        let mut steps = Vec::new();
        for (group, differences) in groups {
            match group {
                UpdateGroup::Revocations | UpdateGroup::OwnSettings => {
                    draft.awaits_config_update = true;
                    steps.extend(self.update_steps_around_restarts(view, &differences));
                }
                // These settings need the signatures of others, so chaincodes do not wait for them.
                UpdateGroup::SharedSettings => {
                    steps.extend(self.update_steps_around_restarts(view, &differences));
                }
                UpdateGroup::Consensus if view.is_migrating() => {
                    draft.awaits_config_update = true;
                    let has_earlier_updates = !steps.is_empty();
                    for step in self.begin_migration(view, &differences, draft) {
                        steps.push(step.deferred_if(has_earlier_updates));
                    }
                }
                UpdateGroup::Consensus => {
                    steps.extend(self.consenter_updates(view, &differences, lost_orderers, draft));
                }
                UpdateGroup::AfterConsensus => {
                    steps.push(self.update_step(view, &differences).deferred());
                }
            }
        }
        steps
    }

    /// The update with these differences, which waits for the restarts if one of them does. If only
    /// `BlockValidation` does, it gets its own update: the others may have to admit the new
    /// certificates of orderers before these restart.
    fn update_steps_around_restarts(
        &self,
        view: &ChannelView<'a>,
        differences: &[&Difference<'a>],
    ) -> Vec<Step> {
        let (waiting, ready): (Vec<&Difference<'a>>, Vec<_>) = differences
            .iter()
            .partition(|difference| self.awaits_restarts(view, difference));
        if let [difference] = waiting[..]
            && difference.key.is_block_validation()
            && !ready.is_empty()
        {
            let later_step = self.update_step(view, &waiting).deferred();
            return vec![self.update_step(view, &ready), later_step];
        }
        vec![
            self.update_step(view, differences)
                .deferred_if(!waiting.is_empty()),
        ]
    }

    /// The settings that differ, without those inside a group that is added or removed.
    fn compare_settings(
        &self,
        view: &ChannelView<'a>,
        comparison: &'a Comparison,
        lost_orderers: &[&'a DesiredNode],
        draft: &mut Draft<'a>,
    ) -> Vec<Difference<'a>> {
        // A new channel starts from its genesis block, so an older record does not count.
        let old_record = if view.is_new {
            None
        } else {
            view.non_provisional_record()
        };
        let mut keys: BTreeSet<_> = comparison.running.keys().collect();
        keys.extend(comparison.wanted.keys());

        // The running policy decides on a new consenter. While orgs still have to be added, which
        // comes first, the files foresee that policy better.
        let adds_orgs = comparison
            .wanted
            .keys()
            .any(|key| key.part == SettingPart::Group && !comparison.running.contains_key(key));
        let running_consenter = comparison.running.iter().find_map(|(key, setting)| {
            (matches!(key.part, SettingPart::Consenter(_)) && !adds_orgs).then_some(setting)
        });

        let mut differences = Vec::new();
        for key in keys {
            let is_lost_consenter = lost_orderers
                .iter()
                .any(|node| is_consenter_entry_for(key, node));
            let running_setting = comparison.running.get(key);
            // A lost consenter is repaired by removing it first and adding it again later.
            let wanted_setting = if is_lost_consenter {
                None
            } else {
                comparison.wanted.get(key)
            };
            let running_digest = running_setting.map(|setting| setting.digest.as_str());
            let wanted_digest = wanted_setting.map(|setting| setting.digest.as_str());
            let Some(recorded_origin) = draft.record.compare_and_record(
                old_record,
                key.to_string(),
                running_digest,
                wanted_digest,
            ) else {
                // The setting does not differ.
                continue;
            };

            let origin = if view.is_new || is_lost_consenter {
                DifferenceOrigin::FilesChanged
            } else {
                let setting = ChangedSetting {
                    key,
                    running_digest,
                    wanted_digest,
                };
                self.actual_origin(view, comparison, setting, recorded_origin)
            };
            if origin == DifferenceOrigin::FilesChanged {
                draft
                    .record
                    .record_pending_change(key.to_string(), running_digest, wanted_digest);
            } else if origin == DifferenceOrigin::ChannelChanged {
                draft.record.forget_digest(&key.to_string(), running_digest);
            }

            let running_parent = key
                .parent()
                .filter(|parent_key| comparison.wanted.contains_key(parent_key))
                .and_then(|parent_key| comparison.running.get(&parent_key));
            let Some(running_parent) = running_parent else {
                // A group that is added or removed is one difference, including its contents.
                continue;
            };
            // The parent's policy decides on additions and removals, except for consenters.
            let is_consenter = matches!(key.part, SettingPart::Consenter(_));
            let guarding_setting = match (running_setting, wanted_setting) {
                (Some(running), Some(_)) => running,
                (Some(running), None) if is_consenter => running,
                (None, Some(wanted)) if is_consenter => running_consenter.unwrap_or(wanted),
                _ => running_parent,
            };
            differences.push(Difference {
                key,
                running: running_setting,
                wanted: wanted_setting,
                origin,
                required_signers: &guarding_setting.required_signers,
            });
        }
        differences
    }

    /// Who has changed a setting of an existing channel, given what its record suggests.
    fn actual_origin(
        &self,
        view: &ChannelView<'a>,
        comparison: &Comparison,
        setting: ChangedSetting<'a>,
        recorded_origin: DifferenceOrigin,
    ) -> DifferenceOrigin {
        let ChangedSetting {
            key,
            running_digest,
            wanted_digest,
        } = setting;
        let is_missing_from_channel = running_digest.is_none();
        // Other companies add (or re-add) a member without its anchor peers, so missing anchor
        // peers are not a deliberate change to the channel.
        if is_missing_from_channel && key.is_value_named("AnchorPeers") && view.is_shared() {
            return DifferenceOrigin::FilesChanged;
        }

        let mut origin = view.origin_corrected_by_job_digests(
            recorded_origin,
            &key.to_string(),
            running_digest,
            wanted_digest,
        );
        if origin == DifferenceOrigin::Unknown {
            origin = view.infer_origin_without_record(key, running_digest, wanted_digest);
        }
        self.origin_corrected_for_consenters(view, comparison, setting, origin)
    }

    /// Corrects the origin of a consenter that has a new key, or that a partner adds again.
    fn origin_corrected_for_consenters(
        &self,
        view: &ChannelView<'a>,
        comparison: &Comparison,
        setting: ChangedSetting<'a>,
        origin: DifferenceOrigin,
    ) -> DifferenceOrigin {
        let record = view.non_provisional_record();
        let has_new_tls_key = setting.has_new_tls_key(comparison, record);
        let was_key_changed_by_others =
            has_new_tls_key && origin == DifferenceOrigin::ChannelChanged;
        // Without a record, the origin comes from the Job's digests. These can still list a key
        // that has been replaced, because the Job cannot read a BFT channel.
        let may_restore_old_key = was_key_changed_by_others && record.is_none();

        // A partner repairs its lost consenter by removing it and adding it again, so a missing
        // one is not somebody else's change.
        let is_readded_by_partner =
            setting.running_digest.is_none() && self.partner_consenter(view, setting.key).is_some();
        let is_own_consenter_change =
            (has_new_tls_key || is_readded_by_partner) && view.has_record_or_digests();

        if is_own_consenter_change && !may_restore_old_key {
            DifferenceOrigin::FilesChanged
        } else if was_key_changed_by_others {
            // The channel cannot keep a key that the orderer does not have.
            DifferenceOrigin::BothChanged
        } else {
            origin
        }
    }

    /// Whether a difference must wait until nodes have restarted. Nodes must have their new version
    /// and their new certificates before a channel requires them.
    pub(super) fn awaits_restarts(
        &self,
        view: &ChannelView<'a>,
        difference: &Difference<'a>,
    ) -> bool {
        let mut nodes = self
            .managed_among(&view.orderers)
            .chain(self.managed_among(&view.peers));
        if let Some(msp_id) = difference.revoking_msp_id() {
            // A node must stop using its old key before the channel revokes its certificate.
            return nodes.any(|node| node.msp_id == msp_id && self.may_use_old_key(node, view));
        }

        // With BFT, this policy names the consenters, and changes with them.
        let changes_block_validation = difference.key.is_block_validation() && !view.desired.is_bft;
        let needs_up_to_date_nodes = difference.key.is_value_named("Capabilities")
            || difference.key.is_value_named("MSP")
            || changes_block_validation;
        needs_up_to_date_nodes
            && nodes.any(|node| self.is_outdated(node) || self.may_use_old_key(node, view))
    }

    /// The update that revokes only the users of an MSP whose other revocations must wait for its
    /// nodes. That can take long, for example if their Secrets are stale.
    fn revoke_users_step(
        &self,
        view: &ChannelView<'a>,
        difference: &Difference<'a>,
        draft: &mut Draft<'a>,
    ) -> Option<Step> {
        let msp_id = difference.revoking_msp_id()?;
        let running_msp = difference.running?.msp()?;
        let wanted_msp = difference.wanted?.msp()?;
        let serials = self.input.project.revoked_user_serials.get(msp_id)?;
        let revokes_more_users = serials
            .iter()
            .any(|serial| wanted_msp.revokes(serial) && !running_msp.revokes(serial));
        let can_revoke_before_restarts = revokes_more_users
            && difference.only_adds()
            && self.can_sign(difference.required_signers)
            && self.awaits_restarts(view, difference);
        if !can_revoke_before_restarts {
            return None;
        }

        // The MSP's digest after this partial update is unknown. Mark it so, or the next plan would
        // take the update for somebody else's change.
        draft.record.mark_origin_unknown(difference.key.to_string());
        let edit = Edit::Revoke {
            msp: difference.key.clone(),
            serials: serials.clone(),
        };
        let mut step =
            self.signed_update_step(view, edit, std::iter::once(difference.required_signers));
        step.title = format!("revoke users of {msp_id}");
        Some(step)
    }

    /// One update with all these differences.
    pub(super) fn update_step(
        &self,
        view: &ChannelView<'a>,
        differences: &[&Difference<'a>],
    ) -> Step {
        let required_signers = differences
            .iter()
            .map(|difference| difference.required_signers);
        let mut step = self.signed_update_step(view, edit_for(differences), required_signers);

        let orgs = &self.desired.orgs;
        for difference in differences {
            step.details.extend(difference.diff_lines());
            step.hazards.extend(difference.hazards(view.name(), orgs));
        }
        // A second loop, so that the notes about locked-out users come after the whole diff.
        for difference in differences {
            step.details.extend(difference.locked_out_users_line(orgs));
            let adds_group =
                difference.key.part == SettingPart::Group && difference.running.is_none();
            if adds_group {
                step.added_org_groups.push(difference.key.clone());
            }
        }
        step.hazards.extend(breakage_hazards(view, differences));

        if let Some(reason) = default_anchors_reason(view, differences) {
            step.reason = reason;
        }
        step
    }
}

/// The reasons why an update may break its channel. They concern all differences together, but a
/// consenter or a revocation must not wait for consent to the others.
fn breakage_hazards(view: &ChannelView<'_>, differences: &[&Difference<'_>]) -> Vec<Hazard> {
    let Some(comparison) = view.comparison else {
        return Vec::new();
    };
    // A consenter or a revocation must not wait for consent to the other changes.
    let risky_differences = differences.iter().filter(|difference| {
        let is_revocation = difference.revoking_msp_id().is_some();
        !difference.key.is_consenter() && !is_revocation
    });

    // The digests become part of each hazard's ID, so that consent covers only these changes.
    let joined_digests: String = risky_differences
        .filter_map(|difference| difference.wanted.or(difference.running))
        .map(|setting| setting.digest.as_str())
        .collect();
    let has_risky_changes = !joined_digests.is_empty();
    if !has_risky_changes {
        return Vec::new();
    }

    comparison
        .breakage_risks
        .iter()
        .map(|(reason_id, reason)| {
            let harm = Harm::MayBreakChannel {
                reason: reason.clone(),
            };
            harm.identified_by(&[view.name(), reason_id, &joined_digests])
        })
        .collect()
}

fn edit_for(differences: &[&Difference<'_>]) -> Edit {
    if let [difference] = differences
        && let SettingPart::Consenter(tls_key) = &difference.key.part
        && difference.wanted.is_none()
    {
        return Edit::RemoveConsenter(tls_key.clone());
    }
    Edit::Settings(
        differences
            .iter()
            .map(|difference| difference.key.clone())
            .collect(),
    )
}
