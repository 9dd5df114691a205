//! `fabkube crypto verify`: all certificates of the network with their problems.

use crate::cli::project_args::ProjectArgs;
use crate::cli::table::Table;
use crate::cli::{print, report};
use clap::ValueEnum;
use fabkube_generate::crypto::{Row, Subject, Verified};
use fabkube_generate::pipeline;
use fabkube_model::diag::{Place, Problem, Severity};
use fabkube_model::fs::slashed;
use fabkube_model::store::Keys;
use serde_json::{Value, json};

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Ignore missing private keys (default: report them if an organization has only some of its
    /// keys)
    #[arg(long)]
    without_keys: bool,
    /// The output format
    #[arg(short, long, value_enum, default_value_t = Format::Table)]
    output: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// A table; problems are printed to stderr
    Table,
    /// JSON with all problems, for programs
    Json,
}

impl Args {
    pub fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let keys = if self.without_keys {
            Keys::NotNeeded
        } else {
            Keys::WhereAnyAre
        };
        let mut problems = project.problems();
        let verified = match pipeline::verify(&project.project(None), keys, &mut problems) {
            Ok(verified) => verified,
            Err(stop) => return report::reported(&mut problems, Err(stop)),
        };
        if self.output == Format::Json {
            print(format!("{:#}\n", json(&verified)))?;
            return Ok(problems.stop_on_errors()?);
        }
        print(table(&verified))?;
        report::reported(&mut problems, Ok(()))?;
        let here = verified.rows.iter().filter(|row| !is_missing(&row.subject));
        let right = here
            .clone()
            .filter(|row| row.problems.is_empty() && !is_revoked(&row.subject))
            .count();
        let revoked = match here.clone().filter(|row| is_revoked(&row.subject)).count() {
            0 => String::new(),
            number => format!("; revoked: {number}"),
        };
        report::line(format!(
            "{right} of {} certificates and MSP folders are valid{revoked}",
            here.count()
        ));
        Ok(problems.stop_on_errors()?)
    }
}

/// Org, role, usage and name of a row.
fn words(subject: &Subject) -> [&str; 4] {
    match subject {
        Subject::Certificate(entry) => [
            &entry.org,
            entry.role.as_str(),
            entry.usage.as_str(),
            &entry.name,
        ],
        Subject::Msp { org, .. } => [org, "org", "msp", org],
    }
}

fn is_missing(subject: &Subject) -> bool {
    match subject {
        Subject::Certificate(entry) => entry.certificate.is_none(),
        Subject::Msp { is_here, .. } => !is_here,
    }
}

fn is_revoked(subject: &Subject) -> bool {
    matches!(subject, Subject::Certificate(entry) if entry.is_revoked)
}

fn table(verified: &Verified) -> String {
    let mut table = Table::new(&["NAME", "ROLE", "USAGE", "VERDICT"]);
    for Row { subject, problems } in &verified.rows {
        let mut codes: Vec<String> = problems
            .iter()
            .map(|problem| format!("{} {}", problem.severity, problem.code))
            .collect();
        codes.dedup();
        let verdict = match codes.is_empty() {
            false => codes.join(", "),
            true if is_missing(subject) => "missing".to_owned(),
            true if is_revoked(subject) => "revoked".to_owned(),
            true => "ok".to_owned(),
        };
        let [_, role, usage, name] = words(subject);
        table.row(&[name, role, usage, &verdict].map(str::to_owned));
    }
    table.text()
}

fn json(verified: &Verified) -> Value {
    let identity = |row: &Row| {
        let Row { subject, problems } = row;
        let [org, role, usage, name] = words(subject);
        let verdict = match problems.iter().map(|problem| problem.severity).min() {
            _ if is_revoked(subject) => "revoked",
            Some(Severity::Error) => "error",
            Some(Severity::Warning) => "warning",
            _ if is_missing(subject) => "missing",
            _ => "ok",
        };
        json!({
            "org": org,
            "role": role,
            "usage": usage,
            "name": name,
            "path": slashed(subject.path()),
            "verdict": verdict,
            "problems": problems.iter().map(problem).collect::<Vec<_>>(),
        })
    };
    json!({
        "identities": verified.rows.iter().map(identity).collect::<Vec<_>>(),
        "problems": verified.others.iter().map(problem).collect::<Vec<_>>(),
    })
}

fn problem(problem: &Problem) -> Value {
    let Problem {
        code,
        severity,
        places,
        message,
        help,
    } = problem;
    json!({
        "code": code.to_string(),
        "severity": severity.to_string(),
        "message": message,
        "places": places.iter().map(Place::to_string).collect::<Vec<_>>(),
        "help": help,
    })
}
