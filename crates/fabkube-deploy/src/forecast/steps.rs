//! Completes the steps of a plan for a reviewer. Each object whose text differs gets a step with its
//! values, unless only checksums differ, which follow from another step.

use super::differences::{Difference, ObjectEdit};
use super::fields::{self, Edit, FieldChange, FieldPath};
use super::lines::Lines;
use super::{Change, Renewal, SharedInput};
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_diagnostics::words::list_all;
use fabkube_network::{Channel, MemberOrg};
use fabkube_reconcile::Observed;
use fabkube_reconcile::action::{Action, Effect, LifecycleCall, Step};
use fabric_proto::rpc::lifecycle::Definition;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The reason of an object that has no values of its own to show.
const REPEATS: &str = "only repeats what your files say";

/// The step of an object that leaves the manifests, but stays in the cluster.
pub(super) fn left_behind(object: &ObjectKey) -> Step {
    let title = format!("leave behind {}", object.kind);
    Step {
        reason: "not in your files, but this deployment does not delete it".to_owned(),
        ..Step::new(
            Action::Delete(object.clone()),
            Effect::Remove,
            title,
            &object.key,
        )
    }
}

fn object_of(step: &Step) -> Option<&ObjectKey> {
    match &step.action {
        Action::Apply(object) | Action::Recreate(object) | Action::Delete(object) => Some(object),
        _ => None,
    }
}

/// What the steps of one change are explained with.
struct Explainer<'a> {
    change: &'a Change,
    observed: &'a Observed,
    shared: &'a SharedInput,
    /// The nodes that have a step for their restart.
    restarted_nodes: BTreeSet<NamespacedName>,
    /// The channels and chaincodes whose changes have steps, which their descriptions only repeat.
    planned_names: BTreeSet<String>,
}

impl Change {
    /// The planner's `steps` with their values, followed by those of all other differences.
    pub(super) fn explained_steps(
        &self,
        mut steps: Vec<Step>,
        observed: &Observed,
        shared: &SharedInput,
        renewal: &Renewal,
    ) -> Vec<Step> {
        let mut explainer = Explainer::new(self, &steps, observed, shared);
        if renewal.count > 0 && renewal.changes_nothing_else {
            let channels = self.head.input.desired.channels.iter();
            explainer
                .planned_names
                .extend(channels.map(|channel| channel.name.clone()));
        }
        let planned: BTreeSet<_> = steps.iter().filter_map(object_of).cloned().collect();
        for (object, difference) in self.differences.iter() {
            if !planned.contains(object) {
                steps.push(self.step_for(object, difference));
            }
        }

        if !steps.iter().all(|step| explainer.follows_from_others(step)) {
            steps.retain(|step| !explainer.follows_from_others(step));
        }
        for step in &mut steps {
            explainer.explain(step);
        }
        self.qualify_ambiguous_names(&mut steps);
        steps
    }

    fn step_for(&self, object: &ObjectKey, difference: &Difference) -> Step {
        let apply = || Action::Apply(object.clone());
        let (action, effect, verb) = match difference {
            Difference::Added => (apply(), Effect::Add, "create"),
            Difference::Edited(_) => (apply(), Effect::Change, "update"),
            Difference::Removed if self.base.iter().any(|base| base.is_description(object)) => {
                (Action::Delete(object.clone()), Effect::Remove, "delete")
            }
            Difference::Removed => return left_behind(object),
        };
        Step::new(
            action,
            effect,
            format!("{verb} {}", object.kind),
            &object.key,
        )
    }

