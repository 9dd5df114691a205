//! Raft and BFT consenters: each is identified by its certificates, which must belong to the node
//! of its host.

use super::members::ONE_MSP_HELP;
use super::{ProfileReader, StorePath};
use crate::context::Context;
use crate::endpoints::hosts::ResolvedHost;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::{
    CertificateSource, Consenter, HostPort, MemberOrg, NodeId, OrdererConfig, OrgKind, Role,
};
use fabkube_project::{configtx, is_non_empty};
use fabkube_yaml::Spanned;

/// A key that a consenter must have, by its name in messages.
pub(super) struct RequiredKey {
    pub description: &'static str,
    pub is_set: bool,
}

impl ProfileReader<'_> {
    /// Reads a Raft or BFT consenter; `None` if a problem was reported. `extra_required_keys` has
    /// the additional keys that its type requires, and whether each is set.
    pub(super) fn read_consenter(
        &self,
        entry: &Spanned<configtx::ConsenterEntry>,
        extra_required_keys: &[RequiredKey],
    ) -> Option<Consenter> {
        let configtx::ConsenterEntry {
            host,
            port,
            client_tls_cert,
            server_tls_cert,
        } = &entry.value;
        if !self.check_required_keys(entry, extra_required_keys) {
            return None;
        }
        let Ok(port_number) = u16::try_from(port.value) else {
            let message = format!("invalid port `{port}`: use a number from 1 to 65535");
            self.cx
                .report(Problem::new(Code::InvalidAddress, message).at(&port.place));
            return None;
        };
        if !self.check_host(host, Role::Orderer, &host.place) {
            return None;
        }

        let server_cert_source = self.tls_certificate_source(server_tls_cert);
        // A CA certificate given by mistake only causes a warning, and the server's replaces it.
        let uses_server_cert_as_client = client_tls_cert.value == server_tls_cert.value
            || self.warn_if_client_cert_is_ca(client_tls_cert, server_tls_cert);
        let client_cert_source = if uses_server_cert_as_client {
            server_cert_source.clone()
        } else {
            self.tls_certificate_source(client_tls_cert)
        };

        // Return only after reading both certificates, so that each can report its problems.
        let server_cert_source = server_cert_source?;
        let client_cert_source = client_cert_source?;

        let written_address = HostPort::new(host.value.clone(), port_number);
        let address = if let CertificateSource::NodeTls(node) = &server_cert_source {
            self.check_host_matches_certificate(&written_address, *node, &host.place);
            self.check_certificate_owner(
                "ClientTLSCert",
                &client_cert_source,
                *node,
                &client_tls_cert.place,
            );
            self.address_for_node(written_address, Some(*node))
        } else {
            if self.report_if_wrong_store_path(&written_address, server_tls_cert) {
                return None;
            }
            self.resolve_address(written_address, Role::Orderer, &host.place)
        };
        Some(Consenter {
            address,
            client_tls_cert: client_cert_source,
            server_tls_cert: server_cert_source,
            place: entry.place.clone(),
        })
    }

    fn check_required_keys(
        &self,
        entry: &Spanned<configtx::ConsenterEntry>,
        extra_keys: &[RequiredKey],
    ) -> bool {
        let common_keys = [
            RequiredKey {
                description: "Host",
                is_set: is_non_empty(&entry.host),
            },
            RequiredKey {
                description: "Port",
                is_set: entry.port.value != 0,
            },
            RequiredKey {
                description: "ClientTLSCert",
                is_set: is_non_empty(&entry.client_tls_cert),
            },
            RequiredKey {
                description: "ServerTLSCert",
                is_set: is_non_empty(&entry.server_tls_cert),
            },
        ];
        let required_keys = common_keys.iter().chain(extra_keys);

        let missing_names: Vec<&str> = required_keys
            .clone()
            .filter(|key| !key.is_set)
            .map(|key| key.description)
            .collect();
        if !missing_names.is_empty() {
            let required_names: Vec<&str> = required_keys.map(|key| key.description).collect();
            let message = format!("a consenter lacks {}", join_with_and(&missing_names));
            let help = format!("every consenter needs {}", join_with_and(&required_names));
            self.cx
                .report_at(Code::IncompleteConsenter, &entry.place, message, help);
        }
        missing_names.is_empty()
    }

    /// Reports a consenter whose host clearly means another node than its certificate does. The
    /// certificate decides which node a consenter is, so Raft would fail.
    fn check_host_matches_certificate(
        &self,
        address: &HostPort,
        certificate_node: NodeId,
        place: &Place,
    ) {
        let (ResolvedHost::Node(host_node) | ResolvedHost::OtherNamespace(host_node)) =
            self.hosts.resolve_host(&address.host, Role::Orderer)
        else {
            return;
        };
        if host_node == certificate_node {
            return;
        }

        let message = format!(
            "the consenter `{address}` has the certificate of `{}`, but its host belongs to `{}`",
            self.common_name(certificate_node),
            self.common_name(host_node)
        );
        let help = "Host and ServerTLSCert must belong to the same node";
        self.cx
            .report_at(Code::MixedConsenter, place, message, help);
    }

    /// Checks a consenter whose certificate is not the TLS certificate of one of our nodes. Reports
    /// a wrong path and returns `true` if the host is our node and the path is in one of our orgs'
    /// folders.
    fn report_if_wrong_store_path(&self, address: &HostPort, path: &Spanned<String>) -> bool {
        let ResolvedHost::Node(node) = self.hosts.resolve_host(&address.host, Role::Orderer) else {
            return false;
        };
        let is_in_crypto_store = self.parse_crypto_store_path(path).is_some();
        if !is_in_crypto_store {
            return false;
        }

        let node_name = self.common_name(node);
        let message = format!("`{path}` is not the TLS certificate of `{node_name}`");
        let help = self.certificate_path_help(node, "ServerTLSCert");
        self.cx
            .report_at(Code::WrongConsenterPath, &path.place, message, help);
        true
    }

    /// The help text with the correct path of the certificate `key` of one of our orderers.
    fn certificate_path_help(&self, node: NodeId, key: &str) -> String {
        let org_dir = self.orgs[node.org().index()].crypto_dir();
        let folder = self.node(node).parent_folder;
        let name = self.common_name(node);
        let relative_path = match key {
            "Identity" => format!("msp/signcerts/{name}-cert.pem"),
            _ => "tls/server.crt".to_owned(),
        };
        format!("write `…/{org_dir}/{folder}/{name}/{relative_path}`")
    }

    /// Reports a consenter's `ClientTLSCert` or `Identity` (`field`) that does not belong to
    /// `node`, the owner of its `ServerTLSCert`.
    pub(super) fn check_certificate_owner(
        &self,
        field: &str,
        source: &CertificateSource,
        node: NodeId,
        place: &Place,
    ) {
        match source {
            CertificateSource::NodeTls(owner) | CertificateSource::NodeSigning(owner) => {
                if *owner != node {
                    let node_name = self.common_name(node);
                    let owner_name = self.common_name(*owner);
                    let message =
                        format!("the consenter `{node_name}` has the {field} of `{owner_name}`");
                    let help = format!("{field} and ServerTLSCert must belong to the same node");
                    self.cx
                        .report_at(Code::MixedConsenter, place, message, help);
                }
            }
            CertificateSource::File(path) => {
                // A `File` in crypto-config is a mistake: a correct path resolves to a node.
                let is_in_crypto_store = self
                    .parse_crypto_store_path(&path.to_string_lossy())
                    .is_some();
                if is_in_crypto_store {
                    let node_name = self.common_name(node);
                    let message = format!("this {field} is not the one of `{node_name}`");
                    let help = self.certificate_path_help(node, field);
                    self.cx
                        .report_at(Code::WrongConsenterPath, place, message, help);
                }
            }
        }
    }

    fn common_name(&self, node: NodeId) -> &str {
        &self.node(node).common_name
    }

    /// The orderer whose TLS certificate has this path; `None` if it is not one of ours.
    pub(super) fn node_of_certificate(&self, path: &str) -> Option<NodeId> {
        let StorePath { org, subpath: rest } = self.parse_crypto_store_path(path)?;
        let common_name = path_below_node_folder(org, &rest)?.strip_suffix("/tls/server.crt")?;
        org.orderer(common_name)
    }

    /// The orderer whose signing certificate has this path; `None` if it is not one of ours. A
    /// folder `signcerts` holds one certificate, under any name.
    pub(super) fn node_of_identity(&self, path: &str) -> Option<NodeId> {
        let StorePath { org, subpath: rest } = self.parse_crypto_store_path(path)?;
        let (common_name, file) =
            path_below_node_folder(org, &rest)?.split_once("/msp/signcerts/")?;
        if file.contains('/') {
            None
        } else {
            org.orderer(common_name)
        }
    }

    /// The source of a TLS certificate in configtx.yaml.
    fn tls_certificate_source(&self, path: &Spanned<String>) -> Option<CertificateSource> {
        self.node_of_certificate(path)
            .map(CertificateSource::NodeTls)
            .or_else(|| self.file_certificate_source(path))
    }

    /// The source of a BFT consenter's signing certificate: one of our orderers, or else a file.
    /// `None` if a reported problem has left out that orderer.
    pub(super) fn identity_source(&self, path: &Spanned<String>) -> Option<CertificateSource> {
        self.node_of_identity(path)
            .map(CertificateSource::NodeSigning)
            .or_else(|| self.file_certificate_source(path))
    }

    /// The certificate of an orderer that runs elsewhere. It can be in the folder of one of our
    /// orgs, for example while a network moves into the cluster.
    fn file_certificate_source(&self, path: &Spanned<String>) -> Option<CertificateSource> {
        if let Some(StorePath { subpath, .. }) = self.parse_crypto_store_path(path) {
            // Avoid a follow-on error: the path may name an orderer that was dropped as invalid.
            if subpath.starts_with("orderers/") && self.has_dropped_orgs_or_nodes() {
                return None;
            }
            // The subpath has the form `orderers/NAME/…` or `peers/NAME/…`.
            if let Some(node_name) = subpath.split('/').nth(1)
                && self.orgs.iter().all(|org| org.kind == OrgKind::Peer)
                && self.report_if_orderer_is_peer(node_name)
            {
                return None;
            }
        }
        Some(CertificateSource::File(self.resolve_path(path)))
    }

    /// Reports each of our consenters whose org is not an ordering org of the channel: the channel
    /// would have no root for its certificate.
    pub(super) fn check_consenters_in_ordering_orgs(&self, config: &OrdererConfig) {
        for consenter in config.consensus.consenters() {
            let Some(node_id) = consenter.local_node_id() else {
                continue;
            };
            let is_in_ordering_org = config
                .orgs
                .iter()
                .any(|member| member.local_org_id() == Some(node_id.org()));
            let org = &self.orgs[node_id.org().index()];
            if is_in_ordering_org {
                continue;
            }

            let message = format!(
                "the consenter `{}` belongs to `{}`, which is not an ordering org of the channel",
                consenter.address.written, org.domain
            );
            let mut help =
                "add this org to `Orderer.Organizations`, or remove the consenter: orderers \
                            accept only consenters of these orgs"
                    .to_owned();
            let mut local_orgs = config.orgs.iter().filter_map(MemberOrg::local_org_id);
            if org.kind == OrgKind::Orderer
                && local_orgs.any(|id| self.orgs[id.index()].has_peers())
            {
                help += &format!("; {ONE_MSP_HELP}");
            }
            self.cx
                .report_at(Code::ConsenterOutsideOrgs, &consenter.place, message, help);
        }
    }
}

