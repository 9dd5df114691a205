//! Reads the workloads of a namespace, and finds out why pods do not run.

use super::labels::{MANAGED_BY, MANAGER, NETWORK, selector};
use super::objects::{self, Claim, ContainerStatus, Event};
use super::tools::HELM;
use super::{CONCURRENCY, Cluster, Error, HELPER};
use crate::reconcile::observed::{Pod, PodState, Revision, Workload};
use fabkube_generate::desired::Key;
use fabkube_model::network::names;
use futures_util::{StreamExt, stream};
use kube::api::ListParams;
use std::collections::BTreeMap;

/// Helm replaces `managed-by` on the objects of a chart, but not in their pod templates.
const SELECTOR: &str =
    "app.kubernetes.io/managed-by in (fabkube,Helm),app.kubernetes.io/component!=flow";

/// Reasons of waiting containers (kubernetes `pkg/kubelet/images/types.go`).
const IMAGE_ERRORS: [&str; 4] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "ErrImageNeverPull",
    "InvalidImageName",
];

impl Cluster {
    /// The StatefulSets and Deployments that fabkube has rendered, with their pods.
    pub async fn workloads(&self, namespace: &str) -> Result<BTreeMap<Key, Workload>, Error> {
        let selection = ListParams::default().labels(SELECTOR);
        let apps = |kind| {
            self.list::<objects::Workload>(
                format!("/apis/apps/v1/namespaces/{namespace}/{kind}"),
                &selection,
            )
        };
        let pods = self.list(format!("/api/v1/namespaces/{namespace}/pods"), &selection);
        let (pods, sets, deployments) =
            tokio::join!(pods, apps("statefulsets"), apps("deployments"));
        let pods = &pods?;

        let listed = sets?.into_iter().chain(deployments?);
        let all = stream::iter(listed.filter(is_of_fabkube)).map(|found| async move {
            let key = Key {
                namespace: namespace.to_owned(),
                name: found.metadata.name.clone(),
            };
            (key, self.workload(namespace, &found, pods).await)
        });
        Ok(all.buffer_unordered(CONCURRENCY).collect().await)
    }

