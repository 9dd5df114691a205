//! `fabkube plan`, `apply` and `destroy`: make the running network equal to the files.

pub mod destroy;
pub mod plan;
mod progress;
pub(super) mod text;

use super::live_args::ClusterArgs;
use super::progress::Bar;
use super::project_args::ProjectArgs;
use super::table::printable;
use super::template_args::TemplateArgs;
use super::{Exit, duration, print_styled, report, status};
use crate::cluster::Cluster;
use crate::diag::{Code, Problem, Problems, Severity, Stop, count, first};
use crate::live::{Consent, Deployment, Ending, Live, Run};
use crate::lock::LockFile;
use crate::network::Network;
use crate::pipeline::{self, AppliedBy, DeploymentOptions, Prepared};
use crate::project::Project;
use crate::reconcile::action::{Action, Wait};
use crate::reconcile::status::Commands;
use crate::reconcile::{self, Plan};
use crate::store::Generate;
use anyhow::anyhow;
use progress::Printer;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal, Write};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

/// The options that `plan` and `apply` share.
#[derive(Debug, clap::Args)]
pub struct Scope {
    /// Change only the objects and nodes of this organization, and sign only as its administrator
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Leave Kubernetes objects to kubectl, Argo CD or Flux
    #[arg(long)]
    skip_manifests: bool,
    /// Generate nothing, and fail if a key, a block or a node port is missing; for CI
    #[arg(long)]
    frozen: bool,
    #[command(flatten)]
    templates: TemplateArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Do not ask before applying the plan
    #[arg(short, long)]
    yes: bool,
    /// Allow the steps that the plan marks as destructive
    #[arg(long)]
    allow_destructive: bool,
    /// Give up after this time; the next run continues
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::timeout)]
    timeout: Duration,
    #[command(flatten)]
    scope: Scope,
}

/// The files, and access to their network.
struct Target {
    network: Network,
    live: Rc<Live>,
    deployment: Deployment,
    /// Whether keys or blocks exist only in memory.
    is_rehearsed: bool,
}

impl Scope {
    fn prepare(
        &self,
        project: &Project,
        generate: Generate,
        problems: &mut Problems,
    ) -> Result<Prepared, Stop> {
        let templates = self.templates.load(problems)?;
        let options = DeploymentOptions {
            project,
            generate: if self.frozen {
                Generate::Never
            } else {
                generate
            },
            templates: &templates,
            applied_by: if self.skip_manifests {
                AppliedBy::Others
            } else {
                AppliedBy::Fabkube
            },
            org: self.org.as_deref(),
            progress: &Bar::new(),
        };
        pipeline::deployment(options, problems)
    }
}

impl Target {
    fn new(prepared: Prepared, cluster: Cluster) -> Self {
        let Prepared {
            generated,
            wallets,
            desired,
            deployment,
        } = prepared;
        Self {
            is_rehearsed: !generated.material.made().is_empty()
                || !generated.artifacts.made().is_empty(),
            network: generated.network,
            live: Rc::new(Live::new(desired, wallets, cluster)),
            deployment,
        }
    }

    async fn plan(&self) -> anyhow::Result<Plan> {
        self.live.check_no_restore().await?;
        let observed = self.live.survey(&self.deployment).await?;
        Ok(reconcile::plan(&self.live.desired, &observed))
    }

    fn heading(&self) -> String {
        text::heading(&self.live.desired, &self.live.cluster.context)
    }
}

