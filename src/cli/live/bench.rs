//! `fabkube bench`: measures a chaincode under load, and names what limits the network.

use super::call::Call;
use super::signals::{interrupted, report_interruption};
use crate::cli::formats::TextOrJson;
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::Reporter;
use crate::cli::table::Table;
use crate::cli::terminal::one_line;
use crate::cli::{duration, print, report};
use anyhow::bail;
use fabkube_bench::{ArgumentPattern, Bench, BenchReport, CallKind, Latency, Load, Pace};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Progress, Stop};
use fabric_client::Error;
use std::convert::Infallible;
use std::num::NonZeroU32;
use std::time::Duration;

/// The width of the longest bar in the histogram, in characters.
const BAR_WIDTH: u64 = 40;

/// The maximum of `--clients` and `--rate`. More would only fill this machine's memory.
const MAX_LOAD: u32 = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    call: Call,
    /// Number of concurrent clients; each waits for its previous call
    #[arg(long, value_name = "N", default_value = "20", value_parser = parse_load)]
    clients: NonZeroU32,
    /// Start this many calls per second instead, however long they take
    #[arg(long, value_name = "N", conflicts_with = "clients", value_parser = parse_load)]
    rate: Option<NonZeroU32>,
    /// How long to send calls
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::parse_timeout)]
    duration: Duration,
    /// Only query the chaincode, and write nothing
    #[arg(long)]
    query: bool,
    /// Do not ask before writing to the ledger
    #[arg(short, long)]
    yes: bool,
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = TextOrJson::Text)]
    output: TextOrJson,
}

fn parse_load(text: &str) -> Result<NonZeroU32, String> {
    match text.parse::<NonZeroU32>() {
        Ok(number) if number.get() <= MAX_LOAD => Ok(number),
        _ => Err(format!("expected a number from 1 to {MAX_LOAD}")),
    }
}

fn parse_arguments(texts: &[String]) -> Result<Vec<ArgumentPattern>, Stop> {
    let patterns: Result<_, String> = texts.iter().map(|text| text.parse()).collect();
    patterns.map_err(|reason| {
        let help = "write `{counter}`, `{counter:0}`, `{random:1000}` or `{payload:1024}`";
        Stop::from(Problem::new(Code::UnknownName, one_line(&reason)).help(help))
    })
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let arguments = parse_arguments(&self.call.arguments)?;
        let load = self.requested_load();

        self.call
            .with_invocation(project_args, async |caller, invocation| {
                let bench =
                    match Bench::connect_and_probe(caller, load, invocation, &arguments).await {
                        Err(failure) if matches!(failure.error, Error::Unsupported(_)) => bail!(
                            "{}\n  help: `bench` needs the gateway of Fabric 2.4 or later, and TLS",
                            one_line(&failure.to_string())
                        ),
                        result => result?,
                    };
                if load.kind == CallKind::Transaction && !self.yes {
                    super::user::confirm_action(&format!(
                        "add transactions to `{}` (context {}) permanently",
                        caller.channel, caller.live.cluster.context
                    ))?;
                }

                let mut report = self.run_with_progress(&bench).await?;
                if let Some(bottleneck) = &mut report.limit {
                    bottleneck.help = project_args.reporter.format_advice(&bottleneck.help).into();
                }
                match self.output {
                    TextOrJson::Text => {
                        print(report_text(&report, load.kind, &project_args.reporter))?;
                    }
                    TextOrJson::Json => print(serde_json::to_string_pretty(&report)? + "\n")?,
                }
                if report.valid_calls == 0 {
                    bail!("no calls succeeded");
                }
                Ok(())
            })
    }

    fn requested_load(&self) -> Load {
        Load {
            kind: if self.query {
                CallKind::Query
            } else {
                CallKind::Transaction
            },
            pace: match self.rate {
                Some(rate) => Pace::Rate(rate),
                None => Pace::Clients(self.clients),
            },
            duration: self.duration,
            timeout: self.call.timeout,
        }
    }

    async fn run_with_progress(&self, bench: &Bench<'_>) -> anyhow::Result<BenchReport> {
        let bar = TerminalProgress::new();
        tokio::select! {
            result = bench.run() => {
                bar.end();
                Ok(result?)
            }
            () = stop_on_request(bench, &bar) => {
                bar.end();
                Err(report_interruption("interrupted: pending calls may still be committed"))
            }
            never = self.show_progress(bench, &bar) => match never {},
        }
    }

    async fn show_progress(&self, bench: &Bench<'_>, bar: &TerminalProgress) -> Infallible {
        let total_seconds = usize::try_from(self.duration.as_secs()).unwrap_or(usize::MAX);
        let mut ticks = tokio::time::interval(Duration::from_secs(1));
        let mut elapsed_seconds = 0;
        let mut previous_valid_calls = 0;
        loop {
            ticks.tick().await;
            let valid_calls = bench.tally().valid_calls;
            let failed_calls = bench.tally().failed_calls();
            let label = format!(
                "{}/s, {valid_calls} valid, {failed_calls} failed, {} pending",
                valid_calls - previous_valid_calls,
                bench.pending_calls()
            );
            // Calling `begin` again updates the label, and keeps the bar's position.
            bar.begin(&label, total_seconds);
            // The first tick is immediate, and pending calls can outlast the duration.
            if (1..=total_seconds).contains(&elapsed_seconds) {
                bar.step();
            }

            elapsed_seconds += 1;
            previous_valid_calls = valid_calls;
        }
    }
}

