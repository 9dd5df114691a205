//! `fabkube channel fetch`: one block of a running channel.

use crate::cli::live::live_args::CallerArgs;
use crate::cli::output::check_output_is_new;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use fabkube_channel::Inspection;
use fabkube_diagnostics::Place;
use fabkube_fs::{FileMode, key_detection};
use fabric_client::deliver::BlockPosition;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct Fetch {
    /// `config` for the current configuration, `newest`, `oldest`, or a block number
    #[arg(default_value = "config", value_parser = parse_position)]
    block: BlockPosition,
    /// Write the block to this new file, instead of printing it as JSON
    #[arg(short, long, value_name = "FILE", value_parser = crate::cli::output::file_parser())]
    output: Option<PathBuf>,
    #[command(flatten)]
    caller_args: CallerArgs,
}

fn parse_position(text: &str) -> Result<BlockPosition, &'static str> {
    match text {
        "config" => Ok(BlockPosition::Config),
        "newest" => Ok(BlockPosition::Newest),
        "oldest" => Ok(BlockPosition::Number(0)),
        _ => text.parse().map(BlockPosition::Number).map_err(|_| {
            "expected `config`, `newest`, `oldest` or a number; select the channel with `--channel`"
        }),
    }
}

impl Fetch {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        if let Some(file) = &self.output {
            project_args.run_and_report(|problems| {
                check_output_is_new(&project_args.user_path(file), "a block", problems)
            })?;
        }

        self.caller_args
            .run_on_channel(project_args, async |caller| {
                let block = caller.block(self.block).await?;
                let block_label = format!("block {} of `{}`", block.number(), caller.channel);
                if let Some(file) = &self.output {
                    let bytes = block.to_bytes();
                    let mode = choose_file_mode(&bytes, &block_label);
                    fabkube_fs::named::write_new(&project_args.user_path(file), &bytes, mode)?;
                    report::line(format!("wrote {block_label} to {}", file.display()));
                    return Ok(());
                }

                let version = Some(caller.live.desired.version);
                let inspection = project_args.run_and_report(|problems| {
                    Inspection::from_bytes(
                        &block.to_bytes(),
                        &Place::cli_option(&block_label),
                        Some("common.Block"),
                        version,
                        problems,
                    )
                })?;
                print(inspection.json())
            })
    }
}

fn choose_file_mode(bytes: &[u8], block_label: &str) -> FileMode {
    // `FileMode::Public` refuses private keys. Without this fallback, any member could
    // prevent config updates by putting a key into the ledger.
    if key_detection::contains_private_key(bytes) {
        report::print_error_or_warning(format!(
            "warning: {block_label} contains a private key, which all members can read"
        ));
        FileMode::Secret
    } else {
        FileMode::Public
    }
}
