//! Tries the approvals of a chaincode: which of the project's orgs have to give one, and can they?

use super::{ChaincodeValidation, Obstacle, unsatisfied_policy_reason};
use crate::config::validation::evaluator::IdentityKind;
use crate::config::validation::references::absolute_policy_path;
use crate::config::validation::requirements::{
    APPLICATION_READERS, APPLICATION_WRITERS, CHANNEL_READERS, CHANNEL_WRITERS,
};
use fabkube_network::{APPROVALS_RESOURCE, MemberOrg, OrgId};

impl ChaincodeValidation<'_> {
    /// The project's orgs in the channel that have to approve the definition.
    pub(super) fn approvers(&self) -> Vec<OrgId> {
        let msp_id_of = |id: &OrgId| &self.network.org(*id).msp_id;
        let running_orgs = &self.definition.channel_settings.orgs;
        let running_msp_ids: Vec<_> = running_orgs.iter().map(msp_id_of).cloned().collect();
        let mut approvers = self.channel.members.clone();
        approvers.retain(|id| {
            self.read_only_members
                .must_approve(msp_id_of(id), &running_msp_ids)
        });
        approvers
    }

    /// Checks that one of the project's orgs can approve the definition, if it has peers.
    pub(super) fn check_approval(&self, member: &MemberOrg, org_id: OrgId) -> Result<(), Obstacle> {
        let peers = self.project_signers(IdentityKind::Peer, &[org_id]);
        if peers.is_empty() {
            return Ok(());
        }

        self.check_any_satisfies(&peers, "peer", CHANNEL_READERS)?;
        let admins = self.project_signers(IdentityKind::Admin, &[org_id]);
        // An administrator first queries the approvals, and then waits for the block with its own.
        self.check_any_satisfies(&admins, "administrator", CHANNEL_WRITERS)
            .and_then(|()| self.check_acl(&[org_id], APPROVALS_RESOURCE, APPLICATION_WRITERS))
            .map_err(|obstacle| self.with_help_for_auditor(obstacle, member))?;
        self.check_acl(&[org_id], "event/FilteredBlock", APPLICATION_READERS)?;

        // If the org has no `Endorsement` policy, any of its members can endorse the approval
        // (fabric `core/chaincode/lifecycle`).
        let endorsement_policy =
            absolute_policy_path(&["Application", &member.name], "Endorsement");
        if !self.has_policy(&endorsement_policy)
            || self.evaluator.satisfies(&peers, &endorsement_policy)
        {
            return Ok(());
        }
        Err(Obstacle {
            reason: unsatisfied_policy_reason("an approval", &endorsement_policy, &peers),
            help: format!(
                "give `{}` more peers in crypto-config.yaml, or a policy `Endorsement` in \
                 configtx.yaml that its own peers satisfy",
                member.name
            ),
        })
    }

    /// Advises to keep the chaincode from a member that may not write, if others can run it.
    fn with_help_for_auditor(&self, mut obstacle: Obstacle, member: &MemberOrg) -> Obstacle {
        let names_of_possible_runners = |orgs: &[OrgId]| -> Vec<_> {
            orgs.iter()
                .filter(|id| self.can_run_chaincodes(**id))
                .map(|id| self.network.org(*id).short_name.as_str())
                .collect()
        };
        let mut names = names_of_possible_runners(&self.definition.channel_settings.orgs);
        if names.is_empty() {
            names = names_of_possible_runners(&self.channel.members);
        }
        if !self.read_only_members.contains(&member.msp_id) || names.is_empty() {
            return obstacle;
        }

        let item = &self.definition.channel_settings.item;
        obstacle.help = format!(
            "write {}, because a member that only reads cannot run it; or, if `{}` is meant to \
             write, {}",
            item.setting("orgs", &format!("[{}]", names.join(", "))),
            member.msp_id,
            obstacle.help
        );
        obstacle
    }

    /// Whether one of the project's orgs has peers, and may write.
    pub(super) fn can_run_chaincodes(&self, id: OrgId) -> bool {
        let org = self.network.org(id);
        org.has_peers() && !self.read_only_members.contains(&org.msp_id)
    }
}
