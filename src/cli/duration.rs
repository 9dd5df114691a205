//! Timeouts on the command line.

use std::time::Duration;

/// Parses a timeout in Go's syntax, as kubectl does: `30s`, `10m` or `1h30m`. Fails if it has no
/// unit or is shorter than a second.
pub(super) fn parse_timeout(text: &str) -> Result<Duration, &'static str> {
    const EXPECTED: &str = "expected a duration such as `30s`, `10m` or `1h30m`";
    // Fabric would read a number without a unit as nanoseconds.
    if !text.ends_with(['s', 'm', 'h']) {
        return Err(EXPECTED);
    }
    match fabkube_network::parse_go_duration(text).map(u64::try_from) {
        Ok(Ok(nanoseconds @ 1_000_000_000..)) => Ok(Duration::from_nanos(nanoseconds)),
        _ => Err(EXPECTED),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timeouts_combine_units_and_last_at_least_a_second() {
        assert_eq!(parse_timeout("1h30m"), Ok(Duration::from_secs(5400)));
        for text in [
            "",
            "30",
            "5000000000",
            "0s",
            "-1m",
            "10ms",
            "99999999999999h",
        ] {
            assert!(parse_timeout(text).is_err(), "{text}");
        }
    }
}
