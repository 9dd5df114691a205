//! Converts scalars to the type of a field, as Go's YAML libraries and mapstructure (with weak
//! typing) do. `scalar` resolves scalars without a known type.

use crate::merge::Dialect;
use crate::node::Scalar;
use crate::read::{Rules, Typing};
use crate::scalar::{Resolved, parse_go_int, parse_legacy_bool};

/// The signedness and the number of bits of an integer field.
#[derive(Clone, Copy)]
pub(crate) enum IntType {
    Signed(u32),
    Unsigned(u32),
}

impl IntType {
    fn min(self) -> i128 {
        match self {
            IntType::Signed(bits) => -(1 << (bits - 1)),
            IntType::Unsigned(_) => 0,
        }
    }

    fn max(self) -> i128 {
        match self {
            IntType::Signed(bits) => (1 << (bits - 1)) - 1,
            IntType::Unsigned(bits) => (1 << bits) - 1,
        }
    }

    fn contains(self, value: i128) -> bool {
        (self.min()..=self.max()).contains(&value)
    }

    /// Describes the numbers that fit, for a message: "a whole number from 0 to 255".
    pub(crate) fn description(self) -> String {
        match self {
            IntType::Signed(64) => "a whole number".into(),
            IntType::Unsigned(64) => "a whole number that is not negative".into(),
            _ => format!("a whole number from {} to {}", self.min(), self.max()),
        }
    }
}

/// Converts a scalar for a field of type bool; `None` if it is not a boolean. yaml v4 also accepts
/// the words of YAML 1.1 here (`yes`, `off`), quoted or not.
pub(crate) fn to_bool(scalar: &Scalar, rules: Rules) -> Option<bool> {
    match (rules.typing, scalar.resolve(rules.dialect).ok()?) {
        (_, Resolved::Bool(value)) => Some(value),
        // yaml.v4 accepts words such as `yes` and `off` only for boolean fields.
        (Typing::Go, Resolved::Text) if rules.dialect == Dialect::GoYamlV4 => {
            parse_legacy_bool(&scalar.text)
        }
        (Typing::Weak, Resolved::Int(number)) => Some(number != 0),
        (Typing::Weak, Resolved::Float(number)) => Some(number != 0.0),
        // mapstructure accepts the spellings of Go's `strconv.ParseBool`, and the empty string.
        (Typing::Weak, Resolved::Text) => match scalar.text.as_str() {
            "1" | "t" | "T" | "TRUE" | "true" | "True" => Some(true),
            "" | "0" | "f" | "F" | "FALSE" | "false" | "False" => Some(false),
            _ => None,
        },
        _ => None,
    }
}

/// Converts a scalar for an integer field; `None` if it is not a number, or does not fit
/// `int_type`. yaml.v2 truncates floats, v4 accepts only whole ones. mapstructure also parses
/// strings.
pub(crate) fn to_integer(scalar: &Scalar, int_type: IntType, rules: Rules) -> Option<i128> {
    let truncates_floats = matches!(rules.dialect, Dialect::GoYamlV2 | Dialect::GoYamlV2Structs);
    let value = match scalar.resolve(rules.dialect).ok()? {
        Resolved::Int(int) => int,
        #[expect(
            clippy::cast_possible_truncation,
            reason = "the range is checked below"
        )]
        Resolved::Float(float)
            if float.is_finite() && (truncates_floats || float.fract() == 0.0) =>
        {
            float.trunc() as i128
        }
        Resolved::Text if rules.typing == Typing::Weak && scalar.text.is_empty() => 0,
        Resolved::Text if rules.typing == Typing::Weak => parse_go_int(&scalar.text)?,
        _ => return None,
    };
    int_type.contains(value).then_some(value)
}

/// Converts a scalar for a string field; `None` if it does not match its tag. Go's YAML libraries
/// keep the text (`1.10` stays `1.10`). mapstructure gets a resolved value and converts it back to
/// text: `010` becomes `8`, `1.10` becomes `1.1`, `yes` becomes `1`.
pub(crate) fn to_text(scalar: &Scalar, rules: Rules) -> Option<String> {
    // Resolve first, so that `Typing::Go` also rejects a value that does not match its YAML tag.
    let resolved = scalar.resolve(rules.dialect).ok()?;
    if rules.typing == Typing::Go {
        return Some(scalar.text.clone());
    }

    // These are the spellings of mapstructure, with which configtxgen converts values to text.
    Some(match resolved {
        Resolved::Null => String::new(),
        Resolved::Bool(true) => "1".into(),
        Resolved::Bool(false) => "0".into(),
        Resolved::Int(int) => int.to_string(),
        Resolved::Float(float) if float.is_nan() => "NaN".into(),
        Resolved::Float(f64::INFINITY) => "+Inf".into(),
        Resolved::Float(f64::NEG_INFINITY) => "-Inf".into(),
        Resolved::Float(float) => float.to_string(),
        Resolved::Text => scalar.text.clone(),
    })
}

