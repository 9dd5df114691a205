//! Compares the objects in the cluster with their manifests.

use crate::claims::label_changes;
use crate::labels::{
    BOOKKEEPING_COMPONENT, MANAGED_BY_LABEL, MANAGER_NAME, NETWORK_LABEL, PART_OF_LABEL,
    any_network_selector, field_managers, label_value, last_writer, name_of,
};
use crate::manifests::{ESSENTIAL_KINDS, EXTERNAL_SECRET, Manifests, PRUNED_KINDS, resource_api};
use crate::tools::{self, AppliedManifest};
use crate::write::WriteMode;
use crate::{Cluster, Error, additions, objects, openings, run_concurrently, secrets};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_desired::ObjectKey;
use fabkube_network::{names, parse_quantity};
use fabkube_reconcile::observed::{ObjectChange, ObjectState};
use kube::api::ListParams;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const CLAIM_TEMPLATES: &str = "volumeClaimTemplates";

/// The namespaces in which to look for a network's objects.
pub struct SearchedNamespaces<'a> {
    /// All namespaces to search, including the required ones.
    pub searched: BTreeSet<&'a str>,
    /// The namespaces that this run manages. Missing rights to list an essential kind, such as
    /// Secrets, are an error only in these.
    pub required: BTreeSet<&'a str>,
}

/// The value of an object's `component` label.
pub type ComponentLabel = String;

/// The result of a search for a network's objects.
#[derive(Default)]
pub struct FoundObjects<T> {
    /// The network's objects, each with its content or its label `component`, depending on the
    /// search.
    pub objects: BTreeMap<ObjectKey, T>,
    /// The objects that have the network's labels only because a user has copied them. They are not
    /// in `objects`, and are never deleted.
    pub copied_objects: BTreeSet<ObjectKey>,
    /// A ConfigMap that shows that a Helm release of the network is installed; `None` if none was
    /// found.
    pub helm_release_object: Option<ObjectKey>,
    /// The kinds that were skipped in some namespace because the user may not list them there, and
    /// so has probably never created them.
    pub unlistable_kinds: BTreeSet<&'static str>,
}

/// The network that an existing object belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Owner<'a> {
    /// The network in the files.
    ThisNetwork,
    /// A namespace of another network: networks can share one.
    SharedNamespace,
    /// Another network, with this name.
    OtherNetwork(&'a str),
    /// Neither labels nor field managers show that the object is from fabkube.
    Unknown,
}

/// Finds out which network a live object belongs to. No single label is enough: Helm replaces
/// `managed-by` and uses `instance` for its own releases, and Argo CD can replace `instance`.
fn find_owner<'a>(live_object: &'a Value, manifest: &Value, network: &str) -> Owner<'a> {
    let network_label = label_value(live_object, NETWORK_LABEL);
    let part_of_label = label_value(live_object, PART_OF_LABEL);
    let has_fabkube_labels = !network_label.is_empty()
        && (label_value(live_object, MANAGED_BY_LABEL) == MANAGER_NAME
            || part_of_label == network_label);
    // Overlays and Argo CD can overwrite labels, so there are two candidates for the name.
    let [likely_network, possible_network] = tools::candidate_network_names(live_object);
    let is_labelled_for_network = likely_network == network || possible_network == network;
    let should_have_network_label = label_value(manifest, NETWORK_LABEL) == network;
    let belongs_to_other_network =
        has_fabkube_labels && should_have_network_label && !is_labelled_for_network;

    if manifest["kind"] == "Namespace" {
        // A namespace needs no labels to be ours, because an administrator often creates it.
        return if belongs_to_other_network {
            Owner::SharedNamespace
        } else {
            Owner::ThisNetwork
        };
    }

    // Objects of the user's own templates may have no labels.
    let is_applied_by_fabkube =
        field_managers(live_object).any(|entry| entry["manager"] == MANAGER_NAME);
    let kind = manifest["kind"].as_str().unwrap_or_default();
    if belongs_to_other_network && !tools::has_built_in_name(live_object, kind) {
        // Two networks have added the same object, which says nothing about their ledgers.
        Owner::Unknown
    } else if belongs_to_other_network {
        Owner::OtherNetwork(likely_network)
    } else if has_fabkube_labels || is_applied_by_fabkube {
        Owner::ThisNetwork
    } else {
        Owner::Unknown
    }
}

fn in_namespace<'a>(
    objects: &'a BTreeMap<ObjectKey, Value>,
    namespace: &'a str,
) -> impl Iterator<Item = &'a Value> {
    objects
        .iter()
        .filter(move |(object, _)| object.key.namespace == namespace)
        .map(|(_, value)| value)
}

/// Whether an object redirects to a node of another company.
fn redirects_to_external_node(object: &Value) -> bool {
    label_value(object, "app.kubernetes.io/component") == names::EXTERNAL_NODE
}

