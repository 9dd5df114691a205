//! Finds all signing certificates in the folder of an org, including former ones.

use crate::crypto::msp::folder::MspFolder;
use crate::crypto::msp::ou_config::OuConfig;
use crate::crypto::msp::revocations::Revocations;
use crate::crypto::store::layout::USERS;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::profile::Usage;
use fabkube_model::diag::Stop;
use fabkube_model::network::Org;
use fabkube_model::store::Store;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Signing certificates, with their paths in the folder of their org.
#[derive(Debug, Default)]
pub(crate) struct Issued(Vec<(PathBuf, Certificate)>);

impl Issued {
    /// Reads every certificate in the `signcerts` and `admincerts` folders below an org's folder,
    /// including old ones. Invalid certificates are skipped.
    pub(crate) fn read(store: &Store, org: &Org) -> Result<Self, Stop> {
        let dir = store.dir();
        let mut all = Vec::new();
        for path in dir.walk(&org.dir())? {
            if (is_in(&path, "signcerts") || is_in(&path, "admincerts")) && !store.is_hidden(&path)
            {
                let certificate = Certificate::parse(&dir.read(&path)?.unwrap_or_default());
                let path = path.strip_prefix(org.dir()).unwrap_or(&path).to_owned();
                all.extend(certificate.map(|certificate| (path, certificate)));
            }
        }
        Ok(Self(all))
    }

    /// Reads the signing certificates in an org's folder that its MSP has revoked.
    pub(crate) fn revoked(store: &Store, org: &Org, msp: &MspFolder) -> Result<Self, Stop> {
        if msp.crls.is_empty() {
            return Ok(Self::default());
        }
        let revocations = Revocations::of(msp);
        let mut all = Self::read(store, org)?;
        all.0
            .retain(|(_, certificate)| revocations.has(certificate));
        Ok(all)
    }

    /// Reads the valid signing certificates in an org's folder whose key has another valid
    /// certificate. Other tools do not mark their renewals, so theirs count only while the folder
    /// has both certificates.
    pub(crate) fn renewed(store: &Store, org: &Org, msp: &MspFolder) -> Result<Self, Stop> {
        let revocations = Revocations::of(msp);
        let is_valid =
            |one: &Certificate| !revocations.has(one) && msp.has_issued(one, Usage::Identity);
        let mut all = Self::read(store, org)?;
        // Certificates from before an org had NodeOUs are invalid.
        if OuConfig::read_unchecked(msp.config.as_ref()).has_node_ous() {
            let with_role = all.0.iter().filter(|(_, one)| one.role().is_some());
            let keys: BTreeSet<_> = with_role
                .map(|(_, one)| one.key_fingerprint.clone())
                .collect();
            all.0
                .retain(|(_, one)| one.role().is_some() || !keys.contains(&one.key_fingerprint));
        }
        let mut by_key = BTreeMap::<_, BTreeMap<_, &Certificate>>::new();
        for (_, one) in &all.0 {
            by_key
                .entry(&one.key_fingerprint)
                .or_default()
                .insert(&one.der, one);
        }
        let renewed = all.0.iter().filter(|(_, one)| {
            let mut others = by_key[&one.key_fingerprint].values();
            let has_other =
                one.is_renewal || others.any(|other| !other.is_same_as(one) && is_valid(other));
            has_other && is_valid(one)
        });
        Ok(Self(renewed.cloned().collect()))
    }

    /// Whether one of the certificates is for the key with this fingerprint.
    pub(crate) fn has_key(&self, key: &str) -> bool {
        self.0
            .iter()
            .any(|(_, certificate)| certificate.key_fingerprint == key)
    }

    /// The certificates for the key with this fingerprint.
    pub(crate) fn of_key(&self, key: &str) -> Vec<Certificate> {
        let all = self.0.iter().map(|(_, certificate)| certificate);
        let own = all.filter(|certificate| certificate.key_fingerprint == key);
        own.cloned().collect()
    }

    /// The certificates with this common name, or in the folder of the node or user with this name.
    /// The user's files need not name the holder any more.
    pub(crate) fn of_holder(&self, name: &str) -> Vec<Certificate> {
        let own = self.0.iter().filter(|(path, certificate)| {
            let is_in_own_folder = path.iter().nth(1).is_some_and(|holder| holder == name);
            (is_in_own_folder && is_in(path, "signcerts")) || certificate.common_name == name
        });
        own.map(|(_, certificate)| certificate.clone()).collect()
    }

    /// The serial numbers, in hex, of the certificates in the folders of users other than the org's
    /// administrator, and those of all other certificates.
    pub(crate) fn serials_of_users_and_others(&self, org: &Org) -> [BTreeSet<String>; 2] {
        let admin = org.admin().map(|admin| self.of_holder(&admin.common_name));
        let (users, others): (Vec<_>, Vec<_>) = self.0.iter().partition(|(path, certificate)| {
            let is_admin = admin
                .iter()
                .flatten()
                .any(|own| own.is_same_as(certificate));
            path.starts_with(USERS) && !is_admin
        });
        [users, others].map(|all| {
            all.iter()
                .map(|(_, one)| hex::encode(&one.serial))
                .collect()
        })
    }

    /// These certificates, and all others for their keys, each once.
    pub(crate) fn with_same_keys(&self, certificates: Vec<Certificate>) -> Vec<Certificate> {
        let keys: BTreeSet<_> = certificates
            .iter()
            .map(|certificate| certificate.key_fingerprint.clone())
            .collect();
        let mut all: Vec<_> = self
            .0
            .iter()
            .filter(|(_, certificate)| keys.contains(&certificate.key_fingerprint))
            .map(|(_, certificate)| certificate.clone())
            .chain(certificates)
            .collect();
        // A planted copy with a broken signature must not displace the real certificate.
        all.sort_by(|a, b| a.der.cmp(&b.der));
        all.dedup_by(|a, b| a.der == b.der);
        all
    }
}

fn is_in(file: &Path, folder: &str) -> bool {
    file.parent().is_some_and(|parent| parent.ends_with(folder))
}
