//! Orgs and nodes by name, before they get addresses and settings.

use crate::context::Context;
use fabkube_diagnostics::{Code, Place, ValuesFile, advice};
use fabkube_network::{
    CertificateAuthority, KeyAlgorithm, NodeId, NodeOus, OrgId, OrgKind, Role, User, names,
};
use fabkube_project::is_non_empty;
use fabkube_project::lock::{self, DeployedOrgs, Lock};

/// An org before its nodes have addresses and settings.
#[derive(Debug)]
pub(crate) struct OrgDraft {
    pub id: OrgId,
    pub kind: OrgKind,
    /// The org's name in Kubernetes, from which the names of its objects are derived.
    pub name: String,
    pub namespace: String,
    /// The org's `Name` in crypto-config.yaml, or else the first label of its Domain.
    pub short_name: String,
    pub domain: String,
    pub msp_id: String,
    pub node_ous: NodeOus,
    pub ca: CertificateAuthority,
    pub users: Vec<User>,
    pub nodes: Vec<NodeDraft>,
    /// The peer from which gossip starts, or else an orderer; `None` if the org has no nodes.
    pub bootstrap_node: Option<NodeId>,
    /// Where crypto-config.yaml has the org's Name, or else its Domain.
    pub place: Place,
}

impl OrgDraft {
    pub(crate) fn nodes_with(&self, role: Role) -> impl Iterator<Item = &NodeDraft> + Clone {
        self.nodes.iter().filter(move |node| node.role == role)
    }

    /// Whether this project runs nodes of this role for the org.
    pub(crate) fn has(&self, role: Role) -> bool {
        self.nodes_with(role).next().is_some()
    }

    /// Whether this project runs peers for the org.
    pub(crate) fn has_peers(&self) -> bool {
        self.has(Role::Peer)
    }

    /// Whether this project runs orderers for the org.
    pub(crate) fn has_orderers(&self) -> bool {
        self.has(Role::Orderer)
    }

    /// The roles that the org's nodes have, peers first.
    pub(crate) fn roles(&self) -> impl Iterator<Item = Role> {
        [Role::Peer, Role::Orderer]
            .into_iter()
            .filter(|role| self.has(*role))
    }

    /// The org's orderer with this common name, if it has one.
    pub(crate) fn orderer(&self, common_name: &str) -> Option<NodeId> {
        self.nodes
            .iter()
            .find(|node| node.role == Role::Orderer && node.common_name == common_name)
            .map(|node| node.id)
    }

    /// The org's folder in cryptogen's tree, as the lock file writes it:
    /// `peerOrganizations/example.com`.
    pub(crate) fn crypto_dir(&self) -> String {
        lock::folder_key(&self.kind.dir(&self.domain))
    }

    /// The name of the Service for the org's nodes of a role.
    pub(crate) fn service_name(&self, role: Role) -> String {
        match role {
            Role::Orderer => names::orderer_service(&self.name),
            Role::Peer => names::peer_gateway(&self.name),
        }
    }

    /// Chooses the bootstrap node among the peers, or else among the orderers. It stays the same as
    /// long as the node exists, because a change restarts all pods. A new org takes the first node
    /// of the Template, or else its first node.
    pub(crate) fn choose_bootstrap_node(&self, deployed_orgs: &DeployedOrgs) -> Option<NodeId> {
        let role = self.roles().next()?;
        let locked_node = deployed_orgs.get(&self.key_in_lock()).and_then(|org_lock| {
            self.nodes_with(role)
                .find(|node| node.common_name == org_lock.bootstrap_peer)
        });
        let first_template_node = self
            .nodes_with(role)
            .find(|node| node.source == NodeSource::Template);
        locked_node
            .or(first_template_node)
            .or(self.nodes_with(role).next())
            .map(|node| node.id)
    }

    /// The org's bootstrap node if it has this role, or else its first node that has.
    pub(crate) fn main_node(&self, role: Role) -> Option<&NodeDraft> {
        self.nodes_with(role)
            .min_by_key(|node| Some(node.id) != self.bootstrap_node)
    }

    /// Whether a name in the user's files means this org: its name in crypto-config.yaml, its
    /// Domain or its MSP ID, in any case.
    pub(crate) fn matches_name(&self, name: &str) -> bool {
        [&self.short_name, &self.domain, &self.msp_id]
            .into_iter()
            .any(|org_name| org_name.eq_ignore_ascii_case(name))
    }

    /// Reports the `name` of one of the org's objects if it is invalid or longer than `max_length`.
    /// Does nothing if the org's own name is invalid, because that is already reported.
    pub(crate) fn check_object_name(
        &self,
        cx: &Context<'_>,
        kind: &str,
        name: &str,
        max_length: usize,
    ) {
        // An invalid name of the org itself is already reported.
        if !self.has_valid_name() {
            return;
        }
        if let Err(reason) = names::check_dns_1035_label(name, max_length) {
            let domain = &self.domain;
            let message = format!("invalid name `{name}` for the {kind} of `{domain}`: {reason}");
            let help = advice!(
                "give the org a shorter name in {}: `orgs: {{{domain}: {{name: org1}}}}`",
                ValuesFile
            );
            cx.report_at(Code::InvalidOrgName, self.place_of_name(cx), message, help);
        }
    }

    /// Whether the org's name is valid in Kubernetes.
    pub(crate) fn has_valid_name(&self) -> bool {
        names::check_dns_1035_label(&self.name, names::MAX_LABEL_LENGTH).is_ok()
    }

    /// Where the org's name is set: in values.yaml, or else in crypto-config.yaml.
    fn place_of_name<'a>(&'a self, cx: &'a Context<'_>) -> &'a Place {
        cx.inputs
            .values
            .settings
            .orgs
            .get(&self.domain)
            .map(|org| &org.name)
            .filter(|name| is_non_empty(name))
            .map_or(&self.place, |name| &name.place)
    }

    /// The org's key among the deployed orgs in the lock file, built from its namespace and name.
    pub(crate) fn key_in_lock(&self) -> String {
        Lock::deployed_key(&self.namespace, &self.name)
    }
}

/// A node before it has an address and settings.
#[derive(Debug)]
pub(crate) struct NodeDraft {
    pub id: NodeId,
    pub role: Role,
    /// The node's name in Kubernetes: that of its StatefulSet and its Service.
    pub name: String,
    /// The namespace of the node's org.
    pub namespace: String,
    /// The node's `Hostname` from crypto-config.yaml; empty if only a `CommonName` is set.
    pub hostname: String,
    pub common_name: String,
    /// See [`fabkube_network::Node::parent_folder`].
    pub parent_folder: &'static str,
    pub key_algorithm: KeyAlgorithm,
    /// The subject alternative names that cryptogen would write into the node's TLS certificate:
    /// the common name, the hostname, then the user's `SANS`.
    pub cryptogen_sans: Vec<String>,
    /// Whether `Specs` or `Template` of crypto-config.yaml defines the node.
    pub source: NodeSource,
    pub place: Place,
}

/// The part of an org's entry that defines a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeSource {
    Specs,
    Template,
}
