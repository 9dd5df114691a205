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

pub(crate) use facts::{Facts, REVOKED, digest, facts, is_revocation, recorded_msp};
pub(crate) use omitted::omitted;
pub(crate) use policy::{policy, whole_policy};
pub(crate) use tree::ADMINS;

use page::Page;
use serde_json::Value;

/// The summary of a decoded message, given the name of its type.
pub(crate) fn page(message: &str, value: &Value) -> String {
    let mut page = Page::default();
    match message {
        "common.Block" => block(value, &mut page),
        "common.Envelope" => envelope::envelope(value, "envelope", &mut page),
        "common.ConfigEnvelope" => envelope::configuration(value, "configuration", &mut page),
        "common.Config" => {
            let sequence = text(&value["sequence"]);
            page.line(0, &format!("configuration, sequence {sequence}"));
            tree::group("/Channel", &value["channel_group"], &mut page);
        }
        "common.ConfigUpdateEnvelope" => {
            let channel = text(&value["config_update"]["channel_id"]);
            let heading = format!("config update for channel {channel}");
            update::envelope(value, &heading, &mut page);
        }
        "common.ConfigUpdate" => update::update(value, &mut page),
        _ => page.line(
            0,
            &format!("{message}: omit `--summary` to see the content of this type"),
        ),
    }
    page.text()
}

fn block(block: &Value, page: &mut Page) {
    let envelopes = list(&block["data"]["data"]);
    let number = text(&block["header"]["number"]);
    let channel = envelopes.first().map_or("", |first| {
        text(&first["payload"]["header"]["channel_header"]["channel_id"])
    });
    let first = if number == "0" {
        " (genesis block)"
    } else {
        ""
    };
    page.line(0, &format!("block {number} of channel {channel}{first}"));
    for (i, envelope) in envelopes.iter().enumerate() {
        envelope::envelope(envelope, &format!("envelope {i}"), page);
    }
}

/// The content of a JSON string; empty for other types. 64-bit numbers are strings too.
fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn members(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    value
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.as_str(), value))
}
