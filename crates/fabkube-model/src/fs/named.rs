//! Files that the command line names, and those with a fixed name in the project. They can be
//! anywhere, but not through a link that leaves its repository.

use super::error::{RefusalReason, Result, failed, if_there};
use super::links::{Follow, Located, locate};
use super::{Dir, FileMode, parent};
use std::fs;
use std::ops::Deref;
use std::path::{Path, PathBuf};

/// A path, and the project of the command that names it. The links of that folder are confined even
/// without git and without a project's usual files: whoever adds links can also move these files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NamedPath {
    pub(super) path: PathBuf,
    pub(super) project: Option<PathBuf>,
}

impl NamedPath {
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
        Self::default().with_path(path.as_ref().to_owned())
    }

    /// Another path for the same project.
    pub fn with_path(&self, path: PathBuf) -> Self {
        let project = self.project.clone();
        Self { path, project }
    }

    /// The path `below` within this one, for the same project.
    pub fn join(&self, below: impl AsRef<Path>) -> Self {
        self.with_path(self.path.join(below))
    }

    /// The parent folder of this path, for the same project.
    pub fn folder(&self) -> Self {
        self.with_path(parent(self).to_owned())
    }

    pub(super) fn real_project(&self) -> Option<PathBuf> {
        let real = fs::canonicalize(self.project.as_ref()?).ok()?;
        // In a container, the current folder is often the root, which contains the system's links.
        real.parent().is_some().then_some(real)
    }

    fn locate(&self) -> Result<Located> {
        locate(self, self.real_project().as_deref(), Follow::Inside)
    }
}

impl Deref for NamedPath {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}

impl AsRef<Path> for NamedPath {
    fn as_ref(&self) -> &Path {
        self
    }
}

/// The bytes of a file, or `None` if it does not exist. Outside of projects, it can be a pipe.
pub fn read(path: &NamedPath) -> Result<Option<Vec<u8>>> {
    let located = path.locate()?;
    if located.link.is_some() && super::is_key_file(&located.real) {
        return Err(RefusalReason::KeyFile.at(path));
    }
    if located.is_shared
        && let Ok(found) = located.real.metadata()
        && !found.is_file()
        && !found.is_dir()
    {
        return Err(RefusalReason::Special.at(path));
    }
    if_there(path, "read", fs::read(path))
}

/// Whether a file or folder exists. Fails like [`Dir::exists`].
pub fn exists(path: &NamedPath) -> Result<bool> {
    path.locate()?;
    Ok(if_there(path, "access", fs::metadata(path))?.is_some())
}

/// Whether others can change a file: it is in a repository or a project, or a link there leads to
/// it.
pub fn is_shared(path: &NamedPath) -> Result<bool> {
    let located = path.locate()?;
    Ok(located.is_shared || located.link.is_some())
}

/// The real path of a file; `None` if the file is a link, or if a link of a repository or a project
/// is on the way.
pub(crate) fn real_unless_linked(path: &NamedPath) -> Option<PathBuf> {
    let located = path.locate().ok()?;
    (located.link.is_none() && !path.is_symlink()).then_some(located.real)
}

/// Whether a path leads to the file with this real path.
pub(crate) fn leads_to(path: &NamedPath, real: &Path) -> bool {
    path.locate().is_ok_and(|located| located.real == real)
}

/// Writes a new file, atomically. Fails if it exists.
pub fn write_new(path: &NamedPath, bytes: &[u8], mode: FileMode) -> Result<()> {
    Dir::named(&path.folder())?.write_new(file_name(path)?, bytes, mode)
}

/// Writes or replaces a file atomically, like [`Dir::write`]. Fails if a link of a repository or a
/// project is on the way.
pub fn write(path: &NamedPath, bytes: &[u8], mode: FileMode) -> Result<()> {
    check_writable(path)?;
    // The user's own link stays a link.
    let real = path.with_path(path.locate()?.real);
    let path = if path.is_symlink() { &real } else { path };
    Dir::named(&path.folder())?.write(file_name(path)?, bytes, mode)
}

/// Fails if a link of a repository or a project is on the way to a file.
pub fn check_writable(path: &NamedPath) -> Result<()> {
    let link = path.locate()?.link;
    link.map_or(Ok(()), |link| Err(RefusalReason::Link.at(&link)))
}

fn file_name(path: &Path) -> Result<&Path> {
    path.file_name()
        .map(Path::new)
        .ok_or_else(|| failed("write", path)(std::io::ErrorKind::IsADirectory.into()))
}
