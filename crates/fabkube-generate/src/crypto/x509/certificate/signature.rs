//! Verifies the signatures of certificates.

use super::{Certificate, KeyKind};
use ring::signature::{
    ECDSA_P256_SHA256_ASN1, ECDSA_P256_SHA384_ASN1, ECDSA_P384_SHA256_ASN1, ECDSA_P384_SHA384_ASN1,
    ED25519, RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY,
    RSA_PKCS1_1024_8192_SHA512_FOR_LEGACY_USE_ONLY, RSA_PKCS1_2048_8192_SHA384, UnparsedPublicKey,
    VerificationAlgorithm,
};
use std::sync::OnceLock;
use x509_parser::x509::AlgorithmIdentifier;

/// The result of a verification.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signed {
    Yes,
    No,
    /// fabkube does not support the algorithm.
    Unknown,
}

/// The signature on a certificate.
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
const RSA: &str = "1.2.840.113549.1.1.";
const ED25519_KEY: &str = "1.3.101.112";

impl Signature {
    pub(crate) fn new(message: &[u8], algorithm: &AlgorithmIdentifier<'_>, bytes: &[u8]) -> Self {
        Self {
            message: message.to_vec(),
            algorithm: algorithm.algorithm.to_id_string(),
            bytes: bytes.to_vec(),
            signer: OnceLock::new(),
        }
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

    /// Whether an ECDSA key made it.
    pub(crate) fn is_ecdsa(&self) -> bool {
        self.algorithm.starts_with(ECDSA)
    }

    /// Whether the key of this certificate made it.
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
        let Some(algorithm) = self.verification(&signer.key_kind) else {
            return Signed::Unknown;
        };
        let key = UnparsedPublicKey::new(algorithm, &signer.public_key);
        match key.verify(&self.message, &self.bytes) {
            Ok(()) => {
                self.mark_valid(signer);
                Signed::Yes
            }
            Err(_) => Signed::No,
        }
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
