//! Copies selected files of a git revision into a temporary folder. It reads git's objects, because
//! a checkout or `git archive` would run filters, and leave out files with `export-ignore`.

mod objects;
mod scratch;

use crate::{Dir, is_key_file};
use objects::{Kind, Objects, ReadError, Tree};
use rayon::prelude::*;
use scratch::Scratch;
use sha2::{Digest, Sha256};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Write};
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

/// The most bytes that are read from a revision.
const MAX_SIZE: usize = 1 << 30;

/// The most links on the way to one file, as in Linux.
const MAX_LINKS: usize = 40;

/// The first line of a file that stands for one in Git LFS.
const LFS_POINTER: &str = "version https://git-lfs.github.com/spec/v1\n";

/// A revision, and the copies of those of its files that were asked for. They are deleted when this
/// value is dropped. Its methods take paths below [`Revision::root`], and ignore all others.
pub struct Revision {
    scratch: Scratch,
    /// The root of the work tree that the revision belongs to.
    work_tree: PathBuf,
    top: Entry,
    /// The readers of the repository and its submodules, by [`Entry::repository`].
    readers: RefCell<BTreeMap<PathBuf, Objects>>,
    /// The trees that were read, by [`Entry::path`].
    trees: RefCell<BTreeMap<PathBuf, Rc<Tree>>>,
    /// The files, and the folders with all their content, that were copied.
    copied: RefCell<BTreeSet<PathBuf>>,
    free_bytes: Cell<usize>,
}

/// What [`Revision::copy`] takes from a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// A file, unless it is a private key. A folder stays empty.
    File,
    /// A file, or a folder with all its files. Private keys are left out.
    Tree,
    /// Like [`Self::Tree`], but a file counts whatever its name, because the user has named it.
    Named,
}

/// Why the files of a revision are not available. Paths of files are relative to the work tree.
#[derive(Debug, thiserror::Error)]
pub enum RevisionError {
    #[error("the project is not in a git repository")]
    NoRepository,
    #[error("cannot run git: {0}")]
    NoGit(io::Error),
    #[error("git does not trust `{}`, which belongs to another user", .0.display())]
    ForeignOwner(PathBuf),
    #[error("git does not know this revision")]
    NotFound,
    #[error("this shallow clone lacks the revision")]
    ShallowClone,
    /// `repository` is the work tree of the clone, or of one of its submodules.
    #[error("this partial clone lacks its version of `{}`", .path.display())]
    PartialClone { repository: PathBuf, path: PathBuf },
    #[error("the submodule `{}` lacks its commit", .dir.display())]
    IncompleteSubmodule { dir: PathBuf, is_shallow: bool },
    #[error("`{}` is in Git LFS, and the work tree does not have that version", .0.display())]
    LfsPointer(PathBuf),
    #[error("the project's files have more than 1 GiB")]
    TooLarge,
    #[error("cannot write its files to `{}`: {source}", .dir.display())]
    Unwritable { dir: PathBuf, source: io::Error },
    #[error("{0}")]
    Git(String),
}

type Result<T> = std::result::Result<T, RevisionError>;

/// A file, a link, a folder or a submodule in a revision.
#[derive(Clone)]
struct Entry {
    kind: Kind,
    object_id: String,
    /// The path in the revision, which leads through no link.
    path: PathBuf,
    /// The path of the submodule that has the object; empty for the repository itself.
    repository: PathBuf,
}

impl Entry {
    fn is_folder(&self) -> bool {
        matches!(self.kind, Kind::Folder | Kind::Submodule)
    }

    fn child(&self, name: &str, (kind, object_id): &(Kind, String)) -> Self {
        let path = self.path.join(name);
        let repository = match kind {
            Kind::Submodule => &path,
            _ => &self.repository,
        };
        Self {
            kind: *kind,
            object_id: object_id.clone(),
            repository: repository.clone(),
            path,
        }
    }
}

