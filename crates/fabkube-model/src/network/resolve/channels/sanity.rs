//! Mistakes that Fabric accepts silently but that never work: policies that nobody can meet, wrong
//! MSP IDs of consenters, and numbers of consenters that waste a node. Mistakes that orderers
//! refuse are reported where the file is read.

use super::Reader;
use crate::diag::{Code, Place, Problem};
use crate::input::configtx::{PolicySpec, Profile};
use crate::network::resolve::context::Context;
use crate::network::{
    BftConsenter, ChannelConfig, Consensus, MemberOrg, OrdererConfig, Policy, take_definitions,
};
use crate::words::count;
use crate::yaml::{Ordered, Spanned};
use std::collections::BTreeSet;

impl Reader<'_> {
    /// Reports policies that can never be met, needless consenters, and wrong MSP IDs of BFT
    /// consenters. The channel's configuration must have no other errors.
    pub(super) fn check_sanity(&self, config: &ChannelConfig, profile: &Spanned<Profile>) {
        // Without an Orderer section, the ordering orgs are those of the system channel, which
        // other files may define.
        let own = BTreeSet::new();
        let ordering = match (&config.orderer, &config.consortium) {
            (Some(_), _) => Some(&own),
            (None, consortium) => consortium.as_ref().and_then(|name| self.ordering.get(name)),
        };
        if let Some(ordering) = ordering {
            warn_of_unknown_msps(self.cx, config, ordering, &profile.place);
        }
        warn_of_missing_sub_policies(self.cx, config, profile);

        if let (Some(orderer), Some(section)) = (&config.orderer, &profile.orderer) {
            note_counts(self.cx, orderer, &section.place);
            self.check_consenters_msps(orderer);
        }
    }

    /// Reports a BFT consenter whose `MSPID` is not that of its ordering org. BFT identifies a
    /// consenter by its MSP ID and its identity together.
    fn check_consenters_msps(&self, orderer: &OrdererConfig) {
        let Consensus::Bft { consenters, .. } = &orderer.consensus else {
            return;
        };
        let known: Vec<&str> = orderer.orgs.iter().map(|org| org.msp_id.as_str()).collect();
        for BftConsenter {
            msp_id, consenter, ..
        } in consenters
        {
            let own = consenter.node().and_then(|node| {
                orderer
                    .orgs
                    .iter()
                    .find(|org| org.org() == Some(node.org()))
            });
            let whose = format!(
                "the consenter `{}` has the MSPID `{msp_id}`",
                consenter.address.written
            );
            let right = own.map_or_else(|| known.join("` or `"), |own| own.msp_id.clone());
            let message = match own {
                Some(own) if own.msp_id != *msp_id => {
                    format!("{whose}, but its org has `{}`", own.msp_id)
                }
                None if !known.contains(&msp_id.as_str()) => {
                    format!("{whose}, which belongs to no ordering org")
                }
                _ => continue,
            };
            let problem = Problem::new(Code::ConsenterOutsideOrgs, message).at(&consenter.place);
            self.cx
                .report(self.with_severity(problem.help(format!("use the MSPID `{right}`"))));
        }
    }
}

/// The policies that Fabric uses, besides those of endorsement and in ACLs.
const USED: &[&str] = &["Admins", "Readers", "Writers", "BlockValidation"];

/// Warns of signature policies that name an MSP which the channel does not have. Such a rule can
/// never be met, and Fabric does not report it.
fn warn_of_unknown_msps(
    cx: &Context<'_>,
    config: &ChannelConfig,
    ordering: &BTreeSet<String>,
    place: &Place,
) {
    let own = config.orgs().map(|(_, org)| org.msp_id.as_str());
    let known: BTreeSet<&str> = own.chain(ordering.iter().map(String::as_str)).collect();
    let files = cx.inputs.configtx.iter();
    let orgs = files.flat_map(|file| &file.content.organizations);
    let defined: BTreeSet<&str> = orgs
        .map(|org| org.id.as_str())
        .chain(known.iter().copied())
        .collect();
    let warn = |whose: &str, policies: &[(String, Policy)], place: &Place| {
        for (name, policy) in policies {
            let Policy::Signature(rule) = policy else {
                continue;
            };
            // Channels often share policies, which name the members of all of them.
            if policy.msp_ids().is_subset(&defined)
                && (!is_used(config, name)
                    || rule.is_open_to(|signer| known.contains(signer.msp_id.as_str())))
            {
                continue;
            }
            for msp_id in policy.msp_ids().difference(&known) {
                let message = format!(
                    "the policy `{name}` of {whose} names the MSP `{msp_id}`, which the channel \
                     does not have"
                );
                let help = format!(
                    "the MSP IDs of the channel are `{}`",
                    known.iter().copied().collect::<Vec<_>>().join("`, `")
                );
                cx.report_at(Code::PolicyNamesOutsider, place, message, help);
            }
        }
    };
    warn("the channel", &config.policies, place);
    if let Some(orderer) = &config.orderer {
        warn("the Orderer section", &orderer.policies, place);
    }
    if let Some(application) = &config.application {
        warn("the Application section", &application.policies, place);
    }
    for (_, org) in config.orgs() {
        warn(&format!("`{}`", org.name), &org.policies, &org.place);
    }
}

