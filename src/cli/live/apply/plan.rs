//! `fabkube plan`: what `apply` would change, and why.

use super::stages::Staged;
use super::{Scope, Target, proposals, refuse, text};
use crate::cli::live::live_args;
use crate::cli::print;
use crate::cli::project_args::ProjectArgs;
use crate::cli::template_args::TemplateArgs;
use clap::ValueEnum;
use fabkube_live::cluster::Cluster;
use fabkube_live::live::Proposals;
use fabkube_live::reconcile::Plan;
use fabkube_live::reconcile::action::{Effect, Step};
use fabkube_model::diag::{Problem, Stop};
use serde_json::json;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Exit with 1 if the network differs from the files
    #[arg(long)]
    check: bool,
    /// The output format
    #[arg(short, long, value_enum, default_value_t = Format::Text, conflicts_with = "proposal")]
    output: Format,
    #[command(flatten)]
    scope: Scope,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    Text,
    Json,
    /// For comments in pull requests
    Markdown,
}

impl Args {
    pub fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let files = self.scope.read(&args.project(None), args)?;
        let given = proposals::read(&self.scope.proposal, args)?;
        live_args::block_on(files.access.for_changes(args, async |cluster| {
            let mut target = Target::new(files.prepared, cluster);
            let mut files = Staged::new(&self.scope, &files.templates, args);
            files.follow_cluster(&mut target).await?;
            for proposal in &given {
                let observed = target.survey_own(args).await?;
                let proposals = Proposals::new(&target.live, &target.deployment, &observed);
                proposals::review(&proposals, proposal, args).await?;
            }
            let (mut plan, _) = target.plan().await?;
            while plan.is_empty() && files.advance(&mut target)? {
                (plan, _) = target.plan().await?;
            }
            files.announce(&target);
            let printed = print(match self.output {
                Format::Text => text::text(&plan, &target.heading()),
                Format::Markdown => text::markdown(&plan, &target.heading()).into(),
                Format::Json => format!("{:#}\n", as_json(&plan, &target)).into(),
            });

            if !plan.refusals.is_empty() || !plan.obstacles.is_empty() {
                return Err(refuse(args, &[plan.refusals, plan.obstacles].concat()));
            }
            if self.check && (plan.changes().next().is_some() || target.is_replacing_ca()) {
                return Err(Stop::Reported.into());
            }
            let is_waiting = plan.steps.iter().any(|step| step.effect == Effect::Wait);
            anyhow::ensure!(
                !(self.check && is_waiting),
                "not everything could be checked\n  \
                 help: try again when the nodes work; `fabkube status` shows their problems"
            );
            printed
        }))
    }
}

/// Reads the files once, for a page that shows their plan again and again.
pub async fn target(args: &ProjectArgs, cluster: Cluster) -> anyhow::Result<Target> {
    let scope = Scope {
        frozen: false,
        ..Scope::of_existing(None, TemplateArgs::default())
    };
    let files = args.quietly(|problems| scope.files(&args.project(None), problems))?;
    let mut target = Target::new(files.prepared, cluster);
    let mut stages = Staged::new(&scope, &files.templates, args);
    stages.follow_cluster(&mut target).await?;
    Ok(target)
}

fn as_json(plan: &Plan, target: &Target) -> serde_json::Value {
    let desired = &target.live.desired;
    let problem = |problem: &Problem| json!({"code": problem.code.to_string(), "message": problem.message, "help": problem.help});
    let step = |step: &Step| {
        let mut fields = json!(step);
        fields["destructive"] = text::harms(step).into();
        fields
    };
    json!({
        "network": desired.name,
        "context": target.live.cluster.context,
        "namespaces": desired.managed_namespaces(),
        "steps": text::visible(plan).into_iter().map(step).collect::<Vec<_>>(),
        "problems": plan.refusals.iter().chain(&plan.obstacles).map(problem).collect::<Vec<_>>(),
    })
}
