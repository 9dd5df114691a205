//! What a cluster would answer if it had exactly some manifests. `fabkube diff` asks no cluster.

use crate::inventory::keep_live_claim_templates;
use crate::labels::{NETWORK_LABEL, array_items, label_value};
use crate::manifests::PRUNED_KINDS;
use crate::workloads::{is_managed_by_fabkube, to_observed_workload};
use crate::{objects, openings};
use fabkube_desired::NamespacedName;
use fabkube_network::{names, parse_quantity};
use fabkube_reconcile::observed::{ObjectChange, ObjectState, ObservedPod, ObservedWorkload};
use fabkube_render::Manifest;
use serde::Deserialize;
use serde_json::Value;

/// The fields that Kubernetes never changes, by kind, separated by spaces.
const IMMUTABLE_FIELDS: [(&str, &str); 13] = [
    ("ClusterRoleBinding", "roleRef"),
    ("DaemonSet", "spec.selector"),
    ("Deployment", "spec.selector"),
    ("EndpointSlice", "addressType"),
    (
        "Job",
        "spec.template spec.selector spec.completions spec.completionMode spec.podFailurePolicy",
    ),
    (
        "PersistentVolumeClaim",
        "spec.accessModes spec.storageClassName spec.volumeMode spec.volumeName spec.selector \
         spec.dataSource",
    ),
    ("PriorityClass", "value preemptionPolicy"),
    ("ReplicaSet", "spec.selector"),
    ("RoleBinding", "roleRef"),
    ("Secret", "type"),
    ("Service", "spec.clusterIP spec.loadBalancerClass"),
    (
        "StatefulSet",
        "spec.podManagementPolicy spec.selector spec.serviceName",
    ),
    (
        "StorageClass",
        "provisioner parameters reclaimPolicy volumeBindingMode",
    ),
];

/// The fields that never change in a ConfigMap or a Secret with `immutable: true`.
const FROZEN_FIELDS: &str = "immutable data binaryData";

/// The fields of a claim template that not even `apply` changes, as JSON pointers. It recreates a
/// StatefulSet only for the names, labels, sizes and classes of its templates.
const FIXED_CLAIM_FIELDS: [&str; 2] = ["/metadata/annotations", "/spec"];

/// The states of the `removed` objects, in their order; `None` for those that `apply` never deletes.
/// `remaining` are the new manifests.
pub fn states_of_removed(
    removed: &[&Manifest],
    remaining: &[&Manifest],
) -> Vec<Option<ObjectState>> {
    let guards_pods = |policy: &Manifest| {
        let [remaining, leaving] = [remaining, removed].map(|manifests| {
            let may_be_selected = |manifest: &&&Manifest| {
                manifest.namespace == policy.namespace
                    && (manifest.is_workload()
                        || matches!(&*manifest.kind, "CronJob" | "DaemonSet" | "Job"))
            };
            let workloads = manifests.iter().filter(may_be_selected);
            workloads
                .map(|manifest| to_json(manifest))
                .collect::<Vec<_>>()
        });
        openings::guards_pods(&to_json(policy), &remaining, &leaving)
    };
    let state_of = |manifest: &&Manifest| {
        let is_pruned = PRUNED_KINDS.iter().any(|(kind, _)| *kind == manifest.kind);
        is_pruned.then(|| {
            let object = to_json(manifest);
            ObjectState::Extra {
                org: label_value(&object, "org").to_owned(),
                component: label_value(&object, names::COMPONENT_LABEL).to_owned(),
                guards_pods: manifest.kind == "NetworkPolicy" && guards_pods(manifest),
            }
        })
    };
    removed.iter().map(state_of).collect()
}

/// The state of the object `old`, whose new manifest differs in the fields with these paths.
pub fn state_of_changed(old: &Value, new: &Value, fields: Vec<String>) -> ObjectState {
    let old_network = label_value(old, NETWORK_LABEL);
    if new["kind"] == "StatefulSet" && old_network != label_value(new, NETWORK_LABEL) {
        return ObjectState::InOtherNetwork(old_network.to_owned());
    }

    let outdated_claim_templates = keep_live_claim_templates(old, new).outdated_claim_templates;
    let mut rejection = reason_for_rejection(old, new);
    if outdated_claim_templates.is_none() && changes_fixed_claim_field(old, new) {
        rejection = Some("`spec.volumeClaimTemplates` is immutable".to_owned());
    }
    match rejection {
        Some(reason) => ObjectState::Rejected {
            reason,
            applying_tool: None,
        },
        None => ObjectState::Changed(ObjectChange {
            fields,
            outdated_claim_templates,
            opening: openings::opening(old, new),
            ..ObjectChange::default()
        }),
    }
}

