//! Certificates and revocation lists in words, for reviewers.

use super::certificate::{Certificate, without_zeros};
use sha2::{Digest, Sha256};
use x509_parser::prelude::{CertificateRevocationList, FromDer, X509Name};

/// Some lines for each block of a PEM file. `None` if the bytes are anything else.
pub(crate) fn describe(bytes: &[u8]) -> Option<String> {
    if !bytes.trim_ascii().starts_with(b"-----BEGIN ") || !bytes.trim_ascii().ends_with(b"-----") {
        return None;
    }
    let mut texts = Vec::new();
    for block in pem::parse_many(bytes).ok()? {
        let mut lines = match block.tag() {
            "CERTIFICATE" => {
                certificate(&Certificate::parse(pem::encode(&block).as_bytes()).ok()?)?
            }
            "X509 CRL" => revocations(block.contents())?,
            other => vec![format!("type: {other}")],
        };
        lines.push(format!(
            "fingerprint: sha256:{}",
            hex::encode(Sha256::digest(block.contents()))
        ));
        // A name must not be able to add lines.
        let text: String = lines
            .iter()
            .map(|line| line.replace(char::is_control, "?") + "\n")
            .collect();
        texts.push(text);
    }
    (!texts.is_empty()).then(|| texts.join("\n"))
}

fn certificate(certificate: &Certificate) -> Option<Vec<String>> {
    let (_, issuer) = X509Name::from_der(&certificate.issuer).ok()?;
    let mut lines = vec![
        format!("subject: {}", certificate.subject_text),
        format!("issuer: {issuer}"),
    ];
    lines.extend(
        certificate
            .sans()
            .iter()
            .map(|name| format!("name: {name}")),
    );
    for (name, value) in &certificate.attributes {
        lines.push(format!("attribute: {name}={value}"));
    }
    lines.push(format!("public key: {}", certificate.key_fingerprint));
    lines.push(format!("serial: {}", hex::encode(&certificate.serial)));
    lines.push(format!("valid from: {}", certificate.not_before.date()));
    lines.push(format!("expires: {}", certificate.not_after.date()));
    Some(lines)
}

fn revocations(der: &[u8]) -> Option<Vec<String>> {
    let (_, list) = CertificateRevocationList::from_der(der).ok()?;
    let mut lines = vec![format!("issuer: {}", list.issuer())];
    for entry in list.iter_revoked_certificates() {
        lines.push(format!(
            "revokes serial: {}",
            hex::encode(without_zeros(entry.raw_serial()))
        ));
    }
    Some(lines)
}
