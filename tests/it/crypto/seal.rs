//! Sealed keys and the key for backups, also after a stranger's pull request.

use super::certificates::run_unprivileged;
use crate::support::{Project, Ran, read, root, words};
use fabkube_diagnostics::{Code, Problems};
use fabkube_fs::UserPath;
use fabkube_project::store::Store;
use indoc::indoc;
use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

const ORG: &str = "crypto-config/peerOrganizations/org1.example.com";
const USER_KEY: &str = "users/User1@org1.example.com/msp/keystore/priv_sk";

pub fn fixture(name: &str) -> String {
    let path = root().join("tests/fixtures/age").join(name);
    path.display().to_string()
}

pub fn public(name: &str) -> String {
    read(Path::new(&fixture(&format!("{name}.pub"))))
}

fn seal(project: &Project) -> Ran {
    let [owner, ssh, ci] = ["owner", "ssh", "ci"].map(public);
    project.run(&["crypto", "seal", "--to", &owner, &ssh, "--deployer", &ci])
}

pub fn unseal(project: &Project, identity: &str) -> Ran {
    project.run(&["crypto", "unseal", "-i", &fixture(identity)])
}

/// Runs fabkube with a key, or its path, in `FABKUBE_IDENTITY`.
pub fn run_as(project: &Project, identity: &str, line: &str) -> Ran {
    let mut command = project.command();
    command.env("FABKUBE_IDENTITY", identity).args(words(line));
    Ran::new(command.output().unwrap())
}

fn sealed() -> Project {
    let project = Project::sample_with_stores();
    seal(&project).ok();
    project
}

/// The files that git would have.
pub fn committed(project: &Project) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = project.tree("");
    files.retain(|_, bytes| !fabkube_fs::key_detection::contains_private_key(bytes));
    files
}

/// Gives a project the committed files of another one. Its own private keys stay.
pub fn pull(project: &Project, from: &Project) {
    for path in committed(project).keys() {
        project.remove(path.to_str().unwrap());
    }
    for (path, bytes) in committed(from) {
        let path = project.join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, bytes).unwrap();
    }
}

pub fn clone(project: &Project) -> Project {
    let clone = Project::empty();
    pull(&clone, project);
    clone
}

/// The sealed file of the key at this path.
pub fn sealed_file(project: &Project, key: &str) -> String {
    let prefix = key.replacen("crypto-config/", "crypto-config/sealed/", 1);
    project
        .tree("")
        .into_keys()
        .map(|path| path.display().to_string())
        .find(|path| path.starts_with(&prefix))
        .unwrap()
}

#[test]
fn a_clone_and_an_identity_restore_all_keys() {
    let project = sealed();
    for identity in ["owner.txt", "ssh"] {
        let clone = clone(&project);
        unseal(&clone, identity).ok();
        assert!(clone.tree("") == project.tree(""), "{identity}");
    }
    let before = project.state();
    seal(&project).ok();
    unseal(&project, "owner.txt").ok();
    assert!(project.state() == before);
}

#[test]
fn a_deployer_can_render_but_not_issue() {
    let project = sealed();
    let clone = clone(&project);
    unseal(&clone, "ci.txt").ok();
    let manifests = |project: &Project| project.stdout("render");
    assert!(manifests(&clone) == manifests(&project));
    for choice in [["--node", "org1-peer0"], ["--ca", "ca.org1.example.com"]] {
        let ran = clone.run(&[&["crypto", "renew", "--new-key"][..], &choice].concat());
        assert!(ran.wrong().stderr.contains("FK0308"));
    }
}

#[test]
fn a_removed_recipient_opens_nothing() {
    let project = sealed();
    project.run(&["crypto", "seal", "--to", &public("ci")]).ok();
    let ran = unseal(&clone(&project), "owner.txt").wrong();
    assert_contains!(ran.stderr, "no key is sealed");
}

#[test]
fn new_keys_are_reported_and_reach_a_colleague_with_the_old_ones() {
    let project = sealed();
    let colleague = clone(&project);
    unseal(&colleague, "owner.txt").ok();
    let replace = ["crypto", "renew", "--new-key"];
    for choice in [["--org", "Orderer"], ["--ca", "ca.org1.example.com"]] {
        project.run(&[&replace[..], &choice].concat()).ok();
    }
    assert_contains!(project.stderr("crypto verify"), "FK0375");

    seal(&project).ok();
    assert_lacks!(project.stderr("crypto verify"), "FK0375");
    pull(&colleague, &project);
    unseal(&colleague, "owner.txt").ok();
    assert!(colleague.tree("") == project.tree(""));
    colleague.ok("backup list");
}

