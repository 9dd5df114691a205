//! Parses certificates.

pub(crate) mod signature;
pub(super) mod extensions;
mod parse;

use fabkube_project::lock::CertificateLock;
use fabric_proto::pem;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use signature::{Signature, SignatureStatus, has_high_s};
use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;
use std::ops::Deref;
use std::sync::Arc;
use time::OffsetDateTime;

/// A certificate read from a PEM file. Its clones share their data.
#[derive(Clone)]
pub struct Certificate(Arc<CertificateFields>);

impl Deref for Certificate {
    type Target = CertificateFields;

    fn deref(&self) -> &CertificateFields {
        &self.0
    }
}

impl PartialEq for Certificate {
    fn eq(&self, other: &Self) -> bool {
        self.pem == other.pem
    }
}

impl Eq for Certificate {}

impl Certificate {
    /// Whether both certificates give the same key the same names and rights, from the same CA. A
    /// renewal changes only the dates.
    pub fn has_same_identity(&self, other: &Self) -> bool {
        self.key_fingerprint == other.key_fingerprint
            && self.subject == other.subject
            && self.issuer == other.issuer
            && self.authority_key_id == other.authority_key_id
            && self.dns_names == other.dns_names
            && self.ip_addresses == other.ip_addresses
            && self.attributes == other.attributes
            && self.extended_usage == other.extended_usage
            && self.is_ca == other.is_ca
    }
}

/// The content of a [`Certificate`].
pub struct CertificateFields {
    /// The text that the certificate was parsed from: usually its whole file, with any further
    /// certificates.
    pub pem: Vec<u8>,
    pub der: Vec<u8>,
    /// `sha256:` and the hex SHA-256 of the DER SubjectPublicKeyInfo.
    pub key_fingerprint: String,
    pub common_name: String,
    pub not_before: OffsetDateTime,
    pub not_after: OffsetDateTime,
    pub dns_names: Vec<String>,
    pub ip_addresses: Vec<IpAddr>,
    /// The subject's distinguished name, as DER.
    pub subject: Vec<u8>,
    /// The issuer's distinguished name, as DER.
    pub issuer: Vec<u8>,
    pub is_ca: bool,
    pub subject_key_id: Option<Vec<u8>>,
    pub authority_key_id: Option<Vec<u8>>,
    /// The subject as text: `C=US, ST=California, CN=peer0.org1.example.com`.
    pub subject_text: String,
    /// The issuer as text: `C=US, ST=California, CN=ca.org1.example.com`.
    pub(crate) issuer_text: String,
    /// The OUs of the subject, in order.
    pub organizational_units: Vec<String>,
    pub key_kind: KeyKind,
    /// The values of Fabric's attributes for access control, by attribute name.
    pub attributes: BTreeMap<String, String>,
    /// The extended key usages; `None` without that extension, which allows any use.
    pub(crate) extended_usage: Option<ExtendedUsage>,
    /// Whether the key may sign certificates: true with `keyCertSign`, or without a key usage
    /// extension.
    pub(crate) may_sign_certificates: bool,
    /// Whether fabkube issued this certificate for a signing key whose older certificate stays
    /// valid.
    pub(crate) is_renewal: bool,
    /// The serial number's bytes, without leading zeros.
    pub(crate) serial: Vec<u8>,
    /// The public key's bits: the point, for an elliptic curve.
    pub(crate) public_key: Vec<u8>,
    pub(crate) issuance: Issuance,
}

/// The state of a certificate: signed by its CA, or only planned.
pub(crate) enum Issuance {
    Signed(Signature),
    /// The CA whose key has this fingerprint will sign the certificate, in a run that opens
    /// private keys. Its PEM has an empty signature, so a copy that is parsed again has no issuer.
    Planned {
        ca_key_fingerprint: String,
    },
}

/// The JSON of the extension in which a Fabric CA keeps attributes (fabric-ca
/// `lib/attrmgr/attrmgr.go`). Other fields are refused, because Go would also read `Attrs`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Attributes {
    pub attrs: BTreeMap<String, String>,
}

impl Attributes {
    /// The object identifier of the extension in which a Fabric CA keeps attributes.
    pub(crate) const OID: [u64; 9] = [1, 2, 3, 4, 5, 6, 7, 8, 1];
}

/// The type of a certificate's key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyKind {
    /// An ECDSA key on this curve: `P-224`, `P-256`, `P-384` or `P-521`.
    Ecdsa(String),
    /// An RSA key with this number of bits.
    Rsa(usize),
    Ed25519,
    /// A key of another type, with the object identifier of its algorithm.
    Other(String),
}

impl fmt::Display for KeyKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            KeyKind::Ecdsa(curve) => write!(f, "ECDSA {curve}"),
            KeyKind::Rsa(bits) => write!(f, "RSA {bits}"),
            KeyKind::Ed25519 => f.write_str("Ed25519"),
            KeyKind::Other(oid) => f.write_str(oid),
        }
    }
}

/// The extended key usages that Go's TLS and Fabric's MSP check; `any` counts as both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ExtendedUsage {
    pub has_server_auth: bool,
    pub has_client_auth: bool,
}

