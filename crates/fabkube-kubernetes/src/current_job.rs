//! Reads the Job of the manifests that were applied last.

use crate::manifests::resource_api;
use crate::pod_status::status_message;
use crate::{Cluster, Error, objects};
use fabkube_desired::NamespacedName;
use fabkube_network::names;
use fabkube_reconcile::observed::{JobState, ObservedJob};
use kube::api::ListParams;

impl Cluster {
    /// The name and state of the Job in the manifests that were applied last; `None` if the
    /// namespace has no such Job.
    pub async fn current_job(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Option<ObservedJob>, Error> {
        let Some(name) = self.current_job_name(network, namespace).await? else {
            return Ok(None);
        };

        let jobs: Vec<objects::Job> = match self.list_jobs(network, namespace).await {
            Err(Error::Forbidden(_)) => {
                let state = JobState::Forbidden;
                return Ok(Some(ObservedJob { name, state }));
            }
            jobs => jobs?,
        };
        let Some(job) = jobs.iter().find(|job| job.metadata.name == name) else {
            return Ok(None);
        };

        let is_complete = job.active_condition("Complete").is_some();
        let state = if is_complete {
            JobState::Complete
        } else {
            self.incomplete_job_state(namespace, job, last_termination_line)
                .await?
        };
        Ok(Some(ObservedJob { name, state }))
    }

    /// The state of a Job that has not succeeded. If it has failed, `find_failure_reason` gets its
    /// pods.
    pub(crate) async fn incomplete_job_state(
        &self,
        namespace: &str,
        job: &objects::Job,
        find_failure_reason: fn(&[objects::Pod]) -> Option<&str>,
    ) -> Result<JobState, Error> {
        // Select by UID, because an earlier Job with the same name may have left pods.
        let selector = format!("batch.kubernetes.io/controller-uid={}", job.metadata.uid);
        let list_params = ListParams::default().labels(&selector);
        let path = resource_api("v1", "Pod", namespace).url_path;
        let pods: Vec<objects::Pod> = self.list(path, &list_params).await?;

        if let Some(failure) = job.active_condition("Failed") {
            let reason = find_failure_reason(&pods).unwrap_or(&failure.message);
            return Ok(JobState::Failed(reason.to_owned()));
        }
        if let Some(sidecar) = pods.iter().find_map(lingering_sidecar) {
            return Ok(JobState::HeldBySidecar(sidecar.to_owned()));
        }

        let stuck_reason = match pods.iter().find(|pod| pod.status.phase == "Pending") {
            Some(pod) => self.pending_reason(namespace, pod).await,
            None if pods.is_empty() => self.pod_creation_error(namespace, &job.metadata).await,
            None => None,
        };
        Ok(match stuck_reason {
            Some(reason) => JobState::Stuck(reason),
            None => JobState::Running(self.last_log_line(namespace, &pods).await),
        })
    }

    /// Why a pod does not start, from its status or else from its Events.
    async fn pending_reason(&self, namespace: &str, pod: &objects::Pod) -> Option<String> {
        match status_message(&pod.status) {
            Some(reason) => Some(reason),
            None => self.last_warning_event(namespace, &pod.metadata.name).await,
        }
    }

    /// The newest line in the log of a Job that runs.
    async fn last_log_line(&self, namespace: &str, pods: &[objects::Pod]) -> Option<String> {
        let pod = pods.iter().find(|pod| pod.status.phase == "Running")?;
        let pod_key = NamespacedName::new(namespace, &pod.metadata.name);
        self.read_log(&pod_key, &main_container(pod)?.name, Some(1))
            .await
            .pop()
    }
}

/// The container that does the work of a pod. An init container never does, even if it is `peer`.
fn main_container(pod: &objects::Pod) -> Option<&objects::ContainerStatus> {
    let mut containers = pod.status.container_statuses.iter();
    containers.find(|container| names::is_main_container(&container.name))
}

/// How the main container of a pod has ended; `None` if it has not.
fn main_termination(pod: &objects::Pod) -> Option<&objects::StateDetails> {
    main_container(pod)?.state.terminated.as_ref()
}

/// The name of a container that still runs after the main one has ended, and so keeps the pod from
/// ending. Sidecars among the init containers do not count, because Kubernetes stops them.
fn lingering_sidecar(pod: &objects::Pod) -> Option<&str> {
    main_termination(pod)?;
    pod.status
        .container_statuses
        .iter()
        .find(|container| container.state.running.is_some())
        .map(|container| container.name.as_str())
}

fn last_termination_line(pods: &[objects::Pod]) -> Option<&str> {
    last_termination_message(pods)?.lines().next_back()
}

/// The termination message of the main container that has ended last in these pods.
pub(crate) fn last_termination_message(pods: &[objects::Pod]) -> Option<&str> {
    let last_termination = pods
        .iter()
        .filter_map(main_termination)
        .max_by_key(|termination| &termination.finished_at)?;
    Some(last_termination.message.trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_sidecar_lingers_only_after_the_work_has_ended() {
        for (state, expected) in [("running", None), ("terminated", Some("proxy"))] {
            let pod = json!({"status": {"containerStatuses": [
                {"name": "proxy", "state": {"running": {}}},
                {"name": "main", "state": {state: {}}},
            ], "initContainerStatuses": [{"name": "peer", "state": {"terminated": {}}}]}});
            let pod = serde_json::from_value(pod).unwrap();
            assert_eq!(lingering_sidecar(&pod), expected);
        }
    }

    #[test]
    fn the_main_container_of_the_last_attempt_says_why_a_job_has_failed() {
        let pod = |time: &str, message: &str| {
            let pod = json!({
                "status": {"containerStatuses": [
                    {"name": "a", "state": {"terminated": {"message": "other"}}},
                    {"name": "fabkube", "state": {"terminated": {"finishedAt": time, "message": message}}},
                ]},
            });
            serde_json::from_value(pod).unwrap()
        };
        let pods = [pod("2", "log\nreason\n"), pod("1", "earlier")];
        assert_eq!(last_termination_line(&pods), Some("reason"));
        assert_eq!(last_termination_line(&[pod("1", "")]), None);
    }
}
