//! The fields in which two versions of an object differ.

use crate::labels::array_items;
use crate::manifests::LAST_APPLIED;
use fabkube_network::names::MANIFEST_CHECKSUM;
use serde_json::Value;
use std::collections::BTreeSet;

/// The length in bytes of the longest string that the description of a field shows.
const MAX_SHOWN_VALUE_BYTES: usize = 70;

/// The paths that are never compared: fields that Kubernetes or Argo CD maintain, or that the items
/// of a list omit.
const IGNORED_PATHS: [&str; 8] = [
    "apiVersion",
    "kind",
    "status",
    "metadata.generation",
    "metadata.managedFields",
    "metadata.resourceVersion",
    "metadata.annotations.deployment.kubernetes.io/revision",
    "metadata.annotations.argocd.argoproj.io/tracking-id",
];

/// A field that differs between two versions of an object. A missing value is null.
pub(crate) struct FieldChange<'a> {
    /// The path of the field, such as `spec.containers[peer].image`.
    pub path: String,
    pub old: &'a Value,
    pub new: &'a Value,
}

impl FieldChange<'_> {
    /// Whether this field has the same path as `other`, or is nested in it.
    fn is_within(&self, other: &FieldChange<'_>) -> bool {
        self.path
            .strip_prefix(&other.path)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    }

    /// Whether one of the two fields is the other, or is nested in it.
    pub(crate) fn overlaps(&self, other: &FieldChange<'_>) -> bool {
        self.is_within(other) || other.is_within(self)
    }

    /// The field's path, with its old and new value if they are short and cannot be secret. `kind`
    /// is the kind of its object.
    fn describe(&self, kind: &str) -> String {
        let path = &self.path;
        if self.old.is_null() {
            return format!("{path} (added)");
        }
        if self.new.is_null() {
            return format!("{path} (removed)");
        }

        // These fields can contain passwords, so their values are not shown.
        let sensitive_fields = ["env", "args", "command", "data", "annotations"];
        let may_be_secret = kind == "Secret"
            || path
                .split(['.', '['])
                .any(|segment| sensitive_fields.contains(&segment));
        match (short_text(self.old), short_text(self.new)) {
            (Some(old), Some(new)) if !may_be_secret => format!("{path}: {old} → {new}"),
            _ => path.clone(),
        }
    }
}

/// A value as text; `None` for an array, an object or a long string.
fn short_text(value: &Value) -> Option<String> {
    match value {
        Value::Array(_) | Value::Object(_) => None,
        Value::String(text) => {
            Some(text.clone()).filter(|text| text.len() <= MAX_SHOWN_VALUE_BYTES)
        }
        scalar => Some(scalar.to_string()),
    }
}

/// Whether a path names a list item or a selector of a NetworkPolicy. Kubernetes never adds these
/// as defaults, and even an empty one has an effect: the rule `{}` admits everybody.
pub(crate) fn is_item_or_selector(path: &str) -> bool {
    ["]", ".podSelector", ".namespaceSelector"]
        .iter()
        .any(|ending| path.ends_with(ending))
}

/// All differing fields, in the order of their keys. Empty and missing values are equal, except
/// for list items and selectors.
pub(crate) fn changed_fields<'a>(old: &'a Value, new: &'a Value) -> Vec<FieldChange<'a>> {
    let mut changes = Vec::new();
    collect_changes("", old, new, &mut changes);
    changes
}

fn collect_changes<'a>(
    path: &str,
    old: &'a Value,
    new: &'a Value,
    changes: &mut Vec<FieldChange<'a>>,
) {
    if old == new || is_ignored(path) {
        return;
    }

    // Descend into annotations even if one side has none, so that ignored keys are skipped.
    if path == "metadata.annotations" || (old.is_object() && new.is_object()) {
        let keys: BTreeSet<_> = [old, new]
            .into_iter()
            .filter_map(Value::as_object)
            .flat_map(|map| map.keys())
            .collect();
        for key in keys {
            collect_changes(&field_path(path, key), &old[key], &new[key], changes);
        }
    } else if let (Value::Array(old_items), Value::Array(new_items)) = (old, new) {
        collect_item_changes(path, old_items, new_items, changes);
    } else if !is_empty(old) || !is_empty(new) || is_item_or_selector(path) {
        changes.push(FieldChange {
            path: path.to_owned(),
            old,
            new,
        });
    }
}

