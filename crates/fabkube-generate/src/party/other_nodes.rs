//! Checks that no party declares nodes with the names or addresses of another one. It could
//! redirect their connections to itself.

use super::organization::Organization;
use fabkube_model::diag::{Code, Problems};
use fabkube_model::lock::{self, Lock};
use fabkube_model::network::addresses::{plain, port};
use fabkube_model::network::{HostPort, Listener, Network};
use fabkube_model::yaml::Spanned;
use std::path::{Path, PathBuf};

/// A node of any party, with the name and the addresses that no other organization may use.
struct Known<'a> {
    /// The folder of the node's org, in cryptogen's layout.
    dir: PathBuf,
    name: &'a str,
    /// The address that channels have for the node; `None` if none uses it any more, so that others
    /// may take it.
    address: Option<HostPort>,
    /// The real address to which `address` is redirected; `None` if there is no redirection.
    at: Option<&'a str>,
}

impl Known<'_> {
    /// Describes the name or address that both nodes claim, for a message; `None` if they do not
    /// conflict.
    fn shares(&self, other: &Self) -> Option<String> {
        if plain(self.name) == plain(other.name) {
            return Some("the same name".to_owned());
        }
        let (Some(address), Some(known)) = (&self.address, &other.address) else {
            return None;
        };
        let is_taken = match (self.at, other.at) {
            // Several nodes can share a host, with different ports.
            (None, None) => address.port == known.port,
            // A real address applies to all ports of a host.
            (None, Some(_)) | (Some(_), None) => true,
            // If two such hosts cannot both be redirected, FK0916 reports it.
            (Some(_), Some(_)) => false,
        };
        if is_taken && plain(&address.host) == plain(&known.host) {
            return Some(format!("the same address `{known}`"));
        }
        self.at
            .filter(|at| Some(*at) == other.at)
            .map(|at| format!("the same external address `{at}`"))
    }
}

/// The nodes of this party, and those of earlier imports that this one does not replace.
fn known_nodes<'a>(
    imported: &[Spanned<Organization>],
    network: &'a Network,
    lock: &'a Lock,
) -> Vec<Known<'a>> {
    let mut known = Vec::new();
    for org in &network.orgs {
        for node in &org.nodes {
            let address = HostPort::new(node.common_name.clone(), port::grpc(node.role));
            let exposed = node
                .exposure
                .as_ref()
                .and_then(|exposure| exposure.address(Listener::Grpc));
            let addresses = [Some(address), exposed].into_iter().flatten();
            known.extend(addresses.map(|address| Known {
                dir: org.dir(),
                name: &node.common_name,
                address: Some(address),
                at: None,
            }));
        }
    }
    for (dir, nodes) in &lock.external_nodes {
        // Only an organization's new addresses count, because its nodes may have exchanged them.
        if imported.iter().any(|org| lock::key(&org.dir()) == *dir) {
            continue;
        }
        let is_named = network
            .channels
            .iter()
            .any(|channel| channel.has_external_org(Path::new(dir)));
        known.extend(nodes.iter().map(|(name, node)| {
            let address = if is_named {
                node.address.parse().ok()
            } else {
                None
            };
            Known {
                dir: dir.into(),
                name,
                address,
                at: node.at.as_deref(),
            }
        }));
    }
    known
}

/// Reports imported nodes that belong to this party, or to another organization that was imported
/// now or before.
pub(super) fn check(
    imported: &[Spanned<Organization>],
    network: &Network,
    lock: &Lock,
    problems: &mut Problems,
) {
    let mut known = known_nodes(imported, network, lock);
    for organization in imported {
        let dir = organization.dir();
        let theirs = organization.nodes.iter().map(|node| Known {
            dir: dir.clone(),
            name: &node.name,
            address: Some(node.address()),
            at: node.at.as_deref(),
        });
        let theirs: Vec<Known<'_>> = theirs.collect();
        for node in &theirs {
            let mut others = known.iter().filter(|other| other.dir != dir);
            let conflict = others.find_map(|other| Some((other, node.shares(other)?)));
            if let Some((other, shared)) = conflict {
                let message = format!(
                    "the node `{}` of `{}` and the node `{}` of `{}` have {shared}",
                    node.name,
                    organization.name,
                    other.name,
                    other.dir.display()
                );
                let help = "if both belong to one company, import all its files in one command. \
                            Otherwise, ask both companies whose node it is; if `externalNodes` in \
                            `fabkube.lock` contains the wrong one, delete it there";
                problems.report_at(Code::InvalidImport, &organization.place, message, help);
            }
        }
        known.extend(theirs);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `name`, `host:port` and, if it is another one, the real address.
    fn known(node: &str) -> Known<'_> {
        let mut words = node.split(' ');
        Known {
            dir: PathBuf::new(),
            name: words.next().unwrap(),
            address: words.next().and_then(|address| address.parse().ok()),
            at: words.next(),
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
            let found = nodes.iter().find_map(|node| known(other).shares(node));
            assert_eq!(found.unwrap_or_default(), shared, "{other}");
        }
    }
}
