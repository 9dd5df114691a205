//! Whom an MSP trusts, for people who compare fingerprints and for signatures of other companies.

use super::certificate::{Certificate, fingerprint};
use super::msp::{MspFolder, PemFile};
use super::plan::Usage;
use super::revocations::Revocations;
use fabric_client::proto::msp::FabricMspConfig;
use std::fmt;

/// A key that an MSP trusts. It prints as ``CA `ca.example.com` (sha256:…)``.
#[derive(Clone, Debug)]
pub struct Trusted {
    /// `CA`, `TLS CA`, `administrator` and so on.
    pub kind: &'static str,
    pub name: String,
    /// Of the key, so it stays the same after a renewal.
    pub fingerprint: String,
}

impl fmt::Display for Trusted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} `{}` ({})",
            self.kind,
            self.name.escape_debug(),
            self.fingerprint
        )
    }
}

impl Trusted {
    /// All certificates in a file, because Go's TLS trusts all, even if an MSP reads only the
    /// first.
    pub fn all(kind: &'static str, bytes: &[u8]) -> Vec<Self> {
        let trusted = |certificate: Certificate| Self {
            kind,
            name: certificate.common_name.clone(),
            fingerprint: certificate.key_fingerprint.clone(),
        };
        let mut all: Vec<_> = Certificate::parse_all(bytes)
            .into_iter()
            .map(trusted)
            .collect();
        // Go may be able to read the rest.
        if memchr::memmem::find_iter(bytes, "-----BEGIN")
            .count()
            .max(1)
            > all.len()
        {
            all.push(Self::file(kind, "unreadable", bytes));
        }
        all
    }

    /// Something that only its digest identifies.
    pub fn file(kind: &'static str, name: &str, bytes: &[u8]) -> Self {
        Self {
            kind,
            name: name.to_owned(),
            fingerprint: fingerprint(bytes),
        }
    }
}

impl MspFolder {
    /// The certificates and revocation lists of an MSP in a channel.
    pub fn of_channel(msp: &FabricMspConfig) -> Self {
        let files = |all: &[Vec<u8>]| {
            let file = |bytes: &Vec<u8>| PemFile::new(String::new(), bytes.clone());
            all.iter().map(file).collect()
        };
        Self {
            cacerts: files(&msp.root_certs),
            intermediatecerts: files(&msp.intermediate_certs),
            admincerts: files(&msp.admins),
            crls: files(&msp.revocation_list),
            tlscacerts: files(&msp.tls_root_certs),
            tlsintermediatecerts: files(&msp.tls_intermediate_certs),
            ..Self::default()
        }
    }

    /// Its CAs and its listed administrators.
    pub fn trusted(&self) -> Vec<Trusted> {
        let kinds = [
            ("CA", &self.cacerts),
            ("intermediate CA", &self.intermediatecerts),
            ("TLS CA", &self.tlscacerts),
            ("intermediate TLS CA", &self.tlsintermediatecerts),
            ("administrator", &self.admincerts),
        ];
        let files = kinds
            .into_iter()
            .flat_map(|(kind, files)| files.iter().map(move |file| (kind, file)));
        files
            .flat_map(|(kind, file)| Trusted::all(kind, &file.bytes))
            .collect()
    }

    /// Those of them that another folder does not have.
    pub fn trusted_beyond(&self, known: &Self) -> Vec<Trusted> {
        let (mut all, known) = (self.trusted(), known.trusted());
        all.retain(|new| {
            !known
                .iter()
                .any(|old| (old.kind, &old.fingerprint) == (new.kind, &new.fingerprint))
        });
        all
    }

    /// Whether one of its CAs has issued a certificate.
    pub fn has_issued(&self, certificate: &Certificate, usage: Usage) -> bool {
        certificate.is_issued_by_one_of(self.issuers(usage))
    }
}

/// Whether a channel with this MSP accepts a certificate as an administrator
/// (`fabric/msp/mspimpl.go`, `satisfiesPrincipalInternalV142`).
pub fn is_administrator(msp: &FabricMspConfig, certificate: &Certificate) -> bool {
    let folder = MspFolder::of_channel(msp);
    let mut listed = folder
        .admincerts
        .iter()
        .filter_map(|file| file.certificate().ok());
    let node_ous = msp
        .fabric_node_ous
        .iter()
        .filter(|node_ous| node_ous.enable);
    let mut units = node_ous.flat_map(|node_ous| &node_ous.admin_ou_identifier);
    let has_role = listed.any(|admin| admin.is_same_as(certificate))
        || units.any(|unit| {
            certificate
                .units
                .contains(&unit.organizational_unit_identifier)
        });
    has_role
        && folder.has_issued(certificate, Usage::Identity)
        && !Revocations::of(&folder).has(certificate)
}
