//! Resolves scalars as Go's YAML libraries do: to null, booleans, numbers or text. `convert` then
//! applies the type of a field.

use crate::merge::Dialect;
use crate::node::{Scalar, Style};

/// A scalar, resolved without knowing the type of its field.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Resolved {
    Null,
    Bool(bool),
    /// A whole number from `i64::MIN` to `u64::MAX`.
    Int(i128),
    Float(f64),
    /// A string, whose content is the scalar's text. This includes dates, which both libraries read
    /// as text if the type is unknown.
    Text,
}

/// The tag of a scalar whose text does not match it, as in `!!int x`.
#[derive(Debug, PartialEq)]
pub(crate) struct MismatchedTag(pub String);

impl Scalar {
    /// Whether this is null (`prepare` and `resolve` in go-yaml).
    pub fn is_null(&self) -> bool {
        let is_null_word = matches!(self.text.as_str(), "" | "~" | "null" | "Null" | "NULL");
        match self.tag.as_deref() {
            Some("!!null") => is_null_word,
            None | Some("!") => self.style == Style::Plain && is_null_word,
            Some(_) => false,
        }
    }

    /// Resolves the scalar (`resolve` in go-yaml's resolve.go). Returns the tag as an error if the
    /// text does not match it.
    pub(crate) fn resolve(&self, dialect: Dialect) -> Result<Resolved, MismatchedTag> {
        const NON_SPECIFIC_TAG: &str = "!";
        if self.is_null() {
            return Ok(Resolved::Null);
        }

        let resolved = match self.tag.as_deref() {
            None | Some(NON_SPECIFIC_TAG) if self.style == Style::Quoted => Resolved::Text,
            None | Some(NON_SPECIFIC_TAG | "!!bool" | "!!int") => {
                resolve_plain(&self.text, dialect)
            }
            Some("!!float") => match resolve_plain(&self.text, dialect) {
                Resolved::Int(int) => Resolved::Float(int as f64),
                non_integer => non_integer,
            },
            Some(_) => Resolved::Text,
        };

        let Some(tag) = &self.tag else {
            return Ok(resolved);
        };
        let matches_tag = match tag.as_str() {
            "!!bool" => matches!(resolved, Resolved::Bool(_)),
            "!!int" => matches!(resolved, Resolved::Int(_)),
            "!!float" => matches!(resolved, Resolved::Float(_)),
            // A valid null has already returned, so this value is not one.
            "!!null" => false,
            _ => true,
        };
        if matches_tag {
            Ok(resolved)
        } else {
            Err(MismatchedTag(tag.clone()))
        }
    }
}

fn resolve_plain(text: &str, dialect: Dialect) -> Resolved {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Resolved::Null,
        "true" | "True" | "TRUE" => Resolved::Bool(true),
        "false" | "False" | "FALSE" => Resolved::Bool(false),
        ".nan" | ".NaN" | ".NAN" => Resolved::Float(f64::NAN),
        ".inf" | ".Inf" | ".INF" | "+.inf" | "+.Inf" | "+.INF" => Resolved::Float(f64::INFINITY),
        "-.inf" | "-.Inf" | "-.INF" => Resolved::Float(f64::NEG_INFINITY),
        _ => match parse_legacy_bool(text) {
            Some(value) if dialect != Dialect::GoYamlV4 => Resolved::Bool(value),
            _ => resolve_number(text),
        },
    }
}

/// Parses YAML 1.1's additional words for true and false, such as `yes` and `off`. yaml.v2 accepts
/// them everywhere, v4 only for boolean fields.
pub(crate) fn parse_legacy_bool(text: &str) -> Option<bool> {
    match text {
        "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" => Some(true),
        "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" => Some(false),
        _ => None,
    }
}

fn resolve_number(text: &str) -> Resolved {
    let literal = match text.as_bytes().first() {
        // Go's YAML keeps the underscores of a number that starts with a dot.
        Some(b'.') => text.to_string(),
        Some(b'+' | b'-' | b'0'..=b'9') => text.replace('_', ""),
        _ => return Resolved::Text,
    };
    if let Some(int) = parse_go_int(&literal) {
        return Resolved::Int(int);
    }

    // Rust also parses `inf`, `nan` and `infinity`; Go's YAML needs digits, and reads numbers
    // that are too large as text.
    let is_numeric = literal
        .bytes()
        .all(|byte| matches!(byte, b'0'..=b'9' | b'+' | b'-' | b'.' | b'e' | b'E'));
    match literal.parse::<f64>() {
        Ok(float) if float.is_finite() && is_numeric => Resolved::Float(float),
        _ => Resolved::Text,
    }
}

