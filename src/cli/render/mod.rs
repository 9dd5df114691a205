//! `fabkube render`: prints the manifests, writes them to a folder or compares them with a folder.

mod messages;

pub(super) use messages::{needs_action, report_block_warnings};

use super::progress::TerminalProgress;
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use super::{print, redirected, report, terminal};
use clap::ValueEnum;
use fabkube_crypto::KeyRequirement;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::Dir;
use fabkube_network::Network;
use fabkube_pipeline::{
    BuildMode, BuildOptions, DraftPolicy, Generated, KeyLifetime, Saved, Stores,
};
use fabkube_project::Project;
use fabkube_project::lock::LockPolicy;
use fabkube_render::{Manifest, SecretsMode, output};
use glob::Pattern;
use messages::{BeforeSaving, Messages, Outcome};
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

        let mut next_steps = rendering.messages.next_steps.clone();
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

        let edit_notes = messages::report_block_warnings(&build, problems);
        let (generated, mut objects) = build.into_manifests(self.secrets.into(), problems)?;
        let Generated {
            network, stores, ..
        } = generated;
        self.prepare_output(&mut objects, output_dir, stores.key_lifetime, problems)?;
        let keys_in_file_note = match output_dir {
            Some(_) => None,
            None => redirected::protect_stdout(project, &objects, self.secrets.into())?,
        };

        let has_temporary_keys = stores.key_lifetime == KeyLifetime::LostWithCiJob;
        let before_saving = BeforeSaving::new(&network, &stores, edit_notes)?;
        let saved = self.save_stores(stores, &objects, problems)?;

        let outcome = Outcome {
            project,
            templates: &templates,
            network: &network,
            before_saving,
            saved,
        };
        let messages = self.report_outcome(outcome, project_args, problems)?;
        problems.extend(keys_in_file_note);
        let secret_store_entries = self.secret_store_entries(&objects, &network);
        // Skip freeing the network, which is slow for a large one, since the program ends soon.
        // Private keys are held elsewhere, so they are still zeroized on drop.
        std::mem::forget(network);
        Ok(Rendering {
            objects,
            secret_store_entries,
            has_temporary_keys,
            messages,
        })
    }

    /// Keeps only the objects of `--show-only`. Fails if a folder that is to be written has other
    /// manifests, and makes git ignore the Secrets there.
    fn prepare_output(
        &self,
        objects: &mut Vec<Manifest>,
        output_dir: Option<&Dir>,
        key_lifetime: KeyLifetime,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let secrets_mode = SecretsMode::from(self.secrets);
        let dir_to_write = output_dir.filter(|_| !self.check);
        if let Some(dir) = dir_to_write {
            output::check_no_unrelated_manifests(objects, dir, secrets_mode)?;
        }
        self.apply_show_only(objects, problems)?;
        if let Some(dir) = dir_to_write
            && secrets_mode != SecretsMode::Redact
            && key_lifetime != KeyLifetime::LostWithCiJob
        {
            output::git::gitignore_secrets(objects, dir)?;
        }
        Ok(())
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
}

fn print_manifests(rendering: &Rendering, project_args: &ProjectArgs) -> anyhow::Result<()> {
    output::stream(&rendering.objects, &mut terminal::raw_stdout())?;
    // Messages are deferred only if the manifests would push them off the screen.
    let prints_to_terminal = rendering.messages.deferred.is_some();
    if prints_to_terminal {
        report::line(render_summary(&rendering.objects));
    }
    project_args
        .reporter
        .print_next_steps(&rendering.messages.next_steps);
    Ok(())
}

struct Rendering {
    objects: Vec<Manifest>,
    /// The lines that `--secrets store` prints. Empty for other values of `--secrets`.
    secret_store_entries: String,
    /// Whether the keys behind the objects were not saved, so that nobody should keep the objects.
    has_temporary_keys: bool,
    messages: Messages,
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
