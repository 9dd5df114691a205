//! The rule that says when a certificate is due for renewal, and when fabkube warns of its end.

use super::certificate::Certificate;
use fabkube_network::Period;
use std::fmt;
use time::{Duration, OffsetDateTime};

const MAX_DUE_PERIOD: Duration = Duration::days(90);
/// A CA is due earlier, because a person must take it to all channels and partners.
const MAX_CA_DUE_PERIOD: Duration = Duration::days(365);

/// The time in which a certificate is valid.
#[derive(Clone, Copy, Debug)]
pub struct Lifetime {
    pub not_before: OffsetDateTime,
    pub not_after: OffsetDateTime,
    pub is_ca: bool,
}

impl Certificate {
    pub fn lifetime(&self) -> Lifetime {
        Lifetime {
            not_before: self.not_before,
            not_after: self.not_after,
            is_ca: self.is_ca,
        }
    }
}

impl Lifetime {
    fn length(self) -> Duration {
        (self.not_after - self.not_before).max(Duration::ZERO)
    }

    /// How long before its end the certificate is due for renewal.
    fn due_period(self) -> Duration {
        let limit = if self.is_ca {
            MAX_CA_DUE_PERIOD
        } else {
            MAX_DUE_PERIOD
        };
        limit.min(self.length() / 3)
    }

    /// How long before its end fabkube warns of the certificate: the user's `custom_period`, or
    /// else half of the due period, which leaves the other half to a scheduled renewal.
    pub fn warning_period(self, custom_period: Option<Duration>) -> Duration {
        custom_period.unwrap_or_else(|| self.due_period() / 2)
    }

    /// Whether the certificate has expired, or is within its [`Self::warning_period`].
    pub fn needs_warning(self, custom_period: Option<Duration>, now: OffsetDateTime) -> bool {
        self.not_after - now < self.warning_period(custom_period)
    }

    pub(crate) fn is_half_over(self, now: OffsetDateTime) -> bool {
        self.not_after - now <= self.length() / 2
    }
}

/// How long a certificate that has started `age` ago must still last, so that it is not due at
/// once.
pub(crate) fn min_time_left(age: Duration) -> Duration {
    age.min(MAX_DUE_PERIOD * 2)
}

/// A selection of certificates by their end. It is printed as its option, such as `--due`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateSelection {
    /// Certificates in the last third of their lifetime that have at most 90 days left. For a CA,
    /// that limit is a year.
    Due,
    /// Certificates that expire within this time.
    Expiring(Duration),
}

impl DateSelection {
    /// Whether a certificate is selected. An expired one always is.
    pub fn includes(self, lifetime: Lifetime, now: OffsetDateTime) -> bool {
        let period = match self {
            Self::Due => lifetime.due_period(),
            Self::Expiring(period) => period,
        };
        lifetime.not_after - now <= period
    }
}

impl fmt::Display for DateSelection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Due => f.write_str("--due"),
            Self::Expiring(period) => write!(f, "--expiring {}", Period(period)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_third_is_due_and_its_second_half_warns() {
        for (days, is_ca, due_hours) in [
            (30, false, 10 * 24),
            (90, false, 30 * 24),
            (365, false, 90 * 24),
            (3650, false, 90 * 24),
            (600, true, 200 * 24),
            (3650, true, 365 * 24),
        ] {
            let not_before = OffsetDateTime::UNIX_EPOCH;
            let not_after = not_before + Duration::days(days);
            let lifetime = Lifetime {
                not_before,
                not_after,
                is_ca,
            };
            let hours_before_end = |hours| not_after - Duration::hours(hours);

            assert!(!DateSelection::Due.includes(lifetime, hours_before_end(due_hours + 1)));
            assert!(DateSelection::Due.includes(lifetime, hours_before_end(due_hours)));
            assert!(!lifetime.needs_warning(None, hours_before_end(due_hours / 2)));
            assert!(lifetime.needs_warning(None, hours_before_end(due_hours / 2 - 1)));
            assert!(!lifetime.needs_warning(Some(Duration::DAY), hours_before_end(25)));
        }
    }
}
