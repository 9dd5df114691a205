//! Host names and ports in a cluster.

/// The listeners of Fabric's containers.
pub mod port {
    use crate::Role;

    pub const PEER_GRPC: u16 = 7051;
    pub const PEER_CHAINCODE: u16 = 7052;
    pub const ORDERER_GRPC: u16 = 7050;
    pub const ORDERER_ADMIN: u16 = 7053;
    /// Where orderers reach each other, if not at their gRPC port.
    pub const ORDERER_CLUSTER: u16 = 7059;
    pub const FABRIC_CA: u16 = 7054;
    /// The default port of chaincodes that run as services.
    pub const CHAINCODE: u16 = fabkube_project::sources::PORT;
    pub const OPERATIONS: u16 = 9443;
    /// The port of a Docker that peers share, without TLS.
    pub const DOCKER: u16 = 2375;
    pub const COUCHDB: u16 = 5984;
    pub const ZOOKEEPER: u16 = 2181;
    pub const ZOOKEEPER_PEER: u16 = 2888;
    pub const ZOOKEEPER_ELECTION: u16 = 3888;

    /// The default gRPC port of a node.
    pub fn grpc(role: Role) -> u16 {
        match role {
            Role::Orderer => ORDERER_GRPC,
            Role::Peer => PEER_GRPC,
        }
    }
}

/// A host name in a form that can be compared: in lower case, without a dot at the end.
pub fn normalize_host(name: &str) -> String {
    name.trim_end_matches('.').to_ascii_lowercase()
}

/// An address for messages, which go into logs. It hides the part before an `@`, which may be a
/// password.
pub fn redact_userinfo(text: &str) -> String {
    text.rsplit_once('@')
        .map_or_else(|| text.to_owned(), |(_, host)| format!("…@{host}"))
}

/// The full DNS name of a Service.
pub fn service_fqdn(service: &str, namespace: &str, cluster_domain: &str) -> String {
    format!("{service}.{namespace}.svc.{cluster_domain}")
}

/// Every DNS name under which pods of the cluster reach a Service, shortest first.
pub fn service_names(service: &str, namespace: &str, cluster_domain: &str) -> [String; 4] {
    [
        service.to_owned(),
        format!("{service}.{namespace}"),
        format!("{service}.{namespace}.svc"),
        service_fqdn(service, namespace, cluster_domain),
    ]
}

/// Whether a host ends with a dot and this domain.
pub fn is_in_domain(host: &str, domain: &str) -> bool {
    host.strip_suffix(domain)
        .is_some_and(|rest| rest.ends_with('.'))
}

/// Whether a host is the full name of a Service.
pub fn is_service_fqdn(host: &str) -> bool {
    host.contains(".svc.")
}

/// The namespace in a host that has the form of a Service's name.
pub fn namespace_of(host: &str) -> Option<&str> {
    match host.split('.').collect::<Vec<_>>()[..] {
        [_, namespace] | [_, namespace, "svc", ..] => Some(namespace),
        _ => None,
    }
}

/// The hosts by which a program is reached within its own pod.
pub fn loopback_hosts() -> [String; 2] {
    ["localhost", "127.0.0.1"].map(str::to_owned)
}

/// Whether a host means the machine itself, so that it cannot identify a node.
pub fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost")
        || host
            .parse::<std::net::IpAddr>()
            .is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified())
}

/// Checks a host: a DNS name or an IP address, without brackets and without a port.
pub fn check_host(host: &str) -> Result<(), String> {
    let is_name = host
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        && !host.is_empty();
    if is_name || host.parse::<std::net::IpAddr>().is_ok() {
        return Ok(());
    }
    Err(format!(
        "invalid host `{host}`: write only a DNS name or an IP address"
    ))
}

/// Parses a port number.
pub fn parse_port(text: &str) -> Result<u16, String> {
    text.parse()
        .ok()
        .filter(|port| *port > 0)
        .ok_or_else(|| format!("invalid port `{text}`: use a number from 1 to 65535"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_must_be_a_bare_name_or_ip_address() {
        assert!(
            ["a", "a_b.c-d", "10.0.0.1", "::1"]
                .into_iter()
                .all(|host| check_host(host).is_ok())
        );
        assert!(
            ["", "a:7051", "[::1]", "a b", "zürich.example"]
                .into_iter()
                .all(|host| check_host(host).is_err())
        );
    }

    #[test]
    fn loopback_is_recognized_in_every_spelling() {
        assert!(
            ["localhost", "127.0.0.1", "127.0.1.1", "::1", "0.0.0.0"]
                .into_iter()
                .all(is_loopback)
        );
        assert!(!is_loopback("10.0.0.1"));
    }
}
