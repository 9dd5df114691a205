//! `crypto list`, `crypto verify` and `crypto renew`, as a user sees them.

use crate::support::{Project, Ran, root};
use serde_json::Value;
use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::os::unix::process::CommandExt;
use std::process::Command;

#[test]
fn list_prints_every_expected_certificate() {
    let project = Project::sample_with_stores();
    let ran = project.ok("crypto list");
    let lines: Vec<&str> = ran.stdout.lines().collect();
    assert!(
        lines.iter().all(|line| line.len() <= 80) && ran.stderr.is_empty(),
        "{ran:?}"
    );
    // The header, two CAs for each of three orgs, and two certificates for each of three orderers,
    // four peers, two users and three admins.
    assert_eq!(
        lines.len(),
        1 + 3 * 2 + (3 + 4 + 2 + 3) * 2,
        "{}",
        ran.stdout
    );
    let has_row = |line: &&str| {
        line.split_whitespace()
            .take(3)
            .eq([PEER_NAME, "peer", "tls"])
    };
    assert!(lines.iter().any(has_row), "{}", ran.stdout);
}

#[test]
fn list_needs_no_private_keys_and_reports_missing_certificates() {
    let project = Project::sample_with_stores();
    project.remove_private_keys("crypto-config");
    project.remove("crypto-config/peerOrganizations/org2.example.com/users");
    let ran = project.ok("crypto list -o json");
    let list: Vec<Value> = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!(
        (
            list.len(),
            ran.stderr
                .contains("4 of 30 expected certificates are missing in")
        ),
        (26, true),
        "{ran:?}"
    );
    let peer = list
        .iter()
        .find(|line| line["role"] == "peer" && line["usage"] == "tls")
        .unwrap();
    assert_eq!(peer["keyAlgorithm"], "ECDSA P-256");
    assert!(
        peer["sans"]
            .as_array()
            .unwrap()
            .contains(&"127.0.0.1".into()),
        "{peer}"
    );
    assert!(
        peer["notAfter"].as_str().unwrap().ends_with('Z') && peer["daysLeft"].is_i64(),
        "{peer}"
    );
    assert_eq!(
        peer["subject"],
        "C=US, ST=California, L=San Francisco, CN=peer0.org1.example.com"
    );
}

#[test]
fn list_exits_with_1_if_certificates_are_expiring() {
    let project = Project::sample_with_stores();
    let none = project.ok("crypto list --expiring 30d");
    assert_eq!(none.stdout.lines().count(), 1);
    let expiring = project.fabkube("crypto list --expiring 50y").wrong();
    assert!(
        expiring.stdout.lines().count() == 31 && expiring.stderr.starts_with("30 expire within"),
        "{expiring:?}"
    );
    assert_eq!(
        project
            .run(&["crypto", "list", "--expiring", "30 days"])
            .code,
        2
    );
}

#[test]
fn list_continues_after_an_unreadable_certificate() {
    let project = Project::sample_with_stores();
    let path = "crypto-config/peerOrganizations/org1.example.com/peers/peer0.org1.example.com/tls/\
                server.crt";
    project.write(path, "garbage");
    let ran = project.fabkube("crypto list").wrong();
    assert!(
        ran.stdout.lines().count() == 30 && ran.stderr.contains("error[FK0306]"),
        "{ran:?}"
    );
}

const PEER: &str = "crypto-config/peerOrganizations/org1.example.com/peers/peer0.org1.example.com";

const PEER_NAME: &str = "peer0.org1.example.com";

#[track_caller]
fn assert_reports(ran: &Ran, code: &str, path: &str) {
    let mut problems = ran.stderr.split("\n\n");
    assert!(
        problems.any(|problem| problem.starts_with(code) && problem.contains(path)),
        "no {code} for `{path}` in:\n{}",
        ran.stderr
    );
}

