//! Output formats, and problems for other programs: JSON and GitHub's workflow commands.

use super::report::{self, Reporter};
use super::terminal::Text;
use clap::ValueEnum;
use fabkube_diagnostics::{Place, Problem, Problems, Severity};
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    Text,
    /// An object with the list `problems`
    Json,
    /// Annotations in GitHub Actions
    Github,
}

/// The formats of most commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum TextOrJson {
    Text,
    Json,
}

/// All problems as a text in `format`, ready for stdout.
pub(super) fn format_problems(
    format: Format,
    problems: &Problems,
    reporter: &Reporter,
) -> serde_json::Result<Text> {
    match format {
        Format::Text => Ok(
            report::format_problems(problems, reporter).wrapped(super::terminal::stdout_width())
        ),
        Format::Github => {
            let annotations: String = problems
                .iter()
                .map(|problem| github_annotation(problem, reporter))
                .collect();
            Ok(annotations.into())
        }
        Format::Json => {
            let objects: Vec<_> = problems
                .iter()
                .map(|problem| problem_json(problem, reporter))
                .collect();
            let json = serde_json::to_string_pretty(&json!({ "problems": objects }))?;
            Ok(format!("{json}\n").into())
        }
    }
}

fn problem_json(problem: &Problem, reporter: &Reporter) -> Value {
    let place_json = |place: &Place| json!({ "file": place.source_name(), "line": place.line() });
    json!({
        "code": problem.code.to_string(),
        "severity": problem.severity.to_string(),
        "message": problem.message,
        "help": problem.help.as_ref().map(|help| reporter.format_advice(help)),
        "places": problem.places.iter().map(place_json).collect::<Vec<_>>(),
    })
}

fn message_with_help(problem: &Problem, reporter: &Reporter) -> String {
    match &problem.help {
        Some(help) => format!(
            "{}\nhelp: {}",
            problem.message,
            reporter.format_advice(help)
        ),
        None => problem.message.clone(),
    }
}

/// A problem as a workflow command of GitHub Actions, such as `::error
/// title=FK0103,file=configtx.yaml,line=3::message`.
fn github_annotation(problem: &Problem, reporter: &Reporter) -> String {
    let escape_data = |text: &str| text.replace('%', "%25").replace('\n', "%0A");
    let escape_property = |text: &str| escape_data(text).replace(':', "%3A").replace(',', "%2C");

    let mut properties = format!("title={}", problem.code);
    if let Some(place) = problem.places.first() {
        let file = escape_property(place.source_name());
        properties += &format!(",file={file}");
        if let Some(line) = place.line() {
            properties += &format!(",line={line}");
        }
    }

    let level = match problem.severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Note => "notice",
    };
    format!(
        "::{level} {properties}::{}\n",
        escape_data(&message_with_help(problem, reporter))
    )
}
