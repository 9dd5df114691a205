//! `fabkube crypto restore`: the way back from `--new-network`.

use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{advice, command};
use fabkube_pipeline::{Saved, commands};
use fabkube_project::Project;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// A folder `replaced-DATE` in `crypto-config`
    folder: PathBuf,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = project_args.project();
        let archive_dir = project_args.run_and_report(|_| {
            commands::restore(&project, &self.folder, &TerminalProgress::new())
        })?;

        report::line(format!(
            "restored the keys, blocks and lock file of `{}`",
            self.folder.display()
        ));
        report_archive_dir(&project, &archive_dir);
        report::line("next: undo any later edits of your YAML files, and render again");
        report::line(
            "next: repeat any later revocations; from a Fabric CA, get its list again with \
             `fabric-ca-client gencrl`",
        );
        Ok(())
    }
}

fn report_archive_dir(project: &Project, name: &Path) {
    report::line(format!(
        "kept the earlier files in `{}`, which git ignores",
        project.crypto_dir().join(name).display()
    ));
}

/// Prints what `--new-network` has replaced, and the command that restores it. Prints nothing if no
/// files were replaced.
pub(in crate::cli) fn report_if_network_replaced(
    project: &Project,
    saved: &Saved,
    project_args: &ProjectArgs,
) {
    const MAX_LISTED_ORGS: usize = 5;

    let Some(archive_dir) = &saved.replaced_network_dir else {
        return;
    };

    let orgs_with_new_cas = &saved.additions.replaced_cas;
    if !orgs_with_new_cas.is_empty() {
        let org_list = list_at_most(MAX_LISTED_ORGS, orgs_with_new_cas.iter());
        report::line(format!("generated new self-signed CAs for {org_list}"));
    }
    for channel in &saved.additions.channels_with_kept_block {
        project_args.reporter.print_line(advice!(
            "note: the genesis block of `{channel}` stays, because other companies share it; to \
             give it up, run {}",
            command::fabkube("crypto generate --new-network")
        ));
    }

    report_archive_dir(project, archive_dir);
    project_args.reporter.print_line(advice!(
        "note: to go back to the old network, run {}, and undo your edits",
        command::fabkube(format!(
            "crypto restore {}",
            command::shell_quoted_path(archive_dir.display())
        ))
    ));
}
