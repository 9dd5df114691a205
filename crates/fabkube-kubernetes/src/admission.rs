//! Finds out whether a cluster would refuse the pods of a workload. A dry run of the workload
//! itself does not show that.

use crate::labels::array_items;
use crate::manifests::resource_api;
use crate::quota::{QUOTA_EXCEEDED, Rollout};
use crate::{Cluster, Error, Manifests, run_concurrently};
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_reconcile::observed::ObjectState;
use kube::api::PostParams;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Parts of the messages of validation, ResourceQuota, LimitRanger, PodSecurity and Priority
/// (kubernetes `plugin/pkg/admission`). Any other refusal may concern only the trial, which has
/// neither the owner nor the ServiceAccount of the real pods.
const CERTAIN_REFUSALS: [&str; 7] = [
    "\" is invalid: ",
    QUOTA_EXCEEDED,
    "failed quota",
    " usage per ",
    " request ratio per ",
    POD_SECURITY_VIOLATION,
    "no PriorityClass",
];

/// Parts of the messages that certainly concern only the trial: the user may not create pods, or a
/// new namespace has no default ServiceAccount yet.
const TRIAL_REFUSALS: [&str; 2] = ["cannot create resource", "error looking up service account"];

const POD_SECURITY_VIOLATION: &str = "violates PodSecurity";

/// The result of a dry run of a pod.
pub(crate) enum Trial {
    /// Nothing speaks against the pod with this `spec`, which has the cluster's additions if known.
    Passed(Value),
    /// A quota refuses the pod with this reason, but has room for it once the old pod is gone.
    FitsWithoutOldPod(String),
    /// The cluster's reason.
    Refused(String),
}

impl Cluster {
    /// Tries a pod of each new or changed workload in `states`, and adds the refusals to them.
    pub(crate) async fn add_pod_refusals(
        &self,
        manifests: &Manifests,
        states: &mut BTreeMap<ObjectKey, ObjectState>,
    ) -> Result<(), Error> {
        let state_of_namespace = |name: &str| states.get(&ObjectKey::new("Namespace", "", name));
        let workloads = states
            .iter()
            .filter(|(object, state)| {
                object.is_workload()
                    && matches!(state, ObjectState::Missing | ObjectState::Changed(_))
                    && state_of_namespace(&object.key.namespace) != Some(&ObjectState::Missing)
            })
            .map(|(object, _)| (object.clone(), manifests.by_key[object]["spec"].clone()))
            .collect();
        self.try_workloads(workloads, manifests, states).await
    }

    /// Tries the next pod of each of these nodes, whose StatefulSet has been changed already, as by
    /// an overlay or an interrupted run. Adds the refusals to `states`. `manifests` are those that
    /// this run applies, which can change a quota.
    pub async fn add_restart_refusals(
        &self,
        outdated_nodes: &[&NamespacedName],
        manifests: &Manifests,
        states: &mut BTreeMap<ObjectKey, ObjectState>,
    ) -> Result<(), Error> {
        let requests = outdated_nodes
            .iter()
            .map(|node| ObjectKey::new("StatefulSet", &node.namespace, &node.name))
            // In any other state, the node's next pod comes from its manifest.
            .filter(|object| {
                matches!(
                    states.get(object),
                    None | Some(ObjectState::Same | ObjectState::Unadopted)
                )
            })
            .map(async |object| (self.get_object(manifests, &object).await, object));

        let mut workloads = BTreeMap::new();
        for (live_object, object) in run_concurrently(requests).await {
            if let Some(mut live_object) = live_object? {
                workloads.insert(object, live_object["spec"].take());
            }
        }
        self.try_workloads(workloads, manifests, states).await
    }

