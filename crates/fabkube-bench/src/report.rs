//! The result of a benchmark. Its JSON is the output of `bench -o json`.

use crate::tally::Failures;
use crate::{Bottleneck, Evidence, Tally};
use hdrhistogram::Histogram;
use serde::Serialize;
use std::collections::BTreeMap;

/// The maximum number of bars in the latency histogram.
const MAX_BUCKETS: u64 = 8;

/// What a benchmark has measured. Latencies are in milliseconds, and `None` without a sample.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BenchReport {
    /// The number of valid transactions, or of answered queries.
    #[serde(rename = "valid")]
    pub valid_calls: u64,
    /// The seconds from the start of the benchmark to the end of its last valid call.
    pub seconds: f64,
    /// Valid calls per second.
    pub rate: f64,
    /// The number of calls that failed, or ended as invalid transactions.
    pub failed: u64,
    /// The failed calls by cause, such as `timeout` or `MVCC_READ_CONFLICT`.
    pub failures: BTreeMap<String, Failures>,
    /// The number of requests that a concurrency limit refused, including those that were repeated.
    pub refused_requests: u64,
    /// The latency until a transaction was endorsed. `None` for queries.
    pub endorsement: Option<Latency>,
    /// The latency from endorsement until the orderers accepted a transaction. `None` for queries.
    pub ordering: Option<Latency>,
    /// The latency from acceptance by the orderers until the peer committed the block. `None` for
    /// queries.
    pub commit: Option<Latency>,
    /// The latency of whole calls. `None` if no call was completed.
    pub total: Option<Latency>,
    /// The distribution of the total latency in buckets of equal width, the fastest first.
    pub histogram: Vec<LatencyBucket>,
    /// The number and sizes of the blocks with the benchmark's transactions; `None` without any.
    pub blocks: Option<BlockStatistics>,
    /// The bottleneck of the network; `None` if none could be identified.
    pub limit: Option<Bottleneck>,
}

/// The mean, percentiles and maximum of a latency, in milliseconds.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Latency {
    pub mean: f64,
    pub p50: f64,
    pub p90: f64,
    pub p99: f64,
    pub max: f64,
}

/// A bar of the latency histogram: the calls that took longer than those of the previous bar, and
/// at most `up_to` milliseconds.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LatencyBucket {
    /// The upper bound of the bucket, in milliseconds.
    pub up_to: f64,
    pub calls: u64,
}

/// The blocks with transactions of the benchmark. Sizes count only these transactions.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BlockStatistics {
    pub count: usize,
    /// The mean number of the benchmark's transactions in a block.
    pub mean_size: f64,
    /// The largest number of the benchmark's transactions in a block.
    pub max_size: u64,
}

impl BenchReport {
    pub fn new(tally: &Tally, evidence: &Evidence) -> Self {
        let seconds = tally.elapsed.as_secs_f64();
        let committed_calls = tally.completed_calls();
        let block_count = tally.calls_by_block.len();
        let max_calls_per_block = tally.calls_by_block.values().max();
        let blocks = max_calls_per_block.map(|&max_size| BlockStatistics {
            count: block_count,
            mean_size: committed_calls as f64 / block_count as f64,
            max_size,
        });

        Self {
            valid_calls: tally.valid_calls,
            seconds,
            rate: tally.valid_calls as f64 / seconds.max(f64::EPSILON),
            failed: tally.failed_calls(),
            failures: tally.failures.clone(),
            refused_requests: tally.refused_requests,
            endorsement: Latency::from_histogram(&tally.endorsement_latency),
            ordering: Latency::from_histogram(&tally.ordering_latency),
            commit: Latency::from_histogram(&tally.commit_latency),
            total: Latency::from_histogram(&tally.total_latency),
            histogram: latency_buckets(&tally.total_latency),
            blocks,
            limit: Bottleneck::find(tally, evidence),
        }
    }
}

impl Latency {
    fn from_histogram(histogram: &Histogram<u64>) -> Option<Self> {
        let latency_at = |quantile| milliseconds(histogram.value_at_quantile(quantile));
        (!histogram.is_empty()).then(|| Self {
            mean: histogram.mean().trunc() / 1000.0,
            p50: latency_at(0.5),
            p90: latency_at(0.9),
            p99: latency_at(0.99),
            max: latency_at(1.0),
        })
    }
}

/// Bars of equal width from the fastest to the slowest call.
fn latency_buckets(histogram: &Histogram<u64>) -> Vec<LatencyBucket> {
    let min_latency = histogram.min();
    let bucket_width = histogram.max().saturating_sub(min_latency) / MAX_BUCKETS + 1;

    let mut buckets = Vec::new();
    for recorded in histogram.iter_recorded() {
        let latency = recorded.value_iterated_to();
        let bucket_index = (latency - min_latency) / bucket_width;
        while buckets.len() as u64 <= bucket_index {
            let bucket_start = min_latency + buckets.len() as u64 * bucket_width;
            buckets.push(LatencyBucket {
                up_to: milliseconds(bucket_start + bucket_width),
                calls: 0,
            });
        }
        // Values come in ascending order, so this one belongs in the last bucket.
        if let Some(bucket) = buckets.last_mut() {
            bucket.calls += recorded.count_at_value();
        }
    }
    buckets
}

fn milliseconds(microseconds: u64) -> f64 {
    microseconds as f64 / 1000.0
}

#[cfg(test)]
#[expect(clippy::float_cmp, reason = "these numbers are exact")]
mod tests {
    use super::*;
    use crate::CallTimes;
    use fabric_client::deliver::Commit;
    use fabric_proto::block::ValidationCode;
    use std::time::Duration;

    #[test]
    fn only_valid_transactions_count_for_the_rate() {
        let mut tally = Tally::default();
        for (block, code, milliseconds) in [(5, 0, 100), (5, 11, 100), (6, 0, 900)] {
            let times = CallTimes {
                until_endorsed: Duration::from_millis(10),
                until_submitted: Duration::from_millis(30),
                until_ended: Duration::from_millis(milliseconds),
            };
            let code = ValidationCode(code);
            tally.count_completed(times, Some(Commit { block, code }), Duration::from_secs(4));
        }
        tally.count_unseen_commit("ab", None);

        let report = BenchReport::new(&tally, &Evidence::default());
        assert_eq!(
            (report.valid_calls, report.rate, report.failed),
            (2, 0.5, 2)
        );
        assert_eq!(report.failures["MVCC_READ_CONFLICT"].calls, 1);
        assert_eq!(report.ordering.unwrap().p50.round(), 20.0);
        assert_eq!(report.blocks.unwrap().mean_size, 1.5);
        let bars: Vec<_> = report.histogram.iter().map(|bar| bar.calls).collect();
        assert_eq!(bars, [2, 0, 0, 0, 0, 0, 0, 1]);
    }

    #[test]
    fn run_without_an_answer_has_no_figures() {
        let report = BenchReport::new(&Tally::default(), &Evidence::default());
        assert_eq!(report.rate, 0.0);
        assert!(report.total.is_none() && report.histogram.is_empty() && report.limit.is_none());
    }
}
