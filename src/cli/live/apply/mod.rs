//! `fabkube plan`, `apply` and `destroy`: make the running network equal to the files.

pub(super) mod destroy;
pub(super) mod plan;
pub(super) mod progress;
pub(super) mod proposals;
pub(super) mod repair;
pub(super) mod text;

use super::live_args;
use super::signals::interrupted;
use super::user::Terminal;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::template_args::TemplateArgs;
use crate::cli::{duration, report};
use fabkube_deploy::{AppliedBy, DeployOptions, DeployTarget, Prepared};
use fabkube_diagnostics::{Problems, Stop, advice, command};
use fabkube_project::Project;
use fabkube_project::watch::InputWatcher;
use std::path::PathBuf;
use std::time::Duration;

/// The options that `plan` and `apply` share.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct PlanArgs {
    /// Change only the objects and nodes of this organization, and sign only as its administrator
    #[arg(long, value_name = "ORG")]
    pub org: Option<String>,
    /// Leave Kubernetes objects to kubectl, Argo CD or Flux
    #[arg(long)]
    pub skip_manifests: bool,
    /// Generate nothing, and fail if a key, a block or a node port is missing; for CI
    #[arg(long)]
    pub frozen: bool,
    /// Create the genesis blocks of channels that you share with other companies; only one
    /// company may do this
    #[arg(id = "found", long = "found", conflicts_with = "frozen")]
    pub is_founder: bool,
    /// First review an update from another company, which `apply` signs; repeat it to join the
    /// signatures of several copies
    #[arg(long, value_name = "FILE")]
    pub proposal: Vec<PathBuf>,
    #[command(flatten)]
    pub templates: TemplateArgs,
    #[command(flatten)]
    pub cluster_args: ClusterArgs,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Do not ask before applying the plan
    #[arg(short, long)]
    yes: bool,
    /// Allow the steps that the plan marks as destructive
    #[arg(long)]
    allow_destructive: bool,
    /// With `--yes`, allow the destructive steps only if their digest is this one from a plan
    #[arg(
        long,
        value_name = "DIGEST",
        requires = "yes",
        conflicts_with = "allow_destructive"
    )]
    confirm: Option<String>,
    /// Give up after this time, unless a node is still catching up; the next run continues
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse_timeout)]
    timeout: Duration,
    #[command(flatten)]
    pub plan_args: PlanArgs,
}

impl PlanArgs {
    fn deploy_options(
        &self,
        project: Project,
        problems: &mut Problems,
    ) -> Result<DeployOptions, Stop> {
        Ok(DeployOptions {
            templates: self.templates.load(&project, problems)?.into(),
            org: self.org.clone(),
            is_frozen: self.frozen,
            applied_by: if self.skip_manifests {
                AppliedBy::OtherTool
            } else {
                AppliedBy::Fabkube
            },
            may_create_shared_channels: self.is_founder,
            allowed_codes: problems.allowed_by_options().to_vec(),
            ..DeployOptions::new(project)
        })
    }

    /// Builds the project for `apply`. Missing keys and blocks are generated only in
    /// memory.
    fn prepare(&self, project: &Project, problems: &mut Problems) -> Result<Prepared, Stop> {
        fabkube_deploy::prepare(self.deploy_options(project.clone(), problems)?, problems)
    }

    /// Builds the project in memory for backups, repairs and `ui`, without reporting what would not
    /// work after a deployment. Prints only errors.
    pub(crate) fn prepare_despite_faults(
        &self,
        project_args: &ProjectArgs,
    ) -> anyhow::Result<Prepared> {
        project_args.run_without_warnings(|problems| {
            let options = self.deploy_options(project_args.project(), problems)?;
            let network = fabkube_pipeline::load_network(&options.project, problems)?;
            fabkube_deploy::prepare_despite_faults(network, options, problems)
        })
    }

    /// Whether a repair or a restore must leave the manifests alone: with `--skip-manifests`, or
    /// if the files have an error that stops deployments. Such an error must not stop the rescue of
    /// data, but the rescue must not deploy it either.
    pub(crate) fn must_skip_manifests(&self, project_args: &ProjectArgs) -> bool {
        if self.skip_manifests {
            return true;
        }
        let problems = &mut project_args.new_problems();
        let is_refused = self
            .deploy_options(project_args.project(), problems)
            .and_then(|options| fabkube_deploy::stops_deployments(options, problems))
            // The command itself reports all other errors.
            .unwrap_or(false);
        if is_refused {
            project_args.reporter.print_diagnostic(advice!(
                "warning: this command applies no manifests, because {} reports an error that \
                 stops deployments; correct that if it waits for them",
                command::fabkube("check")
            ));
        }
        is_refused
    }
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &project_args.project();
        let templates_dir = self.plan_args.templates.dir_or_default(project);
        let mut input_watcher = InputWatcher::with_templates(templates_dir);
        input_watcher.record_baseline(project);

        live_args::block_on(self.apply(project, project_args))?;
        if let Some(file) = input_watcher.changed_file() {
            report::print_error_or_warning(format!(
                "warning: `{}` has changed since it was read\n  help: apply again to include that",
                file.display()
            ));
        }
        Ok(())
    }

    async fn apply(&self, project: &Project, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let prepared_project = project_args.run_and_report(|problems| {
            let prepared_project = self.plan_args.prepare(project, problems)?;
            prepared_project.generated.stores.prepare_saving(problems)?;
            Ok(prepared_project)
        })?;
        let proposals = proposals::read(&self.plan_args.proposal, project_args)?;

        let terminal = Terminal {
            project_args,
            assume_yes: self.yes,
            allow_destructive: self.allow_destructive,
            confirmed_digest: self.confirm.as_deref(),
            timeout: self.timeout,
        };
        let access = self
            .plan_args
            .cluster_args
            .access(&prepared_project.generated.network);
        let apply_to_cluster = async |cluster| {
            let users = prepared_project.judge_past(&cluster).await?;
            let target = DeployTarget::new(prepared_project, cluster);
            let deployment =
                fabkube_deploy::apply(target, users, proposals, &terminal, interrupted());
            Ok(Box::pin(deployment).await?)
        };
        Box::pin(access.run_unless_clock_skewed(project_args, apply_to_cluster)).await
    }
}
