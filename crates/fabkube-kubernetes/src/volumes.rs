//! Stops StatefulSets, and mounts their volumes in helper pods. A helper has the image, the user
//! and the placement of the container that owns the volume, so it needs no other image.

use crate::admission::Trial;
use crate::labels::{NETWORK_LABEL, array_items, label_value, name_of, network_selector};
use crate::manifests::resource_api;
use crate::{Backoff, Cluster, Error, objects};
use fabkube_desired::NamespacedName;
use fabkube_network::names;
use fabkube_reconcile::observed::Revision;
use kube::api::{DeleteParams, GetParams, ListParams, Patch, PatchParams, PostParams};
use kube::core::Request;
use rand_core::{OsRng, RngCore};
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

/// The container name and the label `component` of a helper pod, which mounts a node's volume at
/// `/volume`.
pub const VOLUME_HELPER: &str = "volume";

/// Leaves room for a random suffix within the 63 characters of a host name.
const MAX_HELPER_NAME_PREFIX_LENGTH: usize = 50;

/// The script of a helper pod. It ends after `$0` seconds without another process, so that a killed
/// run does not hold a volume.
const EXIT_WHEN_IDLE_SCRIPT: &str = r"trap exit TERM; n=0; while [ $n -lt $0 ]; do sleep 1; set -- /proc/[0-9]*; n=$(($# > 1 ? 0 : n + 1)); done";

/// A StatefulSet as it was read from the cluster.
pub struct StatefulSet {
    pub key: NamespacedName,
    object: Value,
}

/// Where the pods of a StatefulSet have one of their volumes.
pub struct Mount<'a> {
    /// The name of the container that keeps its data in the volume.
    pub container: &'a str,
    /// The absolute path of the volume in that container.
    pub path: &'a str,
}

fn stateful_set_api(namespace: &str) -> Request {
    resource_api("apps/v1", "StatefulSet", namespace)
}

/// The container of a pod that keeps its data in `volume`. The user's containers may mount the
/// volume too, so fabkube's own are preferred.
fn owning_container<'a>(pod_spec: &'a Value, volume: &str) -> &'a Value {
    let preference_rank = |container: &&Value| match container["name"].as_str() {
        Some("couchdb") => 0,
        Some(name) if names::is_main_container(name) => 1,
        _ => 2,
    };
    array_items(&pod_spec["containers"])
        .chain(array_items(&pod_spec["initContainers"]))
        .filter(|container| {
            array_items(&container["volumeMounts"]).any(|mount| mount["name"] == volume)
        })
        .min_by_key(preference_rank)
        .unwrap_or(&pod_spec["containers"][0])
}

impl StatefulSet {
    /// The number of pods in the StatefulSet's `spec.replicas`.
    pub fn replicas(&self) -> u64 {
        self.object["spec"]["replicas"].as_u64().unwrap_or(1)
    }

    /// The StatefulSet's UID and generation, which together identify one version of its spec.
    pub fn revision(&self) -> Revision {
        let metadata = &self.object["metadata"];
        Revision {
            uid: metadata["uid"].as_str().unwrap_or_default().to_owned(),
            generation: metadata["generation"].as_u64().unwrap_or(0),
        }
    }

    /// The names of the StatefulSet's claim templates with data: `data` and `couchdb`, if it has
    /// them. Docker's volume is left out, because it only caches images.
    pub fn data_volumes(&self) -> impl Iterator<Item = &str> {
        array_items(&self.object["spec"]["volumeClaimTemplates"])
            .map(name_of)
            .filter(|name| ["data", "couchdb"].contains(name))
    }

    /// The key of the volume claim that the pod with this ordinal has for the claim template
    /// `volume`.
    pub fn claim(&self, volume: &str, ordinal: usize) -> NamespacedName {
        let name = format!("{volume}-{}-{ordinal}", self.key);
        NamespacedName::new(&self.key.namespace, &name)
    }

