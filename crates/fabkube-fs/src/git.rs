//! Asks git which files it would commit, or reads the repository if git does not answer. Also adds
//! to the rules of a clone, which no commit can change.
//!
//! Outside of a work tree, all lists are empty. Paths match in any case, as on macOS and Windows.

use crate::error::Result;
use crate::gitignore::{self, GitRules, escape_glob, rule_for_path};
use crate::{Dir, FileMode, KeyListings, git_index, to_slash_path};
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The rules that only one clone has, relative to its `.git`.
const EXCLUDE_FILE: &str = "info/exclude";

/// The comment above each group of rules that fabkube adds to [`EXCLUDE_FILE`] or a `.gitignore`.
pub(crate) const EXCLUDE_HEADER: &str = "\n# Written by fabkube: private keys\n";

/// The error when git fails and the repository's files cannot be read directly either.
#[derive(Debug, thiserror::Error)]
#[error("cannot tell which files git would commit: {reason}")]
pub struct GitError {
    /// The root of the work tree.
    pub work_tree: PathBuf,
    reason: String,
}

type FileListResult = std::result::Result<Vec<PathBuf>, GitError>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum FileFilter {
    Tracked,
    Committable,
    Ignored,
}

impl Dir {
    /// The files in this folder that git tracks or does not ignore, sorted and relative to it.
    /// Empty outside of a work tree.
    pub fn committable_files(&self) -> FileListResult {
        self.list_git_files(FileFilter::Committable)
    }

    /// Like [`Dir::committable_files`], but outside of a work tree, the files that git would commit
    /// once the project is a repository. Only those for which `is_wanted` is true are returned.
    pub fn committable_files_after_git_init(
        &self,
        project: &Dir,
        listings: &KeyListings,
        is_wanted: impl Fn(&Path) -> bool + Sync,
    ) -> FileListResult {
        let wanted = |files: Vec<PathBuf>| -> Vec<PathBuf> {
            files
                .into_par_iter()
                .filter(|file| is_wanted(file))
                .collect()
        };
        let is_in_repository = self.work_tree().is_some();
        if is_in_repository {
            return self.committable_files().map(wanted);
        }

        let list_unignored_files = || -> Result<Vec<PathBuf>> {
            let mut ignore_rules = GitRules::from_gitignore_files(self, project)?;
            let all_files = match listings.take(self) {
                Some(files) => files,
                None => self.files_and_links(Dir::itself())?,
            };
            let mut files = Vec::new();
            for file in wanted(all_files) {
                if !ignore_rules
                    .ignores_below(&self.real_path().join(&file), project.real_path())?
                {
                    files.push(file);
                }
            }
            files.sort();
            Ok(files)
        };
        list_unignored_files().map_err(|error| GitError {
            work_tree: project.real_path().to_owned(),
            reason: error.to_string(),
        })
    }

    /// Whether git tracks the file `name` in this folder. Also true if the repository is
    /// unreadable.
    pub fn tracks(&self, name: &Path) -> bool {
        self.path_in_work_tree().is_some_and(|folder| {
            let files = self.ls_files(FileFilter::Tracked, &[folder.join(name)]);
            !files.is_ok_and(|files| files.is_empty())
        })
    }

    /// Whether the repository's rules ignore the file with this name, which need not exist. The
    /// user's global rules do not count.
    pub fn would_ignore(&self, name: &Path) -> bool {
        let Some((tree, mut rules)) = self.work_tree().zip(self.local_ignore_rules()) else {
            return false;
        };
        rules
            .ignores_below(&self.real_path().join(name), tree)
            .unwrap_or(false)
    }

    /// The files in this folder that git tracks, sorted and relative to it. Empty outside of a work
    /// tree.
    pub fn tracked_files(&self) -> FileListResult {
        self.list_git_files(FileFilter::Tracked)
    }

    /// The untracked files in this folder that git ignores, sorted and relative to it. Empty
    /// outside of a work tree.
    pub fn ignored_files(&self) -> FileListResult {
        self.list_git_files(FileFilter::Ignored)
    }

