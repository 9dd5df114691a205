//! Checks that settings belong to orgs and nodes that exist.

use crate::context::Context;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, SeenMspIds};
use fabkube_network::{Channel, MspSource, Org, Role};
use fabkube_project::values::OrgSettings;
use std::collections::BTreeSet;

/// Reports settings in values.yaml for unknown orgs and nodes, which would silently have no effect.
pub(super) fn check_settings_for_unknown_names(cx: &Context<'_>, orgs: &[Org]) {
    for (domain, settings) in cx.inputs.values.settings.orgs.iter() {
        // A peer org and an ordering org can share a domain.
        let domain_orgs: Vec<&Org> = orgs
            .iter()
            .filter(|org| org.domain == domain.value)
            .collect();
        if domain_orgs.is_empty() {
            let mut domains: Vec<&str> = orgs.iter().map(|org| org.domain.as_str()).collect();
            domains.dedup();
            let message = format!("values.yaml has settings for the unknown org `{domain}`");
            let help = list_names_or_fallback(
                "use the Domain of an org:",
                &domains,
                "crypto-config.yaml has no orgs",
            );
            cx.report_at(Code::UnknownOrgOrNode, &domain.place, message, help);
            continue;
        }
        report_inapplicable_settings(cx, &domain.value, &domain_orgs, settings);
        check_node_names(cx, &domain.value, &domain_orgs, settings);
    }
}

/// Warns of members whose keys the project has generated, but that crypto-config.yaml no longer
/// lists. Sharing a channel pins its block, so with drafts they cannot be other companies.
pub(super) fn warn_of_removed_members(cx: &Context<'_>, channels: &[Channel]) {
    if !cx.lock.has_drafts() {
        return;
    }
    let mut reported = BTreeSet::new();
    for (_group_path, member) in channels.iter().flat_map(|channel| channel.config.orgs()) {
        if let MspSource::Folder(folder) = &member.msp
            && let Some(org_dir) = folder.parent()
            && cx
                .lock
                .orgs
                .keys()
                .any(|locked_dir| org_dir.ends_with(locked_dir))
            && reported.insert(&member.name)
        {
            let message = format!(
                "`{}` is no longer in crypto-config.yaml, but is still a member of a channel",
                member.name
            );
            let help = "remove it from the profiles in configtx.yaml";
            cx.report_at(Code::RemovedOrgIsMember, &member.place, message, help);
        }
    }
}

fn check_node_names(cx: &Context<'_>, domain: &str, domain_orgs: &[&Org], settings: &OrgSettings) {
    let hostnames: Vec<&str> = domain_orgs
        .iter()
        .flat_map(|org| org.all_nodes())
        .map(|node| node.hostname.as_str())
        .collect();
    for (hostname, _) in settings.nodes.iter() {
        if !hostnames.contains(&hostname.as_str()) {
            let message =
                format!("values.yaml has settings for the unknown node `{hostname}` of `{domain}`");
            let help = list_names_or_fallback(
                "use the Hostname of a node:",
                &hostnames,
                "the org has no nodes",
            );
            cx.report_at(Code::UnknownOrgOrNode, &hostname.place, message, help);
        }
    }
}

/// Reports settings for a kind of node that the org does not have, which would silently have no
/// effect.
fn report_inapplicable_settings(
    cx: &Context<'_>,
    domain: &str,
    domain_orgs: &[&Org],
    settings: &OrgSettings,
) {
    let report_inapplicable = |key: &str, place: &Place, required_role: Role| {
        let (missing_nodes, suitable_org) = match required_role {
            Role::Peer => ("peers", "a peer org"),
            Role::Orderer => ("orderers", "an ordering org"),
        };
        let message = format!("`{key}` has no effect for `{domain}`, which has no {missing_nodes}");
        let help = format!("remove it, or move it to {suitable_org}");
        cx.report_at(Code::InapplicableSetting, place, message, help);
    };

    let values = &cx.inputs.values;
    if !domain_orgs.iter().any(|org| org.has_peers()) {
        if let Some(gateway) = &settings.gateway {
            report_inapplicable("gateway", &gateway.place, Role::Peer);
        }
        for key in ["peer", "couchdb", "chaincode"] {
            if let Some(place) = values.org_setting_place(domain, key) {
                report_inapplicable(key, place, Role::Peer);
            }
        }
    }
    if !domain_orgs.iter().any(|org| org.has_orderers())
        && let Some(place) = values.org_setting_place(domain, "orderer")
    {
        report_inapplicable("orderer", place, Role::Orderer);
    }
}

/// Reports an MSP folder that is used with two IDs, and IDs that look alike.
pub(super) fn check_msp_ids(cx: &Context<'_>, orgs: &[Org], channels: &[Channel]) {
    let members: Vec<_> = channels
        .iter()
        .flat_map(|channel| channel.config.orgs())
        .map(|(_group_path, member)| member)
        .collect();

    let mut seen_ids = SeenMspIds::default();
    for member in &members {
        if let Some(problem) = seen_ids.add(&member.msp_id) {
            cx.report(problem.at(&member.msp_id_place));
        }
    }

    for org in orgs {
        let members_with_other_id = members
            .iter()
            .filter(|member| member.msp == MspSource::Org(org.id) && member.msp_id != org.msp_id);
        for member in members_with_other_id {
            let message = format!(
                "the MSP of `{}` has two IDs, `{}` and `{}`",
                org.domain, org.msp_id, member.msp_id
            );
            let help = "use the same ID throughout configtx.yaml: nodes can have only one";
            let places = [&member.place, &org.place];
            cx.report_at_both(Code::MspWithTwoIds, places, message, help);
        }
    }
}
