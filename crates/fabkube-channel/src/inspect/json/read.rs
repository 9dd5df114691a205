//! Decodes a message into JSON by its schema, which knows the differences between releases. Errors
//! contain the path.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fabric_proto::configtx::{ConfigGroup, is_known_group, value_schema};
use fabric_proto::schema::{
    BytesContent, Declared, FieldKind, FieldSchema, Label, MAX_DEPTH, MajorVersion, Schema,
};
use fabric_proto::wire::{WireFields, WireValue};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The seconds that a timestamp can have, from year 1 to 9999 (`google.protobuf.Timestamp`).
const VALID_SECONDS: std::ops::RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;

// The field numbers of a timestamp, and of an entry of a protobuf map.
const SECONDS_FIELD: u32 = 1;
const NANOS_FIELD: u32 = 2;
const MAP_KEY_FIELD: u32 = 1;
const MAP_VALUE_FIELD: u32 = 2;

/// A protobuf message as configtxlator's JSON, with remarks on what could not be decoded.
#[derive(Clone, Debug)]
pub(crate) struct Decoded {
    pub value: Value,
    /// What the JSON omits, or shows differently than configtxlator.
    pub remarks: Vec<Remark>,
}

/// A part of the message that is missing from the JSON, or not decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Remark {
    /// The path of the part in the JSON, such as `data.data[0].payload`.
    pub path: String,
    pub kind: RemarkKind,
}

/// Why a part of a message is missing from the JSON, or not decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RemarkKind {
    /// A field that the message does not have. It is omitted.
    UnknownField {
        type_name: &'static str,
        number: u32,
    },
    /// Bytes or a group that configtxlator refuses, with the reason. They are printed undecoded.
    Undecodable(&'static str),
}

/// Decodes one protobuf message into JSON, as one major version of configtxlator does.
pub(super) struct Reader {
    fabric_major: MajorVersion,
    /// The position in a configuration tree: the keys of the groups below `/Channel`.
    group_path: Option<Vec<String>>,
    json_path: Vec<String>,
    remarks: Vec<Remark>,
    depth: usize,
}

impl Reader {
    pub(super) fn new(major: MajorVersion) -> Self {
        Self {
            fabric_major: major,
            group_path: None,
            json_path: Vec::new(),
            remarks: Vec::new(),
            depth: 0,
        }
    }

    /// Starts at a group of a configuration tree, given its path below `/Channel`.
    pub(super) fn in_group(mut self, path: &[&str]) -> Self {
        self.group_path = Some(path.iter().copied().map(str::to_owned).collect());
        self
    }

    /// Reads the whole message. Errors say where the bytes are invalid.
    pub(super) fn read(mut self, bytes: &[u8], schema: &'static Schema) -> Result<Decoded, String> {
        match self.read_message(bytes, schema) {
            Ok(value) => Ok(Decoded {
                value,
                remarks: self.remarks,
            }),
            Err(reason) if self.json_path.is_empty() => Err(reason),
            Err(reason) => Err(format!("at `{}`: {reason}", self.path_text())),
        }
    }

    /// Runs `read` with `part` appended to the path. After an error, the path still shows where it
    /// happened.
    fn with_path_segment<T>(
        &mut self,
        part: String,
        read: impl FnOnce(&mut Self) -> Result<T, String>,
    ) -> Result<T, String> {
        self.json_path.push(part);
        let result = read(self)?;
        self.json_path.pop();
        Ok(result)
    }

    fn add_remark(&mut self, kind: RemarkKind) {
        self.remarks.push(Remark {
            path: self.path_text(),
            kind,
        });
    }

    fn path_text(&self) -> String {
        self.json_path.join(".").replace(".[", "[")
    }

    /// Reads a message into an object with sorted keys.
    fn read_message(&mut self, bytes: &[u8], schema: &'static Schema) -> Result<Value, String> {
        if self.depth == MAX_DEPTH {
            return Err(format!(
                "messages are nested more than {MAX_DEPTH} levels deep"
            ));
        }
        self.depth += 1;

        let mut wire_fields = WireFields::parse(bytes)?;
        let known_fields: Vec<&'static FieldSchema> = schema
            .fields
            .iter()
            .filter(|field| field.exists_in(self.fabric_major))
            .collect();
        let chosen_oneof_number = resolve_oneof(&mut wire_fields, &known_fields);
        let mut sorted_json_fields = BTreeMap::new();
        for field in &known_fields {
            let is_unset_oneof =
                field.label == Label::Oneof && chosen_oneof_number != Some(field.number);
            if is_unset_oneof {
                continue;
            }
            let value = self.with_path_segment(field.name.to_owned(), |reader| {
                reader.read_field(&wire_fields, field)
            })?;
            sorted_json_fields.insert(field.name, value);
        }

        for (number, raw_value) in wire_fields.iter() {
            let is_known = known_fields
                .iter()
                .any(|field| field.number == number && field.accepts_wire_type(raw_value));
            if !is_known {
                self.add_remark(RemarkKind::UnknownField {
                    type_name: schema.name,
                    number,
                });
            }
        }

        self.depth -= 1;
        Ok(sorted_json_fields.into_iter().collect())
    }

