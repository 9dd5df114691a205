//! Shows whether the manifest of a workload was applied, even if other tools have added to it.

use super::{Desired, NamespacedName};
use fabkube_network::names;
use fabkube_render::Manifest;
use fabkube_yaml::Value;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The [`WorkloadSettings::digests`] that show whether others have applied the manifests.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SettingDigests {
    /// The digests of the settings in each workload's manifest, by workload. A workload without an
    /// entry is not compared.
    #[serde(with = "super::namespaced_name::by_qualified_name")]
    pub by_workload: BTreeMap<NamespacedName, BTreeSet<String>>,
}

impl SettingDigests {
    /// Computes the digests of the network's workloads from their manifests, except for operators.
    pub fn new(objects: &[Manifest], desired: &Desired) -> Self {
        let mut workload_objects = BTreeMap::new();
        for object in objects.iter().filter(|object| object.is_workload()) {
            let namespace = object.namespace.as_deref().unwrap_or_default();
            workload_objects.insert(NamespacedName::new(namespace, &object.name), object);
        }

        let mut by_workload = BTreeMap::new();
        for workload in &desired.workloads {
            // Skip operators, whose manifests contain the checksum of the whole bundle.
            if !workload.is_operator()
                && let Some(object) = workload_objects.get(&workload.key)
            {
                let digests = WorkloadSettings::from_manifest(&object.to_value()).digests();
                by_workload.insert(workload.key.clone(), digests);
            }
        }
        Self { by_workload }
    }

    /// Whether a workload with the `observed` digests has all the settings of its manifest. Also
    /// true for a workload that is not compared.
    pub fn are_applied(&self, workload: &NamespacedName, observed: &BTreeSet<String>) -> bool {
        self.by_workload
            .get(workload)
            .is_none_or(|expected| expected.is_subset(observed))
    }
}

/// The parts of a StatefulSet or a Deployment that are compared between manifest and cluster.
pub struct WorkloadSettings<'a> {
    /// The image of the first container.
    pub image: &'a str,
    /// The names and values of the first container's environment variables.
    pub variables: Vec<(&'a str, &'a str)>,
    /// The annotations of the pod template.
    pub annotations: Vec<(&'a str, &'a str)>,
    /// The workload's own annotation [`names::MANIFEST_CHECKSUM`].
    pub checksum: Option<&'a str>,
}

impl<'a> WorkloadSettings<'a> {
    /// Extracts the settings from the rendered manifest of a workload.
    pub fn from_manifest(manifest: &'a Value) -> Self {
        let pod_template = &manifest["spec"]["template"];
        let main_container = &pod_template["spec"]["containers"][0];
        let variables = main_container["env"].as_sequence().into_iter().flatten();
        let annotations = pod_template["metadata"]["annotations"]
            .as_mapping()
            .into_iter()
            .flatten();
        Self {
            image: str_or_empty(&main_container["image"]),
            variables: variables
                .map(|variable| {
                    (
                        str_or_empty(&variable["name"]),
                        str_or_empty(&variable["value"]),
                    )
                })
                .collect(),
            annotations: annotations
                .map(|(key, value)| (str_or_empty(key), str_or_empty(value)))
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

fn str_or_empty(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