    /// The keys of the claims that the StatefulSet's first `pods` pods have for
    /// [`Self::data_volumes`].
    pub fn claim_keys(&self, pods: usize) -> impl Iterator<Item = NamespacedName> {
        (0..pods).flat_map(move |pod| {
            self.data_volumes()
                .map(move |volume| self.claim(volume, pod))
        })
    }

    /// The key of the pod with this ordinal.
    pub fn pod(&self, ordinal: usize) -> NamespacedName {
        NamespacedName::new(&self.key.namespace, &format!("{}-{ordinal}", self.key))
    }

    /// Where the pods have `volume`; `None` if no container mounts it.
    pub fn mount(&self, volume: &str) -> Option<Mount<'_>> {
        let owner = owning_container(&self.object["spec"]["template"]["spec"], volume);
        let mount = array_items(&owner["volumeMounts"]).find(|mount| mount["name"] == volume)?;
        Some(Mount {
            container: owner["name"].as_str()?,
            path: mount["mountPath"].as_str()?,
        })
    }

    /// Turns the placement of the pods into a preference, for helpers whose claim belongs to no
    /// node. They must also start if the node's machine is lost, or cannot mount that claim.
    pub fn relax_placement(&mut self) {
        const MAX_WEIGHT: u32 = 100;

        let Some(Value::Object(pod_spec)) = self.object.pointer_mut("/spec/template/spec") else {
            return;
        };
        let node_selector = pod_spec.remove("nodeSelector").unwrap_or_default();
        let affinity = pod_spec.remove("affinity").unwrap_or_default();

        let required_affinity =
            &affinity["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
        let mut required_terms: Vec<_> = array_items(&required_affinity["nodeSelectorTerms"])
            .cloned()
            .collect();
        for (label, value) in node_selector.as_object().into_iter().flatten() {
            let expression = json!({"key": label, "operator": "In", "values": [value]});
            required_terms.push(json!({"matchExpressions": [expression]}));
        }

        let preferences: Vec<_> = required_terms
            .iter()
            .map(|term| json!({"weight": MAX_WEIGHT, "preference": term}))
            .collect();
        let node_affinity = json!({"preferredDuringSchedulingIgnoredDuringExecution": preferences});
        pod_spec.insert(
            "affinity".to_owned(),
            json!({"nodeAffinity": node_affinity}),
        );
    }

    /// The labels of a helper pod. A cluster may require any label of the StatefulSet or its pods,
    /// so it gets all of them, except those by which Services and meshes select pods.
    fn helper_labels(&self) -> Map<String, Value> {
        let template = &self.object["spec"]["template"];
        let mut labels: Map<_, _> = [&self.object, template]
            .into_iter()
            .filter_map(|object| object["metadata"]["labels"].as_object().cloned())
            .flatten()
            .filter(|(key, _)| key != "org" && !is_for_tool(key))
            .collect();
        let no_org = None;
        let own_labels = names::labels(
            label_value(template, NETWORK_LABEL),
            "fabkube",
            VOLUME_HELPER,
            no_org,
        );
        labels.extend(
            own_labels
                .into_iter()
                .map(|(key, value)| (key, value.into())),
        );
        // No node has this name, because those of Services cannot contain a dot.
        labels.insert(names::NODE_LABEL.into(), "fabkube.volume".into());
        labels.insert("sidecar.istio.io/inject".into(), "false".into());
        labels
    }

    /// The annotations of a helper pod: those of the StatefulSet, such as `commonAnnotations`.
    /// Those of its pods are left out, because they often ask for sidecars.
    fn helper_annotations(&self) -> Map<String, Value> {
        let mut annotations = self.object["metadata"]["annotations"]
            .as_object()
            .cloned()
            .unwrap_or_default();
        annotations.retain(|key, _| !is_for_tool(key));
        annotations.insert("sidecar.istio.io/inject".into(), "false".into());
        annotations.insert("linkerd.io/inject".into(), "disabled".into());
        annotations
    }

    /// The manifest of a helper pod that mounts `claim`, with the image and the settings of the
    /// container that owns `volume`.
    fn helper_pod_manifest(
        &self,
        name: &str,
        volume: &str,
        claim: &str,
        idle_timeout: Duration,
    ) -> Value {
        let metadata = &self.object["metadata"];
        let pod_spec = &self.object["spec"]["template"]["spec"];
        let container = owning_container(pod_spec, volume);
        // `EXIT_WHEN_IDLE_SCRIPT` receives the timeout as `$0`.
        let idle_seconds = idle_timeout.as_secs().to_string();

        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": name,
                "labels": self.helper_labels(),
                "annotations": self.helper_annotations(),
                "ownerReferences": [{
                    "apiVersion": "apps/v1",
                    "kind": "StatefulSet",
                    "name": metadata["name"],
                    "uid": metadata["uid"],
                }],
            },
            "spec": {
                "restartPolicy": "Never",
                "terminationGracePeriodSeconds": 1,
                "automountServiceAccountToken": false,
                "enableServiceLinks": false,
                // A pod that is never ready gets no traffic from a Service that selects a user's
                // label.
                "readinessGates": [{"conditionType": "fabkube/never-ready"}],
                "securityContext": pod_spec["securityContext"],
                "imagePullSecrets": pod_spec["imagePullSecrets"],
                "priorityClassName": pod_spec["priorityClassName"],
                "nodeSelector": pod_spec["nodeSelector"],
                "tolerations": pod_spec["tolerations"],
                "affinity": {"nodeAffinity": pod_spec["affinity"]["nodeAffinity"]},
                "containers": [{
                    "name": VOLUME_HELPER,
                    "image": container["image"],
                    "imagePullPolicy": container["imagePullPolicy"],
                    "securityContext": container["securityContext"],
                    "resources": container["resources"],
                    "command": ["sh", "-c", EXIT_WHEN_IDLE_SCRIPT, idle_seconds],
                    "volumeMounts": [{"name": VOLUME_HELPER, "mountPath": "/volume"}],
                }],
                "volumes": [{"name": VOLUME_HELPER, "persistentVolumeClaim": {"claimName": claim}}],
            },
        })
    }
}

