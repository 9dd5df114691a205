//! What other companies have yet to do, or have changed: signatures, endorsers and orderers.

use super::{Cause, Diagnosis, FindingSeverity};
use crate::Observed;
use crate::observed::ObservedDefinition;
use crate::record::AwaitedUpdate;
use crate::serving;
use fabkube_desired::{DesiredChaincode, DesiredChannel};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{advice, command};
use fabkube_network::Role;

const MAX_LISTED_ORGS: usize = 5;

impl Observed {
    /// The update that waits for signatures, unless the channel has changed since it was planned.
    pub(super) fn awaited_update(&self, channel: &str) -> Option<&AwaitedUpdate> {
        let update = self
            .inventory
            .records
            .get(channel)?
            .awaited_update
            .as_ref()?;
        (self.channels.get(channel)?.config_sequence? == update.sequence).then_some(update)
    }
}

impl Diagnosis<'_> {
    pub(super) fn check_awaited_update(&mut self, channel: &DesiredChannel) {
        let Some(update) = self.observed.awaited_update(&channel.name) else {
            return;
        };
        let message = format!(
            "an update of `{}` waits for the signature of {}",
            channel.name,
            list_at_most(MAX_LISTED_ORGS, update.signers.iter())
        );
        let help = advice!(
            "send them the proposal that {} writes, and run that command again when they have \
             signed",
            command::apply()
        );
        let finding = Cause::NotSigned.finding(message, help);
        self.report(&channel.name, finding.with_details(&update.changes));
    }

    /// Reports a committed chaincode that lacks the endorsers of other companies. Returns whether
    /// it has named such a company.
    pub(super) fn check_endorsers_of_partners(
        &mut self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
        committed: &ObservedDefinition,
    ) -> bool {
        let key = (channel.name.clone(), chaincode.name.clone());
        let absent_orgs = match self.observed.activity.absent_endorsers.get(&key) {
            Some(Ok(absent_orgs)) => absent_orgs,
            // For the definition in the files, each peer's own answer is reported.
            Some(Err(error)) if !committed.matches(chaincode) => {
                let what = format!("which peers endorse it in `{}`", channel.name);
                self.report_unreadable(&chaincode.name, &what, error);
                return false;
            }
            _ => return false,
        };
        let version = serving::describe(channel, chaincode, committed);
        let mut unapproving_orgs = self.observed.endorsing_orgs(&channel.name, committed);
        unapproving_orgs.retain(|msp_id| {
            committed.approvals.get(msp_id) == Some(&false) && !chaincode.orgs.contains(msp_id)
        });

        let finding = if !absent_orgs.is_empty() {
            let message = format!(
                "transactions of {version} fail, because your peers find no peer of {}",
                list_at_most(MAX_LISTED_ORGS, absent_orgs.iter())
            );
            let help = "peers need half a minute to find each other; after that, ask that company \
                        whether its peers run, have the channel, and can reach yours; if it has \
                        left, remove it from the channel (`fabkube explain \
                        parties#remove-a-company-that-is-gone`)";
            Cause::NoEndorsers.finding(message, help)
        } else if !unapproving_orgs.is_empty() {
            let message = format!(
                "transactions of {version} fail, because it lacks the approval of {}",
                list_at_most(MAX_LISTED_ORGS, unapproving_orgs.iter())
            );
            let help = format!(
                "ask that company to approve the committed definition, with `sequence: {}`; in its \
                 project, `fabkube chaincode approvals` prints the entry for network.yaml",
                committed.content.sequence
            );
            Cause::NoEndorsers.finding(message, help)
        } else {
            return false;
        };
        self.report(&chaincode.name, finding);
        true
    }

    /// Reports the peers that a plan would restart, because their gateways keep the orderers that
    /// they have first seen. If other companies run these, nothing shows whether they still answer.
    pub(super) fn check_gateways(&mut self, channel: &DesiredChannel) {
        let observed = self.observed;
        if !self.desired.version.features().has_gateway {
            return;
        }
        let has_changed_orderers = observed.has_changed_orderers(self.project, &channel.name);
        let record = observed.inventory.records.get(&channel.name);

        for peer in self.desired.nodes_of(channel) {
            let (Role::Peer, Some(ledger), Some(pod)) = (
                peer.role,
                observed.ledger(peer, &channel.name),
                observed.pod(peer),
            ) else {
                continue;
            };
            let is_recorded = record.is_some_and(|record| record.stale_gateways.contains(&pod.uid));
            if (has_changed_orderers || is_recorded) && !ledger.has_joined_since_start {
                let message = format!(
                    "`{}` has changed its orderers, but the peer's gateway may know only the \
                     earlier ones",
                    channel.name
                );
                let help = advice!("run {}, which restarts the peer", command::apply());
                let mut finding = Cause::OldOrderers.finding(message, help);
                if channel.has_external_consenters {
                    finding.severity = FindingSeverity::Unknown;
                    finding.details =
                        vec!["if those have stopped, all its transactions fail".into()];
                }
                self.report(&peer.key, finding);
            }
        }
    }

    pub(super) fn check_imports(&mut self) {
        if let Some(problem) = self.observed.outdated_import_problem(self.project) {
            let help = problem.help.unwrap_or_default();
            let finding = Cause::OutdatedImport.finding(problem.message, help);
            self.report(&self.desired.name, finding);
        }
    }
}
