//! Continues a copy after a lost connection.

use super::{Error, ProgressRef};
use fabkube_kubernetes::Backoff;
use std::time::Duration;

/// How long a copy may fail without getting any further. A node may be stopped meanwhile.
const MAX_TIME_WITHOUT_PROGRESS: Duration = Duration::from_secs(60);

/// How often a copy may fail without getting any further, however long that takes. One attempt at
/// a large file can outlast [`MAX_TIME_WITHOUT_PROGRESS`].
const MAX_FAILURES_WITHOUT_PROGRESS: usize = 5;

/// Whether a command in a pod may succeed later. A pod that is not found has been evicted, or is
/// being replaced.
pub(super) fn is_transient_in_pod(error: &fabkube_kubernetes::Error) -> bool {
    error.is_transient() || matches!(error, fabkube_kubernetes::Error::NotFound(_))
}

/// The attempts at one copy. There can be any number, as long as they get further.
#[derive(Default)]
pub(super) struct Retries {
    /// `None` before any failure.
    current_stall: Option<Stall>,
}

/// A series of failures between which a copy has not got any further.
struct Stall {
    work_done: u64,
    failures: usize,
    backoff: Backoff,
}

impl Retries {
    /// Waits until the next attempt is due. Returns `error` instead if it is permanent, or if
    /// `work_done` has not grown for too long. `work_done` can have any unit.
    pub(super) async fn wait_or_give_up(
        &mut self,
        error: Error,
        work_done: u64,
        reporter: ProgressRef<'_>,
    ) -> Result<(), Error> {
        let is_transient = match &error {
            Error::Cluster(error) => is_transient_in_pod(error),
            Error::Store(_) => true,
            _ => false,
        };
        if !is_transient {
            return Err(error);
        }

        if let Some(stall) = &self.current_stall
            && work_done > stall.work_done
        {
            self.current_stall = None;
        }
        let stall = self.current_stall.get_or_insert_with(|| {
            reporter.note(&format!("trying again: {error}"));
            Stall {
                work_done,
                failures: 0,
                backoff: Backoff::new(MAX_TIME_WITHOUT_PROGRESS),
            }
        });
        stall.failures += 1;

        let has_time_left = stall.backoff.wait_for_retry().await;
        // One attempt at a large file can use up all the time, so both limits must be reached.
        if !has_time_left && stall.failures >= MAX_FAILURES_WITHOUT_PROGRESS {
            return Err(error);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_copy_gives_up_only_without_progress() {
        let lost = || Error::Store("connection reset".to_owned());
        let mut retries = Retries::default();
        for progress in 0..1000 {
            retries
                .wait_or_give_up(lost(), progress, &())
                .await
                .unwrap();
        }
        tokio::time::sleep(MAX_TIME_WITHOUT_PROGRESS * 10).await;
        retries.wait_or_give_up(lost(), 999, &()).await.unwrap();

        let mut attempts = 0;
        while retries.wait_or_give_up(lost(), 999, &()).await.is_ok() {
            attempts += 1;
            assert!(attempts < 1000);
        }
    }
}
