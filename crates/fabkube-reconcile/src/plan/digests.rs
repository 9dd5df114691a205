//! Keeps the [`WriteDigests`] in the cluster up to date. They tell the scripts of Jobs which files
//! have been deployed.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::{Action, ActionKind, Effect, Step, Wait};
use fabkube_network::names;
use fabkube_pipeline::desired::{Digests, NamespacedName};
use std::collections::BTreeMap;

impl<'a> Planner<'a> {
    /// Marks other digests than those of the files as unfinished before a channel or a pod changes,
    /// and replaces them when nothing else is left.
    pub(super) fn with_digest_steps(&self, mut plan: Plan) -> Plan {
        let stored_digests = &self.observed.inventory.channel_digests;
        let wanted_digests = self.wanted_digests();
        let has_converged = plan.is_empty();
        if has_converged {
            for (key, digests) in wanted_digests {
                if stored_digests.get(&key) != Some(&digests)
                    && self.covers_whole_namespace(&key.namespace)
                {
                    plan.add(write_digests_step(key, digests));
                }
            }
            return plan;
        }
        if !plan.ready_steps().any(changes_network) {
            return plan;
        }

        // Mark the digests as unfinished before the network changes, in case the run is aborted.
        let marking_steps = self.steps_to_mark_unfinished(&wanted_digests);
        if !marking_steps.is_empty() {
            for step in plan.steps.iter_mut().filter(|step| changes_network(step)) {
                step.wait = Some(Wait::EarlierSteps);
            }
        }
        plan.steps.extend(marking_steps);
        plan
    }

    fn steps_to_mark_unfinished(
        &self,
        wanted_digests: &BTreeMap<NamespacedName, Digests>,
    ) -> Vec<Step> {
        let managed_namespaces = self.scope.managed_namespaces();
        let mut marking_steps = Vec::new();
        for (key, old_digests) in &self.observed.inventory.channel_digests {
            let will_be_outdated = match wanted_digests.get(key) {
                Some(new_digests) => old_digests != new_digests,
                // The files no longer have this channel, but an agent never removes one.
                None => !self.scope.is_agent(),
            };
            let unfinished_digests = old_digests.with_unfinished_mark();
            let is_already_marked = unfinished_digests == *old_digests;
            if will_be_outdated
                && !is_already_marked
                && managed_namespaces.contains(key.namespace.as_str())
            {
                marking_steps.push(write_digests_step(key.clone(), unfinished_digests));
            }
        }
        marking_steps
    }

    /// The digests that the cluster should have, by ConfigMap. Each namespace has those of the
    /// channels that its nodes join.
    fn wanted_digests(&self) -> BTreeMap<NamespacedName, Digests> {
        let desired = self.desired;
        let mut digests_by_key = BTreeMap::new();
        for channel in &desired.channels {
            let Some(file_digests) = self.input.channels.digests.get(&channel.name) else {
                continue;
            };
            if file_digests.is_empty() {
                continue;
            }

            let config_map_name = names::digests_config_map(&desired.name, &channel.name);
            for node in desired.nodes_of(channel) {
                digests_by_key
                    .entry(NamespacedName::new(&node.key.namespace, &config_map_name))
                    .or_insert_with_key(|key| {
                        let stored_digests = self.observed.inventory.channel_digests.get(key);
                        file_digests.with_chaincode_versions_from(stored_digests)
                    });
            }
        }
        digests_by_key
    }

    /// Whether an empty plan shows that the files are carried out in a namespace.
    pub(super) fn covers_whole_namespace(&self, namespace: &str) -> bool {
        let desired = self.desired;
        let scope = self.scope;
        scope.limits.chaincodes.is_none()
            && desired
                .orgs
                .iter()
                .all(|org| org.msp_secret.namespace != namespace || scope.manages(&org.name))
    }

    /// The digests of a channel in all namespaces, except those of a discarded one with this name.
    pub(super) fn stored_digests(&self, channel: &str) -> Vec<&'a Digests> {
        let name = names::digests_config_map(&self.desired.name, channel);
        let file_digests = self.input.channels.digests.get(channel);
        self.observed
            .inventory
            .channel_digests
            .iter()
            .filter(|(key, _)| key.name == name)
            .map(|(_, digests)| digests)
            .filter(|digests| {
                !file_digests.is_some_and(|files| digests.has_other_genesis_block(files))
            })
            .collect()
    }
}

/// Whether a step changes the network so that applying the earlier manifests would not undo it.
fn changes_network(step: &Step) -> bool {
    matches!(
        step.action.kind(),
        ActionKind::ConfigUpdate
            | ActionKind::LifecycleCall
            | ActionKind::Restart
            | ActionKind::Leave
    )
}

fn write_digests_step(key: NamespacedName, digests: Digests) -> Step {
    let subject = key.qualified();
    Step::new(
        Action::WriteDigests { key, digests },
        Effect::None,
        "record",
        &subject,
    )
}
