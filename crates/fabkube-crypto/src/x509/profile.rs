//! Defines which certificates a network has, and their contents, as in cryptogen 2.5.

use fabkube_network::{
    ChaincodeTls, FabricCa, KeyAlgorithm, NamedUser, Node, NodeOus, Org, Role, User,
};
use rcgen::DnType;
use std::collections::BTreeMap;
use time::Duration;

/// How long a CA is valid at least, as in cryptogen.
pub(crate) const MIN_CA_LIFETIME: Duration = Duration::days(3650);

const OID_STREET_ADDRESS: [u64; 4] = [2, 5, 4, 9];
const OID_ORGANIZATIONAL_UNIT: [u64; 4] = [2, 5, 4, 11];
const OID_POSTAL_CODE: [u64; 4] = [2, 5, 4, 17];

/// The purpose of a certificate: signing messages, or TLS connections. An org has a CA for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    Identity,
    Tls,
}

impl Usage {
    pub const BOTH: [Usage; 2] = [Usage::Identity, Usage::Tls];

    /// The usage that this one is not.
    pub(crate) fn other(self) -> Usage {
        match self {
            Usage::Identity => Usage::Tls,
            Usage::Tls => Usage::Identity,
        }
    }

    pub fn as_str(self) -> &'static str {
        match self {
            Usage::Identity => "identity",
            Usage::Tls => "tls",
        }
    }

    /// The common name of the org's CA that issues such certificates.
    pub(crate) fn ca_name(self, org: &Org) -> String {
        match self {
            Usage::Identity => org.ca.common_name.clone(),
            Usage::Tls => format!("tls{}", org.ca.common_name),
        }
    }
}