impl fmt::Debug for Certificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Certificate({}, {})",
            self.common_name, self.key_fingerprint
        )
    }
}

/// The fingerprint of the public key in a PEM certificate; `None` if it cannot be read.
pub fn key_fingerprint(pem: &[u8]) -> Option<String> {
    let certificate = Certificate::parse(pem).ok()?;
    Some(certificate.key_fingerprint.clone())
}

/// `sha256:<hex>` of a DER SubjectPublicKeyInfo.
pub(crate) fn fingerprint(spki: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(spki)))
}

/// Whether a file contains a PEM block. Fabric reads every such file of an MSP folder.
pub(crate) fn holds_pem(bytes: &[u8]) -> bool {
    pem::read(bytes).is_ok_and(|blocks| !blocks.is_empty())
}

/// Whether a file is meant to be a certificate, even if it is damaged. Other files in a CA's folder
/// may be its key.
pub(crate) fn looks_like_certificate(bytes: &[u8]) -> bool {
    String::from_utf8_lossy(bytes).contains("BEGIN CERT")
}

impl Certificate {
    /// The first certificate of a PEM file, which is the one that an MSP reads. Fails if Fabric
    /// could read any part of the file differently.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        Ok(Self(Arc::new(Self::parse_fields(bytes)?)))
    }

    /// A certificate that `ca` has yet to sign.
    pub(crate) fn planned(unsigned: &[u8], ca: &Certificate) -> Result<Self, String> {
        let ca_key_fingerprint = ca.key_fingerprint.clone();
        Ok(Self(Arc::new(CertificateFields {
            issuance: Issuance::Planned { ca_key_fingerprint },
            ..Self::parse_fields(unsigned)?
        })))
    }

    /// The CA's signature on this certificate; `None` if the certificate is only planned.
    pub(crate) fn signature(&self) -> Option<&Signature> {
        match &self.issuance {
            Issuance::Signed(signature) => Some(signature),
            Issuance::Planned { .. } => None,
        }
    }

    fn parse_fields(bytes: &[u8]) -> Result<CertificateFields, String> {
        let blocks = pem::certificates(bytes)?;
        let (first, others) = blocks.split_first().ok_or("it is empty")?;
        // TLS also trusts the others, so none may stay unread.
        for (number, block) in (2..).zip(others) {
            parse::read_fields(&block.der, &[])
                .map_err(|reason| format!("certificate {number} of the file: {reason}"))?;
        }
        parse::read_fields(&first.der, bytes)
    }

    /// A hash of the whole certificate in hex, which tells apart certificates for the same key, so
    /// that a diff shows every change. It has 128 bits, because an attacker could forge a match
    /// with fewer.
    pub fn checksum(&self) -> String {
        hex::encode(&Sha256::digest(&self.der)[..16])
    }

    /// The certificate as one PEM block, without the rest of its file.
    pub fn pem_block(&self) -> String {
        pem::write("CERTIFICATE", &self.der)
    }

    /// All certificates of a PEM file, as TLS reads it; none if [`Self::parse`] refuses the file.
    pub fn parse_all(bytes: &[u8]) -> Vec<Self> {
        let blocks = pem::certificates(bytes).unwrap_or_default();
        blocks
            .into_iter()
            .map(|block| {
                let fields = parse::read_fields(&block.der, &bytes[block.range]).ok()?;
                Some(Self(Arc::new(fields)))
            })
            .collect::<Option<Vec<_>>>()
            .unwrap_or_default()
    }

    /// The first OU that names a role: `client`, `peer`, `admin` or `orderer`. `None` if no OU
    /// does.
    pub fn role(&self) -> Option<&str> {
        self.organizational_units
            .iter()
            .map(String::as_str)
            .find(|unit| ["client", "peer", "admin", "orderer"].contains(unit))
    }

    /// Whether the certificate has the attribute `hf.EnrollmentID`, which a Fabric CA adds unless
    /// the holder asks for other attributes.
    pub(crate) fn is_enrolled(&self) -> bool {
        self.attributes.contains_key("hf.EnrollmentID")
    }

    /// Whether a CA looks like those that fabkube and cryptogen generate for an org's domain. Other
    /// roots rarely have extended key usages.
    pub(crate) fn looks_generated_for(&self, domain: &str) -> bool {
        self.subject == self.issuer
            && self.extended_usage.is_some()
            && self.subject_text.contains(&format!("O={domain}"))
    }

    pub fn serial_in_hex(&self) -> String {
        hex::encode(&self.serial)
    }

    /// What the lock file records of a signing certificate.
    pub(crate) fn to_lock_entry(&self) -> CertificateLock {
        CertificateLock {
            common_name: self.common_name.clone(),
            serial: hex::encode(&self.serial),
            key: self.key_fingerprint.clone(),
            expires: self.not_after.date().to_string(),
            is_tls: false,
        }
    }

    /// The subject alternative names as text: DNS names first, then IP addresses.
    pub fn sans(&self) -> Vec<String> {
        let addresses = self.ip_addresses.iter().map(ToString::to_string);
        self.dns_names.iter().cloned().chain(addresses).collect()
    }

    /// Whether a TLS client that dials this host accepts the certificate, by Go's rules
    /// (`crypto/x509.VerifyHostname`).
    pub fn is_valid_for_host(&self, host: &str) -> bool {
        let unbracketed = host
            .strip_prefix('[')
            .and_then(|rest| rest.strip_suffix(']'))
            .unwrap_or(host);
        if let Ok(address) = unbracketed.parse::<IpAddr>() {
            return self.ip_addresses.contains(&address);
        }
        self.dns_names
            .iter()
            .any(|pattern| dns_name_matches(pattern, host))
    }

    /// Whether one of these CAs has issued this certificate, or is planned to.
    pub fn is_issued_by_one_of<'a>(
        &self,
        authorities: impl IntoIterator<Item = &'a Certificate>,
    ) -> bool {
        authorities
            .into_iter()
            .any(|authority| self.is_issued_by(authority))
    }

    /// Whether the key of one of these CAs has certainly signed this certificate. Unlike
    /// [`Self::is_issued_by_one_of`], this is false if fabkube cannot verify the algorithm.
    pub fn is_signed_by_one_of<'a>(
        &self,
        authorities: impl IntoIterator<Item = &'a Certificate>,
    ) -> bool {
        authorities
            .into_iter()
            .any(|authority| self.verify_signed_by(authority) == SignatureStatus::Valid)
    }

    /// Whether it has the name and the key identifier of this CA as its issuer. The signature is
    /// not verified.
    fn claims_issuer(&self, authority: &Certificate) -> bool {
        let key_ids_match = match (&self.authority_key_id, &authority.subject_key_id) {
            (Some(authority_key_id), Some(subject_key_id)) => authority_key_id == subject_key_id,
            _ => true,
        };
        key_ids_match && authority.subject == self.issuer
    }

    /// Whether `ca` has issued this certificate, or is planned to. If fabkube cannot verify
    /// the algorithm, the issuer's name and key identifier decide.
    pub(crate) fn is_issued_by(&self, ca: &Certificate) -> bool {
        if ca.subject != self.issuer {
            return false;
        }
        if let Issuance::Planned { ca_key_fingerprint } = &self.issuance {
            return ca.key_fingerprint == *ca_key_fingerprint;
        }

        // As in Go, a valid signature is enough even if the key identifiers differ. `CA:TRUE` is
        // checked elsewhere.
        match self.verify_signed_by(ca) {
            SignatureStatus::Valid => true,
            SignatureStatus::Invalid => false,
            SignatureStatus::Unknown => self.claims_issuer(ca),
        }
    }

    /// Whether Fabric takes both for the same certificate: they are equal, or differ only in the S
    /// of an ECDSA signature.
    pub fn is_same_as(&self, other: &Certificate) -> bool {
        self.der == other.der
            || self
                .signature()
                .zip(other.signature())
                .is_some_and(|(left, right)| left.differs_only_in_s(right))
    }

    /// Whether `signature` is this certificate's valid signature of a message, by Fabric's rules:
    /// ECDSA needs SHA-256 on every curve, and a low S.
    pub fn has_signed(&self, message: &[u8], signature: &[u8]) -> bool {
        !has_high_s(&self.key_kind, signature)
            && Signature::for_message(message, &self.key_kind, signature).verify(self)
                == SignatureStatus::Valid
    }

    /// Whether the key of `signer` has signed this certificate; names are not compared.
    pub(crate) fn verify_signed_by(&self, signer: &Certificate) -> SignatureStatus {
        self.signature()
            .map_or(SignatureStatus::Invalid, |signature| {
                signature.verify(signer)
            })
    }
}

