//! Sends the peers' calls of a chaincode to the user's machine. The chaincode's pod is replaced by
//! one with `nc`, and `exec` carries each connection, so the cluster need not reach the machine.

use super::labels::MANAGER;
use super::manifests::collection;
use super::{Cluster, Error, Script};
use fabkube_generate::desired::Key;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use kube::api::{AttachParams, AttachedProcess, GetParams, Patch, PatchParams};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::sleep;

const CONTAINER: &str = "chaincode";

/// A probe would take the connection that `nc` waits for.
const PROBES: [&str; 3] = ["startupProbe", "readinessProbe", "livenessProbe"];

/// Waits for one connection at the port `$1`. If a listener without a reader has the port, it ends.
const LISTEN: &str = r#"nc -l -p "$1" || { killall nc; exit 1; }"#;

const POLL_PERIOD: Duration = Duration::from_millis(500);

/// A chaincode server whose calls go to the user's machine.
pub struct Relay<'a> {
    pub server: Key,
    /// At which peers connect to the server.
    pub port: u16,
    /// Of BusyBox.
    pub image: &'a str,
    /// At which the chaincode listens on localhost.
    pub local_port: u16,
}

/// What a relay has replaced in a Deployment.
pub struct Replaced(Value);

/// Progress of a relay.
pub enum RelayEvent {
    /// Only the relay can answer peers now.
    Ready,
    /// The relay's pod cannot run, for this reason.
    Stuck(String),
    /// A peer has called, but nothing listens on the local port.
    Refused,
}

fn server_container(deployment: &Value) -> &Value {
    let containers = deployment["spec"]["template"]["spec"]["containers"].as_array();
    let mut containers = containers.into_iter().flatten();
    containers
        .find(|one| one["name"] == CONTAINER)
        .unwrap_or(&Value::Null)
}

impl Cluster {
    /// Replaces a server's pods. It changes only fields that manifests have, so `apply` and kubectl
    /// undo it. Returns `None` if a relay was already in place.
    pub async fn divert(&self, relay: &Relay<'_>) -> Result<Option<Replaced>, Error> {
        let deployment = self.deployment(&relay.server).await?;
        let container = server_container(&deployment);
        let mut old = json!({"name": CONTAINER, "image": container["image"], "stdin": null});
        // With an open input, the image's shell keeps running.
        let mut new = json!({"name": CONTAINER, "image": relay.image, "stdin": true});
        for probe in PROBES {
            old[probe] = container[probe].clone();
            new[probe] = Value::Null;
        }
        self.patch_server(&relay.server, &spec(&new, &json!(1)))
            .await?;
        let old = Replaced(spec(&old, &deployment["spec"]["replicas"]));
        Ok((container["image"] != relay.image).then_some(old))
    }

    /// Undoes [`Self::divert`], unless `apply` has done so.
    pub async fn restore(&self, relay: &Relay<'_>, replaced: &Replaced) -> Result<(), Error> {
        let deployment = self.deployment(&relay.server).await?;
        if server_container(&deployment)["image"] == relay.image {
            self.patch_server(&relay.server, &replaced.0).await?;
        }
        Ok(())
    }

    /// Carries connections until the server has its own image again.
    pub async fn relay(&self, relay: &Relay<'_>, report: &dyn Fn(RelayEvent)) {
        let (pods, mut current) = tokio::sync::watch::channel(None);
        let watch = async {
            loop {
                let found = self.workloads(&relay.server.namespace).await;
                match found.as_ref().map(|workloads| workloads.get(&relay.server)) {
                    Ok(Some(found)) if found.image == relay.image => {
                        let ready = match found.pods.first() {
                            Some(pod) if found.is_ready() && !found.is_changing => {
                                Some(pod.name.clone())
                            }
                            _ => None,
                        };
                        if *pods.borrow() != ready {
                            pods.send_replace(ready);
                        }
                        for detail in found.pods.iter().flat_map(|pod| &pod.details) {
                            report(RelayEvent::Stuck(detail.clone()));
                        }
                    }
                    Ok(_) => return,
                    Err(_) => {}
                }
                sleep(POLL_PERIOD * 2).await;
            }
        };
        let carry = async {
            loop {
                let pod = current.borrow_and_update().clone();
                tokio::select! {
                    _ = current.changed() => {}
                    () = self.accept_all(relay, pod, report) => {}
                }
            }
        };
        tokio::select! {
            () = watch => {}
            () = carry => {}
        }
    }

    /// Never returns.
    async fn accept_all(
        &self,
        relay: &Relay<'_>,
        pod: Option<String>,
        report: &dyn Fn(RelayEvent),
    ) {
        let Some(pod) = pod.map(|name| Key::new(&relay.server.namespace, &name)) else {
            return std::future::pending().await;
        };
        report(RelayEvent::Ready);
        let mut connections = FuturesUnordered::new();
        loop {
            let mut next = std::pin::pin!(self.accept(&pod, relay.port));
            let call = loop {
                tokio::select! {
                    call = &mut next => break call,
                    Some(()) = connections.next() => {}
                }
            };
            connections.extend(call.map(|call| call.carry(relay.local_port, report)));
        }
    }

    /// Waits for a peer, which speaks first.
    async fn accept(&self, pod: &Key, port: u16) -> Option<Call> {
        let accept = async {
            let script = Script {
                pod,
                container: CONTAINER,
                text: LISTEN,
                arguments: &[&port.to_string()],
            };
            let options = AttachParams::default().stdin(true);
            let mut process = self.start(script, options).await.ok()?;
            let mut output = Box::new(process.stdout()?);
            let mut first = Vec::new();
            if output.read_buf(&mut first).await.ok()? == 0 {
                return None;
            }
            Some(Call {
                process,
                output,
                first,
            })
        };
        let call = accept.await;
        if call.is_none() {
            sleep(POLL_PERIOD).await;
        }
        call
    }

    async fn deployment(&self, key: &Key) -> Result<Value, Error> {
        let deployments = collection("apps/v1", "Deployment", &key.namespace);
        self.send(deployments.get(&key.name, &GetParams::default()))
            .await
    }

    async fn patch_server(&self, key: &Key, patch: &Value) -> Result<(), Error> {
        let options = PatchParams {
            field_manager: Some(MANAGER.to_owned()),
            ..PatchParams::default()
        };
        let deployments = collection("apps/v1", "Deployment", &key.namespace);
        let request = deployments.patch(&key.name, &options, &Patch::Strategic(patch));
        self.send::<IgnoredAny>(request).await.map(drop)
    }
}

/// The connection of one peer.
struct Call {
    process: AttachedProcess,
    output: Box<dyn AsyncRead + Unpin>,
    /// What was read from `output` already.
    first: Vec<u8>,
}

impl Call {
    async fn carry(mut self, port: u16, report: &dyn Fn(RelayEvent)) {
        let connected = TcpStream::connect((fabkube_model::network::LOCALHOST, port)).await;
        let (Ok(mut local), Some(mut input)) = (connected, self.process.stdin()) else {
            return report(RelayEvent::Refused);
        };
        let _ = local.set_nodelay(true);
        if local.write_all(&self.first).await.is_ok() {
            let (mut answers, mut calls) = local.split();
            tokio::select! {
                _ = tokio::io::copy(&mut self.output, &mut calls) => {}
                _ = tokio::io::copy(&mut answers, &mut input) => {}
            }
        }
    }
}

fn spec(container: &Value, replicas: &Value) -> Value {
    json!({"spec": {"replicas": replicas, "template": {"spec": {"containers": [container]}}}})
}
