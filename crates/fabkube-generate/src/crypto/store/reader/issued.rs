//! Finds all signing certificates in the folder of an org, including former ones.

use crate::crypto::msp::folder::MspFolder;
use crate::crypto::msp::revocations::Revocations;
use crate::crypto::x509::certificate::Certificate;
use fabkube_model::{Org, Stop, Store};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Signing certificates, with their paths in the folder of their org.
#[derive(Debug, Default)]
pub(crate) struct Issued(Vec<(PathBuf, Certificate)>);

impl Issued {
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

    /// Only those that the org's MSP has revoked.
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

    /// Whether one is for the key with this fingerprint.
    pub(crate) fn has_key(&self, key: &str) -> bool {
        self.0
            .iter()
            .any(|(_, certificate)| certificate.key_fingerprint == key)
    }

    /// Those in the folder of a node or a user, and its copies in `admincerts`. The files need not
    /// name it any more.
    pub(crate) fn of_holder(&self, name: &str) -> Vec<Certificate> {
        let own = self.0.iter().filter(|(path, certificate)| {
            let is_in_own_folder = path.iter().nth(1).is_some_and(|holder| holder == name);
            (is_in_own_folder && is_in(path, "signcerts")) || certificate.common_name == name
        });
        own.map(|(_, certificate)| certificate.clone()).collect()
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
        all.sort_by(|a, b| a.serial.cmp(&b.serial));
        all.dedup_by(|a, b| a.is_same_as(b));
        all
    }
}

fn is_in(file: &Path, folder: &str) -> bool {
    file.parent().is_some_and(|parent| parent.ends_with(folder))
}
