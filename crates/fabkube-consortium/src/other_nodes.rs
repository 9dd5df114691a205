//! Checks that no party declares nodes with the names or addresses of another one. It could
//! redirect their connections to itself.

use crate::organization::Organization;
use fabkube_diagnostics::{Code, Problems};
use fabkube_network::addresses::{normalize_host, port};
use fabkube_network::{HostPort, Listener, Network};
use fabkube_project::lock::{self, Lock};
use fabkube_yaml::Spanned;
use std::path::{Path, PathBuf};

/// A node of any party, with the name and the addresses that no other organization may use.
struct KnownNode<'a> {
    /// The folder of the node's org, in cryptogen's layout.
    org_dir: PathBuf,
    name: &'a str,
    /// The address that channels have for the node; `None` if none uses it any more, so that others
    /// may take it.
    address: Option<HostPort>,
    /// The real address to which `address` is redirected; `None` if there is no redirection.
    real_address: Option<&'a str>,
}

impl KnownNode<'_> {
    /// Describes the name or address that both nodes claim, for a message; `None` if they do not
    /// conflict.
    fn describe_conflict(&self, other: &Self) -> Option<String> {
        if normalize_host(self.name) == normalize_host(other.name) {
            return Some("the same name".to_owned());
        }

        let (Some(address), Some(other_address)) = (&self.address, &other.address) else {
            return None;
        };
        let cannot_share_host = match (self.real_address, other.real_address) {
            // Several nodes can share a host, with different ports.
            (None, None) => address.port == other_address.port,
            // Redirecting a host to a real address affects all its ports, and so the other node.
            (None, Some(_)) | (Some(_), None) => true,
            // Conflicts between two redirects are reported elsewhere (FK0916).
            (Some(_), Some(_)) => false,
        };
        let is_same_host = || normalize_host(&address.host) == normalize_host(&other_address.host);
        if cannot_share_host && is_same_host() {
            return Some(format!("the same address `{other_address}`"));
        }

        let real_address = self.real_address?;
        let is_shared = other.real_address == Some(real_address);
        is_shared.then(|| format!("the same external address `{real_address}`"))
    }
}

/// The nodes of this party, and those of earlier imports that this one does not replace.
fn collect_known_nodes<'a>(
    imported_orgs: &[Spanned<Organization>],
    network: &'a Network,
    lock: &'a Lock,
) -> Vec<KnownNode<'a>> {
    let mut known_nodes = Vec::new();
    for org in &network.orgs {
        for node in org.all_nodes() {
            let default_address = HostPort::new(node.common_name.clone(), port::grpc(node.role));
            let exposed_address = node
                .exposure
                .as_ref()
                .and_then(|exposure| exposure.address(Listener::Grpc));
            let addresses = std::iter::once(default_address).chain(exposed_address);
            known_nodes.extend(addresses.map(|address| KnownNode {
                org_dir: org.dir(),
                name: &node.common_name,
                address: Some(address),
                real_address: None,
            }));
        }
    }

    for (org_folder, nodes) in &lock.external_nodes {
        // Ignore the old addresses of an imported org, because its nodes may have swapped them.
        let is_being_imported = imported_orgs
            .iter()
            .any(|org| lock::folder_key(&org.dir()) == *org_folder);
        if is_being_imported {
            continue;
        }
        let is_in_channel = network
            .channels
            .iter()
            .any(|channel| channel.has_external_org(Path::new(org_folder)));
        known_nodes.extend(nodes.iter().map(|(name, node)| {
            // An org that no channel uses cannot cause a conflict of addresses.
            let address = if is_in_channel {
                node.address.parse().ok()
            } else {
                None
            };
            KnownNode {
                org_dir: org_folder.into(),
                name,
                address,
                real_address: node.real_address.as_deref(),
            }
        }));
    }
    known_nodes
}

/// Reports imported nodes that belong to this party, or to another organization that was imported
/// now or before.
pub(crate) fn report_conflicts(
    imported_orgs: &[Spanned<Organization>],
    network: &Network,
    lock: &Lock,
    problems: &mut Problems,
) {
    let mut known_nodes = collect_known_nodes(imported_orgs, network, lock);
    for organization in imported_orgs {
        let org_dir = organization.dir();
        let org_nodes: Vec<KnownNode<'_>> = organization
            .nodes
            .iter()
            .map(|node| KnownNode {
                org_dir: org_dir.clone(),
                name: &node.name,
                address: Some(node.address()),
                real_address: node.real_address.as_deref(),
            })
            .collect();

        for node in &org_nodes {
            let conflict = known_nodes
                .iter()
                .filter(|other_node| other_node.org_dir != org_dir)
                .find_map(|other_node| {
                    let conflict_description = node.describe_conflict(other_node)?;
                    Some((other_node, conflict_description))
                });
            if let Some((other_node, conflict_description)) = conflict {
                let message = format!(
                    "the node `{}` of `{}` and the node `{}` of `{}` have {conflict_description}",
                    node.name,
                    organization.name,
                    other_node.name,
                    other_node.org_dir.display()
                );
                let help = "if both belong to one company, import all its files in one command. \
                            Otherwise, ask both companies whose node it is; if `externalNodes` in \
                            `fabkube.lock` contains the wrong one, delete it there";
                problems.report_at(Code::InvalidImport, &organization.place, message, help);
            }
        }
        known_nodes.extend(org_nodes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `name`, `host:port` and, if it is another one, the real address.
    fn known(node: &str) -> KnownNode<'_> {
        let mut words = node.split(' ');
        KnownNode {
            org_dir: PathBuf::new(),
            name: words.next().unwrap(),
            address: words.next().and_then(|address| address.parse().ok()),
            real_address: words.next(),
        }
    }

    #[test]
    fn nodes_cannot_share_names_or_addresses() {
        let nodes = [
            known("peer0.far gw.far:7051"),
            known("peer1.far peer1.fabric.svc.cluster.local:7051 203.0.113.7:30000"),
        ];
        for (other, shared) in [
            ("Peer0.far peer0.near:7051", "the same name"),
            ("peer0.near GW.far:7051", "the same address `gw.far:7051`"),
            // Several nodes can share a host, unless somebody redirects it.
            ("peer0.near gw.far:7052", ""),
            (
                "peer0.near gw.far:7052 203.0.113.9:7052",
                "the same address `gw.far:7051`",
            ),
            (
                "peer0.near near:7051 203.0.113.7:30000",
                "the same external address `203.0.113.7:30000`",
            ),
            ("peer0.near near:7051 203.0.113.7:30001", ""),
            (
                "peer0.near peer1.fabric.svc.cluster.local:7051 203.0.113.8:30000",
                "",
            ),
            ("peer0.near", ""),
        ] {
            let conflict = nodes
                .iter()
                .find_map(|node| known(other).describe_conflict(node));
            assert_eq!(conflict.unwrap_or_default(), shared, "{other}");
        }
    }
}
