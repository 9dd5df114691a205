//! `fabkube connect`: the network on localhost.

mod variables;

use super::live_args::{self, interrupted};
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::{self, Reporter};
use crate::cli::terminal::one_line;
use crate::cli::{Exit, print};
use anyhow::{Context, bail};
use fabkube_generate::commands::WantedUser;
use fabkube_live::cluster::{Cluster, Tunnel};
use fabkube_model::network::{LOCALHOST, LocalPort, Network};
use fabkube_model::{advice, command};
use futures_util::future::join_all;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::Ipv4Addr;
use std::process::Command;
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use variables::Variables;

/// How long a warning is not printed again. A client that retries would cause it many times.
const REPEAT_AFTER: Duration = Duration::from_secs(30);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Print the variables of this organization, by name, Domain or MSP ID (default: the first
    /// with peers)
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Print the variables of this user, such as `User1` or `Admin` (default: the organization's
    /// first user)
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Run this program with the variables, and end when it ends
    #[arg(last = true, value_name = "PROGRAM")]
    command: Vec<String>,
    #[command(flatten)]
    cluster: ClusterArgs,
}

impl Args {
    pub(crate) fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &args.project(None);
        let wanted = WantedUser {
            org: self.org.as_deref(),
            user: self.user.as_deref(),
        };
        let local = args.quietly(|problems| wanted.select(project, problems))?;
        let network = &local.network;

        self.cluster.access(network).run(args, async |cluster| {
            let found = cluster.workloads(&network.org(local.org).namespace).await?;
            let is_deployed = found
                .values()
                .any(|workload| workload.network == network.name);
            if !is_deployed {
                let name = &network.name;
                let deploy = command::apply();
                args.reporter.error(advice!(
                    "error: `{name}` does not run in the cluster `{}`\n  \
                     help: run {}",
                    cluster.context,
                    deploy
                ));
                bail!(Exit(1));
            }
            let mut forwards = network.forwards();
            let listeners = listen(&mut forwards).await?;
            let variables = Variables::new(&local, &forwards);

            let messages = Messages {
                reporter: args.reporter.clone(),
                printed: RefCell::default(),
            };
            tokio::select! {
                biased;
                () = interrupted(), if self.command.is_empty() => Ok(()),
                ended = self.use_variables(&variables, network, &forwards) => ended,
                () = serve(&cluster, listeners, &forwards, &messages) => Ok(()),
            }
        })
    }

    /// Runs the user's program; or prints the variables, and never returns.
    async fn use_variables(
        &self,
        variables: &Variables,
        network: &Network,
        forwards: &[LocalPort],
    ) -> anyhow::Result<()> {
        let [program, arguments @ ..] = &self.command[..] else {
            print(variables.for_shell())?;
            for LocalPort { name, port, .. } in forwards.iter().take(report::MOST_LINES) {
                report::line(format!("{LOCALHOST}:{port} → {name}"));
            }
            report::line(format!(
                "connected to the network `{}`; press Ctrl-C to stop",
                network.name
            ));
            return std::future::pending().await;
        };

        let mut command = Command::new(program);
        let child = command.args(arguments).envs(variables.all()).spawn();
        let mut child = child.with_context(|| format!("cannot run `{program}`"))?;
        let status = loop {
            // The terminal also sends Ctrl-C to the program, which may go on after it.
            tokio::select! {
                _ = tokio::signal::ctrl_c() => {}
                // Unlike `Child::kill`, this lets the program end its own children.
                () = live_args::terminated() => drop(Command::new("kill").arg(child.id().to_string()).status()),
                () = tokio::time::sleep(Duration::from_millis(50)) => {}
            }
            if let Some(status) = child.try_wait()? {
                break status;
            }
        };
        match status.code() {
            Some(0) => Ok(()),
            code => bail!(Exit(
                code.and_then(|code| code.try_into().ok()).unwrap_or(1)
            )),
        }
    }
}

/// Listens on localhost at each port of `forwards`. A port that is taken is replaced there by a
/// free one.
async fn listen(forwards: &mut [LocalPort]) -> anyhow::Result<Vec<TcpListener>> {
    let mut listeners = Vec::new();
    let mut taken = Vec::new();
    for LocalPort { port, .. } in forwards {
        let mut bound = TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).await;
        if bound.is_err() {
            taken.push(port.to_string());
            bound = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await;
        }
        let listener = bound.context("cannot listen on localhost")?;
        *port = listener.local_addr()?.port();
        listeners.push(listener);
    }
    if !taken.is_empty() {
        let taken = fabkube_model::words::first_few(5, taken.iter());
        report::line(format!(
            "note: using other ports, because another program listens at {taken}"
        ));
    }
    Ok(listeners)
}

/// Forwards the connections of each listener to the pods of its entry in `forwards`. Never returns.
async fn serve(
    cluster: &Cluster,
    listeners: Vec<TcpListener>,
    forwards: &[LocalPort],
    messages: &Messages,
) {
    let named = &forwards
        .iter()
        .flat_map(|forward| &forward.upstreams)
        .collect::<Vec<_>>();
    let report = |reason| messages.say(format!("warning: {reason}"));
    let tunnels = listeners
        .into_iter()
        .zip(forwards)
        .map(|(listener, forward)| Tunnel {
            listener,
            default_upstreams: &forward.upstreams,
            named,
        });
    join_all(tunnels.map(|tunnel| cluster.serve(tunnel, &report))).await;
}

/// Prints warnings about connections, without repeating a recent one.
struct Messages {
    reporter: Reporter,
    /// When each recent warning was printed, by its text.
    printed: RefCell<BTreeMap<String, Instant>>,
}

impl Messages {
    fn say(&self, text: String) {
        let mut said = self.printed.borrow_mut();
        said.retain(|_, last_said| last_said.elapsed() < REPEAT_AFTER);
        if let Entry::Vacant(new) = said.entry(text) {
            self.reporter.error(one_line(new.key()));
            new.insert(Instant::now());
        }
    }
}
