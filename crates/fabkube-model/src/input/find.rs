//! Finds the project from its subfolders, and Fabric's files in subfolders of the project, as in
//! Fabric's test-network.

use crate::command::quoted_path;
use crate::diag::{Code, Place, Problem, Problems, Stop};
use crate::fs::{self, Dir, NamedPath};
use crate::project::{ENVIRONMENTS, Project};
use std::path::{Component, Path, PathBuf};

/// The maximum depth of subfolders to search.
const MOST_LEVELS: usize = 3;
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
    let here = Project::in_dir(Path::new("."));
    let above = fs::project_above()?;
    crypto_config_files(&here).is_empty().then_some(above)
}

/// Searches the project's subfolders for configtx.yaml, and reports which file is used. `None` if
/// there is none, or more than one (which is also reported).
pub fn configtx(project: &Project, problems: &mut Problems) -> Option<PathBuf> {
    let found = configtx_files(project);
    let names = listed(project, &found);
    match found.as_slice() {
        [] => None,
        [only] => {
            let message = format!("no configtx.yaml in the project folder: using {names}");
            let help = "to use another file, add `--configtx FILE`";
            problems.push(Problem::new(Code::FilesInSubfolder, message).help(help));
            Some(only.clone())
        }
        [first, ..] => {
            let message = format!(
                "found several configtx.yaml files ({names}), so none is used and the network has \
                 no channels"
            );
            let help = format!(
                "choose one, for example `--configtx {}`",
                quoted_path(first.display())
            );
            problems.push(Problem::new(Code::UnreadFile, message).help(help));
            None
        }
    }
}

fn configtx_files(project: &Project) -> Vec<PathBuf> {
    let found = nearest(project, |name| name == "configtx.yaml");
    // Fabric's test-network has it in `configtx`, and variants in other folders.
    let usual = found
        .iter()
        .find(|file| fs::parent(file).ends_with("configtx"));
    match usual {
        Some(usual) => vec![usual.clone()],
        None => found,
    }
}

/// Guesses the folder of keys for a project without a `crypto-config` folder, from an `MSPDir` in
/// configtx.yaml: `organizations` in Fabric's test-network. `None` unless that folder is inside the
/// project, and contains keys or (before the first run) the crypto-config files.
pub fn crypto_dir(project: &Project) -> Option<PathBuf> {
    named_crypto_dir(project).filter(|tree| is_below(project, tree))
}

/// Tells the user if the folder of keys was guessed by [`crypto_dir`]. Reports a problem if
/// `MSPDir` names a folder outside the project, because only the command line can choose one there.
pub fn check_crypto_dir(project: &Project, problems: &mut Problems) {
    if project.is_crypto_dir_guessed {
        let message = format!(
            "using the keys in `{}`, because `MSPDir` in configtx.yaml names this folder",
            project.crypto_store().display()
        );
        let help = "to use another folder, add `--crypto-dir DIR`";
        problems.push(Problem::new(Code::FilesInSubfolder, message).help(help));
    }
    if let Some(tree) = named_crypto_dir(project).filter(|tree| !is_below(project, tree)) {
        let message = format!(
            "`MSPDir` in configtx.yaml names keys in `{}`, outside of the project",
            tree.display()
        );
        let help = format!(
            "to use them, add `--crypto-dir {}`; to generate new keys, create the folder `{}`",
            quoted_path(tree.display()),
            project.crypto_store().display()
        );
        problems.report_at(Code::UnsafePath, &Place::file(&tree), message, help);
    }
}

fn is_below(project: &Project, tree: &Path) -> bool {
    let absolute =
        |path: &Path| plain(&std::path::absolute(Path::new(".").join(path)).unwrap_or_default());
    absolute(tree).starts_with(absolute(&project.dir))
}

fn named_crypto_dir(project: &Project) -> Option<PathBuf> {
    if project.environment.is_some()
        || project.crypto_dir.is_some()
        || project.crypto_store().exists()
    {
        return None;
    }
    let mut files = project.configtx_files();
    files.retain(|file| file.exists());
    if files.is_empty() {
        files = configtx_files(project);
    }
    let configtx = &project.named(files.first()?);
    let own = domains(project);
    values(configtx, "MSPDir").into_iter().find_map(|dir| {
        let kinds = ["ordererOrganizations", "peerOrganizations"];
        let (kind, (tree, rest)) = kinds
            .iter()
            .find_map(|kind| Some((kind, dir.split_once(&format!("/{kind}/"))?)))?;
        let domain = rest.split('/').next()?;
        let tree = plain(&configtx.parent()?.join(tree));
        // Skip the folders of external orgs.
        let is_own = own.iter().any(|known| known == domain);
        let awaits_keys = is_below(project, &tree)
            && tree != plain(&project.dir)
            && own_files(project)
                .iter()
                .all(|file| plain(file).starts_with(&tree));
        (is_own && (awaits_keys || tree.join(kind).join(domain).is_dir())).then_some(tree)
    })
}

/// The Domains in the project's crypto-config files.
fn domains(project: &Project) -> Vec<String> {
    let files = own_files(project);
    files
        .iter()
        .flat_map(|file| values(&project.named(file), "Domain"))
        .collect()
}

