//! Bytes in the form that people can read best.

use fabkube_model::guard;
use fabric_proto::effects::StateKey;
use serde::Serialize;
use serde::de::IgnoredAny;

/// A value, an argument or a result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Value {
    pub format: ValueFormat,
    /// Exactly the bytes, unless they are written as hex.
    pub text: String,
}

/// What [`Value::text`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ValueFormat {
    /// An object or an array.
    Json,
    Text,
    Hex,
    /// The SHA-256 of private data, as hex.
    Hash,
}

impl Value {
    pub fn new(bytes: &[u8]) -> Self {
        let text = str::from_utf8(bytes).ok();
        let Some(text) = text.filter(|text| !text.contains(is_binary)) else {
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

    /// The value of a key. Blocks have only the hashes of private data.
    pub fn of(key: &StateKey, bytes: &[u8]) -> Self {
        if key.collection.is_empty() {
            return Self::new(bytes);
        }
        Self {
            format: ValueFormat::Hash,
            text: hex::encode(bytes),
        }
    }

    /// With a prefix that marks hex and hashes, and cut after `most` characters.
    pub fn short(&self, most: usize) -> String {
        let prefix = match self.format {
            ValueFormat::Json | ValueFormat::Text => "",
            ValueFormat::Hex => "0x",
            ValueFormat::Hash => "sha256:",
        };
        format!("{prefix}{}", guard::cut(&self.text, most))
    }
}

fn is_binary(c: char) -> bool {
    c.is_control() && !matches!(c, '\n' | '\r' | '\t')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_format_follows_from_the_bytes() {
        let format = |bytes: &[u8]| Value::new(bytes).format;
        assert_eq!(format(br#" {"a": 1}"#), ValueFormat::Json);
        assert_eq!(format("{zürich\n".as_bytes()), ValueFormat::Text);
        assert_eq!(Value::new(&[0]).short(9), "0x00");
        assert_eq!(Value::new(&[0xff, 0x41]).short(3), "0xff4…");
    }
}