impl Cluster {
    /// Compares the cluster with the manifests. Returns the state of each object that has a
    /// manifest, and of the extra objects with the network's labels in these namespaces.
    /// Differences are confirmed by a dry run.
    pub async fn object_states(
        &self,
        network: &str,
        namespaces: &SearchedNamespaces<'_>,
        manifests: &Manifests,
    ) -> Result<BTreeMap<ObjectKey, ObjectState>, Error> {
        let mut live_objects = self
            .list_network_objects(network, namespaces)
            .await?
            .objects;
        let mut object_states = BTreeMap::new();

        // Namespaces come first, because dry runs fail in one that does not exist yet.
        let (namespace_keys, other_keys): (Vec<_>, Vec<_>) = manifests
            .by_key
            .keys()
            .partition(|object_key| object_key.kind == "Namespace");
        for batch in [namespace_keys, other_keys] {
            let checks = batch.iter().map(|&object_key| {
                let no_namespace = "";
                let namespace_key =
                    ObjectKey::new("Namespace", no_namespace, &object_key.key.namespace);
                let namespace_state = object_states.get(&namespace_key);
                let live_object = live_objects.remove(object_key);
                self.object_state(network, manifests, object_key, live_object, namespace_state)
            });
            let batch_states = run_concurrently(checks).await;
            for (object_key, state) in batch.into_iter().zip(batch_states) {
                object_states.insert(object_key.clone(), state?);
            }
        }

        self.add_pod_refusals(manifests, &mut object_states).await?;

        // Only the objects without a manifest are left.
        for (object_key, live_object) in &live_objects {
            let component = label_value(live_object, names::COMPONENT_LABEL).to_owned();
            // An owned object is not extra: its controller has only copied the labels to it.
            let has_owner = !live_object["metadata"]["ownerReferences"].is_null();
            let is_deleting = !live_object["metadata"]["deletionTimestamp"].is_null();
            // Pruning an `ExternalSecret` would delete its Secret too.
            let is_extra = !has_owner
                && !is_deleting
                && object_key.kind != EXTERNAL_SECRET
                && component != BOOKKEEPING_COMPONENT;
            if is_extra {
                let namespace = &object_key.key.namespace;
                let state = ObjectState::Extra {
                    org: label_value(live_object, "org").to_owned(),
                    component,
                    guards_pods: object_key.kind == "NetworkPolicy"
                        && openings::guards_pods(
                            live_object,
                            in_namespace(&manifests.by_key, namespace),
                            in_namespace(&live_objects, namespace),
                        ),
                };
                object_states.insert(object_key.clone(), state);
            }
        }
        Ok(object_states)
    }

    /// The state of one object. `listed_object` is the object if a list
    /// has returned it, and `namespace_state` is the state of its namespace.
    async fn object_state(
        &self,
        network_name: &str,
        manifests: &Manifests,
        key: &ObjectKey,
        listed_object: Option<Value>,
        namespace_state: Option<&ObjectState>,
    ) -> Result<ObjectState, Error> {
        // Only kubectl creates the objects of Jobs, and it updates them together with the next Job.
        // So one that is missing or comes from earlier files does not need a step.
        if manifests.job_access.contains(key) {
            let is_comparable = listed_object.as_ref().is_some_and(|live| {
                tools::manifest_checksum(live) == tools::manifest_checksum(&manifests.by_key[key])
                    || additions::is_edited_by_others(live)
            });
            if !is_comparable {
                return Ok(ObjectState::Same);
            }
        }
        if namespace_state == Some(&ObjectState::Missing) {
            return Ok(ObjectState::Missing);
        }
        self.compare_with_manifest(network_name, manifests, key, listed_object)
            .await
    }

    /// The objects with a network's labels, including those of flows, but without its bookkeeping
    /// and objects that have an owner. Each is mapped to the value of its label `component`.
    pub async fn components_by_object(
        &self,
        network: &str,
        namespaces: &SearchedNamespaces<'_>,
    ) -> Result<FoundObjects<ComponentLabel>, Error> {
        let inventory = self.list_network_objects(network, namespaces).await?;
        let mut components = BTreeMap::new();
        for (key, object) in inventory.objects {
            let component = label_value(&object, names::COMPONENT_LABEL);
            let has_owner = !object["metadata"]["ownerReferences"].is_null();
            if component != BOOKKEEPING_COMPONENT && !has_owner {
                components.insert(key, component.to_owned());
            }
        }

        Ok(FoundObjects {
            objects: components,
            copied_objects: inventory.copied_objects,
            helm_release_object: inventory.helm_release_object,
            unlistable_kinds: inventory.unlistable_kinds,
        })
    }

