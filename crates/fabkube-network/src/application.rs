//! Endorsement in a channel's Application section: who has to endorse.

use crate::{ApplicationConfig, Endorsement, MemberOrg, Policy, Rule};

/// The path of the policies in a channel's Application section.
const APPLICATION_PATH: &str = "/Channel/Application/";

/// The policy for definitions that name none.
const DEFAULT_ENDORSEMENT_POLICY: &str = "Endorsement";

impl ApplicationConfig {
    /// The policy with a name.
    pub fn policy(&self, name: &str) -> Option<&Policy> {
        find_policy(&self.policies, name)
    }

    /// The policy at `NAME` or `ORG/NAME` in this section.
    fn policy_at(&self, relative_path: &str) -> Option<&Policy> {
        let Some((org_name, policy_name)) = relative_path.split_once('/') else {
            return self.policy(relative_path);
        };
        let org = self.orgs.iter().find(|org| org.name == org_name)?;
        find_policy(&org.policies, policy_name)
    }

    /// The policy that guards a resource of peers, or the one named `default` if the resource has
    /// no ACL. `None` if that policy is not in this section.
    pub(crate) fn acl_policy(&self, resource: &str, default: &str) -> Option<&Policy> {
        let acl = self.acls.iter().find(|acl| acl.resource == resource);
        let reference = acl.map_or(default, |acl| &acl.policy_ref);
        self.policy_at(reference.trim_start_matches(APPLICATION_PATH))
    }

    /// The endorsement policy of a chaincode whose definition has `endorsement`, or the channel's
    /// default policy if it has none. `None` if the definition names a policy that is not in this
    /// section.
    pub fn endorsement_policy<'a>(
        &'a self,
        endorsement: Option<&'a Endorsement>,
    ) -> Option<&'a Policy> {
        match endorsement {
            Some(Endorsement::Signature(policy)) => Some(policy),
            Some(Endorsement::Channel(path)) => {
                self.policy_at(path.strip_prefix(APPLICATION_PATH)?)
            }
            None => self.policy(DEFAULT_ENDORSEMENT_POLICY),
        }
    }

    /// The endorsement policy for the commit of a chaincode definition.
    pub fn commit_rule(&self) -> Rule {
        if let Some(policy) = self.policy("LifecycleEndorsement") {
            return self.signature_rule(policy);
        }
        Rule::default_for_commits(self.orgs.iter().map(|org| &org.msp_id))
    }

    /// The signatures that satisfy a policy of this section.
    pub fn signature_rule(&self, policy: &Policy) -> Rule {
        match policy {
            Policy::Signature(rule) => rule.clone(),
            Policy::ImplicitMeta { rule, sub_policy } => {
                let rules = self.orgs.iter().map(|org| {
                    org.signature_rule(sub_policy)
                        .unwrap_or_else(Rule::unsatisfiable)
                });
                Rule::from_sub_policies(rule.threshold(rules.len()), rules.collect())
            }
        }
    }
}

impl MemberOrg {
    /// The signatures that satisfy the org's policy `name`; `None` if it has no such policy. If
    /// others define the org, or the policy has no signature rule, this guesses that any member can
    /// sign.
    pub fn signature_rule(&self, name: &str) -> Option<Rule> {
        match find_policy(&self.policies, name) {
            Some(Policy::Signature(rule)) => Some(rule.clone()),
            None if !self.is_defined_elsewhere() => None,
            _ => Some(Rule::member_of(&self.msp_id)),
        }
    }
}

fn find_policy<'a>(policies: &'a [(String, Policy)], name: &str) -> Option<&'a Policy> {
    policies
        .iter()
        .find(|(policy_name, _)| policy_name == name)
        .map(|(_, policy)| policy)
}
