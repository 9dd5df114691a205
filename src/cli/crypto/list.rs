//! `fabkube crypto list`: all certificates of the network and when they expire.

use crate::cli::project_args::ProjectArgs;
use crate::cli::table::Table;
use crate::cli::{print, report};
use clap::ValueEnum;
use fabkube_crypto::{
    Access, Certificate, CertificateEntry, CertificateValidity, DateSelection, EntryRole,
    renewal_help,
};
use fabkube_diagnostics::Stop;
use fabkube_diagnostics::words::count;
use fabkube_fs::to_slash_path;
use fabkube_network::Period;
use fabkube_pipeline::commands;
use fabkube_project::clock;
use fabkube_project::store::Store;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// List only certificates that are due for renewal; exit 1 if there are any. A certificate is
    /// due in the last third of its lifetime, and at most 90 days before its end, or a year for a CA
    #[arg(long, conflicts_with = "expiring")]
    due: bool,
    /// List only certificates that expire within this time, such as `30d`; exit 1 if there are any
    #[arg(long, value_name = "DURATION")]
    expiring: Option<Period>,
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = Format::Table)]
    output: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// A table
    Table,
    /// A table with paths, fingerprints of keys, subjects and host names
    Wide,
    /// JSON, for programs
    Json,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let mut problems = project_args.new_problems();
        let project = project_args.project();
        let result = commands::list_certificates(&project, &mut problems);
        let entries = project_args.reporter.report_result(&mut problems, result)?;

        let now = clock::now();
        let by_date = match self.expiring {
            Some(Period(span)) => Some(DateSelection::Expiring(span)),
            None => self.due.then_some(DateSelection::Due),
        };
        let existing_rows: Vec<CertificateRow<'_>> = entries
            .iter()
            .filter_map(|entry| CertificateRow::from_entry(entry, now))
            .collect();
        let missing_count = entries.len() - existing_rows.len();
        let rows: Vec<CertificateRow<'_>> = existing_rows
            .into_iter()
            .filter(|row| by_date.is_none_or(|selection| row.is_selected(selection, now)))
            .collect();
        let listing = match self.output {
            Format::Table | Format::Wide => certificate_table(&rows, self.output),
            Format::Json => format!(
                "{:#}\n",
                Value::Array(rows.iter().map(CertificateRow::to_json).collect())
            ),
        };
        print(listing)?;
        if by_date.is_none() && self.output != Format::Json {
            print(recipients_table(&Store::open(&project.crypto_dir())?)?)?;
        }

        if missing_count > 0 {
            report::line(format!(
                "{missing_count} of {} expected certificates are missing in `{}`",
                entries.len(),
                project.crypto_dir().display()
            ));
        }

        if let Some(selection) = by_date {
            let has_expiring_certificates = !rows.is_empty();
            if has_expiring_certificates {
                report::line(match selection {
                    DateSelection::Due => format!("{} due for renewal", rows.len()),
                    DateSelection::Expiring(span) => {
                        format!("{} expire within {}", rows.len(), Period(span))
                    }
                });
                let selected: Vec<_> = rows
                    .iter()
                    .filter_map(|row| CertificateValidity::of(row.entry))
                    .collect();
                let all: Vec<_> = entries.iter().filter_map(CertificateValidity::of).collect();
                let help = renewal_help(selection, &selected, &all, now);
                project_args.reporter.print_next_steps(&[help]);
            }
            // Missing certificates also fail the check, because they may have expired.
            if has_expiring_certificates || missing_count > 0 {
                return Err(Stop::Reported.into());
            }
        }
        Ok(problems.stop_on_errors()?)
    }
}

