//! Counts the outcomes of calls while a benchmark runs.

use fabric_client::Error;
use fabric_client::deliver::Commit;
use fabric_client::error::ConcurrencyLimit;
use fabric_proto::block::ValidationCode;
use hdrhistogram::Histogram;
use std::collections::BTreeMap;
use std::time::Duration;

/// When each phase of a call ended, since the call was due. A query has only the first phase, so
/// its times are equal.
#[derive(Clone, Copy, Debug)]
pub struct CallTimes {
    /// The time from when the call was due until it was endorsed.
    pub until_endorsed: Duration,
    /// The time from when the call was due until the orderers accepted it.
    pub until_submitted: Duration,
    /// The time from when the call was due until its commit, or the answer to a query.
    pub until_ended: Duration,
}

/// The outcomes of a benchmark's calls so far. Histograms are in microseconds, and also cover
/// invalid transactions.
#[derive(Clone, Debug)]
pub struct Tally {
    /// The number of valid transactions, or of answered queries.
    pub valid_calls: u64,
    /// The time from the start of the benchmark to the end of its last valid call.
    pub elapsed: Duration,
    /// The microseconds until each transaction was endorsed.
    pub(crate) endorsement_latency: Histogram<u64>,
    /// The microseconds from each endorsement until the orderers accepted the transaction.
    pub(crate) ordering_latency: Histogram<u64>,
    /// The microseconds from acceptance by the orderers until each transaction was committed.
    pub(crate) commit_latency: Histogram<u64>,
    /// The microseconds that each completed call took as a whole.
    pub(crate) total_latency: Histogram<u64>,
    /// The number of the benchmark's transactions in each block, by block number.
    pub(crate) calls_by_block: BTreeMap<u64, u64>,
    /// The failed calls by cause, such as `timeout` or `MVCC_READ_CONFLICT`.
    pub(crate) failures: BTreeMap<String, Failures>,
    /// The number of transactions that were invalid because of an MVCC or phantom read conflict.
    pub(crate) conflicts: u64,
    /// The number of requests that a concurrency limit refused, including those that were repeated.
    pub(crate) refused_requests: u64,
    /// The concurrency limit that last refused a request, if any did.
    pub(crate) exceeded_limit: Option<ConcurrencyLimit>,
}

/// The calls that failed for one cause.
#[derive(Clone, Debug, Default, serde::Serialize)]
pub struct Failures {
    pub calls: u64,
    /// The message of the first such error; empty if the cause says everything.
    pub example: String,
}

impl Default for Tally {
    #[expect(clippy::expect_used, reason = "the precision is a valid constant")]
    fn default() -> Self {
        let significant_digits = 3;
        let histogram = Histogram::new(significant_digits).expect("at most 5 digits");
        Self {
            valid_calls: 0,
            elapsed: Duration::ZERO,
            endorsement_latency: histogram.clone(),
            ordering_latency: histogram.clone(),
            commit_latency: histogram.clone(),
            total_latency: histogram,
            calls_by_block: BTreeMap::new(),
            failures: BTreeMap::new(),
            conflicts: 0,
            refused_requests: 0,
            exceeded_limit: None,
        }
    }
}

impl Tally {
    /// Counts an answered query, or a transaction with its commit.
    pub fn count_completed(
        &mut self,
        times: CallTimes,
        commit: Option<Commit>,
        since_run_start: Duration,
    ) {
        record_latency(&mut self.total_latency, times.until_ended);
        let Some(Commit { block, code }) = commit else {
            // Queries are not committed.
            self.count_valid(since_run_start);
            return;
        };

        record_latency(&mut self.endorsement_latency, times.until_endorsed);
        let ordering_time = times.until_submitted.saturating_sub(times.until_endorsed);
        record_latency(&mut self.ordering_latency, ordering_time);
        let commit_time = times.until_ended.saturating_sub(times.until_submitted);
        record_latency(&mut self.commit_latency, commit_time);
        *self.calls_by_block.entry(block).or_default() += 1;

        if code == ValidationCode::VALID {
            self.count_valid(since_run_start);
            return;
        }

        if matches!(
            code,
            ValidationCode::MVCC_READ_CONFLICT | ValidationCode::PHANTOM_READ_CONFLICT
        ) {
            self.conflicts += 1;
        }
        // A validation code comes without an error message to show as an example.
        self.count_failure(&code.to_string(), String::new);
    }

    fn count_valid(&mut self, elapsed: Duration) {
        self.valid_calls += 1;
        self.elapsed = elapsed;
    }

    /// Counts a call that no orderer has accepted.
    pub fn count_error(&mut self, error: &Error) {
        // A refusal counts both as a refused request and as a failed call.
        self.count_if_refusal(error);
        if error.exceeded_limit().is_some() {
            self.count_failure("refused by a concurrency limit", || error.to_string());
            return;
        }

        let cause = match error {
            Error::Chaincode(_) => "error of the chaincode",
            Error::Crashed(_) => "crash of the chaincode",
            Error::Disagreement(_) => "endorsers disagree",
            Error::NoRoute(_) | Error::Connection(_) => "no connection",
            Error::Timeout(_) => "timeout",
            Error::Unavailable(_) | Error::NoEndorsers(_) => "nodes unavailable",
            _ => "other error",
        };
        self.count_failure(cause, || error.to_string());
    }

    /// Counts a transaction that was sent, and may or may not be committed. `error` is the last
    /// one of its requests.
    pub fn count_unseen_commit(&mut self, id: &str, error: Option<Error>) {
        let reason = error.map_or("no block has it".to_owned(), |error| error.to_string());
        self.count_failure("commit not seen", || format!("transaction {id}: {reason}"));
    }

    /// Counts a refusal if a concurrency limit caused this error. The call does not count as
    /// failed, because its request may be repeated.
    pub fn count_if_refusal(&mut self, error: &Error) {
        if let Some(limit) = error.exceeded_limit() {
            self.refused_requests += 1;
            self.exceeded_limit = Some(limit);
        }
    }

    /// The number of answered queries and committed transactions, including invalid ones.
    pub(crate) fn completed_calls(&self) -> u64 {
        self.total_latency.len()
    }

    /// The number of calls that failed, or ended as invalid transactions.
    pub fn failed_calls(&self) -> u64 {
        self.failures.values().map(|failures| failures.calls).sum()
    }

    fn count_failure(&mut self, cause: &str, example: impl FnOnce() -> String) {
        let failures = self
            .failures
            .entry(cause.to_owned())
            .or_insert_with(|| Failures {
                calls: 0,
                example: example(),
            });
        failures.calls += 1;
    }
}

fn record_latency(histogram: &mut Histogram<u64>, time: Duration) {
    // The histogram grows as needed, so recording fails only for times of thousands of years.
    let _ = histogram.record(microseconds(time));
}

pub(crate) fn microseconds(time: Duration) -> u64 {
    time.as_micros().try_into().unwrap_or(u64::MAX)
}
