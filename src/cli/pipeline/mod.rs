//! `fabkube ci`: the pipeline of a CI service, with its keys.

mod files;
mod keys;
mod settings;

pub(super) use keys::RECIPIENT_PREFIX;
pub(super) use settings::check_renewal;

use super::crypto::seal::parse_recipients;
use super::project_args::ProjectArgs;
use super::version::PROGRAM;
use super::{generate, report};
use fabkube_crypto::RecipientList;
use fabkube_diagnostics::command::ProjectSelection;
use fabkube_diagnostics::words::list_all;
use fabkube_diagnostics::{Code, Place, Problem, Stop};
use fabkube_fs::{Dir, FileMode, VERSION_FILE};
use fabkube_project::Project;
use fabkube_project::store::Store;
use files::PipelineFiles;
use minijinja::context;
use settings::{RENEWAL_ENVIRONMENT, Service, Settings, environment_of, needs_renewals};
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The service (default: that of the last run, as for all other options but `--to`)
    #[arg(value_enum, ignore_case = true)]
    service: Option<Service>,
    /// The environments, in the order of their deployment
    #[arg(value_name = "ENVIRONMENT")]
    environments: Vec<String>,
    /// Who can decrypt all keys of a network that has no recipients yet; repeatable
    #[arg(long, value_name = "RECIPIENT")]
    to: Vec<String>,
    /// The address of the git repository from which CI installs fabkube
    #[arg(long, value_name = "URL")]
    source: Option<String>,
    /// The repository's default branch, which CI deploys, if git cannot tell it
    #[arg(long, value_name = "NAME")]
    branch: Option<String>,
    /// The label or tag of your own runner, for the jobs that need the cluster
    #[arg(long, value_name = "LABEL")]
    runner: Option<String>,
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let options =
            ProjectSelection::default().with_option("-e", project_args.environment.as_slice());
        let options = project_args.with_file_options(options).shell_options();
        anyhow::ensure!(
            options.is_empty()
                && project_args.namespace.is_none()
                && project_args.fabric_version.is_none(),
            "CI reads only your files: put all settings into values.yaml, and name the \
             environments without `-e`"
        );

        let project = project_args.project();
        let (old_settings, mut settings, owners) = project_args.run_and_report(|_| {
            let old_settings = Settings::read(&project)?;
            let (settings, projects) = self.settings(project_args, old_settings.as_ref())?;
            PipelineFiles::new(&settings, repository_of(&project)?)?;
            keys::key_file("", "")?;
            let owners = parse_recipients(project_args, "--to", &self.to)?;
            self.check_owners_are_known(&projects)?;
            Ok((old_settings, settings, owners))
        })?;

        let outcome = generate::Args::default().generate(project_args, generate::Extent::Stores)?;
        let dropped_recipients = project_args.run_and_report(|_| {
            keys::recipients_of_dropped(&outcome.networks, old_settings.as_ref(), &settings)
        })?;
        let deployed = settings.select_deployed(outcome.networks);
        let (keys, written_paths) = project_args.run_and_report(|problems| {
            for (project, network) in &deployed {
                if needs_renewals(project, network)? {
                    settings.renewed.push(environment_of(project));
                }
            }
            let mut keys = keys::seal_for_ci(&deployed, &settings, &owners, problems)?;
            keys.unneeded_recipients.extend(dropped_recipients);
            let mut paths = PipelineFiles::new(&settings, repository_of(&project)?)?.write()?;
            paths.extend(pin_version(&project, &settings)?);
            Ok((keys, paths))
        })?;
        // Sealing pins the blocks, which changes the manifests.
        generate::Args::default().generate(project_args, generate::Extent::Everything)?;

        for path in &written_paths {
            report::line(format!("wrote {}", path.display()));
        }
        if written_paths.is_empty() && keys.files.is_empty() {
            report::line("the pipeline is up to date");
            return Ok(());
        }
        // A key that is still here, and replaces none, shows that the steps are yet to be taken.
        let old_settings = old_settings
            .filter(|old| old.service == settings.service && old.branch == settings.branch);
        let known_environments = old_settings
            .iter()
            .flat_map(service_environments)
            .collect::<Vec<_>>();
        let mut new_environments = service_environments(&settings);
        let all_count = new_environments.len();
        new_environments.retain(|name| {
            !known_environments.contains(name) || keys.awaiting_first_key.contains(name)
        });
        let variables = context! {
            is_first_run => new_environments.len() == all_count,
            new_environments,
            key_files => minijinja::value::Serde(&keys.files),
            unused_recipients => minijinja::value::Serde(&keys.unneeded_recipients),
            builds_chaincode => deployed.iter().any(|(_, network)| network.image_builds().next().is_some()),
        };
        let steps = files::render(include_str!("templates/steps.txt.j2"), &settings, variables)?;
        for line in steps.lines() {
            report::line(line);
        }
        Ok(())
    }

    /// The settings without the renewals, and the project of each of their environments.
    fn settings(
        &self,
        project_args: &ProjectArgs,
        old: Option<&Settings>,
    ) -> Result<(Settings, Vec<Project>), Stop> {
        let service = self.service.or(old.map(|old| old.service));
        let service =
            service.ok_or_else(|| invalid("the service is unknown", "add `github` or `gitlab`"))?;
        let source = self.source.clone().or(old.map(|old| old.source.clone()));
        let source = source.ok_or_else(|| {
            let help = "add `--source` with the address of its repository, such as `https://github.com/OWNER/fabkube`";
            invalid("CI cannot install fabkube without its address", help)
        })?;
        if source.starts_with("http") && source.contains('@') {
            let help = "remove the login from it, because the pipeline is committed";
            return Err(invalid("the address of `--source` contains a login", help));
        }

        let projects = self.projects(project_args, old)?;
        let project = project_args.project();
        let repository = repository_of(&project)?;
        let project_dir = project.open_dir()?;
        let folder = project_dir.real_path().strip_prefix(repository.real_path());
        let folder = folder
            .into_iter()
            .flatten()
            .map(|name| name.to_string_lossy().into_owned() + "/")
            .collect::<String>();
        let branch = self.branch.clone().or(old.map(|old| old.branch.clone()));
        let branch = branch.unwrap_or_else(|| repository.default_branch());
        // These names appear in YAML, in a shell and in GitHub's expressions.
        for name in [&folder, &branch] {
            if name.starts_with('-')
                || !name
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c))
            {
                let help = "use only letters, digits, `-`, `_` and `.` for the project's folder and the branch";
                return Err(invalid(
                    &format!("a pipeline cannot use the name `{name}`"),
                    help,
                ));
            }
        }

        let key_dir = project.crypto_dir();
        let settings = Settings {
            service,
            environments: projects.iter().map(environment_of).collect(),
            has_environments: projects[0].environment.is_some(),
            renewed: Vec::new(),
            source: source
                .trim_end_matches('/')
                .trim_end_matches(".git")
                .to_owned(),
            branch,
            runner: self
                .runner
                .clone()
                .or(old.and_then(|old| old.runner.clone())),
            folder,
            key_dir: fabkube_fs::to_slash_path(
                key_dir.strip_prefix(&project.dir).unwrap_or(&key_dir),
            ),
        };
        Ok((settings, projects))
    }

    /// The networks to deploy, in their order. There is at least one.
    fn projects(
        &self,
        project_args: &ProjectArgs,
        old: Option<&Settings>,
    ) -> Result<Vec<Project>, Stop> {
        let mut all = project_args.environment_projects()?;
        let mut names = self.environments.clone();
        if names.is_empty() {
            if let Some(old) = old.filter(|old| old.has_environments) {
                names.clone_from(&old.environments);
            } else if all.len() == 1 {
                return Ok(all);
            }
        }

        let known_names: Vec<_> = all
            .iter()
            .filter_map(|project| project.environment.as_ref())
            .collect();
        let help = match list_all(known_names.iter().map(|name| format!("`{name}`"))) {
            names if names.is_empty() => {
                "name none, or first add them (`fabkube explain environments`)".to_owned()
            }
            names => format!(
                "after the service, name the environments once each, in the order of their \
                 deployment; the project has {names}; a new one also needs `--to` with your public key"
            ),
        };
        if names.is_empty() {
            return Err(invalid("the order of the environments is unknown", &help));
        }
        let mut projects = Vec::new();
        for name in &names {
            let index = all
                .iter()
                .position(|project| project.environment.as_ref() == Some(name));
            let index = index.ok_or_else(|| {
                invalid(&format!("unknown or repeated environment `{name}`"), &help)
            })?;
            projects.push(all.remove(index));
        }
        Ok(projects)
    }

    /// Fails if a network would be sealed only for CI.
    fn check_owners_are_known(&self, projects: &[Project]) -> Result<(), Stop> {
        let mut starts_list = false;
        for project in projects {
            if RecipientList::read(&Store::open(&project.crypto_dir())?)?.is_none() {
                starts_list = true;
                if self.to.is_empty() {
                    let message = "only CI could unseal these keys";
                    let help = "add `--to` with your public key, such as `--to ~/.ssh/id_ed25519.pub`, and with that of each colleague";
                    let place = Place::file(&project.crypto_dir());
                    return Err(Problem::new(Code::InvalidPipeline, message)
                        .at(&place)
                        .help(help)
                        .into());
                }
            }
        }
        if !starts_list && !self.to.is_empty() {
            report::line(
                "note: `--to` only starts a list of recipients; to add one, see `fabkube explain access`",
            );
        }
        Ok(())
    }
}

