//! The list of recipients: who gets new keys, and what a pull request can do to it.

use super::seal::{clone, committed, fixture, public, pull, run_as, sealed_file, unseal};
use crate::git::merges::git;
use crate::support::{Project, Ran, program};
use std::io::Write;
use std::process::{Command, Stdio};

const LIST: &str = "crypto-config/sealed/recipients";
const ORG: &str = "crypto-config/peerOrganizations/org1.example.com";
const NEW_CA: &str = "crypto renew --new-key --ca ca.org1.example.com";

/// A clone of a small network whose owners are `owner.txt` and `ssh`.
pub fn team() -> Project {
    team_with_orderers(1)
}

fn team_with_orderers(count: u8) -> Project {
    let project = Project::empty();
    project.ok(&format!("init --org Org1 --peers 1 --orderers {count}"));
    let values = "network: {name: trade}\ncertificates: {lifetime: 365d}\n";
    project.write("values.yaml", values);
    project.ok("render");
    seal_for(&project, "--to owner.pub ssh.pub").ok();
    project.ok("generate");
    clone(&project)
}

/// The words of a line, with the keys of the fixtures in place of names such as `ci.pub`.
pub fn seal_for(project: &Project, options: &str) -> Ran {
    let mut command = project.command();
    command.env("FABKUBE_IDENTITY", fixture("owner.txt"));
    let options = options.split(' ').map(|word| {
        word.strip_suffix(".pub")
            .map_or(word.to_owned(), |name| public(name).trim().to_owned())
    });
    Ran::new(
        command
            .args(["crypto", "seal"])
            .args(options)
            .output()
            .unwrap(),
    )
}

pub fn as_owner(project: &Project, line: &str) -> Ran {
    run_as(project, &fixture("owner.txt"), line)
}

