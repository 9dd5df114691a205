//! The rules of `.gitignore` files. The crate `ignore` only matches their patterns: its own walker
//! would leave a [`Dir`], and use the settings of this machine.

use crate::Dir;
use crate::error::{RefusalReason, Result, none_if_missing};
use ignore::gitignore::{Gitignore, GitignoreBuilder};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

/// The `.gitignore` files in a folder and below it. Each is read when it is first needed.
pub struct GitRules {
    root: Dir,
    /// The parsed `.gitignore` of each folder, by the folder's path relative to `root`. As text,
    /// paths compare several times as fast.
    rules_by_folder: BTreeMap<OsString, Gitignore>,
    /// The rules in `.git/info/exclude`, which each `.gitignore` overrides.
    info_exclude_rules: Gitignore,
    reads_utf16: bool,
}

impl GitRules {
    pub(crate) fn new(root: &Path) -> Result<Self> {
        Ok(Self {
            root: Dir::at_any_path(root)?,
            rules_by_folder: BTreeMap::new(),
            info_exclude_rules: Gitignore::empty(),
            reads_utf16: false,
        })
    }

    /// Also follows files in UTF-16. Git does not, so these rules cannot say what it would commit.
    pub fn with_utf16(mut self) -> Self {
        self.rules_by_folder.clear();
        self.reads_utf16 = true;
        self
    }

    /// The rules for a folder that a project names, from the root of its work tree. Without one,
    /// they start at the folder that contains both, so that an archive of a commit has them too.
    pub fn from_gitignore_files(dir: &Dir, project: &Dir) -> Result<Self> {
        if let Some(work_tree) = dir.work_tree() {
            let mut rules = Self::new(work_tree)?;
            // Don't use the rules of a repository that merely surrounds the project, such as one
            // in the home folder.
            let is_unrelated_repository = rules.ignores_below(project.real_path(), work_tree)?
                && project.tracked_files().is_ok_and(|files| files.is_empty());
            if !is_unrelated_repository {
                return Ok(rules);
            }
        }

        let common_ancestor = dir
            .real_path()
            .ancestors()
            .find(|ancestor| project.real_path().starts_with(ancestor));
        Self::new(common_ancestor.unwrap_or(dir.real_path()))
    }

    /// Adds the rules that only this clone has.
    pub(crate) fn add_excludes(&mut self, repository: &Dir) -> Result<()> {
        self.info_exclude_rules = read_ignore_file(self, repository, Path::new("info/exclude"))?;
        Ok(())
    }

    /// Whether the rules ignore `path`, or one of its folders below `start`. Both are real paths.
    pub fn ignores_below(&mut self, path: &Path, start: &Path) -> Result<bool> {
        for entry in path.ancestors().take_while(|entry| *entry != start) {
            if self.ignores_entry(entry)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the rules ignore a file or folder itself. The nearest file with a matching pattern
    /// decides.
    fn ignores_entry(&mut self, real_path: &Path) -> Result<bool> {
        let Ok(relative_path) = real_path.strip_prefix(self.root.real_path()) else {
            return Ok(false);
        };
        let is_dir = real_path
            .symlink_metadata()
            .is_ok_and(|metadata| metadata.is_dir());

        // As in Git, the closest `.gitignore` with a matching rule decides.
        for folder in relative_path.ancestors().skip(1) {
            let path_in_folder = relative_path.strip_prefix(folder).unwrap_or(relative_path);
            match self.rules_in(folder)?.matched(path_in_folder, is_dir) {
                ignore::Match::Ignore(_) => return Ok(true),
                ignore::Match::Whitelist(_) => return Ok(false),
                ignore::Match::None => {}
            }
        }
        Ok(self
            .info_exclude_rules
            .matched(relative_path, is_dir)
            .is_ignore())
    }

    /// The rules of the `.gitignore` in a folder, which is read only once.
    fn rules_in(&mut self, folder: &Path) -> Result<&Gitignore> {
        if !self.rules_by_folder.contains_key(folder.as_os_str()) {
            let rules = read_ignore_file(self, &self.root, &folder.join(".gitignore"))?;
            self.rules_by_folder.insert(folder.into(), rules);
        }
        Ok(&self.rules_by_folder[folder.as_os_str()])
    }
}

fn read_ignore_file(rules: &GitRules, dir: &Dir, file: &Path) -> Result<Gitignore> {
    let path = dir.real_path().join(file);
    // Git does not follow a linked .gitignore either.
    let metadata = none_if_missing(&path, "access", path.symlink_metadata())?;
    if !metadata.is_some_and(|metadata| metadata.is_file()) {
        return Ok(Gitignore::empty());
    }

    let bytes = dir.read_output(file)?.unwrap_or_default();
    if bytes.contains(&0) && !rules.reads_utf16 {
        return Ok(Gitignore::empty());
    }
    let bytes = crate::text::decode_if_marked(&path, bytes)?;
    parse(&String::from_utf8_lossy(&bytes))
        .map_err(|line| RefusalReason::UnsupportedPattern { line }.into_error_at(&path))
}

/// The user's global rules, for places where git cannot be asked.
pub fn global_rules() -> Gitignore {
    // As in git, the other rules count even if one is invalid.
    let (rules, _invalid_lines) = Gitignore::global();
    rules
}

/// Whether `rules` ignore the file at a relative path, or one of its folders.
pub fn ignores_file(rules: &Gitignore, file: &Path) -> bool {
    let is_dir = false;
    rules.matched_path_or_any_parents(file, is_dir).is_ignore()
}

/// A matcher for relative paths. Fails with the number of a line that the library cannot use.
pub fn parse(text: &str) -> std::result::Result<Gitignore, u32> {
    let mut builder = GitignoreBuilder::new(".");
    for (number, line) in (1_u32..).zip(text.lines()) {
        if let Some(pattern) = to_globset_syntax(line) {
            builder.add_line(None, &pattern).map_err(|_| number)?;
        }
    }
    builder.build().map_err(|_| 1)
}

/// The rule that matches only this path, relative to the folder of the rules.
pub fn rule_for_path(path: &Path) -> String {
    let pattern = escape_glob(&crate::to_slash_path(path));
    // Git drops the spaces at the end of a line, unless the last one is escaped.
    match pattern.strip_suffix(' ') {
        Some(rest) => format!("/{rest}\\ "),
        None => format!("/{pattern}"),
    }
}

/// Turns `text` into a gitignore pattern. A line break cannot be escaped, so it becomes a wildcard.
pub(crate) fn escape_glob(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        match character {
            '*' | '?' | '[' | '\\' => escaped.extend(['\\', character]),
            '\n' | '\r' => escaped.push('?'),
            _ => escaped.push(character),
        }
    }
    escaped
}

/// Escapes the braces in a pattern: unlike git and Docker, the library reads `{a,b}` as a choice.
/// Returns `None` for a line that ends with a lone backslash, which matches nothing in git.
fn to_globset_syntax(line: &str) -> Option<String> {
    let mut escaped = String::new();
    let mut characters = line.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => escaped.extend([character, characters.next()?]),
            '{' | '}' => escaped.extend(['\\', character]),
            // Git reads any longer run of stars as two.
            '*' if escaped.ends_with("**") => {}
            _ => escaped.push(character),
        }
    }
    Some(escaped)
}
