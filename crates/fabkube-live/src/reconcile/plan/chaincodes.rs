//! Approves, commits and initializes chaincode definitions.

use super::definitions::{
    Replacement, check_definition, missing_upgrade_arguments_problem, record_key,
};
use super::draft::Draft;
use super::planner::Planner;
use super::rollout::Rollout;
use super::view::ChannelView;
use crate::reconcile::action::{LifecycleCall, Step, Wait};
use crate::reconcile::hazard::Hazard;
use crate::reconcile::observed::{self, Runnable};
use fabkube_generate::channel::definition_digest;
use fabkube_generate::desired::{DesiredChaincode, DesiredNode};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::network::{Lifecycle, Rule};
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};

impl<'a> Planner<'a> {
    /// Plans the lifecycle steps of each selected chaincode in a channel.
    pub(super) fn plan_chaincodes(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        let mut peers_by_org = BTreeMap::<_, Vec<_>>::new();
        for &peer in &view.peers {
            peers_by_org
                .entry(peer.msp_id.as_str())
                .or_default()
                .push(peer);
        }
        let undefined_chaincode = observed::ObservedChaincode::default();
        let manages_peers = self.manages_any(&view.peers);
        let are_answers_current = self.has_synced_peer(view) && !self.is_moving_into_cluster(view);
        let has_no_transactions = view.has_no_transactions();

        for chaincode in &view.desired.chaincodes {
            self.record_packages(view, chaincode, draft);
            if !self.is_selected(chaincode) || !manages_peers {
                // An agent without peers cannot see definitions, so its record would get outdated.
                let cannot_see_definitions = !manages_peers && self.scope.is_agent();
                if cannot_see_definitions {
                    draft.record.mark_origin_unknown(record_key(chaincode));
                } else {
                    draft
                        .record
                        .copy_value_from(view.stored_record, record_key(chaincode));
                }
                continue;
            }

            let answer = view
                .observed
                .and_then(|channel| channel.chaincodes.get(&chaincode.name));
            let observed = match answer {
                Some(Ok(observed)) if are_answers_current => observed,
                _ if has_no_transactions => &undefined_chaincode,
                _ => {
                    draft
                        .record
                        .copy_value_from(view.stored_record, record_key(chaincode));
                    // Without an error, or with outdated peers, the peers' own steps explain this.
                    if let Some(Err(error)) = answer
                        && !view.peers.iter().any(|peer| self.is_outdated(peer))
                    {
                        let reason =
                            format!("cannot read its definition in `{}`: {error}", view.name());
                        draft.plan.add(Step::waiting(&chaincode.name, reason));
                    }
                    continue;
                }
            };

            let rollout = Rollout {
                view,
                chaincode,
                observed,
                peers_by_org: &peers_by_org,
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
        let committed = rollout.observed.committed.as_ref();
        let Some(Replacement {
            hazards,
            is_rollback,
        }) = check_definition(view, chaincode, committed, draft)
        else {
            return;
        };

        if let Some(problem) = missing_upgrade_arguments_problem(view, chaincode, rollout.observed)
        {
            draft.plan.refuse(problem);
            return;
        }

        // A first definition that needs several commits to reach its `sequence` gets its `Init`
        // after the first. Later, it would look like an upgrade.
        let awaits_init = matches!(rollout.observed.is_initialized, Some(Ok(false) | Err(_)));
        let is_desired_committed = committed.is_some_and(|committed| committed.matches(chaincode));
        let is_in_effect = is_desired_committed && !self.has_lost_approval(rollout);
        let foreign_approvals = self.foreign_approvals(rollout, draft);
        let mut steps = match chaincode.lifecycle {
            Lifecycle::Instantiation if is_desired_committed => Vec::new(),
            Lifecycle::Instantiation => self.instantiation_step(rollout).into_iter().collect(),
            Lifecycle::Definition if is_in_effect || awaits_init => {
                self.post_commit_steps(rollout, &foreign_approvals)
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
        if !hazards.is_empty() {
            match steps.last_mut() {
                Some(last_step) => last_step.hazards = hazards,
                // No step asks for consent, so the record must not announce the change.
                None => draft
                    .record
                    .copy_value_from(view.stored_record, record_key(chaincode)),
            }
        }

        if is_in_effect && steps.is_empty() {
            self.plan_endorser_waits(rollout, draft);
        }
        let must_wait = draft.awaits_config_update || !view.accepts_transactions();
        for step in self.guard_foreign_approvals(rollout, steps, foreign_approvals) {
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
        let changed_field =
            committed.and_then(|committed| committed.first_differing_field(chaincode));
        let reason = match changed_field {
            Some(field) => format!("your files change `{field}`"),
            None if committed.is_none() => String::new(),
            // The definition is unchanged, so only a lost approval can need a new one.
            None if !view.is_shared() => {
                "the peers of an organization have lost its approval".to_owned()
            }
            None => {
                let message = format!(
                    "your peers have lost their approval of `{}` with their volumes",
                    chaincode.name
                );
                let help = format!(
                    "write `sequence: {next_sequence}` in network.yaml, as the other companies must"
                );
                let problem = Problem::new(Code::WrongSequence, message).at(&chaincode.place);
                draft.plan.obstacles.push(problem.help(help));
                return Vec::new();
            }
        };

        let mut steps = Vec::new();
        let managed_orgs = self.managed_msp_ids(rollout);
        for &org in &managed_orgs {
            let desired_approval = self.definition_to_approve(rollout, org, next_sequence);
            let has_other_package = observed
                .approvals_by_org
                .get(org)
                .and_then(|approvals| approvals.next.as_ref())
                .is_some_and(|approval| approval.source != desired_approval.source);
            // If the org has lost this approval, its hash still counts, and it cannot approve
            // again.
            if !observed.is_next_approved_by(org) || has_other_package {
                steps.push(
                    self.approval_step(rollout, org, desired_approval)
                        .with_reason(&reason),
                );
            }
        }

        let is_approving = !steps.is_empty();
        if !managed_orgs.is_empty() {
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
        let key = record_key(chaincode);
        let Some(recorded_digests) = view
            .stored_record
            .and_then(|record| record.values.get(&key))
        else {
            return Vec::new();
        };
        let desired_digest = definition_digest(&chaincode.definition);
        let is_reverted = |pending_definition: &&Definition| {
            let digest = definition_digest(pending_definition);
            digest != desired_digest && recorded_digests.contains(&digest)
        };

        let mut steps = Vec::new();
        for (org, approvals) in &observed.approvals_by_org {
            if let Some(pending_definition) = approvals.next.as_ref().filter(is_reverted)
                && self.acts_for(rollout, org)
            {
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
        foreign_approvals: &BTreeMap<&str, Hazard>,
    ) -> Vec<Step> {
        let Rollout {
            chaincode,
            observed,
            ..
        } = *rollout;
        let sequence = observed.committed_sequence();

        let mut steps = Vec::new();
        for org in self.managed_msp_ids(rollout) {
            let desired_approval = self.definition_to_approve(rollout, org, sequence);
            let has_approved = observed.is_committed_with_approval_of(org);
            // Only its own peers know an org's package, but all know whether it has approved.
            let has_other_package = match observed.approvals_by_org.get(org) {
                Some(approvals) => approvals
                    .current
                    .as_ref()
                    .is_none_or(|approval| approval.source != desired_approval.source),
                None => foreign_approvals.contains_key(org),
            };
            if !has_approved {
                steps.push(self.approval_step(rollout, org, desired_approval));
            } else if has_other_package {
                let step = self.approval_step(rollout, org, desired_approval);
                steps.push(step.with_reason("its package has changed"));
            }
        }

        match &observed.is_initialized {
            // Peers cannot tell until their org has approved a package that they have.
            Some(Err(error)) if steps.is_empty() => {
                let reason = format!("cannot find out whether it is initialized: {error}");
                steps.push(Step::waiting(&chaincode.name, reason));
            }
            Some(Ok(false)) => {
                let mut step = self.init_step(rollout);
                if !steps.is_empty() {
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
            .find(|endorser| self.runnable(rollout, endorser) == Some(Runnable::Yes));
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
    fn approval_step(&self, rollout: &Rollout<'_, 'a>, org: &str, definition: Definition) -> Step {
        let endorsers = self.ready_endorsers(rollout, org);
        let mut step = rollout.lifecycle_step(LifecycleCall::Approve, definition, &endorsers);
        let lacks_endorsers = !endorsers.is_empty()
            && rollout
                .view
                .comparison
                .is_some_and(|comparison| !comparison.can_approve(org, endorsers.len()));
        if lacks_endorsers {
            let reason = format!("{org}: too few peers are ready for its policy `Endorsement`");
            step.wait = Some(Wait::Network(reason));
        }

        step.subject = org.into();
        step.signers = vec![org.to_owned()];
        let are_approvals_unknown = !rollout.observed.approvals_by_org.contains_key(org);
        step.deferred_if(are_approvals_unknown)
            .deferred_if(self.awaits_package(rollout, org))
    }

    fn commit_step(&self, rollout: &Rollout<'_, 'a>, sequence: i64) -> Step {
        let Rollout {
            view,
            chaincode,
            observed,
            peers_by_org,
            ..
        } = *rollout;
        let policy = view.comparison.map(|comparison| &comparison.commit_policy);

        // Use as few peers per org as the policy allows.
        let max_peers_per_org = peers_by_org.values().map(Vec::len).max().unwrap_or(0);
        let sufficient_endorsers = (1..=max_peers_per_org)
            .map(|limit_per_org| self.commit_endorsers(rollout, limit_per_org))
            .find_map(|peers| choose_endorsers(policy, peers));

        let one_peer_per_org = self.commit_endorsers(rollout, 1);
        let ready_orgs: BTreeSet<_> = one_peer_per_org
            .iter()
            .map(|peer| peer.msp_id.as_str())
            .collect();
        let all_peers_of_ready_orgs = ready_orgs
            .iter()
            .flat_map(|org| &peers_by_org[org])
            .copied()
            .collect();
        let awaits_unready_peers = sufficient_endorsers.is_none()
            && choose_endorsers(policy, all_peers_of_ready_orgs).is_some();
        let call = if sufficient_endorsers.is_some() || awaits_unready_peers {
            LifecycleCall::Commit
        } else {
            LifecycleCall::CommitWithOthers
        };

        let definition = Definition {
            sequence,
            ..chaincode.definition.clone()
        };
        let mut endorsers = sufficient_endorsers.unwrap_or(one_peer_per_org);
        // Managed peers come first.
        endorsers.sort_by_key(|peer| !self.scope.manages(&peer.org));
        let mut step = rollout.lifecycle_step(call, definition, &endorsers);
        // Transactions that were endorsed with the old definition are invalid after the commit.
        step.interrupts = observed.committed.is_some();

        // A partner approves when its peers and its server are ready for the commit.
        let mut missing_approvals: BTreeSet<_> = self
            .scope
            .partners()
            .map(|partner| partner.msp_id.as_str())
            .filter(|org| peers_by_org.contains_key(org))
            .collect();
        let has_enough_approvals = policy.is_none_or(|rule| {
            rule.is_satisfiable_by(|principal| {
                principal.role.is_satisfied_by_peers()
                    && self.counts_as_approved(rollout, &principal.msp_id)
            })
        });
        if !has_enough_approvals && let Some(rule) = policy {
            missing_approvals.extend(rule.msp_ids());
        }
        missing_approvals.retain(|org| !self.counts_as_approved(rollout, org));
        let awaits_approvals = !missing_approvals.is_empty() || !has_enough_approvals;
        if awaits_approvals && !rollout.awaits_config_update {
            step.awaited_orgs = missing_approvals.into_iter().map(str::to_owned).collect();
            return step.with_wait(Some(Wait::OtherOrgs));
        }

        let awaits_managed_org = self
            .managed_msp_ids(rollout)
            .into_iter()
            .any(|org| !ready_orgs.contains(org) || self.awaits_package(rollout, org));
        step.deferred_if(awaits_unready_peers || awaits_managed_org)
    }

    /// Whether an org has approved the next definition, or this run approves it for the org.
    fn counts_as_approved(&self, rollout: &Rollout<'_, 'a>, org: &str) -> bool {
        self.acts_for(rollout, org) || rollout.observed.is_next_approved_by(org)
    }

    /// The ready peers of the orgs that count as approved.
    fn commit_endorsers(
        &self,
        rollout: &Rollout<'_, 'a>,
        limit_per_org: usize,
    ) -> Vec<&'a DesiredNode> {
        rollout
            .peers_by_org
            .keys()
            .filter(|org| self.counts_as_approved(rollout, org))
            .flat_map(|org| {
                self.ready_endorsers(rollout, org)
                    .into_iter()
                    .take(limit_per_org)
            })
            .collect()
    }

    fn instantiation_step(&self, rollout: &Rollout<'_, 'a>) -> Option<Step> {
        let Rollout {
            chaincode,
            observed,
            ..
        } = *rollout;
        let managed_orgs: Vec<_> = chaincode
            .orgs
            .iter()
            .filter(|org| self.acts_for(rollout, org))
            .collect();
        let instantiating_org = managed_orgs.first()?;
        let mut peers = self.ready_endorsers(rollout, instantiating_org);
        peers.truncate(1);

        let call = if observed.committed.is_some() {
            LifecycleCall::Upgrade
        } else {
            LifecycleCall::Instantiate
        };
        let step = rollout.lifecycle_step(call, chaincode.definition.clone(), &peers);
        let awaits_package = managed_orgs
            .iter()
            .any(|org| self.awaits_package(rollout, org));
        Some(step.deferred_if(awaits_package))
    }

    /// Waits until each peer can serve the clients of a committed chaincode.
    fn plan_endorser_waits(&self, rollout: &Rollout<'_, 'a>, draft: &mut Draft<'a>) {
        let Rollout {
            view, chaincode, ..
        } = *rollout;
        let name = &chaincode.name;
        let channel = view.name();
        let chaincode_orgs: BTreeSet<_> = chaincode.orgs.iter().collect();
        let other_orgs: Vec<_> = self.unmanaged_msp_ids(view).into_iter().collect();

        for peer in self.managed_among(&view.peers) {
            if !chaincode_orgs.contains(&peer.msp_id) || self.synced_ledger(peer, view).is_none() {
                continue;
            }
            let step = match self.runnable(rollout, peer) {
                Some(Runnable::Yes) => continue,
                Some(Runnable::NoEndorsers) => Step {
                    awaited_orgs: other_orgs.clone(),
                    ..Step::waiting(
                        &peer.key,
                        format!("has not found enough endorsers of `{name}` in `{channel}`"),
                    )
                },
                _ => Step::waiting(&peer.key, format!("cannot run `{name}` in `{channel}` yet")),
            };
            draft.plan.add(step);
        }
    }
}

/// Keeps all definitions that the files have had since the last commit in the record. An approval
/// of any of them can still exist, even if the files have had others since, or if no peer shows it
/// now.
fn keep_uncommitted_digests<'a>(rollout: &Rollout<'_, 'a>, draft: &mut Draft<'a>) {
    let key = record_key(rollout.chaincode);
    let old_record = rollout.view.stored_record;
    let (Some(old_digests), Some(new_digests), Some(committed)) = (
        old_record.and_then(|record| record.values.get(&key)),
        draft.record.values.get_mut(&key),
        &rollout.observed.committed,
    ) else {
        return;
    };

    let last_committed_digest = old_digests.first();
    let is_committed_definition_unchanged =
        last_committed_digest == Some(&definition_digest(&committed.content));
    if is_committed_definition_unchanged {
        // The order stays, so that an unchanged record is not written again.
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

/// All `peers` if they satisfy the policy, or else some of them that do. `None` if none do.
fn choose_endorsers<'a>(
    policy: Option<&Rule>,
    peers: Vec<&'a DesiredNode>,
) -> Option<Vec<&'a DesiredNode>> {
    let Some(rule) = policy else {
        return Some(peers);
    };
    let msp_ids: Vec<_> = peers.iter().map(|peer| peer.msp_id.as_str()).collect();
    if rule.is_endorsed_by(&msp_ids) {
        return Some(peers);
    }

    let endorser_sets = rule.endorser_sets(&msp_ids);
    let mut endorsers = Vec::new();
    // A set repeats an MSP ID for each peer that it needs from that org.
    for mentions in endorser_sets.first()?.chunk_by(PartialEq::eq) {
        let needed_peers = mentions.len();
        let org_peers = peers
            .iter()
            .filter(|peer| peer.msp_id == mentions[0])
            .take(needed_peers);
        endorsers.extend(org_peers);
    }
    Some(endorsers)
}
