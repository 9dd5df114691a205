//! `fabkube generate`: all that follows an edit, for every environment.

use super::progress::TerminalProgress;
use super::project_args::ProjectArgs;
use super::render::report_block_warnings;
use super::template_args::TemplateArgs;
use super::{environments, identity, print, report};
use fabkube_crypto::{Consent, KeyRequirement};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Severity, Stop, advice, command};
use fabkube_fs::Dir;
use fabkube_network::Network;
use fabkube_pipeline::{
    BuildMode, BuildOptions, DraftPolicy, Footprints, Generated, RenderedObjects, Stores,
};
use fabkube_project::Project;
use fabkube_project::lock::LockPolicy;
use fabkube_render::{Manifest, SecretsMode, output};

/// The folder of the manifests. It has no setting, because a pull request could choose any folder.
const MANIFESTS_DIR: &str = "manifests";

#[derive(Debug, Default, clap::Args)]
pub(super) struct Args {
    /// Write nothing, but exit 1 if anything is missing or outdated; needs no key
    #[arg(long)]
    check: bool,
    #[command(flatten)]
    templates: TemplateArgs,
}

/// One network, generated in memory.
struct Pending {
    network: Network,
    stores: Stores,
    manifests: Vec<Manifest>,
    dir: Dir,
    /// The notes about the user's edits, which are only true once they are saved.
    edit_notes: Vec<Problem>,
}

/// The result of a run.
#[derive(Default)]
pub(super) struct Outcome {
    has_changed: bool,
    /// The saved network of each environment.
    pub networks: Vec<(Project, Network)>,
}

/// Whether a run is the last one of its command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// Only keys and blocks, which must exist before they are sealed for the first time.
    Stores,
    Everything,
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        if self.generate(project_args, Extent::Everything)?.has_changed {
            let step = advice!(
                "commit all changes; {} shows what they do",
                command::fabkube("diff")
            );
            project_args.reporter.print_next_steps(&[step]);
        }
        Ok(())
    }

    pub(super) fn generate(
        &self,
        project_args: &ProjectArgs,
        extent: Extent,
    ) -> anyhow::Result<Outcome> {
        let (mut all, stale_dirs) = project_args.run_and_report(|problems| {
            problems.guard_deployment();
            let footprints = Footprints::default();
            let all = environments::run_for_each(project_args, problems, |project, problems| {
                self.build(project, &footprints, problems)
            })?;
            let mut objects = RenderedObjects::default();
            for (project, pending) in &all {
                if let Some(environment) = &project.environment {
                    objects.add_and_check_conflicts(environment, &pending.manifests, problems);
                }
            }
            problems.stop_on_errors()?;
            if extent == Extent::Stores {
                // The last run repeats the warnings.
                problems.retain(|_| false);
            }
            Ok((all, stale_dirs(project_args)?))
        })?;
        if self.check {
            let dirs = all
                .iter()
                .map(|(_, pending)| (&*pending.manifests, &pending.dir));
            let stale_dirs = stale_dirs.iter().map(|dir| (&[][..], dir));
            return compare(dirs.chain(stale_dirs), project_args).map(|()| Outcome::default());
        }

        // Nobody is asked before all environments have passed their checks.
        project_args.run_and_report(|problems| {
            let mut pending = all.iter_mut().map(|(_, pending)| pending);
            environments::run_for_each(project_args, problems, |project, _| {
                let ask = |list: &_, count| identity::confirm_recipients(project, list, count);
                pending
                    .next()
                    .map_or(Ok(()), |pending| pending.seal(Consent::Ask(&ask)))
            })
        })?;
        let mut outcome = Outcome::default();
        project_args.run_and_report(|problems| {
            let mut pending = all.into_iter().map(|(_, pending)| pending);
            environments::run_for_each(project_args, problems, |project, problems| {
                pending.next().map_or(Ok(()), |pending| {
                    pending.save(project, extent, &mut outcome, problems)
                })
            })
        })?;
        for dir in &stale_dirs {
            outcome.has_changed |=
                output::compare_whole_dir(&[], dir, SecretsMode::Redact)?.file_count > 0;
            output::write(&[], dir, SecretsMode::Redact)?;
        }

        Ok(outcome)
    }

    fn build(
        &self,
        project: &Project,
        footprints: &Footprints,
        problems: &mut Problems,
    ) -> Result<Pending, Stop> {
        let templates = self.templates.load(project, problems)?;
        let progress = TerminalProgress::new();
        let (mode, private_keys) = if self.check {
            (BuildMode::Frozen, KeyRequirement::NeverRead)
        } else {
            (
                BuildMode::Generate(LockPolicy::ResolveConflicts),
                KeyRequirement::Optional,
            )
        };
        let options = BuildOptions {
            drafts: DraftPolicy::FollowFiles,
            private_keys,
            progress: &progress,
            ..BuildOptions::new(project, mode)
        };
        let network = options.load_environment(footprints, problems)?;
        let build = fabkube_pipeline::build(options, network, &templates, problems)?;
        let edit_notes = report_block_warnings(&build, problems);
        let (generated, manifests) = build.into_manifests(SecretsMode::Redact, problems)?;
        let Generated {
            network, stores, ..
        } = generated;

        let path = project.shared_path(MANIFESTS_DIR);
        let path = path.join(project.environment.as_deref().unwrap_or_default());
        let dir = output::open(&project.user_path(path.components().as_path()))?;
        let pending = Pending {
            network,
            stores,
            manifests,
            dir,
            edit_notes,
        };
        if self.check {
            pending.check_is_saved(project, problems)?;
        } else {
            output::check_no_unrelated_manifests(
                &pending.manifests,
                &pending.dir,
                SecretsMode::Redact,
            )?;
            if pending.stores.additions.keys.is_empty() {
                // Saving makes git ignore these keys, and reports those that it cannot.
                problems.retain(|problem| problem.code != Code::KeysNotIgnored);
            } else {
                pending.stores.prepare_saving(problems)?;
            }
        }
        // As after a `render` that changes nothing, notes that need no action are left to `check`.
        if pending.stores.new_lock == pending.stores.old_lock {
            problems.retain(super::render::needs_action);
        }
        problems.stop_on_errors()?;
        Ok(pending)
    }
}

