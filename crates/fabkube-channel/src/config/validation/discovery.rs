//! Finds the members that keep Fabric's service discovery from using an endorsement policy.
//!
//! Discovery converts an `ImplicitMeta` policy to signatures, and fails if any member lacks the
//! policy that it refers to (fabric `common/policies/convert.go`). Gateways depend on discovery.

use super::chaincodes::{LIFECYCLE_ENDORSEMENT, defined_chaincodes, referenced_policies};
use crate::config::orgs::msp_id_of;
use crate::config::policy::{decode_policy, find_policy, required_signatures};
use fabkube_diagnostics::{Code, Problem, Severity};
use fabkube_network::{Channel, Lifecycle, MemberOrg, MspSource, Network, Policy};
use fabric_proto::configtx::ConfigGroup;
use std::collections::BTreeMap;

/// Returns a problem for each member that lacks a policy which discovery needs for the channel's
/// chaincodes. `root` is the configuration in the files, and `imported_root` the newest one of a
/// followed channel. Only our own members of our own channels cause errors, because a partner must
/// not be able to stop our renders.
pub(crate) fn discovery_problems(
    network: &Network,
    channel: &Channel,
    root: &ConfigGroup,
    imported_root: Option<&ConfigGroup>,
) -> Vec<Problem> {
    // The files come last, because they have the newer definitions of our own members.
    let groups_by_msp_id: BTreeMap<_, _> = imported_root
        .into_iter()
        .chain([root])
        .flat_map(|root| root.subgroups_at(&["Application"]).values())
        .filter_map(|group| Some((msp_id_of(group)?, group)))
        .collect();

    let mut problems = Vec::new();
    for (policy, need) in needed_policies(network, channel, imported_root.unwrap_or(root)) {
        for (msp_id, group) in &groups_by_msp_id {
            if group.policies.contains_key(&policy) {
                continue;
            }
            let member = channel
                .config
                .application_orgs()
                .iter()
                .find(|member| member.msp_id == *msp_id);
            let task = match need {
                Need::Endorse { chaincode } => format!("endorse `{chaincode}`"),
                Need::Commit => "commit chaincodes".to_owned(),
            };
            let message = format!(
                "gateways cannot {task} in `{}`: `{msp_id}` has no policy `{policy}`, which \
                 Fabric's discovery needs from every member",
                channel.name
            );
            let mut problem = Problem::new(Code::MemberLacksPolicy, message)
                .at(member.map_or(&channel.place, |member| &member.place))
                .help(help(network, member, msp_id, &policy));

            let is_own_member = member.and_then(MemberOrg::local_org_id).is_some();
            if !is_own_member || channel.belongs_to_other_party() || matches!(need, Need::Commit) {
                problem.severity = Severity::Warning;
            }
            problems.push(problem);
        }
    }
    problems
}

/// The task for which discovery needs a policy.
#[derive(Clone, Copy)]
enum Need<'a> {
    /// The chaincode, or one of its collections, endorses by the policy.
    Endorse { chaincode: &'a str },
    /// A commit that other companies have to endorse goes through a gateway.
    Commit,
}

/// The names of the policies that each member must have, each with the first reason.
fn needed_policies<'a>(
    network: &'a Network,
    channel: &Channel,
    root: &ConfigGroup,
) -> BTreeMap<String, Need<'a>> {
    let mut definitions = defined_chaincodes(network, channel);
    definitions.retain(|definition| {
        definition.chaincode.lifecycle == Lifecycle::Definition && channel.supports_v2_lifecycle()
    });

    let mut needs = BTreeMap::new();
    for definition in &definitions {
        let chaincode = &definition.chaincode.name;
        for path in referenced_policies(definition) {
            if let Some(policy) = policy_of_members(root, &path) {
                needs.entry(policy).or_insert(Need::Endorse { chaincode });
            }
        }
    }

    let own_peers: Vec<_> = channel
        .members
        .iter()
        .map(|id| network.org(*id))
        .flat_map(|org| std::iter::repeat_n(org.msp_id.as_str(), org.peers().count()))
        .collect();
    if !definitions.is_empty()
        && !channel.external_msp_ids().is_empty()
        && !required_signatures(root, &[], LIFECYCLE_ENDORSEMENT).is_endorsed_by(&own_peers)
        && let Some(policy) = policy_of_members(root, LIFECYCLE_ENDORSEMENT)
    {
        needs.entry(policy).or_insert(Need::Commit);
    }
    needs
}

/// The name of the members' policy to which the policy at `path` refers, if it refers to one.
fn policy_of_members(root: &ConfigGroup, path: &str) -> Option<String> {
    let (group_path, policy) = find_policy(root, &[], path)?;
    match decode_policy(policy)? {
        Policy::ImplicitMeta { sub_policy, .. } if group_path == ["Application"] => {
            Some(sub_policy)
        }
        _ => None,
    }
}

fn help(network: &Network, member: Option<&MemberOrg>, msp_id: &str, policy: &str) -> String {
    let own_org = member
        .and_then(MemberOrg::local_org_id)
        .map(|id| network.org(id));
    let role = match own_org {
        Some(org) if org.node_ous.has_roles(org.kind) => "peer",
        Some(org) if org.has_peers() => "member",
        // With `member`, each of the org's clients could endorse.
        Some(_) => "admin",
        None => "peer",
    };
    let line = format!("`{policy}: {{Type: Signature, Rule: \"OR('{msp_id}.{role}')\"}}`");
    match member.map(|member| &member.msp) {
        Some(MspSource::Org(_) | MspSource::Idemix(_)) => {
            format!("add {line} to its `Policies`, even if it has no peers")
        }
        _ => format!(
            "ask this member to add {line} to its `Policies`, even if it has no peers; then import \
             its new definition"
        ),
    }
}