    /// The files at or below `paths` that git ignores, as absolute paths. `paths` are not relative
    /// to this folder, and those outside of its work tree are skipped.
    pub fn ignored_files_among(&self, paths: &BTreeSet<PathBuf>) -> FileListResult {
        let Some(work_tree) = self.work_tree() else {
            return Ok(Vec::new());
        };

        let relative_paths: Vec<_> = paths
            .iter()
            .filter_map(|path| {
                let real_path = path.canonicalize().ok()?;
                real_path.strip_prefix(work_tree).ok().map(Path::to_owned)
            })
            .collect();
        let files = self.ls_files(FileFilter::Ignored, &relative_paths)?;
        Ok(files.iter().map(|file| work_tree.join(file)).collect())
    }

    fn list_git_files(&self, filter: FileFilter) -> FileListResult {
        let Some(prefix) = self.path_in_work_tree() else {
            return Ok(Vec::new());
        };
        let depth = prefix.iter().count();
        let files = self.ls_files(filter, &[prefix.to_owned()])?;
        Ok(files
            .iter()
            .map(|file| file.iter().skip(depth).collect::<PathBuf>())
            .collect())
    }

    /// Lists the files at or below `paths` with `git ls-files`, or without git if that fails. The
    /// paths and the result are relative to the work tree.
    fn ls_files(&self, filter: FileFilter, paths: &[PathBuf]) -> FileListResult {
        if paths.is_empty() {
            return Ok(Vec::new());
        }
        let Some(work_tree) = self.work_tree() else {
            return Ok(Vec::new());
        };

        let options: &[&str] = match filter {
            FileFilter::Tracked => &["--cached"],
            FileFilter::Committable => &["--cached", "--others"],
            FileFilter::Ignored => &["--ignored", "--others"],
        };
        let arguments = [&["ls-files", "-z"], options, &["--exclude-standard"]].concat();
        let sorted_files: BTreeSet<PathBuf> = match run_git(work_tree, &arguments, paths) {
            Ok(names) => names.split_terminator('\0').map(PathBuf::from).collect(),
            Err(git_error) => self.list_without_git(filter, paths).ok_or(git_error)?,
        };
        Ok(sorted_files.into_iter().collect())
    }

    /// Lists files as `git ls-files` does, from the index and the ignore rules. A file that only
    /// the user's global rules ignore is in both lists, because other clones could commit it.
    /// `None` if anything cannot be read.
    fn list_without_git(&self, filter: FileFilter, paths: &[PathBuf]) -> Option<BTreeSet<PathBuf>> {
        let work_tree = Dir::at_any_path(self.work_tree()?).ok()?;
        let tracked_files = self.files_in_git_index(paths)?;
        if filter == FileFilter::Tracked {
            return Some(tracked_files);
        }

        let mut ignore_rules = self.local_ignore_rules()?;
        let existing_files = work_tree.existing_files_under(paths).ok()?;

        let global_rules = gitignore::global_rules();
        let mut committable_files = tracked_files.clone();
        let mut ignored_files = BTreeSet::new();
        for file in existing_files {
            if tracked_files.contains(&file) {
                continue;
            }
            let real_path = work_tree.real_path().join(&file);
            let is_ignored = ignore_rules
                .ignores_below(&real_path, work_tree.real_path())
                .ok()?;
            if is_ignored || gitignore::ignores_file(&global_rules, &file) {
                ignored_files.insert(file.clone());
            }
            if !is_ignored {
                committable_files.insert(file);
            }
        }

        Some(if filter == FileFilter::Ignored {
            ignored_files
        } else {
            committable_files
        })
    }

    /// The tracked files at or below `paths`; `None` if git's index cannot be read.
    fn files_in_git_index(&self, paths: &[PathBuf]) -> Option<BTreeSet<PathBuf>> {
        let git_dir = Dir::at_any_path(&self.git_dir()?).ok()?;
        let Some(index) = git_dir.read(Path::new("index")).ok()? else {
            // A new repository has no index.
            return Some(BTreeSet::new());
        };

        let files = git_index::tracked_paths(&index)?
            .into_iter()
            .filter(|file| paths.iter().any(|path| starts_with_ignore_case(file, path)))
            .collect();
        Some(files)
    }

