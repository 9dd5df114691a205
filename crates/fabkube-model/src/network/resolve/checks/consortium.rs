//! Warns of what only goes wrong with other companies.

use crate::diag::{Code, Problem};
use crate::network::resolve::context::Context;
use crate::network::{Channel, Consensus, ExposedBy, MemberOrg, Network, Node, is_inner};
use crate::yaml;
use std::collections::BTreeMap;

pub fn check(cx: &Context<'_>, network: &Network) {
    let mut channels = network.channels.iter();
    let warnings = [
        channels
            .clone()
            .find_map(|channel| shut_out(cx, network, channel)),
        channels.find_map(halts_alone),
    ];
    warnings
        .into_iter()
        .flatten()
        .for_each(|warning| cx.report(warning));
}

/// Labels and addresses are only known in the cluster, so this finds a partner that no source can
/// mean.
fn shut_out(cx: &Context<'_>, network: &Network, channel: &Channel) -> Option<Problem> {
    let settings = &cx.inputs.values.settings.network_policies;
    let first = settings
        .clients
        .first()
        .filter(|_| settings.enabled.value)?;
    let for_orderers = settings
        .consenters
        .iter()
        .filter(|_| channel.members.is_empty());
    let sources = settings.clients.iter().chain(for_orderers);
    let sources: Vec<_> = sources
        .map(|source| yaml::to_text(&source.data()))
        .collect();
    let has = |word: &str| sources.iter().any(|source| source.contains(word));
    // An ingress controller or a Gateway hides the client's address.
    let is_proxied = |node: &Node| {
        node.exposure.iter().any(|exposure| {
            matches!(
                exposure.by,
                ExposedBy::Ingress { .. } | ExposedBy::TlsRoute { .. }
            )
        })
    };
    if has("ipBlock") || has("namespaceSelector") && network.nodes().any(is_proxied) {
        return None;
    }

    let may_select = |namespace: &str| {
        let mut selectors = sources
            .iter()
            .filter(|source| source.contains("namespaceSelector"));
        selectors.any(|selector| {
            selector.contains(namespace) || !selector.contains("kubernetes.io/metadata.name")
        })
    };
    let partners = channel
        .config
        .orgs()
        .map(|(_, member)| member)
        .filter(|member| member.org().is_none());
    let mut partners = partners.map(|partner| (partner, namespace(network, partner)));
    let (partner, namespace) =
        partners.find(|(_, namespace)| !namespace.is_some_and(may_select))?;
    let source = match namespace {
        Some(name) => format!(
            "{{namespaceSelector: {{matchLabels: {{kubernetes.io/metadata.name: {name}}}}}}}"
        ),
        None => "{ipBlock: {cidr: …}}".to_owned(),
    };
    let message = format!(
        "network policies shut out `{}`, which is a member of `{}`",
        partner.name, channel.name
    );
    let help = format!("add `{source}` to `networkPolicies.clients` (`fabkube explain security`)");
    Some(
        Problem::new(Code::FK0918, message)
            .at(&first.place)
            .help(help),
    )
}

/// The namespace of a partner whose nodes run in this cluster.
fn namespace<'a>(network: &Network, partner: &'a MemberOrg) -> Option<&'a str> {
    let anchors = partner.anchor_peers.iter().map(|anchor| &anchor.address);
    let address = anchors.chain(&partner.orderer_endpoints).next()?.deployed();
    let is_redirected = network
        .external_nodes
        .iter()
        .any(|node| node.address == *address);
    let is_here = is_inner(&address.host, &network.cluster_domain) && !is_redirected;
    address.host.split('.').nth(1).filter(|_| is_here)
}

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
    let (all, tolerated) = (consenters.len(), consenters.len().saturating_sub(1) / 3);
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
        Problem::new(Code::FK0919, message)
            .at(&channel.place)
            .help(help),
    )
}
