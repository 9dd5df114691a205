//! The few parts of DER that are needed to build a certificate.

use std::ops::Range;

/// The elements in a constructed value, each with its header; `None` if it is damaged.
pub(crate) fn children(constructed: &[u8]) -> Option<Vec<&[u8]>> {
    let mut rest = content(constructed)?;
    let mut found = Vec::new();
    while !rest.is_empty() {
        let (element, after) = rest.split_at_checked(extent(rest)?.end)?;
        found.push(element);
        rest = after;
    }
    Some(found)
}

/// Like [`children`], but `None` unless there are exactly `N` elements.
pub(crate) fn exactly<const N: usize>(constructed: &[u8]) -> Option<[&[u8]; N]> {
    children(constructed)?.try_into().ok()
}

/// SEQUENCE of these elements.
pub(crate) fn sequence(elements: &[&[u8]]) -> Vec<u8> {
    tagged(0x30, &elements.concat())
}

/// BIT STRING of whole bytes.
pub(crate) fn bit_string(bytes: &[u8]) -> Vec<u8> {
    tagged(0x03, &[&[0], bytes].concat())
}

/// A value under a tag.
pub(crate) fn tagged(tag: u8, content: &[u8]) -> Vec<u8> {
    let length = content.len().to_be_bytes();
    let length = &length[length.iter().take_while(|byte| **byte == 0).count()..];
    let mut der = vec![tag];
    match length {
        [] => der.push(0),
        [short] if *short < 0x80 => der.push(*short),
        #[expect(clippy::cast_possible_truncation, reason = "it has at most 8 bytes")]
        long => {
            der.push(0x80 | long.len() as u8);
            der.extend(long);
        }
    }
    der.extend(content);
    der
}

/// The content of an element, without its header.
pub(crate) fn content(element: &[u8]) -> Option<&[u8]> {
    element.get(extent(element)?)
}

/// The range of the first element's content.
fn extent(der: &[u8]) -> Option<Range<usize>> {
    let first = usize::from(*der.get(1)?);
    let (header, length) = match first {
        0..=0x7f => (2, first),
        0x81..=0x84 => {
            let bytes = der.get(2..2 + (first & 0x7f))?;
            (
                2 + bytes.len(),
                bytes
                    .iter()
                    .fold(0, |length, byte| length << 8 | usize::from(*byte)),
            )
        }
        _ => return None,
    };
    let end = header.checked_add(length)?;
    (end <= der.len()).then_some(header..end)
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

    #[test]
    fn damaged_der_is_rejected_without_panicking() {
        for bytes in [
            &[0x30][..],
            &[0x30, 0x05, 1],
            &[0x30, 0x85, 1, 1, 1, 1, 1],
            &[0x30, 0x84, 255, 255, 255, 255],
            &[0x30, 2, 4, 9],
        ] {
            assert_eq!(children(bytes), None, "{bytes:?}");
        }
    }
}
