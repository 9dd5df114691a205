//! Notices that one of the user's files is gone. Most of them are optional, so their channels,
//! chaincodes, settings or objects would otherwise leave the manifests without a message.

use crate::Stores;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Severity, Stop, advice, command};
use fabkube_network::Network;
use fabkube_project::Project;
use fabkube_project::lock::Lock;
use fabkube_render::{TemplateOrigin, Templates};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The paths of crypto-config.yaml, configtx.yaml, the user's templates, network.yaml and
/// values.yaml. The last two need not exist.
pub(crate) fn paths(
    project: &Project,
    network: &Network,
    templates: &Templates,
) -> BTreeSet<PathBuf> {
    // The places that define orgs tell which crypto-config.yaml and configtx.yaml were read.
    let mut places: Vec<&Place> = network.orgs.iter().map(|org| &org.place).collect();
    for channel in &network.channels {
        places.extend(channel.config.orgs().map(|(_, org)| &org.place));
    }

    let mut files: BTreeSet<PathBuf> = places
        .iter()
        .map(|place| place.source_name().into())
        .collect();
    files.extend(project.default_values_files());
    files.insert(project.network_file());
    for template in templates.iter() {
        if let TemplateOrigin::User(file) = &template.origin {
            files.insert(file.clone());
        }
    }
    files
}

/// Reports each file that the lock file lists, but that is gone. With pinned blocks, a values.yaml
/// is an error, because the defaults would switch off what it has secured. [`refuse_missing`] can
/// turn the other warnings into errors.
pub(crate) fn report_missing(
    project: &Project,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let project_dir = project.open_dir()?;
    for relative_path in &lock.files {
        // `exists` fails for a path outside the project, so a lock file cannot probe other files.
        let is_missing = matches!(project_dir.exists(Path::new(relative_path)), Ok(false));
        if is_missing {
            let file = project.shared_path(relative_path);
            let message = format!(
                "`{}` is missing, but the last render used it",
                file.display()
            );
            let is_values_file = file.ends_with("values.yaml");
            let (severity, render) = if is_values_file && lock.is_pinned() {
                (Severity::Error, "render --allow FK1081 >/dev/null")
            } else {
                (Severity::Warning, "render")
            };
            let help = advice!(
                "restore it, or the manifests lack what it defined; if you have deleted or moved it \
                 on purpose, commit the `fabkube.lock` that {} writes",
                command::fabkube(render)
            );
            problems.push(Problem {
                severity,
                ..Problem::new(Code::InputFileGone, message).help(help)
            });
        }
    }
    Ok(())
}

/// Turns the warnings of [`report_missing`] into errors, for a command that cannot record in the
/// lock file that a file was deleted on purpose.
pub(crate) fn refuse_missing(problems: &mut Problems) {
    let errors: Vec<Problem> = problems
        .iter()
        .filter(|problem| problem.code == Code::InputFileGone)
        .map(|warning| Problem {
            severity: Severity::Error,
            ..warning.clone()
        })
        .collect();
    problems.retain(|problem| {
        problem.code != Code::InputFileGone || problem.severity == Severity::Error
    });
    problems.extend(errors);
}

/// Lists the user's existing files in the new lock file.
pub(crate) fn record(
    project: &Project,
    network: &Network,
    templates: &Templates,
    stores: &mut Stores,
) -> Result<(), Stop> {
    let mut files = paths(project, network, templates);
    // Do not record files from command-line options, which apply only to this run.
    let files_from_options = project
        .explicit_crypto_config_files
        .iter()
        .chain(&project.explicit_configtx_file)
        .chain(&project.explicit_network_file);
    for file in files_from_options {
        files.remove(file);
    }
    let project_prefix = project.display_dir();
    let relative_paths = files
        .iter()
        .filter_map(|file| file.strip_prefix(&project_prefix).ok());

    let project_dir = project.open_dir()?;
    let recorded_files = &mut stores.new_lock.files;
    recorded_files.extend(relative_paths.map(fabkube_fs::to_slash_path));
    recorded_files.retain(|name| project_dir.exists(Path::new(name)).unwrap_or(false));
    Ok(())
}
