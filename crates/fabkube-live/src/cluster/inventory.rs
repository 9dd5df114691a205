//! Compares the objects in the cluster with their manifests.

use super::admission::{Existence, POD_SECURITY};
use super::labels::{
    MANAGED_BY, MANAGER, NETWORK, NOTE, PART_OF, is_kubectl, label, last_writer, managers, name_of,
};
use super::manifests::{ESSENTIAL, EXTERNAL_SECRET, Manifests, PRUNED, collection};
use super::tools::{self, Applied, HELM};
use super::write::WriteMode;
use super::{Cluster, Error, concurrently, diff, objects, secrets};
use crate::reconcile::observed::{Changed, ObjectState};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_generate::desired::ObjectKey;
use fabkube_model::network::{names, quantity};
use kube::api::{ListParams, PostParams};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const TEMPLATES: &str = "volumeClaimTemplates";

/// The namespaces in which to look for a network's objects.
pub struct SearchedNamespaces<'a> {
    /// All namespaces to search, including the required ones.
    pub all: BTreeSet<&'a str>,
    /// The namespaces that this run manages. Missing rights to list an essential kind, such as
    /// Secrets, are an error only in these.
    pub required: BTreeSet<&'a str>,
}

/// The result of a search for a network's objects.
#[derive(Default)]
pub struct FoundObjects<T> {
    /// The network's objects, each with its content or its label `component`, depending on the
    /// search.
    pub objects: BTreeMap<ObjectKey, T>,
    /// The objects that have the network's labels only because a user has copied them. They are not
    /// in `objects`, and are never deleted.
    pub copies: BTreeSet<ObjectKey>,
    /// A ConfigMap that shows that a Helm release of the network is installed; `None` if none was
    /// found.
    pub helm_release_object: Option<ObjectKey>,
    /// The kinds that were skipped in some namespace because the user may not list them there, and
    /// so has probably never created them.
    pub hidden_kinds: BTreeSet<&'static str>,
}

/// The network that an existing object belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Owner<'a> {
    /// The network in the files.
    This,
    /// A namespace of another network: networks can share one.
    Shared,
    /// Another network, with this name.
    Network(&'a str),
    /// Neither labels nor field managers show that the object is from fabkube.
    Unknown,
}

/// Finds out which network a live object belongs to. No single label is enough: Helm replaces
/// `managed-by` and uses `instance` for its own releases, and Argo CD can replace `instance`.
fn owner<'a>(live: &'a Value, manifest: &Value, network: &str) -> Owner<'a> {
    let instance = label(live, NETWORK);
    let whole = label(live, PART_OF);
    let is_of_fabkube =
        !instance.is_empty() && (label(live, MANAGED_BY) == MANAGER || whole == instance);
    let networks = tools::networks(live);
    let is_other =
        is_of_fabkube && !networks.contains(&network) && label(manifest, NETWORK) == network;
    if manifest["kind"] == "Namespace" {
        // A namespace needs no labels to be ours, because an administrator often creates it.
        return if is_other { Owner::Shared } else { Owner::This };
    }
    // Objects of the user's own templates may have no labels.
    let is_applied_by_fabkube = managers(live).any(|entry| entry["manager"] == MANAGER);
    if is_other {
        Owner::Network(networks[0])
    } else if is_of_fabkube || is_applied_by_fabkube {
        Owner::This
    } else {
        Owner::Unknown
    }
}

/// Whether an object redirects to a node of another company.
fn is_redirection(object: &Value) -> bool {
    label(object, "app.kubernetes.io/component") == names::EXTERNAL_NODE
}

