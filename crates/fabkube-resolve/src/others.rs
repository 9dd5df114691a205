//! Addresses of external nodes, from the files of other parties. The lock file stores them, and
//! `endpoints::external_nodes` uses them.

use fabkube_network::addresses::{self, port};
use fabkube_network::{HostPort, OrgKind, Role};
use fabkube_project::lock::Lock;
use std::collections::BTreeSet;
use std::path::Path;

/// The declared addresses of external nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct PartnerNodes {
    /// Each organization that declared its nodes, even if it has none.
    orgs: Vec<PartnerOrg>,
    nodes: Vec<PartnerNode>,
}

#[derive(Clone, Debug)]
struct PartnerOrg {
    role: Role,
    domain: String,
}

#[derive(Clone, Debug)]
struct PartnerNode {
    role: Role,
    common_name: String,
    address: HostPort,
}

impl PartnerNodes {
    /// Collects the addresses of external nodes from the lock file, and skips invalid ones.
    pub(crate) fn new(lock: &Lock) -> Self {
        let mut partner_nodes = Self::default();
        for (org_dir, nodes) in &lock.external_nodes {
            let org_dir = Path::new(org_dir);
            let role = role_of_nodes_in(org_dir);
            let domain = org_dir.file_name().unwrap_or_default().to_string_lossy();
            let roles: BTreeSet<Role> = nodes
                .values()
                .filter_map(|node| node.role)
                .chain([role])
                .collect();
            partner_nodes
                .orgs
                .extend(roles.into_iter().map(|role| PartnerOrg {
                    role,
                    domain: addresses::normalize_host(&domain),
                }));

            for (node_name, node) in nodes {
                if let Ok(address) = node.address.parse() {
                    partner_nodes.nodes.push(PartnerNode {
                        role: node.role.unwrap_or(role),
                        common_name: addresses::normalize_host(node_name),
                        address,
                    });
                }
            }
        }
        partner_nodes
    }

    /// The declared address of the node that an address in configtx.yaml means, so that all parties
    /// can use the same file. The node is found by its common name, with any port; or by its
    /// host with the default port, if only one node of the role is there. With another port, it
    /// could be an undeclared node.
    pub(crate) fn declared_address(&self, address: &HostPort, role: Role) -> Option<&HostPort> {
        let host = addresses::normalize_host(&address.host);
        if let Some(node) = self.nodes.iter().find(|node| node.common_name == host) {
            return Some(&node.address);
        }

        let nodes_at_host: Vec<&PartnerNode> = self
            .nodes
            .iter()
            .filter(|node| {
                node.role == role && addresses::normalize_host(&node.address.host) == host
            })
            .collect();
        // With another port, the address could belong to an undeclared node at the same host.
        let has_default_port = address.port == port::grpc(role);
        match nodes_at_host[..] {
            [only_node] if has_default_port => Some(&only_node.address),
            _ => None,
        }
    }

    /// The domain of the organization that a host belongs to by name, if the organization has not
    /// declared this node.
    pub(crate) fn org_domain_of_undeclared_host(&self, host: &str, role: Role) -> Option<&str> {
        let host = addresses::normalize_host(host);
        let is_declared = self.nodes.iter().any(|node| {
            node.common_name == host || addresses::normalize_host(&node.address.host) == host
        });
        if is_declared {
            return None;
        }

        // Only one label may precede the domain: a subdomain may belong to another organization.
        let (_, parent_domain) = host.split_once('.')?;
        self.orgs
            .iter()
            .find(|org| org.role == role && org.domain == parent_domain)
            .map(|org| org.domain.as_str())
    }
}

/// The role of the nodes in an org's folder of cryptogen's tree, unless they have their own.
fn role_of_nodes_in(org_dir: &Path) -> Role {
    let orderer_orgs_dir = OrgKind::Orderer.dir("");
    if org_dir.starts_with(orderer_orgs_dir) {
        Role::Orderer
    } else {
        Role::Peer
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_project::lock::ExternalNodeLock;

    #[test]
    fn external_nodes_are_matched_by_name_or_unique_host() {
        let node = |address: &str| ExternalNodeLock {
            address: address.to_owned(),
            role: None,
            real_address: None,
        };
        let peers = [("peer0.far.test", "gw.far.test:30051")]
            .map(|(name, address)| (name.to_owned(), node(address)));
        let orderers = [
            ("one.far.test", "ord.far.test:30050"),
            ("two.far.test", "ord.far.test:30060"),
        ];
        let orderers = orderers.map(|(name, address)| (name.to_owned(), node(address)));
        let external_nodes = [
            ("peerOrganizations/far.test", peers.into()),
            ("ordererOrganizations/far.test", orderers.into()),
        ];
        let external_nodes = external_nodes
            .map(|(dir, nodes)| (dir.to_owned(), nodes))
            .into();
        let others = PartnerNodes::new(&Lock {
            external_nodes,
            ..Lock::default()
        });
        for (written, role, meant) in [
            ("Peer0.far.test:7051", Role::Peer, Some("gw.far.test:30051")),
            ("gw.far.test:7051", Role::Peer, Some("gw.far.test:30051")),
            // Not declared.
            ("gw.far.test:30052", Role::Peer, None),
            ("gw.far.test:7050", Role::Orderer, None),
            ("ord.far.test:7050", Role::Orderer, None),
        ] {
            let address = others
                .declared_address(&written.parse().unwrap(), role)
                .map(ToString::to_string);
            assert_eq!(address.as_deref(), meant, "{written}");
        }
        for (host, role, org) in [
            ("peer9.FAR.test", Role::Peer, Some("far.test")),
            ("gw.far.test", Role::Peer, None),
            ("peer0.far.test", Role::Peer, None),
            ("peer0.nofar.test", Role::Peer, None),
        ] {
            assert_eq!(
                others.org_domain_of_undeclared_host(host, role),
                org,
                "{host}"
            );
        }
    }
}
