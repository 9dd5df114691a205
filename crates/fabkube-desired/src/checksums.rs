//! Shows whether the manifest of a workload was applied. Only its checksum annotation counts,
//! because overlays and admission webhooks can change everything else.

use super::NamespacedName;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The checksum annotations that the manifests give to workloads.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ManifestChecksums {
    /// The checksum of each workload. A workload without an entry is not compared.
    #[serde(with = "super::namespaced_name::by_qualified_name")]
    pub by_workload: BTreeMap<NamespacedName, String>,
}

impl ManifestChecksums {
    /// Whether a workload with the `observed` checksum has its current manifest, or is not
    /// compared.
    pub fn is_applied(&self, workload: &NamespacedName, observed: &str) -> bool {
        self.by_workload
            .get(workload)
            .is_none_or(|expected| expected == observed)
    }
}
