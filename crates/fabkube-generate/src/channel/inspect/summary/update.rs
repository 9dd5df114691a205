//! Summarizes config updates: what they read, add and change (fabric `common/configtx/update.go`).

use super::omitted::set_fields;
use super::page::{Page, bytes};
use super::{digest, facts, is_revocation, members, policy, signers, text, tree};
use fabkube_model::words::count;
use serde_json::{Value, json};

/// The first word in the description of an added element.
const NEW: &str = "new";

/// Adds the summary of a `ConfigUpdateEnvelope` to the page: the heading `what`, the signers, and
/// what the update reads and writes.
pub(super) fn envelope(envelope: &Value, what: &str, page: &mut Page) {
    page.line(0, what);
    signers::of_update(envelope, 1, page);
    sets(&envelope["config_update"], page);
}

/// Adds the summary of a bare `ConfigUpdate` to the page: what it reads and writes.
pub(super) fn update(update: &Value, page: &mut Page) {
    let channel = text(&update["channel_id"]);
    page.line(0, &format!("unsigned config update, for channel {channel}"));
    sets(update, page);
}

fn sets(update: &Value, page: &mut Page) {
    // Only an update that creates a channel through a system channel names a consortium (fabric
    // `orderer/common/msgprocessor`).
    let consortium = &update["write_set"]["values"]["Consortium"]["value"];
    if consortium.is_object() {
        let name = text(&consortium["name"]);
        page.line(1, &format!("creates the channel in consortium {name}"));
    }
    page.line(0, "");
    page.line(0, "reads");
    read("/Channel", &update["read_set"], page);
    page.line(0, "");
    page.line(0, "writes");
    group("/Channel", &update["read_set"], &update["write_set"], page);
    for (key, data) in members(&update["isolated_data"]) {
        page.line(1, &format!("isolated data {key}: {}", digest(&bytes(data))));
    }
}

/// Lists every element of the read set with its version.
fn read(path: &str, group: &Value, page: &mut Page) {
    read_element(path, group, page);
    for (key, value) in members(&group["values"]) {
        read_element(&format!("{path}/{key}"), value, page);
    }
    for (key, policy) in members(&group["policies"]) {
        read_element(&format!("{path}/{key} (policy)"), policy, page);
    }
    for (key, below) in members(&group["groups"]) {
        read(&format!("{path}/{key}"), below, page);
    }
}

fn read_element(path: &str, element: &Value, page: &mut Page) {
    page.line(1, &format!("{path} version {}", version(element)));
    ignored(path, element, page);
}

fn version(element: &Value) -> &str {
    match text(&element["version"]) {
        "" => "0",
        version => version,
    }
}

/// How an element of the write set differs from the read set. `None` if it is unchanged.
fn change(read: &Value, written: &Value) -> Option<String> {
    let change = match version(written) {
        "0" if read.is_null() => NEW.to_owned(),
        same if !read.is_null() && same == version(read) => return None,
        written => format!("changed to version {written}"),
    };
    Some(match tree::mod_policy(written) {
        Some(mod_policy) => format!("{change} ({mod_policy})"),
        None => change,
    })
}

/// Mentions the content of an element that is not written, which tools leave empty.
fn ignored(path: &str, element: &Value, page: &mut Page) {
    let content = json!(["mod_policy", "value", "policy"].map(|key| &element[key]));
    if !set_fields(&content).is_empty() && path != "/Channel/Consortium" {
        let digest = digest(content.to_string().as_bytes());
        page.line(
            1,
            &format!("{path} has content that orderers ignore ({digest})"),
        );
    }
}

fn group(path: &str, read: &Value, written: &Value, page: &mut Page) {
    if let Some(change) = change(read, written) {
        page.line(1, &format!("{path} {change}"));
        if !change.starts_with(NEW) {
            held(written, page);
        }
    } else {
        ignored(path, written, page);
    }
    for (key, value) in members(&written["values"]) {
        if let Some(change) = change(&read["values"][key], value) {
            page.line(1, &format!("{path}/{key} {change}"));
            tree::value(key, value, page);
            if key == "MSP" && !change.starts_with(NEW) {
                let number = facts(key, &value["value"])
                    .keys()
                    .filter(|fact| is_revocation(fact))
                    .count();
                let kept = count(number, "revocation");
                page.line(
                    2,
                    &format!(
                        "keeps {kept}, and undoes all others; `fabkube plan --proposal FILE` \
                         shows which"
                    ),
                );
            }
        } else {
            ignored(&format!("{path}/{key}"), value, page);
        }
    }
    for (key, policy) in members(&written["policies"]) {
        if let Some(change) = change(&read["policies"][key], policy) {
            let rule = policy::whole_policy(&policy["policy"]);
            page.line(1, &format!("{path}/{key} (policy) {change}: {rule}"));
        } else {
            ignored(&format!("{path}/{key} (policy)"), policy, page);
        }
    }
    for (key, below) in members(&written["groups"]) {
        group(&format!("{path}/{key}"), &read["groups"][key], below, page);
    }
}

/// Lists the members that a changed group has after the update. The update names all members that
/// stay; others are removed.
fn held(written: &Value, page: &mut Page) {
    let mut all = Vec::new();
    for (kind, suffix) in [("groups", ""), ("values", ""), ("policies", " (policy)")] {
        all.extend(members(&written[kind]).map(|(key, _)| format!("{key}{suffix}")));
    }
    if all.is_empty() {
        all.push("nothing".to_owned());
    }
    page.line(2, &format!("members after the update: {}", all.join(", ")));
}