#[test]
fn verify_checks_every_certificate() {
    let ran = Project::sample_with_stores().ok("crypto verify");
    assert_eq!(ran.stderr, "checked 30 certificates\n");
}

#[test]
fn verify_reports_all_problems_with_their_files() {
    let project = Project::sample_with_stores();
    let org = "crypto-config/peerOrganizations/org1.example.com";
    project.write(&format!("{PEER}/tls/ca.crt"), "garbage");
    project.write(&format!("{org}/msp/tlscacerts/other.pem"), "garbage");
    let key = project.read(&format!("{org}/ca/priv_sk"));
    project.write(&format!("{PEER}/msp/keystore/priv_sk"), &key);
    project.remove(&format!("{org}/peers/peer1.org1.example.com"));
    let before = project.tree(".");
    let ran = project.fabkube("crypto verify").wrong();
    for (code, path) in [
        ("error[FK0306]", "peer0.org1.example.com/tls/ca.crt"),
        ("error[FK0306]", "org1.example.com/msp/tlscacerts/other.pem"),
        ("error[FK0330]", "peer0.org1.example.com/msp"),
    ] {
        assert_reports(&ran, code, path);
    }
    // The note about the missing peer has nothing to do with these errors.
    assert_lacks!(ran.stderr, "note[");
    assert!(
        project.tree(".") == before,
        "`crypto verify` changed the project"
    );
}

#[test]
fn verify_fails_on_missing_files_only_if_they_cannot_be_generated() {
    let project = Project::sample_with_stores();
    let org = "crypto-config/peerOrganizations/org1.example.com";
    let peer = format!("{org}/peers/peer1.org1.example.com");
    project.remove(&format!("{org}/msp"));
    project.remove(&format!("{peer}/tls"));
    let ran = project.ok("crypto verify");
    assert_reports(&ran, "note[FK0342]", &format!("{org}/msp"));
    assert_reports(&ran, "note[FK0342]", &peer);
    project.remove(&format!("{org}/tlsca/priv_sk"));
    let ran = project.fabkube("crypto verify").wrong();
    assert_reports(&ran, "error[FK0308]", &format!("{peer}/tls/server.crt"));
}

#[test]
fn verify_requires_private_keys_only_if_the_org_has_some() {
    let project = Project::sample_with_stores();
    project.remove_private_keys("crypto-config/peerOrganizations/org1.example.com");
    let ran = project.ok("crypto verify");
    assert_contains!(
        ran.stderr,
        "note[FK0344]: 10 of 10 certificates of `org1.example.com`"
    );
    project.remove(
        "crypto-config/peerOrganizations/org2.example.com/peers/peer0.org2.example.com/tls/server.\
         key",
    );
    let ran = project.fabkube("crypto verify").wrong();
    assert_contains!(ran.stderr, "error[FK0307]");
    project.ok("crypto verify --without-keys");
}

#[test]
fn check_reports_missing_keys_that_render_needs() {
    let project = Project::sample_with_stores();
    let values = project.read("values.yaml") + "\nca: {enabled: true}\n";
    project.write("values.yaml", &values);
    project.ok("crypto generate");
    project.remove("crypto-config/peerOrganizations/org1.example.com/ca/priv_sk");
    project.remove(
        "crypto-config/peerOrganizations/org2.example.com/peers/peer0.org2.example.com/tls/server.\
         key",
    );
    let render = project.refusal("render");
    let check = project.refusal("crypto verify");
    for code in ["error[FK0720]", "error[FK0307]"] {
        assert!(
            render.contains(code) && check.contains(code),
            "{code}: {render}\n{check}"
        );
    }
    // A checkout for review has no private keys at all.
    project.remove_private_keys("crypto-config");
    project.ok("check");
}

