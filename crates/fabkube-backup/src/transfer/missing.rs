//! Deploys the nodes that a restore needs, such as in a new cluster.

use super::{Error, VolumeRun};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_kubernetes::Manifests;
use fabkube_reconcile::Observed;
use fabkube_reconcile::observed::PodState;
use std::collections::BTreeSet;

/// The StatefulSets of the files that the cluster lacks, and that a restore must deploy first.
pub(crate) struct MissingStatefulSets<'a> {
    /// The namespace and name of each missing StatefulSet.
    pub keys: BTreeSet<&'a NamespacedName>,
    /// The manifests that deploy the missing StatefulSets; `None` if another tool deploys them.
    pub manifests_to_deploy: Option<&'a Manifests>,
}

impl MissingStatefulSets<'_> {
    /// Fails with a message for the first missing StatefulSet whose pods have not started. Until
    /// then, its volumes may be unbound, and helpers would bind them without regard to
    /// `podAntiAffinity`.
    fn check_started(&self, observed: &Observed) -> Result<(), String> {
        for key in &self.keys {
            let Some(workload) = observed.workloads.get(*key) else {
                return Err(format!("{key}: not deployed"));
            };
            // A crashing pod counts as started: it may crash on the data that the restore replaces.
            let started_pods = workload
                .pods
                .iter()
                .filter(|pod| pod.is_running || matches!(pod.state, PodState::Crashing { .. }))
                .count();
            if started_pods < workload.replicas as usize {
                return Err(format!("{key}: the pod has not started"));
            }
        }
        Ok(())
    }
}

impl VolumeRun<'_> {
    /// Creates the namespaces in the manifests if StatefulSets are missing, because the Lease and
    /// the marker of a restore need them. Fails if a namespace still does not exist.
    pub(super) async fn create_namespaces(
        &self,
        missing: &MissingStatefulSets<'_>,
    ) -> Result<(), Error> {
        if missing.keys.is_empty() {
            return Ok(());
        }

        let cluster = &self.live.cluster;
        if let Some(manifests) = missing.manifests_to_deploy {
            for object in &manifests.keys() {
                if object.kind == "Namespace" && cluster.lacks_namespace(&object.key.name).await? {
                    cluster.apply(manifests, object).await?;
                }
            }
        }

        for namespace in self.live.scope().managed_namespaces() {
            if cluster.lacks_namespace(namespace).await? {
                let message = format!("the namespace `{namespace}` does not exist");
                let help = advice!(
                    "run {}, and restore again",
                    command::kubectl(format!("create namespace {namespace}"))
                );
                return Err(Problem::new(Code::RestoreWithoutNamespace, message)
                    .help(help)
                    .into());
            }
        }
        Ok(())
    }

    /// Deploys the missing StatefulSets, or asks the user to, and waits until their pods have
    /// started. The marker of the restore must exist, so that no Job or operator sets up the empty
    /// nodes.
    pub(super) async fn deploy_missing_stateful_sets(
        &self,
        missing: &MissingStatefulSets<'_>,
    ) -> Result<(), Error> {
        if missing.keys.is_empty() {
            return Ok(());
        }

        if let Some(manifests) = missing.manifests_to_deploy {
            self.progress.note("deploying the nodes");
            self.live.cluster.create_missing(manifests).await?;
        } else {
            self.progress
                .note("waiting for the nodes: apply the manifests and their Secrets now");
        }
        self.observe_until_ok(|observed| missing.check_started(observed))
            .await?;
        Ok(())
    }
}
