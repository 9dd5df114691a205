//! Compares the objects in the cluster with their manifests.

use super::admission::{Existence, POD_SECURITY};
use super::diff::{self, Field};
use super::labels::{MANAGED_BY, MANAGER, NETWORK, NOTE, PART_OF, is_kubectl, label, selector};
use super::manifests::{ESSENTIAL, EXTERNAL_SECRET, Manifests, PRUNED, collection};
use super::tools::{self, Applied, HELM};
use super::write::Mode;
use super::{Cluster, Error, concurrently, objects};
use crate::reconcile::observed::{Changed, Object};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_generate::desired::{Key, ObjectKey};
use fabkube_model::network::{names, quantity};
use kube::api::{GetParams, ListParams, PostParams};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const TEMPLATES: &str = "volumeClaimTemplates";

/// The namespaces in which to look for a network's objects.
pub struct Searched<'a> {
    pub all: BTreeSet<&'a str>,
    /// Those in which it has nodes. If its objects cannot be listed there, that is an error.
    pub of_nodes: BTreeSet<&'a str>,
}

/// The result of a search for a network's objects.
#[derive(Default)]
pub struct Found<T> {
    pub objects: BTreeMap<ObjectKey, T>,
    /// The optional kinds that the user may not list, and so has probably never created.
    pub hidden_kinds: BTreeSet<&'static str>,
}

/// Whose an existing object is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Owner<'a> {
    This,
    /// A namespace of another network: networks can share one.
    Shared,
    Network(&'a str),
    Unknown,
}

/// Helm replaces the label `managed-by`, and uses `instance` for its own releases. Argo CD can
/// replace `instance`.
fn owner<'a>(live: &'a Value, manifest: &Value, network: &str) -> Owner<'a> {
    let instance = label(live, NETWORK);
    let whole = label(live, PART_OF);
    let is_of_fabkube =
        !instance.is_empty() && (label(live, MANAGED_BY) == MANAGER || whole == instance);
    let mut managers = live["metadata"]["managedFields"]
        .as_array()
        .into_iter()
        .flatten();
    let is_other = is_of_fabkube
        && ![instance, whole].contains(&network)
        && label(manifest, NETWORK) == network;
    match manifest["kind"] == "Namespace" {
        true if is_other => Owner::Shared,
        // The files name it, and its administrator often creates it.
        true => Owner::This,
        false if is_other => Owner::Network(instance),
        // Objects of the user's own templates may have no labels.
        false if is_of_fabkube || managers.any(|entry| entry["manager"] == MANAGER) => Owner::This,
        false => Owner::Unknown,
    }
}

fn is_redirection(object: &Value) -> bool {
    label(object, "app.kubernetes.io/component") == names::EXTERNAL_NODE
}

impl Cluster {
    /// The objects that have a manifest, and all others with the network's labels in these
    /// namespaces. Differences are confirmed by a dry run.
    pub async fn objects(
        &self,
        network: &str,
        namespaces: &Searched<'_>,
        manifests: &Manifests,
    ) -> Result<BTreeMap<ObjectKey, Object>, Error> {
        let mut found = self.labelled(network, namespaces).await?.objects;
        let mut objects = BTreeMap::new();
        // Nothing can be tried in a namespace that does not exist yet.
        let (outer, inner): (Vec<_>, Vec<_>) = manifests
            .all
            .keys()
            .partition(|object| object.kind == "Namespace");
        for stage in [outer, inner] {
            let checks = stage.into_iter().map(|object| {
                let namespace = ObjectKey {
                    kind: "Namespace".to_owned(),
                    key: Key {
                        namespace: String::new(),
                        name: object.key.namespace.clone(),
                    },
                };
                let is_new = objects.get(&namespace) == Some(&Object::Missing);
                // Its new labels may admit other pods.
                let is_changing = matches!(objects.get(&namespace), Some(Object::Changed(_)));
                let listed = found.remove(object);
                async move {
                    let state = match is_new {
                        true => Object::Missing,
                        false => self.compare(network, manifests, object, listed).await?,
                    };
                    let existence = match state {
                        _ if is_new || !object.is_workload() => None,
                        Object::Missing => Some(Existence::New),
                        Object::Changed(_) => Some(Existence::Existing),
                        _ => None,
                    };
                    let Some(existence) = existence else {
                        return Ok((object.clone(), state));
                    };
                    let refusal = self.refusal_of_pod(object, &manifests.all[object], existence);
                    let refusal = refusal
                        .await?
                        .filter(|reason| !(is_changing && reason.contains(POD_SECURITY)));
                    Ok((object.clone(), refusal.map_or(state, Object::PodRefused)))
                }
            });
            let checks: Vec<_> = checks.collect();
            for checked in concurrently(checks.into_iter()).await {
                objects.extend([checked?]);
            }
        }

        for (object, found) in found {
            let component = label(&found, "app.kubernetes.io/component").to_owned();
            // Controllers copy labels to the objects that they own.
            let metadata = &found["metadata"];
            if metadata["ownerReferences"].is_null()
                && metadata["deletionTimestamp"].is_null()
                && object.kind != EXTERNAL_SECRET
                && !["flow", NOTE].contains(&&*component)
            {
                let org = label(&found, "org").to_owned();
                objects.insert(object, Object::Extra { org, component });
            }
        }
        Ok(objects)
    }

