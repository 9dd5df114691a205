//! Finds the project from its subfolders, and Fabric's files in subfolders of the project, as in
//! Fabric's test-network.

use crate::{ENVIRONMENTS, Project};
use fabkube_diagnostics::command::shell_quoted_path;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_fs::{Dir, UserPath};
use fabkube_yaml::YamlNode;
use fabric_proto::common::Block;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

/// The maximum depth of subfolders to search.
pub const MAX_SEARCH_DEPTH: usize = 3;
/// The folders with generated files, which are not searched.
const GENERATED_FOLDERS: &[&str] = &[
    "channel-artifacts",
    "crypto-config",
    "node_modules",
    "vendor",
];

/// The relative path to the project that contains the current folder, such as `../..`. `None` if
/// there is none, or if the current folder or its subfolders have their own crypto-config files.
pub fn enclosing_project() -> Option<PathBuf> {
    let current_project = Project::in_dir(Path::new("."));
    let enclosing_dir = fabkube_fs::path_to_enclosing_project()?;
    search_crypto_config_files(&current_project)
        .is_empty()
        .then_some(enclosing_dir)
}

/// Searches the project's subfolders for configtx.yaml, and reports which file is used. `None` if
/// there is none, or more than one (which is also reported).
pub fn configtx_in_subfolders(project: &Project, problems: &mut Problems) -> Option<PathBuf> {
    let candidates = search_configtx_files(project);
    let file_list = format_file_list(project, &candidates);
    match candidates.as_slice() {
        [] => None,
        [file] => {
            let message = format!("no configtx.yaml in the project folder: using {file_list}");
            let help = "to use another file, add `--configtx FILE`";
            problems.push(Problem::new(Code::FilesInSubfolder, message).help(help));
            Some(file.clone())
        }
        [first_file, ..] => {
            let message = format!(
                "found several configtx.yaml files ({file_list}), so none is used and the network has \
                 no channels"
            );
            let help = format!(
                "choose one, for example `--configtx {}`",
                shell_quoted_path(first_file.display())
            );
            problems.push(Problem::new(Code::UnreadFile, message).help(help));
            None
        }
    }
}

fn search_configtx_files(project: &Project) -> Vec<PathBuf> {
    let candidates = shallowest_matching_files(project, |name| name == "configtx.yaml");
    // Fabric's test-network has it in `configtx`, and variants in other folders.
    let preferred_file = candidates
        .iter()
        .find(|file| fabkube_fs::parent(file).ends_with("configtx"));
    match preferred_file {
        Some(preferred_file) => vec![preferred_file.clone()],
        None => candidates,
    }
}

/// Guesses the folder of keys for a project without a `crypto-config` folder, from an `MSPDir` in
/// configtx.yaml: `organizations` in Fabric's test-network. `None` unless that folder is inside the
/// project, and contains keys or (before the first run) the crypto-config files.
pub fn guess_crypto_dir(project: &Project) -> Option<PathBuf> {
    crypto_dir_from_msp_dirs(project).filter(|key_dir| is_inside_project(project, key_dir))
}

/// Tells the user if the folder of keys was guessed by [`guess_crypto_dir`]. Reports a problem if
/// `MSPDir` names a folder outside the project, because only the command line can choose one there.
pub fn check_crypto_dir(project: &Project, problems: &mut Problems) {
    if project.is_crypto_dir_guessed {
        let message = format!(
            "using the keys in `{}`, because `MSPDir` in configtx.yaml names this folder",
            project.crypto_dir().display()
        );
        let help = "to use another folder, add `--crypto-dir DIR`";
        problems.push(Problem::new(Code::FilesInSubfolder, message).help(help));
    }

    if let Some(crypto_dir) = crypto_dir_from_msp_dirs(project)
        && !is_inside_project(project, &crypto_dir)
    {
        let message = format!(
            "`MSPDir` in configtx.yaml names keys in `{}`, outside of the project",
            crypto_dir.display()
        );
        let help = format!(
            "to use them, add `--crypto-dir {}`; to generate new keys, create the folder `{}`",
            shell_quoted_path(crypto_dir.display()),
            project.crypto_dir().display()
        );
        problems.report_at(Code::UnsafePath, &Place::file(&crypto_dir), message, help);
    }
}

