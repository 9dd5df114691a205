//! Chooses node ports: the declared port, the one in the lock file, or the first free one. A port
//! never changes later.

use crate::context::Context;
use fabkube_diagnostics::{Code, Place, Problem, Severity, advice, help_with_new_network_hint};
use fabkube_network::{Listener, PortAllocation};
use fabkube_project::lock::NodePorts;
use fabkube_yaml::Spanned;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// The default range of node ports (kubernetes `pkg/kubeapiserver/options`).
const DEFAULT_NODE_PORT_RANGE: RangeInclusive<u16> = 30000..=32767;

/// A request for a node port, for one listener of a node, gateway or Fabric CA.
#[derive(Clone, Debug)]
pub(super) struct PortRequest {
    /// The folder in cryptogen's tree of the node, or of the org of the gateway or Fabric CA. The
    /// lock file lists node ports under it.
    pub crypto_dir: String,
    pub listener: Listener,
    /// The name of the Service that exposes the port.
    pub service_name: String,
    /// The `nodePort` that the user set; `None` lets fabkube choose.
    pub declared_port: Option<u16>,
    /// Where the port is declared, else the place of its node or org.
    pub place: Place,
}

/// Node ports, by their owner's folder in cryptogen's tree and the name of the listener.
pub(super) type AssignedPorts<'a> = BTreeMap<(&'a str, &'static str), u16>;

/// Assigns a node port to each request: the declared one, the one in the lock file, or the first
/// that is free in the range and in `locked_ports`. Returns all ports and the newly chosen ones.
/// Reports duplicates, and a range that is invalid or exhausted.
pub(super) fn allocate<'a>(
    cx: &Context<'_>,
    requests: &'a [PortRequest],
    range_setting: &Spanned<String>,
    locked_ports: &NodePorts,
) -> (AssignedPorts<'a>, Vec<PortAllocation>) {
    let mut assigned_ports = AssignedPorts::new();
    let mut requests_by_port: BTreeMap<u16, &PortRequest> = BTreeMap::new();
    let range = read_range(cx, range_setting);

    let mut declared_requests = Vec::new();
    let mut locked_requests = Vec::new();
    let mut unassigned_requests = Vec::new();
    for request in requests {
        let locked_port = locked_ports
            .get(&request.crypto_dir)
            .and_then(|ports| ports.get(request.listener.as_str()));
        match (request.declared_port, locked_port) {
            (Some(port), _) => declared_requests.push((request, port)),
            (None, Some(&port)) => locked_requests.push((request, port)),
            (None, None) => unassigned_requests.push(request),
        }
    }

    // Claim declared ports first, so that they take precedence over those in the lock file.
    for (request, port) in declared_requests.into_iter().chain(locked_requests) {
        let is_in_range = DEFAULT_NODE_PORT_RANGE.contains(&port)
            || range.as_ref().is_some_and(|range| range.contains(&port));
        if request.declared_port.is_some() && !is_in_range {
            cx.report(port_range_warning(port, &request.place));
        }
        claim_port(cx, request, port, &mut requests_by_port);
        assigned_ports.insert((&request.crypto_dir, request.listener.as_str()), port);
    }

    let Some(range) = range else {
        // The invalid range is already reported.
        return (assigned_ports, Vec::new());
    };
    let reserved_ports: BTreeSet<u16> = locked_ports
        .values()
        .flat_map(|ports| ports.values())
        .copied()
        .collect();
    let mut free_ports =
        range.filter(|port| !reserved_ports.contains(port) && !requests_by_port.contains_key(port));
    let mut new_allocations = Vec::new();
    for request in unassigned_requests {
        let Some(port) = free_ports.next() else {
            cx.report(range_exhausted_problem(request, &range_setting.place));
            continue;
        };
        assigned_ports.insert((&request.crypto_dir, request.listener.as_str()), port);
        new_allocations.push(PortAllocation {
            crypto_dir: request.crypto_dir.clone(),
            listener: request.listener,
            port,
            service_name: request.service_name.clone(),
            place: request.place.clone(),
        });
    }
    (assigned_ports, new_allocations)
}

/// Assigns a port, and reports if it is already taken.
fn claim_port<'a>(
    cx: &Context<'_>,
    request: &'a PortRequest,
    port: u16,
    requests_by_port: &mut BTreeMap<u16, &'a PortRequest>,
) {
    let Some(earlier_request) = requests_by_port.insert(port, request) else {
        return;
    };

    let message = format!(
        "`{}` and `{}` have the same node port {port}",
        earlier_request.service_name, request.service_name
    );
    let help = match request.declared_port {
        Some(_) => {
            advice!("change the `nodePort` of one of them, or remove it to let fabkube choose")
        }
        // A port that the user has not declared comes from the lock file.
        None => help_with_new_network_hint(format!(
            "set another `nodePort` for `{}`: fabkube.lock reserves {port} for `{}`",
            earlier_request.service_name, request.service_name
        )),
    };
    let places = [&earlier_request.place, &request.place];
    cx.report_at_both(Code::DuplicateEndpoint, places, message, help);
}

fn range_exhausted_problem(request: &PortRequest, range_place: &Place) -> Problem {
    let message = format!(
        "no free port in `nodePorts.range` for `{}`",
        request.service_name
    );
    let help = "extend the range; or remove nodes that no longer exist from `nodePorts` in \
                fabkube.lock";
    Problem::new(Code::InvalidNodePorts, message)
        .at(&request.place)
        .at(range_place)
        .help(help)
}

