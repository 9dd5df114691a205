//! The keys of nodes and users in the lock file, and how they are replaced.

use super::OrgLock;
use serde::{Deserialize, Serialize};

/// The keys and signing certificates of a node or a user with a company's own CA. People save such
/// certificates over the old ones, so only the lock file remembers what has to be revoked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HolderLock {
    /// The fingerprint of the present signing key.
    pub key: String,
    /// The fingerprint of the present TLS key; empty for a user without a TLS certificate.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub tls: String,
    /// Each signing certificate that the holder has had, including the present one.
    pub certificates: Vec<CertificateLock>,
}

/// What a CA needs to know to revoke a signing certificate.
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
}

impl OrgLock {
    /// Records the present keys of a node or a user, and adds the ones before them to
    /// [`OrgLock::replaced`]. `tls` is the fingerprint of the TLS key, if the holder has one.
    pub fn record_holder(&mut self, name: &str, signing: CertificateLock, tls: Option<&str>) {
        let holder = self.holders.entry(name.to_owned()).or_default();
        let keys = [
            (&mut holder.key, Some(signing.key.as_str())),
            (&mut holder.tls, tls),
        ];
        for (recorded, present) in keys {
            let Some(present) = present else { continue };
            let old = std::mem::replace(recorded, present.to_owned());
            if !old.is_empty() && old != present && !self.replaced.contains(&old) {
                self.replaced.push(old);
            }
        }
        holder.add(signing);
    }
}

impl HolderLock {
    /// Adds a signing certificate, in place of one with the same serial number.
    pub fn add(&mut self, certificate: CertificateLock) {
        let mut all = self.certificates.iter_mut();
        match all.find(|known| known.serial == certificate.serial) {
            Some(known) => *known = certificate,
            None => self.certificates.push(certificate),
        }
    }
}
