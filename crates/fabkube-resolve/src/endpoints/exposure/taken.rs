//! Checks that an external address leads to only one node, and that no certificate gets another
//! node's name.

use super::{Exposures, Owner};
use crate::context::Context;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{ExposedBy, Exposure, HostPort, addresses};
use std::cell::LazyCell;
use std::collections::BTreeMap;

/// Reports external hosts and addresses that already belong to another node.
pub(super) fn check_hosts_and_addresses(
    cx: &Context<'_>,
    exposures: &Exposures,
    orgs: &[OrgDraft],
) {
    check_hosts_not_taken(cx, exposures, orgs);
    check_addresses(cx, exposures);
    check_unique_hosts_per_controller(cx, exposures);
}

/// The owner of a name, and how messages call it.
struct NameClaim<'a> {
    owner: Owner,
    kind: NameKind,
    description: String,
    place: &'a Place,
}

/// Whether several nodes may share a name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NameKind {
    Exclusive,
    /// A name from the user's `SANS`, which several nodes may share.
    San,
}

type ClaimsByName<'a> = BTreeMap<String, Vec<NameClaim<'a>>>;

/// All names of all nodes and of the Services for them.
fn collect_name_claims<'a>(cx: &Context<'_>, orgs: &'a [OrgDraft]) -> ClaimsByName<'a> {
    let mut claims_by_name = ClaimsByName::new();
    for org in orgs {
        for node in &org.nodes {
            let node_claim = |kind| NameClaim {
                owner: Owner::Node(node.id),
                kind,
                description: format!("the node `{}`", node.common_name),
                place: &node.place,
            };
            let service_names = cx.service_names(&node.name, &node.namespace);
            for name in service_names
                .iter()
                .chain([&node.common_name, &node.hostname])
            {
                add_claim(&mut claims_by_name, name, node_claim(NameKind::Exclusive));
            }
            for name in &node.cryptogen_sans {
                add_claim(&mut claims_by_name, name, node_claim(NameKind::San));
            }
        }

        for role in org.roles() {
            let org_service = org.service_name(role);
            for name in cx.service_names(&org_service, &org.namespace) {
                let claim = NameClaim {
                    owner: Owner::Gateway(org.id),
                    kind: NameKind::Exclusive,
                    description: format!("the Service `{org_service}`"),
                    place: &org.place,
                };
                add_claim(&mut claims_by_name, &name, claim);
            }
        }
    }
    claims_by_name
}

/// Records the owner of a name, unless it already has that name.
fn add_claim<'a>(claims_by_name: &mut ClaimsByName<'a>, name: &str, claim: NameClaim<'a>) {
    let claims = claims_by_name
        .entry(addresses::normalize_host(name))
        .or_default();
    if !claims.iter().any(|existing| existing.owner == claim.owner) {
        claims.push(claim);
    }
}

/// Reports an external host that is a name of another node. The host is added to the certificate of
/// one node, or of all peers behind a gateway, which could then impersonate that other node.
fn check_hosts_not_taken(cx: &Context<'_>, exposures: &Exposures, orgs: &[OrgDraft]) {
    let claims_by_name = LazyCell::new(|| collect_name_claims(cx, orgs));
    for (owner, exposure) in &exposures.by_owner {
        let Some(host) = exposure.host.as_deref() else {
            continue;
        };
        let Some(claims) = claims_by_name.get(&addresses::normalize_host(host)) else {
            continue;
        };
        let Some(first_claim) = claims.first() else {
            continue;
        };

        // A gateway may have the host of the only peer behind it.
        let only_peer = only_peer_behind(*owner, orgs);
        let is_own_name = claims
            .iter()
            .any(|claim| claim.owner == *owner || Some(claim.owner) == only_peer);
        if is_own_name || is_shared_san(host, claims, exposures) {
            continue;
        }

        let message = format!(
            "`{}` cannot have the host `{host}`, which already belongs to {}",
            exposure.name, first_claim.description
        );
        let help = "set a `host` that no other node has: nodes with the same host in their \
                    certificates could impersonate each other";
        let places = [&exposure.place, first_claim.place];
        cx.report_at_both(Code::ExternalHostTaken, places, message, help);
    }
}

