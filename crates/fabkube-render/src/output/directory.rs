//! A folder with a file for each object, `<namespace>/<name>.<kind>.yaml`, and a kustomization that
//! lists them. Other files do not change.

use super::stream::yaml_document;
use crate::{Manifest, SOURCE_HEADER, SecretsMode};
use fabkube_diagnostics::{Code, Problem, Stop};
use fabkube_fs::conflict::MergeConflict;
use fabkube_fs::{Dir, FileMode, UserPath};
use fabkube_network::names;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The file that makes a folder a base for Kustomize.
pub(super) const KUSTOMIZATION: &str = "kustomization.yaml";

/// The first line of fabkube's own kustomization. One without it belongs to the user.
const KUSTOMIZATION_HEADER: &str =
    "# Written by fabkube. To change the manifests, use this folder in an overlay.\n";

/// A summary of the manifests that [`write()`] has written to a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenManifests {
    /// The number of manifests, including unchanged ones, without the kustomization.
    pub file_count: usize,
    /// Whether any manifest file is new or has new content. Deleted files do not count.
    pub has_changed: bool,
}

/// Opens a folder of manifests. Fails if it contains a link: that could lead to any file.
pub fn open(path: &UserPath) -> Result<Dir, fabkube_fs::Error> {
    let dir = Dir::from_user_path(path)?;
    dir.check_no_links()?;
    Ok(dir)
}

/// Assigns each object its file in the output folder, and returns the objects by relative path. If
/// a path is taken, even in another letter case, the file name gets a number.
pub fn manifests_by_path(objects: &[Manifest]) -> BTreeMap<PathBuf, &Manifest> {
    let mut files = BTreeMap::new();
    let mut taken = BTreeSet::new();
    for object in objects {
        let mut number = 1;
        while !taken
            .insert(fabkube_fs::to_slash_path(&manifest_path(object, number)).to_lowercase())
        {
            number += 1;
        }
        files.insert(manifest_path(object, number), object);
    }
    files
}

/// The path of an object's file in the output folder. A `occurrence` above 1 becomes part of the
/// name. The prefix `00-` makes `kubectl` apply cluster-wide objects first, because namespaces are
/// among them.
fn manifest_path(object: &Manifest, occurrence: usize) -> PathBuf {
    let kind = object.kind.to_lowercase();
    // Drop the digest from a Job's name, so that each new Job overwrites the previous one's file.
    let is_fabkube_job = object.template == "job/job.yaml.j2";
    let name = match object.name.rsplit_once('-') {
        Some((stem, _digest)) if is_fabkube_job => stem,
        _ => &object.name,
    };
    let file_name = match occurrence {
        1 => format!("{name}.{kind}.yaml"),
        _ => format!("{name}.{occurrence}.{kind}.yaml"),
    };
    match &object.namespace {
        Some(namespace) => Path::new(namespace).join(file_name),
        // The prefix sorts Namespaces before the objects that need them.
        None => PathBuf::from(format!("00-{file_name}")),
    }
}

/// Fails if the folder has manifests for another network or purpose, which writing would delete or
/// deploy with these objects.
pub fn check_no_unrelated_manifests(
    objects: &[Manifest],
    dir: &Dir,
    secrets_mode: SecretsMode,
) -> Result<(), Stop> {
    let rendered_files = manifests_by_path(objects);
    let stale_files = stale_manifests(dir, &rendered_files, secrets_mode)?;
    let top_level_names = dir.list(Dir::itself())?;
    let manifest_depth = 2; // <namespace>/<file>
    let has_nested_folders = stale_files
        .keys()
        .any(|path| path.iter().count() > manifest_depth);
    let has_own_namespace_folder = objects
        .iter()
        .filter_map(|object| object.namespace.as_ref())
        .any(|namespace| top_level_names.contains(namespace));

    let unrelated_content = if has_nested_folders {
        "other folders of manifests"
    } else if !stale_files.is_empty() && !has_own_namespace_folder {
        "the manifests of another namespace"
    } else if secrets_mode == SecretsMode::Redact && has_deployable_manifests(dir)? {
        "manifests to deploy, which redacted ones cannot replace"
    } else {
        return Ok(());
    };

    let message = format!("`{}` contains {unrelated_content}", dir.display());
    let help = "choose another `--output-dir`, or delete this folder if you no longer need it";
    Err(Problem::new(Code::OtherManifests, message)
        .help(help)
        .into())
}

