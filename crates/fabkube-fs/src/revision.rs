//! Copies the files of a git revision into a temporary folder. It reads git's objects, because a
//! checkout or `git archive` would run filters, and leave out files with `export-ignore`.

use crate::git::git_command;
use crate::{Dir, is_key_file};
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Write};
use std::path::{Component, Path, PathBuf};
use std::process::Stdio;
use tempfile::TempDir;

/// The most bytes that the files of a revision may have together.
const MAX_SIZE: usize = 1 << 30;

/// The folder in memory that Linux has. It can be too small, as in a container.
const MEMORY_DIR: &str = "/dev/shm";

// The modes of the entries in git's trees (git-fast-import(1)).
const EXECUTABLE: &str = "100755";
const LINK: &str = "120000";
const SUBMODULE: &str = "160000";

/// The files of a revision, without private keys. They are deleted when this value is dropped.
pub struct Revision {
    root: TempDir,
    /// The root of the work tree that the revision belongs to.
    work_tree: PathBuf,
    /// The paths of all files, relative to the root.
    files: Vec<PathBuf>,
}

/// Why the files of a revision are not available.
#[derive(Debug, thiserror::Error)]
pub enum RevisionError {
    #[error("the project is not in a git repository")]
    NoRepository,
    #[error("git does not know this revision")]
    NotFound,
    #[error("this shallow clone lacks the revision")]
    ShallowClone,
    #[error("{0}")]
    Unreadable(#[from] io::Error),
}

/// A file, a link or a submodule in a revision.
struct Entry {
    mode: String,
    object_id: String,
    /// The size in bytes; 0 for a submodule.
    size: usize,
    path: PathBuf,
}

impl Revision {
    /// Copies a revision of the repository that contains `dir`.
    pub fn read(dir: &Dir, name: &str) -> Result<Self, RevisionError> {
        let work_tree = dir.work_tree().ok_or(RevisionError::NoRepository)?;
        let is_shallow =
            git(work_tree, &["rev-parse", "--is-shallow-repository"], "")? == b"true\n";
        let commit = format!("{name}^{{commit}}");
        let arguments = ["rev-parse", "--verify", "--end-of-options", &commit];
        let commit_id = match git(work_tree, &arguments, "") {
            Ok(line) => String::from_utf8_lossy(&line).trim().to_owned(),
            Err(_) if is_shallow => return Err(RevisionError::ShallowClone),
            Err(_) => return Err(RevisionError::NotFound),
        };

        // Creating the thousands of files of a large network takes much longer on a disk.
        if std::env::var_os("TMPDIR").is_none()
            && let Ok(revision) = Self::copy(work_tree, &commit_id, MEMORY_DIR.as_ref())
        {
            return Ok(revision);
        }
        Ok(Self::copy(work_tree, &commit_id, &std::env::temp_dir())?)
    }

    fn copy(work_tree: &Path, commit_id: &str, parent_dir: &Path) -> io::Result<Self> {
        let root = TempDir::with_prefix_in("fabkube-", parent_dir.canonicalize()?)?;
        // This marks the root, to which the paths and links in a project are confined.
        fs::create_dir(root.path().join(".git"))?;
        let mut revision = Self {
            root,
            work_tree: work_tree.to_owned(),
            files: Vec::new(),
        };

        let mut links = Vec::new();
        let mut free_bytes = MAX_SIZE;
        revision.copy_commit(Dir::itself(), commit_id, &mut free_bytes, &mut links)?;
        // Links come last, so that nothing is written through one.
        for (path, target) in links {
            create_link(&target, &path)?;
        }
        Ok(revision)
    }

    /// The revision's copy of a real path in the work tree; `None` for a path outside it.
    pub fn copy_of(&self, real_path: &Path) -> Option<PathBuf> {
        let path = real_path.strip_prefix(&self.work_tree).ok()?;
        Some(self.root().join(path))
    }

    /// The folder with the revision's files.
    fn root(&self) -> &Path {
        self.root.path()
    }

    /// The folders that have a file with this name.
    pub fn dirs_with(&self, file_name: &str) -> Vec<PathBuf> {
        self.files
            .iter()
            .filter(|file| file.ends_with(file_name))
            .map(|file| crate::parent(&self.root().join(file)).to_owned())
            .collect()
    }

