//! `fabkube channel genesis`: the genesis blocks of channels.

use super::choice::ChannelArgs;
use crate::cli::output::check_output_is_new;
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_diagnostics::{Problems, Stop, advice, command};
use fabkube_pipeline::{BuildOptions, Saved, commands};
use fabkube_project::Project;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct Genesis {
    #[command(flatten)]
    channel_args: ChannelArgs,
    /// Use the hosts exactly as in configtx.yaml, like configtxgen; needs `-o` (default: the
    /// addresses of the deployed nodes)
    #[arg(long, requires = "output")]
    as_written: bool,
    /// As the founder, also generate the blocks of channels that you share with other companies;
    /// only one company may do this
    #[arg(id = "found", long = "found")]
    is_founder: bool,
    /// In a running network, replace the block of a channel that no node has joined; the old block
    /// is kept
    #[arg(long, conflicts_with = "output")]
    replace: bool,
    /// Write the block to this new file (default: a file in `channel-artifacts`)
    #[arg(short, long, value_name = "FILE", value_parser = crate::cli::output::file_parser())]
    output: Option<PathBuf>,
}

impl Genesis {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let mut project = project_args.project_for_channel(self.channel_args.selected_channel());
        project.address_form = super::address_form(self.as_written);
        let saved = project_args.run_and_report(|problems| self.generate(&project, problems))?;

        report::list_additions(&project, &saved.additions);
        if saved.additions.blocks.is_empty() {
            project_args.reporter.print_line(advice!(
                "all channels have their genesis blocks already; if the network has never run, {} \
                 replaces them; for one channel of a running network that no node has joined, \
                 `--replace` generates a new one",
                command::fabkube("render --new-network")
            ));
        } else if self.is_founder {
            project_args.reporter.print_next_steps(&[advice!(
                "send the output of {} to the other members, who must not create this channel \
                 again",
                command::fabkube("export --channel NAME")
            )]);
        }
        Ok(())
    }

    /// Generates the genesis blocks that the options ask for, and saves them in `channel-artifacts`
    /// or in the file of `-o`.
    fn generate(&self, project: &Project, problems: &mut Problems) -> Result<Saved, Stop> {
        let progress = TerminalProgress::new();
        let options = BuildOptions {
            may_create_shared_channels: self.is_founder,
            ..BuildOptions::generating(project, &progress)
        };

        match &self.output {
            None if self.replace => commands::replace_block(options, problems),
            None => commands::generate_blocks(options, problems),
            Some(file) => {
                let output = project.user_path(file);
                check_output_is_new(&output, "a block", problems)?;

                let block = commands::new_block(options, problems)?;
                let mut saved = block.stores.save(problems)?;
                let written_files = super::write_new_file(&output, &block.bytes)?;
                saved.additions.blocks = written_files;
                Ok(saved)
            }
        }
    }
}
