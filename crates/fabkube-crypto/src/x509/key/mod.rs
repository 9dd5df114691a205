//! Reads private keys: parses the types that Fabric and company CAs use, and passes others through
//! unchanged.

pub(crate) mod signer;

use super::certificate::{self, Certificate, KeyKind};
use super::der;
use super::secret::Secret;
use fabric_proto::pem;
use hkdf::Hkdf;
use rcgen::PublicKeyData;
use sha2::Sha256;
use std::fmt;
use zeroize::Zeroizing;

/// A private key. It cannot be printed, compared or copied, and its memory is wiped. Only copies
/// inside ring (see `signer`), and HMAC's state while a password is derived, cannot be wiped.
pub(crate) struct PrivateKey {
    text: Zeroizing<String>,
    der: Zeroizing<Vec<u8>>,
    encoding: Encoding,
    /// The public key; `None` for a type that fabkube cannot sign with, and only passes through.
    public: Option<PublicKey>,
}

/// The format of a key's DER.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Encoding {
    /// PKCS#8, with the PEM label `PRIVATE KEY`.
    Pkcs8,
    /// SEC1, with the PEM label `EC PRIVATE KEY`.
    Sec1,
    /// PKCS#1, with the PEM label `RSA PRIVATE KEY`.
    Pkcs1,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Algorithm {
    EcdsaP256,
    EcdsaP384,
    Ed25519,
    Rsa,
}

/// A public key, as in a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PublicKey {
    pub algorithm: Algorithm,
    /// The bits of the SubjectPublicKeyInfo: the point, for an elliptic curve.
    pub bytes: Vec<u8>,
}

/// Whether a private key belongs to a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyMatch {
    Yes,
    No,
    /// The key's type is unknown, and the certificate's key is not P-256.
    Unknown,
}

