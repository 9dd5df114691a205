//! Checks that an external address leads to only one node, and that no certificate gets another
//! node's name.

use super::{Exposures, Owner};
use crate::diag::{Code, Place};
use crate::network::resolve::context::Context;
use crate::network::resolve::roster::drafts::OrgDraft;
use crate::network::{ExposedBy, Exposure, HostPort, RouteParent, addresses};
use std::cell::LazyCell;
use std::collections::BTreeMap;

/// Reports external hosts and addresses that already belong to another node.
pub(super) fn check(cx: &Context<'_>, exposures: &Exposures, orgs: &[OrgDraft]) {
    check_names(cx, exposures, orgs);
    check_addresses(cx, exposures);
    check_controllers(cx, exposures);
}

/// The owner of a name, and how messages call it.
struct NameOwner<'a> {
    by: Owner,
    kind: Kind,
    called: String,
    place: &'a Place,
}

/// Whether several nodes may share a name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Own,
    /// A name from the user's `SANS`, which several nodes may share.
    San,
}

type Names<'a> = BTreeMap<String, Vec<NameOwner<'a>>>;

/// All names of all nodes and of the Services for them.
fn names_of<'a>(cx: &Context<'_>, orgs: &'a [OrgDraft]) -> Names<'a> {
    let mut all = Names::new();
    for org in orgs {
        for node in &org.nodes {
            let held = |kind| NameOwner {
                by: Owner::Node(node.id),
                kind,
                called: format!("the node `{}`", node.common_name),
                place: &node.place,
            };
            let services = cx.service_names(&node.name, &node.namespace);
            for name in services.iter().chain([&node.common_name, &node.hostname]) {
                add(&mut all, name, held(Kind::Own));
            }
            for name in &node.cryptogen_sans {
                add(&mut all, name, held(Kind::San));
            }
        }
        let service = org.service();
        if !org.nodes.is_empty() {
            for name in cx.service_names(&service, &org.namespace) {
                let held = NameOwner {
                    by: Owner::Service(org.id),
                    kind: Kind::Own,
                    called: format!("the Service `{service}`"),
                    place: &org.place,
                };
                add(&mut all, &name, held);
            }
        }
    }
    all
}

/// Records the owner of a name, unless it already has that name.
fn add<'a>(all: &mut Names<'a>, name: &str, held: NameOwner<'a>) {
    let known = all.entry(addresses::plain(name)).or_default();
    if !known.iter().any(|other| other.by == held.by) {
        known.push(held);
    }
}

/// Reports an external host that is a name of another node. The host is added to the certificate of
/// one node, or of all peers behind a gateway, which could then impersonate that other node.
fn check_names(cx: &Context<'_>, exposures: &Exposures, orgs: &[OrgDraft]) {
    let names = LazyCell::new(|| names_of(cx, orgs));
    for (owner, exposure) in &exposures.all {
        let Some(host) = exposure.host.as_deref() else {
            continue;
        };
        let Some(holders) = names.get(&addresses::plain(host)) else {
            continue;
        };
        // A gateway may have the host of the only peer behind it.
        let only_peer = match owner {
            Owner::Service(org) => match orgs[org.index()].nodes.as_slice() {
                [peer] => Some(Owner::Node(peer.id)),
                _ => None,
            },
            Owner::Node(_) | Owner::FabricCa(_) => None,
        };
        let is_own = holders
            .iter()
            .any(|name| name.by == *owner || Some(name.by) == only_peer);
        // A SAN that several nodes share, such as their machine or gateway, identifies none of
        // them. Neither does a SAN of a node that is exposed at this host itself.
        let is_shared = holders.iter().all(|name| {
            let exposure = exposures.all.get(&name.by);
            let is_exposed_here = exposure.is_some_and(|other| other.is_at(host));
            name.kind == Kind::San && (holders.len() > 1 || is_exposed_here)
        });
        let Some(other) = holders.first() else {
            continue;
        };
        if is_shared || is_own {
            continue;
        }
        let message = format!(
            "`{}` cannot have the host `{host}`, which already belongs to {}",
            exposure.name, other.called
        );
        let help = "set a `host` that no other node has: nodes with the same host in their \
                    certificates could impersonate each other";
        let places = [&exposure.place, other.place];
        cx.report_at_both(Code::ExternalHostTaken, places, message, help);
    }
}

/// Reports two exposures with the same external host and port.
fn check_addresses(cx: &Context<'_>, exposures: &Exposures) {
    let mut known: BTreeMap<HostPort, (&Exposure, Option<u16>)> = BTreeMap::new();
    for (exposure, port) in exposures
        .all
        .values()
        .flat_map(|exposure| exposure.ports.iter().map(move |port| (exposure, port)))
    {
        // Port 0 and duplicate node ports are already reported.
        let Some(address) = exposure
            .address(port.name)
            .filter(|address| address.port > 0)
        else {
            continue;
        };
        let dialled = HostPort::new(addresses::plain(&address.host), address.port);
        let Some((other, node_port)) = known.insert(dialled, (exposure, port.node_port)) else {
            continue;
        };
        if node_port.is_some() && node_port == port.node_port {
            continue;
        }
        report_two(cx, other, exposure, &address.to_string());
    }
}

/// Reports two exposures with the same host at one Ingress controller or Gateway, which selects
/// nodes only by their host, not by the port.
fn check_controllers(cx: &Context<'_>, exposures: &Exposures) {
    let mut known: BTreeMap<(String, String), &Exposure> = BTreeMap::new();
    for exposure in exposures.all.values() {
        let (Some(controller), Some(host)) = (controller(exposure), &exposure.host) else {
            continue;
        };
        let port = |exposure: &Exposure| exposure.ports.first().map(|port| port.port);
        if let Some(other) = known.insert((controller, addresses::plain(host)), exposure)
            // With the same port, they are already reported.
            && port(other) != port(exposure)
        {
            report_two(cx, other, exposure, host);
        }
    }
}

/// The controller that forwards TLS by host name; `None` if each node has its own address.
fn controller(exposure: &Exposure) -> Option<String> {
    match &exposure.by {
        ExposedBy::NodePort { .. } | ExposedBy::LoadBalancer { .. } => None,
        ExposedBy::Ingress { class, backend: _ } => {
            Some(format!("Ingress {}", class.as_deref().unwrap_or_default()))
        }
        ExposedBy::TlsRoute {
            parent:
                RouteParent {
                    name,
                    namespace,
                    section,
                },
            backend: _,
        } => {
            let namespace = namespace.as_ref().unwrap_or(&exposure.namespace);
            Some(format!(
                "Gateway {namespace}/{name} {}",
                section.as_deref().unwrap_or_default()
            ))
        }
    }
}

fn report_two(cx: &Context<'_>, one: &Exposure, other: &Exposure, address: &str) {
    let message = format!(
        "`{}` and `{}` have the same external address `{address}`",
        one.name, other.name
    );
    let help = "set a different `host` for each node \
                (`orgs.<Domain>.nodes.<Hostname>.expose.host`), or set `domain` instead, which \
                gives each node its own host";
    let places = [&other.place, &one.place];
    cx.report_at_both(Code::DuplicateEndpoint, places, message, help);
}