/// The peer behind `owner`, if `owner` is the gateway of an org with exactly one.
fn only_peer_behind(owner: Owner, orgs: &[OrgDraft]) -> Option<Owner> {
    let Owner::Gateway(org) = owner else {
        return None;
    };
    match orgs[org.index()].nodes.as_slice() {
        [peer] => Some(Owner::Node(peer.id)),
        _ => None,
    }
}

/// Whether `host` is only a SAN that identifies no node: several nodes share it, such as their
/// machine or gateway, or its node is itself exposed at this host.
fn is_shared_san(host: &str, claims: &[NameClaim<'_>], exposures: &Exposures) -> bool {
    let has_several_claims = claims.len() > 1;
    claims.iter().all(|claim| {
        let is_exposed_at_host = exposures
            .by_owner
            .get(&claim.owner)
            .is_some_and(|exposure| exposure.has_host(host));
        claim.kind == NameKind::San && (has_several_claims || is_exposed_at_host)
    })
}

/// Reports two exposures with the same external host and port.
fn check_addresses(cx: &Context<'_>, exposures: &Exposures) {
    let mut exposures_by_address: BTreeMap<HostPort, (&Exposure, Option<u16>)> = BTreeMap::new();
    let exposed_ports = exposures
        .by_owner
        .values()
        .flat_map(|exposure| exposure.ports.iter().map(move |port| (exposure, port)));
    for (exposure, port) in exposed_ports {
        let Some(address) = exposure.address(port.listener) else {
            continue;
        };
        let is_port_unallocated = address.port == 0;
        if is_port_unallocated {
            // `node_ports::allocate` has already reported why it found no port.
            continue;
        }

        let normalized_address =
            HostPort::new(addresses::normalize_host(&address.host), address.port);
        let Some((earlier_exposure, earlier_node_port)) =
            exposures_by_address.insert(normalized_address, (exposure, port.node_port))
        else {
            continue;
        };
        let shares_node_port = port.node_port.is_some() && port.node_port == earlier_node_port;
        // `node_ports::allocate` has already reported duplicate node ports.
        if !shares_node_port {
            report_duplicate_address(cx, earlier_exposure, exposure, &address.to_string());
        }
    }
}

/// Reports two exposures with the same host at one Ingress controller or Gateway, which selects
/// nodes only by their host, not by the port.
fn check_unique_hosts_per_controller(cx: &Context<'_>, exposures: &Exposures) {
    let mut exposures_by_route: BTreeMap<(String, String), &Exposure> = BTreeMap::new();
    for exposure in exposures.by_owner.values() {
        let (Some(controller), Some(host)) = (controller_key(exposure), &exposure.host) else {
            continue;
        };
        let first_port = |exposure: &Exposure| exposure.ports.first().map(|port| port.port);
        let route = (controller, addresses::normalize_host(host));
        let Some(earlier_exposure) = exposures_by_route.insert(route, exposure) else {
            continue;
        };
        // If the ports are equal too, `check_addresses` reports the duplicate.
        if first_port(earlier_exposure) != first_port(exposure) {
            report_duplicate_address(cx, earlier_exposure, exposure, host);
        }
    }
}

/// The controller that forwards TLS by host name; `None` if each node has its own address.
fn controller_key(exposure: &Exposure) -> Option<String> {
    match &exposure.exposed_by {
        ExposedBy::NodePort { .. } | ExposedBy::LoadBalancer { .. } => None,
        ExposedBy::Ingress { class, backend: _ } => {
            Some(format!("Ingress {}", class.as_deref().unwrap_or_default()))
        }
        ExposedBy::TlsRoute { parent, backend: _ } => {
            let namespace = parent.namespace.as_ref().unwrap_or(&exposure.namespace);
            let section = parent.section.as_deref().unwrap_or_default();
            Some(format!("Gateway {namespace}/{} {section}", parent.name))
        }
    }
}

fn report_duplicate_address(cx: &Context<'_>, first: &Exposure, second: &Exposure, address: &str) {
    let message = format!(
        "`{}` and `{}` have the same external address `{address}`",
        first.name, second.name
    );
    let help = "set a different `host` for each node \
                (`orgs.<Domain>.nodes.<Hostname>.expose.host`), or set `domain` instead, which \
                gives each node its own host";
    let places = [&second.place, &first.place];
    cx.report_at_both(Code::DuplicateEndpoint, places, message, help);
}
