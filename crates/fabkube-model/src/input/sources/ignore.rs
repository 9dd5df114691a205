//! The patterns of a `.dockerignore` (moby/patternmatcher) or a `.gitignore`.

use glob::{MatchOptions, Pattern};
use std::path::Path;

struct Rule {
    pattern: Pattern,
    is_exception: bool,
}

pub(super) struct Ignored(Vec<Rule>);

impl Ignored {
    /// Fails with the first line that is not a pattern.
    pub(super) fn new(text: &str) -> Result<Self, String> {
        Self::read(text, str::to_owned)
    }

    /// The same for a `.gitignore`, in which a pattern without a folder matches at every level.
    pub(super) fn of_git(text: &str) -> Result<Self, String> {
        Self::read(text, |pattern| {
            if pattern.trim_end_matches('/').contains('/') {
                pattern.to_owned()
            } else {
                format!("**/{pattern}")
            }
        })
    }

    fn read(text: &str, anchored: fn(&str) -> String) -> Result<Self, String> {
        let lines = text
            .trim_start_matches('\u{feff}')
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty() && !line.starts_with('#'));
        let rules = lines.map(|line| {
            let pattern = anchored(line.trim_start_matches('!')).replace("**.", "**/*.");
            let pattern = Pattern::new(pattern.trim_start_matches("./").trim_matches('/'));
            Ok(Rule {
                pattern: pattern.map_err(|_| line.to_owned())?,
                is_exception: line.starts_with('!'),
            })
        });
        rules.collect::<Result<_, _>>().map(Self)
    }

    /// The last pattern that matches a relative path, or one of its folders, decides.
    pub(super) fn contains(&self, path: &Path) -> bool {
        let options = MatchOptions {
            require_literal_separator: true,
            ..MatchOptions::new()
        };
        let last = self.0.iter().rfind(|rule| {
            path.ancestors()
                .filter(|ancestor| !ancestor.as_os_str().is_empty())
                .any(|ancestor| rule.pattern.matches_path_with(ancestor, options))
        });
        last.is_some_and(|rule| !rule.is_exception)
    }

    /// Whether an ignored folder can contain files that are not ignored.
    pub(super) fn has_exceptions(&self) -> bool {
        self.0.iter().any(|rule| rule.is_exception)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_start_at_the_root_and_the_last_one_wins() {
        let ignored = Ignored::new("# docs\n*.md\n!README.md\n/out/\n**.log\n").unwrap();
        for (path, expected) in [
            ("NOTES.md", true),
            ("README.md", false),
            ("src/NOTES.md", false),
            ("out/a/b", true),
            ("src/out", false),
            ("a.log", true),
            ("src/a.log", true),
        ] {
            assert_eq!(ignored.contains(Path::new(path)), expected, "{path}");
        }
    }
}
