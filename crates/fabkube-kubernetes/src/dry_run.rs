//! Finds out with a server-side dry run what applying a manifest would change.

use crate::diff::{self, FieldChange};
use crate::inventory::{CLAIM_TEMPLATES, DryRunInput, keep_live_claim_templates, state_from_error};
use crate::labels::{MANAGER_NAME, field_managers, is_kubectl_apply};
use crate::manifests::Manifests;
use crate::write::WriteMode;
use crate::{Cluster, Error, additions, tools};
use fabkube_desired::ObjectKey;
use fabkube_reconcile::observed::{ObjectChange, ObjectState};
use kube::api::PostParams;
use serde_json::Value;

impl Cluster {
    /// Finds out with a dry run which fields of the `live` object would change if the manifest were
    /// applied.
    pub(crate) async fn compare_by_dry_run(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
        manifest: &Value,
        live: &Value,
    ) -> Result<ObjectState, Error> {
        let manifest = tools::with_autoscaled_replicas(manifest, live);
        let manifest = &*additions::with_empty_rule_lists(manifest, live);
        let last_applied = tools::last_applied(live);
        let mut removed_fields = diff::changed_fields(&last_applied, manifest);
        removed_fields.retain(|field| field.new.is_null());
        // Ignore fields that only the live object has, if they may be defaults.
        let mut changed_fields = diff::changed_fields(live, manifest);
        changed_fields.retain(|field| {
            !field.new.is_null()
                || field.path.starts_with("data.")
                || diff::is_item_or_selector(&field.path)
        });

        let is_managed_by_kubectl = field_managers(live).any(is_kubectl_apply);
        // fabkube records no last applied manifest on a Secret, because it would expose the data.
        let needs_adoption =
            last_applied.is_null() && is_managed_by_kubectl && object.kind != "Secret";
        let unchanged_state = if needs_adoption {
            ObjectState::Unadopted
        } else {
            ObjectState::Same
        };

        let mut leftover_fields = fields_left_by_applies(live, manifest);
        // Most objects are untouched, and a dry run of each would make large networks slow.
        if changed_fields.is_empty()
            && removed_fields.is_empty()
            && leftover_fields.is_empty()
            && !additions::is_edited_by_others(live)
        {
            return Ok(unchanged_state);
        }

        let DryRunInput {
            dry_run_manifest,
            outdated_claim_templates,
        } = keep_live_claim_templates(live, manifest);
        let has_live_pods = dry_run_manifest["spec"]["template"] != manifest["spec"]["template"];
        let dry_run_result = match self
            .server_side_apply(manifests, object, &dry_run_manifest, WriteMode::DryRun)
            .await
        {
            // An apply keeps the fields that kubectl owns, which can clash with the new ones.
            // Adoption will remove them, so validate the manifest as a replacement instead.
            Err(Error::Rejected(_)) if is_managed_by_kubectl => {
                // The result of a replacement does not show what an apply would change.
                self.dry_run_replace(manifests, object, dry_run_manifest, live)
                    .await
                    .map(|()| None)
            }
            result => result.map(Some),
        };
        let object_after_apply = match dry_run_result {
            Ok(object_after_apply) => object_after_apply,
            Err(error) => return state_from_error(error),
        };
        if let Some(object_after_apply) = &object_after_apply {
            // The dry run shows all changes, except in the parts that it took from the live object.
            changed_fields.retain(|field| {
                (outdated_claim_templates.is_some() && field.path.contains(CLAIM_TEMPLATES))
                    || (has_live_pods && field.path.starts_with("spec.template."))
            });
            changed_fields.extend(changes_by_manifest(live, manifest, object_after_apply));
        }

        changed_fields.extend(removed_fields);
        leftover_fields
            .retain(|leftover| !changed_fields.iter().any(|field| field.overlaps(leftover)));
        changed_fields.extend(leftover_fields);

        let fields = diff::describe(&changed_fields, &object.kind);
        if fields.is_empty() {
            return Ok(unchanged_state);
        }
        Ok(ObjectState::Changed(ObjectChange {
            fields,
            outdated_claim_templates,
            ..ObjectChange::default()
        }))
    }

