//! Chooses the proxy for the API server as kubectl does (Go's `x/net/http/httpproxy`). kube
//! compares `NO_PROXY` with the proxy's address instead of the server's.

use crate::Error;
use http::Uri;
use hyper_util::client::proxy::matcher::Matcher;
use kube::config::Kubeconfig;
use std::net::IpAddr;

/// The `proxy-url` of a context's cluster.
pub(crate) fn in_kubeconfig(kubeconfig: &Kubeconfig, context_name: &str) -> Option<String> {
    let named_context = kubeconfig
        .contexts
        .iter()
        .find(|entry| entry.name == context_name)?;
    let cluster_name = &named_context.context.as_ref()?.cluster;
    let named_cluster = kubeconfig
        .clusters
        .iter()
        .find(|entry| entry.name == *cluster_name)?;
    let cluster = named_cluster.cluster.as_ref()?;
    cluster.proxy_url.clone().filter(|url| !url.is_empty())
}

/// The proxy for a server: `configured_proxy`, or else that of the environment, which `read_env`
/// reads. `None` for a direct connection. Fails if the proxy's address is invalid.
pub(crate) fn choose_proxy(
    server: &Uri,
    configured_proxy: Option<String>,
    read_env: impl Fn(&str) -> Option<String>,
) -> Result<Option<Uri>, Error> {
    let read_either_case = |name: &str| {
        [read_env(name), read_env(&name.to_lowercase())]
            .into_iter()
            .flatten()
            .find(|value| !value.is_empty())
    };
    let address = if configured_proxy.is_some() {
        configured_proxy
    } else if bypasses_proxy(server, &read_either_case("NO_PROXY").unwrap_or_default()) {
        None
    } else if server.scheme_str() == Some("http") {
        read_either_case("HTTP_PROXY")
    } else {
        read_either_case("HTTPS_PROXY")
    };
    let Some(mut address) = address else {
        return Ok(None);
    };

    if !address.contains("://") {
        address.insert_str(0, "http://");
    }
    // The error must not quote the address, which can contain a password.
    address
        .parse()
        .map(Some)
        .map_err(|_| Error::NoConfig("the address of its proxy is invalid".to_owned()))
}

/// Whether a server is reached without a proxy, because it is a loopback address or `no_proxy`
/// lists it.
fn bypasses_proxy(server: &Uri, no_proxy: &str) -> bool {
    let host = server.host().unwrap_or_default();
    let ip_address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    let entries = no_proxy.split(',').map(str::trim);
    let is_loopback =
        host == "localhost" || ip_address.is_ok_and(|ip_address| ip_address.is_loopback());
    if is_loopback || entries.clone().any(|entry| entry == "*") {
        return true;
    }

    // kubectl accepts ports and a leading `*` in `NO_PROXY`, but `Matcher` does not, so strip them.
    let port_suffix = format!(":{}", server.port_u16().unwrap_or(443));
    let normalized_entries: Vec<_> = entries
        .map(|entry| entry.strip_suffix(&port_suffix).unwrap_or(entry))
        .map(|entry| entry.trim_start_matches('*'))
        .collect();

    // The matcher only applies `NO_PROXY` if it has some proxy to choose.
    let placeholder_proxy = "proxy";
    let matcher = Matcher::builder()
        .all(placeholder_proxy)
        .no(normalized_entries.join(","))
        .build();
    let uses_proxy = matcher.intercept(server).is_some();
    !uses_proxy
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proxy(server: &str, configured: Option<&str>, no_proxy: &str) -> Option<String> {
        let variable = |name: &str| match name {
            "https_proxy" => Some("10.0.0.1:3128".to_owned()),
            "NO_PROXY" => Some(no_proxy.to_owned()),
            _ => None,
        };
        choose_proxy(
            &server.parse().unwrap(),
            configured.map(Into::into),
            variable,
        )
        .unwrap()
        .map(|proxy| proxy.to_string())
    }

    #[test]
    fn exempt_servers_are_reached_directly() {
        for (server, no_proxy) in [
            ("https://127.0.0.1:6443", ""),
            ("https://[::1]:6443", ""),
            ("https://192.168.1.9", "a.com, 192.168.0.0/16"),
            ("https://192.168.1.9", "*"),
            ("https://api.corp.com", "corp.com"),
            ("https://api.corp.com:6443", "*.corp.com:6443"),
        ] {
            assert_eq!(proxy(server, None, no_proxy), None, "{server}");
        }
    }

    #[test]
    fn other_servers_are_reached_through_the_proxy() {
        let chosen = proxy("https://api.corp.com", None, "10.0.0.0/8,corp.com:6443");
        assert_eq!(chosen.unwrap(), "http://10.0.0.1:3128/");
        let chosen = proxy("https://localhost", Some("socks5://tunnel:1080"), "*");
        assert_eq!(chosen.unwrap(), "socks5://tunnel:1080/");
    }
}
