//! What is set more generally is not lost, and every spelling of a choice means the same.

use crate::support::Project;

const PEER: &str = "render -f own.yaml -s statefulset/org2-peer0";

#[test]
fn variables_merge_by_name_and_keep_their_place() {
    let project = Project::sample_with_stores().with_values(
        "peer: {extraEnv: [{name: ONE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}, {name: TWO, value: b}]}
orgs: {Org2: {peer: {extraEnv: []}, nodes: {peer0: {extraEnv: [{name: ONE, value: a}]}, peer1: {extraEnv: null}}}}",
    );
    project.write("more", "peer: {extraEnv: [{name: THREE, value: c}]}");
    let words = project
        .stdout(&format!("{PEER} -f more"))
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    assert_contains!(words, "ONE value: a - name: TWO value: b - name: THREE");
    assert!(
        !project
            .stdout("render -f own.yaml -s statefulset/org2-peer1")
            .contains("name: TWO")
    );
}

#[test]
fn patches_add_up_and_each_file_counts_once() {
    let patch = |name: &str| {
        format!(
            "{{target: {{kind: statefulset}}, patch: [{{op: add, path: /spec/template/spec/volumes/-, \
         value: {{name: {name}, emptyDir: {{}}}}}}]}}"
        )
    };
    let project = Project::sample_with_stores().with_values(&format!(
        "patches: [{}, {}]",
        patch("own-a"),
        patch("own-b")
    ));
    project.write("more", &format!("patches: [{}]", patch("own-c")));
    let count = |options: &str| {
        project
            .stdout(&format!("{PEER} {options}"))
            .matches("name: own-")
            .count()
    };
    assert_eq!(count("-f more -f ./own.yaml -f more"), 3);
    project.write("none", "patches: null");
    assert_eq!(count("-f none -f own.yaml"), 2);
    assert_eq!(count("--set patches=null"), 0);
}

#[test]
fn a_patch_applies_although_it_equals_an_earlier_one() {
    let patch = |value| {
        format!(
            "{{target: {{kind: StatefulSet}}, patch: {{metadata: {{annotations: {{own: {value}}}}}}}}}"
        )
    };
    let project = Project::sample_with_stores().with_values(&format!(
        "patches: [{}, {}]",
        patch("first"),
        patch("second")
    ));
    project.write("more", &format!("patches: [{}]", patch("first")));
    assert_contains!(project.stdout(&format!("{PEER} -f more")), "own: first");
}

#[test]
fn a_json_patch_keeps_the_order_of_other_fields() {
    let project = Project::sample_with_stores();
    let render = |patch: &str| {
        let values = format!("patches: [{{target: {{kind: StatefulSet}}, patch: {patch}}}]");
        project.write("own.yaml", &values);
        project.stdout(PEER)
    };
    assert_eq!(
        render("[{op: remove, path: /spec/template/spec/enableServiceLinks}]"),
        render("{spec: {template: {spec: {enableServiceLinks: null}}}}")
    );
}

#[test]
fn settings_add_up_over_all_names_of_an_org() {
    let project = Project::sample_with_stores()
        .with_values("orgs: {Org2: {defaults: {storage: {className: fast}}}}");
    let peer = project.stdout(&format!(
        "{PEER} --set orgs.Org2MSP.peer.nodeSelector.disk=ssd"
    ));
    assert_contains!(peer, "storageClassName: fast");
    assert_contains!(peer, "disk: ssd");

    project.write(
        "more",
        "orgs: {Org2MSP: {defaults: {storage: {className: slow}}}}",
    );
    let option = "--set orgs.Org2.defaults.storage.className=last";
    assert_contains!(
        project.stdout(&format!("{PEER} -f more {option}")),
        "storageClassName: last"
    );
}

#[test]
fn a_variable_in_the_form_of_compose_is_not_printed() {
    for variable in ["CORE_PEER_TOKEN=hunter2", "{name: CORE_PEER_TOKEN=hunter2}"] {
        let project =
            Project::sample_with_stores().with_values(&format!("peer: {{extraEnv: [{variable}]}}"));
        let refusal = project.refusal("check -f own.yaml -o json");
        assert!(!refusal.contains("hunter2"), "{refusal}");
    }
}