    /// Adds the namespace to the names that several namespaces have.
    fn qualify_ambiguous_names(&self, steps: &mut [Step]) {
        let mut namespaces = BTreeMap::<_, BTreeSet<_>>::new();
        for side in self.base.iter().chain([&self.head]) {
            for (ObjectKey { kind, key }, _) in side.manifests.iter() {
                let entry = namespaces.entry((kind.clone(), key.name.clone()));
                entry.or_default().insert(&key.namespace);
            }
        }
        for step in steps {
            // A person consents to a destructive step under the name that `plan` gives it.
            if let Some(ObjectKey { kind, key }) = object_of(step)
                && step.hazards.is_empty()
                && namespaces
                    .get(&(kind.clone(), key.name.clone()))
                    .is_some_and(|namespaces| namespaces.len() > 1)
            {
                step.subject = key.qualified();
            }
        }
    }
}

impl<'a> Explainer<'a> {
    fn new(
        change: &'a Change,
        steps: &[Step],
        observed: &'a Observed,
        shared: &'a SharedInput,
    ) -> Self {
        let mut restarted_nodes = BTreeSet::new();
        let mut planned_names = BTreeSet::new();
        for step in steps {
            match &step.action {
                Action::Restart { node, .. } => {
                    restarted_nodes.insert(node.clone());
                }
                Action::UpdateConfig { channel: name, .. }
                | Action::Join { channel: name, .. }
                | Action::CallLifecycle {
                    definition: Definition { name, .. },
                    ..
                } => {
                    planned_names.insert(name.clone());
                }
                _ => {}
            }
        }
        Self {
            change,
            observed,
            shared,
            restarted_nodes,
            planned_names,
        }
    }

    /// Whether a step changes only checksums, and restarts no pod that lacks a step of its own.
    fn follows_from_others(&self, step: &Step) -> bool {
        if step.effect != Effect::Change {
            return false;
        }
        let Some(object) = object_of(step) else {
            return false;
        };
        self.change.differences.edit_of(object).is_some_and(|edit| {
            let restarts_pods = pod_fields(edit).any(|keys| keys.first() == Some(&"metadata"));
            edit.has_only_checksums
                && (!restarts_pods || self.restarted_nodes.contains(&object.key))
        })
    }

    fn explain(&self, step: &mut Step) {
        match step.action.clone() {
            Action::Apply(object) if step.effect == Effect::Add => {
                step.details = self.lines_of_new_object(&object);
            }
            Action::Apply(object) | Action::Recreate(object) => self.explain_update(&object, step),
            Action::Restart { node, .. } if step.effect == Effect::Change => {
                let object = ObjectKey::new("StatefulSet", &node.namespace, &node.name);
                if let Some(causes) = self.causes_of_restart(&object) {
                    step.reason = format!("its pod changes: {causes}");
                }
            }
            Action::Join { channel, .. } | Action::CreateChannel { channel } => {
                step.details.extend(self.members_of_new_channel(&channel));
            }
            Action::CallLifecycle {
                channel,
                call,
                definition,
                ..
            } => step
                .details
                .extend(self.init_call(&channel, call, &definition)),
            _ => {}
        }
    }

    fn explain_update(&self, object: &ObjectKey, step: &mut Step) {
        let Some(edit) = self.change.differences.edit_of(object) else {
            return;
        };
        let is_description = self.change.head.is_description(object);
        let is_repeated = |change: &FieldChange| {
            let keys: Vec<_> = change.path.keys().collect();
            is_description
                && matches!(keys[..], ["data", file]
                    if self.planned_names.contains(file.trim_end_matches(".yaml")))
        };

        let mut lines = Lines::new(&object.kind, self.shared);
        for change in edit
            .own_changes
            .iter()
            .filter(|change| !is_repeated(change))
        {
            lines.add_change(change);
            for file_change in self.changes_of_mounted_files(object, change) {
                lines.add_change(&file_change);
            }
        }
        step.details = lines.finish();

        if !self.restarted_nodes.contains(&object.key)
            && let Some(causes) = self.causes_of_restart(object)
        {
            step.reason = format!("its pods restart, because they change: {causes}");
        } else if edit.changes.is_empty() {
            "only the order of its fields changes".clone_into(&mut step.reason);
        } else if step.details.is_empty() {
            REPEATS.clone_into(&mut step.reason);
        }
    }

