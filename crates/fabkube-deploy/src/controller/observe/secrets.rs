//! Finds the Secrets with which a node would not start as the files say. Another tool may deploy
//! them later than the node's StatefulSet.

use crate::controller::NetworkClient;
use fabkube_desired::{DesiredNode, NamespacedName, NodeSecretFiles, PlanFacts};
use fabkube_kubernetes::Error;
use fabkube_reconcile::Observed;
use fabkube_reconcile::observed::{JobState, ObservedPod, SecretFault, StaleSecret};
use fabkube_reconcile::status::RenderedFiles;
use std::collections::BTreeMap;

impl NetworkClient {
    /// Fills in [`Observed::outdated_secrets`] and [`Observed::stale_node_secrets`]. A node reads
    /// its Secrets only when it starts, so they only matter for nodes that are about to restart.
    pub(super) async fn add_outdated_secrets_for_plan(
        &self,
        facts: &PlanFacts,
        observed: &mut Observed,
    ) -> Result<(), Error> {
        let scope = self.scope();
        for node in scope.managed_nodes() {
            if !may_restart(node, observed) {
                continue;
            }
            self.add_outdated_secrets(node, facts.secrets_of(node), observed)
                .await?;

            // An agent keeps waiting for the Secret's controller, so it need not know which it is.
            if scope.is_agent() {
                continue;
            }
            for (name, fault) in observed
                .outdated_secrets
                .get(&node.key)
                .into_iter()
                .flatten()
            {
                let secret = NamespacedName::new(&node.key.namespace, name);
                if *fault != SecretFault::Unreadable
                    && facts.secrets_of(node).contains_key(name)
                    && let Some(controller) = self.cluster.secret_controller(&secret).await?
                {
                    let readers = [node.key.clone()].into();
                    let stale = StaleSecret {
                        controller,
                        readers,
                    };
                    observed.stale_node_secrets.insert(secret, stale);
                }
            }
        }
        Ok(())
    }

    /// Fills in [`Observed::outdated_secrets`] for the nodes that have the `rendered` manifests, and
    /// that wait for a restart or for a Job.
    pub async fn add_outdated_secrets_for_status(
        &self,
        rendered: &RenderedFiles,
        observed: &mut Observed,
    ) -> Result<(), Error> {
        for node in &self.desired.nodes {
            let is_applied = observed.workloads.get(&node.key).is_some_and(|workload| {
                let checksum = &workload.manifest_checksum;
                rendered.checksums.is_applied(&node.key, checksum)
            });
            let job = observed.activity.jobs.get(&node.key.namespace);
            let awaits_job = job.is_some_and(|job| {
                job.state != JobState::Complete && rendered.job_names.contains(&job.name)
            });
            let is_outdated = observed.pod(node).is_some_and(|pod| pod.is_outdated);
            if is_applied
                && (is_outdated || awaits_job)
                && let Some(expected) = rendered.secret_files.get(&node.key)
            {
                self.add_outdated_secrets(node, expected, observed).await?;
            }
        }
        Ok(())
    }

    /// Compares a node's Secrets with the `expected` files, and with those that its pod mounts by
    /// name, such as its key and the user's own.
    async fn add_outdated_secrets(
        &self,
        node: &DesiredNode,
        expected: &NodeSecretFiles,
        observed: &mut Observed,
    ) -> Result<(), Error> {
        let mut needed = expected.clone();
        for (secret, key) in &observed.workloads[&node.key].secret_items {
            // An agent may read only the nodes' own Secrets, and mounts their `clientSecret`.
            if expected.contains_key(secret) || !self.scope().is_agent() {
                let files = needed.entry(secret.clone()).or_default();
                files.0.entry(key.clone()).or_default();
            }
        }

        let mut faults = BTreeMap::new();
        for (name, files) in needed {
            let secret = NamespacedName::new(&node.key.namespace, &name);
            let data = match self.cluster.read_secret(&secret).await {
                Err(Error::NotFound(_)) => BTreeMap::new(),
                Err(Error::Forbidden(_)) => {
                    faults.insert(name, SecretFault::Unreadable);
                    continue;
                }
                answer => answer?,
            };
            let keys: Vec<String> = files.outdated_in(&data).cloned().collect();
            if !keys.is_empty() {
                faults.insert(name, SecretFault::OutdatedFiles(keys));
            }
        }
        if !faults.is_empty() {
            observed.outdated_secrets.insert(node.key.clone(), faults);
        }
        Ok(())
    }
}

fn may_restart(node: &DesiredNode, observed: &Observed) -> bool {
    let pod = observed.pod(node);
    pod.is_some_and(ObservedPod::may_have_outdated_secrets)
}
