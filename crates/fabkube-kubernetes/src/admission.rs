//! Finds out whether a cluster would refuse the pods of a workload. A dry run of the workload
//! itself does not show that.

use crate::labels::array_items;
use crate::manifests::resource_api;
use crate::{Cluster, Error};
use fabkube_pipeline::desired::ObjectKey;
use kube::api::PostParams;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

/// Parts of the messages of ResourceQuota, LimitRanger, PodSecurity and Priority (kubernetes
/// `plugin/pkg/admission`). Any other refusal may concern only the trial: it has no owner, and the
/// user may lack the right to create pods.
const ADMISSION_REFUSALS: [&str; 5] = [
    "failed quota",
    " usage per ",
    " request ratio per ",
    POD_SECURITY_VIOLATION,
    "no PriorityClass",
];

/// Part of the message with which Pod Security admission refuses a pod. This refusal depends on the
/// labels of the namespace.
pub(crate) const POD_SECURITY_VIOLATION: &str = "violates PodSecurity";

/// Part of the message for an exceeded ResourceQuota. It only counts for a new workload, because
/// the pod of an existing one replaces another.
const QUOTA_EXCEEDED: &str = "exceeded quota";

/// Whether a workload is new, or already exists in the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Existence {
    New,
    Existing,
}

impl Cluster {
    /// The reason why admission would refuse a workload's pods, from a dry run. `None` if the pod
    /// is admitted, or the refusal may concern only the dry run. Fails only for transient errors.
    pub(crate) async fn pod_refusal_reason(
        &self,
        workload: &ObjectKey,
        manifest: &Value,
        existence: Existence,
    ) -> Result<Option<String>, Error> {
        let options = PostParams {
            dry_run: true,
            field_manager: None,
        };
        let pods = resource_api("v1", "Pod", &workload.key.namespace);
        let body = dry_run_pod(&workload.key.name, &manifest["spec"]).to_string();
        let request = pods.create(&options, body.into_bytes());

        Ok(match self.send::<IgnoredAny>(request).await {
            Err(Error::Forbidden(message)) => {
                let reason = message
                    .split_once("is forbidden: ")
                    .map_or(message.as_str(), |(_, reason)| reason);
                let is_admission_refusal = ADMISSION_REFUSALS
                    .iter()
                    .any(|phrase| reason.contains(phrase));
                // The running pods of an existing workload already count against the quota.
                let is_new_and_over_quota =
                    existence == Existence::New && reason.contains(QUOTA_EXCEEDED);
                (is_admission_refusal || is_new_and_over_quota).then(|| reason.to_owned())
            }
            Err(error) if error.is_transient() => return Err(error),
            // Other errors do not show that the real pods would be refused.
            Ok(_) | Err(_) => None,
        })
    }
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
