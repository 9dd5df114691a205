//! Reads and writes PEM blocks. Unlike the `pem` crate, it wipes all copies of secrets.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

/// Bytes of DER in a line of 64 columns.
const LINE: usize = 48;

/// A PEM block as Go writes it: 64 columns, with a newline at the end. The buffer is never
/// reallocated, which would leave a copy.
pub(crate) fn write(label: &str, der: &[u8]) -> String {
    let begin = format!("-----BEGIN {label}-----\n");
    let end = format!("-----END {label}-----\n");
    let body = der.len().div_ceil(3) * 4 + der.len().div_ceil(LINE);
    let mut text = String::with_capacity(begin.len() + body + end.len());
    text.push_str(&begin);
    let mut line = Zeroizing::new([0; LINE / 3 * 4]);
    for part in der.chunks(LINE) {
        // Neither can fail: a part fits into a line, and base64 is ASCII.
        let length = STANDARD
            .encode_slice(part, line.as_mut_slice())
            .unwrap_or(0);
        text.push_str(str::from_utf8(&line[..length]).unwrap_or_default());
        text.push('\n');
    }
    text.push_str(&end);
    text
}

/// The content of the first `CERTIFICATE` block, or the reason why it cannot be read.
pub(crate) fn first_certificate(bytes: &[u8]) -> Result<Vec<u8>, String> {
    if let Some(der) = read_single_certificate(bytes) {
        return Ok(der);
    }
    let blocks = pem::parse_many(bytes).map_err(|e| format!("it is not a PEM file: {e}"))?;
    let block = blocks
        .into_iter()
        .find(|block| block.tag() == "CERTIFICATE")
        .ok_or("it has no `CERTIFICATE` block")?;
    Ok(block.into_contents())
}

/// The DER of a file that has one certificate as [`write`] writes it, and nothing else. Almost all
/// files are like this, and the `pem` crate needs longer for them than parsing X.509 does.
fn read_single_certificate(bytes: &[u8]) -> Option<Vec<u8>> {
    let rest = str::from_utf8(bytes)
        .ok()?
        .strip_prefix("-----BEGIN CERTIFICATE-----\n")?;
    let body = rest.strip_suffix("-----END CERTIFICATE-----\n")?;
    STANDARD.decode(body.lines().collect::<String>()).ok()
}

pub(crate) struct Block<'t> {
    /// `PRIVATE KEY`.
    pub label: &'t str,
    pub is_encrypted: bool,
    pub der: Zeroizing<Vec<u8>>,
}

/// The first block of a text with a wanted label, with lines of any length. `None` if there is none
/// or it is damaged.
pub(crate) fn find(text: &str, is_wanted: impl Fn(&str) -> bool) -> Option<Block<'_>> {
    let mut rest = text;
    loop {
        let (label, after) = rest.split_once("-----BEGIN ")?.1.split_once("-----")?;
        let (body, after) = after.split_once(&format!("-----END {label}-----"))?;
        if is_wanted(label) {
            let mut is_encrypted = false;
            let mut base64 = Zeroizing::new(Vec::with_capacity(body.len()));
            for line in body.lines() {
                // Only headers have a colon.
                if line.contains(':') {
                    is_encrypted |= line.starts_with("DEK-Info");
                } else {
                    base64.extend_from_slice(line.as_bytes());
                }
            }
            base64.retain(|byte| !byte.is_ascii_whitespace());
            let mut der = Zeroizing::new(vec![0; base64.len().div_ceil(4) * 3]);
            let length = STANDARD.decode_slice(base64.as_slice(), &mut der).ok()?;
            der.truncate(length);
            return Some(Block {
                label,
                is_encrypted,
                der,
            });
        }
        rest = after;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pem_output_matches_the_pem_crate_and_round_trips() {
        for length in [0, 1, 47, 48, 49, 96, 138, 1000] {
            let der: Vec<u8> = (0..=u8::MAX).cycle().take(length).collect();
            let text = write("PRIVATE KEY", &der);
            let config = pem::EncodeConfig::new().set_line_ending(pem::LineEnding::LF);
            assert_eq!(
                text,
                pem::encode_config(&pem::Pem::new("PRIVATE KEY", der.as_slice()), config),
                "{length}"
            );
            assert_eq!(text.len(), text.capacity());
            assert_eq!(
                *find(&text, |label| label == "PRIVATE KEY").unwrap().der,
                der
            );
        }
    }

    #[test]
    fn pem_block_is_found_after_others_and_in_any_format() {
        let text = "a note\n-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n\
                    -----END EC PARAMETERS-----\n-----BEGIN EC PRIVATE KEY-----\r\nAQ\r\n ID\r\n\
                    -----END EC PRIVATE KEY-----\r\n";
        let block = find(text, |label| label.ends_with("PRIVATE KEY")).unwrap();
        assert_eq!(
            (block.label, block.is_encrypted, block.der.as_slice()),
            ("EC PRIVATE KEY", false, [1, 2, 3].as_slice())
        );
        let encrypted = text.replace(
            "\nAQ",
            "\nProc-Type: 4,ENCRYPTED\r\nDEK-Info: AES-256-CBC,00\r\n\r\nAQ",
        );
        assert!(
            find(&encrypted, |label| label == "EC PRIVATE KEY")
                .unwrap()
                .is_encrypted
        );
        assert!(
            find(&text.replace("END EC PRIVATE", "END"), |label| label
                == "EC PRIVATE KEY")
            .is_none()
        );
        assert!(find(&text.replace("AQ", "A!"), |label| label == "EC PRIVATE KEY").is_none());
    }
}
