//! Checks single settings of `expose` against the rules of Kubernetes and Fabric.

use crate::context::Context;
use crate::pod::settings;
use fabkube_diagnostics::{Code, Place, advice, command};
use fabkube_network::kubernetes::cidr;
use fabkube_network::{RouteParent, addresses, names};
use fabkube_project::choices::TrafficPolicy;
use fabkube_project::values::RouteParentSettings;
use fabkube_yaml::{Spanned, VariantName};
use std::net::IpAddr;

/// Reads a port setting; `None` if it is 0, which means not set, or invalid, which is reported.
pub(super) fn read_port(cx: &Context<'_>, setting: &Spanned<i64>) -> Option<u16> {
    let port = u16::try_from(setting.value);
    if port.is_err() {
        let message = format!("invalid port `{setting}`: use a number from 1 to 65535");
        let help = "to let fabkube choose, write 0 or remove it";
        cx.report_at(Code::InvalidAddress, &setting.place, message, help);
    }
    port.ok().filter(|port| *port > 0)
}

/// Why an external host is rejected, and how to correct it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct InvalidHost {
    pub reason: String,
    pub help: &'static str,
}

impl InvalidHost {
    fn new(reason: impl Into<String>, help: &'static str) -> Self {
        Self {
            reason: reason.into(),
            help,
        }
    }
}

/// Checks an external host; with `RoutedByName::Yes`, it must be a DNS name. The error is the
/// reason and the remedy.
pub(super) fn check_host(host: &str, routed_by_name: RoutedByName) -> Result<(), InvalidHost> {
    if addresses::check_host(host).is_err() {
        let reason = "it is neither a DNS name nor an IP address";
        let help =
            "write only the host, without `*` or a port; the port has its own setting, `port`";
        return Err(InvalidHost::new(reason, help));
    }
    if host.ends_with('.') {
        let reason = "names in certificates do not end with a dot";
        let help = "remove the dot at the end";
        return Err(InvalidHost::new(reason, help));
    }
    if addresses::is_loopback(host) {
        let reason = "it always means the client's own machine";
        let help = "write a host that other machines can reach, or remove it: certificates \
                    contain `localhost` anyway";
        return Err(InvalidHost::new(reason, help));
    }

    // Fabric joins host and port without the brackets that an IPv6 address needs
    // (orderer/consensus/etcdraft/chain.go and gossip/service/gossip_service.go).
    let is_ipv6 = host.contains(':');
    if is_ipv6 {
        let reason = "Fabric cannot connect to IPv6 addresses in a channel's configuration";
        let help = "write a DNS name for that address";
        return Err(InvalidHost::new(reason, help));
    }

    if routed_by_name == RoutedByName::Yes {
        let help = "write a DNS name in lower case that only this node has, and that resolves to \
                    the Ingress or Gateway controller";
        if host.parse::<IpAddr>().is_ok() {
            let reason = "`ingress` and `tlsRoute` select nodes by DNS name, not by IP address";
            return Err(InvalidHost::new(reason, help));
        }
        names::check_subdomain(host).map_err(|reason| InvalidHost::new(reason, help))?;
    }
    Ok(())
}

/// Whether nodes share an address and are selected by the TLS host name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RoutedByName {
    Yes,
    No,
}

/// Reads `externalTrafficPolicy`; `None` if it is not set, or unknown, which is reported.
pub(super) fn read_traffic_policy(
    cx: &Context<'_>,
    setting: &Spanned<VariantName<TrafficPolicy>>,
) -> Option<TrafficPolicy> {
    if !setting.is_set() {
        return None;
    }
    settings::parse_choice(cx, setting, "externalTrafficPolicy")
}

/// Reads `loadBalancerSourceRanges`, and reports entries that are not CIDRs such as `192.0.2.0/24`.
pub(super) fn read_source_ranges(cx: &Context<'_>, list: &[Spanned<String>]) -> Vec<String> {
    for range in list {
        cidr::check_cidr(range, &mut cx.problems.borrow_mut());
    }
    list.iter().map(|range| range.value.clone()).collect()
}

/// Reads the Gateway that a TLSRoute attaches to, and reports a missing or invalid name. `place` is
/// where the user asks for the route.
pub(super) fn read_route_parent(
    cx: &Context<'_>,
    settings: &RouteParentSettings,
    place: &Place,
) -> RouteParent {
    let RouteParentSettings {
        name,
        namespace,
        section_name,
    } = settings;
    if name.is_empty() {
        let message = "`type: tlsRoute` needs a Gateway";
        let help = advice!(
            "write `gateway: {{name: …}}` next to `type`; {} lists the Gateways",
            command::kubectl("get gateways -A")
        );
        cx.report_at(Code::RouteWithoutGateway, place, message, help);
    }

    RouteParent {
        name: read_object_name(cx, name, "Gateway", names::check_subdomain).unwrap_or_default(),
        namespace: read_object_name(cx, namespace, "namespace", names::check_namespace),
        section: read_object_name(cx, section_name, "Gateway listener", names::check_subdomain),
    }
}

/// Reads the name of an object in the cluster; `None` if it is not set. Reports a name that
/// `check_name` refuses.
pub(super) fn read_object_name(
    cx: &Context<'_>,
    setting: &Spanned<String>,
    kind: &str,
    check_name: fn(&str) -> Result<(), String>,
) -> Option<String> {
    if setting.is_empty() {
        return None;
    }
    if let Err(reason) = check_name(&setting.value) {
        let message = format!("invalid {kind} name `{setting}`: {reason}");
        let help = format!("write the name that the {kind} has in the cluster");
        cx.report_at(Code::InvalidKubernetesName, &setting.place, message, help);
    }
    Some(setting.value.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn external_host_cannot_be_loopback_or_have_a_port() {
        for fine in ["peer0.example.com", "192.0.2.7", "Peer0.example.com"] {
            assert_eq!(check_host(fine, RoutedByName::No), Ok(()), "{fine}");
        }
        for wrong in [
            "localhost",
            "127.0.0.1",
            "::1",
            "2001:db8::1",
            "peer0.example.com:443",
            "*.example.com",
            "a b",
        ] {
            assert!(check_host(wrong, RoutedByName::No).is_err(), "{wrong}");
        }
        assert_eq!(check_host("peer0.example.com", RoutedByName::Yes), Ok(()));
        for wrong in ["192.0.2.7", "Peer0.example.com", "peer_0.example.com"] {
            assert!(check_host(wrong, RoutedByName::Yes).is_err(), "{wrong}");
        }
    }
}
