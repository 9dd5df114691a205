//! `render --new-network`, and the way back.

use crate::support::{Project, copy_tree, read, root, stdout_of, words};
use fabkube_project::test_sampling;
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::process::Command;

const AGAIN: &str = "render --new-network";
const ORG1: &str = "crypto-config/peerOrganizations/org1.example.com";

/// Texts to replace in all YAML files.
type Edit = &'static [(&'static str, &'static str)];

const NAMESPACE: Edit = &[("{name: first,", "{name: second,")];
const DOMAIN: Edit = &[("org1.example.com", "one.example.net")];
const NO_ROLES: Edit = &[
    ("OUs: true", "OUs: false"),
    (".peer'", ".member'"),
    (".client'", ".member'"),
];
const SAN: Edit = &[("Template: {", "Template: {SANS: [more.example.net], ")];

/// A project without keys accepts each of these.
const EDITS: &[Edit] = &[
    NAMESPACE,
    DOMAIN,
    NO_ROLES,
    SAN,
    &[(
        "{name: first, create: true}",
        "{create: true, mode: per-org}",
    )],
    &[("example.com", "example.org")],
    &[("Org1MSP", "OneMSP")],
    &[("Name: Org1\n", "Name: One\n")],
    &[("Name: Orderer\n", "Name: Sorter\n")],
    &[("orderer0", "raft0")],
    &[("mychannel", "trade")],
    &[("Template: {Count: 1", "Template: {Count: 2")],
    &[("Users: {Count: 1", "Users: {Count: 0")],
    &[(
        "    Template:",
        "    CA: {Hostname: root, Country: DE}\n    Template:",
    )],
    &[("300ms", "1s")],
    &[("MAJORITY Endorsement", "ANY Endorsement")],
    &[("V2_5", "V2_0")],
    &[("V2_0", "V1_4_2")],
    &[("7050", "8050")],
    &[("leveldb", "couchdb")],
    &[("peer: {", "peer: {storage: {size: 20Gi}, ")],
    &[(
        "# more",
        "orderer: {expose: {type: nodePort, domain: example.net}}",
    )],
    &[("# more", "addressing: domain")],
    &[("# more", "clusterDomain: cluster.example")],
    &[("# more", "ca: {enabled: true}")],
];

fn small() -> Project {
    let outer = Project::empty();
    outer.ok("init n --org Org1 --orderers 1 --peers 1 --chaincode assets=assets:1.0");
    let project = Project::copy_of(&outer.join("n"));
    let values =
        "namespaces: {name: first, create: true}\npeer: {stateDatabase: leveldb}\n# more\n";
    project.write("values.yaml", values);
    project
}

fn rendered() -> Project {
    let project = small();
    project.ok("render");
    project
}

const FILES: [&str; 4] = [
    "crypto-config.yaml",
    "configtx.yaml",
    "network.yaml",
    "values.yaml",
];

fn make(project: &Project, edit: Edit) {
    for (old, new) in edit {
        assert!(
            FILES.iter().any(|file| project.read(file).contains(old)),
            "{old}"
        );
        for file in FILES {
            project.write(file, &project.read(file).replace(old, new));
        }
    }
}

/// Runs the command that a new network has named, and takes the YAML files of `original`.
fn go_back(project: &Project, said: &str, original: &Project) {
    let command = said
        .split('`')
        .find(|text| text.starts_with("fabkube crypto restore"));
    project.run(&words(command.expect(said))[1..]).ok();
    for file in FILES {
        project.write(file, &original.read(file));
    }
}

fn private_keys(project: &Project, folder: &str) -> BTreeSet<Vec<u8>> {
    project
        .tree(folder)
        .into_values()
        .filter(|bytes| fabkube_fs::key_detection::contains_private_key(bytes))
        .collect()
}

fn fingerprints(lock: &str) -> BTreeSet<String> {
    lock.split_whitespace()
        .filter(|word| word.starts_with("sha256:"))
        .map(str::to_owned)
        .collect()
}

#[test]
fn each_edit_renders_or_needs_only_a_new_network() {
    let original = rendered();
    test_sampling::cases(EDITS, 7).par_iter().for_each(|edit| {
        let project = Project::copy_of(original.path());
        make(&project, edit);
        let plain = project.fabkube("render");
        assert_ne!(plain.code, 2, "{edit:?}: {}", plain.stderr);
        for error in plain
            .stderr
            .split("\n\n")
            .filter(|text| text.starts_with("error["))
        {
            assert!(error.contains(AGAIN), "{edit:?}: {error}");
        }

        let new = project.fabkube(AGAIN);
        assert!(
            new.code == 0 && !new.stderr.contains("[FK03"),
            "{edit:?}: {}",
            new.stderr
        );
        assert!(project.stdout("render --frozen") == new.stdout, "{edit:?}");
    });
}

#[test]
fn only_the_block_and_the_keys_that_do_not_fit_are_replaced() {
    let project = rendered();
    let before = private_keys(&project, ORG1);
    let of_peer = private_keys(&project, &format!("{ORG1}/peers"));
    let block = project.tree("channel-artifacts");
    make(&project, SAN);
    project.ok(AGAIN);
    assert!(&before - &private_keys(&project, ORG1) == of_peer);
    assert!(project.tree("channel-artifacts") != block);
}

#[test]
fn a_replaced_block_is_kept_until_a_new_network_but_no_job_accepts_it() {
    let project = rendered();
    let lock = project.read("fabkube.lock");
    let first = lock
        .lines()
        .find_map(|line| line.trim().strip_prefix("block: "))
        .unwrap();
    project.ok("channel genesis --replace");
    assert!(!project.stdout("render").contains(first));
    assert_contains!(project.read("fabkube.lock"), first);
    project.ok(AGAIN);
    assert_lacks!(project.read("fabkube.lock"), first);
}