    /// The objects of all pruned kinds that have the network's labels.
    async fn list_network_objects(
        &self,
        network: &str,
        namespaces: &SearchedNamespaces<'_>,
    ) -> Result<FoundObjects<Value>, Error> {
        let list_params = &ListParams::default().labels(&any_network_selector());
        let requests = namespaces
            .searched
            .iter()
            .flat_map(|namespace| PRUNED_KINDS.map(|kind| (*namespace, kind)))
            .map(|(namespace, (kind, api_version))| async move {
                let path = resource_api(api_version, kind, namespace).url_path;
                (namespace, kind, self.list::<Value>(path, list_params).await)
            });

        let mut inventory = FoundObjects::default();
        for (namespace, kind, list_result) in run_concurrently(requests).await {
            let is_required =
                namespaces.required.contains(namespace) && ESSENTIAL_KINDS.contains(&kind);
            let items = match list_result {
                // The cluster lacks this kind.
                Err(Error::NotFound(_)) => continue,
                Err(Error::Forbidden(_)) if !is_required => {
                    inventory.unlistable_kinds.insert(kind);
                    continue;
                }
                Err(error) => return Err(error),
                Ok(items) => items,
            };

            for item in items {
                let key = ObjectKey::new(kind, namespace, name_of(&item));
                // Only a ConfigMap proves that a Helm release exists: nodes outlive their release.
                if kind == "ConfigMap" && tools::is_in_helm_release(&item, network) {
                    inventory.helm_release_object = Some(key.clone());
                }
                // A new default account would invalidate the tokens of other teams' pods.
                let is_default_account = kind == "ServiceAccount" && name_of(&item) == "default";
                if is_default_account
                    || !tools::is_deletable(&item, network)
                    || tools::is_derived(&item, kind)
                {
                    continue;
                }
                if tools::is_manual_copy(&item) {
                    inventory.copied_objects.insert(key);
                } else {
                    inventory.objects.insert(key, item);
                }
            }
        }
        Ok(inventory)
    }