#[test]
fn a_damaged_file_is_sealed_again() {
    let project = sealed();
    project.write(&sealed_file(&project, &format!("{ORG}/ca/priv_sk")), "junk");
    assert_contains!(project.stderr("crypto verify"), "FK0375");
    seal(&project).ok();
    unseal(&clone(&project), "owner.txt").ok();
}

#[test]
#[ignore = "needs git"]
fn ignored_sealed_keys_are_reported_with_git() {
    let project = sealed();
    let mut git = Command::new("git");
    git.args(["init", "-q"]).current_dir(project.path());
    assert!(git.status().unwrap().success());
    assert!(!seal(&project).ok().stderr.contains("FK0375"));
    project.write(".gitignore", "keystore/\n");
    assert!(seal(&project).ok().stderr.contains("git ignores"));
}

#[test]
fn unseal_overwrites_nothing() {
    let project = sealed();
    project.write(&format!("{ORG}/{USER_KEY}"), "my own file");
    project.remove(&format!("{ORG}/ca/priv_sk"));
    let before = project.tree("");
    unseal(&project, "owner.txt").wrong();
    assert!(project.tree("") == before);
}

#[test]
fn a_pull_request_cannot_give_the_key_of_a_ca_to_a_user() {
    let project = sealed();
    let ca = format!("{ORG}/ca/priv_sk");
    let user = format!("{ORG}/{USER_KEY}");
    let changed = clone(&project);
    let of_ca = sealed_file(&changed, &ca);
    let moved = of_ca.replace("ca/priv_sk", USER_KEY);
    changed.write(&moved, &changed.read(&of_ca));
    changed.write(
        &user.replace(
            "keystore/priv_sk",
            "signcerts/User1@org1.example.com-cert.pem",
        ),
        &changed.read(&format!("{ORG}/ca/ca.org1.example.com-cert.pem")),
    );
    assert!(
        unseal(&changed, "owner.txt")
            .wrong()
            .stderr
            .contains("FK0376")
    );

    // Nor through a link, where the keys are.
    let link = project.join(ORG).join("users/Eve");
    std::os::unix::fs::symlink("../ca", link).unwrap();
    assert_contains!(seal(&project).wrong().stderr, "FK0118");
}

#[test]
fn sealed_keys_open_only_in_their_environment() {
    let project = sealed();
    let line = "mkdir -p environments/prod && mv fabkube.lock crypto-config channel-artifacts environments/prod";
    project.execute(Command::new("sh").args(["-c", line]));
    assert_contains!(clone(&project).stdout("check"), "not sealed yet");
    seal(&project).ok();
    unseal(&clone(&project), "owner.txt").ok();

    let moved = clone(&project);
    moved.execute(Command::new("mv").args(["environments/prod", "environments/stage"]));
    assert_contains!(
        unseal(&moved, "owner.txt").wrong().stderr,
        "not sealed in this environment"
    );
}

#[test]
fn a_pull_request_cannot_add_a_recipient() {
    let project = Project::sample_with_stores();
    project.write("team.pub", &public("owner"));
    let ran = project.fabkube("crypto seal --to team.pub").wrong();
    assert_contains!(ran.stderr, "a pull request");
}

#[test]
fn a_pull_request_cannot_replace_the_key_for_backups() {
    let project = sealed();
    let forger = Project::sample();
    forger.ok("crypto generate");
    seal(&forger).ok();
    let take = |project: &Project, file: &str| project.write(file, &forger.read(file));
    let key = "crypto-config/backup.key";
    let public = "crypto-config/backup.pub";

    let changed = clone(&project);
    changed.remove(&sealed_file(&changed, key));
    take(&changed, &sealed_file(&forger, key));
    take(&changed, public);
    assert!(unseal(&changed, "ci.txt").wrong().stderr.contains("FK0377"));
    assert!(!changed.join(key).exists());

    // git overwrites ignored files. New keys of an administrator must not confirm the forgery.
    take(&project, key);
    take(&project, public);
    for (path, bytes) in forger.tree("") {
        if path.to_string_lossy().contains("/Admin@") && path.ends_with("priv_sk") {
            let beside = project.join(path).with_file_name("forged");
            std::fs::write(beside, bytes).unwrap();
        }
    }
    project.ok("crypto renew --new-key --org Org1");
    for ran in [project.fabkube("backup list"), seal(&project)] {
        assert!(ran.wrong().stderr.contains("FK0377"));
    }

    let text = project.read(public);
    let recipient = text.lines().last().unwrap();
    project.run(&["backup", "trust", recipient]).ok();
    project.ok("backup list");
}

