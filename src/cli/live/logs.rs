//! `fabkube logs`.

use super::live_args;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal;
use anyhow::bail;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem, Stop, advice, command};
use fabkube_kubernetes::{LogRequest, PodSelector};
use fabkube_network::{Network, Org, PackageContent, Workload, names};
use std::collections::BTreeSet;
use std::path::PathBuf;

/// How many earlier lines `--follow` prints without `--tail`.
const DEFAULT_FOLLOW_TAIL: u32 = 10;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// A node (`org1-peer0` or `peer0.org1.example.com`), a chaincode, an organization, `job` or
    /// `operator`
    name: String,
    /// Keep printing new lines, also after pods restart
    #[arg(short, long)]
    follow: bool,
    /// Override values.yaml with the settings in this file; repeatable, the last file wins
    // This replaces the global option, which has `-f`, and passes its values to it.
    #[arg(long, value_name = "FILE", help_heading = "Project")]
    values: Vec<PathBuf>,
    /// Print only this many earlier lines of each pod (default: all; with `--follow`, 10)
    #[arg(long, value_name = "LINES")]
    tail: Option<u32>,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let (network, _) = live_args::load_network(project_args)?;
        let pod_selectors = project_args
            .run_and_report(|_| select_pods(&network, &self.name).map_err(Stop::Refused))?;

        // One selector of a chaincode can match several pods: replicas, or a Job for each peer.
        let is_chaincode = network
            .chaincodes
            .iter()
            .any(|chaincode| chaincode.name == self.name);
        let is_single_pod = pod_selectors.len() == 1 && !is_chaincode;
        let default_tail = self.follow.then_some(DEFAULT_FOLLOW_TAIL);
        let request = LogRequest {
            pod_selectors: &pod_selectors,
            follow: self.follow,
            tail: self.tail.or(default_tail),
            print: &|pod, line| {
                // Strip Fabric's color codes, which `print` would show as escaped text.
                let line = anstream::adapter::strip_str(line);
                if is_single_pod {
                    terminal::print_or_exit(format!("{line}\n"))
                } else {
                    terminal::print_or_exit(format!("[{pod}] {line}\n"))
                }
            },
        };

        self.cluster_args
            .access(&network)
            .run(project_args, async |cluster| {
                let started_pod_count = cluster.print_logs(&request).await?;
                if started_pod_count == 0 {
                    let diagnostic_command = diagnostic_command(&network, &pod_selectors);
                    project_args.reporter.print_diagnostic(advice!(
                        "error: no pod of `{}` has started\n  \
                     help: run {} to find the cause",
                        self.name,
                        diagnostic_command
                    ));
                    bail!(Stop::Reported);
                }
                Ok(())
            })
    }
}

/// The selectors of the pods that `name` stands for: a node, a chaincode, an organization, `job` or
/// `operator`. Fails if the network has nothing of that name.
pub(super) fn select_pods<'a>(
    network: &'a Network,
    name: &str,
) -> Result<BTreeSet<PodSelector<'a>>, Box<Problem>> {
    let mut selectors = workload_selectors(network, name);
    selectors.extend(peer_launched_chaincode_selectors(network, name));
    selectors.extend(operator_selectors(network, name));
    if selectors.is_empty() && name == "job" {
        selectors.extend(network.orgs.iter().map(|org| PodSelector {
            namespace: &org.namespace,
            labels: [(names::JOB_LABEL.to_owned(), network.name.clone())].into(),
        }));
    }

    if selectors.is_empty() {
        return Err(unknown_name_problem(network, name).into());
    }
    Ok(selectors)
}

/// Selects the workloads of the org, node or chaincode called `name`.
fn workload_selectors<'a>(network: &'a Network, name: &str) -> BTreeSet<PodSelector<'a>> {
    let mut selectors = BTreeSet::new();
    for org in &network.orgs {
        for workload in org.workloads() {
            let has_matching_common_name = org
                .all_nodes()
                .iter()
                .any(|node| node.common_name == name && node.name == workload.name);
            let serves_matching_chaincode = org
                .chaincode_servers
                .iter()
                .any(|server| server.chaincode == name && server.name == workload.name);
            if org.is_selected_by(name)
                || workload.name == name
                || has_matching_common_name
                || serves_matching_chaincode
            {
                selectors.insert(workload_selector(workload));
            }
        }
    }
    selectors
}

fn peer_launched_chaincode_selectors<'a>(
    network: &'a Network,
    name: &str,
) -> BTreeSet<PodSelector<'a>> {
    let mut selectors = BTreeSet::new();
    let chaincodes = network
        .chaincodes
        .iter()
        .filter(|chaincode| chaincode.name == name);
    for install in chaincodes.flat_map(|chaincode| &chaincode.installs) {
        let org = network.org(install.org);
        match install.content {
            // `workload_selectors` covers chaincode servers.
            PackageContent::Service { .. } => {}
            PackageContent::Job { .. } => {
                if let Some(builder) = org.k8s_builder() {
                    selectors.insert(PodSelector {
                        namespace: &builder.namespace,
                        labels: names::package_jobs_selector(&install.label),
                    });
                }
            }
            // Chaincodes that peers build have no pods, but the peers log why they cannot build or
            // start them.
            PackageContent::Source { .. } => {
                selectors.extend(org.peers().map(|peer| workload_selector(&peer.workload)));
            }
        }
    }
    selectors
}

fn operator_selectors<'a>(network: &'a Network, name: &str) -> BTreeSet<PodSelector<'a>> {
    let mut selectors = BTreeSet::new();
    for operator in &network.operator_agents() {
        let workload = &operator.workload;
        if name != names::OPERATOR && name != workload.name {
            continue;
        }

        // The selector must borrow its namespace from the network, which outlives `operator`.
        let org = network
            .orgs
            .iter()
            .find(|org| org.namespace == workload.namespace);
        if let Some(org) = org {
            selectors.insert(PodSelector {
                namespace: &org.namespace,
                labels: workload.selector.clone(),
            });
        }
    }
    selectors
}

/// The command that shows why none of the selected pods has started.
fn diagnostic_command(
    network: &Network,
    selectors: &BTreeSet<PodSelector<'_>>,
) -> command::SuggestedCommand {
    let builder = network
        .orgs
        .iter()
        .filter_map(Org::k8s_builder)
        .find(|builder| {
            selectors
                .iter()
                .any(|selector| selector.namespace == builder.namespace)
        });
    match builder {
        // `status` does not see the Jobs that peers start.
        Some(builder) => command::kubectl_in(&builder.namespace, "get events"),
        None => command::status(),
    }
}

fn unknown_name_problem(network: &Network, name: &str) -> Problem {
    let installed_chaincodes: BTreeSet<_> = network
        .chaincodes
        .iter()
        .filter(|chaincode| !chaincode.installs.is_empty())
        .map(|chaincode| chaincode.name.as_str())
        .collect();
    let mut valid_names: Vec<_> = installed_chaincodes.into_iter().collect();
    if !network.operator_agents().is_empty() {
        valid_names.push(names::OPERATOR);
    }
    valid_names.extend(network.orgs.iter().map(|org| org.short_name.as_str()));
    valid_names.extend(network.nodes().map(|node| node.name.as_str()));

    let message = format!("no node, organization or installed chaincode is called `{name}`");
    let help = list_names_or_fallback("use one of", &valid_names, "");
    Problem::new(Code::UnknownName, message)
        .at(&Place::cli_option(name))
        .help(help)
}

fn workload_selector(workload: &Workload) -> PodSelector<'_> {
    PodSelector {
        namespace: &workload.namespace,
        labels: workload.selector.clone(),
    }
}
