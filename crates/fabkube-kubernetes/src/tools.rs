//! Recognizes changes by Helm, overlays and autoscalers, so that plans do not report them.

use crate::labels::{
    MANAGED_BY_LABEL, MANAGER_NAME, NETWORK_LABEL, PART_OF_LABEL, field_managers, is_kubectl_apply,
    label_value,
};
use crate::manifests::{LAST_APPLIED, RESTORED_CHECKSUM};
use fabkube_network::names;
use serde_json::Value;
use std::borrow::Cow;

/// The value of the label `managed-by` that Helm sets on the objects of a chart, but not in their
/// pod templates.
pub(crate) const HELM: &str = "Helm";

/// The tool that has applied an object according to its labels: `Helm` or `Kustomize`. `None` for
/// any other tool.
pub(crate) fn applying_tool(live: &Value) -> Option<&'static str> {
    // A restore has already taken this object over, but a server-side overlay keeps its label.
    if manifest_checksum(live) == Some(RESTORED_CHECKSUM) {
        return None;
    }
    match label_value(live, MANAGED_BY_LABEL) {
        HELM => Some(HELM),
        _ => (!label_value(live, names::RENDERED_LABEL).is_empty()).then_some("Kustomize"),
    }
}

/// The two label values that can be the name of an object's network, the more reliable one first.
/// An overlay can replace [`PART_OF_LABEL`]. If Argo CD tracks by label, [`NETWORK_LABEL`] is the
/// name of its application, which can be that of another network, so both values are
/// [`PART_OF_LABEL`].
pub(crate) fn candidate_network_names(live_object: &Value) -> [&str; 2] {
    let is_tracked_by_argo_label = field_managers(live_object)
        .any(|entry| entry["manager"] == "argocd-controller")
        && live_object["metadata"]["annotations"]["argocd.argoproj.io/tracking-id"].is_null();
    // Argo CD's label tracking overwrites the network label with the name of the Application.
    let preferred_label = if is_tracked_by_argo_label {
        PART_OF_LABEL
    } else {
        NETWORK_LABEL
    };
    [
        label_value(live_object, preferred_label),
        label_value(live_object, PART_OF_LABEL),
    ]
}

/// Whether an object belongs to this network, and fabkube may delete it. Helm deletes its own
/// objects, except those that the manifests tell it to keep.
pub(crate) fn is_deletable(live: &Value, network: &str) -> bool {
    let owners = candidate_network_names(live);
    match label_value(live, MANAGED_BY_LABEL) {
        MANAGER_NAME => owners.contains(&network),
        HELM => owners.iter().all(|owner| *owner == network) && has_keep_annotations(live),
        _ => false,
    }
}

/// Whether an object of this `kind` is labelled with the name of a program for which built-in
/// templates render such objects. fabkube does not add that label to a user's objects.
pub(crate) fn has_built_in_name(object: &Value, kind: &str) -> bool {
    let name = label_value(object, "app.kubernetes.io/name");
    names::FABRIC_PROGRAMS.contains(&name)
        || (kind != "Secret" && names::OTHER_PROGRAMS.contains(&name))
}

/// Whether a controller has copied an object's labels from a user's custom resource, as some do for
/// the Secrets of a database, without becoming its owner.
pub(crate) fn is_derived(live: &Value, kind: &str) -> bool {
    // Rendered Secrets have no checksum, so a Secret can only have a copied one.
    let is_rendered = kind != "Secret" && manifest_checksum(live).is_some();
    let is_applied = field_managers(live)
        .any(|entry| entry["manager"] == MANAGER_NAME || is_kubectl_apply(entry));
    !has_built_in_name(live, kind) && !is_rendered && !is_applied
}

/// Whether `helm uninstall` would delete this object of a network.
pub(crate) fn is_in_helm_release(live: &Value, network: &str) -> bool {
    label_value(live, MANAGED_BY_LABEL) == HELM
        && label_value(live, NETWORK_LABEL) == network
        && label_value(live, PART_OF_LABEL) == network
        && !has_keep_annotations(live)
}

/// Whether an object has the annotations that make both Helm and Flux keep it. Helm's is not
/// enough, because other charts use it too.
fn has_keep_annotations(live: &Value) -> bool {
    [names::HELM_KEEP, names::FLUX_KEEP]
        .into_iter()
        .all(|(key, text)| live["metadata"]["annotations"][key] == text)
}

