//! Detects the message type of a file. Protobuf does not store it, so this tries every type that
//! channel files have.

use super::decode;
use fabric_proto::common::{Block, Envelope};
use fabric_proto::configtx::{Config, ConfigEnvelope, ConfigUpdate, ConfigUpdateEnvelope};
use fabric_proto::schema::{Declared, MajorVersion, Schema, SchemaFn};
use serde_json::Value;

/// The types of files, with the fields that are always set. If two types fit equally well, the
/// first one wins.
const CANDIDATES: &[(SchemaFn, &[&str])] = &[
    (Block::schema, &["header", "data"]),
    (Envelope::schema, &["payload"]),
    (ConfigUpdateEnvelope::schema, &["config_update"]),
    (ConfigUpdate::schema, &["write_set"]),
    (ConfigEnvelope::schema, &["config"]),
    (Config::schema, &["channel_group"]),
];

/// Detects the message type of a channel file. Returns the type that fits best: one that can be
/// decoded, has its required fields set, and has the fewest unknown fields. `None` if no type fits.
pub(crate) fn detect_type(bytes: &[u8]) -> Option<&'static Schema> {
    CANDIDATES
        .iter()
        .filter_map(|(schema, required_fields)| {
            let decoded = decode(bytes, schema(), MajorVersion::V3).ok()?;
            let has_required_fields = required_fields
                .iter()
                .all(|key| has_content(&decoded.value[key]));
            has_required_fields.then_some((decoded.remarks.len(), schema()))
        })
        .min_by_key(|(remark_count, _)| *remark_count)
        .map(|(_, schema)| schema)
}

/// Whether a part has content. An empty message fits every type.
fn has_content(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Object(map) => map.values().any(has_content),
        Value::Array(list) => !list.is_empty(),
        Value::String(text) => !text.is_empty() && text != "0",
        Value::Number(number) => number.as_i64() != Some(0),
        Value::Bool(flag) => *flag,
    }
}
