//! The lines of a `.dockerignore` (moby/patternmatcher), translated into git's patterns.

use fabkube_fs::gitignore;
use ignore::gitignore::Gitignore;
use std::path::{Path, PathBuf};

/// One line of a `.dockerignore`. Each line has its own matcher, because for Docker, a later line
/// about a folder overrides one about a file.
struct IgnoreRule {
    pattern: Gitignore,
    /// The pattern's folders before the first wildcard.
    literal_prefix: PathBuf,
    is_exception: bool,
}

impl IgnoreRule {
    fn parse(line: &str) -> Option<Self> {
        // Rewrite `**.go` as `**/*.go`: in gitignore syntax, `**` must be a whole component.
        let pattern = line
            .strip_prefix('!')
            .unwrap_or(line)
            .trim()
            .replace("**.", "**/*.");
        let mut parts = Vec::new();
        for part in pattern.split('/') {
            match part {
                "" | "." => {}
                ".." => {
                    parts.pop();
                }
                // Docker lets `a**b` match across folders, which gitignore syntax cannot express.
                _ if part != "**" && part.contains("**") => return None,
                _ => parts.push(part),
            }
        }

        let anchored_pattern = format!("/{}", parts.join("/"));
        let has_glob_syntax = |part: &str| part.contains(['*', '?', '[', '\\']);
        Some(Self {
            pattern: gitignore::parse(&anchored_pattern).ok()?,
            literal_prefix: parts
                .iter()
                .take_while(|part| !has_glob_syntax(part))
                .collect(),
            is_exception: line.starts_with('!'),
        })
    }

    fn matches(&self, path: &Path) -> bool {
        gitignore::ignores_file(&self.pattern, path)
    }
}

/// The patterns of a `.dockerignore`. Its methods take paths relative to the folder of that file.
pub(super) struct DockerRules(Vec<IgnoreRule>);

impl DockerRules {
    /// Parses a `.dockerignore`. Fails with the number (from 1) of the first line that is not a
    /// supported pattern.
    pub(super) fn parse(text: &str) -> Result<Self, u32> {
        (1_u32..)
            .zip(text.lines().map(str::trim))
            .filter(|(_, line)| !line.is_empty() && !line.starts_with('#'))
            .map(|(number, line)| IgnoreRule::parse(line).ok_or(number))
            .collect::<Result<_, _>>()
            .map(Self)
    }

    /// Whether the last line that matches a path, or one of its folders, leaves it out. `None` if
    /// no line matches.
    pub(super) fn last_match_excludes(&self, path: &Path) -> Option<bool> {
        self.0
            .iter()
            .rfind(|rule| rule.matches(path))
            .map(|rule| !rule.is_exception)
    }

    pub(super) fn excludes(&self, path: &Path) -> bool {
        self.last_match_excludes(path) == Some(true)
    }

    /// The file or folder by which the last matching line includes a path; `None` if that line has
    /// no `!`, or if no line matches.
    pub(super) fn included_with<'p>(&self, path: &'p Path) -> Option<&'p Path> {
        let rule = self.0.iter().rfind(|rule| rule.matches(path))?;
        let matches = |entry: &&Path| !entry.as_os_str().is_empty() && rule.matches(entry);
        if !rule.is_exception {
            return None;
        }
        path.ancestors().take_while(matches).last()
    }

    /// Whether a line with `!` can match something in a folder.
    pub(super) fn has_exceptions_in(&self, folder: &Path) -> bool {
        self.0.iter().filter(|rule| rule.is_exception).any(|rule| {
            rule.literal_prefix.starts_with(folder) || folder.starts_with(&rule.literal_prefix)
        })
    }

    /// Removes all lines except those that begin with `!`.
    pub(super) fn keep_only_exceptions(&mut self) {
        self.0.retain(|rule| rule.is_exception);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_start_at_the_root_and_the_last_one_wins() {
        let text = "# docs\n*.md\n! README.md\n!out/a/b\n./out/\n**.log\n";
        let rules = DockerRules::parse(text).unwrap();
        for (path, expected) in [
            ("NOTES.md", Some(true)),
            ("README.md", Some(false)),
            ("src/NOTES.md", None),
            ("out/a/b", Some(true)),
            ("src/out", None),
            ("a.log", Some(true)),
            ("src/a.log", Some(true)),
        ] {
            assert_eq!(
                rules.last_match_excludes(Path::new(path)),
                expected,
                "{path}"
            );
        }
        assert_eq!(DockerRules::parse("\na**b").err(), Some(2));
    }
}
