//! Refuses a chaincode that network.yaml lists twice, and shows the single entry that says the same.

use crate::network_file::{CODE_KEYS, DEFINITION_KEYS};
use crate::network_overrides::entry_name;
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_yaml::{Style, YamlContent, YamlNode};
use std::collections::BTreeMap;

/// Fails if two chaincodes in the `tree` of network.yaml have the same name, which is reported.
pub(crate) fn check(tree: &YamlNode, problems: &mut Problems) -> Result<(), Stop> {
    let chaincodes = tree.get_by_dotted_path("network.chaincodes");
    let mut entries_by_name = BTreeMap::<&str, Vec<&YamlNode>>::new();
    for entry in chaincodes.map(YamlNode::items).unwrap_or_default() {
        if let Some(name) = value_of(entry, "name").and_then(YamlNode::text) {
            entries_by_name.entry(name).or_default().push(entry);
        }
    }

    let channels = tree.get_by_dotted_path("network.channels");
    let channel_count = channels.map_or(0, |list| list.items().len());
    let claims_only_channel = |entry: &&YamlNode| value_of(entry, "channels").is_none();

    let mut result = Ok(());
    for (name, entries) in entries_by_name {
        if entries.len() > 1 {
            // An entry that claims the only channel hides the earlier ones.
            let first_visible = entries
                .iter()
                .rposition(|entry| channel_count == 1 && claims_only_channel(entry))
                .unwrap_or(0);
            // Without a list of channels, only configtx.yaml says whether there is only one.
            let may_claim_channel =
                channel_count == 0 && entries.last().is_some_and(claims_only_channel);
            let alternative = if may_claim_channel {
                "if the network has only one channel, keep only the last entry\notherwise, "
            } else {
                ""
            };
            let help = format!(
                "{alternative}write one entry, in which a channel can have its own keys, and \
                 keep any `language`, `runtime` and settings of pods:\n{}",
                single_entry(name, &entries[first_visible..])
            );
            let places = entries.iter().rev().map(|entry| entry.place.clone());
            let message = format!("duplicate chaincode `{name}`");
            let problem = Problem::new(Code::DuplicateChaincode, message).at_places(places);
            problems.push(problem.help(help));
            result = Err(Stop::Reported);
        }
    }
    result
}

/// One item of the `channels` of one of the entries.
struct Item<'a> {
    node: &'a YamlNode,
    entry: &'a YamlNode,
}

/// The YAML of one entry that gives each channel what the last of `entries` that lists it has.
fn single_entry(name: &str, entries: &[&YamlNode]) -> String {
    let mut items: Vec<Item<'_>> = Vec::new();
    for &entry in entries {
        for node in entry.get("channels").into_iter().flat_map(YamlNode::items) {
            items.retain(|earlier| entry_name(earlier.node) != entry_name(node));
            items.push(Item { node, entry });
        }
    }
    let last_entry = items
        .last()
        .map_or(entries[entries.len() - 1], |item| item.entry);

    // An item cannot unset a key, so the chaincode gets only those that all channels have.
    let can_inherit = |key: &str| {
        let Some(value) = value_of(last_entry, key) else {
            return true;
        };
        items.iter().all(|item| {
            // The `orgs` of a chaincode limit those of its items.
            value_of(item.entry, key)
                .is_some_and(|own| key != "orgs" || own.has_same_content(value))
        })
    };
    let can_inherit_code = CODE_KEYS.into_iter().all(can_inherit);

    let mut inherited = BTreeMap::new();
    let mut lines = vec![format!("- name: {}", quoted_unless_word(name))];
    for key in movable_keys() {
        if let Some(value) = value_of(last_entry, key).map(flow_text)
            && can_inherit(key)
            && (can_inherit_code || !CODE_KEYS.contains(&key))
        {
            lines.push(format!("  {key}: {value}"));
            inherited.insert(key, value);
        }
    }

    if !items.is_empty() {
        lines.push("  channels:".to_owned());
    }
    for item in &items {
        lines.push(format!("  - {}", item_text(item, &inherited)));
    }
    lines.join("\n")
}

/// The YAML of an item, with the keys of its entry that differ from the `inherited` ones.
fn item_text(item: &Item<'_>, inherited: &BTreeMap<&str, String>) -> String {
    let text_of = |key: &str| {
        let value = value_of(item.node, key).or(value_of(item.entry, key));
        value.map(flow_text)
    };
    let differs = |key: &str| text_of(key).as_ref() != inherited.get(key);
    let has_other_code = CODE_KEYS.into_iter().any(differs);

    let mut fields = vec![format!(
        "name: {}",
        quoted_unless_word(entry_name(item.node))
    )];
    for key in movable_keys() {
        let is_needed = differs(key) || (has_other_code && CODE_KEYS.contains(&key));
        if is_needed && let Some(text) = text_of(key) {
            fields.push(format!("{key}: {text}"));
        }
    }
    format!("{{{}}}", fields.join(", "))
}

/// The keys that both a chaincode and its items can have.
fn movable_keys() -> impl Iterator<Item = &'static str> {
    CODE_KEYS.into_iter().chain(DEFINITION_KEYS).chain(["orgs"])
}

fn value_of<'a>(node: &'a YamlNode, key: &str) -> Option<&'a YamlNode> {
    node.get(key).filter(|value| !value.is_null())
}

/// A value as YAML in one line.
fn flow_text(node: &YamlNode) -> String {
    match &node.content {
        YamlContent::Scalar(_) if node.is_null() => "null".to_owned(),
        YamlContent::Scalar(scalar) if scalar.style == Style::Plain => {
            quoted_unless_word(&scalar.text)
        }
        YamlContent::Scalar(scalar) => serde_json::json!(scalar.text).to_string(),
        YamlContent::Sequence(items) => {
            let items: Vec<_> = items.iter().map(flow_text).collect();
            format!("[{}]", items.join(", "))
        }
        YamlContent::Mapping(entries) => {
            let fields: Vec<_> = entries
                .iter()
                .map(|(key, value)| format!("{}: {}", flow_text(key), flow_text(value)))
                .collect();
            format!("{{{}}}", fields.join(", "))
        }
    }
}

fn quoted_unless_word(text: &str) -> String {
    let is_word = text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c));
    if is_word {
        text.to_owned()
    } else {
        serde_json::json!(text).to_string()
    }
}
