//! Splits and joins the elements of DER, so that a certificate can be copied with some of its
//! fields replaced.

use x509_parser::asn1_rs::{Any, FromDer};

pub(crate) const BOOLEAN: u8 = 0x01;
pub(crate) const INTEGER: u8 = 0x02;
pub(crate) const BIT_STRING: u8 = 0x03;
pub(crate) const OCTET_STRING: u8 = 0x04;
pub(crate) const OID: u8 = 0x06;
pub(crate) const SEQUENCE: u8 = 0x30;
pub(crate) const SET: u8 = 0x31;

// The context-specific tags `[0]`, `[1]` and `[2]`.
pub(crate) const PRIMITIVE_0: u8 = 0x80;
pub(crate) const PRIMITIVE_1: u8 = 0x81;
pub(crate) const CONSTRUCTED_0: u8 = 0xa0;
pub(crate) const CONSTRUCTED_1: u8 = 0xa1;
pub(crate) const CONSTRUCTED_2: u8 = 0xa2;

/// The content of a DER element, without its header; `None` if the element is damaged.
pub(crate) fn content(element: &[u8]) -> Option<&[u8]> {
    let (_, element) = Any::from_der(element).ok()?;
    Some(element.data)
}

/// The elements in a constructed value, each with its header; `None` if it is damaged.
pub(crate) fn children(constructed: &[u8]) -> Option<Vec<&[u8]>> {
    let mut rest = content(constructed)?;
    let mut elements = Vec::new();
    while !rest.is_empty() {
        let (after, _) = Any::from_der(rest).ok()?;
        elements.push(&rest[..rest.len() - after.len()]);
        rest = after;
    }
    Some(elements)
}

/// The [`children`] of a value, if there are exactly `N`.
pub(crate) fn children_array<const N: usize>(constructed: &[u8]) -> Option<[&[u8]; N]> {
    children(constructed)?.try_into().ok()
}

/// The tags of a value's [`children`]; none if it is damaged.
pub(crate) fn child_tags(constructed: &[u8]) -> Vec<u8> {
    let children = children(constructed).unwrap_or_default();
    children.iter().map(|child| child[0]).collect()
}

/// Encodes a SEQUENCE of these encoded elements.
pub(crate) fn sequence(elements: &[&[u8]]) -> Vec<u8> {
    tagged(SEQUENCE, &elements.concat())
}

/// Encodes a BIT STRING of whole bytes.
pub(crate) fn bit_string(bytes: &[u8]) -> Vec<u8> {
    tagged(BIT_STRING, &[&[0], bytes].concat())
}

/// Encodes an element with this tag and content.
pub(crate) fn tagged(tag: u8, content: &[u8]) -> Vec<u8> {
    [header(tag, content.len()).as_slice(), content].concat()
}

/// The bytes in the header of an element with this much content, in the shortest form.
pub(crate) fn header_length(content_length: usize) -> usize {
    match content_length {
        0..0x80 => 2,
        long => 2 + (long.ilog2() / 8 + 1) as usize,
    }
}

/// Encodes the header of an element: its tag, and its length in the shortest form.
fn header(tag: u8, length: usize) -> Vec<u8> {
    let bytes = length.to_be_bytes();
    match header_length(length) - 2 {
        0 => vec![tag, bytes[bytes.len() - 1]],
        #[expect(clippy::cast_possible_truncation, reason = "it has at most 8 bytes")]
        count => [&[tag, 0x80 | count as u8], &bytes[bytes.len() - count..]].concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn der_round_trips() {
        for length in [0, 1, 126, 127, 128, 255, 256, 70_000] {
            let bits = bit_string(&vec![7; length]);
            let whole = sequence(&[&bits, &bits]);
            assert_eq!(
                children(&whole),
                Some(vec![bits.as_slice(), &bits]),
                "{length}"
            );
        }
    }
}
