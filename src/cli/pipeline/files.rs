//! The files of a pipeline. Each begins with its checksum, so that a user's edit is never lost.

use super::settings::{RENEWAL_ENVIRONMENT, SCRIPT, SETTINGS_PREFIX, Service, Settings};
use fabkube_diagnostics::command::shell_quoted;
use fabkube_diagnostics::{Code, Problem, Stop, advice};
use fabkube_fs::{Dir, FileMode};
use minijinja::syntax::SyntaxConfig;
use minijinja::{Environment, Value, context};
use sha2::{Digest, Sha256};
use std::path::PathBuf;

const HOOK: &str = "ci/before-deploy.sh";
const CHECKSUM_PREFIX: &str = "# Written by `fabkube ci`, which stops if you edit it. Checksum: ";

/// The pipeline of one project, rendered in memory.
pub(super) struct PipelineFiles {
    repository: Dir,
    /// The path from the repository to the project: empty, or with a final slash.
    folder: String,
    /// The text of each file, by its path in the repository.
    files: Vec<(PathBuf, String)>,
}

impl PipelineFiles {
    /// Fails if one of the files exists, and is not as an earlier run for this project has left it.
    pub(super) fn new(settings: &Settings, repository: Dir) -> Result<Self, Stop> {
        let (path, template) = match settings.service {
            Service::Github => (
                ".github/workflows/fabkube.yml",
                include_str!("templates/github.yml.j2"),
            ),
            Service::Gitlab => (".gitlab-ci.yml", include_str!("templates/gitlab.yml.j2")),
        };
        let folder = settings.folder.clone();
        let script_path = format!("{folder}{SCRIPT}");
        let record = serde_json::to_string(settings).map_err(internal_error)?;
        let script = render(
            include_str!("templates/fabkube.sh.j2"),
            settings,
            context! {},
        )?;
        let files = [
            (path, render(template, settings, context! {})?),
            (
                &script_path,
                format!("# shellcheck shell=bash\n{SETTINGS_PREFIX}{record}\n{script}"),
            ),
        ];

        for (path, _) in &files {
            let Some(bytes) = repository.read_text(path.as_ref())? else {
                continue;
            };
            let text = String::from_utf8_lossy(&bytes);
            let body = text.split_once('\n').unwrap_or_default().1;
            let is_of_project =
                *path == script_path || body.contains(&format!("bash {script_path} "));
            if text != with_checksum(body) || !is_of_project {
                return Err(edited_file_problem(path, &folder).into());
            }
        }
        let files = files.map(|(path, body)| (path.into(), with_checksum(&body)));
        Ok(Self {
            repository,
            files: files.into(),
            folder,
        })
    }

    /// Writes the files, and returns the paths of those that have changed.
    pub(super) fn write(mut self) -> Result<Vec<PathBuf>, Stop> {
        let hook = PathBuf::from(format!("{}{HOOK}", self.folder));
        if !self.repository.exists(&hook)? {
            let text = include_str!("templates/before-deploy.sh");
            self.files.push((hook, text.to_owned()));
        }
        let mut changed_paths = Vec::new();
        for (path, text) in self.files {
            if self.repository.read_output(&path)?.as_deref() != Some(text.as_bytes()) {
                self.repository
                    .write(&path, text.as_bytes(), FileMode::Public)?;
                changed_paths.push(path);
            }
        }
        Ok(changed_paths)
    }
}

fn with_checksum(body: &str) -> String {
    let checksum = hex::encode(Sha256::digest(body));
    format!("{CHECKSUM_PREFIX}{checksum:.16}\n{body}")
}

fn edited_file_problem(path: &str, folder: &str) -> Problem {
    let message = format!("`{path}` has lines that `fabkube ci` has not written for this project");
    Problem::new(Code::EditedPipeline, message).help(advice!(
        "put your own steps into `{folder}{HOOK}`, and restore the file from git; or move it \
             away, run this command again, and compare both files"
    ))
}

/// Renders a template with the settings and further variables.
pub(super) fn render(template: &str, settings: &Settings, more: Value) -> Result<String, Stop> {
    let mut environment = Environment::new();
    let syntax = SyntaxConfig::builder()
        .trim_blocks(true)
        .keep_trailing_newline(true)
        .build();
    environment.set_syntax(syntax.map_err(internal_error)?);
    environment.add_filter("quote", |text: String| shell_quoted(text));
    environment.add_filter("expression", |text: String| format!("${{{{ {text} }}}}"));
    // GitHub allows no dot in the ID of a job.
    environment.add_filter("job", |name: String| {
        format!("deploy-{}", name.replace('.', "--"))
    });
    let variables = context! {
        renewal_environment => RENEWAL_ENVIRONMENT,
        ..minijinja::value::merge_maps([more, Value::from(minijinja::value::Serde(settings))])
    };
    environment
        .render_str(template, variables)
        .map_err(internal_error)
}

fn internal_error(error: impl std::error::Error) -> Stop {
    Stop::Internal(error.to_string())
}
