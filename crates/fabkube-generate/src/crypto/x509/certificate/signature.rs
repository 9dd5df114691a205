//! Verifies the signatures of certificates.

use super::{Certificate, KeyKind};
use crate::crypto::x509::canonical::is_algorithm;
use crate::crypto::x509::der::{self, BIT_STRING, SEQUENCE};
use p256::ecdsa::signature::hazmat::PrehashVerifier;
use ring::signature::{
    ECDSA_P256_SHA256_ASN1, ECDSA_P256_SHA384_ASN1, ECDSA_P384_SHA256_ASN1, ECDSA_P384_SHA384_ASN1,
    ED25519, RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY,
    RSA_PKCS1_1024_8192_SHA512_FOR_LEGACY_USE_ONLY, RSA_PKCS1_2048_8192_SHA384, UnparsedPublicKey,
    VerificationAlgorithm,
};
use sha2::{Digest, Sha512};
use std::sync::OnceLock;
use x509_parser::asn1_rs::FromDer;
use x509_parser::x509::AlgorithmIdentifier;

/// The result of verifying a signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signed {
    Yes,
    No,
    /// The signature cannot be verified, because fabkube does not support its algorithm.
    Unknown,
}

/// The signature on a certificate, a revocation list or a message, with the bytes that it signs.
pub(crate) struct Signature {
    message: Vec<u8>,
    /// The algorithm's object identifier.
    algorithm: String,
    bytes: Vec<u8>,
    /// The fingerprint of the key that is known to have signed. Several checks need it, and
    /// verifying is slow.
    signer: OnceLock<String>,
}

const ECDSA: &str = "1.2.840.10045.4.";
const ECDSA_SHA512: &str = "1.2.840.10045.4.3.4";
const RSA: &str = "1.2.840.113549.1.1.";
const ED25519_KEY: &str = "1.3.101.112";

impl Signature {
    /// Reads the signature from the canonical DER of a certificate or a revocation list; `None` if
    /// Go would refuse it.
    pub(crate) fn parse(whole: &[u8]) -> Option<Self> {
        let [message, algorithm, bits @ [BIT_STRING, ..]] = der::exactly::<3>(whole)? else {
            return None;
        };
        // The signed part names the algorithm too, and Go requires the same bytes.
        let mut fields = der::children(message)?.into_iter();
        if fields.find(|field| field[0] == SEQUENCE)? != algorithm || !is_algorithm(algorithm) {
            return None;
        }
        let (_, algorithm) = AlgorithmIdentifier::from_der(algorithm).ok()?;
        let name = algorithm.algorithm.to_id_string();
        if name == ED25519_KEY && algorithm.parameters.is_some() {
            return None;
        }
        Some(Self {
            message: message.to_vec(),
            algorithm: name,
            bytes: der::content(bits)?.strip_prefix(&[0])?.to_vec(),
            signer: OnceLock::new(),
        })
    }

    /// Whether both are forms of one ECDSA signature. Fabric rewrites a high S before it compares
    /// certificates.
    pub(super) fn differs_only_in_s(&self, other: &Self) -> bool {
        self.is_ecdsa()
            && self.message == other.message
            && der::exactly::<2>(&self.bytes)
                .zip(der::exactly::<2>(&other.bytes))
                .is_some_and(|([one, _], [other, _])| one == other)
    }

    /// The signature of one of Fabric's messages, by a key of this type.
    pub(crate) fn of_message(message: &[u8], key: &KeyKind, bytes: &[u8]) -> Self {
        let algorithm = match key {
            KeyKind::Ed25519 => ED25519_KEY,
            _ => "1.2.840.10045.4.3.2",
        };
        Self {
            message: message.to_vec(),
            algorithm: algorithm.to_owned(),
            bytes: bytes.to_vec(),
            signer: OnceLock::new(),
        }
    }

    /// Whether the signature's algorithm is ECDSA.
    pub(crate) fn is_ecdsa(&self) -> bool {
        self.algorithm.starts_with(ECDSA)
    }

