//! `fabkube channel anchors`: the transaction that sets the anchor peers of an org.

use super::choice::ChannelArgs;
use crate::cli::output::{Output, check_output_is_new};
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_pipeline::commands;
use fabkube_project::Project;

#[derive(Debug, clap::Args)]
pub(crate) struct Anchors {
    #[command(flatten)]
    channel_args: ChannelArgs,
    /// The organization, by name or MSP ID
    #[arg(long, value_name = "ORG")]
    org: String,
    /// Use the hosts exactly as in configtx.yaml, like configtxgen (default: the addresses of the
    /// deployed nodes)
    #[arg(long, requires = "output")]
    as_written: bool,
    #[command(flatten)]
    output: Output,
}

impl Anchors {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let mut project = project_args.project_for_channel(self.channel_args.selected_channel());
        project.address_form = super::address_form(self.as_written);
        let new_files =
            project_args.run_and_report(|problems| self.write_transaction(&project, problems))?;
        report::list_generated(&new_files);
        Ok(())
    }

    /// Writes the anchor peer update to the file of `-o` or to `channel-artifacts`, and returns the
    /// names of the new files.
    fn write_transaction(
        &self,
        project: &Project,
        problems: &mut Problems,
    ) -> Result<Vec<String>, Stop> {
        let Output { output } = &self.output;
        let explicit_output = output.as_ref().map(|path| project.user_path(path));
        if let Some(output) = &explicit_output {
            check_output_is_new(output, "a transaction", problems)?;
        }

        let transaction = commands::anchor_peers_transaction(project, &self.org, problems)?;
        if let Some(output) = &explicit_output {
            return super::write_new_file(output, &transaction.bytes);
        }

        let default_output = project.blocks_dir().join(&transaction.file_name);
        check_output_is_new(&default_output, "a transaction", problems)?;
        commands::store_artifacts(project, &[transaction])
    }
}