    /// The files and links at or below `paths`.
    fn existing_files_under(&self, paths: &[PathBuf]) -> Result<Vec<PathBuf>> {
        let mut files = Vec::new();
        for path in paths {
            if self.is_dir(path)? {
                files.extend(self.files_and_links(path)?);
            } else if self.exists(path)? {
                files.push(path.clone());
            }
        }
        Ok(files)
    }

    /// The `.gitignore` files of its work tree, and `.git/info/exclude`; `None` if they cannot be
    /// read.
    fn local_ignore_rules(&self) -> Option<GitRules> {
        let mut rules = GitRules::new(self.work_tree()?).ok()?;
        if let Some(repository) = self.git_common_dir() {
            rules.add_excludes(&repository).ok()?;
        }
        Some(rules)
    }

    /// The short ID of the commit that is checked out; `None` without git.
    pub fn head_commit(&self) -> Option<String> {
        let text = run_git(self.work_tree()?, &["rev-parse", "--short", "HEAD"], &[]).ok()?;
        text.lines().next().map(str::to_owned)
    }

    /// The branch that the remote `origin` names as its default, or else `master` if the repository
    /// has only that of the two usual ones, or else `main`.
    pub fn default_branch(&self) -> String {
        let answer = |arguments: &[&str]| run_git(self.work_tree()?, arguments, &[]).ok();
        let remote_head = answer(&["symbolic-ref", "--short", "refs/remotes/origin/HEAD"]);
        if let Some(name) = remote_head
            .as_deref()
            .and_then(|name| name.strip_prefix("origin/"))
        {
            return name.trim().to_owned();
        }
        let current = answer(&["symbolic-ref", "--short", "HEAD"]).unwrap_or_default();
        let has = |name: &str| {
            current.trim() == name
                || answer(&["show-ref", "--verify", &format!("refs/heads/{name}")]).is_some()
        };
        if has("master") && !has("main") {
            "master"
        } else {
            "main"
        }
        .to_owned()
    }

    /// Makes this clone ignore files that match `patterns` anywhere below this folder, by adding
    /// rules to `.git/info/exclude`. Does nothing outside of a work tree.
    pub fn add_git_excludes(&self, patterns: &[&str]) -> Result<()> {
        let Some(relative_path) = self.path_in_work_tree() else {
            return Ok(());
        };

        let mut folder_prefix = escape_glob(&to_slash_path(relative_path));
        if !folder_prefix.is_empty() {
            folder_prefix.push('/');
        }

        let mut rules = EXCLUDE_HEADER.to_owned();
        for pattern in patterns {
            rules += &format!("/{folder_prefix}**/{pattern}\n");
        }
        self.add_exclude_rules(&rules)
    }

    /// Like [`Dir::add_git_excludes`], for exactly one file in this folder.
    pub fn exclude_from_git(&self, file: &Path) -> Result<()> {
        match self.exclude_rules_for(file) {
            Some(rules) => self.add_exclude_rules(&rules),
            None => Ok(()),
        }
    }

    /// Undoes [`Dir::exclude_from_git`], unless the repository has other work trees. They share the
    /// rule, and may have keys under the same name.
    pub(crate) fn stop_excluding_from_git(&self, file: &Path) -> Result<()> {
        let Some((git_dir, rules)) = self.git_common_dir().zip(self.exclude_rules_for(file)) else {
            return Ok(());
        };
        if !git_dir.list("worktrees".as_ref())?.is_empty() {
            return Ok(());
        }
        let mut contents = git_dir.read(EXCLUDE_FILE.as_ref())?.unwrap_or_default();
        let Some(start) = memchr::memmem::find(&contents, rules.as_bytes()) else {
            return Ok(());
        };
        // The first line break stays, because it may end the user's last rule.
        let start_of_removal = if contents[..start].ends_with(b"\n") {
            start
        } else {
            start + 1
        };
        contents.drain(start_of_removal..start + rules.len());
        git_dir.write(EXCLUDE_FILE.as_ref(), &contents, FileMode::Public)
    }

