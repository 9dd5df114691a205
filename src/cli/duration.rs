//! Timeouts on the command line, and times in messages.

/// Reads a timeout: `30s`, `10m` or `1h`.
pub fn timeout(text: &str) -> Result<std::time::Duration, &'static str> {
    let seconds = [('s', 1), ('m', 60), ('h', 3600)]
        .into_iter()
        .find_map(|(unit, seconds)| {
            text.strip_suffix(unit)?
                .parse::<u32>()
                .ok()?
                .checked_mul(seconds)
        });
    let seconds = seconds
        .filter(|seconds| *seconds > 0)
        .ok_or("expected a duration such as `30s`, `10m` or `1h`")?;
    Ok(std::time::Duration::from_secs(seconds.into()))
}

/// A time for people: `2026-12-25 21:30 UTC`.
pub fn minute(time: time::OffsetDateTime) -> String {
    let time = time.checked_to_offset(time::UtcOffset::UTC).unwrap_or(time);
    format!(
        "{} {:02}:{:02} UTC",
        time.date(),
        time.hour(),
        time.minute()
    )
}

/// The current time in UTC, for names: `20261225-213000`.
pub fn timestamp() -> String {
    let now = time::OffsetDateTime::now_utc();
    let (hour, minute, second) = now.to_hms();
    format!(
        "{}-{hour:02}{minute:02}{second:02}",
        now.date().to_string().replace('-', "")
    )
}
