//! `fabkube cluster coredns`: CoreDNS rules for the host names of a network.

use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use fabkube_generate::cluster_config::{DnsNames, ExposedHostDns};
use fabkube_generate::pipeline;
use fabkube_model::advice;
use fabkube_model::words::first_few;
use std::collections::BTreeSet;

#[derive(Debug, clap::Args)]
pub(crate) struct Coredns {
    /// Also resolve the hosts in `expose`, for clusters whose pods cannot reach external addresses
    #[arg(long)]
    outside: bool,
}

impl Coredns {
    pub(crate) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let network =
            project.reported(|problems| pipeline::network(&project.project(None), problems))?;
        let outside = if self.outside {
            ExposedHostDns::Cluster
        } else {
            ExposedHostDns::External
        };
        let hosts = DnsNames::new(&network, outside);
        let lines = fabkube_generate::cluster_config::rewrites(&network, &hosts);
        if !lines.is_empty() {
            print(format!("{}\n", lines.join("\n")))?;
        }
        notes(&hosts);
        if !lines.is_empty() {
            project.reporter.next(&[advice!(
                "add these lines to the `.:53` block of the CoreDNS Corefile (`fabkube explain \
                 exposure`)"
            )]);
        }
        Ok(())
    }
}

/// Prints which hosts have no rule.
fn notes(hosts: &DnsNames) {
    if hosts.rules.is_empty() {
        report::line(
            "no rules needed: nodes connect by Service name, which the cluster's DNS resolves",
        );
    }
    note(
        "set in `expose`",
        &hosts.left_to_external_dns,
        "; `--outside` adds them",
    );
    note("that several nodes share", &hosts.shared, "");
    note("outside the cluster", &hosts.elsewhere, "");
}

/// The maximum number of hosts that a note lists.
const MOST_NAMED_HOSTS: usize = 10;

fn note(which: &str, hosts: &BTreeSet<String>, remedy: &str) {
    if !hosts.is_empty() {
        let hosts = first_few(MOST_NAMED_HOSTS, hosts.iter());
        report::line(format!("note: no rules for hosts {which}: {hosts}{remedy}"));
    }
}
