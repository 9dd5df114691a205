//! Two branches change a project, and git merges them.

use crate::support::{Project, Ran, without_lines};
use std::process::Command;

const LOCK: &str = "fabkube.lock";
const RENDER: &str = "render --secrets omit --output-dir out";

pub fn git(project: &Project, line: &str) -> Ran {
    let mut command = Command::new("git");
    command
        .current_dir(project.path())
        .env("GIT_CONFIG_GLOBAL", "/dev/null");
    command.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]);
    Ran::new(command.args(line.split(' ')).output().unwrap())
}

fn project() -> Project {
    let project = Project::empty();
    project.ok("init . --orderers 1 --peers 1 --chaincode assets=assets:1.0");
    project
}

fn save(project: &Project) {
    project.ok(RENDER);
    git(project, "add -A").ok();
    git(project, "commit -qm change").ok();
}

/// Edits the branches `north` and `south`, and stays on the second.
fn branch(project: &Project, edit: impl Fn(&Project, &str)) {
    git(project, "init -qb main").ok();
    save(project);
    for name in ["north", "south"] {
        git(project, &format!("switch -qc {name} main")).ok();
        edit(project, name);
        save(project);
    }
}

/// Merges `north`, and keeps the lines of both sides in the user's files.
fn merge(project: &Project, command: &str) {
    project.write(".git/info/attributes", "/*.yaml merge=union\n");
    git(project, &format!("{command} north"));
}

fn resolve(project: &Project) -> String {
    let said = project.ok(RENDER).stderr;
    project.ok("render --frozen --secrets omit");
    assert_eq!(git(project, "grep -l ^<<<<<<<").stdout, "");
    said
}

fn add_channel(project: &Project, name: &str) {
    let new = format!("\n  channels:\n    - {{name: {name}, profile: mychannel}}");
    project.replace("network.yaml", "\n  channels:", &new);
}

fn add_chaincode(project: &Project, name: &str) {
    let new = format!(
        "\n  chaincodes:\n    - {{name: {name}, version: '1', image: 'a:1', channels: [mychannel]}}"
    );
    project.replace("network.yaml", "\n  chaincodes:", &new);
}

fn add_org(project: &Project, name: &str) {
    let org = format!(
        "  - {{Name: {name}, Domain: {name}.org, EnableNodeOUs: true, Template: {{Count: 1}}}}\n"
    );
    project.append("crypto-config.yaml", &org);
    let org = format!(
        "\nOrganizations:\n  - {{Name: {name}, ID: {name}, MSPDir: crypto-config/peerOrganizations/{name}.org/msp}}"
    );
    project.replace("configtx.yaml", "\nOrganizations:", &org);
}

fn add_peer(project: &Project, name: &str) {
    project.append("crypto-config.yaml", &format!("      - Hostname: {name}\n"));
}

fn with_specs() -> Project {
    let project = project();
    project.append("crypto-config.yaml", "    Specs:\n      - Hostname: old\n");
    project
}

/// `check` prints its problems to stdout, and other commands to stderr.
fn errors(project: &Project, line: &str) -> String {
    let ran = project.fabkube(line).wrong();
    ran.stdout + &ran.stderr
}

fn conflict(ours: &str, theirs: &str) -> String {
    format!("<<<<<<< HEAD\n{ours}=======\n{theirs}>>>>>>> north\n")
}

#[test]
#[ignore = "needs git"]
fn two_channels_and_chaincodes_merge_in_every_style_with_git() {
    let project = project();
    // Git would make one conflict of two that are close, and its union would repeat a key.
    project.replace(
        "network.yaml",
        "\n  chaincodes:",
        "\n# a\n# b\n# c\n# d\n  chaincodes:",
    );
    branch(&project, |project, name| {
        add_channel(project, name);
        add_chaincode(project, name);
    });
    let mut locks = Vec::new();
    for how in ["merge merge", "diff3 merge", "zdiff3 rebase"] {
        merge(&project, &format!("-c merge.conflictStyle={how}"));
        if locks.is_empty() {
            for file in [LOCK, "out/kustomization.yaml"] {
                project.write(file, &project.read(file).replace('\n', "\r\n"));
            }
            for line in ["check", "render --frozen", &format!("{RENDER} --check")] {
                assert_contains!(
                    errors(&project, line),
                    "`fabkube.lock` has a merge conflict"
                );
            }
        }
        resolve(&project);
        for name in ["north", "south"] {
            git(
                &project,
                &format!("diff --quiet {name} -- channel-artifacts/{name}.block"),
            )
            .ok();
            assert_contains!(project.read(LOCK), &format!("org2-cc-{name}"));
        }
        locks.push(project.read(LOCK));
        git(&project, "reset --hard").ok();
    }
    assert!(locks.iter().all(|lock| *lock == locks[0]));
}