/// Who can unseal the keys; empty if the project seals none.
fn recipients_table(store: &Store) -> Result<String, Stop> {
    let unknown = |reason: &str| Ok(format!("\nwho can unseal the keys is unknown: {reason}\n"));
    let list = match fabkube_crypto::check_list_fits_files(store) {
        Ok(Some(list)) => list,
        Ok(None) if fabkube_crypto::sealed_files(store)?.is_empty() => return Ok(String::new()),
        Ok(None) => return unknown("they were sealed without a list, which `--to` writes"),
        Err(Stop::Refused(problem)) => return unknown(&problem.message),
        Err(stop) => return Err(stop),
    };
    let mut table = Table::new(&["RECIPIENT", "CAN UNSEAL", "PUBLIC KEY"]);
    for entry in list.entries() {
        let access = match entry.access {
            Access::Owner => "all keys",
            Access::Deployer => "all but the CAs' keys",
            Access::Removed => "only older commits",
        };
        table.add_row(&[entry.name.clone(), access.to_owned(), entry.key.clone()]);
    }
    let exception = match fabkube_crypto::count_keys_of_other_lists(store, &list)? {
        0 => String::new(),
        key_count => format!(
            "but others may unseal {} (FK1050)\n",
            count(key_count, "key")
        ),
    };
    Ok(format!("\n{}{exception}", table.text()))
}

/// One row of `crypto list`: an expected certificate that exists, and when it expires.
struct CertificateRow<'a> {
    entry: &'a CertificateEntry,
    certificate: &'a Certificate,
    not_after: String,
    days_left: i64,
}

impl<'a> CertificateRow<'a> {
    fn from_entry(entry: &'a CertificateEntry, now: OffsetDateTime) -> Option<Self> {
        const SECONDS_PER_DAY: i64 = 86_400;

        let certificate = entry.certificate.as_ref()?;
        let not_after = certificate
            .not_after
            .format(&Rfc3339)
            .unwrap_or_else(|_| certificate.not_after.to_string());
        let seconds_left = (certificate.not_after - now).whole_seconds();
        Some(Self {
            entry,
            certificate,
            not_after,
            // Rounded down: a certificate that expired an hour ago has -1 days left, not 0.
            days_left: seconds_left.div_euclid(SECONDS_PER_DAY),
        })
    }

    fn is_selected(&self, selection: DateSelection, now: OffsetDateTime) -> bool {
        selection.includes(self.certificate.lifetime(), now) && !self.entry.is_revoked
    }

    fn to_json(&self) -> Value {
        json!({
            "org": self.entry.org,
            "role": self.entry.role.as_str(),
            "usage": self.entry.usage.as_str(),
            "commonName": self.certificate.common_name,
            "subject": self.certificate.subject_text,
            "sans": self.certificate.sans(),
            "keyAlgorithm": self.certificate.key_kind.to_string(),
            "keyFingerprint": self.certificate.key_fingerprint,
            "notAfter": self.not_after,
            "daysLeft": self.days_left,
            "revoked": self.entry.is_revoked,
            "path": to_slash_path(&self.entry.path),
        })
    }
}

fn certificate_table(rows: &[CertificateRow<'_>], format: Format) -> String {
    let mut headings = vec!["COMMON NAME", "ROLE", "USAGE", "NOT AFTER", "DAYS LEFT"];
    if format == Format::Wide {
        headings.extend(["ORG", "KEY", "PATH", "FINGERPRINT", "SUBJECT", "SANS"]);
    }
    let mut table = Table::new(&headings);

    for CertificateRow {
        entry,
        certificate,
        not_after,
        days_left,
    } in rows
    {
        // An external CA may have issued another common name, so show the configured one as well.
        let mut name = certificate.common_name.clone();
        if name != entry.name && entry.role != EntryRole::Ca {
            name += &format!(" ({})", entry.name);
        }
        let mut cells = vec![
            name,
            entry.role.as_str().to_owned(),
            entry.usage.as_str().to_owned(),
            not_after.clone(),
            if entry.is_revoked {
                "revoked".to_owned()
            } else {
                days_left.to_string()
            },
        ];
        if format == Format::Wide {
            cells.extend([
                entry.org.clone(),
                certificate.key_kind.to_string(),
                to_slash_path(&entry.path),
                certificate.key_fingerprint.clone(),
                certificate.subject_text.clone(),
                certificate.sans().join(","),
            ]);
        }
        table.add_row(&cells);
    }
    table.text()
}
