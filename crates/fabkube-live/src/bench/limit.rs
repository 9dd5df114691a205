//! Names what limits a network: refusals and conflicts if they are common, and otherwise the place
//! where calls spend most of their time.

use super::Tally;
use fabkube_generate::channel::Outline;
use fabkube_model::advice::Advice;
use fabkube_model::{advice, command};
use fabric_client::operations::NodeMetrics;
use serde::Serialize;

/// The ratio of refusals to calls from which a concurrency limit is named as the bottleneck.
const MANY_REFUSALS: f64 = 0.01;
/// The share of all calls from which key conflicts are named as the bottleneck.
const MANY_CONFLICTS: f64 = 0.1;

/// The channel configuration and the peers' metrics, which help to find a benchmark's bottleneck.
#[derive(Clone, Debug, Default)]
pub struct Evidence {
    pub channel: String,
    /// A summary of the channel's configuration, including its batch size and batch timeout.
    pub config: Outline,
    /// The metrics of the peers that answered before and after the benchmark, and did not restart
    /// in between.
    pub peers: Vec<PeerMetrics>,
}

/// A peer's metrics before and after the benchmark.
#[derive(Clone, Debug)]
pub struct PeerMetrics {
    before: NodeMetrics,
    after: NodeMetrics,
}

/// The bottleneck that a benchmark has found, with its description and remedy.
#[derive(Clone, Debug, Serialize)]
pub struct Limit {
    pub cause: LimitCause,
    /// The bottleneck in words, with the figure that shows it.
    pub message: String,
    pub help: Advice,
}

/// The kind of bottleneck that a benchmark has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LimitCause {
    /// Transactions wait for the timeout of blocks that do not fill up.
    BatchTimeout,
    /// Peers refuse requests above one of their concurrency limits.
    ConcurrencyLimit,
    /// Many transactions are invalid because of MVCC or phantom read conflicts.
    KeyConflicts,
    /// Calls spend most of their time reading and writing the state database.
    StateDatabase,
    /// Calls spend most of their time in the chaincode's own code.
    Chaincode,
    /// Calls spend most of their time between `fabkube bench` and the gateway.
    Connection,
    /// The work of peers and orderers that no setting avoids, such as checking signatures.
    Nodes,
}

impl PeerMetrics {
    /// Pairs a peer's metrics from before and after the benchmark. `None` if the peer has restarted
    /// in between, which resets its counters.
    pub fn new(before: NodeMetrics, after: NodeMetrics) -> Option<Self> {
        let start = |metrics: &NodeMetrics| metrics.total("process_start_time_seconds", &[]);
        ((start(&before) - start(&after)).abs() < 1.0).then_some(Self { before, after })
    }
}

impl Evidence {
    /// How much a metric has grown, at all peers together.
    fn growth(&self, metric: &str, labels: &[(&str, &str)]) -> f64 {
        self.peers
            .iter()
            .map(|peer| peer.after.total(metric, labels) - peer.before.total(metric, labels))
            .sum()
    }

    /// The seconds that a histogram has gained for the channel.
    fn seconds(&self, histogram: &str) -> f64 {
        self.growth(&format!("{histogram}_sum"), &[("channel", &self.channel)])
    }

    /// The total seconds and the number of successful requests to a method of the gateway.
    fn gateway(&self, method: &str) -> Requests {
        let labels = [
            ("service", "gateway_Gateway"),
            ("method", method),
            ("code", "OK"),
        ];
        Requests {
            seconds: self.growth("grpc_server_unary_request_duration_sum", &labels),
            count: self.growth("grpc_server_unary_request_duration_count", &labels),
        }
    }
}

#[derive(Clone, Copy)]
struct Requests {
    seconds: f64,
    count: f64,
}

impl Requests {
    fn mean(self) -> f64 {
        ratio(self.seconds, self.count)
    }
}

impl Limit {
    /// Finds the bottleneck of a benchmark. `None` if no call has ended, or if the peers' metrics
    /// would be needed and are missing.
    pub(super) fn find(tally: &Tally, evidence: &Evidence) -> Option<Self> {
        let calls = (tally.valid + tally.failed()) as f64;
        if let Some(limit) = tally.exceeded
            && tally.refusals as f64 >= calls * MANY_REFUSALS
        {
            return Some(Self {
                cause: LimitCause::ConcurrencyLimit,
                message: format!(
                    "`{}: {}` of a peer, which has refused {} requests",
                    limit.key, limit.requests, tally.refusals
                ),
                help: advice!(
                    "send fewer calls at once; or, if the peers have CPU to spare, set \
                     `peer.config.peer.limits.concurrency.{}` to {} in values.yaml",
                    limit.key,
                    limit.requests.saturating_mul(4)
                ),
            });
        }
        let conflicts = ratio(tally.conflicts as f64, calls);
        if conflicts >= MANY_CONFLICTS {
            return Some(Self::new(LimitCause::KeyConflicts, conflicts, evidence));
        }

        let total = tally.total.mean() / 1e6;
        let all = times(tally, evidence).into_iter();
        let (cause, seconds) = all.max_by(|one, other| one.1.total_cmp(&other.1))?;
        (seconds > 0.0).then(|| Self::new(cause, ratio(seconds, total), evidence))
    }

