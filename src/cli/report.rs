//! Prints to stderr: problems, generated files and the next step.

use crate::diag::{Code, Problem, Problems, Severity, Stop, count};
use anstyle::{AnsiColor, Style};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// `--quiet`: like the choice of colors, it holds for the whole process.
static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// Prints only errors and warnings from now on.
pub fn silence() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

pub fn is_quiet() -> bool {
    IS_QUIET.load(Ordering::Relaxed)
}

/// Prints a line of progress or advice to stderr.
pub fn line(text: &str) {
    if !is_quiet() {
        error(text);
    }
}

/// Prints a line to stderr in any case. A closed stderr is ignored.
pub fn error(text: &str) {
    let _ = writeln!(anstream::stderr(), "{text}");
}

/// Prints all problems of a stage to stderr, and returns its result.
pub fn reported<T>(problems: &Problems, result: Result<T, Stop>) -> anyhow::Result<T> {
    let text = text(problems);
    if !text.is_empty() {
        error(text.trim_end());
    }
    Ok(result?)
}

/// A problem with its parts in color; the stream that it is printed to removes the colors where they are not wanted.
fn in_color(problem: &Problem) -> String {
    let color = match problem.severity {
        Severity::Error => AnsiColor::Red,
        Severity::Warning => AnsiColor::Yellow,
        Severity::Note => AnsiColor::Cyan,
    };
    let paint = |style: Style, text: &str| format!("{style}{text}{style:#}");
    let head = format!("{}[{}]", problem.severity, problem.code);
    let arrow = paint(AnsiColor::Blue.on_default(), "-->");
    let help = paint(AnsiColor::Green.on_default(), "help:");
    problem
        .to_string()
        .replacen(&head, &paint(color.on_default().bold(), &head), 1)
        .replacen("\n  -->", &format!("\n  {arrow}"), 1)
        .replacen("\n  help:", &format!("\n  {help}"), 1)
}

/// All problems, the worst first, after ignored parts of files; and their number. Empty if there are none.
pub fn text(problems: &Problems) -> String {
    let mut text = String::new();
    let shown: &[Severity] = match is_quiet() {
        true => &[Severity::Error, Severity::Warning],
        false => &[Severity::Error, Severity::Warning, Severity::Note],
    };
    let mut sorted: Vec<&Problem> = problems.iter().collect();
    // Ignored parts of files come before the errors that they cause.
    sorted.sort_by_key(|problem| (problem.code != Code::FK0109, problem.severity));
    for problem in sorted {
        if shown.contains(&problem.severity) {
            let _ = writeln!(text, "{}\n", in_color(problem));
        }
    }
    let counts: Vec<String> = shown
        .iter()
        .map(|&severity| (problems.count(severity), severity))
        .filter(|(number, _)| *number > 0)
        .map(|(number, severity)| count(number, &severity.to_string()))
        .collect();
    if !counts.is_empty() {
        let _ = writeln!(text, "{}", counts.join(", "));
    }
    let codes: BTreeSet<Code> = problems
        .iter()
        .filter(|problem| problem.severity == Severity::Error)
        .map(|problem| problem.code)
        .collect();
    let _ = match Vec::from_iter(codes).as_slice() {
        [] => Ok(()),
        [code] => writeln!(text, "`fabkube explain {code}` says more"),
        _ => writeln!(text, "`fabkube explain CODE` says more about each"),
    };
    text
}

/// The most lines about generated files; nobody reads more.
pub const MOST_LINES: usize = 40;

/// Prints new files, which are below `dir`, and other generated things.
pub fn made(dir: &Path, things: &[String]) {
    for thing in things.iter().take(MOST_LINES) {
        line(&format!("generated {}", dir.join(thing).display()));
    }
    if things.len() > MOST_LINES {
        line(&format!(
            "generated {} more in `{}`",
            things.len() - MOST_LINES,
            dir.display()
        ));
    }
}

/// Prints one line about new keys. `folders` are below `dir`.
pub fn keys(dir: &Path, folders: &[String]) {
    match folders {
        [] => {}
        [one] => line(&format!("generated keys in `{}`", dir.join(one).display())),
        _ => line(&format!("generated keys in `{}`", dir.display())),
    }
}

/// Prints the next steps.
pub fn next(steps: &[String]) {
    if !steps.is_empty() {
        line(&format!("next: {}", steps.join("; ")));
    }
}
