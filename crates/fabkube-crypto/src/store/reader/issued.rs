//! Finds all signing certificates in the folder of an org, including former ones.

use crate::msp::folder::MspFolder;
use crate::msp::ou_config::OuConfig;
use crate::msp::revocations::Revocations;
use crate::store::layout::USERS_DIR;
use crate::x509::certificate::Certificate;
use crate::x509::profile::Usage;
use fabkube_diagnostics::Stop;
use fabkube_network::Org;
use fabkube_project::store::Store;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Signing certificates, with their paths in the folder of their org.
#[derive(Debug, Default)]
pub(crate) struct IssuedCerts {
    files: Vec<(PathBuf, Certificate)>,
    /// The positions in `files` for each name of a holder, and for each fingerprint of a key.
    positions: OnceLock<BTreeMap<String, BTreeSet<usize>>>,
}

/// Serial numbers in hex, split by whether they belong to ordinary users.
pub(crate) struct Serials {
    pub(crate) users: BTreeSet<String>,
    pub(crate) nodes_and_admins: BTreeSet<String>,
}

impl IssuedCerts {
    /// Reads every certificate in the `signcerts` and `admincerts` folders below an org's folder,
    /// including old ones. Invalid certificates are skipped.
    pub(crate) fn read(store: &Store, org: &Org) -> Result<Self, Stop> {
        let dir = store.dir();
        let mut files = Vec::new();
        for path in dir.walk(&org.dir())? {
            let is_signing_cert =
                is_in_folder(&path, "signcerts") || is_in_folder(&path, "admincerts");
            if !is_signing_cert || store.is_treated_as_missing(&path) {
                continue;
            }
            let bytes = dir.read(&path)?.unwrap_or_default();
            if let Ok(certificate) = Certificate::parse(&bytes) {
                let relative_path = path.strip_prefix(org.dir()).unwrap_or(&path);
                files.push((relative_path.to_owned(), certificate));
            }
        }
        Ok(Self::new(files))
    }

    fn new(files: Vec<(PathBuf, Certificate)>) -> Self {
        Self {
            files,
            positions: OnceLock::new(),
        }
    }