    fn exclude_rules_for(&self, file: &Path) -> Option<String> {
        let rule = rule_for_path(&self.path_in_work_tree()?.join(file));
        Some(format!("{EXCLUDE_HEADER}{rule}\n"))
    }

    fn add_exclude_rules(&self, rules: &str) -> Result<()> {
        let Some(git_dir) = self.git_common_dir() else {
            return Ok(());
        };
        let mut contents = git_dir.read(EXCLUDE_FILE.as_ref())?.unwrap_or_default();
        if String::from_utf8_lossy(&contents).contains(rules) {
            return Ok(());
        }
        contents.extend(rules.bytes());
        git_dir.write(EXCLUDE_FILE.as_ref(), &contents, FileMode::Public)
    }

    /// The folder `.git`. Submodules and further work trees have files that lead to it
    /// (gitrepository-layout(5)).
    fn git_dir(&self) -> Option<PathBuf> {
        let tree = self.work_tree()?;
        let mut dir = tree.join(".git");
        if dir.is_file() {
            dir = tree.join(read_line(tree, ".git")?.strip_prefix("gitdir: ")?);
        }
        dir.canonicalize().ok()
    }

    /// The part of `.git` that all work trees of the repository share.
    fn git_common_dir(&self) -> Option<Dir> {
        let mut dir = self.git_dir()?;
        if let Some(common_dir) = read_line(&dir, "commondir") {
            dir.push(common_dir);
        }
        // A folder without `HEAD` is not a repository.
        read_line(&dir, "HEAD")?;
        Dir::at_any_path(&dir.canonicalize().ok()?).ok()
    }

    fn path_in_work_tree(&self) -> Option<&Path> {
        self.real_path().strip_prefix(self.work_tree()?).ok()
    }
}

fn read_line(dir: &Path, name: &str) -> Option<String> {
    let dir = Dir::at_any_path(dir).ok()?;
    let bytes = dir.read(name.as_ref()).ok().flatten()?;
    Some(str::from_utf8(&bytes).ok()?.trim_end().to_owned())
}

/// git, at the root of the work tree: anywhere below, a pull request could have added a bare
/// repository, whose configuration starts programs. An archive can even contain a `.git`, so git
/// may neither start a monitor nor fetch missing objects.
pub(crate) fn git_command(work_tree: &Path) -> Command {
    let mut command = crate::process::command("git");
    command.arg("-C").arg(work_tree);
    // The repository may be untrusted, so git must not start a monitor or fetch anything.
    command.args(["-c", "core.fsmonitor="]);
    command.env("GIT_ALLOW_PROTOCOL", "");
    // If fabkube runs in a git hook, the hook's variables could make git use another repository
    // or match no paths.
    for variable in [
        "GIT_DIR",
        "GIT_WORK_TREE",
        "GIT_INDEX_FILE",
        "GIT_LITERAL_PATHSPECS",
    ] {
        command.env_remove(variable);
    }
    command
}

/// Runs git for some paths, and returns its output.
fn run_git(
    work_tree: &Path,
    arguments: &[&str],
    paths: &[PathBuf],
) -> std::result::Result<String, GitError> {
    let mut command = git_command(work_tree);
    command.args(arguments).arg("--");
    // The prefix makes git match a path in any case, and without wildcards.
    for path in paths {
        command.arg(format!(":(icase,literal){}", to_slash_path(path)));
    }

    let failure_reason = match command.stdin(Stdio::null()).output() {
        Ok(output) if output.status.success() => {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        Ok(output) => {
            let stderr = String::from_utf8_lossy(&output.stderr);
            stderr.lines().next().unwrap_or("git has failed").to_owned()
        }
        Err(error) => format!("cannot run git: {error}"),
    };
    Err(GitError {
        work_tree: work_tree.to_owned(),
        reason: failure_reason,
    })
}

fn starts_with_ignore_case(path: &Path, base: &Path) -> bool {
    let lowercase = |path: &Path| PathBuf::from(path.as_os_str().to_ascii_lowercase());
    lowercase(path).starts_with(lowercase(base))
}
