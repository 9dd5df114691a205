//! External nodes whose host names the cluster's DNS does not resolve, and how pods reach them.

use crate::{HostPort, Labels, addresses, names};
use serde::Serialize;
use std::net::IpAddr;

/// A node of another company whose host name the cluster's DNS does not resolve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExternalNode {
    /// The address in channels and in its certificate.
    pub address: HostPort,
    /// The address at which this cluster really reaches the node.
    pub real_address: HostPort,
}

/// How pods that dial an external node's address in channels get to its real address.
#[derive(Clone, Debug)]
pub enum Redirect {
    /// A Service with the name in the node's host, which works for all pods of the cluster.
    Service {
        namespace: String,
        service: ExternalService,
    },
    /// A line in the hosts file of each pod.
    HostsFile { ip: IpAddr, host: String },
}

/// A Service without pods of its own, which leads to an external node.
#[derive(Clone, Debug, Serialize)]
pub struct ExternalService {
    pub name: String,
    pub port: u16,
    pub labels: Labels,
    pub leads_to: ServiceTarget,
}

/// The target of a Service.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum ServiceTarget {
    /// An IP address in an EndpointSlice, possibly with another port.
    Address {
        ip: IpAddr,
        family: &'static str,
        port: u16,
    },
    /// Another host name.
    Host { name: String },
}

impl ExternalNode {
    /// How pods are redirected from the node's `address` to `real_address`; the error says why they
    /// cannot be. `network_name` is the network's name, for labels.
    pub fn redirect(&self, network_name: &str, cluster_domain: &str) -> Result<Redirect, String> {
        let real_ip = self.real_address.host.parse::<IpAddr>().ok();
        match real_ip {
            Some(real_ip) if is_unroutable(real_ip) => {
                return Err(format!("{real_ip} is not reachable from other machines"));
            }
            Some(_) => {}
            None => check_host_name(&self.real_address.host)?,
        }

        // Normalize the host, because Kubernetes only accepts lower case in `hostAliases`.
        let advertised_host = addresses::normalize_host(&self.address.host);
        let Some((name, namespace)) = parse_service_host(&advertised_host, cluster_domain) else {
            return self.hosts_file_redirect(advertised_host, real_ip, cluster_domain);
        };
        let is_kubernetes_service =
            namespace.starts_with("kube-") || (namespace, name) == ("default", "kubernetes");
        if is_kubernetes_service {
            return Err("its host is a Service of Kubernetes itself".to_owned());
        }
        let target = self.service_target(real_ip)?;

        let no_org = None;
        let labels = names::labels(
            network_name,
            "fabric-external-node",
            names::EXTERNAL_NODE,
            no_org,
        );
        let service = ExternalService {
            name: name.to_owned(),
            port: self.address.port,
            labels,
            leads_to: target,
        };
        Ok(Redirect::Service {
            namespace: namespace.to_owned(),
            service,
        })
    }

    /// The redirect for a host that is not a Service, or the reason why there is none.
    fn hosts_file_redirect(
        &self,
        advertised_host: String,
        real_ip: Option<IpAddr>,
        cluster_domain: &str,
    ) -> Result<Redirect, String> {
        if self.address.host.parse::<IpAddr>().is_ok() {
            return Err("channels contain its IP address, which cannot be redirected".to_owned());
        }

        // Refuse in-cluster names: a hosts entry could redirect a Service in any namespace, even
        // one that `namespaces.partners` does not list.
        if addresses::is_in_domain(&advertised_host, "svc")
            || addresses::is_in_domain(&advertised_host, cluster_domain)
        {
            return Err("its host is a name in this cluster, but not that of a Service".to_owned());
        }

        match real_ip {
            Some(_) if self.real_address.port != self.address.port => {
                Err(self.port_mismatch_reason())
            }
            Some(real_ip) => Ok(Redirect::HostsFile {
                ip: real_ip,
                host: advertised_host,
            }),
            None => Err(format!(
                "its host is not a Service in `{cluster_domain}`, so only DNS can redirect it"
            )),
        }
    }

    /// Where the node's Service leads. Only an IP address can have a different port.
    fn service_target(&self, real_ip: Option<IpAddr>) -> Result<ServiceTarget, String> {
        match real_ip {
            Some(ip) => Ok(ServiceTarget::Address {
                ip,
                family: if ip.is_ipv4() { "IPv4" } else { "IPv6" },
                port: self.real_address.port,
            }),
            None if self.real_address.port == self.address.port => Ok(ServiceTarget::Host {
                name: self.real_address.host.clone(),
            }),
            None => Err(self.port_mismatch_reason()),
        }
    }