#[test]
fn renew_reuses_keys_and_keeps_old_certificates() {
    let project = Project::sample_with_stores();
    project.ok("render");
    let lock = project.read("fabkube.lock");
    let old = project.read(&format!("{PEER}/tls/server.crt"));
    let ran = project.ok("crypto renew --missing-sans -n other");
    assert_count!(ran.stderr, "renewed crypto-config/", 7);
    assert_contains!(ran.stderr, "server.crt; now names `org1-peer0.other` and ");
    assert_contains!(
        ran.stderr,
        "\nnext: deploy them: `fabkube apply -n other`, which restarts"
    );
    assert!(ran.stdout.is_empty());
    let kept = project
        .tree(PEER)
        .into_iter()
        .find(|(path, _)| path.to_str().unwrap().starts_with("renewed-"));
    assert_eq!(kept.unwrap().1, old.as_bytes());
    assert_eq!(project.read("fabkube.lock"), lock);
    project.ok("crypto verify -n other");
    let again = project.ok("crypto renew --missing-sans -n other");
    assert_eq!(again.stderr, "nothing to renew\n");
    assert_eq!(project.fabkube("crypto renew").code, 2);
}

#[test]
fn verify_rejects_a_folder_without_the_networks_certificates() {
    let project = Project::sample();
    let ran = project
        .fabkube("crypto verify --crypto-dir nowhere")
        .wrong();
    assert_contains!(
        ran.stderr,
        "error[FK0301]: `nowhere` contains no certificates of this network"
    );
    project.ok("crypto list --crypto-dir nowhere");
    project
        .fabkube("crypto list --expiring 1d --crypto-dir nowhere")
        .wrong();
}

#[test]
fn renew_selects_the_nodes_and_the_administrator_of_an_org_and_keeps_their_keys() {
    let project = Project::sample_with_stores();
    let key = format!("{PEER}/tls/server.key");
    let old_key = project.read(&key);
    let said = project.stderr("crypto renew --org Org1");
    // Two peers and the administrator each have two certificates.
    assert_count!(said, "renewed crypto-config/peerOrganizations/org1.", 6);
    assert_count!(said, "renewed crypto-config/", 6);
    assert_eq!(project.read(&key), old_key);
    assert_contains!(
        project.refusal("crypto renew --org Org9"),
        "unknown organization"
    );
}

#[test]
fn renew_keeps_other_certificates_in_the_same_file() {
    let project = Project::sample_with_stores();
    let org = "crypto-config/peerOrganizations/org1.example.com";
    let path = format!("{PEER}/tls/server.crt");
    let ca = project.read(&format!("{org}/tlsca/tlsca.org1.example.com-cert.pem"));
    let old = project.read(&path);
    project.write(&path, &format!("{old}{ca}"));
    project.ok("crypto renew --node peer0.org1.example.com");
    let new = project.read(&path);
    assert!(new.ends_with(&ca) && !new.contains(&old), "{new}");
}

#[test]
fn renew_drops_names_only_on_request_and_reports_them() {
    let project = Project::sample_with_stores();
    let renew = |more: &[&str]| {
        let args = ["crypto", "renew", "--node", "org1-peer0"];
        project.run(&[&args[..], more].concat()).ok().stderr
    };
    let said = renew(&["-n", "other"]);
    assert_contains!(said, "server.crt; now names `org1-peer0.other` and ");
    assert_lacks!(said, "no longer names");
    let said = renew(&["-n", "third", "--drop-names"]);
    for namespace in ["fabric", "other"] {
        for name in [
            format!("`org1-peer0.{namespace}`"),
            format!("`org1-peer-gateway-svc.{namespace}.svc.cluster.local`"),
        ] {
            assert!(said.contains(&name), "{name}\n{said}");
        }
    }
    let said = renew(&["-n", "third", "--drop-names"]);
    assert_lacks!(said, "names");
}

