//! Signs with private keys, and generates new ones, with ring.
//!
//! ring is many times as fast as RustCrypto, and networks have thousands of keys. But it does not
//! wipe its key pairs, nor the PKCS#8 of new keys on the stack. So it gets a key only for one
//! operation, or as long as a CA issues. p256 wipes its keys.

use super::{Algorithm, Encoding, PrivateKey, PublicKey};
use crate::x509::der;
use fabkube_diagnostics::Stop;
use fabkube_network::KeyAlgorithm;
use p256::ecdsa::Signature;
use p256::ecdsa::signature::hazmat::PrehashSigner;
use p256::pkcs8::{DecodePrivateKey, EncodePrivateKey};
use rand_core::{OsRng, RngCore};
use rcgen::{
    PKCS_ECDSA_P256_SHA256, PKCS_ECDSA_P384_SHA384, PKCS_ED25519, PKCS_RSA_SHA256, PublicKeyData,
    SignatureAlgorithm,
};
use ring::rand::SystemRandom;
use ring::signature::{
    ECDSA_P256_SHA256_ASN1_SIGNING, ECDSA_P384_SHA384_ASN1_SIGNING, EcdsaKeyPair, Ed25519KeyPair,
    KeyPair, RSA_PKCS1_SHA256, RsaKeyPair,
};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

/// PKCS#8 of an ed25519 key up to the key itself, as Go writes it: version 1, so without the public
/// key.
const ED25519_PKCS8_PREFIX: [u8; 16] = [
    0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
];
/// The inside of PKCS#8 around a SEC1 key on P-384: version, id-ecPublicKey, secp384r1.
const P384_PKCS8_HEADER: [u8; 21] = [
    0x02, 0x01, 0x00, 0x30, 0x10, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x05,
    0x2b, 0x81, 0x04, 0x00, 0x22,
];

impl PublicKeyData for PublicKey {
    fn der_bytes(&self) -> &[u8] {
        &self.bytes
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        match self.algorithm {
            Algorithm::EcdsaP256 => &PKCS_ECDSA_P256_SHA256,
            Algorithm::EcdsaP384 => &PKCS_ECDSA_P384_SHA384,
            Algorithm::Ed25519 => &PKCS_ED25519,
            Algorithm::Rsa => &PKCS_RSA_SHA256,
        }
    }
}

/// A key that signs certificates. ring's copy of it is freed without being wiped.
pub(crate) enum RingSigner {
    Ecdsa(EcdsaKeyPair, Algorithm),
    Ed25519(Ed25519KeyPair),
    Rsa(Box<RsaKeyPair>),
}

impl RingSigner {
    /// Prepares a private key for signing certificates; `None` if fabkube cannot sign with its
    /// type.
    pub(crate) fn from_key(key: &PrivateKey) -> Option<Self> {
        let (der, encoding) = key.der();
        Self::from_der(der, encoding)
    }

    fn from_der(der: &[u8], encoding: Encoding) -> Option<Self> {
        match encoding {
            Encoding::Pkcs8 => Self::from_pkcs8(der)
                .or_else(|| Self::from_p256(&p256::SecretKey::from_pkcs8_der(der).ok()?)),
            Encoding::Sec1 => match p256::SecretKey::from_sec1_der(der) {
                Ok(key) => Self::from_p256(&key),
                Err(_) => Self::from_pkcs8(&p384_in_pkcs8(der)?),
            },
            Encoding::Pkcs1 => Some(Self::Rsa(Box::new(RsaKeyPair::from_der(der).ok()?))),
        }
    }

    fn from_pkcs8(der: &[u8]) -> Option<Self> {
        for (ring_algorithm, algorithm) in [
            (&ECDSA_P256_SHA256_ASN1_SIGNING, Algorithm::EcdsaP256),
            (&ECDSA_P384_SHA384_ASN1_SIGNING, Algorithm::EcdsaP384),
        ] {
            if let Ok(pair) = EcdsaKeyPair::from_pkcs8(ring_algorithm, der, &SystemRandom::new()) {
                return Some(Self::Ecdsa(pair, algorithm));
            }
        }
        if let Ok(pair) = Ed25519KeyPair::from_pkcs8_maybe_unchecked(der) {
            return Some(Self::Ed25519(pair));
        }
        Some(Self::Rsa(Box::new(RsaKeyPair::from_pkcs8(der).ok()?)))
    }

