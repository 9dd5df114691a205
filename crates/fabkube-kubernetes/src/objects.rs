//! The fields of Kubernetes objects that fabkube reads. The complete types of k8s-openapi would
//! compile a deserializer for every field of a pod.

use fabkube_network::{Labels, names};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use time::OffsetDateTime;

#[derive(Deserialize)]
pub(crate) struct List<T> {
    pub items: Vec<T>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Metadata {
    pub name: String,
    pub uid: String,
    pub resource_version: String,
    pub generation: u64,
    pub labels: Labels,
    pub annotations: BTreeMap<String, String>,
    #[serde(with = "time::serde::rfc3339::option")]
    pub creation_timestamp: Option<OffsetDateTime>,
    pub deletion_timestamp: Option<String>,
    pub finalizers: Vec<String>,
    pub owner_references: Vec<Owner>,
}

impl Metadata {
    /// The value of a label; empty if the object does not have that label.
    pub(crate) fn label(&self, name: &str) -> &str {
        self.labels.get(name).map_or("", String::as_str)
    }
}

/// An entry of `metadata.ownerReferences`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Owner {
    pub kind: String,
    pub name: String,
}

/// A Secret or a ConfigMap, or any other object of which only the metadata is needed.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct DataObject {
    pub metadata: Metadata,
    /// The values by key. Those of a Secret are in base64.
    pub data: BTreeMap<String, String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Job {
    pub metadata: Metadata,
    pub status: WorkloadStatus,
}

