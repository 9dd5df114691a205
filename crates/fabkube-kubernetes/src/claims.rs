//! Reads, marks, protects and labels volume claims.

use crate::labels::{CLAIM_OWNER_LABEL, array_items, name_of};
use crate::manifests::{Manifests, resource_api};
use crate::write::WriteMode;
use crate::{Backoff, Cluster, Error, objects, unexpected_error};
use fabkube_desired::{DesiredVolume, NamespacedName, ObjectKey, VolumeMark, protection_patch};
use fabkube_network::{names, parse_quantity};
use fabkube_reconcile::observed::Claim;
use fabkube_reconcile::retry::RETRY_TIME_LIMIT;
use kube::api::{ListParams, Patch, PatchParams};
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The annotation with a [`VolumeMark`], as JSON.
const MARK_ANNOTATION: &str = "fabkube/ledgers";

impl Cluster {
    /// Annotates a volume claim with the mark that says which network its ledgers belong to, and
    /// labels it with the network's name.
    pub async fn mark_claim(
        &self,
        network: &str,
        claim: &NamespacedName,
        mark: &VolumeMark,
    ) -> Result<(), Error> {
        let mark = serde_json::to_string(mark).map_err(unexpected_error)?;
        let metadata =
            json!({"labels": {CLAIM_OWNER_LABEL: network}, "annotations": {MARK_ANNOTATION: mark}});
        self.patch_claim_metadata(claim, metadata).await
    }

    /// Gives a volume claim the finalizer that keeps it when somebody deletes it.
    pub async fn protect_claim(&self, network: &str, claim: &NamespacedName) -> Result<(), Error> {
        self.patch_finalizers(claim, protection_patch(network, true))
            .await
    }

    /// Takes fabkube's finalizer from a volume claim, unless somebody has deleted the claim.
    pub async fn unprotect_claim(
        &self,
        network: &str,
        claim: &NamespacedName,
    ) -> Result<(), Error> {
        self.remove_finalizer_if(network, claim, |seen| seen.deletion_timestamp.is_none())
            .await
    }

    /// Takes fabkube's finalizer from a deleted volume claim, which loses its data. A new claim
    /// with the same name keeps its finalizer.
    pub async fn release_deleted_claim(
        &self,
        network: &str,
        claim: &NamespacedName,
    ) -> Result<(), Error> {
        self.remove_finalizer_if(network, claim, |seen| seen.deletion_timestamp.is_some())
            .await
    }

    /// Removes the finalizer only from a version of the claim that `is_expected` has accepted.
    async fn remove_finalizer_if(
        &self,
        network: &str,
        claim: &NamespacedName,
        is_expected: fn(&objects::Metadata) -> bool,
    ) -> Result<(), Error> {
        // Agents may list claims, but not get them.
        let url = resource_api("v1", "PersistentVolumeClaim", &claim.namespace).url_path;
        let by_name = ListParams::default().fields(&format!("metadata.name={}", claim.name));
        let backoff = Backoff::new(RETRY_TIME_LIMIT);
        loop {
            let live_claims: Vec<objects::PersistentVolumeClaim> =
                self.list(url.clone(), &by_name).await?;
            let Some(seen) = live_claims
                .iter()
                .find(|live| live.metadata.name == claim.name && is_expected(&live.metadata))
            else {
                return Ok(());
            };

            let mut patch = protection_patch(network, false);
            patch["metadata"]["resourceVersion"] = seen.metadata.resource_version.as_str().into();
            let result = self.patch_finalizers(claim, patch).await;
            if !matches!(result, Err(Error::Conflict(_))) || !backoff.wait_for_retry().await {
                return result;
            }
        }
    }

    async fn patch_finalizers(&self, claim: &NamespacedName, patch: Value) -> Result<(), Error> {
        let claims = resource_api("v1", "PersistentVolumeClaim", &claim.namespace);
        // Unlike a merge patch, this keeps the finalizers of others.
        let request = claims.patch(
            &claim.name,
            &PatchParams::default(),
            &Patch::Strategic(patch),
        );
        match self.send_conditional::<IgnoredAny>(request).await {
            Err(Error::NotFound(_)) => Ok(()),
            result => result.map(drop),
        }
    }

    /// Whether somebody has deleted a namespace, so that nothing can be created in it. `false` if the
    /// user may not see that.
    pub async fn is_terminating(&self, namespace: &str) -> Result<bool, Error> {
        let namespaces = resource_api("v1", "Namespace", "");
        match self.get_optional::<Value>(&namespaces, namespace).await {
            Err(Error::Forbidden(_)) => Ok(false),
            answer => Ok(answer?.is_some_and(|live| live["status"]["phase"] == "Terminating")),
        }
    }

    /// Changes the labels of a StatefulSet's claims as its manifest changes their templates.
    /// Kubernetes reads a template only when it creates a claim.
    pub(crate) async fn relabel_claims(
        &self,
        manifests: &Manifests,
        stateful_set: &ObjectKey,
    ) -> Result<(), Error> {
        let Some(live_stateful_set) = self.get_object(manifests, stateful_set).await? else {
            return Ok(());
        };
        let old_templates = &live_stateful_set["spec"]["volumeClaimTemplates"];
        let new_templates = &manifests.by_key[stateful_set]["spec"]["volumeClaimTemplates"];

        for new_template in array_items(new_templates) {
            let template_name = name_of(new_template);
            let old_template = array_items(old_templates).find(|old| name_of(old) == template_name);
            let changed_labels = label_changes(old_template.unwrap_or(&Value::Null), new_template);
            if changed_labels.is_empty() {
                continue;
            }

            let claim = stateful_set.key.claim_for_template(template_name);
            match self
                .patch_claim_metadata(&claim, json!({"labels": changed_labels}))
                .await
            {
                Err(Error::NotFound(_)) => {}
                result => result?,
            }
        }
        Ok(())
    }

