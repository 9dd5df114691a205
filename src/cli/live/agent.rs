//! `fabkube agent`: the command in the pods of the operator, of flows and of scheduled backups.

use super::live_args::{Access, interrupted};
use super::user::Terminal;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{Exit, duration};
use fabkube_generate::desired::Key;
use fabkube_live::cluster::{Backoff, Cluster, EventKind};
use fabkube_live::deploy;
use fabkube_live::live::{self, Agent, Loaded};
use fabkube_live::reconcile::progress::Ending;
use fabkube_model::network::agent::PORT;
use fabkube_model::network::backup::Store;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;
use tokio::net::TcpListener;

/// How long the bundle and the keys may take to arrive. The operator's liveness probe waits longer.
const TIME_TO_ARRIVE: Duration = Duration::from_secs(45);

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
        #[arg(long, value_parser = |json: &str| serde_json::from_str::<Store>(json))]
        store: Store,
    },
}

fn key(text: &str) -> Result<Key, &'static str> {
    let (namespace, name) = text.split_once('/').ok_or("expected `NAMESPACE/NAME`")?;
    Ok(Key::new(namespace, name))
}

impl Args {
    pub fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        Access::default().run(project, async |cluster| {
            let loaded = self.load(&cluster).await?;
            match &self.task {
                Task::Operator => {
                    let agent = Agent::operator(loaded.for_agent(&self.bundle, None));
                    Box::pin(operate(agent)).await
                }
                Task::Flow {
                    timeout,
                    chaincode,
                    no_chaincodes,
                } => {
                    let is_limited = *no_chaincodes || !chaincode.is_empty();
                    let chosen = is_limited.then(|| chaincode.iter().cloned().collect());
                    match Agent::flow(loaded.for_agent(&self.bundle, chosen))
                        .run_once(*timeout, interrupted())
                        .await
                    {
                        Some(Ending::Done) => Ok(()),
                        Some(ending) => Err(deploy::Error::Ended(ending.into(), *timeout).into()),
                        // The Job starts another pod.
                        None => Err(Exit(143).into()),
                    }
                }
                Task::Backup { keep, store } => {
                    let user = Terminal::new(project);
                    let backup =
                        deploy::scheduled_backup(&loaded.live, &self.bundle, store, *keep, &user);
                    Ok(Box::pin(backup).await?)
                }
            }
        })
    }

    async fn load(&self, cluster: &Cluster) -> anyhow::Result<Loaded> {
        let backoff = Backoff::new(TIME_TO_ARRIVE);
        loop {
            match live::load(cluster, &self.bundle, &self.checksum).await {
                Ok(loaded) => return Ok(loaded),
                Err(_) if backoff.pause().await => {}
                Err(message) => {
                    tracing::warn!("Blocked: {message}");
                    let _ = cluster
                        .event(&self.bundle, EventKind::Warning, "Blocked", &message)
                        .await;
                    return Err(Exit(2).into());
                }
            }
        }
    }
}

async fn operate(agent: Agent) -> anyhow::Result<()> {
    let listener = match TcpListener::bind((Ipv6Addr::UNSPECIFIED, PORT)).await {
        Err(_) => TcpListener::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?,
        Ok(listener) => listener,
    };
    tokio::select! {
        () = agent.serve(listener) => {}
        () = agent.operate(interrupted()) => {}
    }
    Ok(())
}
