//! Finds a certificate and its private key among the files of their folders.

use super::Reader;
use crate::crypto::certificate::Certificate;
use crate::crypto::key::{self, Fit, PrivateKey};
use crate::crypto::layout;
use crate::crypto::msp::PemFile;
use fabkube_model::diag::Code;
use fabkube_model::fs::SecretBytes;
use std::path::{Path, PathBuf};

/// A certificate and its private key.
#[derive(Debug)]
pub struct FoundPair {
    /// The path of the certificate, even if it does not exist.
    pub path: PathBuf,
    pub pair: Pair,
    /// Keys of other certificates in the key's folder, if its own key is not there.
    pub others: Vec<PathBuf>,
    /// An encrypted key in the key's folder, if its own key is not there.
    pub encrypted: Option<PathBuf>,
}

/// Which parts of a pair exist.
#[derive(Debug)]
pub enum Pair {
    Missing,
    /// A run was killed between the two writes, or the certificate was lost.
    Key(PrivateKey),
    Certificate(Certificate),
    Whole(Certificate, PrivateKey),
    /// A file cannot be read; the problem has been reported.
    Broken,
}

impl FoundPair {
    pub fn certificate(&self) -> Option<&Certificate> {
        match &self.pair {
            Pair::Certificate(certificate) | Pair::Whole(certificate, _) => Some(certificate),
            Pair::Missing | Pair::Key(_) | Pair::Broken => None,
        }
    }

    /// Its private key, if that is here.
    pub fn key(&self) -> Option<&PrivateKey> {
        match &self.pair {
            Pair::Whole(_, key) | Pair::Key(key) => Some(key),
            Pair::Missing | Pair::Certificate(_) | Pair::Broken => None,
        }
    }

    /// The fingerprint of its public key, from the private key or the certificate.
    pub fn fingerprint(&self) -> Option<String> {
        match &self.pair {
            Pair::Key(key) => key.fingerprint(),
            _ => self
                .certificate()
                .map(|certificate| certificate.key_fingerprint.clone()),
        }
    }

    /// A pair without other keys in its folder.
    pub fn new(path: PathBuf, pair: Pair) -> Self {
        Self {
            path,
            pair,
            others: Vec::new(),
            encrypted: None,
        }
    }

    pub fn is_broken(&self) -> bool {
        matches!(self.pair, Pair::Broken)
    }

    /// Whether a certificate has to be generated.
    pub fn lacks_certificate(&self) -> bool {
        matches!(self.pair, Pair::Missing | Pair::Key(_))
    }
}

/// A file in a folder of private keys.
pub struct KeyFile {
    pub path: PathBuf,
    /// `None` if it cannot be read as a key.
    key: Option<PrivateKey>,
    /// It needs a password, so it is unknown which certificate it matches.
    is_encrypted: bool,
}

impl KeyFile {
    pub fn read(path: PathBuf, bytes: &SecretBytes) -> Self {
        let key = PrivateKey::parse(bytes.expose());
        Self {
            path,
            is_encrypted: key.is_none() && key::is_encrypted(bytes.expose()),
            key,
        }
    }

    /// Whether it certainly matches this certificate.
    pub fn fits(&self, file: &CertificateFile) -> bool {
        match (&self.key, file) {
            (Some(key), (_, Ok(certificate))) => key.fits(certificate) == Fit::Yes,
            _ => false,
        }
    }
}

/// The path of a certificate, and the certificate or the reason why it cannot be read.
pub type CertificateFile = (PathBuf, Result<Certificate, String>);

pub fn read_file(file: &PemFile) -> Result<Certificate, String> {
    file.certificate().cloned().map_err(str::to_owned)
}

/// The files of a pair.
pub struct Parts {
    pub certificate: Option<CertificateFile>,
    /// All files that may be its key.
    pub keys: Vec<KeyFile>,
    /// The paths that a generated certificate and key would have.
    pub expected: PathBuf,
    pub key: PathBuf,
}

impl Parts {
    /// Finds the pair, and reports its problems.
    pub fn pair(self, reader: &mut Reader<'_>) -> FoundPair {
        match self.certificate {
            Some((path, Ok(certificate))) => with_key(path, certificate, self.keys),
            Some((path, Err(reason))) => {
                reader.unreadable(&path, &reason);
                FoundPair::new(path, Pair::Broken)
            }
            None => {
                let pair = key_without_certificate(self.keys, &self.key, reader);
                FoundPair::new(self.expected, pair)
            }
        }
    }
}

/// Finds a certificate's key among these files.
fn with_key(path: PathBuf, certificate: Certificate, files: Vec<KeyFile>) -> FoundPair {
    let mut unknown = None;
    let mut encrypted = None;
    let mut others = Vec::new();
    for file in files {
        match file.key {
            Some(key) => match key.fits(&certificate) {
                Fit::Yes => return FoundPair::new(path, Pair::Whole(certificate, key)),
                Fit::Unknown => unknown = unknown.or(Some(key)),
                Fit::No => others.push(file.path),
            },
            None if file.is_encrypted => encrypted = encrypted.or(Some(file.path)),
            None => {}
        }
    }
    match unknown {
        Some(key) => FoundPair::new(path, Pair::Whole(certificate, key)),
        None => FoundPair {
            path,
            pair: Pair::Certificate(certificate),
            others,
            encrypted,
        },
    }
}

/// Handles keys without a certificate: a key that can sign gets a new one; any other means that the
/// certificate was lost.
fn key_without_certificate(
    mut files: Vec<KeyFile>,
    expected: &Path,
    reader: &mut Reader<'_>,
) -> Pair {
    files.retain(|file| file.key.is_some() || file.is_encrypted || file.path == expected);
    if files.is_empty() {
        return Pair::Missing;
    }
    let index = files
        .iter()
        .position(|file| file.path == expected)
        .or((files.len() == 1).then_some(0));
    let key = index.and_then(|index| files.swap_remove(index).key);
    if let Some(key) = key.filter(|key| key.public().is_some()) {
        return Pair::Key(key);
    }
    reader.report(
        Code::FK0315,
        expected,
        "the certificate is missing, and fabkube cannot issue a new one for this private key"
            .to_owned(),
        "restore the certificate and its key from a backup; if you do not need them, move the key \
         out of the folder",
    );
    Pair::Broken
}

/// The remedy for an encrypted key: neither fabkube nor Fabric asks for passwords.
pub fn decryption_help(path: &Path) -> String {
    let mut plain = path.with_file_name(layout::KEY);
    if plain == path {
        plain.set_file_name("plain.key");
    }
    let path = path.display();
    let plain = plain.display();
    format!(
        "decrypt it with `openssl pkey -in {path} -out {plain}`, and move the encrypted file out \
         of the `crypto-config` folder"
    )
}
