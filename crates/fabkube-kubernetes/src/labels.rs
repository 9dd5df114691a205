//! How fabkube recognizes its objects.

use crate::tools::HELM;
use serde_json::Value;

/// fabkube's name as a field manager, and as the value of the label [`MANAGED_BY_LABEL`].
pub(crate) const MANAGER_NAME: &str = "fabkube";

pub(crate) const MANAGED_BY_LABEL: &str = "app.kubernetes.io/managed-by";

/// The label with the name of an object's network.
pub(crate) const NETWORK_LABEL: &str = "app.kubernetes.io/instance";

/// A second label with the name of an object's network. It has the same value as [`NETWORK_LABEL`],
/// unless a tool has replaced one of them.
pub(crate) const PART_OF_LABEL: &str = "app.kubernetes.io/part-of";

/// The label with the name of a volume claim's network. fabkube adds it when it marks the claim or
/// deletes its StatefulSet. Claim templates cannot change, so claims do not have it from the start.
pub(crate) const CLAIM_OWNER_LABEL: &str = "fabkube/network";

/// The value of the label `component` on the ConfigMaps in which fabkube keeps records,
/// history and markers. They are never rendered or pruned.
pub(crate) const BOOKKEEPING_COMPONENT: &str = fabkube_network::names::RECORD;

/// The label selector for the pods and flows of a network. It can miss objects from git, on which
/// Argo CD can replace [`NETWORK_LABEL`].
pub(crate) fn network_selector(network: &str) -> String {
    format!("{MANAGED_BY_LABEL}={MANAGER_NAME},{NETWORK_LABEL}={network}")
}

/// The label selector for the objects of all networks, whichever tool has applied them.
pub(crate) fn any_network_selector() -> String {
    format!("{MANAGED_BY_LABEL} in ({MANAGER_NAME},{HELM}),{PART_OF_LABEL}")
}

/// The value of an object's label; empty if the object does not have that label.
pub(crate) fn label_value<'a>(object: &'a Value, name: &str) -> &'a str {
    object["metadata"]["labels"][name]
        .as_str()
        .unwrap_or_default()
}

/// The elements of a JSON array; none if the value is not an array.
pub(crate) fn array_items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The entries of an object's `managedFields`.
pub(crate) fn field_managers(object: &Value) -> impl Iterator<Item = &Value> {
    array_items(&object["metadata"]["managedFields"])
}

/// An object's `metadata.name`; empty if it has none.
pub(crate) fn name_of(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

/// Whether an entry of `managedFields` comes from `kubectl apply`.
pub(crate) fn is_kubectl_apply(entry: &Value) -> bool {
    let manager = entry["manager"].as_str().unwrap_or_default();
    ["kubectl", "kubectl-client-side-apply"].contains(&manager) && entry["subresource"].is_null()
}

/// The field manager that has last changed an object, apart from its status. `None` if that is
/// fabkube, or unknown.
pub(crate) fn last_writer(object: &Value) -> Option<&str> {
    // Times have whole seconds, and a controller reacts sooner.
    let last_entry = field_managers(object)
        .filter(|entry| entry["subresource"] != "status")
        .max_by_key(|entry| (entry["time"].as_str(), entry["manager"] != MANAGER_NAME))?;
    last_entry["manager"]
        .as_str()
        .filter(|name| *name != MANAGER_NAME)
}