    /// A signer for a P-256 key. The key is encoded again, because ring requires the public key
    /// inside, which some tools omit.
    fn from_p256(key: &p256::SecretKey) -> Option<Self> {
        Self::from_pkcs8(key.to_pkcs8_der().ok()?.as_bytes())
    }

    fn public_key(&self) -> PublicKey {
        let (algorithm, bytes) = match self {
            Self::Ecdsa(pair, algorithm) => (*algorithm, pair.public_key().as_ref().to_vec()),
            Self::Ed25519(pair) => (Algorithm::Ed25519, pair.public_key().as_ref().to_vec()),
            Self::Rsa(pair) => (Algorithm::Rsa, pair.public_key().as_ref().to_vec()),
        };
        PublicKey { algorithm, bytes }
    }

    /// A signature for a certificate. ECDSA signatures are low-S, as Fabric requires.
    pub(crate) fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Stop> {
        let signing_error = |_| Stop::Internal("could not sign a certificate".to_owned());
        let rng = SystemRandom::new();
        match self {
            // Fabric requires a low S. Only a P-256 signature can be normalized here, so P-384
            // signs again until S is low.
            Self::Ecdsa(pair, algorithm) => loop {
                let signature = pair.sign(&rng, message).map_err(signing_error)?;
                if let Some(signature) = with_low_s(*algorithm, signature.as_ref()) {
                    return Ok(signature);
                }
            },
            Self::Ed25519(pair) => Ok(pair.sign(message).as_ref().to_vec()),
            Self::Rsa(pair) => {
                let mut signature = vec![0; pair.public().modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &rng, message, &mut signature)
                    .map_err(signing_error)?;
                Ok(signature)
            }
        }
    }
}

/// A key that signs Fabric's messages. Fabric hashes them with SHA-256 for every curve, which ring
/// supports only for P-256.
pub(crate) enum MessageSigner {
    Ring(RingSigner),
    P384(p384::ecdsa::SigningKey),
}

impl MessageSigner {
    /// Prepares a private key for signing messages; `None` if Fabric does not accept signatures
    /// with keys of its type.
    pub(crate) fn from_key(key: &PrivateKey) -> Option<Self> {
        match key.public_key()?.algorithm {
            Algorithm::EcdsaP256 | Algorithm::Ed25519 => {
                Some(Self::Ring(RingSigner::from_key(key)?))
            }
            Algorithm::EcdsaP384 => {
                let (der, encoding) = key.der();
                let secret = match encoding {
                    Encoding::Sec1 => p384::SecretKey::from_sec1_der(der).ok()?,
                    Encoding::Pkcs8 | Encoding::Pkcs1 => {
                        p384::SecretKey::from_pkcs8_der(der).ok()?
                    }
                };
                Some(Self::P384(secret.into()))
            }
            Algorithm::Rsa => None,
        }
    }

    /// Signs one of Fabric's messages. ECDSA signatures are low-S, as Fabric requires.
    pub(crate) fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Stop> {
        match self {
            Self::Ring(signer) => signer.sign(message),
            Self::P384(key) => {
                let signature: p384::ecdsa::Signature = key
                    .sign_prehash(&Sha256::digest(message))
                    .map_err(|_| Stop::Internal("could not sign a message".to_owned()))?;
                let signature = signature.normalize_s().unwrap_or(signature);
                Ok(signature.to_der().as_bytes().to_vec())
            }
        }
    }
}

