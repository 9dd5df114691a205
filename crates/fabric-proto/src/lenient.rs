//! Decodes messages as Fabric does.
//!
//! Go's protobuf skips a field whose wire type is wrong, and prost fails. With such a field, a
//! client could hide from readers what its valid transaction has written.

use crate::common::Timestamp;
use crate::schema::{Declared, FieldKind, Label, Major, Schema};
use crate::{Error, Result};
use prost::encoding::{decode_varint, encode_varint};

/// The maximum depth of nested messages, which is more than a transaction needs.
const DEEPEST: usize = 64;

/// Decodes a message without the fields that do not fit it. Maps stay empty, because nothing in a
/// transaction's maps is shown.
pub(crate) fn decode<M: Declared>(bytes: &[u8]) -> Result<M> {
    let damaged = || Error::Malformed(format!("its `{}` is damaged", M::schema().name));
    let kept = fitting(bytes, M::schema(), DEEPEST).ok_or_else(damaged)?;
    Ok(M::decode(&*kept)?)
}

/// Encodes a message again with only the fields that the schema has with the same wire type. `None`
/// if it is damaged, or nested more than `levels` deep.
fn fitting(mut bytes: &[u8], schema: &Schema, levels: usize) -> Option<Vec<u8>> {
    let mut kept = Vec::with_capacity(bytes.len());
    let mut open_groups = 0usize;
    while !bytes.is_empty() {
        let start = bytes;
        let key = decode_varint(&mut bytes).ok()?;
        let length = match key & 7 {
            0 => decode_varint(&mut bytes).map(|_| 0).ok()?,
            1 => 8,
            2 => usize::try_from(decode_varint(&mut bytes).ok()?).ok()?,
            3 => {
                open_groups += 1;
                continue;
            }
            4 => {
                open_groups = open_groups.checked_sub(1)?;
                continue;
            }
            5 => 4,
            _ => return None,
        };
        let content = bytes.split_off(..length)?;

        match kind_of(schema, key) {
            // Fabric's messages have no groups.
            _ if open_groups > 0 => {}
            None => {}
            Some(FieldKind::Message(inner)) => {
                let parts = fitting(content, inner(), levels.checked_sub(1)?)?;
                encode_varint(key, &mut kept);
                encode_varint(parts.len() as u64, &mut kept);
                kept.extend_from_slice(&parts);
            }
            Some(_) => kept.extend_from_slice(&start[..start.len() - bytes.len()]),
        }
    }
    Some(kept)
}

/// The type of the field with this number and wire type. A field that Fabric has removed can
/// contain anything.
fn kind_of(schema: &Schema, key: u64) -> Option<FieldKind> {
    let mut fields = schema.fields.iter();
    let field = fields.find(|field| u64::from(field.number) == key >> 3)?;
    let (kind, wire_type) = match field.kind {
        FieldKind::Bool
        | FieldKind::Int32
        | FieldKind::Int64
        | FieldKind::Uint32
        | FieldKind::Uint64
        | FieldKind::Enum(_) => (field.kind, 0),
        FieldKind::Timestamp => (FieldKind::Message(Timestamp::schema), 2),
        FieldKind::Tree => return None,
        kind => (kind, 2),
    };
    (key & 7 == wire_type && field.is_in(Major::V3) && field.label != Label::Map).then_some(kind)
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
