//! Values that only repeat what other manifests show. Almost every edit changes them, so they would
//! make all pull requests conflict, and the redacted manifests leave them out.

use fabkube_yaml::Value;
use serde::Serialize;

/// The text that replaces a list or a file in a redacted manifest.
pub(crate) const OMITTED_AS_DUPLICATE_NOTE: &str = "(repeats the other manifests)";
const DIGEST_PLACEHOLDER: &str = "(digest)";
/// The annotation of pods with the digest of their ConfigMaps and Secrets.
const CHECKSUM: &str = "checksum/config";

/// The digests and lists that redacted manifests leave out, because they only repeat other
/// manifests. Only the exact values that fabkube has computed count, so that a change by a template
/// or a patch still shows.
#[derive(Clone, Default)]
pub(crate) struct RedundantValues {
    digests: Vec<String>,
    /// The lists in canonical YAML, which takes a tenth of the memory of their data.
    lists: Vec<String>,
    /// Whether the object's pods have a [`CHECKSUM`] from a built-in template.
    has_config_checksum: bool,
}

impl RedundantValues {
    pub(crate) fn add_digest(&mut self, digest: &str) {
        if !digest.is_empty() {
            self.digests.push(digest.to_owned());
        }
    }

    pub(crate) fn add_list(&mut self, list: &[impl Serialize]) {
        if !list.is_empty()
            && let Ok(value) = fabkube_yaml::to_value(&list)
        {
            self.lists.push(fabkube_yaml::to_text(&value));
        }
    }

    /// The subset that can occur in an object with this kind and text. Lists occur only in Jobs and
    /// Roles.
    pub(crate) fn for_object(&self, kind: &str, text: &str) -> Self {
        Self {
            digests: self
                .digests
                .iter()
                .filter(|digest| text.contains(*digest))
                .cloned()
                .collect(),
            // The lists are the sources of a Job's volumes and the resource names of a Role.
            lists: match kind {
                "Job" | "Role" => self.lists.clone(),
                _ => Vec::new(),
            },
            // `mark_config_checksum` sets this from the parsed object.
            has_config_checksum: false,
        }
    }

    /// Marks the `checksum/config` annotation of an object's pods to be left out. Templates compute
    /// it, possibly with the user's partials, so it counts only in that annotation, and only if it
    /// looks like a digest.
    pub(crate) fn mark_config_checksum(&mut self, object: &Value) {
        let checksum = &object["spec"]["template"]["metadata"]["annotations"][CHECKSUM];
        self.has_config_checksum = checksum.as_str().is_some_and(|text| {
            text.len() == 64 && text.bytes().all(|digit| digit.is_ascii_hexdigit())
        });
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.digests.is_empty() && self.lists.is_empty() && !self.has_config_checksum
    }

    /// These values without the lists.
    pub(crate) fn only_digests(&self) -> Self {
        Self {
            lists: Vec::new(),
            ..self.clone()
        }
    }

    /// A name without the recorded digest at its end, if it has one.
    pub(crate) fn name_without_digest<'a>(&self, name: &'a str) -> &'a str {
        self.digests
            .iter()
            .find_map(|digest| name.strip_suffix(digest)?.strip_suffix('-'))
            .unwrap_or(name)
    }

    /// Replaces the recorded digests and lists in an object by short notes.
    pub(crate) fn leave_out(&self, object: &mut Value) {
        if self.has_config_checksum {
            object["spec"]["template"]["metadata"]["annotations"][CHECKSUM] =
                DIGEST_PLACEHOLDER.into();
        }
        self.replace_in(object);
    }

    fn replace_in(&self, value: &mut Value) {
        match value {
            Value::Sequence(_)
                if !self.lists.is_empty() && self.lists.contains(&fabkube_yaml::to_text(value)) =>
            {
                *value = OMITTED_AS_DUPLICATE_NOTE.into();
            }
            Value::Sequence(items) => items.iter_mut().for_each(|item| self.replace_in(item)),
            Value::Mapping(fields) => fields.values_mut().for_each(|field| self.replace_in(field)),
            Value::String(text) => {
                for digest in &self.digests {
                    if let Some(prefix) = text.strip_suffix(digest) {
                        *text = format!("{prefix}{DIGEST_PLACEHOLDER}");
                    }
                }
            }
            _ => {}
        }
    }
}
