//! `FABKUBE_IDENTITY`: which runs unseal, and where the keys go.

use super::recipients::{as_owner, team};
use super::seal::{committed, fixture, run_as};
use crate::apply::empty_except;
use crate::support::{Project, Ran, program, read, words, write_program};
use std::process::Command;

fn has_no_private_key(project: &Project) -> bool {
    committed(project).len() == project.tree("").len()
}

#[test]
fn the_variable_takes_a_key_or_its_path() {
    let project = team();
    let path = fixture("ssh");
    let [by_path, by_content] = [&path, &read(path.as_ref())]
        .map(|identity| run_as(&project, identity, "render --frozen").ok().stdout);
    assert!(by_path == by_content && has_no_private_key(&project));
    project.refusal("render --frozen");

    let report = run_as(&project, "hunter2", "render --frozen")
        .wrong()
        .stderr;
    assert_contains!(report, "cannot use the identity");
    assert_lacks!(report, "hunter2");
}

#[test]
fn a_run_that_needs_no_key_does_not_read_the_identity() {
    let project = team();
    project.replace("configtx.yaml", "BatchTimeout: ", "BatchTimeout: 1");
    for line in [
        "check",
        "generate",
        "generate --check",
        "crypto list",
        "crypto renew --due",
    ] {
        run_as(&project, "missing", line).ok();
    }
    as_owner(&project, "render --secrets redact").ok();
    assert!(has_no_private_key(&project));
}

#[test]
fn other_programs_do_not_get_the_variable() {
    let project = team();
    project.write(".git/HEAD", "ref: refs/heads/main\n");
    let tools = Project::empty();
    let script = format!(
        "#!/bin/sh\n/usr/bin/env >>'{}'\nexit 1\n",
        tools.join("log").display()
    );
    write_program(&tools.join("git"), &script);
    let mut command = project.command();
    command
        .env("PATH", tools.path())
        .env("FABKUBE_IDENTITY", fixture("owner.txt"));
    command.arg("diff").output().unwrap();
    assert_contains!(tools.read("log"), "PATH=");
    assert_lacks!(tools.read("log"), "FABKUBE_IDENTITY");
}

/// Runs fabkube as the owner, and returns all that it has written to files.
fn written_to_files(project: &Project, line: &str) -> (Ran, String) {
    let server = empty_except(|_| None);
    let tools = Project::empty();
    let config = serde_json::json!({
        "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test"}}],
        "clusters": [{"name": "test", "cluster": {"server": format!("http://{server}")}}],
    });
    tools.write("kubeconfig", &config.to_string());
    let mut strace = Command::new("strace");
    strace
        .args(words("-f -y -s 100000 -e trace=/write -o"))
        .arg(tools.join("log"))
        .arg(program())
        .args(words(line))
        .envs(project.clock())
        .env("KUBECONFIG", tools.join("kubeconfig"))
        .env("FABKUBE_IDENTITY", fixture("owner.txt"));
    let ran = Ran::new(strace.current_dir(project.path()).output().unwrap());
    let log = tools.read("log");
    let to_files = log
        .lines()
        .filter(|line| line.split(',').next().unwrap().contains("</"));
    (ran, to_files.collect())
}

#[test]
#[ignore = "needs strace"]
fn a_deployment_and_a_renewal_write_no_private_key_with_strace() {
    let mut project = team();
    let (ran, written) = written_to_files(&project, "plan --frozen");
    assert_contains!(ran.stdout, "create Secret");
    assert_lacks!(written, "PRIVATE KEY");
    let (_, written) = written_to_files(&project, "apply --frozen --yes --timeout 1s");
    assert_lacks!(written, "PRIVATE KEY");

    project.let_days_pass(340);
    let (_, written) = written_to_files(&project, "crypto renew --due");
    assert_contains!(written, "BEGIN CERTIFICATE");
    assert_lacks!(written, "PRIVATE KEY");
    assert!(has_no_private_key(&project));

    let (_, written) = written_to_files(&project, "crypto unseal");
    assert_contains!(written, "PRIVATE KEY");
}
