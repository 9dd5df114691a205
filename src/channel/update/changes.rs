//! Lists the differences between two configurations, line by line, for people to read before they sign. `summary` formats values;
//! `delta` computes the update.

use crate::channel::inspect::json;
use crate::channel::inspect::summary::{self, Facts, digest};
use fabric_client::proto::configtx::ConfigGroup;
use fabric_client::proto::policies::Policy;
use fabric_client::proto::schema::{Declared, Major};
use prost::Message;
use std::collections::BTreeSet;

/// The lines, by path: `+` for added, `-` for removed, two spaces for changed elements. Versions are ignored.
pub(super) fn lines(original: &ConfigGroup, updated: &ConfigGroup) -> Vec<String> {
    let mut lines = Vec::new();
    groups("/Channel", original, updated, &mut lines);
    lines
}

fn groups(path: &str, original: &ConfigGroup, updated: &ConfigGroup, lines: &mut Vec<String>) {
    if !original.mod_policy.is_empty() {
        mod_policy(path, &original.mod_policy, &updated.mod_policy, lines);
    }
    let group: Vec<&str> = path.split('/').skip(2).collect();
    let group = group.as_slice();
    for key in both(original.values.keys(), updated.values.keys()) {
        let path = format!("{path} {key}");
        let (old, new) = (original.values.get(key), updated.values.get(key));
        let [before, after] = [old, new]
            .map(|value| value.map_or_else(Facts::new, |value| facts(group, key, &value.value)));
        for name in both(before.keys(), after.keys()) {
            let path = match name.as_str() {
                "" => path.clone(),
                name => format!("{path} {name}"),
            };
            one(&path, before.get(name), after.get(name), lines);
        }
        if let (Some(old), Some(new)) = (old, new) {
            if before == after && old.value != new.value {
                lines.push(format!("  {path} same content, other encoding"));
            }
            mod_policy(&path, &old.mod_policy, &new.mod_policy, lines);
        }
    }
    for key in both(original.policies.keys(), updated.policies.keys()) {
        let path = format!("{path} policy {key}");
        let (old, new) = (original.policies.get(key), updated.policies.get(key));
        let (before, after) = (
            old.map(|old| policy(old.policy.as_ref())),
            new.map(|new| policy(new.policy.as_ref())),
        );
        one(&path, before.as_ref(), after.as_ref(), lines);
        if let (Some(old), Some(new)) = (old, new) {
            if before == after && old.policy != new.policy {
                lines.push(format!("  {path} same content, other encoding"));
            }
            mod_policy(&path, &old.mod_policy, &new.mod_policy, lines);
        }
    }
    for key in both(original.groups.keys(), updated.groups.keys()) {
        let path = format!("{path}/{key}");
        match (original.groups.get(key), updated.groups.get(key)) {
            (Some(old), Some(new)) => groups(&path, old, new, lines),
            (None, Some(new)) => {
                lines.push(format!("+ {path}"));
                groups(&path, &ConfigGroup::default(), new, lines);
            }
            // The content of a removed group is not listed.
            (Some(_), None) => lines.push(format!("- {path}")),
            (None, None) => {}
        }
    }
}

/// The facts of a value. An unknown or unreadable value is shown by its digest.
fn facts(group: &[&str], key: &str, value: &[u8]) -> Facts {
    json::decode_value(value, group, key).map_or_else(
        || Facts::from([(String::new(), digest(value))]),
        |decoded| summary::facts(key, &decoded.value),
    )
}

fn policy(policy: Option<&Policy>) -> String {
    let Some(policy) = policy else {
        return "nothing".to_owned();
    };
    let bytes = policy.encode_to_vec();
    json::decode(&bytes, Policy::schema(), Major::V3).map_or_else(
        |_| digest(&bytes),
        |decoded| summary::policy(&decoded.value),
    )
}

/// The keys that one of two maps has.
pub fn both<'a>(
    one: impl Iterator<Item = &'a String>,
    other: impl Iterator<Item = &'a String>,
) -> BTreeSet<&'a String> {
    one.chain(other).collect()
}

fn mod_policy(path: &str, original: &String, updated: &String, lines: &mut Vec<String>) {
    let path = format!("{path} mod_policy");
    one(&path, Some(original), Some(updated), lines);
}

fn one(path: &str, original: Option<&String>, updated: Option<&String>, lines: &mut Vec<String>) {
    let with = |text: &String| {
        if text.is_empty() {
            path.to_owned()
        } else {
            format!("{path} {text}")
        }
    };
    match (original, updated) {
        (Some(old), Some(new)) if old == new => {}
        (Some(old), Some(new)) => lines.push(format!("  {path} {old} → {new}")),
        (Some(old), None) => lines.push(format!("- {}", with(old))),
        (None, Some(new)) => lines.push(format!("+ {}", with(new))),
        (None, None) => {}
    }
}
