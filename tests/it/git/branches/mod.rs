//! Git moves certificates between branches, and leaves private keys where they are.

mod guards;
mod histories;

use crate::support::{Project, Ran, read, root, words};
use fabkube_fs::key_detection::{contains_key_for_certificate, contains_private_key};
use std::collections::BTreeSet;
use std::process::Command;

const ORG: &str = "crypto-config/peerOrganizations/org1.example.com";
const NEW_KEYS: &str = "crypto renew --new-key --org Org1";
const CHECK: &str = "check --deny-warnings";

/// A user's own `crypto-config/.gitignore`, which git tracks because it does not list itself.
const OWN_RULES: &str = "*_sk\n*.key\n*-key.pem\n.fabkube-*\n";

fn try_git(project: &Project, line: &str) -> Ran {
    let mut git = Command::new("git");
    git.env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap())
        .env("GIT_EDITOR", "true");
    git.args(words(
        "-c user.name=A -c user.email=a@example.com -c maintenance.auto=false",
    ));
    Ran::new(
        git.args(words(line))
            .current_dir(project.path())
            .output()
            .unwrap(),
    )
}

#[track_caller]
fn git(project: &Project, line: &str) -> String {
    try_git(project, line).ok().stdout
}

fn commit(project: &Project) {
    git(project, "add -A");
    git(project, "commit -q --allow-empty -m edit");
}

fn clone(project: &Project) -> Project {
    let clone = Project::empty();
    git(&clone, &format!("clone -qs {} .", project.path().display()));
    clone
}

/// The smallest network, without keys and without the `.gitignore` of `init`.
fn repository() -> Project {
    let project = Project::empty();
    project.ok("init --org Org1 --peers 1 --orderers 1 --database leveldb");
    project.remove(".gitignore");
    git(&project, "init -qb main");
    commit(&project);
    git(&project, "tag start");
    project
}

fn seal(project: &Project, deployer: &str) -> Ran {
    let [owner, deployer] = ["owner", deployer]
        .map(|name| read(&root().join(format!("tests/fixtures/age/{name}.pub"))));
    project.run(&["crypto", "seal", "--to", &owner, "--deployer", &deployer])
}

fn unseal(project: &Project, identity: &str) -> Ran {
    let file = root().join("tests/fixtures/age").join(identity);
    project.run(&["crypto", "unseal", "-i", file.to_str().unwrap()])
}

/// Renders, seals and commits. Returns the manifests.
fn save(project: &Project) -> String {
    project.ok("render");
    seal(project, "ci").ok();
    commit(project);
    project.stdout("render --frozen")
}

fn add_peer(project: &Project) {
    project.replace(
        "crypto-config.yaml",
        "Template: {Count: 1}",
        "Template: {Count: 2}",
    );
}

fn keys(project: &Project) -> BTreeSet<Vec<u8>> {
    project
        .tree("crypto-config")
        .into_values()
        .filter(|file| contains_private_key(file))
        .collect()
}

#[track_caller]
fn assert_keys_are_ignored(project: &Project) {
    for file in git(project, "ls-files --cached --others --exclude-standard").lines() {
        let bytes = std::fs::read(project.join(file)).unwrap_or_default();
        assert!(
            !contains_private_key(&bytes) && !file.ends_with(".secret.yaml"),
            "git takes {file}"
        );
    }
}

#[test]
#[ignore = "needs git"]
fn generated_and_unsealed_keys_are_ignored_in_every_commit_with_git() {
    for has_own_rules in [false, true] {
        let project = repository();
        if has_own_rules {
            project.write("crypto-config/.gitignore", OWN_RULES);
        }
        save(&project);
        let colleague = clone(&project);
        let tree = Project::empty();
        git(
            &colleague,
            &format!("worktree add -d {}", tree.path().display()),
        );
        unseal(&tree, "owner.txt").ok();
        for project in [&project, &tree] {
            git(project, "switch -d start");
            assert_keys_are_ignored(project);
        }
    }
}

