//! Checks that the TLS certificates of members contain the names that others use to connect to
//! them.

use super::{OrgCheck, reissue_help};
use crate::store::reader::StoredPair;
use crate::x509::certificate::Certificate;
use crate::x509::profile::Member;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{
    Code, Problem, Severity, ValuesFile, advice, command, help_with_new_network_hint,
};
use fabkube_network::addresses::is_service_fqdn;
use fabkube_network::{FabricVersion, Node, Role};

impl OrgCheck<'_> {
    /// The problem of a node whose TLS certificate lacks the name by which Prometheus connects.
    pub(super) fn prometheus_san_problem(&self, node: &Node, pair: &StoredPair) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let server_name = self.org.scrape_tls(node.role)?.server_name.as_str();
        if certificate.is_valid_for_host(server_name) {
            return None;
        }
        // If other clients need this SAN too, `missing_sans_problem` reports it.
        let missing = MissingSans::find(Member::Node(node), certificate);
        if missing.required.contains(&server_name) || missing.optional.contains(&server_name) {
            return None;
        }

        let message = format!(
            "the TLS certificate of `{}` is not valid for `{server_name}`",
            node.common_name
        );
        let help = advice!(
            "Prometheus connects by this name: {}",
            reissue_help(Member::Node(node))
        );
        Some(
            Problem::new(Code::PrometheusRefusesTls, message)
                .at(&self.place(pair))
                .help(help),
        )
    }

    /// The problem of a TLS certificate that lacks names; a note if no node dials them.
    pub(super) fn missing_sans_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let missing = MissingSans::find(member, certificate);
        let is_dialled = !missing.required.is_empty();
        let missing_hosts = [missing.required, missing.configured].concat();
        if missing_hosts.is_empty() {
            return None;
        }

        let reissue_advice = advice!(
            "run {} to add the missing names to the certificate (its key stays the same)",
            command::fabkube("crypto renew --missing-sans")
        );
        let message = format!(
            "the TLS certificate of `{}` is not valid for `{}`",
            member.common_name(),
            missing_hosts.join("`, `")
        );
        if !is_dialled {
            return Some(
                Problem::new(Code::CertificateLacksSan, message)
                    .at(&self.place(pair))
                    .help(reissue_advice),
            );
        }

        let code = match member {
            Member::Node(node) if node.role == Role::Orderer => Code::OrdererLacksSan,
            _ => Code::PeerLacksSans,
        };
        let help = match member {
            Member::Node(node) => node_missing_sans_help(node, certificate, reissue_advice),
            Member::User(_) | Member::FabricCa(_) | Member::Chaincode(_) => reissue_advice,
        };

        let mut problem = Problem::new(code, message)
            .at(&self.place(pair))
            .help(help_with_new_network_hint(help));
        // Since Fabric 2.3, TLS ignores the common name, so a certificate without SANs is unusable.
        let ignores_common_name = self.fabric_version >= FabricVersion::new(2, 3, 0);
        if certificate.sans().is_empty() && ignores_common_name {
            problem.severity = Severity::Error;
        }
        Some(problem)
    }
}

/// The host names that a member's TLS certificate needs and lacks. Every check, renewal and new
/// network uses this definition.
#[derive(Default)]
pub(crate) struct MissingSans<'m> {
    /// The names by which nodes or clients dial the member.
    pub required: Vec<&'m str>,
    /// The further names under `SANS` in crypto-config.yaml.
    pub configured: Vec<&'m str>,
    /// The Service names of a node that is dialled by its host in the user's files. It can do
    /// without them, because clients dial each peer separately.
    pub optional: Vec<&'m str>,
}

impl<'m> MissingSans<'m> {
    pub(crate) fn find(member: Member<'m>, certificate: &Certificate) -> Self {
        // A wildcard is not a host, so the certificate has to list it literally.
        let lacks = |name: &&str| {
            !certificate.is_valid_for_host(name)
                && !certificate.dns_names.iter().any(|listed| listed == name)
        };
        let mut required: Vec<_> = member.dialled_hosts().filter(lacks).collect();
        required.dedup();
        let Member::Node(node) = member else {
            return Self {
                required,
                ..Self::default()
            };
        };

        let (optional, required): (Vec<_>, Vec<_>) = required
            .into_iter()
            .partition(|name| is_service_fqdn(name) && !is_service_fqdn(&node.host));
        let configured = node
            .configured_sans
            .iter()
            .map(String::as_str)
            .filter(|name| !name.is_empty() && lacks(name) && !required.contains(name))
            .collect();
        Self {
            required,
            configured,
            optional,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.required.is_empty() && self.configured.is_empty() && self.optional.is_empty()
    }
}

/// Extends `reissue_advice` with a workaround for the node, or with the effect of waiting.
fn node_missing_sans_help(
    node: &Node,
    certificate: &Certificate,
    reissue_advice: Advice,
) -> Advice {
    let other_nodes_can_connect = node
        .dialled_hosts
        .iter()
        .all(|host| certificate.is_valid_for_host(host));
    let lacks_external_host = node
        .exposure
        .as_ref()
        .and_then(|exposure| exposure.host.as_deref())
        .is_some_and(|host| !certificate.is_valid_for_host(host));

    if node.role == Role::Peer && other_nodes_can_connect {
        advice!(
            "{}; or let clients connect to the peer's own address, which {} prints",
            reissue_advice,
            command::fabkube("show")
        )
    } else if certificate.sans().is_empty() {
        // The certificate has no host that could be used instead.
        reissue_advice
    } else if lacks_external_host {
        // Clients outside the cluster can only use the external host, so there is no workaround.
        advice!(
            "{}; until then, the node is unreachable from outside the cluster",
            reissue_advice
        )
    } else {
        advice!(
            "{}; or set `addressing: domain` in {} to use the hosts that the certificate contains",
            reissue_advice,
            ValuesFile
        )
    }
}
