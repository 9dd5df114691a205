//! Endorsement in a channel's Application section: who has to endorse, and whether peers accept
//! chaincode definitions.

use super::{ApplicationConfig, Capabilities, Endorsement, MemberOrg, Policy, Rule};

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

    /// The endorsement policy of a chaincode whose definition has `defined`, or the channel's
    /// default policy if it has none. `None` if the definition names a policy that is not in this
    /// section.
    pub fn endorsement<'a>(&'a self, defined: Option<&'a Endorsement>) -> Option<&'a Policy> {
        match defined {
            Some(Endorsement::Signature(policy)) => Some(policy),
            Some(Endorsement::Channel(path)) => {
                let name = path.strip_prefix(APPLICATION)?;
                let Some((org, name)) = name.split_once('/') else {
                    return self.policy(name);
                };
                let org = self.orgs.iter().find(|member| member.name == org)?;
                let (_, policy) = org.policies.iter().find(|(known, _)| known == name)?;
                Some(policy)
            }
            None => self.policy(DEFAULT),
        }
    }

    /// The endorsement policy for the commit of a chaincode definition.
    pub fn commit_rule(&self) -> Rule {
        if let Some(policy) = self.policy("LifecycleEndorsement") {
            return self.rule(policy);
        }
        Rule::default_for_commits(self.orgs.iter().map(|org| &org.msp_id))
    }

    /// The signatures that satisfy a policy of this section.
    pub fn rule(&self, policy: &Policy) -> Rule {
        match policy {
            Policy::Signature(rule) => rule.clone(),
            Policy::ImplicitMeta { rule, sub_policy } => {
                let rules = self
                    .orgs
                    .iter()
                    .map(|org| org.rule(sub_policy).unwrap_or_else(Rule::never));
                Rule::of_policies(rule.needed(rules.len()), rules.collect())
            }
        }
    }
}

impl MemberOrg {
    /// The signatures that satisfy the org's policy `name`; `None` if it has no such policy. If
    /// others define the org, or the policy has no signature rule, this guesses that any member can
    /// sign.
    pub fn rule(&self, name: &str) -> Option<Rule> {
        match self.policies.iter().find(|(known, _)| known == name) {
            Some((_, Policy::Signature(rule))) => Some(rule.clone()),
            None if self.foreign.is_none() => None,
            _ => Some(Rule::member_of(&self.msp_id)),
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
