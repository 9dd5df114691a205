//! Writes JSON like Go (`encoding/json`, indented by tabs), and so byte for byte like
//! configtxlator.

use serde::Serialize;
use serde_json::Value;
use serde_json::ser::{PrettyFormatter, Serializer};

/// Formats JSON byte for byte like configtxlator, with a line feed at the end. Keys keep their
/// order.
pub(crate) fn to_text(value: &Value) -> String {
    let mut bytes = Vec::new();
    let mut serializer =
        Serializer::with_formatter(&mut bytes, PrettyFormatter::with_indent(b"\t"));
    // Serializing a `Value` into a `Vec` cannot fail.
    drop(value.serialize(&mut serializer));

    let mut text = String::with_capacity(bytes.len() + 1);
    // Go escapes characters that HTML and JavaScript could misread. In JSON, they only occur in
    // strings, so it is safe to replace them in the whole text.
    for c in String::from_utf8_lossy(&bytes).chars() {
        match c {
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => {
                text.push_str(&format!("\\u{:04x}", u32::from(c)));
            }
            c => text.push(c),
        }
    }
    text.push('\n');
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn json_is_formatted_like_go() {
        let value = json!({"a": [], "b": {}, "c": ["<&>\u{2028}\"\\\n\t\u{1}é"], "d": null});
        let expected = "{\n\t\"a\": [],\n\t\"b\": {},\n\t\"c\": [\n\
                        \t\t\"\\u003c\\u0026\\u003e\\u2028\\\"\\\\\\n\\t\\u0001é\"\n\t],\n\
                        \t\"d\": null\n}\n";
        assert_eq!(to_text(&value), expected);
    }
}