/// A holder of certificates in an org.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Member<'a> {
    Node(&'a Node),
    User(&'a User),
    /// The org's Fabric CA server. It has only a TLS pair, because it signs nothing in its own
    /// name.
    FabricCa(&'a FabricCa),
    /// The server of a chaincode. It has only a TLS pair.
    Chaincode(&'a ChaincodeTls),
}

impl<'a> Member<'a> {
    /// The members of an org: its nodes, then its users, then its Fabric CA, then the servers of
    /// its chaincodes.
    pub(crate) fn all(org: &'a Org) -> impl Iterator<Item = Member<'a>> {
        let users = org.users.iter().map(Member::User);
        let servers = org
            .chaincode_servers
            .iter()
            .filter_map(|server| server.tls.as_ref())
            .map(Member::Chaincode);
        org.all_nodes()
            .iter()
            .map(Member::Node)
            .chain(users)
            .chain(org.fabric_ca.iter().map(Member::FabricCa))
            .chain(servers)
    }

    /// The usages for which the member has a key and a certificate: both, or only TLS.
    pub(crate) fn usages(self) -> &'static [Usage] {
        match self {
            Member::Node(_) | Member::User(_) => &Usage::BOTH,
            Member::FabricCa(_) | Member::Chaincode(_) => &[Usage::Tls],
        }
    }

    /// Whether the member has an MSP folder, and not only a TLS pair.
    pub(crate) fn has_msp(self) -> bool {
        self.usages().contains(&Usage::Identity)
    }

    /// The usages for which the member's private key is a file, so that fabkube can generate it. A
    /// signing key in an HSM is left out.
    pub(crate) fn usages_with_key_file(self) -> &'static [Usage] {
        if self.has_hsm() {
            &[Usage::Tls]
        } else {
            self.usages()
        }
    }

    /// Whether the network needs the member's certificate for this usage. An ordinary user without
    /// a Secret needs no certificates.
    pub(crate) fn needs_certificate(self, usage: Usage) -> bool {
        match (self, usage) {
            (Member::User(user), Usage::Identity) => {
                user.has_admin_rights() || self.has_kubernetes_secret()
            }
            (Member::User(user), Usage::Tls) => user.needs_tls,
            _ => self.usages().contains(&usage),
        }
    }

    /// Whether the member is a node with its signing key in an HSM.
    pub(crate) fn has_hsm(self) -> bool {
        matches!(self, Member::Node(node) if node.uses_hsm)
    }

    pub(crate) fn common_name(self) -> &'a str {
        match self {
            Member::Node(node) => &node.common_name,
            Member::User(user) => &user.common_name,
            Member::FabricCa(ca) => &ca.common_name,
            Member::Chaincode(server) => &server.common_name,
        }
    }

    /// The settings of a named user in values.yaml; `None` for any other member.
    pub(crate) fn named_user(self) -> Option<&'a NamedUser> {
        match self {
            Member::User(user) => user.settings.as_ref(),
            _ => None,
        }
    }

    /// Whether the network cannot work without the member: it is a node, or the administrator as
    /// whom fabkube acts.
    pub(crate) fn is_node_or_admin(self) -> bool {
        matches!(self, Member::Node(_)) || self.is_org_admin()
    }

    /// Whether the manifests have a Secret with the member's keys.
    pub(crate) fn has_kubernetes_secret(self) -> bool {
        match self {
            Member::User(user) => user.is_default_admin || user.secret_namespace().is_some(),
            Member::Node(_) | Member::FabricCa(_) | Member::Chaincode(_) => true,
        }
    }

    /// Whether the member is the org's user `Admin`. Named users with the same rights do not count.
    pub(crate) fn is_org_admin(self) -> bool {
        matches!(self, Member::User(user) if user.is_default_admin)
    }

    /// Whether a name on the command line is the member's common name, or that of its Kubernetes
    /// objects.
    pub(crate) fn has_name(self, name: &str) -> bool {
        self.common_name() == name || self.object_name() == Some(name)
    }

    /// The name of the member's Kubernetes objects; `None` for a user.
    pub(crate) fn object_name(self) -> Option<&'a str> {
        match self {
            Member::Node(node) => Some(&node.name),
            Member::User(_) => None,
            Member::FabricCa(ca) => Some(&ca.name),
            Member::Chaincode(server) => Some(&server.name),
        }
    }

    /// The hosts by which others connect to the member, which its TLS certificate must contain.
    pub(crate) fn dialled_hosts(self) -> impl Iterator<Item = &'a str> {
        let (by_all, by_clients): (&[String], &[String]) = match self {
            Member::Node(node) if node.role == Role::Peer => {
                (&node.dialled_hosts, &node.shared_service_hosts)
            }
            Member::Node(node) => (&node.dialled_hosts, &[]),
            Member::User(_) => (&[], &[]),
            Member::FabricCa(ca) => (&ca.dialled_hosts, &[]),
            Member::Chaincode(server) => (&server.dialled_hosts, &[]),
        };
        by_all.iter().chain(by_clients).map(String::as_str)
    }

    /// Whether others connect to the member, so that it has a server certificate. False only for
    /// users.
    pub(crate) fn is_server(self) -> bool {
        !matches!(self, Member::User(_))
    }

    pub(crate) fn key_algorithm(self) -> KeyAlgorithm {
        match self {
            Member::Node(node) => node.key_algorithm,
            Member::User(user) => user.key_algorithm,
            Member::FabricCa(_) | Member::Chaincode(_) => KeyAlgorithm::Ecdsa,
        }
    }

    /// The OU for the member's role: `orderer`, `peer`, `admin` or `client`. An administrator is a
    /// `client` if its org lists administrators in `admincerts`.
    pub(crate) fn role(self, node_ous: NodeOus) -> &'static str {
        match self {
            // The MSPs of old channels refuse the OU `orderer`.
            Member::Node(_) if node_ous == NodeOus::ClientsAndPeersOnly => "peer",
            Member::Node(node) => node.role.as_str(),
            Member::User(user) if user.has_admin_rights() && !node_ous.uses_admincerts() => "admin",
            Member::User(_) | Member::FabricCa(_) | Member::Chaincode(_) => "client",
        }
    }
}

/// The type of a certificate, which determines its key usages and constraints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Authority,
    Identity,
    Tls,
}

