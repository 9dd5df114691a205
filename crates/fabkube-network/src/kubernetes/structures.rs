//! Finds misspelt fields, wrong types, and invalid quantities and address ranges in Kubernetes' own
//! structures, to report them with their line. The cluster checks everything else.

use super::cidr::check_cidr;
use super::names::check_qualified_name;
use super::quantity::parse_quantity;
use crate::fabric::log_spec;
use fabkube_diagnostics::{Code, Problems, closest_match};
use fabkube_yaml::{FreeForm, FreeMap, Spanned};

const STRUCTURES: &str = include_str!("structures.txt");
const RESOURCES: [&str; 4] = ["cpu", "ephemeral-storage", "memory", "storage"];
/// The smallest plausible size, in bytes. A smaller one lacks its unit, or has `m` for `Mi`.
const MIN_PLAUSIBLE_BYTES: f64 = 1024.0 * 1024.0;
/// The number of CPU cores from which an amount probably lacks its `m`.
const TOO_MANY_CORES: f64 = 200.0;
const BRACKETS: [char; 4] = ['[', ']', '{', '}'];

/// Reports misspelt fields and wrong types in a structure and in its nested structures.
pub fn check_structure(problems: &mut Problems, type_name: &str, entries: &FreeMap) {
    if entries.is_empty() {
        return;
    }

    let is_log_spec_variable = type_name == "EnvVar"
        && entries.get("name").and_then(|name| name.text()) == Some(log_spec::ENV_VARIABLE);
    if is_log_spec_variable && let Some(value) = entries.get("value") {
        log_spec::check(value.text().unwrap_or_default(), &value.place, problems);
    }

    let fields = fields_of_structure(type_name);
    let field_names: Vec<&str> = fields.iter().map(|field| field.name).collect();

    for (key, value) in entries.iter() {
        if let Some(field) = fields.iter().find(|field| field.name == key.value) {
            check_value(problems, key, field.value_type, value);
        } else if let Some(suggestion) = closest_match(key, &field_names) {
            // Only likely typos are reported, because newer Kubernetes versions add fields.
            let message = format!("unknown field `{key}` in `{type_name}`");
            let help = format!("did you mean `{suggestion}`?");
            problems.report_at(Code::UnknownKey, &key.place, message, help);
        }
    }
}

/// Reports a value that does not have the type `field_type`, which is written as in structures.txt.
fn check_value(problems: &mut Problems, key: &str, field_type: &str, node: &Spanned<FreeForm>) {
    // A type is written as `[item]`, `{item}`, `Structure` or the name of a scalar type.
    let expects_list = field_type.starts_with('[');
    let expects_map = field_type.starts_with('{');
    let expects_structure = field_type.starts_with(char::is_uppercase);
    let item_type = field_type.trim_matches(BRACKETS);

    match (field_type, &node.value) {
        ("any", _)
        | (_, FreeForm::Null)
        | ("text" | "scalar", FreeForm::Text(_))
        | ("int" | "scalar", FreeForm::Int(_) | FreeForm::Unsigned(_))
        | ("scalar", FreeForm::Float(_))
        | ("bool", FreeForm::Bool(_)) => {}
        ("cidr", FreeForm::Text(text)) => {
            check_cidr(&Spanned::new(text.clone(), node.place.clone()), problems);
        }
        ("quantity", _) => {
            let text = node.scalar_text().unwrap_or_default();
            check_quantity(key, &Spanned::new(text, node.place.clone()), problems);
        }
        ("int", FreeForm::Float(number)) if number.fract() == 0.0 => {}
        (_, FreeForm::List(items)) if expects_list => {
            for item in items {
                check_value(problems, key, item_type, item);
            }
        }
        ("{quantity}", FreeForm::Map(entries)) => {
            for (name, amount) in entries.iter() {
                if !matches!(amount.value, FreeForm::Null) {
                    let text = amount.scalar_text().unwrap_or_default();
                    check_resource(name, &Spanned::new(text, amount.place.clone()), problems);
                }
            }
        }
        (_, FreeForm::Map(entries)) if expects_map => {
            for (item_key, item) in entries.iter() {
                check_value(problems, item_key, item_type, item);
            }
        }
        (_, FreeForm::Map(entries)) if expects_structure => {
            check_structure(problems, field_type, entries);
        }
        _ => report_wrong_type(problems, key, field_type, node),
    }
}

