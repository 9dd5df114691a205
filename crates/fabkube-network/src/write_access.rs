//! Which members of a channel may only read it, as auditors do, and what follows from that.

use crate::{Channel, Consensus, CreatedBy, Network, Org, OrgId, Policy, PrincipalRole, Rule};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The resource of peers that an administrator needs before each approval of a chaincode. Without
/// an ACL, `/Channel/Application/Writers` guards it (fabric `core/aclmgmt`).
pub const APPROVALS_RESOURCE: &str = "_lifecycle/CheckCommitReadiness";

/// The MSP IDs of the members that may not write to a channel. Orderers refuse their transactions
/// and updates, or peers refuse to tell them about chaincode definitions.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReadOnlyMembers(pub BTreeSet<String>);

impl ReadOnlyMembers {
    /// Finds the members of which neither an administrator nor a client satisfies one of the
    /// `write_rules`. A rule that admits no member sets none apart, and so does not count.
    pub fn among(msp_ids: &[String], write_rules: &[Rule]) -> Self {
        let mut read_only_ids = BTreeSet::new();
        for rule in write_rules {
            let (admitted, refused): (Vec<_>, Vec<_>) = msp_ids.iter().partition(|msp_id| {
                // A transaction has only one signature.
                [PrincipalRole::Admin, PrincipalRole::Client]
                    .into_iter()
                    .any(|role| rule.unsatisfied_principals(role, &[msp_id]).is_none())
            });
            if !admitted.is_empty() {
                read_only_ids.extend(refused.into_iter().cloned());
            }
        }
        Self(read_only_ids)
    }

    pub fn contains(&self, msp_id: &str) -> bool {
        self.0.contains(msp_id)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a member with peers has to approve a chaincode that the members with
    /// `running_msp_ids` run. Peers run only what their org has approved, and the commit may need
    /// the approvals of all others who can give one.
    pub fn must_approve(&self, msp_id: &str, running_msp_ids: &[String]) -> bool {
        !self.contains(msp_id) || running_msp_ids.iter().any(|id| id == msp_id)
    }
}

impl Channel {
    /// The members that may not write, according to the files or to the newest imported block. A
    /// policy that the files lack admits everyone.
    pub fn read_only_members(&self) -> ReadOnlyMembers {
        if let Some(imported) = &self.followed {
            return ReadOnlyMembers(imported.read_only_members.clone());
        }
        let Some(application) = &self.config.application else {
            return ReadOnlyMembers::default();
        };

        let channel_writers = self
            .config
            .policies
            .iter()
            .find(|(name, _)| name == "Writers");
        let policy_of_orderers = match channel_writers {
            // Such a channel gets this policy from the system channel, and not from its profile.
            _ if self.created_by == CreatedBy::Transaction => application.policy("Writers"),
            Some((_, Policy::ImplicitMeta { sub_policy, .. })) => application.policy(sub_policy),
            other => other.map(|(_, policy)| policy),
        };
        let policy_of_peers = application.acl_policy(APPROVALS_RESOURCE, "Writers");
        let write_rules: Vec<_> = [policy_of_orderers, policy_of_peers]
            .into_iter()
            .flatten()
            .map(|policy| application.signature_rule(policy))
            .collect();
        let msp_ids: Vec<_> = application
            .orgs
            .iter()
            .map(|org| org.msp_id.clone())
            .collect();
        ReadOnlyMembers::among(&msp_ids, &write_rules)
    }
}

impl Network {
    /// The members of a channel whose anchor peers the Job's scripts cannot set. They may not
    /// write, and no other member can send their update: none is in their namespace, or the channel
    /// uses BFT, where the scripts send each org's update as that org.
    pub fn members_without_sender(&self, channel: &Channel) -> Vec<OrgId> {
        let read_only_members = channel.read_only_members();
        let is_bft = match &channel.followed {
            Some(imported) => imported.bft,
            None => matches!(channel.config.consensus(), Some(Consensus::Bft { .. })),
        };
        let (readers, writers): (Vec<_>, Vec<_>) = channel
            .members
            .iter()
            .map(|id| self.org(*id))
            .partition(|org| read_only_members.contains(&org.msp_id));
        readers
            .into_iter()
            .filter(|reader| {
                is_bft
                    || writers
                        .iter()
                        .all(|writer| writer.namespace != reader.namespace)
            })
            .map(|reader| reader.id)
            .collect()
    }

    /// The org through whose nodes the users of `org` reach a channel. For a member without peers,
    /// that is the first member that has peers and may write; `None` if there is none, or if that
    /// org is not a member.
    pub fn gateway_org<'a>(&'a self, org: &'a Org, channel: &Channel) -> Option<&'a Org> {
        if org.has_peers() || (org.has_orderers() && !channel.members.contains(&org.id)) {
            return Some(org);
        }
        let members = channel.config.application_orgs();
        if members
            .iter()
            .all(|member| member.local_org_id() != Some(org.id))
        {
            return None;
        }
        let read_only_members = channel.read_only_members();
        channel
            .members
            .iter()
            .map(|id| self.org(*id))
            .find(|host| host.has_peers() && !read_only_members.contains(&host.msp_id))
    }
}
