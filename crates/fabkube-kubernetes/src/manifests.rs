//! The rendered objects as Kubernetes' API takes them, and the paths of their kinds.

use crate::labels::label_value;
use crate::objects;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_crypto::RetiredKeys;
use fabkube_desired::{DesiredNode, NamespacedName, ObjectKey, PlanFacts};
use fabkube_network::names;
use fabkube_render::Manifest;
use kube::core::{ApiResource, GroupVersionKind, Request};
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The annotation in which kubectl keeps the last applied manifest. fabkube does the same, so that
/// each of them knows which fields to remove after the other.
pub(crate) const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The size limit in bytes for a manifest in [`LAST_APPLIED`]. All annotations together may have
/// 256 KiB.
const MAX_LAST_APPLIED_BYTES: usize = 200 * 1024;

/// The checksum of an orderer's manifest that a restore has altered to use retired keys.
pub(crate) const RESTORED_CHECKSUM: &str = "restored";

/// The kinds that every user must be allowed to list. Users may lack the rights for other kinds.
pub(crate) const ESSENTIAL_KINDS: [&str; 5] = [
    "ConfigMap",
    "Deployment",
    "Secret",
    "Service",
    "StatefulSet",
];

/// The kind `ExternalSecret`, which only `destroy` deletes. `apply` never renders one, and pruning
/// it would delete its Secret too.
pub(crate) const EXTERNAL_SECRET: &str = "ExternalSecret";

/// The kinds that are deleted when the files no longer have them, with their API versions.
pub(crate) const PRUNED_KINDS: [(&str, &str); 18] = [
    ("ConfigMap", "v1"),
    ("CronJob", "batch/v1"),
    ("Deployment", "apps/v1"),
    ("EndpointSlice", "discovery.k8s.io/v1"),
    (EXTERNAL_SECRET, "external-secrets.io/v1"),
    ("Ingress", "networking.k8s.io/v1"),
    ("LimitRange", "v1"),
    ("NetworkPolicy", "networking.k8s.io/v1"),
    ("PodDisruptionBudget", "policy/v1"),
    ("PrometheusRule", "monitoring.coreos.com/v1"),
    ("Role", "rbac.authorization.k8s.io/v1"),
    ("RoleBinding", "rbac.authorization.k8s.io/v1"),
    ("Secret", "v1"),
    ("Service", "v1"),
    ("ServiceAccount", "v1"),
    ("ServiceMonitor", "monitoring.coreos.com/v1"),
    ("StatefulSet", "apps/v1"),
    ("TLSRoute", "gateway.networking.k8s.io/v1"),
];

/// The manifests to apply, as JSON, by kind, namespace and name. They contain private keys, and
/// cannot be printed.
#[derive(Clone, Default)]
pub struct Manifests {
    pub(crate) by_key: BTreeMap<ObjectKey, Value>,
    /// The objects in `by_key` that give Jobs their access. They are corrected, but never created.
    pub(crate) job_access: BTreeSet<ObjectKey>,
}

impl From<BTreeMap<ObjectKey, Value>> for Manifests {
    fn from(by_key: BTreeMap<ObjectKey, Value>) -> Self {
        Self {
            by_key,
            job_access: BTreeSet::new(),
        }
    }
}

impl Manifests {
    /// Collects the manifests that `is_wanted` accepts. It gets an object's namespace (or its name,
    /// if it is cluster-wide) and its label `org`.
    pub fn new(objects: &[Manifest], is_wanted: impl Fn(&str, Option<&str>) -> bool) -> Self {
        let mut by_key = BTreeMap::new();
        for object in objects {
            let Ok(manifest) = serde_json::to_value(object.to_value()) else {
                continue;
            };
            // A Namespace object has no namespace, and counts as part of itself.
            let owning_namespace = object.namespace.as_ref().unwrap_or(&object.name);
            let org = manifest["metadata"]["labels"]["org"].as_str();
            if is_wanted(owning_namespace, org) {
                let namespace = object.namespace.as_deref().unwrap_or_default();
                by_key.insert(
                    ObjectKey::new(&object.kind, namespace, &object.name),
                    manifest,
                );
            }
        }
        Self::from(by_key)
    }

    /// The checksum of the agents' bundle, from its ConfigMap among `objects`; empty if there is no
    /// bundle.
    pub fn bundle_checksum(objects: &[Manifest]) -> String {
        let first_part = objects
            .iter()
            .find(|object| object.template.starts_with("agent/") && object.kind == "ConfigMap")
            .map(Manifest::to_value)
            .unwrap_or_default();
        first_part["metadata"]["annotations"][names::BUNDLE_CHECKSUM]
            .as_str()
            .unwrap_or_default()
            .to_owned()
    }

    /// Adds the manifests that give Jobs their access, so that edits of these objects are undone.
    #[must_use]
    pub fn with_job_access(mut self, job_access: Self) -> Self {
        self.job_access.extend(job_access.keys());
        self.by_key.extend(job_access.by_key);
        self
    }

    /// The objects that the network needs, sorted by kind, namespace and name.
    pub fn keys(&self) -> Vec<ObjectKey> {
        let mut keys = self.compared_keys();
        keys.retain(|key| !self.job_access.contains(key));
        keys
    }

    /// The objects that a plan compares: [`Self::keys`], and those that give Jobs their access.
    pub fn compared_keys(&self) -> Vec<ObjectKey> {
        self.by_key.keys().cloned().collect()
    }

