//! Ledgers that have forked, have lost data, or are about to lose it.

use super::{Cause, Diagnosis, Finding, FindingSeverity};
use crate::damage::{self, Damage};
use fabkube_desired::DesiredChannel;
use fabkube_diagnostics::{advice, command};

impl Diagnosis<'_> {
    /// Reports the claims that are being deleted, also those of nodes that the files lack.
    pub(super) fn check_deleted_claims(&mut self) {
        let former_workloads = self
            .observed
            .workloads_of_protected_claims(&self.desired.name);
        let workloads = self
            .observed
            .workloads
            .iter()
            .filter(|(_, workload)| workload.network == self.desired.name)
            .map(|(key, _)| key)
            .chain(self.desired.workloads.iter().map(|workload| &workload.key))
            .chain(&former_workloads);
        let claims = self.observed.deleted_claims(workloads);
        // The report cuts long lines.
        let lines: Vec<_> = claims
            .names()
            .chunks(4)
            .map(|names| names.join(", "))
            .collect();
        for workload in claims.workloads() {
            let message = format!(
                "somebody has deleted these volume claims, {}",
                claims.risk()
            );
            let finding = Cause::DeletedClaim.finding(message, claims.help());
            self.report(workload, finding.with_details(&lines));
        }
    }

    /// Reports forks and lost data. Call it before the other checks of nodes and channels, because
    /// damage explains what else is wrong with them.
    pub(super) fn check_damage(&mut self) {
        let desired = self.desired;
        let observed = self.observed;
        let damages = damage::diagnose(self.scope, observed);
        for damage in &damages {
            let mut finding = Cause::Damaged.finding(damage.message(), damage.help());
            if let Damage::Node { details, .. } = damage {
                finding = finding.with_details(details);
            }
            self.report(damage.subject(), finding);
        }
        // Mark the subjects only now, because `report` drops the errors of damaged subjects.
        self.findings
            .damaged_subjects
            .extend(damages.iter().map(|damage| damage.subject().clone()));

        for channel in &desired.channels {
            let is_ordering_stopped = damages
                .iter()
                .any(|damage| damage.stops_ordering(&channel.name));
            if is_ordering_stopped {
                // The damage also explains the errors of the channel's other orderers.
                let running_orderers = desired
                    .orderers_of(channel)
                    .filter(|node| observed.nodes.contains_key(&node.key));
                self.findings
                    .damaged_subjects
                    .extend(running_orderers.map(|node| node.key.name.clone()));
            }

            self.check_commit_hashes(channel);
        }
    }

    fn check_commit_hashes(&mut self, channel: &DesiredChannel) {
        let Some(block) =
            damage::first_block_with_differing_hash(self.desired, self.observed, channel)
        else {
            return;
        };

        let message = format!(
            "the peers' commit hashes differ since block {block}, although they have accepted the \
             same transactions in it, so a later fork would go unnoticed"
        );
        let help = advice!(
            "if somebody has changed a peer's database, run {} for that peer; CouchDB also causes \
             this if a chaincode changes only the endorsement policy of a key \
             (`fabkube explain damage`)",
            command::on_cluster("repair PEER")
        );
        // CouchDB can cause this without any damage, so it does not count as an error.
        let finding = Finding {
            severity: FindingSeverity::Unknown,
            ..Cause::Damaged.finding(message, help)
        };
        self.report(&channel.name, finding);
    }
}
