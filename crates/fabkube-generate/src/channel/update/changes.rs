//! Lists and prints the differences between two configurations, for people to read before they
//! sign. `summary` formats values; `delta` computes the update.

use super::normalize::is_same_policy;
use crate::channel::inspect::json;
use crate::channel::inspect::summary::{self, ADMINS, Facts, digest};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::policies::Policy;
use fabric_proto::schema::{Declared, Major};
use prost::Message;
use std::collections::BTreeSet;
use std::fmt;

/// One difference between two configurations. It is displayed as one line that begins with `+` if
/// the element is added, `-` if it is removed, and a space otherwise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The path of the group below `/Channel`.
    pub group: Vec<String>,
    pub element: Element,
    pub kind: ChangeKind,
}

/// What changes in a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Element {
    /// The group itself. The content of an added group follows as further changes.
    Group,
    /// A value, or a part of it, such as one consenter of `ConsensusType`.
    Value { key: String, part: Option<String> },
    /// The policy with this name.
    Policy(String),
}

/// How an element changes. Its content is summarized for people, and can be empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    Added(String),
    Removed(String),
    Modified {
        old: String,
        new: String,
    },
    /// The bytes differ, but their meaning does not.
    Reencoded,
    /// The content differs, but its summary does not.
    Unlisted,
    /// Another policy controls changes of the element. If it is new, `old` is the usual one.
    ModPolicy {
        old: String,
        new: String,
    },
}

impl Change {
    /// As a plan shows it: with `~` if the element is neither added nor removed.
    pub fn as_in_plan(&self) -> String {
        let line = self.to_string();
        line.strip_prefix(' ')
            .map_or(line.clone(), |rest| format!("~{rest}"))
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = match self.kind {
            ChangeKind::Added(_) => '+',
            ChangeKind::Removed(_) => '-',
            _ => ' ',
        };
        write!(f, "{sign} /Channel")?;
        for name in &self.group {
            write!(f, "/{name}")?;
        }

        match &self.element {
            Element::Group => {}
            Element::Value { key, part: None } => write!(f, " {key}")?,
            Element::Value {
                key,
                part: Some(part),
            } => write!(f, " {key} {part}")?,
            Element::Policy(name) => write!(f, " policy {name}")?,
        }

        match &self.kind {
            ChangeKind::Added(text) | ChangeKind::Removed(text) if text.is_empty() => Ok(()),
            ChangeKind::Added(text) | ChangeKind::Removed(text) => write!(f, " {text}"),
            ChangeKind::Modified { old, new } => write!(f, " {old} → {new}"),
            ChangeKind::Reencoded => write!(f, " same content, other encoding"),
            ChangeKind::Unlisted => {
                write!(f, " differs in order, or in details that are not shown")
            }
            ChangeKind::ModPolicy { old, new } => {
                let [old, new] = [old, new].map(|name| if name.is_empty() { "none" } else { name });
                write!(f, " mod_policy {old} → {new}")
            }
        }
    }
}

/// The changes, ordered by path. Versions are ignored.
pub fn between(original: &ConfigGroup, updated: &ConfigGroup) -> Vec<Change> {
    of_group(&[], Some(original), Some(updated))
}

