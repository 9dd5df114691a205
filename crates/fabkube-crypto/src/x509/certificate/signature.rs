//! Verifies the signatures of certificates.

use super::{Certificate, KeyKind};
use crate::x509::canonical::is_well_formed_algorithm_identifier;
use crate::x509::der::{self, BIT_STRING, SEQUENCE};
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
pub(crate) enum SignatureStatus {
    Valid,
    Invalid,
    /// The signature cannot be verified, because fabkube does not support its algorithm.
    Unknown,
}

/// The signature on a certificate, a revocation list or a message, with the bytes that it signs.
pub(crate) struct Signature {
    message: Vec<u8>,
    /// The algorithm's object identifier.
    algorithm_oid: String,
    bytes: Vec<u8>,
    /// The fingerprint of the key that is known to have signed. Several checks need it, and
    /// verifying is slow.
    verified_signer: OnceLock<String>,
}

const ECDSA_OID_PREFIX: &str = "1.2.840.10045.4.";
const OID_ECDSA_SHA256: &str = "1.2.840.10045.4.3.2";
const OID_ECDSA_SHA384: &str = "1.2.840.10045.4.3.3";
const OID_ECDSA_SHA512: &str = "1.2.840.10045.4.3.4";
const RSA_OID_PREFIX: &str = "1.2.840.113549.1.1.";
const OID_RSA_SHA256: &str = "1.2.840.113549.1.1.11";
const OID_RSA_SHA384: &str = "1.2.840.113549.1.1.12";
const OID_RSA_SHA512: &str = "1.2.840.113549.1.1.13";
pub(super) const OID_ED25519: &str = "1.3.101.112";

impl Signature {
    /// Reads the signature from the canonical DER of a certificate or a revocation list; `None` if
    /// Go would refuse it.
    pub(crate) fn parse(signed_der: &[u8]) -> Option<Self> {
        let [signed_part, algorithm, signature_bits] = der::children_array(signed_der)?;
        if !signature_bits.starts_with(&[BIT_STRING]) {
            return None;
        }

        // The signed part names the algorithm too, and Go requires the same bytes.
        let inner_algorithm = der::children(signed_part)?
            .into_iter()
            .find(|field| field.starts_with(&[SEQUENCE]))?;
        if inner_algorithm != algorithm || !is_well_formed_algorithm_identifier(algorithm) {
            return None;
        }

        let (_, identifier) = AlgorithmIdentifier::from_der(algorithm).ok()?;
        let oid = identifier.algorithm.to_id_string();
        // RFC 8410 forbids parameters for Ed25519.
        if oid == OID_ED25519 && identifier.parameters.is_some() {
            return None;
        }

        // The first byte of a BIT STRING counts its unused bits, and a signature has none.
        let signature = der::content(signature_bits)?.strip_prefix(&[0])?;
        Some(Self {
            message: signed_part.to_vec(),
            algorithm_oid: oid,
            bytes: signature.to_vec(),
            verified_signer: OnceLock::new(),
        })
    }

    /// Whether both are forms of one ECDSA signature. Fabric rewrites a high S before it compares
    /// certificates.
    pub(super) fn differs_only_in_s(&self, other: &Self) -> bool {
        self.is_ecdsa()
            && self.message == other.message
            && der::children_array::<2>(&self.bytes)
                .zip(der::children_array::<2>(&other.bytes))
                .is_some_and(|([left_r, _], [right_r, _])| left_r == right_r)
    }

    /// The signature of one of Fabric's messages, by a key of this type.
    pub(crate) fn for_message(message: &[u8], key: &KeyKind, bytes: &[u8]) -> Self {
        let algorithm = match key {
            KeyKind::Ed25519 => OID_ED25519,
            _ => OID_ECDSA_SHA256,
        };
        Self {
            message: message.to_vec(),
            algorithm_oid: algorithm.to_owned(),
            bytes: bytes.to_vec(),
            verified_signer: OnceLock::new(),
        }
    }

