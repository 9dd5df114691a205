//! Warns of settings in values.yaml that have no effect: every component that inherits the setting
//! ignores it. `rules` lists what each component ignores, and when. Components that are turned off
//! are not asked, so their settings stay quiet, as in Helm.

mod rules;

use crate::context::Context;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::{Network, Node, Org, Role};
use fabkube_project::values::{ChangedSetting, is_default};
use rules::Rule;
use std::collections::{BTreeMap, BTreeSet};

/// The most settings that one message names.
const MAX_NAMES: usize = 4;

/// The settings that are ignored for one reason.
#[derive(Default)]
struct IgnoredSettings {
    names: BTreeSet<String>,
    places: BTreeSet<Place>,
}

/// A rule by which a setting is ignored.
struct RuleMatch {
    rule: Rule,
    /// The path in the rule that covers the setting.
    path: &'static str,
}

/// Reports the settings without effect, in one warning for each reason.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    check_clients_are_enforced(cx);

    let mut ignored_by_reason = BTreeMap::<_, IgnoredSettings>::new();
    for setting in cx.inputs.values.changed_settings() {
        let Some(RuleMatch { rule, path }) = find_ignoring_rule(cx, network, &setting) else {
            continue;
        };
        let ignored = ignored_by_reason
            .entry((rule.reason, rule.help))
            .or_default();
        ignored.places.insert(setting.place.clone());
        let quoted_name = match setting.section {
            // A node's settings are below its hostname, so `nodes.{path}` would be no real key.
            "nodes" => format!("`{path}`"),
            section => format!("`{section}.{path}`"),
        };
        ignored.names.insert(quoted_name);
    }

    for ((reason, help), IgnoredSettings { names, places }) in ignored_by_reason {
        let verb = if names.len() == 1 { "has" } else { "have" };
        let message = format!(
            "{} {verb} no effect {reason}",
            list_at_most(MAX_NAMES, names.iter())
        );
        cx.report(
            Problem::new(Code::IgnoredKey, message)
                .at_places(places)
                .help(help),
        );
    }
}

/// Reports a list of clients that no policy enforces. It is an error, because everybody would be
/// admitted.
fn check_clients_are_enforced(cx: &Context<'_>) {
    let settings = &cx.inputs.values.settings.network_policies;
    if let Some(client) = settings.clients.first()
        && is_default(&settings.enabled)
    {
        let message = "`networkPolicies.clients` is set, but network policies are not enabled, so \
                       everybody can connect";
        let help = "add `enabled: true` to `networkPolicies`, or `enabled: false` to keep the list \
                    for later";
        cx.report_at(Code::ClientsNotEnforced, &client.place, message, help);
    }
}

/// The rule by which a setting is ignored, and the setting's path in that rule. `None` if a
/// component uses the setting, or if none inherits it.
fn find_ignoring_rule(
    cx: &Context<'_>,
    network: &Network,
    setting: &ChangedSetting<'_>,
) -> Option<RuleMatch> {
    let nodes = affected_nodes(network, setting);
    match setting.section {
        "nodes" => {
            let rules_per_node = nodes.map(|(org, node)| rules::for_node(cx, org, node));
            rule_if_ignored_by_all(setting, rules_per_node)
        }
        role @ ("peer" | "orderer") => {
            let rules_per_node = nodes
                .filter(|(_, node)| node.role.as_str() == role)
                .map(|(org, node)| rules::for_node(cx, org, node));
            rule_if_ignored_by_all(setting, rules_per_node)
        }
        "defaults" if setting.is_under("podAntiAffinity") => {
            find_anti_affinity_rule(cx, network, setting)
        }
        "couchdb" => {
            let rules_per_peer = nodes
                .filter(|(_, node)| node.role == Role::Peer)
                .map(|(org, peer)| rules::for_couchdb(cx, org, peer));
            rule_if_ignored_by_all(setting, rules_per_peer)
        }
        "gateway" | "chaincode" | "ca" | "cli" => {
            let rules_per_org =
                affected_orgs(network, setting).filter_map(|org| rules::for_org(cx, org, setting));
            rule_if_ignored_by_all(setting, rules_per_org)
        }
        section => matching_rule(setting, &rules::for_network(cx, network, section)),
    }
}

/// The rule by which all pods that inherit `defaults.podAntiAffinity` ignore it.
fn find_anti_affinity_rule(
    cx: &Context<'_>,
    network: &Network,
    setting: &ChangedSetting<'_>,
) -> Option<RuleMatch> {
    let values = &cx.inputs.values;
    let node_settings = affected_nodes(network, setting)
        .map(|(org, node)| values.node_settings(node.role.as_str(), &org.domain, &node.hostname));
    let chaincode_settings = affected_orgs(network, setting)
        .filter(|org| !org.chaincode_servers.is_empty())
        .map(|org| values.org_pod_settings(&org.domain, "chaincode"));

    let is_network_wide = setting.domain.is_none();
    let kafka_components: &[&str] = if is_network_wide && network.kafka.is_some() {
        &["kafka", "zookeeper"]
    } else {
        &[]
    };
    let kafka_settings = kafka_components
        .iter()
        .map(|component| values.pod_settings(component));

    let rules_per_pod = node_settings
        .chain(chaincode_settings)
        .chain(kafka_settings)
        .map(|pod_settings| vec![rules::anti_affinity_rule(&pod_settings)]);
    rule_if_ignored_by_all(setting, rules_per_pod)
}

fn affected_orgs<'a>(
    network: &'a Network,
    setting: &ChangedSetting<'_>,
) -> impl Iterator<Item = &'a Org> {
    network
        .orgs
        .iter()
        .filter(move |org| setting.domain.is_none_or(|domain| domain == org.domain))
}

fn affected_nodes<'a>(
    network: &'a Network,
    setting: &ChangedSetting<'_>,
) -> impl Iterator<Item = (&'a Org, &'a Node)> {
    affected_orgs(network, setting)
        .flat_map(|org| org.all_nodes().iter().map(move |node| (org, node)))
        .filter(move |(_, node)| {
            setting
                .hostname
                .is_none_or(|hostname| hostname == node.hostname)
        })
}

/// The rule by which the first component ignores a setting, if all others ignore it too.
fn rule_if_ignored_by_all(
    setting: &ChangedSetting<'_>,
    mut rules_by_component: impl Iterator<Item = Vec<Rule>>,
) -> Option<RuleMatch> {
    let first_match = matching_rule(setting, &rules_by_component.next()?)?;
    rules_by_component
        .all(|rules| matching_rule(setting, &rules).is_some())
        .then_some(first_match)
}

fn matching_rule(setting: &ChangedSetting<'_>, rules: &[Rule]) -> Option<RuleMatch> {
    rules
        .iter()
        .filter(|rule| rule.is_ignored)
        .find_map(|rule| {
            let path = rule.paths.iter().find(|path| setting.is_under(path))?;
            Some(RuleMatch { rule: *rule, path })
        })
}