fn is_inside_project(project: &Project, key_dir: &Path) -> bool {
    let absolute = |path: &Path| {
        normalize_path(&std::path::absolute(Path::new(".").join(path)).unwrap_or_default())
    };
    absolute(key_dir).starts_with(absolute(&project.dir))
}

fn crypto_dir_from_msp_dirs(project: &Project) -> Option<PathBuf> {
    let is_crypto_dir_settled = project.environment.is_some()
        || project.crypto_dir_override.is_some()
        || project.crypto_dir().exists();
    if is_crypto_dir_settled {
        return None;
    }

    let mut configtx_files = project.configtx_candidates();
    configtx_files.retain(|file| file.exists());
    if configtx_files.is_empty() {
        configtx_files = search_configtx_files(project);
    }
    let configtx_file = &project.user_path(configtx_files.first()?);
    let own_domains = crypto_config_domains(project);

    for msp_dir in scan_yaml_for_key(configtx_file, "MSPDir") {
        let Some(msp_path) = CryptogenPath::parse(&msp_dir) else {
            continue;
        };
        let is_own_org = own_domains.iter().any(|domain| domain == msp_path.domain);
        if !is_own_org {
            continue;
        }

        let crypto_dir = normalize_path(&configtx_file.parent()?.join(msp_path.crypto_dir));
        let org_dir = crypto_dir.join(msp_path.orgs_folder).join(msp_path.domain);
        // Before any keys exist, only its crypto-config files can identify the folder.
        if is_subfolder_with_crypto_config(project, &crypto_dir) || org_dir.is_dir() {
            return Some(crypto_dir);
        }
    }
    None
}

/// A path in cryptogen's layout: `CRYPTO_DIR/ORGS_FOLDER/DOMAIN/...`.
struct CryptogenPath<'a> {
    crypto_dir: &'a str,
    orgs_folder: &'static str,
    domain: &'a str,
}

impl<'a> CryptogenPath<'a> {
    fn parse(path: &'a str) -> Option<Self> {
        ["ordererOrganizations", "peerOrganizations"]
            .into_iter()
            .find_map(|orgs_folder| {
                let (crypto_dir, org_path) = path.split_once(&format!("/{orgs_folder}/"))?;
                let domain = org_path.split('/').next()?;
                Some(Self {
                    crypto_dir,
                    orgs_folder,
                    domain,
                })
            })
    }
}

/// Whether `dir` is a subfolder of the project that holds all of its crypto-config files.
fn is_subfolder_with_crypto_config(project: &Project, dir: &Path) -> bool {
    let is_subfolder = is_inside_project(project, dir) && dir != normalize_path(&project.dir);
    is_subfolder
        && crypto_config_files_in_use(project)
            .iter()
            .all(|file| normalize_path(file).starts_with(dir))
}

/// The Domains in the project's crypto-config files.
fn crypto_config_domains(project: &Project) -> Vec<String> {
    crypto_config_files_in_use(project)
        .iter()
        .flat_map(|file| scan_yaml_for_key(&project.user_path(file), "Domain"))
        .collect()
}

fn crypto_config_files_in_use(project: &Project) -> Vec<PathBuf> {
    let files = project.crypto_config_files();
    if files.iter().any(|file| file.exists()) {
        files
    } else {
        search_crypto_config_files(project)
    }
}

fn is_crypto_config(name: &str, ending: &str) -> bool {
    name.starts_with("crypto-config") && name.ends_with(ending)
}

fn search_crypto_config_files(project: &Project) -> Vec<PathBuf> {
    let yaml_files = shallowest_matching_files(project, |name| is_crypto_config(name, ".yaml"));
    if !yaml_files.is_empty() {
        return yaml_files;
    }
    shallowest_matching_files(project, |name| {
        is_crypto_config(name, ".yml") || name == "cryptogen.yaml"
    })
}

/// The values of `key` in a file, at any level. Problems with the file are reported when it is
/// loaded.
fn scan_yaml_for_key(file: &UserPath, key: &str) -> Vec<String> {
    let bytes = fabkube_fs::named::read(file).unwrap_or_default();
    let text = fabkube_fs::text::decode(file, &bytes.unwrap_or_default());
    values_in_text(&text.unwrap_or_default(), key)
}

