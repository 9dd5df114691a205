//! Checks that the TLS certificates of members contain the names that others use to connect to
//! them.

use super::{OrgCheck, reissue_help};
use crate::store::reader::StoredPair;
use crate::x509::certificate::Certificate;
use crate::x509::profile::Member;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Severity, advice, command, help_with_new_network_hint};
use fabkube_network::addresses::is_service_fqdn;
use fabkube_network::{FabricVersion, Node, Role};

impl OrgCheck<'_> {
    /// The problem of a node whose TLS certificate lacks the name by which Prometheus connects.
    pub(super) fn prometheus_san_problem(&self, node: &Node, pair: &StoredPair) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let monitor = self.org.monitoring.service_monitor.as_ref()?;
        let server_name = monitor.tls.as_ref()?.server_name.as_str();
        if certificate.is_valid_for_host(server_name) {
            return None;
        }
        // If other clients need this SAN too, `missing_sans_problem` reports it.
        if missing_sans(Member::Node(node), certificate).contains(&server_name) {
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

    /// The problem of a TLS certificate that lacks names by which its holder is dialled.
    pub(super) fn missing_sans_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let missing_hosts = missing_required_sans(member, certificate);
        if missing_hosts.is_empty() {
            return None;
        }

        let reissue_advice = advice!(
            "run {} to add the missing names to the certificate (its key stays the same)",
            command::fabkube("crypto renew --missing-sans")
        );
        let code = match member {
            Member::Node(node) if node.role == Role::Orderer => Code::OrdererLacksSan,
            _ => Code::PeerLacksSans,
        };
        let help = match member {
            Member::Node(node) => node_missing_sans_help(node, certificate, reissue_advice),
            Member::User(_) | Member::FabricCa(_) | Member::Chaincode(_) => reissue_advice,
        };

        let message = format!(
            "the TLS certificate of `{}` is not valid for `{}`",
            member.common_name(),
            missing_hosts.join("`, `")
        );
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

/// The names by which a member is dialled, and which its TLS certificate lacks.
pub(crate) fn missing_sans<'m>(member: Member<'m>, certificate: &Certificate) -> Vec<&'m str> {
    let mut hosts: Vec<&str> = member
        .dialled_hosts()
        .filter(|name| !certificate.is_valid_for_host(name))
        .collect();
    hosts.dedup();
    hosts
}

/// The [`missing_sans`] that a member cannot do without. Nodes that are dialled by the hosts in the
/// user's files need no Service names, because clients dial each peer separately.
pub(crate) fn missing_required_sans<'m>(
    member: Member<'m>,
    certificate: &Certificate,
) -> Vec<&'m str> {
    let mut hosts = missing_sans(member, certificate);
    if matches!(member, Member::Node(node) if !is_service_fqdn(&node.host)) {
        hosts.retain(|name| !is_service_fqdn(name));
    }
    hosts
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
            "{}; or let clients connect to `{}`",
            reissue_advice,
            node.host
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
            "{}; or set `addressing: domain` in values.yaml to use the hosts that the certificate \
             contains",
            reissue_advice
        )
    }
}
