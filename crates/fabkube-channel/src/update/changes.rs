//! Lists and prints the differences between two configurations, for people to read before they
//! sign. `summary` formats values; `delta` computes the update.

use super::normalize::is_same_policy;
use crate::config::policy::{decode_policy, encode_policy};
use crate::inspect::json;
use crate::inspect::summary::{self, ADMINS, Facts, short_digest};
use fabric_proto::configtx::{ConfigGroup, ConfigPolicy, ConfigValue};
use fabric_proto::policies::Policy;
use fabric_proto::schema::{Declared, MajorVersion};
use prost::Message;
use std::collections::BTreeSet;
use std::fmt;

/// One difference between two configurations. It is displayed as one line that begins with `+` if
/// the element is added, `-` if it is removed, and a space otherwise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigChange {
    /// The path of the group below `/Channel`.
    pub group_path: Vec<String>,
    pub element: ChangedElement,
    pub kind: ChangeKind,
}

/// The element of a configuration group that a change concerns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangedElement {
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
    /// The content differs, but its summary does not: only in order, or in details that are not
    /// shown.
    DetailsNotShown,
    /// Another policy controls changes of the element. If it is new, `old` is the usual one.
    ModPolicy {
        old: String,
        new: String,
    },
}

impl ConfigChange {
    /// Whether the change adds an application organization to its channel.
    pub fn adds_member(&self) -> bool {
        matches!(
            (&self.element, &self.kind),
            (ChangedElement::Group, ChangeKind::Added(_))
        ) && matches!(&self.group_path[..], [section, _] if section == "Application")
    }

    /// The change as a line of a plan, which begins with `~` if the element is neither added nor
    /// removed.
    pub fn to_plan_line(&self) -> String {
        let line = self.to_string();
        line.strip_prefix(' ')
            .map_or(line.clone(), |rest| format!("~{rest}"))
    }
}

impl fmt::Display for ConfigChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = match self.kind {
            ChangeKind::Added(_) => '+',
            ChangeKind::Removed(_) => '-',
            _ => ' ',
        };
        write!(f, "{sign} /Channel")?;
        for name in &self.group_path {
            write!(f, "/{name}")?;
        }

        match &self.element {
            ChangedElement::Group => {}
            ChangedElement::Value { key, part: None } => write!(f, " {key}")?,
            ChangedElement::Value {
                key,
                part: Some(part),
            } => write!(f, " {key} {part}")?,
            ChangedElement::Policy(name) => write!(f, " policy {name}")?,
        }

        match &self.kind {
            ChangeKind::Added(text) | ChangeKind::Removed(text) if text.is_empty() => Ok(()),
            ChangeKind::Added(text) | ChangeKind::Removed(text) => write!(f, " {text}"),
            ChangeKind::Modified { old, new } => write!(f, " {old} → {new}"),
            ChangeKind::Reencoded => write!(f, " same content, other encoding"),
            ChangeKind::DetailsNotShown => {
                write!(f, " differs in order, or in details that are not shown")
            }
            ChangeKind::ModPolicy { old, new } => {
                let old = if old.is_empty() { "none" } else { old };
                let new = if new.is_empty() { "none" } else { new };
                write!(f, " mod_policy {old} → {new}")
            }
        }
    }
}

/// The changes from one channel configuration to another, ordered by path. Versions are ignored.
pub fn changes_between(original: &ConfigGroup, updated: &ConfigGroup) -> Vec<ConfigChange> {
    group_changes(&[], Some(original), Some(updated))
}

fn group_changes(
    path: &[&str],
    original: Option<&ConfigGroup>,
    updated: Option<&ConfigGroup>,
) -> Vec<ConfigChange> {
    let mut changes = Changes {
        path,
        list: Vec::new(),
    };
    let no_details = String::new();
    let Some(updated) = updated else {
        changes.add(ChangedElement::Group, ChangeKind::Removed(no_details));
        return changes.list;
    };
    if original.is_none() {
        changes.add(ChangedElement::Group, ChangeKind::Added(no_details));
    }
    let old_mod_policy = original.map(|group| &group.mod_policy);
    changes.compare_mod_policy(ChangedElement::Group, old_mod_policy, &updated.mod_policy);

    let empty_group = ConfigGroup::default();
    let original = original.unwrap_or(&empty_group);
    for key in union_of_keys(original.values.keys(), updated.values.keys()) {
        changes.compare_value(key, original.values.get(key), updated.values.get(key));
    }
    for key in union_of_keys(original.policies.keys(), updated.policies.keys()) {
        changes.compare_policy(key, original.policies.get(key), updated.policies.get(key));
    }
    for key in union_of_keys(original.groups.keys(), updated.groups.keys()) {
        let subgroup_path = [path, &[key.as_str()]].concat();
        let subgroup_changes = group_changes(
            &subgroup_path,
            original.groups.get(key),
            updated.groups.get(key),
        );
        changes.list.extend(subgroup_changes);
    }
    changes.list
}

/// Collects the changes in the group at `path`.
struct Changes<'a> {
    path: &'a [&'a str],
    list: Vec<ConfigChange>,
}

