//! Prints Fabric's protobuf messages as JSON, exactly like `configtxlator proto_decode`
//! (fabric-config `protolator`).

mod read;
mod recognize;
mod text;

pub(crate) use read::{Decoded, Remark, RemarkKind};
pub(crate) use recognize::detect_type;
pub(crate) use text::to_text;

use fabric_proto::configtx::{ConfigGroup, value_schema};
use fabric_proto::schema::{Declared, MajorVersion, Schema};
use fabric_proto::{
    common, configtx, configuration, ledger, msp, orderer, peer, policies, smartbft,
};
use serde_json::Value;

/// Decodes a message as one major version of configtxlator prints it. Errors say where the bytes
/// are invalid.
pub(crate) fn decode(
    bytes: &[u8],
    schema: &'static Schema,
    major: MajorVersion,
) -> Result<Decoded, String> {
    read::Reader::new(major).read(bytes, schema)
}

/// Decodes the group of an org below `/Channel/Orderer` or `/Channel/Application`.
pub(crate) fn decode_org(
    bytes: &[u8],
    section: &str,
    major: MajorVersion,
) -> Result<Decoded, String> {
    read::Reader::new(major)
        .in_group(&[section, "org"])
        .read(bytes, ConfigGroup::schema())
}

/// Decodes a value of a configuration. `group` is the path of its group below `/Channel`. `None` if
/// Fabric has no such value there, or the bytes are invalid.
pub(crate) fn decode_value(bytes: &[u8], group: &[&str], key: &str) -> Option<Decoded> {
    let schema = value_schema(group, key, MajorVersion::V3)?;
    decode(bytes, schema(), MajorVersion::V3).ok()
}

/// Whether two values of a configuration have the same content, even if encoded differently.
pub(crate) fn is_same_value(left: &[u8], right: &[u8], group: &[&str], key: &str) -> bool {
    // The difference may be in what the JSON omits.
    let decode_fully = |bytes| {
        decode_value(bytes, group, key)
            .filter(|decoded| decoded.remarks.is_empty())
            .map(|decoded| decoded.value)
    };
    left == right || decode_fully(left).is_some_and(|value| decode_fully(right) == Some(value))
}

/// Decodes a message as the named version prints it. Without a version, uses the first one that
/// supports the content.
pub(crate) fn decode_for_version(
    bytes: &[u8],
    schema: &'static Schema,
    requested_major: Option<MajorVersion>,
) -> Result<Decoded, String> {
    if let Some(major) = requested_major {
        return decode(bytes, schema, major);
    }

    // Only the decoded content shows whether it comes from Fabric 3.
    let decoded_as_v3 = decode(bytes, schema, MajorVersion::V3)?;
    if needs_v3(&decoded_as_v3.value) {
        Ok(decoded_as_v3)
    } else {
        decode(bytes, schema, MajorVersion::V2)
    }
}

/// Whether Fabric 2.x cannot print a message that was decoded as 3.x: it contains BFT consenters or
/// a capability of 3.x.
fn needs_v3(value: &Value) -> bool {
    let has_key_with_prefix = |field: &str, prefix: &str| {
        value[field]
            .as_object()
            .is_some_and(|map| map.keys().any(|key| key.starts_with(prefix)))
    };
    let has_bft_consenters = has_key_with_prefix("values", "Orderers");
    let has_v3_feature = has_bft_consenters
        || has_key_with_prefix("capabilities", "V3_")
        || (value["type"] == "BFT" && value["metadata"].is_object());
    if has_v3_feature {
        return true;
    }

    match value {
        Value::Object(map) => map.values().any(needs_v3),
        Value::Array(list) => list.iter().any(needs_v3),
        _ => false,
    }
}

/// Finds a type by its name, as for configtxlator's `--type`.
pub(crate) fn message_type(name: &str) -> Option<&'static Schema> {
    message_types().find(|schema| schema.name == name)
}

/// The schemas of all message types that users can name with `--type`.
pub(crate) fn message_types() -> impl Iterator<Item = &'static Schema> {
    let packages = [
        common::SCHEMAS,
        configtx::SCHEMAS,
        configuration::SCHEMAS,
        ledger::SCHEMAS,
        msp::SCHEMAS,
        orderer::SCHEMAS,
        peer::SCHEMAS,
        policies::SCHEMAS,
        smartbft::SCHEMAS,
    ];
    packages
        .into_iter()
        .flatten()
        .map(|schema_fn| schema_fn())
        .filter(|schema| !schema.is_nested_only)
}

#[cfg(test)]
mod tests;
