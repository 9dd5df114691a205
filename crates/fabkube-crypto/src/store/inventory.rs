//! Lists the certificates that a network needs, for `crypto list` and `crypto verify`.

use super::layout;
use super::missing::expected_usages;
use super::reader::{self, PairState, StoredOrg, StoredPair};
use crate::msp::revocations::Revocations;
use crate::x509::certificate::Certificate;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::{Network, Org, Role};
use fabkube_project::store::Store;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// A certificate that the network needs, even if it does not exist.
#[derive(Debug)]
pub struct CertificateEntry {
    /// The `Domain` of the holder's org.
    pub org: String,
    pub role: EntryRole,
    pub usage: Usage,
    /// The holder's common name in the user's files. The certificate itself may contain another
    /// name.
    pub name: String,
    /// The path of the certificate, even if the file does not exist.
    pub path: PathBuf,
    /// The certificate; `None` if it is missing or unreadable.
    pub certificate: Option<Certificate>,
    /// Whether the certificate's private key was found in the store.
    pub(crate) has_key: bool,
    /// Whether the holder's signing certificate is revoked, also in the entry of its TLS
    /// certificate.
    pub is_revoked: bool,
}

/// The kind of holder of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryRole {
    Ca,
    /// A CA in the org's MSP with which fabkube does not issue, such as the root above that one.
    NonIssuingCa,
    Orderer,
    Peer,
    Admin,
    Client,
    /// The server that runs an org's CAs.
    FabricCa,
    /// The server of a chaincode.
    Chaincode,
}

impl EntryRole {
    /// The role's name for output, such as `peer` or `fabric-ca`. Roles with an OU have its name.
    pub fn as_str(self) -> &'static str {
        match self {
            EntryRole::Ca | EntryRole::NonIssuingCa => "ca",
            EntryRole::Orderer => "orderer",
            EntryRole::Peer => "peer",
            EntryRole::Admin => "admin",
            EntryRole::Client => "client",
            EntryRole::FabricCa => "fabric-ca",
            EntryRole::Chaincode => "chaincode",
        }
    }
}

/// Every certificate of the network, in the order of the user's files: for each org the CAs, the
/// nodes, the users. Generates nothing, and needs no private keys.
pub fn list_certificates(
    network: &Network,
    store: &Store,
    problems: &mut Problems,
) -> Result<Vec<CertificateEntry>, Stop> {
    let stored_orgs = reader::read_orgs(network, store, problems)?;
    Ok(network
        .orgs
        .iter()
        .zip(&stored_orgs)
        .flat_map(|(org, stored_org)| org_entries(org, stored_org, store))
        .collect())
}

/// The certificates of one org.
pub(crate) fn org_entries(
    org: &Org,
    stored_org: &StoredOrg,
    store: &Store,
) -> Vec<CertificateEntry> {
    let new_entry =
        |role: EntryRole, usage: Usage, name: String, pair: &StoredPair| CertificateEntry {
            org: org.domain.clone(),
            role,
            usage,
            name,
            path: store.path(&pair.certificate_path),
            certificate: pair.certificate().cloned(),
            has_key: pair.key().is_some(),
            is_revoked: false,
        };

    let revocations = Revocations::from_msp(&stored_org.msp);
    let mut entries = Vec::new();
    for usage in Usage::BOTH {
        let pair = stored_org.ca_pair(usage);
        entries.push(new_entry(EntryRole::Ca, usage, usage.ca_name(org), pair));

        // List the MSP's other CAs too, because an expired parent CA also stops the network.
        let mut seen_keys = BTreeSet::new();
        if let Some(issuing_ca_key) = pair.key_fingerprint() {
            seen_keys.insert(issuing_ca_key);
        }
        for (folder, files) in stored_org.msp.ca_folders(usage) {
            for file in files {
                let Ok(ca_cert) = file.certificate() else {
                    continue;
                };
                let is_new_key = seen_keys.insert(ca_cert.key_fingerprint.clone());
                if is_new_key {
                    let name = ca_cert.common_name.clone();
                    let path = layout::org_msp_dir(org).join(folder).join(&file.name);
                    let keyless_pair =
                        StoredPair::new(path, PairState::CertificateOnly(ca_cert.clone()));
                    entries.push(new_entry(
                        EntryRole::NonIssuingCa,
                        usage,
                        name,
                        &keyless_pair,
                    ));
                }
            }
        }
    }

    for (member, stored_member) in stored_org.members_of(org) {
        let is_revoked = stored_member
            .identity
            .certificate()
            .is_some_and(|certificate| revocations.is_revoked(certificate));
        for usage in expected_usages(org, stored_org, member, stored_member) {
            let name = member.common_name().to_owned();
            entries.push(CertificateEntry {
                is_revoked,
                ..new_entry(entry_role(member), usage, name, stored_member.pair(usage))
            });
        }
    }
    entries
}

fn entry_role(member: Member<'_>) -> EntryRole {
    match member {
        Member::Node(node) => match node.role {
            Role::Orderer => EntryRole::Orderer,
            Role::Peer => EntryRole::Peer,
        },
        Member::User(user) if user.has_admin_rights() => EntryRole::Admin,
        Member::User(_) => EntryRole::Client,
        Member::FabricCa(_) => EntryRole::FabricCa,
        Member::Chaincode(_) => EntryRole::Chaincode,
    }
}
