//! `fabkube crypto revoke`.

use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use crate::cli::terminal::one_line;
use fabkube_generate::commands;
use fabkube_generate::crypto::Revoked;
use fabkube_model::words::count;
use fabkube_model::{advice, command};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Common names, or files with certificates
    #[arg(value_name = "NAME", required = true)]
    names: Vec<String>,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let revocations = project_args.run_and_report(|problems| {
            commands::revoke(
                &project_args.project(),
                &self.names,
                problems,
                &TerminalProgress::new(),
            )
        })?;

        for revocation in &revocations {
            if let Some(message) = revocation_message(revocation) {
                report::line(message);
            } else {
                let holder = one_line(&revocation.holder);
                report::line(format!(
                    "the certificates of `{holder}` are already revoked"
                ));
            }
        }
        report_next_steps(project_args, &revocations);
        Ok(())
    }
}

/// The message that says how many certificates of a holder were revoked, and in which revocation
/// list. `None` if nothing new was revoked.
pub(super) fn revocation_message(revocation: &Revoked) -> Option<String> {
    let certificates = count(revocation.certificate_count, "certificate");
    let crl_path = revocation.crl_path.as_ref()?;
    Some(format!(
        "revoked {certificates} of `{}` in {}",
        one_line(&revocation.holder),
        crl_path.display()
    ))
}

/// Prints the steps that follow a revocation: `apply`, and then a new backup.
pub(super) fn report_next_steps<'a>(
    project_args: &ProjectArgs,
    revocations: impl IntoIterator<Item = &'a Revoked>,
) {
    let awaits_ca = revocations
        .into_iter()
        .any(|revocation| revocation.needs_revocation_at_ca);
    let ca_clause = if awaits_ca {
        "their CA has revoked them, and "
    } else {
        ""
    };
    project_args.reporter.print_next_steps(&[
        advice!(
            "the old keys work until {ca_clause}you run {}",
            command::apply()
        ),
        advice!(
            "then run {}, because older backups still accept them",
            command::on_cluster("backup create")
        ),
    ]);
}
