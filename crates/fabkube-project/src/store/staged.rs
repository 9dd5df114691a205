//! Changes of a store that stay in memory until they are committed. Reads see them at once.

use super::Store;
use fabkube_fs::{FileMode, IfExists, NewFile, SecretBytes};
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

/// The changes of a store that are not written to disk yet.
#[derive(Debug, Default)]
pub(super) struct Staged {
    /// The staged content of each changed file, by its path in the store; `None` for a removed
    /// file.
    pub files: BTreeMap<PathBuf, Option<Arc<File>>>,
    /// The changes, in the order in which they must be written so that a killed run does no harm: a
    /// key before its certificate.
    changes: Vec<Change>,
    /// What was at each path before its first change; `None` for nothing.
    original_contents: BTreeMap<PathBuf, Option<SecretBytes>>,
    /// The paths passed to [`Store::treat_as_missing`]. None of them is below another.
    hidden: BTreeSet<PathBuf>,
}

#[derive(Debug)]
pub(super) struct File {
    /// The file's path, relative to its folder in a `Change::AddFolder`, and otherwise to the
    /// store.
    path: PathBuf,
    pub bytes: SecretBytes,
    mode: FileMode,
}

#[derive(Debug)]
enum Change {
    Write(Arc<File>, IfExists),
    AddFolder(PathBuf, Vec<Arc<File>>),
    Remove(PathBuf),
}

impl File {
    fn copy_of(file: NewFile<'_>) -> Arc<Self> {
        Arc::new(Self {
            path: file.path.to_owned(),
            bytes: SecretBytes::copy_of(file.bytes),
            mode: file.mode,
        })
    }

    fn as_new_file(&self) -> NewFile<'_> {
        NewFile {
            path: &self.path,
            bytes: self.bytes.expose(),
            mode: self.mode,
        }
    }
}

impl Change {
    /// The folder of the org that it changes; `None` for a file such as `.gitignore`.
    fn org_dir(&self) -> Option<PathBuf> {
        let path = match self {
            Self::Write(file, _) => &file.path,
            Self::AddFolder(path, _) | Self::Remove(path) => path,
        };
        fabkube_fs::is_in_key_tree(path).then(|| path.iter().take(2).collect())
    }

    /// The folder, such as an org's `peers`, to which this change adds a node or a user. `None` for
    /// any other change.
    fn members_dir(&self) -> Option<&Path> {
        let Self::AddFolder(path, _) = self else {
            return None;
        };
        fabkube_fs::is_identity_dir(path).then(|| fabkube_fs::parent(path))
    }
}

impl Staged {
    /// Whether a file or folder exists; `None` if only the disk can tell.
    pub(super) fn exists(&self, path: &Path) -> Option<bool> {
        if let Some(file) = self.files.get(path) {
            return Some(file.is_some());
        }
        if self.paths_under(path).next().is_some() {
            return Some(true);
        }
        self.is_treated_as_missing(path).then_some(false)
    }

    fn is_treated_as_missing(&self, path: &Path) -> bool {
        !self.hidden.is_empty()
            && path
                .ancestors()
                .any(|ancestor| self.hidden.contains(ancestor))
    }

    fn is_removed(&self, path: &Path) -> bool {
        self.files.get(path).is_some_and(Option::is_none)
    }

    /// Applies the changes to the sorted names in a folder.
    pub(super) fn update_list(&self, dir: &Path, names: &mut Vec<String>) {
        names.retain(|name| !self.is_treated_as_missing(&dir.join(name)));
        let added_names = self.paths_under(dir).filter_map(|path| path.iter().next());
        names.extend(added_names.map(|name| name.to_string_lossy().into_owned()));
        names.sort();
        names.dedup();
        names.retain(|name| !self.is_removed(&dir.join(name)));
    }

    /// The paths of the staged files below `dir`, relative to it. Paths are sorted by component, so
    /// the content of a folder is one range.
    fn paths_under(&self, dir: &Path) -> impl Iterator<Item = &Path> {
        self.files
            .range(dir.to_path_buf()..)
            .map_while(move |(path, _)| path.strip_prefix(dir).ok())
    }

