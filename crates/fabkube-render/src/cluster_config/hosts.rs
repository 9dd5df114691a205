//! Finds the hosts of a network that the cluster's DNS must resolve to Services, and those that it
//! leaves to external DNS.

use fabkube_network::{Consensus, HostPort, Network, addresses};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// Which DNS resolves the hosts in `expose` for clients inside the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExposedHostDns {
    /// External DNS resolves the exposed hosts, so connections leave the cluster and come back.
    External,
    /// The cluster's DNS resolves the exposed hosts to their Services.
    Cluster,
}

/// The hosts by which nodes are dialled, in lower case and without a final dot.
#[derive(Clone, Debug, Default)]
pub struct DnsNames {
    /// The hosts that the cluster's DNS must rewrite, each with the full DNS name of its Service.
    pub rewrite_rules: BTreeMap<String, String>,
    /// The hosts in `expose` that are left to external DNS.
    pub left_to_external_dns: BTreeSet<String>,
    /// The hosts in `expose` that several Services share on different ports. No DNS rule can
    /// resolve such a host to one Service.
    pub shared_by_services: BTreeSet<String>,
    /// The hosts that channels name for external nodes or Kafka brokers, and that no pod has in
    /// `hostAliases`.
    pub outside_cluster: BTreeSet<String>,
}

impl DnsNames {
    /// Collects the hosts of a network, grouped by how they are resolved.
    pub fn new(network: &Network, exposed_host_dns: ExposedHostDns) -> Self {
        let rewrite_rules = network
            .hosts_to_resolve()
            .into_iter()
            .map(|(host, node)| (addresses::normalize_host(host), network.service_fqdn(node)))
            .collect();
        let mut dns_names = Self {
            rewrite_rules,
            outside_cluster: external_hosts(network),
            ..Self::default()
        };

        for (host, services) in services_by_exposed_host(network) {
            let is_service_name = services
                .iter()
                .any(|service_names| service_names.contains(&host));
            let already_resolves = is_service_name || dns_names.rewrite_rules.contains_key(&host);
            if already_resolves {
                continue;
            }
            match services.as_slice() {
                [service_names] if exposed_host_dns == ExposedHostDns::Cluster => {
                    let [.., fqdn] = service_names;
                    dns_names.rewrite_rules.insert(host, fqdn.clone());
                }
                [_only_service] => {
                    dns_names.left_to_external_dns.insert(host);
                }
                _ => {
                    dns_names.shared_by_services.insert(host);
                }
            }
        }
        dns_names
    }
}

/// The names of a Service in the cluster's DNS, shortest first.
type ServiceNames = [String; 4];

/// The Services behind every host in `expose`, except IP addresses: each with its names in the
/// cluster's DNS, the longest one last.
fn services_by_exposed_host(network: &Network) -> BTreeMap<String, Vec<ServiceNames>> {
    let nodes = network
        .nodes()
        .map(|node| (node.exposure.as_ref(), &node.name, &node.namespace));
    let org_services = network.orgs.iter().filter_map(|org| {
        let service = org.gateway()?;
        Some((org.exposure.as_ref(), &service.name, &org.namespace))
    });
    let fabric_cas = network
        .orgs
        .iter()
        .filter_map(|org| org.fabric_ca.as_ref())
        .map(|ca| (ca.exposure.as_ref(), &ca.name, &ca.namespace));

    let mut services_by_host: BTreeMap<String, Vec<ServiceNames>> = BTreeMap::new();
    for (exposure, service_name, namespace) in nodes.chain(org_services).chain(fabric_cas) {
        let Some(host) = exposure
            .and_then(|exposure| exposure.host.as_deref())
            .filter(|host| is_dns_name(host))
        else {
            continue;
        };
        let names = addresses::service_names(service_name, namespace, &network.cluster_domain);
        services_by_host
            .entry(addresses::normalize_host(host))
            .or_default()
            .push(names);
    }
    services_by_host
}

/// The hosts in channels that do not belong to a node of the network, except those in `hostAliases`
/// of pods.
fn external_hosts(network: &Network) -> BTreeSet<String> {
    let mut hosts = Vec::new();
    for channel in &network.channels {
        for address in channel.config.addresses() {
            let is_external = address.node.is_none();
            if is_external {
                hosts.push(address.deployed_host_port().host.clone());
            }
        }
        let deploys_kafka = network.kafka.is_some();
        if let Some(Consensus::Kafka { brokers }) = channel.config.consensus()
            && !deploys_kafka
        {
            let broker_hosts = brokers
                .iter()
                .filter_map(|broker| broker.parse::<HostPort>().ok())
                .map(|address| address.host);
            hosts.extend(broker_hosts);
        }
    }

    // Hosts in the pods' `hostAliases` resolve without DNS.
    let aliased_hosts: BTreeSet<String> = network
        .nodes()
        .flat_map(|node| &node.pod.host_aliases)
        .flat_map(|alias| &alias.hostnames)
        .map(|name| addresses::normalize_host(name))
        .collect();
    hosts
        .iter()
        .filter(|host| is_dns_name(host))
        .map(|host| addresses::normalize_host(host))
        .filter(|host| !aliased_hosts.contains(host))
        .collect()
}

fn is_dns_name(host: &str) -> bool {
    host.parse::<IpAddr>().is_err()
}
