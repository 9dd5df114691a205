//! Logins to the cluster and to stores, and connections that are slow or cut.

use crate::apply::command_in;
use crate::support::{Project, write_program};
use serde_json::json;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const EMPTY_LIST: &str = r#"{"items": []}"#;

/// A server on loopback. `answer` gets the head of each request, in lower case.
struct Server {
    address: String,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Server {
    fn new(answer: impl Fn(&str) -> (u16, String) + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let requests = Arc::new(Mutex::new(Vec::new()));
        let shared = Arc::new((answer, requests.clone()));
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let shared = shared.clone();
                std::thread::spawn(move || {
                    let mut reader = BufReader::new(&stream);
                    let mut head = String::new();
                    while reader.read_line(&mut head).unwrap_or(0) > 2 {}
                    let head = head.to_lowercase();
                    let length = head
                        .lines()
                        .find_map(|line| line.strip_prefix("content-length: "))
                        .map_or(0, |text| text.parse().unwrap());
                    let _ = reader.read_exact(&mut vec![0; length]);

                    shared.1.lock().unwrap().push(head.clone());
                    let (status, body) = (shared.0)(&head);
                    let _ = write!(&stream, "HTTP/1.0 {status} X\r\n\r\n{body}");
                });
            }
        });
        Self { address, requests }
    }

    /// An API server without objects that accepts only these bearer tokens.
    fn accepting(tokens: &'static [&str]) -> Self {
        Self::new(move |head| {
            let has_token = |token: &&str| head.contains(&format!("bearer {token}\r\n"));
            let status = if !tokens.iter().any(has_token) {
                401
            } else if head.contains("/sample-restore") {
                404
            } else {
                200
            };
            let body = if status == 200 { EMPTY_LIST } else { "" };
            (status, body.to_owned())
        })
    }

    fn count(&self, part: &str) -> usize {
        let requests = self.requests.lock().unwrap();
        requests.iter().filter(|head| head.contains(part)).count()
    }
}

