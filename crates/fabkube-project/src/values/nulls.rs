//! A null in the user's values removes resources, variables, a security context or an entry of a
//! map. It resets any other setting.

use super::Settings;
use fabkube_yaml::{Shape, YamlContent, YamlNode};

/// The fields that `_pod.yaml.j2` sets in the security context of a pod.
const POD_FIELDS: &[&str] = &[
    "fsGroup",
    "fsGroupChangePolicy",
    "runAsGroup",
    "runAsNonRoot",
    "runAsUser",
    "seccompProfile",
];

/// The fields that `_pod.yaml.j2` sets in the security context of a container.
const CONTAINER_FIELDS: &[&str] = &[
    "allowPrivilegeEscalation",
    "capabilities",
    "readOnlyRootFilesystem",
];

/// Removes every null of a setting from the user's merged values, so that the setting has its
/// default or more general value again. Keeps the nulls that remove something, and those of unknown
/// keys, which are reported later. An error means a mistake in the `Settings` struct.
pub fn reset_null_settings(values: &mut YamlNode) -> Result<(), String> {
    if values.has_null() {
        remove_nulls(values, &fabkube_yaml::shape_of::<Settings>()?);
    }
    Ok(())
}

/// Removes the nulls from a section whose levels are merged. Those in security contexts stay,
/// because they still have to remove the defaults of templates.
pub(super) fn without_nulls_outside_security_contexts(section: YamlNode) -> YamlNode {
    let contexts_with_nulls =
        ["podSecurityContext", "securityContext"].map(|key| (key, section.get(key).cloned()));

    let mut section = section.without_nulls();
    for (key, context_with_nulls) in contexts_with_nulls {
        if let Some(YamlContent::Mapping(mut fields)) = context_with_nulls.map(|node| node.content)
            && let Some(context) = section.get_mut(key)
        {
            // Only an explicit `null` removes a default; a key with nothing after it does not.
            fields.retain(|(_, value)| !value.is_blank());
            context.content = YamlContent::Mapping(fields);
        }
    }
    section
}

fn remove_nulls(node: &mut YamlNode, shape: &Shape) {
    let YamlContent::Mapping(entries) = &mut node.content else {
        return;
    };
    match shape {
        Shape::Struct(fields) => entries.retain_mut(|(key, value)| {
            let field = fields.iter().find(|(name, _)| key.text() == Some(name));
            // An unknown key stays, so that it is reported later.
            let Some((name, field_shape)) = field else {
                return true;
            };
            // Keep `resources: null` and the like: it means "none" rather than "use the default".
            let can_be_cleared = matches!(*name, "extraEnv" | "resources" | "requests" | "limits");
            if can_be_cleared && is_explicit_null(value) {
                return true;
            }
            expand_null_security_context(name, value);

            let was_empty = is_empty_mapping(value);
            remove_nulls(value, field_shape);
            let had_only_nulls = !was_empty && is_empty_mapping(value);
            !value.is_null() && !had_only_nulls
        }),
        // In a map of orgs or nodes, a null has no inherited entry to delete, so drop it.
        Shape::Map(item_shape) if matches!(**item_shape, Shape::Struct(_)) => {
            entries.retain_mut(|(_, value)| {
                remove_nulls(value, item_shape);
                !value.is_null()
            });
        }
        Shape::Map(_)
        | Shape::Any
        | Shape::Text
        | Shape::Choice(_)
        | Shape::Bool
        | Shape::Number
        | Shape::List(_) => {}
    }
}

fn is_explicit_null(value: &YamlNode) -> bool {
    value.is_null() && !value.is_blank()
}

/// If the setting is a null security context, nulls each field that templates set in it.
fn expand_null_security_context(key: &str, value: &mut YamlNode) {
    let fields = match key {
        "podSecurityContext" => POD_FIELDS,
        "securityContext" => CONTAINER_FIELDS,
        _ => return,
    };
    if is_explicit_null(value) {
        expand_to_null_fields(value, fields);
    }
}

/// Replaces a null with a map in which each of the fields is null.
fn expand_to_null_fields(null: &mut YamlNode, fields: &[&str]) {
    let entries = fields
        .iter()
        .map(|&field| (YamlNode::string(field, null.place.clone()), null.clone()))
        .collect();
    null.content = YamlContent::Mapping(entries);
}

fn is_empty_mapping(node: &YamlNode) -> bool {
    matches!(&node.content, YamlContent::Mapping(entries) if entries.is_empty())
}