    /// Puts an orderer's retired keys into the manifests of its Secrets, for the restore of an
    /// older backup. Its pod template changes too, so that a plan replaces them like any old keys.
    pub fn use_retired_keys(
        &mut self,
        orderer: &DesiredNode,
        facts: &PlanFacts,
        retired_keys: &RetiredKeys,
    ) {
        let node_secrets = facts.secrets_of(orderer);
        for (object, manifest) in &mut self.by_key {
            if object.key.namespace != orderer.key.namespace {
                continue;
            }

            if object.kind == "Secret" && node_secrets.contains_key(&object.key.name) {
                for (file, content) in retired_keys.files() {
                    if let Some(value) = manifest["data"].get_mut(file) {
                        *value = BASE64_STANDARD.encode(content).into();
                    }
                }
            } else if object.kind == "StatefulSet" && object.key == orderer.key {
                // With its own checksum, the altered manifest would count as the one in the files.
                manifest["metadata"]["annotations"][names::MANIFEST_CHECKSUM] =
                    RESTORED_CHECKSUM.into();
                let template = &mut manifest["spec"]["template"];
                // A changed annotation restarts the pod.
                template["metadata"]["annotations"]["checksum/material"] = "restored".into();
                // An orderer does not start with a certificate that its own MSP revokes.
                if retired_keys.has_signing_key() {
                    unmount_crls(&mut template["spec"]["volumes"]);
                }
            }
        }
    }

    /// The manifests of these StatefulSets with 0 replicas, of their own Secrets, and of all
    /// Secrets and ConfigMaps that their pods need.
    pub(crate) fn for_stopped_workloads(&self, workloads: &[&NamespacedName]) -> Self {
        let is_stopped = |workload: &NamespacedName| workloads.contains(&workload);
        let mut mounted_objects = BTreeSet::new();
        let mut needed_manifests = BTreeMap::new();
        for (object, manifest) in &self.by_key {
            if object.kind != "StatefulSet" || !is_stopped(&object.key) {
                continue;
            }
            let pod_spec = &manifest["spec"]["template"]["spec"];
            let pod_spec = objects::PodSpec::deserialize(pod_spec).unwrap_or_default();
            for (kind, name) in pod_spec.required_secrets_and_config_maps() {
                mounted_objects.insert(ObjectKey::new(kind, &object.key.namespace, &name));
            }

            let mut stopped_workload = manifest.clone();
            stopped_workload["spec"]["replicas"] = 0.into();
            needed_manifests.insert(object.clone(), stopped_workload);
        }

        for (object, manifest) in &self.by_key {
            // Include unmounted Secrets too: pods read some, such as CouchDB's, through `env`.
            let owning_workload = NamespacedName::new(
                &object.key.namespace,
                label_value(manifest, names::NODE_LABEL),
            );
            let is_workload_secret = object.kind == "Secret" && is_stopped(&owning_workload);
            if is_workload_secret || mounted_objects.contains(object) {
                needed_manifests.insert(object.clone(), manifest.clone());
            }
        }
        needed_manifests.into()
    }

    /// A request builder for the API collection that contains an object. The API version is that of
    /// its manifest, or else that in [`PRUNED_KINDS`], or else `v1`.
    pub(crate) fn api_for(&self, object: &ObjectKey) -> Request {
        let manifest_version = self
            .by_key
            .get(object)
            .and_then(|manifest| manifest["apiVersion"].as_str());
        let default_version = PRUNED_KINDS
            .iter()
            .find(|(kind, _)| *kind == object.kind)
            .map(|(_, version)| *version);
        let version = manifest_version.or(default_version).unwrap_or("v1");
        resource_api(version, &object.kind, &object.key.namespace)
    }
}

/// Removes the revocation lists from the volumes of a pod.
fn unmount_crls(volumes: &mut Value) {
    for volume in volumes.as_array_mut().into_iter().flatten() {
        if let Some(Value::Array(items)) = volume.pointer_mut("/secret/items") {
            items.retain(|item| !item["path"].as_str().unwrap_or("").starts_with("crls/"));
        }
    }
}

/// The path of an API version, such as `/api/v1` or `/apis/apps/v1`.
pub(crate) fn api_path(api_version: &str) -> String {
    let root = if api_version.contains('/') {
        "apis"
    } else {
        "api"
    };
    format!("/{root}/{api_version}")
}

/// A request builder for the objects of a kind in a namespace. `namespace` is empty for
/// cluster-wide kinds.
pub(crate) fn resource_api(api_version: &str, kind: &str, namespace: &str) -> Request {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let plural = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind)).plural;
    let api = api_path(api_version);
    Request::new(match namespace {
        "" => format!("{api}/{plural}"),
        _ => format!("{api}/namespaces/{namespace}/{plural}"),
    })
}

/// A manifest with a copy of itself in the annotation [`LAST_APPLIED`], unless it is too large.
/// Secrets get no copy, because tools show annotations.
pub(crate) fn with_last_applied_annotation(manifest: &Value) -> Value {
    let json = manifest.to_string();
    let mut manifest = manifest.clone();
    let annotations = &manifest["metadata"]["annotations"];
    if manifest["kind"] != "Secret"
        && json.len() < MAX_LAST_APPLIED_BYTES
        && (annotations.is_null() || annotations.is_object())
    {
        manifest["metadata"]["annotations"][LAST_APPLIED] = json.into();
    }
    manifest
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_render::Templates;

    #[test]
    fn every_rendered_kind_is_pruned_or_exempt() {
        // These hold data, or run once; `destroy` deletes Jobs and Workflows by their labels.
        let exempt = ["Namespace", "PersistentVolumeClaim", "Job", "Workflow"];
        for template in Templates::built_in().iter() {
            for kind in template
                .text
                .lines()
                .filter_map(|line| line.strip_prefix("kind: "))
            {
                let is_pruned = PRUNED_KINDS.iter().any(|(pruned, _)| *pruned == kind);
                assert!(is_pruned || exempt.contains(&kind), "{kind}");
            }
        }
    }
}
