//! The client certificate with which Prometheus and fabkube read the metrics of an org's nodes. Like
//! a password, it is derived from a stored key, so a project has nothing more to keep or to seal.

use super::certificate::Certificate;
use super::key::derive_password;
use super::secret::Secret;
use fabric_proto::pem;
use p256::ecdsa::signature::Signer;
use p256::ecdsa::{DerSignature, SigningKey};
use p256::pkcs8::{EncodePrivateKey, LineEnding};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyIdMethod, KeyUsagePurpose,
};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

/// A key pair for Prometheus, and a CA that has issued nothing else. The certificates are
/// [`Secret`]s too, because only a holder of the stored key can compute them.
#[derive(Debug)]
pub struct PrometheusIdentity {
    pub ca: Secret,
    pub certificate: Secret,
    pub key: Secret,
}

impl PrometheusIdentity {
    /// Derives the identity from the TLS key pair of a node. The result is always the same, and
    /// reveals nothing about that key.
    pub fn derive(certificate: &Certificate, key: &Secret) -> Self {
        let derive_key = |purpose| DerivedKey::new(&derive_password(certificate, key, purpose));
        let keys = derive_key("prometheus ca").zip(derive_key("prometheus client"));
        let [ca, client, client_key] = keys
            .and_then(|(ca_key, client_key)| issue(&ca_key, &client_key))
            .map_or([None, None, None], |texts| texts.map(Some));

        let secret = |purpose, value| Secret::new(&certificate.key_fingerprint, purpose, value);
        Self {
            ca: secret("prometheus ca", ca),
            certificate: secret("prometheus certificate", client),
            key: secret("prometheus key", client_key),
        }
    }
}

/// A P-256 key whose signatures need no randomness (RFC 6979), unlike those of ring.
struct DerivedKey {
    private: SigningKey,
    public: Box<[u8]>,
}

impl DerivedKey {
    /// `None` if the value of `seed` is unknown.
    fn new(seed: &Secret) -> Option<Self> {
        let private = SigningKey::from_bytes(&Sha256::digest(seed.expose()?)).ok()?;
        let public = private.verifying_key().to_encoded_point(false).to_bytes();
        Some(Self { private, public })
    }

    /// The parameters of a certificate for this key. It does not expire, because it ends with the
    /// key that it is derived from.
    fn params(&self, common_name: &str, serial: u64) -> CertificateParams {
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        params
            .distinguished_name
            .push(DnType::CommonName, common_name);
        params.serial_number = Some(serial.into());
        params.not_before = rcgen::date_time_ymd(2020, 1, 1);
        params.not_after = rcgen::date_time_ymd(9999, 12, 31);
        params.key_identifier_method =
            KeyIdMethod::PreSpecified(Sha256::digest(&self.public).to_vec());
        params
    }
}

impl rcgen::PublicKeyData for DerivedKey {
    fn der_bytes(&self) -> &[u8] {
        &self.public
    }

    fn algorithm(&self) -> &'static rcgen::SignatureAlgorithm {
        &rcgen::PKCS_ECDSA_P256_SHA256
    }
}

impl rcgen::SigningKey for DerivedKey {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        let signature: DerSignature = self.private.sign(message);
        Ok(signature.as_bytes().to_vec())
    }
}

/// The CA's certificate, the client's certificate and the client's key, as PEM.
fn issue(ca_key: &DerivedKey, client_key: &DerivedKey) -> Option<[Zeroizing<String>; 3]> {
    let mut ca_params = ca_key.params("CA of Prometheus", 1);
    ca_params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    ca_params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    let ca = ca_params.self_signed(ca_key).ok()?;

    let mut params = client_key.params("Prometheus", 2);
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    let client = params
        .signed_by(client_key, &rcgen::Issuer::new(ca_params, ca_key))
        .ok()?;

    Some([
        pem::write("CERTIFICATE", ca.der()).into(),
        pem::write("CERTIFICATE", client.der()).into(),
        client_key.private.to_pkcs8_pem(LineEnding::LF).ok()?,
    ])
}
