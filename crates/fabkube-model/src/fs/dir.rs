//! A folder that code may use, and cannot leave: neither by `..`, nor by an absolute path, nor by a
//! link. Links within it are followed for reading, but never for writing.

use super::NamedPath;
use super::error::{RefusalReason, Result, failed, if_there, is_missing};
use super::keys::{is_in_key_tree, is_key_file};
use super::links::{self, Follow, Located, check_inside, locate};
use cap_fs_ext::{FollowSymlinks, OpenOptionsFollowExt, OpenOptionsSyncExt};
use cap_std::fs::{Metadata, OpenOptions};
use std::ffi::OsString;
use std::fs;
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// A confined folder, which need not exist yet. The paths of its methods are relative to it, and
/// fail with a [`super::PathRefusal`] if they leave it.
#[derive(Clone, Debug)]
pub struct Dir {
    /// The folder's path as the user has written it, for messages.
    shown: PathBuf,
    real: PathBuf,
    /// The first link of a repository or a project on the way to the folder. If there is one, the
    /// folder is read-only.
    link: Option<PathBuf>,
    /// The real path of the selected project: see [`NamedPath`].
    pub(super) project: Option<PathBuf>,
    /// The open folder, after [`Dir::held_open`]; otherwise, each access opens it.
    handle: Option<Arc<cap_std::fs::Dir>>,
}

impl PartialEq for Dir {
    fn eq(&self, other: &Self) -> bool {
        (&self.shown, &self.real) == (&other.shown, &other.real)
    }
}

impl Eq for Dir {}

impl Dir {
    /// A folder that the command line names, or one with a fixed name in the project. It can be
    /// anywhere, but not through a link that leaves its repository.
    pub fn named(path: &NamedPath) -> Result<Self> {
        Self::locate(path, path.real_project(), Follow::Inside)
    }

    /// A folder that the project's files name, and that can be anywhere. The caller must use
    /// nothing from it but public keys.
    pub fn anywhere(path: &Path) -> Result<Self> {
        Self::locate(path, None, Follow::Anywhere)
    }

    fn locate(path: &Path, project: Option<PathBuf>, follow: Follow) -> Result<Self> {
        let Located { real, link, .. } = locate(path, project.as_deref(), follow)?;
        Ok(Self {
            shown: path.to_owned(),
            real,
            link,
            project,
            handle: None,
        })
    }

    /// Keeps this folder open for all later accesses, which halves the opens for its files. A
    /// folder without visible content stays closed, because another run may remove it with its
    /// lock.
    pub fn held_open(mut self) -> Self {
        let names = self.list(Path::new("")).unwrap_or_default();
        if names.iter().any(|name| !name.starts_with('.')) {
            self.handle = self.root().ok();
        }
        self
    }

    /// The folder at `path`, relative to this one, for a path that the user's files name. Fails
    /// unless it is in the same git work tree; without git, in the project or beside it.
    pub fn nearby(&self, path: &Path) -> Result<Self> {
        let project = links::shared_tree(&self.real, self.project.as_deref()).unwrap_or(&self.real);
        let tree = self.work_tree().or(project.parent()).unwrap_or(project);
        self.reach(tree, path)
    }

    /// A subfolder as a `Dir` of its own. Fails if `below` leads out of this folder, or into a
    /// hidden one.
    pub fn sub(&self, below: &Path) -> Result<Self> {
        self.reach(&self.real, below)
    }

    fn reach(&self, tree: &Path, path: &Path) -> Result<Self> {
        let dir = Self::locate(&self.path(path), self.project.clone(), Follow::Anywhere)?;
        check_inside(tree, &self.real, &dir.real).map_err(|reason| reason.at(&dir.shown))?;
        Ok(dir)
    }

    /// The root of the git work tree that contains this folder.
    pub(super) fn work_tree(&self) -> Option<&Path> {
        links::work_tree(&self.real)
    }

    /// A path from the command line, as a `NamedPath` for the same project as this folder. The path
    /// is not relative to this folder.
    pub fn for_same_project(&self, path: &str) -> NamedPath {
        NamedPath {
            path: path.into(),
            project: self.project.clone(),
        }
    }

    /// The folder's absolute path, without links.
    pub fn real(&self) -> &Path {
        &self.real
    }

    /// The path of a file in this folder, as messages show it.
    pub fn path(&self, below: &Path) -> PathBuf {
        if below.as_os_str().is_empty() {
            self.shown.clone()
        } else {
            self.shown.join(below)
        }
    }