    /// Whether the key of `signer` made this signature.
    pub(crate) fn made_by(&self, signer: &Certificate) -> Signed {
        if self.signer.get() == Some(&signer.key_fingerprint) {
            return Signed::Yes;
        }
        let is_of_kind = match &signer.key_kind {
            KeyKind::Ecdsa(_) => self.is_ecdsa(),
            KeyKind::Rsa(_) => self.algorithm.starts_with(RSA),
            KeyKind::Ed25519 => self.algorithm == ED25519_KEY,
            KeyKind::Other(_) => false,
        };
        if !is_of_kind {
            return Signed::No;
        }
        match self.is_valid_for(signer) {
            Some(true) => {
                self.mark_valid(signer);
                Signed::Yes
            }
            Some(false) => Signed::No,
            None => Signed::Unknown,
        }
    }

    /// Verifies the signature with the key of `signer`; `None` if fabkube does not support the
    /// algorithm.
    fn is_valid_for(&self, signer: &Certificate) -> Option<bool> {
        let key = signer.public_key.as_slice();
        if let Some(algorithm) = self.verification(&signer.key_kind) {
            let key = UnparsedPublicKey::new(algorithm, key);
            return Some(key.verify(&self.message, &self.bytes).is_ok());
        }
        // Some CAs use ECDSA with SHA-512, which ring lacks.
        let (KeyKind::Ecdsa(curve), ECDSA_SHA512) = (&signer.key_kind, self.algorithm.as_str())
        else {
            return None;
        };
        let hash = Sha512::digest(&self.message);
        let result = match curve.as_str() {
            "P-256" => p256::ecdsa::Signature::from_der(&self.bytes).and_then(|signature| {
                p256::ecdsa::VerifyingKey::from_sec1_bytes(key)?.verify_prehash(&hash, &signature)
            }),
            "P-384" => p384::ecdsa::Signature::from_der(&self.bytes).and_then(|signature| {
                p384::ecdsa::VerifyingKey::from_sec1_bytes(key)?.verify_prehash(&hash, &signature)
            }),
            _ => return None,
        };
        Some(result.is_ok())
    }

    /// Records that the key of this certificate signed, so that [`Signature::made_by`] does not
    /// verify it. The caller must be sure.
    pub(crate) fn mark_valid(&self, signer: &Certificate) {
        self.signer.get_or_init(|| signer.key_fingerprint.clone());
    }

    fn verification(&self, key: &KeyKind) -> Option<&'static dyn VerificationAlgorithm> {
        let curve = match key {
            KeyKind::Ecdsa(curve) => curve.as_str(),
            _ => "",
        };
        Some(match (self.algorithm.as_str(), curve) {
            ("1.2.840.10045.4.3.2", "P-256") => &ECDSA_P256_SHA256_ASN1,
            ("1.2.840.10045.4.3.3", "P-256") => &ECDSA_P256_SHA384_ASN1,
            ("1.2.840.10045.4.3.2", "P-384") => &ECDSA_P384_SHA256_ASN1,
            ("1.2.840.10045.4.3.3", "P-384") => &ECDSA_P384_SHA384_ASN1,
            ("1.2.840.113549.1.1.11", _) => &RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY,
            ("1.2.840.113549.1.1.12", _) => &RSA_PKCS1_2048_8192_SHA384,
            ("1.2.840.113549.1.1.13", _) => &RSA_PKCS1_1024_8192_SHA512_FOR_LEGACY_USE_ONLY,
            (ED25519_KEY, _) => &ED25519,
            _ => return None,
        })
    }
}

/// Whether an ECDSA signature has the larger of its two valid forms, which Fabric refuses (fabric
/// `bccsp/sw/ecdsa.go`).
pub(crate) fn has_high_s(key: &KeyKind, der: &[u8]) -> bool {
    match key {
        KeyKind::Ecdsa(curve) if curve == "P-256" => {
            p256::ecdsa::Signature::from_der(der).is_ok_and(|read| read.normalize_s().is_some())
        }
        KeyKind::Ecdsa(_) => {
            p384::ecdsa::Signature::from_der(der).is_ok_and(|read| read.normalize_s().is_some())
        }
        _ => false,
    }
}
