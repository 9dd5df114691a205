//! Reads the parts of pages that [`outline`](super::outline) lists.

use crate::page::{self, Action, Step};
use crate::process::REPOSITORY;
use std::collections::BTreeMap;
use std::path::Path;

/// The `N` steps between a heading and the next one.
pub struct Section<const N: usize> {
    pub file: &'static str,
    pub heading: &'static str,
}

impl<const N: usize> Section<N> {
    #[track_caller]
    pub fn steps(&self) -> [Step; N] {
        let steps = sections(self.file).remove(self.heading).unwrap_or_default();
        let Ok(steps) = steps.try_into() else {
            panic!("{}: `{}` no longer has {N} steps", self.file, self.heading);
        };
        steps
    }

    /// All steps of the page before this section, including those in comments.
    pub fn earlier_steps(&self) -> Vec<Step> {
        let own_steps = self.steps();
        all_steps(self.file)
            .into_iter()
            .take_while(|step| step.place != own_steps[0].place)
            .collect()
    }
}

/// The first code block of a page that contains a text. It need not be a step.
pub struct Example {
    pub file: &'static str,
    pub text: &'static str,
}

impl Example {
    #[track_caller]
    pub fn content(&self) -> String {
        block_with(self.file, self.text).expect(self.text)
    }
}

/// A page that a test follows from top to bottom. It checks the network after each of the steps
/// that run the pipe.
pub struct Walkthrough<const PIPES: usize>(pub &'static str);

impl<const PIPES: usize> Walkthrough<PIPES> {
    pub fn steps(&self) -> Vec<Step> {
        all_steps(self.0)
    }

    pub fn difference(&self) -> Option<String> {
        let found = self.steps().into_iter().filter(runs_the_pipe).count();
        (found != PIPES).then(|| format!("{}: {found} steps run the pipe, not {PIPES}", self.0))
    }
}

pub fn runs_the_pipe(step: &Step) -> bool {
    matches!(&step.action, Action::Run { script, .. } if script.contains("| kubectl apply"))
}

/// What the tests expect of a page.
pub struct Outline {
    pub file: &'static str,
    /// Each heading that has steps, with their number.
    pub sections: &'static [(&'static str, usize)],
    /// A text from each code block that the tests use in another way.
    pub examples: &'static [&'static str],
}

impl Outline {
    /// A line for each thing in which the page differs.
    pub fn differences(&self) -> Vec<String> {
        let file = self.file;
        let mut unlisted = sections(file);
        let mut differences = Vec::new();
        for (heading, count) in self.sections {
            let found = unlisted.remove(*heading).unwrap_or_default().len();
            if found != *count {
                differences.push(format!(
                    "{file}: `{heading}` has {found} steps, not {count}"
                ));
            }
        }
        for heading in unlisted.keys() {
            differences.push(format!("{file}: `{heading}` has steps, but is not listed"));
        }
        for text in self.examples {
            if block_with(file, text).is_none() {
                differences.push(format!("{file}: no block contains `{text}`"));
            }
        }
        differences
    }
}

fn read(file: &str) -> String {
    std::fs::read_to_string(Path::new(REPOSITORY).join(file)).expect(file)
}

fn all_steps(file: &str) -> Vec<Step> {
    page::steps(&Path::new(REPOSITORY).join(file))
}

/// The steps of a page by heading. Steps in comments are only for the tests without a cluster.
fn sections(file: &str) -> BTreeMap<String, Vec<Step>> {
    let text = read(file);
    let mut sections = BTreeMap::<String, Vec<Step>>::new();
    for step in all_steps(file) {
        let line = step.place.rsplit(':').next().unwrap().parse().unwrap();
        let above: Vec<&str> = text.lines().take(line).collect();
        let last = |start| above.iter().rposition(|line| line.starts_with(start));
        let last_comment_end = above.iter().rposition(|line| line.contains("-->"));
        if last("<!--") <= last_comment_end {
            let heading = above[last("##").unwrap_or(0)].trim_start_matches(['#', ' ']);
            sections.entry(heading.to_owned()).or_default().push(step);
        }
    }
    sections
}

fn block_with(file: &str, text: &str) -> Option<String> {
    let page = read(file);
    let block = page
        .split("```")
        .skip(1)
        .step_by(2)
        .find(|block| block.contains(text))?;
    Some(block.split_once('\n')?.1.to_owned())
}
