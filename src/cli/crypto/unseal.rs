//! `fabkube crypto unseal`.

use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{identity, report};
use fabkube_crypto::UnsealCounts;
use fabkube_diagnostics::words::count;
use fabkube_pipeline::commands;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Your age or SSH private key; repeatable (default: the key or its path in `FABKUBE_IDENTITY`)
    #[arg(short, long, value_name = "FILE")]
    identity: Vec<PathBuf>,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &project_args.project();
        let UnsealCounts {
            restored_keys,
            existing_keys,
            skipped_keys,
        } = project_args.run_and_report(|problems| {
            let files: Vec<_> = self
                .identity
                .iter()
                .map(|file| project_args.user_path(file))
                .collect();
            let identities = if files.is_empty() {
                identity::from_variable()?
            } else {
                identity::from_files(&files)?
            };
            commands::unseal(project, &identities, problems, &TerminalProgress::new())
        })?;

        report::line(format!(
            "restored {} in `{}`; {existing_keys} were already there",
            count(restored_keys, "key"),
            project.crypto_dir().display()
        ));
        if skipped_keys > 0 {
            report::line(format!(
                "note: skipped {} that you cannot open; to deploy, you do not need those of CAs",
                count(skipped_keys, "key")
            ));
        }
        Ok(())
    }
}
