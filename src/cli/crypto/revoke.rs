//! `fabkube crypto revoke`.

use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use crate::cli::terminal::one_line;
use fabkube_crypto::{RevocationSelection, Revoked};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{advice, command};
use fabkube_pipeline::commands;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Common names, or files with certificates
    #[arg(value_name = "NAME", required_unless_present = "removed")]
    names: Vec<String>,
    /// Revoke all users who have left your files
    #[arg(long)]
    removed: bool,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let revocations = project_args.run_and_report(|problems| {
            commands::revoke(
                &project_args.project(),
                RevocationSelection {
                    names: &self.names,
                    includes_removed_users: self.removed,
                },
                problems,
                &TerminalProgress::new(),
            )
        })?;

        if revocations.is_empty() {
            project_args.reporter.print_line(advice!(
                "the project knows no valid certificate of a user who has left; after a `git \
                 revert`, {} with the deployed commit says how to get one back",
                command::fabkube("diff COMMIT")
            ));
            return Ok(());
        }
        for revocation in &revocations {
            report::line(newly_revoked_message(revocation).unwrap_or_else(|| {
                let holder = one_line(&revocation.holder);
                format!("the certificates of `{holder}` are already revoked")
            }));
        }
        report_next_steps(project_args, &revocations);
        Ok(())
    }
}

/// The message that says how many certificates of a holder were revoked, and in which revocation
/// list. `None` if nothing new was revoked.
pub(super) fn newly_revoked_message(revocation: &Revoked) -> Option<String> {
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
    let apply_command = command::apply();
    let apply_advice = if awaits_ca {
        advice!(
            "the old keys work until their CA has revoked them, and you run {}",
            apply_command
        )
    } else {
        advice!("the old keys work until you run {}", apply_command)
    };
    project_args.reporter.print_next_steps(&[
        apply_advice,
        advice!(
            "then run {}, because older backups still accept them",
            command::on_cluster("backup create")
        ),
    ]);
}