impl Pending {
    /// Reports an outdated lock file, and keys that a clone could not unseal, as errors.
    fn check_is_saved(&self, project: &Project, problems: &mut Problems) -> Result<(), Stop> {
        if self.stores.new_lock != self.stores.old_lock {
            problems.report_at(
                Code::OutdatedLockFile,
                &Place::file(&project.lock_file()),
                "the lock file has not recorded your last edit",
                advice!(
                    "run {}, and commit the result",
                    command::fabkube("generate")
                ),
            );
        }
        let mut warnings = Problems::new();
        fabkube_crypto::warn_if_undeployable(&self.network, &self.stores.keys, &[], &mut warnings)?;
        for warning in warnings.iter() {
            if !problems.is_allowed(warning.code) {
                problems.push(Problem {
                    severity: Severity::Error,
                    ..warning.clone()
                });
            }
        }
        Ok(())
    }

    fn seal(&mut self, consent: Consent<'_>) -> Result<(), Stop> {
        // Without new keys, nothing else would notice the merge of two lists.
        if self.stores.additions.keys.is_empty() {
            fabkube_crypto::check_list_fits_files(&self.stores.keys)?;
        }
        fabkube_crypto::resolve_backup_proofs(&self.stores.keys)?;
        self.stores.seal(consent)
    }

    /// Writes everything, and adds the result to `outcome`.
    fn save(
        self,
        project: &Project,
        extent: Extent,
        outcome: &mut Outcome,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        problems.set_allowed_by_values(fabkube_project::allowed_codes(project));
        let saved = self.stores.save(problems)?;
        report::list_additions(project, &saved.additions);
        if saved.has_changed_lock {
            problems.extend(self.edit_notes);
        }

        if extent == Extent::Everything {
            super::pipeline::check_renewal(project, &self.network, problems)?;
            let written = output::write(&self.manifests, &self.dir, SecretsMode::Redact)?;
            report::line(format!(
                "wrote {} to `{}`",
                count(written.file_count, "manifest"),
                self.dir.display()
            ));
            let additions = &saved.additions;
            outcome.has_changed |= written.has_changed
                || saved.has_changed_lock
                || !additions.is_empty()
                || additions.sealed_keys > 0;
        }
        outcome.networks.push((project.clone(), self.network));
        Ok(())
    }
}

/// Removes the manifests of a network that has moved to an environment.
pub(super) fn remove_manifests_of_project(project: &Project) -> Result<(), Stop> {
    let dir = output::open(&project.user_path(project.shared_path(MANIFESTS_DIR)))?;
    // Manifests to deploy are not ours to delete.
    if !dir.exists("kustomization.yaml".as_ref())? {
        output::write(&[], &dir, SecretsMode::Redact)?;
    }
    Ok(())
}

/// The folders in `manifests` that belong to no environment, although the project has some.
fn stale_dirs(project_args: &ProjectArgs) -> Result<Vec<Dir>, Stop> {
    let names = fabkube_project::environments::names(project_args.dir())?;
    if names.is_empty() || project_args.environment.is_some() {
        return Ok(Vec::new());
    }
    let path = project_args.project().shared_path(MANIFESTS_DIR);
    let parent = output::open(&project_args.user_path(&path))?;
    let mut dirs = Vec::new();
    for name in parent.list(Dir::itself())? {
        if !names.contains(&name) && parent.is_dir(name.as_ref())? {
            let dir = output::open(&project_args.user_path(path.join(name)))?;
            // Manifests to deploy are not ours to delete.
            if !dir.exists("kustomization.yaml".as_ref())? {
                dirs.push(dir);
            }
        }
    }
    Ok(dirs)
}

/// Prints how each folder differs from its manifests, and fails if one does.
fn compare<'a>(
    dirs: impl Iterator<Item = (&'a [Manifest], &'a Dir)>,
    project_args: &ProjectArgs,
) -> anyhow::Result<()> {
    let mut file_count = 0;
    for (manifests, dir) in dirs {
        let differences = output::compare_whole_dir(manifests, dir, SecretsMode::Redact)?;
        print(&differences.diff)?;
        file_count += differences.file_count;
    }
    if file_count == 0 {
        return Ok(());
    }
    project_args.reporter.print_diagnostic(advice!(
        "error: `{MANIFESTS_DIR}` has {} that the project would change\n  help: run {}, and commit \
         the result",
        count(file_count, "file"),
        command::fabkube("generate")
    ));
    Err(Stop::Reported.into())
}
