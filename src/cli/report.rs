//! Prints to stderr: problems, generated files and the next step.

use super::Cli;
use super::project_args::option;
use super::terminal::{self, Text, one_line};
use anstyle::AnsiColor;
use clap::Parser;
use fabkube_generate::pipeline::Additions;
use fabkube_model::{Code, Problem, Problems, Project, Severity, Stop, count};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

/// `--quiet`: like the choice of colors, it holds for the whole process.
static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// Prints messages that may suggest commands. Remedies come from all layers, and some delete data,
/// so none of them may act on another environment or cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct Reporter {
    environment: Option<String>,
    /// Clones share it, because the log starts before values.yaml has named the context.
    kubectl_option: Arc<Mutex<String>>,
}

impl Reporter {
    /// A reporter for the environment of `-e`, and the current context.
    pub(super) fn new(environment: Option<&str>) -> Self {
        Self {
            environment: environment.map(str::to_owned),
            ..Self::default()
        }
    }

    /// Selects the context of kubectl's commands; `None` means the current one.
    pub(super) fn set_context(&self, context: Option<&str>) {
        if let Ok(mut known) = self.kubectl_option.lock() {
            *known = context.map_or(String::new(), |name| option("--context", name));
        }
    }

    /// Adds `-e` and `--context` to the quoted commands that need them. They come first, because a
    /// command can end with a pipe, or with the arguments of another program.
    pub(super) fn complete(&self, text: impl Into<Text>) -> Text {
        let mut text: Text = text.into();
        for rest in text.to_string().split("`fabkube ").skip(1) {
            if let Some(name) = &self.environment
                && let Some((arguments, _)) = rest.split_once('`')
                && lacks_environment(arguments)
            {
                let whole = format!("`fabkube -e {name} {arguments}`");
                text = text.replace(&format!("`fabkube {arguments}`"), &whole);
            }
        }
        if let Ok(option) = self.kubectl_option.lock() {
            for start in ["`kubectl", "| kubectl"] {
                let plain = format!("{start} ");
                let whole = format!("{start}{option} ");
                text = text.replace(&whole, &plain).replace(&plain, &whole);
            }
        }
        text
    }

    /// Prints a line of progress or advice.
    pub(super) fn line(&self, text: impl Into<Text>) {
        line(self.complete(text));
    }

    /// Prints a line in any case.
    pub(super) fn error(&self, text: impl Into<Text>) {
        error(self.complete(text));
    }

    /// Prints all problems of a stage, and returns its result.
    pub(super) fn reported<T>(
        &self,
        found: &mut Problems,
        result: Result<T, Stop>,
    ) -> anyhow::Result<T> {
        let result = found.absorb(result);
        self.problems(found);
        Ok(result?)
    }

    /// Prints problems, if there are any.
    pub(super) fn problems(&self, problems: &Problems) {
        let text = text(problems);
        if !text.is_empty() {
            self.error(text.trimmed());
        }
    }

    /// Prints the next steps.
    pub(super) fn next(&self, steps: &[String]) {
        for step in steps {
            self.line(format!("next: {step}"));
        }
    }
}

fn lacks_environment(arguments: &str) -> bool {
    let mut words = ["fabkube"].into_iter().chain(arguments.split(' '));
    match Cli::try_parse_from(words.clone()) {
        Ok(cli) => cli.project.environment.is_none() && cli.command.needs_environment(),
        // The command has a pipe or a placeholder. A needless `-e` is safer than a missing one.
        Err(_) => !words.any(|word| word == "-e"),
    }
}

/// Prints only errors and warnings from now on.
pub(super) fn silence() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

pub(super) fn is_quiet() -> bool {
    IS_QUIET.load(Ordering::Relaxed)
}

/// Prints a line of progress or advice. If it may suggest a command, use a [`Reporter`].
pub(super) fn line(text: impl Into<Text>) {
    if !is_quiet() {
        error(text);
    }
}

/// The same, even with `--quiet`.
pub(super) fn error(text: impl Into<Text>) {
    let mut text = text.into().wrapped(terminal::error_width());
    text.push("\n");
    terminal::eprint(text);
}

