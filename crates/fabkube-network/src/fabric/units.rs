//! Sizes, numbers and durations as Fabric reads them in configtx.yaml (fabric
//! `common/viperutil/config_util.go`, Go's `time.ParseDuration`).

const KB: u64 = 1024;
const MB: u64 = 1024 * KB;
const GB: u64 = 1024 * MB;
const SIZE_UNITS: &[(&str, u64)] = &[
    ("k", KB),
    ("kb", KB),
    ("m", MB),
    ("mb", MB),
    ("g", GB),
    ("gb", GB),
];

/// Parses a number, or a size with a unit (`99 MB`, `512KB`), into bytes. Units are powers of 1024,
/// and a leading 0 means octal, as in Go. Fails for invalid text, and from 4 GB.
pub fn parse_size(text: &str) -> Result<u32, String> {
    let invalid_size =
        || format!("invalid value `{text}`: write a whole number; sizes can end with KB, MB or GB");

    let lowercase = text.to_ascii_lowercase();
    let number_with_unit = SIZE_UNITS.iter().find_map(|(unit, unit_bytes)| {
        let digits = lowercase.strip_suffix(unit)?.trim_end();
        Some((digits, *unit_bytes))
    });
    let (digits, unit_bytes) = number_with_unit.unwrap_or((lowercase.as_str(), 1));
    // `parse_integer` also accepts `0x10` and `1_000`, which are invalid before a unit.
    if number_with_unit.is_some() && !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(invalid_size());
    }

    parse_integer(digits)
        .ok_or_else(invalid_size)?
        .checked_mul(unit_bytes)
        .and_then(|bytes| u32::try_from(bytes).ok())
        .ok_or_else(|| format!("the size `{text}` is too large: it must be less than 4 GB"))
}

/// A whole number as Go's YAML reads it: `010` is octal, `0x1f` hexadecimal, `10_000` ten thousand.
pub fn parse_integer(text: &str) -> Option<u64> {
    let literal = text.replace('_', "");
    let (digits, radix) = match literal.as_bytes() {
        [b'0', b'x' | b'X', ..] => (&literal[2..], 16),
        [b'0', b'b' | b'B', ..] => (&literal[2..], 2),
        [b'0', b'o' | b'O', ..] => (&literal[2..], 8),
        [b'0', _, ..] => (&literal[1..], 8),
        _ => (literal.as_str(), 10),
    };
    if digits.starts_with(['+', '-']) {
        return None;
    }
    u64::from_str_radix(digits, radix).ok()
}

const NANOSECONDS_PER_UNIT: &[(&str, f64)] = &[
    ("ns", 1.0),
    ("us", 1e3),
    ("µs", 1e3),
    ("μs", 1e3),
    ("ms", 1e6),
    ("s", 1e9),
    ("m", 60e9),
    ("h", 3600e9),
];

/// A duration in nanoseconds: Go's syntax (`2s`, `1m30s`, `0.5s`); a bare number is nanoseconds, as
/// Fabric reads it.
pub fn parse_go_duration(text: &str) -> Result<i64, String> {
    let invalid_duration =
        || format!("invalid duration `{text}`: write, for example, `2s` or `500ms`");
    if let Some(nanoseconds) = parse_integer(text) {
        return i64::try_from(nanoseconds).map_err(|_| invalid_duration());
    }

    let (sign, mut rest) = match text.strip_prefix('-') {
        Some(rest) => (-1.0, rest),
        None => (1.0, text.strip_prefix('+').unwrap_or(text)),
    };
    if rest.is_empty() {
        return Err(invalid_duration());
    }

    let mut total_nanoseconds = 0.0;
    while !rest.is_empty() {
        let (nanoseconds, after_term) = split_duration_term(rest).ok_or_else(invalid_duration)?;
        total_nanoseconds += nanoseconds;
        rest = after_term;
    }

    if total_nanoseconds > i64::MAX as f64 {
        Err(invalid_duration())
    } else {
        #[expect(
            clippy::cast_possible_truncation,
            reason = "it is rounded and in range"
        )]
        Ok((sign * total_nanoseconds).round() as i64)
    }
}

