//! Says why `apply`, `repair` or a backup has not reached its goal, and what to do next.

use super::apply::{proposals, text};
use super::{signals, status};
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::ErrorWithAdvice;
use crate::cli::terminal::{Text, one_line};
use crate::cli::{Exit, report};
use anyhow::anyhow;
use fabkube_backup::transfer;
use fabkube_deploy::{Error, WaitingProposal};
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_diagnostics::{Problem, Stop, ValuesFile, advice, command};
use fabkube_reconcile::action::{Action, Step, Wait};
use fabkube_reconcile::progress::Ending;
use fabkube_reconcile::status::Finding;
use fabkube_reconcile::{Plan, approval_hint};
use std::collections::BTreeSet;
use std::time::Duration;

/// Turns an error of `plan`, `apply` or an agent into the error that sets the exit code. Its
/// details and its remedy are printed here, or added to the returned error.
pub(super) fn explain_deploy_error(error: Error, project_args: &ProjectArgs) -> anyhow::Error {
    match error {
        Error::Cluster(error) => error.into(),
        Error::Step(error) => error.into(),
        Error::Stop(stop) => stop.into(),
        Error::Refused(problems) => fail_with_problems(project_args, &problems),
        Error::NotConverged(ending, timeout) => explain_ending(*ending, project_args, timeout),
        Error::WaitingForOthers(plan, proposals) => {
            report_waiting_for_others(&plan, &proposals, project_args)
        }
        Error::Interrupted {
            changes_made,
            remaining_plan,
        } => report_interrupted_run(changes_made, &remaining_plan),
    }
}

/// Turns an error of `backup` or `repair` into the error that sets the exit code, with its remedy.
pub(super) fn explain_backup_error(
    error: transfer::Error,
    project_args: &ProjectArgs,
) -> anyhow::Error {
    let message = one_line(&error.to_string());
    match error {
        transfer::Error::Cluster(error) => error.into(),
        transfer::Error::Deploy(error) => explain_deploy_error(error, project_args),
        transfer::Error::Refused(problem) => fail_with_problems(project_args, &[*problem]),
        transfer::Error::Store(_) => ErrorWithAdvice(advice!(
            "{message}\n  \
             help: check `backup` in {}, the store's free space, and that its credentials \
             may list, read, write and delete files (`fabkube explain backup`)",
            ValuesFile
        ))
        .into(),
        transfer::Error::Interrupted => signals::report_interruption("interrupted"),
        transfer::Error::TimedOut(_) => ErrorWithAdvice(advice!(
            "{message}\n  \
             help: {} shows why; correct that, and run the command again",
            command::status()
        ))
        .into(),
        transfer::Error::Failed(_) => {
            anyhow!("{message}\n  help: run the command again")
        }
    }
}

fn report_interrupted_run(changes_made: usize, remaining_plan: &Plan) -> anyhow::Error {
    let mut message = Text::from(format!(
        "\ninterrupted after {}",
        count(changes_made, "change")
    ));
    let remaining_steps = text::visible_steps(remaining_plan);
    if !remaining_steps.is_empty() {
        message
            .push("; these steps are left, or were under way:\n")
            .push(text::format_steps(&remaining_steps))
            .push("  help: apply again to continue");
    }
    signals::report_interruption(message)
}

/// Prints the steps that wait for other companies, and how to get their consent. Returns the error
/// for exit code 3.
fn report_waiting_for_others(
    plan: &Plan,
    waiting_proposals: &[WaitingProposal],
    project_args: &ProjectArgs,
) -> anyhow::Error {
    const MAX_LISTED_ORGS: usize = 10;

    if !plan.foreign_rights_problems.is_empty() {
        report_refusals(project_args, &plan.foreign_rights_problems);
    }

    let mut waiting_steps: Vec<_> = plan
        .steps
        .iter()
        .filter(|step| !step.awaited_orgs.is_empty())
        .collect();
    let is_update = |step: &&Step| matches!(step.action, Action::UpdateConfig { .. });
    let has_proposals = !waiting_proposals.is_empty();
    if has_proposals {
        // For updates, take the missing signers from the proposals, which have the signatures.
        waiting_steps.retain(|step| !is_update(step));
    }

    let mut help_lines = if has_proposals {
        proposals::signing_advice(waiting_proposals)
    } else if waiting_steps.iter().any(is_update) {
        vec![advice!(
            "{} writes a proposal for them to sign (`fabkube explain parties`)",
            command::apply()
        )]
    } else if waiting_steps.iter().all(|step| step.is_change()) {
        vec![advice!("apply again when they have applied their files")]
    } else {
        vec![advice!(
            "apply again when they have applied their files; a new member first needs the \
             channel's genesis block, and then its chaincodes"
        )]
    };
    help_lines.extend(approval_hint(&plan.steps));

    let mut awaited_orgs: BTreeSet<_> = waiting_steps
        .iter()
        .flat_map(|step| &step.awaited_orgs)
        .collect();
    awaited_orgs.extend(
        waiting_proposals
            .iter()
            .flat_map(|proposal| &proposal.missing_signers),
    );
    let org_list = if awaited_orgs.is_empty() {
        "other companies".to_owned()
    } else {
        one_line(&list_at_most(MAX_LISTED_ORGS, awaited_orgs.iter()))
    };
    let mut text = Text::from(format!("waiting for {org_list}:\n"));
    text.push(text::format_steps(&waiting_steps));
    for line in &help_lines {
        text.push(format!(
            "  help: {}\n",
            project_args.reporter.format_advice(line)
        ));
    }
    report::print_error_or_warning(text.trimmed());
    if !plan.warnings.is_empty() {
        report_refusals(project_args, &plan.warnings);
    }
    Exit::WAITING_FOR_OTHERS.into()
}

