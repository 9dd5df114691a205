//! The first keys of a project: git ignores them, and CI does not generate keys that it will lose.

use super::merges::git;
use crate::support::{Project, Ran, words};

fn small() -> Project {
    let project = Project::empty();
    project.ok("init --org Org1 --peers 1 --orderers 1");
    project
}

/// A repository with only the files of `init`.
fn committed() -> Project {
    let project = small();
    for line in ["init -q", "add -A", "commit -qm files"] {
        git(&project, line).ok();
    }
    project
}

fn in_ci(project: &Project, line: &str) -> Ran {
    let mut command = project.command();
    command.args(words(line)).env("CI", "true");
    Ran::new(command.env("KUBECONFIG", "nowhere").output().unwrap())
}

#[test]
#[ignore = "needs git"]
fn ci_neither_deploys_nor_saves_keys_that_it_would_lose_with_git() {
    let project = committed();
    let before = project.state();
    for review in [
        "check",
        "render --secrets redact",
        "render --secrets omit",
        "render -s StatefulSet/*",
    ] {
        assert_ne!(in_ci(&project, review).ok().stdout, "");
    }
    for command in [
        "render",
        "render -s Secret/*",
        "render --secrets only",
        "render --output-dir out",
        "apply --yes",
        "crypto generate",
        "channel genesis",
        "export --same-cluster",
    ] {
        let refused = in_ci(&project, command).wrong();
        assert_contains!(refused.stderr, "FK1077");
        assert_eq!(refused.stdout, "");
    }
    assert_eq!(project.state(), before);

    let first = in_ci(&project, "render --new-network").ok().stdout;
    assert_eq!(in_ci(&project, "render").ok().stdout, first);
}

#[test]
#[ignore = "needs git"]
fn a_service_is_detected_unless_ci_is_false_with_git() {
    let project = committed();
    let generate = |variables: &[(&str, &str)]| {
        let output = project
            .command()
            .args(["crypto", "generate"])
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .envs(variables.iter().copied())
            .output();
        Ran::new(output.unwrap())
    };

    let azure = ("TF_BUILD", "True");
    let jenkins = ("JENKINS_URL", "https://ci.example.com/");
    assert_contains!(generate(&[azure]).wrong().stderr, "FK1077");
    assert_contains!(generate(&[jenkins, ("CI", "")]).wrong().stderr, "FK1077");
    generate(&[azure, ("CI", "false")]).ok();
}

#[test]
#[ignore = "needs git"]
fn ci_generates_keys_for_a_disposable_project_with_git() {
    let ignored = committed();
    ignored.append(
        ".gitignore",
        "fabkube.lock\ncrypto-config\nchannel-artifacts\n",
    );
    let said = in_ci(&ignored, "render").ok().stderr;
    assert_contains!(said, "note[FK1078]");
    assert_lacks!(said, "commit");

    let just_written = small();
    git(&just_written, "init -q").ok();
    assert_lacks!(in_ci(&just_written, "render").ok().stderr, "[FK");
}

/// A project with keys, but without any rules for git, as cryptogen leaves it.
fn with_foreign_keys() -> Project {
    let project = small();
    project.ok("crypto generate");
    for file in [".gitignore", "crypto-config/.gitignore", "fabkube.lock"] {
        project.remove(file);
    }
    project
}

#[test]
#[ignore = "needs git"]
fn git_ignores_the_keys_of_cryptogen_after_a_render_with_git() {
    for is_repository in [false, true] {
        let project = with_foreign_keys();
        if is_repository {
            git(&project, "init -q").ok();
        }
        let said = project.stderr("render --deny-warnings");
        assert_contains!(said, "git ignores the private keys");

        git(&project, "init -q").ok();
        git(&project, "add -A").ok();
        git(&project, "grep --cached PRIVATE.KEY").wrong();
    }
}

#[test]
fn an_ignore_file_that_misses_keys_stays_and_is_reported() {
    let project = with_foreign_keys();
    project.write("crypto-config/.gitignore", "*.tmp\n");
    let said = project.stderr("render");
    assert_contains!(said, "warning[FK0604]");
    assert_lacks!(said, "git ignores the private keys");
    assert_eq!(project.read("crypto-config/.gitignore"), "*.tmp\n");
}

const CA: &str = "crypto-config/peerOrganizations/org1.example.com/ca";

#[test]
#[ignore = "needs git"]
fn a_key_with_an_unusual_name_stays_out_of_commits_with_git() {
    for is_repository in [false, true] {
        let project = with_foreign_keys();
        project.write(
            &format!("{CA}/[own] key.pem"),
            &project.read(&format!("{CA}/priv_sk")),
        );
        project.remove(&format!("{CA}/priv_sk"));
        if is_repository {
            git(&project, "init -q").ok();
        }
        project.ok("render --deny-warnings");
        let rules = project.read("crypto-config/.gitignore");
        project.ok("render --deny-warnings");
        assert_eq!(project.read("crypto-config/.gitignore"), rules);

        git(&project, "init -q").ok();
        git(&project, "add -A").ok();
        git(&project, "grep --cached PRIVATE.KEY").wrong();
    }
}

