//! What others have added to the network's objects. A server-side apply replaces rules, selectors
//! and other atomic values as a whole, but leaves variables, ports and whole fields that its
//! manifest does not mention.

use crate::diff::{self, FieldChange};
use crate::labels::{
    MANAGED_BY_LABEL, MANAGER_NAME, any_network_selector, array_items, field_managers,
    is_kubectl_apply, name_of,
};
use crate::manifests::{Manifests, resource_api};
use crate::{Cluster, Error, run_concurrently, tools};
use fabkube_desired::ObjectKey;
use kube::api::ListParams;
use serde_json::{Value, json};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The lists that grant access, by kind, each as the pointer to its parent and its name.
const RULE_LISTS: [(&str, &str, &str); 4] = [
    ("NetworkPolicy", "/spec", "egress"),
    ("NetworkPolicy", "/spec", "ingress"),
    ("Role", "", "rules"),
    ("RoleBinding", "", "subjects"),
];

/// The kinds whose foreign fields a plan names, with their API versions.
const KINDS_WITH_FOREIGN_FIELDS: [(&str, &str); 3] = [
    ("Deployment", "apps/v1"),
    ("Service", "v1"),
    ("StatefulSet", "apps/v1"),
];

/// The beginnings of the variables that Fabric reads, as they appear in the path of a field.
const FABRIC_VARIABLES: [&str; 3] = [".env[CORE_", ".env[FABRIC_", ".env[ORDERER_"];

impl Cluster {
    /// The paths of the fields that somebody has added to workloads and Services, and that applying
    /// their manifests does not remove. Kinds that the user may not list are left out.
    pub async fn foreign_fields(
        &self,
        manifests: &Manifests,
    ) -> Result<BTreeMap<ObjectKey, Vec<String>>, Error> {
        let list_params = &ListParams::default().labels(&any_network_selector());
        let namespaces: BTreeSet<_> = manifests
            .by_key
            .keys()
            .filter(|object| object.is_workload())
            .map(|object| object.key.namespace.as_str())
            .collect();
        let requests = namespaces
            .into_iter()
            .flat_map(|namespace| KINDS_WITH_FOREIGN_FIELDS.map(|kind| (namespace, kind)))
            .map(|(namespace, (kind, api_version))| async move {
                let path = resource_api(api_version, kind, namespace).url_path;
                (namespace, kind, self.list::<Value>(path, list_params).await)
            });

        let mut paths_by_object = BTreeMap::new();
        for (namespace, kind, answer) in run_concurrently(requests).await {
            let live_objects = match answer {
                Err(Error::Forbidden(_)) => continue,
                answer => answer?,
            };
            for live in live_objects {
                let object = ObjectKey::new(kind, namespace, name_of(&live));
                if let Some(manifest) = manifests.by_key.get(&object) {
                    paths_by_object.insert(object, foreign_paths(&live, manifest));
                }
            }
        }
        paths_by_object.retain(|_, paths| !paths.is_empty());
        Ok(paths_by_object)
    }
}

/// The fields of a `spec` that the manifest lacks, and that come from a person with kubectl or
/// change a setting of Fabric. Defaults and the additions of webhooks have no manager.
fn foreign_paths(live: &Value, manifest: &Value) -> Vec<String> {
    let additions_of = |entry: &Value| diff::leftover_fields(&entry["fieldsV1"], live, manifest);
    // An overlay may add the same field on purpose.
    let applied_fields: Vec<FieldChange<'_>> = field_managers(live)
        .filter(|entry| entry["operation"] == "Apply" && !is_other_manager(entry))
        .flat_map(additions_of)
        .collect();

    let mut paths = BTreeSet::new();
    for entry in field_managers(live).filter(|entry| is_other_manager(entry)) {
        for field in additions_of(entry) {
            let path = &field.path;
            // `kubectl rollout restart` adds an annotation to the pod template.
            let is_in_spec = path.starts_with("spec.") && !path.contains(".metadata.");
            let is_fabric_setting = FABRIC_VARIABLES.iter().any(|name| path.contains(name));
            if is_in_spec
                && (is_fabric_setting || tools::is_imperative_kubectl(entry))
                && !applied_fields.iter().any(|other| other.overlaps(&field))
            {
                paths.insert(field.path);
            }
        }
    }
    paths.into_iter().collect()
}

