//! What the tools of a platform change in a network's objects. That is no difference from the
//! files.

use super::labels::{MANAGED_BY, MANAGER, NETWORK, PART_OF, label};
use super::manifests::LAST_APPLIED;
use crate::network::names;
use serde_json::Value;
use std::borrow::Cow;

/// The label `managed-by` on the objects of a chart, but not in their pod templates.
pub(super) const HELM: &str = "Helm";

/// The tool that has applied an object, if that shows.
pub(super) fn applier(live: &Value) -> Option<&'static str> {
    match label(live, MANAGED_BY) {
        HELM => Some(HELM),
        _ => (!label(live, names::RENDERED).is_empty()).then_some("Kustomize"),
    }
}

/// Whether an object is a network's, and fabkube's to delete. Helm deletes its own, except the
/// servers of chaincodes, which answer until their successors are approved.
pub(super) fn is_deletable(live: &Value, network: &str) -> bool {
    let owners = [NETWORK, PART_OF].map(|name| label(live, name));
    match label(live, MANAGED_BY) {
        MANAGER => owners.contains(&network),
        HELM => {
            owners == [network; 2]
                && label(live, names::COMPONENT) == names::CHAINCODE
                && live["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
        }
        _ => false,
    }
}

/// What kubectl, Argo CD or fabkube has last applied; null if it is unknown.
pub(super) fn last_applied(live: &Value) -> Value {
    let json = live["metadata"]["annotations"][LAST_APPLIED].as_str();
    json.and_then(|json| serde_json::from_str(json).ok())
        .unwrap_or_default()
}

/// A manifest after Helm, or after an overlay of the folder with this digest. `None` if neither has
/// applied it.
pub(super) fn as_applied(manifest: &Value, live: &Value, digest: &str) -> Option<Value> {
    if applier(live)? == HELM {
        let mut manifest = manifest.clone();
        let labels = manifest.pointer_mut("/metadata/labels")?.as_object_mut()?;
        labels.insert(MANAGED_BY.to_owned(), HELM.into());
        return Some(manifest);
    }
    // The digest does not cover Secrets.
    let is_current = label(live, names::RENDERED) == digest && manifest["kind"] != "Secret";
    Some(last_applied(live)).filter(|last| is_current && last.is_object())
}

/// The manifest of a Deployment, with the number of pods that an autoscaler has chosen.
pub(super) fn autoscaled<'a>(manifest: &'a Value, live: &Value) -> Cow<'a, Value> {
    let mut entries = live["metadata"]["managedFields"]
        .as_array()
        .into_iter()
        .flatten();
    let is_autoscaler = |entry: &Value| {
        let manager = entry["manager"].as_str().unwrap_or_default();
        entry["subresource"] == "scale" && manager != MANAGER && !manager.starts_with("kubectl")
    };
    let (mut manifest, replicas) = (Cow::Borrowed(manifest), &live["spec"]["replicas"]);
    if manifest["kind"] == "Deployment"
        && [replicas, &manifest["spec"]["replicas"]]
            .iter()
            .all(|count| count.as_u64() > Some(0))
        && entries.any(is_autoscaler)
    {
        manifest.to_mut()["spec"]["replicas"] = replicas.clone();
    }
    manifest
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_an_autoscaler_decides_the_number_of_pods() {
        let manifest = json!({"kind": "Deployment", "spec": {"replicas": 1}});
        let replicas = |manager| {
            let entry = json!({"manager": manager, "subresource": "scale"});
            let live = json!({"metadata": {"managedFields": [entry]}, "spec": {"replicas": 3}});
            autoscaled(&manifest, &live)["spec"]["replicas"].clone()
        };
        assert_eq!(["kube-controller-manager", "kubectl"].map(replicas), [3, 1]);
    }

    #[test]
    fn an_overlay_counts_only_for_the_same_files() {
        let live = json!({"metadata": {
            "labels": {names::RENDERED: "a1"},
            "annotations": {LAST_APPLIED: r#"{"spec": 2}"#},
        }});
        let applied = |digest| as_applied(&json!({"spec": 1}), &live, digest);
        assert_eq!(["a1", "b2"].map(applied), [Some(json!({"spec": 2})), None]);
    }
}
