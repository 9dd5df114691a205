//! Finds out whether a cluster would refuse the pods of a workload. A dry run of the workload
//! itself does not show that.

use crate::labels::array_items;
use crate::manifests::resource_api;
use crate::{Cluster, Error};
use crate::{Manifests, run_concurrently};
use fabkube_network::parse_quantity;
use fabkube_pipeline::desired::ObjectKey;
use fabkube_reconcile::observed::ObjectState;
use kube::api::ListParams;
use kube::api::PostParams;
use serde::de::IgnoredAny;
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
pub(crate) const QUOTA_EXCEEDED: &str = "exceeded quota";

impl Cluster {
    /// Tries a pod of each new or changed workload in `states`. A certain refusal becomes the state
    /// of the workload, and any other the state of a `Pod` with its name.
    pub(crate) async fn add_pod_refusals(
        &self,
        manifests: &Manifests,
        states: &mut BTreeMap<ObjectKey, ObjectState>,
    ) -> Result<(), Error> {
        let state_of_namespace = |name: &str| states.get(&ObjectKey::new("Namespace", "", name));
        let trials = states
            .iter()
            .filter(|(object, state)| {
                object.is_workload()
                    && matches!(state, ObjectState::Missing | ObjectState::Changed(_))
                    && state_of_namespace(&object.key.namespace) != Some(&ObjectState::Missing)
            })
            .map(async |(object, _)| {
                (
                    object.clone(),
                    self.pod_refusal(object, &manifests.by_key[object]["spec"])
                        .await,
                )
            });

        for (workload, refusal) in run_concurrently(trials).await {
            let Some(reason) = refusal? else { continue };
            let namespace = &workload.key.namespace;
            if is_rule_changing(&reason, namespace, states) {
                continue;
            }
            if CERTAIN_REFUSALS
                .iter()
                .any(|phrase| reason.contains(phrase))
            {
                states.insert(workload, ObjectState::PodRefused(reason));
            } else {
                states.insert(
                    ObjectKey::new("Pod", namespace, &workload.key.name),
                    ObjectState::PodRefused(reason),
                );
            }
        }
        Ok(())
    }

    /// Why the cluster refuses a trial pod for the workload with this `spec`. `None` if that says
    /// nothing about the real pods.
    async fn pod_refusal(
        &self,
        workload: &ObjectKey,
        spec: &Value,
    ) -> Result<Option<String>, Error> {
        let namespace = &workload.key.namespace;
        let Some(reason) = self
            .try_pod(namespace, &dry_run_pod(&workload.key.name, spec))
            .await?
        else {
            return Ok(None);
        };
        if TRIAL_REFUSALS.iter().any(|phrase| reason.contains(phrase)) {
            return Ok(None);
        }

        if reason.contains(QUOTA_EXCEEDED) {
            let selector: Vec<_> = spec["selector"]["matchLabels"]
                .as_object()
                .into_iter()
                .flatten()
                .map(|(key, value)| format!("{key}={}", value.as_str().unwrap_or_default()))
                .collect();
            let path = resource_api("v1", "Pod", namespace).url_path;
            let old_pods: Vec<Value> = self
                .list(path, &ListParams::default().labels(&selector.join(",")))
                .await?;
            if old_pods
                .iter()
                .any(|pod| has_room_without(&pod["spec"], &reason))
            {
                return Ok(None);
            }
        }
        Ok(Some(reason))
    }

    /// Creates a pod in a dry run, and returns the cluster's reason if it refuses. Fails only for
    /// transient errors.
    pub(crate) async fn try_pod(
        &self,
        namespace: &str,
        pod: &Value,
    ) -> Result<Option<String>, Error> {
        let options = PostParams {
            dry_run: true,
            field_manager: None,
        };
        let request =
            resource_api("v1", "Pod", namespace).create(&options, pod.to_string().into_bytes());
        match self.send::<IgnoredAny>(request).await {
            Err(Error::Forbidden(message) | Error::Rejected(message))
                if !message.contains("does not support dry run") =>
            {
                let reason = message
                    .split_once("is forbidden: ")
                    .map_or(message.as_str(), |(_, reason)| reason);
                Ok(Some(reason.to_owned()))
            }
            Err(error) if error.is_transient() => Err(error),
            Ok(_) | Err(_) => Ok(None),
        }
    }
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

/// Whether a quota has room for a pod once the one with `old_spec` is gone. `refusal` has the form
/// `exceeded quota: NAME, requested: pods=1,cpu=2, used: pods=5,cpu=7, limited: pods=5,cpu=8`.
fn has_room_without(old_spec: &Value, refusal: &str) -> bool {
    let amounts = |heading: &str| -> BTreeMap<&str, f64> {
        refusal
            .split(", ")
            .filter_map(|section| section.strip_prefix(heading))
            .flat_map(|list| list.split(','))
            .filter_map(|entry| entry.split_once('='))
            .filter_map(|(resource, amount)| Some((resource, parse_quantity(amount)?)))
            .collect()
    };
    let used = amounts("used: ");
    let limits = amounts("limited: ");
    amounts("requested: ").iter().all(|(resource, requested)| {
        // The margin absorbs the rounding of millicores.
        used.get(resource)
            .zip(limits.get(resource))
            .is_none_or(|(used, limit)| {
                used - quota_usage(old_spec, resource) + requested <= limit + 1e-6
            })
    })
}

/// How much of a quota's resource, such as `limits.cpu`, a pod uses (kubernetes
/// `component-helpers/resource`, `PodRequests`).
fn quota_usage(pod_spec: &Value, resource: &str) -> f64 {
    if matches!(resource, "pods" | "count/pods") {
        return 1.0;
    }
    let (kind, name) = resource.split_once('.').unwrap_or(("requests", resource));
    let amount_in = |amounts: &Value| {
        amounts[name]
            .as_str()
            .and_then(parse_quantity)
            .unwrap_or(0.0)
    };

    let mut sidecars = 0.0;
    let mut peak_during_init = 0.0_f64;
    for container in array_items(&pod_spec["initContainers"]) {
        let amount = amount_in(&container["resources"][kind]);
        peak_during_init = peak_during_init.max(sidecars + amount);
        if container["restartPolicy"] == "Always" {
            sidecars += amount;
        }
    }
    let containers: f64 = array_items(&pod_spec["containers"])
        .map(|container| amount_in(&container["resources"][kind]))
        .sum();
    peak_during_init.max(sidecars + containers) + amount_in(&pod_spec["overhead"])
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quota_gets_back_what_the_old_pod_and_its_sidecars_use() {
        let resources = json!({"requests": {"memory": "1Gi"}});
        let old_spec = json!({
            "initContainers": [{"resources": resources}, {"resources": resources, "restartPolicy": "Always"}],
            "containers": [{"resources": resources}],
        });
        for (memory, fits) in [("3Gi", true), ("3073Mi", false)] {
            let refusal = format!(
                "exceeded quota: q, requested: pods=1,requests.memory={memory}, used: \
                 pods=5,requests.memory=7Gi, limited: pods=5,requests.memory=8Gi"
            );
            assert_eq!(has_room_without(&old_spec, &refusal), fits);
        }
    }
}