fn port_range_warning(port: u16, place: &Place) -> Problem {
    let message = format!("the node port {port} is outside Kubernetes' default range");
    let mut problem = Problem::new(Code::InvalidNodePorts, message);
    problem.severity = Severity::Warning;
    problem.at(place).help(
        "use a port from 30000 to 32767; or set `nodePorts.range` to the range of the cluster",
    )
}

/// Parses a port range such as `30000-32767`. Reports an invalid one, and returns `None`.
fn read_range(cx: &Context<'_>, range: &Spanned<String>) -> Option<RangeInclusive<u16>> {
    if let Some((first, last)) = range.split_once('-')
        && let Ok(first) = first.trim().parse::<u16>()
        && let Ok(last) = last.trim().parse::<u16>()
        && 0 < first
        && first <= last
    {
        return Some(first..=last);
    }

    let message = format!("invalid port range `{range}`");
    let help = "write the first and the last port: `30000-32767`";
    cx.report_at(Code::InvalidNodePorts, &range.place, message, help);
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use crate::testing::in_context;

    const RANGE: &str = "30000-30009";
    const NO_LOCK: NodePorts = NodePorts::new();

    fn wanted(name: &str, declared: Option<u16>) -> PortRequest {
        PortRequest {
            crypto_dir: name.to_owned(),
            listener: Listener::Grpc,
            service_name: name.to_owned(),
            declared_port: declared,
            place: Place::cli_option(name),
        }
    }

    /// The ports of these, by name, and the lock after it; or the codes of what is wrong.
    fn allotted(
        names: &[(&str, Option<u16>)],
        range: &str,
        lock: &NodePorts,
    ) -> Result<(Vec<u16>, NodePorts), Vec<Code>> {
        let wanted_ports: Vec<_> = names
            .iter()
            .map(|(name, declared)| wanted(name, *declared))
            .collect();
        let range = Spanned::without_place(range.to_owned());
        let ((ports, allotted), problems) = in_context(&sample::inputs(""), |cx| {
            allocate(cx, &wanted_ports, &range, lock)
        });
        if problems.has_errors() {
            return Err(problems.iter().map(|problem| problem.code).collect());
        }
        let mut lock = lock.clone();
        for PortAllocation {
            crypto_dir: folder,
            listener,
            port,
            ..
        } in allotted
        {
            lock.entry(folder)
                .or_default()
                .insert(listener.as_str().to_owned(), port);
        }
        Ok((
            wanted_ports
                .iter()
                .map(|wanted| ports[&(wanted.crypto_dir.as_str(), "grpc")])
                .collect(),
            lock,
        ))
    }

    #[test]
    fn allotted_ports_are_stable_across_changes() {
        let (ports, lock) =
            allotted(&[("a", None), ("b", None), ("c", None)], RANGE, &NO_LOCK).unwrap();
        assert_eq!(ports, [30000, 30001, 30002]);
        let (ports, lock) =
            allotted(&[("new", None), ("c", None), ("a", None)], RANGE, &lock).unwrap();
        assert_eq!(ports, [30003, 30002, 30000], "b's is kept for it");
        let (ports, lock) = allotted(
            &[("d", Some(30004)), ("b", None), ("e", None)],
            RANGE,
            &lock,
        )
        .unwrap();
        assert_eq!(ports, [30004, 30001, 30005]);
        let (ports, _) = allotted(&[("a", None), ("f", None)], "31000-31009", &lock).unwrap();
        assert_eq!(ports, [30000, 31000], "of another range new ones alone");
    }

    #[test]
    fn declared_port_wins_and_duplicates_are_errors() {
        let (_, lock) = allotted(&[("a", None), ("b", None)], RANGE, &NO_LOCK).unwrap();
        assert_eq!(
            allotted(&[("a", Some(30007)), ("b", None)], RANGE, &lock)
                .unwrap()
                .0,
            [30007, 30001]
        );
        assert_eq!(
            allotted(&[("gone's", Some(30000)), ("b", None)], RANGE, &lock)
                .unwrap()
                .0,
            [30000, 30001]
        );
        assert_eq!(
            allotted(&[("c", Some(30001)), ("b", None)], RANGE, &lock),
            Err(vec![Code::DuplicateEndpoint])
        );
        assert_eq!(
            allotted(&[("c", Some(30007)), ("d", Some(30007))], RANGE, &lock),
            Err(vec![Code::DuplicateEndpoint])
        );
        let merged = ["a", "b"]
            .map(|name| (name.to_owned(), [("grpc".to_owned(), 30000)].into()))
            .into();
        assert_eq!(
            allotted(&[("a", None), ("b", None)], RANGE, &merged),
            Err(vec![Code::DuplicateEndpoint])
        );
    }

    #[test]
    fn invalid_or_exhausted_range_is_an_error() {
        for range in ["", "30000", "30001-30000", "0-5", "a-b", "30000-70000"] {
            assert!(
                allotted(&[("a", None)], range, &NO_LOCK)
                    .unwrap_err()
                    .contains(&Code::InvalidNodePorts),
                "{range}"
            );
        }
        assert_eq!(
            allotted(&[("a", None), ("b", None)], "30000-30000", &NO_LOCK),
            Err(vec![Code::InvalidNodePorts])
        );
        assert!(allotted(&[("a", Some(8080))], "30000-30000", &NO_LOCK).is_ok());
    }
}
