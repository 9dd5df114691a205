//! The signing certificates of users in the lock file. They outlive the users' folders, so that
//! whoever leaves the files can still be revoked.

use super::OrgLock;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The certificates of each user, by common name.
pub type UserCertificates = BTreeMap<String, BTreeSet<UserCertificate>>;

/// A signing certificate, stored as one line: `2036-12-30 SERIAL KEY`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct UserCertificate {
    /// The last day on which the certificate is valid. Such dates can be compared as text.
    pub expires: String,
    /// The serial number in hex, without leading zero bytes.
    pub serial: String,
    /// The first digits of the fingerprint of its key, which a renewal keeps.
    pub key: String,
}

impl TryFrom<String> for UserCertificate {
    type Error = &'static str;

    fn try_from(line: String) -> Result<Self, Self::Error> {
        match line.split(' ').collect::<Vec<_>>()[..] {
            [expires, serial, key] if serial.chars().all(|c| c.is_ascii_hexdigit()) => Ok(Self {
                expires: expires.to_owned(),
                serial: serial.to_owned(),
                key: key.to_owned(),
            }),
            _ => Err("expected the date, the serial number and the key of a certificate"),
        }
    }
}

impl From<UserCertificate> for String {
    fn from(certificate: UserCertificate) -> Self {
        let UserCertificate {
            expires,
            serial,
            key,
        } = certificate;
        format!("{expires} {serial} {key}")
    }
}

impl OrgLock {
    /// Adds the users of another record of this org. Those of another CA have no rights any more.
    pub fn add_users_of(&mut self, other: &Self) {
        if other.ca_key != self.ca_key {
            return;
        }
        for (name, certificates) in &other.users {
            let known = self.users.entry(name.clone()).or_default();
            known.extend(certificates.iter().cloned());
        }
        for (name, serial) in &other.admin_serials {
            self.admin_serials
                .entry(name.clone())
                .or_insert_with(|| serial.clone());
        }
    }

    /// Keeps only the certificates that `is_kept` accepts, and the users who then have one.
    pub fn retain_certificates(&mut self, mut is_kept: impl FnMut(&str, &UserCertificate) -> bool) {
        self.users.retain(|name, certificates| {
            certificates.retain(|certificate| is_kept(name, certificate));
            !certificates.is_empty()
        });
        self.admin_serials.retain(|name, serial| {
            let mut certificates = self.users.get(name).into_iter().flatten();
            certificates.any(|certificate| certificate.serial == *serial)
        });
    }
}
