//! Finds the environments of a project, and selects one. A name becomes a path only if a folder has
//! it, and it needs no quotes in a shell.

use crate::find::normalize_path;
use crate::{ENVIRONMENTS, Project};
use fabkube_diagnostics::command::shell_quoted_path;
use fabkube_diagnostics::{Code, Place, Problem, Stop};
use fabkube_fs::{Dir, UserPath};
use std::path::{Path, PathBuf};

/// The files that mark a folder as an environment. Other tools use `environments` too, so a folder
/// counts only if it has one of these files, or certificates.
const MARKER_FILES: [&str; 2] = ["values.yaml", "fabkube.lock"];

/// The files and folders that belong to one network, and not to the whole project.
const PER_ENVIRONMENT_PATHS: [&str; 5] = [
    "fabkube.lock",
    "crypto-config",
    "channel-artifacts",
    "proposals",
    "backups",
];

/// The sorted names of the environments of the project in `project_dir`; empty if it has none.
/// Fails if a name is invalid, or if an environment's folder is an unsafe link.
pub fn names(project_dir: &Path) -> Result<Vec<String>, Stop> {
    let environments_path = Project::in_dir(project_dir).shared_path(ENVIRONMENTS);
    if !environments_path.is_dir() {
        return Ok(Vec::new());
    }

    let environments_dir = Dir::from_user_path(&UserPath::new(&environments_path, project_dir))?;
    let mut names = environments_dir.list(Dir::itself())?;
    names.retain(|name| {
        let is_hidden = name.starts_with('.');
        if is_hidden {
            return false;
        }
        has_any_entry(&environments_path.join(name), &MARKER_FILES)
            || has_certificates(&environments_dir, name)
    });

    for name in &names {
        // `writable_path` rejects a linked folder, which could point at another network's keys.
        environments_dir.writable_path(name.as_ref())?;
        check_name(name, &environments_path)?;
    }
    Ok(names)
}

/// Fails if `name` cannot be the name of a folder in `environments_path`.
pub fn check_name(name: &str, environments_path: &Path) -> Result<(), Stop> {
    let has_valid_characters = name
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    if has_valid_characters && !name.is_empty() && !name.starts_with(['-', '.']) {
        return Ok(());
    }

    let message = format!("invalid name of an environment: `{name}`");
    Err(Problem::new(Code::UnknownEnvironment, message)
        .at(&Place::file(&environments_path.join(name)))
        .help("rename the folder: use letters, digits and `-`, and begin with a letter")
        .into())
}

/// Whether the environment `name` in `environments_dir` has TLS certificates. Private keys do not
/// count, because another branch may have left them behind.
fn has_certificates(environments_dir: &Dir, name: &str) -> bool {
    let files = environments_dir
        .walk(&Path::new(name).join("crypto-config"))
        .unwrap_or_default();
    files.iter().any(|file| file.ends_with("tls/ca.crt"))
}

fn has_any_entry(dir: &Path, names: &[&str]) -> bool {
    names
        .iter()
        .any(|name| dir.join(name).symlink_metadata().is_ok())
}

/// If `dir` is the folder of an environment, the project above it with that environment selected;
/// otherwise `None`.
pub fn project_of_environment_dir(dir: &Path) -> Option<Project> {
    let environment_dir = Dir::from_user_path(&UserPath::without_project(dir)).ok()?;
    let parent_dir = environment_dir.real_path().parent()?;
    let real_project_dir = parent_dir.parent()?;
    let project_files = [
        "crypto-config.yaml",
        "configtx.yaml",
        "network.yaml",
        "values.yaml",
    ];
    let is_in_environments_of_project =
        parent_dir.ends_with(ENVIRONMENTS) && has_any_entry(real_project_dir, &project_files);
    if !is_in_environments_of_project {
        return None;
    }
    let is_separate_repository = has_any_entry(dir, &[".git"]);
    if is_separate_repository {
        return None;
    }

    let project_dir = project_dir_as_written(dir, real_project_dir);
    let name = environment_dir.real_path().file_name()?.to_str()?;
    Some(Project {
        environment: Some(name.to_owned()),
        ..Project::in_dir(&project_dir)
    })
}