#[test]
fn scheduled_backups_get_no_identity() {
    let project = Project::sample_with_stores();
    project.write(
        "values.yaml",
        indoc! {"
            fabkube: {image: {repository: fabkube, tag: dev}}
            backup: {claim: backups, schedule: '0 3 * * *'}
        "},
    );
    let render = ["render", "--show-only", "network/secret-backup.yaml.j2"];
    let secret = project.run(&render).ok().stdout;
    assert!(
        secret.contains("hmacKey")
            && !fabkube_fs::key_detection::contains_private_key(secret.as_bytes())
    );

    let redacted = [&render[..], &["--secrets", "redact"]].concat();
    assert_eq!(
        clone(&project).run(&redacted).ok().stdout,
        project.run(&redacted).ok().stdout
    );
}

#[test]
#[ignore = "needs age"]
fn sealed_keys_open_with_age() {
    let project = sealed();
    let key = format!("{ORG}/{USER_KEY}");
    let output = Command::new("age")
        .args(["-d", "-i", &fixture("ci.txt"), &sealed_file(&project, &key)])
        .current_dir(project.path())
        .output()
        .unwrap();
    assert!(output.stdout.ends_with(project.read(&key).as_bytes()));
}

#[test]
fn the_key_of_an_application_is_needed_like_that_of_a_node() {
    let project = sealed();
    project.append("values.yaml", "    users: {shop: {secretNamespace: shop}}");
    assert_contains!(project.stderr("render"), "FK0375");
    project.remove_private_keys(&format!("{ORG}/users/shop@org1.example.com"));
    assert_contains!(project.stdout("check"), "FK0375");
    assert_contains!(project.refusal("render --frozen"), "shop@org1.example.com");
}

#[test]
fn only_their_owner_can_read_unsealed_keys_and_rendered_secrets() {
    let clone = clone(&sealed());
    unseal(&clone, "ci.txt").ok();
    clone.ok("render --output-dir out");
    for file in [
        &format!("{ORG}/{USER_KEY}"),
        "out/fabric/org1-peer0-tls.secret.yaml",
    ] {
        let mode = clone.join(file).metadata().unwrap().mode();
        assert_eq!(mode & 0o077, 0, "{file}");
    }
}

#[test]
fn sealing_keeps_the_copy_of_a_key_that_is_not_here() {
    let project = sealed();
    let key = format!("{ORG}/ca/priv_sk");
    let copy = sealed_file(&project, &key);
    project.remove(&key);
    seal(&project).ok();
    assert!(project.join(copy).exists());
}

#[test]
fn sealing_reports_a_key_that_it_may_not_read() {
    let project = Project::sample_with_stores();
    let key = project.join(ORG).join("ca/priv_sk");
    std::fs::set_permissions(key, PermissionsExt::from_mode(0o000)).unwrap();
    let ran = run_unprivileged(&project, &["crypto", "seal", "--to", &public("owner")]);
    assert_contains!(ran.stderr, "FK0375");
}

#[test]
fn checks_of_plain_and_of_sealed_keys_warn_if_the_repository_is_unreadable() {
    let project = Project::sample_with_stores();
    project.write(".git/index", "damaged");
    assert_contains!(project.stderr("crypto verify"), "FK1075");

    seal(&project).ok();
    let store = Store::open(&UserPath::without_project(project.join("crypto-config"))).unwrap();
    let mut problems = Problems::new();
    fabkube_crypto::warn_of_unsealed_keys(&store, &mut problems).unwrap();
    let codes: Vec<_> = problems.iter().map(|problem| problem.code).collect();
    assert_eq!(codes, [Code::UnreadableRepository]);
}
