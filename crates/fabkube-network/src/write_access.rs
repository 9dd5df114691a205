//! Which members of a channel may only read it, as auditors do, and what follows from that.

use crate::{Channel, CreatedBy, Network, Org, Policy, PrincipalRole, Rule};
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
    /// `write_rules`.
    pub fn among<'a>(msp_ids: impl Iterator<Item = &'a String>, write_rules: &[Rule]) -> Self {
        use PrincipalRole::{Admin, Client, Member};

        let may_write = |msp_id: &String| {
            write_rules.iter().all(|rule| {
                rule.is_satisfiable_by(|principal| {
                    principal.msp_id == *msp_id && matches!(principal.role, Member | Admin | Client)
                })
            })
        };
        Self(msp_ids.filter(|id| !may_write(id)).cloned().collect())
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
        ReadOnlyMembers::among(application.orgs.iter().map(|org| &org.msp_id), &write_rules)
    }
}

impl Network {
    /// The org to whose peers the applications of `org` connect. For an org without peers, that is
    /// the first one with peers that may write to one of its channels, if there is any.
    pub fn gateway_org<'a>(&'a self, org: &'a Org) -> &'a Org {
        if !org.nodes.is_empty() {
            return org;
        }
        for channel in &self.channels {
            let members = channel.config.application_orgs();
            if members
                .iter()
                .all(|member| member.local_org_id() != Some(org.id))
            {
                continue;
            }
            let read_only_members = channel.read_only_members();
            let host = channel
                .members
                .iter()
                .map(|id| self.org(*id))
                .find(|host| host.has_peers() && !read_only_members.contains(&host.msp_id));
            if let Some(host) = host {
                return host;
            }
        }
        org
    }
}
