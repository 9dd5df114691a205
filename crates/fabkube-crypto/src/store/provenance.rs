//! Finds out whether fabkube or another tool issued a network's first certificates.

use super::layout;
use crate::x509::certificate::Certificate;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::Stop;
use fabkube_network::addresses::is_service_fqdn;
use fabkube_network::{Network, Node, Org};
use fabkube_project::store::Store;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

/// The path of the original TLS certificate of the first node for which fabkube issued it; `None`
/// if there is no such node. Unlike cryptogen, fabkube adds the node's Service and 127.0.0.1.
pub fn find_fabkube_tls_certificate(
    network: &Network,
    store: &Store,
) -> Result<Option<PathBuf>, Stop> {
    let localhost = IpAddr::V4(Ipv4Addr::LOCALHOST);
    find_original_certificate(network, store, |node, certificate| {
        certificate.dns_names.contains(&network.service_fqdn(node))
            && certificate.ip_addresses.contains(&localhost)
    })
}

/// Whether the original TLS certificate of any node contains no Service names, so that the node
/// must be dialled by the hosts in the user's files.
pub fn lacks_service_sans(network: &Network, store: &Store) -> Result<bool, Stop> {
    let certificate_path = find_original_certificate(network, store, |_, certificate| {
        !certificate
            .dns_names
            .iter()
            .any(|name| is_service_fqdn(name))
    })?;
    Ok(certificate_path.is_some())
}

/// The first TLS certificate of the first node for which `matches` holds.
fn find_original_certificate(
    network: &Network,
    store: &Store,
    matches: impl Fn(&Node, &Certificate) -> bool,
) -> Result<Option<PathBuf>, Stop> {
    for org in &network.orgs {
        // A new org may have thousands of nodes, but no certificates.
        if !store.exists(&org.dir())? {
            continue;
        }
        for node in org.all_nodes() {
            let path = original_certificate_path(org, node, store)?;
            if let Some(bytes) = store.read(&path)?
                && Certificate::parse(&bytes).is_ok_and(|certificate| matches(node, &certificate))
            {
                return Ok(Some(store.path(&path)));
            }
        }
    }
    Ok(None)
}

/// The path of a node's first TLS certificate: renewal keeps old certificates next to the new ones.
fn original_certificate_path(org: &Org, node: &Node, store: &Store) -> Result<PathBuf, Stop> {
    let member = Member::Node(node);
    let member_dir = layout::member_dir(org, member);

    // The names of archives sort by date, so the first match is the oldest certificate.
    for entry_name in store.list(&member_dir)? {
        let archived_path = member_dir.join(&entry_name).join("tls/server.crt");
        if layout::is_archive_dir(&entry_name) && store.exists(&archived_path)? {
            return Ok(archived_path);
        }
    }
    Ok(layout::certificate_path(org, member, Usage::Tls))
}
