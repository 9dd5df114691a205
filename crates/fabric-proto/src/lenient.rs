//! Decodes messages as Fabric does.
//!
//! Go's protobuf skips a field whose wire type is wrong, and prost fails. With such a field, a
//! client could hide from readers what its valid transaction has written.

use crate::common::Timestamp;
use crate::schema::{Declared, FieldKind, Label, MajorVersion, Schema};
use crate::{Error, Result};
use prost::encoding::{WireType, decode_varint, encode_varint};

/// The maximum depth of nested messages, which is more than a transaction needs.
const MAX_DEPTH: usize = 64;

/// Decodes a message without the fields that do not fit it. Maps stay empty, because nothing in a
/// transaction's maps is shown.
pub(crate) fn decode<M: Declared>(bytes: &[u8]) -> Result<M> {
    let damage_error = || Error::Malformed(format!("its `{}` is damaged", M::schema().name));
    let fitting_fields =
        keep_fields_matching_schema(bytes, M::schema(), MAX_DEPTH).ok_or_else(damage_error)?;
    Ok(M::decode(&*fitting_fields)?)
}

/// Encodes a message again with only the fields that the schema has with the same wire type. `None`
/// if it is damaged, or nested more than `max_depth` deep.
fn keep_fields_matching_schema(
    mut bytes: &[u8],
    schema: &Schema,
    max_depth: usize,
) -> Option<Vec<u8>> {
    let mut output = Vec::with_capacity(bytes.len());
    let mut open_groups = 0usize;
    while !bytes.is_empty() {
        let field_start = bytes;
        let key = decode_varint(&mut bytes).ok()?;
        let (field_number, wire_type) = split_key(key)?;
        let content_length = match wire_type {
            WireType::Varint => {
                // Decoding consumes the value, so no content is left.
                decode_varint(&mut bytes).ok()?;
                0
            }
            WireType::SixtyFourBit => 8,
            WireType::ThirtyTwoBit => 4,
            WireType::LengthDelimited => {
                let length = decode_varint(&mut bytes).ok()?;
                usize::try_from(length).ok()?
            }
            WireType::StartGroup => {
                open_groups += 1;
                continue;
            }
            WireType::EndGroup => {
                open_groups = open_groups.checked_sub(1)?;
                continue;
            }
        };
        let content = bytes.split_off(..content_length)?;

        // Drop the fields inside protobuf groups, which Fabric's messages never use.
        if open_groups > 0 {
            continue;
        }
        match field_kind(schema, field_number, wire_type) {
            None => {}
            Some(FieldKind::Message(nested_schema)) => {
                let remaining_depth = max_depth.checked_sub(1)?;
                let nested_message =
                    keep_fields_matching_schema(content, nested_schema(), remaining_depth)?;
                encode_varint(key, &mut output);
                encode_varint(nested_message.len() as u64, &mut output);
                output.extend_from_slice(&nested_message);
            }
            Some(_) => {
                let field_length = field_start.len() - bytes.len();
                output.extend_from_slice(&field_start[..field_length]);
            }
        }
    }
    Some(output)
}

/// The field number and the wire type in a field's key. Unlike prost, it accepts any number.
fn split_key(key: u64) -> Option<(u64, WireType)> {
    let wire_type = WireType::try_from(key & 0b111).ok()?;
    Some((key >> 3, wire_type))
}

/// The type of the field with this number and wire type. A field that Fabric has removed can
/// contain anything.
fn field_kind(schema: &Schema, number: u64, wire_type: WireType) -> Option<FieldKind> {
    let field = schema
        .fields
        .iter()
        .find(|field| u64::from(field.number) == number)?;
    // A field that Fabric has removed can contain anything.
    if !field.exists_in(MajorVersion::V3) {
        return None;
    }
    // Maps are skipped, because readers of a transaction are shown nothing from them.
    if field.label == Label::Map {
        return None;
    }

    let kind = match field.kind {
        FieldKind::RootGroup => return None,
        FieldKind::Timestamp => FieldKind::Message(Timestamp::schema),
        kind => kind,
    };
    let expected_wire_type = match kind {
        FieldKind::Bool
        | FieldKind::Int32
        | FieldKind::Int64
        | FieldKind::Uint32
        | FieldKind::Uint64
        | FieldKind::Enum(_) => WireType::Varint,
        _ => WireType::LengthDelimited,
    };
    (wire_type == expected_wire_type).then_some(kind)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::Payload;
    use prost::Message;

    #[test]
    fn fields_of_the_wrong_type_are_skipped_at_each_level() {
        let plain = [0x0a, 3, 0x0a, 1, b'h', 0x12, 1, b'd'];
        let header = [0x0a, 5, 0x0a, 1, b'h', 0x10, 0];
        let groups = [[0x13; 200], [0x14; 200]].concat();
        let padded = [&header[..], &plain[5..], &[0x08, 0], &groups].concat();
        assert!(Payload::decode(&*padded).is_err());
        assert_eq!(decode::<Payload>(&padded), decode(&plain));
        assert!(decode::<Payload>(&plain[..4]).is_err());
    }
}
