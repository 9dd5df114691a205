//! Checks that each host leads to one node, and to the right one.

use crate::context::Context;
use fabkube_diagnostics::{Code, ValuesFile, advice, command};
use fabkube_network::{Addressing, Node, Org};
use std::collections::BTreeMap;

/// Reports two nodes that share a host with `addressing: domain`: DNS resolves a host to one
/// Service, whatever the port.
pub(super) fn check_one_node_per_host(cx: &Context<'_>, orgs: &[Org]) {
    if cx.addressing == Addressing::Service {
        return;
    }

    let mut nodes_by_host: BTreeMap<&str, &Node> = BTreeMap::new();
    for node in orgs.iter().flat_map(Org::all_nodes) {
        // Nodes may share an external host, because DNS servers outside the cluster resolve it.
        let internal_hosts = node
            .dialled_hosts
            .iter()
            .filter(|host| !node.is_external_host(host));
        for host in internal_hosts {
            let first_node = nodes_by_host.entry(host).or_insert(node);
            if first_node.id != node.id {
                let first_name = &first_node.common_name;
                let second_name = &node.common_name;
                let message =
                    format!("`{host}` cannot resolve to both `{first_name}` and `{second_name}`");
                let help = advice!(
                    "in configtx.yaml, write `{first_name}` and `{second_name}` as the hosts of \
                     these nodes; or set `addressing: service` in {}, which lets nodes share a \
                     host with different ports",
                    ValuesFile
                );
                let places = [&node.place, &first_node.place];
                cx.report_at_both(Code::DuplicateHost, places, message, help);
            }
        }
    }
}

/// Reports `hostAliases` for nodes of this network: an alias bypasses the node's Service, and its
/// IP address is wrong in another cluster.
pub(super) fn check_aliases(cx: &Context<'_>, orgs: &[Org]) {
    let nodes = || orgs.iter().flat_map(Org::all_nodes);
    let mut nodes_by_host: BTreeMap<&str, &Node> = BTreeMap::new();
    for node in nodes() {
        for host in node.dialled_hosts.iter().chain(&node.shared_service_hosts) {
            nodes_by_host.insert(host, node);
        }
    }

    for alias in nodes().flat_map(|node| &node.pod.host_aliases) {
        for hostname in &alias.hostnames {
            let Some(node) = nodes_by_host.get(hostname.as_str()) else {
                continue;
            };
            let message = format!(
                "`hostAliases` resolves `{hostname}`, a host of this network, to {}",
                alias.ip
            );
            let help = advice!(
                "remove this host from `hostAliases`, so that pods use its Service `{}`; if they \
                 cannot resolve it, add the rules of {}",
                node.name,
                command::fabkube("cluster coredns --outside")
            );
            cx.report_at(Code::AliasForOwnNode, &alias.place, message, help);
        }
    }
}