    /// The differences between two ConfigMaps, if `change` replaces one by the other in a pod. That
    /// happens when a script changes, or a peer gets settings of its own.
    fn changes_of_mounted_files(
        &self,
        owner: &ObjectKey,
        change: &FieldChange,
    ) -> Vec<FieldChange> {
        let keys: Vec<_> = change.path.keys().collect();
        let (Some(base), [.., "configMap", "name"], Edit::Value { old, new }) =
            (&self.change.base, &keys[..], &change.edit)
        else {
            return Vec::new();
        };
        let [old, new] = [(base, old), (&self.change.head, new)].map(|(side, name)| {
            let key = ObjectKey::new("ConfigMap", &owner.key.namespace, name.as_ref()?.as_str()?);
            Some(json!({"data": side.manifests.get(&key)?.fields().without_repeats["data"]}))
        });
        old.zip(new)
            .map(|(old, new)| fields::changes(&old, &new))
            .unwrap_or_default()
    }

    /// The parts of a workload's pods that change; `None` if none does.
    fn causes_of_restart(&self, workload: &ObjectKey) -> Option<String> {
        let edit = self.change.differences.edit_of(workload)?;
        let causes: BTreeSet<_> = pod_fields(edit)
            .map(|keys| match keys[..] {
                ["metadata", "annotations", "checksum/config"] => "configuration files",
                ["metadata", "annotations", "checksum/material"] => self.changed_material(workload),
                ["metadata", "annotations", key] => {
                    key.strip_prefix("config/").unwrap_or("annotations")
                }
                ["spec", "containers" | "initContainers", key, ..] | [_, key, ..] | [key] => key,
                [] => "everything",
            })
            .collect();
        (workload.is_workload() && !causes.is_empty()).then(|| list_all(causes.into_iter()))
    }

    /// What is behind a new `checksum/material` of a workload.
    fn changed_material(&self, workload: &ObjectKey) -> &'static str {
        let running = self.observed.workloads.get(&workload.key);
        let files: Vec<_> = running
            .iter()
            .flat_map(|running| &running.mounts)
            .filter(|(kind, _)| *kind == "Secret")
            .map(|(kind, name)| ObjectKey::new(kind, &workload.key.namespace, name))
            .filter_map(|secret| self.change.differences.edit_of(&secret))
            .flat_map(|edit| &edit.changes)
            .filter_map(|change| match change.path.keys().collect::<Vec<_>>()[..] {
                ["data", file] => Some(file),
                _ => None,
            })
            .collect();
        let has_file = |part: &str| files.iter().any(|file| file.contains(part));
        if has_file("key") {
            "keys"
        } else if has_file("password") || has_file("username") {
            "login"
        } else if has_file("crl") {
            "revocations"
        } else if files.is_empty() {
            "configuration files"
        } else {
            "certificates"
        }
    }

    /// All fields of an object that the user has written, and the decisive ones of the others.
    fn lines_of_new_object(&self, object: &ObjectKey) -> Vec<String> {
        let Some(comparable) = self.change.head.manifests.get(object) else {
            return Vec::new();
        };
        // No field of a Secret is read here.
        let mut lines = Lines::new("", self.shared);
        let root = FieldPath::default();
        let mut show = |key: &str, value: &Value| lines.add_whole('+', &root.key(key), value);
        let fields = || comparable.fields().without_repeats;

        if object.kind == "Secret" {
            show("namespace", &json!(object.key.namespace));
        } else if comparable.manifest.is_from_added_template() {
            for (key, value) in fields().as_object().into_iter().flatten() {
                if !matches!(key.as_str(), "apiVersion" | "kind" | "metadata") {
                    show(key, value);
                }
            }
        } else if object.kind == "Service" {
            let spec = &fields()["spec"];
            for key in ["type", "externalName", "loadBalancerSourceRanges"] {
                if !spec[key].is_null() && spec[key] != "ClusterIP" {
                    show(key, &spec[key]);
                }
            }
        } else if let Some(key) = decisive_key(&object.kind) {
            let fields = fields();
            let mut values = Vec::new();
            collect_values(&fields["spec"], key, &mut values);
            for value in values {
                show(key, value);
            }
        }
        lines.finish()
    }

    /// The organizations of a channel that BASE lacks.
    fn members_of_new_channel(&self, name: &str) -> Vec<String> {
        let is_running = |base: &super::Side| base.input.desired.channel(name).is_some();
        let network = &self.change.head.build.generated.network;
        match network.channel(name) {
            Some(channel) if !self.change.base.iter().any(is_running) => member_lines(channel),
            _ => Vec::new(),
        }
    }

    /// The line about `Init`, if this call sends it, or makes it necessary.
    fn init_call(&self, channel: &str, call: LifecycleCall, new: &Definition) -> Option<String> {
        let chaincodes = &self.change.head.input.desired.channel(channel)?.chaincodes;
        let chaincode = chaincodes.iter().find(|other| other.name == new.name)?;
        let running = self
            .observed
            .channels
            .get(channel)
            .and_then(|channel| channel.chaincodes.get(&new.name)?.as_ref().ok());
        let committed = running.and_then(|running| running.committed.as_ref());

        // Fabric remembers the version that was initialized.
        let is_initialized =
            committed.is_some_and(|old| old.version == new.version && old.content.init_required);
        let calls_init = match call {
            LifecycleCall::Approve => false,
            LifecycleCall::Commit | LifecycleCall::CommitWithOthers => {
                new.init_required && !is_initialized
            }
            _ => true,
        };
        let has_data = committed.is_some() || running.is_some_and(|old| old.is_instantiated);
        let (arguments, target) = match &chaincode.upgrade_arguments {
            Some(arguments) if has_data => (arguments, " on the existing data"),
            _ => (&chaincode.init_arguments, ""),
        };
        let arguments = if self.shared.is_empty() {
            format!(", with {}", json!(arguments))
        } else {
            String::new()
        };
        calls_init.then(|| format!("calls `Init`{target}{arguments}"))
    }
}

