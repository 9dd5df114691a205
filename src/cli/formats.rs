//! Output formats, and problems for other programs: JSON, SARIF (code scanning) and GitHub's
//! workflow commands.

use super::terminal::Text;
use clap::ValueEnum;
use fabkube_model::diag::{Code, Place, Problem, Problems, Severity};
use serde_json::{Value, json};
use std::path::Path;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    Text,
    /// An object with the list `problems`
    Json,
    /// SARIF 2.1.0, for code scanning
    Sarif,
    /// Annotations in GitHub Actions
    Github,
}

/// The formats of most commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum TextOrJson {
    Text,
    Json,
}

/// All problems in a format.
pub fn text(format: Format, problems: &Problems) -> serde_json::Result<Text> {
    let value = match format {
        Format::Text => return Ok(super::report::text(problems).wrapped(super::terminal::width())),
        Format::Github => return Ok(problems.iter().map(annotation).collect::<String>().into()),
        Format::Json => json!({ "problems": problems.iter().map(object).collect::<Vec<_>>() }),
        Format::Sarif => sarif(problems),
    };
    Ok((serde_json::to_string_pretty(&value)? + "\n").into())
}

fn object(problem: &Problem) -> Value {
    let place = |place: &Place| json!({ "file": place.name(), "line": place.line() });
    json!({
        "code": problem.code.to_string(),
        "severity": problem.severity.to_string(),
        "message": problem.message,
        "help": problem.help,
        "places": problem.places.iter().map(place).collect::<Vec<_>>(),
    })
}

/// Message and remedy as one text.
fn whole(problem: &Problem) -> String {
    match &problem.help {
        Some(help) => format!("{}\nhelp: {help}", problem.message),
        None => problem.message.clone(),
    }
}

/// `::error file=configtx.yaml,line=3,title=FK0103::message`, as GitHub's "Workflow commands" page
/// describes it.
fn annotation(problem: &Problem) -> String {
    let escaped = |text: &str| text.replace('%', "%25").replace('\n', "%0A");
    let mut properties = format!("title={}", problem.code);
    if let Some(place) = problem.places.first() {
        let file = escaped(place.name())
            .replace(':', "%3A")
            .replace(',', "%2C");
        properties += &format!(",file={file}");
        if let Some(line) = place.line() {
            properties += &format!(",line={line}");
        }
    }
    let command = match problem.severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Note => "notice",
    };
    format!("::{command} {properties}::{}\n", escaped(&whole(problem)))
}

/// SARIF 2.1.0, with a rule for each code that is reported.
fn sarif(problems: &Problems) -> Value {
    let mut codes: Vec<Code> = problems.iter().map(|problem| problem.code).collect();
    codes.sort_unstable();
    codes.dedup();
    let rule = |code: &Code| {
        json!({
            "id": code.to_string(),
            "shortDescription": { "text": code.title() },
            "fullDescription": { "text": code.explanation() },
            "defaultConfiguration": { "level": code.severity().to_string() },
        })
    };
    let result = |problem: &Problem| {
        json!({
            "ruleId": problem.code.to_string(),
            "level": problem.severity.to_string(),
            "message": { "text": whole(problem) },
            "locations": problem.places.iter().filter_map(location).collect::<Vec<_>>(),
        })
    };
    json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "fabkube",
                "version": env!("CARGO_PKG_VERSION"),
                "rules": codes.iter().map(rule).collect::<Vec<_>>(),
            }},
            "results": problems.iter().map(result).collect::<Vec<_>>(),
        }],
    })
}

/// Only files have a location; options of the command line have none.
fn location(place: &Place) -> Option<Value> {
    if !Path::new(place.name()).exists() {
        return None;
    }
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~/".contains(&byte);
    let uri: String = place
        .name()
        .bytes()
        .map(|byte| match is_plain(byte) {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        })
        .collect();
    let mut physical = json!({ "artifactLocation": { "uri": uri } });
    if let Some(line) = place.line() {
        physical["region"] = json!({ "startLine": line });
    }
    Some(json!({ "physicalLocation": physical }))
}
