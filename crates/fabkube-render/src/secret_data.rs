//! The data of a Secret. Its values keep their types until the Secret is printed.

use crate::supplied::{SuppliedValues, has_encoded_placeholder, placeholders};
use crate::{Manifest, REDACTED_PREFIX};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_yaml::{Mapping, Value};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use zeroize::Zeroizing;

const DATA: &str = "data";
const STRING_DATA: &str = "stringData";

/// The entries of a Secret's `data` and then of its `stringData`, each known to be public or
/// private. The type has no `Debug` or `Display`, so that it cannot be printed by accident.
#[derive(Clone, Default)]
pub(crate) struct SecretData {
    entries: Vec<Entry>,
    /// The total size of the values in bytes, with placeholders instead of private keys.
    pub size: usize,
}

#[derive(Clone)]
struct Entry {
    /// The field of the Secret that has this entry: [`DATA`] or [`STRING_DATA`].
    field: &'static str,
    key: String,
    value: SecretValue,
}

#[derive(Clone)]
enum SecretValue {
    /// A value that fabkube knows to be public, such as a certificate, in base64.
    Public(String),
    /// A key, a password, or whatever else a template has written.
    Private {
        /// The text for redacted manifests. It is the same with and without private keys.
        redacted: String,
        /// The real value, encoded as its field requires; `None` if a private key is unavailable.
        real: Option<Zeroizing<String>>,
        /// Whether the value is exactly one that fabkube has supplied.
        is_one_placeholder: bool,
    },
}

impl SecretData {
    /// Takes the data out of a rendered Secret, or returns why Kubernetes would refuse it. With
    /// `salt`, the manifests alone are not enough to guess a password from its digest.
    pub(crate) fn take_from(
        secret: &mut Mapping,
        supplied: &SuppliedValues,
        salt: &[u8],
    ) -> Result<Self, String> {
        let mut entries = Vec::new();
        let mut size = 0;
        for field in [DATA, STRING_DATA] {
            let map = match secret.shift_remove(field) {
                None | Some(Value::Null) => continue,
                Some(Value::Mapping(map)) => map,
                Some(_) => return Err(format!("its `{field}` is not a map")),
            };
            for (key, value) in map {
                let key = key.as_str().unwrap_or_default().to_owned();
                let mut text = match value {
                    Value::String(text) => text,
                    Value::Null => String::new(),
                    _ => return Err(format!("`{key}` in its `{field}` is not a string")),
                };
                let is_public = field == DATA && supplied.is_public(&key, &text);
                for file in supplied.binary_files_in(&text) {
                    text = text.replace(&file.placeholder, file.base64());
                }
                size += text.len();
                let value = if is_public {
                    SecretValue::Public(text)
                } else {
                    SecretValue::private(field, &key, &text, supplied, salt)?
                };
                entries.push(Entry { field, key, value });
            }
        }
        Ok(Self { entries, size })
    }

    /// The Secret's public files, by key. The content is `None` for a certificate that is derived
    /// from a private key, because manifests must not depend on whether that key is available.
    pub(crate) fn public_files(&self) -> BTreeMap<&str, Option<Vec<u8>>> {
        let mut files = BTreeMap::new();
        for Entry { key, value, .. } in &self.entries {
            let content = match value {
                SecretValue::Public(encoded) => BASE64_STANDARD.decode(encoded).ok(),
                // A user's template could bundle a key with the certificate.
                SecretValue::Private {
                    is_one_placeholder: true,
                    ..
                } if key.rsplit('.').next() == Some("crt") => None,
                SecretValue::Private { .. } => continue,
            };
            files.insert(key.as_str(), content);
        }
        files
    }

    /// Appends the entries with their real values to `secret`. Fails if a private key is
    /// unavailable.
    pub(crate) fn reveal(&self, secret: &mut Manifest) -> Result<(), Problem> {
        for field in [DATA, STRING_DATA] {
            let mut map = Mapping::new();
            let field_entries = self.entries.iter().filter(|entry| entry.field == field);
            for Entry { key, value, .. } in field_entries {
                let text = match value {
                    SecretValue::Public(encoded) => encoded,
                    SecretValue::Private { real, .. } => real
                        .as_deref()
                        .ok_or_else(|| missing_key_problem(secret, key))?,
                };
                map.insert(key.as_str().into(), text.as_str().into());
            }
            secret.append(field, map);
        }
        Ok(())
    }

    /// Appends the entries to `secret`, with digests instead of private values. `show` turns the
    /// base64 of a public value into its text. All entries go into `data`, where Kubernetes refuses
    /// a redacted value.
    pub(crate) fn redact(&self, secret: &mut Manifest, show: impl Fn(&str) -> String) {
        let mut map = Mapping::new();
        for Entry { key, value, .. } in &self.entries {
            let text = match value {
                SecretValue::Public(encoded) => show(encoded),
                SecretValue::Private { redacted, .. } => redacted.clone(),
            };
            map.insert(key.as_str().into(), text.into());
        }
        secret.append(DATA, map);
    }
}

impl SecretValue {
    fn private(
        field: &str,
        key: &str,
        raw_text: &str,
        supplied: &SuppliedValues,
        salt: &[u8],
    ) -> Result<Self, String> {
        let is_base64 = field == DATA;
        let decoded_text = if is_base64 {
            decode_base64_text(raw_text)
        } else {
            None
        };
        let plain_text = decoded_text.as_deref().unwrap_or(raw_text);
        if has_encoded_placeholder(plain_text) {
            return Err(format!(
                "a key or a password is encoded within `{key}`, where it cannot be inserted"
            ));
        }

        let used_placeholders: Vec<_> = placeholders(plain_text).collect();
        let real_value = if used_placeholders.is_empty() {
            Some(raw_text.to_owned())
        } else if is_base64 {
            supplied
                .fill_placeholders(key, plain_text)
                .map(|filled_text| BASE64_STANDARD.encode(filled_text))
        } else {
            supplied.fill_placeholders(key, plain_text)
        };

        let digest = Sha256::new_with_prefix(salt)
            .chain_update(field)
            .chain_update(raw_text)
            .finalize();
        let redacted_digest = format!("{REDACTED_PREFIX}{}", hex::encode(digest));
        let redacted = match used_placeholders[..] {
            [] => redacted_digest,
            [placeholder] if placeholder == plain_text => placeholder.to_owned(),
            // List the placeholders, so that a reviewer sees which private keys the value contains.
            _ => format!(
                "{redacted_digest}, which contains {}",
                used_placeholders.join(", ")
            ),
        };
        Ok(Self::Private {
            redacted,
            real: real_value.map(Zeroizing::new),
            is_one_placeholder: used_placeholders == [plain_text],
        })
    }
}

fn decode_base64_text(encoded: &str) -> Option<String> {
    let bytes = BASE64_STANDARD.decode(encoded).ok()?;
    String::from_utf8(bytes).ok()
}

fn missing_key_problem(secret: &Manifest, key: &str) -> Problem {
    let message = format!(
        "no private key was found for `{key}` of the Secret `{}`",
        secret.name
    );
    let help = advice!(
        "run {}; a template can only use the keys in its own variables",
        command::fabkube("crypto unseal -i KEY")
    );
    Problem::new(Code::MissingPrivateKey, message)
        .at(&secret.place)
        .help(help)
}
