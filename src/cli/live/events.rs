//! `fabkube chaincode events`.

use crate::cli::live::live_args::CallerArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use crate::cli::terminal::print_or_exit;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabric_proto::block::ValidationCode;
use fabric_proto::common::Block;
use serde_json::json;

#[derive(Debug, clap::Args)]
pub(crate) struct Events {
    /// The chaincode
    name: String,
    /// Begin with this block (default: only new events)
    #[arg(long, value_name = "BLOCK")]
    from: Option<u64>,
    #[command(flatten)]
    caller_args: CallerArgs,
}

impl Events {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        self.caller_args
            .run(project_args, Some(&self.name), async |caller| {
                let first_block = self.from.unwrap_or(caller.height().await?);
                let is_project_chaincode = caller
                    .live
                    .desired
                    .chaincodes()
                    .any(|chaincode| chaincode.name == self.name);
                if !is_project_chaincode {
                    report::line(format!("note: `{}` is not in network.yaml", self.name));
                }

                report::line(format!(
                    "waiting for events of `{}` in `{}`, from block {first_block}",
                    self.name, caller.channel
                ));
                caller
                    .follow_blocks(first_block..u64::MAX, async |block| {
                        Ok(print_or_exit(self.event_lines(&block))?)
                    })
                    .await
            })
    }

    /// The chaincode's events in the valid transactions of a block, as one JSON object per line.
    fn event_lines(&self, block: &Block) -> String {
        let mut lines = String::new();
        for transaction in block.transactions() {
            if transaction.is_unreadable {
                report::print_error_or_warning(format!(
                    "warning: cannot read the valid transaction {}.{}, which may have an event",
                    block.number(),
                    transaction.height.index
                ));
            }

            if transaction.code == ValidationCode::VALID
                && transaction.chaincode == self.name
                && let Some(event) = transaction.event
            {
                let (payload_field, payload) = match String::from_utf8(event.payload) {
                    Ok(text) => ("payload", text),
                    Err(error) => ("payloadBase64", BASE64_STANDARD.encode(error.as_bytes())),
                };
                let line = json!({
                    "block": block.number(),
                    "transaction": transaction.id,
                    "name": event.event_name,
                    payload_field: payload,
                });
                lines += &format!("{line}\n");
            }
        }
        lines
    }
}
