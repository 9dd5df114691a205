//! Approves, commits and initializes chaincode definitions.

use super::definitions::{
    Replacement, check_definition, key_in_record, missing_upgrade_arguments_problem,
};
use super::draft::Draft;
use super::planner::Planner;
use super::rollout::Rollout;
use super::view::ChannelView;
use crate::action::{LifecycleCall, Step, Wait};
use crate::hazard::Hazard;
use crate::observed::{self, Runnable};
use fabkube_channel::definition_digest;
use fabkube_desired::DesiredChaincode;
use fabkube_diagnostics::{Code, Problem, advice};
use fabkube_network::Lifecycle;
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};

impl<'a> Planner<'a> {
    /// Plans the lifecycle steps of each selected chaincode in a channel.
    pub(super) fn plan_chaincodes(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        let undefined_chaincode = observed::ObservedChaincode::default();
        let is_moving = self.is_moving_into_cluster(view);
        let has_no_transactions = view.has_no_transactions();

        for chaincode in &view.desired.chaincodes {
            let mut peers = view.peers.clone();
            peers.retain(|peer| view.desired.must_approve(&peer.msp_id, chaincode));
            let manages_peers = self.manages_any(&peers);
            let are_answers_current = !is_moving
                && peers
                    .iter()
                    .any(|peer| self.synced_ledger(peer, view).is_some());
            let mut peers_by_org = BTreeMap::<_, Vec<_>>::new();
            for peer in peers {
                peers_by_org
                    .entry(peer.msp_id.as_str())
                    .or_default()
                    .push(peer);
            }

            self.record_packages(view, chaincode, draft);
            if !manages_peers && self.scope.is_agent() {
                // An agent without peers cannot see definitions, so its record would get outdated.
                draft.record.mark_origin_unknown(key_in_record(chaincode));
                continue;
            }
            if !manages_peers || !self.is_selected(chaincode) {
                keep_recorded_definition(view, chaincode, draft);
                continue;
            }

            let answer = view
                .observed
                .and_then(|channel| channel.chaincodes.get(&chaincode.name));
            let observed = match answer {
                Some(Ok(observed)) if are_answers_current => observed,
                // Only a transaction can define a chaincode, so no answer is needed.
                _ if has_no_transactions => &undefined_chaincode,
                _ => {
                    keep_recorded_definition(view, chaincode, draft);
                    // Only an error needs its own wait step. If the answer is missing or a peer is
                    // outdated, the steps for the peers already show what the plan waits for.
                    if let Some(Err(error)) = answer
                        && !view.peers.iter().any(|peer| self.is_outdated(peer))
                    {
                        let reason =
                            format!("cannot read its definition in `{}`: {error}", view.name());
                        draft.plan.add(Step::wait_only(&chaincode.name, reason));
                    }
                    continue;
                }
            };

            let rollout = Rollout {
                view,
                chaincode,
                observed,
                peers_by_msp_id: &peers_by_org,
                awaits_config_update: draft.awaits_config_update,
            };
            self.forget_superseded_packages(&rollout, draft);
            self.roll_out(&rollout, draft);
        }
    }

    /// Plans the steps from the committed definition to the one in the files.
    fn roll_out(&self, rollout: &Rollout<'_, 'a>, draft: &mut Draft<'a>) {
        let Rollout {
            view, chaincode, ..
        } = *rollout;
        if let Some((message, help)) = rollout.observed.skipped_sequence(view.desired, chaincode) {
            let problem = Problem::new(Code::WrongSequence, message).at(&chaincode.place);
            draft.plan.obstacles.push(problem.help(help));
            keep_recorded_definition(view, chaincode, draft);
            return;
        }

        let committed = rollout.observed.committed.as_ref();
        let Some(Replacement {
            hazards: replacement_hazards,
            is_rollback,
        }) = check_definition(view, chaincode, committed, &self.desired.orgs, draft)
        else {
            return;
        };

        if let Some(problem) = missing_upgrade_arguments_problem(view, chaincode, rollout.observed)
        {
            draft.plan.refuse(problem);
            return;
        }

        let may_need_init = matches!(rollout.observed.is_initialized, Some(Ok(false) | Err(_)));
        let is_definition_committed =
            committed.is_some_and(|committed| committed.matches(chaincode));
        let is_in_effect = is_definition_committed && !self.has_lost_approval(rollout);
        let foreign_approval_hazards = self.foreign_approval_hazards(rollout, draft);
        let mut steps = match chaincode.lifecycle {
            Lifecycle::Instantiation if is_definition_committed => Vec::new(),
            Lifecycle::Instantiation => self.instantiation_step(rollout).into_iter().collect(),
            // A first definition can need several commits to reach its `sequence`. Call `Init`
            // before the further ones, or the call would be taken for that of an upgrade.
            Lifecycle::Definition if is_in_effect || may_need_init => {
                self.post_commit_steps(rollout, &foreign_approval_hazards)
            }
            Lifecycle::Definition => self.approve_and_commit_steps(rollout, draft),
        };

        if view.is_shared() {
            keep_uncommitted_digests(rollout, draft);
            if is_in_effect && steps.is_empty() {
                steps = self.withdrawal_steps(rollout);
            }
        }

        if is_rollback && let Some(committed) = committed {
            prepend_rollback_reason(
                &mut steps,
                &committed.version,
                &chaincode.definition.version,
            );
        }
        if !replacement_hazards.is_empty() {
            match steps.last_mut() {
                Some(last_step) => last_step.hazards = replacement_hazards,
                // No step asks for consent, so the record must not announce the change.
                None => keep_recorded_definition(view, chaincode, draft),
            }
        }

        if is_in_effect && steps.is_empty() {
            self.plan_endorser_waits(rollout, draft);
        }
        let must_wait = draft.awaits_config_update || !view.accepts_transactions();
        for step in self.guard_foreign_approvals(rollout, steps, foreign_approval_hazards) {
            draft.plan.add(step.deferred_if(must_wait));
        }
    }

