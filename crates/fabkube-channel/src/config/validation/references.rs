//! Resolves references to policies, and finds ACLs and policies that refer to the wrong thing.

use super::requirements::{APPLICATION_WRITERS, CHANNEL_WRITERS};
use crate::config::orgs::{all_orgs, msp_id_of, orgs_in};
use crate::config::policy::{decode_policy, find_policy, required_signatures};
use fabkube_network::{APPROVALS_RESOURCE, ReadOnlyMembers};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::peer::Acls;
use std::collections::BTreeMap;

/// The full path of a policy whose name may be relative to the group at `path`.
pub(super) fn absolute_policy_path(path: &[impl AsRef<str>], name: &str) -> String {
    if name.starts_with('/') {
        return name.to_owned();
    }
    let groups: String = path.iter().flat_map(|key| ["/", key.as_ref()]).collect();
    format!("/Channel{groups}/{name}")
}

fn channel_acls(root: &ConfigGroup) -> Acls {
    root.group_at(&["Application"])
        .and_then(|section| section.value("ACLs"))
        .unwrap_or_default()
}

/// The full path of the policy that guards a resource of peers, or `default` if the channel has no
/// ACL for it (fabric `core/aclmgmt`).
pub(super) fn acl_policy(root: &ConfigGroup, resource: &str, default: &str) -> String {
    match channel_acls(root).acls.get(resource) {
        Some(acl) => absolute_policy_path(&["Application"], &acl.policy_ref),
        None => default.to_owned(),
    }
}

/// The members that a configuration does not allow to write.
pub(crate) fn read_only_members(root: &ConfigGroup) -> ReadOnlyMembers {
    let policy_of_peers = acl_policy(root, APPROVALS_RESOURCE, APPLICATION_WRITERS);
    let write_rules =
        [CHANNEL_WRITERS, &policy_of_peers].map(|policy| required_signatures(root, &[], policy));
    let msp_ids: Vec<_> = orgs_in(root, "Application").filter_map(msp_id_of).collect();
    ReadOnlyMembers::among(&msp_ids, &write_rules)
}

/// Messages about likely mistakes in ACLs and in the policies of orgs, by the key of each doubt.
pub(super) fn likely_mistakes(root: &ConfigGroup) -> BTreeMap<String, String> {
    let mut messages = acls_with_missing_policies(root);
    messages.extend(policies_naming_only_other_msps(root));
    messages
}

fn acls_with_missing_policies(root: &ConfigGroup) -> BTreeMap<String, String> {
    let mut messages = BTreeMap::new();
    for (resource, acl) in channel_acls(root).acls {
        let policy = absolute_policy_path(&["Application"], &acl.policy_ref);
        let root_path = &[];
        if find_policy(root, root_path, &policy).is_none() {
            let message = format!(
                "`{resource}` would be unusable: its ACL names `{policy}`, which does not exist"
            );
            messages.insert(format!("ACL {resource} {policy}"), message);
        }
    }
    messages
}

fn policies_naming_only_other_msps(root: &ConfigGroup) -> BTreeMap<String, String> {
    let members: Vec<_> = all_orgs(root)
        .filter_map(|org| Some((msp_id_of(org)?, org)))
        .collect();

    let mut messages = BTreeMap::new();
    for (msp_id, org) in &members {
        for (name, entry) in &org.policies {
            let Some(policy) = entry.policy.as_ref().and_then(decode_policy) else {
                continue;
            };
            let named_msps = policy.msp_ids();
            // Every org needs `Writers`, so that of an auditor often names another member.
            if named_msps.contains(msp_id.as_str()) || name == "Writers" {
                continue;
            }

            // A policy that names only non-members is reported by another check.
            let names_a_member = members
                .iter()
                .any(|(member_id, _)| named_msps.contains(member_id.as_str()));
            if names_a_member {
                let message = format!("the policy `{name}` of `{msp_id}` names only other MSPs");
                messages.insert(format!("policy {msp_id} {name}"), message);
            }
        }
    }
    messages
}
