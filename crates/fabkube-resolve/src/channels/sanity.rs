//! Mistakes that Fabric accepts silently but that never work: policies that nobody can meet, wrong
//! MSP IDs of consenters, and numbers of consenters that waste a node. Mistakes that orderers
//! refuse are reported where the file is read.

use super::ProfileReader;
use super::policies::example_role;
use crate::context::Context;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, closest_match};
use fabkube_network::{
    BftConsenter, ChannelConfig, Consensus, MemberOrg, OrdererConfig, Policy, enables_v2_lifecycle,
};
use fabkube_project::configtx::{PolicySpec, Profile};
use fabkube_yaml::{OrderedMap, Spanned};
use std::collections::BTreeSet;

impl ProfileReader<'_> {
    /// Reports policies that can never be met, needless consenters, and wrong MSP IDs of BFT
    /// consenters. The channel's configuration must have no other errors.
    pub(super) fn check_policies_and_consenters(
        &self,
        config: &ChannelConfig,
        profile: &Spanned<Profile>,
    ) {
        if config.orderer.is_some() {
            let no_inherited_msps = BTreeSet::new();
            warn_of_unknown_msps(self.cx, config, &no_inherited_msps, &profile.place);
        } else if let Some(consortium) = &config.consortium
            && let Some(inherited_orderer_msps) = self.orderer_msps_by_consortium.get(consortium)
        {
            // Without an Orderer section, the channel inherits the system channel's ordering orgs,
            // which are only known if this configtx.yaml defines the consortium.
            warn_of_unknown_msps(self.cx, config, inherited_orderer_msps, &profile.place);
        }
        warn_of_missing_sub_policies(self.cx, config, profile);

        if let (Some(orderer), Some(section)) = (&config.orderer, &profile.orderer) {
            check_consenter_count(self.cx, orderer, &section.place);
            self.check_consenter_msp_ids(orderer);
        }
    }

    /// Reports a BFT consenter whose `MSPID` is not that of its ordering org. BFT identifies a
    /// consenter by its MSP ID and its identity together.
    fn check_consenter_msp_ids(&self, orderer: &OrdererConfig) {
        let Consensus::Bft { consenters, .. } = &orderer.consensus else {
            return;
        };
        let orderer_msp_ids: Vec<&str> =
            orderer.orgs.iter().map(|org| org.msp_id.as_str()).collect();
        for BftConsenter {
            msp_id, consenter, ..
        } in consenters
        {
            let owner_org = consenter.local_node_id().and_then(|node_id| {
                orderer
                    .orgs
                    .iter()
                    .find(|org| org.local_org_id() == Some(node_id.org()))
            });

            let expected_ids = match owner_org {
                Some(org) => vec![org.msp_id.as_str()],
                None => orderer_msp_ids.clone(),
            };
            if expected_ids.contains(&msp_id.as_str()) {
                continue;
            }

            let mismatch = match owner_org {
                Some(org) => format!("but its org has `{}`", org.msp_id),
                None => "which belongs to no ordering org".to_owned(),
            };
            let message = format!(
                "the consenter `{}` has the MSPID `{msp_id}`, {mismatch}",
                consenter.address.written
            );
            let problem = Problem::new(Code::ConsenterOutsideOrgs, message)
                .at(&consenter.place)
                .help(format!("use the MSPID `{}`", expected_ids.join("` or `")));
            self.cx.report(self.as_warning_in_configtxgen_mode(problem));
        }
    }
}

/// The policies that Fabric uses, besides those of endorsement and in ACLs.
const STANDARD_POLICIES: &[&str] = &["Admins", "Readers", "Writers", "BlockValidation"];

