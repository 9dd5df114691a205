//! The time at which certificates are issued and checked. Tests set it, because their committed
//! certificates are only valid for ten years.
//!
//! Leases, logs and transactions always use the machine's clock.

use std::sync::OnceLock;
use time::OffsetDateTime;

static FIXED_TIME: OnceLock<OffsetDateTime> = OnceLock::new();

/// The machine's time in UTC, unless a test has called [`set`].
pub fn now() -> OffsetDateTime {
    FIXED_TIME
        .get()
        .copied()
        .unwrap_or_else(OffsetDateTime::now_utc)
}

/// Stops the clock of this process at `time`. Only the first call has an effect.
pub fn set(time: OffsetDateTime) {
    FIXED_TIME.get_or_init(|| time);
}
