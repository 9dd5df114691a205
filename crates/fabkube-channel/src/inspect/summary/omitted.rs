//! Finds the fields that a description leaves out, so that a review shows everything that is
//! signed. A field is left out if changing it does not change the description.

use super::page::json_bytes;
use super::{Facts, short_digest};
use fabkube_crypto::keep_public_pem_blocks;
use serde_json::Value;

/// The most fields of a value that are tested one by one. Each test describes the whole value, so
/// larger values only get a digest.
const MAX_FIELDS: usize = 300;

/// The length in bytes up to which a field is shown. Longer ones are shown by their digest.
const MAX_TEXT_LENGTH: usize = 80;

/// The fields of a value that are set, but that `describe` does not show: `field /a/0/b` and its
/// content. Usually, there are none.
pub(crate) fn undescribed_fields<T: PartialEq>(
    value: &Value,
    describe: impl Fn(&Value) -> T,
) -> Facts {
    let fields = non_default_fields(value);
    if fields.len() > MAX_FIELDS {
        let digest = short_digest(value.to_string().as_bytes());
        return Facts::from([("all fields".to_owned(), digest)]);
    }

    let description = describe(value);
    let mut facts = Facts::new();
    for (json_pointer, field) in fields {
        // The description shows a field if changing the field changes the description.
        let mut mutated_value = value.clone();
        if let Some(target) = mutated_value.pointer_mut(&json_pointer) {
            *target = different_value(field);
        }
        let is_shown = describe(&mutated_value) != description;

        let content = json_bytes(field);
        let has_more_than_certificates = keep_public_pem_blocks(content.clone())
            .is_some_and(|certificates| certificates != content);
        let fact_name = format!("field {json_pointer}");
        if has_more_than_certificates {
            let text = format!("has more than certificates ({})", short_digest(&content));
            facts.insert(fact_name, text);
        } else if !is_shown {
            facts.insert(fact_name, json_or_digest(field));
        }
    }
    facts
}

fn json_or_digest(value: &Value) -> String {
    let json = value.to_string();
    if json.len() > MAX_TEXT_LENGTH {
        short_digest(json.as_bytes())
    } else {
        json
    }
}

/// The texts, numbers and booleans that are not protobuf's default, with their JSON pointers.
pub(super) fn non_default_fields(value: &Value) -> Vec<(String, &Value)> {
    let children: Vec<(String, &Value)> = match value {
        Value::Array(items) => items
            .iter()
            .enumerate()
            .map(|(index, item)| (index.to_string(), item))
            .collect(),
        Value::Object(members) => members
            .iter()
            .map(|(key, member)| (escape_for_pointer(key), member))
            .collect(),
        _ if is_protobuf_default(value) => return Vec::new(),
        scalar => {
            let pointer_to_self = String::new();
            return vec![(pointer_to_self, scalar)];
        }
    };

    let mut fields = Vec::new();
    for (name, child) in children {
        for (pointer, field) in non_default_fields(child) {
            fields.push((format!("/{name}{pointer}"), field));
        }
    }
    fields
}

fn escape_for_pointer(key: &str) -> String {
    key.replace('~', "~0").replace('/', "~1")
}

fn is_protobuf_default(value: &Value) -> bool {
    value.is_null() || *value == false || *value == 0 || *value == "" || *value == "0"
}

fn different_value(field: &Value) -> Value {
    match field {
        Value::String(text) => format!("{text}?").into(),
        Value::Number(number) => number.as_i64().unwrap_or(0).wrapping_add(1).into(),
        _ => false.into(),
    }
}
