//! Commands for a running network when the cluster is unusable.

use crate::support::Project;
use fabkube_diagnostics::Problems;
use fabkube_network::names;
use indoc::formatdoc;
use serde_json::{Value, json};
use std::fmt::Display;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::Command;

/// The address of an API server that gives the same answer to every request.
fn server(status: u16, body: &'static str) -> String {
    routed_server(move |request| {
        // No restore is in progress.
        if status == 200 && request.contains("/configmaps/sample-restore") {
            (
                404,
                r#"{"kind": "Status", "reason": "NotFound", "code": 404}"#,
            )
        } else {
            (status, body)
        }
    })
}

/// The address of an API server. `answer` gets the first line of each request.
pub fn routed_server<B: Display>(answer: impl Fn(&str) -> (u16, B) + Send + 'static) -> String {
    server_with_headers(String::new(), answer)
}

/// The same with these lines in each answer.
pub fn server_with_headers<B: Display>(
    headers: String,
    answer: impl Fn(&str) -> (u16, B) + Send + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut reader = BufReader::new(&stream);
            let head: Vec<String> = reader
                .by_ref()
                .lines()
                .map_while(Result::ok)
                .take_while(|line| !line.is_empty())
                .collect();
            let length = head
                .iter()
                .find_map(|line| line.strip_prefix("content-length: "));
            let _ = reader.read_exact(&mut vec![0; length.map_or(0, |text| text.parse().unwrap())]);
            let (status, body) = answer(head.first().map_or("", String::as_str));
            let _ = write!(stream, "HTTP/1.0 {status} X\r\n{headers}\r\n{body}");
        }
    });
    address.to_string()
}

/// The exit code, followed by stdout and stderr. `user` is the entry in the kubeconfig.
fn run(server: &str, user: &str, arguments: &str) -> String {
    run_in(&Project::sample_with_stores(), server, user, arguments)
}