/// Runs `fabkube LINE > FILE`.
fn redirected(project: &Project, line: &str, file: &std::path::Path) -> Ran {
    let file = std::fs::File::create(file).unwrap();
    Ran::new(
        project
            .command()
            .args(words(line))
            .stdout(file)
            .output()
            .unwrap(),
    )
}

#[test]
#[ignore = "needs git"]
fn redirected_secrets_are_private_and_ignored_with_git() {
    use std::os::unix::fs::PermissionsExt as _;

    let project = committed();
    let file = project.join("all.yaml");
    let is_committed = || {
        git(&project, "add -A").ok();
        git(&project, "ls-files").ok().stdout.contains("all.yaml")
    };
    for line in ["render", "render --secrets store"] {
        assert_lacks!(redirected(&project, line, &file).ok().stderr, "FK1114");
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0);
        assert!(!is_committed());
    }

    redirected(&project, "render --secrets redact", &file).ok();
    assert!(is_committed());
    let said = redirected(&project, "render", &file).wrong().stderr;
    assert_contains!(said, "--secrets redact");
    assert_eq!(project.read("all.yaml"), "");

    project.write(".gitignore", "!*.yaml\n");
    let said = redirected(&project, "render", &project.join("other.yaml"))
        .wrong()
        .stderr;
    assert_contains!(said, "FK1022");

    let elsewhere = Project::empty();
    let said = redirected(&project, "render", &elsewhere.join("all.yaml"))
        .ok()
        .stderr;
    assert_contains!(said, "FK1114");
}

#[test]
#[ignore = "needs git"]
fn redirected_secrets_stay_out_of_a_later_or_another_repository_with_git() {
    use std::os::unix::fs::PermissionsExt as _;

    let project = small();
    let other = committed();
    for folder in [&project, &other] {
        let file = folder.join("all.yaml");
        assert_lacks!(redirected(&project, "render", &file).ok().stderr, "FK1114");
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0);
    }
    redirected(&project, "render --frozen", &project.join("all.yaml")).ok();
    assert_count!(project.read(".gitignore"), "/all.yaml", 1);

    git(&project, "init -q").ok();
    for repository in [&project, &other] {
        git(repository, "add -A").ok();
        assert_lacks!(git(repository, "ls-files").ok().stdout, "all.yaml");
    }
}

#[test]
#[ignore = "needs git"]
fn another_work_tree_keeps_the_rule_for_redirected_secrets_with_git() {
    let project = committed();
    redirected(&project, "render", &project.join("all.yaml")).ok();
    for line in ["add -A", "commit -qm keys", "worktree add -q review"] {
        git(&project, line).ok();
    }
    let line = "render -C review --secrets redact";
    redirected(&project, line, &project.join("review/all.yaml")).ok();
    git(&project, "check-ignore all.yaml").ok();
}

#[test]
#[ignore = "needs git"]
fn redirected_secrets_beside_the_project_stay_out_of_a_later_repository_with_git() {
    let team = Project::empty();
    team.ok("init fabric/net --org Org1 --peers 1 --orderers 1");
    team.write(".gitignore", "*.log");
    for _ in 0..2 {
        let ran = redirected(&team, "render -C fabric/net", &team.join("all.yaml")).ok();
        assert_lacks!(ran.stderr, "FK1114");
    }
    assert!(team.read(".gitignore").starts_with("*.log\n"));
    assert_count!(team.read(".gitignore"), "/all.yaml", 1);

    git(&team, "init -q").ok();
    git(&team, "check-ignore all.yaml").ok();
}

#[test]
fn check_fails_for_a_copy_of_the_secrets() {
    let project = small();
    let manifests = project.stdout("render");
    let utf16: Vec<u8> = format!("\u{feff}{manifests}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    std::fs::write(project.join("powershell.txt"), utf16).unwrap();
    project.write("out/all.yaml", &manifests);
    project.write("store", &project.stdout("render --secrets store"));
    project.write("redacted.yaml", &project.stdout("render --secrets redact"));

    let said = project.fabkube("check").wrong().stdout;
    assert_contains!(said, "error[FK1323]");
    assert_contains!(said, "of 3 files\n  --> out/all.yaml:");
    assert_lacks!(said, "redacted.yaml");

    project.write(".gitignore", "out/\n*.txt\nstore\n");
    assert_contains!(project.stdout("check"), "no problems");
}

#[test]
#[ignore = "needs git"]
fn check_fails_for_tracked_secrets_although_a_rule_matches_them_with_git() {
    let project = committed();
    project.write("all.yaml", &project.stdout("render"));
    git(&project, "add -A").ok();
    project.write(".gitignore", "all.yaml\n");
    assert_contains!(project.fabkube("check").wrong().stdout, "all.yaml:");

    git(&project, "rm -q --cached all.yaml").ok();
    assert_lacks!(project.stdout("check"), "FK1323");
}