/// Parses an integer like Go's `strconv.ParseInt(text, 0, 64)` and `ParseUint`, without
/// underscores: `0x`, `0b`, `0o`, and a leading 0 for octal. `None` if it is invalid or too large.
pub(crate) fn parse_go_int(text: &str) -> Option<i128> {
    let (sign, unsigned) = match text.as_bytes().first()? {
        b'-' => (-1, &text[1..]),
        b'+' => (1, &text[1..]),
        _ => (1, text),
    };
    let prefix = unsigned.get(..2).map(str::to_ascii_lowercase);
    let (radix, digits) = match prefix.as_deref() {
        Some("0x") => (16, &unsigned[2..]),
        Some("0o") => (8, &unsigned[2..]),
        Some("0b") => (2, &unsigned[2..]),
        Some(prefix) if prefix.starts_with('0') => (8, &unsigned[1..]),
        _ => (10, unsigned),
    };

    // `from_str_radix` would accept a second sign.
    if !digits.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return None;
    }

    let value = sign * i128::from(u64::from_str_radix(digits, radix).ok()?);
    // Go reads numbers above `i64::MAX` with `ParseUint`, which accepts no `+`.
    let max = if text.starts_with('+') {
        i128::from(i64::MAX)
    } else {
        i128::from(u64::MAX)
    };
    (i128::from(i64::MIN)..=max)
        .contains(&value)
        .then_some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scalars_resolve_like_yaml_v2() {
        use Resolved::*;
        let table = [
            ("", Null),
            ("~", Null),
            ("null", Null),
            ("NULL", Null),
            ("nULL", Text),
            ("y", Bool(true)),
            ("Y", Bool(true)),
            ("yes", Bool(true)),
            ("On", Bool(true)),
            ("TRUE", Bool(true)),
            ("n", Bool(false)),
            ("NO", Bool(false)),
            ("off", Bool(false)),
            ("False", Bool(false)),
            ("yEs", Text),
            ("t", Text),
            ("0", Int(0)),
            ("5", Int(5)),
            ("+5", Int(5)),
            ("-5", Int(-5)),
            ("010", Int(8)),
            ("-010", Int(-8)),
            ("0o17", Int(15)),
            ("0x1F", Int(31)),
            ("0X1f", Int(31)),
            ("0b101", Int(5)),
            ("-0b101", Int(-5)),
            ("10_000", Int(10_000)),
            ("1_", Int(1)),
            ("_1", Text),
            ("0_1", Int(1)),
            ("-", Text),
            ("+", Text),
            ("0x", Text),
            ("--1", Text),
            ("+-1", Text),
            ("0x-1", Text),
            ("18446744073709551615", Int(u64::MAX.into())),
            ("+18446744073709551615", Float(u64::MAX as f64)),
            ("18446744073709551616", Float(18_446_744_073_709_551_616.0)),
            ("-9223372036854775808", Int(i64::MIN.into())),
            ("08", Float(8.0)),
            ("09.5", Float(9.5)),
            ("1.10", Float(1.1)),
            (".5", Float(0.5)),
            ("5.", Float(5.0)),
            ("1e3", Float(1000.0)),
            ("1_0.5", Float(10.5)),
            ("._5", Text),
            (".", Text),
            (".e1", Text),
            ("1e400", Text),
            ("-.5", Float(-0.5)),
            ("+.5", Float(0.5)),
            (".inf", Float(f64::INFINITY)),
            ("-.INF", Float(f64::NEG_INFINITY)),
            ("inf", Text),
            ("+inf", Text),
            ("-nan", Text),
            ("12:30:45", Text),
            ("2001-01-01", Text),
            ("0x1p3", Text),
            ("1.2.3", Text),
            ("10Gi", Text),
            ("é", Text),
            ("0é", Text),
        ];
        for (text, wanted) in table {
            assert_eq!(resolve_plain(text, Dialect::GoYamlV2), wanted, "`{text}`");
        }
        assert!(matches!(resolve_plain(".NaN", Dialect::GoYamlV2), Float(f) if f.is_nan()));
    }

    #[test]
    fn yes_and_on_are_strings_in_fabric_3() {
        for text in ["y", "yes", "on", "No", "OFF"] {
            assert_eq!(
                resolve_plain(text, Dialect::GoYamlV4),
                Resolved::Text,
                "`{text}`"
            );
        }
        assert_eq!(
            resolve_plain("true", Dialect::GoYamlV4),
            Resolved::Bool(true)
        );
    }

    #[test]
    fn tag_determines_the_scalar_type() {
        let of = |text: &str, tag: &str| {
            Scalar {
                text: text.into(),
                style: Style::Quoted,
                tag: Some(tag.into()),
            }
            .resolve(Dialect::GoYamlV2)
        };
        assert_eq!(of("5", "!!int"), Ok(Resolved::Int(5)));
        assert_eq!(of("5", "!!float"), Ok(Resolved::Float(5.0)));
        assert_eq!(of("5", "!!str"), Ok(Resolved::Text));
        assert_eq!(of("yes", "!!bool"), Ok(Resolved::Bool(true)));
        assert_eq!(of("~", "!!null"), Ok(Resolved::Null));
        assert_eq!(of("x", "!!null"), Err(MismatchedTag("!!null".into())));
        assert_eq!(of("x", "!mine"), Ok(Resolved::Text));
        assert_eq!(of("x", "!!int"), Err(MismatchedTag("!!int".into())));
    }
}