fn own_files(project: &Project) -> Vec<PathBuf> {
    let files = project.crypto_config_files();
    if files.iter().any(|file| file.exists()) {
        files
    } else {
        crypto_config_files(project)
    }
}

fn is_crypto_config(name: &str, ending: &str) -> bool {
    name.starts_with("crypto-config") && name.ends_with(ending)
}

fn crypto_config_files(project: &Project) -> Vec<PathBuf> {
    let usual = nearest(project, |name| is_crypto_config(name, ".yaml"));
    if !usual.is_empty() {
        return usual;
    }
    nearest(project, |name| {
        is_crypto_config(name, ".yml") || name == "cryptogen.yaml"
    })
}

/// The values of all lines with `key:` in a file, at any level, found without parsing YAML.
/// Problems with the file are reported when it is loaded.
fn values(file: &NamedPath, key: &str) -> Vec<String> {
    let bytes = fs::named::read(file).ok().flatten().unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let values = text.lines().filter_map(|line| {
        let (before, value) = line.split_once(&format!("{key}:"))?;
        let value = value.split(" #").next()?.trim().trim_matches(['"', '\'']);
        (!before.contains('#')).then(|| value.to_owned())
    });
    values.collect()
}

/// The path with `.` and `..` resolved as text, without following links. A leading `..` stays.
pub fn plain(path: &Path) -> PathBuf {
    let mut out = PathBuf::new();
    for part in path.components() {
        let leads_back = part == Component::ParentDir
            && matches!(out.components().next_back(), Some(Component::Normal(_)));
        if leads_back {
            out.pop();
        } else if part != Component::CurDir {
            out.push(part);
        }
    }
    out
}

/// The paths of the project's crypto-config files. If the project folder has none, uses the files
/// in one subfolder (often one for each org), and reports that. Fails if several subfolders have
/// such files, or if the subfolder is a project of its own.
pub fn crypto_config(project: &Project, problems: &mut Problems) -> Result<Vec<PathBuf>, Stop> {
    let files = project.crypto_config_files();
    if !project.crypto_config.is_empty() || files.iter().any(|file| file.exists()) {
        return Ok(files);
    }
    let found = crypto_config_files(project);
    let Some(first) = found.first() else {
        return Ok(files);
    };
    // With only some of another project's files, commands would act on another network.
    let dir = fs::parent(first);
    let has_own = project.network_file().exists() || project.lock_file().exists();
    let other = Project::in_dir(dir);
    if !has_own && (other.lock_file().exists() || other.network_file().exists()) {
        let mut folders: Vec<String> = found
            .iter()
            .map(|file| format!("`{}`", fs::parent(file).display()))
            .collect();
        folders.dedup();
        let message = format!("the project is in the folder {}", folders.join(" or "));
        let help = format!(
            "run the command there, or use `-C {}`",
            quoted_path(dir.display())
        );
        problems.push(Problem::new(Code::FileNotFound, message).help(help));
        return Err(Stop::Reported);
    }
    let names = listed(project, &found);
    if found.iter().any(|file| file.parent() != first.parent()) {
        let options: Vec<String> = found
            .iter()
            .map(|file| format!("--crypto-config {}", quoted_path(file.display())))
            .collect();
        let message = format!("no crypto-config.yaml in the project folder, but found {names}");
        problems.push(
            Problem::new(Code::FileNotFound, message)
                .help(format!("choose the files to use: `{}`", options.join(" "))),
        );
        return Err(Stop::Reported);
    }
    let message = format!("no crypto-config.yaml in the project folder: using {names}");
    problems.push(
        Problem::new(Code::FilesInSubfolder, message)
            .help("to use other files, add `--crypto-config FILE` for each of them"),
    );
    Ok(found)
}

fn listed(project: &Project, files: &[PathBuf]) -> String {
    let names: Vec<String> = files
        .iter()
        .map(|file| file.strip_prefix(&project.dir).unwrap_or(file))
        .map(|file| format!("`{}`", file.display()))
        .collect();
    names.join(", ")
}

/// The matching files at the lowest depth below the project folder. Skips folders that cannot be
/// read.
fn nearest(project: &Project, is_wanted: fn(&str) -> bool) -> Vec<PathBuf> {
    let is_here = project.dir == Path::new(".");
    let mut folders = vec![if is_here {
        PathBuf::new()
    } else {
        project.dir.clone()
    }];
    for _ in 0..=MOST_LEVELS {
        let mut found = Vec::new();
        let mut below = Vec::new();
        for folder in &folders {
            let Ok(dir) = Dir::named(&project.named(folder)) else {
                continue;
            };
            for name in dir.list(Path::new("")).unwrap_or_default() {
                let path = folder.join(&name);
                if dir.is_dir(name.as_ref()).unwrap_or_default() {
                    let is_of_others = project.environment.is_some() && name == ENVIRONMENTS;
                    if !is_of_others
                        && !name.starts_with('.')
                        && !GENERATED_FOLDERS.contains(&name.as_str())
                    {
                        below.push(path);
                    }
                } else if is_wanted(&name) {
                    found.push(path);
                }
            }
        }
        if !found.is_empty() {
            return found;
        }
        folders = below;
    }
    Vec::new()
}
