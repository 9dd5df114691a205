//! Certificates and revocation lists in words, for reviewers.

use super::certificate::{Certificate, fingerprint};
use super::revocation_list::RevocationList;
use fabkube_fs::key_detection;
use fabric_proto::pem;

/// A description of each certificate, revocation list or other block of a PEM file, as lines of
/// text for reviewers. `None` if the bytes are not PEM.
pub fn describe(bytes: &[u8]) -> Option<String> {
    let text = str::from_utf8(bytes).ok()?;
    let blocks = pem::read(bytes).ok().filter(|blocks| !blocks.is_empty())?;

    let mut lines = Vec::new();
    let mut previous_block_end = 0;
    for (index, block) in blocks.into_iter().enumerate() {
        if index > 0 {
            lines.push(String::new());
        }
        lines.extend(comment_lines(&text[previous_block_end..block.range.start]));
        previous_block_end = block.range.end;

        if let Ok(certificate) = Certificate::parse(&bytes[block.range.clone()]) {
            lines.extend(certificate_lines(&certificate));
        } else {
            // Fabric reads a revocation list only at the start of a file.
            if block.range.start == 0
                && let Ok(crl) = RevocationList::parse(bytes)
            {
                lines.extend(crl_lines(&crl));
            } else {
                lines.push(format!("type: {}", block.label));
            }
            lines.push(format!("fingerprint: {}", fingerprint(&block.der)));
        }
    }
    lines.extend(comment_lines(&text[previous_block_end..]));

    // Mask control characters, so that a line break in a subject or SAN cannot forge a line.
    Some(
        lines
            .iter()
            .map(|line| line.replace(char::is_control, "?") + "\n")
            .collect(),
    )
}

/// Marks the text around blocks, so that it cannot pose as their description.
fn comment_lines(text: &str) -> Vec<String> {
    let text = key_detection::redact(text.trim());
    text.lines()
        .map(|line| format!("comment: {line}"))
        .collect()
}

fn certificate_lines(certificate: &Certificate) -> Vec<String> {
    let mut lines = vec![
        format!("subject: {}", certificate.subject_text),
        format!("issuer: {}", certificate.issuer_text),
    ];
    for name in certificate.sans() {
        lines.push(format!("name: {name}"));
    }
    for (name, value) in &certificate.attributes {
        lines.push(format!("attribute: {name}={value}"));
    }
    lines.push(format!("fingerprint: {}", certificate.key_fingerprint));
    lines.push(format!("serial: {}", hex::encode(&certificate.serial)));
    lines.push(format!("valid from: {}", certificate.not_before.date()));
    lines.push(format!("expires: {}", certificate.not_after.date()));
    lines.push(format!("checksum: {}", certificate.checksum()));
    lines
}

fn crl_lines(crl: &RevocationList) -> Vec<String> {
    let mut lines = vec![format!("issuer: {}", crl.issuer)];
    for serial in &crl.serials {
        lines.push(format!("revokes serial: {}", hex::encode(serial)));
    }
    lines
}
