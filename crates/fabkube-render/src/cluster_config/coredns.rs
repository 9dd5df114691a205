//! CoreDNS rules that resolve the hosts of a network to the Services of its nodes.

use super::hosts::DnsNames;
use fabkube_network::Network;

/// The lines for a Corefile, between two comments with the network's name; none if no host needs a
/// rule. `rewrite name exact` restores the requested name in the answer (CoreDNS,
/// `plugin/rewrite/README.md`), so names in certificates still match.
pub fn coredns_rewrites(network: &Network, dns_names: &DnsNames) -> Vec<String> {
    if dns_names.rewrite_rules.is_empty() {
        return Vec::new();
    }

    let name = &network.name;
    let mut lines = vec![format!("# fabkube: hosts of the network {name}")];
    for (host, service) in &dns_names.rewrite_rules {
        lines.push(format!("rewrite name exact {host} {service}"));
    }
    lines.push(format!("# fabkube: end of the hosts of the network {name}"));
    lines
}
