//! What kubectl, Argo CD, Flux and Helm must not do to a network.

use crate::support::Project;

#[test]
fn other_volumes_are_an_error_until_they_are_confirmed() {
    let project = Project::sample_with_stores();
    project.append("values.yaml", "peer: {storage: {size: 90Gi}}\n");
    let before = project.state();
    let said = project.refusal("render --output-dir deploy --secrets redact");
    assert_contains!(said, "error[FK0905]");
    assert_contains!(said, "to `data 90Gi, couchdb 10Gi`");
    assert_eq!(project.state(), before);

    project.ok("crypto generate");
    project.ok("render --frozen --accept-immutable");
    let checked = project.fabkube("check --deny-warnings").wrong();
    assert_contains!(checked.stdout, "FK0905");

    project.ok("render --accept-immutable");
    assert_lacks!(project.stderr("render"), "FK0905");
}

#[test]
fn an_undone_change_needs_no_confirmation() {
    let project = Project::other_sample_with_stores("kafka");
    project.ok("render");
    for (setting, what) in [
        ("peer.stateDatabase=leveldb", "state database"),
        ("kafka.storage.size=77Gi", "volumes"),
    ] {
        let said = project.refusal(&format!("render --set {setting}"));
        assert_contains!(said, &format!("kubectl cannot change the {what}"));
    }
    assert_lacks!(project.stderr("render"), "FK0905");
}

#[test]
fn namespaces_and_orderers_are_not_pruned() {
    let project = Project::sample_with_stores();
    let namespace = project.stdout("render -s Namespace/*");
    assert_contains!(namespace, "Prune=false,Delete=false");
    assert_contains!(namespace, "helm.sh/resource-policy: keep");
    assert_contains!(namespace, "fluxcd.io/prune: disabled");
    assert_contains!(project.stdout("render -s orderer/stateful*"), "Prune=false");
    assert_lacks!(project.stdout("render -s peer/*"), "Prune=false");
}

#[test]
fn flux_substitutes_nothing() {
    let project = Project::sample_with_stores().with_values("peer: {podAnnotations: {a: '${b}'}}");
    let manifests = project.stdout("render -f own.yaml");
    assert_contains!(manifests, "${");
    for object in manifests.split("\n---\n") {
        assert_eq!(
            object.contains("${") || object.contains("$$"),
            object.contains("fluxcd.io/substitute: disabled"),
            "{object}"
        );
    }
}

#[test]
fn the_first_render_says_that_pod_security_affects_other_applications() {
    let project = Project::sample();
    project.append("values.yaml", "namespaces: {name: shop}\n");
    assert_contains!(project.stderr("render"), "other applications");
    assert_lacks!(project.stderr("render"), "other applications");
}
