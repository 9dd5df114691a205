//! Sorts objects by kind, dependencies first, as in Helm (`pkg/release/v1/util/kind_sorter.go`).

use crate::Manifest;

const KINDS: &[&str] = &[
    "Namespace",
    "NetworkPolicy",
    "ResourceQuota",
    "LimitRange",
    "PodDisruptionBudget",
    "ServiceAccount",
    "Secret",
    "ExternalSecret",
    "ConfigMap",
    "StorageClass",
    "PersistentVolume",
    "PersistentVolumeClaim",
    "CustomResourceDefinition",
    "ClusterRole",
    "ClusterRoleBinding",
    "Role",
    "RoleBinding",
    "Service",
    "EndpointSlice",
    "Pod",
    "Deployment",
    "StatefulSet",
    "Job",
    "CronJob",
    "Ingress",
];

/// Sorts objects by kind in the order of installation, with unknown kinds last. Objects of the same
/// kind keep their order.
pub(super) fn in_install_order(objects: &[Manifest]) -> Vec<&Manifest> {
    let mut ordered: Vec<&Manifest> = objects.iter().collect();
    ordered.sort_by_cached_key(|object| {
        KINDS
            .iter()
            .position(|kind| *kind == object.kind)
            .unwrap_or(KINDS.len())
    });
    ordered
}
