//! Committed manifests and the guard of the pipe in docs/getting-started/ci.md, with real git.

use crate::support::{Project, Ran, program, read, root};
use std::process::Command;

const REDACT: &str = "render --output-dir manifests --secrets redact";

/// Runs a script as GitHub does with `shell: bash`. Programs in the project's `.bin` come first.
pub(super) fn shell(project: &Project, script: &str) -> Command {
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
        .envs(project.clock())
        .env("PATH", path)
        .env("HOME", project.path());
    command
}

pub(super) fn run(project: &Project, script: &str) -> Ran {
    Ran::new(shell(project, script).output().unwrap())
}

pub(super) fn repository() -> Project {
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
pub(super) fn commit(project: &Project) -> String {
    run(
        project,
        "git add -A; git commit -q --allow-empty -m edit; git ls-files",
    )
    .ok()
    .stdout
}

#[test]
#[ignore = "needs git"]
fn reviews_collapse_only_certificates_and_sealed_keys_with_git() {
    let project = repository();
    for (file, is_collapsed) in [
        (
            "crypto-config/peerOrganizations/a/peers/b/tls/server.crt",
            true,
        ),
        (
            "crypto-config/peerOrganizations/a/users/b/msp/signcerts/b.pem",
            true,
        ),
        ("crypto-config/sealed/backup.key.1-2.age", true),
        (
            "crypto-config/sealed/peerOrganizations/a/ca/priv_sk.1-2.age",
            true,
        ),
        (
            "crypto-config/peerOrganizations/a/msp/cacerts/ca.pem",
            false,
        ),
        ("crypto-config/peerOrganizations/a/msp/crls/crl.pem", false),
        ("crypto-config/peerOrganizations/a/ca/ca.pem", false),
        ("crypto-config/peerOrganizations/a/tlsca/ca.pem", false),
        (
            "crypto-config/peerOrganizations/a/users/b/tls/ca.crt",
            false,
        ),
        ("crypto-config/backup.pub", false),
        ("crypto-config.yaml", false),
        ("fabkube.lock", false),
    ] {
        for folder in ["", "environments/prod/"] {
            let script = format!("git check-attr linguist-generated {folder}{file}");
            let answer = run(&project, &script).ok().stdout;
            assert_eq!(answer.ends_with(": set\n"), is_collapsed, "{answer}");
        }
    }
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
    project.refusal(&format!("{REDACT} -s Secret/org1-peer0-tls"));
    assert_lacks!(commit(&project), "org2-peer0-tls.secret.yaml");

    project.remove("manifests");
    project.ok(REDACT);
    assert_contains!(commit(&project), "org2-peer0-tls.secret.yaml");
    let before = project.tree("manifests");
    assert_contains!(project.refusal(real), "FK1022");
    assert_eq!(project.tree("manifests"), before);
}

#[test]
#[ignore = "needs git"]
fn a_clean_checkout_has_the_tag_of_each_clone_or_a_warning_with_git() {
    let project = Project::empty();
    project.ok("init --peers 1 --orderers 1 --sample go");
    project.ok(REDACT);
    run(&project, "git init; chmod -R +x chaincode").ok();
    assert_lacks!(project.stderr(&format!("{REDACT} --check")), "FK1128");

    project.write("chaincode/notes.txt", "private");
    project.write(".git/info/exclude", "notes.txt\n");
    assert_contains!(project.refusal("render"), "`chaincode/notes.txt`");
    project.write("chaincode/.gitignore", "notes.txt\n");
    assert_lacks!(project.stdout("check"), "FK1128");

    let commit = "1".repeat(40);
    let submodule = format!(
        "mkdir chaincode/lib; git update-index --add --cacheinfo 160000,{commit},chaincode/lib"
    );
    run(&project, &submodule).ok();
    assert_contains!(project.stdout("check"), "submodule `chaincode/lib`");
}

#[test]
#[ignore = "needs git"]
fn the_guard_of_the_pipe_remembers_an_edit_that_was_not_deployed_with_git() {
    let page = read(&root().join("docs/getting-started/ci.md"));
    let (_, rest) = page.split_once("```bash\n").unwrap();
    let script = rest.split_once("```").unwrap().0;
    let project = repository();
    project.ok("render");
    commit(&project);
    let origin = Project::empty();
    run(&origin, "git init --bare").ok();
    run(
        &project,
        &format!("git remote add origin {}", origin.path().display()),
    )
    .ok();
    run(&project, script.lines().last().unwrap()).ok();
    let deploy = |edit: &str| {
        project.append("values.yaml", edit);
        commit(&project);
        let without_cluster = script.replace("fabkube status", ": status");
        let functions = "set +eo pipefail; kubectl() { grep -c kind:; }";
        let ran = run(&project, &format!("{functions}\n{without_cluster}"));
        assert_eq!(
            ran.code == 0,
            ran.stdout.lines().any(|line| line.parse::<u32>().is_ok())
        );
        ran
    };

    deploy("commonLabels: {team: a}\n").ok();
    project.replace(
        "crypto-config.yaml",
        "Template: {Count: 1}",
        "Template: {Count: 2}",
    );
    project.ok("render");
    deploy("").ok();
    // Only a tag that has moved in this clone shows that the revert removes a peer.
    run(&project, "git revert --no-edit HEAD").ok();
    deploy("").wrong();
    deploy("commonAnnotations: {team: b}\n").wrong();
}
