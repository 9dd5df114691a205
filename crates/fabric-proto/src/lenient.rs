//! Decodes messages as Fabric does.
//!
//! Go's protobuf skips a field whose wire type is wrong, and prost fails. With such a field, a
//! client could hide from readers what its valid transaction has written.

use crate::Result;
use prost::Message;
use prost::encoding::{decode_varint, encode_varint};

/// Deeper than the messages of a transaction are nested.
const DEEPEST: usize = 8;

/// Decodes a message without the fields that do not fit it.
pub(crate) fn decode<M: Message + Default>(bytes: &[u8]) -> Result<M> {
    M::decode(bytes).or_else(|error| {
        let fits = |field: &[u8]| M::decode(field).is_ok();
        Ok(M::decode(&*fitting(bytes, &fits, 0).ok_or(error)?)?)
    })
}

/// The fields for which `fits` holds. Of a nested message, it keeps the parts for which it holds.
fn fitting(mut bytes: &[u8], fits: &dyn Fn(&[u8]) -> bool, depth: usize) -> Option<Vec<u8>> {
    let mut kept = Vec::new();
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
        let field = &start[..start.len() - bytes.len()];

        if open_groups > 0 {
            // Fabric's messages have no groups.
        } else if fits(field) {
            kept.extend(field);
        } else if key & 7 == 2 && depth < DEEPEST && fits(&wrapped(key, &[])) {
            let parts = fitting(content, &|part| fits(&wrapped(key, part)), depth + 1)?;
            kept.extend(wrapped(key, &parts));
        }
    }
    Some(kept)
}

/// Encodes a length-delimited field.
fn wrapped(key: u64, content: &[u8]) -> Vec<u8> {
    let mut field = Vec::new();
    encode_varint(key, &mut field);
    encode_varint(content.len() as u64, &mut field);
    [&field, content].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::Payload;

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
