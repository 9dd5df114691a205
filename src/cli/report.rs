//! Prints to stderr: problems, generated files and the next step.

use super::terminal::{self, Text, one_line};
use anstyle::AnsiColor;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::command::ProjectSelection;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Severity, Shown, Stop, advice};
use fabkube_pipeline::Additions;
use fabkube_project::Project;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether `--quiet` is set. Like the choice of colors, it holds for the whole process.
static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// Prints messages to stderr, and adds the user's options, such as `-C` and `--context`, to the
/// commands that they suggest. Some of these commands delete data, so none may act on another
/// project or cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct Reporter {
    /// The options to add to suggested commands. The kubeconfig context is set later, because
    /// values.yaml can name it.
    selection: RefCell<ProjectSelection>,
}

impl Reporter {
    pub(super) fn new(selection: ProjectSelection) -> Self {
        Self {
            selection: selection.into(),
        }
    }

    /// Sets the kubeconfig context of suggested commands; `None` means the current one.
    pub(super) fn set_kube_context(&self, context: Option<&str>) {
        self.selection.borrow_mut().context = context.map(str::to_owned);
    }

    /// Returns advice as text, with the user's options in its commands. Prints nothing.
    pub(super) fn format_advice(&self, advice: &Advice) -> String {
        advice.text(&self.selection.borrow())
    }

    /// Prints a line of progress or advice to stderr, unless `--quiet` is set.
    pub(super) fn print_line(&self, advice: impl Into<Advice>) {
        line(self.format_advice(&advice.into()));
    }

    /// Prints an error or a warning to stderr, even with `--quiet`.
    pub(super) fn print_diagnostic(&self, advice: impl Into<Advice>) {
        print_error_or_warning(self.format_advice(&advice.into()));
    }

    /// Prints all problems of a stage, and returns its result.
    pub(super) fn report_result<T>(
        &self,
        problems: &mut Problems,
        result: Result<T, Stop>,
    ) -> anyhow::Result<T> {
        let result = problems.report_refusal(result);
        self.print_problems(problems);
        Ok(result?)
    }

    /// Prints problems to stderr, followed by their number. Prints nothing if there are none.
    pub(super) fn print_problems(&self, problems: &Problems) {
        let text = format_problems(problems, self);
        if !text.is_empty() {
            print_error_or_warning(text.trimmed());
        }
    }

    /// Prints each step as a line that begins with `next:`, unless `--quiet` is set.
    pub(super) fn print_next_steps(&self, steps: &[Advice]) {
        for step in steps {
            self.print_line(advice!("next: {}", *step));
        }
    }
}

/// An error that suggests a command. The program prints it with a [`Reporter`], and exits with 2.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.text_without_options())]
#[cfg_attr(not(feature = "live"), allow(dead_code))]
pub(super) struct ErrorWithAdvice(pub Advice);

/// Turns on `--quiet`: from now on, stderr gets only errors and warnings.
pub(super) fn silence() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

pub(super) fn is_quiet() -> bool {
    IS_QUIET.load(Ordering::Relaxed)
}

/// Prints a line of progress or advice to stderr, unless `--quiet` is set. If it may suggest a
/// command, use a [`Reporter`].
pub(super) fn line(text: impl Into<Text>) {
    if !is_quiet() {
        print_error_or_warning(text);
    }
}

/// Like [`line()`], for a detail that only `--verbose` shows.
pub(super) fn verbose_line(text: impl Into<Text>) {
    if tracing::enabled!(tracing::Level::DEBUG) {
        line(text);
    }
}

/// Prints an error or a warning to stderr, even with `--quiet`. If it may suggest a command, use a
/// [`Reporter`].
pub(super) fn print_error_or_warning(text: impl Into<Text>) {
    let mut text = text.into().wrapped(terminal::stderr_width());
    text.push("\n");
    terminal::eprint(text);
}

/// A problem as colored text: its code, message, places and help. The message and the places can
/// quote anything, so each of them stays on its line.
pub(super) fn format_problem(problem: &Problem, reporter: &Reporter) -> Text {
    let color = match problem.severity {
        Severity::Error => AnsiColor::Red,
        Severity::Warning => AnsiColor::Yellow,
        Severity::Note => AnsiColor::Cyan,
    };
    let mut text = Text::default();
    let label = format!("{}[{}]", problem.severity, problem.code);
    let style = color.on_default().bold();
    text.paint(style, &label);
    text.push(": ").push(one_line(&problem.message));

    if let Some((main_place, other_places)) = problem.places.split_first() {
        if let Some(line) = &problem.excerpt {
            text.push("\n").push(Text::excerpt(main_place, line, style));
        } else {
            text.push("\n  ")
                .paint(AnsiColor::Blue.on_default(), "-->")
                .push(" ")
                .push(one_line(&main_place.to_string()));
        }
        for place in other_places {
            text.push("\n  and ").push(one_line(&place.to_string()));
        }
    }

    if let Some(help) = &problem.help {
        text.push("\n  ")
            .paint(AnsiColor::Green.on_default(), "help:");
        let indented_help = reporter.format_advice(help).replace('\n', "\n        ");
        text.push(" ").push(indented_help);
    }
    text
}

