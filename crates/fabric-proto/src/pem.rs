//! Reads and writes PEM, the text form of certificates and keys. Copies of its content are wiped.
//!
//! Go's `encoding/pem` skips a damaged block and reads the next one, and its versions disagree on
//! what is damaged. So [`read`] refuses a text unless each marker belongs to a flawless block.

use base64::prelude::{BASE64_STANDARD, Engine};
use memchr::{memchr, memchr3, memmem};
use std::ops::Range;
use zeroize::Zeroizing;

/// The number of DER bytes in a line of 64 columns.
const DER_BYTES_PER_LINE: usize = 48;

const BEGIN: &str = "-----BEGIN";
const END: &str = "-----END";
const STRAY_MARKER: &str = "it has a damaged or misplaced `BEGIN` or `END` line";

/// A PEM block: one certificate, key or revocation list.
pub struct Block<'a> {
    /// The label in the block's `BEGIN` line, such as `CERTIFICATE` or `EC PRIVATE KEY`.
    pub label: &'a str,
    /// Whether the block has lines such as `DEK-Info: …`, which only encrypted keys need.
    pub has_headers: bool,
    pub der: Zeroizing<Vec<u8>>,
    /// The byte range of the block in the text, including its `BEGIN` and `END` lines.
    pub range: Range<usize>,
}

/// Parses all PEM blocks of a text, which can have comments around them. Fails if any block is
/// damaged, with a reason that never quotes the text.
pub fn read(text: &[u8]) -> Result<Vec<Block<'_>>, &'static str> {
    let mut blocks = Vec::new();
    let mut rest = text;
    loop {
        let start = text.len() - rest.len();
        let Some(first_line) = take_line(&mut rest) else {
            return Ok(blocks);
        };
        let Some(label) = label_after(BEGIN, first_line) else {
            let is_plain_text = !has_marker(first_line);
            if is_plain_text {
                continue;
            }
            if first_line.starts_with("\u{feff}".as_bytes()) {
                return Err("it has a byte order mark (BOM)");
            }
            return Err(STRAY_MARKER);
        };

        let mut lines = Vec::new();
        loop {
            let line = take_line(&mut rest).ok_or("a block has no matching `END` line")?;
            if label_after(END, line) == Some(label) {
                break;
            }
            lines.push(line);
        }

        let is_header = |line: &[u8]| line.contains(&b':');
        let header_count = lines.iter().take_while(|line| is_header(line)).count();
        let (headers, body) = lines.split_at(header_count);
        if headers.iter().copied().any(has_marker) {
            return Err(STRAY_MARKER);
        }

        let end = text.len() - rest.len();
        blocks.push(Block {
            label,
            has_headers: !headers.is_empty(),
            der: decode_base64(body).ok_or("a block is not valid base64")?,
            range: start..end,
        });
    }
}

/// The certificates in a PEM text. Fails if there are none, or if parts of Fabric would see
/// different ones: an MSP reads only the first block, whatever its label, but TLS reads each
/// `CERTIFICATE` that has no headers.
pub fn certificates(text: &[u8]) -> Result<Vec<Block<'_>>, &'static str> {
    let mut blocks = read(text)?;
    // OpenSSL also reads labels such as `TRUSTED CERTIFICATE`, so they are rejected, not skipped.
    let is_certificate = |block: &Block<'_>| block.label.ends_with("CERTIFICATE");
    if !blocks.iter().any(is_certificate) {
        return Err("it has no `CERTIFICATE` block");
    }
    if !blocks.first().is_some_and(is_certificate) {
        return Err("its first block is not a `CERTIFICATE`");
    }
    blocks.retain(is_certificate);

    let has_nonstandard_block = blocks
        .iter()
        .any(|block| block.has_headers || block.label != "CERTIFICATE");
    if has_nonstandard_block {
        return Err("a certificate has headers, or another label than `CERTIFICATE`");
    }
    Ok(blocks)
}

/// Takes a line without the spaces at its end, like Go's `getLine`.
fn take_line<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = memchr(b'\n', rest).map_or(rest.len(), |index| index + 1);
    let (raw_line, next_lines) = rest.split_at(length);
    *rest = next_lines;
    let mut line = match raw_line {
        [] => return None,
        [line @ .., b'\r', b'\n'] | [line @ .., b'\n'] => line,
        _ => raw_line,
    };
    while let [trimmed_line @ .., b' ' | b'\t'] = line {
        line = trimmed_line;
    }
    Some(line)
}

fn label_after<'a>(marker: &str, line: &'a [u8]) -> Option<&'a str> {
    let rest = str::from_utf8(line.strip_prefix(marker.as_bytes())?).ok()?;
    let label = rest.strip_prefix(' ')?.strip_suffix("-----")?;
    let is_plain = label
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || byte == b' ');
    is_plain.then_some(label)
}

