//! `fabkube plan`, `apply` and `destroy`: make the running network equal to the files.

mod consent;
pub mod destroy;
pub mod plan;
mod progress;
mod proposals;
pub mod repair;
mod stages;
mod state;
mod target;
pub(super) mod text;
mod watch;

pub(super) use crate::cli::terminal::ask;
pub(super) use consent::confirm;
pub(super) use state::finish;
pub(super) use target::Target;

use super::live_args::{self, Access, interrupted};
use super::status;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::progress::Bar;
use crate::cli::project_args::ProjectArgs;
use crate::cli::template_args::TemplateArgs;
use crate::cli::terminal::{Text, one_line};
use crate::cli::{Exit, duration, report};
use anyhow::anyhow;
use consent::Question;
use fabkube_generate::channel::Signable;
use fabkube_generate::pipeline::{self, Founding};
use fabkube_generate::render::Templates;
use fabkube_live::deployment::{AppliedBy, DeploymentOptions, Prepared};
use fabkube_live::live::{self, Journal, Proposals};
use fabkube_live::reconcile::action::{Action, Step, Wait};
use fabkube_live::reconcile::history::{Command, Outcome};
use fabkube_live::reconcile::progress::Ending;
use fabkube_live::reconcile::status::Commands;
use fabkube_live::reconcile::{self, Observed, Plan};
use fabkube_model::diag::{Problem, Problems, Stop, first};
use fabkube_model::fs;
use fabkube_model::input::watch::Watch;
use fabkube_model::project::Project;
use fabkube_model::store::Generate;
use proposals::Waiting;
use stages::Staged;
use state::State;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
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
    /// Create the genesis blocks of channels that you share with other companies; only one of you
    /// may do this
    #[arg(long, conflicts_with = "frozen")]
    found: bool,
    /// First review an update from another company, which `apply` signs; repeat it to join the
    /// signatures of several copies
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

/// Everything that was read from the files. They are not read again, so what was shown is what
/// runs.
struct Files {
    access: Access,
    templates: Templates,
    /// With missing keys and blocks only in memory.
    prepared: Prepared,
}

impl Scope {
    /// That of a command that only continues what exists.
    pub(super) fn of_existing(org: Option<String>, templates: TemplateArgs) -> Self {
        Self {
            org,
            skip_manifests: false,
            frozen: true,
            found: false,
            proposal: Vec::new(),
            templates,
            cluster: ClusterArgs::default(),
        }
    }

    /// Reads the files. Their warnings are left to `check`.
    pub(super) fn read_quietly(&self, args: &ProjectArgs) -> anyhow::Result<Prepared> {
        args.quietly(|problems| {
            let (templates, bar) = (self.templates.load(problems)?, Bar::new());
            let project = &args.project(None);
            fabkube_live::deployment::deployment(
                self.options(project, Generate::Never, &templates, &bar),
                problems,
            )
        })
    }

    /// Writes nothing.
    fn read(&self, project: &Project, args: &ProjectArgs) -> anyhow::Result<Files> {
        args.reported(|problems| self.files(project, problems))
    }

    fn files(&self, project: &Project, problems: &mut Problems) -> Result<Files, Stop> {
        let (templates, bar) = (self.templates.load(problems)?, Bar::new());
        let options = self.options(project, Generate::InMemory, &templates, &bar);
        let prepared = fabkube_live::deployment::deployment(options, problems)?;
        Ok(Files {
            access: self.cluster.access(&prepared.generated.network),
            templates,
            prepared,
        })
    }

    fn options<'a>(
        &'a self,
        project: &'a Project,
        generate: Generate,
        templates: &'a Templates,
        progress: &'a Bar,
    ) -> DeploymentOptions<'a> {
        DeploymentOptions {
            project,
            generate: if self.frozen {
                Generate::Never
            } else {
                generate
            },
            templates,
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
            progress,
        }
    }
}

impl Target {
    /// Fails if the cluster has another network.
    async fn survey_own(&self, args: &ProjectArgs) -> anyhow::Result<Observed> {
        let observed = self.live.survey(&self.deployment).await?;
        let refusal = reconcile::other_network(&self.live.desired, &observed);
        refusal.map_or(Ok(observed), |refusal| Err(refuse(args, &[refusal])))
    }
}

