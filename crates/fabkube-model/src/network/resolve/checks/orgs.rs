//! Checks that settings belong to orgs and nodes that exist.

use crate::diag::{Code, alike_msp_ids};
use crate::input::values::OrgSettings;
use crate::network::resolve::context::Context;
use crate::network::{Channel, MspSource, Org, OrgKind};
use crate::words::names_or;
use std::collections::BTreeSet;

/// Reports settings in values.yaml for unknown orgs and nodes, which would silently have no effect.
pub(super) fn check_settings(cx: &Context<'_>, orgs: &[Org]) {
    for (domain, settings) in cx.inputs.values.settings.orgs.iter() {
        let of_domain: Vec<&Org> = orgs
            .iter()
            .filter(|org| org.domain == domain.value)
            .collect();
        if of_domain.is_empty() {
            let mut known: Vec<&str> = orgs.iter().map(|org| org.domain.as_str()).collect();
            known.dedup();
            let message = format!("values.yaml has settings for the unknown org `{domain}`");
            let help = names_or(
                "use the Domain of an org:",
                &known,
                "crypto-config.yaml has no orgs",
            );
            cx.report_at(Code::UnknownOrgOrNode, &domain.place, message, help);
            continue;
        }
        check_kind_of_org(cx, &domain.value, &of_domain, settings);
        let known: Vec<&str> = of_domain
            .iter()
            .flat_map(|org| &org.nodes)
            .map(|node| node.hostname.as_str())
            .collect();
        for (hostname, _) in settings.nodes.iter() {
            if !known.contains(&hostname.as_str()) {
                let message = format!(
                    "values.yaml has settings for the unknown node `{hostname}` of `{domain}`"
                );
                let help = names_or(
                    "use the Hostname of a node:",
                    &known,
                    "the org has no nodes",
                );
                cx.report_at(Code::UnknownOrgOrNode, &hostname.place, message, help);
            }
        }
    }
}

/// Reports settings for a kind of node that the org does not have, which would silently have no
/// effect.
fn check_kind_of_org(cx: &Context<'_>, domain: &str, orgs: &[&Org], settings: &OrgSettings) {
    let written = |key: &'static str| Some((key, cx.inputs.values.org_setting_place(domain, key)?));
    let gateway = settings
        .gateway
        .as_ref()
        .map(|gateway| ("gateway", &gateway.place));
    let of_peers = [
        gateway,
        written("peer"),
        written("couchdb"),
        written("chaincode"),
    ];
    let of_orderers = [written("orderer")];
    for (kind, nodes, whose, found) in [
        (OrgKind::Peer, "peers", "a peer org", &of_peers[..]),
        (
            OrgKind::Orderer,
            "orderers",
            "an ordering org",
            &of_orderers,
        ),
    ] {
        let mut orgs = orgs.iter();
        if orgs.any(|org| org.kind == kind && !org.nodes.is_empty()) {
            continue;
        }
        for (key, place) in found.iter().flatten() {
            let message = format!("`{key}` has no effect for `{domain}`, which has no {nodes}");
            let help = format!("remove it, or move it to {whose}");
            cx.report_at(Code::InapplicableSetting, place, message, help);
        }
    }
}

/// Reports an MSP folder that is used with two IDs, and IDs that look alike.
pub(super) fn check_msp_ids(cx: &Context<'_>, orgs: &[Org], channels: &[Channel]) {
    let members = || channels.iter().flat_map(|channel| channel.config.orgs());
    let mut known = BTreeSet::new();
    for (_, member) in members() {
        if !known.contains(member.msp_id.as_str()) {
            for problem in alike_msp_ids([member.msp_id.as_str()], known.iter().copied()) {
                cx.report(problem.at(&member.place));
            }
            known.insert(member.msp_id.as_str());
        }
    }

    for org in orgs {
        let of_org = members().filter(|(_, member)| member.msp == MspSource::Org(org.id));
        for (_, member) in of_org.filter(|(_, member)| member.msp_id != org.msp_id) {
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
