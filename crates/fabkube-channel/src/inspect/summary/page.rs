//! Lines of a summary, and the format of certificates and identities.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fabkube_crypto::Certificate;
use serde_json::Value;
use sha2::{Digest, Sha256};

/// How far a line is indented.
#[derive(Clone, Copy)]
pub(super) enum Level {
    Heading,
    Item,
    Detail,
}

/// The text of a summary, built line by line.
#[derive(Debug, Default)]
pub(super) struct Page(String);

impl Page {
    /// Adds an indented line. Line breaks in it are escaped, so that a file cannot imitate lines.
    pub(super) fn add_line(&mut self, level: Level, text: &str) {
        self.0.push_str(match level {
            Level::Heading => "",
            Level::Item => "  ",
            Level::Detail => "    ",
        });
        self.0.push_str(&text.replace('\n', "\\n"));
        self.0.push('\n');
    }

    pub(super) fn add_heading(&mut self, text: &str) {
        self.add_line(Level::Heading, text);
    }

    pub(super) fn add_item(&mut self, text: &str) {
        self.add_line(Level::Item, text);
    }

    pub(super) fn add_detail(&mut self, text: &str) {
        self.add_line(Level::Detail, text);
    }

    pub(super) fn add_blank_line(&mut self) {
        self.0.push('\n');
    }

    pub(super) fn into_text(self) -> String {
        self.0
    }
}

/// Decodes base64 from the JSON. Empty if it is invalid.
pub(crate) fn json_bytes(value: &Value) -> Vec<u8> {
    value
        .as_str()
        .and_then(|text| STANDARD.decode(text).ok())
        .unwrap_or_default()
}

/// Describes the JSON of an identity: its MSP ID, and the subject and expiry date of its
/// certificate.
pub(super) fn describe_identity(value: &Value) -> String {
    let msp = value["mspid"].as_str().unwrap_or_default();
    match Certificate::parse(&json_bytes(&value["id_bytes"])) {
        Ok(certificate) => format!(
            "{msp}, {}, expires {}",
            certificate.subject_text,
            certificate.not_after.date()
        ),
        Err(_) => format!("{msp}, without a certificate"),
    }
}

/// A certificate's common name, in quotes if it could pose as a fingerprint.
pub(super) fn display_name(certificate: &Certificate) -> String {
    let name = &certificate.common_name;
    if name.contains(':') {
        format!("{name:?}")
    } else {
        name.clone()
    }
}

/// Identifies a certificate for people: the first 128 bits of the key fingerprint that `export` and
/// `import` print, and the certificate's checksum.
pub(super) fn fingerprint_and_checksum(certificate: &Certificate) -> String {
    let short_fingerprint = &certificate.key_fingerprint[.."sha256:".len() + 32];
    format!("{short_fingerprint}…, checksum {}", certificate.checksum())
}

/// A short digest: `sha256:`, the first 128 bits of the SHA-256 in hex, and `…`. With fewer, an
/// attacker could forge a matching certificate.
pub(crate) fn short_digest(bytes: &[u8]) -> String {
    format!("sha256:{}…", &hex::encode(Sha256::digest(bytes))[..32])
}
