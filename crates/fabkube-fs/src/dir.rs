//! A folder that code may use, and cannot leave: neither by `..`, nor by an absolute path, nor by a
//! link. Links within it are followed for reading, but never for writing.

use crate::SizeLimit;
use crate::UserPath;
use crate::error::{
    Error, RefusalReason, Result, check_no_merge_conflict, io_context, is_missing, none_if_missing,
};
use crate::key_paths::{is_in_key_tree, is_key_file};
use crate::links::{self, FollowLinks, ResolvedPath, check_inside, resolve_path};
use cap_fs_ext::{FollowSymlinks, OpenOptionsFollowExt, OpenOptionsSyncExt};
use cap_std::fs::{FileType, Metadata, OpenOptions};
use rayon::prelude::*;
use std::ffi::OsString;
use std::fs;
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// A confined folder, which need not exist yet. The paths of its methods are relative to it, and
/// fail with a [`crate::PathRefusal`] if they leave it.
#[derive(Clone, Debug)]
pub struct Dir {
    /// The folder's path as the user has written it, for messages.
    display_path: PathBuf,
    real_path: PathBuf,
    /// The first link of a repository or a project on the way to the folder. If there is one, the
    /// folder is read-only.
    untrusted_link: Option<PathBuf>,
    /// The real path of the selected project: see [`UserPath`].
    pub(crate) project: Option<PathBuf>,
    /// The open folder, after [`Dir::held_open`]; otherwise, each access opens it.
    handle: Option<Arc<cap_std::fs::Dir>>,
}

impl PartialEq for Dir {
    fn eq(&self, other: &Self) -> bool {
        (&self.display_path, &self.real_path) == (&other.display_path, &other.real_path)
    }
}

impl Eq for Dir {}

