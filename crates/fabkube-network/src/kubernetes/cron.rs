//! The schedules of CronJobs, as Kubernetes reads them (github.com/robfig/cron, `ParseStandard`).

use crate::fabric::units;
use std::collections::BTreeSet;
use std::iter;
use time::{Date, Duration, OffsetDateTime};

const MINUTE: Field = Field::new(0, 59, "");
const HOUR: Field = Field::new(0, 23, "");
const DAY: Field = Field::new(1, 31, "");
const MONTH: Field = Field::new(1, 12, "jan feb mar apr may jun jul aug sep oct nov dec");
const WEEKDAY: Field = Field::new(0, 6, "sun mon tue wed thu fri sat");

/// The number of days to search for pauses. Dates and weekdays repeat after 28 years.
const SEARCHED_DAYS: usize = 29 * 366;

/// Whether Kubernetes accepts a schedule.
pub fn is_valid_schedule(text: &str) -> bool {
    longest_pause(text).is_some()
}

/// The longest time from one run of a schedule to the next, which is the same in each time zone.
/// Zero if the schedule never runs, and `None` if it is invalid.
pub(crate) fn longest_pause(text: &str) -> Option<Duration> {
    match text.strip_prefix("@every ") {
        Some(interval) => units::parse_go_duration(interval)
            .ok()
            .map(Duration::nanoseconds),
        None => Some(Calendar::parse(text)?.longest_pause().unwrap_or_default()),
    }
}

/// The values that a schedule selects in each of its five fields.
struct Calendar {
    minutes: BTreeSet<u8>,
    hours: BTreeSet<u8>,
    days_of_month: BTreeSet<u8>,
    months: BTreeSet<u8>,
    weekdays: BTreeSet<u8>,
    /// Whether both days and weekdays are restricted. A date then has to match only one of them.
    either_day_field_suffices: bool,
}

impl Calendar {
    fn parse(text: &str) -> Option<Self> {
        let text = match text {
            "@hourly" => "0 * * * *",
            "@daily" | "@midnight" => "0 0 * * *",
            "@weekly" => "0 0 * * 0",
            "@monthly" => "0 0 1 * *",
            "@yearly" | "@annually" => "0 0 1 1 *",
            _ => text,
        };
        let fields: Vec<&str> = text.split_whitespace().collect();
        let [minutes, hours, days, months, weekdays] = fields[..] else {
            return None;
        };

        let has_wildcard = |field: &str| {
            field
                .split(',')
                .any(|item| matches!(item, "*" | "?" | "*/1" | "?/1"))
        };
        Some(Self {
            minutes: MINUTE.parse_list(minutes)?,
            hours: HOUR.parse_list(hours)?,
            days_of_month: DAY.parse_list(days)?,
            months: MONTH.parse_list(months)?,
            weekdays: WEEKDAY.parse_list(weekdays)?,
            either_day_field_suffices: !has_wildcard(days) && !has_wildcard(weekdays),
        })
    }

    fn runs_on(&self, date: Date) -> bool {
        if !self.months.contains(&u8::from(date.month())) {
            return false;
        }

        let matches_day_of_month = self.days_of_month.contains(&date.day());
        let matches_weekday = self
            .weekdays
            .contains(&date.weekday().number_days_from_sunday());
        if self.either_day_field_suffices {
            matches_day_of_month || matches_weekday
        } else {
            matches_day_of_month && matches_weekday
        }
    }

    /// The longest time between two runs; `None` if no date matches, as for 30 February.
    fn longest_pause(&self) -> Option<Duration> {
        let mut times_of_day: Vec<Duration> = Vec::new();
        for &hour in &self.hours {
            for &minute in &self.minutes {
                times_of_day.push(Duration::hours(hour.into()) + Duration::minutes(minute.into()));
            }
        }
        let first_date = OffsetDateTime::UNIX_EPOCH.date();
        let run_dates: Vec<Date> = iter::successors(Some(first_date), |date| date.next_day())
            .take(SEARCHED_DAYS)
            .filter(|date| self.runs_on(*date))
            .collect();

        let longest_date_gap: Duration =
            run_dates.windows(2).map(|pair| pair[1] - pair[0]).max()?;
        let daily_run_span = *times_of_day.last()? - *times_of_day.first()?;
        let longest_overnight_pause = longest_date_gap - daily_run_span;
        let pauses_within_day = times_of_day.windows(2).map(|pair| pair[1] - pair[0]);
        Some(pauses_within_day.fold(longest_overnight_pause, Duration::max))
    }
}

struct Field {
    min: u8,
    max: u8,
    /// The names of the field's values from `min` on, separated by spaces.
    names: &'static str,
}

impl Field {
    const fn new(min: u8, max: u8, names: &'static str) -> Self {
        Self { min, max, names }
    }

    /// The values that a list such as `1,5-30/2` selects; `None` if it is invalid in this field.
    fn parse_list(&self, text: &str) -> Option<BTreeSet<u8>> {
        let mut values = BTreeSet::new();
        for item in text.split_terminator(',') {
            let (range, step) = item.split_once('/').unwrap_or((item, "1"));
            let step: usize = step.parse().ok()?;
            let has_step = item.contains('/');
            let (first, last) = match range.split_once('-') {
                Some((first, last)) => (self.parse_value(first)?, self.parse_value(last)?),
                None if matches!(range, "*" | "?") => (self.min, self.max),
                None if has_step => (self.parse_value(range)?, self.max),
                None => {
                    let value = self.parse_value(range)?;
                    (value, value)
                }
            };

            let is_valid_range = self.min <= first && first <= last && last <= self.max;
            if !is_valid_range || step == 0 {
                return None;
            }
            values.extend((first..=last).step_by(step));
        }
        Some(values)
    }

    fn parse_value(&self, text: &str) -> Option<u8> {
        self.names
            .split_whitespace()
            .zip(self.min..)
            .find_map(|(name, value)| name.eq_ignore_ascii_case(text).then_some(value))
            .or_else(|| text.parse().ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_pause_may_be_within_a_day_or_between_dates() {
        for (schedule, hours) in [
            ("0 3 * * *", 24),
            ("0 1,22 * * *", 21),
            ("0 2/6 * * *", 6),
            ("0 9-17 * * mon-fri", 64),
            ("0 0 13 * fri", 7 * 24),
            ("0 0 31 * *", 61 * 24),
            ("0 0 30 feb *", 0),
            ("@yearly", 366 * 24),
            ("@every 5h", 5),
        ] {
            assert_eq!(
                longest_pause(schedule),
                Some(Duration::hours(hours)),
                "{schedule}"
            );
        }
    }

    #[test]
    fn schedules_follow_the_grammar_of_kubernetes() {
        for valid in [
            "0 3 * * *",
            "1,5-30/2 */4 ? JAN mon-fri",
            "@daily",
            "@every 1h30m",
        ] {
            assert!(is_valid_schedule(valid), "{valid}");
        }
        for invalid in [
            "0 3 * *",
            "H 3 * * *",
            "0 3 0 * *",
            "0 3 * * 7",
            "*/0 * * * *",
            "0 22-2 * * *",
            "@nightly",
            "@every day",
        ] {
            assert!(!is_valid_schedule(invalid), "{invalid}");
        }
    }
}
