//! Options on the command line count like an edit of the files. Only `-s` is a preview.

use crate::support::Project;

#[test]
fn only_a_filter_keeps_a_render_out_of_the_lock_file() {
    let project = Project::empty();
    project.ok("init . --orderers 1 --peers 1 --chaincode assets=assets:1.0");
    project.ok("render");
    let before = project.state();
    let upgrade = "render --set-string network.chaincodes.assets.version=7.0";
    assert_lacks!(project.stderr(&format!("{upgrade} -s peer/*")), "commit `");
    assert_eq!(project.state(), before);

    assert_contains!(project.stderr(upgrade), "commit `");
    assert_contains!(project.read("fabkube.lock"), "7.0");
}

#[test]
fn ci_can_set_the_image_that_the_files_leave_open() {
    let project = Project::empty();
    project.ok("init . --orderers 1 --peers 1 --chaincode assets=assets:1.0");
    project.replace("network.yaml", "image: assets:1.0", "");
    assert_contains!(
        project.stderr("render"),
        "--set network.chaincodes.assets.image=IMAGE"
    );
    for entry in ["chaincodes.assets", "chaincodes[0]"] {
        let render =
            format!("render --frozen --deny-warnings --set network.{entry}.image=assets:ci");
        assert_contains!(project.stdout(&render), "image: docker.io/assets:ci");
    }
}

#[test]
fn a_forgotten_option_costs_no_key_and_no_volume() {
    let project = Project::sample()
        .with_values("orgs: {org1.example.com: {name: first, users: {alice: {role: client}}}}");
    project.ok("render -f own.yaml -n sample-prod");
    let keys = project.tree("crypto-config");

    assert_contains!(
        project.refusal("render"),
        "use the same `-f`, `--set` and `-n`"
    );
    assert_contains!(
        project.refusal("render -n sample-prod --deny-warnings"),
        "FK0903"
    );
    assert_eq!(project.tree("crypto-config"), keys);
    assert_lacks!(project.stderr("render -f own.yaml -n sample-prod"), "FK");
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
    project.ok("render -n sample-try");
    let said = project.refusal("render -n sample-real");
    assert_lacks!(said, "deployed");
    project.append("values.yaml", "namespaces: {name: sample-real}\n");
    assert_contains!(said, "`fabkube render --new-network -n sample-real`");
    project.ok("render --new-network");
    assert_lacks!(project.stderr("render --deny-warnings"), "FK");
}

#[test]
fn a_values_file_is_no_second_environment() {
    let project = Project::sample();
    project.write("stage.yaml", "namespaces: {name: sample-stage}");
    project.write("prod.yaml", "namespaces: {name: sample-prod}");
    project.ok("render -f stage.yaml");
    project.ok("crypto renew --missing-sans -n sample-prod");
    let said = project.refusal("render -f prod.yaml");
    assert_contains!(said, "error[FK0906]");
    assert_contains!(said, "fabkube explain environments");
}