/// Whether `fabkube ci` has written a pipeline for this project.
pub(super) fn exists(project: &Project) -> Result<bool, Stop> {
    Ok(Settings::read(project)?.is_some())
}

/// The root of the project's repository, or the project's folder before `git init`.
fn repository_of(project: &Project) -> Result<Dir, Stop> {
    let dir = project.open_dir()?;
    match dir.work_tree() {
        Some(root) => Ok(Dir::at_any_path(root)?),
        None => Ok(dir),
    }
}

fn service_environments(settings: &Settings) -> Vec<String> {
    let renewal = (!settings.renewed.is_empty()).then(|| RENEWAL_ENVIRONMENT.to_owned());
    settings
        .environments
        .iter()
        .cloned()
        .chain(renewal)
        .collect()
}

/// Writes the project's version file, unless it exists. Returns its path in the repository.
fn pin_version(project: &Project, settings: &Settings) -> Result<Option<PathBuf>, Stop> {
    let dir = project.open_dir()?;
    if dir.exists(VERSION_FILE.as_ref())? {
        return Ok(None);
    }
    let line = format!("{}\n", PROGRAM.name().unwrap_or(PROGRAM.tag));
    dir.write_new(VERSION_FILE.as_ref(), line.as_bytes(), FileMode::Public)?;
    Ok(Some(format!("{}{VERSION_FILE}", settings.folder).into()))
}

fn invalid(message: &str, help: &str) -> Stop {
    Problem::new(Code::InvalidPipeline, message)
        .help(help)
        .into()
}