/// Warns of signature policies that name an MSP which the channel does not have. Such a rule can
/// never be met, and Fabric does not report it.
fn warn_of_unknown_msps(
    cx: &Context<'_>,
    config: &ChannelConfig,
    inherited_orderer_msps: &BTreeSet<String>,
    place: &Place,
) {
    let channel_msp_ids: BTreeSet<&str> = config
        .orgs()
        .map(|(_, org)| org.msp_id.as_str())
        .chain(inherited_orderer_msps.iter().map(String::as_str))
        .collect();
    let defined_msp_ids: BTreeSet<&str> = cx
        .inputs
        .configtx
        .iter()
        .flat_map(|file| &file.content.organizations)
        .map(|org| org.id.as_str())
        .chain(channel_msp_ids.iter().copied())
        .collect();

    let check_policies = |group: &str, policies: &[(String, Policy)], place: &Place| {
        for (name, policy) in policies {
            let Policy::Signature(rule) = policy else {
                continue;
            };
            // Channels often share a policy that names the members of them all, so tolerate a
            // non-member if configtx.yaml defines it.
            let are_msps_defined = policy.msp_ids().is_subset(&defined_msp_ids);
            let is_satisfiable =
                rule.is_satisfiable_by(|signer| channel_msp_ids.contains(signer.msp_id.as_str()));
            let is_harmless = is_satisfiable || !is_policy_used(config, name);
            if are_msps_defined && is_harmless {
                continue;
            }

            for msp_id in policy.msp_ids().difference(&channel_msp_ids) {
                let message = format!(
                    "the policy `{name}` of {group} names the MSP `{msp_id}`, which the channel \
                     does not have"
                );
                let help = format!(
                    "the MSP IDs of the channel are `{}`",
                    channel_msp_ids
                        .iter()
                        .copied()
                        .collect::<Vec<_>>()
                        .join("`, `")
                );
                cx.report_at(Code::PolicyNamesOutsider, place, message, help);
            }
        }
    };

    check_policies("the channel", &config.policies, place);
    if let Some(orderer) = &config.orderer {
        check_policies("the Orderer section", &orderer.policies, place);
    }
    if let Some(application) = &config.application {
        check_policies("the Application section", &application.policies, place);
    }
    for (_, org) in config.orgs() {
        check_policies(&format!("`{}`", org.name), &org.policies, &org.place);
    }
}

/// Whether Fabric or an ACL of the channel uses the policies with this name.
fn is_policy_used(config: &ChannelConfig, name: &str) -> bool {
    let is_in_acl = config
        .application
        .iter()
        .flat_map(|application| &application.acls)
        .any(|acl| acl.policy_ref.ends_with(name));
    name.ends_with("Endorsement") || STANDARD_POLICIES.contains(&name) || is_in_acl
}

/// A group whose policies can refer to those of its sub-groups.
struct ParentGroup<'a> {
    description: &'a str,
    subgroup_kind: SubgroupKind,
    policies: &'a [(String, Policy)],
    policy_specs: &'a Option<OrderedMap<PolicySpec>>,
    /// The names of the policies of each sub-group.
    policy_names_by_subgroup: Vec<BTreeSet<&'a str>>,
    place: &'a Place,
}

/// Warns of ImplicitMeta policies that can never be met, because too many sub-groups lack the named
/// policy: Fabric counts each as a refusal (fabric `common/policies/implicitmeta.go`).
fn warn_of_missing_sub_policies(
    cx: &Context<'_>,
    config: &ChannelConfig,
    profile: &Spanned<Profile>,
) {
    let application = config.application.as_ref();
    let is_system_channel = config.consortiums.is_some();
    let uses_endorsement = !is_system_channel
        && application.is_some_and(|application| enables_v2_lifecycle(&application.capabilities));
    let unused_policies: &[&str] = if uses_endorsement {
        &[]
    } else {
        &["Endorsement"]
    };

    for parent in parent_groups(config, profile) {
        parent.check_sub_policies(cx, unused_policies);
    }
}

/// The groups of a channel's configuration whose subgroups are all known.
fn parent_groups<'a>(
    config: &'a ChannelConfig,
    profile: &'a Spanned<Profile>,
) -> Vec<ParentGroup<'a>> {
    let mut parents = Vec::new();
    if let Some(orderer) = &config.orderer {
        let mut policy_names_by_subgroup = vec![policy_names(&orderer.policies)];
        if let Some(application) = &config.application {
            policy_names_by_subgroup.push(policy_names(&application.policies));
        }
        // Consortiums only have the policy Admins.
        if config.consortiums.is_some() {
            policy_names_by_subgroup.push(BTreeSet::from(["Admins"]));
        }
        parents.push(ParentGroup {
            description: "the channel",
            subgroup_kind: SubgroupKind::Section,
            policies: &config.policies,
            policy_specs: &profile.policies,
            policy_names_by_subgroup,
            place: &profile.place,
        });
    }

    if let (Some(orderer), Some(section)) = (&config.orderer, &profile.orderer) {
        parents.push(ParentGroup {
            description: "the Orderer section",
            subgroup_kind: SubgroupKind::Org,
            policies: &orderer.policies,
            policy_specs: &section.policies,
            policy_names_by_subgroup: policy_names_per_org(&orderer.orgs),
            place: &section.place,
        });
    }

    // Skip the Application section if an org has `SkipAsForeign`: that org's policies are unknown.
    if let (Some(application), Some(section)) = (&config.application, &profile.application)
        && !application.orgs.iter().any(MemberOrg::is_defined_elsewhere)
    {
        parents.push(ParentGroup {
            description: "the Application section",
            subgroup_kind: SubgroupKind::Org,
            policies: &application.policies,
            policy_specs: &section.policies,
            policy_names_by_subgroup: policy_names_per_org(&application.orgs),
            place: &section.place,
        });
    }
    parents
}