    fn new(cause: LimitCause, share: f64, evidence: &Evidence) -> Self {
        let config = &evidence.config;
        let percent = format!("{:.0}%", share.min(1.0) * 100.0);
        let place = match cause {
            LimitCause::BatchTimeout => Some("the batch timeout"),
            LimitCause::KeyConflicts => None,
            LimitCause::StateDatabase => Some("the state database"),
            LimitCause::Chaincode => Some("the chaincode"),
            LimitCause::Connection => Some("this command's connection through the API server"),
            LimitCause::Nodes | LimitCause::ConcurrencyLimit => {
                Some("the work of peers and orderers")
            }
        };
        let message = match place {
            Some(place) => format!("{place}, where calls spend {percent} of their time"),
            None => format!("key conflicts, which invalidate {percent} of the calls"),
        };

        let has_couchdb = evidence.growth("couchdb_processing_time_count", &[]) != 0.0;
        let help = match cause {
            LimitCause::BatchTimeout => advice!(
                "the channel has `{}: {}`; halve it in configtx.yaml, and run {}",
                config.batch_timeout_key(),
                config.batch_timeout,
                command::apply()
            ),
            LimitCause::KeyConflicts => {
                advice!(
                    "spread the calls over more keys; {} lists the conflicts",
                    command::on_cluster("ledger blocks --invalid")
                )
            }
            LimitCause::StateDatabase if has_couchdb => {
                advice!(
                    "give CouchDB more CPU (`couchdb.resources`) or a faster disk; for a new \
                     network without rich queries, set `peer.stateDatabase` to `leveldb` in \
                     values.yaml"
                )
            }
            LimitCause::StateDatabase => {
                advice!(
                    "write less in each call, or choose faster disks with `peer.storage.className`"
                )
            }
            LimitCause::Chaincode => {
                advice!(
                    "profile the function; if pods lack CPU, raise `chaincode.resources` and \
                     `peer.resources` in values.yaml"
                )
            }
            LimitCause::Connection => {
                advice!(
                    "applications in the cluster do not have this delay; run `fabkube bench` \
                     closer to it, on an idle machine"
                )
            }
            LimitCause::Nodes | LimitCause::ConcurrencyLimit => {
                advice!(
                    "give them more CPU with `peer.resources` and `orderer.resources` in \
                     values.yaml, or faster disks"
                )
            }
        };
        Self {
            cause,
            message,
            help,
        }
    }
}

/// Divides the seconds of a mean call among their causes. The metrics are those of Fabric's
/// `docs/source/metrics_reference.rst`.
fn times(tally: &Tally, evidence: &Evidence) -> Vec<(LimitCause, f64)> {
    let total = tally.total.mean() / 1e6;
    let batch = batch_wait(tally, evidence);
    let endorsements = evidence.gateway(if tally.blocks.is_empty() {
        "Evaluate"
    } else {
        "Endorse"
    });
    if endorsements.count < tally.total.len() as f64 / 2.0 {
        // The gateway's metrics are missing, so only an obvious cause can be named.
        if batch > total / 2.0 {
            return vec![(LimitCause::BatchTimeout, batch)];
        }
        return Vec::new();
    }

    // Endorsers can work side by side, so their times can add up to more than the gateway's.
    let proposals = evidence.seconds("endorser_proposal_duration");
    let endorsing = proposals.min(endorsements.seconds) / endorsements.count;
    let shim_requests = evidence.seconds("chaincode_shim_request_duration");
    let in_shim = ratio(shim_requests, proposals).min(1.0);
    // A proposal also waits while its peer writes a block to the database (fabric
    // `lockbased_txmgr.go`, commitRWLock).
    let storing = evidence.seconds("ledger_statedb_commit_time");
    let peer_seconds = evidence.peers.len() as f64 * tally.elapsed.as_secs_f64();
    let locked = ratio(storing, peer_seconds).min(1.0);
    let reading = endorsing * (in_shim + (1.0 - in_shim) * locked);

    // A block also waits for those before it, which are slow for the same reasons.
    let waiting = evidence.gateway("CommitStatus").mean();
    let batch = batch.min(waiting);
    let versions = [("function_name", "BatchRetrieveDocumentMetadata")];
    let in_database = storing + evidence.growth("couchdb_processing_time_sum", &versions);
    let committing = evidence.seconds("gossip_state_commit_duration");
    let updating = (waiting - batch) * ratio(in_database, committing).min(1.0);

    let in_gateway = endorsements.mean() + evidence.gateway("Submit").mean() + waiting;
    vec![
        (LimitCause::BatchTimeout, batch),
        (LimitCause::StateDatabase, reading + updating),
        (LimitCause::Chaincode, endorsing - reading),
        (LimitCause::Connection, total - in_gateway),
        (LimitCause::Nodes, in_gateway - batch - updating - endorsing),
    ]
}

