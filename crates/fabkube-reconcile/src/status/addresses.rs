//! External hosts of orderers that pods cannot reach.

use super::{Diagnosis, Finding};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::{advice, command};
use fabkube_network::{Role, addresses};
use fabric_client::symptom::FailedDial;
use std::slice;

impl Diagnosis<'_> {
    /// Gives a finding its cause and its remedy if one of these nodes cannot reach the external
    /// host of an orderer. Otherwise returns it unchanged.
    pub(super) fn blame_unreachable_host_if_any<'k>(
        &self,
        nodes: impl IntoIterator<Item = &'k NamespacedName>,
        finding: Finding,
    ) -> Finding {
        // An unresolved host is preferred, since its remedy is the more precise one.
        let failed_dial = nodes
            .into_iter()
            .filter_map(|node| self.observed.nodes.get(node)?.failed_dial.as_ref())
            .filter(|dial| self.is_caused_by_address(dial))
            .max_by_key(|dial| dial.is_unresolved);
        let Some(dial) = failed_dial else {
            return finding;
        };

        let host = &dial.host;
        let (symptom, remedy) = if dial.is_unresolved {
            ("does not resolve", "create a DNS entry for this host")
        } else {
            (
                "cannot be reached",
                "check the DNS entry of this host, and the Gateway, load balancer or orderer \
                 behind it",
            )
        };
        let help = advice!(
            "{}; if it is a host in your `expose`, you can instead add the rules of {} to the \
             cluster's DNS (`fabkube explain exposure`)",
            remedy,
            command::fabkube("cluster coredns --outside")
        );
        Finding {
            message: format!("{}: `{host}` {symptom} in the cluster", finding.message),
            help,
            ..finding.with_details(slice::from_ref(&dial.log_line))
        }
    }

    /// Whether a failed connection is to an external host, and is not explained by an orderer that
    /// is down.
    fn is_caused_by_address(&self, dial: &FailedDial) -> bool {
        let nodes = &self.desired.nodes;
        let is_external = addresses::check_host(&dial.host).is_ok()
            && !addresses::is_service_fqdn(&dial.host)
            && nodes.iter().all(|node| node.host != dial.host);
        let are_all_orderers_up = nodes
            .iter()
            .filter(|node| node.role == Role::Orderer)
            .all(|node| self.observed.nodes.contains_key(&node.key));
        is_external && (dial.is_unresolved || are_all_orderers_up)
    }
}
