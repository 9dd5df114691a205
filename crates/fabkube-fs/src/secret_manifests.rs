//! Finds Secrets with private keys in a file, as `fabkube render | tee all.yaml` leaves them.
//!
//! The text is not parsed, because such a file can be cut off, or mixed with messages.

use crate::key_detection::contains_private_key;
use crate::{Dir, SizeLimit};
use std::io::Read as _;
use std::path::Path;
use zeroize::Zeroizing;

/// How many bytes tell text from a binary file, such as a backup. Git reads as many.
const SAMPLE_LENGTH: u64 = 8000;

impl Dir {
    /// The line of the first Secret with a private key in a file. `None` also for a link, whose
    /// target git does not take, and for a file that this user, and thus git, cannot read.
    pub fn line_of_secret_with_key(&self, file: &Path) -> Option<u32> {
        let is_link_target = |opened_path: &Path| !opened_path.ends_with(file);
        let (_, mut opened) = self.open_for_reading(file, is_link_target).ok()??;

        let mut sample = Zeroizing::new(Vec::new());
        let mut first_bytes = opened.by_ref().take(SAMPLE_LENGTH);
        first_bytes.read_to_end(&mut sample).ok()?;
        if sample.contains(&0) && encoding_rs::Encoding::for_bom(&sample).is_none() {
            return None;
        }

        let content = sample.as_slice().chain(opened);
        let bytes = Zeroizing::new(SizeLimit::MESSAGE.read(file, content).ok()?);
        // PowerShell writes UTF-16.
        let text = Zeroizing::new(encoding_rs::UTF_8.decode(&bytes).0.into_owned());
        line_of_secret_with_key(&text)
    }
}

fn line_of_secret_with_key(text: &str) -> Option<u32> {
    let mut lines_before = 0;
    for document in text.split("\n---") {
        if let Some(index) = document.lines().position(names_secret)
            && contains_private_key(document.as_bytes())
        {
            return Some(u32::try_from(lines_before + index + 1).unwrap_or(u32::MAX));
        }
        lines_before += document.matches('\n').count() + 1;
    }
    None
}

/// Whether a line has `kind: Secret` in YAML or JSON, or is a Secret of `--secrets store`.
fn names_secret(line: &str) -> bool {
    let is_punctuation = |c: char| c.is_whitespace() || "\"':".contains(c);
    let has_kind = line.split("kind").skip(1).any(|rest| {
        let after_kind = rest
            .trim_start_matches(is_punctuation)
            .strip_prefix("Secret");
        after_kind.is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
    });
    has_kind || line.contains(r#""tls.key":""#)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine as _;
    use base64::prelude::BASE64_STANDARD;

    #[test]
    fn only_a_key_in_a_secret_is_found() {
        let pem = pem::encode(&pem::Pem::new("PRIVATE KEY", [1; 90]));
        let key = BASE64_STANDARD.encode(&pem);
        for (text, line) in [
            (
                format!("a: 1\n---\nkind: Secret\ndata: {{a: {key}}}"),
                Some(3),
            ),
            (
                format!("data:\r\n  a: {key}\r\nkind: 'Secret'\r\n"),
                Some(3),
            ),
            (
                format!(r#"{{"kind":"Secret","stringData":{{"a":{pem:?}}}}}"#),
                Some(1),
            ),
            (
                format!("kind: Secret\n---\nkind: ConfigMap\na: {key}"),
                None,
            ),
            (format!("kind: SecretStore\na: {key}"), None),
            ("kind: Secret\ndata: {password: c2VjcmV0}".to_owned(), None),
            (pem.clone(), None),
        ] {
            assert_eq!(line_of_secret_with_key(&text), line, "{text}");
        }
    }
}