    /// The bytes of a regular file, or `None` if it does not exist. Lines of text end with LF, so
    /// that nothing depends on how git has checked it out.
    /// It refuses to open a private key: see [`super::KeyDir`].
    pub fn read(&self, below: &Path) -> Result<Option<Vec<u8>>> {
        let is_refused = |below: &Path| {
            let path = self.real.join(below);
            // Resolving thousands of certificates would be slow, and their folders are not links.
            is_key_file(&path)
                || !is_in_key_tree(below)
                    && fs::canonicalize(&path).is_ok_and(|real| is_key_file(&real))
        };
        let mut bytes = Vec::new();
        let read = self.read_into(below, &mut bytes, is_refused)?;
        super::error::check_merged(&self.path(below), &bytes)?;
        Ok(read.map(|()| bytes))
    }

    /// Like [`Dir::read`], for a file that the command writes or compares. It can be a Secret, but
    /// not a link.
    pub fn read_output(&self, below: &Path) -> Result<Option<Vec<u8>>> {
        let mut bytes = Vec::new();
        Ok(self
            .read_into(below, &mut bytes, |opened| !opened.ends_with(below))?
            .map(|()| bytes))
    }

    /// Fails if a file is a link to another type of file. This is for files that become public
    /// without being parsed: others may have chosen the folder.
    pub fn check_type(&self, below: &Path) -> Result<()> {
        let target = self.sub(below)?;
        links::check_type(below, &target.real).map_err(|reason| reason.at(&target.shown))
    }

    /// Reads a regular file into `bytes`, with LF as line ends; `None` if it does not exist. Fails
    /// if `is_refused` returns true for its path or for the target of its link.
    pub(super) fn read_into(
        &self,
        below: &Path,
        bytes: &mut Vec<u8>,
        is_refused: impl Fn(&Path) -> bool,
    ) -> Result<Option<()>> {
        let mut options = OpenOptions::new();
        // Opening a pipe would wait for its writer.
        options.read(true).nonblock(true).follow(FollowSymlinks::No);
        let opened = self.access("read", below, |root, below| {
            if is_refused(below) {
                return Ok(None);
            }
            let file = root.open_with(below, &options)?;
            Ok(Some((file.metadata()?, file)))
        })?;
        let Some(opened) = opened else {
            return Ok(None);
        };
        let (metadata, file) =
            opened.ok_or_else(|| RefusalReason::KeyFile.at(&self.path(below)))?;
        if !metadata.is_file() && !metadata.is_dir() {
            return Err(RefusalReason::Special.at(&self.path(below)));
        }

        // One byte more than the file, so that reading its end does not move a secret in memory.
        let length = usize::try_from(metadata.len()).unwrap_or(0);
        let read = bytes
            .try_reserve_exact(length.saturating_add(1))
            .map_err(io::Error::from)
            .and_then(|()| {
                file.take(metadata.len().saturating_add(1))
                    .read_to_end(bytes)
            });
        if read.map_err(failed("read", &self.path(below)))? > length {
            // The files in `/proc` seem to be empty, and some never end.
            return Err(RefusalReason::Special.at(&self.path(below)));
        }
        unify_line_ends(bytes);
        Ok(Some(()))
    }

    /// Whether a file or folder exists. Fails if this is unknown: in a folder without permission,
    /// or behind a broken link.
    pub fn exists(&self, below: &Path) -> Result<bool> {
        Ok(self.metadata(below)?.is_some())
    }

    /// Whether a folder exists. Fails like [`Dir::exists`].
    pub fn is_dir(&self, below: &Path) -> Result<bool> {
        Ok(self.metadata(below)?.is_some_and(|found| found.is_dir()))
    }

    /// Whether the owner may run a file. Never on Windows.
    #[cfg_attr(not(unix), allow(unused_variables))]
    pub fn is_executable(&self, below: &Path) -> bool {
        #[cfg(unix)]
        if let Ok(Some(metadata)) = self.metadata(below) {
            return cap_std::fs::MetadataExt::mode(&metadata) & 0o100 != 0;
        }
        false
    }

    /// Whether a file is a link, or is reached through one. Those are the files that fabkube
    /// refuses to write.
    pub fn is_linked(&self, below: &Path) -> bool {
        self.writable(below).is_err()
    }

    /// The target of a link as it is written; `None` if `below` is not a link.
    pub fn link_text(&self, below: &Path) -> Option<PathBuf> {
        self.root().ok()?.read_link_contents(below).ok()
    }

    fn metadata(&self, below: &Path) -> Result<Option<Metadata>> {
        self.access("access", below, |root, below| {
            // For a longer path, cap-std opens the file itself, and that can be a private key.
            let found = match below.parent().zip(below.file_name()) {
                Some((parent, name)) => root.open_dir(parent)?.symlink_metadata(name),
                None => root.symlink_metadata(below),
            };
            match found? {
                link if link.is_symlink() => Err(io::Error::other("it is a link")),
                metadata => Ok(metadata),
            }
        })
    }

