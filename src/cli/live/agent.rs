//! `fabkube agent`: the command in the pods of the operator, Jobs, flows and scheduled backups.

use super::live_args::ClusterAccess;
use super::signals::interrupted;
use super::user::Terminal;
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal::one_line;
use crate::cli::{Exit, duration, report};
use fabkube_deploy::controller::{AgentLoop, LoadedAgent, load_agent};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{ACT_AFTER_REFUSAL, Code, Problem, ValuesFile, advice, command};
use fabkube_kubernetes::{Backoff, Cluster, EventKind, JobStanding};
use fabkube_network::agent::OPERATOR_PORT;
use fabkube_network::backup::BackupLocation;
use fabkube_network::names;
use fabkube_reconcile::progress::Ending;
use fabkube_reconcile::{AgentTask, Deployer, history, older};
use std::net::{Ipv4Addr, Ipv6Addr, ToSocketAddrs};
use std::time::Duration;
use tokio::net::TcpListener;

/// How long the rights, the bundle and the keys may take to arrive. The operator's liveness probe
/// waits longer.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(45);

/// The exit code after which a Job starts another pod.
const RETRY_EXIT_CODE: u8 = 143;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// `NAMESPACE/NAME`
    #[arg(long, value_parser = parse_key)]
    bundle: NamespacedName,
    #[arg(long)]
    checksum: String,
    #[command(subcommand)]
    task: Task,
}

#[derive(Debug, clap::Subcommand)]
enum Task {
    Operator,
    /// The variable `JOB` has its name
    Job,
    Flow {
        #[arg(long, value_parser = duration::parse_timeout)]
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
        #[arg(long, value_parser = |json: &str| serde_json::from_str::<BackupLocation>(json))]
        store: BackupLocation,
    },
}

fn parse_key(text: &str) -> Result<NamespacedName, &'static str> {
    let (namespace, name) = text.split_once('/').ok_or("expected `NAMESPACE/NAME`")?;
    Ok(NamespacedName::new(namespace, name))
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        ClusterAccess::default().run(project_args, async |cluster| {
            if let Task::Job = self.task {
                become_only_agent(&cluster, &self.bundle).await?;
            }
            let loaded_agent = self.load_agent_with_retries(&cluster).await?;
            let configured_domain = &loaded_agent.live.desired.cluster_domain;
            if let Some(actual_domain) = mismatched_cluster_domain(configured_domain) {
                report::print_error_or_warning(format!(
                    "stopped: the cluster has another DNS domain: set `clusterDomain: \
                     {actual_domain}` in {}. If the network has never run, delete all its ledgers \
                     with `fabkube destroy --delete-volumes`, and deploy `fabkube render \
                     --new-network`",
                    ValuesFile::IN_PODS
                ));
                return Err(Exit::REFUSED.into());
            }

            match &self.task {
                Task::Job => Box::pin(run_job(loaded_agent, project_args)).await,
                Task::Operator => {
                    let agent_loop = AgentLoop::new(loaded_agent, history::RunKind::Operator);
                    Box::pin(run_operator(agent_loop)).await
                }
                Task::Flow { timeout, .. } => Box::pin(run_flow(loaded_agent, *timeout)).await,
                Task::Backup { keep, store } => {
                    let terminal = Terminal::new(project_args);
                    let backup = fabkube_backup::run_scheduled_backup(
                        &loaded_agent,
                        &self.bundle,
                        store,
                        *keep,
                        &terminal,
                    );
                    Ok(Box::pin(backup).await?)
                }
            }
        })
    }

    fn agent_task(&self) -> AgentTask {
        match &self.task {
            Task::Job => AgentTask::Converge {
                only_chaincodes: None,
                deployer: Some(Deployer::Job { name: job_name() }),
            },
            Task::Operator => AgentTask::Converge {
                only_chaincodes: None,
                deployer: Some(Deployer::Operator),
            },
            Task::Flow {
                chaincode: chaincode_names,
                no_chaincodes,
                ..
            } => {
                let wants_all_chaincodes = chaincode_names.is_empty() && !*no_chaincodes;
                let only_chaincodes = if wants_all_chaincodes {
                    None
                } else {
                    Some(chaincode_names.iter().cloned().collect())
                };
                AgentTask::Converge {
                    only_chaincodes,
                    deployer: None,
                }
            }
            Task::Backup { .. } => AgentTask::Backup,
        }
    }

    async fn load_agent_with_retries(&self, cluster: &Cluster) -> anyhow::Result<LoadedAgent> {
        let task = self.agent_task();
        let backoff = Backoff::new(STARTUP_TIMEOUT);
        loop {
            let message = match load_agent(cluster, &self.bundle, &self.checksum, &task).await {
                Ok(loaded_agent) => return Ok(loaded_agent),
                Err(message) => message,
            };

            let should_retry = backoff.wait_for_retry().await;
            if !should_retry {
                tracing::warn!("Blocked: {message}");
                // The operator's Deployment has the same name as its bundle.
                let deployment = &self.bundle;
                // A lost Event does not matter, because the log has the same line.
                let _ = cluster
                    .create_event(deployment, EventKind::Warning, "Blocked", &message)
                    .await;
                return Err(Exit::FAILURE.into());
            }
        }
    }
}