impl Args {
    pub fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &args.project(None);
        if self.watch {
            return watch::run(self, project, args);
        }
        let mut watch = Watch::default();
        watch.restart(project);
        let files = self.scope.read(project, args)?;
        live_args::block_on(self.apply(files, args, interrupted()))?;
        if let Some(file) = watch.change() {
            report::error(format!(
                "warning: `{}` has changed since it was read\n  help: apply again to include that",
                file.display()
            ));
        }
        Ok(())
    }

    /// Applies the files until `stop` ends. It then releases the Lease, and says what is left.
    async fn apply(
        &self,
        files: Files,
        args: &ProjectArgs,
        stop: impl Future,
    ) -> anyhow::Result<()> {
        let apply = async |cluster| {
            let mut target = Target::new(files.prepared, cluster);
            let mut state = State::new(Command::Apply, args);
            let run = self.ask_and_apply(&mut target, &files.templates, &mut state, args);
            let ended = tokio::select! {
                biased;
                _ = stop => None,
                ended = run => Some(ended),
            };
            state.end(&target, ended).await
        };
        files.access.for_changes(args, apply).await
    }

    /// Nothing is written before the plan is accepted.
    async fn ask_and_apply(
        &self,
        target: &mut Target,
        templates: &Templates,
        state: &mut State,
        args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let mut files = Staged::new(&self.scope, templates, args);
        files.follow_cluster(target).await?;
        target.suggest_context().await;
        let given = proposals::read(&self.scope.proposal, args)?;
        let mut waiting = self.sign(target, given, &state.journal, args).await?;
        loop {
            self.apply_stage(target, &files, state, &mut waiting)
                .await?;
            if !files.advance(target)? {
                break;
            }
            state.summary = (Outcome::Waiting, Some("a CA is being replaced".to_owned()));
        }

        let project = &files.project;
        if project.replacing.is_some() {
            let lock = project.lock_file();
            report::line(format!(
                "note: the old CA is dropped: commit `{}`, and make a new backup",
                lock.display()
            ));
        }
        for channel in fabkube_live::deployment::unsaved_blocks(project, &target.network)? {
            if let Some(block) = target.live.genesis_block(&channel).await {
                fabkube_live::deployment::save_block(project, &channel, &block)?;
            }
        }
        if !waiting.is_empty() {
            state.summary = (
                Outcome::Waiting,
                Some("a proposal needs more signatures".to_owned()),
            );
            return Err(wait_for_others(&Plan::default(), &waiting));
        }
        state.summary = (Outcome::Done, None);
        let part = self
            .scope
            .org
            .as_ref()
            .map(|org| format!("{org}'s part of "))
            .unwrap_or_default();
        report::line(format!(
            "{part}the network `{}` equals your files",
            target.network.name
        ));
        Ok(())
    }

    /// Makes the network equal to the files in their present stage.
    async fn apply_stage(
        &self,
        target: &mut Target,
        files: &Staged<'_>,
        state: &mut State,
        waiting: &mut Vec<Waiting>,
    ) -> anyhow::Result<()> {
        let (args, project) = (files.args, &files.project);
        let (mut plan, unbuilt) = target.plan().await?;
        if plan.is_empty() && target.is_replacing_ca() {
            return Ok(());
        }
        files.announce(target);
        let mut consent = self.confirm(target, &plan, args).await?;
        args.reported(|problems| pipeline::save_stages(project, problems))?;
        if !plan.is_empty() || !fs::named::exists(&project.lock_file())? {
            self.generate(target, files)?;
            target.build(&unbuilt).await?;
            plan.steps.retain(|step| step.action != Action::Prepare);
        }

        let commands = &live_args::commands(args, &target.live.cluster);
        while !plan.is_empty() {
            plan = match state
                .converge(target, plan, &consent, self.timeout, commands)
                .await?
            {
                Ending::Done => break,
                Ending::Unconfirmed(plan) => plan,
                Ending::Others(plan) => {
                    proposals::write(target, &plan, waiting, &state.journal, args).await?;
                    return Err(wait_for_others(&plan, waiting));
                }
                ending => return Err(explain(ending, args, commands, self.timeout)),
            };
            consent = self.confirm(target, &plan, args).await?;
        }
        Ok(())
    }

    /// Shows the proposals of others, and signs them with consent. Returns those that still lack
    /// signatures.
    async fn sign(
        &self,
        target: &Target,
        given: Vec<Signable>,
        journal: &Journal,
        args: &ProjectArgs,
    ) -> anyhow::Result<Vec<Waiting>> {
        let mut waiting = Vec::new();
        for proposal in given {
            let observed = target.survey_own(args).await?;
            let proposals = Proposals::new(&target.live, &target.deployment, &observed);
            if let Some(review) = proposals::review(&proposals, &proposal, args).await? {
                self.answers()
                    .ask(Question::Proposal, review.hazards.len(), args)
                    .await?;
                waiting.extend(proposals::sign(&proposals, proposal, journal, args).await?);
            }
        }
        Ok(waiting)
    }

    /// Writes new keys, blocks and the lock file.
    fn generate(&self, target: &mut Target, files: &Staged<'_>) -> anyhow::Result<()> {
        let (project, prepared) = (&files.project, files.prepare(target, Generate::Missing)?);
        let generated = &prepared.generated;
        report::keys(&project.crypto_store(), generated.material.made());
        report::made(Path::new(""), generated.artifacts.made());
        if !generated.material.made().is_empty() {
            let file = project.lock_file();
            report::line(format!(
                "note: the new keys are not sealed yet, so git cannot restore them: run `fabkube \
                 crypto seal --to ~/.ssh/id_ed25519.pub`, and commit its files and `{}`",
                file.display()
            ));
        }
        // Without new keys, nothing that is sent may come from this second look at the stores.
        if !target.rehearsed.is_empty() {
            *target = Target::new(prepared, target.live.cluster.clone());
        }
        Ok(())
    }
}

