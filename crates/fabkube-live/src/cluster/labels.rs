//! How fabkube recognizes its objects.

use serde_json::Value;

/// The field manager.
pub(super) const MANAGER: &str = "fabkube";

pub(super) const MANAGED_BY: &str = "app.kubernetes.io/managed-by";

pub(super) const NETWORK: &str = "app.kubernetes.io/instance";

/// This has the same value as [`NETWORK`], until a tool replaces one of them.
pub(super) const PART_OF: &str = "app.kubernetes.io/part-of";

/// The label of claims that fabkube has marked, or whose StatefulSet it has deleted: the name of the
/// network. Claim templates cannot change, so they have no such label from the start.
pub(super) const CLAIM_OWNER: &str = "fabkube/network";

/// The component of records and other notes. They are never rendered or pruned.
pub(super) const NOTE: &str = fabkube_model::network::names::RECORD;

/// Selects the pods and flows of a network. On objects from git, Argo CD can replace [`NETWORK`].
pub(super) fn selector(network: &str) -> String {
    format!("{MANAGED_BY}={MANAGER},{NETWORK}={network}")
}

/// Empty if the object does not have it.
pub(super) fn label<'a>(object: &'a Value, name: &str) -> &'a str {
    object["metadata"]["labels"][name]
        .as_str()
        .unwrap_or_default()
}

/// The elements of a list; none if it is missing.
pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The entries of an object's `managedFields`.
pub(super) fn managers(object: &Value) -> impl Iterator<Item = &Value> {
    items(&object["metadata"]["managedFields"])
}

/// Empty if the object has none.
pub(super) fn name_of(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

/// Whether an entry of `managedFields` comes from `kubectl apply`.
pub(super) fn is_kubectl(entry: &Value) -> bool {
    let manager = entry["manager"].as_str().unwrap_or_default();
    ["kubectl", "kubectl-client-side-apply"].contains(&manager) && entry["subresource"].is_null()
}
