//! Changes and deletes objects.

use crate::additions::with_empty_rule_lists;
use crate::labels::{
    CLAIM_OWNER_LABEL, MANAGED_BY_LABEL, MANAGER_NAME, NETWORK_LABEL, is_kubectl_apply,
    label_value, network_selector,
};
use crate::manifests::{Manifests, resource_api, with_last_applied_annotation};
use crate::tools::with_autoscaled_replicas;
use crate::{Backoff, Cluster, Error, REQUEST_TIMEOUT, objects, secrets};
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_network::names;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, Preconditions};
use kube::core::Request;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

/// Whether a request changes the cluster, or is only validated in a server-side dry run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum WriteMode {
    Write,
    DryRun,
}

impl Cluster {
    /// Creates or updates an object with a server-side apply, and takes over the fields that
    /// `kubectl apply` owns. Does nothing if `manifests` lacks the object, or if it is a Secret
    /// that another controller owns.
    pub async fn apply(&self, manifests: &Manifests, key: &ObjectKey) -> Result<(), Error> {
        let Some(manifest) = manifests.by_key.get(key) else {
            return Ok(());
        };
        let live_object = self.get_object(manifests, key).await?.unwrap_or_default();
        if secrets::controller_of_secret(key, &live_object).is_some() {
            return Ok(());
        }

        self.take_over_kubectl_fields(manifests, key, &live_object)
            .await?;

        let manifest = with_autoscaled_replicas(manifest, &live_object);
        let manifest = with_empty_rule_lists(manifest, &live_object);
        self.server_side_apply(manifests, key, &manifest, WriteMode::Write)
            .await?;
        Ok(())
    }

    /// Makes fabkube the manager of the fields that kubectl has set, if there are any.
    async fn take_over_kubectl_fields(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
        live_object: &Value,
    ) -> Result<(), Error> {
        let Some(managed_fields) = managed_fields_after_takeover(live_object) else {
            return Ok(());
        };

        // With `resourceVersion`, the patch fails if the object has changed since it was read.
        let version = &live_object["metadata"]["resourceVersion"];
        let patch = json!({
            "metadata": {"managedFields": managed_fields, "resourceVersion": version},
        });
        let request = manifests.api_for(object).patch(
            &object.key.name,
            &PatchParams::default(),
            &Patch::Merge(patch),
        );
        self.send_conditional::<IgnoredAny>(request).await.map(drop)
    }

    /// Creates the objects of `manifests` that do not exist, except namespaces. StatefulSets come
    /// last, so that one of them is still missing after any interruption.
    pub async fn create_missing(&self, manifests: &Manifests) -> Result<(), Error> {
        let mut objects = manifests.keys();
        objects.retain(|object| object.kind != "Namespace");
        objects.sort_by_key(|object| (object.is_workload(), object.kind == "StatefulSet"));
        for object in objects {
            if self.get_object(manifests, &object).await?.is_none() {
                self.apply(manifests, &object).await?;
            }
        }
        Ok(())
    }

    /// Whether a namespace is known not to exist. `false` if the user may not read namespaces, as
    /// is common.
    pub async fn lacks_namespace(&self, name: &str) -> Result<bool, Error> {
        let cluster_wide = "";
        let namespaces = resource_api("v1", "Namespace", cluster_wide);
        match self.get_optional::<IgnoredAny>(&namespaces, name).await {
            Err(Error::Forbidden(_)) => Ok(false),
            namespace => Ok(namespace?.is_none()),
        }
    }

    /// Applies these StatefulSets with 0 replicas, together with their own Secrets and all Secrets
    /// and ConfigMaps that their pods mount. Skips those that the manifests lack.
    pub async fn apply_stopped(
        &self,
        manifests: &Manifests,
        sets: &[&NamespacedName],
    ) -> Result<(), Error> {
        let set_manifests = manifests.for_stopped_workloads(sets);
        for object in set_manifests.keys() {
            self.apply(&set_manifests, &object).await?;
        }
        Ok(())
    }

    /// Sends `manifest` in a forced server-side apply, and returns the resulting object.
    /// `manifests` only supplies the API version.
    pub(crate) async fn server_side_apply(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
        manifest: &Value,
        mode: WriteMode,
    ) -> Result<Value, Error> {
        let mut options = PatchParams::apply(MANAGER_NAME).force();
        options.dry_run = mode == WriteMode::DryRun;
        let patch = Patch::Apply(with_last_applied_annotation(manifest));
        let request = manifests
            .api_for(object)
            .patch(&object.key.name, &options, &patch);
        self.send(request).await
    }

