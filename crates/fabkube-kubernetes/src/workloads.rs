//! Reads the workloads of a namespace, and finds out why pods do not run.

use crate::labels;
use crate::labels::{MANAGED_BY_LABEL, MANAGER_NAME, NETWORK_LABEL, name_of, network_selector};
use crate::manifests::resource_api;
use crate::objects::{self, Event, PersistentVolumeClaim};
use crate::pod_status::to_observed_pod;
use crate::{CONCURRENCY, Cluster, Error, VOLUME_HELPER};
use fabkube_desired::NamespacedName;
use fabkube_network::names;
use fabkube_reconcile::observed::{ObservedPod, ObservedWorkload, PodState, Revision};
use futures_util::{StreamExt, stream};
use kube::api::ListParams;
use std::collections::{BTreeMap, BTreeSet};

/// The label selector for workloads and pods that may be fabkube's, except those of flows. It
/// includes Helm's, because Helm replaces `managed-by` on the objects of a chart, though not in
/// their pod templates.
const WORKLOAD_SELECTOR: &str =
    "app.kubernetes.io/managed-by in (fabkube,Helm),app.kubernetes.io/component!=flow";

impl Cluster {
    /// The StatefulSets and Deployments in a namespace that fabkube has rendered, for any network,
    /// with their pods.
    pub async fn workloads(
        &self,
        namespace: &str,
    ) -> Result<BTreeMap<NamespacedName, ObservedWorkload>, Error> {
        let params = ListParams::default().labels(WORKLOAD_SELECTOR);
        let apps_path = format!("/apis/apps/v1/namespaces/{namespace}");
        let pods_path = format!("/api/v1/namespaces/{namespace}/pods");
        let (pods, stateful_sets, deployments) = tokio::join!(
            self.list(pods_path, &params),
            self.list::<objects::Workload>(format!("{apps_path}/statefulsets"), &params),
            self.list::<objects::Workload>(format!("{apps_path}/deployments"), &params),
        );
        let pods = &pods?;

        let workloads = stateful_sets?
            .into_iter()
            .chain(deployments?)
            .filter(is_managed_by_fabkube);
        let observed_workloads = stream::iter(workloads)
            .map(|workload| async move {
                let key = NamespacedName::new(namespace, &workload.metadata.name);
                (key, self.observe_workload(namespace, &workload, pods).await)
            })
            .buffer_unordered(CONCURRENCY)
            .collect()
            .await;
        Ok(observed_workloads)
    }

