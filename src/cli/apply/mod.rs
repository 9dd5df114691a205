//! `fabkube plan`, `apply` and `destroy`: make the running network equal to the files.

mod consent;
pub mod destroy;
pub mod plan;
mod progress;
mod proposals;
pub(super) mod text;
mod watch;

pub(super) use super::terminal::ask;
pub(super) use consent::cancelled;

use super::chaincode::build;
use super::live_args::ClusterArgs;
use super::progress::Bar;
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use super::terminal::{Text, one_line};
use super::{Exit, duration, print, report, status};
use crate::chaincode::image::Output;
use crate::channel::Signable;
use crate::cluster::Cluster;
use crate::diag::{Problem, Problems, Severity, Stop, first};
use crate::live::{Deployment, Ending, Live, Proposals, Run};
use crate::lock::LockFile;
use crate::network::Network;
use crate::pipeline::{self, AppliedBy, DeploymentOptions, Founding, Prepared};
use crate::project::Project;
use crate::reconcile::action::{Action, Step, Wait};
use crate::reconcile::desired::Key;
use crate::reconcile::status::Commands;
use crate::reconcile::{self, Observed, Plan};
use crate::store::Generate;
use anyhow::anyhow;
use consent::Question;
use progress::Printer;
use proposals::Waiting;
use std::collections::{BTreeMap, BTreeSet};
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
    /// Apply again whenever a file or a chaincode's source changes, without asking
    #[arg(short, long, conflicts_with_all = ["allow_destructive", "proposal"])]
    watch: bool,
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

    /// Builds the images of chaincodes that do not run yet.
    async fn build(&self, output: Output) -> anyhow::Result<()> {
        let Live {
            cluster, desired, ..
        } = &*self.live;
        let managed = desired.managed_workloads();
        let managed = BTreeSet::from_iter(managed.map(|it| &it.key));
        let mut servers = Vec::from_iter(build::built_servers(&self.network));
        servers.retain(|it| managed.contains(&Key::from(&it.workload)));

        let mut found = BTreeMap::new();
        for namespace in BTreeSet::from_iter(servers.iter().map(|it| &it.namespace)) {
            found.extend(cluster.workloads(namespace).await?);
        }
        servers.retain(|server| {
            let found = found.get(&Key::from(&server.workload));
            !found.is_some_and(|it| {
                it.image == server.image.reference && it.is_ready() && !it.is_changing
            })
        });
        build::images(servers.into_iter(), &cluster.context, output)?;
        Ok(())
    }

    fn heading(&self) -> String {
        text::heading(&self.live.desired, &self.live.cluster.context)
    }
}

impl Args {
    pub fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &args.project(None);
        if self.watch {
            return watch::run(self, project, args);
        }
        let prepared = self.rehearse(project, args)?;
        let apply = async |cluster| self.apply(prepared, cluster, project, args).await;
        self.scope.cluster.run(args, apply)
    }

    /// Nothing is written before the plan is accepted.
    fn rehearse(&self, project: &Project, args: &ProjectArgs) -> anyhow::Result<Prepared> {
        args.reported(|problems| self.scope.prepare(project, Generate::InMemory, problems))
    }

    async fn apply(
        &self,
        prepared: Prepared,
        cluster: Cluster,
        project: &Project,
        args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let given = proposals::read(&self.scope.proposal, args)?;
        let mut target = Target::new(prepared, cluster.clone());
        let mut waiting = self.sign(&target, given, args).await?;
        let mut plan = target.plan().await?;
        let mut consent = self.confirm(&target, &plan, args)?;
        if !plan.is_empty() || target.is_rehearsed {
            target = Target::new(self.generate(project, args)?, cluster);
            // While the user edits, only errors are of interest.
            let output = if self.watch {
                Output::OnFailure
            } else {
                Output::Always
            };
            target.build(output).await?;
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
        report::line(format!(
            "{part}the network `{}` equals your files",
            target.network.name
        ));
        Ok(())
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
                let _ = print(proposals::text(&proposal, &review));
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
        report::keys(&project.crypto_store(), generated.material.made());
        report::made(Path::new(""), generated.artifacts.made());
        if generated.lock == LockFile::Renewed && !generated.material.made().is_empty() {
            let file = project.lock_file();
            report::line(format!(
                "note: commit `{}` to git, but never the private keys",
                file.display()
            ));
        }
        Ok(prepared)
    }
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
    let (others, steps) = (one_line(&first(10, others.iter())), text::steps(&shown));
    let mut text = Text::from(format!("waiting for {others}:\n"));
    text.push(steps).push(format!("  help: {help}"));
    report::error(text);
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
                report::error(match report::is_quiet() {
                    true => status::problem(finding),
                    false => format!("error: giving up: {}", status::headline(finding)).into(),
                });
            }
            Stop::Reported.into()
        }
        Ending::Failed { step, reason } => anyhow!(
            "a step keeps failing: {step}: {}\n  help: {} shows what works; correct the cause, and apply again",
            one_line(&reason),
            commands.status()
        ),
        Ending::Others(plan) => wait_for_others(&plan, &[]),
        Ending::TimedOut(plan, findings) => {
            findings
                .iter()
                .for_each(|finding| report::error(status::problem(finding)));
            let waits = BTreeSet::from_iter(plan.steps.iter().filter_map(|it| match &it.wait {
                Some(Wait::Network(reason)) => Some(format!("\n  {}", one_line(reason))),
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
    problems.extend(refusals.iter().cloned());
    report::error(report::text(&problems).trimmed());
    Stop::Reported.into()
}
