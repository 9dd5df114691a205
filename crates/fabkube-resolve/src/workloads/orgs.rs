//! Builds the orgs with everything that they run. `nodes` builds a node.

use super::nodes::NodeBuilder;
use super::{cli, fabric_ca, monitoring, operations, state_database};
use crate::chaincodes::docker;
use crate::context::Context;
use crate::endpoints::gateway;
use crate::endpoints::ports::{self, ListenerAddress};
use crate::plan::NetworkLayout;
use crate::topology::drafts::OrgDraft;
use fabkube_network::addresses::port;
use fabkube_network::{
    AdminSecrets, DisruptionBudget, Exposure, Listener, Node, Org, Role, SharedService, User,
    agent, names,
};
use fabkube_project::is_non_empty;

/// Builds every org of the topology with its nodes and other workloads, and reports invalid
/// settings.
pub(crate) fn build(cx: &Context<'_>, layout: &NetworkLayout<'_>) -> Vec<Org> {
    operations::check(cx);
    let mut databases = state_database::UsedCouchDbs::default();
    layout
        .topology
        .orgs
        .iter()
        .map(|draft| build_org(cx, layout, draft, &mut databases))
        .collect()
}

fn build_org(
    cx: &Context<'_>,
    layout: &NetworkLayout<'_>,
    draft: &OrgDraft,
    used_couchdbs: &mut state_database::UsedCouchDbs,
) -> Org {
    let gateway_exposure = layout.exposures.gateway(draft.id);
    let services: Vec<SharedService> = draft
        .roles()
        .map(|role| shared_service(cx, draft, role, gateway_exposure))
        .collect();
    let builder = NodeBuilder {
        cx,
        layout,
        org: draft,
        shared_services: &services,
    };
    let nodes: Vec<Node> = draft
        .nodes
        .iter()
        .map(|node| builder.build_node(node, used_couchdbs))
        .collect();
    let fabric_ca = fabric_ca::build(cx, draft, layout.exposures.fabric_ca(draft.id));
    let has_connection_profile =
        cx.inputs.values.settings.connection_profile.enabled && draft.has_peers();

    let mut org = Org {
        id: draft.id,
        kind: draft.kind,
        name: draft.name.clone(),
        namespace: draft.namespace.clone(),
        short_name: draft.short_name.clone(),
        domain: draft.domain.clone(),
        msp_id: draft.msp_id.clone(),
        node_ous: draft.node_ous,
        ca: draft.ca.clone(),
        users: build_users(cx, draft, &nodes),
        bootstrap_node: draft.bootstrap_node,
        place: draft.place.clone(),
        labels: names::labels(&cx.network_name, "fabric", "org", Some(&draft.name)),
        secrets: names::org_secrets(&draft.name),
        // Replaced below, because it depends on the finished org.
        admin_secrets: AdminSecrets::OnlyForJobs,
        connection_profile: has_connection_profile.then(|| names::connection_profile(&draft.name)),
        budget: peer_disruption_budget(cx, draft),
        monitoring: monitoring::for_org(cx, draft, &nodes, &services, fabric_ca.as_ref()),
        chaincode_servers: layout.chaincodes.servers_of(draft.id).to_vec(),
        docker: docker::shared_docker_server(cx, draft, layout.runtimes.for_org(draft.id)),
        cli: cli::build_pod(cx, layout, draft),
        exposure: gateway_exposure.cloned(),
        fabric_ca,
        nodes,
        service: services.first().cloned(),
        second_service: services.get(1).cloned(),
    };
    org.admin_secrets = admin_secrets(cx, layout, &org);
    org
}

/// The users of an org, each with [`User::needs_tls`].
fn build_users(cx: &Context<'_>, draft: &OrgDraft, nodes: &[Node]) -> Vec<User> {
    let has_admin_ports = cx.version.features().has_channel_participation;
    let admin_needs_tls = has_admin_ports && nodes.iter().any(|node| node.role == Role::Orderer);
    let mut users = draft.users.clone();
    for user in &mut users {
        user.needs_tls = cx.has_mutual_tls() || (user.is_default_admin && admin_needs_tls);
    }
    users
}

fn admin_secrets(cx: &Context<'_>, layout: &NetworkLayout<'_>, org: &Org) -> AdminSecrets {
    let settings = &cx.inputs.values.settings;
    // Scheduled backups run in the namespace of the first org.
    let is_in_backup_namespace = layout
        .topology
        .orgs
        .first()
        .is_some_and(|first_org| first_org.namespace == org.namespace);
    let backups_need_admin = is_non_empty(&settings.backup.schedule)
        && is_in_backup_namespace
        && agent::needs_admin_for_backups(org);

    if settings.administrators.secrets
        || settings.operator.enabled.value
        || org.cli.is_some()
        || backups_need_admin
    {
        AdminSecrets::All
    } else {
        AdminSecrets::OnlyForJobs
    }
}

/// The Service over an org's nodes of one role. Only that of peers is exposed, and has a session
/// affinity, because nodes dial each orderer directly.
fn shared_service(
    cx: &Context<'_>,
    org: &OrgDraft,
    role: Role,
    gateway_exposure: Option<&Exposure>,
) -> SharedService {
    let name = org.service_name(role);
    org.check_object_name(cx, "Service", &name, names::MAX_LABEL_LENGTH);

    let (exposure, session_affinity) = match role {
        Role::Peer => (gateway_exposure, gateway::session_affinity(cx, org)),
        Role::Orderer => (None, None),
    };
    let external_address = exposure.and_then(|exposure| exposure.address(Listener::Grpc));
    let addresses: Vec<ListenerAddress> = external_address
        .iter()
        .map(|address| ListenerAddress::new(address, Listener::Grpc))
        .collect();
    let listeners = vec![(Listener::Grpc, port::grpc(role))];
    let (_container_ports, ports) = ports::container_and_service_ports(listeners, &addresses);

    SharedService {
        role,
        labels: names::node_labels(&cx.network_name, role, Some(&org.name)),
        selector: names::org_selector(&org.name, role.as_str()),
        ports,
        session_affinity,
        name,
    }
}

/// The disruption budget that lets an org's peers be evicted one at a time. `None` without peers,
/// and for a single peer, so that its machine can be drained.
fn peer_disruption_budget(cx: &Context<'_>, org: &OrgDraft) -> Option<DisruptionBudget> {
    let peer_count = org.nodes_with(Role::Peer).count();
    (peer_count > 1).then(|| DisruptionBudget {
        name: names::node_group(&org.name, Role::Peer),
        labels: names::node_labels(&cx.network_name, Role::Peer, Some(&org.name)),
        selector: names::org_selector(&org.name, Role::Peer.as_str()),
        min_available: peer_count - 1,
        max_unavailable: 1,
    })
}
