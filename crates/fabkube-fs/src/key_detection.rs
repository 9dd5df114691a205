//! A net for accidents, such as a private key that was pasted into a certificate or a setting.
//!
//! It finds keys of age, in DER and in PEM, also in the base64 of a Secret or an export. It does
//! not stop an attacker, who can always encode a key once more, so do not add patterns for that:
//! [`crate::KeyDir`] keeps keys out of reach.

use base64::Engine as _;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use memchr::memmem::{self, Finder};
use std::borrow::Cow;
use std::ops::Range;
use std::sync::LazyLock;
use zeroize::Zeroizing;

/// Whether a line of YAML or a value of `--set` seems to have a password, by the name of its key.
pub fn may_hold_password(text: &str) -> bool {
    let text = text.to_lowercase();
    ["password", "secret", "accountkey", "extraenv", "buildargs"]
        .iter()
        .any(|name| text.contains(name))
}

/// The bytes with which each type of private key begins in DER, after the header of its outer
/// SEQUENCE.
const DER_KEY_PREFIXES: [&[u8]; 10] = [
    // PKCS#8 (RFC 5208): the version, and the algorithm. P-256, P-384 and P-521, Ed25519, RSA.
    b"\x02\x01\x00\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01",
    b"\x02\x01\x00\x30\x10\x06\x07\x2a\x86\x48\xce\x3d\x02\x01",
    b"\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04",
    b"\x02\x01\x01\x30\x05\x06\x03\x2b\x65\x70\x04",
    b"\x02\x01\x00\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01\x05\x00\x04",
    // SEC1 (RFC 5915): the version, and the length of the scalar.
    b"\x02\x01\x01\x04\x20",
    b"\x02\x01\x01\x04\x30",
    // PKCS#1 (RFC 8017): the version, and the length of the modulus.
    b"\x02\x01\x00\x02\x82\x01\x01\x00",
    b"\x02\x01\x00\x02\x82\x01\x81\x00",
    b"\x02\x01\x00\x02\x82\x02\x01\x00",
];

/// The end of the first line of a key's PEM, whatever its type.
const PEM_LABEL: &[u8] = b"PRIVATE KEY-----";

/// What precedes the 59 characters of an age identity, which look like base64.
const AGE_LABEL: &[u8] = b"AGE-SECRET-KEY-";

/// How far before its base64 a key's label can be, in bytes. Encrypted keys have two headers.
const MAX_LABEL_DISTANCE: usize = 120;

/// The length of the shortest word that can start a run of base64. Lines of PEM have 64 characters.
const MIN_BASE64_LENGTH: usize = 32;

/// How many layers of base64 are decoded, including that of PEM.
const MAX_BASE64_LAYERS: usize = 2;

/// How many bytes at the end of a key's DER are usually a coordinate of its public key.
const COORDINATE_LENGTH: usize = 32;

/// Finds the two bytes that all [`DER_KEY_PREFIXES`] start with: the header of the version field.
static VERSION_FIELD_FINDER: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(b"\x02\x01"));

/// A base64 decoder that accepts text that was cut anywhere.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// Whether these bytes contain a private key, even an encrypted one.
pub fn contains_private_key(bytes: &[u8]) -> bool {
    contains_key_within_layers(bytes, MAX_BASE64_LAYERS)
}

/// A text with `<private key>` in place of each key.
pub fn redact(text: &str) -> Cow<'_, str> {
    let bytes = text.as_bytes();
    let mut redacted = String::new();
    let mut last_key_end = 0;
    let key_ranges =
        base64_runs(bytes).filter(|run| is_private_key_run(bytes, run, MAX_BASE64_LAYERS));
    for key_range in key_ranges {
        redacted.push_str(&text[last_key_end..key_range.start]);
        redacted.push_str("<private key>");
        last_key_end = key_range.end;
    }

    if redacted.is_empty() {
        return Cow::Borrowed(text);
    }
    redacted.push_str(&text[last_key_end..]);
    Cow::Owned(redacted)
}

/// The zero-width non-joiner and joiner, which belong to the spelling of some words and emoji.
pub const JOINERS: [char; 2] = ['\u{200c}', '\u{200d}'];

/// Makes untrusted text safe to show: removes private keys, and escapes invisible characters,
/// except for joiners that shape a word or an emoji.
pub fn printable(text: &str) -> String {
    let mut safe_text = String::new();
    let redacted = redact(text);
    for (offset, c) in redacted.char_indices() {
        if is_invisible(c) && !matches!(c, '\n' | '\t') && !is_shaping_joiner(&redacted, offset) {
            // This escape is also valid in the strings of JSON and YAML.
            safe_text += &format!("\\u{:04x}", u32::from(c));
        } else {
            safe_text.push(c);
        }
    }
    safe_text
}

