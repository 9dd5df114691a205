//! The chaincodes that other companies have committed, and that the files lack.

use crate::Observed;
use crate::observed::ObservedDefinition;
use fabkube_desired::{Desired, DesiredChannel};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Role;

impl Observed {
    /// The warning if the transactions of an unlisted chaincode fail, because its policy needs one
    /// of our members, and none of them has approved the `committed` definition.
    pub(crate) fn missing_chaincode_problem(
        &self,
        desired: &Desired,
        channel: &DesiredChannel,
        committed: &ObservedDefinition,
    ) -> Option<Problem> {
        let config = self.running_config(&channel.name)?;
        let rule = config.endorsement_rule(&committed.content)?;
        let has_approved = |msp_id: &str| committed.approvals.get(msp_id) == Some(&true);
        let own_msp_ids: Vec<_> = desired
            .nodes_of(channel)
            .filter(|node| node.role == Role::Peer)
            .map(|node| node.msp_id.as_str())
            .collect();
        let is_needed = own_msp_ids.iter().any(|id| rule.msp_ids().contains(id))
            && !rule.is_satisfiable_by(|principal| has_approved(&principal.msp_id));
        if !is_needed || own_msp_ids.into_iter().any(has_approved) {
            return None;
        }

        let message = format!(
            "transactions of `{}` {} in `{}` fail without your endorsement, but your files lack \
             that chaincode",
            committed.content.name, committed.version, channel.name
        );
        let help = advice!(
            "add the entry that {} prints to network.yaml, and run {}",
            command::on_cluster("chaincode approvals"),
            command::apply()
        );
        Some(Problem::new(Code::MissingChaincode, message).help(help))
    }
}