    fn port_mismatch_reason(&self) -> String {
        format!(
            "channels contain port {}, but it is exposed at port {}",
            self.address.port, self.real_address.port
        )
    }
}

/// The Service and the namespace in a host, if it belongs to this cluster's domain.
fn parse_service_host<'h>(host: &'h str, cluster_domain: &str) -> Option<(&'h str, &'h str)> {
    let (name, namespace) = host
        .strip_suffix(cluster_domain)?
        .strip_suffix(".svc.")?
        .split_once('.')?;
    let is_valid = names::check_dns_1035_label(name, names::MAX_LABEL_LENGTH).is_ok()
        && names::check_namespace(namespace).is_ok();
    is_valid.then_some((name, namespace))
}

/// Whether Kubernetes refuses an IP address in endpoints (`pkg/apis/core/validation`,
/// `ValidateNonSpecialIP`).
fn is_unroutable(ip: IpAddr) -> bool {
    let is_link_local = match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    ip.is_unspecified() || ip.is_loopback() || ip.is_multicast() || is_link_local
}

/// Checks a host name. If its last part begins with a digit, it is an incorrect IP address.
fn check_host_name(host: &str) -> Result<(), String> {
    names::check_subdomain(host).map_err(|reason| format!("invalid host `{host}`: {reason}"))?;
    let last_label = host.rsplit('.').next().unwrap_or_default();
    if last_label.starts_with(|c: char| c.is_ascii_digit()) {
        return Err(format!("`{host}` is neither a host name nor an IP address"));
    }
    Ok(())
}

/// Whether a host is only valid inside one cluster: a Service's full name, or a name without dots.
pub fn is_cluster_internal(host: &str, cluster_domain: &str) -> bool {
    addresses::normalize_host(host).ends_with(&format!(".svc.{cluster_domain}"))
        || !host.contains(['.', ':'])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn way(address: &str, at: &str) -> String {
        match (ExternalNode {
            address: address.parse().unwrap(),
            real_address: at.parse().unwrap(),
        })
        .redirect("fabric", "cluster.local")
        {
            Ok(Redirect::Service { namespace, service }) => {
                let leads_to = match service.leads_to {
                    ServiceTarget::Address { ip, family, port } => format!("{family} {ip} {port}"),
                    ServiceTarget::Host { name } => name,
                };
                format!("{namespace}/{}:{} {leads_to}", service.name, service.port)
            }
            Ok(Redirect::HostsFile { ip, host }) => format!("{ip} {host}"),
            Err(reason) => reason.split(':').next().unwrap().to_owned(),
        }
    }

    #[test]
    fn services_change_ports_and_hosts_files_do_not() {
        let service = "org1-peer0.partner.svc.cluster.local:7051";
        for (address, at, led) in [
            (
                service,
                "203.0.113.7:30000",
                "partner/org1-peer0:7051 IPv4 203.0.113.7 30000",
            ),
            (
                service,
                "[2001:db8::7]:30000",
                "partner/org1-peer0:7051 IPv6 2001:db8::7 30000",
            ),
            (
                service,
                "lb.example.org:7051",
                "partner/org1-peer0:7051 lb.example.org",
            ),
            (
                service,
                "lb.example.org:443",
                "channels contain port 7051, but it is exposed at port 443",
            ),
            (
                "Peer0.EXAMPLE.com:7051",
                "203.0.113.7:7051",
                "203.0.113.7 peer0.example.com",
            ),
            (
                "peer0.example.com:7051",
                "203.0.113.7:30000",
                "channels contain port 7051, but it is exposed at port 30000",
            ),
            (
                "peer0.example.com:7051",
                "lb.example.org:7051",
                "its host is not a Service in `cluster.local`, so only DNS can redirect it",
            ),
            (
                "kube-dns.kube-system.svc.cluster.local:53",
                "203.0.113.7:53",
                "its host is a Service of Kubernetes itself",
            ),
            (
                "kubernetes.default.svc.cluster.local:443",
                "203.0.113.7:443",
                "its host is a Service of Kubernetes itself",
            ),
            (
                service,
                "127.0.0.1:30000",
                "127.0.0.1 is not reachable from other machines",
            ),
            (
                service,
                "1.2.3:7051",
                "`1.2.3` is neither a host name nor an IP address",
            ),
            (service, "a_b:7051", "invalid host `a_b`"),
            (
                "10.0.0.1:7051",
                "203.0.113.7:7051",
                "channels contain its IP address, which cannot be redirected",
            ),
        ] {
            assert_eq!(way(address, at), led);
        }
    }
}
