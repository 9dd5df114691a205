//! `fabkube plan`: what `apply` would change, and why.

use super::{PlanArgs, proposals, text};
use crate::cli::live::ending::fail_with_problems;
use crate::cli::live::user::Terminal;
use crate::cli::live::{live_args, status};
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::{self, ErrorWithAdvice, Reporter};
use crate::cli::{Exit, print};
use anyhow::anyhow;
use clap::ValueEnum;
use fabkube_deploy::{DeployOptions, DeployTarget};
use fabkube_diagnostics::{Problem, Stop, advice, command};
use fabkube_reconcile::Plan;
use fabkube_reconcile::action::Effect;
use fabkube_reconcile::status::{FindingSeverity, Health};
use serde_json::json;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Exit with 1 if the network differs from the files, or with 3 if it only waits for other
    /// companies
    #[arg(long)]
    check: bool,
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = Format::Text, conflicts_with = "proposal")]
    output: Format,
    #[command(flatten)]
    plan_args: PlanArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    Text,
    Json,
    /// For comments in pull requests
    Markdown,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let prepared_project = project_args.run_and_report(|problems| {
            let options = DeployOptions {
                is_dry_run: true,
                ..self
                    .plan_args
                    .deploy_options(project_args.project(), problems)?
            };
            fabkube_deploy::prepare(options, problems)
        })?;
        let proposals = proposals::read(&self.plan_args.proposal, project_args)?;

        let access = self
            .plan_args
            .cluster_args
            .access(&prepared_project.generated.network);
        let plan_on_cluster = async |cluster| {
            prepared_project.judge_past(&cluster).await?;
            let mut target = DeployTarget::new(prepared_project, cluster);
            let plan =
                fabkube_deploy::plan(&mut target, &proposals, &Terminal::new(project_args)).await?;
            self.print_plan(&plan, &target, project_args)?;
            if self.check && plan.waits_only_for_others() {
                return Err(Box::pin(explain_wait(&plan, &target, project_args)).await);
            }
            self.judge_plan(&plan, &target, project_args)
        };
        live_args::block_on(access.run_unless_clock_skewed(project_args, plan_on_cluster))
    }

    fn print_plan(
        &self,
        plan: &Plan,
        target: &DeployTarget,
        project_args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let plan_text = match self.output {
            Format::Text => text::plan_text(plan, &target.live.heading()),
            Format::Markdown => {
                text::markdown(plan, &target.live.heading(), &project_args.reporter).into()
            }
            Format::Json => format!("{:#}\n", plan_json(plan, target, project_args)).into(),
        };
        print(plan_text)
    }

    /// Fails if a plan has problems or, with `--check`, if anything is left to do.
    fn judge_plan(
        &self,
        plan: &Plan,
        target: &DeployTarget,
        project_args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let problems: Vec<_> = plan.problems().cloned().collect();
        if !problems.is_empty() {
            return Err(fail_with_problems(project_args, &problems));
        }

        let has_changes = plan.changes().next().is_some();
        // While a CA is being replaced, more changes follow even if this plan has none.
        if self.check && (has_changes || target.is_replacing_ca()) {
            return Err(Stop::Reported.into());
        }

        let is_waiting = plan.steps.iter().any(|step| step.effect == Effect::Wait);
        if self.check && is_waiting {
            return Err(ErrorWithAdvice(advice!(
                "not everything could be checked\n  \
                 help: try again when the nodes work; {} shows their problems",
                command::status()
            ))
            .into());
        }
        Ok(())
    }
}

/// The error that ends `--check` for a plan that only waits for others. That is a harmless state
/// only while the committed chaincodes work, which the status shows.
async fn explain_wait(
    plan: &Plan,
    target: &DeployTarget,
    project_args: &ProjectArgs,
) -> anyhow::Error {
    let reporter = &project_args.reporter;
    let status = match status::fetch_status(&target.live, reporter).await {
        Ok(status) => status,
        Err(error) => return error.into(),
    };
    for finding in &status.problems {
        if finding.severity <= FindingSeverity::Waiting {
            report::print_error_or_warning(status::format_finding(finding, reporter).trimmed());
        }
    }
    let waits_for_nodes = plan.steps.iter().any(|step| step.effect == Effect::Wait);
    match status.health {
        Health::Healthy | Health::Waiting if !waits_for_nodes => Exit::WAITING_FOR_OTHERS.into(),
        Health::Unhealthy => Stop::Reported.into(),
        _ => anyhow!("not everything could be checked"),
    }
}

fn plan_json(plan: &Plan, target: &DeployTarget, project_args: &ProjectArgs) -> serde_json::Value {
    let steps: Vec<_> = steps_json(plan).collect();
    let problems: Vec<_> = plan
        .problems()
        .map(|problem| problem_json(problem, &project_args.reporter))
        .collect();
    json!({
        "network": target.live.desired.name,
        "context": target.live.cluster.context,
        "namespaces": target.live.scope().managed_namespaces(),
        "steps": steps,
        "unreadChannels": plan.unread_channels,
        "problems": problems,
    })
}

/// The visible steps of a plan, as JSON.
pub(crate) fn steps_json(plan: &Plan) -> impl Iterator<Item = serde_json::Value> {
    text::visible_steps(plan).into_iter().map(|step| {
        let mut fields = json!(step);
        fields["destructive"] = text::destructive_effects(step).into();
        fields
    })
}

pub(crate) fn problem_json(problem: &Problem, reporter: &Reporter) -> serde_json::Value {
    let help = problem
        .help
        .as_ref()
        .map(|help| reporter.format_advice(help));
    json!({"code": problem.code.to_string(), "message": problem.message, "help": help})
}
