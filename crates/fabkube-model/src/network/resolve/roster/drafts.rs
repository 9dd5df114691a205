//! Orgs and nodes by name, before they get addresses and settings.

use crate::diag::{Code, Place};
use crate::input::given;
use crate::lock::{self, DeployedOrgs, Lock};
use crate::network::resolve::context::Context;
use crate::network::{
    CertificateAuthority, KeyAlgorithm, NodeId, NodeOus, OrgId, OrgKind, Role, User, names,
};

/// An org before its nodes have addresses and settings.
#[derive(Debug)]
pub(crate) struct OrgDraft {
    pub id: OrgId,
    pub kind: OrgKind,
    pub name: String,
    pub namespace: String,
    pub short_name: String,
    pub domain: String,
    pub msp_id: String,
    pub node_ous: NodeOus,
    pub ca: CertificateAuthority,
    pub users: Vec<User>,
    pub nodes: Vec<NodeDraft>,
    /// The bootstrap node, from which gossip starts.
    pub bootstrap: Option<NodeId>,
    pub place: Place,
}

impl OrgDraft {
    /// The role of its nodes.
    pub(crate) fn role(&self) -> Role {
        match self.kind {
            OrgKind::Orderer => Role::Orderer,
            OrgKind::Peer => Role::Peer,
        }
    }

    /// Whether this project runs peers for it.
    pub(crate) fn has_peers(&self) -> bool {
        self.kind == OrgKind::Peer && !self.nodes.is_empty()
    }

    /// Whether this project runs orderers for it.
    pub(crate) fn has_orderers(&self) -> bool {
        self.kind == OrgKind::Orderer && !self.nodes.is_empty()
    }

    /// Its orderer with a common name.
    pub(crate) fn orderer(&self, common_name: &str) -> Option<NodeId> {
        self.nodes
            .iter()
            .find(|node| node.role == Role::Orderer && node.common_name == common_name)
            .map(|node| node.id)
    }

    /// Its folder in cryptogen's tree, as the lock file writes it.
    pub(crate) fn folder(&self) -> String {
        lock::key(&self.kind.dir(&self.domain))
    }

    /// The name of the Service for all its nodes.
    pub(crate) fn service(&self) -> String {
        match self.kind {
            OrgKind::Orderer => names::orderers(&self.name),
            OrgKind::Peer => names::peer_gateway(&self.name),
        }
    }

    /// Chooses the bootstrap node. It stays the same as long as the node exists, because a change
    /// restarts all pods. A new org takes the first node of the Template, or else its first
    /// node.
    pub(crate) fn choose_bootstrap(&self, deployed: &DeployedOrgs) -> Option<NodeId> {
        let known = deployed.get(&self.deployed_key());
        self.nodes
            .iter()
            .find(|node| known.is_some_and(|known| known.bootstrap == node.common_name))
            .or_else(|| self.nodes.iter().find(|node| node.from == Source::Template))
            .or(self.nodes.first())
            .map(|node| node.id)
    }

    /// The bootstrap node.
    pub(crate) fn bootstrap(&self) -> Option<&NodeDraft> {
        self.bootstrap.and_then(|id| self.nodes.get(id.index()))
    }

    /// Whether a name in the user's files means this org: its name in crypto-config.yaml, its
    /// Domain or its MSP ID, in any case.
    pub(crate) fn is_called(&self, name: &str) -> bool {
        [&self.short_name, &self.domain, &self.msp_id]
            .into_iter()
            .any(|known| known.eq_ignore_ascii_case(name))
    }

    /// Checks the name of a per-org object. An invalid name of the org itself is already reported.
    pub(crate) fn check_name_of(&self, cx: &Context<'_>, what: &str, name: &str, limit: usize) {
        if names::check_label(&self.name, names::LABEL_LIMIT).is_err() {
            return;
        }
        if let Err(reason) = names::check_label(name, limit) {
            let domain = &self.domain;
            let message = format!("invalid name `{name}` for the {what} of `{domain}`: {reason}");
            let help = format!(
                "give the org a shorter name in values.yaml: `orgs: {{{domain}: {{name: org1}}}}`"
            );
            cx.report_at(Code::InvalidOrgName, self.place_of_name(cx), message, help);
        }
    }

    /// Where its name is set: in values.yaml, or else in crypto-config.yaml.
    fn place_of_name<'a>(&'a self, cx: &'a Context<'_>) -> &'a Place {
        let settings = cx.inputs.values.settings.orgs.get(&self.domain);
        let name = settings.map(|org| &org.name).filter(|name| given(name));
        name.map_or(&self.place, |name| &name.place)
    }

    /// Its key in the lock file.
    pub(crate) fn deployed_key(&self) -> String {
        Lock::deployed_key(&self.namespace, &self.name)
    }
}

/// A node before it has an address and settings.
#[derive(Debug)]
pub(crate) struct NodeDraft {
    pub id: NodeId,
    pub role: Role,
    pub name: String,
    /// The namespace of its org.
    pub namespace: String,
    /// As written; empty if only a CommonName is set.
    pub hostname: String,
    pub common_name: String,
    pub key_algorithm: KeyAlgorithm,
    /// As in cryptogen: the CN, the hostname, then the user's SANS.
    pub cryptogen_sans: Vec<String>,
    pub from: Source,
    pub place: Place,
}

/// The part of an org's entry that defines a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    Specs,
    Template,
}
