//! `fabkube cluster coredns`: CoreDNS rules for the host names of a network.

use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use fabkube_diagnostics::advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_render::cluster_config::{DnsNames, ExposedHostDns};
use std::collections::BTreeSet;

#[derive(Debug, clap::Args)]
pub(crate) struct Coredns {
    /// Also resolve the hosts in `expose`, for clusters whose pods cannot reach external addresses
    #[arg(long)]
    outside: bool,
}

impl Coredns {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let network = project_args.run_and_report(|problems| {
            fabkube_pipeline::load_network(&project_args.project(), problems)
        })?;
        let resolves_exposed_hosts = self.outside;
        let exposed_host_dns = if resolves_exposed_hosts {
            ExposedHostDns::Cluster
        } else {
            ExposedHostDns::External
        };
        let dns_names = DnsNames::new(&network, exposed_host_dns);
        let rewrite_rules = fabkube_render::cluster_config::coredns_rewrites(&network, &dns_names);

        if !rewrite_rules.is_empty() {
            print(format!("{}\n", rewrite_rules.join("\n")))?;
        }
        report_hosts_without_rules(&dns_names);
        if !rewrite_rules.is_empty() {
            project_args.reporter.print_next_steps(&[advice!(
                "add these lines to the `.:53` block of the CoreDNS Corefile (`fabkube explain \
                 exposure`)"
            )]);
        }
        Ok(())
    }
}

/// Prints which hosts have no rule.
fn report_hosts_without_rules(hosts: &DnsNames) {
    if hosts.rewrite_rules.is_empty() {
        report::line(
            "no rules needed: nodes connect by Service name, which the cluster's DNS resolves",
        );
    }

    if let Some(names) = host_list(&hosts.left_to_external_dns) {
        report::line(format!(
            "note: no rules for hosts set in `expose`: {names}; `--outside` adds them"
        ));
    }
    if let Some(names) = host_list(&hosts.shared_by_services) {
        report::line(format!(
            "note: no rules for hosts that several nodes share: {names}"
        ));
    }
    if let Some(names) = host_list(&hosts.outside_cluster) {
        report::line(format!(
            "note: no rules for hosts outside the cluster: {names}"
        ));
    }
}

/// The maximum number of hosts that a note lists.
const MAX_LISTED_HOSTS: usize = 10;

/// The first hosts as a list for a note; `None` if there are none.
fn host_list(hosts: &BTreeSet<String>) -> Option<String> {
    if hosts.is_empty() {
        return None;
    }
    Some(list_at_most(MAX_LISTED_HOSTS, hosts.iter()))
}