impl Job {
    /// The Job's condition of the type `name`, if its status is `True`.
    pub(crate) fn active_condition(&self, name: &str) -> Option<&Condition> {
        self.status
            .conditions
            .iter()
            .find(|condition| condition.r#type == name && condition.status == "True")
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct CronJob {
    pub metadata: Metadata,
    pub spec: CronJobSpec,
    pub status: CronJobStatus,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct CronJobSpec {
    pub schedule: String,
    pub suspend: bool,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct CronJobStatus {
    /// When a Job has last succeeded, including those of `kubectl create job --from`.
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_successful_time: Option<OffsetDateTime>,
}

/// A StatefulSet or a Deployment.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Workload {
    pub metadata: Metadata,
    pub spec: WorkloadSpec,
    pub status: WorkloadStatus,
}

impl Workload {
    /// Whether this is a Deployment. Only StatefulSets have an update revision.
    pub(crate) fn is_deployment(&self) -> bool {
        self.status.update_revision.is_none()
    }

    /// The annotation with the checksum of the manifest that was last applied; empty if there is
    /// none.
    pub(crate) fn manifest_checksum(&self) -> String {
        self.metadata
            .annotations
            .get(names::MANIFEST_CHECKSUM)
            .cloned()
            .unwrap_or_default()
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct WorkloadSpec {
    pub replicas: u32,
    pub selector: Selector,
    pub template: Pod,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Selector {
    pub match_labels: Labels,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct WorkloadStatus {
    pub observed_generation: u64,
    pub replicas: u32,
    pub updated_replicas: u32,
    /// The newest revision of a StatefulSet; `None` for a Deployment or a Job.
    pub update_revision: Option<String>,
    pub conditions: Vec<Condition>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Condition {
    pub r#type: String,
    pub status: String,
    pub reason: String,
    pub message: String,
    pub last_transition_time: Option<String>,
}

/// A pod, or the pod template of a workload.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Pod {
    pub metadata: Metadata,
    pub spec: PodSpec,
    pub status: PodStatus,
}

impl Pod {
    pub(crate) fn has_labels(&self, labels: &Labels) -> bool {
        labels
            .iter()
            .all(|(key, value)| self.metadata.labels.get(key) == Some(value))
    }

    /// The tag of a container's image; `None` if the container or the tag is missing. Only tags can
    /// be compared, because admission webhooks can change the registry, and add a digest.
    pub(crate) fn image_tag(&self, container_name: &str) -> Option<&str> {
        let container = self
            .spec
            .containers
            .iter()
            .find(|container| container.name == container_name)?;
        names::image_tag(&container.image)
    }

    /// Whether the pod has the condition `Ready`. It keeps it while it is being deleted, until its
    /// container has stopped.
    pub(crate) fn is_ready(&self) -> bool {
        self.status.condition("Ready", "True").is_some()
    }

    /// Whether the pod's Kubernetes node has stopped reporting. Kubernetes then marks the pod as
    /// not ready, and leaves the rest of its status unchanged (kubernetes
    /// `pkg/controller/util/node`, MarkPodsNotReady). Asking for the machine itself would need
    /// rights for the whole cluster.
    pub(crate) fn is_machine_down(&self) -> bool {
        self.status
            .condition("Ready", "False")
            .is_some_and(|condition| condition.reason.is_empty())
            && self.status.condition("ContainersReady", "True").is_some()
    }

    /// The state database among the arguments of `templates/peer/_start.sh`; `None` for other pods.
    pub(crate) fn state_database(&self) -> Option<&String> {
        let previous_argument = fabkube_network::Paths::STANDARD.unjoin;
        self.spec
            .containers
            .iter()
            .flat_map(|container| &container.command)
            .skip_while(|argument| *argument != previous_argument)
            .nth(1)
    }

    /// The names of the volume claims that the pod mounts.
    pub(crate) fn claim_names(&self) -> impl Iterator<Item = &str> {
        self.spec
            .volumes
            .iter()
            .filter_map(|volume| volume.persistent_volume_claim.as_ref())
            .map(|claim| claim.claim_name.as_str())
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct PodSpec {
    pub node_name: String,
    service_account_name: Option<String>,
    pub containers: Vec<Container>,
    init_containers: Vec<Container>,
    security_context: SecurityContext,
    pub volumes: Vec<Volume>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct SecurityContext {
    run_as_user: Option<u32>,
}

impl PodSpec {
    /// The ID of the user as whom a container runs; `None` if its image decides.
    pub(crate) fn run_as_user(&self, container_name: &str) -> Option<u32> {
        let container = self
            .init_containers
            .iter()
            .chain(&self.containers)
            .find(|container| container.name == container_name)?;
        container
            .security_context
            .run_as_user
            .or(self.security_context.run_as_user)
    }

    /// The [`Self::required_secrets_and_config_maps`], and the pod's ServiceAccount.
    pub(crate) fn required_objects(&self) -> BTreeSet<(&'static str, String)> {
        let mut objects = self.required_secrets_and_config_maps();
        if let Some(name) = &self.service_account_name {
            objects.insert(("ServiceAccount", name.clone()));
        }
        objects
    }

    /// The kinds and names of the Secrets and ConfigMaps without which the pod cannot start.
    pub(crate) fn required_secrets_and_config_maps(&self) -> BTreeSet<(&'static str, String)> {
        let mut sources = Vec::new();
        for volume in &self.volumes {
            sources.push(&volume.source);
            sources.extend(volume.projected.sources.iter().flatten());
        }
        for container in self.init_containers.iter().chain(&self.containers) {
            sources.extend(container.env.iter().map(|variable| &variable.value_from));
            sources.extend(&container.env_from);
        }

        let mut objects = BTreeSet::new();
        for source in sources {
            for (kind, object) in [
                ("Secret", &source.secret),
                ("ConfigMap", &source.config_map),
            ] {
                if let Some(object) = object
                    && !object.optional
                {
                    objects.insert((kind, object.name.clone()));
                }
            }
        }
        objects
    }

    /// The container that does the work, recognized by its name. If none has such a name, as in a
    /// user's template, the first container.
    pub(crate) fn main_container(&self) -> Option<&Container> {
        self.containers
            .iter()
            .find(|container| names::is_main_container(&container.name))
            .or(self.containers.first())
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Container {
    pub name: String,
    pub image: String,
    command: Vec<String>,
    pub env: Vec<Variable>,
    env_from: Vec<Source>,
    security_context: SecurityContext,
}

/// An environment variable of a container. Its value is empty if it comes from `valueFrom`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Variable {
    pub name: String,
    pub value: String,
    value_from: Source,
}

/// The Secret or the ConfigMap from which a volume or a variable gets its content, if any.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Source {
    #[serde(alias = "secretRef", alias = "secretKeyRef")]
    secret: Option<ObjectSource>,
    #[serde(alias = "configMapRef", alias = "configMapKeyRef")]
    config_map: Option<ObjectSource>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Volume {
    pub persistent_volume_claim: Option<ClaimSource>,
    #[serde(flatten)]
    source: Source,
    projected: Projection,
}

/// The name of a Secret and a key in its data, for each file that these volumes require by name.
pub(crate) fn secret_items(volumes: &[Volume]) -> BTreeSet<(String, String)> {
    let mut required_items = BTreeSet::new();
    for source in volumes
        .iter()
        .filter_map(|volume| volume.source.secret.as_ref())
    {
        if !source.optional {
            for item in source.items.iter().flatten() {
                required_items.insert((source.name.clone(), item.key.clone()));
            }
        }
    }
    required_items
}

/// A value of a Secret or a ConfigMap that a volume mounts as a file.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Item {
    key: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Projection {
    /// Kubernetes writes an empty list as `null`.
    sources: Option<Vec<Source>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ObjectSource {
    #[serde(alias = "secretName")]
    name: String,
    items: Option<Vec<Item>>,
    optional: bool,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ClaimSource {
    pub claim_name: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct PodStatus {
    pub phase: String,
    pub conditions: Vec<Condition>,
    pub init_container_statuses: Vec<ContainerStatus>,
    pub container_statuses: Vec<ContainerStatus>,
}

impl PodStatus {
    /// The statuses of all containers, with init containers first.
    pub(crate) fn containers(&self) -> impl Iterator<Item = &ContainerStatus> {
        self.init_container_statuses
            .iter()
            .chain(&self.container_statuses)
    }

    /// The pod's condition of the type `name`, if it has this status.
    pub(crate) fn condition(&self, name: &str, status: &str) -> Option<&Condition> {
        self.conditions
            .iter()
            .find(|condition| condition.r#type == name && condition.status == status)
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ContainerStatus {
    pub name: String,
    pub image: String,
    pub restart_count: u32,
    pub state: ContainerState,
    pub last_state: ContainerState,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ContainerState {
    pub running: Option<StateDetails>,
    pub waiting: Option<StateDetails>,
    pub terminated: Option<StateDetails>,
}

/// The details of a container's state: running, waiting or terminated.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct StateDetails {
    pub reason: String,
    pub message: String,
    pub exit_code: i32,
    pub finished_at: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct PersistentVolumeClaim {
    pub metadata: Metadata,
    pub spec: ClaimSpec,
    pub status: ClaimStatus,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ClaimSpec {
    pub storage_class_name: Option<String>,
    pub resources: Resources,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Resources {
    pub requests: BTreeMap<String, String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ClaimStatus {
    pub phase: String,
    pub capacity: BTreeMap<String, String>,
    pub conditions: Vec<Condition>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Event {
    pub reason: String,
    pub message: String,
    pub last_timestamp: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_requires_the_sources_of_volumes_and_variables_unless_they_are_optional() {
        let spec = serde_json::json!({
            "volumes": [
                {"secret": {"secretName": "a"}},
                {"secret": {"secretName": "b", "optional": true}},
                {"projected": {"sources": [{"configMap": {"name": "c"}}]}},
            ],
            "initContainers": [{"env": [{"valueFrom": {"secretKeyRef": {"name": "d"}}}]}],
            "containers": [{"envFrom": [{"configMapRef": {"name": "e"}}]}],
        });
        let spec: PodSpec = serde_json::from_value(spec).unwrap();
        let expected = [
            ("ConfigMap", "c"),
            ("ConfigMap", "e"),
            ("Secret", "a"),
            ("Secret", "d"),
        ];
        assert_eq!(
            spec.required_secrets_and_config_maps(),
            expected.map(|(kind, name)| (kind, name.to_owned())).into()
        );
    }

    #[test]
    fn a_sidecar_and_an_overlay_change_neither_the_image_nor_the_checksum() {
        let workload = serde_json::json!({
            "metadata": {"annotations": {(names::MANIFEST_CHECKSUM): "1"}},
            "spec": {"template": {"spec": {"containers": [
                {"name": "proxy", "image": "proxy:9.1"},
                {"name": "peer", "image": "peer:2.5", "env": [{"name": "ADDED", "value": "x"}]},
            ]}}},
        });
        let workload: Workload = serde_json::from_value(workload).unwrap();
        let container = workload.spec.template.spec.main_container().unwrap();
        assert_eq!(container.image, "peer:2.5");
        assert_eq!(workload.manifest_checksum(), "1");
    }
}
