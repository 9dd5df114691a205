//! The warnings that BASE lacks are part of the result.

use super::{Pair, subjects};
use crate::render::drafts::{Files, project_with};
use crate::support::Project;
use serde_json::json;

const OUTSIDER: &str = "AND('Org1MSP.peer', 'Org3MSP.peer')";

fn deployed(files: &Files) -> Pair {
    let base = project_with(files);
    base.ok("render");
    Pair::of(base)
}

#[test]
fn a_new_warning_fails_an_explicit_accept_unless_it_is_allowed() {
    let mut files = Files::default();
    let pair = deployed(&files);
    files.set_policy(OUTSIDER);
    files.write(pair.head.path(), "p");

    assert_contains!(pair.diff("").ok().stdout, "! warning[FK0809]");
    assert_eq!(pair.json()["warnings"][0]["code"], "FK0809");
    for verdict in ["pipe", "destructive"] {
        let ran = pair.diff(&format!("--accept {verdict}")).wrong();
        assert_contains!(ran.stderr, "`allow: [FK0809");
    }
    pair.diff("--accept pipe --allow FK0809 --allow FK0823")
        .ok();

    files.values["allow"] = json!(["FK0809", "FK0823"]);
    files.write(pair.head.path(), "p");
    pair.diff("--accept pipe").ok();
}

#[test]
fn a_warning_of_base_is_new_only_for_another_subject() {
    let mut files = Files::default();
    files.set_policy(OUTSIDER);
    let pair = deployed(&files);
    // The warning moves to another line.
    let moved = format!("# Channels\n{}", pair.head.read("network.yaml"));
    pair.head.write("network.yaml", &moved);
    assert_lacks!(pair.diff("--accept pipe").ok().stdout, "warning");

    pair.head.replace("network.yaml", "Org3MSP", "Org4MSP");
    assert_contains!(pair.diff("--accept pipe").wrong().stdout, "Org4MSP");
}

#[test]
fn a_warning_about_expiry_is_shown_but_passes() {
    let mut pair = Pair::sample();
    pair.head
        .ok("crypto renew --node peer0.org1.example.com --set certificates.lifetime=30d");
    pair.head.let_days_pass(29);
    assert_contains!(pair.diff("--accept pipe").ok().stdout, "warning[FK0363]");
}

#[test]
fn the_objects_in_the_namespace_of_a_reverted_org_are_left_over() {
    let mut files = Files::default();
    files.values["namespaces"]["mode"] = "per-org".into();
    files.values["namespaces"]["create"] = true.into();
    let reverted = deployed(&files).head;
    let mut more_files = files.clone();
    more_files.orgs.insert(3, 1);
    let base = Project::copy_of(reverted.path());
    more_files.write(base.path(), "p");
    base.ok("render");

    let mut pair = Pair::of(base);
    files.write(pair.head.path(), "p");
    assert_eq!(subjects(&pair.json(), "delete StatefulSet").len(), 1);

    pair.head = reverted;
    assert_eq!(subjects(&pair.json(), "delete StatefulSet"), [""; 0]);
    assert_contains!(
        pair.json().to_string(),
        "the manifests no longer have the StatefulSet"
    );
}
