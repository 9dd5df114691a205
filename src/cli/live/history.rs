//! `fabkube history`: the last runs of `apply`, the operator, flows and restores.

use super::live_args;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::formats::TextOrJson;
use crate::cli::project_args::ProjectArgs;
use crate::cli::table::Table;
use crate::cli::terminal::{self, Text, one_line};
use crate::cli::{print, report};
use fabkube_desired::Desired;
use fabkube_diagnostics::words::format_minute;
use fabkube_kubernetes::Cluster;
use fabkube_reconcile::history::HistoryEntry;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Show only this many of the newest runs
    #[arg(long, value_name = "RUNS", default_value_t = 10)]
    max: usize,
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = TextOrJson::Text)]
    output: TextOrJson,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let (network, wallets) = live_args::load_network(project_args)?;
        let desired = live_args::desired_network(project_args, &network, &wallets)?;
        self.cluster_args
            .access(&network)
            .run(project_args, async |cluster| {
                let runs = fetch_runs(&desired, &cluster).await?;
                let omitted_count = runs.len().saturating_sub(self.max);
                let newest_runs = &runs[omitted_count..];

                match self.output {
                    TextOrJson::Json => print(serde_json::to_string_pretty(newest_runs)? + "\n"),
                    TextOrJson::Text if newest_runs.is_empty() => {
                        report::line(format!(
                            "no run has changed the network `{}` yet",
                            desired.name
                        ));
                        Ok(())
                    }
                    TextOrJson::Text => print(history_text(newest_runs)),
                }
            })
    }
}

/// The runs in all namespaces of a network, the oldest first.
pub(super) async fn fetch_runs(
    desired: &Desired,
    cluster: &Cluster,
) -> Result<Vec<HistoryEntry>, fabkube_kubernetes::Error> {
    let mut entries = Vec::new();
    for namespace in desired.namespaces() {
        entries.extend(cluster.history(&desired.name, namespace).await?);
    }
    entries.sort_by_key(|entry| entry.time);
    Ok(entries)
}

/// The history as a table, with the changes and the reason of each run below its row.
fn history_text(entries: &[HistoryEntry]) -> String {
    fn serialized_name(variant: &impl serde::Serialize) -> String {
        let value = serde_json::json!(variant);
        value.as_str().unwrap_or_default().to_owned()
    }

    let mut table = Table::new(&["TIME", "COMMAND", "OUTCOME", "COMMIT", "WHO"]);
    for entry in entries {
        table.add_row(&[
            format_minute(entry.time),
            serialized_name(&entry.command),
            serialized_name(&entry.outcome),
            entry.commit.clone().unwrap_or("-".to_owned()),
            entry.who.clone(),
        ]);
    }

    // The table has one line for each entry; the entry's details go below that line.
    let table_text = table.text();
    let mut rows = table_text.lines();
    let heading = rows.next().unwrap_or_default();
    let mut text = format!("{heading}\n");
    for (row, entry) in rows.zip(entries) {
        text += &format!("{row}\n");
        let mut detail_lines = entry.changes.clone();
        if let Some(reason) = &entry.reason {
            detail_lines.push(format!("reason: {reason}"));
        }
        for line in detail_lines {
            let line = Text::from(format!("    {}\n", one_line(&line)));
            text += &line.wrapped(terminal::stdout_width()).to_string();
        }
    }
    text
}