fn has_deployable_manifests(dir: &Dir) -> Result<bool, fabkube_fs::Error> {
    // fabkube generates no kustomization for redacted manifests.
    let kustomization = read_text(dir, KUSTOMIZATION.as_ref())?;
    Ok(is_generated_kustomization(&kustomization))
}

/// Writes the files of these objects, and leaves the rest of the folder as it is. Returns whether
/// a file has changed.
pub fn write_manifests(objects: &[Manifest], dir: &Dir) -> Result<bool, fabkube_fs::Error> {
    let mut has_changed = false;
    for (path, object) in &manifests_by_path(objects) {
        let mode = if object.is_secret() {
            FileMode::Secret
        } else {
            FileMode::Public
        };
        let text = yaml_document(object);
        if !has_changed {
            has_changed = !read_text(dir, path).is_ok_and(|old_text| old_text == text);
        }
        dir.write(path, text.as_bytes(), mode)?;
    }
    Ok(has_changed)
}

/// Updates a folder of manifests: writes the files that differ, deletes fabkube's obsolete files,
/// and writes the kustomization if the folder gets one.
pub fn write(
    objects: &[Manifest],
    dir: &Dir,
    secrets_mode: SecretsMode,
) -> Result<WrittenManifests, fabkube_fs::Error> {
    let rendered_files = manifests_by_path(objects);
    let has_changed = write_manifests(objects, dir)?;
    for path in removable_manifests(dir, &rendered_files, secrets_mode)?.keys() {
        dir.remove(path)?;
    }
    if let Some(text) = render_kustomization(objects, dir, secrets_mode)? {
        dir.write(KUSTOMIZATION.as_ref(), text.as_bytes(), FileMode::Public)?;
    }
    Ok(WrittenManifests {
        file_count: rendered_files.len(),
        has_changed,
    })
}

/// The manifests to delete because they are no longer rendered, with their text by path. If they
/// stayed, a GitOps controller would restore their objects after `apply` has deleted them. Until
/// `apply` does so, annotations keep the objects.
pub(super) fn removable_manifests(
    dir: &Dir,
    rendered_files: &BTreeMap<PathBuf, &Manifest>,
    secrets: SecretsMode,
) -> Result<BTreeMap<PathBuf, String>, fabkube_fs::Error> {
    let mut files = stale_manifests(dir, rendered_files, secrets)?;
    // One folder can have the Secrets from one run, and the other objects from another.
    files.retain(|path, text| match secrets {
        SecretsMode::Only => path.to_string_lossy().ends_with(".secret.yaml"),
        _ => text != SECRET_PLACEHOLDER,
    });
    Ok(files)
}

