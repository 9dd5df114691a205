//! Puts a [`World`] behind the fake API server: its objects become pods, and its nodes answer
//! through port-forwards.

use crate::actions::Consent;
use crate::api::{Api, Controller, Objects, client};
use crate::files::{Files, key, org};
use crate::world::World;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_channel::DesiredConfig;
use fabkube_deploy::controller::{
    ApplyInputs, Executor, LoadedAgent, NetworkClient, NodeFailure, Nodes, StepError,
};
use fabkube_desired::{NamespacedName, ObjectKey, Payload};
use fabkube_kubernetes::{Cluster, REQUEST_TIMEOUT};
use fabkube_network::names;
use fabkube_reconcile::action::{Action, Step};
use fabkube_reconcile::observed::{PodState, PrivateStore, StoreError};
use fabkube_reconcile::{Observed, RunMode};
use fabric_client::Error;
use futures_util::future::{LocalBoxFuture, join_all};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::io::AsyncReadExt;

/// The path of an object in the only namespace.
pub(crate) fn path(kind: &str, name: &str) -> String {
    let root = match kind {
        "StatefulSet" | "Deployment" => "apis/apps/v1",
        _ => "api/v1",
    };
    format!("/{root}/namespaces/fabric/{}s/{name}", kind.to_lowercase())
}

pub(crate) fn manifests(files: &Files) -> BTreeMap<ObjectKey, Value> {
    files
        .objects()
        .into_iter()
        .map(|object| (object.clone(), manifest(files, &object)))
        .collect()
}

fn manifest(files: &Files, object: &ObjectKey) -> Value {
    let name = &object.key.name;
    let mut labels = names::labels("fabric", "fabric", Files::component(name), Some(org(name)));
    labels.insert("app".to_owned(), name.clone());
    let mut manifest = json!({"kind": object.kind, "metadata": {"name": name, "labels": labels}});
    if object.kind == "Secret" {
        let certificate = files.key(name.trim_end_matches("-tls"));
        manifest["data"] = json!({"tls.crt": BASE64_STANDARD.encode(certificate)});
        return manifest;
    }
    let is_node = object.kind == "StatefulSet";
    let variable = if is_node {
        json!({"name": "SETTING", "value": files.setting.to_string()})
    } else {
        json!({"name": "CHAINCODE_ID", "value": name})
    };
    manifest["spec"] = json!({
        "replicas": 1,
        "selector": {"matchLabels": {"app": name}},
        "template": {
            "metadata": {"labels": labels},
            "spec": {"containers": [{"name": "main", "env": [variable]}]},
        },
    });
    if is_node {
        manifest["spec"]["volumeClaimTemplates"] = json!([{"metadata": {"name": "data"}}]);
        manifest["spec"]["template"]["spec"]["containers"][0]["volumeMounts"] =
            json!([{"name": "data", "mountPath": "/data"}]);
    }
    if org(name) == "o" {
        let volume = json!({"secret": {"secretName": format!("{name}-tls")}});
        manifest["spec"]["template"]["spec"]["volumes"] = json!([volume]);
    }
    manifest
}

impl Controller for World {
    fn sync(&mut self, objects: &mut Objects, changed: Option<&str>) {
        let Some(changed) = changed else {
            self.tick(|| true);
            return self.show_pods(objects);
        };
        let mut parts = changed.rsplit('/');
        let name = parts.next().unwrap();
        let plural = parts.next().unwrap();
        match (plural, objects.get_mut(changed)) {
            ("statefulsets" | "deployments", Some(workload)) => {
                if workload["spec"]["replicas"] == 0 {
                    self.down.insert(name.to_owned());
                } else {
                    self.down.remove(name);
                    self.apply(name);
                }
                if plural == "statefulsets" {
                    let claim = key(name).data_claim().name;
                    let object = json!({"metadata": {"name": claim, "labels": {"app": name}}});
                    objects
                        .entry(path("PersistentVolumeClaim", &claim))
                        .or_insert(object);
                }
            }
            ("statefulsets" | "deployments", None) => {
                self.workloads.remove(name);
                objects.remove(&path("Pod", &format!("{name}-0")));
            }
            ("secrets", Some(_)) => self.apply_secret(name),
            // A pod that fabkube creates, such as a backup's helper, runs at once.
            ("pods", Some(pod)) => pod["status"] = json!({"phase": "Running"}),
            ("pods", None) => {
                if let Some(node) = name
                    .strip_suffix("-0")
                    .filter(|node| self.workloads.contains_key(*node))
                {
                    let restart = Action::Restart {
                        node: key(node),
                        pod_uid: String::new(),
                        channels_to_leave: Vec::new(),
                    };
                    self.execute(&restart, Consent::Withheld);
                }
            }
            _ => return,
        }
        self.show_pods(objects);
    }
}