    /// The objects with a network's labels, including those of flows, but without its notes. Each
    /// has its label `component`.
    pub async fn all_objects(
        &self,
        network: &str,
        namespaces: &Searched<'_>,
    ) -> Result<Found<String>, Error> {
        let Found {
            objects,
            hidden_kinds,
        } = self.labelled(network, namespaces).await?;
        let own = objects.into_iter().filter_map(|(key, object)| {
            let component = label(&object, names::COMPONENT);
            (component != NOTE && object["metadata"]["ownerReferences"].is_null())
                .then(|| (key, component.to_owned()))
        });
        Ok(Found {
            objects: own.collect(),
            hidden_kinds,
        })
    }

    /// The objects of all pruned kinds that have the network's labels.
    async fn labelled(
        &self,
        network: &str,
        namespaces: &Searched<'_>,
    ) -> Result<Found<Value>, Error> {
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

        let mut found = Found::default();
        for (namespace, kind, items) in concurrently(lists).await {
            let has_nodes = namespaces.of_nodes.contains(namespace);
            let items = match items {
                // The cluster lacks this kind.
                Err(Error::NotFound(_)) => continue,
                Err(Error::Forbidden(_)) if !has_nodes || !ESSENTIAL.contains(&kind) => {
                    found.hidden_kinds.insert(kind);
                    continue;
                }
                items => items?,
            };
            for item in items
                .into_iter()
                .filter(|item| tools::is_deletable(item, network))
            {
                let key = Key::new(
                    namespace,
                    item["metadata"]["name"].as_str().unwrap_or_default(),
                );
                found.objects.insert(
                    ObjectKey {
                        kind: kind.to_owned(),
                        key,
                    },
                    item,
                );
            }
        }
        Ok(found)
    }

    /// The files in all Secrets of a namespace that have the network's labels.
    pub async fn secret_files(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<Vec<u8>>, Error> {
        let path = collection("v1", "Secret", namespace).url_path;
        let selection = ListParams::default().labels(&selector(network));
        let secrets: Vec<objects::Data> = self.list(path, &selection).await?;
        let values = secrets
            .into_iter()
            .flat_map(|secret| secret.data.into_values());
        Ok(values
            .filter_map(|text| BASE64_STANDARD.decode(text).ok())
            .collect())
    }

    /// `None` if it does not exist.
    pub(super) async fn get(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
    ) -> Result<Option<Value>, Error> {
        let request = manifests
            .collection(object)
            .get(&object.key.name, &GetParams::default());
        match self.send(request).await {
            Err(Error::NotFound(_)) => Ok(None),
            found => found.map(Some),
        }
    }

    async fn compare(
        &self,
        network: &str,
        manifests: &Manifests,
        object: &ObjectKey,
        listed: Option<Value>,
    ) -> Result<Object, Error> {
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
                return Ok(Object::Missing);
            }
            let tried = self.patch(manifests, object, manifest, Mode::DryRun).await;
            return tried.map(|_| Object::Missing).or_else(rejected);
        };
        let owner = owner(&live, manifest, network);
        match owner {
            Owner::Network(other) => return Ok(Object::Foreign(other.to_owned())),
            Owner::Shared => return Ok(Object::Same),
            Owner::Unknown if is_redirection(manifest) => return Ok(Object::Occupied),
            Owner::This | Owner::Unknown => {}
        }
        if !live["metadata"]["deletionTimestamp"].is_null() {
            return Ok(Object::Deleting);
        }

