//! Adds a namespace, labels and annotations to the output of templates, before it becomes text.
//! Only the object's own `metadata` changes: selectors and claim templates are immutable, and a
//! change to a pod template would restart the pods.

use fabkube_network::Network;
use fabkube_yaml::{Mapping, Value};

/// Kubernetes' kinds without a namespace, besides those whose names begin with `Cluster`.
const CLUSTER_WIDE: &[&str] = &[
    "APIService",
    "CSIDriver",
    "CustomResourceDefinition",
    "FlowSchema",
    "GatewayClass",
    "IngressClass",
    "MutatingAdmissionPolicy",
    "MutatingAdmissionPolicyBinding",
    "MutatingWebhookConfiguration",
    "Namespace",
    "Node",
    "PersistentVolume",
    "PriorityClass",
    "PriorityLevelConfiguration",
    "RuntimeClass",
    "StorageClass",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "ValidatingWebhookConfiguration",
    "VolumeAttributesClass",
    "VolumeSnapshotClass",
    "VolumeSnapshotContent",
];

/// Sets the namespace of a namespaced object that has none, because kubectl would use its own
/// default. An empty string stays, for cluster-wide kinds that are not known here.
pub(crate) fn add_namespace(object: &mut Value, namespace: &str) {
    let kind = object["kind"].as_str().unwrap_or_default();
    if (kind.starts_with("Cluster") && kind != "Cluster") || CLUSTER_WIDE.contains(&kind) {
        return;
    }
    if let Some(Value::Mapping(metadata)) = object.get_mut("metadata")
        && metadata.get("namespace").is_none_or(Value::is_null)
    {
        metadata.insert("namespace".into(), namespace.into());
    }
}

/// Adds `commonLabels` and `commonAnnotations` to an object. The object's own entries win.
pub(crate) fn add_common_labels_and_annotations(object: &mut Value, network: &Network) {
    for (key, text) in &network.common_labels {
        label(object, key, text);
    }
    for (key, text) in &network.common_annotations {
        annotate(object, key, text);
    }
}

/// Adds a label, unless the object has it.
pub(crate) fn label(object: &mut Value, key: &str, text: &str) {
    insert_if_absent(object, "labels", key, text);
}

/// Adds an annotation, unless the object has it.
pub(crate) fn annotate(object: &mut Value, key: &str, text: &str) {
    insert_if_absent(object, "annotations", key, text);
}

fn insert_if_absent(object: &mut Value, field: &str, key: &str, text: &str) {
    let Some(Value::Mapping(metadata)) = object.get_mut("metadata") else {
        return;
    };
    let entries = metadata.entry(field.into()).or_insert(Value::Null);
    if entries.is_null() {
        *entries = Mapping::new().into();
    }
    if let Value::Mapping(mapping) = entries {
        mapping.entry(key.into()).or_insert(text.into());
    }
}
