//! Issues certificates, with rcgen. Only this module of `crypto` reads the clock.

use super::certificate::{Attributes, Certificate};
use super::der;
use super::key::signer::{RingSigner, fill_random};
use super::key::{PrivateKey, PublicKey};
use super::profile::{CertProfile, MIN_CA_LIFETIME, Purpose};
use fabkube_diagnostics::Stop;
use fabric_proto::pem;
use rcgen::string::{Ia5String, PrintableString};
use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, CustomExtension,
    DistinguishedName, DnValue, ExtendedKeyUsagePurpose, IsCa, KeyIdMethod, KeyUsagePurpose,
    RevokedCertParams, SanType, SerialNumber,
};
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::net::IpAddr;
use time::OffsetDateTime;

pub(crate) use fabkube_project::clock::now;

const BASIC_CONSTRAINTS: &[u64] = &[2, 5, 29, 19];

/// In a revocation list, the issuer follows the version and the algorithm.
const CRL_ISSUER_INDEX: usize = 2;
/// In a certificate, the issuer follows the version, the serial and the algorithm. Fabric reads no
/// version 1, which lacks the first.
const CERTIFICATE_ISSUER_INDEX: usize = 3;

/// The start date of a certificate that is issued at `now`: the nearest minute, minus five minutes
/// for clocks that are behind.
fn backdated_start(now: OffsetDateTime) -> OffsetDateTime {
    let seconds = (now.unix_timestamp() + 30).div_euclid(60) * 60 - 5 * 60;
    OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(now)
}

/// Issues the self-signed certificate of a root CA with this key.
pub(crate) fn root_ca(
    profile: &CertProfile,
    key: &PrivateKey,
    now: OffsetDateTime,
) -> Result<Certificate, Stop> {
    let (Some(signer), Some(public_key)) = (RingSigner::from_key(key), key.public_key()) else {
        return Err(Stop::Internal(
            "a CA was planned with a key that cannot sign".to_owned(),
        ));
    };
    let params =
        certificate_params(profile, public_key, backdated_start(now)).map_err(Stop::Internal)?;
    // Given only a public key, rcgen leaves the signature empty.
    let unsigned = params.self_signed(public_key).map_err(issuance_error)?;
    let issuer_override = None;
    let pem = finish_certificate(Some(&signer), unsigned.der(), issuer_override)?;
    Certificate::parse(pem.as_bytes()).map_err(Stop::Internal)
}

/// Checks that a certificate can contain the values of the profile.
pub(crate) fn check_profile(profile: &CertProfile) -> Result<(), String> {
    distinguished_name(profile)?;
    subject_alt_names(profile).map(drop)
}

/// A CA with its private key opened, which can issue and revoke certificates.
pub(crate) struct Issuer {
    /// The CA for rcgen, with only its public key. rcgen leaves signatures empty, and `signer` adds
    /// them.
    pub rcgen_issuer: rcgen::Issuer<'static, PublicKey>,
    pub signer: RingSigner,
    pub certificate: Certificate,
}

impl Issuer {
    /// Opens a CA, or returns the reason why it cannot issue.
    pub(crate) fn new(certificate: &Certificate, key: &PrivateKey) -> Result<Self, String> {
        let (signer, public_key) = RingSigner::from_key(key).zip(key.public_key()).ok_or(
            "the CA's key is not ECDSA (P-256, P-384), Ed25519 or RSA (2048 to 4096 bits)",
        )?;

        let mut params = CertificateParams::default();
        let subject_key_id = certificate
            .subject_key_id
            .clone()
            .unwrap_or_else(|| key_id(public_key));
        params.key_identifier_method = KeyIdMethod::PreSpecified(subject_key_id);
        // Given only a public key, rcgen leaves signatures empty; `signer` adds them afterwards.
        let rcgen_issuer = rcgen::Issuer::new(params, public_key.clone());
        Ok(Self {
            rcgen_issuer,
            signer,
            certificate: certificate.clone(),
        })
    }

    /// Issues and signs a certificate with this profile for a public key.
    pub(crate) fn issue(
        &self,
        profile: &CertProfile,
        key: &PublicKey,
        now: OffsetDateTime,
    ) -> Result<Certificate, Stop> {
        let ca = &self.certificate;
        let params = leaf_params(ca, profile, key, now)?;
        let unsigned = params
            .signed_by(key, &self.rcgen_issuer)
            .map_err(issuance_error)?;
        let text = finish_certificate(Some(&self.signer), unsigned.der(), Some(&ca.subject))?;
        Certificate::parse(text.as_bytes()).map_err(Stop::Internal)
    }

