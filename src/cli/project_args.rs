//! The global options that select a project and override its files.

use super::ci;
use super::message_args::MessageArgs;
use super::report::Reporter;
use fabkube_diagnostics::command::ProjectSelection;
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop};
use fabkube_fs::{UserPath, key_detection};
use fabkube_project::{ChannelChoice, Project, SetOption, environments, find};
use fabkube_yaml::SetKind;
use std::collections::BTreeMap;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Project")]
pub(super) struct ProjectArgs {
    /// The project folder (default: the current folder, or the project that contains it)
    #[arg(short = 'C', value_name = "DIR", global = true)]
    dir: Option<PathBuf>,
    /// The environment: a folder in `environments` with its own settings and keys
    #[arg(short, long, value_name = "NAME", global = true)]
    pub environment: Option<String>,
    /// The namespace of all objects; overrides `namespaces.name` in values.yaml
    #[arg(short, long, value_name = "NAME", global = true)]
    pub namespace: Option<String>,
    /// The Fabric version, such as `2.5.16` or `2.5`; overrides `fabric.version` in values.yaml
    #[arg(long, value_name = "VERSION", global = true)]
    pub fabric_version: Option<String>,
    /// Read this file instead of crypto-config.yaml; repeatable
    #[arg(long, value_name = "FILE", global = true)]
    crypto_config: Vec<PathBuf>,
    /// Read this file instead of configtx.yaml
    #[arg(long, value_name = "FILE", global = true)]
    configtx: Option<PathBuf>,
    /// Read this file instead of network.yaml
    #[arg(long, value_name = "FILE", global = true)]
    network: Option<PathBuf>,
    /// Override values.yaml with this file, or with stdin for `-`; repeatable, the last file wins
    #[arg(short = 'f', long, value_name = "FILE", global = true)]
    values: Vec<PathBuf>,
    /// The content of those `values` that are pipes. Empty until `read_piped_values` has run.
    #[arg(skip)]
    piped_values: BTreeMap<PathBuf, Vec<u8>>,
    /// Override settings: `peer.image.tag=2.5.15,orderer.rollout=rolling`
    #[arg(long, value_name = "PATH=VALUE", global = true)]
    set: Vec<String>,
    /// Like `--set`, but the value is always text
    #[arg(long, value_name = "PATH=TEXT", global = true)]
    set_string: Vec<String>,
    /// Like `--set`, but the value is the content of a file
    #[arg(long, value_name = "PATH=FILE", global = true)]
    set_file: Vec<String>,
    /// The folder of keys and certificates (default: crypto-config)
    #[arg(long, value_name = "DIR", global = true)]
    crypto_dir: Option<PathBuf>,
    /// The folder of genesis blocks (default: channel-artifacts)
    #[arg(long, value_name = "DIR", global = true)]
    artifacts_dir: Option<PathBuf>,
    #[command(flatten)]
    pub messages: MessageArgs,
    /// Prints the messages about the selected network.
    #[arg(skip)]
    pub reporter: Reporter,
}

/// The options with which suggested commands select the project in `dir`: `-C DIR`, or none for the
/// current folder.
pub(super) fn project_selection_for_dir(dir: &Path) -> ProjectSelection {
    if dir == Path::new(".") {
        ProjectSelection::default()
    } else {
        ProjectSelection::default().with_option("-C", &[dir])
    }
}

/// Reads the values of `-f -`. Fails if there are none, so that a suggested command that is pasted
/// without its pipe neither waits nor runs with other settings.
fn read_values_from_stdin() -> Result<Vec<u8>, Stop> {
    let mut bytes = Vec::new();
    if !io::stdin().is_terminal() {
        bytes = fabkube_fs::SizeLimit::TEXT.read("stdin".as_ref(), io::stdin())?;
    }

    if bytes.is_empty() {
        return Err(
            Problem::new(Code::FileNotFound, "`-f -` found no values on stdin")
                .help("pipe the values into this command, or name their file instead of `-`")
                .into(),
        );
    }
    Ok(bytes)
}