    /// Deletes a StatefulSet while its pods keep running, and creates it again from its manifest.
    /// This changes fields that are immutable.
    pub async fn recreate(&self, manifests: &Manifests, object: &ObjectKey) -> Result<(), Error> {
        // Relabel first, because only the old StatefulSet shows which labels to remove.
        self.relabel_claims(manifests, object).await?;

        let api = manifests.api_for(object);
        self.delete_if_exists(&api, &object.key.name, DeleteParams::orphan())
            .await?;
        let backoff = Backoff::new(REQUEST_TIMEOUT);
        while self.get_object(manifests, object).await?.is_some() {
            if !backoff.wait_for_retry().await {
                return Err(Error::Conflict(format!(
                    "`{}` is still being deleted",
                    object.key
                )));
            }
        }
        self.apply(manifests, object).await
    }

    /// Deletes an object of a kind that the built-in templates use, or a volume claim, if it
    /// exists. The claims of a StatefulSet stay, and get a label with the name of their network.
    pub async fn delete(&self, object: &ObjectKey) -> Result<(), Error> {
        if object.kind == "StatefulSet" {
            match self.label_claims_with_network(object).await {
                // `destroy` leaves claims without the label, and says so.
                Err(Error::Forbidden(_)) => {}
                result => result?,
            }
        }

        // The kinds that fabkube deletes need no manifest to find their API.
        let api = Manifests::default().api_for(object);
        self.delete_if_exists(&api, &object.key.name, DeleteParams::background())
            .await
    }

    /// Deletes the Deployment with this UID, if it exists. Fails if another one has its name.
    pub async fn delete_deployment(&self, key: &NamespacedName, uid: &str) -> Result<(), Error> {
        let options = DeleteParams::background().preconditions(Preconditions {
            uid: Some(uid.to_owned()),
            resource_version: None,
        });
        let api = resource_api("apps/v1", "Deployment", &key.namespace);
        self.delete_if_exists(&api, &key.name, options).await
    }

    /// Gives the claims of a StatefulSet the label [`CLAIM_OWNER_LABEL`], because they outlive it.
    async fn label_claims_with_network(&self, stateful_set: &ObjectKey) -> Result<(), Error> {
        let NamespacedName { namespace, name } = &stateful_set.key;
        let stateful_set_api = resource_api("apps/v1", "StatefulSet", namespace);
        let Some(live_stateful_set) = self.get_optional::<Value>(&stateful_set_api, name).await?
        else {
            return Ok(());
        };
        let pod = &live_stateful_set["spec"]["template"];
        // The claims of a user's StatefulSet do not belong to the network.
        if label_value(pod, MANAGED_BY_LABEL) != MANAGER_NAME {
            return Ok(());
        }
        let network = label_value(pod, NETWORK_LABEL);
        let patch = json!({"metadata": {"labels": {CLAIM_OWNER_LABEL: network}}});
        let claim_api = resource_api("v1", "PersistentVolumeClaim", namespace);

        let list_params = ListParams::default().labels(&format!("app={name}"));
        let claims: Vec<objects::PersistentVolumeClaim> =
            self.list(claim_api.url_path.clone(), &list_params).await?;
        for claim in claims {
            let claim_name = &claim.metadata.name;
            if stateful_set.key.owns_claim(claim_name) {
                let request =
                    claim_api.patch(claim_name, &PatchParams::default(), &Patch::Merge(&patch));
                self.send::<IgnoredAny>(request).await?;
            }
        }
        Ok(())
    }

    /// Deletes a pod, unless it has been replaced by one with another UID.
    pub async fn delete_pod(&self, pod: &NamespacedName, uid: &str) -> Result<(), Error> {
        let options = DeleteParams::default().preconditions(Preconditions {
            uid: Some(uid.to_owned()),
            resource_version: None,
        });
        let request = resource_api("v1", "Pod", &pod.namespace).delete(&pod.name, &options);
        match self.send_conditional::<IgnoredAny>(request).await {
            Err(Error::Conflict(_) | Error::NotFound(_)) => Ok(()),
            result => result.map(drop),
        }
    }

