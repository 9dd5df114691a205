//! Finds a certificate and its private key among the files of their folders.

use super::Reader;
use crate::msp::folder::PemFile;
use crate::store::layout;
use crate::x509::certificate::Certificate;
use crate::x509::key::{self, KeyMatch, PrivateKey};
use fabkube_diagnostics::command::shell_quoted_path;
use fabkube_fs::SecretBytes;
use std::path::{Path, PathBuf};

/// What the store has of a certificate and its private key.
#[derive(Debug)]
pub(crate) struct StoredPair {
    /// The path of the certificate, even if it does not exist.
    pub certificate_path: PathBuf,
    pub state: PairState,
    /// The paths of the keys in the key's folder, if none matches the certificate, or the
    /// certificate is missing. Otherwise empty.
    pub unmatched_key_paths: Vec<PathBuf>,
    /// The path of an encrypted key in the key's folder, if the certificate's own key was not
    /// found.
    pub encrypted_key_path: Option<PathBuf>,
}

/// Which parts of a pair exist.
#[derive(Debug)]
pub(crate) enum PairState {
    /// The certificate does not exist, although a key may.
    Missing,
    /// The certificate exists, but no matching private key was found.
    CertificateOnly(Certificate),
    WithKey(Certificate, PrivateKey),
    /// The certificate cannot be read; the problem has been reported.
    Broken,
}

impl StoredPair {
    pub(crate) fn certificate(&self) -> Option<&Certificate> {
        match &self.state {
            PairState::CertificateOnly(certificate) | PairState::WithKey(certificate, _) => {
                Some(certificate)
            }
            PairState::Missing | PairState::Broken => None,
        }
    }

    /// The certificate's private key; `None` if it was not found.
    pub(crate) fn key(&self) -> Option<&PrivateKey> {
        match &self.state {
            PairState::WithKey(_, key) => Some(key),
            PairState::Missing | PairState::CertificateOnly(_) | PairState::Broken => None,
        }
    }

    /// The fingerprint of the certificate's public key; `None` without a readable certificate.
    pub(crate) fn key_fingerprint(&self) -> Option<String> {
        Some(self.certificate()?.key_fingerprint.clone())
    }

    /// A pair without other keys in its folder.
    pub(crate) fn new(path: PathBuf, pair: PairState) -> Self {
        Self {
            certificate_path: path,
            state: pair,
            unmatched_key_paths: Vec::new(),
            encrypted_key_path: None,
        }
    }

    pub(crate) fn is_broken(&self) -> bool {
        matches!(self.state, PairState::Broken)
    }

    /// Whether a certificate has to be generated.
    pub(crate) fn lacks_certificate(&self) -> bool {
        matches!(self.state, PairState::Missing)
    }
}

/// A file in a folder of private keys.
pub(super) struct KeyFile {
    pub path: PathBuf,
    /// The private key in the file; `None` if it has none, or only an encrypted one.
    key: Option<PrivateKey>,
    /// Whether the key needs a password, so that it is unknown which certificate it matches.
    is_encrypted: bool,
}

impl KeyFile {
    pub(super) fn parse(path: PathBuf, bytes: &SecretBytes) -> Self {
        let key = PrivateKey::parse(bytes.expose());
        Self {
            path,
            is_encrypted: key.is_none() && key::is_encrypted(bytes.expose()),
            key,
        }
    }

    /// Whether the file has a private key that certainly matches this certificate.
    pub(super) fn matches(&self, file: &CertificateFile) -> bool {
        match (&self.key, file) {
            (Some(key), (_, Ok(certificate))) => {
                key.matches_certificate(certificate) == KeyMatch::Yes
            }
            _ => false,
        }
    }
}

/// The path of a certificate, and the certificate or the reason why it cannot be read.
pub(super) type CertificateFile = (PathBuf, Result<Certificate, String>);

/// The first certificate in a file, or the reason why it cannot be read.
pub(super) fn parse_certificate(file: &PemFile) -> Result<Certificate, String> {
    file.certificate().cloned().map_err(str::to_owned)
}

/// The files in which to look for a certificate and its private key.
pub(super) struct PairFiles {
    pub certificate_file: Option<CertificateFile>,
    /// All files that may contain the certificate's key.
    pub key_files: Vec<KeyFile>,
    /// The path that a generated certificate would have.
    pub default_cert_path: PathBuf,
    /// The path that a generated private key would have.
    pub default_key_path: PathBuf,
}

impl PairFiles {
    /// Finds the pair, and reports its problems.
    pub(super) fn into_pair(self, reader: &mut Reader<'_>) -> StoredPair {
        match self.certificate_file {
            Some((path, Ok(certificate))) => {
                pair_with_matching_key(path, certificate, self.key_files)
            }
            Some((path, Err(reason))) => {
                reader.report_unreadable(&path, &reason);
                StoredPair::new(path, PairState::Broken)
            }
            None => {
                let may_hold_key = |file: &KeyFile| {
                    file.key.is_some() || file.is_encrypted || file.path == self.default_key_path
                };
                let unmatched_key_paths = self
                    .key_files
                    .into_iter()
                    .filter(may_hold_key)
                    .map(|file| file.path)
                    .collect();
                StoredPair {
                    unmatched_key_paths,
                    ..StoredPair::new(self.default_cert_path, PairState::Missing)
                }
            }
        }
    }
}

/// Finds a certificate's key among these files.
fn pair_with_matching_key(
    cert_path: PathBuf,
    certificate: Certificate,
    key_files: Vec<KeyFile>,
) -> StoredPair {
    let mut unverifiable_key = None;
    let mut encrypted_key_path = None;
    let mut unmatched_key_paths = Vec::new();
    for file in key_files {
        match file.key {
            Some(key) => match key.matches_certificate(&certificate) {
                KeyMatch::Yes => {
                    return StoredPair::new(cert_path, PairState::WithKey(certificate, key));
                }
                KeyMatch::Unknown => {
                    unverifiable_key.get_or_insert(key);
                }
                KeyMatch::No => unmatched_key_paths.push(file.path),
            },
            None if file.is_encrypted => {
                encrypted_key_path.get_or_insert(file.path);
            }
            None => {}
        }
    }

    // No key is proven to match, so fall back to one that cannot be compared with the certificate.
    match unverifiable_key {
        Some(key) => StoredPair::new(cert_path, PairState::WithKey(certificate, key)),
        None => StoredPair {
            certificate_path: cert_path,
            state: PairState::CertificateOnly(certificate),
            unmatched_key_paths,
            encrypted_key_path,
        },
    }
}

/// The remedy for an encrypted key: neither fabkube nor Fabric asks for passwords.
pub(crate) fn decryption_help(path: &Path) -> String {
    let mut decrypted_path = path.with_file_name(layout::KEY_FILE);
    if decrypted_path == path {
        decrypted_path.set_file_name("plain.key");
    }
    let path = shell_quoted_path(path.display());
    let decrypted_path = shell_quoted_path(decrypted_path.display());
    format!(
        "decrypt it with `openssl pkey -in {path} -out {decrypted_path}`, and move the encrypted \
         file out of the `crypto-config` folder"
    )
}