/// Names the companies that the rest depends on, and returns the error for exit code 3.
fn wait_for_others(plan: &Plan, waiting: &[Waiting]) -> anyhow::Error {
    let steps: Vec<_> = plan
        .steps
        .iter()
        .filter(|step| !step.others.is_empty())
        .collect();
    let is_update = |step: &&Step| matches!(step.action, Action::Update { .. });
    // A proposal knows who has signed it.
    let of_steps = steps
        .iter()
        .filter(|step| waiting.is_empty() || !is_update(step))
        .flat_map(|step| &step.others);
    let others: BTreeSet<_> = of_steps
        .chain(waiting.iter().flat_map(|proposal| &proposal.missing))
        .collect();
    let help = match waiting {
        [] if steps.iter().any(is_update) => "`fabkube apply` writes a proposal for them to sign \
                                              (`fabkube explain parties`)"
            .to_owned(),
        [] => "apply again when they have applied their files".to_owned(),
        _ => proposals::help(waiting),
    };
    let shown: Vec<_> = steps
        .iter()
        .copied()
        .filter(|step| waiting.is_empty() || !is_update(step))
        .collect();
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
        Ending::Failed { .. } | Ending::Ineffective(_) => anyhow!(
            "a step keeps failing: {}\n  \
             help: {} shows what works; correct the cause, and apply again",
            one_line(&live::summary(&ending).1.unwrap_or_default()),
            commands.status()
        ),
        Ending::Others(plan) => wait_for_others(&plan, &[]),
        Ending::TimedOut(plan, findings) => {
            findings
                .iter()
                .for_each(|finding| report::error(status::problem(finding)));
            let waits: BTreeSet<_> = plan
                .steps
                .iter()
                .filter_map(|step| match &step.wait {
                    Some(Wait::Network(reason)) => Some(format!("\n  {}", one_line(reason))),
                    None => Some(format!("\n  {}", step.label())),
                    Some(Wait::Earlier | Wait::Others) => None,
                })
                .collect();
            anyhow!(
                "the network does not equal your files after {:?}{}\n  \
                 help: apply again to continue, or raise `--timeout`",
                timeout,
                waits.into_iter().take(10).collect::<String>()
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