fn values_in_text(text: &str, key: &str) -> Vec<String> {
    let parse =
        |text: &str| fabkube_yaml::parse_fabric_file(Path::new(""), text, &mut Problems::new());
    match parse(text) {
        Some(root) => find_values_of_key(&root, key),
        // A mistake elsewhere in the file must not hide the keys, or new ones would be generated.
        None => text
            .lines()
            .filter_map(parse)
            .flat_map(|line| find_values_of_key(&line, key))
            .collect(),
    }
}

fn find_values_of_key(node: &YamlNode, wanted_key: &str) -> Vec<String> {
    let mut values = Vec::new();
    for (key, value) in node.entries() {
        // configtxgen ignores the case of keys.
        let is_wanted = key
            .text()
            .is_some_and(|key| key.eq_ignore_ascii_case(wanted_key));
        if is_wanted && let Some(text) = value.text() {
            values.push(text.to_owned());
        }
        values.extend(find_values_of_key(value, wanted_key));
    }
    for item in node.items() {
        values.extend(find_values_of_key(item, wanted_key));
    }
    values
}

/// The path with `.` and `..` resolved as text, without following links. A leading `..` stays.
pub fn normalize_path(path: &Path) -> PathBuf {
    let mut normalized_path = PathBuf::new();
    for component in path.components() {
        let cancels_last_component = component == Component::ParentDir
            && matches!(
                normalized_path.components().next_back(),
                Some(Component::Normal(_))
            );
        if cancels_last_component {
            normalized_path.pop();
        } else if component != Component::CurDir {
            normalized_path.push(component);
        }
    }
    normalized_path
}

/// The paths of the project's crypto-config files. If the project folder has none, uses the files
/// in one subfolder (often one for each org), and reports that. Fails if several subfolders have
/// such files, or if the subfolder is a project of its own.
pub fn crypto_config_files(
    project: &Project,
    problems: &mut Problems,
) -> Result<Vec<PathBuf>, Stop> {
    let configured_files = project.crypto_config_files();
    let are_files_explicit = !project.explicit_crypto_config_files.is_empty();
    if are_files_explicit || configured_files.iter().any(|file| file.exists()) {
        return Ok(configured_files);
    }

    let candidates = search_crypto_config_files(project);
    let Some(first_candidate) = candidates.first() else {
        return Ok(configured_files);
    };

    // Stop if the candidates belong to a project in a subfolder: without the rest of its files,
    // commands would act on a different network.
    let candidate_dir = fabkube_fs::parent(first_candidate);
    let has_network_files =
        |project: &Project| project.network_file().exists() || project.lock_file().exists();
    let belongs_to_other_project =
        !has_network_files(project) && has_network_files(&Project::in_dir(candidate_dir));
    if belongs_to_other_project {
        problems.push(project_in_subfolder_problem(&candidates, candidate_dir));
        return Err(Stop::Reported);
    }

    let file_list = format_file_list(project, &candidates);
    let are_in_several_folders = candidates
        .iter()
        .any(|file| file.parent() != first_candidate.parent());
    if are_in_several_folders {
        let options: Vec<String> = candidates
            .iter()
            .map(|file| format!("--crypto-config {}", shell_quoted_path(file.display())))
            .collect();
        let message = format!("no crypto-config.yaml in the project folder, but found {file_list}");
        problems.push(
            Problem::new(Code::FileNotFound, message)
                .help(format!("choose the files to use: `{}`", options.join(" "))),
        );
        return Err(Stop::Reported);
    }

    let message = format!("no crypto-config.yaml in the project folder: using {file_list}");
    problems.push(
        Problem::new(Code::FilesInSubfolder, message)
            .help("to use other files, add `--crypto-config FILE` for each of them"),
    );
    Ok(candidates)
}