/// The seconds that a mean transaction waits for the timeout of its block.
fn batch_wait(tally: &Tally, evidence: &Evidence) -> f64 {
    let timeout =
        fabkube_model::network::duration(&evidence.config.batch_timeout).unwrap_or(0) as f64 / 1e9;
    let blocks = tally.blocks.len() as f64;
    let full = u64::from(evidence.config.batch_size);
    let in_full_blocks: u64 = tally.blocks.values().filter(|size| **size >= full).sum();
    // If blocks come faster than the timeout allows, orderers cut them by their size in bytes.
    if blocks == 0.0 || (blocks - 1.0) * timeout > tally.elapsed.as_secs_f64() * 1.1 {
        return 0.0;
    }
    let share = 1.0 - ratio(in_full_blocks as f64, tally.total.len() as f64);
    share * timeout.min(tally.commit.mean() / 1e6)
}

/// Divides two numbers. Returns 0 unless the divisor is positive.
fn ratio(part: f64, whole: f64) -> f64 {
    if whole > 0.0 { part / whole } else { 0.0 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::Times;
    use fabric_client::Error;
    use fabric_client::deliver::Commit;
    use fabric_proto::block::ValidationCode;
    use std::time::Duration;

    /// One call of 10 seconds.
    fn tally(code: ValidationCode) -> Tally {
        let mut tally = Tally::default();
        let ended = Duration::from_secs(10);
        let times = Times {
            endorsed: Duration::ZERO,
            submitted: Duration::ZERO,
            ended,
        };
        tally.complete(times, Some(Commit { block: 1, code }), ended);
        tally
    }

    /// The numbers are the seconds of one call at the peer.
    fn evidence(batch_timeout: &str, [proposal, shim, commit, database]: [f64; 4]) -> Evidence {
        let mut text = String::new();
        for (method, seconds) in [("Endorse", proposal), ("CommitStatus", commit)] {
            for (part, value) in [("sum", seconds), ("count", 1.0)] {
                text += &format!(
                    "grpc_server_unary_request_duration_{part}{{code=\"OK\",method=\"{method}\",\
                     service=\"gateway_Gateway\"}} {value}\n"
                );
            }
        }
        for (metric, seconds) in [
            ("endorser_proposal_duration", proposal),
            ("chaincode_shim_request_duration", shim),
            ("gossip_state_commit_duration", commit),
            ("ledger_statedb_commit_time", database),
        ] {
            text += &format!("{metric}_sum{{channel=\"c\"}} {seconds}\n");
        }
        Evidence {
            channel: "c".into(),
            config: Outline {
                batch_timeout: batch_timeout.into(),
                batch_size: 500,
                ..Outline::default()
            },
            peers: PeerMetrics::new(NodeMetrics::default(), NodeMetrics(text))
                .into_iter()
                .collect(),
        }
    }

    fn cause(tally: &Tally, evidence: &Evidence) -> Option<LimitCause> {
        Limit::find(tally, evidence).map(|limit| limit.cause)
    }

    #[test]
    fn limit_is_where_calls_spend_most_time() {
        for (batch_timeout, seconds, expected) in [
            ("8s", [1.0, 0.0, 9.0, 0.0], LimitCause::BatchTimeout),
            ("1s", [9.0, 1.0, 1.0, 0.0], LimitCause::Chaincode),
            ("1s", [9.0, 8.0, 1.0, 0.0], LimitCause::StateDatabase),
            ("1s", [1.0, 0.0, 9.0, 7.0], LimitCause::StateDatabase),
            ("1s", [1.0, 0.0, 9.0, 1.0], LimitCause::Nodes),
            ("1s", [1.0, 0.0, 1.0, 0.0], LimitCause::Connection),
        ] {
            let evidence = evidence(batch_timeout, seconds);
            assert_eq!(
                cause(&tally(ValidationCode::VALID), &evidence),
                Some(expected)
            );
        }
    }

    #[test]
    fn full_blocks_do_not_wait_for_the_timeout() {
        let mut evidence = evidence("8s", [0.0, 0.0, 10.0, 0.0]);
        evidence.config.batch_size = 1;
        assert_eq!(
            cause(&tally(ValidationCode::VALID), &evidence),
            Some(LimitCause::Nodes)
        );
    }

    #[test]
    fn refusals_and_conflicts_need_no_metrics() {
        let evidence = Evidence::default();
        assert_eq!(cause(&tally(ValidationCode::VALID), &evidence), None);
        let mut tally = tally(ValidationCode::MVCC_READ_CONFLICT);
        assert_eq!(cause(&tally, &evidence), Some(LimitCause::KeyConflicts));

        let text = "too many requests for /gateway.Gateway, exceeding concurrency limit (500)";
        tally.fail(&Error::Unavailable(text.into()));
        let help = Limit::find(&tally, &evidence)
            .unwrap()
            .help
            .without_options();
        assert!(
            help.contains("concurrency.gatewayService` to 2000"),
            "{help}"
        );
    }

    #[test]
    fn metrics_of_a_restarted_peer_are_dropped() {
        let started = |at| NodeMetrics(format!("process_start_time_seconds {at}\n"));
        assert!(PeerMetrics::new(started(100), started(160)).is_none());
    }
}