#[test]
#[ignore = "needs git"]
fn existing_keys_of_an_environment_are_ignored_in_every_commit_with_git() {
    for has_own_rules in [false, true] {
        let project = repository();
        project.write("environments/prod/values.yaml", "{}\n");
        project.ok("render -e prod --output-dir out");
        project.remove(".git/info/exclude");
        if has_own_rules {
            project.write("environments/prod/crypto-config/.gitignore", OWN_RULES);
            project.ok("render -e prod");
        }
        commit(&project);
        git(&project, "switch -d start");
        assert_keys_are_ignored(&project);
    }
}

#[test]
#[ignore = "needs git"]
fn an_abandoned_branch_keeps_its_keys_to_itself_with_git() {
    // From `start`, each branch also has its own CAs and its own key for backups.
    for base in ["main", "start"] {
        let project = repository();
        save(&project);
        let secrets = ["early", "late"].map(|branch| {
            git(&project, &format!("switch -c {branch} {base}"));
            assert_contains!(project.stdout(CHECK), "no problems");
            add_peer(&project);
            save(&project);
            project.read(&format!(
                "{ORG}/peers/peer1.org1.example.com/tls/server.key"
            ))
        });
        assert!(secrets[0] != secrets[1]);
        git(&project, "switch early");
        project.ok("render --frozen --deny-warnings");
        assert_contains!(seal(&project, "ci").ok().stderr, "sealed 0 keys");
    }
}

#[test]
#[ignore = "needs git"]
fn each_branch_renders_with_its_own_keys_with_git() {
    let project = repository();
    let mut branches = vec![("main", save(&project))];
    let new_ca = "crypto renew --new-key --ca ca.org1.example.com";
    for (branch, command) in [("one", NEW_KEYS), ("two", NEW_KEYS), ("ca", new_ca)] {
        git(&project, &format!("switch -c {branch} main"));
        project.ok(command);
        branches.push((branch, save(&project)));
    }
    let before = keys(&project);
    let colleague = clone(&project);
    for (branch, manifests) in branches {
        git(&project, &format!("switch {branch}"));
        assert!(project.stdout("render --frozen") == manifests, "{branch}");
        assert_eq!(git(&project, "status --short"), "");
        git(&colleague, &format!("switch {branch}"));
        unseal(&colleague, "ci.txt").ok();
        assert!(colleague.stdout("render --frozen") == manifests, "{branch}");

        // Applications take the first file of each folder.
        let msp = format!("{ORG}/users/Admin@org1.example.com/msp");
        let [keys, certificates] = ["keystore", "signcerts"].map(|dir| {
            project
                .tree(&format!("{msp}/{dir}"))
                .into_values()
                .collect::<Vec<_>>()
        });
        assert!(keys.len() == 1 && contains_key_for_certificate(&keys[0], &certificates[0]));
    }
    assert!(keys(&project) == before);

    git(&project, "switch one");
    git(&project, &format!("checkout main {ORG}/peers"));
    assert_contains!(project.refusal("render --frozen"), "FK0370");
}

#[test]
#[ignore = "needs git"]
fn a_clone_finds_what_a_deployer_would_lack_with_git() {
    let project = repository();
    let finds = |code: &str| {
        commit(&project);
        assert_contains!(clone(&project).fabkube(CHECK).wrong().stdout, code);
    };
    save(&project);
    git(&project, "switch -c recipient");
    seal(&project, "ssh").ok();
    commit(&project);
    git(&project, "switch main");
    add_peer(&project);
    finds("FK1051");
    project.ok("render");
    finds("FK0375");
    save(&project);
    git(&project, "merge recipient");
    finds("FK1050");

    let public = project.read("crypto-config/backup.pub");
    project.ok(NEW_KEYS);
    seal(&project, "ssh").ok();
    project.write("crypto-config/backup.pub", &public);
    finds("FK1053");
    project
        .run(&["backup", "trust", public.lines().last().unwrap()])
        .ok();
    project.ok(CHECK);

    project.append("values.yaml", "ca: {enabled: true}\n");
    project.ok("render");
    seal(&project, "ssh").ok();
    finds("FK1052");
}
