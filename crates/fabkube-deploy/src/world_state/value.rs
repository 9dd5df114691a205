//! Bytes in the form that people can read best.

use fabkube_channel::signature_rule;
use fabkube_fs::key_detection;
use fabric_proto::effects::StateKey;
use fabric_proto::effects::decode_key_policy;
use serde::Serialize;
use serde::de::IgnoredAny;

/// The bytes of a state value, a chaincode argument or a result, as readable text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Value {
    pub format: ValueFormat,
    /// The bytes as they are for JSON and text, and as hex for binary data and hashes.
    pub text: String,
}

/// How [`Value::text`] represents its bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ValueFormat {
    /// The bytes are a JSON object or array.
    Json,
    /// The bytes are other UTF-8 text.
    Text,
    /// The bytes are binary, and are written as hex.
    Hex,
    /// The SHA-256 of private data, as hex.
    Hash,
}

impl Value {
    /// Detects whether bytes are JSON, text or binary, and converts them to text.
    pub fn new(bytes: &[u8]) -> Self {
        let printable_text = str::from_utf8(bytes)
            .ok()
            .filter(|text| !text.contains(is_unprintable));
        let Some(text) = printable_text else {
            return Self {
                format: ValueFormat::Hex,
                text: hex::encode(bytes),
            };
        };

        let is_json = text.trim_start().starts_with(['{', '['])
            && serde_json::from_str::<IgnoredAny>(text).is_ok();
        Self {
            format: if is_json {
                ValueFormat::Json
            } else {
                ValueFormat::Text
            },
            text: text.to_owned(),
        }
    }

    /// Converts the bytes that are stored under `key`. For a key in a collection they are a hash,
    /// because blocks have only the hashes of private data.
    pub fn for_key(key: &StateKey, bytes: &[u8]) -> Self {
        if key.collection.is_empty() {
            return Self::new(bytes);
        }
        Self {
            format: ValueFormat::Hash,
            text: hex::encode(bytes),
        }
    }

    /// Like [`Self::truncated`], after [`decode_printable_escapes`].
    pub fn readable(&self, max_chars: usize) -> String {
        let decoded = Self {
            format: self.format,
            text: decode_printable_escapes(&self.text),
        };
        decoded.truncated(max_chars)
    }

    /// The text cut after `max_chars`, with the prefix `0x` for hex and `sha256:` for a hash.
    pub fn truncated(&self, max_chars: usize) -> String {
        let prefix = match self.format {
            ValueFormat::Json | ValueFormat::Text => "",
            ValueFormat::Hex => "0x",
            ValueFormat::Hash => "sha256:",
        };
        format!(
            "{prefix}{}",
            key_detection::truncate_redacted(&self.text, max_chars)
        )
    }
}

/// Replaces the escapes in JSON that stand for visible characters, such as Go's `\u0026` for `&`.
/// The result is JSON with the same meaning. Any other text stays as it is.
pub fn decode_printable_escapes(text: &str) -> String {
    if !text.contains('\\') || serde_json::from_str::<IgnoredAny>(text).is_err() {
        return text.to_owned();
    }

    let mut decoded = String::new();
    let mut rest = text;
    while let Some(start) = rest.find('\\') {
        decoded += &rest[..start];
        rest = &rest[start..];
        // An escape has the form `\n`, `\u0026`, or `\ud83d\ude00` for a surrogate pair.
        let escape = [2, 6, 12].into_iter().find_map(|length| {
            let quoted = format!("\"{}\"", rest.get(..length)?);
            Some((length, serde_json::from_str::<char>(&quoted).ok()?))
        });
        // Only half a surrogate pair stands for no character.
        let (length, c) = escape.unwrap_or((2, '\\'));
        // `key_detection::printable` escapes a joiner again if it shapes nothing.
        let is_invisible = key_detection::is_invisible(c) && !key_detection::JOINERS.contains(&c);
        if matches!(c, '"' | '\\') || c.is_whitespace() || is_invisible {
            decoded += &rest[..length];
        } else {
            decoded.push(c);
        }
        rest = &rest[length..];
    }
    decoded + rest
}

fn is_unprintable(c: char) -> bool {
    c.is_control() && !matches!(c, '\n' | '\r' | '\t')
}

/// An encoded key-level endorsement policy as text. Empty if `bytes` is empty, and the shortened
/// bytes if they cannot be decoded.
pub fn policy_text(bytes: &[u8]) -> String {
    match decode_key_policy(bytes).as_ref().and_then(signature_rule) {
        Some(rule) => rule.to_string(),
        None if bytes.is_empty() => String::new(),
        None => Value::new(bytes).truncated(64),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_visible_characters_are_decoded_and_only_in_json() {
        let readable = |text: &str| Value::new(text.as_bytes()).readable(200);
        assert_eq!(
            readable(r#"{"\u003ca":"Tom \u0026 Jerry \ud83d\ude00\/"}"#),
            r#"{"<a":"Tom & Jerry 😀/"}"#
        );
        assert_eq!(readable(r#""Z\u00FCrich""#), r#""Zürich""#);
        assert_eq!(readable(r#""\u06cc\u200c\u062e""#), "\"ی\u{200c}خ\"");
        for unchanged in [
            r#"["\\u0026 \u0022 \u005c \n \u001b \u202e \u00a0 \ud83d"]"#,
            r"C:\u0026",
        ] {
            assert_eq!(readable(unchanged), unchanged);
        }
    }

    #[test]
    fn the_format_follows_from_the_bytes() {
        let format = |bytes: &[u8]| Value::new(bytes).format;
        assert_eq!(format(br#" {"a": 1}"#), ValueFormat::Json);
        assert_eq!(format("{zürich\n".as_bytes()), ValueFormat::Text);
        assert_eq!(Value::new(&[0]).truncated(9), "0x00");
        assert_eq!(Value::new(&[0xff, 0x41]).truncated(3), "0xff4…");
    }
}
