//! Reads the objects of a git repository from one `git cat-file`, which runs no filter or hook.

use super::RevisionError;
use crate::git::git_command;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Stdio};

/// The most objects in one request. Their IDs must fit into a pipe, because git answers while it
/// reads.
const MAX_REQUEST_SIZE: usize = 128;

/// What an entry of a tree is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    File,
    Executable,
    Link,
    Folder,
    Submodule,
}

/// The kind and the object ID of each entry of a tree, by its name.
pub(super) type Tree = BTreeMap<String, (Kind, String)>;

/// Why objects were not read.
pub(super) enum ReadError {
    /// The repository lacks the object with this index in the request.
    Missing(usize),
    TooLarge,
}

/// The running `git cat-file` of one repository. It is of no use after an error.
pub(super) struct Objects {
    process: Child,
    requests: ChildStdin,
    answers: BufReader<ChildStdout>,
}

impl Objects {
    pub(super) fn open(repository: &Path) -> Result<Self, RevisionError> {
        let mut process = git_command(repository)
            .args(["cat-file", "--batch"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .map_err(RevisionError::NoGit)?;
        let pipes = process.stdin.take().zip(process.stdout.take());
        let (requests, answers) = pipes.ok_or_else(|| RevisionError::Git("no pipe".to_owned()))?;
        Ok(Self {
            process,
            requests,
            answers: BufReader::new(answers),
        })
    }

    /// The contents of objects, whose sizes are subtracted from `free_bytes`.
    pub(super) fn read(
        &mut self,
        ids: &[&str],
        free_bytes: &mut usize,
    ) -> Result<Vec<Vec<u8>>, ReadError> {
        let mut contents = Vec::new();
        for request in ids.chunks(MAX_REQUEST_SIZE) {
            // If git has ended, the missing answer shows that.
            let _ = self
                .requests
                .write_all((request.join("\n") + "\n").as_bytes());
            for _ in request {
                let missing = || ReadError::Missing(contents.len());
                let size = self.read_size().ok_or_else(missing)?;
                *free_bytes = free_bytes.checked_sub(size).ok_or(ReadError::TooLarge)?;
                // A line break follows the content.
                let mut content = vec![0; size + 1];
                self.answers
                    .read_exact(&mut content)
                    .map_err(|_| missing())?;
                content.pop();
                contents.push(content);
            }
        }
        Ok(contents)
    }

    /// Reads the header `ID TYPE SIZE`. In a partial clone, git says `ID missing`, or ends.
    fn read_size(&mut self) -> Option<usize> {
        let mut header = String::new();
        self.answers.read_line(&mut header).ok()?;
        header.split_whitespace().nth(2)?.parse().ok()
    }
}

impl Drop for Objects {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The ID of the tree in the content of a commit.
pub(super) fn tree_of_commit(commit: &[u8]) -> Option<String> {
    let first_line = commit.split(|&byte| byte == b'\n').next()?;
    let id = str::from_utf8(first_line).ok()?.strip_prefix("tree ")?;
    Some(id.to_owned())
}

/// Parses the entries `MODE NAME\0ID` of a tree, whose IDs have `id_size` bytes.
/// `None` if git would refuse to check it out, because a name could leave the folder.
pub(super) fn parse_tree(mut bytes: &[u8], id_size: usize) -> Option<Tree> {
    let mut tree = Tree::new();
    while !bytes.is_empty() {
        let (header, rest) = bytes.split_at(memchr::memchr(0, bytes)?);
        let (id, rest) = rest[1..].split_at_checked(id_size)?;
        bytes = rest;

        let header = String::from_utf8_lossy(header);
        let (mode, name) = header.split_once(' ')?;
        let kind = match mode.trim_start_matches('0') {
            "40000" => Kind::Folder,
            "100755" => Kind::Executable,
            "120000" => Kind::Link,
            "160000" => Kind::Submodule,
            _ => Kind::File,
        };
        let is_one_name = Path::new(name).file_name() == Some(name.as_ref());
        if !is_one_name || name.eq_ignore_ascii_case(".git") {
            return None;
        }
        tree.insert(name.to_owned(), (kind, hex::encode(id)));
    }
    Some(tree)
}

/// Runs `git rev-parse`, and returns its line.
pub(super) fn rev_parse(repository: &Path, arguments: &[&str]) -> Result<String, RevisionError> {
    let output = git_command(repository)
        .arg("rev-parse")
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .map_err(RevisionError::NoGit)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned());
    }

    let stderr = String::from_utf8_lossy(&output.stderr);
    // The name of that setting is the same in all languages.
    Err(if stderr.contains("safe.directory") {
        RevisionError::ForeignOwner(repository.to_owned())
    } else {
        RevisionError::Git(stderr.lines().next().unwrap_or("git has failed").to_owned())
    })
}

pub(super) fn is_shallow(repository: &Path) -> Result<bool, RevisionError> {
    Ok(rev_parse(repository, &["--is-shallow-repository"])? == "true")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_could_leave_the_copy_is_refused() {
        let tree = |name| parse_tree(format!("100644 {name}\0id").as_bytes(), 2);
        assert_eq!(tree("a b.yaml").unwrap()["a b.yaml"].1, "6964");
        for name in ["", ".", "..", "../a", "a/b", "a/", "/etc", ".git", ".GIT"] {
            assert!(tree(name).is_none(), "{name}");
        }
    }
}