    /// Whether this run may change a chaincode.
    pub(super) fn is_selected(&self, chaincode: &DesiredChaincode) -> bool {
        self.scope
            .limits
            .chaincodes
            .as_ref()
            .is_none_or(|names| names.contains(&chaincode.name))
    }

    /// The approvals and the commit of the next definition.
    fn approve_and_commit_steps(
        &self,
        rollout: &Rollout<'_, 'a>,
        draft: &mut Draft<'a>,
    ) -> Vec<Step> {
        let Rollout {
            view,
            chaincode,
            observed,
            ..
        } = *rollout;
        let committed = observed.committed.as_ref();
        let next_sequence = observed.committed_sequence().saturating_add(1);
        let changed_keys = committed
            .map(|committed| committed.differing_keys(chaincode))
            .unwrap_or_default();
        // An unchanged definition is only committed again if an approval was lost.
        let replaces_lost_approval = committed.is_some() && changed_keys.is_empty();
        if replaces_lost_approval && view.is_shared() {
            draft
                .plan
                .obstacles
                .push(lost_approval_problem(chaincode, next_sequence));
            return Vec::new();
        }

        let reason = if replaces_lost_approval {
            "the peers of an organization have lost its approval".to_owned()
        } else if changed_keys.is_empty() {
            String::new()
        } else {
            format!("your files change `{}`", changed_keys.join("`, `"))
        };

        let mut steps = Vec::new();
        let managed_msp_ids = self.managed_msp_ids(rollout);
        for &msp_id in &managed_msp_ids {
            let desired_approval = self.definition_to_approve(rollout, msp_id, next_sequence);
            let has_other_package = observed
                .approvals_by_org
                .get(msp_id)
                .and_then(|approvals| approvals.for_next_sequence.as_ref())
                .is_some_and(|approval| approval.source != desired_approval.source);
            // An approval that the org's peers have lost is not repeated: its hash in the ledger
            // still counts, and Fabric would reject the duplicate.
            if !observed.is_next_approved_by(msp_id) || has_other_package {
                steps.push(
                    self.approval_step(rollout, msp_id, desired_approval)
                        .with_reason(&reason),
                );
            }
        }

        let is_approving = !steps.is_empty();
        if !managed_msp_ids.is_empty() {
            let commit = self.commit_step(rollout, next_sequence).with_reason(reason);
            steps.push(commit.deferred_if(is_approving));
        }
        steps
    }

    /// Replaces approvals of a next definition that the files have had, and no longer have. Other
    /// companies could still commit it, after its server is gone. Fabric cannot delete an approval.
    /// One that the record does not know is somebody else's change, and stays.
    fn withdrawal_steps(&self, rollout: &Rollout<'_, 'a>) -> Vec<Step> {
        let Rollout {
            view,
            chaincode,
            observed,
            ..
        } = *rollout;
        let chaincode_key = key_in_record(chaincode);
        let Some(recorded_digests) = view
            .stored_record
            .and_then(|record| record.value_digests.get(&chaincode_key))
        else {
            return Vec::new();
        };
        let desired_digest = definition_digest(&chaincode.definition);
        let is_from_earlier_files = |pending_definition: &Definition| {
            let digest = definition_digest(pending_definition);
            digest != desired_digest && recorded_digests.contains(&digest)
        };

        let mut steps = Vec::new();
        for (org, approvals) in &observed.approvals_by_org {
            if let Some(pending_definition) = &approvals.for_next_sequence
                && is_from_earlier_files(pending_definition)
                && self.acts_for(rollout, org)
            {
                // Fabric cannot delete an approval, so another one has to replace it.
                let desired_approval =
                    self.definition_to_approve(rollout, org, pending_definition.sequence);
                let step = self.approval_step(rollout, org, desired_approval);
                steps
                    .push(step.with_reason("this withdraws its approval of a reverted definition"));
            }
        }
        steps
    }

