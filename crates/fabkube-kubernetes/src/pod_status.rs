//! Reads the state of a pod from its status.

use crate::objects::{self, ContainerStatus};
use fabkube_reconcile::observed::{ObservedPod, PodState};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The reasons for which a container waits if its image cannot be pulled (kubernetes
/// `pkg/kubelet/images/types.go`).
const IMAGE_ERRORS: [&str; 4] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "ErrImageNeverPull",
    "InvalidImageName",
];

/// Derives the state of a pod from its status. `main_container` is the name of its main container,
/// and `update_revision` the newest revision of its StatefulSet, or `None` for other pods.
pub(crate) fn to_observed_pod(
    pod: &objects::Pod,
    main_container: &str,
    update_revision: Option<&String>,
) -> ObservedPod {
    let status = &pod.status;
    let is_running = !pod.is_machine_down()
        && status
            .containers()
            .any(|container| container.name == main_container && container.state.running.is_some());

    let state = if pod.is_machine_down() {
        PodState::MachineDown {
            machine: pod.spec.node_name.clone(),
        }
    } else if pod.metadata.deletion_timestamp.is_some() {
        PodState::Stopping
    } else if let Some(failed_state) = status.containers().find_map(container_failure) {
        failed_state
    } else if status.condition("PodScheduled", "False").is_some() {
        PodState::Unschedulable
    } else if !is_running {
        PodState::Starting
    } else if pod.is_ready() {
        PodState::Ready
    } else {
        PodState::NotReady
    };

    let crashing_run_as_user = match &state {
        PodState::Crashing { container, .. } => pod.spec.run_as_user(container),
        _ => None,
    };
    let pod_revision = pod.metadata.labels.get("controller-revision-hash");
    ObservedPod {
        crashing_container_user_id: crashing_run_as_user,
        name: pod.metadata.name.clone(),
        uid: pod.metadata.uid.clone(),
        state,
        is_running,
        ready_since: status
            .condition("Ready", "True")
            .and_then(|condition| condition.last_transition_time.as_deref())
            .and_then(|time| OffsetDateTime::parse(time, &Rfc3339).ok()),
        restarts: status
            .containers()
            .map(|container| container.restart_count)
            .fold(0, u32::saturating_add),
        is_outdated: update_revision.is_some_and(|revision| pod_revision != Some(revision)),
        state_database: pod.state_database().cloned(),
        memory_kills: status.containers().filter_map(memory_kill).collect(),
        claims: pod.claim_names().map(str::to_owned).collect(),
        details: status_message(status).into_iter().collect(),
    }
}

/// The name of a container and the time of its last end, if it was killed for its memory.
fn memory_kill(container: &ContainerStatus) -> Option<(String, OffsetDateTime)> {
    let end = container.last_state.terminated.as_ref()?;
    let time = OffsetDateTime::parse(end.finished_at.as_ref()?, &Rfc3339).ok()?;
    (end.reason == "OOMKilled").then(|| (container.name.clone(), time))
}

/// The first message with which a container or the scheduler explains the state of a pod.
pub(crate) fn status_message(status: &objects::PodStatus) -> Option<String> {
    let container_messages = status
        .containers()
        .filter_map(|container| match &container.state.waiting {
            Some(waiting) if waiting.reason == "CrashLoopBackOff" => {
                // The waiting message only mentions the back-off, and not its cause.
                container.last_state.terminated.as_ref()
            }
            Some(waiting) => Some(waiting),
            None => container.state.terminated.as_ref(),
        })
        .map(|state| &state.message);
    let scheduler_message = status
        .condition("PodScheduled", "False")
        .map(|condition| &condition.message);

    container_messages
        .chain(scheduler_message)
        .find(|message| !message.is_empty())
        .cloned()
}

/// The state of a pod whose container has this status; `None` if the container is not failing.
fn container_failure(status: &ContainerStatus) -> Option<PodState> {
    let wait_reason = status
        .state
        .waiting
        .as_ref()
        .map(|waiting| waiting.reason.as_str());
    if wait_reason.is_some_and(|reason| IMAGE_ERRORS.contains(&reason)) {
        return Some(PodState::NoImage {
            image: status.image.clone(),
        });
    }
    if wait_reason == Some("CreateContainerConfigError") {
        return Some(PodState::Misconfigured);
    }

    let termination = match wait_reason {
        Some("CrashLoopBackOff" | "RunContainerError") => status.last_state.terminated.as_ref()?,
        // An exit code of 0 is not a failure, because init containers end that way.
        _ => status
            .state
            .terminated
            .as_ref()
            .filter(|termination| termination.exit_code != 0)?,
    };

    let container = status.name.clone();
    Some(match termination.reason.as_str() {
        "OOMKilled" => PodState::OutOfMemory { container },
        _ => PodState::Crashing {
            container,
            exit_code: termination.exit_code,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn state(sidecar: &Value) -> PodState {
        let pod = json!({
            "spec": {"containers": [{"name": "peer"}]},
            "status": {
                "initContainerStatuses": [sidecar],
                "containerStatuses": [{"name": "peer", "state": {"waiting": {"reason": "PodInitializing"}}}],
            },
        });
        to_observed_pod(&serde_json::from_value(pod).unwrap(), "peer", None).state
    }

    #[test]
    fn a_failing_sidecar_explains_a_waiting_node() {
        let pulling =
            json!({"image": "db:0", "state": {"waiting": {"reason": "ImagePullBackOff"}}});
        assert_eq!(
            state(&pulling),
            PodState::NoImage {
                image: "db:0".into()
            }
        );

        let killed = json!({
            "name": "db",
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"reason": "OOMKilled", "exitCode": 137}},
        });
        assert_eq!(
            state(&killed),
            PodState::OutOfMemory {
                container: "db".into()
            }
        );
    }

    #[test]
    fn a_dead_machine_differs_from_a_readiness_gate() {
        let with_reason = |reason: &str| {
            let pod = json!({"spec": {"nodeName": "m1"}, "status": {"conditions": [
                {"type": "ContainersReady", "status": "True"},
                {"type": "Ready", "status": "False", "reason": reason},
            ]}});
            to_observed_pod(&serde_json::from_value(pod).unwrap(), "peer", None).state
        };
        let down = PodState::MachineDown {
            machine: "m1".into(),
        };
        assert_eq!(with_reason(""), down);
        assert_ne!(with_reason("ReadinessGatesNotReady"), down);
    }

    #[test]
    fn a_finished_init_container_is_not_a_crash() {
        assert_eq!(
            state(&json!({"state": {"terminated": {"exitCode": 0}}})),
            PodState::Starting
        );
    }
}
