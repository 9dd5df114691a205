//! `fabkube channel blocks`: the recent transactions of a running channel.

use crate::cli::live_args::CallerArgs;
use crate::cli::print;
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal::one_line;
use crate::crypto::Certificate;
use fabric_client::BlockTransaction;
use fabric_client::proto::common::Block;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

#[derive(Debug, clap::Args)]
pub struct Blocks {
    /// How many of the newest blocks to show
    #[arg(long, value_name = "NUMBER", default_value_t = 10)]
    tail: u64,
    /// Keep showing new blocks
    #[arg(long)]
    follow: bool,
    #[command(flatten)]
    caller: CallerArgs,
}

impl Blocks {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        self.caller.run(project, None, async |caller| {
            let height = caller.height().await?;
            let end = if self.follow { u64::MAX } else { height };
            print(line([
                "BLOCK",
                "TIME",
                "TRANSACTION",
                "SENDER",
                "VALIDITY",
                "CHAINCODE",
                "FUNCTION",
            ]))?;

            let show = |block: &Block| {
                let transactions = block.transactions();
                let rows = transactions
                    .iter()
                    .map(|transaction| row(block, transaction));
                print(rows.collect::<String>())
            };
            caller
                .follow(height.saturating_sub(self.tail)..end, show)
                .await
        })
    }
}

fn row(block: &Block, transaction: &BlockTransaction) -> String {
    let time = OffsetDateTime::from_unix_timestamp(transaction.time).ok();
    let time = time
        .and_then(|time| time.format(&Rfc3339).ok())
        .unwrap_or_default();
    // Any CA can issue any name, so only the MSP ID identifies the organization.
    let creator = &transaction.creator;
    let sender = match Certificate::parse(&creator.id_bytes) {
        Ok(certificate) => format!("{}/{}", creator.mspid, certificate.common_name),
        Err(_) => creator.mspid.clone(),
    };
    let function = match transaction.arguments.first() {
        _ if transaction.is_config => "(configuration)".into(),
        function => String::from_utf8_lossy(function.map_or(&[], |name| name)),
    };
    let (number, code) = (block.number().to_string(), transaction.code.to_string());
    line([
        &number,
        &time,
        &transaction.id,
        &sender,
        &code,
        &transaction.chaincode,
        &function,
    ])
}

/// Widths are fixed, because later rows are not known yet.
fn line(cells: [&str; 7]) -> String {
    let [block, time, id, sender, validity, chaincode, function] =
        cells.map(|cell| one_line(if cell.is_empty() { "-" } else { cell }));
    format!(
        "{block:5}  {time:20}  {id:12.12}  {sender:31}  {validity:8}  {chaincode:10}  \
         {function:.80}\n"
    )
}