impl Args {
    pub fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &args.project(None);
        // Nothing is written before the plan is accepted.
        let prepared =
            args.reported(|problems| self.scope.prepare(project, Generate::InMemory, problems))?;
        self.scope.cluster.run(args, async |cluster| {
            let mut target = Target::new(prepared, cluster.clone());
            let mut plan = target.plan().await?;
            let mut consent = self.confirm(&target, &plan, args)?;
            if !plan.is_empty() || target.is_rehearsed {
                target = Target::new(self.generate(project, args)?, cluster);
            }

            let commands = &self.scope.cluster.commands(args);
            while !plan.is_empty() {
                let printer = Printer::new();
                let run = Run {
                    live: &target.live,
                    deployment: &target.deployment,
                    consent: &consent,
                    timeout: self.timeout,
                    commands,
                    report: &|event| printer.show(event),
                };
                let ending = run.converge(&plan).await;
                drop(printer);
                plan = match ending? {
                    Ending::Done => break,
                    Ending::Unconfirmed(plan) => plan,
                    ending => return Err(explain(ending, args, commands, self.timeout)),
                };
                consent = self.confirm(&target, &plan, args)?;
            }

            for channel in pipeline::unsaved_blocks(project, &target.network)? {
                if let Some(block) = target.live.genesis_block(&channel).await {
                    pipeline::save_block(project, &channel, &block)?;
                }
            }
            let part = self
                .scope
                .org
                .as_ref()
                .map(|it| format!("{it}'s part of "))
                .unwrap_or_default();
            report::line(&format!(
                "{part}the network `{}` equals your files",
                target.network.name
            ));
            Ok(())
        })
    }

    /// Writes new keys, blocks and the lock file.
    fn generate(&self, project: &Project, args: &ProjectArgs) -> anyhow::Result<Prepared> {
        let prepared = args.reported(|problems| {
            let prepared = self.scope.prepare(project, Generate::Missing, problems);
            // The rehearsal has reported the others.
            problems.retain(|it| it.severity == Severity::Error);
            prepared
        })?;
        let generated = &prepared.generated;
        if !generated.material.made().is_empty() {
            report::line(&format!(
                "generated keys in `{}`",
                project.crypto_store().display()
            ));
        }
        report::made(Path::new(""), generated.artifacts.made());
        if generated.lock == LockFile::Renewed && !generated.material.made().is_empty() {
            let file = project.lock_file();
            report::line(&format!(
                "note: commit `{}` to git, but never the private keys",
                file.display()
            ));
        }
        Ok(prepared)
    }

    /// Shows a plan, and gets the consent for it.
    fn confirm(&self, target: &Target, plan: &Plan, args: &ProjectArgs) -> anyhow::Result<Consent> {
        if !plan.refusals.is_empty() {
            report::line(&target.heading());
            return Err(refuse(args, &plan.refusals));
        }
        // A closed pipe must not end the run with exit code 0.
        let _ = print_styled(&text::text(plan, &target.heading()));

        let refuse = |message: String, help: String| {
            Err(refuse(
                args,
                &[Problem::new(Code::FK0928, message).help(help)],
            ))
        };
        let hazards = plan.hazards();
        let is_terminal = io::stdin().is_terminal() && io::stderr().is_terminal();
        let is_accepted = if !hazards.is_empty() && !self.allow_destructive {
            if self.yes || !is_terminal {
                let yes = if self.yes { "" } else { " --yes" };
                return refuse(
                    format!("the plan has {}", count(hazards.len(), "destructive step")),
                    format!(
                        "if your files are up to date, and you want what is marked above, add `--allow-destructive{yes}`"
                    ),
                );
            }
            ask("This plan is destructive. Type `yes` to apply it: ")? == "yes"
        } else if self.yes {
            true
        } else if plan.changes().next().is_none() {
            return Ok(Consent::Nothing);
        } else if is_terminal {
            ["y", "yes"].contains(&&*ask("Apply this plan? [y/N] ")?.to_lowercase())
        } else {
            return refuse(
                "cannot ask without a terminal".to_owned(),
                "add `--yes` to apply this plan".to_owned(),
            );
        };
        match (is_accepted, self.allow_destructive) {
            (false, _) => Err(cancelled()),
            (true, true) => Ok(Consent::All),
            (true, false) => Ok(Consent::Only(hazards)),
        }
    }
}

/// Prints why the network does not equal the files, and returns the error for the exit code.
pub(super) fn explain(
    ending: Ending,
    args: &ProjectArgs,
    commands: &Commands,
    timeout: Duration,
) -> anyhow::Error {
    match ending {
        Ending::Done | Ending::Unconfirmed(_) => anyhow!("the run has not ended"),
        Ending::Refused(plan) => refuse(args, &[plan.refusals, plan.obstacles].concat()),
        Ending::Broken(findings) => {
            for finding in &findings {
                // Otherwise, the progress has shown the details and the remedy.
                report::error(&match report::is_quiet() {
                    true => status::problem(finding),
                    false => format!("error: giving up: {}", status::headline(finding)),
                });
            }
            Stop::Reported.into()
        }
        Ending::Failed { step, reason } => anyhow!(
            "a step keeps failing: {step}: {}\n  help: {} shows what works; correct the cause, and apply again",
            printable(&reason),
            commands.status()
        ),
        Ending::Others(plan) => {
            let steps = Vec::from_iter(plan.steps.iter().filter(|it| !it.others.is_empty()));
            let others = BTreeSet::from_iter(steps.iter().flat_map(|it| &it.others));
            let help = match steps
                .iter()
                .any(|it| matches!(it.action, Action::Update { .. }))
            {
                true => {
                    "create the update with `fabkube channel update`, and pass it around for `fabkube channel sign` (`fabkube explain channels`); then apply again"
                }
                false => "apply again when they have applied their files",
            };
            let (others, steps) = (printable(&first(10, others.iter())), text::steps(&steps));
            report::error(&format!("waiting for {others}:\n{steps}  help: {help}"));
            Exit(3).into()
        }
        Ending::TimedOut(plan, findings) => {
            findings
                .iter()
                .for_each(|it| report::error(&status::problem(it)));
            let waits = BTreeSet::from_iter(plan.steps.iter().filter_map(|it| match &it.wait {
                Some(Wait::Network(reason)) => Some(format!("\n  {}", printable(reason))),
                None => Some(format!("\n  {}", it.label())),
                Some(Wait::Earlier | Wait::Others) => None,
            }));
            anyhow!(
                "the network does not equal your files after {:?}{}\n  help: apply again to continue, or raise `--timeout`",
                timeout,
                String::from_iter(waits.into_iter().take(10))
            )
        }
    }
}

/// Prints problems, and returns the error for exit code 1.
pub(super) fn refuse(args: &ProjectArgs, refusals: &[Problem]) -> anyhow::Error {
    let mut problems = args.problems();
    problems.extend(refusals.iter().map(text::sanitized));
    report::error(report::text(&problems).trim_end());
    Stop::Reported.into()
}

pub(super) fn cancelled() -> anyhow::Error {
    report::error("cancelled");
    Stop::Reported.into()
}

/// Returns the next line of stdin, without the white space around it.
pub(super) fn ask(question: &str) -> io::Result<String> {
    write!(io::stderr(), "{question}")?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    if !io::stdin().is_terminal() {
        report::error("");
    }
    Ok(answer.trim().to_owned())
}
