//! Whoever leaves the files must be revoked, and each message has a way out.

use super::{HOMES, assert_stops_deployments, network, pin};
use crate::git::merges::git;
use crate::support::Project;
use fabkube_crypto::{Certificate, Revocations};
use std::collections::BTreeSet;
use std::process::Command;

const ORG: &str = "crypto-config/peerOrganizations/org1.example.com";
const CAROL: &str = "carol@org1.example.com";
const WITH_CAROL: &str = "network: {name: trade}\norgs: {Org1: {users: {carol: {}}}}\n";
const WITHOUT: &str = "network: {name: trade}\n";

fn with_carol(home: &str) -> Project {
    let project = network(home, "");
    project.write("values.yaml", WITH_CAROL);
    pin(&project);
    project
}

/// The serial numbers of all signing certificates in a user's folder.
fn serials(project: &Project, user: &str) -> BTreeSet<String> {
    let files = project.tree(&format!("{ORG}/users/{user}"));
    files
        .iter()
        .filter(|(path, _)| path.parent().unwrap().ends_with("signcerts"))
        .map(|(_, pem)| Certificate::parse(pem).unwrap().serial_in_hex())
        .collect()
}

/// The serial numbers in each revocation list.
fn lists(project: &Project) -> Vec<BTreeSet<String>> {
    let files = project.tree(&format!("{ORG}/msp/crls"));
    files
        .values()
        .map(|pem| Revocations::serials_in(pem))
        .collect()
}

#[test]
fn a_deleted_user_stops_deployments_until_revoked_or_allowed() {
    for home in HOMES {
        let project = with_carol(home);
        project.write("values.yaml", WITHOUT);
        let report = assert_stops_deployments(&project, "", "FK1331");
        assert_contains!(report, &format!("crypto revoke {CAROL}"));
        assert_lacks!(report, "FK0343");

        project.append("values.yaml", "allow: [FK1331]\n");
        project.ok("render");
        project.write("values.yaml", WITHOUT);
        project.refusal("render");
        project.ok(&format!("crypto revoke {CAROL}"));
        project.ok("check --deny-warnings");
    }
}

#[test]
fn the_lock_file_is_enough_to_revoke_each_certificate_of_a_user() {
    let mut project = with_carol(".");
    project.let_days_pass(1);
    project.ok(&format!("crypto renew --node {CAROL}"));
    let issued = serials(&project, CAROL);

    project.write("values.yaml", WITHOUT);
    project.remove(&format!("{ORG}/users/{CAROL}"));
    assert_contains!(project.refusal("render"), "FK1331");
    project.ok(&format!("crypto revoke {CAROL}"));
    assert_eq!(lists(&project), [issued]);
    project.ok("render");
    assert_lacks!(project.read("fabkube.lock"), CAROL);
}

#[test]
fn a_lower_count_is_one_error_and_one_list() {
    let project = network(".", "");
    project.replace(
        "crypto-config.yaml",
        "Users: {Count: 1}",
        "Users: {Count: 30}",
    );
    pin(&project);
    project.replace("crypto-config.yaml", "Count: 30", "Count: 1");
    let report = project.refusal("render");
    assert_count!(report, "error[", 1);
    assert_contains!(report, "crypto revoke --removed");

    project.ok("crypto revoke --removed");
    let lists = lists(&project);
    assert_eq!((lists.len(), lists[0].len()), (1, 29));
    assert!(lists[0].is_disjoint(&serials(&project, "User1@org1.example.com")));
    project.ok("check --deny-warnings");
}

#[test]
fn only_the_lost_key_of_a_user_who_stays_is_revoked() {
    let project = with_carol(".");
    let old = serials(&project, CAROL);
    project.remove(&format!("{ORG}/users/{CAROL}"));
    project.ok("crypto generate");
    assert_contains!(project.refusal("render"), "crypto revoke --removed");
    project.ok("crypto revoke --removed");
    assert_eq!(lists(&project), [old]);
    project.ok("render");
}

#[test]
fn an_expired_certificate_needs_no_revocation() {
    let mut project = network(".", "");
    pin(&project);
    project.write("values.yaml", WITH_CAROL);
    project.ok("render --set certificates.lifetime=30d");
    project.write("values.yaml", WITHOUT);
    project.refusal("render");
    project.let_days_pass(32);
    project.ok("render");
}

#[test]
fn a_new_ca_ends_the_rights_of_a_deleted_user() {
    let project = with_carol(".");
    project.write("values.yaml", WITHOUT);
    project.ok("crypto renew --new-key --ca ca.org1.example.com");
    assert_lacks!(project.stderr("render"), "FK1331");
}

#[test]
fn the_lock_file_cannot_get_a_node_revoked() {
    let project = with_carol(".");
    let peer = format!("{ORG}/peers/peer0.org1.example.com/msp/signcerts");
    let pem = project.tree(&peer).into_values().next().unwrap();
    let own = serials(&project, CAROL).pop_first().unwrap();
    project.replace(
        "fabkube.lock",
        &own,
        &Certificate::parse(&pem).unwrap().serial_in_hex(),
    );
    assert_contains!(project.refusal(&format!("crypto revoke {CAROL}")), "FK0374");
    assert!(lists(&project).is_empty());
}

#[test]
fn a_long_list_still_renders_and_one_that_no_secret_can_hold_is_not_written() {
    let project = with_many_serials(13_000);
    project.ok("crypto revoke many");
    assert_contains!(project.stdout("render"), "revoked 13000 certificates");

    let project = with_many_serials(16_000);
    assert_contains!(
        project.refusal("crypto revoke many"),
        "--new-key --ca ca.org1.example.com"
    );
    assert!(lists(&project).is_empty());
}

/// A project whose lock file has a user `many` with this number of certificates.
fn with_many_serials(count: u128) -> Project {
    let project = with_carol(".");
    let entries = (0..count).map(|n| format!("2036-01-01 {:032x} k", u128::MAX / 2 - n));
    let entries = serde_json::to_string(&entries.collect::<Vec<_>>()).unwrap();
    let line = format!("      {CAROL}:");
    project.replace(
        "fabkube.lock",
        &line,
        &format!("      many: {entries}\n{line}"),
    );
    project
}

#[test]
#[ignore = "needs git"]
fn the_help_of_diff_brings_a_reverted_user_back_and_diff_names_each_change_with_git() {
    let project = network(".", "");
    git(&project, "init -qb main").ok();
    for values in [WITHOUT, WITH_CAROL] {
        project.write("values.yaml", values);
        pin(&project);
        git(&project, "add -A").ok();
        git(&project, "commit -qm change").ok();
    }
    let added = project.stdout("diff HEAD^");
    assert_contains!(added, &format!("+ new identity (client): {CAROL}"));
    assert_lacks!(added, "nothing needs");

    git(&project, "revert --no-edit HEAD").ok();
    let report = project.fabkube("diff HEAD^").wrong().stdout;
    let restore = report
        .split('`')
        .find(|text| text.starts_with("git restore"));
    project.execute(Command::new("sh").args(["-ec", restore.unwrap()]));
    project.ok(&format!("crypto revoke {CAROL}"));
    let revoked = project.stdout("diff HEAD^");
    assert_contains!(revoked, &format!("- removed identity (client): {CAROL}"));
    assert_contains!(revoked, &format!("- revoked identity (client): {CAROL}"));
}
