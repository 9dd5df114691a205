//! A render with options that override or filter is not remembered.

use crate::support::Project;

#[test]
fn a_preview_writes_nothing() {
    let project = Project::other_sample_with_stores("chaincode")
        .with_values("orgs: {org1.example.com: {peer: {storage: {size: 7Gi}}}}");
    project.ok("render");
    project.replace("network.yaml", "\"1.0\"", "\"7.0\"");
    project.ok("crypto generate");
    let before = project.state();
    for options in [
        "--set peer.stateDatabase=leveldb --secrets redact",
        "-f own.yaml",
        "--set addressing=domain",
        "--fabric-version 2.5.15",
        "-n fabric",
        "-s peer/*",
    ] {
        assert_lacks!(project.stderr(&format!("render {options}")), "commit `");
        assert_eq!(project.state(), before, "{options}");
    }
    assert_contains!(project.stderr("render"), "commit `");
}

#[test]
fn a_filter_leaves_the_rest_of_a_folder_alone() {
    let project = Project::sample_with_stores();
    let render = "render --output-dir out --secrets omit";
    project.ok(render);
    let before = project.tree("out");
    project.ok(&format!("{render} -s peer/*"));
    assert_eq!(project.tree("out"), before);

    project.append("values.yaml", "peer: {logSpec: debug}\n");
    project.ok(&format!("{render} --check -s Service/*"));
    project
        .fabkube(&format!("{render} --check -s peer/*"))
        .wrong();
}

#[test]
fn a_tried_namespace_can_be_left() {
    let project = Project::sample();
    assert_contains!(
        project.stderr("render -n try"),
        "this preview has generated is kept"
    );
    assert_lacks!(project.read("fabkube.lock"), "try/");

    let said = project.refusal("render -n real");
    assert_lacks!(said, "deployed");
    project.append("values.yaml", "namespaces: {name: real}\n");
    assert_contains!(said, "`fabkube render --new-network -n real`");
    project.ok("render --new-network");
    assert_lacks!(project.stderr("render --deny-warnings"), "FK");
}

#[test]
fn a_values_file_is_no_second_environment() {
    let project = Project::sample();
    project.write("stage.yaml", "namespaces: {name: stage}");
    project.write("prod.yaml", "namespaces: {name: prod}");
    project.ok("render -f stage.yaml");
    project.ok("crypto renew --missing-sans -n prod");
    let said = project.refusal("render -f prod.yaml");
    assert_contains!(said, "error[FK0906]");
    assert_contains!(said, "fabkube explain environments");
}
