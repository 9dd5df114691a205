//! The strategic merge, as Kustomize does it (kyaml `yaml/merge2`). Maps are merged, and a null
//! removes a field. Lists are replaced, unless Kubernetes identifies their items by a field.

use fabkube_yaml::{Mapping, Value};

const PATCH_DIRECTIVE_KEY: &str = "$patch";

/// The first directive that [`strategic`] does not know, such as `$retainKeys`.
pub(super) fn unsupported_directive(patch: &Value) -> Option<String> {
    match patch {
        Value::Sequence(items) => items.iter().find_map(unsupported_directive),
        Value::Mapping(fields) => fields.iter().find_map(|(key, value)| match key.as_str()? {
            PATCH_DIRECTIVE_KEY => match value.as_str().unwrap_or_default() {
                "delete" | "merge" | "replace" => None,
                action => Some(format!("{PATCH_DIRECTIVE_KEY}: {action}")),
            },
            key if key.starts_with('$') => Some(key.to_owned()),
            _ => unsupported_directive(value),
        }),
        _ => None,
    }
}

/// Merges a patch into an object, or returns why they do not fit. A deleted object is null.
pub(super) fn strategic(object: Value, patch: &Value) -> Result<Value, String> {
    let merger = Merger {
        is_service: object["kind"] == "Service",
    };
    merger.merge_value(object, patch, "")
}

/// Whether an item of a patch means this old item. A secondary key counts only if both set it.
fn has_same_keys(
    old_item: &Value,
    patch_item: &Value,
    merge_key: &str,
    secondary_keys: &[&str],
) -> bool {
    let is_unset_or_equal = |key| {
        patch_item[key].is_null() || old_item[key].is_null() || old_item[key] == patch_item[key]
    };
    old_item[merge_key] == patch_item[merge_key] && secondary_keys.iter().all(is_unset_or_equal)
}

struct Merger {
    is_service: bool,
}

impl Merger {
    /// The new value of a field; null if the patch removes it.
    fn merge_value(&self, old: Value, patch: &Value, field: &str) -> Result<Value, String> {
        match (old, patch) {
            (_, Value::Mapping(_)) if patch[PATCH_DIRECTIVE_KEY] == "delete" => Ok(Value::Null),
            (_, Value::Mapping(patch_fields)) if patch[PATCH_DIRECTIVE_KEY] == "replace" => {
                self.merge_map(Mapping::new(), patch_fields)
            }
            (Value::Mapping(old), Value::Mapping(patch_fields)) => {
                self.merge_map(old, patch_fields)
            }
            (Value::Null, Value::Mapping(patch_fields)) => {
                self.merge_map(Mapping::new(), patch_fields)
            }
            (Value::Sequence(old), Value::Sequence(patch_items)) => {
                self.merge_list(old, patch_items, field)
            }
            (Value::Null, Value::Sequence(patch_items)) => {
                self.merge_list(Vec::new(), patch_items, field)
            }
            (_, Value::Null) => Ok(Value::Null),
            (Value::Mapping(_), _) => Err(format!("`{field}` must be a map")),
            (Value::Sequence(_), _) => Err(format!("`{field}` must be a list")),
            (_, Value::Mapping(_) | Value::Sequence(_)) => {
                Err(format!("`{field}` must be a single value"))
            }
            (_, scalar) => Ok(scalar.clone()),
        }
    }

    fn merge_map(&self, mut fields: Mapping, patch: &Mapping) -> Result<Value, String> {
        for (key, value) in patch.iter().filter(|(key, _)| *key != PATCH_DIRECTIVE_KEY) {
            let old = fields.get_mut(key).map(std::mem::take).unwrap_or_default();
            match self.merge_value(old, value, key.as_str().unwrap_or_default())? {
                Value::Null => fields.shift_remove(key),
                new => fields.insert(key.clone(), new),
            };
        }
        Ok(fields.into())
    }

