//! What a cluster would answer if it had exactly some manifests. `fabkube diff` asks no cluster.

use crate::inventory::keep_live_claim_templates;
use crate::labels::{NETWORK_LABEL, label_value};
use crate::manifests::PRUNED_KINDS;
use crate::workloads::{is_managed_by_fabkube, to_observed_workload};
use crate::{diff, objects};
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_network::names;
use fabkube_reconcile::observed::{ObjectChange, ObjectState, ObservedPod, ObservedWorkload};
use fabkube_render::Manifest;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The fields that Kubernetes never changes, by kind, as JSON pointers. `apply` recreates a
/// StatefulSet only for its claim templates.
const IMMUTABLE_FIELDS: [(&str, &str); 12] = [
    ("Deployment", "/spec/selector"),
    ("EndpointSlice", "/addressType"),
    ("Job", "/spec/template"),
    ("PersistentVolumeClaim", "/spec/accessModes"),
    ("PersistentVolumeClaim", "/spec/storageClassName"),
    ("RoleBinding", "/roleRef"),
    ("Secret", "/type"),
    ("Service", "/spec/clusterIP"),
    ("Service", "/spec/loadBalancerClass"),
    ("StatefulSet", "/spec/podManagementPolicy"),
    ("StatefulSet", "/spec/selector"),
    ("StatefulSet", "/spec/serviceName"),
];

/// The state of each object in `wanted`, and of those that only `deployed` has and `apply` deletes.
pub fn object_states(
    deployed: &BTreeMap<ObjectKey, Manifest>,
    wanted: &BTreeMap<ObjectKey, Manifest>,
) -> BTreeMap<ObjectKey, ObjectState> {
    let mut states = BTreeMap::new();
    for (key, manifest) in wanted {
        let state = match deployed.get(key) {
            None => ObjectState::Missing,
            Some(old) if old.text() == manifest.text() => ObjectState::Same,
            Some(old) => compare(&key.kind, &to_json(old), &to_json(manifest)),
        };
        states.insert(key.clone(), state);
    }

    for (key, manifest) in deployed {
        if !wanted.contains_key(key) && PRUNED_KINDS.iter().any(|(kind, _)| *kind == key.kind) {
            let object = to_json(manifest);
            let state = ObjectState::Extra {
                org: label_value(&object, "org").to_owned(),
                component: label_value(&object, names::COMPONENT_LABEL).to_owned(),
            };
            states.insert(key.clone(), state);
        }
    }
    states
}

fn compare(kind: &str, old: &Value, new: &Value) -> ObjectState {
    let old_network = label_value(old, NETWORK_LABEL);
    if kind == "StatefulSet" && old_network != label_value(new, NETWORK_LABEL) {
        return ObjectState::InOtherNetwork(old_network.to_owned());
    }
    for (immutable_kind, pointer) in IMMUTABLE_FIELDS {
        let is_replaced = match pointer {
            // Each version of fabkube's own Job has another name.
            "/spec/template" => old["metadata"]["name"] != new["metadata"]["name"],
            "/spec/loadBalancerClass" => old["spec"]["type"] != new["spec"]["type"],
            _ => false,
        };
        if immutable_kind == kind && !is_replaced && old.pointer(pointer) != new.pointer(pointer) {
            return ObjectState::Rejected {
                reason: format!("`{}` is immutable", pointer[1..].replace('/', ".")),
                applying_tool: None,
            };
        }
    }

    let fields = diff::describe(&diff::changed_fields(old, new), kind);
    if fields.is_empty() {
        return ObjectState::Same;
    }
    ObjectState::Changed(ObjectChange {
        fields,
        outdated_claim_templates: keep_live_claim_templates(old, new).outdated_claim_templates,
        ..ObjectChange::default()
    })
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
