//! Finds peers that are ready but cut off, as by a network policy. Their logs are the only evidence
//! that costs nothing: a call of a chaincode that cannot start would stall the peer's commits.

use super::{Cause, Finding, FindingSeverity, Health, Status};
use crate::Observed;
use crate::observed::{ObservedWorkload, PodState};
use fabkube_desired::{Desired, DesiredChannel, NamespacedName, ProjectFacts};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};
use fabkube_network::parse_go_duration;
use fabric_client::symptom::logged_channel;
use std::collections::{BTreeMap, BTreeSet};
use std::slice;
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
/// The text of fabric `internal/pkg/gateway/submit.go`.
const SUBMIT_FAILURE: &str = "Error sending transaction to orderer";

/// How long after a pod has become ready calls can still fail, because they had begun before.
const SETTLING_TIME: Duration = Duration::seconds(30);
/// How long a failure counts as recent.
const RECENT_TIME: Duration = Duration::minutes(5);
/// The longest time between two failures of a peer that keeps trying: fabkube's pause of 10
/// seconds, and several connection timeouts of 3.
const MAX_TIME_BETWEEN_FAILURES: Duration = Duration::seconds(30);

/// The logs in which [`Status::check_connections`] looks for failures.
pub struct PeerLogs {
    /// The last lines of each peer, each beginning with its time in RFC 3339.
    pub lines: BTreeMap<NamespacedName, Vec<String>>,
    /// When the logs were read, by the cluster's clock.
    pub time: OffsetDateTime,
}

impl Status {
    /// Makes an error of the finding that gateways know earlier orderers, if one of these gateways
    /// has recently failed to send a transaction.
    fn escalate_old_orderers(&mut self, logs: &PeerLogs) {
        let is_recent_failure = |line: &&String| {
            line.contains(SUBMIT_FAILURE)
                && time_of(line).is_some_and(|time| logs.time - time <= RECENT_TIME)
        };
        for finding in &mut self.problems {
            if finding.cause != Cause::OldOrderers {
                continue;
            }
            let failure = (logs.lines.iter())
                .filter(|(peer, _)| finding.subjects.contains(&peer.name))
                .find_map(|(_, lines)| lines.iter().rfind(is_recent_failure));
            if let Some(line) = failure {
                finding.severity = FindingSeverity::Error;
                finding.message += ", and fails to send transactions to them";
                finding.details = vec![line.clone()];
                self.health = Health::Unhealthy;
            }
        }
        self.problems.sort_by_key(|finding| finding.severity);
    }

    /// Warns of each peer that has recently and repeatedly failed to reach orderers or chaincode
    /// servers while these were ready. It is an error while a peer keeps failing to reach all
    /// orderers of a channel.
    pub fn check_connections(
        &mut self,
        desired: &Desired,
        project: &ProjectFacts,
        observed: &Observed,
        logs: &PeerLogs,
    ) {
        self.escalate_old_orderers(logs);
        for (peer, lines) in &logs.lines {
            let is_joined = |channel: &&DesiredChannel| {
                desired
                    .node(peer)
                    .is_some_and(|node| node.channels.contains(&channel.name))
            };
            let cut_off_channel = desired
                .channels
                .iter()
                .filter(is_joined)
                .find_map(|channel| {
                    let line = failure_to_reach_all_orderers(
                        desired, channel, observed, lines, logs.time,
                    )?;
                    Some((channel, line))
                });
            if let Some((channel, line)) = cut_off_channel {
                let message = format!(
                    "keeps failing to reach all orderers of `{}`, so transactions fail there",
                    channel.name
                );
                let finding = Finding {
                    severity: FindingSeverity::Error,
                    ..Cause::CutOff.finding(message, help_for(line, peer))
                };
                self.add(&peer.name, finding.with_details(slice::from_ref(line)));
                continue;
            }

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
            let is_failure = |line: &&String| {
                line.contains(CHAINCODE_FAILURE) || mentions_any(line, &ORDERER_FAILURES)
            };
            let last_failure = lines.iter().rfind(is_failure).map_or("", String::as_str);
            self.add(
                &peer.name,
                Cause::CutOff.finding(message, help_for(last_failure, peer)),
            );
        }
    }
}