/// Compares the items of two lists by name if they have unique names, and otherwise by position.
fn collect_item_changes<'a>(
    path: &str,
    old_items: &'a [Value],
    new_items: &'a [Value],
    changes: &mut Vec<FieldChange<'a>>,
) {
    if let Some(old_names) = unique_names(old_items)
        && let Some(new_names) = unique_names(new_items)
    {
        for &name in old_names.union(&new_names) {
            let old_item = item_by_name(old_items, name);
            let new_item = item_by_name(new_items, name);
            collect_changes(&format!("{path}[{name}]"), old_item, new_item, changes);
        }
    } else {
        for index in 0..old_items.len().max(new_items.len()) {
            let old_item = old_items.get(index).unwrap_or(&Value::Null);
            let new_item = new_items.get(index).unwrap_or(&Value::Null);
            collect_changes(&format!("{path}[{index}]"), old_item, new_item, changes);
        }
    }
}

fn field_path(parent_path: &str, name: &str) -> String {
    if parent_path.is_empty() {
        name.to_owned()
    } else {
        format!("{parent_path}.{name}")
    }
}

/// The fields of an object that a manager has applied, and that the manifest lacks.
/// `managed_fields` is the manager's `fieldsV1`.
pub(crate) fn leftover_fields<'a>(
    managed_fields: &Value,
    live: &'a Value,
    manifest: &Value,
) -> Vec<FieldChange<'a>> {
    let mut fields = Vec::new();
    collect_leftovers("", managed_fields, live, manifest, &mut fields);
    fields
}

fn collect_leftovers<'a>(
    path: &str,
    managed_fields: &Value,
    live: &'a Value,
    manifest: &Value,
    leftovers: &mut Vec<FieldChange<'a>>,
) {
    let Some(managed_fields) = managed_fields.as_object() else {
        return;
    };

    for (key, managed_children) in managed_fields {
        // In `fieldsV1`, `f:` names a field, and `k:` gives the keys of a list item.
        let (child_path, live_value, manifest_value) = match key.split_once(':') {
            Some(("f", name)) => (field_path(path, name), &live[name], manifest.get(name)),
            Some(("k", item_id_json)) => {
                let item_id: Value = serde_json::from_str(item_id_json).unwrap_or_default();
                let Some(index) = array_items(live).position(|item| has_id(item, &item_id)) else {
                    continue;
                };
                let live_item = &live[index];
                let name_or_index = short_text(&live_item["name"]).unwrap_or(index.to_string());
                let manifest_item = array_items(manifest).find(|item| has_id(item, &item_id));
                (format!("{path}[{name_or_index}]"), live_item, manifest_item)
            }
            _ => continue,
        };
        if is_ignored(&child_path) || is_empty(live_value) {
            continue;
        }

        let is_list_item = key.starts_with("k:");
        let is_leaf = managed_children
            .as_object()
            .is_none_or(serde_json::Map::is_empty);
        // Report only leaves and list items: other field managers may own the rest of a map.
        let is_wholly_managed = is_leaf || is_list_item;
        if manifest_value.is_none() && is_wholly_managed {
            leftovers.push(FieldChange {
                path: child_path,
                old: live_value,
                new: &Value::Null,
            });
        } else {
            collect_leftovers(
                &child_path,
                managed_children,
                live_value,
                manifest_value.unwrap_or(&Value::Null),
                leftovers,
            );
        }
    }
}

/// Whether a list element matches `id`, the key fields by which `managedFields` identifies it.
/// Missing fields match, because a manifest can leave out defaults, such as the protocol of a port.
fn has_id(item: &Value, id: &Value) -> bool {
    id.as_object()
        .into_iter()
        .flatten()
        .all(|(key, value)| item.get(key).is_none_or(|item_value| item_value == value))
}

fn is_ignored(path: &str) -> bool {
    IGNORED_PATHS.contains(&path) || path.ends_with(LAST_APPLIED)
}

