//! Prints to stderr: problems, generated files and the next step.

use super::project_args::option;
use super::terminal::{self, Text, one_line};
use anstyle::AnsiColor;
use fabkube_generate::pipeline::Additions;
use fabkube_model::diag::{Code, Problem, Problems, Severity, Stop, count};
use fabkube_model::project::Project;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock};

/// `--quiet`: like the choice of colors, it holds for the whole process.
static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// The option of kubectl for the cluster that the command uses; empty for the current context.
static KUBECTL_OPTION: Mutex<String> = Mutex::new(String::new());

/// Adds a context to the kubectl commands in all later messages. Remedies come from all layers, and
/// some delete data, so none of them may act on another cluster.
pub fn set_context(context: Option<&str>) {
    if let Ok(mut known) = KUBECTL_OPTION.lock() {
        *known = context.map_or(String::new(), |name| option("--context", name));
    }
}

/// `-e`.
static ENVIRONMENT: OnceLock<String> = OnceLock::new();

/// Adds an environment to fabkube's commands in all later messages, for the same reason.
pub fn set_environment(name: &str) {
    ENVIRONMENT.get_or_init(|| name.to_owned());
}

/// Adds `-e` to the quoted commands that need it. It comes first, because a command can end with a
/// pipe, or with the arguments of another program.
pub fn in_environment(mut text: Text, name: &str) -> Text {
    // Other companies run the first two, in their own projects.
    let independent = [
        "apply --proposal",
        "export --channel",
        "explain",
        "init",
        "values",
        "schema",
        "templates",
    ];
    for rest in text.to_string().split("`fabkube ").skip(1) {
        if let Some((command, _)) = rest.split_once('`')
            && !command.split(' ').any(|word| word == "-e")
            && !independent.iter().any(|word| command.starts_with(word))
        {
            text = text.replace(
                &format!("`fabkube {command}`"),
                &format!("`fabkube -e {name} {command}`"),
            );
        }
    }
    text
}

/// With the selected environment and context in its commands.
pub fn with_context(mut text: Text) -> Text {
    if let Some(name) = ENVIRONMENT.get() {
        text = in_environment(text, name);
    }
    if let Ok(option) = KUBECTL_OPTION.lock() {
        for start in ["`kubectl", "| kubectl"] {
            let plain = format!("{start} ");
            let whole = format!("{start}{option} ");
            text = text.replace(&whole, &plain).replace(&plain, &whole);
        }
    }
    text
}

/// Prints only errors and warnings from now on.
pub fn silence() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

pub fn is_quiet() -> bool {
    IS_QUIET.load(Ordering::Relaxed)
}

/// Prints a line of progress or advice to stderr.
pub fn line(text: impl Into<Text>) {
    if !is_quiet() {
        error(text);
    }
}

/// Prints a line to stderr in any case.
pub fn error(text: impl Into<Text>) {
    let mut text = with_context(text.into()).wrapped(terminal::error_width());
    text.push("\n");
    terminal::eprint(text);
}

/// Prints all problems of a stage to stderr, and returns its result.
pub fn reported<T>(problems: &mut Problems, result: Result<T, Stop>) -> anyhow::Result<T> {
    let result = problems.absorb(result);
    self::problems(problems);
    Ok(result?)
}

/// Prints problems to stderr, if there are any.
pub fn problems(problems: &Problems) {
    let text = text(problems);
    if !text.is_empty() {
        error(text.trimmed());
    }
}

/// A problem with its parts in color. Its message and places can quote anything, so each of them
/// stays on its line.
pub fn in_color(problem: &Problem) -> Text {
    let color = match problem.severity {
        Severity::Error => AnsiColor::Red,
        Severity::Warning => AnsiColor::Yellow,
        Severity::Note => AnsiColor::Cyan,
    };
    let mut text = Text::default();
    let head = format!("{}[{}]", problem.severity, problem.code);
    text.paint(color.on_default().bold(), &head);
    text.push(": ").push(one_line(&problem.message));
    for (index, place) in problem.places.iter().enumerate() {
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
pub fn text(problems: &Problems) -> Text {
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
pub const MOST_LINES: usize = 40;

/// Prints new files, which are below `dir`, and other generated things.
pub fn made(dir: &Path, things: &[String]) {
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
pub fn additions(project: &Project, additions: &Additions) {
    let dir = project.crypto_store();
    match &additions.keys[..] {
        [] => {}
        [one] => line(format!("generated keys in `{}`", dir.join(one).display())),
        _ => line(format!("generated keys in `{}`", dir.display())),
    }
    made(Path::new(""), &additions.blocks);
    made(Path::new(""), &additions.ports);
}

/// Prints the next steps.
pub fn next(steps: &[String]) {
    for step in steps {
        line(format!("next: {step}"));
    }
}
