//! Reads the DER of a certificate with x509-parser, and refuses what Go would refuse or read
//! differently. `agreement.rs` compares the two.

use super::signature::{OID_ED25519, Signature};
use super::{CertificateFields, Issuance, KeyKind, extensions, fingerprint};
use crate::x509::canonical::{
    FIELD_TAGS, is_canonical, is_well_formed_algorithm_identifier, unsigned_bytes,
};
use crate::x509::der::{self, INTEGER};
use crate::x509::name::Name;
use std::collections::BTreeMap;
use x509_parser::asn1_rs::{Any, FromDer, Tag};
use x509_parser::certificate::X509Certificate;
use x509_parser::public_key::RSAPublicKey;
use x509_parser::x509::SubjectPublicKeyInfo;

const VERSION: u8 = 0xa0;
const EXTENSIONS: u8 = 0xa3;

const OID_EC_PUBLIC_KEY: &str = "1.2.840.10045.2.1";
const OID_RSA: &str = "1.2.840.113549.1.1.1";
const OID_DSA: &str = "1.2.840.10040.4.1";
const UNCOMPRESSED_POINT_PREFIX: u8 = 4;

/// Parses the DER of a certificate, or returns the reason why it is refused. `pem` is only stored
/// in the result.
pub(super) fn read_fields(der: &[u8], pem: &[u8]) -> Result<CertificateFields, String> {
    const DAMAGED: &str = "its X.509 structure is damaged";

    let certificate = parse_canonical(der).ok_or(DAMAGED)?;
    let subject = Name::read(certificate.subject()).ok_or("its subject is invalid")?;
    let issuer = Name::read(certificate.issuer()).ok_or("its issuer is invalid")?;
    let serial = unsigned_bytes(certificate.raw_serial()).ok_or("its serial number is negative")?;
    let key_info = certificate.public_key();
    let key_kind = key_kind(key_info)
        .ok_or("its public key is invalid, or of a type that Fabric does not support")?;
    let signature = Signature::parse(der).ok_or(DAMAGED)?;
    if certificate.extensions_map().is_err() {
        return Err("it has a duplicate extension".to_owned());
    }

    let mut fields = CertificateFields {
        pem: pem.to_vec(),
        der: der.to_vec(),
        key_fingerprint: fingerprint(key_info.raw),
        common_name: subject.common_name,
        not_before: certificate.validity().not_before.to_datetime(),
        not_after: certificate.validity().not_after.to_datetime(),
        dns_names: Vec::new(),
        ip_addresses: Vec::new(),
        subject: certificate.subject().as_raw().to_vec(),
        issuer: certificate.issuer().as_raw().to_vec(),
        is_ca: certificate.is_ca(),
        subject_key_id: None,
        authority_key_id: None,
        subject_text: subject.text,
        issuer_text: issuer.text,
        organizational_units: subject.organizational_units,
        key_kind,
        attributes: BTreeMap::new(),
        extended_usage: None,
        // A certificate without a key usage extension has no limits.
        may_sign_certificates: true,
        is_renewal: false,
        serial: serial.to_vec(),
        public_key: key_info.subject_public_key.data.to_vec(),
        issuance: Issuance::Signed(signature),
    };

    for extension in certificate.extensions() {
        let was_read = extensions::is_valid(extension)
            && extensions::read_into(extension, &mut fields).is_some();
        if !was_read {
            let oid = &extension.oid;
            return Err(format!("its extension {oid} is invalid or not supported"));
        }
    }
    Ok(fields)
}