/// Whether the character at this offset is a joiner in a place where it changes how its neighbors
/// are drawn. Elsewhere, it would only make two different texts look the same.
fn is_shaping_joiner(text: &str, offset: usize) -> bool {
    let mut rest = text[offset..].chars();
    let (Some(before), Some(joiner)) = (text[..offset].chars().next_back(), rest.next()) else {
        return false;
    };
    if !JOINERS.contains(&joiner) {
        return false;
    }
    // In the scripts of India and Sri Lanka, a joiner follows a virama, even at the end of a word.
    let follows_virama = before == '\u{dca}'
        || matches!(before, '\u{900}'..='\u{d7f}') && u32::from(before) % 0x80 == 0x4d;
    // From Arabic to Sinhala, Myanmar, Khmer and Mongolian, and the presentation forms of Arabic.
    let is_shaped = |c| {
        matches!(c, '\u{620}'..='\u{dff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{18af}')
            || matches!(c, '\u{fb50}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}')
    };
    let is_emoji = |c| {
        matches!(c, '\u{2194}'..='\u{2195}' | '\u{2600}'..='\u{27bf}' | '\u{2b00}'..='\u{2bff}')
            || matches!(c, '\u{fe0f}' | '\u{1f300}'..='\u{1faff}')
    };
    follows_virama
        || rest.next().is_some_and(|after| {
            // Persian also attaches its suffixes to Latin words and numbers.
            let is_in_word = (is_shaped(before) || before.is_alphanumeric()) && is_shaped(after);
            is_in_word || joiner == '\u{200d}' && is_emoji(before) && is_emoji(after)
        })
}

/// Shortens a text to `max_chars` characters and `…`, if it is longer. Private keys are redacted
/// before the cut, because half a key is not recognized.
pub fn truncate_redacted(text: &str, max_chars: usize) -> String {
    match text.chars().nth(max_chars) {
        Some(_) => {
            let start: String = redact(text).chars().take(max_chars).collect();
            format!("{}…", start.trim_end_matches(JOINERS))
        }
        None => text.to_owned(),
    }
}

/// Whether a character is a control character, hides text, or changes its direction.
pub fn is_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{ad}' | '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(c, '\u{2060}'..='\u{2069}' | '\u{feff}')
}

/// Whether a certificate in PEM is for one of the private keys in `bytes`.
pub fn contains_key_for_certificate(bytes: &[u8], certificate: &[u8]) -> bool {
    let certificate_ders = decode_embedded_base64(certificate);
    let matches_certificate = |key_der: &[u8]| {
        // An EC private key ends with its public key, which the certificate also contains.
        let public_coordinate = &key_der[key_der.len().saturating_sub(COORDINATE_LENGTH)..];
        certificate_ders
            .iter()
            .any(|der| memmem::find(der, public_coordinate).is_some())
    };
    let has_matching_key = |data: &[u8]| find_der_keys(data).any(matches_certificate);

    has_matching_key(bytes)
        || decode_embedded_base64(bytes)
            .iter()
            .any(|der| has_matching_key(der))
}

/// Every possible decoding of each run of base64 in a text.
fn decode_embedded_base64(text: &[u8]) -> Vec<Zeroizing<Vec<u8>>> {
    base64_runs(text)
        .flat_map(|run| decode_at_each_offset(&text[run]))
        .collect()
}

fn contains_key_within_layers(bytes: &[u8], layers: usize) -> bool {
    find_der_keys(bytes).next().is_some()
        || layers > 0 && base64_runs(bytes).any(|run| is_private_key_run(bytes, &run, layers))
}

/// Whether a run of base64 follows the label of a key, or decodes to something with a key.
fn is_private_key_run(bytes: &[u8], run: &Range<usize>, layers: usize) -> bool {
    let preceding_text = &bytes[run.start.saturating_sub(MAX_LABEL_DISTANCE)..run.start];
    ends_with_pem_header(preceding_text)
        || preceding_text.ends_with(AGE_LABEL)
        || decode_at_each_offset(&bytes[run.clone()])
            .any(|inner| contains_key_within_layers(&inner, layers - 1))
}

