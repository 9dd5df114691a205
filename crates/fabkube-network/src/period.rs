//! Long durations, in settings and on the command line: `30d`, `12h`, `2w`.

use std::fmt;
use std::str::FromStr;
use time::Duration;

/// A number of whole hours, days, weeks or years.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period(pub Duration);

impl FromStr for Period {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        const INVALID: &str = "expected a duration such as `12h`, `30d`, `2w` or `1y`";
        // No certificate is valid for a thousand years.
        const MAX_HOURS: u32 = 1000 * 365 * 24;

        let mut chars = text.chars();
        let unit = chars.next_back().ok_or(INVALID)?;
        let digits = chars.as_str();
        let hours_per_unit: u32 = match unit {
            'h' => 1,
            'd' => 24,
            'w' => 7 * 24,
            'y' => 365 * 24,
            _ => return Err(INVALID.to_owned()),
        };
        let number: u32 = digits.parse().map_err(|_| INVALID)?;

        let hours = number
            .checked_mul(hours_per_unit)
            .filter(|hours| *hours <= MAX_HOURS)
            .ok_or(INVALID)?;
        Ok(Self(Duration::hours(hours.into())))
    }
}

impl fmt::Display for Period {
    /// Writes whole days or hours, such as `30d`, which `from_str` can read.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.whole_hours() {
            hours if hours % 24 == 0 => write!(f, "{}d", hours / 24),
            hours => write!(f, "{hours}h"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duration_needs_a_number_and_a_unit() {
        let hours = |text: &str| text.parse::<Period>().map(|period| period.0.whole_hours());
        assert_eq!(
            (hours("12h"), hours("30d"), hours("2w"), hours("1y")),
            (Ok(12), Ok(720), Ok(336), Ok(8760))
        );
        for text in ["12h", "30d", "2w", "1y"] {
            let period: Period = text.parse().unwrap();
            assert_eq!(period.to_string().parse(), Ok(period));
        }
        for text in [
            "",
            "d",
            "30",
            "-1d",
            "1.5d",
            "30 d",
            "30m",
            "9999999999d",
            "2000y",
            "30é",
        ] {
            assert!(text.parse::<Period>().is_err(), "{text}");
        }
    }
}
