//! Shows whether the manifest of a workload was applied, even if other tools have added to it.

use fabkube_model::network::names;
use fabkube_model::yaml::Value;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;

/// The parts of a StatefulSet or a Deployment that are compared between manifest and cluster.
pub struct WorkloadSettings<'a> {
    /// The image of the first container.
    pub image: &'a str,
    /// The names and values of that container's variables.
    pub variables: Vec<(&'a str, &'a str)>,
    /// The annotations of the pod template.
    pub annotations: Vec<(&'a str, &'a str)>,
    /// The workload's own annotation [`names::MANIFEST_CHECKSUM`].
    pub checksum: Option<&'a str>,
}

impl<'a> WorkloadSettings<'a> {
    /// Reads a rendered manifest.
    pub fn of_manifest(manifest: &'a Value) -> Self {
        let template = &manifest["spec"]["template"];
        let container = &template["spec"]["containers"][0];
        let variables = container["env"].as_sequence().into_iter().flatten();
        let annotations = template["metadata"]["annotations"]
            .as_mapping()
            .into_iter()
            .flatten();
        Self {
            image: text(&container["image"]),
            variables: variables
                .map(|variable| (text(&variable["name"]), text(&variable["value"])))
                .collect(),
            annotations: annotations
                .map(|(key, value)| (text(key), text(value)))
                .collect(),
            checksum: manifest["metadata"]["annotations"][names::MANIFEST_CHECKSUM].as_str(),
        }
    }

    /// A digest of each setting. Only the tag of the image counts, because admission webhooks can
    /// change its registry.
    pub fn digests(self) -> BTreeSet<String> {
        let tag = self.image.rsplit_once(':').map(|(_, tag)| ("", tag));
        let checksum = self.checksum.map(|value| (names::MANIFEST_CHECKSUM, value));
        self.variables
            .into_iter()
            .chain(self.annotations)
            .chain(tag)
            .chain(checksum)
            .map(|(name, value)| hex::encode(&Sha256::digest([name, "=", value].concat())[..8]))
            .collect()
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