/// Why Kubernetes would refuse to update `old`.
fn reason_for_rejection(old: &Value, new: &Value) -> Option<String> {
    // Each version of fabkube's own Job has another name.
    if old["metadata"]["name"] != new["metadata"]["name"] {
        return None;
    }

    let kind = new["kind"].as_str().unwrap_or_default();
    let is_frozen = matches!(kind, "ConfigMap" | "Secret") && old["immutable"] == true;
    let is_changed = |field: &&str| {
        let pointer = format!("/{}", field.replace('.', "/"));
        let goes_with_type =
            *field == "spec.loadBalancerClass" && old["spec"]["type"] != new["spec"]["type"];
        !goes_with_type && old.pointer(&pointer) != new.pointer(&pointer)
    };
    let changed_field = IMMUTABLE_FIELDS
        .iter()
        .filter(|(immutable_kind, _)| *immutable_kind == kind)
        .map(|(_, fields)| *fields)
        .chain(is_frozen.then_some(FROZEN_FIELDS))
        .flat_map(str::split_whitespace)
        .find(is_changed);
    if let Some(field) = changed_field {
        return Some(format!("`{field}` is immutable"));
    }

    let size =
        |claim: &Value| parse_quantity(claim["spec"]["resources"]["requests"]["storage"].as_str()?);
    if kind == "PersistentVolumeClaim" && size(new) < size(old) {
        return Some("a volume cannot shrink".to_owned());
    }
    (kind == "Pod" && fixed_part_of_pod(old) != fixed_part_of_pod(new))
        .then(|| "a pod can change only its images and tolerations".to_owned())
}

fn fixed_part_of_pod(pod: &Value) -> Value {
    let mut spec = pod["spec"].clone();
    if let Value::Object(fields) = &mut spec {
        fields.retain(|key, _| key != "tolerations" && key != "activeDeadlineSeconds");
        let items = fields.values_mut().filter_map(Value::as_array_mut);
        for container in items.flatten().filter_map(Value::as_object_mut) {
            container.retain(|key, _| key != "image");
        }
    }
    spec
}

/// Whether the claim templates of a StatefulSet differ in one of [`FIXED_CLAIM_FIELDS`].
fn changes_fixed_claim_field(old: &Value, new: &Value) -> bool {
    let fixed_parts = |object: &Value| -> Vec<Value> {
        let mut parts = Vec::new();
        for claim in array_items(&object["spec"]["volumeClaimTemplates"]) {
            for pointer in FIXED_CLAIM_FIELDS {
                let fields = claim.pointer(pointer).and_then(Value::as_object);
                let mut fields = fields.cloned().unwrap_or_default();
                // One size has several spellings.
                fields.retain(|key, value| key != "resources" && !value.is_null());
                parts.push(fields.into());
            }
        }
        parts
    };
    fixed_parts(old) != fixed_parts(new)
}

/// A workload that runs as its manifest says, with one ready pod. `None` for other objects, and for
/// the user's own workloads.
pub fn healthy_workload(key: &NamespacedName, manifest: &Manifest) -> Option<ObservedWorkload> {
    if !manifest.is_workload() {
        return None;
    }
    let workload = objects::Workload::deserialize(to_json(manifest)).ok()?;
    let pod = ObservedPod {
        name: format!("{key}-0"),
        uid: key.qualified(),
        is_running: true,
        ..ObservedPod::default()
    };
    is_managed_by_fabkube(&workload).then(|| ObservedWorkload {
        is_rolling_out: false,
        ..to_observed_workload(&workload, vec![pod])
    })
}

fn to_json(manifest: &Manifest) -> Value {
    serde_json::to_value(manifest.to_value()).unwrap_or_default()
}
