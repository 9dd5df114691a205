//! Hands out the steps of a page by section, and notices those that a test has left out.

use crate::page::{self, Step};
use crate::process::REPOSITORY;
use std::path::Path;

/// At its end, the test fails if it has neither taken nor skipped a step.
pub struct Page {
    name: &'static str,
    text: String,
    /// The remaining steps, each with its heading.
    steps: Vec<(String, Step)>,
}

impl Page {
    /// Opens `docs/guides/NAME.md`. Steps in comments are only for the tests without a cluster.
    pub fn open(name: &'static str) -> Self {
        let path = Path::new(REPOSITORY).join(format!("docs/guides/{name}.md"));
        let text = std::fs::read_to_string(&path).unwrap();
        let mut steps = Vec::new();
        for step in page::steps(&path) {
            let line = step.place.rsplit(':').next().unwrap().parse().unwrap();
            let above: Vec<&str> = text.lines().take(line).collect();
            let last = |start| above.iter().rposition(|line| line.starts_with(start));
            let last_comment_end = above.iter().rposition(|line| line.contains("-->"));
            if last("<!--") <= last_comment_end {
                let heading = above[last("##").unwrap_or(0)].trim_start_matches(['#', ' ']);
                steps.push((heading.to_owned(), step));
            }
        }
        Self { name, text, steps }
    }

    /// Opens one section of a page whose other sections have another test.
    pub fn only(name: &'static str, heading: &str) -> Self {
        let mut page = Self::open(name);
        page.steps.retain(|(section, _)| section == heading);
        page
    }

    /// Takes the steps between a heading and the next one.
    #[track_caller]
    pub fn section(&mut self, heading: &str) -> Vec<Step> {
        let steps: Vec<Step> = self
            .steps
            .extract_if(.., |(section, _)| section == heading)
            .map(|(_, step)| step)
            .collect();
        assert!(!steps.is_empty(), "{}: `{heading}` has no steps", self.name);
        steps
    }

    /// The same, for a test that acts between the steps.
    #[track_caller]
    pub fn steps<const N: usize>(&mut self, heading: &str) -> [Step; N] {
        let Ok(steps) = self.section(heading).try_into() else {
            panic!("{}: `{heading}` no longer has {N} steps", self.name);
        };
        steps
    }

    /// The first code block that contains `text`. Blocks without a file's name are not steps.
    #[track_caller]
    pub fn example(&self, text: &str) -> &str {
        let block = self
            .text
            .split("```")
            .skip(1)
            .step_by(2)
            .find(|block| block.contains(text))
            .expect(text);
        block.split_once('\n').unwrap().1
    }
}

/// Reports steps that this test does not run.
pub fn skip(steps: &[Step], reason: &str) {
    for step in steps {
        eprintln!("{}: skipped: {reason}", step.place);
    }
}

impl Drop for Page {
    fn drop(&mut self) {
        let places: Vec<&String> = self.steps.iter().map(|(_, step)| &step.place).collect();
        assert!(
            places.is_empty() || std::thread::panicking(),
            "the test neither follows nor skips {places:?}"
        );
    }
}
