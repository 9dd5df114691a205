//! The one policy for failures that can pass, and for everything that is polled.

use std::time::Duration;

/// How long a failure may last before it counts as permanent. API servers restart, and pods crash
/// once if they start before their database.
pub const RETRY_TIME_LIMIT: Duration = Duration::from_secs(20);

/// The shortest pause between two attempts.
pub const MIN_DELAY: Duration = Duration::from_millis(200);

/// The pause before the next attempt, if the first one was `elapsed` ago. It grows, because on a
/// busy machine, questions slow down what they wait for.
pub fn delay(elapsed: Duration) -> Duration {
    (elapsed / 4).clamp(MIN_DELAY, Duration::from_millis(1500))
}