impl Revision {
    /// Opens a revision of the repository that contains `dir`, and copies nothing yet.
    pub fn open(dir: &Dir, name: &str) -> Result<Self> {
        let work_tree = dir.work_tree().ok_or(RevisionError::NoRepository)?;
        let commit = format!("{name}^{{commit}}");
        let arguments = ["--verify", "--end-of-options", &commit];
        let object_id = match objects::rev_parse(work_tree, &arguments) {
            Ok(object_id) => object_id,
            Err(_) if objects::is_shallow(work_tree)? => return Err(RevisionError::ShallowClone),
            Err(_) => return Err(RevisionError::NotFound),
        };

        let dir = Scratch::parent_dir(MAX_SIZE);
        Ok(Self {
            scratch: Scratch::create_in(&dir)
                .map_err(|source| RevisionError::Unwritable { dir, source })?,
            work_tree: work_tree.to_owned(),
            // Like a submodule, the top folder is given by its commit.
            top: Entry {
                kind: Kind::Submodule,
                object_id,
                path: PathBuf::new(),
                repository: PathBuf::new(),
            },
            readers: RefCell::default(),
            trees: RefCell::default(),
            copied: RefCell::default(),
            free_bytes: MAX_SIZE.into(),
        })
    }

    /// The real path of the work tree that the revision belongs to.
    pub fn work_tree(&self) -> &Path {
        &self.work_tree
    }

    /// The folder with the copies, which corresponds to [`Self::work_tree`].
    pub fn root(&self) -> &Path {
        self.scratch.path()
    }

    /// Copies a path, if the revision has it. Links lead where they did in the revision. They are
    /// copied too, as is the `.gitignore` of each folder on the way.
    pub fn copy(&self, path: &Path, extent: Extent) -> Result<()> {
        match self.resolve(path)? {
            Some(entry) if entry.is_folder() && extent != Extent::File => self.copy_folder(entry),
            Some(entry) if entry.is_folder() => Ok(()),
            Some(entry) if extent == Extent::Named || !is_key_file(&entry.path) => {
                self.copy_files(&[entry])
            }
            _ => Ok(()),
        }
    }

    /// The sorted names in a folder of the revision. The list is empty if the folder is missing.
    pub fn names_in(&self, dir: &Path) -> Result<Vec<String>> {
        Ok(match self.resolve(dir)? {
            Some(entry) if entry.is_folder() => self.tree_of(&entry)?.keys().cloned().collect(),
            _ => Vec::new(),
        })
    }

    /// The paths with a wanted name in a folder, and in up to `depth` levels of folders below it.
    /// This reads no file, and follows no links below `dir`.
    pub fn find(
        &self,
        dir: &Path,
        depth: usize,
        is_wanted: fn(&str) -> bool,
    ) -> Result<Vec<PathBuf>> {
        let mut found = Vec::new();
        let top = self.resolve(dir)?.filter(Entry::is_folder);
        let mut pending: Vec<_> = top.into_iter().map(|top| (top, depth)).collect();
        while let Some((folder, depth)) = pending.pop() {
            for (name, object) in &self.read_tree(&folder)? {
                if matches!(object.0, Kind::Folder | Kind::Submodule) {
                    pending.extend(
                        depth
                            .checked_sub(1)
                            .map(|rest| (folder.child(name, object), rest)),
                    );
                } else if is_wanted(name) {
                    found.push(self.root().join(&folder.path).join(name));
                }
            }
        }
        found.sort();
        Ok(found)
    }

    /// Finds the entry to which a path leads, and creates the folders and links on the way.
    fn resolve(&self, path: &Path) -> Result<Option<Entry>> {
        let Ok(relative_path) = path.strip_prefix(self.root()) else {
            return Ok(None);
        };
        let mut rest = relative_path.to_owned();
        let mut parents = Vec::new();
        let mut current = self.top.clone();
        let mut link_count = 0;
        loop {
            if current.is_folder() {
                self.enter(&current)?;
            }
            let mut components = rest.components();
            let next = match components.next() {
                None => return Ok(Some(current)),
                Some(Component::CurDir) => Some(current),
                Some(Component::ParentDir) => parents.pop(),
                Some(Component::Normal(name)) if current.is_folder() => {
                    let child = self.child_of(&current, &name.to_string_lossy())?;
                    parents.push(current);
                    child
                }
                Some(_) => None,
            };
            rest = components.as_path().to_path_buf();

            match next {
                Some(link) if link.kind == Kind::Link && link_count < MAX_LINKS => {
                    link_count += 1;
                    rest = Path::new("..").join(self.copy_link(&link)?).join(rest);
                    current = link;
                }
                Some(entry) if entry.kind != Kind::Link => current = entry,
                _ => return Ok(None),
            }
        }
    }

