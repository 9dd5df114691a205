//! Checks that peers have the plugins that chaincodes name. Fabric commits a definition with any
//! name, and a peer that lacks its validation plugin crashes at the next transaction.

use crate::context::Context;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, ValuesFile, advice, closest_match};
use fabkube_network::{Network, Node, OrgId};
use fabkube_yaml::{Spanned, Value};
use fabric_proto::names::{DEFAULT_ENDORSEMENT_PLUGIN, DEFAULT_VALIDATION_PLUGIN};
use std::collections::BTreeSet;

/// The most peers that a message names.
const MAX_LISTED_PEERS: usize = 3;

/// The first release line that reads the names of handlers in lower case, as its viper does with
/// all keys of core.yaml.
const LOWER_CASE_SINCE: (u32, u32) = (2, 3);

struct PluginKind {
    purpose: &'static str,
    /// The section of `peer.handlers` in core.yaml.
    section: &'static str,
    built_in: &'static str,
}

const ENDORSEMENT: PluginKind = PluginKind {
    purpose: "endorsement",
    section: "endorsers",
    built_in: DEFAULT_ENDORSEMENT_PLUGIN,
};
const VALIDATION: PluginKind = PluginKind {
    purpose: "validation",
    section: "validators",
    built_in: DEFAULT_VALIDATION_PLUGIN,
};

pub(super) fn check(cx: &Context<'_>, network: &Network) {
    let uses = network
        .chaincodes
        .iter()
        .flat_map(|chaincode| &chaincode.channels);
    for settings in uses {
        if let Some(name) = &settings.plugins.endorsement {
            check_plugin(cx, network, &ENDORSEMENT, name, &settings.orgs);
        }
        // All peers of a channel validate, also those that do not run the chaincode.
        if let Some(name) = &settings.plugins.validation
            && let Some(channel) = network.channel(&settings.name)
        {
            check_plugin(cx, network, &VALIDATION, name, &channel.members);
        }
    }
}

fn check_plugin(
    cx: &Context<'_>,
    network: &Network,
    kind: &PluginKind,
    name: &Spanned<String>,
    orgs: &[OrgId],
) {
    let mut known_names = BTreeSet::new();
    let mut lacking_peers = Vec::new();
    for peer in orgs.iter().flat_map(|org| network.org(*org).peers()) {
        let names = plugin_names(cx, peer, kind);
        if !names.contains(&name.value) {
            lacking_peers.push(format!("`{}`", peer.name));
            known_names.extend(names);
        }
    }
    if lacking_peers.is_empty() {
        return;
    }

    let PluginKind {
        purpose, section, ..
    } = kind;
    let message = format!(
        "the {purpose} plugin `{name}` is missing on {}",
        list_at_most(MAX_LISTED_PEERS, lacking_peers.iter())
    );
    let known_names: Vec<_> = known_names.iter().map(String::as_str).collect();
    let usable_name = as_fabric_reads_it(cx, name);
    let mut help = if let Some(similar_name) = closest_match(name, &known_names) {
        advice!("did you mean `{similar_name}`? For ")
    } else {
        advice!("for ")
    };
    help += advice!(
        "your own plugin, write `peer: {{config: {{peer: {{handlers: {{{section}: {{{usable_name}: \
         {{library: PATH}}}}}}}}}}}}` in {}",
        ValuesFile
    );
    if usable_name != name.value {
        help += advice!(", and `{usable_name}` here: peers know their plugins only in lower case");
    }
    cx.report_at(Code::UnknownPlugin, &name.place, message, help);
}

/// The names of a peer's plugins of one kind. Fabric takes them only from core.yaml, so a variable
/// cannot add one (fabric `core/handlers/library/config.go`).
fn plugin_names(cx: &Context<'_>, peer: &Node, kind: &PluginKind) -> BTreeSet<String> {
    let handlers =
        ["peer", "handlers", kind.section]
            .into_iter()
            .try_fold(&peer.config, |parent, name| {
                let mut entries = named_entries(parent);
                Some(entries.find(|(key, _)| key.eq_ignore_ascii_case(name))?.1)
            });
    handlers
        .into_iter()
        .flat_map(named_entries)
        .filter(|(_, handler)| named_entries(handler).any(|(_, value)| !value.is_null()))
        .map(|(name, _)| as_fabric_reads_it(cx, name))
        .chain([kind.built_in.to_owned()])
        .collect()
}

fn named_entries(map: &Value) -> impl Iterator<Item = (&str, &Value)> {
    map.as_mapping()
        .into_iter()
        .flatten()
        .filter_map(|(key, value)| Some((key.as_str()?, value)))
}

fn as_fabric_reads_it(cx: &Context<'_>, handler_name: &str) -> String {
    if (cx.version.major, cx.version.minor) >= LOWER_CASE_SINCE {
        handler_name.to_lowercase()
    } else {
        handler_name.to_owned()
    }
}