impl Dir {
    /// The relative path that means the folder itself.
    pub fn itself() -> &'static Path {
        "".as_ref()
    }

    /// A folder that the command line names, or one with a fixed name in the project. It can be
    /// anywhere, but not through a link that leaves its repository.
    pub fn from_user_path(path: &UserPath) -> Result<Self> {
        Self::locate(path, path.real_project(), FollowLinks::WithinSharedTree)
    }

    /// A folder that the project's files name, and that can be anywhere. The caller must use
    /// nothing from it but public keys.
    pub fn at_any_path(path: &Path) -> Result<Self> {
        Self::locate(path, None, FollowLinks::Anywhere)
    }

    fn locate(path: &Path, project: Option<PathBuf>, follow: FollowLinks) -> Result<Self> {
        let ResolvedPath {
            real_path,
            untrusted_link,
        } = resolve_path(path, project.as_deref(), follow)?;
        Ok(Self {
            display_path: path.to_owned(),
            real_path,
            untrusted_link,
            project,
            handle: None,
        })
    }

    /// Keeps this folder open for all later accesses, which halves the opens for its files. A
    /// folder without visible content stays closed, because another run may remove it with its
    /// lock.
    pub fn held_open(mut self) -> Self {
        let names = self.list(Dir::itself()).unwrap_or_default();
        if names.iter().any(|name| !name.starts_with('.')) {
            self.handle = self.open_handle().ok();
        }
        self
    }

    /// The folder at `path`, relative to this one, for a path that the user's files name. Fails
    /// unless it is in the same git work tree; without git, in the project or beside it.
    pub fn dir_in_work_tree(&self, path: &Path) -> Result<Self> {
        let project = links::work_tree_or_project(&self.real_path, self.project.as_deref())
            .unwrap_or(&self.real_path);
        let tree = self.work_tree().or(project.parent()).unwrap_or(project);
        self.dir_within(tree, path)
    }

    /// A subfolder as a `Dir` of its own. Fails if `relative_path` leads out of this folder, or
    /// into a hidden one.
    pub fn subdir(&self, relative_path: &Path) -> Result<Self> {
        self.dir_within(&self.real_path, relative_path)
    }

    fn dir_within(&self, tree: &Path, path: &Path) -> Result<Self> {
        let dir = Self::locate(
            &self.display_path(path),
            self.project.clone(),
            FollowLinks::Anywhere,
        )?;
        check_inside(tree, &self.real_path, &dir.real_path)
            .map_err(|reason| reason.into_error_at(&dir.display_path))?;
        Ok(dir)
    }

    /// The root of the git work tree that contains this folder.
    pub fn work_tree(&self) -> Option<&Path> {
        links::work_tree(&self.real_path)
    }

    /// A path from the command line, as a `UserPath` for the same project as this folder. The path
    /// is not relative to this folder.
    pub fn user_path_in_project(&self, path: &str) -> UserPath {
        UserPath {
            path: path.into(),
            project: self.project.clone(),
        }
    }

    /// The folder's absolute path, without links.
    pub fn real_path(&self) -> &Path {
        &self.real_path
    }

    /// The folder's own path, as messages show it.
    pub fn display(&self) -> std::path::Display<'_> {
        self.display_path.display()
    }

    /// The path of a file in this folder, as messages show it.
    pub fn display_path(&self, relative_path: &Path) -> PathBuf {
        if relative_path.as_os_str().is_empty() {
            self.display_path.clone()
        } else {
            self.display_path.join(relative_path)
        }
    }

    /// The bytes of a regular file, or `None` if it does not exist. Text has LF and no BOM, however
    /// it was saved or checked out. It refuses to open a private key: see [`crate::KeyDir`].
    pub fn read(&self, relative_path: &Path) -> Result<Option<Vec<u8>>> {
        let bytes = self.read_undecoded(relative_path)?;
        bytes
            .map(|bytes| self.decoded(relative_path, bytes))
            .transpose()
    }

    /// Like [`Dir::read`], but refuses a file above [`SizeLimit::TEXT`] without reading it.
    pub fn read_text(&self, relative_path: &Path) -> Result<Option<Vec<u8>>> {
        if let Some(metadata) = self.metadata(relative_path)? {
            SizeLimit::TEXT.check(&self.display_path(relative_path), metadata.len())?;
        }
        self.read(relative_path)
    }

    pub(crate) fn decoded(&self, relative_path: &Path, bytes: Vec<u8>) -> Result<Vec<u8>> {
        // Git cannot read UTF-16, so such rules must not seem to protect keys.
        if relative_path.ends_with(".gitignore") {
            return Ok(bytes);
        }
        Ok(crate::text::decode_if_marked(
            &self.display_path(relative_path),
            bytes,
        )?)
    }

    /// Like [`Dir::read`], but a file keeps its encoding, as the sources of a chaincode must.
    pub fn read_undecoded(&self, relative_path: &Path) -> Result<Option<Vec<u8>>> {
        let is_forbidden_key_file = |candidate: &Path| {
            let absolute_path = self.real_path.join(candidate);
            if is_key_file(&absolute_path) {
                return true;
            }
            // Paths in a key tree are not resolved: its folders are not links, and canonicalizing
            // thousands of certificate paths would be slow.
            let may_be_linked = !is_in_key_tree(candidate);
            may_be_linked
                && fs::canonicalize(&absolute_path).is_ok_and(|target| is_key_file(&target))
        };

        let mut bytes = Vec::new();
        let exists = self.read_into(relative_path, &mut bytes, is_forbidden_key_file)?;
        check_no_merge_conflict(&self.display_path(relative_path), &bytes)?;
        Ok(exists.then_some(bytes))
    }

    /// Like [`Dir::read`], for a file that the command writes or compares. It can be a Secret, but
    /// not a link.
    pub fn read_output(&self, relative_path: &Path) -> Result<Option<Vec<u8>>> {
        let is_link_target = |opened_path: &Path| !opened_path.ends_with(relative_path);
        let mut bytes = Vec::new();
        let exists = self.read_into(relative_path, &mut bytes, is_link_target)?;
        Ok(exists.then_some(bytes))
    }

    /// Fails if a file is a link to another type of file. This is for files that become public
    /// without being parsed: others may have chosen the folder.
    pub fn check_not_disguised_by_link(&self, relative_path: &Path) -> Result<()> {
        let target = self.subdir(relative_path)?;
        links::check_not_disguised_by_link(relative_path, &target.real_path)
            .map_err(|reason| reason.into_error_at(&target.display_path))
    }

    /// Reads a regular file into `bytes`, with LF as line ends; false if it does not exist. Fails
    /// if `is_forbidden_key_file` returns true for its path or for the target of its link.
    pub(crate) fn read_into(
        &self,
        relative_path: &Path,
        bytes: &mut Vec<u8>,
        is_forbidden_key_file: impl Fn(&Path) -> bool,
    ) -> Result<bool> {
        let Some((metadata, file)) = self.open_for_reading(relative_path, is_forbidden_key_file)?
        else {
            return Ok(false);
        };

        let display_path = self.display_path(relative_path);
        let is_special_file = !metadata.is_file() && !metadata.is_dir();
        if is_special_file {
            return Err(RefusalReason::SpecialFile.into_error_at(&display_path));
        }

        // Reserve a spare byte for detecting EOF: a reallocation could leave a copy of a secret.
        let expected_length = usize::try_from(metadata.len()).unwrap_or(0);
        bytes
            .try_reserve_exact(expected_length.saturating_add(1))
            .map_err(io::Error::from)
            .map_err(io_context("read", &display_path))?;
        let bytes_read = file
            .take(metadata.len().saturating_add(1))
            .read_to_end(bytes)
            .map_err(io_context("read", &display_path))?;
        if bytes_read > expected_length {
            // Special files, such as those in `/proc`, exceed their reported size and may not end.
            return Err(RefusalReason::SpecialFile.into_error_at(&display_path));
        }

        normalize_line_endings(bytes);
        Ok(true)
    }

    /// Opens a file inside this folder; `None` if it does not exist.
    pub(crate) fn open_for_reading(
        &self,
        relative_path: &Path,
        is_forbidden_key_file: impl Fn(&Path) -> bool,
    ) -> Result<Option<(Metadata, cap_std::fs::File)>> {
        let mut options = OpenOptions::new();
        // Without `nonblock`, opening a named pipe would wait for a writer.
        options.read(true).nonblock(true).follow(FollowSymlinks::No);

        // A refusal goes in the inner result, because `run_confined` retries after an outer error.
        let file_or_refusal = self.run_confined("read", relative_path, |root, path| {
            if is_forbidden_key_file(path) {
                return Ok(Err(RefusalReason::KeyFile));
            }
            let file = root.open_with(path, &options)?;
            Ok(Ok((file.metadata()?, file)))
        })?;
        file_or_refusal
            .transpose()
            .map_err(|reason| reason.into_error_at(&self.display_path(relative_path)))
    }

    /// Whether a file or folder exists. Fails if this is unknown: in a folder without permission,
    /// or behind a broken link.
    pub fn exists(&self, relative_path: &Path) -> Result<bool> {
        Ok(self.metadata(relative_path)?.is_some())
    }

    /// Whether a folder exists. Fails like [`Dir::exists`].
    pub fn is_dir(&self, relative_path: &Path) -> Result<bool> {
        Ok(self
            .metadata(relative_path)?
            .is_some_and(|metadata| metadata.is_dir()))
    }

    /// Whether a file is a link, or is reached through one. Those are the files that fabkube
    /// refuses to write.
    pub fn is_linked(&self, relative_path: &Path) -> bool {
        self.writable_path(relative_path).is_err()
    }

    /// The target of a link as it is written; `None` if `relative_path` is not a link.
    pub fn link_target(&self, relative_path: &Path) -> Option<PathBuf> {
        self.open_handle()
            .ok()?
            .read_link_contents(relative_path)
            .ok()
    }

    fn metadata(&self, relative_path: &Path) -> Result<Option<Metadata>> {
        self.run_confined("access", relative_path, |root, path| {
            // For a longer path, cap-std opens the file itself, and that can be a private key.
            let metadata = match (path.parent(), path.file_name()) {
                (Some(parent), Some(name)) => root.open_dir(parent)?.symlink_metadata(name)?,
                _ => root.symlink_metadata(path)?,
            };
            if metadata.is_symlink() {
                return Err(io::Error::other("it is a link"));
            }
            Ok(metadata)
        })
    }

    /// The names in a folder, sorted; empty if it does not exist. Fails if a name is not UTF-8: if
    /// it were skipped, the file would seem to be missing.
    pub fn list(&self, relative_path: &Path) -> Result<Vec<String>> {
        let entries = self.entries(relative_path)?;
        Ok(entries.into_iter().map(|(name, _)| name).collect())
    }

    /// Like [`Dir::list`], with the types that the folder itself records. They save an open each.
    fn entries(&self, relative_path: &Path) -> Result<Vec<(String, FileType)>> {
        let mut entries: Vec<(OsString, FileType)> = self
            .run_confined("list", relative_path, |root, path| {
                let mut entries = Vec::new();
                for entry in root.read_dir(path)? {
                    let entry = entry?;
                    let mut file_type = entry.file_type()?;
                    // Some file systems record no types. If this fails, so will reading the file.
                    if file_type == FileType::unknown()
                        && let Ok(metadata) = entry.metadata()
                    {
                        file_type = metadata.file_type();
                    }
                    entries.push((entry.file_name(), file_type));
                }
                Ok(entries)
            })?
            .unwrap_or_default();
        entries.sort_by(|(left, _), (right, _)| left.cmp(right));

        let not_utf8_error = |name: OsString| {
            let source = io::Error::other("its name is not UTF-8; rename it");
            Error::io("use", &self.display_path(relative_path).join(name), source)
        };
        entries
            .into_iter()
            .map(|(name, file_type)| Ok((name.into_string().map_err(not_utf8_error)?, file_type)))
            .collect()
    }

    /// The paths of all files under `relative_path`, sorted and relative to this folder, without
    /// the content of hidden folders. A link to a folder is followed once, because links can form
    /// loops.
    pub fn walk(&self, relative_path: &Path) -> Result<Vec<PathBuf>> {
        let mut files = Vec::new();
        for (path, file_type) in self.leaves(relative_path)? {
            if file_type.is_symlink() && self.is_dir(&path)? {
                files.extend(self.files_and_links(&path)?);
            } else {
                files.push(path);
            }
        }
        Ok(files)
    }

    /// Fails if this folder is reached through a link, or contains one outside of hidden folders.
    pub fn check_no_links(&self) -> Result<()> {
        self.writable_path(Dir::itself())?;
        let leaves = self.leaves(Dir::itself())?;
        match leaves.iter().find(|(_, file_type)| file_type.is_symlink()) {
            Some((link, _)) => Err(RefusalReason::Link.into_error_at(&self.display_path(link))),
            None => Ok(()),
        }
    }

    /// The paths of all files and links under `relative_path`. Unlike [`Dir::walk`], this follows
    /// no links.
    pub(crate) fn files_and_links(&self, relative_path: &Path) -> Result<Vec<PathBuf>> {
        let leaves = self.leaves(relative_path)?;
        Ok(leaves.into_iter().map(|(path, _)| path).collect())
    }

    /// The path and the type of each file and link under `relative_path`.
    fn leaves(&self, relative_path: &Path) -> Result<Vec<(PathBuf, FileType)>> {
        let leaves_by_entry: Vec<_> = self
            .entries(relative_path)?
            .into_par_iter()
            .map(|(name, file_type)| match relative_path.join(name) {
                path if !file_type.is_dir() => Ok(vec![(path, file_type)]),
                path if links::is_hidden(&path) => Ok(Vec::new()),
                path => self.leaves(&path),
            })
            .collect();
        // Collecting into a `Result` in parallel could return a different error in each run.
        let mut leaves = Vec::new();
        for entry_leaves in leaves_by_entry {
            leaves.extend(entry_leaves?);
        }
        Ok(leaves)
    }

    /// A handle for this folder. Unless the folder is held open, each call opens it again, because
    /// it may be created or removed meanwhile.
    fn open_handle(&self) -> io::Result<Arc<cap_std::fs::Dir>> {
        match &self.handle {
            Some(handle) => Ok(handle.clone()),
            None => {
                cap_std::fs::Dir::open_ambient_dir(&self.real_path, cap_std::ambient_authority())
                    .map(Arc::new)
            }
        }
    }

    /// Runs an operation that cap-std confines; `None` if the path does not exist.
    fn run_confined<T>(
        &self,
        action: &'static str,
        relative_path: &Path,
        operation: impl Fn(&cap_std::fs::Dir, &Path) -> io::Result<T>,
    ) -> Result<Option<T>> {
        let attempt = |path: &Path| {
            let handle = self.open_handle()?;
            let non_empty_path = Path::new(".").join(path);
            operation(&handle, &non_empty_path)
        };

        let result = match attempt(relative_path) {
            Ok(value) => return Ok(Some(value)),
            Err(error) if is_missing(&error) => Err(error),
            // The usual cause is a link, so retry with its target: cap-std rejects absolute links
            // even if they stay inside the folder. `subdir` refuses those that lead outside.
            Err(error) => {
                let target = self.subdir(relative_path)?;
                match target.real_path.strip_prefix(&self.real_path) {
                    Ok(relative_target) => attempt(relative_target),
                    Err(_) => Err(error),
                }
            }
        };
        none_if_missing(&self.display_path(relative_path), action, result)
    }

    /// The path at which a file or folder can be written or removed. Fails if a link is on the way.
    pub fn writable_path(&self, relative_path: &Path) -> Result<PathBuf> {
        if let Some(link) = &self.untrusted_link {
            return Err(RefusalReason::Link.into_error_at(link));
        }

        let mut path = self.display_path.clone();
        for component in relative_path.components() {
            let Component::Normal(name) = component else {
                return Err(RefusalReason::LeadsOutside(self.real_path.clone())
                    .into_error_at(&self.display_path(relative_path)));
            };
            path.push(name);
            if fs::symlink_metadata(&path).is_ok_and(|metadata| metadata.is_symlink()) {
                return Err(RefusalReason::Link.into_error_at(&path));
            }
        }
        Ok(path)
    }
}

/// Replaces CRLF with LF, unless control characters show that the file is binary. Works in place,
/// because a copy of a secret would not be wiped.
pub(crate) fn normalize_line_endings(bytes: &mut Vec<u8>) {
    let has_carriage_return = memchr::memchr(b'\r', bytes).is_some();
    if !has_carriage_return {
        return;
    }
    // As for git, a script is still a text with the control characters of terminals, and with the
    // final Ctrl-Z of DOS. Git tolerates a few others too, but those are common in blocks.
    let is_binary = bytes
        .strip_suffix(b"\x1a")
        .unwrap_or(bytes)
        .iter()
        .any(|byte| byte.is_ascii_control() && !matches!(byte, 0x07..=0x0d | 0x1b));
    if is_binary {
        return;
    }

    // The bytes are moved in place, because a copy of a secret would not be wiped.
    let mut new_length = 0;
    for index in 0..bytes.len() {
        let is_cr_before_lf = bytes[index..].starts_with(b"\r\n");
        if !is_cr_before_lf {
            bytes[new_length] = bytes[index];
            new_length += 1;
        }
    }
    bytes.truncate(new_length);
}
