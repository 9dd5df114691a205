//! Waits between attempts, as [`retry`] says.

use fabkube_reconcile::retry;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Paces repeated attempts at an operation, up to a time limit.
pub struct Backoff {
    started_at: Instant,
    limit: Duration,
}

impl Backoff {
    /// Starts the clock. Once `limit` has passed, [`Self::wait_for_retry`] allows no further
    /// attempt.
    pub fn new(limit: Duration) -> Self {
        Self {
            started_at: Instant::now(),
            limit,
        }
    }

    /// The time since the first attempt began.
    pub fn elapsed(&self) -> Duration {
        self.started_at.elapsed()
    }

    /// Waits until the next attempt is due. Returns false at once if the time is up.
    pub async fn wait_for_retry(&self) -> bool {
        let has_time = self.elapsed() < self.limit;
        if has_time {
            sleep(retry::delay(self.elapsed())).await;
        }
        has_time
    }
}
