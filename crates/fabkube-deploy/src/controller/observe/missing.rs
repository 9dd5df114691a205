//! Objects that pods need, but that do not exist. A pod keeps running without them, so its state
//! does not show their loss.

use crate::controller::NetworkClient;
use fabkube_desired::NamespacedName;
use fabkube_kubernetes::Error;
use fabkube_reconcile::Observed;
use std::collections::BTreeSet;

impl NetworkClient {
    /// Fills in [`Observed::missing_mounts`].
    pub async fn add_missing_mounts(&self, observed: &mut Observed) -> Result<(), Error> {
        for kind in ["ConfigMap", "Secret", "ServiceAccount"] {
            // An agent may not list the other kinds.
            if kind != "ConfigMap" && self.scope().is_agent() {
                continue;
            }

            let mut needed_objects = BTreeSet::new();
            for workload in &self.desired.workloads {
                let Some(observed_workload) = observed.workloads.get(&workload.key) else {
                    continue;
                };
                for (mount_kind, name) in &observed_workload.mounts {
                    if *mount_kind == kind {
                        needed_objects.insert(NamespacedName::new(&workload.key.namespace, name));
                    }
                }
            }

            for object in self.missing_objects(kind, &needed_objects).await? {
                observed.missing_mounts.insert((kind, object));
            }
        }
        Ok(())
    }

    /// Returns the `objects` that are known not to exist. `kind` is a core kind, such as `Service`. A
    /// namespace in which this run may not list it is skipped.
    pub(super) async fn missing_objects(
        &self,
        kind: &str,
        objects: &BTreeSet<NamespacedName>,
    ) -> Result<BTreeSet<NamespacedName>, Error> {
        let namespaces: BTreeSet<_> = objects.iter().map(|key| key.namespace.as_str()).collect();
        let mut missing_objects = BTreeSet::new();
        for namespace in namespaces {
            let existing_names = match self.cluster.object_names(kind, namespace).await {
                Err(Error::Forbidden(_)) => continue,
                answer => answer?,
            };
            let is_missing = |key: &&NamespacedName| {
                key.namespace == namespace && !existing_names.contains(&key.name)
            };
            missing_objects.extend(objects.iter().filter(is_missing).cloned());
        }
        Ok(missing_objects)
    }
}