    fn child_of(&self, folder: &Entry, name: &str) -> Result<Option<Entry>> {
        let tree = self.tree_of(folder)?;
        Ok(tree.get(name).map(|object| folder.child(name, object)))
    }

    /// Creates a folder on the way to a file, with its rules for git.
    fn enter(&self, folder: &Entry) -> Result<()> {
        self.create_folder(&folder.path)?;
        let rules = self.child_of(folder, ".gitignore")?;
        let is_file = |entry: &Entry| matches!(entry.kind, Kind::File | Kind::Executable);
        self.copy_files(rules.filter(is_file).as_slice())
    }

    fn copy_folder(&self, top: Entry) -> Result<()> {
        let mut files = Vec::new();
        let mut links = Vec::new();
        let mut pending = vec![top];
        while let Some(folder) = pending.pop() {
            if !self.copied.borrow_mut().insert(folder.path.clone()) {
                continue;
            }
            self.create_folder(&folder.path)?;
            for (name, object) in &self.read_tree(&folder)? {
                match folder.child(name, object) {
                    entry if entry.is_folder() => pending.push(entry),
                    entry if is_key_file(&entry.path) => {}
                    entry if entry.kind == Kind::Link => links.push(entry.path),
                    entry => files.push(entry),
                }
            }
        }

        self.copy_files(&files)?;
        for link in links {
            self.copy(&self.root().join(link), Extent::Tree)?;
        }
        Ok(())
    }

    fn copy_files(&self, entries: &[Entry]) -> Result<()> {
        // Many certificates are copies, which git need not read twice.
        let mut by_repository = BTreeMap::<_, BTreeMap<_, Vec<_>>>::new();
        for entry in entries {
            if self.copied.borrow_mut().insert(entry.path.clone()) {
                let by_object = by_repository.entry(&entry.repository).or_default();
                by_object.entry(&entry.object_id).or_default().push(entry);
            }
        }

        for by_object in by_repository.into_values() {
            let originals: Vec<_> = by_object.values().map(|copies| copies[0]).collect();
            let mut files = Vec::new();
            for (copies, content) in by_object.values().zip(self.read(&originals)?) {
                files.push((copies, self.content_behind_pointer(copies[0], content)?));
            }
            let root = self.root();
            let result = files.par_iter().try_for_each(|(copies, content)| {
                copies
                    .iter()
                    .try_for_each(|file| write_file(root, file, content))
            });
            result.map_err(|source| self.write_error(source))?;
        }
        Ok(())
    }

    /// The content of a file. For a pointer of Git LFS, that is the work tree's file, if it is the
    /// one that the pointer describes.
    fn content_behind_pointer(&self, file: &Entry, content: Vec<u8>) -> Result<Vec<u8>> {
        let Some(pointer) = content.strip_prefix(LFS_POINTER.as_bytes()) else {
            return Ok(content);
        };
        let pointer = String::from_utf8_lossy(pointer);
        let field = |key| pointer.lines().find_map(|line| line.strip_prefix(key));
        let size = field("size ").and_then(|size| size.parse::<usize>().ok());
        let Some((digest, size)) = field("oid sha256:").zip(size) else {
            return Ok(content);
        };
        let free_bytes = self.free_bytes.get().checked_sub(size);
        self.free_bytes
            .set(free_bytes.ok_or(RevisionError::TooLarge)?);

        let path = self.work_tree.join(&file.path);
        let has_size = path
            .symlink_metadata()
            .is_ok_and(|metadata| metadata.is_file() && metadata.len() == size as u64);
        match has_size.then(|| fs::read(&path)) {
            Some(Ok(bytes)) if hex::encode(Sha256::digest(&bytes)) == digest => Ok(bytes),
            _ => Err(RevisionError::LfsPointer(file.path.clone())),
        }
    }