/// The certificate, if it is canonical and has the fields that its version allows.
fn parse_canonical(bytes: &[u8]) -> Option<X509Certificate<'_>> {
    // Each is a DER field: `[tag, length, inner tag, inner length, version - 1]`.
    const VERSION_1: &[u8] = &[VERSION, 3, INTEGER, 1, 0];
    const VERSION_2: &[u8] = &[VERSION, 3, INTEGER, 1, 1];
    const VERSION_3: &[u8] = &[VERSION, 3, INTEGER, 1, 2];

    if !is_canonical(bytes, FIELD_TAGS) {
        return None;
    }

    let (_, certificate) = X509Certificate::from_der(bytes).ok()?;
    let fields = der::children(certificate.tbs_certificate.as_ref())?;

    // Go ignores the extensions of versions before 3, so only version 3 may have any.
    let required_fields = match fields.as_slice() {
        [VERSION_3, rest @ .., extension_list @ [EXTENSIONS, ..]] => {
            if !extensions::is_list(der::content(extension_list)?) {
                return None;
            }
            rest
        }
        [VERSION_1 | VERSION_2 | VERSION_3, rest @ ..] => rest,
        without_version => without_version,
    };
    let [serial, _algorithm, _issuer, _validity, _subject, _key] = required_fields else {
        return None;
    };
    serial.starts_with(&[INTEGER]).then_some(certificate)
}

/// The type of a valid key. Only one encoding of each key is accepted, so a key has only one
/// fingerprint.
fn key_kind(key_info: &SubjectPublicKeyInfo<'_>) -> Option<KeyKind> {
    let [algorithm, _key_bits] = der::children_array(key_info.raw)?;
    if !is_well_formed_algorithm_identifier(algorithm)
        || key_info.subject_public_key.unused_bits != 0
    {
        return None;
    }

    let key_bytes: &[u8] = &key_info.subject_public_key.data;
    let parameters = key_info.algorithm.parameters.as_ref();
    match key_info.algorithm.algorithm.to_id_string().as_str() {
        OID_EC_PUBLIC_KEY => {
            let curve = curve_name(parameters?, key_bytes)?;
            Some(KeyKind::Ecdsa(curve.to_owned()))
        }
        OID_RSA => rsa_size(parameters?, key_bytes).map(KeyKind::Rsa),
        OID_ED25519 => {
            const KEY_LEN: usize = 32;
            let is_valid = parameters.is_none() && key_bytes.len() == KEY_LEN;
            is_valid.then_some(KeyKind::Ed25519)
        }
        // Go parses DSA keys, but can neither sign nor verify with them.
        OID_DSA => None,
        oid => Some(KeyKind::Other(oid.to_owned())),
    }
}

/// The size of a valid RSA key, in bits.
fn rsa_size(parameters: &Any<'_>, bits: &[u8]) -> Option<usize> {
    let (_, key) = RSAPublicKey::from_der(bits).ok()?;
    let size = unsigned_bytes(key.modulus)?.len() * 8;
    let exponent = u32::try_from(key.try_exponent().ok()?).ok()?;
    let has_null = parameters.tag() == Tag::Null && parameters.data.is_empty();
    let is_exact = is_canonical(bits, &[]) && der::child_tags(bits) == [INTEGER, INTEGER];
    (has_null && is_exact && size > 0 && exponent > 0).then_some(size)
}

/// The name of a curve, if Go knows it, and the point is on it and is not compressed.
fn curve_name(parameters: &Any<'_>, point: &[u8]) -> Option<&'static str> {
    parameters.header.assert_tag(Tag::Oid).ok()?;
    let oid = parameters.as_oid().ok()?;
    let (name, is_valid) = match oid.to_id_string().as_str() {
        "1.3.132.0.33" => ("P-224", p224::PublicKey::from_sec1_bytes(point).is_ok()),
        "1.2.840.10045.3.1.7" => ("P-256", p256::PublicKey::from_sec1_bytes(point).is_ok()),
        "1.3.132.0.34" => ("P-384", p384::PublicKey::from_sec1_bytes(point).is_ok()),
        "1.3.132.0.35" => ("P-521", p521::PublicKey::from_sec1_bytes(point).is_ok()),
        _ => return None,
    };
    (is_valid && point.starts_with(&[UNCOMPRESSED_POINT_PREFIX])).then_some(name)
}