        let is_applied = match tools::applied(manifest, &live, &manifests.digest) {
            Some(Applied::Known(applied)) => matches!(
                self.difference(manifests, object, &applied, &live).await?,
                Object::Same | Object::Unadopted
            ),
            Some(Applied::Unrecorded) => true,
            None => false,
        };
        if is_applied {
            return Ok(Object::Same);
        }

        let applier = tools::applier(&live);
        Ok(
            match self.difference(manifests, object, manifest, &live).await? {
                // That would undo an overlay, and Helm refuses to change a field that others have set.
                Object::Changed(changed) => Object::Changed(Changed {
                    is_unowned: owner == Owner::Unknown || applier.is_some(),
                    applier,
                    ..changed
                }),
                Object::Rejected { reason, .. } => Object::Rejected { reason, applier },
                state => state,
            },
        )
    }

    /// What it would change to apply a manifest to an existing object.
    async fn difference(
        &self,
        manifests: &Manifests,
        object: &ObjectKey,
        manifest: &Value,
        live: &Value,
    ) -> Result<Object, Error> {
        let (manifest, last) = (
            &*tools::autoscaled(manifest, live),
            tools::last_applied(live),
        );
        let mut removed = diff::fields(&last, manifest);
        removed.retain(|field| field.new.is_null());
        // Kubernetes adds defaults, but no data.
        let mut differing = diff::fields(live, manifest);
        differing.retain(|field| !field.new.is_null() || field.path.starts_with("data."));
        let managers = live["metadata"]["managedFields"].as_array();
        let has_kubectl = managers.is_some_and(|all| all.iter().any(is_kubectl));
        let same = match last.is_null() && has_kubectl && object.kind != "Secret" {
            true => Object::Unadopted,
            false => Object::Same,
        };
        if differing.is_empty() && removed.is_empty() {
            return Ok(same);
        }

        let (claims, trial) = without_new_templates(live, manifest);
        let result = match self.patch(manifests, object, &trial, Mode::DryRun).await {
            // Until the object is adopted, the fields that kubectl has set stay beside the new
            // ones.
            Err(Error::Rejected(_)) if has_kubectl => {
                let options = PostParams {
                    dry_run: true,
                    field_manager: None,
                };
                let body = trial.to_string().into_bytes();
                let request =
                    manifests
                        .collection(object)
                        .replace(&object.key.name, &options, body);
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

        let describe = |field: &Field<'_>| field.describe(&object.kind);
        let fields: BTreeSet<_> = differing.iter().chain(&removed).map(describe).collect();
        Ok(match fields.is_empty() {
            true => same,
            false => Object::Changed(Changed {
                fields: fields.into_iter().collect(),
                claims,
                ..Changed::default()
            }),
        })
    }
}

/// If a manifest has other claim templates than its StatefulSet: their names in the cluster, and
/// the manifest with these templates.
fn without_new_templates(live: &Value, manifest: &Value) -> (Option<Vec<String>>, Value) {
    let mut trial = manifest.clone();
    let [old, new] = [live, manifest].map(|set| set["spec"][TEMPLATES].as_array());
    let summary = |templates: &Vec<Value>| {
        templates
            .iter()
            .map(|template| {
                let size = template["spec"]["resources"]["requests"]["storage"]
                    .as_str()
                    .and_then(quantity);
                (
                    template["metadata"]["name"].clone(),
                    size,
                    template["spec"]["storageClassName"].clone(),
                )
            })
            .collect::<Vec<_>>()
    };
    let Some((old, new)) = old
        .zip(new)
        .filter(|(old, new)| summary(old) != summary(new))
    else {
        return (None, trial);
    };

    // The new pod template may mount volumes that the old templates lack.
    let name = |template: &Value| {
        template["metadata"]["name"]
            .as_str()
            .unwrap_or_default()
            .to_owned()
    };
    let names: Vec<_> = old.iter().map(name).collect();
    trial["spec"][TEMPLATES] = old.clone().into();
    if names != new.iter().map(name).collect::<Vec<_>>() {
        trial["spec"]["template"] = live["spec"]["template"].clone();
    }
    (Some(names), trial)
}

/// Turns the failure of a dry run into the state of its object.
fn rejected(error: Error) -> Result<Object, Error> {
    match error {
        Error::Rejected(reason) | Error::Forbidden(reason) | Error::NotFound(reason) => {
            Ok(Object::Rejected {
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
