//! `fabkube connect`: the network on localhost.

mod variables;

use super::signals::{self, interrupted};
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::{self, Reporter};
use crate::cli::terminal::one_line;
use crate::cli::{Exit, print};
use anyhow::{Context, bail};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{advice, command};
use fabkube_kubernetes::{Cluster, Tunnel};
use fabkube_network::{LOCALHOST, Network, PortForward};
use fabkube_pipeline::commands::UserOptions;
use futures_util::future::join_all;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::Ipv4Addr;
use std::process::ExitStatus;
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::process::{Child, Command};
use variables::Variables;

/// How long a warning is not printed again. A client that retries would cause it many times.
const WARNING_REPEAT_INTERVAL: Duration = Duration::from_secs(30);

/// The most busy ports that a note names.
const MAX_LISTED_PORTS: usize = 5;

pub(super) const ANY_FREE_PORT: u16 = 0;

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
    cluster_args: ClusterArgs,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &project_args.project();
        let user_options = UserOptions {
            org: self.org.as_deref(),
            user: self.user.as_deref(),
        };
        let user =
            project_args.run_without_warnings(|problems| user_options.select(project, problems))?;
        let network = &user.network;

        self.cluster_args
            .access(network)
            .run(project_args, async |cluster| {
                let workloads = cluster.workloads(&network.org(user.org).namespace).await?;
                let is_deployed = workloads
                    .values()
                    .any(|workload| workload.network == network.name);
                if !is_deployed {
                    let name = &network.name;
                    project_args.reporter.print_diagnostic(advice!(
                        "error: `{name}` does not run in the cluster `{}`\n  \
                         help: run {}",
                        cluster.context,
                        command::apply()
                    ));
                    bail!(Exit::REFUSED);
                }

                let mut forwards = network.forwarded_ports();
                let listeners = bind_listeners(&mut forwards).await?;
                let variables = Variables::new(&user, &forwards);

                let warnings = ThrottledWarnings {
                    reporter: project_args.reporter.clone(),
                    printed_at: RefCell::default(),
                };
                // A child program handles Ctrl-C itself.
                let has_program = !self.command.is_empty();
                tokio::select! {
                    biased;
                    () = interrupted(), if !has_program => Ok(()),
                    result = self.run_program_or_print(&variables, network, &forwards) => result,
                    () = forward_connections(&cluster, listeners, &forwards, &warnings) => Ok(()),
                }
            })
    }

    /// Runs the user's program; or prints the variables, and never returns.
    async fn run_program_or_print(
        &self,
        variables: &Variables,
        network: &Network,
        forwards: &[PortForward],
    ) -> anyhow::Result<()> {
        let [program, arguments @ ..] = &self.command[..] else {
            print(variables.for_shell())?;
            for PortForward { name, port, .. } in forwards.iter().take(report::MAX_LIST_LINES) {
                report::line(format!("{LOCALHOST}:{port} → {name}"));
            }
            report::line(format!(
                "connected to the network `{}`; press Ctrl-C to stop",
                network.name
            ));
            // The caller forwards connections until Ctrl-C.
            return std::future::pending().await;
        };

        let mut child = Command::from(fabkube_fs::process::command(program))
            .args(arguments)
            .envs(variables.iter())
            .spawn()
            .with_context(|| format!("cannot run `{program}`"))?;
        let status = wait_for_exit(&mut child).await?;

        if status.success() {
            return Ok(());
        }
        match status.code().and_then(|code| u8::try_from(code).ok()) {
            Some(exit_code) => bail!(Exit(exit_code)),
            // A program that a signal has ended has no exit code.
            None => bail!(Exit::REFUSED),
        }
    }
}

/// Listens on localhost at each port of `forwards`. A port that is taken is replaced there by a
/// free one.
async fn bind_listeners(forwards: &mut [PortForward]) -> anyhow::Result<Vec<TcpListener>> {
    let mut listeners = Vec::new();
    let mut busy_ports = Vec::new();
    for PortForward { port, .. } in forwards {
        let mut bind_result = TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).await;
        if bind_result.is_err() {
            busy_ports.push(port.to_string());
            bind_result = TcpListener::bind((Ipv4Addr::LOCALHOST, ANY_FREE_PORT)).await;
        }
        let listener = bind_result.context("cannot listen on localhost")?;
        *port = listener.local_addr()?.port();
        listeners.push(listener);
    }

    if !busy_ports.is_empty() {
        let busy_ports = list_at_most(MAX_LISTED_PORTS, busy_ports.iter());
        report::line(format!(
            "note: using other ports, because another program listens at {busy_ports}"
        ));
    }
    Ok(listeners)
}

/// Waits until a program ends, and passes SIGTERM on to it.
async fn wait_for_exit(child: &mut Child) -> std::io::Result<ExitStatus> {
    loop {
        tokio::select! {
            status = child.wait() => return status,
            // Ignore Ctrl-C: the child receives it too, and decides whether to exit.
            _ = tokio::signal::ctrl_c() => {}
            () = signals::terminated() => {
                #[cfg(unix)]
                signals::terminate(child);
            }
        }
    }
}

/// Forwards the connections of each listener to the pods of its entry in `forwards`. Never returns.
async fn forward_connections(
    cluster: &Cluster,
    listeners: Vec<TcpListener>,
    forwards: &[PortForward],
    warnings: &ThrottledWarnings,
) {
    // A TLS client can name any node by SNI, whichever port it connects to.
    let all_upstreams = forwards
        .iter()
        .flat_map(|forward| &forward.upstreams)
        .collect::<Vec<_>>();
    let warn = |reason| warnings.print(format!("warning: {reason}"));
    // `bind_listeners` has returned one listener for each forward, in the same order.
    let tunnels = listeners
        .into_iter()
        .zip(forwards)
        .map(|(listener, forward)| Tunnel {
            listener,
            default_upstreams: &forward.upstreams,
            sni_upstreams: &all_upstreams,
        });
    join_all(tunnels.map(|tunnel| cluster.serve_tunnel(tunnel, &warn))).await;
}

/// Prints warnings about connections, without repeating a recent one.
struct ThrottledWarnings {
    reporter: Reporter,
    /// When each recent warning was printed, by its text.
    printed_at: RefCell<BTreeMap<String, Instant>>,
}

impl ThrottledWarnings {
    fn print(&self, text: String) {
        let mut recent_warnings = self.printed_at.borrow_mut();
        recent_warnings.retain(|_, time| time.elapsed() < WARNING_REPEAT_INTERVAL);
        if let Entry::Vacant(entry) = recent_warnings.entry(text) {
            self.reporter.print_diagnostic(one_line(entry.key()));
            entry.insert(Instant::now());
        }
    }
}