#[derive(Clone, Copy)]
enum SubgroupKind {
    Section,
    Org,
}

impl SubgroupKind {
    fn plural_noun(self) -> &'static str {
        match self {
            Self::Section => "sections",
            Self::Org => "organizations",
        }
    }

    /// How to add the policy `name`, to which the policy `parent_name` refers.
    fn missing_policy_help(self, name: &str, parent_name: &str) -> String {
        match self {
            Self::Section => format!(
                "add `{name}: {{Type: ImplicitMeta, Rule: \"MAJORITY {name}\"}}` to each section"
            ),
            Self::Org => {
                let role = example_role(&[name, parent_name]);
                format!(
                    "add `{name}: {{Type: Signature, Rule: \"OR('<ID>.{role}')\"}}` to the \
                     `Policies` of each organization (`<ID>` is its MSP ID)"
                )
            }
        }
    }
}

fn policy_names(policies: &[(String, Policy)]) -> BTreeSet<&str> {
    policies.iter().map(|(name, _)| name.as_str()).collect()
}

fn policy_names_per_org(orgs: &[MemberOrg]) -> Vec<BTreeSet<&str>> {
    orgs.iter().map(|org| policy_names(&org.policies)).collect()
}

impl ParentGroup<'_> {
    /// Reports policies that need a sub-policy which too many sub-groups lack, unless that
    /// sub-policy is among the `unused_policies`.
    fn check_sub_policies(self, cx: &Context<'_>, unused_policies: &[&str]) {
        let ParentGroup {
            description,
            subgroup_kind,
            policies,
            policy_specs,
            policy_names_by_subgroup,
            place,
        } = self;
        let subgroup_count = policy_names_by_subgroup.len();
        let subgroup_noun = subgroup_kind.plural_noun();

        let common_names: Vec<&str> = policy_names_by_subgroup
            .first()
            .into_iter()
            .flatten()
            .copied()
            .filter(|name| {
                policy_names_by_subgroup
                    .iter()
                    .all(|names| names.contains(name))
            })
            .collect();

        // Report each missing sub-policy once, even if several policies refer to it.
        let mut reported_policies = BTreeSet::new();
        for (name, policy) in policies {
            let Policy::ImplicitMeta { rule, sub_policy } = policy else {
                continue;
            };
            let is_unused = unused_policies.contains(&sub_policy.as_str());
            let defining_count = policy_names_by_subgroup
                .iter()
                .filter(|names| names.contains(sub_policy.as_str()))
                .count();
            let is_satisfiable = defining_count >= rule.threshold(subgroup_count);
            if is_satisfiable || is_unused {
                continue;
            }
            let is_first_report = reported_policies.insert(sub_policy);
            if !is_first_report {
                continue;
            }

            let spec = policy_specs.as_ref().and_then(|specs| specs.get(name));
            let lacking_count = subgroup_count - defining_count;
            let message = format!(
                "the policy `{name}` of {description} can never be satisfied: {lacking_count} of \
                 {subgroup_count} {subgroup_noun} have no policy `{sub_policy}`"
            );
            let rule_place = spec.map_or(place, |spec| &spec.rule.place);
            let help = match closest_match(sub_policy, &common_names) {
                Some(similar_name) => format!("did you mean `{similar_name}`?"),
                None => subgroup_kind.missing_policy_help(sub_policy, name),
            };
            cx.report_at(Code::MissingSubPolicies, rule_place, message, help);
        }
    }
}

/// Notes numbers of consenters that waste a node: an even number with Raft, less than four with
/// BFT.
fn check_consenter_count(cx: &Context<'_>, orderer: &OrdererConfig, place: &Place) {
    let message = match &orderer.consensus {
        Consensus::Raft { consenters, .. } if consenters.len().is_multiple_of(2) => {
            let even_count = consenters.len();
            let odd_count = even_count.saturating_sub(1);
            let tolerated_failures = match odd_count / 2 {
                0 => "no failure".to_owned(),
                failures => count(failures, "failure"),
            };
            format!(
                "with {even_count} Raft consenters, ordering tolerates {tolerated_failures}, the \
                 same as with {odd_count}"
            )
        }
        Consensus::Bft { consenters, .. } if consenters.len() < 4 => {
            format!(
                "with {}, ordering tolerates no failure; with 4, it tolerates one",
                count(consenters.len(), "BFT consenter")
            )
        }
        _ => return,
    };
    let help = "for Raft, use an odd number of consenters; for BFT, use 4, 7 or 10";
    cx.report_at(Code::NeedlessConsenters, place, message, help);
}
