//! Warns of problems that only arise in a network with other companies.

use crate::diag::{Code, Problem};
use crate::network::resolve::context::Context;
use crate::network::{
    Channel, Consensus, ExposedBy, MemberOrg, Network, Node, is_cluster_internal,
};
use crate::yaml;
use std::collections::{BTreeMap, BTreeSet};

/// Warns of a partner that the network policies block, and of a company that can halt a BFT channel
/// on its own.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    let channels = &network.channels;
    if let Some(warning) = channels
        .iter()
        .find_map(|channel| shut_out(cx, network, channel))
    {
        cx.report(warning);
    }
    if let Some(warning) = channels.iter().find_map(halts_alone) {
        cx.report(warning);
    }
}

/// Finds a partner that the network policies certainly block. The labels and addresses of its pods
/// are only known in the cluster, so any source that could match counts as a match.
fn shut_out(cx: &Context<'_>, network: &Network, channel: &Channel) -> Option<Problem> {
    let settings = &cx.inputs.values.settings.network_policies;
    if !settings.enabled.value {
        return None;
    }
    let first = settings.clients.first()?;
    let mut allowed: Vec<_> = settings.clients.iter().collect();
    if channel.members.is_empty() {
        allowed.extend(&settings.consenters);
    }
    let sources: Vec<String> = allowed
        .iter()
        .map(|source| yaml::to_text(&source.data()))
        .collect();
    let has = |word: &str| sources.iter().any(|source| source.contains(word));
    if has("ipBlock") || has("namespaceSelector") && network.nodes().any(is_proxied) {
        return None;
    }
    let unnamed = match channel.followed {
        Some(_) => channel.external_msp_ids(),
        None => BTreeSet::new(),
    };
    let (partner, namespace) = channel
        .config
        .orgs()
        .map(|(_, member)| member)
        .filter(|member| member.org().is_none())
        .map(|partner| (partner.name.clone(), namespace(network, partner)))
        .chain(unnamed.into_iter().map(|msp_id| (msp_id, None)))
        .find(|(_, namespace)| !namespace.is_some_and(|name| may_select(&sources, name)))?;
    let source = match namespace {
        Some(name) => format!(
            "{{namespaceSelector: {{matchLabels: {{kubernetes.io/metadata.name: {name}}}}}}}"
        ),
        None => "{ipBlock: {cidr: …}}".to_owned(),
    };
    let message = format!(
        "network policies shut out `{}`, which is a member of `{}`",
        partner, channel.name
    );
    let help = format!("add `{source}` to `networkPolicies.clients` (`fabkube explain security`)");
    Some(
        Problem::new(Code::PartnerShutOut, message)
            .at(&first.place)
            .help(help),
    )
}

/// Whether an ingress controller or a Gateway hides the addresses of the node's clients.
fn is_proxied(node: &Node) -> bool {
    node.exposure.iter().any(|exposure| {
        matches!(
            exposure.by,
            ExposedBy::Ingress { .. } | ExposedBy::TlsRoute { .. }
        )
    })
}

/// Whether one of the sources, as YAML text, could select a namespace.
fn may_select(sources: &[String], namespace: &str) -> bool {
    sources
        .iter()
        .filter(|source| source.contains("namespaceSelector"))
        .any(|selector| {
            selector.contains(namespace) || !selector.contains("kubernetes.io/metadata.name")
        })
}

/// The namespace of a partner whose nodes run in this cluster.
fn namespace<'a>(network: &Network, partner: &'a MemberOrg) -> Option<&'a str> {
    let anchors = partner.anchor_peers.iter().map(|anchor| &anchor.address);
    let address = anchors.chain(&partner.orderer_endpoints).next()?.deployed();
    let is_redirected = network
        .external_nodes
        .iter()
        .any(|node| node.address == *address);
    if is_redirected || !is_cluster_internal(&address.host, &network.cluster_domain) {
        return None;
    }
    address.host.split('.').nth(1)
}

/// A warning if one company has so many of a channel's BFT consenters that it can halt the channel.
/// BFT tolerates f faults among 3f + 1 consenters. All orgs of this project count as one company.
fn halts_alone(channel: &Channel) -> Option<Problem> {
    let Some(Consensus::Bft { consenters, .. }) = channel.config.consensus() else {
        return None;
    };
    let mut companies = BTreeMap::<Option<&str>, usize>::new();
    for consenter in consenters {
        let is_own = channel
            .config
            .orgs()
            .any(|(_, org)| org.msp_id == consenter.msp_id && org.org().is_some());
        *companies
            .entry((!is_own).then_some(&consenter.msp_id))
            .or_default() += 1;
    }
    let all = consenters.len();
    let tolerated = consenters.len().saturating_sub(1) / 3;
    let spare = all - (all + tolerated + 1).div_ceil(2);
    let (company, number) = companies
        .iter()
        .max_by_key(|&(_, number)| number)
        .filter(|&(_, &number)| number > spare && companies.len() > 1)?;
    let company = company.map_or("your company".to_owned(), |msp_id| format!("`{msp_id}`"));
    let message = format!(
        "{company} can halt `{}` alone, because it has {number} of its {all} consenters",
        channel.name
    );
    let help =
        "spread the consenters over at least four companies, so that each has less than a third";
    Some(
        Problem::new(Code::CompanyCanHaltBft, message)
            .at(&channel.place)
            .help(help),
    )
}