impl PrivateKey {
    /// The first private key of a PEM file, in PKCS#8, SEC1 or PKCS#1; `None` if it has none, or
    /// only an encrypted one.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let mut key = Self::parse_without_public_key(bytes)?;
        key.public = signer::public_key(&key.der, key.encoding);
        Some(key)
    }

    /// Like [`PrivateKey::parse`], but skips computing the public key, which takes most of the
    /// time.
    fn parse_without_public_key(bytes: &[u8]) -> Option<Self> {
        let text = str::from_utf8(bytes).ok()?;
        let block = pem::read(bytes)
            .ok()?
            .into_iter()
            .find(|block| is_key(block) && !is_encrypted_key(block))?;
        let encoding = match block.label {
            "EC PRIVATE KEY" => Encoding::Sec1,
            "RSA PRIVATE KEY" => Encoding::Pkcs1,
            _ => Encoding::Pkcs8,
        };
        Some(Self {
            text: Zeroizing::new(text.to_owned()),
            der: block.der,
            encoding,
            public: None,
        })
    }

    /// A new key, from its PKCS#8.
    pub(crate) fn new(der: Zeroizing<Vec<u8>>, public: PublicKey) -> Self {
        let text = Zeroizing::new(pem::write("PRIVATE KEY", &der));
        Self {
            text,
            der,
            encoding: Encoding::Pkcs8,
            public: Some(public),
        }
    }

    /// The whole text of the key's PEM file.
    pub(crate) fn pem(&self) -> &str {
        &self.text
    }

    pub(crate) fn into_pem(self) -> Zeroizing<String> {
        self.text
    }

    pub(crate) fn der(&self) -> (&[u8], Encoding) {
        (&self.der, self.encoding)
    }

    /// The public key; `None` if fabkube cannot sign with keys of this type.
    pub(crate) fn public_key(&self) -> Option<&PublicKey> {
        self.public.as_ref()
    }

    /// The fingerprint of the public key, as in certificates; `None` if fabkube cannot sign with
    /// keys of this type.
    pub(crate) fn fingerprint(&self) -> Option<String> {
        let spki = self.public_key()?.subject_public_key_info();
        Some(certificate::fingerprint(&spki))
    }

    /// Whether this private key belongs to the certificate's public key.
    pub(crate) fn matches_certificate(&self, certificate: &Certificate) -> KeyMatch {
        match &self.public {
            Some(public_key) if public_key.bytes == certificate.public_key => KeyMatch::Yes,
            Some(_) => KeyMatch::No,
            None if p256::PublicKey::from_sec1_bytes(&certificate.public_key).is_ok() => {
                KeyMatch::No
            }
            None => KeyMatch::Unknown,
        }
    }

    /// A value that can be published, and that only this key can derive for `purpose`.
    pub(crate) fn derive_proof(&self, purpose: &str) -> Option<String> {
        let kind = match self.public_key()?.algorithm {
            Algorithm::EcdsaP256 => KeyKind::Ecdsa("P-256".to_owned()),
            _ => KeyKind::Other(String::new()),
        };
        Some(self.derive(&kind, purpose)?.to_string())
    }

    /// Derives 32 hex digits for `purpose` from this key, with HKDF-SHA256.
    fn derive(&self, kind: &KeyKind, purpose: &str) -> Option<Zeroizing<String>> {
        let mut derived = Zeroizing::new([0u8; 16]);
        Hkdf::<Sha256>::new(None, &self.keying_material(kind))
            .expand(purpose.as_bytes(), derived.as_mut_slice())
            .ok()?;
        Some(Zeroizing::new(hex::encode(derived.as_slice())))
    }

    /// The secret to derive passwords from: the scalar of a P-256 key, whatever its file format,
    /// otherwise the DER.
    fn keying_material(&self, kind: &KeyKind) -> Zeroizing<Vec<u8>> {
        let scalar = match (kind, self.ec_scalar()) {
            (KeyKind::Ecdsa(curve), Some(scalar)) if curve == "P-256" => scalar,
            _ => return self.der.clone(),
        };
        // Some tools leave out leading zeros.
        let mut material = Zeroizing::new(vec![0; 32]);
        let zeros = 32_usize.saturating_sub(scalar.len());
        material.splice(zeros.., scalar.iter().copied());
        material
    }

    /// The private scalar, provided that this is a key on an elliptic curve.
    fn ec_scalar(&self) -> Option<&[u8]> {
        let sec1 = match self.encoding {
            Encoding::Pkcs8 => {
                let [_version, _algorithm, private_key, ..] = der::children(&self.der)?[..] else {
                    return None;
                };
                der::content(private_key)?
            }
            Encoding::Sec1 | Encoding::Pkcs1 => &self.der,
        };
        let [_version, scalar, ..] = der::children(sec1)?[..] else {
            return None;
        };
        der::content(scalar)
    }
}

impl fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PrivateKey(..)")
    }
}

/// Derives a password, so that it need not be stored: HKDF-SHA256 over the private scalar of an
/// identity's key, with `purpose` as info; 32 hex digits. Its digest is known without the key.
pub fn derive_password(identity: &Certificate, key: &Secret, purpose: &str) -> Secret {
    let value = key
        .expose()
        .and_then(|text| PrivateKey::parse_without_public_key(text.as_bytes()))
        .and_then(|key| key.derive(&identity.key_kind, purpose));
    let purpose = format!("password {purpose}");
    Secret::new(&identity.key_fingerprint, &purpose, value)
}

/// Whether a file contains an encrypted private key, in either format of openssl.
pub(crate) fn is_encrypted(bytes: &[u8]) -> bool {
    pem::read(bytes).is_ok_and(|blocks| blocks.iter().any(is_encrypted_key))
}

fn is_key(block: &pem::Block<'_>) -> bool {
    block.label.ends_with("PRIVATE KEY")
}

fn is_encrypted_key(block: &pem::Block<'_>) -> bool {
    is_key(block) && (block.has_headers || block.label.starts_with("ENCRYPTED"))
}