/// Reads the string `[a, b]` as a list, like `customDecodeHook` in Fabric's viperutil. `None` if
/// the text is not in brackets.
pub(crate) fn parse_bracketed_list(text: &str) -> Option<Vec<String>> {
    let inner = text.strip_prefix('[')?.strip_suffix(']')?;
    Some(
        inner
            .split(',')
            .map(|item| item.trim().to_string())
            .collect(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::Style;

    fn rules(dialect: Dialect, typing: Typing) -> Rules {
        Rules {
            typing,
            dialect,
            ..Rules::STRICT
        }
    }

    fn scalar(text: &str) -> Scalar {
        match text.strip_prefix('\'') {
            Some(text) => Scalar::untagged(text.trim_end_matches('\''), Style::Quoted),
            None => Scalar::untagged(text, Style::Plain),
        }
    }

    #[test]
    fn struct_fields_convert_like_yaml_v2() {
        let go = rules(Dialect::GoYamlV2, Typing::Go);
        let ints = [
            ("5", Some(5)),
            ("010", Some(8)),
            ("10_000", Some(10_000)),
            ("0x1F", Some(31)),
            ("2.0", Some(2)),
            ("2.7", Some(2)),
            ("-2.7", Some(-2)),
            ("1e3", Some(1000)),
            ("08", Some(8)),
            ("'5'", None),
            ("x", None),
            ("yes", None),
            (".inf", None),
            ("18446744073709551615", None),
            ("1e30", None),
        ];
        for (text, wanted) in ints {
            assert_eq!(
                to_integer(&scalar(text), IntType::Signed(64), go),
                wanted,
                "{text}"
            );
        }
        assert_eq!(to_integer(&scalar("-1"), IntType::Unsigned(32), go), None);
        assert_eq!(
            to_integer(&scalar("70000"), IntType::Unsigned(16), go),
            None
        );
        assert_eq!(
            to_integer(&scalar("18446744073709551615"), IntType::Unsigned(64), go),
            Some(u64::MAX.into())
        );
        for (text, wanted) in [
            ("yes", Some(true)),
            ("'yes'", None),
            ("off", Some(false)),
            ("1", None),
            ("'true'", None),
        ] {
            assert_eq!(to_bool(&scalar(text), go), wanted, "{text}");
        }
        for text in ["1.10", "010", "yes", "2001-01-01", "x"] {
            assert_eq!(to_text(&scalar(text), go).as_deref(), Some(text));
        }
    }

    #[test]
    fn struct_fields_convert_like_yaml_v4() {
        let go = rules(Dialect::GoYamlV4, Typing::Go);
        assert_eq!(to_integer(&scalar("2.0"), IntType::Signed(64), go), Some(2));
        assert_eq!(to_integer(&scalar("2.7"), IntType::Signed(64), go), None);
        assert_eq!(to_bool(&scalar("yes"), go), Some(true));
        assert_eq!(to_bool(&scalar("'yes'"), go), Some(true));
        assert_eq!(to_bool(&scalar("'true'"), go), None);
    }

    #[test]
    fn configtx_fields_convert_like_mapstructure() {
        let weak = rules(Dialect::GoYamlV2, Typing::Weak);
        for (text, wanted) in [
            ("7050", Some(7050)),
            ("'7050'", Some(7050)),
            ("10_000", Some(10_000)),
            ("''", Some(0)),
            ("2.7", Some(2)),
            ("yes", None),
            ("x", None),
        ] {
            assert_eq!(
                to_integer(&scalar(text), IntType::Signed(64), weak),
                wanted,
                "{text}"
            );
        }
        for (text, wanted) in [
            ("yes", Some(true)),
            ("'yes'", None),
            ("'true'", Some(true)),
            ("'T'", Some(true)),
            ("1", Some(true)),
            ("''", Some(false)),
        ] {
            assert_eq!(to_bool(&scalar(text), weak), wanted, "{text}");
        }
        assert_eq!(
            to_bool(&scalar("yes"), rules(Dialect::GoYamlV4, Typing::Weak)),
            None
        );
        for (text, wanted) in [
            ("010", "8"),
            ("1.10", "1.1"),
            ("yes", "1"),
            ("'yes'", "yes"),
            ("1e3", "1000"),
            ("2s", "2s"),
            ("2001-01-01", "2001-01-01"),
        ] {
            assert_eq!(
                to_text(&scalar(text), weak).as_deref(),
                Some(wanted),
                "{text}"
            );
        }
    }

    #[test]
    fn a_list_may_be_written_as_a_string() {
        assert_eq!(
            parse_bracketed_list("[a, b]"),
            Some(vec!["a".into(), "b".into()])
        );
        assert_eq!(parse_bracketed_list("a, b"), None);
    }
}
