//! `fabkube render`: prints the manifests, writes them to a folder or compares them with a folder.

use super::crypto::report_if_network_replaced;
use super::progress::TerminalProgress;
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use super::terminal::DeferredMessages;
use super::{print, report, terminal};
use clap::ValueEnum;
use fabkube_crypto::KeyRequirement;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop, ValuesFile, advice, command};
use fabkube_fs::Dir;
use fabkube_fs::key_detection::contains_private_key;
use fabkube_network::{Network, Workload};
use fabkube_pipeline::{
    Build, BuildMode, BuildOptions, DraftPolicy, Generated, KeyLifetime, Saved, Stores,
};
use fabkube_project::Project;
use fabkube_project::lock::LockPolicy;
use fabkube_render::{Manifest, SecretsMode, output};
use glob::Pattern;
use std::io::Write;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Write one file per object to this folder, instead of to stdout. Adds a kustomization.yaml, except with `--secrets redact`
    #[arg(long, value_name = "DIR")]
    output_dir: Option<PathBuf>,
    /// Write nothing, but print how the files in `--output-dir` differ from the manifests; exit 1
    /// if they do
    #[arg(long, requires = "output_dir")]
    check: bool,
    /// Print only the objects of this template (`peer/*`) or with this name
    /// (`StatefulSet/org1-*`); repeatable
    #[arg(short = 's', long = "show-only", value_name = "GLOB")]
    show_only: Vec<Pattern>,
    /// How to output Secrets
    #[arg(long, value_enum, ignore_case = true, default_value_t = SecretsArg::Include)]
    secrets: SecretsArg,
    /// Generate nothing, and fail if a key, a block or a node port is missing
    #[arg(long)]
    frozen: bool,
    /// Generate new genesis blocks, and replace the keys that conflict with your files. Use this
    /// only before the first deployment, or after deleting the volumes: `render` cannot check that.
    /// Keeps a copy of the old files
    #[arg(long, conflicts_with_all = ["frozen", "check"])]
    new_network: bool,
    #[command(flatten)]
    templates: TemplateArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum SecretsArg {
    /// All objects, with Secrets
    Include,
    /// All objects except Secrets
    Omit,
    /// Only Secrets
    Only,
    /// All objects, for reviews: Secrets show a summary of each certificate, and no keys or passwords; works without private keys
    Redact,
    /// All objects, with ExternalSecrets instead of Secrets; works without private keys
    External,
    /// Only the entries for your secret store, such as Vault: on each line, a key and its value as
    /// JSON
    Store,
}

impl From<SecretsArg> for SecretsMode {
    fn from(arg: SecretsArg) -> Self {
        match arg {
            SecretsArg::Include => SecretsMode::Include,
            SecretsArg::Omit => SecretsMode::Omit,
            SecretsArg::Only | SecretsArg::Store => SecretsMode::Only,
            SecretsArg::Redact => SecretsMode::Redact,
            SecretsArg::External => SecretsMode::External,
        }
    }
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        if self.secrets == SecretsArg::Store && self.output_dir.is_some() {
            anyhow::bail!("`--secrets store` prints to stdout: remove `--output-dir`");
        }

        let project = project_args.project();
        let opened_dir = match &self.output_dir {
            Some(path) => Some(output::open(&project_args.user_path(path))?),
            None => None,
        };
        let rendering = project_args.run_and_report(|problems| {
            self.render(&project, opened_dir.as_ref(), project_args, problems)
        })?;

        if self.secrets == SecretsArg::Store {
            terminal::raw_stdout().write_all(rendering.secret_store_entries.as_bytes())?;
            return Ok(());
        }
        let (Some(display_path), Some(opened_dir)) = (&self.output_dir, &opened_dir) else {
            return print_manifests(&rendering, project_args);
        };

