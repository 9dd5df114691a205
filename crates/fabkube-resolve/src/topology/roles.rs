//! Gives each node under `PeerOrgs` its role. cryptogen calls all of them peers, but Fabric runs an
//! orderer with any identity that its channels accept.

use super::drafts::{NodeDraft, OrgDraft};
use crate::context::Context;
use crate::pod::settings::parse_choice;
use fabkube_diagnostics::{
    Code, Place, Problem, Severity, ValuesFile, advice, help_with_new_network_hint,
};
use fabkube_network::addresses::normalize_host;
use fabkube_network::{OrgKind, Role, previous_nodes};
use fabkube_project::configtx::OrdererSection;
use fabkube_yaml::Spanned;
use std::collections::BTreeSet;
use std::path::Path;

/// The namespaces and names of the rendered orderers, by which a node gets their volumes.
type OrdererVolumes = BTreeSet<(String, String)>;

/// Sets the roles of the nodes under `PeerOrgs`, and the folders of the orderers among them. Reports
/// roles that contradict the lock file or crypto-config.yaml.
pub(super) fn assign(cx: &Context<'_>, orgs: &mut [OrgDraft]) {
    let mut orderer_volumes = OrdererVolumes::new();
    for node in previous_nodes(cx.lock) {
        if node.is_orderer() {
            orderer_volumes.insert((node.namespace.to_owned(), node.name));
        }
    }

    let mut taken_hosts = BTreeSet::new();
    // Ordering orgs come first. One of them can share its Domain with an org under `PeerOrgs`.
    for org in orgs {
        if org.kind == OrgKind::Orderer {
            for node in &org.nodes {
                taken_hosts.insert(normalize_host(&node.common_name));
                check_is_not_called_peer(cx, org, node);
            }
            continue;
        }

        let sections = orderer_sections(cx, org);
        let named_hosts: BTreeSet<String> = sections
            .iter()
            .flat_map(|section| section.hosts())
            .map(normalize_host)
            .filter(|host| !taken_hosts.contains(host))
            .collect();
        for index in 0..org.nodes.len() {
            let node = &org.nodes[index];
            match known_role(cx, org, node, &named_hosts, &orderer_volumes) {
                Some(Role::Orderer) => {
                    org.nodes[index].parent_folder = orderer_folder(cx, org, node, &sections);
                    org.nodes[index].role = Role::Orderer;
                }
                Some(Role::Peer) => {}
                None => report_if_named_orderer(cx, org, node),
            }
        }
    }
}

/// The Orderer sections of the profiles in use that list the org.
fn orderer_sections<'a>(cx: &'a Context<'_>, org: &OrgDraft) -> Vec<&'a OrdererSection> {
    let channels = &cx.selected_channels.with_profile;
    let mut profiles: Vec<_> = channels.iter().map(|channel| &*channel.profile).collect();
    // `--profile` selects one channel, but keys are generated for the nodes of all.
    if channels
        .iter()
        .any(|channel| channel.place.line().is_none())
    {
        let files = cx.inputs.configtx.iter();
        profiles.extend(files.flat_map(|file| file.content.profiles.values()));
    }

    profiles
        .into_iter()
        .filter_map(|profile| profile.orderer.as_deref())
        .filter(|section| {
            section
                .organizations
                .iter()
                .any(|entry| entry.peer_org_domain() == Some(&org.domain))
        })
        .collect()
}

/// The role that values.yaml, configtx.yaml or else the lock file gives a node; `None` if it is a peer
/// only by default.
fn known_role(
    cx: &Context<'_>,
    org: &OrgDraft,
    node: &NodeDraft,
    named_hosts: &BTreeSet<String>,
    orderer_volumes: &OrdererVolumes,
) -> Option<Role> {
    let named_role = named_hosts
        .contains(&normalize_host(&node.common_name))
        .then(|| Spanned::new(Role::Orderer, node.place.clone()));
    let wanted_role = configured_role(cx, org, node).or(named_role);
    // A node keeps its volume even if its common name or the folder of its org changes.
    let locked_role = if orderer_volumes.contains(&(node.namespace.clone(), node.name.clone())) {
        Some(Role::Orderer)
    } else {
        locked_role(cx, org, node)
    };
    let Some(wanted_role) = wanted_role else {
        // An orderer that has left the consenters stays an orderer.
        return locked_role.filter(|role| *role == Role::Orderer);
    };

    if locked_role.is_some_and(|role| role != wanted_role.value) {
        report_changed_role(cx, node, wanted_role.value, &wanted_role.place);
    }
    Some(wanted_role.value)
}