/// fabkube with a kubeconfig for this server.
pub fn command_in(project: &Project, server: &str, user: &str) -> Command {
    let config = formatdoc! {"
        current-context: c
        contexts: [{{name: c, context: {{cluster: c, user: u}}}}]
        clusters: [{{name: c, cluster: {{server: 'http://{server}'}}}}]
        users: [{{name: u, user: {user}}}]
    "};
    project.write("kubeconfig", &config);
    let mut command = project.command();
    command
        .env_clear()
        .envs(project.clock())
        .env("KUBECONFIG", "missing:kubeconfig");
    command
}

pub fn run_in(project: &Project, server: &str, user: &str, arguments: &str) -> String {
    let mut command = command_in(project, server, user);
    let ran = command.args(arguments.split(' ')).output().unwrap();
    let printed = String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap();
    format!("{} {printed}", ran.status.code().unwrap())
}

#[track_caller]
fn expect(ran: &str, code: char, text: &str) {
    assert!(ran.starts_with(code) && ran.contains(text), "{ran}");
}

const CLOSED: &str = "127.0.0.1:1";

#[test]
fn a_server_without_a_scheme_is_refused() {
    let project = Project::sample_with_stores();
    let mut command = command_in(&project, CLOSED, "{}");
    project.replace("kubeconfig", "http://", "");
    let ran = crate::support::Ran::new(command.arg("status").output().unwrap());
    assert_contains!(ran.stderr, "must begin with `https://`");
}

#[test]
fn status_explains_why_no_network_is_found() {
    let status = |server: &str| run(server, "{}", "status");
    expect(&status(CLOSED), '2', "cannot reach the cluster");
    expect(&status(&server(200, "<html>")), '2', "unexpected answer");
    expect(&status(&server(403, "")), '2', "cannot read this namespace");
    expect(
        &status(&server(200, r#"{"items": []}"#)),
        '1',
        "not deployed",
    );
}

#[test]
fn forbidden_port_forward_names_the_missing_permission() {
    expect(
        &run(&server(403, ""), "{}", "ledger blocks"),
        '2',
        "pods/portforward",
    );
}

#[test]
fn wrong_names_are_reported_before_connecting() {
    for (option, help) in [
        ("channel", "`mychannel`"),
        ("org", "`Org2`"),
        ("user", "`User1@"),
    ] {
        expect(
            &run(CLOSED, "{}", &format!("chaincode query a b --{option} x")),
            '1',
            help,
        );
    }
}

#[test]
fn errors_do_not_quote_secrets() {
    let plug_in = "{exec: {command: /bin/sh, args: [-c, 'echo hunter2; exit 1']}}";
    let login = run(CLOSED, plug_in, "status");
    expect(&login, '2', "exec plug-in failed");
    let transient = run(CLOSED, "{}", "chaincode invoke a b --transient hunter2");
    expect(&transient, '1', "KEY=VALUE");
    assert!(!(login + &transient).contains("hunter2"));
}

#[test]
fn a_password_in_the_address_is_not_printed() {
    let ran = run(&format!("bob:hunter2@{CLOSED}"), "{}", "status");
    assert_contains!(ran, CLOSED);
    assert_lacks!(ran, "hunter2");
}

#[test]
fn nothing_is_written_before_a_plan_is_accepted() {
    let project = Project::sample();
    let empty = server(200, r#"{"items": []}"#);
    let run = |arguments| run_in(&project, &empty, "{}", arguments);
    expect(&run("plan --skip-manifests"), '0', "+ join `mychannel`");
    expect(&run("plan --skip-manifests --check"), '1', "to add");
    expect(&run("apply --skip-manifests"), '1', "add `--yes`");
    for generated in ["crypto-config", "channel-artifacts", "fabkube.lock"] {
        assert!(!project.join(generated).exists(), "{generated}");
    }
}

#[test]
fn a_revoked_default_user_is_not_replaced_silently() {
    let project = Project::sample_with_stores();
    project.ok("crypto revoke User1@org1.example.com");
    let ran = run_in(&project, CLOSED, "{}", "chaincode query a b");
    expect(
        &ran,
        '2',
        "`User1@org1.example.com` is revoked, so `Admin@org1.example.com` signs",
    );
}

/// An API server whose lists are empty, except where `answer` has something else. That gets the
/// method and the path of each request, without its query.
pub fn empty_except(answer: impl Fn(&str) -> Option<(u16, Value)> + Send + 'static) -> String {
    routed_server(move |request| {
        let request = request
            .split('?')
            .next()
            .unwrap()
            .trim_end_matches(" HTTP/1.1");
        answer(request).unwrap_or_else(|| match request.rsplit('/').nth(1) {
            Some("fabric") => (200, json!({"items": []})),
            _ if request.starts_with("GET") => failure(404),
            _ => (200, json!({})),
        })
    })
}

fn failure(code: u16) -> (u16, Value) {
    (
        code,
        json!({"kind": "Status", "code": code, "message": format!("failure {code}")}),
    )
}

#[test]
fn an_unreadable_record_does_not_count_as_absent() {
    let project = Project::sample_with_stores();
    let plan = |data: Value| {
        let items = json!({"items": [{"metadata": {"name": "mine"}, "data": data}]});
        let server = empty_except(move |request| {
            request
                .ends_with("/configmaps")
                .then(|| (200, items.clone()))
        });
        run_in(&project, &server, "{}", "plan --skip-manifests")
    };
    let record = r#"{"channel": "mychannel"}"#;
    expect(&plan(json!({"record.json": record})), '0', "to add");
    for data in [
        json!({"record.json": "{"}),
        json!({"record.json": record, "format": "2"}),
    ] {
        expect(
            &plan(data),
            '2',
            "`fabric/mine` is damaged, or from a newer",
        );
    }
}

#[test]
fn destroy_fails_if_it_cannot_see_the_secrets() {
    let project = Project::sample_with_stores();
    let destroy = |hidden: &'static str| {
        let server = empty_except(move |request| request.ends_with(hidden).then(|| failure(403)));
        run_in(&project, &server, "{}", "destroy --yes")
    };
    expect(&destroy("/secrets"), '2', "failure 403");
    expect(&destroy("/ingresses"), '0', "such objects stay: Ingress");
}

#[test]
fn only_destroy_deletes_external_secrets() {
    let project = Project::sample_with_stores();
    let server = empty_except(|request| {
        let labels = names::labels("sample", "fabric", "peer", None);
        let items = json!({"items": [{"metadata": {"name": "keys", "labels": labels}}]});
        request
            .ends_with("/externalsecrets")
            .then_some((200, items))
    });
    let run = |command| run_in(&project, &server, "{}", command);
    expect(&run("plan"), '0', " 0 to remove");
    expect(&run("destroy --yes"), '0', "deleted 1 object");
}

#[test]
fn verbose_logs_each_request_but_no_secret() {
    let project = Project::sample_with_stores();
    let ran = run_in(
        &project,
        &empty_except(|_| None),
        "{token: hunter2}",
        "plan -v",
    );
    expect(&ran, '0', "PATCH /api/v1/namespaces/fabric?");
    // `LS0tLS1CRUdJTi` is the beginning of PEM in base64.
    assert_lacks!(ran, "hunter2");
    assert_lacks!(ran, "LS0tLS1CRUdJTi");
}

#[test]
fn the_plan_begins_with_fabric_and_lists_new_keys() {
    let ran = run_in(&Project::sample(), &empty_except(|_| None), "{}", "plan");
    let lines = [
        "+ join `mychannel`",
        "+ generate keys",
        "+ create StatefulSet",
    ];
    let positions = lines.map(|line| ran.find(line).unwrap_or_else(|| panic!("{ran}")));
    assert!(positions.is_sorted(), "{ran}");
}

#[test]
fn history_lists_runs_with_their_changes() {
    let entry = json!({
        "time": "2026-01-02T03:04:05Z", "command": "apply", "who": "ann", "commit": "abc1234",
        "changes": ["restart: o1\nforged"], "outcome": "failed", "reason": "timed out",
    });
    let server = empty_except(move |request| {
        let data = json!({"data": {"run-1": entry.to_string(), "run-2": "{"}});
        request.ends_with("/sample-history").then_some((200, data))
    });
    let expected = "2026-01-02 03:04 UTC  apply    failed   abc1234  ann\n    \
                    restart: o1 forged\n    reason: timed out\n";
    expect(&run(&server, "{}", "history"), '0', expected);
}

#[test]
fn administrators_can_sign_in_the_run_that_generates_their_keys() {
    let project = Project::sample();
    let options =
        fabkube_deploy::DeployOptions::new(fabkube_project::Project::in_dir(project.path()));
    let prepared = fabkube_deploy::prepare(options, &mut Problems::new()).unwrap();
    assert!(!project.join("crypto-config").exists());
    assert_eq!(prepared.apply_inputs.administrators.len(), 3);
}

#[test]
fn only_the_revocations_of_users_can_go_ahead_of_restarts() {
    let project = Project::sample_with_stores();
    project.ok("crypto revoke User1@org1.example.com");
    project.ok("crypto renew --new-key --org Org1");
    let options =
        fabkube_deploy::DeployOptions::new(fabkube_project::Project::in_dir(project.path()));
    let prepared = fabkube_deploy::prepare(options, &mut Problems::new()).unwrap();
    assert_eq!(
        prepared.input.project.revoked_user_serials["Org1MSP"].len(),
        1
    );
}
