//! Hosts that are not the name of a node but clearly mean one: a typing error, or the only node
//! that fits. `hosts` knows the names of nodes.

use super::ProfileReader;
use crate::channel_selection::SelectedChannel;
use crate::endpoints::hosts::ResolvedHost;
use crate::topology::drafts::{NodeDraft, OrgDraft};
use fabkube_diagnostics::{Code, Place, Problem, Severity};
use fabkube_network::{HostPort, Role, Stage, addresses};
use fabkube_project::configtx::OrganizationEntry;
use fabkube_yaml::Spanned;

/// A host counts as a misspelt name if at most `MAX_TYPOS` letters are wrong, and at most one in
/// `LETTERS_PER_TYPO`.
const MAX_TYPOS: usize = 2;
const LETTERS_PER_TYPO: usize = 4;

impl ProfileReader<'_> {
    /// Whether a host looks like the misspelt name of a node of `orgs`. If so, it is reported.
    pub(super) fn report_if_misspelt_host(
        &self,
        host: &str,
        role: Role,
        orgs: &[Spanned<OrganizationEntry>],
        place: &Place,
    ) -> bool {
        if self.cx.mimics_configtxgen() || self.has_dropped_orgs_or_nodes() {
            return false;
        }
        let resolved_host = self.hosts.resolve_host(host, role);
        if !matches!(
            resolved_host,
            ResolvedHost::External | ResolvedHost::Unknown
        ) {
            return false;
        }

        let Some(nodes) = self.nodes_if_all_orgs_local(orgs, role) else {
            return false;
        };
        let closest_name = nodes
            .iter()
            .flat_map(|node| &node.cryptogen_sans)
            .filter(|name| is_typo(host, name))
            .min_by_key(|name| fabkube_diagnostics::edit_distance(host, name));
        let Some(intended_host) = closest_name else {
            return false;
        };

        let message = format!("unknown {} `{host}`", role.as_str());
        let help = format!("did you mean `{intended_host}`?");
        self.cx.report_at(Code::UnknownHost, place, message, help);
        true
    }

    /// Whether an organization's `MSPDir` looks like the misspelt folder of an org of this network
    /// that no other organization uses. If so, it is reported.
    pub(super) fn report_if_misspelt_msp_dir(&self, organization: &OrganizationEntry) -> bool {
        let msp_dir = &organization.msp_dir;
        let is_known_org_msp = self
            .parse_crypto_store_path(msp_dir)
            .is_some_and(|store_path| store_path.is_msp());
        // An org that was dropped after an earlier problem would seem to be misspelt.
        if is_known_org_msp || self.has_dropped_orgs_or_nodes() {
            return false;
        }

        let path = msp_dir.replace('\\', "/");
        let parts: Vec<&str> = path.trim_end_matches('/').split('/').collect();
        let [parent_parts @ .., orgs_folder, domain, msp_folder] = parts.as_slice() else {
            return false;
        };
        let written_suffix = format!("{orgs_folder}/{domain}/{msp_folder}");
        let intended_suffix = self
            .orgs
            .iter()
            .filter(|org| !self.is_in_configtx(org))
            .map(|org| format!("{}/msp", org.kind.dir(&org.domain).to_string_lossy()))
            .find(|suffix| is_typo(&written_suffix, suffix));
        let Some(intended_suffix) = intended_suffix else {
            return false;
        };

        let intended_path = [parent_parts, &[intended_suffix.as_str()]]
            .concat()
            .join("/");
        let message = format!(
            "`MSPDir` of `{}` does not belong to any org in crypto-config.yaml: `{}`",
            organization.name.value, msp_dir.value
        );
        let help = format!("did you mean `{intended_path}`?");
        self.cx
            .report_at(Code::MissingMsp, &msp_dir.place, message, help);
        true
    }

    /// Whether an organization in configtx.yaml has the MSP folder of this org.
    pub(super) fn is_in_configtx(&self, org: &OrgDraft) -> bool {
        self.cx
            .inputs
            .configtx
            .iter()
            .flat_map(|file| file.content.organizations())
            .filter_map(|organization| self.parse_crypto_store_path(&organization.msp_dir))
            .any(|store_path| store_path.is_msp() && store_path.org.id == org.id)
    }

    /// Whether `orderer_host` from configtx.yaml is a name of one of our peers. If so, it is reported.
    pub(super) fn report_if_orderer_is_peer(&self, orderer_host: &str) -> bool {
        let Some(peer) = self
            .orgs
            .iter()
            .flat_map(|org| org.nodes_with(Role::Peer))
            .find(|peer| peer.cryptogen_sans.iter().any(|san| san == orderer_host))
        else {
            return false;
        };

        let name = &peer.common_name;
        // This error replaces the warning about the same node.
        self.cx.problems.borrow_mut().retain(|problem| {
            problem.code != Code::PeerNamedOrderer
                || !problem.message.contains(&format!("`{name}`"))
        });
        let org = &self.orgs[peer.id.org().index()];
        let message = format!("configtx.yaml uses the peer `{name}` as an orderer");
        let help = format!(
            "to make it an orderer, list an organization with `MSPDir: crypto-config/{}/msp` in \
             `Orderer.Organizations`; then write `{name}` as the orderer's host, or set `role: \
             orderer` for this node (`fabkube explain orderers`)",
            org.crypto_dir()
        );
        self.cx
            .report_at(Code::UnknownHost, &peer.place, message, help);
        true
    }

    /// The nodes of organizations of configtx.yaml; `None` if one of these is not an org of this
    /// network.
    pub(super) fn nodes_if_all_orgs_local(
        &self,
        org_entries: &[Spanned<OrganizationEntry>],
        role: Role,
    ) -> Option<Vec<&NodeDraft>> {
        let mut nodes = Vec::new();
        for entry in org_entries {
            let local_org = self.parse_crypto_store_path(&entry.msp_dir)?.org;
            nodes.extend(local_org.nodes_with(role));
        }
        Some(nodes)
    }

    /// Whether a consenter's `ClientTLSCert` is the `ca.crt` beside the `ServerTLSCert` of one of
    /// our nodes. If so, warns that the node's own certificate is used instead.
    pub(super) fn warn_if_client_cert_is_ca(
        &self,
        client_path: &Spanned<String>,
        server_path: &Spanned<String>,
    ) -> bool {
        let is_ca_beside_server_cert = client_path
            .strip_suffix("/ca.crt")
            .is_some_and(|dir| server_path.strip_suffix("/server.crt") == Some(dir));
        if !is_ca_beside_server_cert || self.node_of_certificate(server_path).is_none() {
            return false;
        }

        let message =
            "ClientTLSCert is a CA certificate, so the certificate of the node is used instead";
        let mut problem = Problem::new(Code::WrongConsenterPath, message)
            .at(&client_path.place)
            .help(format!("write `ClientTLSCert: {server_path}`"));
        problem.severity = Severity::Warning;
        self.cx.report(problem);
        true
    }

    /// Whether an address that no node has is the full name of a Service, and no partner has declared
    /// it.
    pub(super) fn is_old_service(&self, address: &HostPort, role: Role) -> bool {
        let host = addresses::normalize_host(&address.host);
        let is_service = [
            ".svc",
            ".svc.cluster.local",
            &format!(".svc.{}", self.cx.cluster_domain),
        ]
        .iter()
        .any(|suffix| host.ends_with(suffix));
        let partner_nodes = &self.cx.partner_nodes;
        is_service && partner_nodes.declared_address(address, role).is_none()
    }

    /// Finds endpoints with another deployment's Service name or a loopback address that can mean
    /// only one orderer: either the profile's orgs have no other, or the name contains its
    /// Hostname.
    pub(super) fn guess_orderer_endpoints(&mut self, channel: &SelectedChannel<'_>) {
        let Some(orderer_section) = &channel.profile.orderer else {
            return;
        };
        if self.cx.mimics_configtxgen() || self.has_dropped_orgs_or_nodes() {
            return;
        }
        let Some(orderers) =
            self.nodes_if_all_orgs_local(&orderer_section.organizations, Role::Orderer)
        else {
            return;
        };
        let deploys_solo =
            self.cx.stage == Stage::Deployment && channel.orderer_type() == Some("solo");

        let org_endpoints = orderer_section
            .organizations
            .iter()
            .flat_map(|org| &org.orderer_endpoints);
        let mut guesses = Vec::new();
        for endpoint in orderer_section
            .addresses
            .iter()
            .flatten()
            .chain(org_endpoints)
        {
            let Ok(address) = endpoint.parse::<HostPort>() else {
                continue;
            };
            let resolved_host = self.hosts.resolve(&address, Role::Orderer);
            // A consenter that is not our node runs elsewhere, as while a network moves in.
            let is_consenter = orderer_section
                .consenters()
                .any(|consenter| consenter.host == address.host);
            let needs_guess = match resolved_host {
                ResolvedHost::Loopback | ResolvedHost::Unknown => true,
                ResolvedHost::External => {
                    !is_consenter && self.is_old_service(&address, Role::Orderer)
                }
                _ => false,
            };
            if !needs_guess {
                continue;
            }
            if deploys_solo && orderers.len() > 1 {
                // Any orderer will do, because a later check rejects Solo with several orderers.
                guesses.push((address, orderers[0].id));
                continue;
            }
            let Some(node) = only_matching_node(&orderers, &address.host) else {
                continue;
            };

            let name = &node.common_name;
            let message =
                format!("`{address}` is treated as `{name}`, the only orderer that matches");
            let help = format!("write `{name}:{}`", address.port);
            self.cx
                .report_at(Code::GuessedOrderer, &endpoint.place, message, help);
            guesses.push((address, node.id));
        }

        for (address, node_id) in guesses {
            self.hosts.record_orderer_address(address, node_id);
        }
    }
}

