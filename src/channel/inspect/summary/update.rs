//! Summarizes config updates: what they read, add and change (fabric `common/configtx/update.go`).

use super::page::Page;
use super::{facts, is_revocation, members, policy, signers, text, tree};
use crate::diag::count;
use serde_json::Value;

/// An update with its signatures.
pub fn envelope(envelope: &Value, what: &str, page: &mut Page) {
    page.line(0, what);
    signers::of_update(envelope, 1, page);
    sets(&envelope["config_update"], page);
}

/// An update without signatures.
pub fn update(update: &Value, what: &str, page: &mut Page) {
    page.line(
        0,
        &format!("{what}, for channel {}", text(&update["channel_id"])),
    );
    sets(update, page);
}

fn sets(update: &Value, page: &mut Page) {
    // Only an update that creates a channel through a system channel names a consortium (fabric `orderer/common/msgprocessor`).
    let consortium = &update["write_set"]["values"]["Consortium"]["value"];
    if consortium.is_object() {
        page.line(
            1,
            &format!(
                "creates the channel in consortium {}",
                text(&consortium["name"])
            ),
        );
    }
    page.line(0, "");
    page.line(0, "reads");
    read("/Channel", &update["read_set"], page);
    page.line(0, "");
    page.line(0, "writes");
    group("/Channel", &update["read_set"], &update["write_set"], page);
}

/// Every element of the read set with its version.
fn read(path: &str, group: &Value, page: &mut Page) {
    page.line(1, &format!("{path} version {}", version(group)));
    for (key, value) in members(&group["values"]) {
        page.line(1, &format!("{path}/{key} version {}", version(value)));
    }
    for (key, policy) in members(&group["policies"]) {
        page.line(
            1,
            &format!("{path}/{key} (policy) version {}", version(policy)),
        );
    }
    for (key, below) in members(&group["groups"]) {
        read(&format!("{path}/{key}"), below, page);
    }
}

fn version(element: &Value) -> &str {
    match text(&element["version"]) {
        "" => "0",
        version => version,
    }
}

/// How an element of the write set differs from the read set. `None` if it is unchanged.
fn change(read: &Value, written: &Value) -> Option<String> {
    match version(written) {
        "0" if read.is_null() => Some("new".to_owned()),
        same if !read.is_null() && same == version(read) => None,
        written => Some(format!("changed to version {written}")),
    }
}

fn group(path: &str, read: &Value, written: &Value, page: &mut Page) {
    if let Some(change) = change(read, written) {
        page.line(1, &format!("{path} {change}"));
        if !read.is_null() {
            held(written, page);
        }
    }
    for (key, value) in members(&written["values"]) {
        if let Some(change) = change(&read["values"][key], value) {
            page.line(1, &format!("{path}/{key} {change}"));
            tree::value(key, value, page);
            if key == "MSP" && change != "new" {
                let number = facts(key, &value["value"])
                    .keys()
                    .filter(|it| is_revocation(it))
                    .count();
                let kept = count(number, "revocation");
                page.line(2, &format!("keeps {kept}, and undoes all others; `fabkube plan --proposal FILE` shows which"));
            }
        }
    }
    for (key, policy) in members(&written["policies"]) {
        if let Some(change) = change(&read["policies"][key], policy) {
            page.line(
                1,
                &format!(
                    "{path}/{key} (policy) {change}: {}",
                    policy::policy(&policy["policy"])
                ),
            );
        }
    }
    for (key, below) in members(&written["groups"]) {
        group(&format!("{path}/{key}"), &read["groups"][key], below, page);
    }
}

/// The members of a changed group. The update names all members that stay; others are removed.
fn held(written: &Value, page: &mut Page) {
    let kinds = [("groups", ""), ("values", ""), ("policies", " (policy)")];
    let all = kinds.iter().flat_map(|(kind, what)| {
        members(&written[*kind]).map(move |(key, _)| format!("{key}{what}"))
    });
    let all: Vec<String> = all.collect();
    page.line(
        2,
        &format!(
            "members after the update: {}",
            if all.is_empty() {
                "nothing".to_owned()
            } else {
                all.join(", ")
            }
        ),
    );
}
