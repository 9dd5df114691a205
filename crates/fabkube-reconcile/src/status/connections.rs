//! Finds peers that are ready but cut off, as by a network policy. Their logs are the only evidence
//! that costs nothing: a call of a chaincode that cannot start would stall the peer's commits.

use super::{Cause, Status};
use crate::Observed;
use crate::observed::{ObservedWorkload, PodState};
use fabkube_diagnostics::{advice, command};
use fabkube_network::parse_go_duration;
use fabkube_pipeline::desired::{Desired, NamespacedName, ProjectFacts};
use std::collections::{BTreeMap, BTreeSet};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

/// The texts that precede the address of an unreachable orderer: that of Fabric 2 and 3
/// (`blocksprovider`), and that of 1.4 (`core/comm/producer.go`).
const ORDERER_FAILURES: [&str; 2] = [
    "Could not connect to ordering service",
    "Failed connecting to {",
];
/// Fabric 2 logs the first when it has connected, and Fabric 3 the second.
const ORDERER_SUCCESSES: [&str; 2] = [
    "Pulling next blocks from ordering service",
    "BlockReceiver starting",
];
/// The texts that precede the pause before a peer's next attempt, with Raft and with BFT.
const RETRY_ANNOUNCEMENTS: [&str; 2] = ["Attempt to re-connect in ", "going to retry in "];
/// The text of fabric `core/chaincode/extcc/extcc_handler.go`.
const CHAINCODE_FAILURE: &str = "error cannot create connection for ";

/// How long after a pod has become ready calls can still fail, because they had begun before.
const SETTLING_TIME: Duration = Duration::seconds(30);
/// How long a failure counts as recent.
const RECENT_TIME: Duration = Duration::minutes(5);

/// The logs in which [`Status::check_connections`] looks for failures.
pub struct PeerLogs {
    /// The last lines of each peer, each beginning with its time in RFC 3339.
    pub lines: BTreeMap<NamespacedName, Vec<String>>,
    /// When the logs were read.
    pub time: OffsetDateTime,
}

impl Status {
    /// Warns of each peer that has recently and repeatedly failed to reach orderers or chaincode
    /// servers while these were ready.
    pub fn check_connections(
        &mut self,
        desired: &Desired,
        project: &ProjectFacts,
        observed: &Observed,
        logs: &PeerLogs,
    ) {
        for (peer, lines) in &logs.lines {
            let mut unreachable = BTreeSet::new();
            let outage = ongoing_orderer_outage(lines, logs.time);
            // A peer tries the orderers in turn, so their failures count together.
            let mut orderer_failures = Vec::new();
            for orderer in desired.orderers() {
                let Some(workload) = observed.workloads.get(&orderer.key) else {
                    continue;
                };
                let own_address = format!("{}:", orderer.host);
                let external_address = project.external_addresses.get(&orderer.key);
                let failures = outage.iter().filter(|line| {
                    is_failure_to_reach(line, &own_address)
                        || external_address
                            .is_some_and(|address| is_failure_to_reach(line, address))
                });
                for time in times_while_ready(workload, failures) {
                    orderer_failures.push(time);
                    unreachable.insert(orderer.key.name.as_str());
                }
            }
            if !is_repeated(&orderer_failures) {
                unreachable.clear();
            }

            for (server, workload) in &observed.workloads {
                let failures = lines.iter().filter(|line| {
                    line.contains(CHAINCODE_FAILURE)
                        && line.contains(&format!(" to {}.", server.name))
                });
                let mut times = times_while_ready(workload, failures);
                times.retain(|time| logs.time - *time <= RECENT_TIME);
                if workload.package_id.is_some() && is_repeated(&times) {
                    unreachable.insert(server.name.as_str());
                }
            }
            if unreachable.is_empty() {
                continue;
            }

            let message = format!(
                "its log shows recent failures to reach pods that were ready: {}",
                fabkube_diagnostics::words::list_at_most(3, unreachable.iter())
            );
            let help = advice!(
                "check that network policies allow this egress and ingress (`fabkube explain security`); {} \
                 shows the errors",
                command::on_cluster(format!("logs {}", peer.name))
            );
            self.add_warning(
                vec![peer.name.clone()],
                Cause::CutOff.finding(message, help),
            );
        }
    }
}

/// The lines since a peer's last connection to an orderer; none if it no longer tries to connect.
/// Fabric logs a success only at some levels, and `peer.config` can allow long pauses between
/// attempts, so an outage ends when the next attempt is overdue.
fn ongoing_orderer_outage(lines: &[String], now: OffsetDateTime) -> &[String] {
    let outage = lines
        .rsplit(|line| ORDERER_SUCCESSES.iter().any(|text| line.contains(text)))
        .next()
        .unwrap_or_default();
    let is_ongoing = outage.iter().any(|line| {
        let is_failure = ORDERER_FAILURES.iter().any(|text| line.contains(text));
        let pause = announced_pause(line).or(is_failure.then_some(Duration::ZERO));
        pause
            .zip(time_of(line))
            .is_some_and(|(pause, time)| now - time <= pause + RECENT_TIME)
    });
    if is_ongoing { outage } else { &[] }
}

/// The pause before the next attempt to reach an orderer, if `line` announces one.
fn announced_pause(line: &str) -> Option<Duration> {
    let (_, rest) = RETRY_ANNOUNCEMENTS
        .iter()
        .find_map(|text| line.split_once(text))?;
    let pause = rest.split([',', ' ', '"']).next()?;
    parse_go_duration(pause).ok().map(Duration::nanoseconds)
}

/// Whether `line` reports a failed connection to an orderer whose address begins with `address`.
fn is_failure_to_reach(line: &str, address: &str) -> bool {
    ORDERER_FAILURES.iter().any(|text| line.contains(text))
        && ['\'', '{']
            .iter()
            .any(|opening| line.contains(&format!("{opening}{address}")))
}

fn time_of(line: &str) -> Option<OffsetDateTime> {
    OffsetDateTime::parse(line.split(' ').next()?, &Rfc3339).ok()
}

/// The times of those `failures` that a peer has logged since a workload became ready.
fn times_while_ready<'a>(
    workload: &ObservedWorkload,
    failures: impl Iterator<Item = &'a String>,
) -> Vec<OffsetDateTime> {
    let ready_since = workload
        .pods
        .iter()
        .filter(|pod| pod.state == PodState::Ready)
        .filter_map(|pod| pod.ready_since)
        .max();
    failures
        .filter_map(|line| time_of(line))
        .filter(|time| ready_since.is_some_and(|since| *time - since > SETTLING_TIME))
        .collect()
}

/// Whether at least two attempts have failed. One attempt can log several lines, so those within
/// the same second count once.
fn is_repeated(failures: &[OffsetDateTime]) -> bool {
    let first = failures.iter().min();
    first
        .zip(failures.iter().max())
        .is_some_and(|(first, last)| *last - *first >= Duration::SECOND)
}
