//! Summarizes a channel file for people. It reads the JSON of `json`, so that both outputs match.
//! Signatures are not verified.

mod envelope;
mod facts;
mod omitted;
mod page;
mod policy;
mod signers;
mod tree;
mod update;

pub(crate) use facts::{ConsensusFact, content_facts, single_fact, value_facts};
pub(crate) use omitted::undescribed_fields;
pub(crate) use page::{json_bytes, short_digest};
pub use policy::format_policy;
pub(crate) use policy::format_policy_in_full;
pub(crate) use tree::ADMINS;

use page::Page;
use serde_json::Value;
use std::collections::BTreeMap;

/// The parts of a configuration value as texts for people, by the name of each part. Items of a
/// list are names with an empty text. A value with a single content has an empty name.
pub(crate) type Facts = BTreeMap<String, String>;

/// The summary of a decoded message, given the name of its type.
pub(crate) fn summarize(type_name: &str, value: &Value) -> String {
    let mut page = Page::default();
    match type_name {
        "common.Block" => write_block(value, &mut page),
        "common.Envelope" => envelope::write_envelope(value, "envelope", &mut page),
        "common.ConfigEnvelope" => envelope::write_configuration(value, "configuration", &mut page),
        "common.Config" => {
            let sequence = json_str(&value["sequence"]);
            page.add_heading(&format!("configuration, sequence {sequence}"));
            tree::write_group("/Channel", &value["channel_group"], &mut page);
        }
        "common.ConfigUpdateEnvelope" => {
            let channel = json_str(&value["config_update"]["channel_id"]);
            let heading = format!("config update for channel {channel}");
            update::write_update_envelope(value, &heading, &mut page);
        }
        "common.ConfigUpdate" => update::write_update(value, &mut page),
        _ => page.add_heading(&format!(
            "{type_name}: omit `--summary` to see the content of this type"
        )),
    }
    page.into_text()
}

fn write_block(block: &Value, page: &mut Page) {
    let envelopes = json_array(&block["data"]["data"]);
    let number = json_str(&block["header"]["number"]);
    let channel = envelopes.first().map_or("", |envelope| {
        json_str(&envelope["payload"]["header"]["channel_header"]["channel_id"])
    });
    let genesis_note = if number == "0" {
        " (genesis block)"
    } else {
        ""
    };

    page.add_heading(&format!(
        "block {number} of channel {channel}{genesis_note}"
    ));
    for (index, envelope) in envelopes.iter().enumerate() {
        envelope::write_envelope(envelope, &format!("envelope {index}"), page);
    }
}

/// The content of a JSON string; empty for other types. 64-bit numbers are strings too.
pub(super) fn json_str(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn json_array(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(super) fn json_entries(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    value
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.as_str(), value))
}
