//! A guard stops a deployment on every route, and never stops the commands for an emergency.

mod mistakes;
mod past;
mod users;
mod volumes;

use crate::support::{Project, Ran, words};

/// The folders that can have a network's lock file: the project's own, and that of an environment.
const HOMES: [&str; 2] = [".", "environments/prod"];

/// The smallest network `trade`, not rendered yet. If `home` is an environment, it is the only one,
/// so commands select it.
fn network(home: &str, options: &str) -> Project {
    let project = Project::empty();
    project.ok(&format!("init --org Org1 --peers 1 --orderers 1 {options}"));
    project.write(&format!("{home}/values.yaml"), "");
    project.write("values.yaml", "network: {name: trade}\n");
    project
}

fn pin(project: &Project) {
    project.ok("render --secrets omit");
}

fn without_cluster(project: &Project, line: &str) -> Ran {
    let mut command = project.command();
    command.args(words(line)).env("KUBECONFIG", "nowhere");
    Ran::new(command.output().unwrap())
}

/// A copy of the project without its private keys.
fn fresh_clone(project: &Project) -> Project {
    let clone = Project::copy_of(project.path());
    clone.remove_private_keys(".");
    clone
}

/// Asserts that `code` stops each way to deploy, without a change of the files, and no command for
/// an emergency. Returns the report of `render`.
#[track_caller]
fn assert_stops_deployments(project: &Project, options: &str, code: &str) -> String {
    let error = format!("error[{code}]");
    let files = project.tree(".");
    for line in [
        "render --frozen",
        "render --secrets only",
        "plan",
        "apply --yes",
    ] {
        let ran = without_cluster(project, &format!("{line} {options}")).wrong();
        // The guards judge a network with its keys, which a frozen run may lack.
        if !(line.ends_with("--frozen") && ran.stderr.contains("error[FK0301]")) {
            assert_contains!(ran.stderr, &error);
        }
        assert_eq!(ran.stdout, "");
    }
    let report = project.refusal(&format!("render {options}"));
    assert_contains!(report, &error);
    assert!(
        project.tree(".") == files,
        "a refused run has written something"
    );

    let checked = fresh_clone(project).fabkube(&format!("check {options}"));
    assert_contains!(checked.wrong().stdout, &error);

    for line in ["status", "backup create", "repair --yes", "destroy --yes"] {
        let ran = without_cluster(project, &format!("{line} {options}"));
        assert_lacks!(ran.stderr, code);
        if line.starts_with("repair") && !ran.stderr.contains("FK0301") {
            assert_contains!(ran.stderr, "applies no manifests");
        }
        // These commands need the keys of all nodes.
        if !ran.stderr.contains("FK0301") {
            assert_contains!(ran.stderr, "no cluster is configured");
        }
    }
    report
}
