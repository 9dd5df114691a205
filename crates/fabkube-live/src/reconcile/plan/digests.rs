//! Keeps the [`Digests`] in the cluster up to date. They tell the scripts of Jobs which files have
//! been deployed.

use super::draft::Plan;
use super::planner::Planner;
use crate::reconcile::action::{Action, ActionKind, Effect, Step, Wait};
use fabkube_generate::desired::{Digests, Key};
use fabkube_model::network::names;
use std::collections::BTreeMap;

impl<'a> Planner<'a> {
    /// Marks other digests than those of the files as unfinished before a channel or a pod changes,
    /// and replaces them when nothing else is left.
    pub(super) fn with_digests(&self, mut plan: Plan) -> Plan {
        let scope = self.scope;
        let found = &self.observed.inventory.digests;
        let wanted = self.wanted_digests();
        if plan.is_empty() {
            for (key, digests) in wanted {
                if found.get(&key) != Some(&digests) && self.has_seen_all(&key.namespace) {
                    plan.add(write(key, digests));
                }
            }
            return plan;
        }
        if !plan.ready().any(changes_network) {
            return plan;
        }

        let managed = scope.managed_namespaces();
        let mut steps = Vec::new();
        for (key, digests) in found {
            let differs = match wanted.get(key) {
                Some(wanted) => digests != wanted,
                // Only a person removes a channel.
                None => scope.agent_bundle().is_none(),
            };
            let marked = digests.unfinished();
            if differs && marked != *digests && managed.contains(&*key.namespace) {
                steps.push(write(key.clone(), marked));
            }
        }
        if !steps.is_empty() {
            for step in plan.steps.iter_mut().filter(|step| changes_network(step)) {
                step.wait = Some(Wait::Earlier);
            }
        }
        plan.steps.extend(steps);
        plan
    }

    /// The digests that the cluster should have, by ConfigMap. Each namespace has those of the
    /// channels that its nodes join.
    fn wanted_digests(&self) -> BTreeMap<Key, Digests> {
        let desired = self.desired;
        let mut all = BTreeMap::new();
        for channel in &desired.channels {
            let Some(digests) = self.input.channels.digests.get(&channel.name) else {
                continue;
            };
            if digests.is_empty() {
                continue;
            }
            let name = names::digests(&desired.name, &channel.name);
            for node in desired.members(channel) {
                all.entry(Key::new(&node.key.namespace, &name))
                    .or_insert_with_key(|key| {
                        digests.with_versions_from(self.observed.inventory.digests.get(key))
                    });
            }
        }
        all
    }

    /// Whether an empty plan shows that the files are carried out in a namespace.
    fn has_seen_all(&self, namespace: &str) -> bool {
        let desired = self.desired;
        let scope = self.scope;
        scope.limits.chaincodes.is_none()
            && desired
                .orgs
                .iter()
                .all(|org| org.secret.namespace != namespace || scope.manages(&org.name))
    }

    /// The digests of a channel in all namespaces.
    pub(super) fn found_digests(&self, channel: &str) -> Vec<&'a Digests> {
        let name = names::digests(&self.desired.name, channel);
        self.observed
            .inventory
            .digests
            .iter()
            .filter(|(key, _)| key.name == name)
            .map(|(_, digests)| digests)
            .collect()
    }
}

/// Whether a step changes the network so that applying the earlier manifests would not undo it.
fn changes_network(step: &Step) -> bool {
    matches!(
        step.action.kind(),
        ActionKind::Update | ActionKind::Definition | ActionKind::Restart | ActionKind::Departure
    )
}

fn write(key: Key, digests: Digests) -> Step {
    let subject = key.qualified();
    Step::new(
        Action::Digests { key, digests },
        Effect::None,
        "record",
        &subject,
    )
}