    async fn dry_run_replace(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
        mut manifest: Value,
        live: &Value,
    ) -> Result<(), Error> {
        // Some kinds, such as PodDisruptionBudgets, cannot be replaced without a version.
        manifest["metadata"]["resourceVersion"] = live["metadata"]["resourceVersion"].clone();
        let options = PostParams {
            dry_run: true,
            field_manager: None,
        };
        let body = manifest.to_string().into_bytes();
        let request = manifests
            .api_for(object)
            .replace(&object.key.name, &options, body);
        match self.send::<Value>(request).await {
            // The object's status has just changed. The real write validates the manifest too.
            Err(Error::Conflict(_)) => Ok(()),
            result => result.map(drop),
        }
    }
}

/// The fields that an earlier server-side apply has set, and that the manifest no longer has.
fn fields_left_by_applies<'a>(live: &'a Value, manifest: &Value) -> Vec<FieldChange<'a>> {
    // A field stays while any manager owns it, whichever has applied the last manifest. The
    // entry of a client-side apply is of no use, because it also has all defaults.
    field_managers(live)
        .filter(|entry| entry["operation"] == "Apply")
        .filter(|entry| entry["manager"] == MANAGER_NAME || is_kubectl_apply(entry))
        .flat_map(|entry| diff::leftover_fields(&entry["fieldsV1"], live, manifest))
        .collect()
}

/// The changes of a dry run, without those that the cluster's webhooks make on their own.
fn changes_by_manifest<'a>(
    live: &'a Value,
    manifest: &Value,
    object_after_apply: &'a Value,
) -> Vec<FieldChange<'a>> {
    let differences = diff::changed_fields(live, manifest);
    let mut changes = diff::changed_fields(live, object_after_apply);
    changes.retain(|change| {
        // A webhook may rewrite its annotation with each request, as that of GKE Autopilot does.
        let writes_annotation =
            change.path.contains("metadata.annotations") && !change.new.is_null();
        let follows_from_manifest = differences.iter().any(|difference| {
            change.overlaps(difference) && !(writes_annotation && difference.new.is_null())
        });
        // OpenShift adds its own pull Secret to each ServiceAccount, and would do so again.
        let removes_pull_secret =
            change.path.starts_with("imagePullSecrets") && change.new.is_null();
        // The `stringData` of a Secret's manifest arrives in `data`.
        (follows_from_manifest && !removes_pull_secret) || change.path.starts_with("data")
    });
    changes
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_pull_secret_that_a_controller_has_added_is_no_change() {
        let manifest = json!({"imagePullSecrets": [{"name": "ours"}]});
        let live = json!({"imagePullSecrets": [{"name": "ours"}, {"name": "dockercfg"}]});
        assert!(changes_by_manifest(&live, &manifest, &manifest).is_empty());
        assert!(!changes_by_manifest(&manifest, &live, &live).is_empty());
    }

    #[test]
    fn a_dry_run_shows_removals_but_not_the_work_of_webhooks() {
        let manifest = json!({
            "metadata": {"annotations": {"ours": "new"}},
            "spec": {"image": "peer", "rules": [{"port": 1}]},
        });
        let live = json!({
            "metadata": {"annotations": {"ours": "old", "adjustment": "1"}},
            "spec": {"image": "peer", "rules": [{"port": 1, "protocol": "UDP"}, {}]},
        });
        let after = json!({
            "metadata": {"annotations": {"ours": "new", "adjustment": "2", "version": "1"}},
            "spec": {
                "image": "mirror/peer",
                "rules": [{"port": 1, "protocol": "TCP"}],
                "tolerations": [{"key": "arch"}],
            },
        });
        assert_eq!(
            diff::describe(&changes_by_manifest(&live, &manifest, &after), "Policy"),
            [
                "metadata.annotations.ours",
                "spec.rules[0].protocol: UDP → TCP",
                "spec.rules[1] (removed)"
            ]
        );
    }
}