    /// The steps that a committed definition still needs: approvals of the right packages, and
    /// `Init`.
    fn post_commit_steps(
        &self,
        rollout: &Rollout<'_, 'a>,
        foreign_approval_hazards: &BTreeMap<&str, Hazard>,
    ) -> Vec<Step> {
        let Rollout {
            chaincode,
            observed,
            ..
        } = *rollout;
        let sequence = observed.committed_sequence();

        let mut steps = Vec::new();
        for msp_id in self.managed_msp_ids(rollout) {
            let desired_approval = self.definition_to_approve(rollout, msp_id, sequence);
            let has_approved = observed.is_committed_with_approval_of(msp_id);
            // Only its own peers know an org's package, but any peer knows if it has approved.
            let may_have_other_package = match observed.approvals_by_org.get(msp_id) {
                Some(approvals) => approvals
                    .current
                    .as_ref()
                    .is_none_or(|approval| approval.source != desired_approval.source),
                // While its package is unknown, an approval that may be foreign is replaced.
                None => foreign_approval_hazards.contains_key(msp_id),
            };
            if !has_approved {
                steps.push(self.approval_step(rollout, msp_id, desired_approval));
            } else if may_have_other_package {
                let reason = if chaincode.orgs.iter().any(|org| org == msp_id) {
                    "its package has changed"
                } else {
                    "its peers stop running the chaincode in this channel"
                };
                let step = self.approval_step(rollout, msp_id, desired_approval);
                steps.push(step.with_reason(reason));
            }
        }

        let is_approving = !steps.is_empty();
        match &observed.is_initialized {
            // While approvals are pending, an error is expected: a peer can check for `Init` only
            // after its org has approved an installed package.
            Some(Err(error)) if !is_approving => {
                let reason = format!("cannot find out whether it is initialized: {error}");
                steps.push(Step::wait_only(&chaincode.name, reason));
            }
            Some(Ok(false)) => {
                let mut step = self.init_step(rollout);
                if is_approving {
                    step.wait = Some(Wait::EarlierSteps);
                }
                steps.push(step);
            }
            Some(Ok(true) | Err(_)) | None => {}
        }
        steps
    }

    /// The first call of a chaincode, through a peer that has found enough endorsers.
    fn init_step(&self, rollout: &Rollout<'_, 'a>) -> Step {
        let DesiredChaincode {
            name, definition, ..
        } = rollout.chaincode;
        let endorser = self
            .managed_among(&rollout.view.peers)
            .find(|peer| self.runnability(rollout, peer) == Some(Runnable::Yes));
        let call = if rollout.observed.is_first_version() {
            LifecycleCall::Init
        } else {
            LifecycleCall::Reinit
        };
        let mut step = rollout.lifecycle_step(call, definition.clone(), endorser.as_slice());
        if endorser.is_none() {
            let reason = format!("{name}: the peers have not found enough endorsers yet");
            step.wait = Some(Wait::Network(reason));
        }
        step
    }

    /// The step in which an org approves a definition. All of its peers endorse, so that each has
    /// the approval's private data without gossip.
    fn approval_step(
        &self,
        rollout: &Rollout<'_, 'a>,
        msp_id: &str,
        definition: Definition,
    ) -> Step {
        let endorsers = self.ready_endorsers(rollout, msp_id);
        let mut step = rollout.lifecycle_step(LifecycleCall::Approve, definition, &endorsers);
        // Without any endorser, `lifecycle_step` has already deferred the step.
        let has_too_few_endorsers = !endorsers.is_empty()
            && rollout
                .view
                .comparison
                .is_some_and(|comparison| !comparison.can_approve(msp_id, endorsers.len()));
        if has_too_few_endorsers {
            let reason = format!("{msp_id}: too few peers are ready for its policy `Endorsement`");
            step.wait = Some(Wait::Network(reason));
        }

        step.subject = msp_id.into();
        step.signers = vec![msp_id.to_owned()];
        let are_approvals_unknown = !rollout.observed.approvals_by_org.contains_key(msp_id);
        step.deferred_if(are_approvals_unknown)
            .deferred_if(self.awaits_package_or_server(rollout, msp_id))
    }

