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
    pub fn fits(&self, certificate: &Certificate) -> bool {
        self.key
            .as_ref()
            .is_some_and(|key| key.fits(certificate) == Fit::Yes)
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
        let Parts {
            certificate,
            keys,
            expected,
            key,
        } = self;
        let path = certificate
            .as_ref()
            .map_or(expected, |(path, _)| path.clone());
        let mut others = Vec::new();
        let encrypted = keys
            .iter()
            .find(|file| file.is_encrypted)
            .map(|file| file.path.clone());
        let pair = match certificate {
            Some((_, Ok(certificate))) => with_key(certificate, keys, &mut others),
            Some((path, Err(reason))) => {
                reader.unreadable(&path, &reason);
                Pair::Broken
            }
            None => key_without_certificate(keys, &key, reader),
        };
        let encrypted = encrypted.filter(|_| matches!(pair, Pair::Certificate(_)));
        FoundPair {
            path,
            pair,
            others,
            encrypted,
        }
    }
}

/// Finds a certificate's key among these files. If there is none, the paths of other certificates'
/// keys go into `others`.
fn with_key(certificate: Certificate, files: Vec<KeyFile>, others: &mut Vec<PathBuf>) -> Pair {
    let mut unknown = None;
    let mut of_others = Vec::new();
    for KeyFile { path, key, .. } in files {
        let Some(key) = key else { continue };
        match key.fits(&certificate) {
            Fit::Yes => return Pair::Whole(certificate, key),
            Fit::Unknown => unknown = unknown.or(Some(key)),
            Fit::No => of_others.push(path),
        }
    }
    match unknown {
        Some(key) => Pair::Whole(certificate, key),
        None => {
            *others = of_others;
            Pair::Certificate(certificate)
        }
    }
}

/// Handles keys without a certificate: a key that can sign gets a new one; any other means that the
/// certificate was lost.
fn key_without_certificate(files: Vec<KeyFile>, expected: &Path, reader: &mut Reader<'_>) -> Pair {
    let is_key = |file: &KeyFile| file.key.is_some() || file.is_encrypted || file.path == expected;
    let mut files: Vec<KeyFile> = files.into_iter().filter(is_key).collect();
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
    let plain = path.with_file_name(layout::KEY);
    let plain = if plain == path {
        path.with_file_name("plain.key")
    } else {
        plain
    };
    let (path, plain) = (path.display(), plain.display());
    format!(
        "decrypt it with `openssl pkey -in {path} -out {plain}`, and move the encrypted file out \
         of the `crypto-config` folder"
    )
}