/// The contents of a certificate, except keys, serial number and start date.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CertProfile {
    /// The type and the value of each attribute of the subject, in order, without empty ones.
    pub subject: Vec<(DnType, String)>,
    pub purpose: Purpose,
    /// The subject alternative names: DNS names and IP addresses.
    pub sans: Vec<String>,
    /// The values of Fabric's attributes for access control, by attribute name.
    pub attributes: BTreeMap<String, String>,
    /// When the certificate starts; `None` for now.
    pub start: Option<time::OffsetDateTime>,
    pub lifetime: Duration,
}

impl CertProfile {
    /// The profile of an org's CA for this usage.
    pub(crate) fn for_ca(org: &Org, usage: Usage) -> Self {
        let ca_rdns = [
            (DnType::OrganizationName, org.domain.clone()),
            (
                DnType::OrganizationalUnitName,
                org.ca.subject.organizational_unit.clone(),
            ),
            (DnType::CommonName, usage.ca_name(org)),
        ];
        Self {
            subject: build_subject(org, ca_rdns),
            purpose: Purpose::Authority,
            sans: Vec::new(),
            attributes: BTreeMap::new(),
            start: None,
            lifetime: org.ca.issued_cert_lifetime.max(MIN_CA_LIFETIME),
        }
    }

    /// The profile of a member's certificate for this usage.
    pub(crate) fn for_member(org: &Org, member: Member<'_>, usage: Usage) -> Self {
        let org_ou = org.ca.subject.organizational_unit.clone();
        // `build_subject` leaves out empty values.
        let (first_ou, second_ou) = match usage {
            Usage::Identity if org.node_ous.has_roles(org.kind) => {
                (member.role(org.node_ous).to_owned(), org_ou)
            }
            _ => (org_ou, String::new()),
        };
        let common_name = member.common_name().to_owned();
        // rcgen keeps only one value per type, so the second OU uses a custom type with the same
        // OID. Fabric reads both OUs, even though they do not share an RDN as in cryptogen.
        let second_ou_type = DnType::CustomDnType(OID_ORGANIZATIONAL_UNIT.to_vec());
        let member_rdns = [
            (DnType::OrganizationalUnitName, first_ou),
            (second_ou_type, second_ou),
            (DnType::CommonName, common_name),
        ];

        let purpose = match usage {
            Usage::Identity => Purpose::Identity,
            Usage::Tls => Purpose::Tls,
        };
        let sans = match (usage, member) {
            (Usage::Tls, Member::Node(node)) => node.sans.clone(),
            (Usage::Tls, Member::FabricCa(ca)) => ca.sans.clone(),
            (Usage::Tls, Member::Chaincode(server)) => server.sans.clone(),
            (Usage::Tls, Member::User(_)) | (Usage::Identity, _) => Vec::new(),
        };
        let attributes = match (usage, member.named_user()) {
            (Usage::Identity, Some(user)) => user.attributes.clone(),
            _ => BTreeMap::new(),
        };

        Self {
            subject: build_subject(org, member_rdns),
            purpose,
            sans,
            attributes,
            start: None,
            lifetime: org.ca.issued_cert_lifetime,
        }
    }
}

fn build_subject<const N: usize>(
    org: &Org,
    holder_rdns: [(DnType, String); N],
) -> Vec<(DnType, String)> {
    let ca_subject = &org.ca.subject;
    let location_rdns = [
        (DnType::CountryName, ca_subject.country.clone()),
        (DnType::StateOrProvinceName, ca_subject.province.clone()),
        (DnType::LocalityName, ca_subject.locality.clone()),
        (
            DnType::CustomDnType(OID_STREET_ADDRESS.to_vec()),
            ca_subject.street_address.clone(),
        ),
        (
            DnType::CustomDnType(OID_POSTAL_CODE.to_vec()),
            ca_subject.postal_code.clone(),
        ),
    ];
    location_rdns
        .into_iter()
        .chain(holder_rdns)
        .filter(|(_, value)| !value.is_empty())
        .collect()
}
