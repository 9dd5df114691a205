//! Follows the links in a path. A pull request can add links to a repository, so these must stay
//! inside it. All other links are the user's own, and may lead anywhere.

use crate::error::{Error, RefusalReason, Result, broken_link_error, io_context};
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
pub fn path_to_enclosing_project() -> Option<PathBuf> {
    let current_dir = fs::canonicalize(".").ok()?;
    let mut stop_markers = PROJECT_FILES.to_vec();
    stop_markers.extend(["values.yaml", ".git"]);
    let project_dir = current_dir
        .ancestors()
        .find(|dir| stop_markers.iter().any(|name| has_entry(dir, name)))?;
    if project_dir == current_dir {
        return None;
    }

    let project_file_metadata = ["fabkube.lock", "crypto-config.yaml"]
        .into_iter()
        .find_map(|name| project_dir.join(name).symlink_metadata().ok())?;
    let current_dir_metadata = current_dir.metadata().ok()?;
    if !has_same_owner(&project_file_metadata, &current_dir_metadata) {
        return None;
    }

    let path_in_project = current_dir.strip_prefix(project_dir).ok()?;
    let path_up_to_project = path_in_project.components().map(|_| "..").collect();
    Some(path_up_to_project)
}

#[cfg(unix)]
fn has_same_owner(left: &fs::Metadata, right: &fs::Metadata) -> bool {
    use std::os::unix::fs::MetadataExt;
    left.uid() == right.uid()
}

#[cfg(not(unix))]
fn has_same_owner(_: &fs::Metadata, _: &fs::Metadata) -> bool {
    true
}

/// Where a path leads.
pub(crate) struct ResolvedPath {
    /// The absolute path, without links and `..`. It need not exist.
    pub real_path: PathBuf,
    /// The first link on the way that a repository or a project contains.
    pub untrusted_link: Option<PathBuf>,
}

impl ResolvedPath {
    /// Whether the path ends in a repository or a project. `project` is the real path of the
    /// selected project.
    pub(crate) fn is_in_shared_tree(&self, project: Option<&Path>) -> bool {
        self.real_path
            .parent()
            .is_some_and(|dir| work_tree_or_project(dir, project).is_some())
    }
}

/// How the links of repositories and projects are followed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FollowLinks {
    /// Only to places in the same repository; without git, in the same project.
    WithinSharedTree,
    /// To any place, because the caller checks the result.
    Anywhere,
}

/// Resolves a path, one component at a time. `project` is the real path of the selected project.
pub(crate) fn resolve_path(
    path: &Path,
    project: Option<&Path>,
    follow: FollowLinks,
) -> Result<ResolvedPath> {
    let mut real_path = if path.is_absolute() {
        PathBuf::new()
    } else {
        fs::canonicalize(".").map_err(io_context("access", Path::new(".")))?
    };
    let mut display_path = PathBuf::new();
    let mut untrusted_link = None;

    for component in path.components() {
        display_path.push(component);
        match component {
            Component::CurDir => {}
            Component::ParentDir => {
                real_path.pop();
            }
            Component::Prefix(_) => real_path.push(component),
            Component::RootDir => {
                real_path.push(component);
                // On Windows, canonicalizing adds the `\\?\` prefix that all real paths have.
                real_path =
                    fs::canonicalize(&real_path).map_err(io_context("access", &display_path))?;
            }
            Component::Normal(name) if !real_path.join(name).is_symlink() => real_path.push(name),
            Component::Normal(name) => {
                let link_path = real_path.join(name);
                // A link in a work tree or project is untrusted: someone else may have added it.
                let shared_tree = work_tree_or_project(&real_path, project);
                let target = resolve_link(&link_path, &display_path, shared_tree)?;
                if let Some(shared_tree) = shared_tree {
                    untrusted_link.get_or_insert_with(|| display_path.clone());
                    if follow == FollowLinks::WithinSharedTree {
                        check_link(shared_tree, &link_path, &target)
                            .map_err(|reason| reason.into_error_at(&display_path))?;
                    }
                }
                real_path = target;
            }
        }
    }

    Ok(ResolvedPath {
        real_path,
        untrusted_link,
    })
}

