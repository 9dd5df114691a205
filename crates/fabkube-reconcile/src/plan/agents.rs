//! What differs for an agent: the operator or a flow, which runs in the cluster without a person.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::{Action, ActionKind, Effect, Step, Wait};
use crate::{Observed, RunScope};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use fabkube_network::names;
use std::collections::BTreeSet;

/// The problem to report if a bundle in the cluster was rendered from other files, or if an agent
/// misses a bundle. Two writers with different files would undo each other's work. A run that
/// applies the manifests itself gives the operators its files first.
pub(super) fn bundle_mismatch_problem(scope: RunScope<'_>, observed: &Observed) -> Option<Problem> {
    let checksums = &observed.inventory.bundle_checksums;
    let operator_name = names::operator(&scope.desired.name);
    let operator_namespaces = scope.desired.operator_namespaces();
    let mut required_bundles = Vec::new();
    if let Some(agent_bundle) = scope.agent_bundle_key() {
        required_bundles.push(agent_bundle.clone());
        for namespace in &operator_namespaces {
            required_bundles.push(NamespacedName::new(namespace, &operator_name));
        }
    }

    let missing_bundle = required_bundles
        .iter()
        .find(|bundle| !checksums.contains_key(*bundle));
    let differing_bundle = checksums
        .iter()
        .find(|(_, checksum)| **checksum != scope.limits.bundle_checksum)
        .map(|(key, _)| key);
    let wrong_bundle = differing_bundle.or(missing_bundle)?;

    let message = format!(
        "`{}` was rendered from other files",
        wrong_bundle.qualified()
    );
    let help = if wrong_bundle.name == operator_name && operator_namespaces.is_empty() {
        advice!(
            "your files have no operator, so remove it with {}",
            command::apply()
        )
    } else {
        advice!(
            "apply the current manifests to all namespaces first: {}",
            command::piped_to_kubectl("render")
        )
    };
    Some(Problem::new(Code::OperatorDiffers, message).help(help))
}

