//! Decides how a network becomes equal to the files: what changes, in which order, and what needs
//! consent. A plan lists all steps that can be foreseen. Those without a [`Wait`] can run at the
//! same time; then the network is observed and planned again.
//!
//! [`plan`] calls the stages in order. Each reads the `Planner`, which never changes, and
//! returns its part of the plan.
//!
//! [`Wait`]: crate::action::Wait

mod draft;
mod planner;
mod protection;
mod view;

mod admissions;
mod agents;
mod approvals;
mod chaincodes;
mod channel;
mod commit;
mod config;
mod config_messages;
mod consenters;
mod definitions;
mod desertion;
mod difference;
mod digests;
mod expired_cas;
mod gateways;
mod groups;
mod guards;
mod hosts;
mod joins;
mod keys;
mod marks;
mod migration;
mod object_warnings;
mod objects;
mod packages;
mod private_data;
mod readiness;
mod restarts;
mod rollout;
mod secrets;
mod serving;
mod signatures;
mod unread;
mod unrecorded;
mod unused_servers;

pub use admissions::proposed_admission_problem;
pub use draft::Plan;
pub use guards::{other_ledgers_problem, other_network_problem};
pub use private_data::{EmptyingCheck, check_emptying};
pub use unused_servers::UnusedServer;

use crate::damage::Damage;
use crate::{Observed, PlanInput, control, older};
use fabkube_diagnostics::Problem;
use planner::Planner;
use restarts::RestartReasons;
use view::ChannelView;

/// Plans the next steps. Takes time in proportion to the number of nodes times channels.
pub fn plan(input: &PlanInput, observed: &Observed) -> Plan {
    let refusal = older::outdated_files_problem(input, &observed.inventory)
        .or_else(|| observed.unreadable_mark_problem(&input.desired))
        .or_else(|| other_ledgers_problem(input, observed))
        .or_else(|| guards::mark_conflict_problem(input, observed))
        .or_else(|| agents::bundle_mismatch_problem(input.scope(), observed));
    if let Some(refusal) = refusal {
        let mut plan = Plan::from_refusals([refusal.clone()]);
        // If only some ledgers have another genesis block, `repair` can empty those nodes.
        let has_matching_ledger = |node| observed.matching_ledgers(input, node).next().is_some();
        if guards::other_genesis_problem(input, observed) == Some(refusal)
            && input.desired.nodes.iter().any(has_matching_ledger)
        {
            plan.damage = crate::damage::diagnose(input.scope(), observed);
        }
        return plan;
    }

    let mut planner = Planner::new(input, observed);
    // In a deleted namespace, the cluster would reject every object, which is only a symptom.
    let has_lost_namespace = planner.deleted_claims.workloads().any(|key| {
        observed
            .workloads
            .keys()
            .all(|other| other.namespace != key.namespace)
    });
    if has_lost_namespace && planner.deleted_claims.unprotected.is_empty() {
        return Plan::from_refusals(planner.deleted_claims.to_problem());
    }
    let views = planner.channel_views();
    planner.key_rotation = planner.plan_key_rotation(&views);

    let object_changes = planner.plan_objects();
    let channel_changes = planner.plan_channels(&views);
    let departures = planner.plan_departures(&views);
    let restart_reasons = RestartReasons {
        migrating_orderers: channel_changes.migrating_orderers,
        gateway_restarts: channel_changes.gateway_restarts,
        channels_to_leave: departures.channels_to_leave,
        kept_peers: channel_changes.private_data.kept_peers.clone(),
        // A node that restarts would lose the revocations that the files lack.
        awaits_objects: object_changes.has_pending_changes || channel_changes.undoes_revocations,
    };

    let mut plan = Plan::from_refusals(planner.unusable_admin_problems());
    plan.obstacles
        .extend(planner.damage.iter().map(Damage::to_problem));
    plan.damage.clone_from(&planner.damage);
    plan.obstacles.extend(planner.deleted_claims.to_problem());
    plan.append(object_changes.plan);
    plan.append(planner.plan_stale_secret_waits());
    if let Some(problem) = planner.version_jump_problem() {
        plan.refuse(problem);
    }
    if let Some(problem) = planner.unreachable_consenter_problem(&views) {
        plan.refuse(problem);
    }
    for problem in planner.kept_consenter_problems(&views) {
        plan.refuse(problem);
    }
    plan.refusals.extend(planner.rebuild_problems());
    plan.append(planner.plan_starts());
    plan.append(planner.plan_installs());
    plan.append(planner.hold_back_for_deleted_claims(channel_changes.plan));
    plan.append(departures.plan);

    // These stages come last, because they depend on the steps planned so far.
    plan.append(planner.plan_restarts(&views, &restart_reasons, &plan));
    plan.append(planner.plan_readiness_waits(&plan));
    plan.append(planner.plan_committed_servers(&plan));
    plan.append(planner.plan_deletions(&views, &plan));
    channel_changes
        .private_data
        .add_to(&mut plan, &observed.private_data);

    if input.scope().is_agent() {
        plan = planner.restrict_to_agent(plan);
    }
    plan.append(planner.plan_volume_protection());
    plan = planner.with_volume_marks(&views, plan);
    plan = planner.with_host_records(plan);
    plan = planner.with_digest_steps(plan);
    plan = planner.restrict_until_ledgers_are_compared(plan);

    for view in &views {
        let problems = control::foreign_right_problems(&input.desired, observed, view.name());
        plan.foreign_rights_problems.extend(problems);

        if view.is_new && view.is_ordered_by_project() {
            plan.new_channels.insert(view.name().to_owned());
        } else if planner.is_unread(view) {
            plan.unread_channels.insert(view.name().to_owned());
        }
    }
    planner.judge_expired_cas(&views, &mut plan);
    plan.warnings.extend(warnings(&planner, &views));
    plan.has_silent_nodes = planner
        .managed_nodes()
        .any(|node| observed.ledgers(node).is_none());
    if plan.is_empty() {
        plan.unused_servers = planner.unused_servers();
    }
    plan.steps.sort_by_key(|step| step.action.kind().rank());
    plan
}

/// The reasons why steps may not work, or may have less effect than the files suggest.
fn warnings<'a>(planner: &Planner<'a>, views: &[ChannelView<'a>]) -> Vec<Problem> {
    let observed = planner.observed;
    let project = &planner.input.project;
    let mut warnings = object_warnings::trial_pod_warnings(observed);
    warnings.extend(object_warnings::clashing_budget_warnings(observed));
    warnings.extend(observed.foreign_field_warnings());
    warnings.extend(
        views
            .iter()
            .flat_map(|view| planner.renamed_org_notes(view)),
    );
    warnings.extend(observed.outdated_import_problem(project));
    for view in views {
        let unlisted = view
            .observed
            .iter()
            .flat_map(|channel| channel.unlisted_chaincodes.values());
        warnings.extend(unlisted.filter_map(|committed| {
            observed.missing_chaincode_problem(planner.desired, view.desired, committed)
        }));
    }
    let unfinished_growth = observed.unfinished_growth(project);
    warnings.extend(unfinished_growth.into_iter().map(|(_, problem)| problem));
    warnings
}