#[test]
fn renewing_a_ca_extends_validity_and_keeps_lock_and_blocks_valid() {
    let project = Project::sample_with_stores();
    project.ok("render");
    let lock = project.read("fabkube.lock");
    let before = not_after(&project);
    let cas = [
        "--ca",
        "ca.org1.example.com",
        "--ca",
        "tlsca.org1.example.com",
        "--ca",
        "ca.example.com",
    ];
    let said = project
        .run(&[&["crypto", "renew", "--node", "org1-peer0"], &cas[..]].concat())
        .ok()
        .stderr;
    assert_contains!(said, "ca.org1.example.com-cert.pem and 5 copies of it\n");
    assert!(
        said.matches("warning[FK0360]").count() == 3
            && said.contains("next: deploy them: `fabkube apply`"),
        "{said}"
    );
    assert_eq!(project.read("fabkube.lock"), lock);
    let after = not_after(&project);
    let longer: Vec<&str> = after
        .keys()
        .filter(|path| after[*path] > before[*path])
        .map(String::as_str)
        .collect();
    assert_eq!(longer.len(), 3 + 2, "{longer:?}");
    assert!(
        longer
            .iter()
            .filter(|path| path.contains("/peers/peer0.org1.example.com/"))
            .count()
            == 2,
        "{longer:?}"
    );
    let said = project.stderr("render --frozen --quiet");
    assert_eq!(said, "");
    project.ok("crypto verify");
}

/// The expiry time of each certificate, by path.
fn not_after(project: &Project) -> BTreeMap<String, String> {
    let list: Vec<Value> = serde_json::from_str(&project.stdout("crypto list -o json")).unwrap();
    let text = |line: &Value, key: &str| line[key].as_str().unwrap().to_owned();
    list.iter()
        .map(|line| (text(line, "path"), text(line, "notAfter")))
        .collect()
}

/// Runs fabkube as a user to whom file permissions apply. If the tests run as root, that is
/// `nobody`, who becomes the owner of the project.
pub(super) fn run_unprivileged(project: &Project, args: &[&str]) -> Ran {
    const NOBODY: u32 = 65534;
    let folder = tempfile::tempdir().unwrap();
    let is_root = folder.path().metadata().unwrap().uid() == 0;
    if !is_root {
        return project.run(args);
    }
    // `nobody` may have no access to the build folder.
    let program = folder.path().join("fabkube");
    let mut copy = Command::new("cp");
    copy.arg(crate::support::program()).arg(&program);
    assert!(copy.status().unwrap().success());
    let mut chown = Command::new("chown");
    chown.args(["-hR", &format!("{NOBODY}:{NOBODY}")]);
    chown.args([folder.path(), project.path()]);
    assert!(chown.status().unwrap().success());

    let mut command = Command::new(program);
    command.args(args).current_dir(project.path());
    command.envs(project.clock());
    Ran::new(command.uid(NOBODY).gid(NOBODY).output().unwrap())
}

#[test]
fn a_read_only_project_gets_a_remedy_before_any_key_is_written() {
    let outer = Project::empty();
    outer.ok("init project --org Org1 --peers 1 --orderers 1");
    outer.execute(Command::new("chmod").args(["a-w", "project"]));
    let render = "render -C project --crypto-dir keys --artifacts-dir blocks";
    let ran = run_unprivileged(&outer, &crate::support::words(render));
    outer.execute(Command::new("chmod").args(["u+w", "project"]));
    assert_contains!(ran.stderr, "help: make this folder writable");
    assert!(outer.tree("keys").is_empty());
}

#[cfg(unix)]
#[test]
fn renew_lists_remaining_certificates_after_a_write_error() {
    let project = Project::sample_with_stores();
    let tls = project.join(PEER).join("tls");
    let set =
        |mode: u32| std::fs::set_permissions(&tls, std::fs::Permissions::from_mode(mode)).unwrap();
    set(0o500);
    let renew = || {
        run_unprivileged(
            &project,
            &["crypto", "renew", "--missing-sans", "-n", "other"],
        )
    };
    let ran = renew();
    set(0o700);
    let said = "renewed 3 of 7 certificates; fix the error, then run the same command again for \
                the others:\n";
    assert!(ran.code == 2 && ran.stderr.contains(said), "{ran:?}");
    assert_count!(ran.stderr, "\n  crypto-config/", 4);
    assert_eq!(
        renew()
            .ok()
            .stderr
            .matches("renewed crypto-config/")
            .count(),
        4
    );
    run_unprivileged(&project, &["crypto", "verify", "-n", "other"]).ok();
}