fn has_marker(line: &[u8]) -> bool {
    [BEGIN, END]
        .iter()
        .any(|marker| memmem::find(line, marker.as_bytes()).is_some())
}

fn decode_base64(lines: &[&[u8]]) -> Option<Zeroizing<Vec<u8>>> {
    let mut text = Zeroizing::new(lines.concat());
    // Spaces are rare, and searching is much faster than filtering.
    if memchr3(b' ', b'\t', b'\r', &text).is_some() {
        text.retain(|byte| !b" \t\r".contains(byte));
    }

    let max_der_length = text.len().div_ceil(4) * 3;
    let mut der = Zeroizing::new(vec![0; max_der_length]);

    let length = BASE64_STANDARD
        .decode_slice(text.as_slice(), &mut der)
        .ok()?;
    der.truncate(length);
    (length > 0).then_some(der)
}

/// Encodes `der` as a PEM block, as Go does: 64 columns, with a newline at the end. The buffer is
/// never reallocated, which would leave a copy of a key in memory.
pub fn write(label: &str, der: &[u8]) -> String {
    const CHARS_PER_LINE: usize = DER_BYTES_PER_LINE / 3 * 4;

    let begin = format!("{BEGIN} {label}-----\n");
    let end = format!("{END} {label}-----\n");
    let base64_length = der.len().div_ceil(3) * 4;
    let line_break_count = der.len().div_ceil(DER_BYTES_PER_LINE);
    let body_length = base64_length + line_break_count;
    // With the exact capacity, no reallocation leaves a copy of a private key in memory.
    let mut text = String::with_capacity(begin.len() + body_length + end.len());

    text.push_str(&begin);
    let mut line = Zeroizing::new([0; CHARS_PER_LINE]);
    for chunk in der.chunks(DER_BYTES_PER_LINE) {
        // The fallbacks are unreachable: a chunk fits into a line, and base64 is valid UTF-8.
        let length = BASE64_STANDARD
            .encode_slice(chunk, line.as_mut_slice())
            .unwrap_or(0);
        text.push_str(str::from_utf8(&line[..length]).unwrap_or_default());
        text.push('\n');
    }
    text.push_str(&end);
    text
}

/// Concatenates PEM files that have no secrets. Each starts on a new line, or Go would skip its
/// first block.
pub fn join<'a>(files: impl IntoIterator<Item = &'a [u8]>) -> Vec<u8> {
    let mut text = Vec::new();
    for file in files {
        if !text.is_empty() && !file.is_empty() && !text.ends_with(b"\n") {
            text.push(b'\n');
        }
        text.extend_from_slice(file);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: &str = "-----BEGIN CERTIFICATE-----\nAQID\n-----END CERTIFICATE-----\n";

    #[test]
    fn blocks_round_trip_without_reallocating() {
        for length in [1, 47, 48, 49, 1000] {
            let der: Vec<u8> = (0..=u8::MAX).cycle().take(length).collect();
            let text = write("PRIVATE KEY", &der);
            assert_eq!(text.len(), text.capacity());
            assert_eq!(*read(text.as_bytes()).unwrap()[0].der, der);
        }
    }

    #[test]
    fn comments_spaces_and_windows_line_endings_are_accepted() {
        for text in [
            format!("Bag Attributes\n  friendlyName: a\n-------\n{PLAIN}# end"),
            PLAIN.replace('\n', " \r\n"),
            PLAIN.replace("AQ", " A\n\n\tQ"),
            PLAIN.trim_end().to_owned(),
        ] {
            let twice = join([text.as_bytes(); 2]);
            assert_eq!(*certificates(&twice).unwrap()[1].der, [1, 2, 3], "{text}");
        }
    }

    #[test]
    fn a_block_that_readers_disagree_on_is_never_skipped() {
        for odd in [
            PLAIN.replace("CERTIFICATE", "CERTIFICATE-----BAUG-----END CERTIFICATE"),
            PLAIN.replace("CERTIFICATE", "PRIVATE KEY"),
            PLAIN.replace("CERTIFICATE", "TRUSTED CERTIFICATE"),
            PLAIN.replace("AQID", "a: b\n\nAQID"),
            PLAIN.replace("AQID", "AQ\u{c}ID"),
            PLAIN.replace("AQID\n", "AQID"),
            PLAIN.trim_end().to_owned(),
            format!(" {PLAIN}"),
            format!("\u{feff}{PLAIN}"),
        ] {
            let text = odd + PLAIN;
            assert!(certificates(text.as_bytes()).is_err(), "{text}");
        }
    }
}