/// The remedy for the failed connection that `peer` has logged in `line`.
fn help_for(line: &str, peer: &NamespacedName) -> Advice {
    let remedy = if line.contains("lookup ") {
        advice!(
            "a name does not resolve: check that its Service or DNS entry exists, and that the \
             cluster's DNS works (`fabkube explain exposure`)"
        )
    } else if line.contains("x509: ") || line.contains("tls: ") {
        advice!(
            "a TLS certificate is refused: run {}",
            command::fabkube("crypto verify")
        )
    } else if line.contains("connection refused") {
        advice!(
            "the connection is refused: check with {} that the Service leads to its pod",
            command::kubectl("get endpointslices -A")
        )
    } else {
        advice!(
            "check that network policies allow this egress and ingress (`fabkube explain security`)"
        )
    };
    advice!("{}; {} shows the errors", remedy, command::logs(&peer.name))
}

/// The newest failure in a peer's `lines`, if it has failed to reach each orderer of `channel`
/// while ours were ready, and still fails.
fn failure_to_reach_all_orderers<'l>(
    desired: &Desired,
    channel: &DesiredChannel,
    observed: &Observed,
    lines: &'l [String],
    now: OffsetDateTime,
) -> Option<&'l String> {
    let mut failures = unbroken_failures(lines, &channel.name, now);
    for orderer in desired.orderers_of(channel) {
        let workload = observed.workloads.get(&orderer.key)?;
        failures.retain(|line| time_of(line).is_some_and(|time| was_ready_at(workload, time)));
    }

    let membership = observed.membership(&channel.name)?;
    let mut addresses: Vec<_> = membership
        .orderer_endpoints
        .values()
        .flatten()
        .map(ToString::to_string)
        .collect();
    // Old channels have one list of addresses instead of a list for each organization.
    if addresses.is_empty() && !channel.has_external_consenters {
        addresses.extend(
            desired
                .orderers_of(channel)
                .map(|orderer| format!("{}:", orderer.host)),
        );
    }

    let has_failed = |address: &String| {
        failures
            .iter()
            .any(|line| is_failure_to_reach(line, address))
    };
    let have_all_failed = !addresses.is_empty() && addresses.iter().all(has_failed);
    if have_all_failed {
        failures.first().copied()
    } else {
        None
    }
}

/// A peer's failures to reach the orderers of `channel`, newest first, as far as they have followed
/// each other until `now` without a success or a long pause.
fn unbroken_failures<'l>(
    lines: &'l [String],
    channel: &str,
    now: OffsetDateTime,
) -> Vec<&'l String> {
    let mut failures = Vec::new();
    let mut next_time = now;
    for line in lines.iter().rev() {
        // Fabric 1.4 and some lines of Fabric 3 name no channel.
        if logged_channel(line).is_some_and(|name| name != channel) {
            continue;
        }
        if mentions_any(line, &ORDERER_SUCCESSES) {
            break;
        }
        if mentions_any(line, &ORDERER_FAILURES)
            && let Some(time) = time_of(line)
        {
            if next_time - time > MAX_TIME_BETWEEN_FAILURES {
                break;
            }
            next_time = time;
            failures.push(line);
        }
    }
    failures
}

fn mentions_any(line: &str, texts: &[&str]) -> bool {
    texts.iter().any(|text| line.contains(text))
}

/// The lines since a peer's last connection to an orderer; none if it no longer tries to connect.
/// Fabric logs a success only at some levels, and `peer.config` can allow long pauses between
/// attempts, so an outage ends when the next attempt is overdue.
fn ongoing_orderer_outage(lines: &[String], now: OffsetDateTime) -> &[String] {
    let outage = lines
        .rsplit(|line| mentions_any(line, &ORDERER_SUCCESSES))
        .next()
        .unwrap_or_default();
    let is_ongoing = outage.iter().any(|line| {
        let is_failure = mentions_any(line, &ORDERER_FAILURES);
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
    mentions_any(line, &ORDERER_FAILURES)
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
    failures
        .filter_map(|line| time_of(line))
        .filter(|time| was_ready_at(workload, *time))
        .collect()
}

/// Whether a workload is ready, and had been for a while at `time`.
fn was_ready_at(workload: &ObservedWorkload, time: OffsetDateTime) -> bool {
    workload
        .pods
        .iter()
        .filter(|pod| pod.state == PodState::Ready)
        .filter_map(|pod| pod.ready_since)
        .max()
        .is_some_and(|ready_since| time - ready_since > SETTLING_TIME)
}

/// Whether at least two attempts have failed. One attempt can log several lines, so those within
/// the same second count once.
fn is_repeated(failures: &[OffsetDateTime]) -> bool {
    let first = failures.iter().min();
    first
        .zip(failures.iter().max())
        .is_some_and(|(first, last)| *last - *first >= Duration::SECOND)
}