    /// A network's pending and running pods in a namespace, each mapped to the name of its
    /// StatefulSet or Deployment, or to `None` if it has no owner. Leaves out pods that are being
    /// deleted, and those that end on their own: of Jobs, Workflows and backups.
    pub async fn workloads_by_pod(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<BTreeMap<NamespacedName, Option<String>>, Error> {
        let list_params = ListParams::default().labels(&network_selector(network));
        let path = format!("/api/v1/namespaces/{namespace}/pods");

        let mut workload_by_pod = BTreeMap::new();
        for pod in self.list::<objects::Pod>(path, &list_params).await? {
            let metadata = &pod.metadata;
            if metadata.label(names::COMPONENT_LABEL) == VOLUME_HELPER {
                continue;
            }

            let workload = match metadata.owner_references.first() {
                // A pod without an owner is listed, but has no workload.
                None => None,
                Some(owner) if owner.kind == "StatefulSet" => Some(owner.name.as_str()),
                Some(owner) if owner.kind == "ReplicaSet" => owner
                    .name
                    .rsplit_once('-')
                    .map(|(deployment, _hash)| deployment),
                // Pods of other owners, such as Jobs, are not listed.
                Some(_) => continue,
            };
            let is_active = metadata.deletion_timestamp.is_none()
                && matches!(pod.status.phase.as_str(), "Pending" | "Running");
            if is_active {
                let key = NamespacedName::new(namespace, &metadata.name);
                workload_by_pod.insert(key, workload.map(str::to_owned));
            }
        }
        Ok(workload_by_pod)
    }

    /// The names of all objects of a core kind, such as `Secret` or `ConfigMap`, in a namespace.
    pub async fn object_names(
        &self,
        kind: &str,
        namespace: &str,
    ) -> Result<BTreeSet<String>, Error> {
        let request = resource_api("v1", kind, namespace).list_metadata(&ListParams::default());
        let list: serde_json::Value = self.send(request).await?;
        Ok(list["items"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|item| name_of(item).to_owned())
            .collect())
    }

    /// The names of a network's PodDisruptionBudgets in which `apply` has set `maxUnavailable`.
    pub async fn budgets_with_own_maximum(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<String>, Error> {
        let options = ListParams::default().labels(&labels::network_selector(network));
        let request = resource_api("policy/v1", "PodDisruptionBudget", namespace).list(&options);
        let list: serde_json::Value = self.send(request).await?;
        let has_own_maximum = |budget: &&serde_json::Value| {
            !budget["spec"]["maxUnavailable"].is_null()
                && labels::field_managers(budget).any(|entry| {
                    entry["manager"] == labels::MANAGER_NAME
                        && entry["fieldsV1"]["f:spec"]["f:maxUnavailable"].is_object()
                })
        };
        let budgets = labels::array_items(&list["items"]).filter(has_own_maximum);
        Ok(budgets.map(|budget| name_of(budget).to_owned()).collect())
    }

    /// Describes a workload and its pods, which it selects from `namespace_pods`.
    async fn observe_workload(
        &self,
        namespace: &str,
        live_workload: &objects::Workload,
        namespace_pods: &[objects::Pod],
    ) -> ObservedWorkload {
        let update_revision = live_workload.status.update_revision.as_ref();
        let is_deployment = live_workload.is_deployment();
        let main_container_name = live_workload
            .spec
            .template
            .spec
            .main_container()
            .map_or("", |container| &container.name);
        let template_tag = live_workload.spec.template.image_tag(main_container_name);

        let mut pods = Vec::new();
        let mut still_serves_old_image = false;
        for live_pod in namespace_pods {
            // Pods can linger after their replacement, if they are evicted or on a dead machine.
            let is_abandoned = is_deployment
                && live_pod.metadata.deletion_timestamp.is_some()
                && live_pod.is_machine_down();
            let has_ended =
                is_abandoned || matches!(live_pod.status.phase.as_str(), "Failed" | "Succeeded");
            if has_ended || !live_pod.has_labels(&live_workload.spec.selector.match_labels) {
                continue;
            }

            let has_outdated_tag = match (&live_pod.image_tag(main_container_name), &template_tag) {
                (Some(pod_tag), Some(template_tag)) => pod_tag != template_tag,
                _ => false,
            };
            // A pod that its Deployment is replacing counts only while it still serves requests.
            if is_deployment && has_outdated_tag {
                if !live_pod.is_ready() {
                    continue;
                }
                still_serves_old_image = true;
            }

            let mut pod = to_observed_pod(live_pod, main_container_name, update_revision);
            self.add_pod_details(namespace, live_pod, &mut pod).await;
            pods.push(pod);
        }

        let mut workload = to_observed_workload(live_workload, pods);
        workload.is_rolling_out |= still_serves_old_image;
        if workload.pods.is_empty() {
            workload.pod_creation_failure = self.creation_failure(namespace, live_workload).await;
        }
        workload
    }

    /// The reason why Kubernetes cannot create a workload's pods, if it reports one. Deployments
    /// have a condition for this, and StatefulSets an event.
    async fn creation_failure(
        &self,
        namespace: &str,
        workload: &objects::Workload,
    ) -> Option<String> {
        for condition in &workload.status.conditions {
            if condition.r#type == "ReplicaFailure" {
                return Some(condition.message.clone());
            }
        }
        self.last_warning_event(namespace, &workload.metadata.name)
            .await
    }

    /// Adds details from logs, events and volume claims to a pod that is not ready. Requests that
    /// fail are ignored.
    async fn add_pod_details(
        &self,
        namespace: &str,
        live_pod: &objects::Pod,
        pod: &mut ObservedPod,
    ) {
        if let PodState::Crashing { container, .. } = &pod.state {
            let key = NamespacedName::new(namespace, &pod.name);
            pod.details.extend(self.crash_lines(&key, container).await);
        }

        // Before Kubernetes 1.32, `ImagePullBackOff` omits the pull error, so read it from Events.
        if matches!(pod.state, PodState::NoImage { .. }) {
            let selector = format!("involvedObject.uid={},reason=Failed", pod.uid);
            let events = self.list_events(namespace, &pod.name, &selector).await;
            let pull_failure = events
                .into_iter()
                .rfind(|event| event.message.starts_with("Failed to pull"));
            if let Some(event) = pull_failure {
                pod.details = vec![event.message];
            }
        }

        if matches!(pod.state, PodState::Starting | PodState::NotReady)
            && pod.details.is_empty()
            && let Some(warning) = self.last_warning_event(namespace, &pod.name).await
        {
            pod.details.push(warning);
        }

        if matches!(pod.state, PodState::Unschedulable | PodState::Starting) {
            self.add_claim_details(namespace, live_pod, pod).await;
        }
    }

    /// Sets a pod's state to [`PodState::UnboundClaims`] if one of its claims cannot get a volume.
    /// A claim that only waits for one adds at most a detail.
    async fn add_claim_details(
        &self,
        namespace: &str,
        live_pod: &objects::Pod,
        pod: &mut ObservedPod,
    ) {
        // The scheduler's message can be stale, so discard it and check the claims themselves.
        if pod.details_mention_any(&["unbound immediate PersistentVolumeClaims"]) {
            pod.state = PodState::Starting;
            pod.details = Vec::new();
        }

        let mut unbound_claims = Vec::new();
        for claim_name in live_pod.claim_names() {
            // Agents may list claims, but not get them.
            let path = format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims");
            let list_params = ListParams::default().fields(&format!("metadata.name={claim_name}"));
            let claims: Vec<PersistentVolumeClaim> =
                self.list(path, &list_params).await.unwrap_or_default();
            let Some(pending_claim) = claims.iter().find(|claim| claim.status.phase == "Pending")
            else {
                continue;
            };

            // Select by UID, because an earlier claim with the same name may have left Events.
            let selector = format!("involvedObject.uid={}", pending_claim.metadata.uid);
            let events = self.list_events(namespace, claim_name, &selector).await;
            let Some(event) = most_relevant_claim_event(&events) else {
                continue;
            };
            if is_permanent_claim_failure(event) {
                unbound_claims.push(claim_name.to_owned());
                pod.details = vec![event.message.clone()];
            } else if pod.details.is_empty() {
                pod.details.push(event.message.clone());
            }
        }

        if !unbound_claims.is_empty() {
            pod.state = PodState::UnboundClaims {
                claims: unbound_claims,
            };
        }
    }

    /// The message of the last warning event about the object with this name; `None` if there is
    /// none, or events cannot be read.
    pub(crate) async fn last_warning_event(&self, namespace: &str, name: &str) -> Option<String> {
        let event = self
            .list_events(namespace, name, "type=Warning")
            .await
            .pop()?;
        Some(event.message)
    }

    /// The message of the last `FailedCreate` event of `controller`, which says why it
    /// cannot create pods. It selects by UID, because events outlive an earlier object with the
    /// same name.
    pub(crate) async fn pod_creation_error(
        &self,
        namespace: &str,
        controller: &objects::Metadata,
    ) -> Option<String> {
        let selector = format!("involvedObject.uid={},reason=FailedCreate", controller.uid);
        let event = self
            .list_events(namespace, &controller.name, &selector)
            .await
            .pop()?;
        Some(event.message)
    }

    /// The events of an object, oldest first; empty if they cannot be read. `selector` is a field
    /// selector that they must match too.
    async fn list_events(&self, namespace: &str, name: &str, selector: &str) -> Vec<Event> {
        let list_params =
            ListParams::default().fields(&format!("involvedObject.name={name},{selector}"));
        let path = format!("/api/v1/namespaces/{namespace}/events");
        let mut events: Vec<Event> = self.list(path, &list_params).await.unwrap_or_default();
        events.sort_by(|a, b| a.last_timestamp.cmp(&b.last_timestamp));
        events
    }
}

/// The event that says most about a pending claim. Reports of new attempts would hide a failure.
/// A missing StorageClass is the exception, because attempts only begin once it exists.
fn most_relevant_claim_event(events: &[Event]) -> Option<&Event> {
    let failure = events.iter().rfind(|event| {
        event.reason == "ProvisioningFailed" && !event.message.starts_with("storageclass.")
    });
    failure.or(events.last())
}

/// Whether an event shows that waiting will not give a claim its volume. Timeouts do not count,
/// because slow CSI drivers report them as failures too.
fn is_permanent_claim_failure(event: &Event) -> bool {
    const TIMEOUT_WORDS: &[&str] = &["deadline", "timeout", "timed out", "aborted", "unavailable"];
    let message = event.message.to_lowercase();
    matches!(&*event.reason, "FailedBinding" | "ProvisioningFailed")
        && !TIMEOUT_WORDS.iter().any(|word| message.contains(word))
}

/// Whether a workload's pods are fabkube's. A user's workload has the label only on itself.
pub(crate) fn is_managed_by_fabkube(workload: &objects::Workload) -> bool {
    workload.spec.template.metadata.label(MANAGED_BY_LABEL) == MANAGER_NAME
}

pub(crate) fn to_observed_workload(
    workload: &objects::Workload,
    pods: Vec<ObservedPod>,
) -> ObservedWorkload {
    let objects::Workload {
        metadata,
        spec,
        status,
    } = workload;
    let main_container = spec.template.spec.main_container();
    let variable = |name: &str| {
        let variable = main_container?.env.iter().find(|env| env.name == name)?;
        Some(variable.value.clone())
    };
    // Prefer the pod template's network label, because Argo CD can overwrite the workload's.
    let network = spec
        .template
        .metadata
        .labels
        .get(NETWORK_LABEL)
        .map_or(metadata.label(NETWORK_LABEL), String::as_str);
    // A StatefulSet's rollout is tracked per pod instead, in `ObservedPod::is_outdated`.
    let is_replacing_pods = workload.is_deployment()
        && (status.replicas != spec.replicas || status.updated_replicas != spec.replicas);

    ObservedWorkload {
        manifest_checksum: workload.manifest_checksum(),
        msp_id: variable("CORE_PEER_LOCALMSPID").or_else(|| variable("ORDERER_GENERAL_LOCALMSPID")),
        mounts: spec.template.spec.required_objects(),
        secret_items: objects::secret_items(&spec.template.spec.volumes),
        package_id: variable("CHAINCODE_ID"),
        is_being_deleted: metadata.deletion_timestamp.is_some(),
        server_annotation: metadata.annotations.get(names::SERVER_ANNOTATION).cloned(),
        is_rolling_out: status.observed_generation < metadata.generation || is_replacing_pods,
        network: network.to_owned(),
        is_node: matches!(metadata.label(names::COMPONENT_LABEL), "peer" | "orderer"),
        image: main_container
            .map(|container| container.image.clone())
            .unwrap_or_default(),
        replicas: spec.replicas,
        revision: Revision {
            uid: metadata.uid.clone(),
            generation: metadata.generation,
        },
        pods,
        pod_creation_failure: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn slow_provisioner_is_not_a_refusal_and_retries_hide_none() {
        for (message, is_refused) in [
            ("code = DeadlineExceeded", false),
            ("storageclass.storage.k8s.io \"late\" not found", false),
            ("no quota", true),
        ] {
            let events: Vec<Event> = serde_json::from_value(json!([
                {"reason": "ProvisioningFailed", "message": message},
                {"reason": "ExternalProvisioning", "message": "Waiting for a volume"},
            ]))
            .unwrap();
            assert_eq!(
                is_permanent_claim_failure(most_relevant_claim_event(&events).unwrap()),
                is_refused
            );
        }
    }

    #[test]
    fn helm_workloads_count_only_with_pods_of_fabkube() {
        let counts = |pods: &str| {
            let of = |manager| json!({"labels": {MANAGED_BY_LABEL: manager}});
            let set = json!({"metadata": of("Helm"), "spec": {"template": {"metadata": of(pods)}}});
            is_managed_by_fabkube(&serde_json::from_value(set).unwrap())
        };
        assert!(counts("fabkube") && !counts("Helm"));
    }
}
