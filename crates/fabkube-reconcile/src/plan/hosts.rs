//! Keeps the record of hosts in each namespace, with `addressing: domain`. kubectl gives running
//! pods the hosts of new files before a Job can refuse these files, while channels may still need
//! the old hosts. So pods also resolve all hosts that were deployed since the last complete run.
//!
//! No host is ever copied from one namespace to another, because different people can control them.
//! `templates/job/_hosts.sh` has the same rules.

use super::difference::workload_at;
use super::draft::Plan;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, Effect, Step, Wait};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::addresses::normalize_host;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Adds the hosts of the files to the records before anything else changes, and removes the
    /// other hosts when nothing else is left.
    pub(super) fn with_host_records(&self, mut plan: Plan) -> Plan {
        if self.desired.hosts.is_empty() {
            return plan;
        }
        let is_limited_to_org = self.scope.limits.orgs.is_some() && !self.scope.is_agent();
        let has_converged = plan.is_empty() && !is_limited_to_org;

        let mut writes = Vec::new();
        for namespace in self.namespaces_with_hosts() {
            let mut lines = self.desired.hosts.clone();
            if !(has_converged && self.covers_whole_namespace(namespace)) {
                // Older lines come first, because pods take the first line of a host that resolves.
                let deployed_lines = self.deployed_hosts(namespace);
                lines.retain(|line| !deployed_lines.contains(line));
                lines = [deployed_lines, &lines].concat();
            }

            let recorded_lines = self.observed.inventory.recorded_hosts.get(namespace);
            if recorded_lines != Some(&lines) {
                let action = Action::WriteHosts {
                    namespace: namespace.to_owned(),
                    lines,
                };
                writes.push(Step::new(action, Effect::None, "record hosts", &namespace));
            }
        }

        if !writes.is_empty() {
            for step in plan.steps.iter_mut().filter(|step| step.is_change()) {
                // A record needs its namespace.
                if !matches!(&step.action, Action::Apply(object) if object.kind == "Namespace") {
                    step.wait.get_or_insert(Wait::EarlierSteps);
                }
            }
        }
        plan.steps.extend(writes);
        plan
    }

    /// The namespaces of the orgs that this run manages.
    fn namespaces_with_hosts(&self) -> BTreeSet<&str> {
        let mut namespaces = self.scope.managed_namespaces();
        namespaces.retain(|namespace| {
            self.desired
                .orgs
                .iter()
                .any(|org| org.msp_secret.namespace == *namespace)
        });
        namespaces
    }

    /// The lines of a namespace's record, or else those of its running list.
    fn deployed_hosts(&self, namespace: &str) -> &[String] {
        let inventory = &self.observed.inventory;
        inventory
            .recorded_hosts
            .get(namespace)
            .or_else(|| inventory.running_hosts.get(namespace))
            .map_or(&[], Vec::as_slice)
    }

    /// Whether a host leads to a StatefulSet, by the cluster's DNS or by the deployed hosts.
    pub(super) fn host_leads_to(&self, host: &str, stateful_set: &NamespacedName) -> bool {
        let inventory = &self.observed.inventory;
        let mut deployed_lists = inventory
            .recorded_hosts
            .values()
            .chain(inventory.running_hosts.values());
        let host = normalize_host(host);
        workload_at(&host) == *stateful_set
            || deployed_lists.any(|lines| find_service(lines, &host).as_ref() == Some(stateful_set))
    }

    /// The refusal if a new consenter and a leaving one could not resolve each other. The namespace
    /// of the new one may never have had the old host, and that of the leaving one gets no new hosts
    /// if the files no longer have it.
    pub(super) fn unreachable_consenter_problem(
        &self,
        views: &[ChannelView<'_>],
    ) -> Option<Problem> {
        let namespaces = self.desired.namespaces();
        // The Service of a host that was deployed, and that the files lack.
        let leaving_service = |host: &str| {
            if find_service(&self.desired.hosts, host).is_some() {
                return None;
            }
            namespaces
                .iter()
                .find_map(|namespace| find_service(self.deployed_hosts(namespace), host))
        };

        for view in views {
            let running_hosts: Vec<_> = view
                .comparison
                .into_iter()
                .flat_map(|comparison| comparison.running.values())
                .filter_map(|setting| setting.consenter_address()?.rsplit_once(':'))
                .map(|(host, _port)| normalize_host(host))
                .collect();
            let new_consenters = view.orderers.iter().filter(|orderer| {
                view.desired.consenters.contains(&orderer.key)
                    && !view.has_consenter(orderer)
                    && self.scope.manages(&orderer.org)
            });
            for orderer in new_consenters {
                let known_lines = self.deployed_hosts(&orderer.key.namespace);
                let unreachable_host = running_hosts.iter().find(|host| {
                    leaving_service(host).is_some_and(|service| {
                        find_service(known_lines, host).is_none()
                            || !namespaces.contains(service.namespace.as_str())
                    })
                });
                if let Some(host) = unreachable_host {
                    return Some(two_edits_problem(&orderer.key, host));
                }
            }
        }
        None
    }
}

/// The Service to which the first line for a host leads.
fn find_service(lines: &[String], host: &str) -> Option<NamespacedName> {
    lines
        .iter()
        .find_map(|line| line.strip_prefix(host)?.strip_prefix(' '))
        .map(workload_at)
}

fn two_edits_problem(new_consenter: &NamespacedName, leaving_host: &str) -> Problem {
    let message = format!(
        "the new consenter `{new_consenter}` and the leaving one `{leaving_host}` could not resolve \
         each other, because they are in different namespaces"
    );
    let help = advice!(
        "make two edits, and run {} after each: first add the new orderers beside the old ones, and \
         then remove the old ones",
        command::apply()
    );
    Problem::new(Code::ConsenterNeedsTwoEdits, message).help(help)
}
