//! Follows the links in a path. A pull request can add links to a repository, so these must stay
//! inside it. All other links are the user's own, and may lead anywhere.

use super::error::{RefusalReason, Result, dangling, failed};
use std::fs;
use std::path::{Component, Path, PathBuf};

/// The names of files and folders that mark their parent as a project, or a part of one.
const PROJECT_FILES: [&str; 5] = [
    "fabkube.lock",
    "crypto-config.yaml",
    "crypto-config",
    "configtx.yaml",
    "network.yaml",
];

/// The way to the project above the current folder, such as `../..`. There is none if a folder on
/// the way has settings or files of its own, which the user would expect to count. Like git, this
/// stays in the work tree, and skips what another user has planted in a folder such as `/tmp`.
pub fn project_above() -> Option<PathBuf> {
    let here = fs::canonicalize(".").ok()?;
    let mut ends = PROJECT_FILES.to_vec();
    ends.extend(["values.yaml", ".git"]);
    let project = here
        .ancestors()
        .find(|dir| ends.iter().any(|name| has(dir, name)))?;
    let mut markers = ["fabkube.lock", "crypto-config.yaml"].into_iter();
    let marker = markers.find_map(|name| project.join(name).symlink_metadata().ok())?;
    let levels = here.strip_prefix(project).ok()?.components();
    (project != here && has_same_owner(&marker, &here.metadata().ok()?))
        .then(|| levels.map(|_| "..").collect())
}

#[cfg(unix)]
fn has_same_owner(one: &fs::Metadata, other: &fs::Metadata) -> bool {
    use std::os::unix::fs::MetadataExt;
    one.uid() == other.uid()
}

#[cfg(not(unix))]
fn has_same_owner(_: &fs::Metadata, _: &fs::Metadata) -> bool {
    true
}

/// Where a path leads.
pub(super) struct Located {
    /// The absolute path, without links and `..`. It need not exist.
    pub real: PathBuf,
    /// The first link on the way that a repository or a project contains.
    pub link: Option<PathBuf>,
    /// Whether the path ends in a repository or a project.
    pub is_shared: bool,
}

/// How the links of repositories and projects are followed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Follow {
    /// Only to places in the same repository; without git, in the same project.
    Inside,
    /// To any place, because the caller checks the result.
    Anywhere,
}

/// Resolves a path, one component at a time. `project` is the real path of the selected project.
pub(super) fn locate(path: &Path, project: Option<&Path>, follow: Follow) -> Result<Located> {
    let mut real = if path.is_absolute() {
        PathBuf::new()
    } else {
        fs::canonicalize(".").map_err(failed("access", Path::new(".")))?
    };
    let mut shown = PathBuf::new();
    let mut link = None;
    for component in path.components() {
        shown.push(component);
        match component {
            Component::CurDir => {}
            Component::ParentDir => drop(real.pop()),
            Component::Prefix(_) | Component::RootDir => {
                real.push(component);
                // On Windows, real paths have a prefix of their own.
                if component == Component::RootDir {
                    real = fs::canonicalize(&real).map_err(failed("access", &shown))?;
                }
            }
            Component::Normal(name) if !real.join(name).is_symlink() => real.push(name),
            Component::Normal(name) => {
                let source = real.join(name);
                let tree = shared_tree(&real, project);
                let target = match (fs::canonicalize(&source), tree) {
                    (Ok(target), _) => target,
                    // A pipe, such as `/dev/stdin`.
                    (Err(_), None) if source.exists() => source.clone(),
                    (Err(error), _) => {
                        return Err(dangling(&shown).unwrap_or(failed("access", &shown)(error)));
                    }
                };
                if let Some(tree) = tree {
                    link.get_or_insert_with(|| shown.clone());
                    if follow == Follow::Inside {
                        check_link(tree, &source, &target).map_err(|reason| reason.at(&shown))?;
                    }
                }
                real = target;
            }
        }
    }
    let tree = real.parent().and_then(|dir| shared_tree(dir, project));
    Ok(Located {
        is_shared: tree.is_some(),
        real,
        link,
    })
}

fn check_link(tree: &Path, link: &Path, target: &Path) -> std::result::Result<(), RefusalReason> {
    check_inside(tree, link, target)?;
    check_type(link, target)
}

/// Checks that a link does not disguise a file. A `values.yaml` must not be a key or a file with
/// passwords, because messages quote it. It can be `values.yaml.dev` or `prod.yml`.
pub(super) fn check_type(link: &Path, target: &Path) -> std::result::Result<(), RefusalReason> {
    let name = |path: &Path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.to_ascii_lowercase().replace(".yml", ".yaml")
    };
    let own = name(link);
    let other = name(target);
    let is_alike = match own.rsplit_once('.') {
        Some((_, extension)) => other.split('.').skip(1).any(|part| part == extension),
        None => own == other,
    };
    if target.is_dir() || is_alike && is_hidden(link) == is_hidden(target) {
        Ok(())
    } else {
        Err(RefusalReason::OtherType)
    }
}

/// Checks that the way from `origin` to `target` stays in `tree`, and enters no hidden folder, such
/// as `.git` with the token of CI. All three are real paths.
pub(super) fn check_inside(
    tree: &Path,
    origin: &Path,
    target: &Path,
) -> std::result::Result<(), RefusalReason> {
    if !target.starts_with(tree) {
        return Err(RefusalReason::Leaves(tree.to_owned()));
    }
    let mut entered = target
        .ancestors()
        .take_while(|dir| !origin.starts_with(dir));
    match entered.find(|dir| is_hidden(dir) && dir.is_dir()) {
        Some(dir) => Err(RefusalReason::Hidden(dir.to_owned())),
        None => Ok(()),
    }
}

/// Whether a path's last name begins with a single dot. Names with two dots are not hidden:
/// Kubernetes mounts Secrets and ConfigMaps through `..data`.
pub(super) fn is_hidden(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    name.starts_with(b".") && !name.starts_with(b"..")
}

/// The root of the git work tree that contains a real path. git never checks out a `.git`, so a
/// pull request cannot move this root.
pub(super) fn work_tree(path: &Path) -> Option<&Path> {
    path.ancestors().find(|dir| has(dir, ".git"))
}

/// The work tree that contains a real path; without git, the project.
pub(super) fn shared_tree<'a>(path: &'a Path, project: Option<&Path>) -> Option<&'a Path> {
    work_tree(path).or_else(|| path.ancestors().find(|dir| is_project(dir, project)))
}

fn is_project(dir: &Path, selected: Option<&Path>) -> bool {
    selected == Some(dir) || PROJECT_FILES.iter().any(|name| has(dir, name))
}

fn has(dir: &Path, name: &str) -> bool {
    dir.join(name).symlink_metadata().is_ok()
}