/// Runs fabkube as the owner in a terminal, and answers its question. Returns the screen.
fn answering(project: &Project, line: &str, answer: &str) -> Ran {
    let mut child = Command::new("script")
        .args(["--quiet", "--return", "--command"])
        .arg(format!("'{}' {line}", program().display()))
        .arg("/dev/null")
        .current_dir(project.path())
        .envs(project.clock())
        .env("CI", "false")
        .env("FABKUBE_IDENTITY", fixture("owner.txt"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut keyboard = child.stdin.take().unwrap();
    writeln!(keyboard, "{answer}").unwrap();
    Ran::new(child.wait_with_output().unwrap())
}

pub fn add_peer(project: &Project) {
    project.replace(
        "crypto-config.yaml",
        "Template: {Count: 1}",
        "Template: {Count: 2}",
    );
}

/// The private keys that an identity can get from the committed files.
fn keys_of(project: &Project, identity: &str) -> Vec<Vec<u8>> {
    let clone = clone(project);
    unseal(&clone, identity);
    let mut files: Vec<_> = clone.tree("").into_values().collect();
    files.retain(|bytes| fabkube_fs::key_detection::contains_private_key(bytes));
    files
}

/// Asserts that no command seals anything, and that none offers the list for a confirmation.
#[track_caller]
fn assert_seals_nothing(project: &Project) {
    let project = clone(project);
    add_peer(&project);
    let before = committed(&project);
    for line in ["generate", "crypto seal", "generate --check"] {
        let report = as_owner(&project, line).wrong().stderr;
        assert_lacks!(report, "are not confirmed");
    }
    assert_contains!(
        seal_for(&project, "--add-deployer ci.pub").wrong().stderr,
        "FK1334"
    );
    assert!(committed(&project) == before);

    let sealed = project.tree("crypto-config/sealed");
    as_owner(&project, "render");
    assert!(project.tree("crypto-config/sealed") == sealed);
}

#[test]
fn a_new_peer_is_sealed_at_once_for_all_recipients() {
    for line in ["generate", "render", "crypto generate"] {
        let project = team();
        let key_count = keys_of(&project, "ssh").len();
        add_peer(&project);
        assert_lacks!(as_owner(&project, line).ok().stderr, "FK0375");
        assert_eq!(keys_of(&project, "ssh").len(), key_count + 2, "{line}");
    }
}

#[test]
fn an_edited_list_is_refused() {
    let project = team();
    project.append(LIST, &format!("owner {} mallory\n", public("ci").trim()));
    assert_seals_nothing(&project);
    assert_contains!(
        project.stdout("crypto list"),
        "who can unseal the keys is unknown"
    );
}

#[test]
fn line_endings_do_not_change_the_list() {
    let project = team();
    project.write(LIST, &project.read(LIST).replace('\n', "\r\n"));
    add_peer(&project);
    as_owner(&project, "generate").ok();
}

#[test]
fn the_old_list_readmits_nobody() {
    let project = team();
    let old_list = project.read(LIST);
    seal_for(&project, "--remove ssh.pub").ok();
    assert!(keys_of(&project, "ssh").is_empty());
    let outdated = "--to owner.pub ssh.pub";
    assert_contains!(seal_for(&project, outdated).wrong().stderr, "was removed");

    assert_contains!(
        seal_for(&project, "--add owner.pub ssh.pub").wrong().stderr,
        "was removed"
    );

    let restored = clone(&project);
    restored.write(LIST, &old_list);
    assert_seals_nothing(&restored);
    assert_contains!(seal_for(&restored, outdated).wrong().stderr, "was removed");

    seal_for(&project, "--add ssh.pub").ok();
    assert!(keys_of(&project, "ssh") == keys_of(&project, "owner.txt"));
}

#[test]
fn a_deleted_or_restored_file_of_a_ca_contradicts_the_list() {
    let old = team();
    let project = clone(&old);
    seal_for(&project, "--remove ssh.pub").ok();
    let key = format!("{ORG}/tlsca/priv_sk");
    project.remove(&sealed_file(&project, &key));
    assert_seals_nothing(&project);

    let old_file = sealed_file(&old, &key);
    project.write(&old_file, &old.read(&old_file));
    assert_seals_nothing(&project);
}

#[test]
fn a_pull_request_with_its_own_cas_gains_no_existing_key() {
    let project = team();
    let own_keys = keys_of(&project, "owner.txt");
    let author = clone(&project);
    for path in ["crypto-config", "channel-artifacts", "fabkube.lock"] {
        author.remove(path);
    }
    author.ok("render");
    seal_for(&author, "--to owner.pub ssh.pub ci.pub").ok();
    for (path, bytes) in committed(&author) {
        let path = path.to_str().unwrap();
        if path.contains("/ca/") || path.contains("/tlsca/") || path == LIST {
            let folder = path.rsplit_once('/').unwrap().0;
            if path != LIST {
                project.remove(folder);
            }
            project.write(path, std::str::from_utf8(&bytes).unwrap());
        }
    }
    // The forgery is good enough for the CAs, so only each key's own file protects it.
    assert_lacks!(project.fabkube("crypto list").stdout, "is unknown");

    for options in ["--remove ssh.pub", "--merge"] {
        assert_contains!(seal_for(&project, options).wrong().stderr, "FK1334");
    }
    as_owner(&project, "generate").wrong();
    assert_lacks!(
        as_owner(&project, "crypto seal").wrong().stderr,
        "are not confirmed"
    );
    assert!(
        keys_of(&project, "ci.txt")
            .iter()
            .all(|key| !own_keys.contains(key))
    );
}

#[test]
fn a_deployer_cannot_promote_itself() {
    let project = team();
    seal_for(&project, "--add-deployer ci.pub").ok();
    assert_contains!(project.stdout("crypto list"), "all but the CAs' keys");
    let before = committed(&project);
    let promote = format!("crypto seal --add {}", public("ci").trim());
    assert_contains!(
        run_as(&project, &fixture("ci.txt"), &promote)
            .wrong()
            .stderr,
        "FK1334"
    );
    assert!(committed(&project) == before);

    project.replace(LIST, "deployer ", "owner ");
    assert_seals_nothing(&project);
}

#[test]
fn the_last_owner_and_an_unknown_name_cannot_be_removed() {
    let project = team();
    let before = committed(&project);
    assert_contains!(
        seal_for(&project, "--remove owner.pub ssh.pub")
            .wrong()
            .stderr,
        "at least one owner"
    );
    assert_contains!(
        seal_for(&project, "--remove nobody").wrong().stderr,
        "choose from"
    );
    assert!(committed(&project) == before);
}

#[test]
#[ignore = "needs script"]
fn a_new_org_is_sealed_only_after_a_yes_with_script() {
    let project = team();
    let key_count = keys_of(&project, "ssh").len();
    let org = "  - {Name: Org2, Domain: org2.example.com, EnableNodeOUs: true}\n";
    project.append("crypto-config.yaml", org);
    let before = committed(&project);
    assert_contains!(
        as_owner(&project, "generate").wrong().stderr,
        "are not confirmed"
    );
    assert_contains!(
        answering(&project, "generate", "n").wrong().stdout,
        public("owner").trim()
    );
    assert!(committed(&project) == before);

    answering(&project, "generate", "y").ok();
    assert!(keys_of(&project, "ssh").len() > key_count);
    clone(&project).ok("generate --check");
}

#[test]
fn a_new_ca_needs_named_recipients_in_a_script() {
    let project = team();
    let old_keys = keys_of(&project, "ssh");
    assert_contains!(as_owner(&project, NEW_CA).ok().stderr, "FK0375");
    assert!(
        keys_of(&project, "ssh")
            .iter()
            .all(|key| old_keys.contains(key))
    );
    assert_contains!(as_owner(&project, "crypto seal").wrong().stderr, "--to KEY");
    seal_for(&project, "--to owner.pub ssh.pub").ok();
    assert_lacks!(project.stderr("crypto verify"), "FK0375");
}

#[test]
#[ignore = "needs script"]
fn the_printed_commands_leave_a_leaver_no_key_in_use_with_script() {
    let project = team_with_orderers(3);
    let old_keys = keys_of(&project, "ssh");
    let steps = seal_for(&project, "--remove ssh.pub").ok().stderr;
    let mut commands = steps
        .split('`')
        .filter_map(|text| text.strip_prefix("fabkube crypto "));
    answering(
        &project,
        &format!("crypto {}", commands.next().unwrap()),
        "y",
    )
    .ok();
    project.remove("crypto-config/backup.key");
    project.remove("crypto-config/backup.pub");
    answering(
        &project,
        &format!("crypto {}", commands.next().unwrap()),
        "y",
    )
    .ok();

    assert!(keys_of(&project, "ssh").is_empty());
    let colleague = clone(&project);
    unseal(&colleague, "owner.txt").ok();
    let mut keys = colleague.tree("crypto-config");
    keys.retain(|path, _| !path.to_str().unwrap().contains("renewed-"));
    assert!(keys.keys().any(|path| path.ends_with("backup.key")));
    keys.retain(|_, bytes| old_keys.contains(bytes));
    assert!(keys.is_empty(), "{:?}", keys.keys());
}

/// Merges two branches that each make one edit, and stays in the merge.
fn merged(north: impl Fn(&Project), south: impl Fn(&Project)) -> Project {
    let project = team();
    let commit = || {
        git(&project, "add -A").ok();
        git(&project, "commit -qm change").ok();
    };
    git(&project, "init -qb main").ok();
    commit();
    git(&project, "switch -qc north").ok();
    north(&project);
    commit();
    git(&project, "switch -qc south main").ok();
    south(&project);
    commit();
    git(&project, "merge --no-edit north");
    project
}

#[test]
#[ignore = "needs git and script"]
fn a_peer_of_another_branch_is_sealed_for_a_new_recipient_after_a_yes_with_git() {
    let project = merged(
        |project| drop(seal_for(project, "--add ci.pub").ok()),
        |project| {
            add_peer(project);
            as_owner(project, "generate").ok();
        },
    );
    let report = project.fabkube("check").stdout;
    assert_contains!(report, "FK1050");
    assert_contains!(report, "peer1.org1.example.com");
    as_owner(&project, "generate").wrong();
    answering(&project, "generate", "y").ok();
    assert!(keys_of(&project, "ci.txt") == keys_of(&project, "owner.txt"));
    assert_lacks!(project.stdout("check"), "FK1050");
}

#[test]
#[ignore = "needs git"]
fn a_merge_of_two_lists_stops_until_one_command_keeps_every_removal_with_git() {
    for side in [None, Some("--ours"), Some("--theirs")] {
        let project = merged(
            |project| drop(seal_for(project, "--remove ssh.pub").ok()),
            |project| drop(seal_for(project, "--add ci.pub").ok()),
        );
        if let Some(side) = side {
            git(&project, &format!("checkout {side} {LIST}")).ok();
        }
        assert!(!keys_of(&project, "ssh").is_empty());
        project.fabkube("generate --check").wrong();
        assert_contains!(
            as_owner(&project, "generate").wrong().stderr,
            "crypto seal --merge"
        );

        seal_for(&project, "--merge").ok();
        as_owner(&project, "generate").ok();
        assert!(keys_of(&project, "ssh").is_empty());
        assert!(keys_of(&project, "ci.txt") == keys_of(&project, "owner.txt"));
    }
}

#[test]
fn the_proofs_of_two_branches_are_joined() {
    let project = team();
    let file = "crypto-config/backup.pub";
    let text = project.read(file);
    let proofs: Vec<_> = text
        .lines()
        .filter(|line| line.starts_with("# proof"))
        .collect();
    let conflict = format!(
        "<<<<<<< HEAD\n{}\n=======\n{}\n>>>>>>> other",
        proofs[0], proofs[1]
    );
    project.replace(file, &proofs.join("\n"), &conflict);
    project.ok("generate");
    assert_eq!(project.read(file), text);
}

#[test]
fn diff_shows_recipients_and_deleted_sealed_keys() {
    let before = team();
    let after = clone(&before);
    seal_for(&after, "--remove ssh.pub --add-deployer ci.pub").ok();
    let diff = |project: &Project, base: &Project| {
        project.run(&["diff", base.path().to_str().unwrap()]).stdout
    };
    let report = diff(&after, &before);
    assert_contains!(report, "- removed recipient of the sealed keys (owner)");
    assert_contains!(report, "+ new recipient of the sealed keys (deployer)");
    // Nothing can refuse the revert of a whole removal, so a reviewer must see it.
    assert_contains!(
        diff(&before, &after),
        "+ new recipient of the sealed keys (owner)"
    );

    pull(&after, &before);
    let key = format!("{ORG}/users/User1@org1.example.com/tls/client.key");
    after.remove(&sealed_file(&after, &key));
    assert_contains!(
        diff(&after, &before),
        "- deleted sealed key: peerOrganizations/org1"
    );
}

#[test]
#[ignore = "needs script"]
fn no_question_offers_an_edited_list_for_new_cas_with_script() {
    let project = team_with_orderers(3);
    seal_for(&project, "--remove ssh.pub").ok();
    project.replace(LIST, "removed ", "owner ");
    let all_cas =
        format!("{NEW_CA} --ca tlsca.org1.example.com --ca ca.example.com --ca tlsca.example.com");
    assert_lacks!(
        answering(&project, &all_cas, "y").ok().stdout,
        "Seal for them?"
    );
    assert!(keys_of(&project, "ssh").is_empty());
}

#[test]
fn a_second_run_finishes_an_interrupted_removal() {
    let old = team();
    for (folder, options) in [("ca", "--merge"), ("users", "--remove ssh.pub")] {
        let project = clone(&old);
        seal_for(&project, "--remove ssh.pub").ok();
        let prefix = format!("crypto-config/sealed/peerOrganizations/org1.example.com/{folder}");
        for (path, bytes) in old.tree(&prefix) {
            std::fs::write(project.join(&prefix).join(path), bytes).unwrap();
        }
        let listing = project.stdout("crypto list");
        assert!(listing.contains("is unknown") || listing.contains("but others may unseal"));
        seal_for(&project, options).ok();
        assert!(keys_of(&project, "ssh").is_empty());
    }
}
