//! Selects the files of a git revision that a project reads: those with fixed names, and those that
//! its YAML files name. The rest of the repository costs nothing.

use fabkube_diagnostics::{Problems, resembles};
use fabkube_fs::{Extent, Revision, RevisionError, VERSION_FILE};
use fabkube_project::sources::DEFAULT_SOURCE_DIRS;
use fabkube_project::{Project, environments, find};
use fabkube_yaml::YamlNode;
use std::path::{Path, PathBuf};

type Result<T = ()> = std::result::Result<T, RevisionError>;

/// The files and folders with fixed names in the folder of a project or an environment.
const FIXED_NAMES: [&str; 6] = [
    "Chart.yaml",
    VERSION_FILE,
    "channel-artifacts",
    "crypto-config",
    "fabkube.lock",
    "templates",
];

/// The names of the YAML files. Similar names count too, because `check` reports them.
const INPUT_STEMS: [&str; 4] = ["configtx", "crypto-config", "network", "values"];

/// Copies the project in `dir` with all its environments, because each is checked against the others.
pub(super) fn project(revision: &Revision, dir: &Path) -> Result {
    revision.copy(&revision.root().join(VERSION_FILE), Extent::File)?;
    let names = inputs_in(revision, dir)?;
    for name in &names {
        if resembles(name, "environments") || matches!(&**name, "environments" | "env" | "envs") {
            for environment in revision.names_in(&dir.join(name))? {
                let path = dir.join(name).join(environment);
                // `check` warns of a file in place of an environment's folder.
                if inputs_in(revision, &path)?.is_empty() {
                    revision.copy(&path, Extent::File)?;
                }
            }
        }
    }

    // Fabric's samples keep these files in subfolders.
    let has_file = |file: &str| names.iter().any(|name| name == file);
    if !has_file("configtx.yaml") || !has_file("crypto-config.yaml") {
        for file in revision.find(dir, find::MAX_SEARCH_DEPTH, is_file_of_fabric)? {
            revision.copy(&file, Extent::File)?;
            paths_in(
                revision,
                parse(&file, dir).as_ref(),
                fabkube_fs::parent(&file),
            )?;
        }
    }

    let environments = environments::names(dir).unwrap_or_default();
    for environment in environments.into_iter().map(Some).chain([None]) {
        let project = Project {
            environment,
            ..Project::in_dir(dir)
        };
        named_by(revision, &project)?;
    }
    Ok(())
}

/// Copies the inputs in the folder of a project or an environment, and returns all its names.
fn inputs_in(revision: &Revision, dir: &Path) -> Result<Vec<String>> {
    let names = revision.names_in(dir)?;
    for name in &names {
        let stem = name.split('.').next().unwrap_or_default();
        if FIXED_NAMES.contains(&&**name) {
            revision.copy(&dir.join(name), Extent::Tree)?;
        } else if INPUT_STEMS
            .iter()
            .any(|input| stem == *input || resembles(stem, input))
        {
            revision.copy(&dir.join(name), Extent::File)?;
        }
    }
    Ok(names)
}

fn is_file_of_fabric(name: &str) -> bool {
    let stems = ["configtx", "crypto-config", "cryptogen"];
    let extension = name.rsplit('.').next();
    stems.iter().any(|stem| name.starts_with(stem)) && matches!(extension, Some("yaml" | "yml"))
}

