//! `fabkube backup`. Only `trust` is part of the generator.

use super::live;
use super::project_args::ProjectArgs;
use fabkube_crypto::Recipient;
use fabkube_diagnostics::advice;
use fabkube_pipeline::commands;

#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    #[command(flatten)]
    Live(live::Backup),
    /// Confirm the key for backups, after you have replaced an administrator's key by hand
    #[command(
        after_help = "Examples:\n  fabkube backup trust age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
    )]
    Trust {
        /// The last line of `crypto-config/backup.pub`, from a commit that you trust
        key: Recipient,
    },
}

impl Command {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        match self {
            Self::Live(command) => command.run(project_args),
            Self::Trust { key } => {
                let project = &project_args.project();
                project_args.run_and_report(|problems| {
                    commands::trust_backup_key(project, key, problems)
                })?;
                project_args
                    .reporter
                    .print_next_steps(&[advice!("commit `backup.pub`")]);
                Ok(())
            }
        }
    }
}