    /// A revocation list with these serial numbers, as PEM.
    pub(crate) fn issue_revocation_list(
        &self,
        serials: &BTreeSet<Vec<u8>>,
        now: OffsetDateTime,
    ) -> Result<String, Stop> {
        let ca = &self.certificate;
        let revoked_certs = serials.iter().map(|serial| RevokedCertParams {
            serial_number: SerialNumber::from_slice(serial),
            revocation_time: now,
            reason_code: None,
            invalidity_date: None,
        });
        let params = CertificateRevocationListParams {
            this_update: now,
            // Fabric ignores the dates of a CRL, so any future date will do.
            next_update: now + MIN_CA_LIFETIME,
            // CRL numbers must increase, which the time does without a stored counter.
            crl_number: now.unix_timestamp().unsigned_abs().into(),
            issuing_distribution_point: None,
            revoked_certs: revoked_certs.collect(),
            key_identifier_method: KeyIdMethod::PreSpecified(
                ca.subject_key_id.clone().unwrap_or_default(),
            ),
        };

        // rcgen leaves the signature empty, and writes a placeholder for the issuer's name.
        let unsigned = params
            .signed_by(&self.rcgen_issuer)
            .map_err(issuance_error)?;
        let parse_error = || Stop::Internal("a new revocation list cannot be parsed".to_owned());
        let [to_be_signed, algorithm, _signature] =
            der::children_array(unsigned.der()).ok_or_else(parse_error)?;
        let to_be_signed =
            replace_field(to_be_signed, CRL_ISSUER_INDEX, &ca.subject).ok_or_else(parse_error)?;
        sign_to_pem("X509 CRL", &self.signer, &to_be_signed, algorithm)
    }
}

/// The certificate that a CA would issue for this key, without opening the CA's key.
pub(crate) fn preview_certificate(
    ca: &Certificate,
    profile: &CertProfile,
    key: &PublicKey,
    now: OffsetDateTime,
) -> Result<Certificate, Stop> {
    let blank = leaf_params(ca, profile, key, now)?
        .self_signed(key)
        .map_err(issuance_error)?;
    let unsigned = finish_certificate(None, blank.der(), Some(&ca.subject))?;
    Certificate::planned(unsigned.as_bytes(), ca).map_err(Stop::Internal)
}

fn leaf_start(ca: &Certificate, profile: &CertProfile, now: OffsetDateTime) -> OffsetDateTime {
    let start = profile.start.unwrap_or_else(|| backdated_start(now));
    // Fabric verifies a chain as of the start date of the leaf, so the CA must be valid then.
    start.max(ca.not_before)
}

/// The end of a certificate that `ca` issues at `now`, unless the CA ends earlier.
pub(crate) fn leaf_end(
    ca: &Certificate,
    profile: &CertProfile,
    now: OffsetDateTime,
) -> OffsetDateTime {
    leaf_start(ca, profile, now) + profile.lifetime
}

fn leaf_params(
    ca: &Certificate,
    profile: &CertProfile,
    key: &PublicKey,
    now: OffsetDateTime,
) -> Result<CertificateParams, Stop> {
    let valid_from = leaf_start(ca, profile, now);
    let mut params = certificate_params(profile, key, valid_from).map_err(Stop::Internal)?;
    // A certificate must not outlive its CA. An already expired CA is reported elsewhere.
    if ca.not_after > now {
        params.not_after = params.not_after.min(ca.not_after);
    }
    params.use_authority_key_identifier_extension = true;
    Ok(params)
}

/// Leaves the signature empty while rcgen writes a certificate. The real one follows later, because
/// rcgen cannot copy every issuer's name: it keeps one value per attribute type, and one attribute
/// per RDN.
impl rcgen::SigningKey for PublicKey {
    fn sign(&self, _: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        Ok(Vec::new())
    }
}

/// Adds the issuer's name, and the signature if there is a signer, and returns the certificate as
/// PEM.
fn finish_certificate(
    signer: Option<&RingSigner>,
    unsigned_der: &[u8],
    issuer_override: Option<&[u8]>,
) -> Result<String, Stop> {
    let parse_error = || Stop::Internal("a new certificate cannot be parsed".to_owned());
    let [to_be_signed, algorithm, empty_signature] =
        der::children_array(unsigned_der).ok_or_else(parse_error)?;
    let to_be_signed = match issuer_override {
        None => to_be_signed.to_vec(),
        Some(issuer_name) => replace_field(to_be_signed, CERTIFICATE_ISSUER_INDEX, issuer_name)
            .ok_or_else(parse_error)?,
    };

    let Some(signer) = signer else {
        // A certificate that is only planned keeps its empty signature.
        let der = der::sequence(&[&to_be_signed, algorithm, empty_signature]);
        return Ok(pem::write("CERTIFICATE", &der));
    };
    sign_to_pem("CERTIFICATE", signer, &to_be_signed, algorithm)
}