/// Describes the changed fields of an object of this kind, in one sorted line each. The checksum of
/// a manifest changes with any other field, so it is listed only if nothing else differs.
pub(crate) fn describe(fields: &[FieldChange<'_>], kind: &str) -> Vec<String> {
    let is_checksum = |field: &FieldChange<'_>| field.path.ends_with(MANIFEST_CHECKSUM);
    let is_only_checksum = fields.iter().all(is_checksum);
    let lines: BTreeSet<_> = fields
        .iter()
        .filter(|field| is_only_checksum || !is_checksum(field))
        .map(|field| field.describe(kind))
        .collect();
    lines.into_iter().collect()
}

/// The names of a list's elements, if each has a different one. Those of mounts need not differ.
fn unique_names(list: &[Value]) -> Option<BTreeSet<&str>> {
    let names: BTreeSet<_> = list
        .iter()
        .map(|item| item["name"].as_str())
        .collect::<Option<_>>()?;
    (names.len() == list.len()).then_some(names)
}

fn item_by_name<'a>(list: &'a [Value], name: &str) -> &'a Value {
    list.iter()
        .find(|item| item["name"] == name)
        .unwrap_or(&Value::Null)
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Array(list) => list.is_empty(),
        Value::Object(map) => map.values().all(is_empty),
        Value::String(text) => text.is_empty(),
        Value::Bool(_) | Value::Number(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn lines(kind: &str, old: &Value, new: &Value) -> Vec<String> {
        describe(&changed_fields(old, new), kind)
    }

    #[test]
    fn list_elements_are_compared_by_name() {
        let old = json!({"containers": [{"name": "a", "image": "x"}, {"name": "b"}], "status": 1});
        let new = json!({"containers": [{"name": "c"}, {"name": "a", "image": "y", "ports": []}]});
        assert_eq!(
            lines("Pod", &old, &new),
            [
                "containers[a].image: x → y",
                "containers[b] (removed)",
                "containers[c] (added)"
            ]
        );
    }

    #[test]
    fn an_empty_rule_or_selector_is_a_difference() {
        let old = json!({"ingress": [{"from": [{"podSelector": {}}]}]});
        let new = json!({"ingress": [
            {"from": [{"podSelector": {"matchLabels": {}}, "namespaceSelector": {}}], "ports": []},
            {},
        ]});
        assert_eq!(
            lines("NetworkPolicy", &old, &new),
            [
                "ingress[0].from[0].namespaceSelector (added)",
                "ingress[1] (added)"
            ]
        );
    }

    #[test]
    fn only_owned_fields_that_the_manifest_lacks_are_left_over() {
        let owned = json!({
            "f:annotations": {"f:old": {}, format!("f:{LAST_APPLIED}"): {}},
            "f:env": {r#"k:{"name":"OLD"}"#: {".": {}, "f:name": {}}},
            "f:ports": {r#"k:{"port":1,"protocol":"TCP"}"#: {".": {}, "f:port": {}}},
        });
        let live = json!({
            "annotations": {"old": "x", "foreign": "x", LAST_APPLIED: "{}"},
            "env": [{"name": "INJECTED"}, {"name": "OLD"}],
            "ports": [{"port": 1, "protocol": "TCP"}],
        });
        let leftovers = leftover_fields(&owned, &live, &json!({"ports": [{"port": 1}]}));
        assert_eq!(
            describe(&leftovers, "Pod"),
            ["annotations.old (removed)", "env[OLD] (removed)"]
        );
    }

    #[test]
    fn the_checksum_is_listed_only_if_nothing_explains_it() {
        let set =
            |sum, replicas| json!({"annotations": {MANIFEST_CHECKSUM: sum}, "replicas": replicas});
        let changes = |new| lines("Deployment", &set("a", 1), &new);
        assert_eq!(changes(set("b", 2)), ["replicas: 1 → 2"]);
        assert_eq!(changes(set("b", 1)), ["annotations.checksum/manifest"]);
    }

    #[test]
    fn secret_and_variable_values_are_hidden() {
        let secret = |key| json!({"stringData": {"key": key}});
        assert_eq!(
            lines("Secret", &secret("a"), &secret("b")),
            ["stringData.key"]
        );
        let pod = |value| json!({"env": [{"name": "PIN", "value": value}]});
        assert_eq!(lines("Pod", &pod("1"), &pod("2")), ["env[PIN].value"]);
    }
}
