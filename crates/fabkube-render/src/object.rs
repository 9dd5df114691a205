//! The objects of a build. Every form of output selects from them, and prints them.

use crate::repeats::RedundantValues;
use crate::secret_data::SecretData;
use crate::supplied::SuppliedValues;
use crate::{Manifest, Template, TemplateOrigin};
use fabkube_network::PodSecurity;
use fabkube_yaml::Value;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// A Kubernetes object before it is printed.
#[derive(Clone)]
pub struct Object {
    /// The object's text, without its checksum annotation, and without the data of a Secret.
    pub manifest: Manifest,
    /// The digest of `manifest`, with which a plan finds changed objects.
    pub checksum: String,
    /// Whether only Jobs and flows need the object. `apply` does their work, and leaves it out.
    pub is_for_jobs: bool,
    /// `API_VERSION/KIND`, if the user has added this object to the network.
    pub user_kind: Option<String>,
    /// The data that was taken out of a Secret. Empty for other kinds.
    pub(crate) secret_data: SecretData,
    /// The keys of a ConfigMap whose values fabkube has supplied, such as the files of a Job.
    pub(crate) supplied_files: Vec<String>,
    /// The digests and lists in the object that its redacted manifest leaves out.
    pub(crate) omitted_when_redacted: RedundantValues,
    /// The Pod Security level that the object's pods need, if a patch has weakened it.
    pub(crate) required_pod_security: Option<PodSecurity>,
}

/// The fields of a ConfigMap with its files.
pub(crate) const DATA_FIELDS: [&str; 2] = ["data", "binaryData"];

impl Object {
    /// Creates an object from a rendered document, or returns why it is not an object. `salt` goes
    /// into the digests that replace the private values of a Secret.
    pub(crate) fn new(
        mut fields: Value,
        template: &Template,
        supplied: &SuppliedValues,
        salt: &[u8],
    ) -> Result<Self, String> {
        // Reject a `List`: kubectl would apply its items, but Secrets among them would be missed.
        if fields["items"].is_sequence() {
            return Err("it is a list; write each item as a document, after `---`".to_owned());
        }

        // A custom resource can also be called `Secret`, but lacks the protection of a real one.
        let is_core_api = fields["apiVersion"] == "v1";
        let secret_data = if is_core_api
            && fields["kind"] == "Secret"
            && let Value::Mapping(secret) = &mut fields
        {
            SecretData::take_from(secret, supplied, salt)?
        } else {
            SecretData::default()
        };
        let supplied_files = if is_core_api && fields["kind"] == "ConfigMap" {
            check_unique_keys(&fields)?;
            supplied_file_names(&fields, supplied)
        } else {
            Vec::new()
        };

        let mut manifest = Manifest::new(&fields, template.name.clone(), template.place())?;
        manifest.binary_files = supplied.binary_files_in(manifest.text_with_placeholders());
        let mut omitted_when_redacted = supplied
            .omitted_when_redacted
            .for_object(&manifest.kind, manifest.text_with_placeholders());
        if let TemplateOrigin::BuiltIn(_) = template.origin {
            omitted_when_redacted.mark_config_checksum(&fields);
        }
        Ok(Self {
            checksum: checksum(&manifest),
            manifest,
            is_for_jobs: false,
            user_kind: None,
            secret_data,
            supplied_files,
            omitted_when_redacted,
            required_pod_security: None,
        })
    }

    /// The public files of a Secret, by key, each with its content if that is known.
    pub fn public_files(&self) -> BTreeMap<&str, Option<Vec<u8>>> {
        self.secret_data.public_files()
    }

    /// Applies `change` to the object's fields, and updates its checksum.
    pub(crate) fn edit(&mut self, change: impl FnOnce(&mut Value)) {
        self.manifest.edit(change);
        self.checksum = checksum(&self.manifest);
    }
}

fn checksum(manifest: &Manifest) -> String {
    let digest = Sha256::digest(manifest.text_with_placeholders());
    format!("sha256-{}", hex::encode(&digest[..10]))
}

/// Fails if a key of the ConfigMap is in both of its data fields.
fn check_unique_keys(config_map: &Value) -> Result<(), String> {
    for (key, _) in data_entries(config_map) {
        let is_in_both_fields = DATA_FIELDS
            .iter()
            .all(|field| config_map[field].get(key).is_some());
        if is_in_both_fields {
            return Err(format!("`{key}` is in both `data` and `binaryData`"));
        }
    }
    Ok(())
}

fn supplied_file_names(config_map: &Value, supplied: &SuppliedValues) -> Vec<String> {
    data_entries(config_map)
        .filter(|(key, value)| {
            value
                .as_str()
                .is_some_and(|text| supplied.has_public_entry(key, text))
        })
        .map(|(key, _)| key.to_owned())
        .collect()
}

/// The entries of a ConfigMap's `data` and `binaryData`.
fn data_entries(config_map: &Value) -> impl Iterator<Item = (&str, &Value)> {
    DATA_FIELDS
        .iter()
        .filter_map(move |field| config_map[field].as_mapping())
        .flatten()
        .map(|(key, value)| (key.as_str().unwrap_or_default(), value))
}