/// The nanoseconds of a leading number with its unit, such as `1.5h`, and the text after them.
fn split_duration_term(text: &str) -> Option<(f64, &str)> {
    let is_number_char = |c: char| c.is_ascii_digit() || c == '.';
    let number_length = text.find(|c: char| !is_number_char(c))?;
    let (number_text, after_number) = text.split_at(number_length);
    let unit_length = after_number
        .find(is_number_char)
        .unwrap_or(after_number.len());
    let (unit, after_unit) = after_number.split_at(unit_length);

    let number: f64 = number_text.parse().ok()?;
    let (_, unit_nanoseconds) = NANOSECONDS_PER_UNIT
        .iter()
        .find(|(name, _)| *name == unit)?;
    Some((number * unit_nanoseconds, after_unit))
}

/// A duration as Go prints it: `2s`, `2m0s`, `500ms`.
pub fn format_go_duration(nanoseconds: i64) -> String {
    const MICROSECOND: u64 = 1_000;
    const MILLISECOND: u64 = 1_000 * MICROSECOND;
    const SECOND: u64 = 1_000 * MILLISECOND;
    const MINUTE: u64 = 60 * SECOND;

    let sign = if nanoseconds < 0 { "-" } else { "" };
    let magnitude = nanoseconds.unsigned_abs();
    let text = match magnitude {
        0 => "0s".to_owned(),
        1..MICROSECOND => format!("{magnitude}ns"),
        MICROSECOND..MILLISECOND => format_in_unit(magnitude, MICROSECOND, "µs"),
        MILLISECOND..SECOND => format_in_unit(magnitude, MILLISECOND, "ms"),
        _ => {
            let total_minutes = magnitude / MINUTE;
            let seconds = format_in_unit(magnitude % MINUTE, SECOND, "s");
            match (total_minutes / 60, total_minutes % 60) {
                (0, 0) => seconds,
                (0, minutes) => format!("{minutes}m{seconds}"),
                (hours, minutes) => format!("{hours}h{minutes}m{seconds}"),
            }
        }
    };
    format!("{sign}{text}")
}

/// `value / unit` as a decimal number without trailing zeros, followed by the unit's name.
fn format_in_unit(value: u64, unit: u64, name: &str) -> String {
    let width = unit.ilog10() as usize;
    let padded_digits = format!("{:0width$}", value % unit);
    let digits = padded_digits.trim_end_matches('0');
    let point = if digits.is_empty() { "" } else { "." };
    format!("{}{point}{digits}{name}", value / unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_use_powers_of_1024_and_support_octal() {
        for (text, bytes) in [
            ("99 MB", 103_809_024),
            ("512KB", 524_288),
            ("2m", 2_097_152),
            ("1 GB", 1 << 30),
            ("500", 500),
            ("010 MB", 8 << 20),
            ("10_000", 10_000),
        ] {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
        }
        for wrong in [
            "1.5 MB",
            "0x10 MB",
            "1_0 MB",
            "10MB ",
            "99 MiB",
            "4 GB",
            "-1",
            "",
            "MB",
            "5B",
            "5bb",
            "5mk",
            "0x",
            "99999999999999999999",
        ] {
            assert!(parse_size(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn durations_parse_and_print_like_go() {
        for (text, printed) in [
            ("120s", "2m0s"),
            ("0.5s", "500ms"),
            ("2s", "2s"),
            ("2", "2ns"),
            ("1h", "1h0m0s"),
            ("1.5s", "1.5s"),
            ("1500us", "1.5ms"),
            ("-2s", "-2s"),
            ("0", "0s"),
        ] {
            assert_eq!(
                parse_go_duration(text).map(format_go_duration).as_deref(),
                Ok(printed),
                "{text}"
            );
        }
        for wrong in ["", "2 s", " 2s", "s", "2x", "1.2.3s", "-", "abc"] {
            assert!(parse_go_duration(wrong).is_err(), "{wrong}");
        }
    }
}