/// Whether a resource is huge pages or has a domain in its name, as GPUs do. Machines cannot
/// overcommit these.
pub fn is_extended_resource(name: &str) -> bool {
    (name.contains('/') || name.starts_with("hugepages-")) && check_qualified_name(name).is_ok()
}

/// Reports an entry of `requests` or `limits` with an unknown resource or a wrong amount.
pub fn check_resource(name: &Spanned<String>, amount: &Spanned<String>, problems: &mut Problems) {
    if !is_extended_resource(name) && !RESOURCES.contains(&name.as_str()) {
        let message = format!("unknown resource `{name}`");
        let help = "write `cpu`, `memory` or `ephemeral-storage`";
        problems.report_at(Code::UnknownKey, &name.place, message, help);
    }
    check_quantity(name, amount, problems);
}

/// Reports an amount that Kubernetes refuses, or with which no pod can run. `key` is its resource
/// or field, such as `memory`.
fn check_quantity(key: &str, amount: &Spanned<String>, problems: &mut Problems) {
    let is_size = ["ephemeral-storage", "memory", "sizeLimit", "storage"].contains(&key);
    let message = match parse_quantity(amount) {
        None => format!("invalid quantity `{amount}` for `{key}`"),
        Some(bytes) if is_size && bytes > 0.0 && bytes < MIN_PLAUSIBLE_BYTES => {
            format!("`{amount}` for `{key}` means {bytes} bytes")
        }
        Some(cores) if key == "cpu" && cores >= TOO_MANY_CORES => {
            format!("`{amount}` for `{key}` means {cores} cores")
        }
        Some(_) => return,
    };

    let help = match key {
        "cpu" => "write a number of cores, such as `2` or `500m`",
        _ => "write a Kubernetes quantity, such as `2Gi` or `512Mi`",
    };
    problems.report_at(Code::InvalidQuantity, &amount.place, message, help);
}

fn report_wrong_type(
    problems: &mut Problems,
    key: &str,
    field_type: &str,
    value: &Spanned<FreeForm>,
) {
    let (expected_type, help) = match field_type {
        "cidr" | "text" => ("text", "write a single value, in quotes".to_owned()),
        "scalar" => ("text or a number", "write a single value".to_owned()),
        "int" => (
            "a whole number",
            "write only digits, without quotes or a unit".to_owned(),
        ),
        "bool" => (
            "`true` or `false`",
            "write one of the two, without quotes".to_owned(),
        ),
        _ if field_type.starts_with('[') => ("a list", format!("write `{key}: […]`")),
        _ if field_type.starts_with('{') => ("a map", format!("write `{key}: {{KEY: VALUE}}`")),
        structure_name => {
            let names: Vec<&str> = fields_of_structure(structure_name)
                .iter()
                .map(|field| field.name)
                .collect();
            let help = format!("write a map with fields such as `{}`", names.join("`, `"));
            ("a map", help)
        }
    };

    let message = format!("invalid value in `{key}`: expected {expected_type}");
    problems.report_at(Code::WrongType, &value.place, message, help);
}

struct Field {
    name: &'static str,
    /// The type of its value.
    value_type: &'static str,
}

/// The fields of a structure; empty if it is not listed.
fn fields_of_structure(structure: &str) -> Vec<Field> {
    STRUCTURES
        .split_whitespace()
        .skip_while(|word| word.strip_suffix(':') != Some(structure))
        .skip(1)
        .take_while(|word| !word.ends_with(':'))
        .map(|word| word.split_once('=').unwrap_or((word, "text")))
        .map(|(name, kind)| Field {
            name,
            value_type: kind,
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_nested_structure_is_listed() {
        let held = STRUCTURES
            .lines()
            .filter(|line| !line.starts_with('#'))
            .flat_map(str::split_whitespace)
            .filter_map(|word| word.split_once('='));
        for (field, kind) in held {
            let kind = kind.trim_matches(BRACKETS);
            let is_simple =
                ["any", "bool", "cidr", "int", "quantity", "scalar", "text"].contains(&kind);
            assert!(
                is_simple || !fields_of_structure(kind).is_empty(),
                "{field}={kind}"
            );
        }
    }
}
