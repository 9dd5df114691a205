//! Endorsement in a channel's Application section: who has to endorse, and whether peers accept
//! chaincode definitions.

use super::fabric::policy::{ImplicitRule, at_least};
use super::{ApplicationConfig, Capabilities, Endorsement, MemberOrg, Policy};
use std::borrow::Cow;

/// The path of the policies in a channel's Application section.
const APPLICATION: &str = "/Channel/Application/";

/// The policy for definitions that name none.
const DEFAULT: &str = "Endorsement";

impl ApplicationConfig {
    /// The policy with a name.
    pub fn policy(&self, name: &str) -> Option<&Policy> {
        self.policies
            .iter()
            .find(|(known, _)| known == name)
            .map(|(_, policy)| policy)
    }

    /// The endorsement policy of a chaincode with this definition; `None` if it is not in this
    /// section.
    pub fn endorsement<'a>(&'a self, defined: Option<&'a Endorsement>) -> Option<&'a Policy> {
        match defined {
            Some(Endorsement::Signature(policy)) => Some(policy),
            Some(Endorsement::Channel(path)) => path
                .strip_prefix(APPLICATION)
                .and_then(|name| self.policy(name)),
            None => self.policy(DEFAULT),
        }
    }

    /// The endorsement policy for the commit of a chaincode definition; the default is a majority
    /// (fabric `core/chaincode/lifecycle/lifecycle.go`, LifecycleEndorsementPolicyAsBytes).
    pub fn commit_endorsement(&self) -> Cow<'_, Policy> {
        match self.policy("LifecycleEndorsement") {
            Some(policy) => Cow::Borrowed(policy),
            None => Cow::Owned(Policy::ImplicitMeta {
                rule: ImplicitRule::Majority,
                sub_policy: DEFAULT.to_owned(),
            }),
        }
    }

    /// Whether the peers of all orgs for which `signs` is true satisfy a policy.
    pub fn is_endorsed(&self, policy: &Policy, signs: &dyn Fn(&MemberOrg) -> bool) -> bool {
        match policy {
            Policy::ImplicitMeta { rule, .. } => {
                self.orgs.iter().filter(|member| signs(member)).count()
                    >= rule.needed(self.orgs.len())
            }
            Policy::Signature(rule) => rule.holds(&|principal| {
                let mut members = self
                    .orgs
                    .iter()
                    .filter(|member| member.msp_id == principal.msp_id)
                    .peekable();
                // An org that is not a member is reported elsewhere.
                principal.role.is_of_peers() && (members.peek().is_none() || members.any(signs))
            }),
        }
    }

    /// The same as an arithmetic expression of the shell, once each term `@Org1MSP ` is replaced by
    /// 1 or 0.
    pub fn endorsement_sum(&self, policy: &Policy) -> String {
        let term = |msp_id: &str| format!("@{msp_id} ");
        match policy {
            Policy::ImplicitMeta { rule, .. } => at_least(
                rule.needed(self.orgs.len()),
                self.orgs.iter().map(|member| term(&member.msp_id)),
            ),
            Policy::Signature(rule) => rule.sum(&|principal| {
                if principal.role.is_of_peers() {
                    term(&principal.msp_id)
                } else {
                    "0".to_owned()
                }
            }),
        }
    }
}

/// Whether peers accept chaincode definitions for a channel with these capabilities in its
/// Application section (fabric `common/capabilities/application.go`, LifecycleV20).
pub fn take_definitions(capabilities: &Capabilities) -> bool {
    capabilities
        .iter()
        .flatten()
        .any(|name| name == "V2_0" || name == "V2_5")
}
