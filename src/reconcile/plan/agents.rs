//! What differs for an agent: the operator or a flow, which runs in the cluster without a person.

use super::{Planner, Wait};
use crate::diag::{Code, Problem, first};
use crate::network::names;
use crate::reconcile::action::{Action, Effect, Source, Step};
use crate::reconcile::desired::Key;

impl Planner<'_> {
    /// Two writers with different files would undo each other's work. A run that applies the
    /// manifests itself gives the operators its files first.
    pub(super) fn agrees_with_agents(&mut self) -> bool {
        let (desired, found) = (self.desired, &self.observed.inventory.bundles);
        let operators = desired.operated_namespaces().into_iter().map(|it| Key {
            namespace: it.to_owned(),
            name: names::operator(&desired.name),
        });
        let mut needed = desired.scope.agent.iter().cloned().chain(operators);
        let missing = needed.find(|it| desired.scope.agent.is_some() && !found.contains_key(it));
        let other = found.iter().find(|it| *it.1 != desired.checksum);
        let Some(key) = other.map(|it| it.0).or(missing.as_ref()) else {
            return true;
        };

        let message = format!("`{}/{key}` was rendered from other files", key.namespace);
        let is_removed =
            key.name == names::operator(&desired.name) && desired.operated_namespaces().is_empty();
        let help = match is_removed {
            true => "your files have no operator, so remove it with `fabkube apply`",
            false => {
                "apply the current manifests to all namespaces first: `fabkube render | kubectl apply -f -`"
            }
        };
        (self.plan.refusals).push(Problem::new(Code::FK0929, message).help(help));
        false
    }

    /// Holds back the steps that an agent may not take, and reports them.
    pub(super) fn leave_to_a_person(&mut self) {
        let desired = self.desired;
        if desired.scope.agent.is_none() {
            return;
        }
        self.report_removed_nodes();

        self.wait_for_manifests();

        let problems = Vec::from_iter(self.plan.steps.iter().map(|it| self.objection(it)));
        let is_blocked = (self.plan.steps.iter().zip(&problems))
            .any(|(step, problem)| problem.is_some() && step.destructive.is_some());
        for (step, problem) in self.plan.steps.iter_mut().zip(problems) {
            // Repairs continue. All other steps need the record, which would note a blocked change.
            let repairs = matches!(
                step.action,
                Action::Join { .. }
                    | Action::Install { .. }
                    | Action::Restart { .. }
                    | Action::Wait
            );
            if problem.is_some() || is_blocked && !repairs {
                step.wait = Some(Wait::Earlier);
            }
            self.plan.obstacles.extend(problem);
        }
    }

    /// kubectl applies objects one by one, and can fail for some. Until then, only other nodes are
    /// repaired.
    fn wait_for_manifests(&mut self) {
        let desired = self.desired;
        let managed = desired
            .workloads
            .iter()
            .filter(|it| desired.manages(&it.org));
        let unapplied = managed.filter(|it| match self.observed.workloads.get(&it.key) {
            Some(_) => self.unapplied.contains(&it.key),
            None => desired.nodes.iter().any(|node| node.key == it.key),
        });
        let unapplied = Vec::from_iter(unapplied.map(|it| &it.key));
        let Some(key) = unapplied.first() else {
            return;
        };

        self.plan.steps.retain(|it| match &it.action {
            Action::Join { node, .. } | Action::Install { node, .. } => !unapplied.contains(&node),
            _ => false,
        });
        self.add(Step::waiting(key, "its manifest has not been applied yet"));
        let problem = Problem::new(Code::FK0929, format!("`{key}` differs from its manifest"));
        (self.plan.obstacles).push(problem.help("if kubectl cannot apply it, run `fabkube apply`"));
    }

    fn objection(&self, step: &Step) -> Option<Problem> {
        let label = step.label();
        if let Action::Join {
            from: Source::Snapshot(_),
            ..
        } = step.action
        {
            let problem = Problem::new(Code::FK0928, format!("{label}: this copies a snapshot"));
            return Some(problem.help("run `fabkube apply`"));
        }

        let mut hazards = Vec::from_iter(step.destructive.as_ref()?.split("; "));
        let mut help = "if you want this, run `fabkube apply`".to_owned();
        if step.effect != Effect::Remove {
            hazards.retain(|it| !self.desired.allowed.contains(*it));
            help += &format!(", or write in values.yaml: operator: {{allow: {hazards:?}}}");
        }
        let message = format!("{label}: needs consent: {}", hazards.join("; "));
        (!hazards.is_empty()).then(|| Problem::new(Code::FK0928, message).help(help))
    }

    fn report_removed_nodes(&mut self) {
        let removed = Vec::from_iter(self.observed.removed_nodes(self.desired));
        if !removed.is_empty() {
            let message = format!("your files no longer have {}", first(5, removed.iter()));
            let help = "to remove these nodes, run `fabkube apply`";
            (self.plan.obstacles).push(Problem::new(Code::FK0928, message).help(help));
        }
    }
}
