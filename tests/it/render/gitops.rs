//! What kubectl, Argo CD, Flux and Helm must not do to a network.

use crate::support::Project;

#[test]
fn other_volumes_render_although_an_earlier_lock_file_has_the_old_ones() {
    let project = Project::sample();
    project.ok("render");
    let old = "immutable:\n  fabric/StatefulSet/org1-peer0: data 10Gi, couchdb 10Gi\n# The end.";
    project.replace("fabkube.lock", "# The end.", old);
    project.append("values.yaml", "peer: {storage: {size: 90Gi}}\n");
    let run = project.fabkube("render").ok();
    assert_contains!(run.stdout, "storage: 90Gi");
    assert_lacks!(run.stderr, "immutable");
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
