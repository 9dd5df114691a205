//! Addresses that mean a node because of their context in configtx.yaml. They are collected from
//! all profiles before any profile is read. `hosts` knows the names of nodes.

use super::{HostFallback, ProfileReader};
use crate::endpoints::hosts::ResolvedHost;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{HostPort, NodeId, Role};
use fabkube_project::configtx::Profile;

impl ProfileReader<'_> {
    /// Records which of our orderers each consenter's address in a profile means, judging by the
    /// path of its TLS certificate.
    pub(super) fn record_consenter_addresses(&mut self, profile: &Profile) {
        let Some(orderer) = &profile.orderer else {
            return;
        };
        for consenter in orderer.consenters() {
            let node = self.node_of_certificate(consenter.server_tls_cert);
            if let (Some(node), Ok(port)) = (node, u16::try_from(consenter.port)) {
                let host = consenter.host.to_owned();
                self.hosts
                    .record_orderer_address(HostPort { host, port }, node);
            }
        }
    }

    /// Records the MSP IDs of a profile's ordering orgs for each consortium that the profile
    /// defines.
    pub(super) fn record_ordering_orgs(&mut self, profile: &Profile) {
        let orderer_msp_ids: Vec<String> = profile
            .orderer
            .iter()
            .flat_map(|orderer| &orderer.organizations)
            .map(|org| org.id.value.clone())
            .collect();
        let Some(consortiums) = &profile.consortiums else {
            return;
        };
        for consortium in consortiums.keys() {
            self.orderer_msps_by_consortium
                .entry(consortium.value.clone())
                .or_default()
                .extend(orderer_msp_ids.iter().cloned());
        }
    }

    /// Assigns loopback endpoints that no consenter has to the next orderers of their org without
    /// such an address: orderers that follow the channel without being consenters.
    pub(super) fn assign_loopback_endpoints(&mut self, profile: &Profile) {
        let Some(orderer_section) = &profile.orderer else {
            return;
        };
        for org in &orderer_section.organizations {
            let Some(msp_path) = self.parse_crypto_store_path(&org.msp_dir) else {
                continue;
            };
            let orderers: Vec<(NodeId, String)> = msp_path
                .org
                .nodes_with(Role::Orderer)
                .map(|node| (node.id, node.common_name.clone()))
                .collect();

            for endpoint in &org.orderer_endpoints {
                let Ok(address) = endpoint.parse::<HostPort>() else {
                    continue;
                };
                if self.hosts.resolve(&address, Role::Orderer) != ResolvedHost::Loopback {
                    continue;
                }
                let Some((node_id, common_name)) = orderers
                    .iter()
                    .find(|(node_id, _)| !self.hosts.has_recorded_address(*node_id))
                else {
                    continue;
                };

                let message = format!(
                    "the loopback address `{address}` matches no consenter, so it is treated as \
                     `{common_name}`, the next orderer of its org"
                );
                let help = format!("write `{common_name}:{}`", address.port);
                self.cx
                    .report_at(Code::GuessedOrderer, &endpoint.place, message, help);
                self.hosts.record_orderer_address(address, *node_id);
            }
        }
    }

    /// Finds endpoints with the names of our orderers' Services in other namespaces, as in files
    /// that were written for one of these. The channel's own addresses are ours only if all its
    /// ordering orgs are; an external organization's endpoints are not.
    pub(super) fn record_endpoints_in_other_namespaces(&mut self, profile: &Profile) {
        if self.cx.mimics_configtxgen() {
            return;
        }
        let Some(section) = &profile.orderer else {
            return;
        };

        let orgs = &section.organizations;
        let are_all_orgs_local = orgs
            .iter()
            .all(|org| self.parse_crypto_store_path(&org.msp_dir).is_some());
        let channel_endpoints = section
            .addresses
            .iter()
            .flatten()
            .map(|endpoint| (endpoint, None));
        let org_endpoints = orgs.iter().flat_map(|org| {
            org.orderer_endpoints
                .iter()
                .map(move |endpoint| (endpoint, Some(org)))
        });

        let mut local_endpoints: Vec<(HostPort, NodeId, &Place)> = Vec::new();
        for (endpoint, declaring_org) in channel_endpoints.chain(org_endpoints) {
            let Ok(address) = endpoint.parse::<HostPort>() else {
                continue;
            };
            let ResolvedHost::OtherNamespace(node) = self.hosts.resolve(&address, Role::Orderer)
            else {
                continue;
            };
            let may_be_local = match declaring_org {
                Some(org) => self.owns_node(org, node),
                // A channel-wide address could belong to any org, so all of them must be local.
                None => are_all_orgs_local,
            };
            let is_duplicate = local_endpoints
                .iter()
                .any(|(earlier_address, ..)| *earlier_address == address);
            if may_be_local && !is_duplicate {
                local_endpoints.push((address, node, &endpoint.place));
            }
        }

        for (address, node, place) in local_endpoints {
            self.warn_of_other_namespace(&address.host, node, HostFallback::LocalNode, place);
            self.hosts.record_orderer_address(address, node);
        }
    }
}