    /// Whether the signature's algorithm is ECDSA.
    pub(crate) fn is_ecdsa(&self) -> bool {
        self.algorithm_oid.starts_with(ECDSA_OID_PREFIX)
    }

    /// Whether the key of `signer` made this signature.
    pub(crate) fn verify(&self, signer: &Certificate) -> SignatureStatus {
        let is_already_verified = self.verified_signer.get() == Some(&signer.key_fingerprint);
        if is_already_verified {
            return SignatureStatus::Valid;
        }

        let algorithm_matches_key = match &signer.key_kind {
            KeyKind::Ecdsa(_) => self.is_ecdsa(),
            KeyKind::Rsa(_) => self.algorithm_oid.starts_with(RSA_OID_PREFIX),
            KeyKind::Ed25519 => self.algorithm_oid == OID_ED25519,
            KeyKind::Other(_) => false,
        };
        if !algorithm_matches_key {
            return SignatureStatus::Invalid;
        }

        match self.verify_if_supported(signer) {
            Some(true) => {
                self.remember_verified_signer(signer);
                SignatureStatus::Valid
            }
            Some(false) => SignatureStatus::Invalid,
            None => SignatureStatus::Unknown,
        }
    }

    /// Verifies the signature with the key of `signer`; `None` if fabkube does not support the
    /// algorithm.
    fn verify_if_supported(&self, signer: &Certificate) -> Option<bool> {
        let key = signer.public_key.as_slice();
        if let Some(algorithm) = self.ring_algorithm(&signer.key_kind) {
            let verifier = UnparsedPublicKey::new(algorithm, key);
            return Some(verifier.verify(&self.message, &self.bytes).is_ok());
        }

        // Some CAs use ECDSA with SHA-512, which ring lacks.
        if self.algorithm_oid != OID_ECDSA_SHA512 {
            return None;
        }
        let KeyKind::Ecdsa(curve) = &signer.key_kind else {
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

    /// Records that the key of this certificate signed, so that [`Signature::verify`] does not
    /// verify it. The caller must be sure.
    pub(crate) fn remember_verified_signer(&self, signer: &Certificate) {
        self.verified_signer
            .get_or_init(|| signer.key_fingerprint.clone());
    }

    fn ring_algorithm(&self, key_kind: &KeyKind) -> Option<&'static dyn VerificationAlgorithm> {
        let curve = match key_kind {
            KeyKind::Ecdsa(curve) => Some(curve.as_str()),
            _ => None,
        };
        Some(match (self.algorithm_oid.as_str(), curve) {
            (OID_ECDSA_SHA256, Some("P-256")) => &ECDSA_P256_SHA256_ASN1,
            (OID_ECDSA_SHA384, Some("P-256")) => &ECDSA_P256_SHA384_ASN1,
            (OID_ECDSA_SHA256, Some("P-384")) => &ECDSA_P384_SHA256_ASN1,
            (OID_ECDSA_SHA384, Some("P-384")) => &ECDSA_P384_SHA384_ASN1,
            (OID_RSA_SHA256, _) => &RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY,
            (OID_RSA_SHA384, _) => &RSA_PKCS1_2048_8192_SHA384,
            (OID_RSA_SHA512, _) => &RSA_PKCS1_1024_8192_SHA512_FOR_LEGACY_USE_ONLY,
            (OID_ED25519, _) => &ED25519,
            _ => return None,
        })
    }
}

/// Whether an ECDSA signature has the larger of its two valid forms, which Fabric refuses (fabric
/// `bccsp/sw/ecdsa.go`).
pub(crate) fn has_high_s(key: &KeyKind, der: &[u8]) -> bool {
    match key {
        KeyKind::Ecdsa(curve) if curve == "P-256" => p256::ecdsa::Signature::from_der(der)
            .is_ok_and(|signature| signature.normalize_s().is_some()),
        KeyKind::Ecdsa(_) => p384::ecdsa::Signature::from_der(der)
            .is_ok_and(|signature| signature.normalize_s().is_some()),
        _ => false,
    }
}
