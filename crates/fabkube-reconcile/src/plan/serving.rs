//! Keeps the committed version of a chaincode running while its upgrade waits for other companies.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::{Action, Effect, Step};
use crate::observed::PodState;
use crate::serving::{self, CommittedServer};
use fabkube_desired::{DesiredChaincode, DesiredChannel, NamespacedName, ObjectKey};
use fabkube_diagnostics::{Code, Problem, advice, command};
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Starts the stopped servers of each version whose replacement waits in `earlier_plan`, and
    /// reports those that are gone or broken. An agent leaves that to `status` and to a person,
    /// because it owns no manifests.
    pub(super) fn plan_committed_servers(&self, earlier_plan: &Plan) -> Plan {
        let mut plan = Plan::default();
        if self.scope.is_agent() {
            return plan;
        }

        let mut seen_servers = BTreeSet::new();
        for (channel, chaincode) in self.awaited_upgrades(earlier_plan) {
            for server in self
                .observed
                .committed_servers(self.desired, channel, chaincode)
            {
                // Peers and channels share their servers.
                let package =
                    self.observed
                        .running_package(server.peer, &channel.name, &chaincode.name);
                if self.scope.manages(&server.peer.org) && seen_servers.insert(package) {
                    self.plan_committed_server(channel, chaincode, &server, &mut plan);
                }
            }
        }
        plan
    }

    /// The names of the servers that answer all calls while `earlier_plan` waits for an upgrade.
    pub(super) fn serving_servers(&self, earlier_plan: &Plan) -> BTreeSet<&NamespacedName> {
        self.awaited_upgrades(earlier_plan)
            .into_iter()
            .flat_map(|(channel, chaincode)| {
                self.observed
                    .committed_servers(self.desired, channel, chaincode)
            })
            .filter_map(|server| Some(server.deployment?.0))
            .collect()
    }

    /// The chaincodes whose commit waits for other companies, each with its channel.
    fn awaited_upgrades(&self, plan: &Plan) -> Vec<(&DesiredChannel, &DesiredChaincode)> {
        let mut upgrades = Vec::new();
        for step in &plan.steps {
            if let Action::CallLifecycle {
                channel,
                definition,
                ..
            } = &step.action
                && !step.awaited_orgs.is_empty()
                && let Some(channel) = self.desired.channel(channel)
                && !channel.external_msp_ids.is_empty()
                && let Some(chaincode) =
                    (channel.chaincodes.iter()).find(|chaincode| chaincode.name == definition.name)
            {
                upgrades.push((channel, chaincode));
            }
        }
        upgrades
    }

    fn plan_committed_server(
        &self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        server: &CommittedServer<'_>,
        plan: &mut Plan,
    ) {
        let Some(committed) = self.observed.committed(&channel.name, &chaincode.name) else {
            return;
        };
        let version = serving::describe(channel, chaincode, committed);
        let mut report = |fault: String, help| {
            let problem = Problem::new(Code::CommittedVersionDown, format!("{version} {fault}"));
            plan.obstacles.push(problem.at(&chaincode.place).help(help));
        };

        let Some((key, workload)) = server.deployment else {
            let fault = format!("has no server for `{}`", server.peer.key);
            return report(fault, serving::earlier_files_help(committed));
        };
        // Objects are only observed if this run applies such manifests.
        let has_service_manifest = (self.scope.objects().iter())
            .any(|object| object.kind == "Service" && chaincode.servers.contains(&object.key));
        let service = ObjectKey {
            kind: "Service".to_owned(),
            key: key.clone(),
        };
        if has_service_manifest && !self.observed.inventory.objects.contains_key(&service) {
            let fault = format!("has lost its Service `{key}`");
            return report(fault, serving::earlier_files_help(committed));
        }
        if workload.is_ready() {
            return;
        }

        let is_starting = workload.pods.iter().all(|pod| {
            matches!(
                pod.state,
                PodState::Starting | PodState::NotReady | PodState::Stopping
            )
        });
        if workload.replicas == 0 {
            let action = Action::Start {
                workload: key.clone(),
                pods: 1,
            };
            let step = Step::new(action, Effect::Change, "start", key);
            plan.add(step.with_reason(format!("{version} is scaled to 0 pods")));
        } else if is_starting {
            plan.add(Step::wait_only(key, format!("{version} is not ready")));
        } else {
            let help = advice!("correct the cause that {} shows", command::status());
            report(format!("cannot run its server `{key}`"), help);
        }
    }
}
