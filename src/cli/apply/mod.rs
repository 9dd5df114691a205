//! `fabkube plan`, `apply` and `destroy`: make the running network equal to the files.

pub mod destroy;
pub mod plan;
mod progress;
mod proposals;
pub(super) mod text;

use super::live_args::ClusterArgs;
use super::progress::Bar;
use super::project_args::ProjectArgs;
use super::table::printable;
use super::template_args::TemplateArgs;
use super::{Exit, duration, print_styled, report, status};
use crate::channel::Signable;
use crate::cluster::Cluster;
use crate::diag::{Code, Problem, Problems, Severity, Stop, count, first};
use crate::live::{Consent, Deployment, Ending, Live, Proposals, Run};
use crate::lock::LockFile;
use crate::network::Network;
use crate::pipeline::{self, AppliedBy, DeploymentOptions, Founding, Prepared};
use crate::project::Project;
use crate::reconcile::action::{Action, Step, Wait};
use crate::reconcile::status::Commands;
use crate::reconcile::{self, Observed, Plan};
use crate::store::Generate;
use anyhow::anyhow;
use progress::Printer;
use proposals::Waiting;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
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
    /// Create the genesis blocks of channels that you share with other companies; only one of you may do this
    #[arg(long, conflicts_with = "frozen")]
    found: bool,
    /// First review an update from another company, which `apply` signs; repeat it to join the signatures of several copies
    #[arg(long, value_name = "FILE")]
    proposal: Vec<PathBuf>,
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
            founding: if self.found {
                Founding::All
            } else {
                Founding::Own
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

    /// Fails if the cluster has another network.
    async fn survey_own(&self, args: &ProjectArgs) -> anyhow::Result<Observed> {
        let observed = self.live.survey(&self.deployment).await?;
        let refusal = reconcile::other_network(&self.live.desired, &observed);
        refusal.map_or(Ok(observed), |it| Err(refuse(args, &[it])))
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
        let given = proposals::read(&self.scope.proposal, args)?;
        self.scope.cluster.run(args, async |cluster| {
            let mut target = Target::new(prepared, cluster.clone());
            let mut waiting = self.sign(&target, given, args).await?;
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
                    Ending::Others(plan) => {
                        proposals::write(&target, &plan, &mut waiting, args).await?;
                        return Err(wait_for_others(&plan, &waiting));
                    }
                    ending => return Err(explain(ending, args, commands, self.timeout)),
                };
                consent = self.confirm(&target, &plan, args)?;
            }

            for channel in pipeline::unsaved_blocks(project, &target.network)? {
                if let Some(block) = target.live.genesis_block(&channel).await {
                    pipeline::save_block(project, &channel, &block)?;
                }
            }
            if !waiting.is_empty() {
                return Err(wait_for_others(&Plan::default(), &waiting));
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

    /// Shows the proposals of others, and signs them with consent. Returns those that still lack signatures.
    async fn sign(
        &self,
        target: &Target,
        given: Vec<Signable>,
        args: &ProjectArgs,
    ) -> anyhow::Result<Vec<Waiting>> {
        let mut waiting = Vec::new();
        for proposal in given {
            let observed = target.survey_own(args).await?;
            let proposals = Proposals::new(&target.live, &target.deployment, &observed);
            if let Some(review) = proposals::review(&proposals, &proposal, args).await? {
                let _ = print_styled(&proposals::text(&proposal, &review));
                self.ask(Question::Proposal, review.hazards.len(), args)?;
                waiting.extend(proposals::sign(&proposals, proposal, args).await?);
            }
        }
        Ok(waiting)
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

        let hazards = plan.hazards();
        if hazards.is_empty() && !self.yes && plan.changes().next().is_none() {
            return Ok(Consent::Nothing);
        }
        self.ask(Question::Plan, hazards.len(), args)?;
        Ok(match self.allow_destructive {
            true => Consent::All,
            false => Consent::Only(hazards),
        })
    }

    /// Fails unless the options or the user accept what was printed.
    fn ask(&self, question: Question, hazards: usize, args: &ProjectArgs) -> anyhow::Result<()> {
        let (verb, what, step) = match question {
            Question::Plan => ("apply", "plan", "destructive step"),
            Question::Proposal => ("sign", "proposal", "destructive effect"),
        };
        let refuse = |message: String, help: String| {
            Err(refuse(
                args,
                &[Problem::new(Code::FK0928, message).help(help)],
            ))
        };
        let is_terminal = io::stdin().is_terminal() && io::stderr().is_terminal();
        let is_accepted = if hazards > 0 && !self.allow_destructive {
            if self.yes || !is_terminal {
                let yes = if self.yes { "" } else { " --yes" };
                return refuse(
                    format!("the {what} has {}", count(hazards, step)),
                    format!(
                        "if your files are up to date, and you want what is marked above, add `--allow-destructive{yes}`"
                    ),
                );
            }
            ask(&format!(
                "This {what} is destructive. Type `yes` to {verb} it: "
            ))? == "yes"
        } else if self.yes {
            true
        } else if is_terminal {
            let question = format!(
                "{}{} this {what}? [y/N] ",
                verb[..1].to_uppercase(),
                &verb[1..]
            );
            ["y", "yes"].contains(&&*ask(&question)?.to_lowercase())
        } else {
            return refuse(
                "cannot ask without a terminal".to_owned(),
                format!("add `--yes` to {verb} this {what}"),
            );
        };
        is_accepted.then_some(()).ok_or_else(cancelled)
    }
}

/// What needs consent.
#[derive(Clone, Copy)]
enum Question {
    Plan,
    Proposal,
}

/// Names the companies that the rest depends on, and returns the error for exit code 3.
fn wait_for_others(plan: &Plan, waiting: &[Waiting]) -> anyhow::Error {
    let steps = Vec::from_iter(plan.steps.iter().filter(|it| !it.others.is_empty()));
    let is_update = |it: &&Step| matches!(it.action, Action::Update { .. });
    // A proposal knows who has signed it.
    let of_steps = steps
        .iter()
        .filter(|it| waiting.is_empty() || !is_update(it))
        .flat_map(|it| &it.others);
    let others = BTreeSet::from_iter(of_steps.chain(waiting.iter().flat_map(|it| &it.missing)));
    let help = match waiting {
        [] if steps.iter().any(is_update) => {
            "`fabkube apply` writes a proposal for them to sign (`fabkube explain parties`)"
                .to_owned()
        }
        [] => "apply again when they have applied their files".to_owned(),
        _ => proposals::help(waiting),
    };
    let shown = Vec::from_iter(
        steps
            .iter()
            .copied()
            .filter(|it| waiting.is_empty() || !is_update(it)),
    );
    let (others, steps) = (printable(&first(10, others.iter())), text::steps(&shown));
    report::error(&format!("waiting for {others}:\n{steps}  help: {help}"));
    Exit(3).into()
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
        Ending::Others(plan) => wait_for_others(&plan, &[]),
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
