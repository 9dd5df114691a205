//! What kubectl, Argo CD, Flux and Helm must not do to a network.

use crate::support::Project;

#[test]
fn other_volumes_render_after_the_first_render() {
    let project = Project::sample();
    project.ok("render");
    project.append("values.yaml", "peer: {storage: {size: 90Gi}}\n");
    let run = project.fabkube("render").ok();
    assert_contains!(run.stdout, "storage: 90Gi");
    assert_lacks!(run.stderr, "immutable");
}

#[test]
fn no_tool_deletes_more_than_the_job() {
    let project = Project::sample_with_stores();
    let manifests = project.stdout("render --set jobs.enabled=true");
    let (of_job, kept): (Vec<_>, Vec<_>) = manifests
        .split("\n---\n")
        .partition(|object| object.contains("# Source: job/"));
    for object in kept {
        assert_contains!(object, "Prune=false,Delete=false");
        assert_contains!(object, "compare-options: IgnoreExtraneous");
        assert_contains!(object, "helm.sh/resource-policy: keep");
        assert_contains!(object, "fluxcd.io/prune: disabled");
    }
    // These tell `destroy` that a Helm release is still installed.
    assert_lacks!(of_job.concat(), "helm.sh/resource-policy: keep");
}

#[test]
fn controllers_may_replace_the_job() {
    let job = Project::sample_with_stores().stdout("render --set jobs.enabled=true -s Job/*");
    assert_contains!(job, "fluxcd.io/force: enabled");
    assert_contains!(job, "Force=true");
}

#[test]
fn a_removed_node_leaves_the_folder_so_that_no_controller_restores_it() {
    let project = Project::sample_with_stores();
    let render = "render --secrets omit --output-dir out";
    project.ok(render);
    let removed = "out/fabric/org1-peer9.statefulset.yaml";
    let text = project.read("out/fabric/org1-peer0.statefulset.yaml");
    project.write(removed, &text);
    project.fabkube(&format!("{render} --check")).wrong();
    project.ok(render);
    assert!(!project.join(removed).exists());
    project.ok(&format!("{render} --check"));
}

#[test]
fn no_file_is_left_for_the_user_to_delete() {
    let project = Project::sample_with_stores();
    let render = "render --secrets omit --output-dir out";
    project.ok(render);
    let before = project.tree("out");
    project.ok(&format!("{render} --set cli.enabled=true"));
    project.ok(render);
    assert!(project.tree("out") == before);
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