/// Replaces each assignment that may hold a password with `...`, because suggested commands end up
/// in the logs of CI. Such a command fails until the user has completed it, instead of running with
/// other settings.
fn without_passwords(assignments: &[String]) -> Vec<&str> {
    let mut safe_assignments = Vec::new();
    for text in assignments {
        safe_assignments.push(if key_detection::may_hold_password(text) {
            "..."
        } else {
            text.as_str()
        });
    }
    safe_assignments
}

impl ProjectArgs {
    /// Runs a stage of the command, and prints its problems to stderr.
    pub(super) fn run_and_report<T>(
        &self,
        stage: impl FnOnce(&mut Problems) -> Result<T, Stop>,
    ) -> anyhow::Result<T> {
        let mut problems = self.new_problems();
        let result = stage(&mut problems);
        self.reporter.report_result(&mut problems, result)
    }

    /// Runs a stage of the command, and prints only its errors, not its warnings and notes.
    pub(super) fn run_without_warnings<T>(
        &self,
        stage: impl FnOnce(&mut Problems) -> Result<T, Stop>,
    ) -> anyhow::Result<T> {
        self.run_and_report(|problems| {
            let result = stage(problems);
            problems.retain(|problem| problem.severity == Severity::Error);
            result
        })
    }

    /// An empty list of problems, which treats warnings as the options say.
    pub(super) fn new_problems(&self) -> Problems {
        Problems::with_policy(self.messages.warning_policy())
    }

    /// Like [`Self::new_problems`], for a stage that does not load the project. It also follows
    /// `allow` in values.yaml.
    pub(super) fn new_problems_for_project(&self) -> Problems {
        let mut problems = self.new_problems();
        problems.set_allowed_by_values(fabkube_project::allowed_codes(&self.project()));
        problems
    }

    /// The project folder: that of `-C`, the one that `find_project` has found, or else `.`.
    pub(super) fn dir(&self) -> &Path {
        self.dir.as_deref().unwrap_or(Path::new("."))
    }

    /// Makes suggested commands select the same project, and this context of the kubeconfig.
    pub(super) fn init_reporter(&mut self, context: Option<&str>) {
        self.reporter = Reporter::new(self.command_options(self.environment.as_deref()));
        self.reporter.set_kube_context(context);
    }

    /// Fails if the folder of `-C` does not exist. In Fabric's `peer`, `-C` selects the channel.
    pub(super) fn check_dir(&self, has_channel_option: impl Fn() -> bool) -> Result<(), Stop> {
        let Some(dir) = self.dir.as_ref().filter(|dir| !dir.is_dir()) else {
            return Ok(());
        };
        let message = format!("the folder `{}` was not found", dir.display());
        let mut help = "`-C` takes the folder of a project".to_owned();
        if has_channel_option() {
            help += "; to select a channel, use `--channel`";
        }
        Err(Problem::new(Code::FileNotFound, message).help(help).into())
    }

    /// Selects the project that contains the current folder, unless the options name one.
    pub(super) fn find_project(&mut self) {
        if self.dir.is_none() && self.crypto_config.is_empty() && self.configtx.is_none() {
            self.dir = find::enclosing_project();
        }
        if let Some(project) = environments::project_of_environment_dir(self.dir()) {
            self.dir = Some(project.dir);
            self.environment = self.environment.take().or(project.environment);
        }
    }

    /// Checks `-e`, or selects the project's only environment. Fails if `-e` is unknown, or if it
    /// is missing and there are several environments.
    pub(super) fn select_environment(&mut self) -> Result<(), Stop> {
        self.environment = environments::select_one(self.dir(), self.environment.as_deref())?;
        Ok(())
    }

    /// Reads the values files that can be read only once: stdin, and pipes such as `<(…)`.
    pub(super) fn read_piped_values(&mut self) -> Result<(), Stop> {
        // Cache each pipe: it can be read only once, but a command may load the project again.
        for file in &self.values {
            let is_stdin = file.as_os_str() == "-";
            let is_pipe = is_stdin || file.metadata().is_ok_and(|metadata| !metadata.is_file());
            if !is_pipe || self.piped_values.contains_key(file) {
                continue;
            }

            let bytes = if is_stdin {
                read_values_from_stdin()?
            } else {
                fabkube_fs::named::read(&self.user_path(file))?.unwrap_or_default()
            };
            self.piped_values.insert(file.clone(), bytes);
        }
        Ok(())
    }

