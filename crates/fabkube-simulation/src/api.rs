//! A fake API server. It stores objects and injects faults; only a real cluster can judge the rest.

use futures_util::{SinkExt, StreamExt};
use http::{Method, Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::server;

/// The objects in the fake API server, by their path, such as
/// `/api/v1/namespaces/fabric/pods/a0-0`.
pub(crate) type Objects = BTreeMap<String, Value>;

/// What happens to one request.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Fault {
    /// The request has no effect, and gets this HTTP status.
    Status(u16),
    /// The request has no effect, and gets no answer.
    Stall,
    /// The request has its effect, but the connection breaks.
    LostAnswer,
    /// A stream opens, and then stalls.
    Silence,
}

/// Stands for the controllers and the kubelet.
pub(crate) trait Controller: Send + 'static {
    /// Reacts to a change of the object at the path `changed`. Also runs, with `None`, before each
    /// list of pods.
    fn sync(&mut self, objects: &mut Objects, changed: Option<&str>);
}

#[derive(Clone)]
pub(crate) struct Api<C> {
    pub objects: Objects,
    pub controller: C,
    /// The method and the path of each request so far.
    pub requests: Vec<String>,
    /// The index in `requests` of the request that fails, and how it fails. `None` if all succeed.
    pub fault: Option<(usize, Fault)>,
    /// Whether all requests stall, as during an outage.
    pub is_down: bool,
    /// Why the cluster refuses each new pod, also in a dry run; `None` if it admits them.
    pub pod_refusal: Option<&'static str>,
    version: usize,
}

impl<C: Controller> Api<C> {
    pub(crate) fn new(controller: C) -> Self {
        Self {
            objects: Objects::new(),
            controller,
            requests: Vec::new(),
            fault: None,
            is_down: false,
            pod_refusal: None,
            version: 0,
        }
    }

    /// Stores an object, as if it were applied.
    pub(crate) fn put(&mut self, path: &str, mut object: Value) -> Value {
        // Null means that a field is not set.
        object = merged(Value::Null, &object);
        self.version += 1;
        let old = self.objects.get(path).cloned().unwrap_or_default();
        let has_changed = object["spec"] != old["spec"];
        let metadata = &mut object["metadata"];
        metadata["uid"] = old["metadata"]["uid"]
            .as_str()
            .unwrap_or(&self.version.to_string())
            .into();
        metadata["generation"] =
            (old["metadata"]["generation"].as_u64().unwrap_or(0) + u64::from(has_changed)).into();
        metadata["resourceVersion"] = self.version.to_string().into();
        self.objects.insert(path.to_owned(), object.clone());
        self.controller.sync(&mut self.objects, Some(path));
        object
    }

    /// Handles a request, and returns the body of the response, or the HTTP status of an error.
    fn answer(&mut self, request: &Request<Value>) -> Result<Value, u16> {
        let path = request.uri().path();
        let body = request.body();
        let query = request.uri().query().unwrap_or_default();
        let path = path.strip_suffix("/scale").unwrap_or(path);
        let is_collection = path.rsplit('/').nth(2) == Some("namespaces");
        let stored = self.objects.get(path).cloned();
        let holds = |given: &Value, field: &str| {
            given[field].is_null()
                || stored
                    .as_ref()
                    .is_some_and(|stored| stored["metadata"][field] == given[field])
        };

        match *request.method() {
            Method::GET if is_collection => {
                if path.ends_with("/pods") {
                    self.controller.sync(&mut self.objects, None);
                }
                let under_path = self.objects.range(format!("{path}/")..format!("{path}0"));
                let items = under_path
                    .map(|(_, object)| object)
                    .filter(|object| is_selected(object, query));
                Ok(json!({"items": items.collect::<Vec<_>>()}))
            }
            Method::GET => stored.ok_or(404),
            _ if query.contains("dryRun") => Ok(body.clone()),
            Method::POST => {
                let name = body["metadata"]["name"]
                    .as_str()
                    .unwrap_or(&self.version.to_string())
                    .to_owned();
                let path = format!("{path}/{name}");
                if self.objects.contains_key(&path) {
                    Err(409)
                } else {
                    Ok(self.put(&path, body.clone()))
                }
            }
            Method::PUT if !holds(&body["metadata"], "resourceVersion") => Err(409),
            Method::PUT => Ok(self.put(path, body.clone())),
            Method::PATCH if query.contains("force") => Ok(self.put(path, body.clone())),
            Method::PATCH => Ok(self.put(path, merged(stored.ok_or(404u16)?, body))),
            // This server has no Jobs, so deleting a collection has nothing to do.
            _ if is_collection => Ok(json!({})),
            _ if stored.is_none() => Err(404),
            _ if !["uid", "resourceVersion"]
                .iter()
                .all(|field| holds(&body["preconditions"], field)) =>
            {
                Err(409)
            }
            _ => {
                self.objects.remove(path);
                self.controller.sync(&mut self.objects, Some(path));
                Ok(json!({}))
            }
        }
    }
}

/// A Kubernetes client whose requests go to the fake API server `api`.
pub(crate) fn client<C: Controller>(api: &Arc<Mutex<Api<C>>>) -> kube::Client {
    let api = api.clone();
    kube::Client::new(
        tower::service_fn(move |request| serve(api.clone(), request)),
        "default",
    )
}

