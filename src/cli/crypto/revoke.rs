//! `fabkube crypto revoke`.

use crate::cli::progress::Bar;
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
    pub(crate) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let all = project.reported(|problems| {
            commands::revoke(&project.project(None), &self.names, problems, &Bar::new())
        })?;
        for revoked in &all {
            let known = || {
                let holder = one_line(&revoked.holder);
                format!("the certificates of `{holder}` are already revoked")
            };
            report::line(line(revoked).unwrap_or_else(known));
        }
        report_next_steps(project, &all);
        Ok(())
    }
}

/// The message that says how many certificates of a holder were revoked, and in which revocation
/// list. `None` if nothing new was revoked.
pub(super) fn line(revoked: &Revoked) -> Option<String> {
    let number = count(revoked.certificates, "certificate");
    let list = revoked.list.as_ref()?;
    Some(format!(
        "revoked {number} of `{}` in {}",
        one_line(&revoked.holder),
        list.display()
    ))
}

/// Prints the steps that follow a revocation: `apply`, and then a new backup.
pub(super) fn report_next_steps<'a>(
    project: &ProjectArgs,
    all: impl IntoIterator<Item = &'a Revoked>,
) {
    let at_ca = if all.into_iter().any(|revoked| revoked.awaits_ca) {
        "their CA has revoked them, and "
    } else {
        ""
    };
    project.reporter.next(&[
        advice!(
            "the old keys work until {at_ca}you run {}",
            command::apply()
        ),
        advice!(
            "then run {}, because older backups still accept them",
            command::on_cluster("backup create")
        ),
    ]);
}