/// Whether a label or an annotation tells a mesh or a deployment tool to act on its object.
fn is_for_tool(key: &str) -> bool {
    const DOMAINS: [&str; 7] = [
        "argoproj.io/",
        "fabkube/",
        "fluxcd.io/",
        "helm.sh/",
        "istio.io/",
        "kubectl.kubernetes.io/",
        "linkerd.io/",
    ];
    DOMAINS.iter().any(|domain| key.contains(domain))
}

impl Cluster {
    /// Why the cluster would refuse a helper pod for a volume of `stateful_set`, from a dry run. In
    /// a quota, the helper takes the place of a stopped pod.
    pub async fn helper_pod_refusal(
        &self,
        stateful_set: &StatefulSet,
    ) -> Result<Option<String>, Error> {
        for volume in stateful_set.data_volumes() {
            let claim = stateful_set.claim(volume, 0);
            let name = format!("{:.MAX_HELPER_NAME_PREFIX_LENGTH$}-trial", claim.name);
            let pod = stateful_set.helper_pod_manifest(&name, volume, &claim.name, Duration::ZERO);
            let spec = &stateful_set.object["spec"];
            if let Trial::Refused(reason) = self.try_pod(&claim.namespace, &pod, spec).await? {
                return Ok(Some(reason));
            }
        }
        Ok(None)
    }

    /// Reads a StatefulSet. Fails with [`Error::NotFound`] if it is not deployed.
    pub async fn stateful_set(&self, key: &NamespacedName) -> Result<StatefulSet, Error> {
        let request = stateful_set_api(&key.namespace).get(&key.name, &GetParams::default());
        Ok(StatefulSet {
            key: key.clone(),
            object: self.send(request).await?,
        })
    }