async fn serve<C: Controller>(
    api: Arc<Mutex<Api<C>>>,
    request: Request<kube::client::Body>,
) -> io::Result<Response<Full<Bytes>>> {
    let (head, body) = request.into_parts();
    let body =
        serde_json::from_slice(&body.collect().await.unwrap().to_bytes()).unwrap_or_default();
    let request = Request::from_parts(head, body);
    let fault = {
        let mut api = api.lock().unwrap();
        let fault = api.fault.filter(|(index, _)| *index == api.requests.len());
        api.requests
            .push(format!("{} {}", request.method(), request.uri().path()));
        fault
            .map(|(_, fault)| fault)
            .or(api.is_down.then_some(Fault::Stall))
    };

    let creates_pod = request.method() == Method::POST && request.uri().path().ends_with("/pods");
    let refusal = if creates_pod {
        api.lock().unwrap().pod_refusal
    } else {
        None
    };
    let answer = match fault {
        Some(Fault::Status(code)) => Err(code),
        None if refusal.is_some() => Err(403),
        Some(Fault::Stall) => std::future::pending().await,
        _ if request.headers().contains_key("upgrade") => {
            let (pod, _) = request.uri().path().rsplit_once('/').unwrap();
            if api.lock().unwrap().objects.contains_key(pod) {
                return Ok(stream(request, fault).await);
            }
            Err(404)
        }
        _ => api.lock().unwrap().answer(&request),
    };
    let (code, body) = match answer {
        _ if fault == Some(Fault::LostAnswer) => return Err(io::ErrorKind::ConnectionReset.into()),
        Ok(object) => (200, object),
        Err(code) => {
            let message = refusal.map_or_else(|| format!("status {code}"), str::to_owned);
            (
                code,
                json!({"kind": "Status", "code": code, "message": message}),
            )
        }
    };
    Ok(Response::builder()
        .status(code)
        .body(body.to_string().into())
        .unwrap())
}

/// What the shell of a backup answers to a request, for a volume with one file of 512 zeros.
fn shell_answer(request: &[u8]) -> Vec<u8> {
    let files = "0//\n81a4|512|0|0|1|./file//\n.";
    match request.split(|byte| *byte == b' ').next() {
        Some(b"text") => format!("{:010}{files}", files.len()).into(),
        Some(b"digest") => format!("{:x}  -\n", Sha256::digest([0; 512])).into(),
        _ => vec![0; 512],
    }
}

/// A port-forward that answers once, or the shell of a backup.
async fn stream(request: Request<Value>, fault: Option<Fault>) -> Response<Full<Bytes>> {
    let is_command = request.uri().path().ends_with("/exec");
    let (near, far) = tokio::io::duplex(1 << 16);
    tokio::spawn(async move {
        let agree = |_: &server::Request, mut response: server::Response| {
            let protocol = "v4.channel.k8s.io".parse().unwrap();
            response
                .headers_mut()
                .insert("sec-websocket-protocol", protocol);
            Ok(response)
        };
        let mut socket = tokio_tungstenite::accept_hdr_async(far, agree).await.ok()?;
        // The first byte of a message is its channel. A port-forward begins with its port on both.
        let mut greetings = [vec![0, 0, 0], vec![1, 0, 0], vec![0, 1]].into_iter();
        loop {
            let message = if is_command {
                let request = socket.next().await?.ok()?.into_data();
                let Some((0, request)) = request.split_first() else {
                    continue;
                };
                [vec![1], shell_answer(request)].concat()
            } else {
                let Some(greeting) = greetings.next() else {
                    break;
                };
                greeting
            };
            socket.send(Message::binary(message)).await.ok()?;
            match fault {
                Some(Fault::Silence) => std::future::pending().await,
                Some(_) => return None,
                None => {}
            }
        }
        socket.next().await.map(drop)
    });

    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(near))
        .await
        .unwrap();
    tokio::spawn(connection.with_upgrades());
    sender
        .send_request(request.map(|_| Full::<Bytes>::default()))
        .await
        .unwrap()
        .map(|_| Full::default())
}

fn is_selected(object: &Value, query: &str) -> bool {
    let selector = query
        .split('&')
        .find_map(|part| part.strip_prefix("labelSelector="))
        .unwrap_or_default()
        .replace("%2F", "/")
        .replace("%21", "!");
    let labels = &object["metadata"]["labels"];
    selector
        .split("%2C")
        .filter_map(|term| term.split_once("%3D"))
        .all(|(name, value)| match name.strip_suffix('!') {
            Some(name) => labels[name] != value,
            None => labels[name] == value,
        })
}

/// Applies a JSON merge patch (RFC 7386) to an object.
fn merged(mut object: Value, patch: &Value) -> Value {
    if let Some(items) = patch.as_array() {
        return items.iter().map(|item| merged(Value::Null, item)).collect();
    }
    let Some(fields) = patch.as_object() else {
        return patch.clone();
    };
    if object.is_null() {
        object = json!({});
    }
    for (name, patch) in fields {
        object[name] = merged(object[name].take(), patch);
    }
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    object
}