    /// Writes the files of a commit of the repository or submodule at `prefix`, and adds the path
    /// and the target of each of its links to `links`.
    fn copy_commit(
        &mut self,
        prefix: &Path,
        commit_id: &str,
        free_bytes: &mut usize,
        links: &mut Vec<(PathBuf, String)>,
    ) -> io::Result<()> {
        let repository = self.work_tree.join(prefix);
        let (submodules, files): (Vec<_>, Vec<_>) = list_entries(&repository, commit_id)?
            .into_iter()
            .filter(|entry| !is_key_file(&entry.path))
            .partition(|entry| entry.mode == SUBMODULE);
        for file in &files {
            *free_bytes = free_bytes
                .checked_sub(file.size)
                .ok_or_else(|| io::Error::other("its files have more than 1 GiB"))?;
        }

        // Many certificates are copies, which git need not read twice.
        let objects: BTreeMap<_, _> = files.iter().map(|file| (&*file.object_id, file)).collect();
        let request: String = objects.keys().flat_map(|id| [id, "\n"]).collect();
        let answer = git(&repository, &["cat-file", "--batch", "--buffer"], &request)?;
        let contents = split_objects(&answer, objects.into_values())?;

        let target_dir = self.root().join(prefix);
        let dirs: BTreeSet<_> = files.iter().filter_map(|file| file.path.parent()).collect();
        for dir in dirs {
            fs::create_dir_all(target_dir.join(dir))?;
        }
        files
            .par_iter()
            .filter(|file| file.mode != LINK)
            .try_for_each(|file| write_file(&target_dir, file, contents[&*file.object_id]))?;
        for file in &files {
            self.files.push(prefix.join(&file.path));
            if file.mode == LINK {
                let target = String::from_utf8_lossy(contents[&*file.object_id]).into_owned();
                links.push((target_dir.join(&file.path), target));
            }
        }

        for submodule in submodules {
            let path = prefix.join(&submodule.path);
            // As in a checkout, a submodule that was not initialized is an empty folder.
            fs::create_dir_all(self.root().join(&path))?;
            if self.work_tree.join(&path).join(".git").exists() {
                self.copy_commit(&path, &submodule.object_id, free_bytes, links)?;
            }
        }
        Ok(())
    }
}

/// Lists a commit. Fails for a path that git would refuse to check out.
fn list_entries(repository: &Path, commit_id: &str) -> io::Result<Vec<Entry>> {
    let listing = git(repository, &["ls-tree", "-r", "-l", "-z", commit_id], "")?;
    String::from_utf8_lossy(&listing)
        .split_terminator('\0')
        .map(|line| {
            parse_entry(line).ok_or_else(|| io::Error::other(format!("invalid entry `{line}`")))
        })
        .collect()
}

/// Parses `MODE TYPE ID SIZE`, a tab and a path. `None` if that path could leave the copy.
fn parse_entry(line: &str) -> Option<Entry> {
    let (fields, path) = line.split_once('\t')?;
    let fields: Vec<_> = fields.split_whitespace().collect();
    let [mode, _, object_id, size] = fields[..] else {
        return None;
    };
    let is_confined = Path::new(path)
        .components()
        .all(|part| matches!(part, Component::Normal(name) if !name.eq_ignore_ascii_case(".git")));
    is_confined.then(|| Entry {
        mode: mode.to_owned(),
        object_id: object_id.to_owned(),
        size: size.parse().unwrap_or(0),
        path: path.into(),
    })
}

/// The content of each file in an answer of `git cat-file --batch`, by the ID of its object. Fails if
/// one is missing, as in a partial clone.
fn split_objects<'a>(
    mut answer: &'a [u8],
    files: impl Iterator<Item = &'a Entry>,
) -> io::Result<BTreeMap<&'a str, &'a [u8]>> {
    let mut contents = BTreeMap::new();
    for file in files {
        let header = format!("{} blob {}\n", file.object_id, file.size);
        let (content, rest) = answer
            .strip_prefix(header.as_bytes())
            .and_then(|rest| rest.split_at_checked(file.size))
            .ok_or_else(|| {
                io::Error::other(format!("this clone lacks `{}`", file.path.display()))
            })?;
        contents.insert(&*file.object_id, content);
        answer = rest.strip_prefix(b"\n").unwrap_or(rest);
    }
    Ok(contents)
}

fn write_file(dir: &Path, file: &Entry, bytes: &[u8]) -> io::Result<()> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(
        &mut options,
        if file.mode == EXECUTABLE {
            0o700
        } else {
            0o600
        },
    );
    options.open(dir.join(&file.path))?.write_all(bytes)
}

#[cfg(unix)]
fn create_link(target: &str, path: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, path)
}

/// Writes the target into a file, as git does on systems without links.
#[cfg(not(unix))]
fn create_link(target: &str, path: &Path) -> io::Result<()> {
    fs::write(path, target)
}

/// Runs git with `input` on its stdin, and returns its output.
fn git(work_tree: &Path, arguments: &[&str], input: &str) -> io::Result<Vec<u8>> {
    let mut child = git_command(work_tree)
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| io::Error::other(format!("cannot run git: {error}")))?;
    let stdin = child.stdin.take();
    // git answers while it reads, so one thread could block on a full pipe. If git stops reading,
    // its own error says why.
    let output = std::thread::scope(|scope| {
        scope.spawn(move || stdin.map(|mut stdin| stdin.write_all(input.as_bytes())));
        child.wait_with_output()
    })?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(
        stderr.lines().next().unwrap_or("git has failed"),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_that_could_leave_the_copy_is_refused() {
        let entry = |path| parse_entry(&format!("100644 blob 0123       5\t{path}"));
        assert_eq!(entry("a b/c.yaml").unwrap().size, 5);
        for path in ["../a", "a/../../b", "/etc/a", ".git/config", "a/.GIT/b"] {
            assert!(entry(path).is_none(), "{path}");
        }
    }
}