/// The rest of a path below the folder in which an org can have its orderers.
fn path_below_node_folder<'p>(org: &OrgDraft, subpath: &'p str) -> Option<&'p str> {
    match subpath.split_once('/')? {
        ("orderers", rest) => Some(rest),
        ("peers", rest) if org.kind == OrgKind::Peer => Some(rest),
        _ => None,
    }
}

/// Reports a consenter that has the certificate or the address of an earlier one. Orderers refuse
/// such a channel.
pub(super) fn check_duplicate_consenter<'a>(
    cx: &Context<'_>,
    consenter: &Consenter,
    mut earlier_consenters: impl Iterator<Item = &'a Consenter>,
) {
    let duplicate = earlier_consenters.find(|earlier| {
        earlier.server_tls_cert == consenter.server_tls_cert
            || earlier.address.in_cluster == consenter.address.in_cluster
    });
    if let Some(duplicate) = duplicate {
        let message = format!("duplicate consenter `{}`", consenter.address.written);
        let help = "each consenter needs its own address and its own certificate";
        let places = [&consenter.place, &duplicate.place];
        cx.report_at_both(Code::DuplicateConsenter, places, message, help);
    }
}

/// Joins words for a message, as in `A, B and C`.
pub(super) fn join_with_and(words: &[&str]) -> String {
    match words {
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}