impl Planner<'_> {
    /// Restricts a plan to what an agent may do. Other steps are held back, and reported.
    pub(super) fn restrict_to_agent(&self, mut plan: Plan) -> Plan {
        if let Some(problem) = self.removed_nodes_problem() {
            plan.obstacles.push(problem);
        }
        let mut plan = self.restrict_until_manifests_are_applied(plan);

        let allow_list = suggested_allow_list(&plan);
        let objections: Vec<_> = plan
            .steps
            .iter()
            .map(|step| self.agent_objection(step, &allow_list))
            .collect();
        let lacks_consent = plan
            .steps
            .iter()
            .zip(&objections)
            .any(|(step, objection)| objection.is_some() && !step.hazards.is_empty());

        for (step, objection) in plan.steps.iter_mut().zip(objections) {
            // While consent is missing, only repairs continue. Other steps need the record to be
            // written first, and that would also record the blocked change.
            let may_continue = step.action.is_repair() || step.action == Action::Wait;
            if let Some(problem) = objection {
                step.wait = Some(Wait::EarlierSteps);
                plan.obstacles.push(problem);
            } else if lacks_consent && !may_continue {
                step.wait = Some(Wait::EarlierSteps);
            }
        }
        plan
    }

    /// Reduces a plan while the manifests of some workloads have not been applied: only other nodes
    /// are repaired, and none restarts. kubectl applies objects one by one, and can fail for some.
    fn restrict_until_manifests_are_applied(&self, mut plan: Plan) -> Plan {
        let counts_as_unapplied = |key: &NamespacedName| {
            if self.observed.workloads.contains_key(key) {
                self.unapplied_workloads.contains(key)
            } else {
                // A missing workload holds up the plan only if it is a node.
                self.desired.node(key).is_some()
            }
        };
        let unapplied_keys: Vec<_> = self
            .scope
            .managed_workloads()
            .map(|workload| &workload.key)
            .filter(|key| counts_as_unapplied(key))
            .collect();
        let Some(first_unapplied) = unapplied_keys.first() else {
            return plan;
        };

        plan.steps.retain(|step| {
            let unblocks_applied_workload = step
                .dependent_workload
                .as_ref()
                .is_some_and(|workload| !unapplied_keys.contains(&workload));
            let is_restart = step.action.kind() == ActionKind::Restart;
            step.action.is_repair() && !is_restart && unblocks_applied_workload
        });

        plan.add(Step::wait_only(
            first_unapplied,
            "its manifest has not been applied yet",
        ));
        let problem = Problem::new(
            Code::OperatorDiffers,
            format!("`{first_unapplied}` differs from its manifest"),
        );
        plan.obstacles.push(problem.help(advice!(
            "if kubectl cannot apply it, run {}",
            command::apply()
        )));
        plan
    }

    /// Why an agent may not take a step. `allow_list` is the list for `operator.allow`.
    fn agent_objection(&self, step: &Step, allow_list: &str) -> Option<Problem> {
        let label = step.label();
        if step.action.kind() == ActionKind::SnapshotJoin {
            let problem = Problem::new(Code::NoConsent, format!("{label}: this copies a snapshot"));
            return Some(problem.help(advice!("run {}", command::apply())));
        }

        let is_update_lacking_signatures = matches!(step.action, Action::UpdateConfig { .. })
            && step.wait == Some(Wait::OtherOrgs);
        // If the update awaits an org for which this agent signs, one administrator is not enough.
        if is_update_lacking_signatures
            && let Some(msp_id) = step
                .awaited_orgs
                .iter()
                .find(|msp_id| self.signs_for(msp_id))
        {
            let message = format!("{label}: needs another administrator of `{msp_id}`");
            return Some(
                Problem::new(Code::NeedsSeveralAdmins, message)
                    .help(advice!("run {}", command::apply())),
            );
        }
        self.missing_consent_problem(step, allow_list)
    }

    fn missing_consent_problem(&self, step: &Step, allow_list: &str) -> Option<Problem> {
        // The `allow` list never covers removals.
        let can_be_allowed = step.effect != Effect::Remove;
        let unallowed_harms: Vec<_> = step
            .hazards
            .iter()
            .filter(|hazard| {
                let is_allowed =
                    can_be_allowed && self.desired.allowed_hazards.contains(hazard.id.as_str());
                !is_allowed
            })
            .map(|hazard| hazard.harm.to_string())
            .collect();
        if unallowed_harms.is_empty() {
            return None;
        }

        let mut help = advice!("if you want this, run {}", command::apply());
        if can_be_allowed && !allow_list.is_empty() {
            help += advice!(
                ", or write `allow: [{allow_list}]` below `operator` in {} and apply the manifests",
                ValuesFile
            );
        }
        let label = step.label();
        let message = format!("{label}: needs consent: {}", unallowed_harms.join("; "));
        Some(Problem::new(Code::NoConsent, message).help(help))
    }

    fn removed_nodes_problem(&self) -> Option<Problem> {
        let removed_nodes: Vec<_> = self.observed.removed_nodes(self.desired).collect();
        if removed_nodes.is_empty() {
            return None;
        }

        let mut message = format!(
            "your files no longer have {}",
            list_at_most(5, removed_nodes.iter().map(|key| &key.name))
        );
        let removes_orderer = self.observed.inventory.records.values().any(|record| {
            removed_nodes
                .iter()
                .any(|key| record.orderers.contains(&key.name))
        });
        if removes_orderer {
            // kubectl has already lowered `minAvailable`.
            message += "; drain no machine, because the disruption budget is already that of the \
                        remaining orderers";
        }
        let help = advice!("to remove these nodes, run {}", command::apply());
        Some(Problem::new(Code::NoConsent, message).help(help))
    }
}

/// The hazard IDs for `operator.allow`. The list replaces the current one, so it covers the whole
/// plan. It is empty if the plan needs `apply` anyway.
fn suggested_allow_list(plan: &Plan) -> String {
    let needs_apply = |obstacle: &Problem| obstacle.code == Code::UncheckedPrivateData;
    if plan.obstacles.iter().any(needs_apply) {
        return String::new();
    }

    let hazard_ids: BTreeSet<_> = plan
        .steps
        .iter()
        .filter(|step| step.effect != Effect::Remove)
        .flat_map(|step| &step.hazards)
        .map(|hazard| hazard.id.as_str())
        .collect();
    hazard_ids.into_iter().collect::<Vec<_>>().join(", ")
}