#[cfg(unix)]
#[test]
fn unreadable_keys_are_an_error_only_when_needed() {
    let project = Project::sample_with_stores();
    let key = project.join(
        "crypto-config/peerOrganizations/org1.example.com/peers/peer0.org1.example.com/tls/server.\
         key",
    );
    std::fs::set_permissions(&key, std::fs::Permissions::from_mode(0o000)).unwrap();
    run_unprivileged(&project, &["render", "--secrets", "redact"]).ok();
    let ran = run_unprivileged(&project, &["render"]).wrong();
    assert_contains!(ran.stderr, "error[FK0307]");
    let ran = run_unprivileged(&project, &["crypto", "verify"]).wrong();
    assert_contains!(ran.stderr, "error[FK0307]");
}

/// The keys may be on a disk that is not mounted right now.
#[cfg(unix)]
#[test]
fn inaccessible_folders_are_not_regenerated() {
    for place in [
        "",
        "/peerOrganizations",
        "/peerOrganizations/org1.example.com",
        "/peerOrganizations/org1.example.com/peers",
    ] {
        let project = Project::sample_with_stores();
        let before = project.tree("");
        let folder = project.join(format!("crypto-config{place}"));
        let says = |reason: &str| {
            for args in [
                &["crypto", "generate"][..],
                &["render"],
                &["check"],
                &["crypto", "verify"],
            ] {
                let ran = run_unprivileged(&project, args);
                let is_reported = ran.stderr.contains(&format!("`crypto-config{place}"))
                    && ran.stderr.contains(reason);
                assert!(
                    ran.code == 2 && is_reported && ran.stdout.is_empty(),
                    "{args:?}: {ran:?}"
                );
            }
        };
        let permit = |mode| {
            std::fs::set_permissions(&folder, std::fs::Permissions::from_mode(mode)).unwrap();
        };
        permit(0o600);
        says("ermission denied");
        permit(0o755);
        let aside = project.join("aside");
        std::fs::rename(&folder, &aside).unwrap();
        symlink("/gone/keys", &folder).unwrap();
        says("it points to `/gone/keys`, which does not exist");
        std::fs::remove_file(&folder).unwrap();
        std::fs::rename(&aside, &folder).unwrap();
        assert!(project.tree("") == before, "{place}");
    }
}

/// As in Fabric's test-network.
#[test]
fn keys_are_found_through_paths_in_configtx_yaml() {
    let project = Project::copy_of(&root().join("tests/fixtures/raft-two-orgs"));
    let configtx = project.read("configtx.yaml");
    let there = configtx.replace("crypto-config/", "../organizations/");
    project.write("configtx/configtx.yaml", &there);
    project.remove("configtx.yaml");
    let at = |name: &str| project.join(name);
    std::fs::rename(at("crypto-config"), at("organizations")).unwrap();
    let ran = project.fabkube("check");
    assert_contains!(ran.stdout, "using the keys in `organizations`");
}

#[test]
fn gitignore_excludes_exactly_the_private_keys() {
    let project = Project::sample();
    project.ok("render --set ca.enabled=true");
    let rules = project.read("crypto-config/.gitignore");
    for (path, bytes) in crate::support::files(&project.join("crypto-config")) {
        let is_ignored = rules
            .lines()
            .filter_map(|rule| rule.strip_prefix('*'))
            .any(|ending| path.to_str().unwrap().ends_with(ending));
        let is_private = String::from_utf8_lossy(&bytes).contains("PRIVATE KEY");
        assert_eq!(is_ignored, is_private, "{path:?}");
    }
}
