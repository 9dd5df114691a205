//! Encrypts and decrypts in the format of age (<https://age-encryption.org/v1>), so that `age -d`
//! opens everything without fabkube.

use age::armor::{ArmoredReader, ArmoredWriter, Format};
use age::secrecy::ExposeSecret;
use age::{DecryptError, Decryptor, EncryptError, Encryptor, ssh, x25519};
use age_core::format::{FileKey, Stanza};
use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine as _};
use fabkube_diagnostics::Stop;
use fabkube_fs::SecretBytes;
use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::str::FromStr;

/// A public key of age or SSH. It prints without the comment of an SSH key.
#[derive(Clone, Debug)]
pub enum Recipient {
    Age(x25519::Recipient),
    Ssh(Box<ssh::Recipient>),
}

impl FromStr for Recipient {
    type Err = &'static str;

    /// Parses a public key of age or SSH. The error does not repeat the text, which may be a
    /// private key.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.trim();
        text.parse()
            .map(Self::Age)
            .or_else(|_| text.parse().map(|key| Self::Ssh(Box::new(key))))
            .map_err(|_| "expected a public key: `age1…`, `ssh-ed25519 …` or `ssh-rsa …`")
    }
}

impl fmt::Display for Recipient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Age(key) => key.fmt(f),
            Self::Ssh(key) => key.fmt(f),
        }
    }
}

/// The lines of a file of age, without comments.
pub(crate) fn non_comment_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
}

/// The type of the stanza in which a sealed file confirms a list of recipients. age ignores it, but
/// the MAC of the header covers it, so only somebody who has the content can change it.
const CONFIRMATION_TAG: &str = "fabkube-recipients";

/// What a sealed file says about its list of recipients. It is only true if the file opens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Confirmation {
    /// The SHA-256 of the list, in hex.
    pub digest: String,
    /// The list itself, in a file that only owners can open; empty in all others.
    pub list: String,
}

impl age::Recipient for Confirmation {
    #[expect(
        clippy::disallowed_types,
        reason = "age dictates the set, which is empty"
    )]
    fn wrap_file_key(
        &self,
        _: &FileKey,
    ) -> Result<(Vec<Stanza>, std::collections::HashSet<String>), EncryptError> {
        let stanza = Stanza {
            tag: CONFIRMATION_TAG.to_owned(),
            args: vec![self.digest.clone()],
            body: self.list.clone().into_bytes(),
        };
        Ok((vec![stanza], [].into()))
    }
}

impl Confirmation {
    /// Reads the stanza without decrypting the file; `None` if the file has none.
    pub(crate) fn of(file: &[u8]) -> Option<Self> {
        let prefix = format!("-> {CONFIRMATION_TAG} ");
        let mut header = BufReader::new(ArmoredReader::new(file))
            .lines()
            .map_while(Result::ok)
            .take_while(|line| !line.starts_with("---"));
        let digest = header.find_map(|line| Some(line.strip_prefix(&prefix)?.to_owned()))?;
        let body: String = header.take_while(|line| !line.starts_with("->")).collect();
        let list = String::from_utf8(BASE64_STANDARD_NO_PAD.decode(body).ok()?).ok()?;
        Some(Self { digest, list })
    }
}

/// Appends the encrypted form of `plaintext` to `output`.
pub(crate) fn encrypt<W: Write>(
    recipients: &[Recipient],
    confirmation: Option<&Confirmation>,
    plaintext: &[u8],
    output: W,
) -> io::Result<W> {
    let age_recipients = recipients
        .iter()
        .map(|recipient| match recipient {
            Recipient::Age(key) => key as &dyn age::Recipient,
            Recipient::Ssh(key) => key.as_ref(),
        })
        .chain(confirmation.map(|stanza| stanza as &dyn age::Recipient));
    let encryptor = Encryptor::with_recipients(age_recipients).map_err(io::Error::other)?;
    let mut writer = encryptor.wrap_output(output)?;
    writer.write_all(plaintext)?;
    writer.finish()
}

/// Encrypts `plain` for the recipients as ASCII text, which survives git's conversion of line
/// endings.
pub(crate) fn encrypt_as_text(
    recipients: &[Recipient],
    confirmation: &Confirmation,
    plain: &[u8],
) -> Result<Vec<u8>, Stop> {
    ArmoredWriter::wrap_output(Vec::new(), Format::AsciiArmor)
        .and_then(|writer| encrypt(recipients, Some(confirmation), plain, writer)?.finish())
        .map_err(|error| Stop::Internal(format!("cannot encrypt: {error}")))
}

