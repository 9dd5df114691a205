//! Keeps the record of hosts in each namespace, with `addressing: domain`. kubectl gives running
//! pods the hosts of new files before a Job can refuse these files, while channels may still need
//! the old hosts. So pods also resolve all hosts that were deployed since the last complete run.
//!
//! No host is ever copied from one namespace to another, because different people can control them.
//! `templates/job/_hosts.sh` has the same rules.

use super::draft::Plan;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, Effect, Step, Wait};
use fabkube_channel::Setting;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::addresses::normalize_host;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Adds the hosts of the files to the records before anything else changes, and removes the
    /// other hosts when nothing else is left.
    pub(super) fn with_host_records(&self, mut plan: Plan) -> Plan {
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
            if lines != recorded_lines.map_or(&[][..], Vec::as_slice) {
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

    /// The refusal if a new consenter could not resolve one that leaves, because its namespace has
    /// never had that host. It would then get neither blocks nor votes from that consenter.
    pub(super) fn unreachable_consenter_problem(
        &self,
        views: &[ChannelView<'_>],
    ) -> Option<Problem> {
        let namespaces = self.desired.namespaces();
        let is_leaving = |host: &String| {
            !has_host(&self.desired.hosts, host)
                && namespaces
                    .iter()
                    .any(|namespace| has_host(self.deployed_hosts(namespace), host))
        };

        for view in views {
            let leaving_hosts: Vec<_> = view
                .comparison
                .into_iter()
                .flat_map(|comparison| comparison.running.values())
                .filter_map(Setting::consenter_address)
                .filter_map(|address| address.rsplit_once(':'))
                .map(|(host, _port)| normalize_host(host))
                .filter(is_leaving)
                .collect();
            let new_consenters = view.orderers.iter().filter(|orderer| {
                view.desired.consenters.contains(&orderer.key)
                    && !view.has_consenter(orderer)
                    && self.scope.manages(&orderer.org)
            });
            for orderer in new_consenters {
                let namespace = &orderer.key.namespace;
                let known_lines = self.deployed_hosts(namespace);
                if let Some(host) = leaving_hosts
                    .iter()
                    .find(|host| !has_host(known_lines, host))
                {
                    let message = format!(
                        "`{}` would start in the namespace `{namespace}`, whose pods cannot \
                         resolve the leaving consenter `{host}`",
                        orderer.key
                    );
                    let help = advice!(
                        "make two edits, and run {} after each: first add the new orderers beside \
                         the old ones, and then remove the old ones",
                        command::apply()
                    );
                    return Some(Problem::new(Code::ConsenterNeedsTwoEdits, message).help(help));
                }
            }
        }
        None
    }
}

fn has_host(lines: &[String], host: &str) -> bool {
    lines
        .iter()
        .any(|line| line.split(' ').next() == Some(host))
}