/// Whether an entry of `managedFields` comes neither from a tool that deploys the manifests, nor
/// from a change of the status or the scale.
fn is_other_manager(entry: &Value) -> bool {
    let labels = &entry["fieldsV1"]["f:metadata"]["f:labels"];
    let deploys_manifests = entry["manager"] == MANAGER_NAME
        || is_kubectl_apply(entry)
        || labels[format!("f:{MANAGED_BY_LABEL}")].is_object();
    !deploys_manifests && entry["subresource"].is_null()
}

/// Whether somebody else has written more of an object than labels and annotations.
pub(crate) fn is_edited_by_others(live: &Value) -> bool {
    fn has_only_metadata(fields: &Value) -> bool {
        fields.as_object().is_some_and(|fields| {
            !fields.is_empty()
                && fields
                    .iter()
                    .all(|(key, children)| key == "f:metadata" || has_only_metadata(children))
        })
    }

    field_managers(live)
        .any(|entry| is_other_manager(entry) && !has_only_metadata(&entry["fieldsV1"]))
}

/// The manifest with an empty list in place of each list of rules that only the live object has.
/// A NetworkPolicy that denies all traffic omits `ingress`, so an apply would keep an added rule.
pub(crate) fn with_empty_rule_lists<'a>(
    mut manifest: Cow<'a, Value>,
    live: &Value,
) -> Cow<'a, Value> {
    for (kind, parent, name) in RULE_LISTS {
        let has_rules = live
            .pointer(parent)
            .is_some_and(|fields| array_items(&fields[name]).next().is_some());
        if manifest["kind"] == kind
            && has_rules
            && let Some(Value::Object(fields)) = manifest.to_mut().pointer_mut(parent)
            && fields.get(name).is_none_or(Value::is_null)
        {
            fields.insert(name.to_owned(), json!([]));
        }
    }
    manifest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(manager: &str, pod_fields: &Value) -> Value {
        json!({"manager": manager, "fieldsV1": {"f:spec": {"f:template": pod_fields}}})
    }

    fn variable_entry(manager: &str, name: &str) -> Value {
        let key = format!(r#"k:{{"name":"{name}"}}"#);
        entry(manager, &json!({"f:env": {key: {".": {}, "f:name": {}}}}))
    }

    #[test]
    fn variables_of_people_and_of_fabric_are_named_but_not_those_of_controllers() {
        let names = ["BY_HAND", "CORE_X", "RELOADED", "INJECTED", "IN_FILES"];
        let live = json!({
            "metadata": {"managedFields": [
                variable_entry("kubectl-set", "BY_HAND"),
                variable_entry("kubectl-set", "IN_FILES"),
                variable_entry("dashboard", "CORE_X"),
                variable_entry("Reloader", "RELOADED"),
            ]},
            "spec": {"template": {"env": names.map(|name| json!({"name": name}))}},
        });
        let manifest = json!({"spec": {"template": {"env": [{"name": "IN_FILES"}]}}});
        assert_eq!(
            foreign_paths(&live, &manifest),
            ["spec.template.env[BY_HAND]", "spec.template.env[CORE_X]"]
        );
    }

    #[test]
    fn a_rollout_restart_is_no_edit() {
        let fields = json!({"f:metadata": {"f:annotations": {"f:restartedAt": {}}}});
        let mut live = json!({
            "metadata": {"managedFields": [entry("kubectl-rollout", &fields)]},
            "spec": {"template": {"metadata": {"annotations": {"restartedAt": "now"}}}},
        });
        assert!(!is_edited_by_others(&live));
        assert!(foreign_paths(&live, &json!({})).is_empty());

        live["metadata"]["managedFields"][0] = variable_entry("kubectl-set", "X");
        assert!(is_edited_by_others(&live));
    }
}
