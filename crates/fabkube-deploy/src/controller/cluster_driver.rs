//! The real [`Driver`]: a cluster, and the files that it should equal.

use super::driver::{Driver, ObjectStates};
use super::execute::{self, Executor};
use super::journal::Journal;
use super::{ApplyInputs, NetworkClient};
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_reconcile::action::Step;
use fabkube_reconcile::{Deployer, Observed, PlanInput, UnusedServer};
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

/// The loop's [`Driver`] for a real cluster. It notes each successful change in the journal.
pub struct ClusterDriver<'a> {
    pub input: &'a PlanInput,
    pub live: &'a Rc<NetworkClient>,
    pub apply_inputs: &'a ApplyInputs,
    pub journal: &'a Journal,
    /// Whether `clusterDomain` must still be checked against the cluster, which happens at most
    /// once. `false` for agents, which check it in their own pod.
    pub needs_domain_check: Cell<bool>,
}

impl ClusterDriver<'_> {
    /// Deletes the external Services that the files of an agent have dropped, and returns them.
    /// Fails if other manifests were applied, because they may have these Services.
    pub(super) async fn close_exposures(
        &self,
        wait_limit: Duration,
    ) -> Result<Vec<NamespacedName>, execute::Error> {
        let cluster = &self.live.cluster;
        let namespace = self.input.scope().record_namespace();
        let mut open_services = Vec::new();
        for name in &self.input.limits.closed_services {
            let key = NamespacedName::new(namespace, name);
            if let Some(uid) = cluster
                .rendered_service_uid(&self.input.desired.name, &key)
                .await?
            {
                open_services.push((key, uid));
            }
        }
        if open_services.is_empty() {
            return Ok(Vec::new());
        }

        let deletions = async {
            for (key, uid) in &open_services {
                self.check_manifests_are_current().await?;
                cluster.delete_service(key, uid).await?;
                self.journal.add("delete Service", &key.name);
            }
            Ok::<_, execute::Error>(())
        };
        let work = Box::pin(async { Ok(deletions.await) });
        self.with_leases(wait_limit, |_holder| {}, work).await??;
        Ok(open_services.into_iter().map(|(key, _)| key).collect())
    }

    /// Fails unless the cluster still has this agent's bundle, and names it as the current Job if
    /// it is one. Tools apply these ConfigMaps before the Services and the Deployments.
    async fn check_manifests_are_current(&self) -> Result<(), execute::Error> {
        let cluster = &self.live.cluster;
        let limits = &self.input.limits;
        let outdated = || execute::Error::Outdated("other manifests were applied".to_owned());
        let bundle = self.input.scope().agent_bundle_key().ok_or_else(outdated)?;

        let checksum = cluster.bundle_checksum(bundle).await?;
        if checksum.as_ref() != Some(&limits.bundle_checksum) {
            return Err(outdated());
        }
        if let Some(Deployer::Job { name }) = &limits.cleans_up_as {
            let network = &self.input.desired.name;
            let current_job = cluster.current_job_name(network, &bundle.namespace).await?;
            if current_job.as_ref() != Some(name) {
                return Err(outdated());
            }
        }
        Ok(())
    }
}

impl Driver for ClusterDriver<'_> {
    fn input(&self) -> &PlanInput {
        self.input
    }

    async fn observe(
        &self,
        cached_objects: Option<ObjectStates>,
    ) -> Result<Observed, fabkube_kubernetes::Error> {
        let observed = self
            .live
            .observe_for_plan_reusing_objects(self.apply_inputs, cached_objects)
            .await?;

        let desired = &self.input.desired;
        let responding_node = desired.nodes.iter().find(|node| {
            observed
                .nodes
                .get(&node.key)
                .is_some_and(|observed_node| observed_node.ledgers.is_ok())
        });
        let has_deployed_channels = !observed.inventory.channel_digests.is_empty();
        // Check the cluster's DNS domain once, unless a deployed channel already proves it right.
        let is_domain_unproven = !has_deployed_channels && self.needs_domain_check.get();
        if is_domain_unproven && let Some(node) = responding_node {
            self.needs_domain_check.set(false);
            self.live
                .cluster
                .check_domain(node, &desired.cluster_domain)
                .await?;
        }
        Ok(observed)
    }

    async fn execute(&self, step: &Step, observed: &Observed) -> Result<(), execute::Error> {
        let executor = Executor {
            live: self.live,
            apply_inputs: self.apply_inputs,
            observed,
        };
        let is_first_change = step.is_change() && self.journal.change_count() == 0;
        if is_first_change {
            // The results of finished Jobs will no longer describe the network.
            self.live
                .delete_jobs(fabkube_kubernetes::OutdatedJobs::Finished)
                .await?;
        }
        executor.run(step).await?;
        self.journal.add_step(step);
        Ok(())
    }

    async fn delete_server(&self, server: &UnusedServer) -> Result<(), execute::Error> {
        let cluster = &self.live.cluster;
        let key = &server.key;
        // The Service goes first, because a later run would not find it on its own.
        self.check_manifests_are_current().await?;
        let service = ObjectKey::new("Service", &key.namespace, &key.name);
        cluster.delete(&service).await?;

        self.check_manifests_are_current().await?;
        cluster.delete_deployment(key, &server.uid).await?;
        self.journal.add("delete Deployment", &key.name);
        Ok(())
    }

    async fn with_leases<T>(
        &self,
        wait_limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = Result<T, fabkube_kubernetes::Error>>,
    ) -> Result<T, fabkube_kubernetes::Error> {
        let cluster = &self.live.cluster;
        let desired = &self.live.desired;
        let namespaces = self.live.lease_namespaces();
        let journaled_work = async {
            cluster
                .check_no_unfinished_restore(&desired.name, &namespaces)
                .await?;
            self.journal.begin(self.live).await;
            work.await
        };
        // The outer result is that of the Leases, and the inner one that of the work.
        cluster
            .with_leases(&namespaces, wait_limit, on_wait, journaled_work)
            .await?
    }
}