fn project_in_subfolder_problem(crypto_config_files: &[PathBuf], suggested_dir: &Path) -> Problem {
    let mut folders: Vec<String> = crypto_config_files
        .iter()
        .map(|file| format!("`{}`", fabkube_fs::parent(file).display()))
        .collect();
    folders.dedup();

    let message = format!("the project is in the folder {}", folders.join(" or "));
    let help = format!(
        "run the command there, or use `-C {}`",
        shell_quoted_path(suggested_dir.display())
    );
    Problem::new(Code::FileNotFound, message).help(help)
}

fn format_file_list(project: &Project, files: &[PathBuf]) -> String {
    let names: Vec<String> = files
        .iter()
        .map(|file| file.strip_prefix(&project.dir).unwrap_or(file))
        .map(|file| format!("`{}`", file.display()))
        .collect();
    names.join(", ")
}

/// The matching files at the lowest depth below the project folder. Skips folders that cannot be
/// read.
fn shallowest_matching_files(project: &Project, name_matches: fn(&str) -> bool) -> Vec<PathBuf> {
    // An empty root keeps `./` out of the paths in messages.
    let root = if project.dir == Path::new(".") {
        PathBuf::new()
    } else {
        project.dir.clone()
    };

    let mut current_level = vec![root];
    for _ in 0..=MAX_SEARCH_DEPTH {
        let mut matching_files = Vec::new();
        let mut next_level = Vec::new();
        for dir_path in &current_level {
            let Ok(dir) = Dir::from_user_path(&project.user_path(dir_path)) else {
                continue;
            };
            for name in dir.list(Dir::itself()).unwrap_or_default() {
                let path = dir_path.join(&name);
                if dir.is_dir(name.as_ref()).unwrap_or(false) {
                    if is_searchable_folder(project, &name) {
                        next_level.push(path);
                    }
                } else if name_matches(&name) {
                    matching_files.push(path);
                }
            }
        }

        if !matching_files.is_empty() {
            return matching_files;
        }
        current_level = next_level;
    }
    Vec::new()
}

fn is_searchable_folder(project: &Project, name: &str) -> bool {
    let holds_other_environments = project.environment.is_some() && name == ENVIRONMENTS;
    let is_hidden = name.starts_with('.');
    !holds_other_environments && !is_hidden && !GENERATED_FOLDERS.contains(&name)
}

/// The name of the application channel of each genesis block in the project, by the block's file
/// name. Unreadable files are skipped: a later stage reports those that it needs.
pub(crate) fn stored_channels(project: &Project) -> BTreeMap<String, String> {
    let Ok(dir) = Dir::from_user_path(&project.blocks_dir()) else {
        return BTreeMap::new();
    };
    let channel_in = |file: &String| {
        file.strip_suffix(".block")?;
        let block = Block::from_bytes(&dir.read(Path::new(file)).ok()??).ok()?;
        let sections = block.config().ok()?.channel_group?.groups;
        let name = block.channel_id().ok()?;
        (block.number() == 0 && !sections.contains_key("Consortiums")).then(|| (file.clone(), name))
    };
    dir.list(Dir::itself())
        .unwrap_or_default()
        .iter()
        .filter_map(channel_in)
        .collect()
}

/// The folders of the nodes under `peerOrganizations`, relative to `crypto-config`. Unreadable
/// folders are skipped: a later stage reports those that it needs.
pub(crate) fn stored_node_dirs(project: &Project) -> BTreeSet<PathBuf> {
    let Ok(dir) = Dir::from_user_path(&project.crypto_dir()) else {
        return BTreeSet::new();
    };
    let children = |parent: PathBuf| {
        let names = dir.list(&parent).unwrap_or_default();
        names.into_iter().map(move |name| parent.join(name))
    };
    children("peerOrganizations".into())
        .flat_map(|org_dir| [org_dir.join("orderers"), org_dir.join("peers")])
        .flat_map(children)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::values_in_text;

    #[test]
    fn a_key_is_found_in_each_style_of_yaml() {
        for text in [
            "Orgs: [{Name: A, Domain: a.com, Users: {Count: 1}}]",
            r#"{"Orgs": [{"Domain": "a.com"}]}"#,
            "Name: &name a.com\nDomain:\n  *name",
            "Orgs:\n  - Domain: a.com # Domain: b.com\nInvalid: [",
        ] {
            assert_eq!(values_in_text(text, "Domain"), ["a.com"], "{text}");
        }
    }
}
