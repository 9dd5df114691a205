//! Prints a configuration tree, group by group.

use super::page::Page;
use super::{Facts, json_entries, json_str, policy, undescribed_fields, value_facts};
use serde_json::Value;

/// The usual `mod_policy`. Only others are printed.
pub(crate) const ADMINS: &str = "Admins";

/// Adds a configuration group to the page, with its values and policies, followed by its subgroups,
/// each sorted by key.
pub(super) fn write_group(path: &str, group: &Value, page: &mut Page) {
    page.add_blank_line();
    page.add_heading(&format!("{path}{}", version_and_mod_policy_suffix(group)));
    for (key, value) in json_entries(&group["values"]) {
        write_value(key, value, page);
    }
    for (key, policy) in json_entries(&group["policies"]) {
        let rule = policy::format_policy(&policy["policy"]);
        let version_note = version_and_mod_policy_suffix(policy);
        page.add_item(&format!("policy {key}: {rule}{version_note}"));
    }

    for (key, subgroup) in json_entries(&group["groups"]) {
        write_group(&format!("{path}/{key}"), subgroup, page);
    }
}

fn write_value(key: &str, value: &Value, page: &mut Page) {
    let facts = value_facts(key, &value["value"]);
    let version_note = version_and_mod_policy_suffix(value);
    if fits_on_one_line(&facts) {
        page.add_item(format!("{key}: {}{version_note}", join_facts(&facts)).trim_end());
    } else {
        page.add_item(format!("{key}: {version_note}").trim_end());
        write_facts(&facts, page);
    }
}

/// Adds the content of a configuration value to the page, including the fields that its facts omit.
/// The caller writes the line with its name.
pub(super) fn write_value_content(key: &str, value: &Value, page: &mut Page) {
    let facts = value_facts(key, &value["value"]);
    if fits_on_one_line(&facts) {
        page.add_detail(&join_facts(&facts));
    } else {
        write_facts(&facts, page);
    }
    let omitted_facts = undescribed_fields(&value["value"], |value| super::value_facts(key, value));
    write_facts(&omitted_facts, page);
}

/// Whether a value fits on one line: it is a single text or a list.
fn fits_on_one_line(facts: &Facts) -> bool {
    facts
        .iter()
        .all(|(name, text)| name.is_empty() || text.is_empty())
}

fn join_facts(facts: &Facts) -> String {
    let texts: Vec<String> = facts
        .iter()
        .map(|(name, text)| format!("{name}{text}"))
        .collect();
    if texts.is_empty() {
        "none".to_owned()
    } else {
        texts.join(", ")
    }
}

fn write_facts(facts: &Facts, page: &mut Page) {
    for (name, text) in facts {
        let colon = if text.is_empty() { "" } else { ": " };
        page.add_detail(&format!("{name}{colon}{text}"));
    }
}

/// A note that names the `mod_policy` of an element; `None` for the usual one, `Admins`.
pub(super) fn mod_policy_note(element: &Value) -> Option<String> {
    match json_str(&element["mod_policy"]) {
        "" => Some("no mod_policy".to_owned()),
        ADMINS => None,
        policy => Some(format!("mod_policy {policy}")),
    }
}

/// The version and the `mod_policy` of an element, if they differ from the default.
fn version_and_mod_policy_suffix(element: &Value) -> String {
    let mut notes = Vec::new();
    match json_str(&element["version"]) {
        "" | "0" => {}
        version => notes.push(format!("version {version}")),
    }
    if let Some(note) = mod_policy_note(element) {
        notes.push(note);
    }
    if notes.is_empty() {
        return String::new();
    }
    format!(" ({})", notes.join(", "))
}