    pub(super) fn add_folder(&mut self, dir: &Path, files: &[NewFile<'_>]) {
        let files: Vec<_> = files.iter().copied().map(File::copy_of).collect();
        for file in &files {
            self.files.insert(dir.join(&file.path), Some(file.clone()));
        }
        self.original_contents.insert(dir.to_owned(), None);
        self.changes.push(Change::AddFolder(dir.to_owned(), files));
    }
}

impl Store {
    /// Keeps all further changes in memory, until [`Store::commit`].
    pub fn begin_staging(mut self) -> Self {
        self.staged = Some(RwLock::default());
        self
    }

    /// Whether changes stay in memory.
    pub fn is_staging(&self) -> bool {
        self.staged.is_some()
    }

    /// The files and folders that a commit would change, sorted.
    pub fn staged_paths(&self) -> Vec<PathBuf> {
        self.staged()
            .map(|staged| staged.original_contents.keys().cloned().collect())
            .unwrap_or_default()
    }

    /// The private keys that a commit would write.
    pub fn staged_keys(&self) -> BTreeSet<PathBuf> {
        let Some(staged) = self.staged() else {
            return BTreeSet::new();
        };
        staged
            .files
            .iter()
            .filter(|(_, file)| {
                matches!(
                    file.as_deref(),
                    Some(File {
                        mode: FileMode::Secret,
                        ..
                    })
                )
            })
            .map(|(path, _)| path.clone())
            .collect()
    }

    /// Treats a file or folder on disk as missing, so that others can be added in its place. The
    /// caller must move it away before [`Store::commit`].
    pub fn treat_as_missing(&self, path: &Path) -> Result<(), fabkube_fs::Error> {
        self.dir.writable_path(path)?;
        if self.exists(path)?
            && let Some(mut staged) = self.staged_mut()
        {
            staged
                .hidden
                .retain(|hidden_path| !hidden_path.starts_with(path));
            staged.hidden.insert(path.to_owned());
        }
        Ok(())
    }

    /// Whether [`Store::treat_as_missing`] covers this path on disk.
    pub fn is_treated_as_missing(&self, path: &Path) -> bool {
        self.staged()
            .is_some_and(|staged| staged.is_treated_as_missing(path))
    }

    /// The files and folders that [`Store::treat_as_missing`] has hidden.
    pub fn paths_treated_as_missing(&self) -> BTreeSet<PathBuf> {
        self.staged()
            .map(|staged| staged.hidden.clone())
            .unwrap_or_default()
    }

    /// Drops the staged writes of all files with this name, in any folder.
    pub fn unstage_files_named(&self, name: &OsStr) {
        let stays = |path: &Path| path.file_name() != Some(name);
        if let Some(mut staged) = self.staged_mut() {
            staged.files.retain(|path, _| stays(path));
            staged.original_contents.retain(|path, _| stays(path));
            staged.changes.retain(|change| match change {
                Change::Write(file, _) => stays(&file.path),
                Change::AddFolder(..) | Change::Remove(_) => true,
            });
        }
    }

    pub(super) fn stage_file(
        &self,
        file: NewFile<'_>,
        if_exists: IfExists,
    ) -> Result<(), fabkube_fs::Error> {
        file.mode
            .check_no_key_leak(&self.path(file.path), file.bytes)?;
        let original_content = match if_exists {
            IfExists::Fail => None,
            IfExists::Replace => self.read_secret(file.path)?,
        };

        if let Some(mut staged) = self.staged_mut() {
            let staged_file = File::copy_of(file);
            let path = &staged_file.path;
            staged
                .original_contents
                .entry(path.clone())
                .or_insert(original_content);
            staged.files.insert(path.clone(), Some(staged_file.clone()));
            staged.changes.push(Change::Write(staged_file, if_exists));
        }
        Ok(())
    }

