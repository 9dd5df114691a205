//! Reads the DER of a certificate. It refuses all that Go's `crypto/x509/parser.go` refuses, and
//! also the extra data that Go skips. `agreement.rs` compares the two.

use super::signature::Signature;
use super::{Fields, Issuance, KeyKind, extensions, fingerprint};
use crate::crypto::x509::der::{self, INTEGER, SEQUENCE};
use crate::crypto::x509::name::Name;
use std::collections::BTreeMap;

const VERSION: u8 = 0xa0;
const UNIQUE_IDS: [u8; 2] = [0x81, 0x82];
const EXTENSIONS: u8 = 0xa3;
const NULL: &[u8] = &[5, 0];

/// The content of a certificate, whose text is `pem`.
pub(super) fn fields(bytes: &[u8], pem: &[u8]) -> Result<Fields, String> {
    const DAMAGED: &str = "its X.509 structure is damaged";

    let [body, ..] = der::exactly::<3>(bytes).ok_or(DAMAGED)?;
    let parts = der::list(body, SEQUENCE).ok_or(DAMAGED)?;
    let mut parts = parts.as_slice();
    let version = der::optional(&mut parts, VERSION).and_then(der::content);
    let (&[serial, algorithm, issuer, validity, subject, key], mut rest) =
        parts.split_first_chunk::<6>().ok_or(DAMAGED)?;
    for tag in UNIQUE_IDS {
        der::optional(&mut rest, tag);
    }
    // Go ignores extensions before version 3, which is written as 2.
    let extensions = match (version, rest) {
        (None | Some([INTEGER, 1, 0..=2]), []) => Vec::new(),
        (Some([INTEGER, 1, 2]), [field]) => der::value(field, EXTENSIONS)
            .and_then(extensions::list)
            .ok_or("it has a damaged or duplicate extension")?,
        _ => return Err(DAMAGED.to_owned()),
    };

    let name = Name::parse(subject).ok_or("its subject is invalid")?;
    Name::parse(issuer).ok_or("its issuer is invalid")?;
    let [start, end] = der::exactly(validity).ok_or(DAMAGED)?;
    let (key_kind, public_key) = public_key(key)
        .ok_or("its public key is invalid, or of a type that Fabric does not support")?;
    let mut fields = Fields {
        pem: pem.to_vec(),
        der: bytes.to_vec(),
        key_fingerprint: fingerprint(key),
        // Go takes the last one.
        common_name: name.all("CN").pop().unwrap_or_default(),
        not_before: der::time(start).ok_or("its start date is invalid")?,
        not_after: der::time(end).ok_or("its expiry date is invalid")?,
        dns_names: Vec::new(),
        ip_addresses: Vec::new(),
        subject: subject.to_vec(),
        issuer: issuer.to_vec(),
        is_ca: false,
        subject_key_id: None,
        authority_key_id: None,
        subject_text: name.to_string(),
        units: name.all("OU"),
        key_kind,
        attributes: BTreeMap::new(),
        extended_usage: None,
        signs_certificates: true,
        is_renewal: false,
        serial: der::unsigned(serial, INTEGER)
            .ok_or("its serial number is negative or invalid")?
            .to_vec(),
        public_key: public_key.to_vec(),
        issuance: Issuance::Signed(Signature::parse(bytes, algorithm).ok_or(DAMAGED)?),
    };
    for extension in extensions {
        extension.apply(&mut fields).ok_or_else(|| {
            let oid = der::dotted(&extension.oid);
            format!("its extension {oid} is invalid or not supported")
        })?;
    }
    Ok(fields)
}

/// The type and the bits of a SubjectPublicKeyInfo. Only one encoding of each key is accepted, so
/// a key has only one fingerprint.
fn public_key(element: &[u8]) -> Option<(KeyKind, &[u8])> {
    let [algorithm, bits] = der::exactly(element)?;
    let (oid, parameters) = der::algorithm(algorithm)?;
    let bits = der::whole_bytes(bits)?;
    let kind = match oid.as_slice() {
        [1, 2, 840, 10045, 2, 1] => KeyKind::Ecdsa(curve(parameters?, bits)?.to_owned()),
        [1, 2, 840, 113_549, 1, 1, 1] => {
            let [modulus, exponent] = der::exactly(bits)?;
            let size = der::unsigned(modulus, INTEGER)?.len() * 8;
            let is_valid =
                parameters == Some(NULL) && size > 0 && der::small(exponent, INTEGER)? > 0;
            is_valid.then_some(KeyKind::Rsa(size))?
        }
        [1, 3, 101, 112] => {
            (parameters.is_none() && bits.len() == 32).then_some(KeyKind::Ed25519)?
        }
        // This is DSA, which Go parses, but uses for nothing.
        [1, 2, 840, 10040, 4, 1] => return None,
        other => KeyKind::Other(der::dotted(other)),
    };
    Some((kind, bits))
}

/// The name of a curve, if Go knows it, and the point is on it and is not compressed.
fn curve(oid: &[u8], point: &[u8]) -> Option<&'static str> {
    let (name, is_valid) = match der::oid(oid)?.as_slice() {
        [1, 3, 132, 0, 33] => ("P-224", p224::PublicKey::from_sec1_bytes(point).is_ok()),
        [1, 2, 840, 10045, 3, 1, 7] => ("P-256", p256::PublicKey::from_sec1_bytes(point).is_ok()),
        [1, 3, 132, 0, 34] => ("P-384", p384::PublicKey::from_sec1_bytes(point).is_ok()),
        [1, 3, 132, 0, 35] => ("P-521", p521::PublicKey::from_sec1_bytes(point).is_ok()),
        _ => return None,
    };
    (is_valid && point.starts_with(&[4])).then_some(name)
}
