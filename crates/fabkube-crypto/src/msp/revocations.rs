//! Applies revocation lists (CRLs) as Fabric does (`fabric/msp/mspimplvalidate.go`,
//! `validateCertAgainstChain`).

use super::folder::MspFolder;
use crate::x509::certificate::Certificate;
use crate::x509::certificate::signature::SignatureStatus;
use crate::x509::profile::Usage;
use crate::x509::revocation_list::RevocationList;
use std::collections::{BTreeMap, BTreeSet};

/// The certificates that an MSP has revoked, in all its revocation lists together.
#[derive(Clone, Debug, Default)]
pub struct Revocations {
    /// The CAs that have revoked a serial number, by the bytes of that number.
    cas_by_serial: BTreeMap<Vec<u8>, Vec<Certificate>>,
    /// The content of the lists that do not count, because none of the MSP's CAs is known to have
    /// signed them.
    pub unverified_crls: Vec<Vec<u8>>,
}

impl Revocations {
    /// Reads the revocation lists in the `crls` folder of an MSP.
    pub fn from_msp(msp: &MspFolder) -> Self {
        let issuer_of = |crl: &RevocationList| {
            msp.issuers(Usage::Identity)
                .find(|ca| crl.verify_issuer(ca) == SignatureStatus::Valid)
        };

        let mut revocations = Self::default();
        for file in &msp.crls {
            if let Ok(crl) = RevocationList::parse(&file.bytes)
                && let Some(issuer) = issuer_of(&crl)
            {
                for serial in crl.serials {
                    revocations
                        .cas_by_serial
                        .entry(serial)
                        .or_default()
                        .push(issuer.clone());
                }
            } else {
                revocations.unverified_crls.push(file.bytes.clone());
            }
        }
        revocations
    }

    /// Reads the revocation lists in the data of an org's Secret, and verifies them with the CAs in
    /// the same Secret.
    pub fn from_secret(secret: &BTreeMap<String, Vec<u8>>) -> Self {
        let (crls, cacerts) = secret
            .iter()
            .map(|(name, bytes)| crate::PemFile::new(name.clone(), bytes.clone()))
            .partition(|file| RevocationList::parse(&file.bytes).is_ok());
        Self::from_msp(&MspFolder {
            cacerts,
            crls,
            ..MspFolder::default()
        })
    }

    /// The serial numbers in a revocation list, in hex. Empty if the list is invalid.
    pub fn serials_in(crl: &[u8]) -> BTreeSet<String> {
        let serials = RevocationList::parse(crl).map(|crl| crl.serials);
        serials.iter().flatten().map(hex::encode).collect()
    }

    /// Whether a certificate is revoked.
    pub fn is_revoked(&self, certificate: &Certificate) -> bool {
        self.cas_by_serial
            .get(&certificate.serial)
            .is_some_and(|authorities| certificate.is_issued_by_one_of(authorities))
    }

    /// Whether a CA of the MSP has revoked this serial number, which is in hex.
    pub fn is_serial_revoked(&self, serial: &str) -> bool {
        hex::decode(serial).is_ok_and(|serial| self.cas_by_serial.contains_key(&serial))
    }

    /// Whether `name`, a text from [`Self::revoked_cert_names`], has the serial number of this
    /// certificate. The CA is not compared.
    pub fn name_has_serial_of(name: &str, certificate: &Certificate) -> bool {
        name.split(' ').next() == Some(&hex::encode(&certificate.serial))
    }

    /// A name for each revoked certificate: its whole serial number in hex and its CA, as in `4f2a…
    /// of ca.org1.example.com`. Records store these names, so their form must not change.
    pub fn revoked_cert_names(&self) -> impl Iterator<Item = String> {
        self.cert_names_with_issuers().map(|(name, _)| name)
    }

    /// The name of each revoked certificate, as in [`Self::revoked_cert_names`], with the CA that
    /// has revoked it.
    pub fn cert_names_with_issuers(&self) -> impl Iterator<Item = (String, &Certificate)> {
        self.serials_with_issuers()
            .map(|(serial, ca)| (format!("{serial} of {}", ca.common_name), ca))
    }

    /// The serial number of each revoked certificate, in hex, with the CA that has revoked it.
    pub fn serials_with_issuers(&self) -> impl Iterator<Item = (String, &Certificate)> {
        self.cas_by_serial.iter().flat_map(|(serial, authorities)| {
            authorities.iter().map(move |ca| (hex::encode(serial), ca))
        })
    }
}
