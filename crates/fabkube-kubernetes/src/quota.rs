//! Whether the ResourceQuotas of a namespace will have room for new pods, once the old ones are
//! gone.

use crate::labels::array_items;
use crate::manifests::resource_api;
use crate::{Cluster, Error, Manifests};
use fabkube_desired::ObjectKey;
use fabkube_network::parse_quantity;
use kube::api::ListParams;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const QUOTA_EXCEEDED: &str = "exceeded quota";

/// A margin that absorbs the rounding of millicores.
const MARGIN: f64 = 1e-6;

/// A workload that is about to get new pods.
pub(crate) struct Rollout {
    pub workload: ObjectKey,
    /// The workload's `spec.selector`.
    selector: Value,
    /// The `spec` of its next pods.
    pub pod_spec: Value,
    /// A quota's refusal of the trial pod; otherwise empty. Unlike `pod_spec`, its amounts then
    /// include what the cluster adds, such as sidecars and default limits.
    pub quota_refusal: String,
}

impl Rollout {
    /// The rollout of a workload with this `spec`, before any trial.
    pub(crate) fn new(workload: &ObjectKey, spec: &Value) -> Self {
        Self {
            workload: workload.clone(),
            selector: spec["selector"].clone(),
            pod_spec: spec["template"]["spec"].clone(),
            quota_refusal: String::new(),
        }
    }

    /// How much of a quota's resource one of the next pods uses.
    fn usage(&self, resource: &str) -> f64 {
        match refusal_amounts(&self.quota_refusal, "requested: ").get(resource) {
            Some(requested) => *requested,
            None => quota_usage(&self.pod_spec, resource),
        }
    }
}

impl Cluster {
    /// Whether `refusal` is from a quota that has room without a pod of the workload with this
    /// `spec`.
    pub(crate) async fn will_have_room(
        &self,
        namespace: &str,
        spec: &Value,
        refusal: &str,
    ) -> Result<bool, Error> {
        if !refusal.contains(QUOTA_EXCEEDED) {
            return Ok(false);
        }
        let old_pods = self.selected_pods(namespace, &spec["selector"]).await?;
        Ok(old_pods
            .iter()
            .any(|pod| has_room_without(&pod["spec"], refusal)))
    }

    /// The running workloads whose pods grow beyond a quota together, although each may fit alone,
    /// with the reason. Quotas with scopes, and those that the user may not list, are left out.
    pub(crate) async fn quota_shortages(
        &self,
        manifests: &Manifests,
        rollouts: &[Rollout],
    ) -> Result<Vec<(ObjectKey, String)>, Error> {
        let mut shortages = Vec::new();
        let namespaces: BTreeSet<_> = rollouts
            .iter()
            .map(|rollout| &rollout.workload.key.namespace)
            .collect();
        for namespace in namespaces {
            let path = resource_api("v1", "ResourceQuota", namespace).url_path;
            let mut quotas: Vec<Value> = self
                .list(path, &ListParams::default())
                .await
                .unwrap_or_default();
            quotas.retain(|quota| {
                quota["spec"]["scopes"].is_null() && quota["spec"]["scopeSelector"].is_null()
            });
            if quotas.is_empty() {
                continue;
            }

            let mut old_pods = Vec::new();
            for rollout in rollouts {
                if rollout.workload.key.namespace == *namespace {
                    let pods = self.selected_pods(namespace, &rollout.selector).await?;
                    old_pods.push((rollout, pods));
                }
            }
            for mut quota in quotas {
                let name = quota["metadata"]["name"].as_str().unwrap_or_default();
                if let Some(manifest) =
                    manifests
                        .by_key
                        .get(&ObjectKey::new("ResourceQuota", namespace, name))
                {
                    quota["spec"] = manifest["spec"].clone();
                }
                shortages.extend(shortage(&quota, &old_pods));
            }
        }
        Ok(shortages)
    }