#[test]
fn another_namespace_shares_no_ca() {
    let project = small();
    // After this preview, neither the lock file nor the block names the namespace.
    project.ok("render --set addressing=domain");
    let old = fingerprints(&project.read("fabkube.lock"));
    project.ok("render --new-network -n second");
    assert!(fingerprints(&project.read("fabkube.lock")).is_disjoint(&old));
}

#[test]
fn a_remaining_ca_keeps_its_revocations() {
    let project = rendered();
    project.ok("crypto revoke User1@org1.example.com");
    let kept = || ["ca", "msp/crls"].map(|folder| project.tree(&format!("{ORG1}/{folder}")));
    let before = kept();
    make(&project, NO_ROLES);
    project.ok(AGAIN);
    assert!(kept() == before);
    assert!(!project.join(ORG1).join("msp/config.yaml").exists());
}

#[test]
fn the_way_back_gives_the_same_manifests_and_loses_no_key() {
    let original = rendered();
    let project = Project::copy_of(original.path());
    make(&project, NO_ROLES);
    let said = project.stderr(AGAIN);
    // The first new network has kept the CAs, so their keys get into another folder.
    make(&project, DOMAIN);
    make(&project, NAMESPACE);
    project.ok(AGAIN);
    let keys_before = private_keys(&project, "crypto-config");

    go_back(&project, &said, &original);
    assert!(project.stdout("render --frozen") == original.stdout("render"));
    assert!(project.tree(ORG1) == original.tree(ORG1));
    assert!(private_keys(&project, "crypto-config") == keys_before);
}

#[test]
fn check_says_when_git_has_gone_back_to_replaced_keys() {
    let project = rendered();
    let before = tempfile::tempdir().unwrap();
    copy_tree(project.path(), before.path());
    make(&project, NAMESPACE);
    project.ok(AGAIN);
    project.ok("check --deny-warnings");

    // Git restores everything but the keys.
    let mut remove_keys = Command::new("find");
    remove_keys.arg(before.path());
    stdout_of(remove_keys.args(words("( -name *_sk -o -name *.key ) -delete")));
    copy_tree(before.path(), project.path());
    assert_contains!(project.fabkube("check").ok().stdout, "FK0386");
    project.ok("crypto verify");
    project.ok("check --deny-warnings");
}

#[test]
#[ignore = "needs git"]
fn old_sealed_keys_stay_unused_until_git_goes_back_with_git() {
    let project = small();
    let git = |line: &str| {
        stdout_of(
            Command::new("git")
                .args(words(line))
                .current_dir(project.path()),
        )
    };
    let age = root().join("tests/fixtures/age");
    let [public, identity] = ["owner.pub", "owner.txt"].map(|name| read(&age.join(name)));
    let home = Project::empty();
    home.write("identity", &identity);
    let seal = || project.run(&["crypto", "seal", "--to", public.trim()]).ok();
    project.ok("render");
    seal();
    let old = project.stdout("render");
    let sealed = project.tree("crypto-config/sealed");
    git("init");
    git("add .");

    make(&project, NAMESPACE);
    project.ok(AGAIN);
    assert_lacks!(seal().stderr, "warning[");
    // Sealing has pinned the new blocks, so this render protects the volumes.
    let new = project.stdout("render");
    project.ok(&format!(
        "crypto unseal -i {}",
        home.join("identity").display()
    ));
    assert!(project.stdout("render --frozen") == new);
    let now = project.tree("crypto-config/sealed");
    assert!(sealed.keys().all(|file| now.contains_key(file)));
    assert_lacks!(git("status --porcelain -uall"), "replaced-");

    git("checkout .");
    assert!(project.stdout("render --frozen") == old);
}

#[test]
fn a_failed_or_refused_run_writes_nothing() {
    let project = rendered();
    make(&project, NAMESPACE);
    let before = project.state();
    for options in ["-s Nothing/*", "--frozen", "--check --output-dir out"] {
        assert_ne!(project.fabkube(&format!("{AGAIN} {options}")).code, 0);
        assert_eq!(project.state(), before, "{options}");
    }
}

#[test]
fn an_interrupted_run_is_finished_by_the_next() {
    let original = rendered();
    let project = Project::copy_of(original.path());
    make(&project, NAMESPACE);
    // This link stops the run after it has saved the keys, and before the blocks.
    let obstacle = project.join("channel-artifacts/.fabkube-new");
    std::os::unix::fs::symlink("mychannel.block", &obstacle).unwrap();
    assert_ne!(project.fabkube(AGAIN).code, 0);
    assert!(project.tree(ORG1) != original.tree(ORG1));
    std::fs::remove_file(obstacle).unwrap();

    go_back(&project, &project.stderr(AGAIN), &original);
    assert!(project.stdout("render --frozen") == original.stdout("render"));
}

#[test]
fn a_clone_without_private_keys_gets_its_own() {
    // It has only certificates from cryptogen.
    let project = Project::copy_of(&root().join("tests/fixtures/raft-two-orgs"));
    assert_contains!(project.refusal("render"), "if the keys are lost");
    project.ok("render --new-network --secrets omit");
    project.ok("render --frozen");
}

#[test]
fn partners_keep_their_certificates_and_blocks() {
    let project = Project::other_sample_with_stores("parties/mill");
    let blocks = project.tree("channel-artifacts");
    assert_contains!(project.stderr(AGAIN), "other companies share it");
    assert!(project.tree("channel-artifacts") == blocks);
    project.ok("render --frozen");

    let without_blocks = "crypto generate --new-network";
    project.ok(without_blocks);
    assert!(project.tree("channel-artifacts").is_empty());
    assert_contains!(project.refusal(AGAIN), without_blocks);
}
