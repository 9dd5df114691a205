//! Waits for workloads, and starts those that a dead backup has stopped.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::{Action, Effect, Step};
use fabkube_desired::NamespacedName;
use fabkube_network::Role;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Plans the start of StatefulSets that a backup, a restore or a repair has stopped. Such a run
    /// holds the Lease until it has started its nodes, so these steps only run if it has died, or
    /// if a restore has left the peers to this plan.
    pub(super) fn plan_starts(&self) -> Plan {
        let mut plan = Plan::default();
        for stateful_set in self.scope.stateful_sets() {
            let key = &stateful_set.key;
            if !self.observed.is_stopped_by_backup(key) {
                continue;
            }

            let action = Action::Start {
                workload: key.clone(),
                pods: stateful_set.stateful_replicas,
            };
            let is_held_back_peer = self
                .key_rotation
                .held_back_nodes
                .iter()
                .any(|node| node.key == *key && node.role == Role::Peer);
            let mut step = Step::new(action, Effect::Change, "start", key)
                .with_reason("a backup, a restore or a repair has stopped it")
                .deferred_if(is_held_back_peer);
            step.dependent_workload = Some(key.clone());
            plan.add(step);
        }
        plan
    }

    /// Waits for each workload that does not work, unless a step of `earlier_plan` explains that.
    pub(super) fn plan_readiness_waits(&self, earlier_plan: &Plan) -> Plan {
        let scope = self.scope;
        let observed = self.observed;
        let mut workloads_with_steps: BTreeSet<_> = earlier_plan
            .steps
            .iter()
            .filter_map(|step| step.dependent_workload.as_ref())
            .collect();
        let mut plan = Plan::default();
        for node in self.managed_nodes() {
            let Some(observed_node) = observed.nodes.get(&node.key) else {
                continue;
            };
            let ledgers_error = observed_node.ledgers.as_ref().err();
            if let Some(error) = ledgers_error.or(observed_node.admin_error.as_ref())
                && !workloads_with_steps.contains(&node.key)
            {
                workloads_with_steps.insert(&node.key);
                plan.add(Step::wait_only(&node.key, error.to_string()));
            }
        }

        let deploys_all_chaincodes = scope.limits.chaincodes.is_none();
        for workload in scope.managed_workloads() {
            let is_unobserved_peer = workload.component == Role::Peer.as_str()
                && !observed.nodes.contains_key(&workload.key);
            // If the run deploys only some chaincodes, peers and chaincode servers may never become
            // ready. In that case, wait for a peer only until it can be observed.
            let must_become_ready = deploys_all_chaincodes
                || workload.component == Role::Orderer.as_str()
                || is_unobserved_peer;
            if let Some(reason) = self.unready_reason(workload)
                && must_become_ready
                && !workloads_with_steps.contains(&workload.key)
            {
                plan.add(Step {
                    awaited_orgs: self.orgs_awaited_by(&workload.key, earlier_plan),
                    ..Step::wait_only(&workload.key, reason)
                });
            }
        }
        plan
    }

    /// The companies whose orderers a peer's channel waits for. A new peer cannot catch up without
    /// them, so it does not become ready.
    fn orgs_awaited_by(&self, workload: &NamespacedName, earlier_plan: &Plan) -> Vec<String> {
        let peer = self
            .desired
            .node(workload)
            .filter(|node| node.role == Role::Peer);
        let Some(peer) = peer else {
            return Vec::new();
        };

        // A step that waits for a channel has the channel's name as its subject.
        let has_joined = |channel: &str| self.observed.ledger(peer, channel).is_some();
        earlier_plan
            .network_waits()
            .map(|(step, _reason)| step)
            .find(|step| has_joined(&step.subject))
            .map(|step| step.awaited_orgs.clone())
            .unwrap_or_default()
    }
}
