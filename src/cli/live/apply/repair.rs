//! `fabkube repair`: cures damaged and forked nodes, and a lost quorum.

use super::PlanArgs;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::duration;
use crate::cli::live::user::Terminal;
use crate::cli::project_args::ProjectArgs;
use crate::cli::template_args::TemplateArgs;
use fabkube_deploy::DeployTarget;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem, Stop};
use fabkube_reconcile::RunScope;
use std::time::Duration;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Repair only this peer or orderer; if it shows no damage, rebuild its databases
    #[arg(value_name = "NODE")]
    node: Option<String>,
    /// Do not ask before the repair
    #[arg(short, long)]
    yes: bool,
    /// Allow emptying a peer; a loss of private data also needs `--allow FK1220`
    #[arg(long)]
    allow_destructive: bool,
    /// Repair only the nodes of this organization
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Leave Kubernetes objects to kubectl, Argo CD or Flux
    #[arg(long)]
    skip_manifests: bool,
    /// How long to wait for the nodes after each cure; they continue afterwards
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse_timeout)]
    timeout: Duration,
    #[command(flatten)]
    templates: TemplateArgs,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let mut plan_args = PlanArgs {
            org: self.org.clone(),
            skip_manifests: self.skip_manifests,
            frozen: true,
            templates: self.templates.clone(),
            ..PlanArgs::default()
        };
        plan_args.skip_manifests = plan_args.must_skip_manifests(project_args);
        let prepared_project = plan_args.prepare_despite_faults(project_args)?;
        let node = self.selected_node(prepared_project.input.scope())?;

        let terminal = Terminal {
            assume_yes: self.yes,
            allow_destructive: self.allow_destructive,
            confirmed_digest: None,
            timeout: self.timeout,
            ..Terminal::new(project_args)
        };
        let access = self
            .cluster_args
            .access(&prepared_project.generated.network);
        access.run(project_args, async |cluster| {
            let repair = fabkube_backup::repair(
                DeployTarget::new(prepared_project, cluster),
                node.as_ref(),
                &terminal,
            );
            Ok(Box::pin(repair).await?)
        })
    }

    /// The node that the argument `NODE` names; `None` without that argument. Fails if the run
    /// manages no such node.
    fn selected_node(&self, scope: RunScope<'_>) -> Result<Option<NamespacedName>, Stop> {
        let Some(name) = &self.node else {
            return Ok(None);
        };

        let managed_nodes = scope
            .desired
            .nodes
            .iter()
            .filter(|node| scope.manages(&node.org));
        let mut node_names = Vec::new();
        for node in managed_nodes {
            let is_selected =
                *name == node.key.name || *name == node.common_name || *name == node.pod().name;
            if is_selected {
                return Ok(Some(node.key.clone()));
            }
            node_names.push(node.key.name.as_str());
        }

        let problem = Problem::new(Code::UnknownName, format!("unknown node `{name}`"))
            .at(&Place::cli_option("NODE"))
            .help(list_names_or_fallback(
                "use one of",
                &node_names,
                "leave it out",
            ));
        Err(problem.into())
    }
}