    /// Sets the number of a StatefulSet's pods.
    pub async fn scale(&self, key: &NamespacedName, replicas: usize) -> Result<(), Error> {
        let patch = Patch::Merge(json!({"spec": {"replicas": replicas}}));
        let sets = stateful_set_api(&key.namespace);
        let request = sets.patch_subresource("scale", &key.name, &PatchParams::default(), &patch);
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// Sets the number of pods of a Deployment. This patches the object itself, because roles for
    /// `apply` need not include `deployments/scale`.
    pub async fn scale_deployment(
        &self,
        key: &NamespacedName,
        replicas: usize,
    ) -> Result<(), Error> {
        let patch = Patch::Merge(json!({"spec": {"replicas": replicas}}));
        let deployments = resource_api("apps/v1", "Deployment", &key.namespace);
        let request = deployments.patch(&key.name, &PatchParams::default(), &patch);
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// Waits until a pod no longer exists. Fails after `limit`.
    pub async fn wait_until_gone(
        &self,
        pod: &NamespacedName,
        limit: Duration,
    ) -> Result<(), Error> {
        self.wait_for_pod(pod, limit, |live_pod| live_pod.is_none())
            .await
    }

    async fn wait_for_pod(
        &self,
        pod: &NamespacedName,
        timeout: Duration,
        is_done: impl Fn(Option<&objects::Pod>) -> bool,
    ) -> Result<(), Error> {
        let pods = resource_api("v1", "Pod", &pod.namespace);
        let backoff = Backoff::new(timeout);
        loop {
            let live_pod = self.get_optional(&pods, &pod.name).await?;
            if is_done(live_pod.as_ref()) {
                return Ok(());
            }
            if !backoff.wait_for_retry().await {
                let reason_suffix = self
                    .last_warning_event(&pod.namespace, &pod.name)
                    .await
                    .map(|text| format!(": {text}"))
                    .unwrap_or_default();
                return Err(Error::Conflict(format!(
                    "the pod `{pod}` has not started or stopped within {timeout:?}{reason_suffix}"
                )));
            }
        }
    }

    /// Starts a helper pod that mounts `claim` at `/volume`, and returns the pod's key. It runs
    /// like the container of `stateful_set` that mounts `volume`, and ends when nothing has run in
    /// it for `idle_timeout`. Fails if the claim does not exist, or the pod does not start within
    /// `start_timeout`.
    pub async fn start_helper_pod(
        &self,
        stateful_set: &StatefulSet,
        volume: &str,
        claim: &str,
        start_timeout: Duration,
        idle_timeout: Duration,
    ) -> Result<NamespacedName, Error> {
        let namespace = &stateful_set.key.namespace;
        let claims = self.claims(namespace).await?;
        if !claims.contains_key(&NamespacedName::new(namespace, claim)) {
            return Err(Error::NotFound(format!(
                "the claim `{namespace}/{claim}` was not found"
            )));
        }

        // Choose the name here: with `generateName`, a retried request would start a second pod.
        let name_prefix: String = claim.chars().take(MAX_HELPER_NAME_PREFIX_LENGTH).collect();
        let random_suffix = OsRng.next_u32();
        let pod = NamespacedName::new(namespace, &format!("{name_prefix}-{random_suffix:08x}"));
        let manifest = stateful_set
            .helper_pod_manifest(&pod.name, volume, claim, idle_timeout)
            .to_string()
            .into_bytes();
        let request = resource_api("v1", "Pod", namespace).create(&PostParams::default(), manifest);
        match self.send_conditional::<IgnoredAny>(request).await {
            // A conflict means that an earlier attempt has created the pod.
            Ok(_) | Err(Error::Conflict(_)) => {}
            Err(error) => return Err(error),
        }

        let is_started_or_gone = |live_pod: Option<&objects::Pod>| {
            live_pod.is_none_or(|live_pod| live_pod.status.phase != "Pending")
        };
        if let Err(error) = self
            .wait_for_pod(&pod, start_timeout, is_started_or_gone)
            .await
        {
            let no_wait = Duration::ZERO;
            let _ = self.delete_helper_pod(&pod, no_wait).await;
            return Err(error);
        }
        Ok(pod)
    }

    /// Deletes a helper pod, and waits until it is gone. Fails after `limit`.
    pub async fn delete_helper_pod(
        &self,
        pod: &NamespacedName,
        limit: Duration,
    ) -> Result<(), Error> {
        let pods = resource_api("v1", "Pod", &pod.namespace);
        self.delete_if_exists(&pods, &pod.name, DeleteParams::default())
            .await?;
        self.wait_until_gone(pod, limit).await
    }

    /// Deletes the helper pods that mount one of these claims, and waits up to `timeout` for each.
    /// Even a pod that has ended keeps its claim from being deleted.
    pub async fn delete_helper_pods(
        &self,
        network: &str,
        claims: &BTreeSet<NamespacedName>,
        timeout: Duration,
    ) -> Result<(), Error> {
        let selector = format!(
            "{},{}={VOLUME_HELPER}",
            network_selector(network),
            names::COMPONENT_LABEL
        );
        let list_params = ListParams::default().labels(&selector);
        let namespaces: BTreeSet<_> = claims.iter().map(|claim| &claim.namespace).collect();

        for namespace in namespaces {
            let path = resource_api("v1", "Pod", namespace).url_path;
            for pod in self.list::<objects::Pod>(path, &list_params).await? {
                let mounts_a_claim = pod
                    .claim_names()
                    .map(|name| NamespacedName::new(namespace, name))
                    .any(|claim| claims.contains(&claim));
                if mounts_a_claim {
                    let helper = NamespacedName::new(namespace, &pod.metadata.name);
                    self.delete_helper_pod(&helper, timeout).await?;
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relaxed_helper_only_prefers_the_machine_of_its_node() {
        let term = |key: &str| {
            let expression = json!({"key": key, "operator": "In", "values": ["a"]});
            json!({"matchExpressions": [expression]})
        };
        let mut stateful_set = StatefulSet {
            key: NamespacedName::new("fabric", "peer0"),
            object: json!({"spec": {"template": {"spec": {
                "nodeSelector": {"machine": "a"},
                "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
                    "nodeSelectorTerms": [term("zone")],
                }}},
            }}}}),
        };
        stateful_set.relax_placement();

        let pod = stateful_set.helper_pod_manifest("helper", "data", "backups", Duration::ZERO);
        assert!(pod["spec"]["nodeSelector"].is_null());
        assert_eq!(
            pod["spec"]["affinity"]["nodeAffinity"],
            json!({"preferredDuringSchedulingIgnoredDuringExecution": [
                {"weight": 100, "preference": term("zone")},
                {"weight": 100, "preference": term("machine")},
            ]})
        );
    }

    #[test]
    fn containers_of_the_user_do_not_own_a_volume() {
        let container = |name, volume| json!({"name": name, "volumeMounts": [{"name": volume}]});
        let pod = json!({
            "initContainers": [container("set-owner", "couchdb"), container("couchdb", "couchdb")],
            "containers": [container("du", "data"), container("peer", "data")],
        });
        assert_eq!(owning_container(&pod, "couchdb")["name"], "couchdb");
        assert_eq!(owning_container(&pod, "data")["name"], "peer");
    }

    #[test]
    fn a_helper_has_the_users_labels_but_no_selector_and_no_sidecar() {
        let object = json!({
            "metadata": {
                "labels": {"team": "ledger"},
                "annotations": {"owner": "me", "linkerd.io/inject": "enabled"},
            },
            "spec": {"template": {"metadata": {"labels": {
                "tier": "gold", "app": "a0", "org": "a", "sidecar.istio.io/inject": "true",
                (names::COMPONENT_LABEL): "peer",
            }}}},
        });
        let stateful_set = StatefulSet {
            key: NamespacedName::new("fabric", "a0"),
            object,
        };
        let labels = stateful_set.helper_labels();
        assert!(labels.contains_key("team") && labels.contains_key("tier"));
        assert!(labels["app"] != "a0" && !labels.contains_key("org"));
        assert_eq!(labels[names::COMPONENT_LABEL], VOLUME_HELPER);
        assert_eq!(labels["sidecar.istio.io/inject"], "false");

        let annotations = stateful_set.helper_annotations();
        assert_eq!(annotations["owner"], "me");
        assert_eq!(annotations["linkerd.io/inject"], "disabled");
    }
}
