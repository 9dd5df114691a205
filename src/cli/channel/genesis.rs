//! `fabkube channel genesis`: the genesis blocks of channels.

use super::choice::Choice;
use crate::cli::output::check_output;
use crate::cli::progress::Bar;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_generate::pipeline::{self, Founding, RunOptions};
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::network::Stage;
use fabkube_model::project::Project;
use fabkube_model::store::Generate;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub struct Genesis {
    #[command(flatten)]
    choice: Choice,
    /// Use the hosts exactly as in configtx.yaml, like configtxgen; needs `-o` (default: the
    /// addresses of the deployed nodes)
    #[arg(long, requires = "output")]
    as_written: bool,
    /// As the founder, also generate the blocks of channels that you share with other companies;
    /// only one company may do this
    #[arg(long)]
    found: bool,
    /// Replace the block of a channel that no node has joined; the old block is kept
    #[arg(long, conflicts_with = "output")]
    replace: bool,
    /// Write the block to this new file (default: a file in `channel-artifacts`)
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl Genesis {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let mut selected = project.project(self.choice.choice());
        selected.hosts = super::hosts(self.as_written);
        let blocks = project.reported(|problems| self.blocks(&selected, problems))?;
        report::made(Path::new(""), &blocks);
        if blocks.is_empty() {
            report::line(
                "all channels have their genesis blocks already; if no node has joined a channel, \
                 `--replace` generates a new one",
            );
        } else if self.found {
            let again = project.repeated();
            report::next(&[format!(
                "send the output of `fabkube export{again}` to the other members, who must not \
                 create this channel again"
            )]);
        }
        Ok(())
    }

    /// Returns the new files.
    fn blocks(&self, project: &Project, problems: &mut Problems) -> Result<Vec<String>, Stop> {
        if let Some(file) = &self.output {
            check_output(file, "a block", problems)?;
        }
        let network = pipeline::network(project, Stage::Channels, problems)?;
        let options = RunOptions {
            names: super::names(project.hosts),
            founding: if self.found {
                Founding::All
            } else {
                Founding::Own
            },
            progress: &Bar::new(),
            ..RunOptions::new(project, Generate::Missing)
        };
        let target = match (&self.output, self.replace) {
            (Some(file), _) => file.clone(),
            (None, true) => return Ok(vec![pipeline::replace_block(options, network, problems)?]),
            (None, false) => {
                let generated = pipeline::generate(options, network, problems)?;
                generated.warn_of_pending_changes(problems);
                report::keys(&project.crypto_store(), generated.material.made());
                pipeline::try_channels(&generated, problems)?;
                problems.stop_on_errors()?;
                return Ok(generated.artifacts.made().to_vec());
            }
        };
        let keys = pipeline::channel_keys(options, network, problems)?;
        report::keys(&project.crypto_store(), keys.material.made());
        let block = pipeline::fresh_block(&keys, project.hosts, problems)?;
        super::written(&target, &block)
    }
}