/// Whether the base64 of a private key in PEM would follow this text.
fn ends_with_pem_header(text: &[u8]) -> bool {
    let Some(label_start) = memmem::rfind(text, PEM_LABEL) else {
        return false;
    };
    let before_label = &text[..label_start];
    let after_label = &text[label_start + PEM_LABEL.len()..];

    // Neither the last line of a key, nor a label in source code with other text behind it.
    let is_begin_line = memmem::rfind(before_label, b"BEGIN")
        .is_some_and(|begin| memmem::find(&before_label[begin..], b"END").is_none());
    let has_encryption_header = memmem::find(after_label, b"Proc-Type").is_some();
    let is_separator = |byte| b" \t\r\n\\nr\"'+,".contains(byte);
    is_begin_line && (has_encryption_header || after_label.iter().all(is_separator))
}

/// The private keys in DER within `bytes`, without their SEQUENCE headers. A truncated key ends
/// where `bytes` ends.
fn find_der_keys(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    const SEQUENCE: u8 = 0x30;
    const ONE_BYTE_LENGTH_MARKER: u8 = 0x81;
    const TWO_BYTE_LENGTH_MARKER: u8 = 0x82;
    const MIN_KEY_LENGTH: u8 = 0x25;
    const MAX_SHORT_LENGTH: u8 = 0x7f;

    let content_starts = VERSION_FIELD_FINDER.find_iter(bytes).filter(|&start| {
        DER_KEY_PREFIXES
            .iter()
            .any(|prefix| bytes[start..].starts_with(prefix))
    });
    content_starts.filter_map(|start| {
        // The header of the enclosing sequence precedes the content, and holds its length.
        let length = match bytes[..start] {
            [.., SEQUENCE, TWO_BYTE_LENGTH_MARKER, high, low] => u16::from_be_bytes([high, low]),
            [.., SEQUENCE, ONE_BYTE_LENGTH_MARKER, length]
            | [.., SEQUENCE, length @ MIN_KEY_LENGTH..=MAX_SHORT_LENGTH] => length.into(),
            _ => return None,
        };
        let end = bytes.len().min(start + usize::from(length));
        Some(&bytes[start..end])
    })
}

#[expect(
    clippy::needless_bitwise_bool,
    reason = "the processor cannot predict branches on base64"
)]
fn is_base64(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() | (byte == b'+') | (byte == b'/')
}

/// The length of the white space or the escaped line break at the start; 0 if there is none.
fn separator_length(bytes: &[u8]) -> usize {
    match bytes {
        [b' ' | b'\t' | b'\r' | b'\n', ..] => 1,
        [b'\\', b'n' | b'r', ..] => 2,
        _ => 0,
    }
}

/// The ranges of `bytes` that look like base64: long words, with the short last line that may
/// follow them.
fn base64_runs(bytes: &[u8]) -> impl Iterator<Item = Range<usize>> {
    let mut position = 0;
    std::iter::from_fn(move || {
        let start = find_base64_start(bytes, position)?;
        let end = wrapped_base64_end(bytes, start);
        position = end;
        Some(start..end)
    })
}

/// The start of the next `MIN_BASE64_LENGTH` consecutive base64 characters, from `position` on.
fn find_base64_start(bytes: &[u8], mut position: usize) -> Option<usize> {
    loop {
        // Each window is searched from its end, so most text is skipped unread.
        let window = bytes.get(position..position + MIN_BASE64_LENGTH)?;
        let Some(last_non_base64) = window.iter().rposition(|&byte| !is_base64(byte)) else {
            return Some(position);
        };
        let gap_start = position + last_non_base64;
        let gap_length = separator_length(&bytes[gap_start..]).max(1);
        position = gap_start + gap_length;
    }
}

/// The end of the base64 text at `start`, which continues on the next line after each long line.
fn wrapped_base64_end(bytes: &[u8], start: usize) -> usize {
    let mut line_length = base64_prefix_length(&bytes[start..]);
    let mut end = start + line_length;
    while line_length >= MIN_BASE64_LENGTH {
        let next_line_start = skip_separators(bytes, end);
        line_length = base64_prefix_length(&bytes[next_line_start..]);
        if line_length > 0 {
            end = next_line_start + line_length;
        }
    }
    end
}

fn skip_separators(bytes: &[u8], mut position: usize) -> usize {
    loop {
        match separator_length(&bytes[position..]) {
            0 => return position,
            length => position += length,
        }
    }
}

fn base64_prefix_length(bytes: &[u8]) -> usize {
    bytes
        .iter()
        .position(|&byte| !is_base64(byte))
        .unwrap_or(bytes.len())
}

