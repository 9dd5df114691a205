//! Finds misspelt fields in Kubernetes' own structures, to report them with their line. The cluster
//! checks everything else.

use crate::diag::{Code, near};
use crate::network::resolve::context::Context;
use crate::yaml::{Free, FreeMap, Spanned};

const STRUCTURES: &str = include_str!("structures.txt");

/// Reports fields that look like misspelt fields of a structure or of its nested structures.
pub fn check(cx: &Context<'_>, structure: &str, entries: &FreeMap) {
    if entries.is_empty() {
        return;
    }
    let fields = fields(structure);
    let names: Vec<&str> = fields.iter().map(|field| field.name).collect();

    for (key, value) in entries.iter() {
        if let Some(field) = fields.iter().find(|field| field.name == key.value) {
            if let Some(structure) = field.structure {
                check_value(cx, &key.value, structure, value);
            }
        } else if let Some(meant) = near(key, &names) {
            let message = format!("unknown field `{key}` in `{structure}`");
            let help = format!("did you mean `{meant}`?");
            cx.report_at(Code::FK0104, &key.place, message, help);
        }
    }
}

fn check_value(cx: &Context<'_>, key: &str, structure: &str, value: &Spanned<Free>) {
    match &value.value {
        Free::Map(entries) => check(cx, structure, entries),
        Free::List(items) => {
            for item in items {
                check_value(cx, key, structure, item);
            }
        }
        Free::Null => {}
        _ => {
            let message = format!("invalid value in `{key}`: expected a map");
            let names: Vec<&str> = fields(structure).iter().map(|field| field.name).collect();
            let help = format!("write a map with fields such as `{}`", names.join("`, `"));
            cx.report_at(Code::FK0103, &value.place, message, help);
        }
    }
}

struct Field {
    name: &'static str,
    /// The structure of its value, if it has one.
    structure: Option<&'static str>,
}

/// The fields of a structure; empty if it is not listed.
fn fields(structure: &str) -> Vec<Field> {
    STRUCTURES
        .split_whitespace()
        .skip_while(|word| word.strip_suffix(':') != Some(structure))
        .skip(1)
        .take_while(|word| !word.ends_with(':'))
        .map(|word| match word.split_once('=') {
            Some((name, structure)) => Field {
                name,
                structure: Some(structure),
            },
            None => Field {
                name: word,
                structure: None,
            },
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
        for (field, structure) in held {
            assert!(!fields(structure).is_empty(), "{field}={structure}");
        }
    }
}
