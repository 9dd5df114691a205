//! Extracts node addresses from a channel configuration. `network` finds out which node an address
//! means.

use super::consensus::consenters;
use super::orgs::{msp_id_of, orgs_in};
use fabkube_network::HostPort;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::OrdererAddresses;
use fabric_proto::peer::AnchorPeers;
use std::collections::BTreeMap;

/// The addresses of all consenters, orderer endpoints and anchor peers in a channel's
/// configuration. Skips entries that are not `host:port`.
pub(crate) fn node_addresses(group: &ConfigGroup) -> Vec<HostPort> {
    let mut addresses = consenter_addresses(group);
    collect_addresses(group, &mut addresses);
    addresses
}

/// Addresses at which nodes look for orderers: consenters use the consenters' hosts, peers the
/// endpoints of orgs, or those of the whole channel if no org has any (fabric
/// `internal/pkg/peer/orderers`).
pub(crate) fn orderer_addresses(group: &ConfigGroup) -> Vec<HostPort> {
    let mut addresses: Vec<HostPort> = orgs_in(group, "Orderer")
        .flat_map(|org| addresses_in_value(org, "Endpoints"))
        .collect();
    if addresses.is_empty() {
        addresses = addresses_in_value(group, "OrdererAddresses");
    }
    addresses.extend(consenter_addresses(group));
    addresses
}

/// The addresses at which peers dial orderers, by the MSP ID of their org. If no org has endpoints,
/// each gets the addresses of the whole channel.
pub(super) fn endpoints_by_orderer_org(group: &ConfigGroup) -> BTreeMap<String, Vec<HostPort>> {
    let mut endpoints: BTreeMap<_, _> = orgs_in(group, "Orderer")
        .filter_map(|org| Some((msp_id_of(org)?, addresses_in_value(org, "Endpoints"))))
        .collect();
    if endpoints.values().all(Vec::is_empty) {
        for addresses in endpoints.values_mut() {
            *addresses = addresses_in_value(group, "OrdererAddresses");
        }
    }
    endpoints
}

fn consenter_addresses(group: &ConfigGroup) -> Vec<HostPort> {
    consenters(group)
        .into_iter()
        .filter_map(|consenter| to_host_port(consenter.host, consenter.port))
        .collect()
}

/// Adds the orderer endpoints and anchor peers of a group and of all its subgroups to `addresses`.
fn collect_addresses(group: &ConfigGroup, addresses: &mut Vec<HostPort>) {
    for key in ["OrdererAddresses", "Endpoints"] {
        addresses.extend(addresses_in_value(group, key));
    }
    let peers: AnchorPeers = group.value("AnchorPeers").unwrap_or_default();
    for peer in peers.anchor_peers {
        if let Ok(port) = u16::try_from(peer.port) {
            addresses.push(HostPort::new(peer.host, port));
        }
    }
    for subgroup in group.groups.values() {
        collect_addresses(subgroup, addresses);
    }
}

/// The addresses in the value `key` of a group, such as `Endpoints`. Empty if the value is missing.
/// Skips entries that are not `host:port`.
pub(crate) fn addresses_in_value(group: &ConfigGroup, key: &str) -> Vec<HostPort> {
    let list: OrdererAddresses = group.value(key).unwrap_or_default();
    list.addresses
        .iter()
        .filter_map(|text| text.parse().ok())
        .collect()
}

fn to_host_port(host: String, port: u32) -> Option<HostPort> {
    Some(HostPort::new(host, u16::try_from(port).ok()?))
}
