//! Committed manifests, with real git.

use crate::support::{Project, Ran, program, read, root};
use std::process::Command;

const REDACT: &str = "render --output-dir manifests --secrets redact";

/// Runs a script as GitHub does with `shell: bash`. Programs in the project's `.bin` come first.
fn shell(project: &Project, script: &str) -> Command {
    let path = format!(
        "{}:{}:{}",
        project.join(".bin").display(),
        program().parent().unwrap().display(),
        std::env::var("PATH").unwrap()
    );
    let mut command = Command::new("bash");
    command
        .args(["-eo", "pipefail", "-c", script])
        .current_dir(project.path());
    command
        .env_clear()
        .env("PATH", path)
        .env("HOME", project.path());
    command
}

fn run(project: &Project, script: &str) -> Ran {
    Ran::new(shell(project, script).output().unwrap())
}

fn repository() -> Project {
    let project = Project::empty();
    project.ok("init --peers 1 --orderers 1");
    run(
        &project,
        "git init -b main; git config user.name A; git config user.email a@example.com",
    )
    .ok();
    project
}

/// Commits everything, and returns the names of all tracked files.
fn commit(project: &Project) -> String {
    run(
        project,
        "git add -A; git commit -q --allow-empty -m edit; git ls-files",
    )
    .ok()
    .stdout
}

fn clone(project: &Project) -> Project {
    let clone = Project::empty();
    run(&clone, &format!("git clone {} .", project.path().display())).ok();
    clone
}

#[test]
#[ignore = "needs git"]
fn the_readmes_check_passes_in_a_clone_with_git() {
    let check = format!("{REDACT} --check");
    assert_contains!(read(&root().join("README.md")), &format!("fabkube {check}"));
    let project = repository();
    assert_lacks!(project.stderr(REDACT), "FK1023");
    assert_lacks!(commit(&project), "priv_sk");
    clone(&project).ok(&check);
}

#[test]
#[ignore = "needs git"]
fn the_old_gitignore_is_reported_with_git() {
    let check = format!("{REDACT} --check");
    let help = "remove the line `*.secret.yaml`";
    let project = repository();
    project.append(".gitignore", "*.secret.yaml\nscratch/\n");
    assert_contains!(project.stderr(REDACT), help);
    assert_lacks!(
        project.stderr("render --output-dir scratch --secrets redact"),
        help
    );
    commit(&project);
    assert_contains!(clone(&project).refusal(&check), help);

    project.replace(".gitignore", "*.secret.yaml\n", "");
    commit(&project);
    clone(&project).ok(&check);
}

#[test]
#[ignore = "needs git"]
fn real_secrets_are_never_committed_with_git() {
    let real = "render --output-dir manifests";
    let project = repository();
    commit(&project);
    run(&project, "git switch -c other").ok();
    project.ok(real);
    assert_lacks!(commit(&project), ".secret.yaml");
    run(&project, "git switch main").ok();
    assert_lacks!(commit(&project), ".secret.yaml");
    run(&project, "git switch other").ok();

    // The other Secrets are still real.
    project.ok(&format!("{REDACT} -s Secret/org1-peer0-tls"));
    assert_lacks!(commit(&project), "org2-peer0-tls.secret.yaml");

    project.ok(REDACT);
    assert_contains!(commit(&project), "org2-peer0-tls.secret.yaml");
    let before = project.tree("manifests");
    assert_contains!(project.refusal(real), "FK1022");
    assert_eq!(project.tree("manifests"), before);
}
