//! A fake of the peer's Docker sidecar, limited to the API that Fabric uses. Containers are local
//! processes that all run the same program.

use super::kubernetes::head;
use super::net;
use super::pod::Pod;
use super::process::{Access, Invocation, Process, Sandbox};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

struct Docker {
    sandbox: Sandbox,
    program: PathBuf,
    /// The parent of the containers' directories.
    folder: PathBuf,
    /// The create request of each container.
    containers: BTreeMap<String, Value>,
    running: BTreeMap<String, Process>,
    /// Clients waiting for a container to exit. No container exits before its peer.
    waiting: Vec<UnixStream>,
}

/// Serves the Docker endpoint from the peer's manifest until the tests exit.
pub fn serve(sandbox: &Sandbox, peer: &Pod, program: &Path) {
    let socket = peer.variable("CORE_VM_ENDPOINT");
    let listener = UnixListener::bind(socket.strip_prefix("unix://").expect(socket)).unwrap();
    let mut docker = Docker {
        sandbox: sandbox.clone(),
        program: program.to_owned(),
        folder: peer.invocation().working_dir.with_file_name("containers"),
        containers: BTreeMap::new(),
        running: BTreeMap::new(),
        waiting: Vec::new(),
    };
    // Processes are killed when the thread that started them exits.
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            // Ignore errors from clients that disconnect early.
            drop(docker.answer(client));
        }
    });
}

impl Docker {
    fn answer(&mut self, mut client: UnixStream) -> io::Result<()> {
        client.set_read_timeout(Some(net::PATIENCE))?;
        let (method, target, body) = net::request(&client)?;
        let (path, query) = target.split_once('?').unwrap_or((&target, ""));
        // Newer clients prefix the path with the API version.
        let path = path.split_once("/containers/").map_or("", |(_, path)| path);
        let (name, action) = path.split_once('/').unwrap_or((path, ""));
        match (method.as_str(), action) {
            ("POST", "") => {
                let name = query
                    .split('&')
                    .find_map(|pair| pair.strip_prefix("name="))
                    .unwrap()
                    .to_owned();
                let id = json!({"Id": name});
                self.containers
                    .insert(name, serde_json::from_slice(&body).unwrap());
                return write!(client, "{}{id}", head("201 Created"));
            }
            ("PUT", "archive") => self.unpack(name, &body)?,
            ("POST", "start") => self.start(name),
            ("POST", "wait") => {
                write!(client, "{}", head("200 OK"))?;
                self.waiting.push(client);
                return Ok(());
            }
            ("POST", "stop" | "kill") | ("DELETE", "") => drop(self.running.remove(name)),
            // Health checks and image lookups always succeed.
            _ => {}
        }
        write!(client, "{}{{}}", head("200 OK"))
    }

    fn unpack(&self, name: &str, archive: &[u8]) -> io::Result<()> {
        let root = self.folder.join(name);
        std::fs::create_dir_all(&root)?;
        let mut tar = Command::new("tar")
            .args(["--extract", "--gzip", "--directory"])
            .arg(root)
            .stdin(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        tar.stdin.take().unwrap().write_all(archive)?;
        assert!(tar.wait()?.success());
        Ok(())
    }

    fn start(&mut self, name: &str) {
        let root = self.folder.join(name);
        // Without TLS, the peer has uploaded no files.
        std::fs::create_dir_all(&root).unwrap();
        let texts = |key: &str| {
            self.containers[name][key]
                .as_array()
                .unwrap()
                .iter()
                .map(|text| text.as_str().unwrap().to_owned())
        };
        let mut command: Vec<String> = texts("Cmd").collect();
        self.program.to_str().unwrap().clone_into(&mut command[0]);
        let here = |value: &str| match value.strip_prefix('/') {
            Some(path) => root.join(path).to_str().unwrap().to_owned(),
            None => value.to_owned(),
        };
        let variables = texts("Env").filter_map(|variable| {
            let (name, value) = variable.split_once('=')?;
            Some((name.to_owned(), here(value)))
        });
        let invocation = Invocation {
            command: &command,
            env: &variables.collect(),
            folders: vec![(root.clone(), Access::ReadOnly)],
            working_dir: &root,
        };
        let process = self.sandbox.start(name, &invocation, root.join("log"));
        self.running.insert(name.to_owned(), process);
    }
}
