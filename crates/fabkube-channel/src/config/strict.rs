//! Refuses the encodings with which a block could say more to Fabric than to a reviewer: unknown
//! parts, which no description shows, and duplicates, which protobuf libraries merge differently.
//! Fabric's tools write neither.

use fabric_proto::common::Block;
use fabric_proto::configtx::{ConfigGroup, is_known_group, value_schema};
use fabric_proto::schema::{
    BytesContent, Declared, FieldKind, FieldSchema, Label, MAX_DEPTH, MajorVersion, SchemaFn,
};
use fabric_proto::wire::{WireFields, WireValue};
use std::collections::BTreeSet;

/// Checks all messages in a block, or returns what is wrong with the first odd one.
pub(super) fn check(block: &[u8]) -> Result<(), String> {
    ConfigPosition::default().check_message(block, Block::schema)
}

/// Where a message is in its block.
#[derive(Clone, Copy, Default)]
struct ConfigPosition<'a> {
    /// The path below `/Channel` of the group that contains the message.
    group_path: &'a [&'a str],
    /// The type of the configuration value that the message belongs to; `None` outside of values.
    value_schema: Option<SchemaFn>,
    depth: usize,
}

/// What a message may contain only once.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum FieldSlot<'a> {
    /// Any of the fields of a `oneof`.
    Oneof,
    /// A single field, or an entry of a map.
    Field { number: u32, key: &'a str },
}

impl ConfigPosition<'_> {
    fn check_message(mut self, bytes: &[u8], schema: SchemaFn) -> Result<(), String> {
        if self.depth == MAX_DEPTH {
            return Err("its messages are nested too deeply".into());
        }
        self.depth += 1;

        let message_name = schema().name;
        let wire_fields =
            WireFields::parse(bytes).map_err(|_| format!("its `{message_name}` is damaged"))?;
        let mut seen_slots = BTreeSet::new();
        for (number, wire_value) in wire_fields.iter() {
            let field = schema()
                .fields
                .iter()
                .find(|field| field.number == number && field.accepts_wire_type(wire_value))
                .ok_or_else(|| format!("its `{message_name}` has the unknown field {number}"))?;
            let (key_or_name, value) = match (field.label, wire_value) {
                (Label::Map, WireValue::Bytes(entry_bytes)) => parse_map_entry(entry_bytes)
                    .ok_or_else(|| format!("its `{message_name}` has a damaged entry"))?,
                _ => (field.name, wire_value),
            };

            // The fields of a `oneof` exclude each other, so they share one slot.
            let slot = match field.label {
                Label::Oneof => FieldSlot::Oneof,
                _ => FieldSlot::Field {
                    number,
                    key: key_or_name,
                },
            };
            let is_duplicate = field.label != Label::Repeated && !seen_slots.insert(slot);
            if is_duplicate {
                let key_or_name = key_or_name.escape_debug();
                return Err(format!(
                    "its `{message_name}` has a duplicate `{key_or_name}`"
                ));
            }
            if let WireValue::Bytes(field_bytes) = value {
                self.check_field(field_bytes, field, key_or_name, &wire_fields)?;
            }
        }
        Ok(())
    }

    /// Checks a field of the message `parent`, or the entry `map_key` if the field is a map.
    fn check_field(
        mut self,
        bytes: &[u8],
        field: &FieldSchema,
        map_key: &str,
        parent: &WireFields<'_>,
    ) -> Result<(), String> {
        // `last_update` is a client's request. Nodes use only its result, so it needs no check.
        if field.name == "last_update" {
            return Ok(());
        }

        let unknown_key_error =
            |kind: &str| format!("it has the unknown {kind} `{}`", map_key.escape_debug());
        match field.kind {
            FieldKind::Text if str::from_utf8(bytes).is_err() => {
                Err(format!("its `{}` is not valid UTF-8", field.name))
            }
            FieldKind::RootGroup => self.check_message(bytes, ConfigGroup::schema),
            FieldKind::Groups => {
                let group_path = [self.group_path, &[map_key]].concat();
                if !is_known_group(&group_path) {
                    return Err(unknown_key_error("group"));
                }
                let subgroup_position = ConfigPosition {
                    group_path: &group_path,
                    value_schema: None,
                    depth: self.depth,
                };
                subgroup_position.check_message(bytes, ConfigGroup::schema)
            }
            FieldKind::Message(wrapper_schema) if field.name == "values" => {
                // The key selects the schema, which the nested `ConfigValue` field will need.
                // Fabric 3 knows every value of the earlier versions.
                let content_schema = value_schema(self.group_path, map_key, MajorVersion::V3)
                    .ok_or_else(|| unknown_key_error("value"))?;
                self.value_schema = Some(content_schema);
                self.check_message(bytes, wrapper_schema)
            }
            FieldKind::ConfigValue => {
                let content_schema = self
                    .value_schema
                    .ok_or_else(|| unknown_key_error("field"))?;
                self.check_message(bytes, content_schema)
            }
            FieldKind::Message(schema) | FieldKind::EncodedMessage(schema) => {
                self.check_message(bytes, schema)
            }
            FieldKind::DynamicBytes(content_of) if !bytes.is_empty() => {
                match content_of(parent, MajorVersion::V3) {
                    BytesContent::Message(schema) => self.check_message(bytes, schema),
                    BytesContent::Bytes => Ok(()),
                    BytesContent::Refused(reason) => Err(reason.into()),
                }
            }
            _ => Ok(()),
        }
    }
}

/// The key and the value of a map's entry. `None` if it contains anything else.
fn parse_map_entry(bytes: &[u8]) -> Option<(&str, WireValue<'_>)> {
    let fields: Vec<_> = WireFields::parse(bytes).ok()?.iter().collect();
    let (key, value) = match fields[..] {
        [(1, WireValue::Bytes(key))] => (key, WireValue::Bytes(&[])),
        [(1, WireValue::Bytes(key)), (2, value @ WireValue::Bytes(_))] => (key, value),
        _ => return None,
    };
    Some((str::from_utf8(key).ok()?, value))
}