/// The DNS domain of this pod's cluster, if names resolve in it but not in `configured_domain`;
/// else `None`.
fn mismatched_cluster_domain(configured_domain: &str) -> Option<String> {
    #[expect(clippy::disallowed_methods, reason = "no input chooses this path")]
    let resolv_conf = std::fs::read_to_string("/etc/resolv.conf").ok()?;
    // A pod's `search` line has the entry `svc.CLUSTER_DOMAIN`.
    let pod_domain = resolv_conf
        .split_whitespace()
        .find_map(|word| word.strip_prefix("svc."))?
        .trim_end_matches('.');
    let resolves = |domain: &str| {
        // The dot after the domain keeps the resolver from appending the search domains.
        format!("kubernetes.default.svc.{domain}.:443")
            .to_socket_addrs()
            .is_ok()
    };

    let is_mismatch =
        pod_domain != configured_domain && resolves(pod_domain) && !resolves(configured_domain);
    is_mismatch.then(|| pod_domain.to_owned())
}

fn job_name() -> String {
    std::env::var("JOB").unwrap_or_default()
}

async fn become_only_agent(cluster: &Cluster, bundle: &NamespacedName) -> anyhow::Result<()> {
    // The bundle is named like the Job's ServiceAccount: the network's name plus a suffix.
    let account_suffix = names::job_account("");
    let network_name = bundle
        .name
        .strip_suffix(&account_suffix)
        .unwrap_or_default();
    let job = NamespacedName::new(&bundle.namespace, &job_name());

    let backoff = Backoff::new(STARTUP_TIMEOUT);
    loop {
        match cluster.try_become_only_agent(network_name, &job).await {
            Ok(JobStanding::Current) => return Ok(()),
            // An outdated Job has deleted itself.
            Ok(JobStanding::Outdated) => return Err(Exit(RETRY_EXIT_CODE).into()),
            Err(error @ fabkube_kubernetes::Error::Forbidden(_)) => {
                // kubectl may not have applied the Role yet.
                let should_retry = backoff.wait_for_retry().await;
                if !should_retry {
                    tracing::warn!("{error}");
                    return Err(Exit::FAILURE.into());
                }
            }
            Err(error) => {
                tracing::warn!("{error}");
                return Err(Exit(RETRY_EXIT_CODE).into());
            }
        }
    }
}

/// Runs the loop once, for a Job. If that fails, the last printed line says why, and what to run.
async fn run_job(loaded_agent: LoadedAgent, project_args: &ProjectArgs) -> anyhow::Result<()> {
    let desired = &loaded_agent.live.desired;
    let scope = loaded_agent.live.scope();
    let time_to_pull_images = Duration::from_secs(600);
    let time_to_restart_nodes = Duration::from_secs(60 * desired.nodes.len() as u64);
    let timeout = time_to_pull_images + time_to_restart_nodes;
    let delete_job_command = format!(
        "`kubectl -n {} delete job {}`",
        scope.record_namespace(),
        job_name()
    );

    let agent_loop = AgentLoop::new(loaded_agent, history::RunKind::Job);
    let Some(ending) = Box::pin(agent_loop.run_once(timeout, interrupted())).await else {
        // The pod was told to stop, so another pod must continue.
        return Err(Exit(RETRY_EXIT_CODE).into());
    };
    if matches!(ending, Ending::Done) {
        return Ok(());
    }

    let (_, reason) = fabkube_deploy::controller::outcome_and_reason(&ending);
    let reason = one_line(&reason.unwrap_or_default());
    let remedy = match &ending {
        Ending::Refused(plan) => format!(
            ": {}. {ACT_AFTER_REFUSAL}",
            refusal_remedy(&plan.refusals).text_without_options()
        ),
        Ending::WaitsForOtherOrgs(_) => format!(": run `fabkube apply`. {ACT_AFTER_REFUSAL}"),
        _ => format!(
            ". Correct your files and apply them, or retry with the same files after \
             {delete_job_command}"
        ),
    };

    let error = fabkube_deploy::Error::NotConverged(ending.into(), timeout);
    // Only the printed details are needed, because the Job has its own remedy and exit code.
    super::ending::explain_deploy_error(error, project_args);
    report::print_error_or_warning(format!("stopped: {reason}{remedy}"));
    Err(Exit::REFUSED.into())
}

async fn run_flow(loaded_agent: LoadedAgent, timeout: Duration) -> anyhow::Result<()> {
    let agent_loop = AgentLoop::new(loaded_agent, history::RunKind::Flow);
    match Box::pin(agent_loop.run_once(timeout, interrupted())).await {
        Some(Ending::Done) => Ok(()),
        Some(ending) => Err(fabkube_deploy::Error::NotConverged(ending.into(), timeout).into()),
        // After an interruption, Argo starts another pod.
        None => Err(Exit(RETRY_EXIT_CODE).into()),
    }
}

/// What to do after a Job has refused the files. `apply` explains or resolves most refusals.
fn refusal_remedy(refusals: &[Problem]) -> Advice {
    let find_refusal = |code| refusals.iter().find(|problem| problem.code == code);
    if find_refusal(Code::OutdatedFiles).is_some() {
        return older::outdated_files_help();
    }
    let help = find_refusal(Code::UnusableBlock).and_then(|problem| problem.help.clone());
    help.unwrap_or_else(|| advice!("run {}", command::apply()))
}

async fn run_operator(agent: AgentLoop) -> anyhow::Result<()> {
    let listener = match TcpListener::bind((Ipv6Addr::UNSPECIFIED, OPERATOR_PORT)).await {
        Err(_) => TcpListener::bind((Ipv4Addr::UNSPECIFIED, OPERATOR_PORT)).await?,
        Ok(listener) => listener,
    };
    tokio::select! {
        () = agent.serve(listener) => {}
        () = agent.operate(interrupted()) => {}
    }
    Ok(())
}