    /// Requests a larger size for a volume claim.
    pub async fn resize_claim(
        &self,
        claim: &NamespacedName,
        size: &str,
        mode: WriteMode,
    ) -> Result<(), Error> {
        let options = PatchParams {
            dry_run: mode == WriteMode::DryRun,
            field_manager: Some(MANAGER_NAME.to_owned()),
            ..PatchParams::default()
        };
        let patch = Patch::Merge(json!({"spec": {"resources": {"requests": {"storage": size}}}}));
        let claim_api = resource_api("v1", "PersistentVolumeClaim", &claim.namespace);
        let request = claim_api.patch(&claim.name, &options, &patch);
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// Deletes a network's Jobs and Workflows.
    pub async fn delete_jobs(
        &self,
        network: &str,
        namespaces: &BTreeSet<&str>,
    ) -> Result<(), Error> {
        // Those of a user's templates have the network's labels too, and stay.
        let built_in_selector = format!(
            "{},app.kubernetes.io/name={}",
            network_selector(network),
            names::FLOW_PROGRAM
        );
        for namespace in namespaces {
            let job_selectors = [
                built_in_selector.clone(),
                // Other tools may replace the standard labels, so Jobs also have their own.
                format!("{}={network}", names::JOB_LABEL),
            ];
            for selector in job_selectors {
                self.delete_by_selector(resource_api("batch/v1", "Job", namespace), selector)
                    .await?;
            }

            let workflows = resource_api("argoproj.io/v1alpha1", "Workflow", namespace);
            match self
                .delete_by_selector(workflows, built_in_selector.clone())
                .await
            {
                // Argo Workflows is optional. If a Workflow survives, its pods are reported later.
                Err(Error::NotFound(_) | Error::Forbidden(_)) => {}
                result => result?,
            }
        }
        Ok(())
    }

    /// Waits until a network has no pods in a namespace, except those of `kept_workloads` and of
    /// a user's Jobs, and fails after `timeout`. Deletes pods that have no owner, because nothing
    /// else would.
    pub async fn wait_for_no_pods(
        &self,
        network: &str,
        namespace: &str,
        kept_workloads: &BTreeSet<ObjectKey>,
        timeout: Duration,
    ) -> Result<(), Error> {
        let pod_api = resource_api("v1", "Pod", namespace);
        let backoff = Backoff::new(timeout);
        let list_params = ListParams::default().labels(&network_selector(network));
        let job_api = resource_api("batch/v1", "Job", namespace);
        loop {
            let mut remaining_pods: Vec<objects::DataObject> =
                self.list(pod_api.url_path.clone(), &list_params).await?;
            // The network's own Jobs are deleted by now.
            let kept_jobs: Vec<objects::DataObject> = self
                .list(job_api.url_path.clone(), &ListParams::default())
                .await?;
            remaining_pods.retain(|pod| {
                let owner = pod.metadata.owner_references.first();
                !owner.is_some_and(|owner| {
                    owner.kind == "Job"
                        && kept_jobs.iter().any(|job| job.metadata.name == owner.name)
                })
            });
            for workload in kept_workloads {
                if workload.key.namespace == namespace {
                    remaining_pods.retain(|pod| !is_pod_of(workload, &pod.metadata.name));
                }
            }
            let Some(first_pod) = remaining_pods.first() else {
                return Ok(());
            };

            // Delete pods without an owner here, because no controller will.
            for pod in &remaining_pods {
                let metadata = &pod.metadata;
                let is_orphan = metadata.owner_references.is_empty();
                let is_deleting = metadata.deletion_timestamp.is_some();
                if is_orphan && !is_deleting {
                    self.delete_if_exists(&pod_api, &metadata.name, DeleteParams::default())
                        .await?;
                }
            }
            if !backoff.wait_for_retry().await {
                let name = &first_pod.metadata.name;
                return Err(Error::Conflict(format!(
                    "the pod `{namespace}/{name}` has not stopped within {timeout:?}"
                )));
            }
        }
    }

    async fn delete_by_selector(&self, api: Request, selector: String) -> Result<(), Error> {
        let list_params = ListParams::default().labels(&selector);
        let request = api.delete_collection(&DeleteParams::background(), &list_params);
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// Deletes an object from a collection. Succeeds if it does not exist.
    pub(crate) async fn delete_if_exists(
        &self,
        api: &Request,
        name: &str,
        options: DeleteParams,
    ) -> Result<(), Error> {
        let request = api.delete(name, &options);
        match self.send::<IgnoredAny>(request).await {
            Err(Error::NotFound(_)) => Ok(()),
            result => result.map(drop),
        }
    }
}

/// Whether a pod is named after a workload.
fn is_pod_of(workload: &ObjectKey, pod: &str) -> bool {
    let suffixes = if workload.kind == "Deployment" { 2 } else { 1 };
    workload.is_workload() && pod.rsplitn(suffixes + 1, '-').last() == Some(&workload.key.name)
}

/// An object's `managedFields`, with the fields of kubectl transferred to fabkube; `None` if
/// kubectl owns none. Without this transfer, fields that the files no longer have would stay
/// (client-go `util/csaupgrade`).
fn managed_fields_after_takeover(live_object: &Value) -> Option<Vec<Value>> {
    fn merge_fields(target: &mut Value, source: &Value) {
        let (Some(target), Some(source)) = (target.as_object_mut(), source.as_object()) else {
            return;
        };
        for (key, children) in source {
            merge_fields(target.entry(key).or_insert(json!({})), children);
        }
    }

    let entries = live_object["metadata"]["managedFields"].as_array()?;
    if !entries.iter().any(is_kubectl_apply) {
        return None;
    }

    let is_fabkube_apply =
        |entry: &Value| entry["manager"] == MANAGER_NAME && entry["operation"] == "Apply";
    let (adopted_entries, mut kept_entries): (Vec<_>, Vec<_>) = entries
        .iter()
        .cloned()
        .partition(|entry| is_kubectl_apply(entry) || is_fabkube_apply(entry));

    let mut adopted_fields = json!({});
    for entry in &adopted_entries {
        merge_fields(&mut adopted_fields, &entry["fieldsV1"]);
    }
    kept_entries.push(json!({
        "manager": MANAGER_NAME,
        "operation": "Apply",
        "apiVersion": live_object["apiVersion"],
        "fieldsType": "FieldsV1",
        "fieldsV1": adopted_fields,
    }));
    Some(kept_entries)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn a_stopped_node_gets_its_secrets_and_what_it_mounts() {
        let object = |kind: &str, name| ObjectKey {
            kind: kind.to_owned(),
            key: NamespacedName::new("fabric", name),
        };
        let volumes = json!([
            {"configMap": {"name": "peers"}},
            {"projected": {"sources": [{"configMap": {"name": "hosts"}}]}},
        ]);
        let set = json!({"spec": {"template": {"spec": {"volumes": volumes}}}});
        let of = |node| json!({"metadata": {"labels": {"app": node}}});
        let mut rendered = BTreeMap::from([
            (object("ConfigMap", "hosts"), json!({})),
            (object("ConfigMap", "peers"), json!({})),
            (object("Secret", "peer0-couchdb"), of("peer0")),
            (object("StatefulSet", "peer0"), set.clone()),
        ]);
        let expected: Vec<_> = rendered.keys().cloned().collect();
        rendered.extend([
            (object("ConfigMap", "orderers"), json!({})),
            (object("Secret", "peer1-couchdb"), of("peer1")),
            (object("StatefulSet", "peer1"), set),
        ]);
        let peer = NamespacedName::new("fabric", "peer0");
        assert_eq!(
            Manifests::from(rendered)
                .for_stopped_workloads(&[&peer])
                .keys(),
            expected
        );
    }

    #[test]
    fn adoption_takes_only_fields_owned_by_kubectl() {
        let entry = |manager, operation, field: &str| json!({"manager": manager, "operation": operation, "fieldsV1": {"f:spec": {field: {}}}});
        let other = entry("autoscaler", "Update", "f:replicas");
        let entries = [
            entry("kubectl-client-side-apply", "Update", "f:a"),
            other.clone(),
            entry(MANAGER_NAME, "Apply", "f:b"),
        ];
        let managers =
            managed_fields_after_takeover(&json!({"metadata": {"managedFields": entries}}))
                .unwrap();
        assert_eq!(managers[0], other);
        assert_eq!(
            managers[1]["fieldsV1"],
            json!({"f:spec": {"f:a": {}, "f:b": {}}})
        );
        assert_eq!(
            managed_fields_after_takeover(&json!({"metadata": {"managedFields": managers}})),
            None
        );
    }
}
