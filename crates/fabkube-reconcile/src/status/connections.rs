//! Finds peers that are ready but cut off, as by a network policy. Their logs are the only evidence
//! that costs nothing: a call of a chaincode that cannot start would stall the peer's commits.

use super::{Cause, Status};
use crate::Observed;
use crate::observed::{ObservedWorkload, PodState};
use fabkube_diagnostics::{advice, command};
use fabkube_pipeline::desired::{Desired, NamespacedName};
use std::collections::{BTreeMap, BTreeSet};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

/// The texts of fabric `blocksprovider/deliverer.go` and `core/chaincode/extcc/extcc_handler.go`.
const ORDERER_FAILURE: &str = "Could not connect to ordering service";
/// Fabric 2 logs the first when it has connected, and Fabric 3 the second.
const ORDERER_SUCCESSES: [&str; 2] = [
    "Pulling next blocks from ordering service",
    "BlockReceiver starting",
];
const CHAINCODE_FAILURE: &str = "error cannot create connection for ";

/// How long after a pod has become ready calls can still fail, because they had begun before.
const SETTLING_TIME: Duration = Duration::seconds(30);

impl Status {
    /// Warns of each peer that has repeatedly failed to reach orderers or chaincode servers while
    /// these were ready. `logs` has the recent lines of each peer, each beginning with its time.
    pub fn check_connections(
        &mut self,
        desired: &Desired,
        observed: &Observed,
        logs: &BTreeMap<NamespacedName, Vec<String>>,
    ) {
        for (peer, lines) in logs {
            let mut unreachable = BTreeSet::new();
            let after_last_success = lines
                .rsplit(|line| ORDERER_SUCCESSES.iter().any(|text| line.contains(text)))
                .next()
                .unwrap_or_default();
            for orderer in desired.orderers() {
                let address = format!("'{}:", orderer.host);
                let failures = after_last_success
                    .iter()
                    .filter(|line| line.contains(ORDERER_FAILURE) && line.contains(&address));
                if observed
                    .workloads
                    .get(&orderer.key)
                    .is_some_and(|workload| has_failed_repeatedly(workload, failures))
                {
                    unreachable.insert(orderer.key.name.as_str());
                }
            }
            for (server, workload) in &observed.workloads {
                let failures = lines.iter().filter(|line| {
                    line.contains(CHAINCODE_FAILURE)
                        && line.contains(&format!(" to {}.", server.name))
                });
                if workload.package_id.is_some() && has_failed_repeatedly(workload, failures) {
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

/// Whether at least two attempts have failed since a workload became ready. One attempt can log
/// several lines, so those within the same second count once.
fn has_failed_repeatedly<'a>(
    workload: &ObservedWorkload,
    failures: impl Iterator<Item = &'a String>,
) -> bool {
    let ready_since = workload
        .pods
        .iter()
        .filter(|pod| pod.state == PodState::Ready)
        .filter_map(|pod| pod.ready_since)
        .max();
    let mut times = failures
        .filter_map(|line| OffsetDateTime::parse(line.split(' ').next()?, &Rfc3339).ok())
        .filter(|time| ready_since.is_some_and(|since| *time - since > SETTLING_TIME));
    times
        .next()
        .is_some_and(|first| times.any(|time| time - first >= Duration::SECOND))
}