/// The only node, or the only one whose Hostname is a word of a host: `orderer1` of
/// `blockchain-orderer1`.
pub(super) fn only_matching_node<'n>(nodes: &[&'n NodeDraft], host: &str) -> Option<&'n NodeDraft> {
    if let [node] = nodes {
        return Some(node);
    }
    let mut matching_nodes = nodes.iter().filter(|node| {
        let service = host.split('.').next().unwrap_or(host);
        service
            .split(['-', '_'])
            .any(|word| word.eq_ignore_ascii_case(&node.hostname))
    });
    match (matching_nodes.next(), matching_nodes.next()) {
        (Some(node), None) => Some(node),
        _ => None,
    }
}

/// Whether a host is a misspelt name. Names with different numbers belong to different nodes.
fn is_typo(host: &str, name: &str) -> bool {
    let without_digits =
        |text: &str| addresses::normalize_host(text).replace(|c: char| c.is_ascii_digit(), "");
    let host = without_digits(host);
    let name = without_digits(name);
    let max_distance = MAX_TYPOS.min(name.len() / LETTERS_PER_TYPO);
    host != name && fabkube_diagnostics::edit_distance(&host, &name) <= max_distance
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typo_changes_few_letters_and_no_digits() {
        let name = "peer0.org1.example.com";
        for slip in ["peer0.org1.exmaple.com", "peer1.org1.exampel.com"] {
            assert!(is_typo(slip, name), "{slip}");
        }
        assert!(is_typo("peeer0", "peer0") && !is_typo("bear0", "peer0"));
        for other in [
            "peer1.org1.example.com",
            "peer0.acme.com",
            "PEER0.org1.example.com",
        ] {
            assert!(!is_typo(other, name), "{other}");
        }
    }
}
