//! Prints a configuration tree, group by group.

use super::page::Page;
use super::{Facts, facts, members, omitted, policy, text};
use serde_json::Value;

/// The usual `mod_policy`. Only others are printed.
pub(crate) const ADMINS: &str = "Admins";

/// Adds a configuration group to the page, with its values and policies, followed by its subgroups,
/// each sorted by key.
pub(super) fn group(path: &str, group: &Value, page: &mut Page) {
    page.line(0, "");
    page.line(0, &format!("{path}{}", version_and_mod_policy(group)));
    for (key, value) in members(&group["values"]) {
        element(key, value, page);
    }
    for (key, policy) in members(&group["policies"]) {
        let rule = policy::policy(&policy["policy"]);
        let version = version_and_mod_policy(policy);
        page.line(1, &format!("policy {key}: {rule}{version}"));
    }
    for (key, below) in members(&group["groups"]) {
        self::group(&format!("{path}/{key}"), below, page);
    }
}

fn element(key: &str, value: &Value, page: &mut Page) {
    let facts = facts(key, &value["value"]);
    let version = version_and_mod_policy(value);
    if is_plain(&facts) {
        page.line(1, format!("{key}: {}{version}", joined(&facts)).trim_end());
    } else {
        page.line(1, format!("{key}: {version}").trim_end());
        named(&facts, page);
    }
}

/// Adds the content of a configuration value to the page, including the fields that its facts omit.
/// The caller writes the line with its name.
pub(super) fn value(key: &str, value: &Value, page: &mut Page) {
    let facts = facts(key, &value["value"]);
    if is_plain(&facts) {
        page.line(2, &joined(&facts));
    } else {
        named(&facts, page);
    }
    let omitted = omitted(&value["value"], |value| super::facts(key, value));
    named(&omitted, page);
}

/// Whether a value fits on one line: it is a single text or a list.
fn is_plain(facts: &Facts) -> bool {
    facts
        .iter()
        .all(|(name, text)| name.is_empty() || text.is_empty())
}

fn joined(facts: &Facts) -> String {
    let all: Vec<String> = facts
        .iter()
        .map(|(name, text)| format!("{name}{text}"))
        .collect();
    if all.is_empty() {
        "none".to_owned()
    } else {
        all.join(", ")
    }
}

fn named(facts: &Facts, page: &mut Page) {
    for (name, text) in facts {
        let colon = if text.is_empty() { "" } else { ": " };
        page.line(2, &format!("{name}{colon}{text}"));
    }
}

/// A note that names the `mod_policy` of an element; `None` for the usual one, `Admins`.
pub(super) fn mod_policy(element: &Value) -> Option<String> {
    match text(&element["mod_policy"]) {
        "" => Some("no mod_policy".to_owned()),
        ADMINS => None,
        policy => Some(format!("mod_policy {policy}")),
    }
}

/// The version and the `mod_policy` of an element, if they differ from the default.
fn version_and_mod_policy(element: &Value) -> String {
    let mut notes = Vec::new();
    match text(&element["version"]) {
        "" | "0" => {}
        version => notes.push(format!("version {version}")),
    }
    notes.extend(mod_policy(element));
    if notes.is_empty() {
        return String::new();
    }
    format!(" ({})", notes.join(", "))
}