impl Changes<'_> {
    fn add(&mut self, element: ChangedElement, kind: ChangeKind) {
        self.list.push(ConfigChange {
            group_path: self.path.iter().map(ToString::to_string).collect(),
            element,
            kind,
        });
    }

    fn compare_value(&mut self, key: &str, old: Option<&ConfigValue>, new: Option<&ConfigValue>) {
        if old == new {
            return;
        }

        let old_facts = old.map_or_else(Facts::new, |old| full_facts(self.path, key, &old.value));
        let new_facts = new.map_or_else(Facts::new, |new| full_facts(self.path, key, &new.value));
        for fact_name in union_of_keys(old_facts.keys(), new_facts.keys()) {
            let describes_whole_value = fact_name.is_empty();
            let element = ChangedElement::Value {
                key: key.to_owned(),
                part: (!describes_whole_value).then(|| fact_name.clone()),
            };
            self.compare_text(element, old_facts.get(fact_name), new_facts.get(fact_name));
        }

        let whole_value = ChangedElement::Value {
            key: key.to_owned(),
            part: None,
        };
        // A value can change although its facts stay the same.
        let bytes_differ = old.map(|old| &old.value) != new.map(|new| &new.value);
        if old_facts == new_facts && bytes_differ {
            let kind = match (old, new) {
                // A value with the same facts as an absent one is empty.
                (None, _) => ChangeKind::Added("empty".to_owned()),
                (_, None) => ChangeKind::Removed("empty".to_owned()),
                (Some(old), Some(new))
                    if json::is_same_value(&old.value, &new.value, self.path, key) =>
                {
                    ChangeKind::Reencoded
                }
                _ => ChangeKind::DetailsNotShown,
            };
            self.add(whole_value.clone(), kind);
        }

        if let Some(new) = new {
            let old_mod_policy = old.map(|value| &value.mod_policy);
            self.compare_mod_policy(whole_value, old_mod_policy, &new.mod_policy);
        }
    }

    fn compare_policy(
        &mut self,
        key: &str,
        old: Option<&ConfigPolicy>,
        new: Option<&ConfigPolicy>,
    ) {
        if old == new {
            return;
        }

        let element = ChangedElement::Policy(key.to_owned());
        let old_text = old.map(|old| full_policy_text(old.policy.as_ref()));
        let new_text = new.map(|new| full_policy_text(new.policy.as_ref()));
        self.compare_text(element.clone(), old_text.as_ref(), new_text.as_ref());

        let Some(new) = new else { return };
        // A policy can change although its text stays the same.
        if let Some(old) = old
            && old_text == new_text
            && old.policy != new.policy
        {
            let kind = if is_same_policy(old, new) {
                ChangeKind::Reencoded
            } else {
                ChangeKind::DetailsNotShown
            };
            self.add(element.clone(), kind);
        }
        self.compare_mod_policy(element, old.map(|old| &old.mod_policy), &new.mod_policy);
    }

    fn compare_mod_policy(&mut self, element: ChangedElement, old: Option<&String>, new: &str) {
        let old = old.map_or(ADMINS, String::as_str);
        if old != new {
            let kind = ChangeKind::ModPolicy {
                old: old.to_owned(),
                new: new.to_owned(),
            };
            self.add(element, kind);
        }
    }

    fn compare_text(
        &mut self,
        element: ChangedElement,
        old: Option<&String>,
        new: Option<&String>,
    ) {
        let kind = match (old.cloned(), new.cloned()) {
            (Some(old), Some(new)) if old != new => ChangeKind::Modified { old, new },
            (Some(old), None) => ChangeKind::Removed(old),
            (None, Some(new)) => ChangeKind::Added(new),
            _ => return,
        };
        self.add(element, kind);
    }
}

/// Describes the encoded value `key` of the group at this path below `/Channel`. An unknown or
/// unreadable value is shown by its digest.
pub(crate) fn decode_facts(group: &[&str], key: &str, value: &[u8]) -> Facts {
    json::decode_value(value, group, key).map_or_else(
        || summary::single_fact(short_digest(value)),
        |decoded| summary::value_facts(key, &decoded.value),
    )
}

/// The [`facts`] of a value, together with all fields that they omit.
fn full_facts(group: &[&str], key: &str, value: &[u8]) -> Facts {
    let mut value_facts = decode_facts(group, key, value);
    if let Some(decoded) = json::decode_value(value, group, key) {
        value_facts.extend(summary::undescribed_fields(&decoded.value, |value| {
            summary::value_facts(key, value)
        }));
        if !decoded.remarks.is_empty() {
            value_facts.insert("unreadable parts".to_owned(), short_digest(value));
        }
    }
    value_facts
}

/// Formats a policy as configtx.yaml writes it, followed by the fields that this notation omits.
pub(crate) fn full_policy_text(policy: Option<&Policy>) -> String {
    // The search for such fields is slow, and there are none if the notation gives the same bytes.
    let round_tripped = policy
        .and_then(decode_policy)
        .map(|decoded| encode_policy(&decoded));
    if round_tripped.as_ref() == policy {
        format_policy_with(policy, summary::format_policy)
    } else {
        format_policy_with(policy, summary::format_policy_in_full)
    }
}

fn format_policy_with(
    policy: Option<&Policy>,
    describe: fn(&serde_json::Value) -> String,
) -> String {
    let Some(policy) = policy else {
        return "nothing".to_owned();
    };
    let bytes = policy.encode_to_vec();
    json::decode(&bytes, Policy::schema(), MajorVersion::V3)
        .map_or_else(|_| short_digest(&bytes), |decoded| describe(&decoded.value))
}

/// The keys that occur in either of two maps, sorted and without duplicates.
pub(crate) fn union_of_keys<K: Ord>(
    left: impl Iterator<Item = K>,
    right: impl Iterator<Item = K>,
) -> BTreeSet<K> {
    left.chain(right).collect()
}
