//! Manifests for the comparison of two builds, which needs no private keys.

use crate::object::DATA_FIELDS;
use crate::repeats::RedundantValues;
use crate::{Manifest, Object, manifest, print};
use fabkube_diagnostics::Problem;
use rayon::prelude::*;
use serde_json::Value;

/// A complete manifest, in which only the private values of a Secret are redacted. Unlike a manifest
/// for reviewers, it keeps the checksums that restart pods.
pub struct ComparableManifest {
    pub manifest: Manifest,
    /// The problem that the object is too large for Kubernetes, or for a plain `kubectl apply`.
    pub size_problem: Option<Problem>,
    repeats: RedundantValues,
    supplied_files: Vec<String>,
}

/// The fields of an object, with less and less of what fabkube derives from other objects.
pub struct Fields {
    /// All fields. A binary file of a Job is only named by its digest.
    pub exact: Value,
    /// The fields with a placeholder for each checksum that fabkube has computed.
    pub without_checksums: Value,
    /// The fields that also lack the files of agents, and their lists of other objects.
    pub without_repeats: Value,
}

impl ComparableManifest {
    /// Converts objects, and keeps their order.
    pub fn from_objects(objects: Vec<Object>) -> Vec<Self> {
        objects
            .into_par_iter()
            .map(|object| {
                let size_problem = print::size_problem(&object);
                let mut manifest = object.manifest;
                object.secret_data.redact(&mut manifest, str::to_owned);
                Self {
                    manifest,
                    size_problem,
                    repeats: object.omitted_when_redacted,
                    supplied_files: object.supplied_files,
                }
            })
            .collect()
    }

    /// The name that all versions of the object share. That of a Job lacks its digest.
    pub fn lasting_name(&self) -> &str {
        self.repeats.name_without_digest(&self.manifest.name)
    }

    pub fn has_same_text(&self, other: &Self) -> bool {
        self.manifest.text_with_placeholders() == other.manifest.text_with_placeholders()
    }

    /// Parses the manifest, which is slow.
    pub fn fields(&self) -> Fields {
        let to_json = |value: &fabkube_yaml::Value| serde_json::to_value(value).unwrap_or_default();
        let exact = manifest::parse(self.manifest.text_with_placeholders());
        let without = |repeats: &RedundantValues| {
            let mut fields = exact.clone();
            repeats.leave_out(&mut fields);
            to_json(&fields)
        };

        let mut without_repeats = without(&self.repeats);
        if let Value::Object(fields) = &mut without_repeats
            && !self.supplied_files.is_empty()
        {
            for field in DATA_FIELDS {
                let files = fields
                    .entry(field)
                    .or_insert_with(|| Value::Object(serde_json::Map::new()));
                if let Value::Object(files) = files {
                    files.retain(|name, _| !self.supplied_files.contains(name));
                }
            }
        }
        Fields {
            exact: to_json(&exact),
            without_checksums: without(&self.repeats.only_digests()),
            without_repeats,
        }
    }
}