/// Copies what the YAML files and the options of one network name. These files must be copied.
pub(super) fn named_by(revision: &Revision, project: &Project) -> Result {
    for file in project.configtx_candidates() {
        let tree = parse(&file, &project.dir);
        paths_in(revision, tree.as_ref(), &project.base_dir_of(&file))?;
    }

    let network_file = project.network_file();
    let base_dir = project.base_dir_of(&network_file);
    let mut files = project.default_values_files();
    files.extend(project.extra_values_files.iter().cloned());
    files.push(network_file);
    for file in files {
        let tree = match project.piped_values.get(&file) {
            Some(bytes) => fabkube_yaml::parse_bytes(&file, bytes, &mut Problems::new()),
            None => parse(&file, &project.dir),
        };
        // Values files can override network.yaml. Their own settings name no files of the project.
        let network = tree.as_ref().and_then(|tree| tree.get("network"));
        paths_in(revision, network, &base_dir)?;
        for name in network.into_iter().flat_map(chaincodes_without_path) {
            for dir in DEFAULT_SOURCE_DIRS {
                sources(revision, &base_dir.join(dir).join(name))?;
            }
        }
    }

    for option in &project.set_options {
        let assignments =
            fabkube_yaml::parse_assignments(&option.text, option.kind, &mut Problems::new());
        for value in assignments.into_iter().flatten().map(|pair| pair.value) {
            let name = value.place.source_name();
            if name.contains(" network.") {
                let key = name.rsplit('.').next().unwrap_or_default();
                path_of_key(revision, key, &value, &base_dir)?;
            }
        }
    }
    Ok(())
}

/// `None` if the file is missing or invalid, which the build reports.
fn parse(file: &Path, project_dir: &Path) -> Option<YamlNode> {
    let bytes = fabkube_fs::named::read(&fabkube_fs::UserPath::new(file, project_dir)).ok()??;
    let text = fabkube_fs::text::decode(file, &bytes).ok()?;
    fabkube_yaml::parse_fabric_file(file, &text, &mut Problems::new())
}

/// Copies the files and folders that a part of a YAML file names, relative to `base_dir`.
fn paths_in(revision: &Revision, node: Option<&YamlNode>, base_dir: &Path) -> Result {
    let Some(node) = node else {
        return Ok(());
    };
    for (key, value) in node.entries() {
        path_of_key(revision, key.text().unwrap_or_default(), value, base_dir)?;
        paths_in(revision, Some(value), base_dir)?;
    }
    for item in node.items() {
        paths_in(revision, Some(item), base_dir)?;
    }
    Ok(())
}

fn path_of_key(revision: &Revision, key: &str, value: &YamlNode, base_dir: &Path) -> Result {
    let Some(text) = value.text().filter(|text| !text.is_empty()) else {
        return Ok(());
    };
    let path = base_dir.join(text);
    // configtxgen ignores the case of keys.
    match &*key.to_ascii_lowercase() {
        "mspdir" => revision.copy(&path, Extent::Tree),
        "clienttlscert" | "servertlscert" | "identity" | "collections" => {
            revision.copy(&path, Extent::File)
        }
        "path" => sources(revision, &path),
        _ => Ok(()),
    }
}

/// The names of the chaincodes that may have their sources in a default folder.
fn chaincodes_without_path(network: &YamlNode) -> Vec<&str> {
    let Some(chaincodes) = network.get("chaincodes") else {
        return Vec::new();
    };
    let listed = chaincodes
        .items()
        .iter()
        .map(|item| (item.get("name"), item));
    let by_name = chaincodes
        .entries()
        .iter()
        .map(|(name, item)| (Some(name), item));
    listed
        .chain(by_name)
        .filter(|(_, item)| {
            // Even with an `image`, peers that use Docker build the sources.
            let path = item.get("path").filter(|path| !path.is_null());
            path.and_then(YamlNode::text).is_none_or(str::is_empty)
        })
        .filter_map(|(name, _)| name?.text())
        .collect()
}

/// Copies the folder of a chaincode. A package of Go gets the whole module that contains it.
fn sources(revision: &Revision, dir: &Path) -> Result {
    revision.copy(dir, Extent::Tree)?;
    let is_go_file = |name: &String| name.rsplit('.').next() == Some("go");
    if !revision.names_in(dir)?.iter().any(is_go_file) {
        return Ok(());
    }

    let real_dir = dir.canonicalize().unwrap_or_else(|_| PathBuf::from(dir));
    for module_dir in real_dir.ancestors() {
        if revision
            .names_in(module_dir)?
            .iter()
            .any(|name| name == "go.mod")
        {
            return revision.copy(module_dir, Extent::Tree);
        }
    }
    Ok(())
}