/// Whether an object has fabkube's labels only because a user has copied it from another one. Any
/// tool may apply the manifests, so only the traces of copying show this.
pub(crate) fn is_manual_copy(live: &Value) -> bool {
    let applied_manifest = last_applied(live);
    let differs_from_applied = |field: &str| {
        applied_manifest["metadata"][field]
            .as_str()
            .is_some_and(|text| !text.is_empty() && live["metadata"][field] != text)
    };
    if differs_from_applied("name") || differs_from_applied("namespace") {
        return true;
    }

    let is_written_by_fabkube = field_managers(live).any(|entry| entry["manager"] == MANAGER_NAME);
    if is_written_by_fabkube {
        return false;
    }

    let has_applied_manifest = !applied_manifest.is_null();
    if has_applied_manifest {
        // An applied manifest with another object's UID or creation time came from `kubectl get`.
        return differs_from_applied("uid") || differs_from_applied("creationTimestamp");
    }

    // Without an applied manifest, the only evidence is who has set fabkube's label.
    let label_field = format!("f:{MANAGED_BY_LABEL}");
    let label_managers: Vec<_> = field_managers(live)
        .filter(|entry| entry["fieldsV1"]["f:metadata"]["f:labels"][&label_field].is_object())
        .collect();
    !label_managers.is_empty() && label_managers.into_iter().all(is_imperative_kubectl)
}

/// Whether an entry of `managedFields` comes from `kubectl create`, `expose`, `label` or the like.
pub(crate) fn is_imperative_kubectl(entry: &Value) -> bool {
    let manager = entry["manager"].as_str().unwrap_or_default();
    manager.starts_with("kubectl-") && !is_kubectl_apply(entry)
}

/// The manifest that kubectl, Argo CD or fabkube has last applied to an object, from its
/// annotation; null if it is unknown.
pub(crate) fn last_applied(live: &Value) -> Value {
    live["metadata"]["annotations"][LAST_APPLIED]
        .as_str()
        .and_then(|json| serde_json::from_str(json).ok())
        .unwrap_or_default()
}

/// The form in which Helm, Argo CD or an overlay has applied a manifest.
#[derive(Debug, PartialEq)]
pub(crate) enum AppliedManifest {
    /// The manifest with the tool's changes.
    Known(Value),
    /// An overlay of the same manifest was applied, but its result is unknown, because a
    /// server-side apply does not record it.
    OverlayOfSameManifest,
}

/// The manifest as another tool has applied it to the `live` object. `None` unless a tool has
/// replaced a label of the object, or applied an overlay of exactly this manifest.
pub(crate) fn as_applied_by_tool(manifest: &Value, live_object: &Value) -> Option<AppliedManifest> {
    // Argo CD can overwrite the network label with the name of its Application.
    let live_network = label_value(live_object, NETWORK_LABEL);
    let is_relabelled =
        !live_network.is_empty() && live_network != label_value(manifest, NETWORK_LABEL);
    let overwritten_label = match applying_tool(live_object) {
        Some(HELM) => MANAGED_BY_LABEL,
        Some(_overlay_tool) => return applied_overlay(manifest, live_object),
        None if is_relabelled => NETWORK_LABEL,
        None => return None,
    };

    let mut applied_manifest = manifest.clone();
    let labels = applied_manifest
        .pointer_mut("/metadata/labels")?
        .as_object_mut()?;
    labels.insert(
        overwritten_label.to_owned(),
        label_value(live_object, overwritten_label).into(),
    );
    Some(AppliedManifest::Known(applied_manifest))
}

/// The result of the overlay that was applied to `live`; `None` unless the checksums show that it
/// is based on this manifest.
fn applied_overlay(manifest: &Value, live: &Value) -> Option<AppliedManifest> {
    // Secrets have no checksum.
    let expected_checksum = manifest_checksum(manifest)?;
    if manifest_checksum(live) != Some(expected_checksum) {
        return None;
    }

    let applied_manifest = last_applied(live);
    if manifest_checksum(&applied_manifest) == Some(expected_checksum) {
        Some(AppliedManifest::Known(applied_manifest))
    } else {
        Some(AppliedManifest::OverlayOfSameManifest)
    }
}

/// The annotation [`names::MANIFEST_CHECKSUM`] of an object.
pub(crate) fn manifest_checksum(object: &Value) -> Option<&str> {
    object["metadata"]["annotations"][names::MANIFEST_CHECKSUM].as_str()
}