    /// The pods with a network's labels, except those that end by themselves: of Jobs, Workflows and
    /// backups. Each has the name of its StatefulSet or Deployment.
    pub async fn pods(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<BTreeMap<Key, Option<String>>, Error> {
        let selection = ListParams::default().labels(&selector(network));
        let path = format!("/api/v1/namespaces/{namespace}/pods");
        let mut pods = BTreeMap::new();
        for objects::Pod {
            metadata, status, ..
        } in self.list(path, &selection).await?
        {
            let is_helper = metadata
                .labels
                .get(names::COMPONENT)
                .is_some_and(|label| label == HELPER);
            let workload = match metadata.owner_references.first() {
                _ if is_helper => continue,
                None => None,
                Some(owner) if owner.kind == "StatefulSet" => Some(&*owner.name),
                Some(owner) if owner.kind == "ReplicaSet" => {
                    owner.name.rsplit_once('-').map(|(name, _)| name)
                }
                Some(_) => continue,
            };
            if metadata.deletion_timestamp.is_none()
                && matches!(&*status.phase, "Pending" | "Running")
            {
                pods.insert(
                    Key::new(namespace, &metadata.name),
                    workload.map(str::to_owned),
                );
            }
        }
        Ok(pods)
    }

    async fn workload(
        &self,
        namespace: &str,
        found: &objects::Workload,
        all: &[objects::Pod],
    ) -> Workload {
        let is_selected = |pod: &&objects::Pod| {
            pod.has_labels(&found.spec.selector.match_labels)
                // Evicted pods of a Deployment stay after they are replaced.
                && !matches!(&*pod.status.phase, "Failed" | "Succeeded")
        };
        let revision = found.status.update_revision.as_ref();
        // Admission webhooks can put their own containers first in a pod.
        let main = found.spec.template.spec.containers.first();
        let name = main.map_or("", |container| &container.name);
        let (mut pods, mut has_old_image) = (Vec::new(), false);
        for selected in all.iter().filter(is_selected) {
            let mut pod = read_pod(selected, name, revision);
            let tags = selected.tag(name).zip(found.spec.template.tag(name));
            // A Deployment is replacing this pod. It only matters while it answers.
            if revision.is_none() && tags.is_some_and(|(own, wanted)| own != wanted) {
                if !selected.is_ready() {
                    continue;
                }
                has_old_image = true;
            }
            self.explain(namespace, selected, &mut pod).await;
            pods.push(pod);
        }

        let mut failure = None;
        if pods.is_empty() {
            // Deployments have a condition for this, and StatefulSets an event.
            failure = match found
                .status
                .conditions
                .iter()
                .find(|condition| condition.r#type == "ReplicaFailure")
            {
                Some(condition) => Some(condition.message.clone()),
                None => self
                    .last_event(namespace, &found.metadata.name, ",type=Warning")
                    .await
                    .map(|event| event.message),
            };
        }

        let label = |name: &str| found.metadata.labels.get(name).map_or("", String::as_str);
        // Argo CD can replace this label, except in the pod template.
        let network = found.spec.template.metadata.labels.get(NETWORK);
        let package = main.and_then(|container| {
            container
                .env
                .iter()
                .find(|variable| variable.name == "CHAINCODE_ID")
        });
        let status = &found.status;
        // Only StatefulSets have a revision. Their pods say themselves whether they are outdated.
        let is_replacing = status.update_revision.is_none()
            && (status.replicas, status.updated_replicas)
                != (found.spec.replicas, found.spec.replicas);
        Workload {
            settings: found.settings(),
            package: package.map(|variable| variable.value.clone()),
            is_changing: status.observed_generation < found.metadata.generation
                || is_replacing
                || has_old_image,
            network: network.map_or(label(NETWORK), String::as_str).to_owned(),
            is_of_helm: label(MANAGED_BY) == HELM,
            is_node: matches!(label("app.kubernetes.io/component"), "peer" | "orderer"),
            image: main
                .map(|container| container.image.clone())
                .unwrap_or_default(),
            replicas: found.spec.replicas,
            revision: Revision {
                uid: found.metadata.uid.clone(),
                generation: found.metadata.generation,
            },
            pods,
            failure,
        }
    }

    /// Adds what the pod's own status does not say. A failure here only costs details.
    async fn explain(&self, namespace: &str, found: &objects::Pod, pod: &mut Pod) {
        if let PodState::Crashing { container, .. } = &pod.state {
            pod.details
                .extend(self.last_words(namespace, &pod.name, container).await);
        }
        if matches!(pod.state, PodState::Starting | PodState::NotReady) && pod.details.is_empty() {
            let event = self.last_event(namespace, &pod.name, ",type=Warning").await;
            pod.details.extend(event.map(|event| event.message));
        }
        if !matches!(pod.state, PodState::Unschedulable | PodState::Starting) {
            return;
        }

        for source in found
            .spec
            .volumes
            .iter()
            .flat_map(|volume| &volume.persistent_volume_claim)
        {
            let path = format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims");
            let selection =
                ListParams::default().fields(&format!("metadata.name={}", source.claim_name));
            let claims: Vec<Claim> = self.list(path, &selection).await.unwrap_or_default();
            let Some(claim) = claims
                .into_iter()
                .find(|claim| claim.status.phase != "Bound")
            else {
                continue;
            };
            let event = self.last_event(namespace, &claim.metadata.name, "").await;
            // Most classes bind a claim only after its pod has a machine.
            if !event
                .as_ref()
                .is_some_and(|event| event.reason.starts_with("WaitFor"))
            {
                pod.details.splice(..0, event.map(|event| event.message));
                pod.state = PodState::UnboundClaim {
                    claim: claim.metadata.name,
                };
                return;
            }
        }
        // The scheduler keeps this reason until it tries again.
        if pod
            .details
            .iter()
            .any(|detail| detail.contains("unbound immediate PersistentVolumeClaims"))
        {
            (pod.state, pod.details) = (PodState::Starting, Vec::new());
        }
    }

    /// `filter` continues the field selector.
    pub(super) async fn last_event(
        &self,
        namespace: &str,
        name: &str,
        filter: &str,
    ) -> Option<Event> {
        let selection =
            ListParams::default().fields(&format!("involvedObject.name={name}{filter}"));
        let events = self
            .list(format!("/api/v1/namespaces/{namespace}/events"), &selection)
            .await;
        events
            .ok()?
            .into_iter()
            .max_by_key(|event: &Event| event.last_timestamp.clone())
    }
}

fn is_of_fabkube(workload: &objects::Workload) -> bool {
    let all = [&workload.metadata, &workload.spec.template.metadata];
    let mut managers = all
        .iter()
        .filter_map(|metadata| metadata.labels.get(MANAGED_BY));
    managers.any(|manager| manager == MANAGER)
}

/// `main` is the name of its main container, and `revision` the newest one of its StatefulSet.
fn read_pod(pod: &objects::Pod, main: &str, revision: Option<&String>) -> Pod {
    let status = &pod.status;
    let containers = || {
        status
            .init_container_statuses
            .iter()
            .chain(&status.container_statuses)
    };
    let condition = |name: &str, value: &str| {
        status
            .conditions
            .iter()
            .find(|condition| condition.r#type == name && condition.status == value)
    };
    let is_running =
        containers().any(|container| container.name == main && container.state.running.is_some());

    let state = if pod.metadata.deletion_timestamp.is_some() {
        PodState::Stopping
    } else if let Some(failure) = containers().find_map(failure) {
        failure
    } else if condition("PodScheduled", "False").is_some() {
        PodState::Unschedulable
    } else if !is_running {
        PodState::Starting
    } else if pod.is_ready() {
        PodState::Ready
    } else {
        PodState::NotReady
    };

    let of_containers = containers().filter_map(|container| match &container.state.waiting {
        Some(waiting) if waiting.reason == "CrashLoopBackOff" => {
            container.last_state.terminated.as_ref()
        }
        waiting => waiting.as_ref().or(container.state.terminated.as_ref()),
    });
    let messages = of_containers
        .map(|state| &state.message)
        .chain(condition("PodScheduled", "False").map(|condition| &condition.message));
    Pod {
        name: pod.metadata.name.clone(),
        uid: pod.metadata.uid.clone(),
        state,
        is_running,
        restarts: containers().fold(0, |sum, container| {
            container.restart_count.saturating_add(sum)
        }),
        is_outdated: revision.is_some()
            && pod.metadata.labels.get("controller-revision-hash") != revision,
        details: messages
            .filter(|message| !message.is_empty())
            .take(1)
            .cloned()
            .collect(),
    }
}

fn failure(status: &ContainerStatus) -> Option<PodState> {
    let ended = match status
        .state
        .waiting
        .as_ref()
        .map(|waiting| waiting.reason.as_str())
    {
        Some(reason) if IMAGE_ERRORS.contains(&reason) => {
            return Some(PodState::NoImage {
                image: status.image.clone(),
            });
        }
        Some("CreateContainerConfigError") => return Some(PodState::Misconfigured),
        Some("CrashLoopBackOff" | "RunContainerError") => status.last_state.terminated.as_ref()?,
        // Init containers end with 0.
        _ => status
            .state
            .terminated
            .as_ref()
            .filter(|ended| ended.exit_code != 0)?,
    };
    let container = status.name.clone();
    Some(match &*ended.reason {
        "OOMKilled" => PodState::OutOfMemory { container },
        _ => PodState::Crashing {
            container,
            exit_code: ended.exit_code,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn state(sidecar: Value) -> PodState {
        let pod = json!({
            "spec": {"containers": [{"name": "peer"}]},
            "status": {
                "initContainerStatuses": [sidecar],
                "containerStatuses": [{"name": "peer", "state": {"waiting": {"reason": "PodInitializing"}}}],
            },
        });
        read_pod(&serde_json::from_value(pod).unwrap(), "peer", None).state
    }

    #[test]
    fn a_failing_sidecar_explains_a_waiting_node() {
        let pulling =
            json!({"image": "db:0", "state": {"waiting": {"reason": "ImagePullBackOff"}}});
        assert_eq!(
            state(pulling),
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
            state(killed),
            PodState::OutOfMemory {
                container: "db".into()
            }
        );
    }

    #[test]
    fn helm_workloads_count_only_with_pods_of_fabkube() {
        let counts = |pods: &str| {
            let of = |manager| json!({"labels": {MANAGED_BY: manager}});
            let set = json!({"metadata": of("Helm"), "spec": {"template": {"metadata": of(pods)}}});
            is_of_fabkube(&serde_json::from_value(set).unwrap())
        };
        assert!(counts("fabkube") && !counts("Helm"));
    }

    #[test]
    fn a_finished_init_container_is_not_a_crash() {
        assert_eq!(
            state(json!({"state": {"terminated": {"exitCode": 0}}})),
            PodState::Starting
        );
    }
}
