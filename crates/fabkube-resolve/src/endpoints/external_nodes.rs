//! Makes external nodes reachable if DNS does not resolve their host names. The lock file stores
//! their addresses.

use crate::context::Context;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, ValuesFile, advice};
use fabkube_network::{ExternalNode, ExternalService, Redirect, names};
use fabkube_project::lock;
use std::collections::{BTreeMap, BTreeSet};

/// The external nodes, with the Services and hosts file entries for them.
#[derive(Debug, Default)]
pub(crate) struct ExternalNodes {
    pub nodes: Vec<ExternalNode>,
    /// The Services that redirect to external nodes, each after the name of its namespace.
    pub services: Vec<(String, ExternalService)>,
    /// IP addresses by host, for the pods' hosts files: for hosts that no Service can have.
    pub ips_by_host: BTreeMap<String, String>,
    /// The namespaces in which the user permits Services for external nodes, besides those of the
    /// orgs: `namespaces.partners` of values.yaml.
    pub partner_namespaces: Vec<String>,
}

impl ExternalNodes {
    /// Collects the external nodes in the lock file that need a redirect, and reports those that
    /// cannot have one. Orgs of this network are skipped.
    pub(crate) fn new(cx: &Context<'_>, orgs: &[OrgDraft]) -> Self {
        let mut external_nodes = Self::default();
        for name in &cx.inputs.values.settings.namespaces.partners {
            match names::check_namespace(name) {
                Ok(()) => external_nodes.partner_namespaces.push(name.value.clone()),
                Err(reason) => {
                    let message = format!("invalid namespace `{name}`: {reason}");
                    let help = "use the name that `fabkube import` prints";
                    cx.report_at(Code::InvalidKubernetesName, &name.place, message, help);
                }
            }
        }

        for (org_dir, nodes) in &cx.lock.external_nodes {
            let is_local_org = orgs.iter().any(|org| org.crypto_dir() == *org_dir);
            if is_local_org {
                continue;
            }
            for node in nodes.values() {
                let address = &node.address;
                let Some(real_address) = &node.real_address else {
                    continue;
                };
                if let Err(reason) = external_nodes.add_redirect(cx, org_dir, address, real_address)
                {
                    let message = format!(
                        "pods cannot reach `{address}` of `{org_dir}` at `{real_address}`: \
                         {reason}"
                    );
                    let help = "ask the other company to set `expose` with a `host` that your DNS \
                                resolves, and import its new file (`fabkube explain parties`)";
                    cx.report_at(Code::UnreachableExternalNode, &lock::place(), message, help);
                }
            }
        }

        external_nodes.check_namespaces(cx, orgs);
        external_nodes
    }

    /// Reports Services for external nodes in namespaces that the user's files do not name. Other
    /// companies choose the addresses, so only the user can permit their namespaces.
    fn check_namespaces(&self, cx: &Context<'_>, orgs: &[OrgDraft]) {
        let declared_namespaces: BTreeSet<_> = orgs
            .iter()
            .map(|org| &org.namespace)
            .chain(&self.partner_namespaces)
            .collect();

        let mut reported_namespaces = BTreeSet::new();
        for (namespace, service) in &self.services {
            if declared_namespaces.contains(namespace) {
                continue;
            }
            let is_first_in_namespace = reported_namespaces.insert(namespace);
            if is_first_in_namespace {
                let message = format!(
                    "another company's node needs the Service `{}` in the namespace \
                     `{namespace}`, which your files do not name",
                    service.name
                );
                let help = advice!(
                    "if nothing else in your cluster uses this namespace, add `partners: \
                     [{namespace}]` to `namespaces` in {}; otherwise, ask that company to set a \
                     `host` in `expose`",
                    ValuesFile
                );
                cx.report_at(Code::ForbiddenRedirect, &lock::place(), message, help);
            }
        }
    }

    /// Adds the Service or hosts file entry that redirects `address` to `real_address`, or returns
    /// why that is impossible. `org_dir` is the folder of the node's org, such as
    /// `peerOrganizations/example.com`.
    fn add_redirect(
        &mut self,
        cx: &Context<'_>,
        org_dir: &str,
        address: &str,
        real_address: &str,
    ) -> Result<(), String> {
        let node = ExternalNode {
            address: address.parse()?,
            real_address: real_address.parse()?,
        };

        match node.redirect(&cx.network_name, &cx.cluster_domain)? {
            Redirect::Service { namespace, service } => {
                if self.has_service(&namespace, &service.name) {
                    return Err("another external node has the same name".to_owned());
                }
                self.services.push((namespace, service));
            }
            Redirect::HostsFile { ip, host } => {
                let dir_name = org_dir.rsplit('/').next().unwrap_or(org_dir);
                let org_domain = dir_name.to_ascii_lowercase();
                if !host.ends_with(&format!(".{org_domain}")) {
                    return Err(format!(
                        "only its hosts in `{org_domain}` can be redirected"
                    ));
                }
                let is_duplicate = self.ips_by_host.insert(host, ip.to_string()).is_some();
                if is_duplicate {
                    return Err("another external node has the same name".to_owned());
                }
            }
        }

        self.nodes.push(node);
        Ok(())
    }

    fn has_service(&self, namespace: &str, name: &str) -> bool {
        self.services.iter().any(|(service_namespace, service)| {
            service_namespace == namespace && service.name == name
        })
    }
}