impl Cluster {
    /// Compares the cluster with the manifests. Returns the state of each object that has a
    /// manifest, and of the extra objects with the network's labels in these namespaces.
    /// Differences are confirmed by a dry run.
    pub async fn objects(
        &self,
        network: &str,
        namespaces: &SearchedNamespaces<'_>,
        manifests: &Manifests,
    ) -> Result<BTreeMap<ObjectKey, ObjectState>, Error> {
        let mut found = self.labelled(network, namespaces).await?.objects;
        let mut objects = BTreeMap::new();
        // Namespaces come first, because dry runs fail in one that does not exist yet.
        let (outer, inner): (Vec<_>, Vec<_>) = manifests
            .all
            .keys()
            .partition(|object| object.kind == "Namespace");
        for stage in [outer, inner] {
            let checks = stage.iter().map(|&object| {
                let namespace = ObjectKey::new("Namespace", "", &object.key.namespace);
                let listed = found.remove(object);
                self.check(network, manifests, object, listed, objects.get(&namespace))
            });
            let states = concurrently(checks).await;
            for (object, state) in stage.into_iter().zip(states) {
                objects.insert(object.clone(), state?);
            }
        }

        for (object, found) in found {
            let component = label(&found, "app.kubernetes.io/component").to_owned();
            // Controllers copy labels to the objects that they own.
            let metadata = &found["metadata"];
            if metadata["ownerReferences"].is_null()
                && metadata["deletionTimestamp"].is_null()
                && object.kind != EXTERNAL_SECRET
                && component != NOTE
            {
                let org = label(&found, "org").to_owned();
                objects.insert(object, ObjectState::Extra { org, component });
            }
        }
        Ok(objects)
    }

    /// The state of one object, with a dry run of its pods. `listed` is the object if a list has
    /// returned it, and `namespace` is the state of its namespace.
    async fn check(
        &self,
        network: &str,
        manifests: &Manifests,
        object: &ObjectKey,
        listed: Option<Value>,
        namespace: Option<&ObjectState>,
    ) -> Result<ObjectState, Error> {
        if namespace == Some(&ObjectState::Missing) {
            return Ok(ObjectState::Missing);
        }
        let state = self.compare(network, manifests, object, listed).await?;
        let existence = match state {
            ObjectState::Missing if object.is_workload() => Existence::New,
            ObjectState::Changed(_) if object.is_workload() => Existence::Existing,
            _ => return Ok(state),
        };

        // The namespace's new labels may admit other pods.
        let is_changing = matches!(namespace, Some(ObjectState::Changed(_)));
        let manifest = &manifests.all[object];
        match self.refusal_of_pod(object, manifest, existence).await? {
            Some(reason) if is_changing && reason.contains(POD_SECURITY) => Ok(state),
            Some(reason) => Ok(ObjectState::PodRefused(reason)),
            None => Ok(state),
        }
    }

    /// The objects with a network's labels, including those of flows, but without its notes and
    /// objects that have an owner. Each is mapped to the value of its label `component`.
    pub async fn all_objects(
        &self,
        network: &str,
        namespaces: &SearchedNamespaces<'_>,
    ) -> Result<FoundObjects<String>, Error> {
        let found = self.labelled(network, namespaces).await?;
        let own = found.objects.into_iter().filter_map(|(key, object)| {
            let component = label(&object, names::COMPONENT);
            (component != NOTE && object["metadata"]["ownerReferences"].is_null())
                .then(|| (key, component.to_owned()))
        });
        Ok(FoundObjects {
            objects: own.collect(),
            copies: found.copies,
            helm_release_object: found.helm_release_object,
            hidden_kinds: found.hidden_kinds,
        })
    }

    /// The objects of all pruned kinds that have the network's labels.
    async fn labelled(
        &self,
        network: &str,
        namespaces: &SearchedNamespaces<'_>,
    ) -> Result<FoundObjects<Value>, Error> {
        let selection = format!("{MANAGED_BY} in ({MANAGER},{HELM}),{PART_OF}");
        let selection = &ListParams::default().labels(&selection);
        let all = namespaces
            .all
            .iter()
            .flat_map(|namespace| PRUNED.map(|kind| (*namespace, kind)));
        let lists = all.map(|(namespace, (kind, version))| async move {
            let path = collection(version, kind, namespace).url_path;
            (namespace, kind, self.list::<Value>(path, selection).await)
        });

        let mut found = FoundObjects::default();
        for (namespace, kind, items) in concurrently(lists).await {
            let has_nodes = namespaces.required.contains(namespace);
            let items = match items {
                // The cluster lacks this kind.
                Err(Error::NotFound(_)) => continue,
                Err(Error::Forbidden(_)) if !has_nodes || !ESSENTIAL.contains(&kind) => {
                    found.hidden_kinds.insert(kind);
                    continue;
                }
                items => items?,
            };
            for item in items {
                // Nodes outlive their release, but the ConfigMaps of Jobs do not.
                if kind == "ConfigMap" && tools::is_in_release(&item, network) {
                    found.helm_release_object =
                        Some(ObjectKey::new(kind, namespace, name_of(&item)));
                }
                if !tools::is_deletable(&item, network) {
                    continue;
                }
                let key = ObjectKey::new(kind, namespace, name_of(&item));
                if tools::is_copy(&item) {
                    found.copies.insert(key);
                } else {
                    found.objects.insert(key, item);
                }
            }
        }
        Ok(found)
    }

