//! Numbers, lists and times in messages.

/// A number of things: `1 folder`, `2 folders`.
pub fn count(number: usize, noun: &str) -> String {
    if number == 1 {
        format!("1 {noun}")
    } else {
        format!("{number} {noun}s")
    }
}

/// The end of a list that names only `named` of `total` things: ` and 2 more`, or nothing if it
/// names all.
pub fn and_more(total: usize, named: usize) -> String {
    match total.saturating_sub(named) {
        0 => String::new(),
        remaining => format!(" and {remaining} more"),
    }
}

/// Lists the first `limit` names, and counts the rest: `a, b and 3 more`.
pub fn list_at_most<T: AsRef<str>>(
    limit: usize,
    names: impl ExactSizeIterator<Item = T>,
) -> String {
    let suffix = and_more(names.len(), limit);
    let shown_names: Vec<T> = names.take(limit).collect();
    let texts: Vec<&str> = shown_names.iter().map(T::as_ref).collect();
    texts.join(", ") + &suffix
}

/// Lists all names: `a, b, c`.
pub fn list_all<T: AsRef<str>>(names: impl ExactSizeIterator<Item = T>) -> String {
    list_at_most(names.len(), names)
}

/// A help line: `intro` followed by the names in backticks, or the text `fallback` if there are no
/// names.
pub fn list_names_or_fallback(intro: &str, names: &[&str], fallback: &str) -> String {
    if names.is_empty() {
        fallback.to_owned()
    } else {
        format!("{intro} `{}`", names.join("`, `"))
    }
}

/// Formats a time in UTC, to the minute: `2026-12-25 21:30 UTC`.
pub fn format_minute(time: time::OffsetDateTime) -> String {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_pluralized_and_lists_truncated() {
        assert_eq!(
            [0, 1, 2].map(|number| count(number, "folder")),
            ["0 folders", "1 folder", "2 folders"]
        );
        assert_eq!(
            [(0, 1), (1, 1), (3, 1), (3, 5)].map(|(total, named)| and_more(total, named)),
            ["", "", " and 2 more", ""]
        );
        assert_eq!(list_at_most(2, ["a", "b", "c"].iter()), "a, b and 1 more");
    }
}
