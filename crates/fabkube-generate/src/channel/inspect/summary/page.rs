//! Lines of a summary, and the format of certificates and identities.

use crate::crypto::Certificate;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

/// The text of a summary, built line by line.
#[derive(Debug, Default)]
pub(super) struct Page(String);

impl Page {
    /// Adds an indented line. Line breaks in it are escaped, so that a file cannot imitate lines.
    pub(super) fn line(&mut self, depth: usize, text: &str) {
        self.0.push_str(&"  ".repeat(depth));
        self.0.push_str(&text.replace('\n', "\\n"));
        self.0.push('\n');
    }

    pub(super) fn text(self) -> String {
        self.0
    }
}

/// Decodes base64 from the JSON. Empty if it is invalid.
pub(super) fn bytes(value: &Value) -> Vec<u8> {
    value
        .as_str()
        .and_then(|text| STANDARD.decode(text).ok())
        .unwrap_or_default()
}

/// Describes the JSON of an identity: its MSP ID, and the subject and expiry date of its
/// certificate.
pub(super) fn identity(value: &Value) -> String {
    let msp = value["mspid"].as_str().unwrap_or_default();
    match Certificate::parse(&bytes(&value["id_bytes"])) {
        Ok(certificate) => format!(
            "{msp}, {}, expires {}",
            certificate.subject_text,
            certificate.not_after.date()
        ),
        Err(_) => format!("{msp}, without a certificate"),
    }
}