/// A problem with its parts in color. Its message and places can quote anything, so each of them
/// stays on its line.
pub(super) fn in_color(problem: &Problem) -> Text {
    let color = match problem.severity {
        Severity::Error => AnsiColor::Red,
        Severity::Warning => AnsiColor::Yellow,
        Severity::Note => AnsiColor::Cyan,
    };
    let mut text = Text::default();
    let head = format!("{}[{}]", problem.severity, problem.code);
    let style = color.on_default().bold();
    text.paint(style, &head);
    text.push(": ").push(one_line(&problem.message));
    for (index, place) in problem.places.iter().enumerate() {
        if index == 0
            && let Some(line) = &problem.excerpt
        {
            text.push("\n").push(Text::excerpt(place, line, style));
            continue;
        }
        match index {
            0 => text.push("\n  ").paint(AnsiColor::Blue.on_default(), "-->"),
            _ => text.push("\n  and"),
        };
        text.push(" ").push(one_line(&place.to_string()));
    }
    if let Some(help) = &problem.help {
        text.push("\n  ")
            .paint(AnsiColor::Green.on_default(), "help:");
        text.push(" ").push(help.replace('\n', "\n        "));
    }
    text
}

/// All problems, the worst first, after ignored parts of files; and their number. Empty if there
/// are none.
pub(super) fn text(problems: &Problems) -> Text {
    let mut text = Text::default();
    let mut shown = vec![Severity::Error, Severity::Warning];
    if !is_quiet() {
        shown.push(Severity::Note);
    }
    let mut sorted: Vec<&Problem> = problems.iter().collect();
    // Ignored parts of files come before the errors that they cause.
    sorted.sort_by_key(|problem| (problem.code != Code::SeveralDocuments, problem.severity));
    for problem in sorted {
        if shown.contains(&problem.severity) {
            text.push(in_color(problem)).push("\n\n");
        }
    }
    let counts: Vec<String> = shown
        .iter()
        .map(|&severity| (problems.count(severity), severity))
        .filter(|(number, _)| *number > 0)
        .map(|(number, severity)| count(number, &severity.to_string()))
        .collect();
    if !counts.is_empty() {
        text.push(counts.join(", ")).push("\n");
    }
    let codes: BTreeSet<Code> = problems
        .iter()
        .filter(|problem| problem.severity == Severity::Error)
        .map(|problem| problem.code)
        .collect();
    text.push(match codes.into_iter().collect::<Vec<_>>().as_slice() {
        [] => String::new(),
        [code] => format!("`fabkube explain {code}` says more\n"),
        _ => "`fabkube explain CODE` says more about each\n".to_owned(),
    });
    text
}

/// The most lines about generated files; nobody reads more.
pub(super) const MOST_LINES: usize = 40;

/// Prints new files, which are below `dir`, and other generated things.
pub(super) fn made(dir: &Path, things: &[String]) {
    for thing in things.iter().take(MOST_LINES) {
        line(format!("generated {}", dir.join(thing).display()));
    }
    if things.len() > MOST_LINES {
        line(format!(
            "generated {} more in `{}`",
            things.len() - MOST_LINES,
            dir.display()
        ));
    }
}

/// Prints new blocks and node ports, and one line about new keys.
pub(super) fn additions(project: &Project, additions: &Additions) {
    let dir = project.crypto_store();
    match &additions.keys[..] {
        [] => {}
        [one] => line(format!("generated keys in `{}`", dir.join(one).display())),
        _ => line(format!("generated keys in `{}`", dir.display())),
    }
    made(Path::new(""), &additions.blocks);
    made(Path::new(""), &additions.ports);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_for_our_network_get_its_options() {
        let reporter = Reporter::new(Some("a"));
        reporter.clone().set_context(Some("b"));
        for whole in [
            "`fabkube -e a render | kubectl --context b apply -f -`, `fabkube -e a check`",
            "`fabkube explain`, `fabkube explain CODE`, `fabkube templates list`, `fabkube init`",
            "`fabkube -e a export`, `fabkube export --channel NAME`",
            #[cfg(feature = "live")]
            "`fabkube -e a apply`, `fabkube apply --proposal FILE`",
        ] {
            let plain = whole.replace(" -e a", "").replace(" --context b", "");
            assert_eq!(reporter.complete(plain).to_string(), whole);
            assert_eq!(reporter.complete(whole).to_string(), whole);
        }
    }
}
