//! What a plan needs to know about the rendered objects.

use fabkube_desired::{ManifestChecksums, NamespacedName, NodeSecretFiles, SecretFiles, digest};
use fabkube_network::Network;
use fabkube_render::Object;
use rayon::prelude::*;
use std::collections::BTreeMap;

/// Collects the checksums of the StatefulSets and Deployments among `objects`.
pub(crate) fn checksums(objects: &[Object]) -> ManifestChecksums {
    let mut by_workload = BTreeMap::new();
    for Object {
        manifest, checksum, ..
    } in objects
    {
        if manifest.is_workload() {
            let namespace = manifest.namespace.as_deref().unwrap_or_default();
            by_workload.insert(
                NamespacedName::new(namespace, &manifest.name),
                checksum.clone(),
            );
        }
    }
    ManifestChecksums { by_workload }
}

/// The rendered MSP and TLS Secrets of each node, by the key of the node.
pub(crate) fn node_secrets<'o>(
    network: &Network,
    objects: &'o [Object],
) -> BTreeMap<NamespacedName, Vec<&'o Object>> {
    let secret_by_key: BTreeMap<_, _> = objects
        .iter()
        .filter(|object| object.manifest.is_secret())
        .map(|object| {
            let manifest = &object.manifest;
            (
                (manifest.namespace.as_deref(), manifest.name.as_str()),
                object,
            )
        })
        .collect();
    network
        .nodes()
        .map(|node| {
            let secrets = [&node.secrets.msp, &node.secrets.tls]
                .into_iter()
                .filter_map(|name| {
                    secret_by_key.get(&(Some(node.namespace.as_str()), name.as_str()))
                })
                .copied();
            (NamespacedName::from(&node.workload), secrets.collect())
        })
        .collect()
}

/// The public files in the rendered Secrets of each node, by the key of the node.
pub(crate) fn node_secret_files(
    network: &Network,
    objects: &[Object],
) -> BTreeMap<NamespacedName, NodeSecretFiles> {
    let files_of = |secret: &Object| {
        let digests = secret
            .public_files()
            .into_iter()
            .map(|(key, content)| (key.to_owned(), content.map(|content| digest(&content))));
        (secret.manifest.name.clone(), SecretFiles(digests.collect()))
    };
    node_secrets(network, objects)
        .into_par_iter()
        .map(|(node, secrets)| (node, secrets.into_iter().map(files_of).collect()))
        .collect()
}