    pub(super) fn stage_removal(&self, path: &Path) -> Result<(), fabkube_fs::Error> {
        let original_content = self.read_secret(path)?;
        if let Some(mut staged) = self.staged_mut() {
            staged
                .original_contents
                .entry(path.to_owned())
                .or_insert(original_content);
            staged.files.insert(path.to_owned(), None);
            staged.changes.push(Change::Remove(path.to_owned()));
        }
        Ok(())
    }

    /// The first staged path that has changed on disk since this run read it; `None` if a commit is
    /// safe. Fails if the changes cannot be written. Call it with the store's lock, before
    /// [`Store::commit`].
    pub fn find_conflict(&self) -> Result<Option<PathBuf>, fabkube_fs::Error> {
        let Some(staged) = self.staged().filter(|staged| !staged.changes.is_empty()) else {
            return Ok(None);
        };

        self.dir.check_can_create_files()?;
        let contents: Vec<_> = staged.original_contents.iter().collect();
        let conflict = |path: &Path, original_content: Option<&SecretBytes>| {
            // Fail now, before anything is written, if this path cannot be written.
            self.dir.writable_path(path)?;
            let is_unchanged = match original_content {
                // The file did not exist when it was staged, and must still be absent.
                None => staged.is_treated_as_missing(path) || !self.dir.exists(path)?,
                Some(original_content) => self
                    .read_secret_from_disk(path)?
                    .is_some_and(|content| content.expose() == original_content.expose()),
            };
            Ok((!is_unchanged).then(|| self.path(path)))
        };
        contents
            .into_par_iter()
            .find_map_first(|(path, content)| conflict(path, content.as_ref()).transpose())
            .transpose()
    }

    /// Writes the staged changes in their order, and flushes them to the disk. Different orgs are
    /// written in parallel, and so are the new members in one folder.
    pub fn commit(&mut self) -> Result<(), fabkube_fs::Error> {
        let Some(staged) = self.staged.take() else {
            return Ok(());
        };
        let Staged { changes, .. } = staged.into_inner().unwrap_or_else(PoisonError::into_inner);

        // The changes of different orgs are applied in parallel. A change outside of any org is
        // a barrier: it is applied after all earlier changes and before all later ones.
        let is_in_org = |change: &Change| change.org_dir().is_some();
        for batch in changes.chunk_by(|change, next| is_in_org(change) == is_in_org(next)) {
            let mut changes_by_org = BTreeMap::<_, Vec<_>>::new();
            for change in batch {
                changes_by_org
                    .entry(change.org_dir())
                    .or_default()
                    .push(change);
            }
            changes_by_org
                .into_par_iter()
                .try_for_each(|(_, org_changes)| self.apply_in_order(&org_changes))?;
        }

        if !changes.is_empty() {
            self.dir.remove_empty_scratch();
            *self.needs_scratch_cleanup.get_mut() = false;
            self.sync_to_disk()?;
        }
        Ok(())
    }

    /// Writes the changes of one org in their order. If several new nodes or users follow each
    /// other in one folder, all but the first are written in parallel. The first may be the
    /// administrator, whose key must be saved before the others get copies of its certificate.
    fn apply_in_order(&self, changes: &[&Change]) -> Result<(), fabkube_fs::Error> {
        let are_siblings = |change: &&Change, next: &&Change| {
            change
                .members_dir()
                .is_some_and(|dir| next.members_dir() == Some(dir))
        };
        for siblings in changes.chunk_by(are_siblings) {
            self.apply(siblings[0])?;
            siblings[1..]
                .par_iter()
                .try_for_each(|change| self.apply(change))?;
        }
        Ok(())
    }

    fn apply(&self, change: &Change) -> Result<(), fabkube_fs::Error> {
        if let Change::Remove(_) | Change::Write(_, IfExists::Replace) = change {
            // The copy of the old file must survive a power failure.
            self.sync_to_disk()?;
        }
        match change {
            Change::Write(file, if_exists) => self.write(file.as_new_file(), *if_exists),
            Change::AddFolder(dir, files) => {
                let files: Vec<_> = files.iter().map(|file| file.as_new_file()).collect();
                self.write_folder(dir, &files).map(drop)
            }
            Change::Remove(path) => self.remove(path),
        }
    }
}