    async fn selected_pods(&self, namespace: &str, selector: &Value) -> Result<Vec<Value>, Error> {
        let selector: Vec<_> = selector["matchLabels"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(key, value)| format!("{key}={}", value.as_str().unwrap_or_default()))
            .collect();
        let path = resource_api("v1", "Pod", namespace).url_path;
        self.list(path, &ListParams::default().labels(&selector.join(",")))
            .await
    }
}

/// A running workload that grows although `quota` lacks room after all rollouts, with the reason.
fn shortage(quota: &Value, old_pods: &[(&Rollout, Vec<Value>)]) -> Option<(ObjectKey, String)> {
    for (resource, limit) in quota["spec"]["hard"].as_object()? {
        let mut usage = amount(&quota["status"]["used"][resource]);
        let mut growing_workload = None;
        for (rollout, pods) in old_pods {
            let new_usage = rollout.usage(resource);
            if pods.is_empty() {
                usage += new_usage;
            }
            for pod in pods {
                let growth = new_usage - quota_usage(&pod["spec"], resource);
                usage += growth;
                if growth > MARGIN {
                    growing_workload = Some(&rollout.workload);
                }
            }
        }
        if let Some(workload) = growing_workload
            && usage > amount(limit) + MARGIN
        {
            let name = quota["metadata"]["name"].as_str()?;
            let reason = format!(
                "{QUOTA_EXCEEDED}: {name} limits {resource} to {limit}, which is too little for all \
                 changed pods together"
            );
            return Some((workload.clone(), reason));
        }
    }
    None
}

/// A quantity in its base unit; 0 if it is missing.
fn amount(quantity: &Value) -> f64 {
    quantity
        .as_str()
        .and_then(parse_quantity)
        .or(quantity.as_f64())
        .unwrap_or(0.0)
}

/// The amounts under a heading of a quota's refusal, by resource. `refusal` has the form
/// `exceeded quota: NAME, requested: pods=1,cpu=2, used: pods=5,cpu=7, limited: pods=5,cpu=8`.
fn refusal_amounts<'a>(refusal: &'a str, heading: &str) -> BTreeMap<&'a str, f64> {
    refusal
        .split(", ")
        .filter_map(|section| section.strip_prefix(heading))
        .flat_map(|list| list.split(','))
        .filter_map(|entry| entry.split_once('='))
        .filter_map(|(resource, amount)| Some((resource, parse_quantity(amount)?)))
        .collect()
}

/// Whether the quota behind `refusal` has room for the pod once the one with `old_spec` is gone.
fn has_room_without(old_spec: &Value, refusal: &str) -> bool {
    let used = refusal_amounts(refusal, "used: ");
    let limits = refusal_amounts(refusal, "limited: ");
    refusal_amounts(refusal, "requested: ")
        .iter()
        .all(|(resource, requested)| {
            used.get(resource)
                .zip(limits.get(resource))
                .is_none_or(|(used, limit)| {
                    used - quota_usage(old_spec, resource) + requested <= limit + MARGIN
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
    let amount_in = |amounts: &Value| amount(&amounts[name]);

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

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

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

    #[test]
    fn pods_that_fit_alone_can_exceed_a_quota_together() {
        let spec = |cpu| json!({"containers": [{"resources": {"limits": {"cpu": cpu}}}]});
        let quota = json!({
            "metadata": {"name": "q"},
            "spec": {"hard": {"limits.cpu": 3}},
            "status": {"used": {"limits.cpu": "2"}},
        });
        let rollout = |cpu| {
            let workload = ObjectKey::new("StatefulSet", "fabric", "a0");
            Rollout::new(&workload, &json!({"template": {"spec": spec(cpu)}}))
        };
        // Only the refusal shows the sidecar that the cluster adds to this pod.
        let with_sidecar = Rollout {
            quota_refusal: "exceeded quota: q, requested: limits.cpu=2, used: limits.cpu=2".into(),
            ..rollout("1")
        };
        for rollout in [rollout("2"), with_sidecar] {
            let old_pods = vec![(&rollout, vec![json!({"spec": spec("1")})]); 2];
            assert!(shortage(&quota, &old_pods[..1]).is_none());
            assert!(shortage(&quota, &old_pods).is_some());
        }
    }
}