/// Decodes a run of base64 from each of its first four characters, because unrelated characters may
/// precede the base64.
fn decode_at_each_offset(
    wrapped_base64: &[u8],
) -> impl Iterator<Item = Zeroizing<Vec<u8>>> + use<> {
    let mut joined_base64 = Zeroizing::new(Vec::with_capacity(wrapped_base64.len()));
    let mut rest = wrapped_base64;
    while !rest.is_empty() {
        let (word, after_word) = rest.split_at(base64_prefix_length(rest));
        joined_base64.extend_from_slice(word);
        // Always advance, even past a byte that is neither base64 nor a separator.
        let gap_length = separator_length(after_word).max(1);
        rest = after_word.get(gap_length..).unwrap_or_default();
    }

    // The text may begin inside a four-character base64 group, so try every alignment.
    (0..4).filter_map(move |offset| {
        let mut candidate = joined_base64.get(offset..)?;
        // Drop a lone trailing character, whose six bits cannot be decoded to a byte.
        if candidate.len() % 4 == 1 {
            candidate = &candidate[..candidate.len() - 1];
        }
        BASE64.decode(candidate).ok().map(Zeroizing::new)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::prelude::BASE64_STANDARD;

    /// A P-256 key in SEC1, with or without its public part.
    fn sec1(secret: u8, public: Option<u8>) -> Vec<u8> {
        let public = public.map_or(Vec::new(), |byte| vec![byte; 80]);
        let content = [&b"\x02\x01\x01\x04\x20"[..], &[secret; 32], &public].concat();
        [&[0x30, u8::try_from(content.len()).unwrap()][..], &content].concat()
    }

    fn pem(label: &str, der: &[u8]) -> String {
        pem::encode(&pem::Pem::new(label, der))
    }

    #[test]
    fn only_joiners_that_shape_text_are_not_escaped() {
        for text in [
            "می\u{200c}خواهم",
            "PDF\u{200c}ها",
            "ශ්\u{200d}රී",
            "അവന്\u{200d}",
            "👩🏽\u{200d}💻 🏳\u{fe0f}\u{200d}🌈 🐻\u{200d}❄\u{fe0f}",
        ] {
            assert_eq!(printable(text), text);
        }
        for text in [
            "ad\u{200c}min",
            "да\u{200d}нет",
            "\u{200c}سلام\u{200c}",
            "می\u{200c}\u{200c}خواهم",
            "می\u{202e}خواهم",
            "👩\u{200c}💻 👩\u{200d}a",
        ] {
            assert!(!printable(text).contains(is_invisible), "{text:?}");
        }
        assert_eq!(truncate_redacted("👩\u{200d}💻", 2), "👩…");
    }

    #[test]
    fn keys_are_found_in_every_usual_form() {
        let key = pem("EC PRIVATE KEY", &sec1(7, Some(8)));
        let encoded = |prefix: &str, text: &str| BASE64_STANDARD.encode([prefix, text].concat());
        let forms = [
            key.clone(),
            format!("{key:?}"),
            key.replace("\r\n", " "),
            key.lines().nth(1).unwrap().to_owned(),
            format!("+{}", encoded("", &key)),
            encoded("a", &key),
            pem("ENCRYPTED PRIVATE KEY", &[1; 90]),
            pem("OPENSSH PRIVATE KEY", &[1; 90]),
            format!("AGE-SECRET-KEY-1{}", "Q".repeat(58)),
        ];
        for form in forms {
            assert!(contains_private_key(form.as_bytes()), "{form}");
            let redacted = redact(&format!("before: {form}; after")).into_owned();
            assert!(redacted.starts_with("before: ") && redacted.ends_with("; after"));
            assert_eq!(base64_runs(redacted.as_bytes()).count(), 0, "{redacted}");
        }
        assert!(contains_private_key(
            &[b"block", &sec1(7, None)[..]].concat()
        ));
    }

    #[test]
    fn certificates_and_labels_in_source_code_are_not_keys() {
        let certificate = pem("CERTIFICATE", &[1; 400]);
        let code =
            "if has(\"-----BEGIN PRIVATE KEY-----\") { aVeryLongNameOfAFunctionThatParsesIt() }";
        for text in [&certificate, code, &"0123456789abcdef".repeat(4), ""] {
            assert!(!contains_private_key(text.as_bytes()), "{text}");
        }
    }

    #[test]
    fn a_key_is_recognized_by_its_certificate() {
        let key = pem("EC PRIVATE KEY", &sec1(7, Some(8)));
        let shares = |other: &[u8]| contains_key_for_certificate(key.as_bytes(), other);

        assert!(shares(pem("CERTIFICATE", &[8; 80]).as_bytes()));
        assert!(!shares(pem("CERTIFICATE", &[3; 80]).as_bytes()));
    }
}
