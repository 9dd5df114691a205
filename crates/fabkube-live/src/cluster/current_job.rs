//! Reads the Job of the manifests that were applied last.

use super::manifests::collection;
use super::workloads::read_pod;
use super::{Cluster, Error, objects};
use crate::reconcile::observed::{JobState, ObservedJob};
use fabkube_generate::desired::Key;
use fabkube_model::network::names;
use kube::api::ListParams;

impl Cluster {
    /// The name and state of the Job in the manifests that were applied last; `None` if the
    /// namespace has no such Job.
    pub async fn last_job(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Option<ObservedJob>, Error> {
        let Some(name) = self.current_job(network, namespace).await? else {
            return Ok(None);
        };

        let jobs: Vec<objects::Job> = match self.list_jobs(network, namespace).await {
            Err(Error::Forbidden(_)) => {
                let state = JobState::Hidden;
                return Ok(Some(ObservedJob { name, state }));
            }
            jobs => jobs?,
        };
        let Some(job) = jobs.iter().find(|job| job.metadata.name == name) else {
            return Ok(None);
        };
        let state = match job.condition("Complete") {
            Some(_) => JobState::Complete,
            None => self.job_state(namespace, job).await?,
        };
        Ok(Some(ObservedJob { name, state }))
    }

    async fn job_state(&self, namespace: &str, job: &objects::Job) -> Result<JobState, Error> {
        // An earlier Job with the same name may have left pods.
        let selector = format!("batch.kubernetes.io/controller-uid={}", job.metadata.uid);
        let selection = ListParams::default().labels(&selector);
        let path = collection("v1", "Pod", namespace).url_path;
        let pods: Vec<objects::Pod> = self.list(path, &selection).await?;
        if let Some(failed) = job.condition("Failed") {
            let reason = last_line(&pods).unwrap_or(&failed.message);
            return Ok(JobState::Failed(reason.to_owned()));
        }
        if let Some(sidecar) = pods.iter().find_map(lingering_sidecar) {
            return Ok(JobState::Held(sidecar.to_owned()));
        }

        let obstacle = match pods.iter().find(|pod| pod.status.phase == "Pending") {
            Some(pod) => match read_pod(pod, "", None).details.pop() {
                None => self.warning_event(namespace, &pod.metadata.name).await,
                reason => reason,
            },
            None if pods.is_empty() => self.creation_event(namespace, &job.metadata).await,
            None => None,
        };
        Ok(match obstacle {
            Some(reason) => JobState::Stuck(reason),
            None => JobState::Running(self.last_output(namespace, &pods).await),
        })
    }

    /// The newest line in the log of a Job that runs.
    async fn last_output(&self, namespace: &str, pods: &[objects::Pod]) -> Option<String> {
        let pod = pods.iter().find(|pod| pod.status.phase == "Running")?;
        let mut containers = pod.status.containers();
        let main = containers.find(|one| names::is_main_container(&one.name))?;
        let key = Key::new(namespace, &pod.metadata.name);
        self.log(&key, &main.name, Some(1)).await.pop()
    }
}

/// How the main container of a pod has ended; `None` if it has not.
fn end_of_work(pod: &objects::Pod) -> Option<&objects::StateDetails> {
    let main = pod
        .status
        .containers()
        .find(|one| names::is_main_container(&one.name))?;
    main.state.terminated.as_ref()
}

/// The name of a container that still runs after the main one has ended, and so keeps the pod from
/// ending. Sidecars among the init containers do not count, because Kubernetes stops them.
fn lingering_sidecar(pod: &objects::Pod) -> Option<&str> {
    end_of_work(pod)?;
    let mut all = pod.status.container_statuses.iter();
    Some(&all.find(|one| one.state.running.is_some())?.name)
}

/// The last line of the termination message of the main container that has ended last in these
/// pods.
fn last_line(pods: &[objects::Pod]) -> Option<&str> {
    let ends = pods.iter().filter_map(end_of_work);
    let last = ends.max_by_key(|end| &end.finished_at)?;
    last.message.trim_end().lines().next_back()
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
            ]}});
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
        assert_eq!(last_line(&pods), Some("reason"));
        assert_eq!(last_line(&[pod("1", "")]), None);
    }
}