/// The text of [`KUSTOMIZATION`] for these objects. `None` if the output is redacted or has only
/// Secrets, or if the folder has the user's own kustomization.
pub(super) fn render_kustomization(
    objects: &[Manifest],
    dir: &Dir,
    secrets_mode: SecretsMode,
) -> Result<Option<String>, fabkube_fs::Error> {
    if matches!(secrets_mode, SecretsMode::Redact | SecretsMode::Only) {
        return Ok(None);
    }
    let is_written_by_user = dir
        .read(KUSTOMIZATION.as_ref())?
        .is_some_and(|bytes| !is_generated_kustomization(&String::from_utf8_lossy(&bytes)));
    if is_written_by_user {
        return Ok(None);
    }

    let paths: BTreeSet<_> = manifests_by_path(objects)
        .keys()
        .map(|path| fabkube_fs::to_slash_path(path))
        .collect();
    let mut resources = String::new();
    for path in paths {
        let quoted_path = json!(path);
        resources.push_str(&format!("- {quoted_path}\n"));
    }

    Ok(Some(format!(
        "{KUSTOMIZATION_HEADER}\
# An overlay must not change namespaces or names, because certificates and channels contain them.
# Set `namespaces` and `orgs.*.name` in values.yaml instead.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# This label tells `fabkube plan` to accept what overlays add to these manifests.
labels:
- pairs: {{{}: kustomize}}
resources:
{resources}",
        names::RENDERED_LABEL
    )))
}

fn is_generated_kustomization(text: &str) -> bool {
    strip_conflicts_and_crlf(text).starts_with(KUSTOMIZATION_HEADER)
}

/// The manifests in a folder that are no longer rendered, with their text. Files without our mark
/// belong to the user.
fn stale_manifests(
    dir: &Dir,
    rendered_files: &BTreeMap<PathBuf, &Manifest>,
    secrets_mode: SecretsMode,
) -> Result<BTreeMap<PathBuf, String>, fabkube_fs::Error> {
    let mut stale_files = BTreeMap::new();
    for path in dir.walk(Dir::itself())? {
        let is_yaml = path
            .extension()
            .is_some_and(|extension| extension == "yaml");
        if is_yaml && !rendered_files.contains_key(&path) {
            let text = read_text_masking_secrets(dir, &path, secrets_mode)?;
            let has_generated_header = strip_conflicts_and_crlf(&text).starts_with(SOURCE_HEADER);
            let is_masked_secret = text == SECRET_PLACEHOLDER;
            if has_generated_header || is_masked_secret {
                stale_files.insert(path, text);
            }
        }
    }
    Ok(stale_files)
}

/// A file as it was written, before git added the other side of a conflict, or changed line
/// endings.
fn strip_conflicts_and_crlf(text: &str) -> String {
    match MergeConflict::find(text.as_bytes()) {
        Some(conflict) => conflict.ours.text,
        None => text.replace("\r\n", "\n"),
    }
}

/// The text of a file, which is empty if the file does not exist.
pub(super) fn read_text(dir: &Dir, path: &Path) -> Result<String, fabkube_fs::Error> {
    let bytes = dir.read_output(path)?.unwrap_or_default();
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Stands in for the text of a real Secret.
const SECRET_PLACEHOLDER: &str = "kind: Secret\n";

/// Reads a file like [`read_text`]. Unless the output has real Secrets, the file of a real Secret
/// is not opened, and a placeholder text is returned.
pub(super) fn read_text_masking_secrets(
    dir: &Dir,
    path: &Path,
    secrets: SecretsMode,
) -> Result<String, fabkube_fs::Error> {
    if !matches!(secrets, SecretsMode::Include | SecretsMode::Only) && is_real_secret(dir, path)? {
        return Ok(SECRET_PLACEHOLDER.to_owned());
    }
    read_text(dir, path)
}

/// The end of a `.gitignore` beside real Secrets, where it overrides the rules of all folders
/// above. It lists itself, so that it stays when another commit is checked out.
pub(super) const SECRET_IGNORE_RULES: &str =
    "\n# Written by fabkube: private keys\n/.gitignore\n*.secret.yaml\n";

/// Whether `file` is an existing, unredacted Secret, as shown by the rules that
/// [`super::git::gitignore_secrets`] has written beside it.
fn is_real_secret(dir: &Dir, file: &Path) -> Result<bool, fabkube_fs::Error> {
    Ok(fabkube_fs::is_key_file(file)
        && dir.exists(file)?
        && read_text(dir, &file.with_file_name(".gitignore"))?.ends_with(SECRET_IGNORE_RULES))
}
