//! Warnings about addresses that may not mean what the user expects: those of external nodes with
//! names like our own, and of Services in other namespaces.

use super::ProfileReader;
use crate::endpoints::hosts::ResolvedHost;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{HostPort, NodeId, Role, addresses};
use fabkube_project::configtx::OrganizationEntry;
use fabkube_yaml::Spanned;

/// How the host of a Service that does not exist is treated.
#[derive(Clone, Copy)]
pub(super) enum HostFallback {
    /// The host is treated as our node whose Service has this name in another namespace.
    LocalNode,
    /// The host is treated as an external node.
    External,
}

impl ProfileReader<'_> {
    /// Warns of a Service name with the wrong namespace, and says how it is treated.
    pub(super) fn warn_of_other_namespace(
        &self,
        host: &str,
        node_id: NodeId,
        fallback: HostFallback,
        place: &Place,
    ) {
        let node = self.node(node_id);
        let name = &node.common_name;
        let role = node.role.as_str();
        let namespace = &node.namespace;

        let message = match fallback {
            HostFallback::LocalNode => format!(
                "`{host}` does not exist, so it is treated as `{name}`, which is in the namespace \
                 `{namespace}`"
            ),
            HostFallback::External => format!(
                "`{host}` is treated as an external node: `{name}` has a similar name, but is in \
                 the namespace `{namespace}`"
            ),
        };
        let help =
            format!("if you mean this {role}, write `{name}`, which works in every namespace");
        self.cx
            .report_at(Code::WrongServiceNamespace, place, message, help);
    }

    /// Warns of an unknown host in the Domain of one of our orgs: it is more likely a typing error
    /// than an external node.
    pub(super) fn warn_of_unknown_host_in_domain(&self, host: &str, role: Role, place: &Place) {
        if let Some(org) = self.org_with_domain_of(host, role) {
            self.warn_of_unknown_host(host, &org.domain, place);
        }
    }

    /// Warns of an address that no node has, although all organizations that it can belong to are
    /// ours. [`Self::warn_of_unknown_host_in_domain`] reports those in one of our Domains.
    pub(super) fn warn_of_unknown_own_address(
        &self,
        address: &HostPort,
        role: Role,
        owners: &[Spanned<OrganizationEntry>],
        place: &Place,
    ) {
        let is_unknown = self.hosts.resolve(address, role) == ResolvedHost::External
            && self
                .cx
                .partner_nodes
                .declared_address(address, role)
                .is_none()
            && self.org_with_domain_of(&address.host, role).is_none();
        let domains: Option<Vec<&str>> = owners
            .iter()
            .map(|owner| Some(&*self.parse_crypto_store_path(&owner.msp_dir)?.org.domain))
            .collect();
        if let Some(domains) = domains
            && !domains.is_empty()
            && is_unknown
            && !self.cx.mimics_configtxgen()
        {
            self.warn_of_unknown_host(&address.host, &domains.join("` or `"), place);
        }
    }

    fn org_with_domain_of(&self, host: &str, role: Role) -> Option<&OrgDraft> {
        self.orgs
            .iter()
            .filter(|org| org.kind.default_role() == role || org.has(role))
            .find(|org| addresses::is_in_domain(host, &org.domain))
    }

    fn warn_of_unknown_host(&self, host: &str, domain: &str, place: &Place) {
        if self.has_dropped_orgs_or_nodes() {
            return;
        }
        let message =
            format!("`{host}` is not a node of `{domain}`, so it is treated as an external node");
        let help = "correct or remove the host here, or add the node to crypto-config.yaml";
        self.cx
            .report_at(Code::UnknownHostInDomain, place, message, help);
    }

    /// Warns of an external node whose organization exported no address for it, as long as its
    /// channel can still begin with another address.
    pub(super) fn warn_of_missing_address(&self, address: &HostPort, role: Role, place: &Place) {
        // It is too late to warn once the addresses are in a genesis block.
        if self.has_genesis_block {
            return;
        }
        let Some(org_domain) = self
            .cx
            .partner_nodes
            .org_domain_of_undeclared_host(&address.host, role)
        else {
            return;
        };

        let message = format!(
            "the file from `{org_domain}` contains no address for `{}`, so the channel will use \
             `{address}` from configtx.yaml",
            address.host
        );
        let help = "if you cannot reach this address, ask the organization to expose the node, \
                    and import its new file before you create the channel";
        self.cx
            .report_at(Code::UnreachableForPartners, place, message, help);
    }
}
