//! Templates get only the names of keys and passwords. This puts their values into the data of
//! Secrets, after the last template has run.

use super::{Object, REDACTED};
use crate::crypto::Secret;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::yaml::{self, Value};
use std::collections::BTreeMap;
use std::path::Path;
use zeroize::Zeroizing;

/// The length of a name, which ends with [`Secret::digest`].
const NAME: usize = REDACTED.len() + 64;

/// The secrets that templates can name, with the values that are here.
#[derive(Default)]
pub(super) struct Named(BTreeMap<String, Option<Zeroizing<String>>>);

impl Named {
    /// Returns the secret's name. It is not base64, so Kubernetes refuses it.
    pub fn add(&mut self, secret: &Secret) -> String {
        let name = format!("{REDACTED}{}", secret.digest());
        self.0.insert(
            name.clone(),
            secret.expose().map(|value| value.to_owned().into()),
        );
        name
    }

    /// The problem of a name that would never get its value.
    pub fn misplaced(&self, object: &Object) -> Option<Problem> {
        names(&object.public_text()).find(|name| self.0.contains_key(*name))?;
        let message =
            "your templates use a private key or a password outside of the data of a Secret";
        let help = "put the value into `data` of a Secret, and mount that; for a checksum, use \
                    `identity.checksum`";
        Some(
            Problem::new(Code::KeyInPublicText, message)
                .at(&object.place)
                .help(help),
        )
    }

    /// Replaces the names in the data of a Secret.
    pub fn fill(&self, object: &mut Object) {
        // A custom resource can have the same kind, and other readers.
        if !object.is_secret() || !object.text().lines().any(|line| line == "apiVersion: v1") {
            return;
        }
        object.edit_data(|file, text| {
            if let Some(value) = self.value(text) {
                return Some(BASE64_STANDARD.encode(value));
            }
            let text = String::from_utf8(BASE64_STANDARD.decode(text).ok()?).ok()?;
            Some(BASE64_STANDARD.encode(self.in_file(file, &text)?))
        });
        object.edit("stringData", |secret| {
            let files = secret.get_mut("stringData").and_then(Value::as_mapping_mut);
            for (file, content) in files.into_iter().flatten() {
                if let Some((file, text)) = file.as_str().zip(content.as_str())
                    && let Some(filled) = self.in_file(file, text)
                {
                    *content = filled.into();
                }
            }
        });
    }

    fn value(&self, name: &str) -> Option<&str> {
        Some(self.0.get(name)?.as_ref()?.as_str())
    }

    /// `None` if it has no names. In YAML, a value may need quotes that its name does not.
    fn in_file(&self, file: &str, text: &str) -> Option<String> {
        names(text).next()?;
        if Path::new(file).extension().is_some_and(|end| end == "yaml")
            && let Ok([document]) = yaml::documents(text).as_deref_mut()
        {
            self.in_yaml(document);
            return Some(yaml::to_text(document));
        }
        Some(self.in_text(text))
    }

    fn in_yaml(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.in_text(text),
            Value::Sequence(items) => items.iter_mut().for_each(|item| self.in_yaml(item)),
            Value::Mapping(fields) => fields.values_mut().for_each(|field| self.in_yaml(field)),
            _ => {}
        }
    }

    fn in_text(&self, text: &str) -> String {
        names(text).fold(text.to_owned(), |text, name| {
            text.replace(name, self.value(name).unwrap_or(name))
        })
    }
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices(REDACTED)
        .filter_map(|(start, _)| text.get(start..start + NAME))
}