    fn look_up(&self, name_or_key: &str) -> impl Iterator<Item = &Certificate> + use<'_> {
        let positions = self.positions.get_or_init(|| {
            let mut positions = BTreeMap::<_, BTreeSet<_>>::new();
            for (position, (path, certificate)) in self.files.iter().enumerate() {
                let mut words = vec![&*certificate.common_name, &certificate.key_fingerprint];
                if is_in_folder(path, "signcerts") {
                    words.extend(path.iter().nth(1).and_then(|holder| holder.to_str()));
                }
                for word in words {
                    positions
                        .entry(word.to_owned())
                        .or_default()
                        .insert(position);
                }
            }
            positions
        });
        let found = positions.get(name_or_key).into_iter().flatten();
        found.map(|&position| &self.files[position].1)
    }

    pub(crate) fn certificates(&self) -> impl Iterator<Item = &Certificate> {
        self.files.iter().map(|(_, certificate)| certificate)
    }

    /// Reads the signing certificates in an org's folder that its MSP has revoked.
    pub(crate) fn read_revoked(store: &Store, org: &Org, msp: &MspFolder) -> Result<Self, Stop> {
        if msp.crls.is_empty() {
            return Ok(Self::default());
        }
        let revocations = Revocations::from_msp(msp);
        let Self { mut files, .. } = Self::read(store, org)?;
        files.retain(|(_, certificate)| revocations.is_revoked(certificate));
        Ok(Self::new(files))
    }

    /// Reads the valid signing certificates in an org's folder whose key has another valid
    /// certificate. Other tools do not mark their renewals, so theirs count only while the folder
    /// has both certificates.
    pub(crate) fn read_renewed(store: &Store, org: &Org, msp: &MspFolder) -> Result<Self, Stop> {
        let revocations = Revocations::from_msp(msp);
        let is_valid = |cert: &Certificate| {
            !revocations.is_revoked(cert) && msp.has_issued(cert, Usage::Identity)
        };
        let Self { mut files, .. } = Self::read(store, org)?;

        // Drop certificates that predate NodeOUs, because Fabric rejects them without a role.
        if OuConfig::parse_or_default(msp.config_yaml.as_ref()).has_node_ous() {
            let keys_with_role: BTreeSet<_> = files
                .iter()
                .filter(|(_, cert)| cert.role().is_some())
                .map(|(_, cert)| cert.key_fingerprint.clone())
                .collect();
            files.retain(|(_, cert)| {
                let predates_node_ous =
                    cert.role().is_none() && keys_with_role.contains(&cert.key_fingerprint);
                !predates_node_ous
            });
        }

        // The inner map is keyed by DER, to drop the many copies of an administrator's certificate.
        let mut certs_by_key = BTreeMap::<_, BTreeMap<_, &Certificate>>::new();
        for (_, cert) in &files {
            certs_by_key
                .entry(&cert.key_fingerprint)
                .or_default()
                .insert(&cert.der, cert);
        }
        let shares_key_with_other_valid_cert = |cert: &Certificate| {
            certs_by_key[&cert.key_fingerprint]
                .values()
                .any(|other_cert| !other_cert.is_same_as(cert) && is_valid(other_cert))
        };

        let renewed_files = files
            .iter()
            .filter(|(_, cert)| cert.is_renewal || shares_key_with_other_valid_cert(cert))
            .filter(|(_, cert)| is_valid(cert))
            .cloned()
            .collect();
        Ok(Self::new(renewed_files))
    }

    /// Whether one of the certificates is for the key with this fingerprint.
    pub(crate) fn has_key(&self, key: &str) -> bool {
        !self.for_key(key).is_empty()
    }

    /// The certificates for the key with this fingerprint.
    pub(crate) fn for_key(&self, key: &str) -> Vec<Certificate> {
        self.look_up(key)
            .filter(|certificate| certificate.key_fingerprint == key)
            .cloned()
            .collect()
    }

    /// The certificates with this common name, or in the folder of the node or user with this name.
    /// The user's files need not name the holder any more.
    pub(crate) fn for_holder(&self, name: &str) -> Vec<Certificate> {
        self.look_up(name).cloned().collect()
    }

    /// The serial numbers, in hex, of the certificates in the folders of users other than the org's
    /// administrator, and those of all other certificates.
    pub(crate) fn serials_of_users_and_others(&self, org: &Org) -> Serials {
        let admin_certs = org
            .admin()
            .map(|admin| self.for_holder(&admin.common_name))
            .unwrap_or_default();
        let mut user_serials = BTreeSet::new();
        let mut other_serials = BTreeSet::new();
        for (path, certificate) in &self.files {
            let is_admin = admin_certs
                .iter()
                .any(|admin_cert| admin_cert.is_same_as(certificate));
            let serial = hex::encode(&certificate.serial);
            if path.starts_with(USERS_DIR) && !is_admin {
                user_serials.insert(serial);
            } else {
                other_serials.insert(serial);
            }
        }
        Serials {
            users: user_serials,
            nodes_and_admins: other_serials,
        }
    }

    /// These certificates, and all others for their keys, each once.
    pub(crate) fn including_same_key_certs(
        &self,
        certificates: Vec<Certificate>,
    ) -> Vec<Certificate> {
        let keys: BTreeSet<_> = certificates
            .iter()
            .map(|certificate| certificate.key_fingerprint.clone())
            .collect();
        let mut matching_certs: Vec<_> = keys
            .iter()
            .flat_map(|key| self.for_key(key))
            .chain(certificates)
            .collect();
        // Whole encodings are compared, so that a planted copy with a broken signature cannot
        // displace the real certificate.
        matching_certs.sort_by(|a, b| a.der.cmp(&b.der));
        matching_certs.dedup_by(|a, b| a.der == b.der);
        matching_certs
    }
}

fn is_in_folder(file: &Path, folder: &str) -> bool {
    file.parent().is_some_and(|parent| parent.ends_with(folder))
}
