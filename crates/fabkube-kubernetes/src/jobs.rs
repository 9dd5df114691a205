//! Deletes the Jobs of earlier manifests. kubectl never runs a Job twice, so a finished one would
//! make its manifests look carried out when they are applied again, as after an undo.

use crate::labels::{array_items, name_of};
use crate::manifests::resource_api;
use crate::{Backoff, Cluster, Error, objects};
use fabkube_desired::NamespacedName;
use fabkube_network::names;
use kube::api::{DeleteParams, ListParams};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a Job waits for the ConfigMap to name it as the current Job. Some tools create the Job
/// before they update that ConfigMap.
const CURRENT_JOB_TIMEOUT: Duration = Duration::from_secs(15);

/// Which Jobs to delete, because their result no longer describes the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutdatedJobs {
    /// All Jobs that have succeeded or failed. Used when the network is changed.
    Finished,
    /// Only the Jobs that have failed. Used when the network already equals the files.
    Failed,
}

impl OutdatedJobs {
    fn includes(self, job: &Value) -> bool {
        array_items(&job["status"]["conditions"]).any(|condition| {
            match condition["type"].as_str() {
                Some("Failed" | "FailureTarget") => true,
                Some("Complete" | "SuccessCriteriaMet") => self == Self::Finished,
                _ => false,
            }
        })
    }
}

/// Whether a Job belongs to the manifests that were applied last.
#[derive(Clone, Copy, Debug)]
pub enum JobStanding {
    Current,
    Outdated,
}

impl Cluster {
    /// Deletes the network's Jobs in these namespaces that `outdated` selects. Jobs that the user
    /// may not list or delete are skipped.
    pub async fn delete_outdated_jobs(
        &self,
        network: &str,
        namespaces: &BTreeSet<&str>,
        outdated: OutdatedJobs,
    ) -> Result<(), Error> {
        for namespace in namespaces {
            let jobs: Vec<Value> = match self.list_jobs(network, namespace).await {
                // Users who only run `apply` need no rights for Jobs.
                Err(Error::Forbidden(_)) => continue,
                jobs => jobs?,
            };

            for job in jobs.iter().filter(|job| outdated.includes(job)) {
                let name = name_of(job);
                match self.delete_job(namespace, name).await {
                    Err(Error::Forbidden(_)) => tracing::warn!(
                        "an outdated Job stays, because you may not delete `{name}` in the \
                         namespace `{namespace}`"
                    ),
                    result => result?,
                }
            }
        }
        Ok(())
    }

    /// Finds out whether `this_job` belongs to the manifests that were applied last. If so,
    /// deletes the network's other Jobs in its namespace, and an operator that kubectl has left
    /// behind. Otherwise, deletes `this_job`.
    pub async fn try_become_only_agent(
        &self,
        network: &str,
        this_job: &NamespacedName,
    ) -> Result<JobStanding, Error> {
        let namespace = &this_job.namespace;
        let backoff = Backoff::new(CURRENT_JOB_TIMEOUT);
        // List the Jobs before checking that this one is current, so that a newer Job cannot be
        // in the list and get deleted.
        let jobs: Vec<Value> = self.list_jobs(network, namespace).await?;
        while self.current_job_name(network, namespace).await?.as_ref() != Some(&this_job.name) {
            if !backoff.wait_for_retry().await {
                // This Job has not become the current one in time, so it is outdated.
                self.delete_job(namespace, &this_job.name).await?;
                return Ok(JobStanding::Outdated);
            }
        }

        let other_jobs = jobs
            .iter()
            .map(name_of)
            .filter(|name| *name != this_job.name);
        for name in other_jobs {
            self.delete_job(namespace, name).await?;
        }

        // An earlier `kubectl apply` may have left an operator behind.
        let operator_name = names::operator(network);
        let deployments = resource_api("apps/v1", "Deployment", namespace);
        self.delete_if_exists(&deployments, &operator_name, DeleteParams::background())
            .await?;
        // Without its first part, the operator's bundle counts as absent.
        let first_bundle_part = names::bundle_part(&operator_name, 0);
        self.delete_config_map(namespace, &first_bundle_part)
            .await?;
        Ok(JobStanding::Current)
    }

    /// The name of the Job in the manifests that were applied last; `None` if no ConfigMap in the
    /// namespace names one.
    pub async fn current_job_name(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Option<String>, Error> {
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        let config_map: Option<objects::DataObject> = self
            .get_optional(&config_maps, &names::current_job_config_map(network))
            .await?;
        Ok(config_map.and_then(|mut map| map.data.remove("current")))
    }

    pub(crate) async fn list_jobs<T: DeserializeOwned>(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<T>, Error> {
        let list_params = ListParams::default().labels(&format!("{}={network}", names::JOB_LABEL));
        self.list(
            resource_api("batch/v1", "Job", namespace).url_path,
            &list_params,
        )
        .await
    }

    async fn delete_job(&self, namespace: &str, name: &str) -> Result<(), Error> {
        let jobs = resource_api("batch/v1", "Job", namespace);
        self.delete_if_exists(&jobs, name, DeleteParams::background())
            .await
    }
}