/// The real path of a link's target. `shared_tree` is the work tree or project that has the link.
fn resolve_link(link: &Path, display_path: &Path, shared_tree: Option<&Path>) -> Result<PathBuf> {
    let is_trusted = shared_tree.is_none();
    match fs::canonicalize(link) {
        Ok(target) => Ok(target),
        // A pipe, such as `/dev/stdin`, exists but has no real path.
        Err(_) if is_trusted && link.exists() => Ok(link.to_owned()),
        Err(error) => Err(broken_link_error(display_path)
            .unwrap_or_else(|| Error::io("access", display_path, error))),
    }
}

fn check_link(tree: &Path, link: &Path, target: &Path) -> std::result::Result<(), RefusalReason> {
    check_inside(tree, link, target)?;
    check_not_disguised_by_link(link, target)
}

/// Checks that a link does not disguise a file. A `values.yaml` must not be a key or a file with
/// passwords, because messages quote it. It can be `values.yaml.dev` or `prod.yml`.
pub(crate) fn check_not_disguised_by_link(
    link: &Path,
    target: &Path,
) -> std::result::Result<(), RefusalReason> {
    let normalized_name = |path: &Path| {
        path.file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .to_ascii_lowercase()
            .replace(".yml", ".yaml")
    };
    let link_name = normalized_name(link);
    let target_name = normalized_name(target);
    let has_same_type = match link_name.rsplit_once('.') {
        Some((_, link_extension)) => {
            let mut target_extensions = target_name.split('.').skip(1);
            target_extensions.any(|extension| extension == link_extension)
        }
        None => link_name == target_name,
    };
    let has_same_visibility = is_hidden(link) == is_hidden(target);

    if target.is_dir() || (has_same_type && has_same_visibility) {
        Ok(())
    } else {
        Err(RefusalReason::LinkToOtherFileType)
    }
}

/// Checks that the way from `origin` to `target` stays in `tree`, and enters no hidden folder, such
/// as `.git` with the token of CI. All three are real paths.
pub(crate) fn check_inside(
    tree: &Path,
    origin: &Path,
    target: &Path,
) -> std::result::Result<(), RefusalReason> {
    if !target.starts_with(tree) {
        return Err(RefusalReason::LeadsOutside(tree.to_owned()));
    }

    let contains_origin = |dir: &Path| origin.starts_with(dir);
    let entered_hidden_dir = target
        .ancestors()
        .take_while(|dir| !contains_origin(dir))
        .find(|dir| is_hidden(dir) && dir.is_dir());
    match entered_hidden_dir {
        Some(dir) => Err(RefusalReason::EntersHiddenDir(dir.to_owned())),
        None => Ok(()),
    }
}

/// Whether a path's last name begins with a single dot. Names with two dots are not hidden:
/// Kubernetes mounts Secrets and ConfigMaps through `..data`.
pub(crate) fn is_hidden(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    name.starts_with(b".") && !name.starts_with(b"..")
}

/// The root of the git work tree that contains a real path. git never checks out a `.git`, so a
/// pull request cannot move this root.
pub(crate) fn work_tree(path: &Path) -> Option<&Path> {
    path.ancestors().find(|dir| has_entry(dir, ".git"))
}

/// The work tree that contains a real path; without git, the project.
pub(crate) fn work_tree_or_project<'a>(path: &'a Path, project: Option<&Path>) -> Option<&'a Path> {
    work_tree(path).or_else(|| path.ancestors().find(|dir| is_project(dir, project)))
}

fn is_project(dir: &Path, selected_project: Option<&Path>) -> bool {
    selected_project == Some(dir) || PROJECT_FILES.iter().any(|name| has_entry(dir, name))
}

fn has_entry(dir: &Path, name: &str) -> bool {
    dir.join(name).symlink_metadata().is_ok()
}