/// The manifest with the live number of replicas, if an autoscaler scales this Deployment and
/// neither number is 0. Otherwise, the unchanged manifest.
pub(crate) fn with_autoscaled_replicas<'a>(manifest: &'a Value, live: &Value) -> Cow<'a, Value> {
    let has_autoscaler = field_managers(live).any(|entry| {
        let manager = entry["manager"].as_str().unwrap_or_default();
        let is_fabkube_or_kubectl = manager == MANAGER_NAME || manager.starts_with("kubectl");
        entry["subresource"] == "scale" && !is_fabkube_or_kubectl
    });

    // The manifest still decides whether the Deployment runs at all.
    let is_scaled_above_zero = |object: &Value| {
        object["spec"]["replicas"]
            .as_u64()
            .is_some_and(|count| count > 0)
    };
    let mut manifest = Cow::Borrowed(manifest);
    if manifest["kind"] == "Deployment"
        && has_autoscaler
        && is_scaled_above_zero(live)
        && is_scaled_above_zero(&manifest)
    {
        manifest.to_mut()["spec"]["replicas"] = live["spec"]["replicas"].clone();
    }
    manifest
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_secret_with_the_metadata_of_a_users_object_is_derived() {
        let mut live = json!({"metadata": {
            "labels": names::labels("net", "postgres", "database", None),
            "annotations": {names::MANIFEST_CHECKSUM: "1"},
        }});
        assert!(is_derived(&live, "Secret") && !is_derived(&live, "Service"));
        live["metadata"]["labels"] = json!(names::chaincode_labels("net", None));
        assert!(!is_derived(&live, "Secret"));
        for name in ["fabric-explorer", "kafka"] {
            live["metadata"]["labels"]["app.kubernetes.io/name"] = name.into();
            assert!(is_derived(&live, "Secret"), "{name}");
        }
    }

    #[test]
    fn fabkube_deletes_what_helm_keeps() {
        let labels = json!({MANAGED_BY_LABEL: HELM, NETWORK_LABEL: "net", PART_OF_LABEL: "net"});
        let mut live = json!({"metadata": {"labels": labels}});
        assert!(is_in_helm_release(&live, "net") && !is_deletable(&live, "net"));
        for (key, text) in names::KEEP_ANNOTATIONS {
            live["metadata"]["annotations"][key] = text.into();
        }
        assert!(!is_in_helm_release(&live, "net") && is_deletable(&live, "net"));
        assert!(!is_deletable(&live, "other"));
    }

    #[test]
    fn the_name_of_an_application_is_not_that_of_a_network() {
        let mut live = json!({"metadata": {
            "labels": {MANAGED_BY_LABEL: MANAGER_NAME, NETWORK_LABEL: "a", PART_OF_LABEL: "b"},
            "managedFields": [{"manager": "argocd-controller"}],
        }});
        assert!(is_deletable(&live, "b") && !is_deletable(&live, "a"));
        live["metadata"]["annotations"]["argocd.argoproj.io/tracking-id"] = "id".into();
        assert!(is_deletable(&live, "a"));
    }

    #[test]
    fn only_an_autoscaler_decides_the_number_of_pods() {
        let manifest = json!({"kind": "Deployment", "spec": {"replicas": 1}});
        let replicas = |manager| {
            let entry = json!({"manager": manager, "subresource": "scale"});
            let live = json!({"metadata": {"managedFields": [entry]}, "spec": {"replicas": 3}});
            with_autoscaled_replicas(&manifest, &live)["spec"]["replicas"].clone()
        };
        assert_eq!(["kube-controller-manager", "kubectl"].map(replicas), [3, 1]);
    }

    #[test]
    fn argo_cd_may_replace_the_instance() {
        let [manifest, live] =
            ["net", "app"].map(|name| json!({"metadata": {"labels": {NETWORK_LABEL: name}}}));
        assert_eq!(as_applied_by_tool(&manifest, &manifest), None);
        assert_eq!(
            as_applied_by_tool(&manifest, &live),
            Some(AppliedManifest::Known(live))
        );
    }

    #[test]
    fn an_overlay_counts_only_for_the_same_files() {
        let manifest = |checksum: &str| json!({"metadata": {"annotations": {names::MANIFEST_CHECKSUM: checksum}}});
        let mut live = manifest("a1");
        live["metadata"]["labels"][names::RENDERED_LABEL] = "kustomize".into();
        let of = |live: &Value, checksum| as_applied_by_tool(&manifest(checksum), live);
        assert_eq!(
            of(&live, "a1"),
            Some(AppliedManifest::OverlayOfSameManifest)
        );
        let last = live.clone();
        live["metadata"]["annotations"][LAST_APPLIED] = last.to_string().into();
        assert_eq!(of(&live, "a1"), Some(AppliedManifest::Known(last)));
        assert_eq!(of(&live, "b2"), None);
    }

    #[test]
    fn a_restored_orderer_is_neither_current_nor_left_to_its_overlay() {
        let with_checksum = |checksum| {
            json!({"metadata": {
                "labels": {(names::RENDERED_LABEL): "true"},
                "annotations": {(names::MANIFEST_CHECKSUM): checksum},
            }})
        };
        let manifest = with_checksum("1");
        let restored = with_checksum(RESTORED_CHECKSUM);
        assert_eq!(applying_tool(&manifest), Some("Kustomize"));
        assert_eq!(applying_tool(&restored), None);
        assert_eq!(as_applied_by_tool(&manifest, &restored), None);
    }
}
