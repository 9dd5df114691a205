//! `plan` and `apply`: first the proposals of other companies, then a plan for each stage of a CA
//! replacement, or a single plan if there is none.

use crate::controller::ProposalHandler;
use crate::prepare::{channels_without_saved_block, save_block};
use crate::proposals::{self, WaitingProposal};
use crate::removal::LateRemoval;
use crate::state::CommandState;
use crate::target::DeployTarget;
use crate::{
    DeployedUsers, Error, Message, Question, UserInterface, discarding_warnings, run_until,
};
use fabkube_channel::SignableUpdate;
use fabkube_diagnostics::{Code, Problem, Problems};
use fabkube_reconcile::Plan;
use fabkube_reconcile::action::Action;
use fabkube_reconcile::history::{RunKind, RunOutcome};
use fabkube_reconcile::progress::Ending;

/// Shows the proposals of other companies, and returns the first plan that `apply` would carry
/// out. Writes nothing.
pub async fn plan(
    target: &mut DeployTarget,
    received_proposals: &[SignableUpdate],
    user: &impl UserInterface,
) -> Result<Plan, Error> {
    target.adopt_cluster_ca_stages().await?;
    target.take_back_running_blocks(user).await?;
    target.adopt_removed_orderers(user).await?;
    for proposal in received_proposals {
        let observed = target.observe_own_network().await?;
        if let Some(removal) = LateRemoval::find(target, &observed, proposal) {
            removal.show(proposal, user)?;
            continue;
        }
        let handler = ProposalHandler::new(&target.live, &target.apply_inputs, &observed);
        proposals::review(&handler, proposal, user).await?;
    }

    loop {
        let (plan, _chaincodes_to_build) = target.plan().await?;
        // If this stage of a CA rotation has nothing to do, the next one is planned instead.
        if plan.is_empty() && target.advance_ca_stage()? {
            continue;
        }
        target.announce_ca_stage(user);
        show_warnings(&plan.warnings, user);
        target.warn_of_leftovers(user).await;
        return Ok(plan);
    }
}

/// Signs the `received_proposals` of other companies, and makes the network equal to the files.
/// Nothing is written before the user has agreed. If `stop_signal` completes first, releases the
/// Leases, and fails with [`Error::Interrupted`].
pub async fn apply(
    target: DeployTarget,
    mut users: DeployedUsers,
    received_proposals: Vec<SignableUpdate>,
    user: &impl UserInterface,
    stop_signal: impl Future,
) -> Result<(), Error> {
    let mut apply_run = ApplyRun {
        state: CommandState::new(RunKind::Apply, &target.options.project),
        target,
        waiting_proposals: Vec::new(),
        growth_warnings: Vec::new(),
        has_consent: false,
        user,
    };
    let result = run_until(stop_signal, Box::pin(apply_run.run(received_proposals))).await;
    // The run may have created claims, however it has ended.
    apply_run.protect_unplanned_volumes().await;
    let project = &apply_run.target.options.project;
    let saved_lock = discarding_warnings(|problems| fabkube_pipeline::load_lock(project, problems));
    if let Ok(lock) = &saved_lock {
        users.add_saved(lock);
    }
    if matches!(result, Some(Ok(()))) {
        users.drop_revoked();
    }
    // A certificate is valid as soon as it exists, so the users of a failed run count too.
    let recorded = if apply_run.has_consent {
        let recorded = users.record(&apply_run.target.live.cluster).await;
        recorded.and(saved_lock.map(drop))
    } else {
        Ok(())
    };
    apply_run.state.finish(&apply_run.target, result).await?;
    recorded
}

/// One run of the command `apply`.
struct ApplyRun<'a, U> {
    target: DeployTarget,
    state: CommandState,
    /// The proposals that lack the signatures of others.
    waiting_proposals: Vec<WaitingProposal>,
    /// The warnings about volumes that were still too small in the latest plan.
    growth_warnings: Vec<Problem>,
    /// Whether the user has agreed to a plan, so that the run may change the cluster.
    has_consent: bool,
    user: &'a U,
}