/// The signature with the smaller of the two valid S; `None` if the message has to be signed again
/// for that.
fn with_low_s(algorithm: Algorithm, der: &[u8]) -> Option<Vec<u8>> {
    const HEADER_LEN: usize = 2;
    const P384_SCALAR_LEN: usize = 48;
    const FULL_LEN: usize = HEADER_LEN + P384_SCALAR_LEN;

    if algorithm == Algorithm::EcdsaP256 {
        let signature = Signature::from_der(der).ok()?;
        let signature = signature.normalize_s().unwrap_or(signature);
        return Some(signature.to_der().as_bytes().to_vec());
    }

    // S is low if it is below half the order of P-384, which begins with 7f ff. That is certain if
    // S is shorter than a full scalar, or begins with a byte below 7f.
    let [_r, s] = der::children_array(der)?;
    let is_low = s.len() < FULL_LEN || (s.len() == FULL_LEN && s[HEADER_LEN] < 0x7f);
    is_low.then(|| der.to_vec())
}

/// The public key of a private one; `None` if fabkube cannot sign with keys of this type.
pub(crate) fn public_key(der: &[u8], encoding: Encoding) -> Option<PublicKey> {
    RingSigner::from_der(der, encoding).map(|signer| signer.public_key())
}

/// Generates a key, in cryptogen's format.
pub(crate) fn new_key(algorithm: KeyAlgorithm) -> Result<PrivateKey, Stop> {
    match algorithm {
        KeyAlgorithm::Ecdsa => new_p256_key(),
        KeyAlgorithm::Ed25519 => new_ed25519_key(),
    }
}

fn new_p256_key() -> Result<PrivateKey, Stop> {
    const UNCOMPRESSED_POINT_LEN: usize = 65;

    let pkcs8 = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_ASN1_SIGNING, &SystemRandom::new())
        .map_err(|_| rng_error("ring"))?;
    let der = Zeroizing::new(pkcs8.as_ref().to_vec());

    // ring's PKCS#8 encoding ends with the public point, which saves computing it.
    let point = der
        .last_chunk::<UNCOMPRESSED_POINT_LEN>()
        .ok_or_else(unreadable_key_error)?;
    let public_key = PublicKey {
        algorithm: Algorithm::EcdsaP256,
        bytes: point.to_vec(),
    };
    Ok(PrivateKey::new(der, public_key))
}

fn new_ed25519_key() -> Result<PrivateKey, Stop> {
    const SEED_LEN: usize = 32;

    let mut der = Zeroizing::new(vec![0; ED25519_PKCS8_PREFIX.len() + SEED_LEN]);
    let (prefix, seed) = der.split_at_mut(ED25519_PKCS8_PREFIX.len());
    prefix.copy_from_slice(&ED25519_PKCS8_PREFIX);
    fill_random(seed)?;

    let public_key = public_key(&der, Encoding::Pkcs8).ok_or_else(unreadable_key_error)?;
    Ok(PrivateKey::new(der, public_key))
}

fn unreadable_key_error() -> Stop {
    Stop::Internal("a new key cannot be read".to_owned())
}

/// Fills `bytes` with random bytes from the operating system.
pub(crate) fn fill_random(bytes: &mut [u8]) -> Result<(), Stop> {
    OsRng.try_fill_bytes(bytes).map_err(rng_error)
}

fn rng_error(reason: impl std::fmt::Display) -> Stop {
    Stop::Internal(format!("the system provides no random numbers: {reason}"))
}

/// Wraps a SEC1 key on P-384 into PKCS#8.
fn p384_in_pkcs8(sec1: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    // All lengths here take two bytes, 128 to 255.
    let length = |length: usize| u8::try_from(length).ok().filter(|length| *length >= 128);
    let content_length = P384_PKCS8_HEADER.len() + 3 + sec1.len();
    let mut der = Zeroizing::new(Vec::with_capacity(content_length + 3));
    der.extend([0x30, 0x81, length(content_length)?]);
    der.extend(P384_PKCS8_HEADER);
    der.extend([0x04, 0x81, length(sec1.len())?]);
    der.extend(sec1);
    Some(der)
}