fn of_group(
    path: &[&str],
    original: Option<&ConfigGroup>,
    updated: Option<&ConfigGroup>,
) -> Vec<Change> {
    let mut changes = Vec::new();
    let mut add = |element, kind: Option<ChangeKind>| {
        changes.extend(kind.map(|kind| Change {
            group: path.iter().map(ToString::to_string).collect(),
            element,
            kind,
        }));
    };

    let Some(updated) = updated else {
        add(Element::Group, Some(ChangeKind::Removed(String::new())));
        return changes;
    };
    if original.is_none() {
        add(Element::Group, Some(ChangeKind::Added(String::new())));
    }
    let old = original.map(|group| &group.mod_policy);
    add(Element::Group, mod_policy(old, &updated.mod_policy));
    let empty = ConfigGroup::default();
    let original = original.unwrap_or(&empty);

    for key in both(original.values.keys(), updated.values.keys()) {
        let element = |part| Element::Value {
            key: key.clone(),
            part,
        };
        let (old, new) = (original.values.get(key), updated.values.get(key));
        if old == new {
            continue;
        }
        let [before, after] = [old, new]
            .map(|value| value.map_or_else(Facts::new, |value| all_facts(path, key, &value.value)));
        if old.is_some() != new.is_some() && before == after {
            let [old, new] = [old, new].map(|value| value.map(|_| "empty".to_owned()));
            add(element(None), content(old.as_ref(), new.as_ref()));
        }
        for name in both(before.keys(), after.keys()) {
            let part = (!name.is_empty()).then(|| name.clone());
            add(element(part), content(before.get(name), after.get(name)));
        }
        if let Some(new) = new {
            if let Some(old) = old.filter(|old| before == after && old.value != new.value) {
                let kind = match json::is_same_value(&old.value, &new.value, path, key) {
                    true => ChangeKind::Reencoded,
                    false => ChangeKind::Unlisted,
                };
                add(element(None), Some(kind));
            }
            let old = old.map(|value| &value.mod_policy);
            add(element(None), mod_policy(old, &new.mod_policy));
        }
    }

    for key in both(original.policies.keys(), updated.policies.keys()) {
        let element = || Element::Policy(key.clone());
        let (old, new) = (original.policies.get(key), updated.policies.get(key));
        if old == new {
            continue;
        }
        let [before, after] = [old, new].map(|known| {
            known.map(|known| described(known.policy.as_ref(), summary::whole_policy))
        });
        add(element(), content(before.as_ref(), after.as_ref()));
        if let Some(new) = new {
            if let Some(old) = old.filter(|old| before == after && old.policy != new.policy) {
                let kind = match is_same_policy(old, new) {
                    true => ChangeKind::Reencoded,
                    false => ChangeKind::Unlisted,
                };
                add(element(), Some(kind));
            }
            let old = old.map(|policy| &policy.mod_policy);
            add(element(), mod_policy(old, &new.mod_policy));
        }
    }

    for key in both(original.groups.keys(), updated.groups.keys()) {
        let (old, new) = (original.groups.get(key), updated.groups.get(key));
        changes.extend(of_group(&[path, &[key.as_str()]].concat(), old, new));
    }
    changes
}

/// The facts of a value. An unknown or unreadable value is shown by its digest.
pub(super) fn facts(group: &[&str], key: &str, value: &[u8]) -> Facts {
    json::decode_value(value, group, key).map_or_else(
        || Facts::from([(String::new(), digest(value))]),
        |decoded| summary::facts(key, &decoded.value),
    )
}

/// The same, with everything that these facts omit.
fn all_facts(group: &[&str], key: &str, value: &[u8]) -> Facts {
    let mut all = facts(group, key, value);
    if let Some(decoded) = json::decode_value(value, group, key) {
        all.extend(summary::omitted(&decoded.value, |value| {
            summary::facts(key, value)
        }));
        if !decoded.remarks.is_empty() {
            all.insert("unreadable parts".to_owned(), digest(value));
        }
    }
    all
}

/// A policy as configtx.yaml has it, or its digest.
pub(super) fn policy(policy: Option<&Policy>) -> String {
    described(policy, summary::policy)
}

fn described(policy: Option<&Policy>, describe: fn(&serde_json::Value) -> String) -> String {
    let Some(policy) = policy else {
        return "nothing".to_owned();
    };
    let bytes = policy.encode_to_vec();
    json::decode(&bytes, Policy::schema(), Major::V3)
        .map_or_else(|_| digest(&bytes), |decoded| describe(&decoded.value))
}

/// The keys that one of two maps has.
pub fn both<'a>(
    one: impl Iterator<Item = &'a String>,
    other: impl Iterator<Item = &'a String>,
) -> BTreeSet<&'a String> {
    one.chain(other).collect()
}

fn mod_policy(old: Option<&String>, new: &str) -> Option<ChangeKind> {
    let old = old.map_or(ADMINS, String::as_str);
    (old != new).then(|| ChangeKind::ModPolicy {
        old: old.to_owned(),
        new: new.to_owned(),
    })
}

fn content(old: Option<&String>, new: Option<&String>) -> Option<ChangeKind> {
    match (old.cloned(), new.cloned()) {
        (Some(old), Some(new)) => (old != new).then_some(ChangeKind::Modified { old, new }),
        (Some(old), None) => Some(ChangeKind::Removed(old)),
        (None, new) => new.map(ChangeKind::Added),
    }
}
