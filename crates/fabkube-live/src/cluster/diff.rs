//! The fields in which two versions of an object differ.

use super::manifests::LAST_APPLIED;
use serde_json::Value;
use std::collections::BTreeSet;

/// Longer values are left out of descriptions.
const LONGEST_VALUE: usize = 70;

/// What Kubernetes and Argo CD maintain, and what lists omit.
const IGNORED: [&str; 8] = [
    "apiVersion",
    "kind",
    "status",
    "metadata.generation",
    "metadata.managedFields",
    "metadata.resourceVersion",
    "metadata.annotations.deployment.kubernetes.io/revision",
    "metadata.annotations.argocd.argoproj.io/tracking-id",
];

/// One field. A missing value is null.
pub(super) struct Field<'a> {
    /// `spec.containers[peer].image`.
    pub path: String,
    pub old: &'a Value,
    pub new: &'a Value,
}

impl Field<'_> {
    /// Its path, with its values if they are short and cannot be secret.
    pub fn describe(&self, kind: &str) -> String {
        let path = &self.path;
        // Users put passwords into variables and arguments.
        let is_public = kind != "Secret"
            && !["env", "args", "command", "data", "annotations"]
                .iter()
                .any(|private| path.split(['.', '[']).any(|part| part == *private));
        match (text(self.old), text(self.new)) {
            _ if self.old.is_null() => format!("{path} (added)"),
            _ if self.new.is_null() => format!("{path} (removed)"),
            (Some(old), Some(new)) if is_public => format!("{path}: {old} → {new}"),
            _ => path.clone(),
        }
    }
}

/// A value as text, unless it is too long or has parts.
fn text(value: &Value) -> Option<String> {
    match value {
        Value::Array(_) | Value::Object(_) => None,
        Value::String(text) => Some(text.clone()).filter(|text| text.len() <= LONGEST_VALUE),
        other => Some(other.to_string()),
    }
}

/// All differing fields, in the order of their keys. Empty and missing values are equal.
pub(super) fn fields<'a>(old: &'a Value, new: &'a Value) -> Vec<Field<'a>> {
    let mut found = Vec::new();
    compare(&mut String::new(), old, new, &mut found);
    found
}

fn compare<'a>(path: &mut String, old: &'a Value, new: &'a Value, found: &mut Vec<Field<'a>>) {
    if old == new || IGNORED.contains(&path.as_str()) || path.ends_with(LAST_APPLIED) {
        return;
    }

    let is_annotations = path == "metadata.annotations";
    let mut below = |part: [&str; 3], old, new| {
        let length = path.len();
        path.extend(part.into_iter().skip(usize::from(length == 0)));
        compare(path, old, new, found);
        path.truncate(length);
    };
    match (old, new) {
        _ if is_annotations || old.is_object() && new.is_object() => {
            let maps = [old, new].into_iter().filter_map(Value::as_object);
            for key in maps.flat_map(|map| map.keys()).collect::<BTreeSet<_>>() {
                below([".", key, ""], &old[key], &new[key]);
            }
        }
        (Value::Array(before), Value::Array(after)) => match (names(before), names(after)) {
            // Mounts can have the same name.
            (Some(one), Some(other)) if (one.len(), other.len()) == (before.len(), after.len()) => {
                for &name in one.union(&other) {
                    below(["[", name, "]"], named(before, name), named(after, name));
                }
            }
            _ => {
                for index in 0..before.len().max(after.len()) {
                    below(["[", &index.to_string(), "]"], &old[index], &new[index]);
                }
            }
        },
        _ if is_empty(old) && is_empty(new) => {}
        _ => found.push(Field {
            path: path.clone(),
            old,
            new,
        }),
    }
}

/// The names of a list's elements, if each has one.
fn names(list: &[Value]) -> Option<BTreeSet<&str>> {
    list.iter().map(|item| item["name"].as_str()).collect()
}

fn named<'a>(list: &'a [Value], name: &str) -> &'a Value {
    let item = list.iter().find(|item| item["name"] == name);
    item.unwrap_or(&Value::Null)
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
        fields(old, new)
            .iter()
            .map(|field| field.describe(kind))
            .collect()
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