#[test]
#[ignore = "needs git"]
fn two_orgs_merge_with_git() {
    let project = project();
    branch(&project, add_org);
    merge(&project, "merge");
    resolve(&project);
}

#[test]
#[ignore = "needs git"]
fn two_peers_get_different_node_ports_with_git() {
    let project = with_specs();
    project.append(
        "values.yaml",
        "peer: {expose: {type: nodePort, host: 192.0.2.1}}\n",
    );
    branch(&project, add_peer);
    merge(&project, "merge");
    assert_contains!(resolve(&project), "FK1058");
    // Git leaves no markers if the lines are far apart.
    project.replace(LOCK, ": 30004", ": 30003");
    assert_contains!(errors(&project, "check"), "FK1056");
    assert_contains!(resolve(&project), "FK1058");
    assert_contains!(project.read(LOCK), ": 30004");
}

#[test]
#[ignore = "needs git"]
fn a_removal_merges_with_an_addition_with_git() {
    let project = with_specs();
    add_peer(&project, "kept");
    branch(&project, |project, name| match name {
        "north" => add_peer(project, name),
        _ => project.replace("crypto-config.yaml", "      - Hostname: old\n", ""),
    });
    merge(&project, "merge");
    assert_contains!(project.read(LOCK), "<<<<<<<");
    resolve(&project);
    assert_contains!(project.read(LOCK), ": north\n");
    assert!(!project.read(LOCK).contains(": old\n"));
}

#[test]
#[ignore = "needs git"]
fn the_user_chooses_between_two_cas_and_two_blocks_with_git() {
    let project = project();
    branch(&project, |project, _| {
        // The keys of the other branch would be on a colleague's computer.
        git(
            project,
            "clean -fdxq crypto-config/peerOrganizations/new.org",
        )
        .ok();
        add_org(project, "new");
        add_channel(project, "new");
    });
    git(
        &project,
        "clean -fdxq crypto-config/peerOrganizations/new.org",
    )
    .ok();
    merge(&project, "merge");
    let mut lock = project.read(LOCK);
    let said = project.refusal(RENDER);
    assert_eq!(project.read(LOCK), lock);
    for part in ["two CAs", "two genesis blocks", "in `HEAD`", "in `north`"] {
        assert_contains!(said, part);
    }
    let parts: Vec<_> = said.split('`').collect();
    for words in parts.windows(3) {
        if let Some(line) = words[0].strip_prefix("git ") {
            git(&project, &line.replace("BRANCH", "north")).ok();
        } else if words[2] == "HEAD" {
            lock = without_lines(&lock, words[0]);
        }
    }
    project.write(LOCK, &lock);
    resolve(&project);
    git(
        &project,
        "diff --exit-code north -- fabkube.lock channel-artifacts",
    )
    .ok();
}

#[test]
fn repeated_keys_merge_and_a_finished_replacement_does_not_return() {
    let project = project();
    project.ok("render");
    let lock = project.read(LOCK);
    project.append(LOCK, &lock);
    assert_contains!(errors(&project, "check"), "FK1056");
    project.ok("render");
    assert_eq!(project.read(LOCK), lock);

    let old = "replacing: {a: {former: [b], stage: switch}}\n";
    project.append(LOCK, &conflict(old, ""));
    assert_contains!(project.refusal("render"), "--conflict=diff3");
    project.replace(LOCK, "=======", &format!("||||||| base\n{old}======="));
    project.ok("render");
    assert_eq!(project.read(LOCK), lock);
}

#[test]
fn conflicts_in_the_users_files_are_errors() {
    for file in [
        "configtx.yaml",
        "templates/peer/service.yaml.j2",
        "ORG/ca/ca.org1.example.com-cert.pem",
        "ORG/peers/peer0.org1.example.com/tls/server.crt",
        "ORG/msp/crls/list.pem",
    ] {
        let project = Project::sample_with_stores();
        let file = file.replace("ORG", "crypto-config/peerOrganizations/org1.example.com");
        project.write(&file, &conflict("a\n", "b\n"));
        for line in ["check", "render"] {
            assert_contains!(
                errors(&project, line),
                &format!("{file}` has a merge conflict")
            );
        }
    }
}

#[test]
fn rendering_again_resolves_a_folder() {
    let project = Project::sample_with_stores();
    project.ok(RENDER);
    let before = project.tree("out");
    let stale = "out/fabric/gone.service.yaml";
    project.write(
        stale,
        "---\n# Source: peer/service.yaml.j2\nkind: Service\n",
    );
    for file in [
        stale,
        "out/kustomization.yaml",
        "out/fabric/org1-peer0.service.yaml",
    ] {
        project.write(file, &conflict(&project.read(file), "other\n"));
    }
    assert_contains!(project.refusal(&format!("{RENDER} --check")), "FK1056");
    project.ok(RENDER);
    assert!(project.tree("out") == before);
}
