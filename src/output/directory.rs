//! A folder with a file for each object: `<namespace>/<name>.<kind>.yaml`. Other files do not
//! change.

use super::stream::{MARK, document};
use crate::fs::{self, Dir, Mode};
use crate::render::Object;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The result of [`write()`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Written {
    pub files: usize,
    /// Manifests in the folder that are no longer rendered. They are not deleted.
    pub left: Vec<PathBuf>,
}

/// Opens a folder of manifests. Fails if it contains a link: that could lead to any file.
pub fn open(path: &Path) -> Result<Dir, fs::Error> {
    let dir = Dir::named(path)?;
    dir.check_no_links()?;
    Ok(dir)
}

/// The object in every file of the folder, by the file's path.
pub fn files(objects: &[Object]) -> BTreeMap<PathBuf, &Object> {
    objects
        .iter()
        .map(|object| (path(object), object))
        .collect()
}

/// The prefix `00-` makes `kubectl` apply cluster-wide objects first, because namespaces are among
/// them.
fn path(object: &Object) -> PathBuf {
    let kind = object.kind.to_lowercase();
    match &object.namespace {
        Some(namespace) => [namespace.as_str(), &format!("{}.{kind}.yaml", object.name)]
            .iter()
            .collect(),
        None => PathBuf::from(format!("00-{}.{kind}.yaml", object.name)),
    }
}

/// Writes the folder: whole files, and only those that differ.
pub fn write(objects: &[Object], dir: &Dir) -> Result<Written, fs::Error> {
    let files = files(objects);
    for (path, object) in &files {
        let mode = if object.is_secret() {
            Mode::Secret
        } else {
            Mode::Public
        };
        dir.write(path, document(object).as_bytes(), mode)?;
    }
    let left = stale(dir, &files)?
        .into_iter()
        .map(|(path, _)| path)
        .collect();
    Ok(Written {
        files: files.len(),
        left,
    })
}

/// The manifests in a folder that are no longer rendered, with their text. Files without our mark
/// belong to the user.
pub fn stale(
    dir: &Dir,
    wanted: &BTreeMap<PathBuf, &Object>,
) -> Result<Vec<(PathBuf, String)>, fs::Error> {
    let mut stale = Vec::new();
    for path in dir.walk(Path::new(""))? {
        let is_manifest =
            path.extension().is_some_and(|ending| ending == "yaml") && !wanted.contains_key(&path);
        if is_manifest {
            let text = String::from_utf8_lossy(&dir.read(&path)?.unwrap_or_default()).into_owned();
            if text.starts_with(MARK) {
                stale.push((path, text));
            }
        }
    }
    Ok(stale)
}
