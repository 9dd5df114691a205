//! `fabkube logs`.

use super::live_args::{self, ClusterArgs};
use super::project_args::ProjectArgs;
use super::report;
use crate::cluster::Logs;
use crate::diag::{Code, Place, Problem, Stop, names_or};
use crate::network::{Network, Workload};
use anyhow::bail;
use std::collections::BTreeSet;
use std::io::Write;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// A node (`org1-peer0` or `peer0.org1.example.com`), a chaincode or an organization
    name: String,
    /// Keep printing new lines, also after pods restart
    #[arg(long)]
    follow: bool,
    /// Print only this many earlier lines of each pod (default: all; with `--follow`, 10)
    #[arg(long, value_name = "LINES")]
    tail: Option<u32>,
    #[command(flatten)]
    cluster: ClusterArgs,
}

impl Args {
    pub fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let (network, _) = live_args::load(project)?;
        let workloads = project.reported(|problems| {
            select(&network, &self.name).map_err(|problem| {
                problems.push(*problem);
                Stop::Reported
            })
        })?;
        let logs = Logs {
            workloads: &workloads,
            follow: self.follow,
            tail: self.tail.or(self.follow.then_some(10)),
            print: &|pod, line| match workloads.len() {
                1 => writeln!(anstream::stdout(), "{line}"),
                _ => writeln!(anstream::stdout(), "[{pod}] {line}"),
            },
        };
        self.cluster.run(project, async |cluster| {
            if cluster.logs(&logs).await? == 0 {
                let status = self.cluster.commands(project).status();
                report::error(&format!(
                    "error: no pod of `{}` has started\n  help: run {status} to find the cause",
                    self.name
                ));
                bail!(Stop::Reported);
            }
            Ok(())
        })
    }
}

/// Everything that has this name.
fn select<'a>(network: &'a Network, name: &str) -> Result<Vec<&'a Workload>, Box<Problem>> {
    let mut found = Vec::new();
    for org in &network.orgs {
        let nodes = org.nodes.iter().filter(|it| it.common_name == name);
        let servers = org.chaincodes.iter().filter(|it| it.chaincode == name);
        let names = BTreeSet::from_iter(nodes.map(|it| &it.name).chain(servers.map(|it| &it.name)));
        let is_meant = |it: &&Workload| {
            org.is_selected_by(name) || it.name == name || names.contains(&it.name)
        };
        found.extend(org.workloads().filter(is_meant));
    }
    if !found.is_empty() {
        return Ok(found);
    }

    let servers = network.orgs.iter().flat_map(|it| &it.chaincodes);
    let mut known = Vec::from_iter(BTreeSet::from_iter(servers.map(|it| &*it.chaincode)));
    known.extend(network.orgs.iter().map(|it| &*it.short_name));
    known.extend(network.nodes().map(|it| &*it.name));
    let message = format!("no node, organization or chaincode server is called `{name}`");
    let problem = Problem::new(Code::FK0601, message).at(&Place::option(name));
    Err(problem.help(names_or("use one of", &known, "")).into())
}