    fn instantiation_step(&self, rollout: &Rollout<'_, 'a>) -> Option<Step> {
        let Rollout {
            chaincode,
            observed,
            ..
        } = *rollout;
        let managed_msp_ids: Vec<_> = chaincode
            .orgs
            .iter()
            .filter(|msp_id| self.acts_for(rollout, msp_id))
            .collect();
        let instantiating_msp_id = managed_msp_ids
            .iter()
            .find(|msp_id| rollout.view.desired.may_write(msp_id))?;
        let endorser = self
            .ready_endorsers(rollout, instantiating_msp_id)
            .first()
            .copied();

        let call = if observed.committed.is_some() {
            LifecycleCall::Upgrade
        } else {
            LifecycleCall::Instantiate
        };
        let step = rollout.lifecycle_step(call, chaincode.definition.clone(), endorser.as_slice());
        let awaits_package = managed_msp_ids
            .iter()
            .any(|msp_id| self.awaits_package_or_server(rollout, msp_id));
        Some(step.deferred_if(awaits_package))
    }

    /// Waits until each peer can serve the clients of a committed chaincode.
    fn plan_endorser_waits(&self, rollout: &Rollout<'_, 'a>, draft: &mut Draft<'a>) {
        let Rollout {
            view, chaincode, ..
        } = *rollout;
        let name = &chaincode.name;
        let channel = view.name();
        let chaincode_msp_ids: BTreeSet<_> = chaincode.orgs.iter().collect();
        // Members that the files have dropped count for the policy until the channel drops them.
        let external_msp_ids = self.external_msp_ids(view);
        let awaited_orgs = &self.unmanaged_msp_ids(view) | &external_msp_ids;
        let awaits_removal = !view.is_defined_by_others
            && !external_msp_ids.is_subset(&view.desired.external_msp_ids)
            && draft.record.awaited_update.is_some();

        for peer in self.managed_among(&view.peers) {
            let should_run_chaincode = chaincode_msp_ids.contains(&peer.msp_id)
                && self.synced_ledger(peer, view).is_some();
            if !should_run_chaincode {
                continue;
            }
            let step = match self.runnability(rollout, peer) {
                Some(Runnable::Yes) => continue,
                // The member that is being removed may be gone, so only its removal can help.
                Some(Runnable::NoEndorsers) if awaits_removal => continue,
                Some(Runnable::NoEndorsers) => Step {
                    awaited_orgs: awaited_orgs.iter().cloned().collect(),
                    ..Step::wait_only(
                        &peer.key,
                        format!("has not found enough endorsers of `{name}` in `{channel}`"),
                    )
                },
                Some(Runnable::NoPackage) | None => {
                    Step::wait_only(&peer.key, format!("cannot run `{name}` in `{channel}` yet"))
                }
            };
            draft.plan.add(step);
        }
    }
}

/// Keeps all definitions that the files have had since the last commit in the record. An approval
/// of any of them can still exist, even if the files have had others since, or if no peer shows it
/// now.
fn keep_uncommitted_digests<'a>(rollout: &Rollout<'_, 'a>, draft: &mut Draft<'a>) {
    let key = key_in_record(rollout.chaincode);
    let old_record = rollout.view.stored_record;
    let Some(old_digests) = old_record.and_then(|record| record.value_digests.get(&key)) else {
        return;
    };
    let Some(new_digests) = draft.record.value_digests.get_mut(&key) else {
        return;
    };
    let Some(committed) = &rollout.observed.committed else {
        return;
    };

    let last_committed_digest = old_digests.first();
    let is_committed_definition_unchanged =
        last_committed_digest == Some(&definition_digest(&committed.content));
    if is_committed_definition_unchanged {
        // Keep the old digests first, so that an unchanged record is not written again.
        let added_digests = new_digests
            .iter()
            .filter(|digest| !old_digests.contains(digest));
        *new_digests = old_digests.iter().chain(added_digests).cloned().collect();
    }
}

fn prepend_rollback_reason(steps: &mut [Step], old_version: &str, new_version: &str) {
    let rollback = format!("a rollback from version {old_version} to {new_version}");
    for step in steps {
        step.reason = match step.reason.as_str() {
            "" => rollback.clone(),
            reason => format!("{rollback}; {reason}"),
        };
    }
}

/// Leaves the chaincode's entry in the record as it is stored.
fn keep_recorded_definition<'a>(
    view: &ChannelView<'a>,
    chaincode: &DesiredChaincode,
    draft: &mut Draft<'a>,
) {
    draft
        .record
        .copy_value_from(view.stored_record, key_in_record(chaincode));
}

fn lost_approval_problem(chaincode: &DesiredChaincode, next_sequence: i64) -> Problem {
    let message = format!(
        "your peers have lost their approval of `{}` with their volumes",
        chaincode.name
    );
    let help = advice!(
        "write {}, as the other companies must",
        chaincode.item.sequence_setting(next_sequence)
    );
    Problem::new(Code::WrongSequence, message)
        .at(&chaincode.place)
        .help(help)
}
