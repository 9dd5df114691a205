//! Waits for workloads, and starts those that a dead backup has stopped.

use super::draft::Plan;
use super::planner::Planner;
use crate::reconcile::action::{Action, Effect, Step};
use fabkube_generate::desired::Workload;
use fabkube_model::network::Role;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// A backup, a restore or a repair holds the Lease until it has started its nodes. So these
    /// steps only run if it has died, or if a restore has left the peers to this plan.
    pub(super) fn starts(&self) -> Plan {
        let mut plan = Plan::default();
        for Workload {
            key, stateful_pods, ..
        } in self.desired.stateful_sets()
        {
            if self.observed.is_stopped_by_backup(key) {
                let action = Action::Start {
                    workload: key.clone(),
                    pods: *stateful_pods,
                };
                let step = Step::new(action, Effect::Change, "start", key);
                let is_held = self
                    .rotation
                    .held
                    .iter()
                    .any(|node| node.key == *key && node.role == Role::Peer);
                plan.add(Step {
                    explains: Some(key.clone()),
                    ..step
                        .because("a backup, a restore or a repair has stopped it")
                        .later_if(is_held)
                });
            }
        }
        plan
    }

    /// Waits for each workload that does not work, unless one of the `other` steps explains that.
    pub(super) fn readiness(&self, other: &Plan) -> Plan {
        let (desired, observed) = (self.desired, self.observed);
        let mut explained: BTreeSet<_> =
            other.steps.iter().flat_map(|step| &step.explains).collect();
        let mut plan = Plan::default();
        for node in self.managed_nodes() {
            if let Some(found) = observed.nodes.get(&node.key)
                && let Some(error) = found.ledgers.as_ref().err().or(found.admin_error.as_ref())
                && explained.insert(&node.key)
            {
                plan.add(Step::waiting(&node.key, error.to_string()));
            }
        }

        for workload in desired.managed_workloads() {
            // Without all chaincodes, a peer or a server may never be ready.
            let is_needed = desired.scope.chaincodes.is_none()
                || workload.component == Role::Orderer.as_str()
                || workload.component == Role::Peer.as_str()
                    && !observed.nodes.contains_key(&workload.key);
            if let Some(reason) = self.fault(workload)
                && is_needed
                && !explained.contains(&workload.key)
            {
                plan.add(Step::waiting(&workload.key, reason));
            }
        }
        plan
    }
}