    async fn patch_claim_metadata(
        &self,
        claim: &NamespacedName,
        metadata: Value,
    ) -> Result<(), Error> {
        let patch = Patch::Merge(json!({"metadata": metadata}));
        let claims = resource_api("v1", "PersistentVolumeClaim", &claim.namespace);
        let request = claims.patch(&claim.name, &PatchParams::default(), &patch);
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// The UID of each volume claim in a namespace, by the claim's name.
    pub async fn claim_uids(&self, namespace: &str) -> Result<BTreeMap<String, String>, Error> {
        let path = resource_api("v1", "PersistentVolumeClaim", namespace).url_path;
        Ok(self
            .list::<objects::PersistentVolumeClaim>(path, &ListParams::default())
            .await?
            .into_iter()
            .map(|claim| (claim.metadata.name, claim.metadata.uid))
            .collect())
    }

    /// All volume claims in a namespace.
    pub async fn claims(&self, namespace: &str) -> Result<BTreeMap<NamespacedName, Claim>, Error> {
        self.claims_with_resize_check(namespace, &[]).await
    }

    /// All volume claims in a namespace. For those that are smaller than in `desired_volumes`, a
    /// dry run finds out whether the cluster would refuse to enlarge them.
    pub async fn claims_with_resize_check(
        &self,
        namespace: &str,
        desired_volumes: &[DesiredVolume],
    ) -> Result<BTreeMap<NamespacedName, Claim>, Error> {
        let path = resource_api("v1", "PersistentVolumeClaim", namespace).url_path;
        let desired_sizes: BTreeMap<_, _> = desired_volumes
            .iter()
            .map(|volume| {
                (
                    volume.workload.claim_for_template(volume.name),
                    &volume.storage.size,
                )
            })
            .collect();

        let mut claims = BTreeMap::new();
        let live_claims = self.list(path, &ListParams::default()).await?;
        for objects::PersistentVolumeClaim {
            metadata,
            spec,
            status,
        } in live_claims
        {
            let key = NamespacedName::new(namespace, &metadata.name);
            let size = spec.resources.requests.get("storage");
            let mark = metadata
                .annotations
                .get(MARK_ANNOTATION)
                .map(|text| serde_json::from_str(text));
            let mut claim = Claim {
                size: size.cloned().unwrap_or_default(),
                capacity: status.capacity.get("storage").cloned(),
                conditions: status
                    .conditions
                    .iter()
                    .filter(|condition| condition.status == "True")
                    .map(describe_condition)
                    .collect(),
                storage_class: spec.storage_class_name,
                workload_name: metadata.label("app").to_owned(),
                network: metadata.label(CLAIM_OWNER_LABEL).to_owned(),
                has_unreadable_mark: matches!(mark, Some(Err(_))),
                mark: mark.and_then(Result::ok),
                resize_error: None,
                is_being_deleted: metadata.deletion_timestamp.is_some(),
                is_pending: status.phase == "Pending",
                is_protected: metadata
                    .finalizers
                    .iter()
                    .any(|name| name == names::VOLUME_FINALIZER),
            };

            let larger_desired_size = desired_sizes
                .get(&key)
                .filter(|desired_size| parse_quantity(desired_size) > parse_quantity(&claim.size));
            if let Some(new_size) = larger_desired_size {
                claim.resize_error = self.resize_refusal_reason(&key, new_size).await?;
            }
            claims.insert(key, claim);
        }
        Ok(claims)
    }

    /// Why a dry run cannot resize a claim; `None` if it can.
    async fn resize_refusal_reason(
        &self,
        claim: &NamespacedName,
        size: &str,
    ) -> Result<Option<String>, Error> {
        match self.resize_claim(claim, size, WriteMode::DryRun).await {
            Ok(()) => Ok(None),
            Err(Error::Forbidden(reason) | Error::Rejected(reason)) => Ok(Some(reason)),
            Err(error) => Err(error),
        }
    }
}

fn describe_condition(condition: &objects::Condition) -> String {
    match condition.message.as_str() {
        "" => condition.r#type.clone(),
        message => format!("{}: {message}", condition.r#type),
    }
}

/// The labels that differ between two claim templates, as a merge patch: a removed one is null.
pub(crate) fn label_changes(old: &Value, new: &Value) -> Map<String, Value> {
    let old_labels = &old["metadata"]["labels"];
    let new_labels = &new["metadata"]["labels"];
    [old_labels, new_labels]
        .into_iter()
        .filter_map(Value::as_object)
        .flat_map(Map::keys)
        .filter(|&key| old_labels[key] != new_labels[key])
        .map(|key| (key.clone(), new_labels[key].clone()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_added_changed_and_removed() {
        let old = json!({"metadata": {"labels": {"kept": "a", "changed": "a", "removed": "a"}}});
        let new = json!({"metadata": {"labels": {"kept": "a", "changed": "b", "added": "b"}}});
        assert_eq!(
            Value::Object(label_changes(&old, &new)),
            json!({"added": "b", "changed": "b", "removed": null})
        );
    }
}
