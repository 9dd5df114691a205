//! Whom an MSP trusts, for people who compare fingerprints and for signatures of other companies.

use super::chains::Authorities;
use super::folder::{MspFolder, PemFile};
use super::ou_config::OuConfig;
use super::revocations::Revocations;
use crate::crypto::x509::certificate::{Certificate, fingerprint, key_fingerprint};
use crate::crypto::x509::profile::Usage;
use fabkube_model::network::{MspVersion, PrincipalRole};
use fabric_proto::msp::{FabricMspConfig, FabricOuIdentifier};
use std::collections::BTreeSet;
use std::fmt;

/// A key that an MSP trusts. It prints as ``CA `ca.example.com` (sha256:…)``.
#[derive(Clone, Debug)]
pub struct Trusted {
    /// What the key is trusted as: `CA`, `TLS CA`, `administrator` and so on.
    pub kind: &'static str,
    /// The common name of the certificate, or a label for a file that is not a readable
    /// certificate.
    pub name: String,
    /// The fingerprint of the public key, which stays the same after a renewal. For a file that is
    /// not a readable certificate, or a CA's whose signature is unproven, the digest of its bytes.
    pub fingerprint: String,
}

impl fmt::Display for Trusted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name.escape_debug();
        write!(f, "{} `{name}` ({})", self.kind, self.fingerprint)
    }
}

impl Trusted {
    /// An entry for every certificate in a file, because Go's TLS trusts all of them, even though
    /// an MSP reads only the first. An unreadable file gets one entry with its digest.
    pub fn all(kind: &'static str, bytes: &[u8]) -> Vec<Self> {
        let mut all: Vec<_> = Certificate::parse_all(bytes)
            .into_iter()
            .map(|certificate| Self {
                kind,
                name: certificate.common_name.clone(),
                fingerprint: certificate.key_fingerprint.clone(),
            })
            .collect();
        // Go may be able to read what fabkube refuses.
        if all.is_empty() {
            all.push(Self::file(kind, "unreadable", bytes));
        }
        all
    }

    /// An entry for a file that is identified by the digest of its bytes, not by a key.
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
            all.iter()
                .map(|bytes| PemFile::new(String::new(), bytes.clone()))
                .collect()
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

    /// The keys that this MSP trusts: those of its CAs, its TLS CAs and its `admincerts`.
    pub fn trusted(&self) -> Vec<Trusted> {
        let kinds = [
            ("CA", &self.cacerts),
            ("intermediate CA", &self.intermediatecerts),
            ("TLS CA", &self.tlscacerts),
            ("intermediate TLS CA", &self.tlsintermediatecerts),
            ("administrator", &self.admincerts),
        ];
        let mut trusted = Vec::new();
        for (kind, files) in kinds {
            for file in files {
                let mut all = Trusted::all(kind, &file.bytes);
                // Anybody can put a CA's key into a certificate with another key identifier. Fabric
                // accepts that as a root, and then ignores the CA's revocation lists.
                if matches!(kind, "CA" | "intermediate CA")
                    && let (Ok(ca), Some(first)) = (file.certificate(), all.first_mut())
                    && !ca.is_signed_by_one_of(self.issuers(Usage::Identity))
                {
                    first.fingerprint = fingerprint(&ca.der);
                }
                // Only TLS reads further certificates. Moving one to the front gives it new rights.
                if !kind.ends_with("TLS CA") {
                    for further in all.iter_mut().skip(1) {
                        further.kind = "unused certificate";
                    }
                }
                trusted.extend(all);
            }
        }
        trusted
    }

    /// The keys that this MSP trusts, and that `known` does not trust for the same purpose.
    pub fn trusted_beyond(&self, known: &Self) -> Vec<Trusted> {
        let mut all = self.trusted();
        let known = known.trusted();
        all.retain(|new| {
            !known
                .iter()
                .any(|old| (old.kind, &old.fingerprint) == (new.kind, &new.fingerprint))
        });
        all
    }

    /// One fingerprint for the OUs of `config.yaml` with their roles and the keys of their CAs,
    /// whatever the files are called. `None` if there are no OUs.
    pub(crate) fn units(&self) -> Option<Trusted> {
        let config = OuConfig::read_unchecked(self.config.as_ref());
        let required = config.organizational_unit_identifiers.iter().flatten();
        let roles = config.roles().into_iter();
        let units = roles
            .map(|(role, unit)| (role.as_str(), unit))
            .chain(required.map(|unit| ("required", unit)));
        let ca = |path| key_fingerprint(&self.file(path)?.bytes);
        let lines: BTreeSet<_> = units
            .map(|(role, unit)| {
                let ca = ca(unit.path()).unwrap_or_default();
                format!("{role} {ca} {}\n", hex::encode(unit.name()))
            })
            .collect();
        let text: String = lines.into_iter().collect();
        (!text.is_empty()).then(|| Trusted::file("NodeOUs in", "msp/config.yaml", text.as_bytes()))
    }

