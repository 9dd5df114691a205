//! Whom an MSP trusts, for people who compare fingerprints and for signatures of other companies.

use super::certificate::{Certificate, fingerprint};
use super::chains::Authorities;
use super::key_fingerprint;
use super::msp::{MspFolder, PemFile};
use super::plan::Usage;
use super::revocations::Revocations;
use fabkube_model::network::{MspVersion, PrincipalRole};
use fabric_proto::msp::{FabricMspConfig, FabricOuIdentifier};
use std::collections::BTreeSet;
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

/// Decides on certificates as a channel with this MSP does (fabric `msp/mspimplvalidate.go`, and
/// `satisfiesPrincipalInternalV142` in `msp/mspimpl.go`). Expiry is not its concern.
pub struct ChannelMsp<'a> {
    config: &'a FabricMspConfig,
    folder: MspFolder,
    authorities: Authorities,
    revocations: Revocations,
    /// The NodeOUs that the channel's capabilities let it read. `None` if it has or reads none.
    node_ous: Option<Vec<(PrincipalRole, &'a FabricOuIdentifier)>>,
}

impl<'a> ChannelMsp<'a> {
    pub fn new(config: &'a FabricMspConfig, version: MspVersion) -> Self {
        use PrincipalRole::{Admin, Client, Orderer, Peer};
        let node_ous = config.fabric_node_ous.as_ref();
        let node_ous = node_ous
            .filter(|ous| ous.enable && version != MspVersion::V1_0)
            .map(|ous| {
                let all = [
                    (Client, &ous.client_ou_identifier),
                    (Peer, &ous.peer_ou_identifier),
                    (Admin, &ous.admin_ou_identifier),
                    (Orderer, &ous.orderer_ou_identifier),
                ];
                let read = all
                    .into_iter()
                    .take(if version == MspVersion::V1_1 { 2 } else { 4 });
                let units = read.filter_map(|(role, unit)| Some((role, unit.as_ref()?)));
                units
                    .filter(|(_, unit)| !unit.organizational_unit_identifier.is_empty())
                    .collect::<Vec<_>>()
            });
        let parsed = |all: &[Vec<u8>]| all.iter().flat_map(|pem| Certificate::parse(pem)).collect();
        let folder = MspFolder::of_channel(config);
        Self {
            config,
            authorities: Authorities::new(
                parsed(&config.root_certs),
                parsed(&config.intermediate_certs),
            ),
            revocations: Revocations::of(&folder),
            folder,
            node_ous: node_ous.filter(|units| !units.is_empty()),
        }
    }

    /// Whether NodeOUs can give a certificate this role.
    pub fn defines(&self, role: PrincipalRole) -> bool {
        self.node_ous
            .iter()
            .flatten()
            .any(|(other, _)| *other == role)
    }

    /// The roles of a certificate; none if it is invalid here.
    pub fn roles(&self, certificate: &Certificate) -> BTreeSet<PrincipalRole> {
        let chain = self.authorities.chain(certificate).unwrap_or_default();
        let Some(issuer) = chain.get(1) else {
            return BTreeSet::new();
        };
        let is_in = |unit: &FabricOuIdentifier| {
            let certifier = key_fingerprint(&unit.certificate);
            certificate
                .units
                .contains(&unit.organizational_unit_identifier)
                && certifier.is_none_or(|key| key == issuer.key_fingerprint)
        };
        let of_units = self
            .node_ous
            .iter()
            .flatten()
            .filter(|(_, unit)| is_in(unit));
        let mut roles: BTreeSet<_> = of_units.map(|(role, _)| *role).collect();
        let (required, hash) = (
            &self.config.organizational_unit_identifiers,
            &self.config.crypto_config,
        );
        let is_valid = (self.node_ous.is_none() || roles.len() == 1)
            && (required.is_empty() || required.iter().any(is_in))
            // Nodes and SDKs sign with SHA-256.
            && hash.iter().all(|hash| ["", "SHA2"].contains(&&*hash.signature_hash_family))
            && !chain.iter().any(|link| self.revocations.has(link));
        if !is_valid {
            return BTreeSet::new();
        }

        let mut listed = self.folder.admincerts.iter().flat_map(PemFile::certificate);
        roles.extend(
            listed
                .any(|admin| admin.is_same_as(certificate))
                .then_some(PrincipalRole::Admin),
        );
        roles.insert(PrincipalRole::Member);
        roles
    }
}