/// A copy of a DER sequence with `value` as one of its fields; `None` if it has no such field.
fn replace_field(sequence: &[u8], index: usize, value: &[u8]) -> Option<Vec<u8>> {
    let mut fields = der::children(sequence)?;
    *fields.get_mut(index)? = value;
    Some(der::sequence(&fields))
}

/// Signs the DER of a certificate's or a revocation list's contents, and returns the result as a
/// PEM block with this label.
pub(crate) fn sign_to_pem(
    label: &str,
    signer: &RingSigner,
    to_be_signed: &[u8],
    algorithm: &[u8],
) -> Result<String, Stop> {
    let signature = der::bit_string(&signer.sign(to_be_signed)?);
    let der = der::sequence(&[to_be_signed, algorithm, &signature]);
    Ok(pem::write(label, &der))
}

/// The key identifier as Fabric computes it: all 32 bytes.
fn key_id(key: &PublicKey) -> Vec<u8> {
    Sha256::digest(&key.bytes).to_vec()
}

fn issuance_error(error: impl std::fmt::Display) -> Stop {
    Stop::Internal(format!("could not issue a certificate: {error}"))
}

fn certificate_params(
    profile: &CertProfile,
    key: &PublicKey,
    not_before: OffsetDateTime,
) -> Result<CertificateParams, String> {
    use ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
    use KeyUsagePurpose::{CrlSign, DigitalSignature, KeyCertSign, KeyEncipherment};

    let mut params = CertificateParams::default();
    params.serial_number = Some(random_serial()?);
    params.not_before = not_before;
    params.not_after = not_before + profile.lifetime;
    params.distinguished_name = distinguished_name(profile)?;
    params.subject_alt_names = subject_alt_names(profile)?;
    params.key_identifier_method = KeyIdMethod::PreSpecified(key_id(key));
    params.key_usages = match profile.purpose {
        Purpose::Authority => vec![DigitalSignature, KeyEncipherment, KeyCertSign, CrlSign],
        Purpose::Identity => vec![DigitalSignature],
        Purpose::Tls => vec![DigitalSignature, KeyEncipherment],
    };
    params.extended_key_usages = match profile.purpose {
        Purpose::Authority => vec![ClientAuth, ServerAuth],
        Purpose::Identity => vec![],
        Purpose::Tls => vec![ServerAuth, ClientAuth],
    };

    if profile.purpose == Purpose::Authority {
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    } else {
        // Write CA:FALSE by hand, as an empty sequence. rcgen would also add a subject key
        // identifier, which cryptogen's leaf certificates do not have.
        let mut not_ca_constraint =
            CustomExtension::from_oid_content(BASIC_CONSTRAINTS, der::sequence(&[]));
        not_ca_constraint.set_criticality(true);
        params.custom_extensions.push(not_ca_constraint);
    }

    if !profile.attributes.is_empty() {
        let attrs = profile.attributes.clone();
        let json = serde_json::to_vec(&Attributes { attrs }).map_err(|error| error.to_string())?;
        let extension = CustomExtension::from_oid_content(&Attributes::OID, json);
        params.custom_extensions.push(extension);
    }
    Ok(params)
}

fn random_serial() -> Result<SerialNumber, String> {
    let mut serial = [0u8; 16];
    fill_random(&mut serial).map_err(|error| error.to_string())?;
    // The leading bits `01` make the number positive, and always 16 bytes long.
    serial[0] = (serial[0] & 0b0111_1111) | 0b0100_0000;
    Ok(SerialNumber::from_slice(&serial))
}

fn distinguished_name(profile: &CertProfile) -> Result<DistinguishedName, String> {
    let mut name = DistinguishedName::new();
    for (attribute, value) in &profile.subject {
        if value.chars().any(char::is_control) {
            return Err(format!("{value:?} contains a control character"));
        }
        // Like Go: PrintableString if it allows every character, otherwise UTF8String.
        let value = match PrintableString::try_from(value.as_str()) {
            Ok(printable) => DnValue::PrintableString(printable),
            Err(_) => DnValue::Utf8String(value.clone()),
        };
        name.push(attribute.clone(), value);
    }
    Ok(name)
}

fn subject_alt_names(profile: &CertProfile) -> Result<Vec<SanType>, String> {
    profile.sans.iter().map(|san| parse_san(san)).collect()
}

fn parse_san(san: &str) -> Result<SanType, String> {
    if let Ok(address) = san.parse::<IpAddr>() {
        return Ok(SanType::IpAddress(address));
    }
    Ia5String::try_from(san).map(SanType::DnsName).map_err(|_| {
        format!("`{san}` contains characters that a certificate does not allow in DNS names")
    })
}

#[cfg(test)]
mod tests;
