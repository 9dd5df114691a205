//! The hosts of orderers that have left the files. kubectl updates the hosts files of running pods
//! before the Job can refuse that edit, and a channel needs these orderers until `apply` has
//! replaced them.

use crate::{Addressing, HostPort, Network, Role, addresses, names, previous_nodes};
use fabkube_project::lock::Lock;
use std::collections::{BTreeMap, BTreeSet};

impl Network {
    /// The next [`Lock::orderer_hosts`], given the lock file before this render.
    pub fn orderer_hosts_to_record(&self, lock: &Lock) -> BTreeMap<String, String> {
        let mut hosts = lock.orderer_hosts.clone();
        // A lock file may have nodes, but no hosts yet.
        for node in previous_nodes(lock) {
            if node.is_orderer() && lock.has_domain_addressing() {
                let service = format!("{}/{}", node.namespace, node.name);
                hosts.insert(node.common_name.to_owned(), service);
            }
        }
        for (host, node) in self.hosts_to_resolve() {
            if node.role == Role::Orderer {
                hosts.insert(host.to_owned(), format!("{}/{}", node.namespace, node.name));
            }
        }
        hosts
    }

    /// The former hosts of our orderers, each with the full DNS name of that orderer's Service,
    /// which may be gone. Leaves out each host that now means something else, as those in
    /// `followed_addresses` do.
    pub fn former_orderer_hosts(
        &self,
        lock: &Lock,
        followed_addresses: &[&HostPort],
    ) -> BTreeMap<String, String> {
        let mut hosts = BTreeMap::new();
        if self.addressing == Addressing::Service {
            return hosts;
        }

        let taken_hosts = self.hosts_in_use(followed_addresses);
        for (host, service) in &lock.orderer_hosts {
            // A pull request can write anything into the lock file.
            if let Some((namespace, name)) = service.split_once('/')
                && self.org_namespaces().contains(&namespace)
                && names::check_dns_label(name).is_ok()
                && addresses::check_host(host).is_ok()
                && !self.may_name_service(host)
                && self
                    .nodes()
                    .all(|node| node.role == Role::Orderer || node.name != name)
                && !taken_hosts.contains(&addresses::normalize_host(host))
            {
                hosts.insert(
                    host.clone(),
                    addresses::service_fqdn(name, namespace, &self.cluster_domain),
                );
            }
        }
        hosts
    }

    /// Whether the cluster's DNS may resolve a host to one of its Services.
    fn may_name_service(&self, host: &str) -> bool {
        host.split('.').any(|label| label == "svc")
            || self.nodes().any(|node| {
                host == node.name || host == format!("{}.{}", node.name, node.namespace)
            })
    }

    /// The normalized hosts of all present nodes, including those of other companies.
    fn hosts_in_use(&self, followed_addresses: &[&HostPort]) -> BTreeSet<String> {
        let mut hosts: Vec<_> = followed_addresses
            .iter()
            .map(|address| &address.host)
            .collect();
        hosts.extend(self.external_nodes.iter().map(|node| &node.address.host));
        for channel in &self.channels {
            hosts.extend(
                channel
                    .config
                    .addresses()
                    .map(|address| &address.written.host),
            );
        }
        for node in self.nodes() {
            hosts.extend(&node.dialled_hosts);
            hosts.extend(
                node.pod
                    .host_aliases
                    .iter()
                    .flat_map(|alias| &alias.hostnames),
            );
        }
        hosts
            .into_iter()
            .map(|host| addresses::normalize_host(host))
            .collect()
    }
}
