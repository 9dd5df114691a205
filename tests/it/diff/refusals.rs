//! What kubectl or the Job refuses never gets the verdict `pipe`.

use super::Pair;
use crate::render::drafts::{Files, project_with};
use crate::support::Project;

#[track_caller]
fn assert_verdict(pair: &Pair, verdict: &str, reason: &str) {
    let diff = pair.json();
    assert_eq!(diff["verdict"], verdict, "{diff:#}");
    assert_contains!(diff["reason"].as_str().unwrap(), reason);
}

#[test]
fn a_removed_channel_comes_back_only_with_apply() {
    let both = Files {
        channels: vec!["trade", "audit"],
        ..Files::default()
    };
    let base = project_with(&both);
    base.ok("render --secrets omit");
    Files::default().write(base.path(), "p");
    base.ok("render");

    let pair = Pair::of(base);
    both.write(pair.head.path(), "p");
    assert_verdict(&pair, "apply", "removed channel `audit`");
}

#[test]
fn claim_templates_and_the_objects_of_the_job_have_their_limits() {
    for (values, reason) in [
        ("peer: {storage: {labels: {backup: ''}}}", "change volumes"),
        ("jobs: {enabled: false}", "administrator's keys"),
    ] {
        let pair = Pair::sample();
        pair.head.append("values.yaml", &format!("{values}\n"));
        assert_verdict(&pair, "apply", reason);
    }

    let pair = Pair::sample();
    pair.head.ok("templates eject agent/role.yaml.j2");
    pair.head.replace(
        "templates/agent/role.yaml.j2",
        "kind: Role, name:",
        "kind: ClusterRole, name:",
    );
    assert_verdict(&pair, "apply", "`roleRef` is immutable");
}

#[test]
fn an_own_object_cannot_shrink_or_change_what_is_immutable() {
    const FILE: &str = "templates/network/own.yaml";
    let base = Project::sample_with_stores();
    base.write(
        FILE,
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: frozen}, immutable: true, data: {a: old}}\n---\n\
         {apiVersion: v1, kind: ConfigMap, metadata: {name: free}, data: {a: small}}\n---\n\
         {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: own}, spec: {volumeClaimTemplates: [{spec: {volumeMode: Block}}]}}\n---\n\
         {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: own}, spec: {resources: {requests: {storage: 5Gi}}}}\n",
    );
    base.ok("render");
    for (old, new, verdict, reason) in [
        ("a: old", "a: new", "impossible", "`data` is immutable"),
        ("Block", "Filesystem", "impossible", "immutable"),
        ("5Gi", "1Gi", "impossible", "cannot shrink"),
        ("5Gi", "9Gi", "pipe", ""),
        (
            "small",
            &"x".repeat(300_000),
            "apply",
            "a plain `kubectl apply` refuses it",
        ),
        (
            "small",
            &"x".repeat(1_100_000),
            "impossible",
            "at most 1024",
        ),
    ] {
        let pair = Pair::of(Project::copy_of(base.path()));
        pair.head.replace(FILE, old, new);
        assert_verdict(&pair, verdict, reason);
    }
}
