//! `fabkube agent`: the command in the pods of the operator, of flows and of scheduled backups.

use super::live_args::{ClusterArgs, interrupted};
use super::project_args::ProjectArgs;
use super::terminal::one_line;
use super::{Exit, apply, backup, duration, report};
use crate::cluster::{Cluster, EventKind};
use crate::live::{self, Agent, Ending, Entry, Loaded, Log};
use crate::network::agent::PORT;
use crate::network::backup::Store;
use crate::reconcile::desired::Key;
use crate::reconcile::status::Commands;
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::{Duration, Instant};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::net::TcpListener;

/// How long the bundle and the keys may take to arrive. The operator's liveness probe waits longer.
const ARRIVAL: Duration = Duration::from_secs(45);

#[derive(Debug, clap::Args)]
pub struct Args {
    /// `NAMESPACE/NAME`
    #[arg(long, value_parser = key)]
    bundle: Key,
    #[arg(long)]
    checksum: String,
    #[command(subcommand)]
    task: Task,
}

#[derive(Debug, clap::Subcommand)]
enum Task {
    Operator,
    Flow {
        #[arg(long, value_parser = duration::timeout)]
        timeout: Duration,
        #[arg(long)]
        chaincode: Vec<String>,
        #[arg(long)]
        no_chaincodes: bool,
    },
    Backup {
        #[arg(long)]
        keep: usize,
        /// As JSON
        #[arg(long, value_parser = |it: &str| serde_json::from_str::<Store>(it))]
        store: Store,
    },
}

fn key(text: &str) -> Result<Key, &'static str> {
    let (namespace, name) = text.split_once('/').ok_or("expected `NAMESPACE/NAME`")?;
    Ok(Key::new(namespace, name))
}

/// One JSON object per line.
fn as_json(entry: &Entry) {
    let line = serde_json::json!({
        "time": OffsetDateTime::now_utc().format(&Rfc3339).unwrap_or_default(),
        "level": if entry.kind == EventKind::Warning { "warning" } else { "info" },
        "reason": entry.reason,
        "message": entry.message,
    });
    report::error(line.to_string());
}

fn as_text(entry: &Entry) {
    report::error(one_line(&format!("{}: {}", entry.reason, entry.message)));
}

impl Args {
    pub fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        ClusterArgs::default().run(project, async |cluster| match &self.task {
            Task::Operator => {
                let loaded = self.load(&cluster, as_json).await?;
                let listener = match TcpListener::bind((Ipv6Addr::UNSPECIFIED, PORT)).await {
                    Err(_) => TcpListener::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?,
                    Ok(listener) => listener,
                };
                let agent = Agent::new(loaded, &self.bundle, None, as_json);
                agent.operate(listener, interrupted()).await;
                Ok(())
            }
            Task::Flow { timeout, chaincode, no_chaincodes } => {
                let chosen = BTreeSet::from_iter(chaincode.iter().cloned());
                let chosen = Some(chosen).filter(|it| *no_chaincodes || !it.is_empty());
                let agent = Agent::new(self.load(&cluster, as_text).await?, &self.bundle, chosen, as_text);
                tokio::select! {
                    ending = agent.run_once(*timeout) => match ending {
                        Ending::Done => Ok(()),
                        ending => Err(apply::explain(ending, project, &Commands::default(), *timeout)),
                    },
                    // The Job starts another pod.
                    () = interrupted() => Err(Exit(143).into()),
                }
            }
            Task::Backup { keep, store } => {
                let live = self.load(&cluster, as_text).await?.live;
                backup::scheduled(&live, store, *keep, project).await
            }
        })
    }

    async fn load(&self, cluster: &Cluster, log: Log) -> anyhow::Result<Loaded> {
        let until = Instant::now() + ARRIVAL;
        loop {
            match live::load(cluster, &self.bundle, &self.checksum).await {
                Ok(loaded) => return Ok(loaded),
                Err(_) if Instant::now() < until => {
                    tokio::time::sleep(Duration::from_secs(1)).await
                }
                Err(message) => {
                    let (kind, reason) = (EventKind::Warning, "Blocked");
                    log(&Entry {
                        kind,
                        reason,
                        message: message.clone(),
                    });
                    let _ = cluster.event(&self.bundle, kind, reason, &message).await;
                    return Err(Exit(2).into());
                }
            }
        }
    }
}