/// Prints why the network does not equal the files, and returns the error for the exit code.
fn explain_ending(ending: Ending, project_args: &ProjectArgs, timeout: Duration) -> anyhow::Error {
    let (_, reason) = fabkube_deploy::controller::outcome_and_reason(&ending);
    let reason = one_line(&reason.unwrap_or_default());
    match ending {
        // These are not failures, so they should not arrive here.
        Ending::Done | Ending::Unconfirmed(_) => anyhow!("the run has not ended"),
        Ending::Refused(plan) => {
            fail_with_problems(project_args, &plan.problems().cloned().collect::<Vec<_>>())
        }
        Ending::Broken(findings) => {
            for finding in &findings {
                // Without `--quiet`, the progress has already shown the details and the remedy.
                report::print_error_or_warning(if report::is_quiet() {
                    status::format_finding(finding, &project_args.reporter)
                } else {
                    format!("error: giving up: {}", status::headline(finding)).into()
                });
            }
            Stop::Reported.into()
        }
        Ending::Ineffective(step) if step.action.kind().changes_object() => {
            // "That program" refers to `reason`, which says that another program undoes the change.
            let mut help = advice!(
                "pause that program, and apply again; or let it deploy your current files, and \
                 run {}",
                command::on_cluster("apply --skip-manifests")
            );
            if matches!(&step.action, Action::Apply(object) if object.kind == "Secret") {
                help += advice!(
                    "; if it reads a secret store, write the output of {} there",
                    command::fabkube("render --secrets store")
                );
            }
            ErrorWithAdvice(advice!("{reason}\n  help: {}", help)).into()
        }
        Ending::Failed { .. } | Ending::Ineffective(_) => ErrorWithAdvice(advice!(
            "a step keeps failing: {reason}\n  \
             help: {} shows what works; correct the cause, and apply again",
            command::status()
        ))
        .into(),
        Ending::WaitsForOtherOrgs(plan) => {
            let no_proposals = [];
            report_waiting_for_others(&plan, &no_proposals, project_args)
        }
        // Report the obstacles instead of the timeout, because more time would not remove them.
        Ending::TimedOut(plan, _) if !plan.obstacles.is_empty() => {
            fail_with_problems(project_args, &plan.obstacles)
        }
        Ending::TimedOut(plan, findings) => {
            explain_timeout(&plan, &findings, project_args, timeout)
        }
    }
}

fn explain_timeout(
    plan: &Plan,
    findings: &[Finding],
    project_args: &ProjectArgs,
    timeout: Duration,
) -> anyhow::Error {
    const MAX_PENDING_LINES: usize = 10;

    for finding in findings {
        report::print_error_or_warning(status::format_finding(finding, &project_args.reporter));
    }

    let pending_lines: BTreeSet<_> = plan
        .steps
        .iter()
        .filter_map(|step| match &step.wait {
            Some(Wait::Network(reason)) => Some(format!("\n  {}", one_line(reason))),
            None => Some(format!("\n  {}", step.label())),
            Some(Wait::EarlierSteps | Wait::OtherOrgs) => None,
        })
        .collect();
    let pending_text: String = pending_lines.into_iter().take(MAX_PENDING_LINES).collect();

    let help = if findings.is_empty() {
        "apply again to continue, or raise `--timeout`"
    } else {
        "follow the help above, and apply again to continue"
    };
    anyhow!("the network does not equal your files after {timeout:?}{pending_text}\n  help: {help}")
}

/// Prints problems, and returns the error for exit code 1.
pub(super) fn fail_with_problems(
    project_args: &ProjectArgs,
    refusals: &[Problem],
) -> anyhow::Error {
    report_refusals(project_args, refusals);
    Stop::Reported.into()
}

fn report_refusals(project_args: &ProjectArgs, refusals: &[Problem]) {
    let mut problems = project_args.new_problems();
    // Otherwise, an error that stops only deployments would end the run without a message.
    problems.guard_deployment();
    problems.extend(refusals.iter().cloned());
    project_args.reporter.print_problems(&problems);
}
