//! Checks that an encoding is canonical DER. x509-parser also accepts BER, trailing bytes, tags of
//! the wrong class, and any value in place of an object identifier. Go refuses these, or reads them
//! differently.

use super::der::{self, BIT_STRING, BOOLEAN, INTEGER, OCTET_STRING, OID, SEQUENCE, SET};
use x509_parser::asn1_rs::{BitString, FromDer, Integer};

const UTC_TIME: u8 = 0x17;
const GENERALIZED_TIME: u8 = 0x18;
/// The bit of a tag that says that the content consists of elements.
const CONSTRUCTED: u8 = 0x20;

/// The context-specific tags of a certificate or a revocation list: those of the version, the
/// extensions, and the parameters of RSA-PSS.
pub(crate) const FIELD_TAGS: &[u8] = &[0xa0, 0xa1, 0xa2, 0xa3];

/// Whether the bytes are one canonical element, in which every tag is universal or one of
/// `context_tags`. The list matters, because x509-parser takes `[2]` for an INTEGER, for example.
pub(crate) fn is_canonical(bytes: &[u8], context_tags: &[u8]) -> bool {
    are_all_elements_valid(bytes, |element| {
        is_canonical_element(element, context_tags) && !is_large_oid(element)
    })
}

/// Whether the bytes are a canonical list of policies. Unlike elsewhere, their object identifiers
/// may have numbers of any size, such as a UUID.
pub(crate) fn is_canonical_policy_list(bytes: &[u8]) -> bool {
    are_all_elements_valid(bytes, |element| is_canonical_element(element, &[]))
}

/// Whether an element and all those in it are valid.
fn are_all_elements_valid(bytes: &[u8], is_valid: impl Fn(&[u8]) -> bool) -> bool {
    // Recursion would let a hostile file overflow the stack.
    let mut pending = vec![bytes];
    while let Some(element) = pending.pop() {
        if !is_valid(element) {
            return false;
        }
        let tag = element[0];
        let has_children = tag & CONSTRUCTED != 0;
        if has_children {
            let Some(children) = der::children(element) else {
                return false;
            };
            pending.extend(children);
        }
    }
    true
}

/// Whether one element is canonical DER, with a universal tag or one of `context_tags`. Its
/// children are not checked.
pub(crate) fn is_canonical_element(element: &[u8], context_tags: &[u8]) -> bool {
    const FALSE: u8 = 0x00;
    const TRUE: u8 = 0xff;
    const PRIMITIVE_SEQUENCE: u8 = 0x10;
    const PRIMITIVE_SET: u8 = 0x11;
    const BMP_STRING: u8 = 0x1e;

    let (Some(&tag), Some(content)) = (element.first(), der::content(element)) else {
        return false;
    };
    let shortest_length = der::header_length(content.len()) + content.len();
    if element.len() != shortest_length {
        return false;
    }

    match tag {
        BOOLEAN => matches!(content, [FALSE | TRUE]),
        INTEGER => Integer::from_der(element).is_ok(),
        BIT_STRING => {
            content.first().is_some_and(|&unused_bits| unused_bits < 8)
                && BitString::from_der(element).is_ok()
        }
        OID => is_valid_oid(content),
        // RFC 5280 requires times in UTC, with whole seconds.
        UTC_TIME => matches!(content.get("YYMMDDhhmmss".len()..), Some(b"Z")),
        GENERALIZED_TIME => matches!(content.get("YYYYMMDDhhmmss".len()..), Some(b"Z")),
        // DER requires sequences and sets to be marked as constructed.
        PRIMITIVE_SEQUENCE | PRIMITIVE_SET => false,
        // The other universal types are mostly strings, which are checked where they are read.
        OCTET_STRING..=BMP_STRING | SEQUENCE | SET => true,
        _ => context_tags.contains(&tag),
    }
}

/// Whether the content of an object identifier is complete, with each number in its shortest form.
fn is_valid_oid(content: &[u8]) -> bool {
    matches!(content, [.., 0..0x80]) && oid_numbers(content).all(|digits| digits[0] != 0x80)
}

/// The base-128 digits of each number in the content of an object identifier.
fn oid_numbers(content: &[u8]) -> impl Iterator<Item = &[u8]> {
    content.split_inclusive(|byte| *byte < 0x80)
}

/// Whether an element is an object identifier with a number beyond 31 bits, Go's limit for most.
fn is_large_oid(element: &[u8]) -> bool {
    let exceeds_31_bits =
        |digits: &[u8]| digits.len() > 5 || (digits.len() == 5 && digits[0] >= 0x88);
    element.starts_with(&[OID])
        && oid_numbers(der::content(element).unwrap_or_default()).any(exceeds_31_bits)
}

/// Whether a list has only sequences, and the tags of each one's fields are as expected.
pub(crate) fn is_list_of(list: &[u8], are_expected: fn(&[u8]) -> bool) -> bool {
    let is_entry = |entry: &[u8]| entry[0] == SEQUENCE && are_expected(&der::child_tags(entry));
    der::children(list).is_some_and(|entries| entries.into_iter().all(is_entry))
}

/// Whether an AlgorithmIdentifier has only its identifier, and perhaps parameters.
pub(crate) fn is_well_formed_algorithm_identifier(element: &[u8]) -> bool {
    matches!(der::child_tags(element)[..], [OID] | [OID, _])
}

/// The content of a canonical INTEGER without its leading zero; `None` if it is negative.
pub(crate) fn unsigned_bytes(content: &[u8]) -> Option<&[u8]> {
    match content {
        [0x80..=0xff, ..] => None,
        [0, rest @ ..] => Some(rest),
        _ => Some(content),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_encodings_are_refused() {
        assert!(is_canonical(&[0x30, 3, 0x82, 1, 7], &[0x82]));
        for (bytes, fault) in [
            (&[0x30, 3, 0x82, 1, 7][..], "an unexpected tag"),
            (&[], "no element"),
            (&[0x30, 2, 4, 9], "a truncated child"),
            (&[0x30, 0x84, 255, 255, 255, 255], "a huge length"),
            (&[0x30, 0x81, 2, 5, 0], "a padded length"),
            (&[0x30, 0, 0], "a trailing byte"),
            (&[0x24, 2, 4, 0], "a string in pieces"),
            (&[1, 1, 1], "true as 1"),
            (&[2, 2, 0, 1], "a padded integer"),
            (&[6, 3, 42, 0x80, 1], "a padded identifier"),
            (&[6, 6, 42, 0x88, 0x80, 0x80, 0x80, 0], "32 bits"),
            (b"\x17\x0b2501010000Z", "a time without seconds"),
        ] {
            assert!(!is_canonical(bytes, &[]), "{fault}");
        }
    }
}
