//! Summarizes config updates: what they read, add and change (fabric `common/configtx/update.go`).

use super::omitted::non_default_fields;
use super::page::{Level, Page, json_bytes};
use super::{json_entries, json_str, policy, short_digest, signers, tree};
use crate::inspect::msp::MspContent;
use fabkube_diagnostics::words::count;
use serde_json::{Value, json};

/// The first word in the description of an added element.
const NEW_ELEMENT_LABEL: &str = "new";

/// Adds the summary of a `ConfigUpdateEnvelope` to the page: the heading `title`, the signers, and
/// what the update reads and writes.
pub(super) fn write_update_envelope(envelope: &Value, title: &str, page: &mut Page) {
    page.add_heading(title);
    signers::write_update_signers(envelope, Level::Item, page);
    write_read_and_write_sets(&envelope["config_update"], page);
}

/// Adds the summary of a bare `ConfigUpdate` to the page: what it reads and writes.
pub(super) fn write_update(update: &Value, page: &mut Page) {
    let channel = json_str(&update["channel_id"]);
    page.add_heading(&format!("unsigned config update, for channel {channel}"));
    write_read_and_write_sets(update, page);
}

fn write_read_and_write_sets(update: &Value, page: &mut Page) {
    // Only an update that creates a channel through a system channel names a consortium (fabric
    // `orderer/common/msgprocessor`).
    let consortium = &update["write_set"]["values"]["Consortium"]["value"];
    if consortium.is_object() {
        let name = json_str(&consortium["name"]);
        page.add_item(&format!("creates the channel in consortium {name}"));
    }

    page.add_blank_line();
    page.add_heading("reads");
    write_read_set("/Channel", &update["read_set"], page);

    page.add_blank_line();
    page.add_heading("writes");
    write_group_changes("/Channel", &update["read_set"], &update["write_set"], page);
    for (key, data) in json_entries(&update["isolated_data"]) {
        page.add_item(&format!(
            "isolated data {key}: {}",
            short_digest(&json_bytes(data))
        ));
    }
}

/// Lists every element of the read set with its version.
fn write_read_set(path: &str, group: &Value, page: &mut Page) {
    write_element_version(path, group, page);
    for (key, value) in json_entries(&group["values"]) {
        write_element_version(&format!("{path}/{key}"), value, page);
    }
    for (key, policy) in json_entries(&group["policies"]) {
        write_element_version(&format!("{path}/{key} (policy)"), policy, page);
    }
    for (key, subgroup) in json_entries(&group["groups"]) {
        write_read_set(&format!("{path}/{key}"), subgroup, page);
    }
}

fn write_element_version(path: &str, element: &Value, page: &mut Page) {
    page.add_item(&format!("{path} version {}", version_of(element)));
    note_ignored_content(path, element, page);
}

fn version_of(element: &Value) -> &str {
    match json_str(&element["version"]) {
        "" => "0",
        version => version,
    }
}

/// How an element of the write set differs from the read set. `None` if it is unchanged.
fn describe_change(read_element: &Value, written_element: &Value) -> Option<String> {
    let new_version = version_of(written_element);
    let is_in_read_set = !read_element.is_null();
    if is_in_read_set && new_version == version_of(read_element) {
        return None;
    }

    let change = if is_new_element(read_element, written_element) {
        NEW_ELEMENT_LABEL.to_owned()
    } else {
        format!("changed to version {new_version}")
    };
    Some(match tree::mod_policy_note(written_element) {
        Some(mod_policy_note) => format!("{change} ({mod_policy_note})"),
        None => change,
    })
}

fn is_new_element(read_element: &Value, written_element: &Value) -> bool {
    read_element.is_null() && version_of(written_element) == "0"
}

/// Mentions the content of an element that is not written, which tools leave empty.
fn note_ignored_content(path: &str, element: &Value, page: &mut Page) {
    let content = json!(["mod_policy", "value", "policy"].map(|key| &element[key]));
    if !non_default_fields(&content).is_empty() && path != "/Channel/Consortium" {
        let digest = short_digest(content.to_string().as_bytes());
        page.add_item(&format!(
            "{path} has content that orderers ignore ({digest})"
        ));
    }
}

fn write_group_changes(path: &str, read_group: &Value, written_group: &Value, page: &mut Page) {
    if let Some(change) = describe_change(read_group, written_group) {
        page.add_item(&format!("{path} {change}"));
        if !is_new_element(read_group, written_group) {
            write_remaining_members(written_group, page);
        }
    } else {
        note_ignored_content(path, written_group, page);
    }

    for (key, written_value) in json_entries(&written_group["values"]) {
        let read_value = &read_group["values"][key];
        if let Some(change) = describe_change(read_value, written_value) {
            page.add_item(&format!("{path}/{key} {change}"));
            tree::write_value_content(key, written_value, page);
            if key == "MSP" && !is_new_element(read_value, written_value) {
                write_kept_revocations(written_value, page);
            }
        } else {
            note_ignored_content(&format!("{path}/{key}"), written_value, page);
        }
    }

    for (key, written_policy) in json_entries(&written_group["policies"]) {
        if let Some(change) = describe_change(&read_group["policies"][key], written_policy) {
            let rule = policy::format_policy_in_full(&written_policy["policy"]);
            page.add_item(&format!("{path}/{key} (policy) {change}: {rule}"));
        } else {
            note_ignored_content(&format!("{path}/{key} (policy)"), written_policy, page);
        }
    }

    for (key, written_subgroup) in json_entries(&written_group["groups"]) {
        write_group_changes(
            &format!("{path}/{key}"),
            &read_group["groups"][key],
            written_subgroup,
            page,
        );
    }
}

/// Notes how many revocations a changed `MSP` value keeps.
fn write_kept_revocations(msp_entry: &Value, page: &mut Page) {
    let revocation_count = MspContent::from_json(&msp_entry["value"])
        .parts
        .iter()
        .filter(|part| part.is_revocation())
        .count();
    let revocations = count(revocation_count, "revocation");
    page.add_detail(&format!(
        "keeps {revocations}, and undoes all others; `fabkube plan --proposal FILE` shows which"
    ));
}

/// Lists the members that a changed group has after the update. The update names all members that
/// stay; others are removed.
fn write_remaining_members(write_set: &Value, page: &mut Page) {
    let mut names = Vec::new();
    for (kind, suffix) in [("groups", ""), ("values", ""), ("policies", " (policy)")] {
        names.extend(json_entries(&write_set[kind]).map(|(key, _)| format!("{key}{suffix}")));
    }
    if names.is_empty() {
        names.push("nothing".to_owned());
    }
    page.add_detail(&format!("members after the update: {}", names.join(", ")));
}