    /// One project for each environment, or only for that of `-e`. Without environments, the
    /// project itself.
    pub(super) fn environment_projects(&self) -> Result<Vec<Project>, Stop> {
        let names = environments::select(self.dir(), self.environment.as_deref())?;
        if names.is_empty() {
            return Ok(vec![self.project()]);
        }
        Ok(names
            .into_iter()
            .map(|name| self.project_for_environment(Some(name)))
            .collect())
    }

    /// The options with which another command works on the same project, in this environment.
    pub(super) fn command_options(&self, environment: Option<&str>) -> ProjectSelection {
        let mut selection = project_selection_for_dir(self.dir())
            .with_option("-e", environment.as_slice())
            .with_option("-n", self.namespace.as_slice())
            .with_option("--fabric-version", self.fabric_version.as_slice());
        selection.environment_values_file = environment.map(|name| {
            let project = Project {
                dir: self.dir().to_owned(),
                environment: Some(name.to_owned()),
                ..Project::default()
            };
            project
                .environment_path("values.yaml")
                .display()
                .to_string()
        });
        self.with_file_options(selection)
    }

    /// Adds to `selection` the user's options that replace or override the project's files and
    /// folders, such as `--values` and `--set`. Assignments that may hold passwords are hidden.
    pub(super) fn with_file_options(&self, selection: ProjectSelection) -> ProjectSelection {
        selection
            .with_option("--crypto-config", &self.crypto_config)
            .with_option("--configtx", self.configtx.as_slice())
            .with_option("--network", self.network.as_slice())
            .with_option("--values", &self.values)
            .with_option("--set", &without_passwords(&self.set))
            .with_option("--set-string", &without_passwords(&self.set_string))
            .with_option("--set-file", &self.set_file)
            .with_option("--crypto-dir", self.crypto_dir.as_slice())
            .with_option("--artifacts-dir", self.artifacts_dir.as_slice())
    }

    /// Prepares a path from the command line for access, so that it cannot follow the selected
    /// project's links to other places. A relative path stays relative to the current folder.
    pub(super) fn user_path(&self, path: impl AsRef<Path>) -> UserPath {
        UserPath::new(path, self.dir())
    }

    /// The project that the options select.
    pub(super) fn project(&self) -> Project {
        self.project_for_environment(self.environment.clone())
    }

    /// The project that the options select. `channel` limits a command to one channel; `None` means
    /// all.
    pub(super) fn project_for_channel(&self, channel: Option<ChannelChoice>) -> Project {
        Project {
            channel,
            ..self.project()
        }
    }

    /// The project that the options select, but with this environment.
    pub(super) fn project_for_environment(&self, environment: Option<String>) -> Project {
        let mut set_options = Vec::new();
        for (kind, texts) in [
            (SetKind::Typed, &self.set),
            (SetKind::String, &self.set_string),
            (SetKind::File, &self.set_file),
        ] {
            set_options.extend(texts.iter().cloned().map(|text| SetOption { kind, text }));
        }

        let mut project = Project {
            dir: self.dir().to_owned(),
            environment,
            explicit_crypto_config_files: self.crypto_config.clone(),
            explicit_configtx_file: self.configtx.clone(),
            explicit_network_file: self.network.clone(),
            extra_values_files: self.values.clone(),
            piped_values: self.piped_values.clone(),
            set_options,
            crypto_dir_override: self.crypto_dir.clone(),
            artifacts_dir: self.artifacts_dir.clone(),
            namespace: self.namespace.clone(),
            fabric_version: self.fabric_version.clone(),
            is_in_ci: ci::is_detected(),
            program_version: Some(super::version::PROGRAM),
            ..Project::default()
        };
        if let Some(guessed_dir) = find::guess_crypto_dir(&project) {
            project.crypto_dir_override = Some(guessed_dir);
            project.is_crypto_dir_guessed = true;
        }
        project
    }
}