        if self.check {
            self.check_output_dir(&rendering.objects, display_path, opened_dir)?;
        } else if self.show_only.is_empty() {
            let next_steps = self.write_output_dir(&rendering, display_path, opened_dir)?;
            project_args.reporter.print_next_steps(&next_steps);
        } else {
            output::write_manifests(&rendering.objects, opened_dir)?;
            report::line(format!(
                "wrote only the manifests that `-s` selects to `{}`",
                display_path.display()
            ));
            report::line("next: render without `-s` before you deploy this folder");
        }
        Ok(())
    }

    /// Prints how `dir` differs from the objects, and fails if it does.
    fn check_output_dir(
        &self,
        manifests: &[Manifest],
        display_path: &Path,
        dir: &Dir,
    ) -> anyhow::Result<()> {
        let differences = if self.show_only.is_empty() {
            output::compare_whole_dir(manifests, dir, self.secrets.into())?
        } else {
            output::compare_manifests(manifests, dir, self.secrets.into())?
        };
        print(&differences.diff)?;

        let summary = match differences.file_count {
            0 => return Ok(()),
            1 => "1 file differs".to_owned(),
            file_count => format!("{file_count} files differ"),
        };
        report::line(format!("{summary} in `{}`", display_path.display()));
        report::line("next: run it again without `--check` to update the folder");
        Err(Stop::Reported.into())
    }

    /// Writes the manifests to the output folder, and returns the next steps to suggest.
    fn write_output_dir(
        &self,
        rendering: &Rendering,
        display_path: &Path,
        dir: &Dir,
    ) -> anyhow::Result<Vec<Advice>> {
        let outcome = output::write(&rendering.objects, dir, self.secrets.into())?;
        report::line(format!(
            "wrote {} manifests to `{}`",
            outcome.file_count,
            display_path.display()
        ));

        let mut next_steps = rendering.next_steps.clone();
        if outcome.has_changed && !rendering.has_temporary_keys {
            let path = command::shell_quoted_path(display_path.display());
            next_steps.push(match self.secrets {
                SecretsArg::Redact => advice!("commit the folder for reviews"),
                SecretsArg::Only => command::kubectl(format!("apply -R -f {path}")).into(),
                SecretsArg::Omit => advice!(
                    "{}, and apply the Secrets, which `--secrets only` prints",
                    command::kubectl(format!("apply -k {path}"))
                ),
                SecretsArg::Include | SecretsArg::External | SecretsArg::Store => {
                    command::kubectl(format!("apply -k {path}")).into()
                }
            });
        }
        Ok(next_steps)
    }

    /// Keeps only the objects that `-s` matches.
    fn apply_show_only(
        &self,
        objects: &mut Vec<Manifest>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        if self.show_only.is_empty() {
            return Ok(());
        }

        objects.retain(|object| {
            self.show_only
                .iter()
                .any(|pattern| matches_object(pattern, object))
        });
        if objects.is_empty() {
            let patterns: Vec<&str> = self.show_only.iter().map(Pattern::as_str).collect();
            let problem = Problem::new(
                Code::UnknownName,
                format!("no object matches `{}`", patterns.join("`, `")),
            );
            problems.push(problem.help(
                "write the name of a template, such as `peer/service.yaml.j2`, or of an object, \
                 such as `StatefulSet/org1-peer0`",
            ));
            return Err(Stop::Reported);
        }
        Ok(())
    }

    /// Whether `-s` selects manifests only to look at, so that the lock file must not record their
    /// nodes.
    fn is_preview(&self) -> bool {
        !self.show_only.is_empty()
    }

    fn build_options<'a>(
        &self,
        project: &'a Project,
        progress: &'a TerminalProgress,
    ) -> BuildOptions<'a> {
        let mode = if self.frozen || self.check {
            BuildMode::Frozen
        } else if self.new_network {
            BuildMode::Generate(LockPolicy::Replace)
        } else if self.is_preview() {
            BuildMode::Generate(LockPolicy::RejectConflicts)
        } else {
            BuildMode::Generate(LockPolicy::ResolveConflicts)
        };
        // Frozen renders may run on unreviewed files, so they open no keys that they do not need.
        let private_keys = match SecretsMode::from(self.secrets).private_keys() {
            KeyRequirement::Optional if mode == BuildMode::Frozen => KeyRequirement::NeverRead,
            requirement => requirement,
        };
        let drafts = match self.secrets {
            SecretsArg::Include | SecretsArg::Redact => DraftPolicy::FollowFiles,
            SecretsArg::Omit | SecretsArg::Only | SecretsArg::External | SecretsArg::Store => {
                DraftPolicy::Pin
            }
        };
        BuildOptions {
            drafts,
            private_keys,
            progress,
            ..BuildOptions::new(project, mode)
        }
    }

    /// Saves new keys, blocks and node ports. `objects` are those that the command outputs.
    fn save_stores(
        &self,
        mut stores: Stores,
        objects: &[Manifest],
        problems: &mut Problems,
    ) -> Result<Saved, Stop> {
        let outputs_real_secrets =
            self.secrets != SecretsArg::Redact && objects.iter().any(Manifest::is_secret);
        let has_temporary_keys = stores.key_lifetime == KeyLifetime::LostWithCiJob;
        if has_temporary_keys && !outputs_real_secrets {
            // A later step of the CI job would mistake saved keys for committed ones.
            stores.discard(problems);
            return Ok(Saved::default());
        }

        if self.is_preview() {
            // A block reaches nodes only through the Job.
            if !objects.iter().any(Manifest::belongs_to_job) {
                stores.keep_old_drafts();
            }
            stores.treat_as_preview();
        }
        stores.save(problems)
    }

    /// Builds the project and saves what is new. Returns the selected manifests and the next steps.
    fn render(
        &self,
        project: &Project,
        output_dir: Option<&Dir>,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<Rendering, Stop> {
        let templates = self.templates.load(project, problems)?;
        let progress = TerminalProgress::new();
        let options = self.build_options(project, &progress);
        let network = options.load_network(problems)?;
        project_args
            .reporter
            .set_kube_context(network.kube_context.as_deref());
        let build = fabkube_pipeline::build(options, network, &templates, problems)?;

        let edit_notes = report_block_warnings(&build, problems);
        let secrets_mode = SecretsMode::from(self.secrets);
        let (
            Generated {
                network, stores, ..
            },
            mut objects,
        ) = build.into_manifests(secrets_mode, problems)?;

        let has_temporary_keys = stores.key_lifetime == KeyLifetime::LostWithCiJob;
        let dir_to_write = if self.check { None } else { output_dir };
        if let Some(dir) = dir_to_write {
            output::check_no_unrelated_manifests(&objects, dir, secrets_mode)?;
        }
        self.apply_show_only(&mut objects, problems)?;
        if let Some(dir) = dir_to_write
            && secrets_mode != SecretsMode::Redact
            && !has_temporary_keys
        {
            output::git::gitignore_secrets(&objects, dir)?;
        }

        let mut next_steps = Vec::new();
        if let Some(advice) = network.shared_namespace_advice(&stores.old_lock) {
            next_steps.push(advice);
        }
        let kept_blocks = stores.kept_blocks(&network)?;
        let is_first_render = stores.old_lock.deployed.is_empty();
        let pins_drafts = stores.old_lock.has_drafts() && stores.new_lock.is_pinned();
        let saved = self.save_stores(stores, &objects, problems)?;
        if pins_drafts && saved.has_changed_lock {
            report::line(
                "pinned the genesis blocks, so edits no longer replace them (`fabkube explain drafts`)",
            );
        }

        // Defer messages only from here on, because earlier ones say what fabkube is waiting for.
        let deferred_messages = match output_dir {
            Some(_) => None,
            None => DeferredMessages::start_if_terminal(),
        };
        report::list_additions(project, &saved.additions);
        report_if_network_replaced(project, &saved, project_args);
        if saved.has_changed_lock {
            if is_first_render {
                report_inferred_version(&network, project_args);
            }
            // A preview records no edits, and so leaves their notes to the next render.
            problems.extend(edit_notes.into_iter().filter(|note| {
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
                &network,
                &templates,
                &kept_blocks,
                problems,
            )?;
            next_steps.extend(self.deployment_steps(&network));
        } else {
            problems.retain(needs_action);
            next_steps.clear();
        }
        problems.stop_on_errors()?;
        problems.extend(self.keys_in_file_note(&objects));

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

        let secret_store_entries = self.secret_store_entries(&objects, &network);
        // Skip freeing the network, which is slow for a large one, since the program ends soon.
        // Private keys are held elsewhere, so they are still zeroized on drop.
        std::mem::forget(network);
        Ok(Rendering {
            objects,
            secret_store_entries,
            has_temporary_keys,
            next_steps,
            deferred_messages,
        })
    }

    /// The note for private keys that go to a regular file through stdout. fabkube does not know
    /// that file's name, and so cannot make git ignore it.
    fn keys_in_file_note(&self, manifests: &[Manifest]) -> Option<Problem> {
        let writes_keys_to_file = self.output_dir.is_none()
            && terminal::is_stdout_a_file()
            && manifests.iter().any(|manifest| {
                manifest.is_secret() && contains_private_key(manifest.text().as_bytes())
            });
        writes_keys_to_file.then(|| {
            Problem::new(
                Code::KeysInOutputFile,
                "the output file contains private keys",
            )
            .help("keep it out of git; for a file that you can commit, use `--secrets redact`")
        })
    }

    /// The lines that `--secrets store` prints. Empty for other values of `--secrets`.
    fn secret_store_entries(&self, secrets: &[Manifest], network: &Network) -> String {
        let mut entries = String::new();
        if self.secrets == SecretsArg::Store {
            for secret in secrets {
                entries += &fabkube_render::secret_store_entry(secret, &network.external_secrets);
            }
        }
        entries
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
fn report_block_warnings(build: &Build, problems: &mut Problems) -> Vec<Problem> {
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
fn needs_action(problem: &Problem) -> bool {
    problem.severity != Severity::Note
        || matches!(
            problem.code,
            Code::CertificateLacksSan
                | Code::CouchDbWithoutClass
                | Code::HarmfulEdit
                | Code::OrgKeepsName
                | Code::OrphanedKeys
                | Code::LargeObject
                | Code::KeysEndWithJob
                | Code::UnknownPatchRelease
        )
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

fn print_manifests(rendering: &Rendering, project_args: &ProjectArgs) -> anyhow::Result<()> {
    output::stream(&rendering.objects, &mut terminal::raw_stdout())?;
    // Messages are deferred only if the manifests would push them off the screen.
    let prints_to_terminal = rendering.deferred_messages.is_some();
    if prints_to_terminal {
        report::line(render_summary(&rendering.objects));
    }
    project_args
        .reporter
        .print_next_steps(&rendering.next_steps);
    Ok(())
}

struct Rendering {
    objects: Vec<Manifest>,
    /// The lines that `--secrets store` prints. Empty for other values of `--secrets`.
    secret_store_entries: String,
    /// Whether the keys behind the objects were not saved, so that nobody should keep the objects.
    has_temporary_keys: bool,
    next_steps: Vec<Advice>,
    /// The guard that prints messages after the manifests. `None` unless those go to a terminal.
    deferred_messages: Option<DeferredMessages>,
}

/// A line that counts the objects, and those of the main kinds.
fn render_summary(objects: &[Manifest]) -> String {
    let kind_counts: Vec<String> = ["StatefulSet", "Deployment", "Service", "Secret", "Job"]
        .into_iter()
        .filter_map(|kind| {
            let object_count = objects.iter().filter(|object| object.kind == kind).count();
            (object_count > 0).then(|| count(object_count, kind))
        })
        .collect();

    let total = count(objects.len(), "object");
    if kind_counts.is_empty() {
        format!("rendered {total}")
    } else {
        format!("rendered {total}, including {}", kind_counts.join(", "))
    }
}

fn matches_object(pattern: &Pattern, object: &Manifest) -> bool {
    let any_case = glob::MatchOptions {
        case_sensitive: false,
        ..glob::MatchOptions::new()
    };
    pattern.matches(&object.template)
        || pattern.matches_with(&format!("{}/{}", object.kind, object.name), any_case)
}