    fn read_field(&mut self, wire: &WireFields<'_>, field: &FieldSchema) -> Result<Value, String> {
        match field.label {
            Label::Singular | Label::Oneof => self.read_singular(wire, field),
            Label::Repeated => {
                let mut list = Vec::new();
                for (index, bytes) in wire.all_bytes(field.number).enumerate() {
                    let element = self.with_path_segment(format!("[{index}]"), |reader| {
                        reader.read_element(bytes, field.kind, wire)
                    })?;
                    list.push(element);
                }
                Ok(Value::Array(list))
            }
            Label::Map => self.read_map(wire, field),
        }
    }

    /// Decodes a field that is not repeated. A missing one gets its default.
    #[expect(clippy::cast_possible_truncation, reason = "Go truncates, too")]
    fn read_singular(
        &mut self,
        wire: &WireFields<'_>,
        field: &FieldSchema,
    ) -> Result<Value, String> {
        let varint = wire.varint(field.number).unwrap_or_default();
        let kind = match field.kind {
            FieldKind::ConfigValue => self.config_value_kind(),
            kind => kind,
        };
        // Each version of configtxlator shows empty bytes differently.
        let shows_empty_bytes = self.fabric_major == MajorVersion::V1;

        Ok(match kind {
            FieldKind::Bool => json!(varint != 0),
            FieldKind::Int32 => json!(varint as i32),
            FieldKind::Uint32 => json!(varint as u32),
            // Protobuf's JSON writes 64-bit integers as strings.
            FieldKind::Int64 => json!(varint.cast_signed().to_string()),
            FieldKind::Uint64 => json!(varint.to_string()),
            FieldKind::Enum(names) => enum_json(varint as i32, names),
            FieldKind::Text => {
                // If the field occurs several times, the last wins, but all must be valid UTF-8.
                let mut text = "";
                for bytes in wire.all_bytes(field.number) {
                    text = parse_utf8(bytes)?;
                }
                json!(text)
            }
            FieldKind::Bytes => match wire.bytes(field.number) {
                Some(bytes) if !bytes.is_empty() || shows_empty_bytes => base64_json(bytes),
                _ if self.fabric_major == MajorVersion::V3 => json!(""),
                _ => Value::Null,
            },
            FieldKind::Timestamp => match wire.merged_message(field.number) {
                Some(bytes) => timestamp_json(&bytes)?,
                None => Value::Null,
            },
            FieldKind::Message(schema) => match wire.merged_message(field.number) {
                Some(bytes) => self.read_message(&bytes, schema())?,
                None => Value::Null,
            },
            FieldKind::EncodedMessage(_) | FieldKind::DynamicBytes(_) => {
                match wire.bytes(field.number) {
                    Some(bytes) if !bytes.is_empty() || shows_empty_bytes => {
                        self.read_element(bytes, kind, wire)?
                    }
                    _ => Value::Null,
                }
            }
            FieldKind::RootGroup => {
                // Config values are decoded only while `group_path` is set.
                self.group_path = Some(Vec::new());
                let tree = match wire.merged_message(field.number) {
                    Some(bytes) => self.read_message(&bytes, ConfigGroup::schema())?,
                    None => Value::Null,
                };
                self.group_path = None;
                tree
            }
            // Neither occurs here: groups are always a map, and `ConfigValue` was resolved above.
            FieldKind::Groups | FieldKind::ConfigValue => Value::Null,
        })
    }

    /// The type of a configuration value, which depends on its position in the tree. Outside of a
    /// tree it is unknown.
    fn config_value_kind(&self) -> FieldKind {
        let Some(group_path) = &self.group_path else {
            return FieldKind::Bytes;
        };
        let group_path: Vec<&str> = group_path.iter().map(String::as_str).collect();
        let value_key = match self.json_path.as_slice() {
            [.., value_key, _field_name] => value_key.as_str(),
            _ => "",
        };

        match value_schema(&group_path, value_key, self.fabric_major) {
            Some(schema) => FieldKind::EncodedMessage(schema),
            None => FieldKind::DynamicBytes(|_fields, _fabric_major| {
                BytesContent::Refused("this group has no value of this name")
            }),
        }
    }

    /// Decodes the subgroup `key` of the current configuration group.
    fn read_group(&mut self, bytes: &[u8], key: &str) -> Result<Value, String> {
        // Within an unknown group, `group_path` stays `None`, so its values are not decoded.
        let parent_path = self.group_path.take();
        if let Some(parent_path) = &parent_path {
            let mut path: Vec<&str> = parent_path.iter().map(String::as_str).collect();
            path.push(key);
            if is_known_group(&path) {
                self.group_path = Some(path.into_iter().map(str::to_owned).collect());
            } else {
                self.add_remark(RemarkKind::Undecodable(
                    "Fabric has no group of this name here",
                ));
            }
        }

        let group = self.read_message(bytes, ConfigGroup::schema())?;
        self.group_path = parent_path;
        Ok(group)
    }

