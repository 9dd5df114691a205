//! Warns of problems that only arise in a network with other companies.

use crate::context::Context;
use fabkube_diagnostics::{Code, Problem};
use fabkube_network::{
    Channel, Consensus, ExposedBy, MemberOrg, Network, Node, is_cluster_internal,
};
use std::collections::BTreeMap;

/// Warns of a partner that the network policies block, and of a company that can halt a BFT channel
/// on its own.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    let channels = &network.channels;
    if let Some(warning) = channels
        .iter()
        .find_map(|channel| blocked_partner_warning(cx, network, channel))
    {
        cx.report(warning);
    }
    if let Some(warning) = channels.iter().find_map(bft_halt_warning) {
        cx.report(warning);
    }
}

/// Finds a partner that the network policies certainly block. The labels and addresses of its pods
/// are only known in the cluster, so any source that could match counts as a match.
fn blocked_partner_warning(
    cx: &Context<'_>,
    network: &Network,
    channel: &Channel,
) -> Option<Problem> {
    let settings = &cx.inputs.values.settings.network_policies;
    if !settings.enabled.value {
        return None;
    }

    // An empty `clients` list allows everyone.
    let first_client_source = settings.clients.first()?;
    let mut allowed_sources: Vec<_> = settings.clients.iter().collect();
    let has_local_peers = !channel.members.is_empty();
    if !has_local_peers {
        // Partners then connect only to the orderers, which also admit `consenters`.
        allowed_sources.extend(&settings.consenters);
    }

    // Labels and addresses are known only in the cluster, so any source that could match a partner
    // is assumed to allow it.
    let source_texts: Vec<String> = allowed_sources
        .iter()
        .map(|source| fabkube_yaml::to_text(&source.to_value()))
        .collect();
    let any_source_mentions = |key: &str| source_texts.iter().any(|source| source.contains(key));
    let may_allow_proxy =
        any_source_mentions("namespaceSelector") && network.nodes().any(is_proxied);
    let may_allow_external_traffic = any_source_mentions("ipBlock") || may_allow_proxy;
    if may_allow_external_traffic {
        return None;
    }

    let may_allow_namespace = |namespace: Option<&str>| {
        namespace.is_some_and(|name| may_select_namespace(&source_texts, name))
    };
    let (partner, namespace) = partners_with_namespaces(network, channel)
        .into_iter()
        .find(|(_, namespace)| !may_allow_namespace(*namespace))?;

    let suggested_source = match namespace {
        Some(name) => format!(
            "{{namespaceSelector: {{matchLabels: {{kubernetes.io/metadata.name: {name}}}}}}}"
        ),
        None => "{ipBlock: {cidr: …}}".to_owned(),
    };
    let message = format!(
        "network policies shut out `{partner}`, which is a member of `{}`",
        channel.name
    );
    let help = format!(
        "add `{suggested_source}` to `networkPolicies.clients` (`fabkube explain security`)"
    );
    Some(
        Problem::new(Code::PartnerShutOut, message)
            .at(&first_client_source.place)
            .help(help),
    )
}

/// The name of each partner in a channel, and its namespace if it is known to run in this cluster.
fn partners_with_namespaces<'a>(
    network: &'a Network,
    channel: &'a Channel,
) -> Vec<(String, Option<&'a str>)> {
    let mut partners = Vec::new();
    for (_, member) in channel.config.orgs() {
        let is_partner = member.local_org_id().is_none();
        if is_partner {
            partners.push((member.name.clone(), partner_namespace(network, member)));
        }
    }

    // A followed channel's `config` has only local orgs, so the loop above misses its partners.
    if channel.followed.is_some() {
        for msp_id in channel.external_msp_ids() {
            let unknown_namespace = None;
            partners.push((msp_id, unknown_namespace));
        }
    }
    partners
}

/// Whether an ingress controller or a Gateway hides the addresses of the node's clients.
fn is_proxied(node: &Node) -> bool {
    node.exposure.iter().any(|exposure| {
        matches!(
            exposure.exposed_by,
            ExposedBy::Ingress { .. } | ExposedBy::TlsRoute { .. }
        )
    })
}

/// Whether one of the sources, as YAML text, could select a namespace.
fn may_select_namespace(sources: &[String], namespace: &str) -> bool {
    sources
        .iter()
        .filter(|source| source.contains("namespaceSelector"))
        .any(|selector| {
            selector.contains(namespace) || !selector.contains("kubernetes.io/metadata.name")
        })
}

/// The namespace of a partner whose nodes run in this cluster.
fn partner_namespace<'a>(network: &Network, partner: &'a MemberOrg) -> Option<&'a str> {
    let anchors = partner.anchor_peers.iter().map(|anchor| &anchor.address);
    let address = anchors
        .chain(&partner.orderer_endpoints)
        .next()?
        .deployed_host_port();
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
fn bft_halt_warning(channel: &Channel) -> Option<Problem> {
    #[derive(PartialEq, Eq, PartialOrd, Ord)]
    enum Company<'a> {
        Local,
        Partner { msp_id: &'a str },
    }

    let Some(Consensus::Bft { consenters, .. }) = channel.config.consensus() else {
        return None;
    };

    let mut counts_by_company = BTreeMap::<Company<'_>, usize>::new();
    for consenter in consenters {
        let is_local = channel
            .config
            .orgs()
            .any(|(_, org)| org.msp_id == consenter.msp_id && org.local_org_id().is_some());
        let company = if is_local {
            Company::Local
        } else {
            Company::Partner {
                msp_id: &consenter.msp_id,
            }
        };
        *counts_by_company.entry(company).or_default() += 1;
    }

    let total = consenters.len();
    // This is the formula of Fabric's `ComputeBFTQuorum`.
    let tolerated_faults = total.saturating_sub(1) / 3;
    let quorum = (total + tolerated_faults + 1).div_ceil(2);
    let (largest_company, &largest_share) =
        counts_by_company.iter().max_by_key(|&(_, count)| count)?;
    let others_have_quorum = total - largest_share >= quorum;
    let is_only_company = counts_by_company.len() == 1;
    if is_only_company || others_have_quorum {
        return None;
    }

    let company_label = match largest_company {
        Company::Local => "your company".to_owned(),
        Company::Partner { msp_id } => format!("`{msp_id}`"),
    };
    let message = format!(
        "{company_label} can halt `{}` alone, because it has {largest_share} of its {total} \
         consenters",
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