/// Whether a DNS name in a certificate matches a host. `*` matches exactly one label, the first.
fn dns_name_matches(pattern: &str, host: &str) -> bool {
    let pattern = pattern.to_ascii_lowercase();
    let host = host.to_ascii_lowercase();
    let host = host.strip_suffix('.').unwrap_or(&host);
    if pattern.is_empty() || host.is_empty() {
        return false;
    }
    match (pattern.strip_prefix("*."), host.split_once('.')) {
        (Some(parent), Some((first, rest))) => !first.is_empty() && parent == rest,
        _ => pattern == host,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_matches_one_label() {
        assert!(dns_name_matches("*.example.com", "Peer0.example.com"));
        assert!(!dns_name_matches("*.example.com", "a.peer0.example.com"));
        assert!(!dns_name_matches("*.example.com", "example.com"));
        assert!(dns_name_matches("peer0", "peer0."));
    }

    #[test]
    fn damaged_certificate_fails_without_panicking() {
        for text in ["", "garbage", "-----BEGIN CERTIFICATE-----\n", "\u{0}\u{1}"] {
            assert!(Certificate::parse(text.as_bytes()).is_err(), "{text:?}");
        }
        let block = pem::write("CERTIFICATE", &[0x30, 0x82, 0xff, 0xff, 1, 2, 3]);
        assert!(Certificate::parse(block.as_bytes()).is_err());
    }
}
