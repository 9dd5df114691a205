//! Asks git which files it would commit. Only git knows all ignore files, and what it tracks.
//! Also adds to the rules of a clone, which no commit can change.

use super::error::Result;
use super::{Dir, Mode, slashed};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

impl Dir {
    /// The files in it that git tracks or does not ignore, sorted. None without git.
    pub fn committable(&self) -> Vec<PathBuf> {
        self.listed("--cached --others")
    }

    /// The files in it that git tracks, sorted. None without git.
    pub fn tracked(&self) -> Vec<PathBuf> {
        self.listed("--cached")
    }

    /// The files in it that git ignores, sorted. None without git.
    pub fn ignored(&self) -> Vec<PathBuf> {
        self.listed("--ignored --others")
    }

    /// The files at or below these paths that git ignores, as absolute paths. The paths are not
    /// relative to it, and those outside of its work tree are skipped.
    pub fn ignored_among(&self, paths: &BTreeSet<PathBuf>) -> Vec<PathBuf> {
        let Some(tree) = self.work_tree() else {
            return Vec::new();
        };
        let mut real: Vec<_> = paths
            .iter()
            .filter_map(|path| path.canonicalize().ok())
            .collect();
        real.retain(|path| path.starts_with(tree));
        if real.is_empty() {
            return Vec::new();
        }
        let files = self.ls_files("--ignored --others", &real);
        files.iter().map(|file| tree.join(file)).collect()
    }

    fn listed(&self, options: &str) -> Vec<PathBuf> {
        let Some(prefix) = self.below_work_tree() else {
            return Vec::new();
        };
        self.ls_files(options, &[self.real().to_owned()])
            .iter()
            .filter_map(|file| Some(file.strip_prefix(prefix).ok()?.to_owned()))
            .collect()
    }

    /// The result is relative to the work tree.
    fn ls_files(&self, options: &str, paths: &[PathBuf]) -> Vec<PathBuf> {
        let arguments = &format!("--literal-pathspecs ls-files -z {options} --exclude-standard");
        let listed = self.git(arguments, paths);
        let names = listed.map(|ended| ended.stdout).unwrap_or_default();
        let names = String::from_utf8_lossy(&names);
        let mut files: Vec<_> = names.split_terminator('\0').map(PathBuf::from).collect();
        files.sort();
        files.dedup();
        files
    }

    /// The short ID of the commit that is checked out; `None` without git.
    pub fn commit(&self) -> Option<String> {
        let ended = self.git("rev-parse --short HEAD", &[PathBuf::from(".")])?;
        if !ended.status.success() {
            return None;
        }
        let text = String::from_utf8(ended.stdout).ok()?;
        text.lines().next().map(str::to_owned)
    }

    /// Adds patterns for file names anywhere in it to `.git/info/exclude`. Does nothing outside of a
    /// work tree.
    pub fn exclude(&self, patterns: &[&str]) -> Result<()> {
        let Some((repository, below)) = self.repository().zip(self.below_work_tree()) else {
            return Ok(());
        };
        let mut folder = String::new();
        for character in slashed(&below.join("**")).trim_end_matches('*').chars() {
            match character {
                '*' | '?' | '[' | '\\' => folder.extend(['\\', character]),
                '\n' | '\r' => folder.push('?'),
                _ => folder.push(character),
            }
        }
        let mut rules = "\n# Written by fabkube: private keys\n".to_owned();
        for pattern in patterns {
            rules.extend(["/", &folder, "**/", pattern, "\n"]);
        }
        let file = Path::new("info/exclude");
        let mut text = repository.read(file)?.unwrap_or_default();
        if String::from_utf8_lossy(&text).contains(&rules) {
            return Ok(());
        }
        text.extend(rules.bytes());
        repository.write(file, &text, Mode::Public)
    }

    /// The folder `.git`. Submodules and further work trees have files that lead to it
    /// (gitrepository-layout(5)).
    fn repository(&self) -> Option<Dir> {
        let line = |dir: &Path, name: &str| {
            let bytes = Dir::anywhere(dir).ok()?.read(name.as_ref()).ok()??;
            Some(str::from_utf8(&bytes).ok()?.trim_end().to_owned())
        };
        let tree = self.work_tree()?;
        let mut dir = tree.join(".git");
        if dir.is_file() {
            dir = tree.join(line(tree, ".git")?.strip_prefix("gitdir: ")?);
        }
        dir.extend(line(&dir, "commondir"));
        line(&dir, "HEAD")?;
        Dir::anywhere(&dir.canonicalize().ok()?).ok()
    }

    fn below_work_tree(&self) -> Option<&Path> {
        self.real().strip_prefix(self.work_tree()?).ok()
    }

    /// git runs at the root of the work tree. Anywhere below, a pull request could have added a
    /// bare repository, whose configuration starts programs. An archive can even contain a `.git`,
    /// so git may neither start a monitor nor fetch missing objects.
    fn git(&self, arguments: &str, paths: &[PathBuf]) -> Option<Output> {
        let mut command = Command::new("git");
        command.arg("-C").arg(self.work_tree()?);
        command.args(["-c", "core.fsmonitor="]);
        command.env("GIT_ALLOW_PROTOCOL", "");
        command.args(arguments.split(' ')).arg("--").args(paths);
        command.stdin(Stdio::null()).output().ok()
    }
}