#[test]
fn a_patch_keeps_the_order_of_init_containers() {
    let project = Project::sample_with_stores().with_values(
        "peer: {extraInitContainers: [{name: prepare, image: 'busybox:1'}]}
patches:
- target: {kind: StatefulSet, name: org2-peer0}
  patch: {spec: {template: {spec: {initContainers: [{name: couchdb, workingDir: /}, {name: b, image: 'b:2'}]}}}}",
    );
    let peer = project.stdout(PEER);
    assert!(peer.find("busybox:1").unwrap() < peer.find("couchdb:3").unwrap());
    assert!(peer.find("couchdb:3").unwrap() < peer.find("b:2").unwrap());
}

#[test]
fn the_default_storage_class_reaches_every_claim() {
    for sample in ["kafka", "docker", "production"] {
        let manifests = Project::other_sample_with_stores(sample)
            .stdout("render --set defaults.storage.className=fast");
        assert_eq!(
            manifests.matches("accessModes:").count(),
            manifests.matches("storageClassName:").count(),
            "{sample}"
        );
    }
    let project = Project::sample_with_stores().with_values("peer: {storage: {className: fast}}");
    assert_contains!(project.stderr(PEER), "FK1115");
    let peer = project.stdout(&format!(
        "{PEER} --set orgs.Org2.defaults.storage.className=own"
    ));
    assert_eq!(peer.matches("storageClassName: own").count(), 2);
}

#[test]
fn a_plain_manifest_may_have_only_the_expressions_of_other_programs() {
    let project = Project::sample_with_stores();
    let write = |text: &str| {
        let manifest = format!(
            "{{apiVersion: v1, kind: ConfigMap, metadata: {{name: own}}, data: {{a: '{text}'}}}}"
        );
        project.write("templates/own.yaml", &manifest);
    };
    write("{{tasks.build-custom.outputs.result}} {{ $namespace.name }}");
    project.ok("check");
    write("{{ custom.team }}");
    assert_contains!(project.refusal("render"), ".yaml.j2");
}

#[test]
fn choices_ignore_case() {
    let project = Project::sample_with_stores();
    let render = |settings: &str| project.stdout(&format!("render --set {settings}"));
    assert!(
        render("peer.stateDatabase=LevelDB,image.pullPolicy=always,peer.logFormat=JSON")
            == render("peer.stateDatabase=leveldb,image.pullPolicy=Always,peer.logFormat=json")
    );
}

#[test]
fn reviewers_read_only_the_scripts_that_were_changed() {
    let project = Project::sample_with_stores();
    project.ok("templates eject job/_main.sh");
    let review = || project.stdout("render --secrets redact -s ConfigMap/*-scripts*");
    assert!(!review().contains(": |"));
    project.append("templates/job/_main.sh", "echo changed\n");
    assert_contains!(review(), "echo changed");
    assert_eq!(review().matches(".sh: |").count(), 1);

    project.ok("templates eject orderer/_start.sh");
    project.write(
        "templates/peer/_start.sh",
        &project.read("templates/orderer/_start.sh"),
    );
    assert_contains!(review(), "check_block_folder");
}

#[test]
fn a_new_kafka_project_renders_its_brokers() {
    let project = Project::empty();
    project.ok("init . --consensus Kafka");
    assert_contains!(project.stdout("render"), "kafka/statefulset");
}

#[test]
fn filters_see_the_values_of_a_captured_block() {
    let project = Project::sample_with_stores();
    project.write(
        "templates/org/own.yaml.j2",
        "{% set name %}{{ org.name }}{% endset %}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ name | replace('org', 'own') }}-{{ name | length }}
data:
  list: '{{ [7] | tojson(indent=2) }}'
",
    );
    assert_contains!(project.stdout("render -s ConfigMap/own1-4"), "  7");
}
