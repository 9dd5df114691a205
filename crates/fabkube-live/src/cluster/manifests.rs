//! The rendered objects as Kubernetes' API takes them, and the paths of their kinds.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_generate::crypto::RetiredKeys;
use fabkube_generate::desired::{DesiredNode, Key, ObjectKey, PlanFacts};
use fabkube_generate::render::Manifest;
use fabkube_model::network::names;
use kube::core::{ApiResource, GroupVersionKind, Request};
use serde_json::Value;
use std::collections::BTreeMap;

/// The annotation in which kubectl keeps the last applied manifest. fabkube does the same, so that
/// each of them knows which fields to remove after the other.
pub(super) const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The size limit in bytes for a manifest in [`LAST_APPLIED`]. All annotations together may have
/// 256 KiB.
const LARGEST_COPY: usize = 200 * 1024;

/// The kinds that every user must be allowed to list. Users may lack the rights for other kinds.
pub(super) const ESSENTIAL: [&str; 5] = [
    "ConfigMap",
    "Deployment",
    "Secret",
    "Service",
    "StatefulSet",
];

/// The kind `ExternalSecret`, which only `destroy` deletes. `apply` never renders one, and pruning
/// it would delete its Secret too.
pub(super) const EXTERNAL_SECRET: &str = "ExternalSecret";

/// The kinds that are deleted when the files no longer have them, with their API versions.
pub(super) const PRUNED: [(&str, &str); 18] = [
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
    pub(super) all: BTreeMap<ObjectKey, Value>,
}

impl From<BTreeMap<ObjectKey, Value>> for Manifests {
    fn from(all: BTreeMap<ObjectKey, Value>) -> Self {
        Self { all }
    }
}

impl Manifests {
    /// Collects the manifests that `is_wanted` accepts. It gets an object's namespace (or its name,
    /// if it is cluster-wide) and its label `org`.
    pub fn new(objects: &[Manifest], is_wanted: impl Fn(&str, Option<&str>) -> bool) -> Self {
        let all = objects.iter().filter_map(|object| {
            let manifest = serde_json::to_value(object.value()).ok()?;
            let key = Key {
                namespace: object.namespace.clone().unwrap_or_default(),
                name: object.name.clone(),
            };
            let namespace = object.namespace.as_ref().unwrap_or(&object.name);
            let kind = object.kind.clone();
            is_wanted(namespace, manifest["metadata"]["labels"]["org"].as_str())
                .then_some((ObjectKey { kind, key }, manifest))
        });
        Self { all: all.collect() }
    }

    /// The checksum of the agents' bundle, from its ConfigMap among `objects`; empty if there is no
    /// bundle.
    pub fn bundle_checksum(objects: &[Manifest]) -> String {
        let mut parts = objects
            .iter()
            .filter(|object| object.template.starts_with("agent/") && object.kind == "ConfigMap");
        let part = parts.next().map(Manifest::value).unwrap_or_default();
        let checksum = part["metadata"]["annotations"][names::BUNDLE_CHECKSUM].as_str();
        checksum.unwrap_or_default().to_owned()
    }

    /// The objects that have a manifest, sorted by kind, namespace and name.
    pub fn keys(&self) -> Vec<ObjectKey> {
        self.all.keys().cloned().collect()
    }

    /// Puts an orderer's retired keys into the manifests of its Secrets, for the restore of an
    /// older backup. Its pod template changes too, so that a plan replaces them like any old keys.
    pub fn use_former_keys(
        &mut self,
        orderer: &DesiredNode,
        facts: &PlanFacts,
        keys: &RetiredKeys,
    ) {
        let secrets = facts.secrets_of(orderer);
        for (object, manifest) in &mut self.all {
            if object.key.namespace != orderer.key.namespace {
                continue;
            }
            if object.kind == "Secret" && secrets.contains_key(&object.key.name) {
                for (file, content) in keys.files() {
                    if let Some(value) = manifest["data"].get_mut(file) {
                        *value = BASE64_STANDARD.encode(content).into();
                    }
                }
            } else if object.kind == "StatefulSet" && object.key == orderer.key {
                let template = &mut manifest["spec"]["template"];
                template["metadata"]["annotations"]["checksum/material"] = "restored".into();
                // An orderer does not start with a certificate that its own MSP revokes.
                if keys.has_identity() {
                    unmount_crls(&mut template["spec"]["volumes"]);
                }
            }
        }
    }

    /// A request builder for the API collection that contains an object. The API version is that of
    /// its manifest, or else that in [`PRUNED`], or else `v1`.
    pub(super) fn collection(&self, object: &ObjectKey) -> Request {
        let own = self
            .all
            .get(object)
            .and_then(|manifest| manifest["apiVersion"].as_str());
        let known = PRUNED
            .iter()
            .find(|(kind, _)| *kind == object.kind)
            .map(|(_, version)| *version);
        let version = own.or(known).unwrap_or("v1");
        collection(version, &object.kind, &object.key.namespace)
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

/// A request builder for the objects of a kind in a namespace. `namespace` is empty for
/// cluster-wide kinds.
pub(super) fn collection(api_version: &str, kind: &str, namespace: &str) -> Request {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let plural = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind)).plural;
    let root = if group.is_empty() { "api" } else { "apis" };
    Request::new(match namespace {
        "" => format!("/{root}/{api_version}/{plural}"),
        _ => format!("/{root}/{api_version}/namespaces/{namespace}/{plural}"),
    })
}

/// A manifest with a copy of itself in the annotation [`LAST_APPLIED`], unless it is too large.
/// Secrets get no copy, because tools show annotations.
pub(super) fn annotated(manifest: &Value) -> Value {
    let copy = manifest.to_string();
    let mut manifest = manifest.clone();
    let annotations = &manifest["metadata"]["annotations"];
    if manifest["kind"] != "Secret"
        && copy.len() < LARGEST_COPY
        && (annotations.is_null() || annotations.is_object())
    {
        manifest["metadata"]["annotations"][LAST_APPLIED] = copy.into();
    }
    manifest
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_generate::render::Templates;

    #[test]
    fn every_rendered_kind_is_pruned_or_exempt() {
        // These hold data, or run once; `destroy` deletes Jobs and Workflows by their labels.
        let exempt = ["Namespace", "PersistentVolumeClaim", "Job", "Workflow"];
        for template in Templates::built_in().iter() {
            let lines = template.text.lines();
            for kind in lines.filter_map(|line| line.strip_prefix("kind: ")) {
                let is_pruned = PRUNED.iter().any(|(pruned, _)| *pruned == kind);
                assert!(is_pruned || exempt.contains(&kind), "{kind}");
            }
        }
    }
}
