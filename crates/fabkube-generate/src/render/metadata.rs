//! Adds labels and annotations to the output of templates, before it becomes text. Only the
//! object's own `metadata` changes: selectors and claim templates are immutable, and a change to a
//! pod template would restart the pods.

use super::Scope;
use fabkube_model::yaml::{Mapping, Value};

/// Adds `commonLabels` and `commonAnnotations`.
pub(super) fn add_common(object: &mut Value, scope: &Scope) {
    for (field, variable) in [
        ("labels", "common_labels"),
        ("annotations", "common_annotations"),
    ] {
        let entries = scope.setting(variable);
        for key in entries.try_iter().into_iter().flatten() {
            let text = entries.get_item(&key).unwrap_or_default();
            add(object, field, &key.to_string(), &text.to_string());
        }
    }
}

/// Adds an annotation, unless the object has it.
pub(super) fn annotate(object: &mut Value, key: &str, text: &str) {
    add(object, "annotations", key, text);
}

fn add(object: &mut Value, field: &str, key: &str, text: &str) {
    let Some(Value::Mapping(metadata)) = object.get_mut("metadata") else {
        return;
    };
    let entries = metadata.entry(field.into()).or_insert(Value::Null);
    if entries.is_null() {
        *entries = Mapping::new().into();
    }
    if let Value::Mapping(all) = entries {
        all.entry(key.into()).or_insert(text.into());
    }
}
