//! A path that a command names, together with the project that confines its links.

use crate::error::Result;
use crate::links::{FollowLinks, ResolvedPath, resolve_path};
use crate::parent;
use std::fs;
use std::ops::Deref;
use std::path::{Path, PathBuf};

/// A path, and the project of the command that names it. The links of that folder are confined even
/// without git and without a project's usual files: whoever adds links can also move these files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserPath {
    pub(crate) path: PathBuf,
    pub(crate) project: Option<PathBuf>,
}

impl UserPath {
    /// A path that a command names for the project in the folder `project`. The path need not be in
    /// the project, and is not relative to it.
    pub fn new(path: impl AsRef<Path>, project: &Path) -> Self {
        Self {
            path: path.as_ref().to_owned(),
            project: Some(project.to_owned()),
        }
    }

    /// A path that belongs to no project. Use it only for temporary and mounted files, and while no
    /// project is selected.
    pub fn without_project(path: impl AsRef<Path>) -> Self {
        Self::default().in_same_project(path.as_ref().to_owned())
    }

    /// Another path for the same project.
    pub fn in_same_project(&self, path: PathBuf) -> Self {
        let project = self.project.clone();
        Self { path, project }
    }

    /// The path `relative_path` within this one, for the same project.
    pub fn join(&self, relative_path: impl AsRef<Path>) -> Self {
        self.in_same_project(self.path.join(relative_path))
    }

    /// The parent folder of this path, for the same project.
    pub fn parent_dir(&self) -> Self {
        self.in_same_project(parent(self).to_owned())
    }

    pub(crate) fn real_project(&self) -> Option<PathBuf> {
        let real_path = fs::canonicalize(self.project.as_ref()?).ok()?;
        // In a container, the current folder is often the root, which contains the system's links.
        real_path.parent().is_some().then_some(real_path)
    }

    pub(crate) fn resolve(&self) -> Result<ResolvedPath> {
        resolve_path(
            self,
            self.real_project().as_deref(),
            FollowLinks::WithinSharedTree,
        )
    }
}

impl Deref for UserPath {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}

impl AsRef<Path> for UserPath {
    fn as_ref(&self) -> &Path {
        self
    }
}