/// The `role` in a node's values; `None` if it is not set, or is invalid, which is reported.
fn configured_role(cx: &Context<'_>, org: &OrgDraft, node: &NodeDraft) -> Option<Spanned<Role>> {
    let org_settings = cx.inputs.values.settings.orgs.get(&org.domain)?;
    let setting = &org_settings.nodes.get(&node.hostname)?.role;
    if !setting.is_set() {
        return None;
    }
    let role = parse_choice(cx, setting, "role")?;
    Some(Spanned::new(role, setting.place.clone()))
}

/// The role with which a node was rendered before; `None` for a new node.
fn locked_role(cx: &Context<'_>, org: &OrgDraft, node: &NodeDraft) -> Option<Role> {
    let org_dir = org.crypto_dir();
    let pinned_role = cx
        .lock
        .orgs
        .get(&org_dir)
        .and_then(|org_lock| org_lock.roles.get(&node.common_name));
    // An org that has never had orderers has no pins.
    let was_rendered = cx.lock.deployed.values().any(|deployed_org| {
        deployed_org.org_dir == org_dir && deployed_org.nodes.contains_key(&node.common_name)
    });
    pinned_role.copied().or(was_rendered.then_some(Role::Peer))
}

fn report_changed_role(cx: &Context<'_>, node: &NodeDraft, new_role: Role, place: &Place) {
    let change = match new_role {
        Role::Orderer => "from a peer into an orderer",
        Role::Peer => "from an orderer into a peer",
    };
    let message = format!(
        "`{}` cannot change {change}: it would keep its volume and its keys",
        node.common_name
    );
    let help = help_with_new_network_hint(format!(
        "undo this edit, and add the {} as a new node with another Hostname",
        new_role.as_str()
    ));
    cx.report_at(Code::ChangedRole, place, message, help);
}

fn check_is_not_called_peer(cx: &Context<'_>, org: &OrgDraft, node: &NodeDraft) {
    if let Some(role) = configured_role(cx, org, node)
        && role.value == Role::Peer
    {
        let message = format!(
            "`{}` cannot be a peer, because its org is listed under `OrdererOrgs`",
            node.common_name
        );
        let help = "remove `role`; an org with both kinds of nodes belongs under `PeerOrgs` \
                    (`fabkube explain orderers`)";
        cx.report_at(Code::InapplicableSetting, &role.place, message, help);
    }
}

/// Reports a node that is a peer by default, although its name says otherwise. For a new node, this
/// is an error, because a render would record the role.
fn report_if_named_orderer(cx: &Context<'_>, org: &OrgDraft, node: &NodeDraft) {
    let NodeDraft {
        common_name,
        hostname,
        ..
    } = node;
    if !hostname.to_ascii_lowercase().starts_with("orderer") {
        return;
    }

    let setting = |role: &str| {
        let domain = &org.domain;
        format!("`orgs: {{{domain}: {{nodes: {{{hostname}: {{role: {role}}}}}}}}}`")
    };
    let reason = "because no profile in use names it as an orderer";
    if locked_role(cx, org, node).is_some() {
        let message = format!("`{common_name}` is a peer, {reason}");
        let help = advice!(
            "if that is right, write {} in {}; its role cannot change, so add an orderer as a new \
             node with another Hostname",
            setting("peer"),
            ValuesFile
        );
        cx.report(Problem {
            severity: Severity::Warning,
            ..Problem::new(Code::PeerNamedOrderer, message)
                .at(&node.place)
                .help(help)
        });
    } else {
        let message = format!("`{common_name}` would become a peer permanently, {reason}");
        let help = advice!(
            "for an orderer, add it to the consenters in configtx.yaml, or write {} in {}; for a \
             peer, write `role: peer` there",
            setting("orderer"),
            ValuesFile
        );
        cx.report_at(Code::PeerNamedOrderer, &node.place, message, help);
    }
}

/// The folder for an orderer under `PeerOrgs`: the one that has its keys, or else the one in the path
/// of its consenter's certificate. cryptogen uses `peers`, and many scripts for Fabric CA `orderers`.
fn orderer_folder(
    cx: &Context<'_>,
    org: &OrgDraft,
    node: &NodeDraft,
    sections: &[&OrdererSection],
) -> &'static str {
    let node_dir = |folder: &str| {
        org.kind
            .dir(&org.domain)
            .join(folder)
            .join(&node.common_name)
    };
    let stored_folder = ["orderers", "peers"]
        .into_iter()
        .find(|folder| cx.inputs.stored_node_dirs.contains(&node_dir(folder)));
    let certificate_path = node_dir("orderers").join("tls/server.crt");
    let is_written_with_orderers = sections
        .iter()
        .flat_map(|section| section.consenters())
        .any(|consenter| Path::new(consenter.server_tls_cert).ends_with(&certificate_path));
    match stored_folder {
        Some(folder) => folder,
        None if is_written_with_orderers => "orderers",
        None => "peers",
    }
}