    /// Decodes an element of a list or a map, even if it is empty. `parent` is the message that
    /// contains it.
    fn read_element(
        &mut self,
        bytes: &[u8],
        kind: FieldKind,
        parent: &WireFields<'_>,
    ) -> Result<Value, String> {
        match kind {
            FieldKind::Text => Ok(json!(parse_utf8(bytes)?)),
            FieldKind::Message(schema) | FieldKind::EncodedMessage(schema) => {
                self.read_message(bytes, schema())
            }
            FieldKind::DynamicBytes(content_of) => match content_of(parent, self.fabric_major) {
                BytesContent::Message(schema) => self.read_message(bytes, schema()),
                BytesContent::Bytes => Ok(base64_json(bytes)),
                BytesContent::Refused(reason) => {
                    self.add_remark(RemarkKind::Undecodable(reason));
                    Ok(base64_json(bytes))
                }
            },
            _ => Ok(base64_json(bytes)),
        }
    }

    /// Decodes a map with text keys. If a key occurs twice, the last entry counts.
    fn read_map(&mut self, wire: &WireFields<'_>, field: &FieldSchema) -> Result<Value, String> {
        let mut wire_entries = BTreeMap::new();
        for bytes in wire.all_bytes(field.number) {
            let entry = WireFields::parse(bytes)?;
            let key = parse_utf8(entry.bytes(MAP_KEY_FIELD).unwrap_or_default())?;
            wire_entries.insert(key, entry);
        }

        let mut json_entries = Map::new();
        for (key, entry) in wire_entries {
            let value_bytes = entry.merged_message(MAP_VALUE_FIELD);
            if value_bytes.is_none() {
                // configtxlator prints an entry without a value as null, omits it, or treats it as
                // empty, depending on its version and the value's type.
                match (field.kind, self.fabric_major) {
                    (FieldKind::Bytes, MajorVersion::V1 | MajorVersion::V2) => {
                        json_entries.insert(key.to_owned(), Value::Null);
                        continue;
                    }
                    (FieldKind::DynamicBytes(_), _) | (_, MajorVersion::V1) => continue,
                    _ => {}
                }
            }

            let bytes = value_bytes.unwrap_or_default();
            let value = self.with_path_segment(key.to_owned(), |reader| match field.kind {
                FieldKind::Groups => reader.read_group(&bytes, key),
                kind => reader.read_element(&bytes, kind, wire),
            })?;
            json_entries.insert(key.to_owned(), value);
        }
        Ok(json_entries.into())
    }
}

/// The number of the field that is set in a `oneof`, which is the last one on the wire. As in Go,
/// this discards what the field had before one of the others occurred.
fn resolve_oneof(wire: &mut WireFields<'_>, known_fields: &[&FieldSchema]) -> Option<u32> {
    let is_choice = |number: u32, raw: WireValue<'_>| {
        known_fields.iter().any(|field| {
            field.label == Label::Oneof && field.number == number && field.accepts_wire_type(raw)
        })
    };
    let (last_number, _) = wire.iter().rfind(|&(number, raw)| is_choice(number, raw))?;
    wire.drop_superseded(last_number, |number, raw| {
        number != last_number && is_choice(number, raw)
    });
    Some(last_number)
}

fn parse_utf8(bytes: &[u8]) -> Result<&str, String> {
    std::str::from_utf8(bytes).map_err(|_| "invalid UTF-8 in a text".to_owned())
}

fn base64_json(bytes: &[u8]) -> Value {
    json!(STANDARD.encode(bytes))
}

/// Formats a protobuf timestamp like `2026-11-20T12:12:46Z`, with 0, 3, 6 or 9 decimal places.
fn timestamp_json(bytes: &[u8]) -> Result<Value, String> {
    let wire = WireFields::parse(bytes)?;
    let seconds = wire.varint(SECONDS_FIELD).unwrap_or_default().cast_signed();
    let nanos = wire.int32(NANOS_FIELD);
    let invalid_timestamp =
        || format!("invalid timestamp: {seconds} seconds and {nanos} nanoseconds");
    if !VALID_SECONDS.contains(&seconds) || !(0..1_000_000_000).contains(&nanos) {
        return Err(invalid_timestamp());
    }

    let time = OffsetDateTime::from_unix_timestamp(seconds).map_err(|_| invalid_timestamp())?;
    let rfc3339 = time.format(&Rfc3339).map_err(|_| invalid_timestamp())?;
    // Protobuf's JSON has 0, 3, 6 or 9 fractional digits.
    let fraction = format!(".{nanos:09}");
    let trimmed_fraction = fraction.trim_end_matches("000").trim_end_matches('.');
    let without_zone = rfc3339.trim_end_matches('Z');
    Ok(Value::String(format!("{without_zone}{trimmed_fraction}Z")))
}

/// The name of an enum's value, or its number if it has no name.
fn enum_json(number: i32, names: &[&str]) -> Value {
    let name = usize::try_from(number)
        .ok()
        .and_then(|index| names.get(index));
    match name {
        Some(name) => json!(name),
        None => json!(number),
    }
}