    /// As in Kustomize, the items of the patch come first. Only in lists with several keys do
    /// existing items keep their place.
    fn merge_list(
        &self,
        mut old_items: Vec<Value>,
        patch: &[Value],
        field: &str,
    ) -> Result<Value, String> {
        let is_list_directive = |item: &Value| {
            item.as_mapping()
                .is_some_and(|fields| fields.len() == 1 && fields.contains_key(PATCH_DIRECTIVE_KEY))
        };
        let list_directive = patch
            .iter()
            .find(|item| is_list_directive(item))
            .and_then(|item| item[PATCH_DIRECTIVE_KEY].as_str());
        match list_directive {
            Some("delete") => return Ok(Value::Null),
            Some("replace") => old_items.clear(),
            _ => {}
        }

        let patch_items: Vec<&Value> = patch
            .iter()
            .filter(|item| !is_list_directive(item))
            .collect();
        self.merge_items(old_items, patch_items, field)
    }

    /// Merges the items of a list by their keys. A list without keys is replaced.
    fn merge_items(
        &self,
        mut old_items: Vec<Value>,
        patch_items: Vec<&Value>,
        field: &str,
    ) -> Result<Value, String> {
        let Some((merge_key, secondary_keys)) = self.merge_keys(field).split_first() else {
            let has_item_directive = patch_items
                .iter()
                .any(|item| item.get(PATCH_DIRECTIVE_KEY).is_some());
            if has_item_directive {
                return Err(format!(
                    "the items of `{field}` have no key, so write the whole list"
                ));
            }
            return Ok(patch_items.into_iter().cloned().collect());
        };

        // New and patched items move to the front of the list, except that a list with secondary
        // keys has its existing items patched in place.
        // Unlike in Kustomize, so do the lists whose order has a meaning: init containers run in
        // it, a variable can refer to earlier ones, and kubectl takes the first container by
        // default.
        let is_order_significant = matches!(field, "containers" | "env" | "initContainers");
        let mut leading_items = Vec::new();
        // In such a list, a new item follows the previous item of the patch.
        let mut next_index = 0;
        for patch_item in patch_items {
            if patch_item[merge_key].is_null() {
                return Err(format!("each item of `{field}` needs a `{merge_key}`"));
            }
            let old_index = old_items.iter().position(|old_item| {
                has_same_keys(old_item, patch_item, merge_key, secondary_keys)
            });
            match old_index {
                Some(index) if secondary_keys.is_empty() && !is_order_significant => {
                    let old_item = old_items.remove(index);
                    leading_items.push(self.merge_value(old_item, patch_item, field)?);
                }
                Some(index) => {
                    let old_item = std::mem::take(&mut old_items[index]);
                    old_items[index] = self.merge_value(old_item, patch_item, field)?;
                    next_index = next_index.max(index + 1);
                }
                None if is_order_significant => {
                    old_items.insert(
                        next_index,
                        self.merge_value(Value::Null, patch_item, field)?,
                    );
                    next_index += 1;
                }
                None => leading_items.push(self.merge_value(Value::Null, patch_item, field)?),
            }
        }

        // Drop the nulls that `merge_value` returns for `$patch: delete`.
        Ok(leading_items
            .into_iter()
            .chain(old_items)
            .filter(|item| !item.is_null())
            .collect())
    }

    /// The fields that identify the items of a list in pods and Services (`patchMergeKey` and
    /// `listMapKey` in kubernetes `api/core/v1/types.go`).
    fn merge_keys(&self, field: &str) -> &'static [&'static str] {
        match field {
            "containers" | "env" | "imagePullSecrets" | "initContainers" | "resourceClaims"
            | "schedulingGates" | "volumes" => &["name"],
            "hostAliases" => &["ip"],
            "ports" if self.is_service => &["port", "protocol"],
            "ports" => &["containerPort", "protocol"],
            "topologySpreadConstraints" => &["topologyKey", "whenUnsatisfiable"],
            "volumeDevices" => &["devicePath"],
            "volumeMounts" => &["mountPath"],
            _ => &[],
        }
    }
}
