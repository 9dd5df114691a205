//! Chooses the notes and the next steps that `render` prints beside the manifests.

use super::{Args, SecretsArg};
use crate::cli::crypto::report_if_network_replaced;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use crate::cli::terminal::DeferredMessages;
use fabkube_channel::KeptBlock;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{
    Code, Problem, Problems, Severity, Shown, Stop, ValuesFile, advice, command,
};
use fabkube_network::{Network, Workload};
use fabkube_pipeline::{Build, Saved, Stores};
use fabkube_project::Project;
use fabkube_render::Templates;

/// What messages need to know about the stores, which saving consumes.
pub(super) struct BeforeSaving {
    /// The notes about the user's edits, from [`report_block_warnings`].
    edit_notes: Vec<Problem>,
    kept_blocks: Vec<KeptBlock>,
    is_first_render: bool,
    pins_drafts: bool,
}

impl BeforeSaving {
    /// Fails if a replaced block cannot be read.
    pub(super) fn new(
        network: &Network,
        stores: &Stores,
        edit_notes: Vec<Problem>,
    ) -> Result<Self, Stop> {
        Ok(Self {
            edit_notes,
            kept_blocks: stores.kept_blocks(network)?,
            is_first_render: stores.old_lock.deployed.is_empty(),
            pins_drafts: stores.old_lock.has_drafts() && stores.new_lock.is_pinned(),
        })
    }
}

/// What a render has built and saved.
pub(super) struct Outcome<'a> {
    pub project: &'a Project,
    pub templates: &'a Templates,
    pub network: &'a Network,
    pub before_saving: BeforeSaving,
    pub saved: Saved,
}

/// The messages that follow the manifests.
pub(super) struct Messages {
    pub next_steps: Vec<Advice>,
    /// The guard that prints messages after the manifests. `None` unless those go to a terminal.
    pub deferred: Option<DeferredMessages>,
}

impl Args {
    /// Prints what was saved, leaves in `problems` the notes that are worth showing, and chooses
    /// the next steps. Fails if a warning counts as an error.
    pub(super) fn report_outcome(
        &self,
        outcome: Outcome<'_>,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<Messages, Stop> {
        let Outcome {
            project,
            templates,
            network,
            before_saving,
            saved,
        } = outcome;
        if before_saving.pins_drafts && saved.has_changed_lock {
            report::line(
                "pinned the genesis blocks, so edits no longer replace them (`fabkube explain drafts`)",
            );
        }

        // Defer messages only from here on, because earlier ones say what fabkube is waiting for.
        let deferred = match self.output_dir {
            Some(_) => None,
            None => DeferredMessages::start_if_terminal(),
        };
        report::list_additions(project, &saved.additions);
        report_if_network_replaced(project, &saved, project_args);

        let mut next_steps = Vec::new();
        if saved.has_changed_lock {
            if before_saving.is_first_render {
                report_inferred_version(network, project_args);
            }
            // A preview records no edits, and so leaves their notes to the next render.
            problems.extend(before_saving.edit_notes.into_iter().filter(|note| {
                !self.is_preview()
                    || (note.code == Code::DraftReplaced
                        && !saved.additions.replaced_blocks.is_empty())
            }));
            next_steps.extend(fabkube_pipeline::commit_advice(project, &saved, problems)?);
        }

        // A render that changes nothing does not repeat the notes and advice of earlier ones.
        let has_changed_project = saved.has_changed_lock || !saved.additions.is_empty();
        if has_changed_project {
            fabkube_pipeline::warn_of_gitignored_files(
                project,
                network,
                templates,
                &before_saving.kept_blocks,
                problems,
            )?;
            next_steps.extend(self.deployment_steps(network));
        } else {
            problems.retain(needs_action);
            next_steps.clear();
        }
        problems.stop_on_errors()?;

        let has_jobs_or_operator =
            || network.agents.has_jobs || !network.operator_agents().is_empty();
        if self.prints_full_deployment() && !has_jobs_or_operator() {
            next_steps.push(advice!(
                "the manifests have no Jobs, so channels, chaincodes and restarts need {}",
                command::apply()
            ));
        }
        // `--frozen` is for CI pipelines, which have their own next steps.
        if self.frozen {
            next_steps.clear();
        }
        Ok(Messages {
            next_steps,
            deferred,
        })
    }

    fn deployment_steps(&self, network: &Network) -> Vec<Advice> {
        let mut steps = Vec::new();
        let prints_to_stdout_unfiltered = self.show_only.is_empty() && self.output_dir.is_none();
        if network.kube_context.is_some() && prints_to_stdout_unfiltered {
            steps.push(advice!(
                "apply this to the project's cluster: {}",
                command::kubectl("apply -f -")
            ));
        }

        let has_images_to_build = network.servers_with_builds().next().is_some();
        if self.secrets != SecretsArg::Redact && has_images_to_build {
            steps.push(advice!(
                "build the chaincodes' images, unless they are up to date: {}",
                command::on_cluster("chaincode build")
            ));
        }

        if self.prints_full_deployment()
            && let Some(step) = operator_wait_advice(network)
        {
            steps.push(step);
        }
        steps
    }

    /// Whether stdout gets everything that a deployment needs.
    fn prints_full_deployment(&self) -> bool {
        self.secrets == SecretsArg::Include
            && self.output_dir.is_none()
            && self.show_only.is_empty()
    }
}

/// Adds the problems of genesis blocks that need action to `problems`. Returns the other notes
/// about the user's edits, which are only true once the build is saved.
pub(crate) fn report_block_warnings(build: &Build, problems: &mut Problems) -> Vec<Problem> {
    let block_problems = build.block_problems();
    // The note about removals asks for `apply`, which the Job or one of these problems also does.
    if block_problems.is_empty() {
        return build.removal_note().into_iter().collect();
    }
    let (notes, warnings): (Vec<_>, Vec<_>) = block_problems
        .into_iter()
        .partition(|problem| !needs_action(problem));
    problems.extend(warnings);
    notes
}

/// Whether a problem is printed even by a render that changes nothing. `check` prints all problems.
pub(crate) fn needs_action(problem: &Problem) -> bool {
    problem.severity != Severity::Note || problem.code.is_shown(Shown::ByEveryRender)
}

/// Says which version of Fabric the files imply, unless the user has set one.
fn report_inferred_version(network: &Network, project_args: &ProjectArgs) {
    if let Some(reason) = network.inferred_version_reason {
        let version = network.fabric_version;
        project_args.reporter.print_line(advice!(
            "using Fabric {version}, because {reason}; to pin it, write `fabric: {{version: \
             {version}}}` in {}",
            ValuesFile
        ));
    }
}

fn operator_wait_advice(network: &Network) -> Option<Advice> {
    let operators = network.operator_agents();
    let (first_operator, other_operators) = operators.split_first()?;
    let Workload {
        namespace, name, ..
    } = &first_operator.workload;
    let other_namespaces_hint = if other_operators.is_empty() {
        ""
    } else {
        ", also in the other namespaces"
    };
    Some(advice!(
        "after `kubectl apply`, wait for the network: {}{other_namespaces_hint}",
        command::kubectl(format!("-n {namespace} rollout status deployment/{name}"))
    ))
}