    /// Tries a pod of each workload, from its `spec`. A certain refusal becomes the state of the
    /// workload, and any other the state of a `Pod` with its name.
    async fn try_workloads(
        &self,
        workloads: BTreeMap<ObjectKey, Value>,
        manifests: &Manifests,
        states: &mut BTreeMap<ObjectKey, ObjectState>,
    ) -> Result<(), Error> {
        let trials = workloads.iter().map(async |(workload, spec)| {
            let pod = dry_run_pod(&workload.key.name, spec);
            let trial = self.try_pod(&workload.key.namespace, &pod, spec).await;
            (workload, spec, trial)
        });

        let mut rollouts = Vec::new();
        for (workload, spec, trial) in run_concurrently(trials).await {
            let NamespacedName { namespace, name } = &workload.key;
            let trial_pod = ObjectKey::new("Pod", namespace, name);
            let mut rollout = Rollout::new(workload, spec);
            match trial? {
                Trial::Passed(pod_spec) => rollout.pod_spec = pod_spec,
                Trial::FitsWithoutOldPod(reason) | Trial::Refused(reason)
                    if is_rule_changing(&reason, namespace, states) => {}
                Trial::FitsWithoutOldPod(reason) => {
                    // A rollout that waits for the new pod cannot finish, but it stops no pod.
                    if spec["strategy"]["rollingUpdate"]["maxUnavailable"] == 0 {
                        states.insert(trial_pod, ObjectState::PodRefused(reason.clone()));
                    }
                    rollout.quota_refusal = reason;
                }
                Trial::Refused(reason) if contains_any(&reason, &TRIAL_REFUSALS) => {}
                Trial::Refused(reason) if contains_any(&reason, &CERTAIN_REFUSALS) => {
                    states.insert(workload.clone(), ObjectState::PodRefused(reason));
                    continue;
                }
                Trial::Refused(reason) => {
                    states.insert(trial_pod, ObjectState::PodRefused(reason));
                }
            }
            rollouts.push(rollout);
        }

        for (workload, reason) in self.quota_shortages(manifests, &rollouts).await? {
            states.insert(workload, ObjectState::PodRefused(reason));
        }
        Ok(())
    }

    /// Creates a pod in a dry run, in place of one of the workload with this `spec`. Fails only for
    /// transient errors.
    pub(crate) async fn try_pod(
        &self,
        namespace: &str,
        pod: &Value,
        spec: &Value,
    ) -> Result<Trial, Error> {
        let options = PostParams {
            dry_run: true,
            field_manager: None,
        };
        let request =
            resource_api("v1", "Pod", namespace).create(&options, pod.to_string().into_bytes());
        match self.send::<Value>(request).await {
            Ok(admitted) => Ok(Trial::Passed(admitted["spec"].clone())),
            Err(Error::Forbidden(message) | Error::Rejected(message))
                if !message.contains("does not support dry run") =>
            {
                let reason = message
                    .split_once("is forbidden: ")
                    .map_or(message.as_str(), |(_, reason)| reason);
                if self.will_have_room(namespace, spec, reason).await? {
                    Ok(Trial::FitsWithoutOldPod(reason.to_owned()))
                } else {
                    Ok(Trial::Refused(reason.to_owned()))
                }
            }
            Err(error) if error.is_transient() => Err(error),
            Err(_) => Ok(Trial::Passed(pod["spec"].clone())),
        }
    }
}

fn contains_any(reason: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| reason.contains(phrase))
}

/// Whether the manifests change the object behind a refusal, so that the trial has met an old rule.
fn is_rule_changing(
    reason: &str,
    namespace: &str,
    states: &BTreeMap<ObjectKey, ObjectState>,
) -> bool {
    states.iter().any(|(ObjectKey { kind, key }, state)| {
        matches!(state, ObjectState::Changed(_))
            && match kind.as_str() {
                "Namespace" => key.name == namespace && reason.contains(POD_SECURITY_VIOLATION),
                "ResourceQuota" => {
                    key.namespace == namespace && reason.contains(&format!("quota: {}", key.name))
                }
                "LimitRange" => {
                    key.namespace == namespace
                        && !reason.contains(QUOTA_EXCEEDED)
                        && reason.contains("limit")
                }
                _ => false,
            }
    })
}

/// The pod for a dry run, from the `spec` of a workload. It needs no other object, because its
/// ServiceAccount and its claims may not exist yet.
fn dry_run_pod(name: &str, workload_spec: &Value) -> Value {
    let template = &workload_spec["template"];
    let mut pod_spec = template["spec"].as_object().cloned().unwrap_or_default();
    // The ServiceAccount and the claims may not exist yet, so the pod must not refer to them.
    pod_spec.remove("serviceAccountName");
    let mut volumes: Vec<_> = array_items(&template["spec"]["volumes"]).cloned().collect();
    for claim in array_items(&workload_spec["volumeClaimTemplates"]) {
        volumes.push(json!({"name": claim["metadata"]["name"], "emptyDir": {}}));
    }
    pod_spec.insert("volumes".to_owned(), volumes.into());

    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "generateName": format!("{name}-"),
            "labels": template["metadata"]["labels"],
            "annotations": template["metadata"]["annotations"],
        },
        "spec": pod_spec,
    })
}