/// The keys of each changed field in the pod template of a workload, below that template.
fn pod_fields(edit: &ObjectEdit) -> impl Iterator<Item = Vec<&str>> {
    edit.changes.iter().filter_map(|change| {
        let keys: Vec<_> = change.path.keys().collect();
        Some(keys.strip_prefix(&["spec", "template"])?.to_vec())
    })
}

/// The field that says most about a new object of this kind.
fn decisive_key(kind: &str) -> Option<&'static str> {
    match kind {
        "CronJob" | "Deployment" | "Job" | "StatefulSet" => Some("image"),
        "Ingress" => Some("host"),
        "TLSRoute" => Some("hostnames"),
        _ => None,
    }
}

/// Collects the different values of a key at any depth.
fn collect_values<'a>(value: &'a Value, key: &str, values: &mut Vec<&'a Value>) {
    if let Some(found) = value.get(key).filter(|found| !values.contains(found)) {
        values.push(found);
    }
    let fields = value.as_object().into_iter().flat_map(|map| map.values());
    for child in fields.chain(value.as_array().into_iter().flatten()) {
        collect_values(child, key, values);
    }
}

fn member_lines(channel: &Channel) -> Vec<String> {
    let msp_ids = |orgs: &[MemberOrg]| -> BTreeSet<String> {
        orgs.iter().map(|org| org.msp_id.clone()).collect()
    };
    let orderers = msp_ids(channel.config.orderer_orgs());
    let mut members = msp_ids(channel.config.application_orgs());
    // The files of a followed channel define only our own members.
    members.extend(channel.external_msp_ids().difference(&orderers).cloned());
    [("members", members), ("ordered by", orderers)]
        .into_iter()
        .filter(|(_, msp_ids)| !msp_ids.is_empty())
        .map(|(label, msp_ids)| format!("+ {label}: {}", list_all(msp_ids.iter())))
        .collect()
}
