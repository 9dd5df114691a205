//! The few parts of DER that are needed to read and build a certificate. The readers return `None`
//! for all that Go's `cryptobyte` refuses.

use std::ops::Range;
use time::{Date, Month, OffsetDateTime};

pub(crate) const BOOLEAN: u8 = 0x01;
pub(crate) const INTEGER: u8 = 0x02;
pub(crate) const BIT_STRING: u8 = 0x03;
pub(crate) const OCTET_STRING: u8 = 0x04;
pub(crate) const OID: u8 = 0x06;
pub(crate) const UTC_TIME: u8 = 0x17;
pub(crate) const GENERALIZED_TIME: u8 = 0x18;
pub(crate) const SEQUENCE: u8 = 0x30;
pub(crate) const SET: u8 = 0x31;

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

/// The content of an element that has this tag, and nothing after it.
pub(crate) fn value(element: &[u8], tag: u8) -> Option<&[u8]> {
    let range = extent(element)?;
    (element[0] == tag && range.end == element.len()).then(|| &element[range])
}

/// The [`children`] of such an element.
pub(crate) fn list(element: &[u8], tag: u8) -> Option<Vec<&[u8]>> {
    value(element, tag)?;
    children(element)
}

/// The elements of a SEQUENCE, if there are exactly `N`.
pub(crate) fn exactly<const N: usize>(element: &[u8]) -> Option<[&[u8]; N]> {
    list(element, SEQUENCE)?.try_into().ok()
}

/// Takes the first element if it has this tag.
pub(crate) fn optional<'a>(elements: &mut &[&'a [u8]], tag: u8) -> Option<&'a [u8]> {
    let (&first, rest) = elements.split_first()?;
    value(first, tag)?;
    *elements = rest;
    Some(first)
}

pub(crate) fn boolean(element: &[u8]) -> Option<bool> {
    match value(element, BOOLEAN)? {
        [0] => Some(false),
        [0xff] => Some(true),
        _ => None,
    }
}

/// The bytes of an integer that is not negative, without leading zeros.
pub(crate) fn unsigned(element: &[u8], tag: u8) -> Option<&[u8]> {
    match value(element, tag)? {
        [] | [0x80..=0xff, ..] | [0, 0..=0x7f, ..] => None,
        [0, rest @ ..] => Some(rest),
        bytes => Some(bytes),
    }
}

/// Like [`unsigned`], for a small number.
pub(crate) fn small(element: &[u8], tag: u8) -> Option<u32> {
    unsigned(element, tag)?
        .iter()
        .try_fold(0_u32, |number, byte| {
            Some(number.checked_mul(256)? + u32::from(*byte))
        })
}

/// The content of a BIT STRING without unused bits.
pub(crate) fn whole_bytes(element: &[u8]) -> Option<&[u8]> {
    value(element, BIT_STRING)?.strip_prefix(&[0])
}

/// The content of a valid object identifier.
pub(crate) fn oid_of_any_size(element: &[u8]) -> Option<&[u8]> {
    let bytes = value(element, OID)?;
    let mut numbers = bytes.split_inclusive(|byte| *byte < 0x80);
    (*bytes.last()? < 0x80 && numbers.all(|digits| digits[0] != 0x80)).then_some(bytes)
}

/// The numbers of an object identifier, which Go limits to 31 bits.
pub(crate) fn oid(element: &[u8]) -> Option<Vec<u64>> {
    let mut numbers = Vec::with_capacity(element.len());
    let mut number = 0_u64;
    for &byte in oid_of_any_size(element)? {
        number = (number << 7) + u64::from(byte & 0x7f);
        i32::try_from(number).ok()?;
        if byte < 0x80 {
            // The first two numbers are encoded as one.
            if numbers.is_empty() {
                let first = (number / 40).min(2);
                numbers.push(first);
                number -= first * 40;
            }
            numbers.push(std::mem::take(&mut number));
        }
    }
    Some(numbers)
}

/// An object identifier as text: `2.5.4.3`.
pub(crate) fn dotted(oid: &[u64]) -> String {
    let numbers: Vec<_> = oid.iter().map(u64::to_string).collect();
    numbers.join(".")
}

/// The object identifier and the parameters of an AlgorithmIdentifier.
pub(crate) fn algorithm(element: &[u8]) -> Option<(Vec<u64>, Option<&[u8]>)> {
    match list(element, SEQUENCE)?[..] {
        [name] => Some((oid(name)?, None)),
        [name, parameters] => Some((oid(name)?, Some(parameters))),
        _ => None,
    }
}

/// A time as RFC 5280 requires it: in UTC, with seconds.
pub(crate) fn time(element: &[u8]) -> Option<OffsetDateTime> {
    let pairs = content(element)?.strip_suffix(b"Z")?.chunks(2);
    let numbers = pairs.map(|pair| match *pair {
        [tens @ b'0'..=b'9', ones @ b'0'..=b'9'] => Some((tens - b'0') * 10 + (ones - b'0')),
        _ => None,
    });
    let numbers = numbers.collect::<Option<Vec<u8>>>()?;
    let (year, &[month, day, hour, minute, second]) = numbers.split_last_chunk::<5>()?;
    let year = match (element[0], year) {
        (UTC_TIME, &[year]) => i32::from(year) + if year < 50 { 2000 } else { 1900 },
        (GENERALIZED_TIME, &[century, year]) => i32::from(century) * 100 + i32::from(year),
        _ => return None,
    };
    let date = Date::from_calendar_date(year, Month::try_from(month).ok()?, day).ok()?;
    Some(date.with_hms(hour, minute, second).ok()?.assume_utc())
}

/// SEQUENCE of these elements.
pub(crate) fn sequence(elements: &[&[u8]]) -> Vec<u8> {
    tagged(SEQUENCE, &elements.concat())
}

/// BIT STRING of whole bytes.
pub(crate) fn bit_string(bytes: &[u8]) -> Vec<u8> {
    tagged(BIT_STRING, &[&[0], bytes].concat())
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
    let is_shortest = header == 2 || (length >= 0x80 && der[2] != 0);
    let has_short_tag = der[0] & 0x1f != 0x1f;
    (is_shortest && has_short_tag && end <= der.len()).then_some(header..end)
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
            &[0x30, 0x81, 2, 5, 0],
            &[0x30, 2, 4, 9],
        ] {
            assert_eq!(children(bytes), None, "{bytes:?}");
        }
    }
}