/// The project of an environment's folder in the user's form, unless a link makes that path lead
/// elsewhere.
fn project_dir_as_written(environment_dir: &Path, real_project_dir: &Path) -> PathBuf {
    let mut written_dir = normalize_path(&environment_dir.join("../.."));
    if written_dir.as_os_str().is_empty() {
        written_dir.push(".");
    }

    let leads_to_project = Dir::from_user_path(&UserPath::without_project(&written_dir))
        .is_ok_and(|resolved| resolved.real_path() == real_project_dir);
    if leads_to_project {
        written_dir
    } else {
        real_project_dir.to_owned()
    }
}

/// The names of the environments to work on: only `requested_name`, or all if that is `None`. Fails
/// if that name is unknown, or if the project has keys or a lock file outside its environments.
pub fn select(dir: &Path, requested_name: Option<&str>) -> Result<Vec<String>, Stop> {
    let project = Project::in_dir(dir);
    let environment_names = names(dir)?;
    if !environment_names.is_empty() {
        check_no_keys_outside_environments(&project)?;
    }

    let Some(requested_name) = requested_name else {
        return Ok(environment_names);
    };
    if !environment_names.iter().any(|name| name == requested_name) {
        let values_file = project.shared_path(ENVIRONMENTS).join("NAME/values.yaml");
        let how_to_add = format!(
            "to add one, write `{}` (`fabkube explain environments`)",
            values_file.display()
        );
        let help = if environment_names.is_empty() {
            how_to_add
        } else {
            let options = format_environment_options(&environment_names);
            format!("use {options}; {how_to_add}")
        };
        let problem = Problem::new(
            Code::UnknownEnvironment,
            format!("unknown environment `{requested_name}`"),
        );
        return Err(problem.help(help).into());
    }
    Ok(vec![requested_name.to_owned()])
}

/// The name of the environment for a command that works on one network: `requested_name`, or else
/// the only one. `None` if the project has no environments. Fails like [`select`], and if there are
/// several to choose from.
pub fn select_one(dir: &Path, requested_name: Option<&str>) -> Result<Option<String>, Stop> {
    let mut names = select(dir, requested_name)?;
    if names.len() > 1 {
        let problem = Problem::new(
            Code::NeedsEnvironment,
            "the project has several environments",
        );
        return Err(problem
            .help(format!("add {}", format_environment_options(&names)))
            .into());
    }
    Ok(names.pop())
}

fn format_environment_options(names: &[String]) -> String {
    format!("`-e {}`", names.join("` or `-e "))
}

/// The generated files and folders of a project without environments that exist, relative to its
/// folder, each with the name that it has in an environment.
pub fn network_paths(project: &Project) -> Vec<(PathBuf, &'static str)> {
    let mut paths = Vec::new();
    for name in PER_ENVIRONMENT_PATHS {
        let path = match name {
            "crypto-config" => project.crypto_dir().to_path_buf(),
            _ => project.shared_path(name),
        };
        if path.exists() {
            paths.push((
                path.strip_prefix(&project.dir).unwrap_or(&path).to_owned(),
                name,
            ));
        }
    }
    paths
}

/// Fails if a project with environments still has keys or a lock file in its own folder. An
/// environment could otherwise generate new keys for the namespace of that network.
fn check_no_keys_outside_environments(project: &Project) -> Result<(), Stop> {
    let target_dir = shell_quoted_path(project.shared_path(ENVIRONMENTS).join("NAME").display());
    let crypto_dir = project.crypto_dir();
    let stray_paths: Vec<_> = PER_ENVIRONMENT_PATHS
        .iter()
        .map(|name| project.shared_path(name))
        .filter(|path| path.exists())
        .map(|path| shell_quoted_path(path.display()))
        .collect();

    let (reported_path, help) = if project.lock_file().exists() {
        let help = format!(
            "make this network an environment too, with a NAME that has no keys yet: `mkdir -p \
             {target_dir} && mv -n {} {target_dir}`; if `environments` belongs to another tool, \
             rename it instead",
            stray_paths.join(" ")
        );
        (project.lock_file(), help)
    } else if crypto_dir.exists() {
        let help = format!(
            "git does not move private keys: copy them to the environment that they belong to \
             (`cp -Rn {} {target_dir}`), and then move the originals out of the repository",
            stray_paths.join(" ")
        );
        (crypto_dir, help)
    } else {
        return Ok(());
    };

    let message = format!(
        "`{}` belongs to none of the project's environments",
        reported_path.display()
    );
    Err(Problem::new(Code::KeysOutsideEnvironments, message)
        .at(&Place::file(&reported_path))
        .help(help)
        .into())
}