fn printed(command: &mut Command) -> String {
    let output = command.output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// Runs `status` with a plug-in that prints the token `first`, with these further fields, and from
/// then on `later`. Returns the output, and how often the plug-in has run.
fn status_with_plug_in(server: &Server, first_fields: &str) -> (String, usize) {
    let project = Project::sample_with_stores();
    let script = format!(
        r#"#!/bin/sh
        if [ -e runs ]; then status='"token": "later"'; else status='"token": "first"{first_fields}'; fi
        echo >> runs; printf '{{"status": {{%s}}}}' "$status""#
    );
    write_program(&project.join("plug-in"), &script);
    let user = "{exec: {command: ./plug-in}}";
    let output = printed(command_in(&project, &server.address, user).arg("status"));
    (output, project.read("runs").len())
}

#[test]
fn a_plug_in_runs_again_when_its_credentials_expire() {
    let server = Server::accepting(&["first", "later"]);
    let (output, runs) = status_with_plug_in(&server, "");
    assert_contains!(output, "not deployed");
    assert_eq!((runs, server.count("bearer later")), (1, 0));

    let expired = r#", "expirationTimestamp": "2020-01-01T00:00:00Z""#;
    let (output, runs) = status_with_plug_in(&Server::accepting(&["first", "later"]), expired);
    assert_contains!(output, "not deployed");
    assert_eq!(runs, 2);
}

#[test]
fn a_plug_in_runs_again_after_a_401() {
    let (output, runs) = status_with_plug_in(&Server::accepting(&["later"]), "");
    assert_contains!(output, "not deployed");
    assert_eq!(runs, 2);

    let (output, _) = status_with_plug_in(&Server::accepting(&[]), "");
    assert_contains!(output, "cannot log in");
}

#[test]
fn a_token_file_is_trimmed_and_an_empty_context_is_skipped() {
    let project = Project::sample_with_stores();
    project.write("token", "abc\r\n");
    project.write("first", "current-context: ''");
    let server = Server::accepting(&["abc"]);
    let mut command = command_in(&project, &server.address, "{tokenFile: token}");
    command.env("KUBECONFIG", "first:kubeconfig").arg("status");
    assert_contains!(printed(&mut command), "not deployed");
}

#[test]
fn a_write_waits_for_a_slow_webhook() {
    let server = Server::new(|head| {
        let path = head.split([' ', '?']).nth(1).unwrap();
        if head.starts_with("patch /api/v1/namespaces/fabric?") {
            std::thread::sleep(Duration::from_secs(11));
        }
        match path.rsplit('/').nth(1) {
            Some("fabric") => (200, EMPTY_LIST.to_owned()),
            _ if head.starts_with("get") => (404, String::new()),
            _ => (200, "{}".to_owned()),
        }
    });
    let project = Project::sample_with_stores();
    let output = printed(command_in(&project, &server.address, "{}").arg("plan"));
    assert_contains!(output, "to add");
    assert_eq!(server.count("patch /api/v1/namespaces/fabric?"), 1);
}

#[test]
fn a_followed_log_continues_after_a_cut_without_repeating_lines() {
    let project = Project::sample_with_stores();
    let manifests = crate::support::cluster::Cluster::read(&project.stdout("render"));
    let peer = manifests.find_in("fabric", "StatefulSet", "org1-peer0");
    let labels = &peer.unwrap()["spec"]["template"]["metadata"]["labels"];
    let pods = json!({"items": [{
        "metadata": {"name": "org1-peer0-0", "uid": "1", "labels": labels},
        "spec": {"containers": [{"name": "peer"}]},
        "status": {"containerStatuses": [{"name": "peer", "state": {"running": {}}}]},
    }]});
    let server = Server::new(move |head| {
        let before = "2026-01-01T00:00:07.6Z one\n2026-01-01T00:00:07.7Z two\n";
        let body = if head.contains("sincetime=2026-01-01t00%3a00%3a07z") {
            format!("{before}2026-01-01T00:00:07.7Z three\n")
        } else if head.contains("/log?") {
            before.to_owned()
        } else {
            pods.to_string()
        };
        (200, body)
    });

    let mut child = command_in(&project, &server.address, "{}")
        .args(["logs", "org1-peer0", "--follow"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    for _ in 0..300 {
        if server.count("/log?") < 4 {
            std::thread::sleep(Duration::from_millis(100));
        }
    }
    child.kill().unwrap();
    let output = String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap();
    let last_words: Vec<_> = output
        .lines()
        .filter_map(|line| line.rsplit(' ').next())
        .collect();
    assert_eq!(last_words, ["one", "two", "three"]);
    assert_lacks!(output, "2026-");
}

#[tokio::test]
async fn ui_asks_the_peers_of_another_org_if_those_of_the_first_do_not_answer() {
    let project = Project::sample_with_stores();
    // Without a list of pods, the status asks no peer.
    let server = Server::new(|_| (403, String::new()));
    let mut child = command_in(&project, &server.address, "{}")
        .env("XDG_CACHE_HOME", project.join("cache"))
        .args(["ui", "--no-open"])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut url = String::new();
    let mut stdout = BufReader::new(child.stdout.take().unwrap());
    stdout.read_line(&mut url).unwrap();
    let page = crate::ui::get_at(url.trim(), "/channels/mychannel").await;
    child.kill().unwrap();
    child.wait().unwrap();

    assert_contains!(page, "org1-peer");
    assert!(server.count("/org2-peer0-0/portforward") > 0);
}

/// Runs `backup list` for a store of this kind, and returns the store and the output.
fn list_backups(kind: &str, variables: &[(&str, &str)]) -> (Server, String) {
    let store = Server::new(|_| (403, String::new()));
    let address = &store.address;
    let values = format!("backup: {{{kind}: {{url: 'http://{address}/bucket'}}}}");
    let project = Project::sample_with_stores();
    project.write("values.yaml", &values);
    let mut command = command_in(&project, address, "{}");
    command.env("AZURE_AUTHORITY_HOST", format!("http://{address}"));
    let output = printed(
        command
            .envs(variables.iter().copied())
            .args(["backup", "list"]),
    );
    (store, output)
}

#[test]
fn the_keys_of_a_bucket_are_not_mixed_with_the_login() {
    let variables = [
        ("AWS_ACCESS_KEY_ID", "login"),
        ("AWS_SECRET_ACCESS_KEY", "login"),
        ("AWS_SESSION_TOKEN", "login"),
        ("FABKUBE_S3_ACCESS_KEY_ID", "own"),
        ("FABKUBE_S3_SECRET_ACCESS_KEY", "own"),
    ];
    let (store, _) = list_backups("s3", &variables);
    assert!(store.count("credential=own/") > 0);
    assert_eq!(store.count("login"), 0);

    let (store, _) = list_backups("s3", &variables[..3]);
    assert!(store.count("x-amz-security-token: login") > 0);

    let (_, output) = list_backups("s3", &variables[..4]);
    assert_contains!(output, "only one of");
}

#[test]
fn a_shared_access_signature_wins_over_a_service_principal() {
    let variables = [
        ("AZURE_STORAGE_SAS_KEY", "sv=1&sig=own"),
        ("AZURE_CLIENT_ID", "a"),
        ("AZURE_CLIENT_SECRET", "b"),
        ("AZURE_TENANT_ID", "c"),
    ];
    let (store, _) = list_backups("azure", &variables);
    assert!(store.count("sig=own") > 0);
    assert_eq!(store.count("oauth2"), 0);
}
