//! BASE as a git revision.

use crate::support::{Project, Ran, program, stdout_of, write_program};
use std::process::Command;

fn git(project: &Project, arguments: &str) -> String {
    let mut command = Command::new("git");
    command
        .args(["-c", "user.name=A", "-c", "user.email=a@example.com"])
        .args(["-c", "protocol.file.allow=always"])
        .args(arguments.split(' '));
    stdout_of(command.current_dir(project.path()))
}

fn commit(project: &Project) {
    git(project, "add --all");
    git(project, "commit --allow-empty -m edit");
}

/// A repository with a project in `network/`, whose chaincode is in a submodule outside it.
fn repository() -> Project {
    let repository = Project::empty();
    repository.ok("init network --peers 1 --orderers 1 --sample go");
    let chaincode = Project::copy_of(&repository.join("network/chaincode"));
    git(&chaincode, "init");
    commit(&chaincode);
    repository.remove("network/chaincode");

    git(&repository, "init -b main");
    git(
        &repository,
        &format!("submodule add {} code", chaincode.path().display()),
    );
    repository.replace(
        "network/network.yaml",
        "path: \"chaincode\"",
        "path: ../code",
    );
    repository.ok("render -C network");
    commit(&repository);
    repository
}

#[test]
#[ignore = "needs git"]
fn a_revision_has_the_files_outside_the_project_with_git() {
    let repository = repository();
    assert_contains!(repository.stdout("diff -C network"), "nothing needs");

    repository.write("code/more.go", "package main\n");
    assert_contains!(repository.stdout("diff -C network"), "+ build image");
    repository.remove("code/more.go");

    // A moved project is still the running network.
    git(&repository, "mv network moved");
    repository.append("moved/values.yaml", "orderer: {storage: {size: 1Mi}}\n");
    assert_contains!(
        repository.fabkube("diff -C moved").wrong().stdout,
        "cannot shrink"
    );
}

#[test]
#[ignore = "needs git"]
fn a_missing_revision_is_unknown_with_git() {
    let project = Project::sample_with_stores();
    let assert_unknown = |project: &Project, base: &str, cause: &str| {
        let ran = project.run(&["diff", "--", base]);
        assert_eq!(ran.code, 2, "{ran:?}");
        assert_contains!(ran.stdout, cause);
    };
    assert_unknown(&project, "HEAD", "not in a git repository");
    git(&project, "init");
    assert_unknown(&project, "HEAD", "does not know");
    commit(&project);
    commit(&project);
    assert_unknown(&project, "--all", "does not know");

    // A pull request can add a link with the name of a missing tag.
    std::os::unix::fs::symlink(".", project.join("deployed")).unwrap();
    commit(&project);
    assert_unknown(&project, "deployed", "does not know");

    let clone = Project::empty();
    git(
        &clone,
        &format!("clone --depth 1 file://{} .", project.path().display()),
    );
    clone.ok("diff --accept pipe");
    assert_unknown(&clone, "HEAD~", "shallow clone");

    // Without its lock file, each revision would look like one from before the first render.
    git(&project, "rm -r --cached fabkube.lock channel-artifacts");
    project.write(".gitignore", "fabkube.lock\nchannel-artifacts\n");
    commit(&project);
    assert_unknown(&project, "HEAD", "lacks `fabkube.lock`");
}

#[test]
#[ignore = "needs git and strace"]
fn it_opens_no_key_and_no_socket_and_runs_no_filter_or_hook_with_strace() {
    let project = Project::sample_with_stores();
    git(&project, "init");
    project.write(
        ".gitattributes",
        "*.yaml export-ignore filter=spy diff=spy\n",
    );
    // Even a committed key stays in git's objects.
    git(&project, "add --force crypto-config");
    commit(&project);
    let spy = project.join(".git/spy");
    write_program(&spy, "#!/bin/sh\ncat\n");
    for setting in [
        "filter.spy.smudge",
        "filter.spy.clean",
        "diff.spy.textconv",
        "core.fsmonitor",
    ] {
        git(&project, &format!("config {setting} {}", spy.display()));
    }
    for hook in [
        "post-checkout",
        "post-index-change",
        "reference-transaction",
    ] {
        write_program(&project.join(".git/hooks").join(hook), "#!/bin/sh\n");
    }
    project.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    let before = project.state();

    let scratch = Project::empty();
    std::fs::create_dir(scratch.join("tmp")).unwrap();
    let mut strace = Command::new("strace");
    strace
        .args(["-f", "-e", "trace=open,openat,openat2,execve,socket", "-o"])
        .arg(scratch.join("trace"))
        .arg(program())
        .arg("diff")
        .envs(project.clock())
        .env("TMPDIR", scratch.join("tmp"))
        .current_dir(project.path());
    assert_contains!(Ran::new(strace.output().unwrap()).ok().stdout, "2s → 1s");

    let trace = scratch.read("trace");
    assert_contains!(trace, "server.crt");
    for part in ["_sk\"", ".key\"", "socket(", "/spy\"", "hooks/"] {
        let lines: Vec<_> = trace.lines().filter(|line| line.contains(part)).collect();
        assert!(lines.is_empty(), "{lines:#?}");
    }
    assert_eq!(project.state(), before);
    assert!(scratch.tree("tmp").is_empty());
}
