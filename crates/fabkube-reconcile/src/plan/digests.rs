//! Keeps the [`WriteDigests`] in the cluster up to date. They tell the scripts of Jobs which files
//! have been deployed.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::{Action, ActionKind, Effect, LifecycleCall, Step, Wait};
use fabkube_desired::{DesiredChannel, Digests, NamespacedName};
use fabkube_network::names;
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};

impl<'a> Planner<'a> {
    /// Marks other digests than those of the files as unfinished before a channel or a pod changes,
    /// and replaces those of each channel when nothing else is left for it.
    pub(super) fn with_digest_steps(&self, mut plan: Plan) -> Plan {
        let stored_digests = &self.observed.inventory.channel_digests;
        if !plan.has_ready_steps() {
            for (key, digests) in self.wanted_digests(self.finished_channels(&plan), &plan) {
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
        let wanted_digests = self.wanted_digests(&self.desired.channels, &plan);
        let marking_steps = self.steps_to_mark_unfinished(&wanted_digests);
        if !marking_steps.is_empty() {
            for step in plan.steps.iter_mut().filter(|step| changes_network(step)) {
                step.wait = Some(Wait::EarlierSteps);
            }
        }
        plan.steps.extend(marking_steps);
        plan
    }

    /// The channels for which the files are carried out, apart from commits that wait for other
    /// companies. Whatever is left for nodes or objects concerns all channels: a Job would restart
    /// a consenter with its new key, whatever the quorum.
    fn finished_channels(&self, plan: &Plan) -> Vec<&'a DesiredChannel> {
        let mut channels: Vec<_> = self.desired.channels.iter().collect();
        if plan.is_empty() {
            return channels;
        }

        let parts = &plan.channel_parts;
        let channel_steps: BTreeSet<_> = parts
            .values()
            .flat_map(|part| &part.steps)
            .map(step_identity)
            .collect();
        // Old objects, such as the server of the committed version, do not matter to a Job. Old
        // nodes do, because they still run.
        let has_steps_for_all = plan.steps.iter().any(|step| {
            (step.action.kind() != ActionKind::Deletion || step.deletes_stateful_set())
                && !channel_steps.contains(&step_identity(step))
        });
        let has_obstacles_for_all = plan
            .obstacles
            .iter()
            .any(|problem| !parts.values().any(|part| part.obstacles.contains(problem)));
        let records = &self.observed.inventory.records;
        let is_changing_all_channels = self.key_rotation.rotating_consenter.is_some()
            || !self.key_rotation.held_back_nodes.is_empty()
            || records.values().any(|record| record.migration.is_some());
        if has_steps_for_all
            || has_obstacles_for_all
            || is_changing_all_channels
            || !plan.refusals.is_empty()
        {
            return Vec::new();
        }

        channels.retain(|channel| {
            parts.get(&channel.name).is_some_and(|part| {
                let is_awaited = |step| self.awaited_definition(step).is_some();
                part.obstacles.is_empty() && part.steps.iter().all(is_awaited)
            })
        });
        channels
    }

    /// The definition that a step commits, if it waits for the approvals of other companies.
    pub(super) fn awaited_definition<'s>(&self, step: &'s Step) -> Option<&'s Definition> {
        let Action::CallLifecycle {
            call: LifecycleCall::Commit | LifecycleCall::CommitWithOthers,
            definition,
            ..
        } = &step.action
        else {
            return None;
        };
        let is_external =
            |msp_id: &String| self.desired.orgs.iter().all(|org| org.msp_id != *msp_id);
        let awaits_only_companies =
            !step.awaited_orgs.is_empty() && step.awaited_orgs.iter().all(is_external);
        (step.wait == Some(Wait::OtherOrgs) && awaits_only_companies).then_some(definition)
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

    /// The digests that the cluster should have for these channels, by ConfigMap. Each namespace has
    /// those of the channels that its nodes join.
    fn wanted_digests(
        &self,
        channels: impl IntoIterator<Item = &'a DesiredChannel>,
        plan: &Plan,
    ) -> BTreeMap<NamespacedName, Digests> {
        let desired = self.desired;
        let mut digests_by_key = BTreeMap::new();
        for channel in channels {
            let Some(file_digests) = self.input.channels.digests.get(&channel.name) else {
                continue;
            };
            if file_digests.is_empty() {
                continue;
            }

            let part = plan.channel_parts.get(&channel.name);
            let awaited_definitions: Vec<_> = part
                .iter()
                .flat_map(|part| &part.steps)
                .filter_map(|step| self.awaited_definition(step))
                .collect();
            let config_map_name = names::digests_config_map(&desired.name, &channel.name);
            for node in desired.nodes_of(channel) {
                digests_by_key
                    .entry(NamespacedName::new(&node.key.namespace, &config_map_name))
                    .or_insert_with_key(|key| {
                        let stored_digests = self.observed.inventory.channel_digests.get(key);
                        let mut digests = file_digests.with_chaincode_versions_from(stored_digests);
                        for definition in &awaited_definitions {
                            digests.note_awaited_commit(definition, stored_digests);
                        }
                        digests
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

impl Step {
    pub(super) fn deletes_stateful_set(&self) -> bool {
        matches!(&self.action, Action::Delete(object) if object.kind == "StatefulSet")
    }
}

/// What tells a step from the others in its plan. Waits differ only in their reasons.
fn step_identity(step: &Step) -> (String, Option<&str>) {
    let reason = match (&step.action, &step.wait) {
        (Action::Wait, Some(Wait::Network(reason))) => Some(reason.as_str()),
        _ => None,
    };
    (step.label(), reason)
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
