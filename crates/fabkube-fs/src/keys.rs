//! The files with private keys. A [`Dir`] refuses to open them, whichever path or link leads there.
//! Only a [`KeyDir`] does, and commands for review never get one.

use crate::error::{RefusalReason, Result, broken_link_error, check_no_merge_conflict};
use crate::{Dir, SecretBytes, links};
use rayon::prelude::*;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// A folder whose private keys may be opened.
#[derive(Clone, Debug)]
pub struct KeyDir(Dir);

impl KeyDir {
    /// Allows opening the private keys in `dir`. Call it only for a command that uses keys, and
    /// never for a path from the project's files.
    pub fn new(dir: &Dir) -> Self {
        Self(dir.clone())
    }

    /// The bytes of a file, or `None` if it does not exist. Unlike [`Dir::read`], this also opens
    /// private keys.
    pub fn read(&self, relative_path: &Path) -> Result<Option<SecretBytes>> {
        let mut bytes = Vec::new();
        let read_result = self.0.read_into(relative_path, &mut bytes, |_| false);
        let conflict_check = check_no_merge_conflict(&self.0.display_path(relative_path), &bytes);
        // The bytes must also be wiped after an error.
        let bytes = SecretBytes::new(self.0.decoded(relative_path, bytes)?);

        conflict_check?;
        let exists = read_result?;
        Ok(exists.then_some(bytes))
    }
}

/// The files that the search for links has seen in folders of keys, by the real path of each folder.
/// They spare the search for committable keys its own walk. Clones share their content.
#[derive(Clone, Debug, Default)]
pub struct KeyListings(Arc<Mutex<BTreeMap<PathBuf, Vec<PathBuf>>>>);

impl KeyListings {
    /// The files of a folder. Only the first call gets them, because the run may then change them.
    pub(crate) fn take(&self, dir: &Dir) -> Option<Vec<PathBuf>> {
        self.0.lock().ok()?.remove(dir.real_path())
    }
}

impl Dir {
    /// Fails if a project's folder of keys is a link, or contains one, which could give a key to
    /// another holder. A folder outside of any project is the user's own.
    pub fn check_keys_are_not_linked(&self, listings: &KeyListings) -> Result<()> {
        // This fails if the folder itself is reached through an untrusted link.
        self.writable_path(Dir::itself())?;

        // Links outside a work tree or project are trusted: only the user can have added them.
        let is_in_shared_tree =
            links::work_tree_or_project(self.real_path(), self.project.as_deref()).is_some();
        if !is_in_shared_tree {
            return Ok(());
        }

        let entries = self.readable_leaves(Dir::itself());
        let first_link = entries
            .iter()
            .filter(|(path, kind)| kind.is_symlink() && !self.is_secret_mount_link(path))
            .map(|(path, _)| path)
            .min();
        let Some(link) = first_link else {
            // In a work tree, git lists the files.
            if self.work_tree().is_none()
                && let Ok(mut listings) = listings.0.lock()
            {
                let files = entries.into_iter().map(|(path, _)| path).collect();
                listings.insert(self.real_path().to_owned(), files);
            }
            return Ok(());
        };

        let path = self.display_path(link);
        Err(broken_link_error(&path)
            .unwrap_or_else(|| RefusalReason::LinkAmongKeys.into_error_at(&path)))
    }

    /// All files and links below a folder. Unreadable folders are skipped: the code that needs them
    /// reports them.
    fn readable_leaves(&self, relative_path: &Path) -> Vec<(PathBuf, fs::FileType)> {
        let Ok(entries) = fs::read_dir(self.real_path().join(relative_path)) else {
            return Vec::new();
        };

        let (folders, mut leaves): (Vec<_>, Vec<_>) = entries
            .flatten()
            .filter_map(|entry| {
                Some((
                    relative_path.join(entry.file_name()),
                    entry.file_type().ok()?,
                ))
            })
            .partition(|(_, kind)| kind.is_dir());
        leaves.par_extend(
            folders
                .par_iter()
                .flat_map_iter(|(folder, _)| self.readable_leaves(folder)),
        );
        leaves
    }

    /// Whether a link is one of those with which Kubernetes mounts a Secret: `NAME -> ..data/NAME`
    /// and `..data -> ..DATE`. These links give no file another name.
    fn is_secret_mount_link(&self, link: &Path) -> bool {
        let data = Path::new("..data");
        let target = self.link_target(link).unwrap_or_default();
        if link == data {
            target.iter().count() == 1 && target.to_string_lossy().starts_with("..2")
        } else {
            // Git does not follow a linked .gitignore.
            link != Path::new(".gitignore") && link.iter().count() == 1 && target == data.join(link)
        }
    }
}
