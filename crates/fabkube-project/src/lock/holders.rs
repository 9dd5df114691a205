//! The keys of nodes and users in the lock file, and how they are replaced.

use super::OrgLock;
use serde::{Deserialize, Serialize};

/// The keys and signing certificates of a node or a user with a company's own CA. People save such
/// certificates over the old ones, so only the lock file remembers what has to be revoked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HolderLock {
    /// The fingerprint of the present signing key.
    #[serde(rename = "key")]
    pub signing_key: String,
    /// The fingerprint of the present TLS key; empty for a user without a TLS certificate.
    #[serde(rename = "tls", skip_serializing_if = "String::is_empty")]
    pub tls_key: String,
    /// Each signing certificate that the holder has had, including the present one, and each TLS
    /// certificate with which a Fabric CA would issue another signing certificate.
    pub certificates: Vec<CertificateLock>,
}

/// What a CA needs to know to revoke a certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CertificateLock {
    /// The common name in the certificate. At a Fabric CA, this is the enrollment ID.
    pub common_name: String,
    /// The serial number in hex, without leading zero bytes.
    pub serial: String,
    /// The fingerprint of the certified key.
    pub key: String,
    /// The last day on which the certificate is valid: `2027-12-31`.
    pub expires: String,
    /// Whether this is a TLS certificate.
    #[serde(rename = "tls", skip_serializing_if = "std::ops::Not::not")]
    pub is_tls: bool,
}

impl OrgLock {
    /// Adds the fingerprint of a key to [`OrgLock::replaced_keys`], unless it is empty or listed.
    pub fn retire_key(&mut self, key: &str) {
        if !key.is_empty() && !self.replaced_keys.iter().any(|old_key| old_key == key) {
            self.replaced_keys.push(key.to_owned());
        }
    }
}

impl HolderLock {
    /// The certificates for other keys than the holder's present ones.
    pub fn old_certificates(&self) -> impl Iterator<Item = &CertificateLock> {
        self.certificates.iter().filter(|certificate| {
            certificate.key != self.signing_key && certificate.key != self.tls_key
        })
    }

    /// Adds a certificate, in place of one with the same serial number.
    pub fn record_certificate(&mut self, certificate: CertificateLock) {
        let existing_entry = self
            .certificates
            .iter_mut()
            .find(|entry| entry.serial == certificate.serial);
        match existing_entry {
            Some(entry) => *entry = certificate,
            None => self.certificates.push(certificate),
        }
    }
}