    /// The decoded values in all of a network's Secrets in a namespace, without their names.
    pub async fn secret_files(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<Vec<u8>>, Error> {
        let path = resource_api("v1", "Secret", namespace).url_path;
        let selector = format!("{MANAGED_BY_LABEL}={MANAGER_NAME},{PART_OF_LABEL}={network}");
        let list_params = ListParams::default().labels(&selector);
        let secrets: Vec<objects::DataObject> = self.list(path, &list_params).await?;
        Ok(secrets
            .into_iter()
            .flat_map(|secret| secret.data.into_values())
            .filter_map(|text| BASE64_STANDARD.decode(text).ok())
            .collect())
    }

    /// Reads an object from the cluster; `None` if it does not exist. `manifests` only supplies its
    /// API version.
    pub(crate) async fn get_object(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
    ) -> Result<Option<Value>, Error> {
        let collection = manifests.api_for(object);
        self.get_optional(&collection, &object.key.name).await
    }

    /// Compares one object with its manifest. `listed_object` is the live object if a list has
    /// returned it; otherwise, it is fetched.
    async fn compare_with_manifest(
        &self,
        network_name: &str,
        manifests: &Manifests,
        key: &ObjectKey,
        listed_object: Option<Value>,
    ) -> Result<ObjectState, Error> {
        let manifest = &manifests.by_key[key];
        let live_object = match listed_object {
            Some(live_object) => Some(live_object),
            None => match self.get_object(manifests, key).await {
                Ok(live_object) => live_object,
                Err(error) => return state_from_error(error),
            },
        };
        let Some(live_object) = live_object else {
            return self.missing_object_state(manifests, key).await;
        };

        let owner = find_owner(&live_object, manifest, network_name);
        match owner {
            Owner::OtherNetwork(other_network) => {
                return Ok(ObjectState::InOtherNetwork(other_network.to_owned()));
            }
            Owner::SharedNamespace => return Ok(ObjectState::Same),
            Owner::Unknown if redirects_to_external_node(manifest) => {
                return Ok(ObjectState::NameTaken);
            }
            Owner::ThisNetwork | Owner::Unknown => {}
        }
        let is_deleting = !live_object["metadata"]["deletionTimestamp"].is_null();
        if is_deleting {
            return Ok(ObjectState::Deleting);
        }
        if let Some(state) = secrets::controlled_secret_state(manifests, key, &live_object) {
            return Ok(state);
        }

        let is_kept_current_by_tool = match tools::as_applied_by_tool(manifest, &live_object) {
            Some(AppliedManifest::Known(applied_manifest)) => {
                let state = self
                    .compare_by_dry_run(manifests, key, &applied_manifest, &live_object)
                    .await?;
                matches!(state, ObjectState::Same | ObjectState::Unadopted)
            }
            Some(AppliedManifest::OverlayOfSameManifest) => true,
            None => false,
        };
        if is_kept_current_by_tool {
            return Ok(ObjectState::Same);
        }

        let applying_tool = tools::applying_tool(&live_object);
        let state = self
            .compare_by_dry_run(manifests, key, manifest, &live_object)
            .await?;
        Ok(match state {
            ObjectState::Changed(change) => ObjectState::Changed(ObjectChange {
                // An object that another tool applies counts as unowned: applying it would undo a
                // Kustomize overlay, or take over fields that Helm then refuses to change.
                is_unowned: owner == Owner::Unknown || applying_tool.is_some(),
                applying_tool,
                opening: openings::opening(&live_object, manifest),
                last_writer: last_writer(&live_object).map(str::to_owned),
                ..change
            }),
            ObjectState::Rejected { reason, .. } => ObjectState::Rejected {
                reason,
                applying_tool,
            },
            state => state,
        })
    }

    async fn missing_object_state(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
    ) -> Result<ObjectState, Error> {
        // Skip the dry run, which would fail if the binding's Role does not exist yet.
        if object.kind == "RoleBinding" {
            return Ok(ObjectState::Missing);
        }

        let manifest = &manifests.by_key[object];
        let dry_run = self
            .server_side_apply(manifests, object, manifest, WriteMode::DryRun)
            .await;
        match dry_run {
            Ok(_) => Ok(ObjectState::Missing),
            Err(error) => state_from_error(error),
        }
    }
}

pub(crate) struct DryRunInput {
    pub dry_run_manifest: Value,
    /// The names of the live claim templates, if the manifest changes these templates.
    pub outdated_claim_templates: Option<Vec<String>>,
}

/// Prepares a manifest for a dry run, in which claim templates cannot change. If they differ from
/// those of the live StatefulSet, the live ones replace them.
pub(crate) fn keep_live_claim_templates(live: &Value, manifest: &Value) -> DryRunInput {
    let mut input = DryRunInput {
        dry_run_manifest: manifest.clone(),
        outdated_claim_templates: None,
    };
    let live_claims = live["spec"][CLAIM_TEMPLATES].as_array();
    let new_claims = manifest["spec"][CLAIM_TEMPLATES].as_array();
    let (Some(live_claims), Some(new_claims)) = (live_claims, new_claims) else {
        return input;
    };
    let is_unchanged = live_claims.len() == new_claims.len()
        && live_claims
            .iter()
            .zip(new_claims)
            .all(|(old, new)| is_same_claim(old, new));
    if is_unchanged {
        return input;
    }

    input.dry_run_manifest["spec"][CLAIM_TEMPLATES] = live_claims.clone().into();
    // If the names differ, keep the live pod template too: the new one may mount missing claims.
    let live_names: Vec<_> = live_claims
        .iter()
        .map(|claim| name_of(claim).to_owned())
        .collect();
    let new_names: Vec<_> = new_claims.iter().map(name_of).collect();
    if live_names != new_names {
        input.dry_run_manifest["spec"]["template"] = live["spec"]["template"].clone();
    }
    input.outdated_claim_templates = Some(live_names);
    input
}

/// Whether two claim templates have the same name, labels, size and class.
fn is_same_claim(old: &Value, new: &Value) -> bool {
    let storage_size =
        |claim: &Value| parse_quantity(claim["spec"]["resources"]["requests"]["storage"].as_str()?);
    name_of(old) == name_of(new)
        && label_changes(old, new).is_empty()
        && storage_size(old) == storage_size(new)
        && old["spec"]["storageClassName"] == new["spec"]["storageClassName"]
}

/// Turns the failure of a dry run into the state of its object.
pub(crate) fn state_from_error(error: Error) -> Result<ObjectState, Error> {
    match error {
        Error::Rejected(reason) | Error::Forbidden(reason) | Error::NotFound(reason) => {
            Ok(ObjectState::Rejected {
                reason,
                applying_tool: None,
            })
        }
        error => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_labels_of_fabkube_or_its_field_manager_show_an_owner() {
        let labelled = |labels: Value| json!({"kind": "Service", "metadata": {"labels": labels}});
        let of = |network| labelled(json!(names::labels(network, "fabric", "peer", None)));
        let applied = json!({"metadata": {"managedFields": [{"manager": MANAGER_NAME}]}});
        let mut tracked = of("net");
        tracked["metadata"]["labels"][NETWORK_LABEL] = "application".into();
        for (live, expected) in [
            (of("net"), Owner::ThisNetwork),
            (applied, Owner::ThisNetwork),
            (tracked, Owner::ThisNetwork),
            (of("other"), Owner::OtherNetwork("other")),
            (labelled(json!({})), Owner::Unknown),
            (labelled(json!({NETWORK_LABEL: "net"})), Owner::Unknown),
        ] {
            assert_eq!(find_owner(&live, &of("net"), "net"), expected, "{live}");
        }
    }
}
