//! Adapts pods to OpenShift, which assigns their user and group IDs. It refuses fixed IDs (the SCC
//! `restricted-v2`).

use fabkube_yaml::Value;

const ID_FIELDS: &[&str] = &["runAsUser", "runAsGroup", "fsGroup", "supplementalGroups"];

/// Removes the IDs from every `securityContext`, wherever it is in an object.
pub(crate) fn remove_user_and_group_ids(value: &mut Value) {
    match value {
        Value::Mapping(entries) => {
            for (key, value) in entries.iter_mut() {
                match value {
                    Value::Mapping(context) if key.as_str() == Some("securityContext") => {
                        context.retain(|field, _| !is_id_field(field));
                    }
                    _ => remove_user_and_group_ids(value),
                }
            }
        }
        Value::Sequence(items) => items.iter_mut().for_each(remove_user_and_group_ids),
        _ => {}
    }
}

fn is_id_field(field: &Value) -> bool {
    field.as_str().is_some_and(|name| ID_FIELDS.contains(&name))
}
