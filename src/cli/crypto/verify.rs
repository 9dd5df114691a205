//! `fabkube crypto verify`: reports the certificates that Fabric would refuse.

use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_crypto::KeyRequirement;
use fabkube_diagnostics::words::count;
use fabkube_pipeline::commands;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Ignore missing private keys (default: report them if an organization has only some of its
    /// keys)
    #[arg(long)]
    without_keys: bool,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let key_requirement = if self.without_keys {
            KeyRequirement::Optional
        } else {
            KeyRequirement::AllOrNone
        };
        let certificate_count = project_args.run_and_report(|problems| {
            let certificate_count =
                commands::verify_keys(&project_args.project(), key_requirement, problems)?;
            problems.stop_on_errors()?;
            Ok(certificate_count)
        })?;
        report::line(format!(
            "checked {}",
            count(certificate_count, "certificate")
        ));
        Ok(())
    }
}