impl World {
    fn show_pods(&self, objects: &mut Objects) {
        for (name, workload) in &self.workloads {
            let pod_name = format!("{name}-0");
            let state = self.pod_state(name);
            let owner = objects
                .get_mut(&path(&crate::files::object(name).kind, name))
                .unwrap();
            let generation = owner["metadata"]["generation"].clone();
            owner["status"] = json!({"observedGeneration": generation, "updateRevision": workload.template.to_string()});
            if owner["spec"]["replicas"] == 0 {
                objects.remove(&path("Pod", &pod_name));
                continue;
            }

            let mut labels = owner["metadata"]["labels"].clone();
            labels["controller-revision-hash"] = workload.setting.to_string().into();
            let container = if state == PodState::Starting {
                json!({})
            } else {
                json!({"running": {}})
            };
            let pod = json!({
                "metadata": {
                    "name": pod_name, "uid": workload.uid.to_string(), "labels": labels,
                    "ownerReferences": [{"kind": "StatefulSet", "name": name}],
                },
                "spec": {"containers": [{"name": "main"}]},
                "status": {
                    "phase": "Running",
                    "conditions": [{"type": "Ready", "status": if state == PodState::Ready { "True" } else { "False" }}],
                    "containerStatuses": [{"name": "main", "state": container}],
                },
            });
            objects.insert(path("Pod", &pod_name), pod);
        }
    }
}

/// A cluster with a simulated network. Clones share it.
#[derive(Clone)]
pub(crate) struct Fake(Arc<Mutex<Api<World>>>);

impl Fake {
    pub(crate) fn new(api: Api<World>) -> Self {
        Self(Arc::new(Mutex::new(api)))
    }

    pub(crate) fn api(&self) -> MutexGuard<'_, Api<World>> {
        self.0.lock().unwrap()
    }

    /// The state with which a new fabkube process starts in this cluster. Without a `mode`, the
    /// process applies the manifests.
    pub(crate) fn process(&self, mode: Option<RunMode>) -> LoadedAgent {
        let mut input = self.api().controller.input();
        input.limits.mode = mode.unwrap_or(input.limits.mode);
        let input = std::rc::Rc::new(input);
        let cluster = Cluster::with_client("fake".to_owned(), "fake".to_owned(), client(&self.0));
        let mut live = NetworkClient::for_plans(&input, Vec::new(), cluster);
        live.node_backend = Box::new(self.clone());
        let apply_inputs = ApplyInputs {
            additional_admins: Vec::new(),
            manifests: manifests(&self.api().controller.files).into(),
            payload: Payload::default(),
            administrators: Vec::new(),
            ca_fingerprints: BTreeSet::new(),
        };
        LoadedAgent {
            input,
            live,
            apply_inputs,
        }
    }
}

/// Stands for a call to a node, and fails as the real client does.
async fn call(live: &NetworkClient, node: &NamespacedName) -> Result<(), Error> {
    let call = async {
        let mut connection = live
            .cluster
            .port_forward_dialer(&node.namespace, format!("{node}-0"), 0)
            .dial()
            .await?;
        connection
            .read_u8()
            .await
            .map(drop)
            .map_err(|error| Error::Connection(error.to_string()))
    };
    tokio::time::timeout(REQUEST_TIMEOUT, call)
        .await
        .unwrap_or(Err(Error::Timeout(REQUEST_TIMEOUT)))
}

impl Nodes for Fake {
    fn observe<'a>(
        &'a self,
        live: &'a NetworkClient,
        _: &'a BTreeMap<String, DesiredConfig>,
        observed: &'a mut Observed,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let running = live
                .desired
                .nodes
                .iter()
                .filter(|node| observed.pod(node).is_some_and(|pod| pod.is_running));
            let answers =
                join_all(running.map(async |node| (node.key.clone(), call(live, &node.key).await)))
                    .await;
            self.api()
                .controller
                .add_answers(&live.desired, answers, observed);
        })
    }

    fn read_private_store<'a>(
        &'a self,
        _: &'a NetworkClient,
        peer: &'a NamespacedName,
    ) -> LocalBoxFuture<'a, Result<PrivateStore, StoreError>> {
        Box::pin(async move { self.api().controller.private_store(&peer.name) })
    }

    fn execute<'a>(
        &'a self,
        executor: &'a Executor<'_>,
        step: &'a Step,
    ) -> LocalBoxFuture<'a, Result<(), StepError>> {
        Box::pin(async move {
            let node = step.action.required_nodes()[0];
            let answer = call(executor.live, node).await;
            // On a broken connection, the request has arrived.
            if matches!(answer, Ok(()) | Err(Error::Connection(_))) {
                self.api()
                    .controller
                    .execute(&step.action, Consent::Withheld);
            }
            Ok(answer.map_err(|error| NodeFailure {
                node: node.to_string(),
                error,
            })?)
        })
    }
}