/// Whether Fabric or an ACL of the channel uses the policies with this name.
fn is_used(config: &ChannelConfig, name: &str) -> bool {
    let mut acls = config
        .application
        .iter()
        .flat_map(|application| &application.acls);
    name.ends_with("Endorsement")
        || USED.contains(&name)
        || acls.any(|acl| acl.policy_ref.ends_with(name))
}

/// A group whose policies can refer to those of its sub-groups.
struct Parent<'a> {
    whose: &'a str,
    /// The word for the group's sub-groups in messages.
    children: &'static str,
    policies: &'a [(String, Policy)],
    specs: &'a Option<Ordered<PolicySpec>>,
    /// The names of the policies of each sub-group.
    subgroups: Vec<BTreeSet<&'a str>>,
    place: &'a Place,
}

/// Warns of ImplicitMeta policies that can never be met, because too many sub-groups lack the named
/// policy: Fabric counts each as a refusal (fabric `common/policies/implicitmeta.go`).
fn warn_of_missing_sub_policies(
    cx: &Context<'_>,
    config: &ChannelConfig,
    profile: &Spanned<Profile>,
) {
    // Nobody endorses in a system channel.
    let application = config.application.as_ref();
    let endorses = config.consortiums.is_none()
        && application.is_some_and(|config| take_definitions(&config.capabilities));
    let mut parents = Vec::new();
    if let Some(orderer) = &config.orderer {
        let mut subgroups = vec![names(&orderer.policies)];
        subgroups.extend(application.map(|application| names(&application.policies)));
        // Consortiums only have the policy Admins.
        let consortiums = config.consortiums.iter();
        subgroups.extend(consortiums.map(|_| BTreeSet::from(["Admins"])));
        parents.push(Parent {
            whose: "the channel",
            children: "sections",
            policies: &config.policies,
            specs: &profile.policies,
            subgroups,
            place: &profile.place,
        });
    }
    if let (Some(orderer), Some(section)) = (&config.orderer, &profile.orderer) {
        parents.push(Parent {
            whose: "the Orderer section",
            children: "organizations",
            policies: &orderer.policies,
            specs: &section.policies,
            subgroups: of_orgs(&orderer.orgs),
            place: &section.place,
        });
    }
    if let (Some(application), Some(section)) = (&config.application, &profile.application)
        && !application.orgs.iter().any(|org| org.foreign.is_some())
    {
        parents.push(Parent {
            whose: "the Application section",
            children: "organizations",
            policies: &application.policies,
            specs: &section.policies,
            subgroups: of_orgs(&application.orgs),
            place: &section.place,
        });
    }
    let unused: &[&str] = if endorses { &[] } else { &["Endorsement"] };
    for parent in parents {
        parent.check(cx, unused);
    }
}

fn names(policies: &[(String, Policy)]) -> BTreeSet<&str> {
    policies.iter().map(|(name, _)| name.as_str()).collect()
}

fn of_orgs(orgs: &[MemberOrg]) -> Vec<BTreeSet<&str>> {
    orgs.iter().map(|org| names(&org.policies)).collect()
}

impl Parent<'_> {
    /// Reports policies that need a sub-policy which too many sub-groups lack, unless that
    /// sub-policy is among the `unused` ones.
    fn check(self, cx: &Context<'_>, unused: &[&str]) {
        let Parent {
            whose,
            children,
            policies,
            specs,
            subgroups,
            place,
        } = self;
        // One report for each missing policy, even if several others need it.
        let mut reported = BTreeSet::new();
        for (name, policy) in policies {
            let Policy::ImplicitMeta { rule, sub_policy } = policy else {
                continue;
            };
            let is_unused = unused.contains(&sub_policy.as_str());
            let have = subgroups
                .iter()
                .filter(|names| names.contains(sub_policy.as_str()))
                .count();
            let is_met = have >= rule.needed(subgroups.len());
            if is_met || is_unused || !reported.insert(sub_policy) {
                continue;
            }
            let spec = specs.as_ref().and_then(|specs| specs.get(name));
            let lacking = subgroups.len() - have;
            let message = format!(
                "the policy `{name}` of {whose} can never be satisfied: {lacking} of {} \
                 {children} have no policy `{sub_policy}`",
                subgroups.len()
            );
            let at = spec.map_or(place, |spec| &spec.rule.place);
            let help = if children == "sections" {
                format!(
                    "add `{sub_policy}: {{Type: ImplicitMeta, Rule: \"MAJORITY {sub_policy}\"}}` \
                     to each section"
                )
            } else {
                format!(
                    "add `{sub_policy}: {{Type: Signature, Rule: \"OR('<ID>.{}')\"}}` to the \
                     `Policies` of each organization (`<ID>` is its MSP ID)",
                    match sub_policy.as_str() {
                        "Endorsement" => "peer",
                        "Admins" => "admin",
                        _ => "member",
                    }
                )
            };
            cx.report_at(Code::MissingSubPolicies, at, message, help);
        }
    }
}

/// Notes numbers of consenters that waste a node: an even number with Raft, less than four with
/// BFT.
fn note_counts(cx: &Context<'_>, orderer: &OrdererConfig, place: &Place) {
    let message = match &orderer.consensus {
        Consensus::Raft { consenters, .. } if consenters.len().is_multiple_of(2) => format!(
            "with {} Raft consenters, ordering tolerates {}, the same as with {}",
            consenters.len(),
            match consenters.len().saturating_sub(1) / 2 {
                0 => "no failure".to_owned(),
                some => count(some, "failure"),
            },
            consenters.len().saturating_sub(1)
        ),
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