impl<U: UserInterface> ApplyRun<'_, U> {
    async fn run(&mut self, received_proposals: Vec<SignableUpdate>) -> Result<(), Error> {
        self.target.adopt_cluster_ca_stages().await?;
        self.target.take_back_running_blocks(self.user).await?;
        self.target.adopt_removed_orderers(self.user).await?;
        self.target.suggest_pinning_kube_context(self.user).await;
        for proposal in received_proposals {
            self.review_and_sign(proposal).await?;
        }

        let mut foreign_rights_problems = self.apply_stage().await?;
        while self.target.advance_ca_stage()? {
            self.state
                .set_outcome(RunOutcome::Waiting, "a CA is being replaced");
            foreign_rights_problems = self.apply_stage().await?;
        }

        let DeployTarget {
            options,
            network,
            live,
            ..
        } = &self.target;
        // The options have rotations only if this run has rebuilt the target for another stage.
        let has_replaced_ca = options.ca_rotations.is_some();
        if has_replaced_ca {
            self.user.note(&format!(
                "note: the old CA is dropped: commit `{}`, and make a new backup",
                options.project.lock_file().display()
            ));
        }

        for channel in channels_without_saved_block(&options.project, network)? {
            if let Some(block) = live.genesis_block(&channel).await {
                save_block(&options.project, &channel, &block)?;
            }
        }

        self.target.warn_of_leftovers(self.user).await;
        self.report_outcome(foreign_rights_problems)
    }

    /// Protects the volumes if the plans have left them alone, because the blocks were still drafts.
    async fn protect_unplanned_volumes(&self) {
        let target = &self.target;
        if self.has_consent && target.input.facts.protection.is_none() {
            target
                .live
                .protect_volumes(&target.network, self.user)
                .await;
        }
    }

    /// Records and reports how the run has ended, after its last stage.
    fn report_outcome(&mut self, foreign_rights_problems: Vec<Problem>) -> Result<(), Error> {
        if !self.waiting_proposals.is_empty() {
            let plan = Plan {
                foreign_rights_problems,
                ..Plan::default()
            };
            self.state
                .set_outcome(RunOutcome::Waiting, "a proposal needs more signatures");
            return Err(Error::WaitingForOthers(
                Box::new(plan),
                self.waiting_proposals.clone(),
            ));
        }
        if let Some(problem) = foreign_rights_problems.first() {
            self.state.set_outcome(RunOutcome::Failed, &problem.message);
            return Err(Error::Refused(foreign_rights_problems));
        }

        self.state.set_done();
        let name = &self.target.network.name;
        let message = match &self.target.options.org {
            Some(org) => format!("{org}'s part of the network `{name}` equals your files"),
            None => format!("the network `{name}` equals your files"),
        };
        let exception = if self.growth_warnings.is_empty() {
            ""
        } else {
            ", except that volumes have yet to grow"
        };
        self.user.note(&format!("{message}{exception}"));
        Ok(())
    }

    /// Shows a proposal of another company, and signs it with consent.
    async fn review_and_sign(&mut self, proposal: SignableUpdate) -> Result<(), Error> {
        let target = &self.target;
        let observed = target.observe_own_network().await?;
        if let Some(removal) = LateRemoval::find(target, &observed, &proposal) {
            let signed_proposal = removal.sign(proposal, self.user).await?;
            self.waiting_proposals.push(signed_proposal);
            return Ok(());
        }

        let handler = ProposalHandler::new(&target.live, &target.apply_inputs, &observed);
        let Some(review) = proposals::review(&handler, &proposal, self.user).await? else {
            return Ok(());
        };

        self.user.confirm(Question::Proposal(&review)).await?;
        let waiting_proposal = proposals::sign_and_submit_or_save(
            target,
            &handler,
            proposal,
            &self.state.journal,
            self.user,
        )
        .await?;
        if let Some(waiting_proposal) = waiting_proposal {
            self.waiting_proposals.push(waiting_proposal);
        }

        Ok(())
    }

    /// Makes the network equal to the files, for the current stage of any CA replacement. Returns
    /// the rights that others still have over our organizations.
    async fn apply_stage(&mut self) -> Result<Vec<Problem>, Error> {
        let user = self.user;
        let (mut plan, chaincodes_to_build) = self.target.plan().await?;
        let can_skip_to_next_stage = plan.is_empty() && self.target.is_replacing_ca();
        if can_skip_to_next_stage {
            return Ok(plan.foreign_rights_problems);
        }

        self.target.announce_ca_stage(user);
        self.report_problems(&plan)?;
        self.growth_warnings = growth_warnings(&plan);
        let mut consent = user.confirm_plan(&self.target, &plan).await?;
        self.has_consent = true;

        self.save_generated_files(&plan)?;
        if !plan.is_empty() {
            user.build_images(
                chaincodes_to_build,
                self.target.live.cluster.context.clone(),
            )
            .await?;
            // Drop the steps that were just done: generating keys and blocks, and building images.
            plan.steps.retain(|step| step.action != Action::DisplayOnly);
        }

        let target = &self.target;
        while !plan.is_empty() {
            plan = match self.state.converge(target, plan, &consent, user).await? {
                Ending::Done => {
                    self.growth_warnings = growth_warnings(self.state.plan());
                    // A new member sees the channel's chaincodes only after its peers have joined.
                    let mut warnings = self.state.plan().warnings.clone();
                    warnings.retain(|warning| {
                        matches!(warning.code, Code::VolumeNotGrown | Code::MissingChaincode)
                    });
                    show_warnings(&warnings, user);
                    return Ok(self.state.plan().foreign_rights_problems.clone());
                }
                Ending::Unconfirmed(changed_plan) => changed_plan,
                Ending::WaitsForOtherOrgs(mut waiting_plan) => {
                    proposals::write_for_other_orgs(
                        target,
                        &waiting_plan,
                        &mut self.waiting_proposals,
                        &self.state.journal,
                        user,
                    )
                    .await?;
                    // The earlier warnings were shown before the plan.
                    waiting_plan.warnings = target.removed_signer_warnings(&waiting_plan).await;
                    return Err(Error::WaitingForOthers(
                        waiting_plan.into(),
                        self.waiting_proposals.clone(),
                    ));
                }
                ending => return Err(Error::NotConverged(ending.into(), user.timeout())),
            };
            self.report_problems(&plan)?;
            consent = user.confirm_changed_plan(target, &plan).await?;
        }
        Ok(plan.foreign_rights_problems)
    }

    /// Shows the warnings that come before a plan. Fails if the plan has refusals.
    fn report_problems(&self, plan: &Plan) -> Result<(), Error> {
        if !plan.refusals.is_empty() {
            self.user.note(&self.target.live.heading());
            return Err(Error::Refused(plan.refusals.clone()));
        }

        show_warnings(&plan.warnings, self.user);
        // If a destructive step revokes another company's rights, these warnings explain why.
        if plan.has_destructive_steps() {
            show_warnings(&plan.foreign_rights_problems, self.user);
        }
        Ok(())
    }

    /// Saves the keys, the blocks and the lock file that the plan was made with, and pins the
    /// blocks.
    fn save_generated_files(&mut self, plan: &Plan) -> Result<(), Error> {
        let options = &self.target.options;
        let stores_to_save = self.target.unsaved_stores.take_if(|stores| {
            let is_first_generation = stores.old_lock.is_empty();
            !plan.is_empty() || is_first_generation
        });
        if let Some(mut stores) = stores_to_save {
            stores.new_lock.pin_blocks();
            let saved_stores = discarding_warnings(|problems| stores.save(problems))?;
            self.user.show(Message::Generated(
                &options.project,
                &saved_stores.additions,
            ));
            for channel in saved_stores.additions.replaced_blocks.keys() {
                self.user.note(&format!(
                    "note: the genesis block of `{channel}` has changed in `{}`: commit that folder \
                     and `{}`, and repeat any export",
                    options.project.blocks_dir().display(),
                    options.project.lock_file().display()
                ));
            }
        } else if !options.is_frozen {
            options.pin_blocks()?;
        }

        // No later run can learn these two again, so even a frozen one saves them.
        let removed = options
            .removed_orderers
            .as_ref()
            .filter(|_| options.is_frozen);
        if removed.is_none() && options.ca_rotations.is_none() {
            return Ok(());
        }
        discarding_warnings(|problems| {
            let mut lock = fabkube_pipeline::load_lock(&options.project, problems)?;
            if let Some(removed) = removed {
                lock.record_removed_orderers(removed);
            }
            if let Some(ca_rotations) = &options.ca_rotations {
                lock.ca_rotations.clone_from(ca_rotations);
            }
            lock.save(&options.project.lock_file())
        })
    }
}

fn growth_warnings(plan: &Plan) -> Vec<Problem> {
    plan.warnings
        .iter()
        .filter(|problem| problem.code == Code::VolumeNotGrown)
        .cloned()
        .collect()
}

fn show_warnings(problems: &[Problem], user: &impl UserInterface) {
    let mut warnings = Problems::new();
    warnings.extend(problems.iter().cloned());
    user.show(Message::Warnings(&warnings));
}