    /// The decoded values in all of a network's Secrets in a namespace, without their names.
    pub async fn secret_files(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<Vec<u8>>, Error> {
        let path = collection("v1", "Secret", namespace).url_path;
        let selector = format!("{MANAGED_BY}={MANAGER},{PART_OF}={network}");
        let selection = ListParams::default().labels(&selector);
        let secrets: Vec<objects::Data> = self.list(path, &selection).await?;
        Ok(secrets
            .into_iter()
            .flat_map(|secret| secret.data.into_values())
            .filter_map(|text| BASE64_STANDARD.decode(text).ok())
            .collect())
    }

    /// Reads an object from the cluster; `None` if it does not exist. `manifests` only supplies its
    /// API version.
    pub(super) async fn get(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
    ) -> Result<Option<Value>, Error> {
        let collection = manifests.collection(object);
        self.find(&collection, &object.key.name).await
    }

    /// Compares one object with its manifest. `listed` is the live object if a list has returned
    /// it; otherwise, it is fetched.
    async fn compare(
        &self,
        network: &str,
        manifests: &Manifests,
        object: &ObjectKey,
        listed: Option<Value>,
    ) -> Result<ObjectState, Error> {
        let manifest = &manifests.all[object];
        let live = match listed {
            None => match self.get(manifests, object).await {
                Err(error) => return rejected(error),
                Ok(live) => live,
            },
            listed => listed,
        };
        let Some(live) = live else {
            // Kubernetes checks a binding against its Role, which does not exist yet.
            if object.kind == "RoleBinding" {
                return Ok(ObjectState::Missing);
            }
            let tried = self
                .patch(manifests, object, manifest, WriteMode::DryRun)
                .await;
            return tried.map(|_| ObjectState::Missing).or_else(rejected);
        };
        let owner = owner(&live, manifest, network);
        match owner {
            Owner::Network(other) => return Ok(ObjectState::Foreign(other.to_owned())),
            Owner::Shared => return Ok(ObjectState::Same),
            Owner::Unknown if is_redirection(manifest) => return Ok(ObjectState::Occupied),
            Owner::This | Owner::Unknown => {}
        }
        if !live["metadata"]["deletionTimestamp"].is_null() {
            return Ok(ObjectState::Deleting);
        }
        if let Some(state) = secrets::state(manifests, object, &live) {
            return Ok(state);
        }

        let is_applied = match tools::applied(manifest, &live) {
            Some(Applied::Known(applied)) => matches!(
                self.difference(manifests, object, &applied, &live).await?,
                ObjectState::Same | ObjectState::Unadopted
            ),
            Some(Applied::Unrecorded) => true,
            None => false,
        };
        if is_applied {
            return Ok(ObjectState::Same);
        }

        let applier = tools::applier(&live);
        let state = self.difference(manifests, object, manifest, &live).await?;
        Ok(match state {
            // fabkube's apply would undo an overlay, and Helm refuses to change fields of others.
            ObjectState::Changed(changed) => ObjectState::Changed(Changed {
                is_unowned: owner == Owner::Unknown || applier.is_some(),
                applier,
                last_writer: last_writer(&live).map(str::to_owned),
                ..changed
            }),
            ObjectState::Rejected { reason, .. } => ObjectState::Rejected { reason, applier },
            state => state,
        })
    }

    /// Finds out with a dry run which fields of the `live` object would change if the manifest were
    /// applied.
    async fn difference(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
        manifest: &Value,
        live: &Value,
    ) -> Result<ObjectState, Error> {
        let manifest = &*tools::autoscaled(manifest, live);
        let last = tools::last_applied(live);
        let mut removed = diff::fields(&last, manifest);
        removed.retain(|field| field.new.is_null());
        // Kubernetes adds defaults, but no data.
        let mut differing = diff::fields(live, manifest);
        differing.retain(|field| !field.new.is_null() || field.path.starts_with("data."));
        let has_kubectl = managers(live).any(is_kubectl);
        let same = if last.is_null() && has_kubectl && object.kind != "Secret" {
            ObjectState::Unadopted
        } else {
            ObjectState::Same
        };
        // A field stays while any manager owns it, whichever has applied the last manifest. The
        // entry of a client-side apply is of no use, because it also has all defaults.
        let mut left: Vec<_> = managers(live)
            .filter(|entry| entry["operation"] == "Apply")
            .filter(|entry| entry["manager"] == MANAGER || is_kubectl(entry))
            .flat_map(|entry| diff::leftovers(&entry["fieldsV1"], live, manifest))
            .collect();
        if differing.is_empty() && removed.is_empty() && left.is_empty() {
            return Ok(same);
        }

        let (claims, trial) = without_new_templates(live, manifest);
        let result = match self
            .patch(manifests, object, &trial, WriteMode::DryRun)
            .await
        {
            // Until the object is adopted, the fields that kubectl has set stay beside the new
            // ones.
            Err(Error::Rejected(_)) if has_kubectl => {
                let options = PostParams {
                    dry_run: true,
                    field_manager: None,
                };
                let body = trial.to_string().into_bytes();
                let collection = manifests.collection(object);
                let request = collection.replace(&object.key.name, &options, body);
                self.send::<Value>(request).await.map(|_| None)
            }
            result => result.map(Some),
        };
        let result = match result {
            Ok(result) => result,
            Err(error) => return rejected(error),
        };
        if let Some(result) = &result {
            differing.retain(|field| claims.is_some() && field.path.contains(TEMPLATES));
            differing.extend(diff::fields(live, result));
        }

        differing.extend(removed);
        left.retain(|field| {
            !differing
                .iter()
                .any(|known| field.is_within(known) || known.is_within(field))
        });
        differing.extend(left);
        let fields = diff::describe(&differing, &object.kind);
        if fields.is_empty() {
            return Ok(same);
        }
        Ok(ObjectState::Changed(Changed {
            fields,
            claims,
            ..Changed::default()
        }))
    }
}

/// Prepares a manifest for a dry run, in which claim templates cannot change. If they differ from
/// those of the live StatefulSet, returns the names of the live ones, and the manifest with the
/// live ones. Otherwise, returns `None` and the unchanged manifest.
fn without_new_templates(live: &Value, manifest: &Value) -> (Option<Vec<String>>, Value) {
    let mut trial = manifest.clone();
    let [old, new] = [live, manifest].map(|set| set["spec"][TEMPLATES].as_array());
    let (Some(old), Some(new)) = (old, new) else {
        return (None, trial);
    };
    if old.len() == new.len()
        && old
            .iter()
            .zip(new)
            .all(|(old, new)| is_same_claim(old, new))
    {
        return (None, trial);
    }

    trial["spec"][TEMPLATES] = old.clone().into();
    // The new pod template may mount volumes that the old templates lack.
    if old.iter().map(name_of).ne(new.iter().map(name_of)) {
        trial["spec"]["template"] = live["spec"]["template"].clone();
    }
    let names = old.iter().map(|template| name_of(template).to_owned());
    (Some(names.collect()), trial)
}

/// Whether two claim templates have the same name, size and class.
fn is_same_claim(old: &Value, new: &Value) -> bool {
    let [old_size, new_size] = [old, new]
        .map(|claim| quantity(claim["spec"]["resources"]["requests"]["storage"].as_str()?));
    name_of(old) == name_of(new)
        && old_size == new_size
        && old["spec"]["storageClassName"] == new["spec"]["storageClassName"]
}

/// Turns the failure of a dry run into the state of its object.
fn rejected(error: Error) -> Result<ObjectState, Error> {
    match error {
        Error::Rejected(reason) | Error::Forbidden(reason) | Error::NotFound(reason) => {
            Ok(ObjectState::Rejected {
                reason,
                applier: None,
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
        let applied = json!({"metadata": {"managedFields": [{"manager": MANAGER}]}});
        let mut tracked = of("net");
        tracked["metadata"]["labels"][NETWORK] = "application".into();
        for (live, expected) in [
            (of("net"), Owner::This),
            (applied, Owner::This),
            (tracked, Owner::This),
            (of("other"), Owner::Network("other")),
            (labelled(json!({})), Owner::Unknown),
            (labelled(json!({NETWORK: "net"})), Owner::Unknown),
        ] {
            assert_eq!(owner(&live, &of("net"), "net"), expected, "{live}");
        }
    }
}
