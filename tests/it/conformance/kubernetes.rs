//! A fake Kubernetes API for one peer, limited to what fabric-builder-k8s uses. It stores Secrets
//! and runs the pods of Jobs locally. The tests check authorization.

use super::job;
use super::manifests::{Manifests, name_of};
use super::net::{self, Listener};
use super::pod::Pod;
use super::process::{Process, Sandbox};
use crate::support::cluster::Request;
use crate::support::objects::StatefulSet;
use serde_json::{Value, json};
use std::io::{self, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

pub struct Kubernetes {
    listener: Listener,
    asked: Arc<Mutex<Vec<(Request, Value)>>>,
}

impl Kubernetes {
    /// Starts a server whose pods run `program` and keep their files in `folder`.
    pub fn start(sandbox: Sandbox, program: PathBuf, folder: PathBuf) -> Self {
        let asked = Arc::default();
        let mut answers = Answers {
            asked: Arc::clone(&asked),
            sandbox,
            program,
            folder,
            secrets: Manifests::default(),
            job: Value::Null,
            running: Vec::new(),
            watching: Vec::new(),
        };
        // Ignore errors from clients that disconnect early.
        let answer = move |client| drop(answers.answer(client));
        Self {
            listener: Listener::start((net::loopback(), 8001), answer),
            asked,
        }
    }

    /// The requests received, with their objects.
    pub fn asked(&self) -> Vec<(Request, Value)> {
        self.asked.lock().unwrap().clone()
    }

    /// Writes a kubeconfig to a directory and returns its path.
    pub fn write_kubeconfig(&self, folder: &Path) -> String {
        let file = folder.join("kubeconfig");
        let cluster =
            json!({"name": "here", "cluster": {"server": format!("http://{}", self.listener.at)}});
        let context = json!({"name": "here", "context": {"cluster": "here", "user": ""}});
        let config =
            json!({"clusters": [cluster], "contexts": [context], "current-context": "here"});
        std::fs::write(&file, config.to_string()).unwrap();
        file.to_str().unwrap().to_owned()
    }
}

/// The server's state.
struct Answers {
    asked: Arc<Mutex<Vec<(Request, Value)>>>,
    sandbox: Sandbox,
    program: PathBuf,
    folder: PathBuf,
    secrets: Manifests,
    /// The latest Job; the peer has only one chaincode.
    job: Value,
    /// The Job's pod, and those of earlier Jobs.
    running: Vec<Process>,
    /// Clients watching the Job.
    watching: Vec<TcpStream>,
}

impl Answers {
    fn answer(&mut self, mut client: TcpStream) -> io::Result<()> {
        let (method, target, object) = read(&client)?;
        let (path, query) = target.split_once('?').unwrap_or((&target, ""));
        let (group, namespace, resource) = match path.split('/').collect::<Vec<_>>().as_slice() {
            ["", "api", "v1", "namespaces", namespace, resource, ..] => ("", *namespace, *resource),
            ["", "apis", group, _, "namespaces", namespace, resource, ..] => {
                (*group, *namespace, *resource)
            }
            _ => panic!("unexpected request: {method} {target}"),
        };
        let ask = |verb| {
            let [group, resource, namespace] = [group, resource, namespace].map(str::to_owned);
            self.asked.lock().unwrap().push((
                Request {
                    verb,
                    group,
                    resource,
                    namespace,
                },
                object.clone(),
            ));
        };
        match (method.as_str(), resource) {
            ("PATCH", "secrets") => {
                // Applying a new object requires both verbs (kubernetes
                // `apiserver/pkg/endpoints/handlers/patch.go`).
                ["patch", "create"].into_iter().for_each(ask);
                self.secrets
                    .add_secret(serde_json::from_value(object.clone()).unwrap());
                write!(client, "{}{object}", head("201 Created"))
            }
            ("POST", "jobs") => {
                ask("create");
                self.run(&object);
                write!(client, "{}{object}", head("201 Created"))
            }
            ("GET", "jobs") if !query.contains("watch=true") => {
                ask("list");
                let list = json!({"kind": "JobList", "apiVersion": "batch/v1", "metadata": {}, "items": [self.job]});
                write!(client, "{}{list}", head("200 OK"))
            }
            // Some clusters do not send initial events on a watch; the client then falls back to a
            // list.
            ("GET", "jobs") if query.contains("sendInitialEvents=true") => {
                ask("watch");
                let refusal = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Invalid", "code": 422});
                write!(client, "{}{refusal}", head("422 Unprocessable Entity"))
            }
            ("GET", "jobs") => {
                ask("watch");
                write!(client, "{}", head("200 OK"))?;
                self.watching.push(client);
                if self.job["status"].get("ready").is_none() {
                    self.changes(json!({"active": 1, "ready": 1}));
                }
                Ok(())
            }
            _ => panic!("unexpected request: {method} {target}"),
        }
    }

    /// Starts the pod of a Job.
    fn run(&mut self, object: &Value) {
        let set: StatefulSet = serde_json::from_value(object.clone()).unwrap();
        let name = name_of(&set).to_owned();
        let folder = self.folder.join(&name);
        let mut pod = Pod::lay_out(&set, &self.secrets, net::loopback(), &folder);
        pod.run_as(&self.program);
        self.running.push(
            self.sandbox
                .start(&name, &pod.invocation(), folder.join("log")),
        );
        self.job = object.clone();
    }

    /// Updates the Job's status and notifies watchers.
    fn changes(&mut self, status: Value) {
        self.job["status"] = status;
        let event = json!({"type": "MODIFIED", "object": self.job});
        // Drop clients that have disconnected.
        self.watching
            .retain_mut(|client| writeln!(client, "{event}").is_ok());
    }
}

impl Drop for Answers {
    /// The builder waits for the Job to finish, even after its peer has exited.
    fn drop(&mut self) {
        self.changes(json!({"succeeded": 1}));
    }
}

/// The method, the target and the object of a request.
fn read(client: &TcpStream) -> io::Result<(String, String, Value)> {
    client.set_read_timeout(Some(net::PATIENCE))?;
    let (method, target, body) = net::request(client)?;
    let object = if body.starts_with(job::MAGIC) {
        job::read(&body)
    } else {
        serde_json::from_slice(&body).unwrap_or_default()
    };
    Ok((method, target, object))
}

/// A response header. Closing the connection ends the body.
pub fn head(status: &str) -> String {
    format!("HTTP/1.1 {status}\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n")
}