    /// The names in a folder, sorted; empty if it does not exist. Fails if a name is not UTF-8: if
    /// it were skipped, the file would seem to be missing.
    pub fn list(&self, below: &Path) -> Result<Vec<String>> {
        let names = self.access("list", below, |root, below| {
            let entries = root.read_dir(below)?;
            entries.map(|entry| Ok(entry?.file_name())).collect()
        })?;
        let mut names: Vec<_> = names.unwrap_or_default();
        names.sort();
        let texts = names.into_iter().map(|name: OsString| {
            name.into_string().map_err(|name| {
                let wrong = io::Error::other("its name is not UTF-8; rename it");
                failed("use", &self.path(below).join(name))(wrong)
            })
        });
        texts.collect()
    }

    /// The paths of all files under `below`, sorted and relative to this folder, without the
    /// content of hidden folders. A link to a folder is followed once, because links can form
    /// loops.
    pub fn walk(&self, below: &Path) -> Result<Vec<PathBuf>> {
        let mut found = Vec::new();
        for path in self.entries(below)? {
            if self.is_dir(&path)? {
                found.extend(self.entries(&path)?);
            } else {
                found.push(path);
            }
        }
        Ok(found)
    }

    /// Fails if this folder is reached through a link, or contains one outside of hidden folders.
    pub fn check_no_links(&self) -> Result<()> {
        self.writable(Path::new(""))?;
        let entries = self.entries(Path::new(""))?;
        match entries.iter().find(|path| self.link_text(path).is_some()) {
            Some(link) => Err(RefusalReason::Link.at(&self.path(link))),
            None => Ok(()),
        }
    }

    /// The paths of all files and links under `below`. Unlike [`Dir::walk`], this follows no links.
    pub(super) fn entries(&self, below: &Path) -> Result<Vec<PathBuf>> {
        let mut found = Vec::new();
        for name in self.list(below)? {
            let path = below.join(name);
            if self.link_text(&path).is_some() || !self.is_dir(&path)? {
                found.push(path);
            } else if !links::is_hidden(&path) {
                found.extend(self.entries(&path)?);
            }
        }
        Ok(found)
    }

    /// A handle for this folder. Unless the folder is held open, each call opens it again, because
    /// it may be created or removed meanwhile.
    fn root(&self) -> io::Result<Arc<cap_std::fs::Dir>> {
        match &self.handle {
            Some(handle) => Ok(handle.clone()),
            None => cap_std::fs::Dir::open_ambient_dir(&self.real, cap_std::ambient_authority())
                .map(Arc::new),
        }
    }

    /// Runs an operation that cap-std confines; `None` if the path does not exist.
    fn access<T>(
        &self,
        action: &'static str,
        below: &Path,
        operation: impl Fn(&cap_std::fs::Dir, &Path) -> io::Result<T>,
    ) -> Result<Option<T>> {
        let attempt = |below: &Path| operation(&*self.root()?, &Path::new(".").join(below));
        let result = match attempt(below) {
            Ok(found) => return Ok(Some(found)),
            Err(error) if is_missing(&error) => Err(error),
            // This is usually a link, which `sub` refuses if it leaves the folder. cap-std also
            // rejects an absolute link that stays inside, so its target is tried instead.
            Err(error) => match self.sub(below)?.real.strip_prefix(&self.real) {
                Ok(target) => attempt(target),
                Err(_) => Err(error),
            },
        };
        if_there(&self.path(below), action, result)
    }

    /// The path at which a file or folder can be written or removed. Fails if a link is on the way.
    pub fn writable(&self, below: &Path) -> Result<PathBuf> {
        if let Some(link) = &self.link {
            return Err(RefusalReason::Link.at(link));
        }
        let mut path = self.shown.clone();
        for component in below.components() {
            let Component::Normal(name) = component else {
                return Err(RefusalReason::Leaves(self.real.clone()).at(&self.path(below)));
            };
            path.push(name);
            if fs::symlink_metadata(&path).is_ok_and(|found| found.is_symlink()) {
                return Err(RefusalReason::Link.at(&path));
            }
        }
        Ok(path)
    }
}

/// Replaces CRLF with LF, unless control characters show that the file is binary. Works in place,
/// because a copy of a secret would not be wiped.
fn unify_line_ends(bytes: &mut Vec<u8>) {
    let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    if memchr::memchr(b'\r', bytes).is_none() || bytes.iter().any(is_binary) {
        return;
    }
    let mut length = 0;
    for index in 0..bytes.len() {
        if !bytes[index..].starts_with(b"\r\n") {
            bytes[length] = bytes[index];
            length += 1;
        }
    }
    bytes.truncate(length);
}