    /// Creates a link, and returns its target.
    fn copy_link(&self, link: &Entry) -> Result<PathBuf> {
        let target = PathBuf::from(&*String::from_utf8_lossy(&self.read(&[link])?.concat()));
        if self.copied.borrow_mut().insert(link.path.clone()) {
            create_link(&target, &self.root().join(&link.path))
                .map_err(|source| self.write_error(source))?;
        }
        Ok(target)
    }

    /// Fails if a link has the folder's place, as it can where names have no case. So nothing is
    /// written through a link.
    fn create_folder(&self, relative_path: &Path) -> Result<()> {
        let path = self.root().join(relative_path);
        if path.symlink_metadata().is_ok_and(|found| found.is_dir()) {
            return Ok(());
        }
        fs::create_dir(path).map_err(|source| self.write_error(source))
    }

    fn write_error(&self, source: io::Error) -> RevisionError {
        let dir = crate::parent(self.root()).to_owned();
        RevisionError::Unwritable { dir, source }
    }

    /// Like [`Self::read_tree`], but reads each tree only once.
    fn tree_of(&self, folder: &Entry) -> Result<Rc<Tree>> {
        if let Some(tree) = self.trees.borrow().get(&folder.path) {
            return Ok(tree.clone());
        }
        let tree = Rc::new(self.read_tree(folder)?);
        self.trees
            .borrow_mut()
            .insert(folder.path.clone(), tree.clone());
        Ok(tree)
    }

    fn read_tree(&self, folder: &Entry) -> Result<Tree> {
        let invalid =
            || RevisionError::Git(format!("the tree `{}` is invalid", folder.path.display()));
        let is_submodule = folder.kind == Kind::Submodule;
        // As in a checkout, a submodule that was not initialized is an empty folder.
        if is_submodule && !self.work_tree.join(&folder.path).join(".git").exists() {
            return Ok(Tree::new());
        }

        let mut content = self.read(&[folder])?.concat();
        if is_submodule {
            let tree = Entry {
                kind: Kind::Folder,
                object_id: objects::tree_of_commit(&content).ok_or_else(invalid)?,
                ..folder.clone()
            };
            content = self.read(&[&tree])?.concat();
        }
        objects::parse_tree(&content, folder.object_id.len() / 2).ok_or_else(invalid)
    }

    /// The objects of entries that are in the same repository.
    fn read(&self, entries: &[&Entry]) -> Result<Vec<Vec<u8>>> {
        let Some(first) = entries.first() else {
            return Ok(Vec::new());
        };
        let repository = self.work_tree.join(&first.repository);
        let mut readers = self.readers.borrow_mut();
        let mut reader = match readers.remove(&first.repository) {
            Some(reader) => reader,
            None => Objects::open(&repository)?,
        };

        let ids: Vec<_> = entries.iter().map(|entry| &*entry.object_id).collect();
        let mut free_bytes = self.free_bytes.get();
        let missing = match reader.read(&ids, &mut free_bytes) {
            Ok(contents) => {
                self.free_bytes.set(free_bytes);
                readers.insert(first.repository.clone(), reader);
                return Ok(contents);
            }
            Err(ReadError::TooLarge) => return Err(RevisionError::TooLarge),
            Err(ReadError::Missing(index)) => entries[index],
        };
        Err(match missing.kind {
            Kind::Submodule => RevisionError::IncompleteSubmodule {
                is_shallow: objects::is_shallow(&repository)?,
                dir: repository,
            },
            _ => RevisionError::PartialClone {
                repository,
                path: missing.path.clone(),
            },
        })
    }
}

fn write_file(root: &Path, file: &Entry, bytes: &[u8]) -> io::Result<()> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(
        &mut options,
        if file.kind == Kind::Executable {
            0o700
        } else {
            0o600
        },
    );
    options.open(root.join(&file.path))?.write_all(bytes)
}

#[cfg(unix)]
fn create_link(target: &Path, path: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, path)
}

/// Writes the target into a file, as git does on systems without links.
#[cfg(not(unix))]
fn create_link(target: &Path, path: &Path) -> io::Result<()> {
    fs::write(path, target.as_os_str().as_encoded_bytes())
}