/// Problems as colored text, the worst first, followed by their number. Leaves out the notes that
/// `--quiet` or an error hides. Empty if there is nothing to show.
pub(super) fn format_problems(problems: &Problems, reporter: &Reporter) -> Text {
    let mut text = Text::default();
    let error_places: BTreeSet<&Place> = problems
        .iter()
        .filter(|problem| problem.severity == Severity::Error)
        .flat_map(|error| &error.places)
        .collect();
    let has_errors = problems.has_errors();
    let mut visible_problems: Vec<&Problem> = problems
        .iter()
        .filter(|problem| {
            // After an error, only a note about the same line helps the reader.
            let is_relevant = !has_errors
                || problem
                    .places
                    .iter()
                    .any(|place| error_places.contains(place));
            let is_silenced = is_quiet() && !problem.code.is_shown(Shown::WhenQuiet);
            problem.severity != Severity::Note
                || problem.code.is_shown(Shown::Always)
                || (is_relevant && !is_silenced)
        })
        .collect();
    // Ignored YAML documents come before the errors that they cause.
    visible_problems.sort_by_key(|problem| {
        let comes_first = matches!(problem.code, Code::SeveralDocuments | Code::UnreadText);
        (!comes_first, problem.severity)
    });

    let mut counts_by_severity = BTreeMap::<Severity, usize>::new();
    for problem in &visible_problems {
        *counts_by_severity.entry(problem.severity).or_default() += 1;
    }

    // Problems with the same code and help usually have one cause, so they share that help.
    let mut groups: Vec<Vec<&Problem>> = Vec::new();
    let mut group_by_cause = BTreeMap::new();
    for problem in visible_problems {
        let help = problem
            .help
            .as_ref()
            .map(|help| reporter.format_advice(help));
        let cause = (problem.code, problem.severity, help);
        let index = *group_by_cause.entry(cause).or_insert(groups.len());
        match groups.get_mut(index) {
            Some(group) => group.push(problem),
            None => groups.push(vec![problem]),
        }
    }
    for group in groups {
        for (index, &problem) in group.iter().enumerate() {
            let mut problem = problem.clone();
            if index + 1 < group.len() {
                problem.help = None;
            }
            text.push(format_problem(&problem, reporter)).push("\n");
        }
        text.push("\n");
    }

    let totals: Vec<String> = counts_by_severity
        .iter()
        .map(|(severity, number)| count(*number, &severity.to_string()))
        .collect();
    if !totals.is_empty() {
        text.push(totals.join(", ")).push("\n");
    }

    if let Some(hint) = explain_command_hint(problems) {
        text.push(hint);
    }
    text
}

fn explain_command_hint(problems: &Problems) -> Option<String> {
    let error_codes: BTreeSet<Code> = problems
        .iter()
        .filter(|problem| problem.severity == Severity::Error)
        .map(|problem| problem.code)
        .collect();
    let first_code = error_codes.first()?;
    if error_codes.len() == 1 {
        Some(format!("`fabkube explain {first_code}` says more\n"))
    } else {
        Some("`fabkube explain CODE` says more about each\n".to_owned())
    }
}

/// The maximum number of lines in a printed list, such as that of generated files.
pub(super) const MAX_LIST_LINES: usize = 40;

/// Like [`list_generated_in`], for things that are not below one folder.
pub(super) fn list_generated(things: &[String]) {
    list_generated_in(Path::new(""), things);
}

/// Prints a line `generated …` for each of `things`, and only a count after [`MAX_LIST_LINES`]. The
/// things are paths below `dir`; with an empty `dir`, they can be any text.
pub(super) fn list_generated_in(dir: &Path, things: &[String]) {
    for thing in things.iter().take(MAX_LIST_LINES) {
        line(format!("generated {}", dir.join(thing).display()));
    }
    if things.len() > MAX_LIST_LINES {
        line(format!(
            "generated {} more in `{}`",
            things.len() - MAX_LIST_LINES,
            dir.display()
        ));
    }
}

/// Prints a line for each new block and node port, and one line for all new keys.
pub(super) fn list_additions(project: &Project, additions: &Additions) {
    let dir = project.crypto_dir();
    match &additions.keys[..] {
        [] => {}
        [key_path] => line(format!(
            "generated keys in `{}`",
            dir.join(key_path).display()
        )),
        _ => line(format!("generated keys in `{}`", dir.display())),
    }
    if additions.sealed_keys > 0 {
        line(format!("sealed {}", count(additions.sealed_keys, "key")));
    }
    list_generated(&additions.blocks);
    list_generated(&additions.ports);
}
