//! BASE as a git revision.

use crate::support::{Project, Ran, program, stdout_of, write_program};
use sha2::{Digest, Sha256};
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

/// A repository with a small project in `net/`, which is committed.
fn small_repository(init_options: &str) -> Project {
    let repository = Project::empty();
    repository.ok(&format!(
        "init net --org Org1 --peers 1 --orderers 1{init_options}"
    ));
    git(&repository, "init -b main");
    repository.ok("render -C net --secrets omit");
    commit(&repository);
    repository
}

/// Runs the first command that the help of a report suggests.
fn follow_help(project: &Project, report: &str) {
    let (_, help) = report.split_once("help: ").unwrap();
    let command = help.split('`').nth(1).unwrap();
    git(project, command.strip_prefix("git ").unwrap());
}

#[test]
#[ignore = "needs git"]
fn only_the_files_of_the_project_are_read_with_git() {
    let repository = small_repository("");
    repository.write("net/docs/a.txt", "inside");
    repository.write("app/a.txt", "outside");
    commit(&repository);
    // A clone fails only for the objects that are read.
    for file in ["net/docs/a.txt", "app/a.txt", "app"] {
        let id = git(&repository, &format!("rev-parse HEAD:{file}"));
        let (dir, name) = id.trim().split_at(2);
        repository.remove(&format!(".git/objects/{dir}/{name}"));
    }
    assert_contains!(repository.stdout("diff -C net"), "nothing needs");
}

#[test]
#[ignore = "needs git"]
fn each_sample_equals_its_commit_with_git() {
    for name in ["chaincode", "docker", "kafka", "production", "parties/mill"] {
        let project = Project::other_sample_with_stores(name);
        git(&project, "init");
        commit(&project);
        let report = project.stdout("diff --accept pipe");
        assert_contains!(report, "healthy\n\nnothing needs");
    }
}

#[test]
#[ignore = "needs git"]
fn base_follows_its_own_links_and_has_the_files_that_options_name_with_git() {
    let repository = small_repository("");
    let link = |target: &str| {
        let _ = std::fs::remove_file(repository.join("prod.yaml"));
        std::os::unix::fs::symlink(target, repository.join("prod.yaml")).unwrap();
    };
    repository.write("sizes/large.yaml", "orderer: {storage: {size: 50Gi}}");
    repository.write("sizes/small.yaml", "orderer: {storage: {size: 20Gi}}");
    repository.write("own.secret.yaml", "orderer: {logSpec: debug}");
    link("sizes/large.yaml");
    git(&repository, "add --force own.secret.yaml");
    commit(&repository);

    let command = "diff -C net -f prod.yaml -f own.secret.yaml";
    assert_contains!(repository.stdout(command), "healthy\n\nnothing needs");
    link("sizes/small.yaml");
    assert_contains!(
        repository.fabkube(command).wrong().stdout,
        "cannot shrink from 50Gi to 20Gi"
    );
}

#[test]
#[ignore = "needs git"]
fn a_pointer_of_lfs_stands_for_the_file_with_its_hash_with_git() {
    const FILE: &str = "net/chaincode/library.jar";
    let repository = small_repository(" --sample go");
    let digest = hex::encode(Sha256::digest("content"));
    repository.write(
        FILE,
        &format!("version https://git-lfs.github.com/spec/v1\noid sha256:{digest}\nsize 7\n"),
    );
    commit(&repository);

    repository.write(FILE, "content");
    assert_contains!(repository.stdout("diff -C net"), "nothing needs");
    repository.write(FILE, "changed");
    let ran = repository.fabkube("diff -C net");
    assert_eq!(ran.code, 2, "{ran:?}");
    assert_contains!(ran.stdout, "library.jar` is in Git LFS");
}

#[test]
#[ignore = "needs git"]
fn the_help_for_a_partial_clone_works_with_git() {
    let repository = small_repository("");
    repository.append("net/values.yaml", "orderer: {logSpec: debug}\n");
    commit(&repository);
    git(&repository, "config uploadpack.allowFilter true");
    let clone = Project::empty();
    let url = format!("file://{}", repository.path().display());
    git(&clone, &format!("clone --filter=blob:none {url} ."));

    let report = clone.fabkube("diff -C net HEAD~").stdout;
    assert_contains!(report, "lacks its version of `net/values.yaml`");
    follow_help(&clone, &report);
    assert_contains!(clone.stdout("diff -C net HEAD~"), "→ debug");
}

#[test]
#[ignore = "needs git"]
fn the_help_for_a_shallow_submodule_works_with_git() {
    let repository = repository();
    repository.write("code/more.go", "package main\n");
    git(&repository, "-C code add --all");
    git(&repository, "-C code commit -m more");
    let url = |dir: &str| format!("file://{}", repository.join(dir).display());
    git(
        &repository,
        &format!("config -f .gitmodules submodule.code.url {}", url("code")),
    );
    commit(&repository);
    let clone = Project::empty();
    git(
        &clone,
        &format!(
            "clone --recurse-submodules --shallow-submodules {} .",
            url("")
        ),
    );

    let report = clone.fabkube("diff -C network HEAD~").stdout;
    assert_contains!(report, "lacks its commit");
    follow_help(&clone, &report);
    assert_contains!(clone.stdout("diff -C network HEAD~"), "+ build image");
}

#[test]
#[ignore = "needs git"]
fn a_foreign_owner_and_a_missing_temporary_folder_have_their_helps_with_git() {
    let repository = small_repository("");
    for (variable, value, help) in [
        (
            "GIT_TEST_ASSUME_DIFFERENT_OWNER",
            "1",
            "--add safe.directory",
        ),
        ("TMPDIR", "missing", "set `TMPDIR`"),
        ("PATH", "missing", "install git"),
    ] {
        let mut command = repository.command();
        command.args(["diff", "-C", "net"]).env(variable, value);
        // The settings of a user can trust all folders.
        command
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .env("GIT_CONFIG_NOSYSTEM", "1");
        let ran = Ran::new(command.output().unwrap());
        assert_eq!(ran.code, 2, "{ran:?}");
        assert_contains!(ran.stdout, help);
    }
}

#[test]
#[ignore = "needs git"]
fn a_clean_tree_has_no_change_and_no_new_warning_with_git() {
    let project = Project::empty();
    project.ok("init --peers 1 --orderers 1 --chaincode assets=assets:1.0");
    // Peers that use Docker build these sources, although the chaincode has an image.
    project.write("chaincode/assets/package.json", "{}\n");
    project.append(
        "values.yaml",
        "orgs: {Org2: {chaincode: {runtime: dind}}}\n",
    );
    project.write("environments/prod.yaml", "{}\n");
    git(&project, "init -b main");
    project.ok("render");
    commit(&project);

    let report = project.stdout("diff --accept pipe -o json");
    assert_contains!(report, r#""verdict": "none""#);
}

#[test]
#[ignore = "needs git"]
fn a_values_file_that_git_ignores_is_not_quoted_with_git() {
    let project = Project::empty();
    project.ok("init --peers 1 --orderers 1");
    project.write(".gitignore", "/values.yaml\n");
    project.remove("values.yaml");
    git(&project, "init -b main");
    project.ok("render");
    commit(&project);

    let secret = "peer: {extraEnv: [{name: TOKEN, value: hunter2hunter2}]}\n";
    project.write("values.yaml", secret);
    let report = project.fabkube("diff").stdout;
    assert_contains!(report, "TOKEN");
    assert_lacks!(report, "hunter2");
}