/// Whether a file is a valid age file, as far as that can be checked without decrypting it.
pub(crate) fn is_well_formed(file: &[u8]) -> bool {
    Decryptor::new_buffered(ArmoredReader::new(file)).is_ok()
        && io::copy(&mut ArmoredReader::new(file), &mut io::sink()).is_ok()
}

/// Why a file cannot be decrypted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecryptFailure {
    /// The file is encrypted only for other recipients.
    ForOtherRecipients,
    Damaged,
}

/// Private keys of age or SSH. They cannot be printed.
#[derive(Default)]
pub struct Identities {
    keys: Vec<Box<dyn age::Identity + Send + Sync>>,
}

impl From<x25519::Identity> for Identities {
    fn from(identity: x25519::Identity) -> Self {
        Self {
            keys: vec![Box::new(identity)],
        }
    }
}

impl Identities {
    const INVALID_KEY: &'static str = "it is not a private key of age or SSH";

    /// Adds the keys in a file of `age-keygen` or `ssh-keygen`. `ask_passphrase` is only called for
    /// an encrypted SSH key. Fails with the reason.
    pub fn add(
        &mut self,
        file_content: &[u8],
        ask_passphrase: impl FnOnce() -> Option<String>,
    ) -> Result<(), &'static str> {
        let text = str::from_utf8(file_content)
            .map_err(|_| Self::INVALID_KEY)?
            .trim_start();
        let is_ssh_key = text.starts_with("-----BEGIN");
        if is_ssh_key {
            self.add_ssh_key(text, ask_passphrase)
        } else {
            self.add_age_keys(text)
        }
    }

    fn add_age_keys(&mut self, text: &str) -> Result<(), &'static str> {
        let keys: Vec<_> = non_comment_lines(text)
            .map(x25519::Identity::from_str)
            .collect::<Result<_, _>>()
            .map_err(|_| Self::INVALID_KEY)?;
        if keys.is_empty() {
            return Err(Self::INVALID_KEY);
        }
        for key in keys {
            self.keys.push(Box::new(key));
        }
        Ok(())
    }

    fn add_ssh_key(
        &mut self,
        text: &str,
        ask_passphrase: impl FnOnce() -> Option<String>,
    ) -> Result<(), &'static str> {
        // Restore the trailing newline, which CI systems strip from variables.
        let pem_reader = text.trim_end().as_bytes().chain(b"\n".as_slice());
        let file_name = None;
        let identity =
            ssh::Identity::from_buffer(pem_reader, file_name).map_err(|_| Self::INVALID_KEY)?;
        let key = match identity {
            ssh::Identity::Unencrypted(key) => key,
            ssh::Identity::Encrypted(key) => {
                let passphrase = ask_passphrase().ok_or("it needs a passphrase, and a terminal")?;
                key.decrypt(passphrase.into())
                    .map_err(|_| "the passphrase is wrong")?
            }
            ssh::Identity::Unsupported(_) => {
                return Err("age supports only Ed25519 and RSA keys in the format of OpenSSH");
            }
        };
        self.keys.push(Box::new(ssh::Identity::from(key)));
        Ok(())
    }

    /// A reader for the decrypted content of a file. Fails if no key matches or the header is
    /// damaged. Reading fails later if the content was changed.
    pub(crate) fn reader<'f>(&self, file: &'f [u8]) -> Result<impl Read + use<'f>, DecryptFailure> {
        let keys = self.keys.iter().map(|key| &**key as &dyn age::Identity);
        Decryptor::new_buffered(ArmoredReader::new(file))
            .and_then(|decryptor| decryptor.decrypt(keys))
            .map_err(|error| match error {
                DecryptError::NoMatchingKeys => DecryptFailure::ForOtherRecipients,
                _ => DecryptFailure::Damaged,
            })
    }

    /// Decrypts a whole file. Fails if it is damaged, or encrypted for other recipients.
    pub(crate) fn decrypt(&self, file: &[u8]) -> Result<SecretBytes, DecryptFailure> {
        // The content is shorter than the file, so it never moves in memory.
        let mut plain = Vec::with_capacity(file.len());
        let read_result = self.reader(file)?.read_to_end(&mut plain);
        let plain = SecretBytes::new(plain);
        read_result.map_err(|_| DecryptFailure::Damaged)?;
        Ok(plain)
    }
}

/// A new key pair of age: the public key, and the private key as one line.
pub fn generate_identity() -> (String, SecretBytes) {
    let identity = x25519::Identity::generate();
    let line = [identity.to_string().expose_secret(), "\n"].concat();
    (
        identity.to_public().to_string(),
        SecretBytes::new(line.into_bytes()),
    )
}