/// Stops sending calls at the first Ctrl-C, so that the report is still right, and returns at the
/// second, which ends the wait for pending calls.
async fn stop_on_request(bench: &Bench<'_>, bar: &TerminalProgress) {
    interrupted().await;
    bench.stop();
    bar.end();
    report::line("waiting for pending calls; press Ctrl-C again to quit");
    interrupted().await;
}

fn report_text(report: &BenchReport, kind: CallKind, reporter: &Reporter) -> String {
    let noun = match kind {
        CallKind::Transaction => "valid transaction",
        CallKind::Query => "answer",
    };
    let valid_count = usize::try_from(report.valid_calls).unwrap_or(usize::MAX);
    let mut text = format!(
        "{} in {:.1} s: {:.1} per second, {} failed\n",
        count(valid_count, noun),
        report.seconds,
        report.rate,
        report.failed
    );

    for table in [
        latency_table(report),
        histogram_table(report),
        failure_table(report),
    ] {
        if !table.is_empty() {
            text.push('\n');
            text += &table.text();
        }
    }

    text.push('\n');
    if let Some(blocks) = report.blocks {
        text += &format!(
            "{} with {:.1} transactions on average, and at most {}\n",
            count(blocks.count, "block"),
            blocks.mean_size,
            blocks.max_size
        );
    }
    text + &bottleneck_text(report, reporter)
}

fn bottleneck_text(report: &BenchReport, reporter: &Reporter) -> String {
    let has_completed_calls = report.total.is_some();
    match &report.limit {
        Some(bottleneck) => format!(
            "limit: {}\n  help: {}\n",
            bottleneck.message,
            one_line(&reporter.format_advice(&bottleneck.help))
        ),
        None if has_completed_calls => {
            "limit: unknown, because a peer has restarted or its metrics cannot be read\n"
                .to_owned()
        }
        None => String::new(),
    }
}

fn latency_table(report: &BenchReport) -> Table {
    let mut table = Table::new(&["MILLISECONDS", "MEAN", "P50", "P90", "P99", "MAX"]);
    for (phase, latency) in [
        ("endorsement", report.endorsement),
        ("ordering", report.ordering),
        ("commit", report.commit),
        ("total", report.total),
    ] {
        let Some(Latency {
            mean,
            p50,
            p90,
            p99,
            max,
        }) = latency
        else {
            continue;
        };
        let mut cells = vec![phase.to_owned()];
        cells.extend([mean, p50, p90, p99, max].map(|millis| format!("{millis:.0}")));
        table.add_row(&cells);
    }
    table
}

fn histogram_table(report: &BenchReport) -> Table {
    let mut table = Table::new(&["UP TO", "CALLS", ""]);
    let max_calls = report.histogram.iter().map(|bar| bar.calls).max();
    for bar in &report.histogram {
        let width = (bar.calls * BAR_WIDTH).div_ceil(max_calls.unwrap_or(1));
        let hashes = "#".repeat(width.try_into().unwrap_or(0));
        let up_to = format!("{:.0} ms", bar.up_to);
        table.add_row(&[up_to, bar.calls.to_string(), hashes]);
    }
    table
}

fn failure_table(report: &BenchReport) -> Table {
    let mut table = Table::new(&["FAILED", "CAUSE", "EXAMPLE"]);
    for (cause, failure) in &report.failures {
        let calls = failure.calls.to_string();
        table.add_row(&[calls, cause.clone(), failure.example.clone()]);
    }
    table
}