    /// Whether two MSP folders have the same [`Self::units`].
    pub(crate) fn has_units_of(&self, other: &Self) -> bool {
        let [own, other] = [self, other].map(|msp| msp.units().map(|units| units.fingerprint));
        own == other
    }

    /// Whether one of this MSP's CAs for `usage` has issued the certificate.
    pub fn has_issued(&self, certificate: &Certificate, usage: Usage) -> bool {
        certificate.is_issued_by_one_of(self.issuers(usage))
    }
}

/// An MSP in a channel's configuration, which gives certificates their roles as Fabric does (fabric
/// `msp/mspimplvalidate.go`, and `satisfiesPrincipalInternalV142` in `msp/mspimpl.go`). It does not
/// check expiry dates.
pub(crate) struct ChannelMsp<'a> {
    config: &'a FabricMspConfig,
    folder: MspFolder,
    authorities: Authorities,
    revocations: Revocations,
    /// The OU of each role. Empty if the MSP has no NodeOUs, or the channel's capabilities ignore
    /// them.
    node_ous: Vec<(PrincipalRole, &'a FabricOuIdentifier)>,
}

/// The NodeOUs that an MSP of this version reads.
fn node_ous(
    config: &FabricMspConfig,
    version: MspVersion,
) -> Vec<(PrincipalRole, &FabricOuIdentifier)> {
    let ous = match &config.fabric_node_ous {
        Some(ous) if ous.enable && version != MspVersion::V1_0 => ous,
        _ => return Vec::new(),
    };
    let all = [
        (PrincipalRole::Client, &ous.client_ou_identifier),
        (PrincipalRole::Peer, &ous.peer_ou_identifier),
        (PrincipalRole::Admin, &ous.admin_ou_identifier),
        (PrincipalRole::Orderer, &ous.orderer_ou_identifier),
    ];
    all.into_iter()
        .take(if version == MspVersion::V1_1 { 2 } else { 4 })
        .filter_map(|(role, unit)| Some((role, unit.as_ref()?)))
        .filter(|(_, unit)| !unit.organizational_unit_identifier.is_empty())
        .collect()
}

impl<'a> ChannelMsp<'a> {
    pub(crate) fn new(config: &'a FabricMspConfig, version: MspVersion) -> Self {
        let folder = MspFolder::of_channel(config);
        Self {
            config,
            authorities: Authorities::of(&folder, Usage::Identity),
            revocations: Revocations::of(&folder),
            folder,
            node_ous: node_ous(config, version),
        }
    }

    /// Whether NodeOUs can give a certificate this role.
    pub(crate) fn defines(&self, role: PrincipalRole) -> bool {
        self.node_ous.iter().any(|(other, _)| *other == role)
    }

    /// Whether one of its CAs has certainly signed a certificate, or `admincerts` lists it. If
    /// fabkube cannot verify the algorithm, [`Self::roles`] believes the name of the issuer, which
    /// anybody can claim.
    pub(crate) fn vouches_for(&self, certificate: &Certificate) -> bool {
        certificate.is_signed_by_one_of(self.authorities.all())
            || self.folder.lists_admin(certificate)
    }

    /// The roles that this MSP gives a certificate; empty if the MSP rejects it.
    pub(crate) fn roles(&self, certificate: &Certificate) -> BTreeSet<PrincipalRole> {
        let chain = self.authorities.chain(certificate).unwrap_or_default();
        let Some(issuer) = chain.get(1) else {
            return BTreeSet::new();
        };
        let is_in = |unit: &FabricOuIdentifier| {
            let is_certifier = |pem: &[u8]| {
                pem.is_empty()
                    || pem == issuer.pem
                    || key_fingerprint(pem).is_some_and(|key| key == issuer.key_fingerprint)
            };
            certificate
                .units
                .contains(&unit.organizational_unit_identifier)
                && is_certifier(&unit.certificate)
        };
        let of_units = self.node_ous.iter().filter(|(_, unit)| is_in(unit));
        let mut roles: BTreeSet<_> = of_units.map(|(role, _)| *role).collect();
        let required = &self.config.organizational_unit_identifiers;
        let hash = &self.config.crypto_config;
        let is_valid = (self.node_ous.is_empty() || roles.len() == 1)
            && (required.is_empty() || required.iter().any(is_in))
            // Nodes and SDKs sign with SHA-256.
            && hash.iter().all(|hash| ["", "SHA2"].contains(&&*hash.signature_hash_family))
            && !chain.iter().any(|link| self.revocations.has(link));
        if !is_valid {
            return BTreeSet::new();
        }

        if self.folder.lists_admin(certificate) {
            roles.insert(PrincipalRole::Admin);
        }
        roles.insert(PrincipalRole::Member);
        roles
    }
}
