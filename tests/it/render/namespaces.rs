//! Per-org namespaces: their effect on manifests, blocks and certificates.

use crate::render::values::{changes, parsed};
use crate::support::{Project, without_lines};
use indoc::indoc;
use insta::assert_snapshot;

/// Renders the sample with fresh keys, and drops the checksums that depend on them.
fn rendered(values: &str) -> (Project, String) {
    let project = Project::sample().with_values(values);
    let stream = project.stdout("render --secrets omit -f own.yaml");
    (project, without_lines(&stream, "checksum/material:"))
}

#[test]
fn objects_and_addresses_use_per_org_namespaces() {
    let (_, usual) = rendered("{}");
    let (project, other) = rendered(
        "namespaces: {create: true, mode: per-org, of: {Orderer: ord, org2.example.com: 2nd}}",
    );
    assert_snapshot!(changes(&parsed(&usual), &parsed(&other)));
    let hosts = crate::support::block::addresses_in(&project, "channel-artifacts/mychannel.block");
    for host in [
        "orderer-orderer2.ord.svc.cluster.local:7050",
        "org1-peer0.org1.svc.cluster.local:7051",
    ] {
        assert!(hosts.contains(&host.to_owned()), "{hosts:?}");
    }
    assert!(
        hosts.iter().all(|host| !host.contains(".fabric.")),
        "{hosts:?}"
    );
}

#[test]
fn show_marks_namespaces_that_fabkube_does_not_create() {
    let shown = |args: &[&str]| {
        Project::sample()
            .run(&[&["show"], args].concat())
            .ok()
            .stdout
    };
    let line = "namespace default for orderer, org1, org2 (not created by fabkube, needs Pod \
                Security restricted, 1 of 3";
    assert!(shown(&["-n", "default"]).contains(line));
    let line = "namespace fabric for orderer, org1, org2 (not created by fabkube, needs Pod \
                Security privileged, 1 of 3";
    assert!(shown(&["--set", "namespaces.create=false,chaincode.runtime=dind"]).contains(line));
}

#[test]
fn orgs_can_share_a_namespace_unless_their_names_collide() {
    let project = Project::sample();
    let renamed = "orgs: {org1.example.com: {name: bank}, org2.example.com: {name: bank}}\n";
    project.write(
        "own.yaml",
        &format!(
            "{renamed}namespaces: {{create: true, mode: per-org, of: {{Org1: one, Org2: two, Orderer: one}}}}"
        ),
    );
    let shown = project.stdout("show -f own.yaml");
    assert_contains!(
        shown,
        "namespace one for orderer, bank (Pod Security restricted, 1 of 3 orderers can be \
             evicted at once)\n"
    );
    assert_contains!(
        shown,
        "org1.example.com  bank-peer0.one.svc.cluster.local:7051"
    );
    assert_contains!(
        shown,
        "org2.example.com  bank-peer0.two.svc.cluster.local:7051"
    );
    let variables = project.stdout("show -o json -f own.yaml");
    let variables: serde_json::Value = serde_json::from_str(&variables).unwrap();
    let named = |kind: &str| {
        variables[kind]
            .as_object()
            .unwrap()
            .keys()
            .cloned()
            .collect::<Vec<String>>()
    };
    assert_eq!(
        named("peer"),
        [
            "one/bank-peer0",
            "one/bank-peer1",
            "two/bank-peer0",
            "two/bank-peer1"
        ]
    );
    assert_eq!(named("org"), ["orderer", "one/bank", "two/bank"]);

    project.write(
        "own.yaml",
        &format!("{renamed}namespaces: {{create: true, mode: per-org}}"),
    );
    assert_contains!(project.refusal("show -f own.yaml"), "FK0214");
}

#[test]
fn moving_peers_needs_new_sans_and_keeps_the_genesis_block() {
    let project = Project::sample_with_stores();
    project.replace(
        "values.yaml",
        "network:\n",
        "namespaces: {create: true, mode: per-org}\nnetwork:\n",
    );
    assert_contains!(project.refusal("render"), "FK0906");
    project.replace("values.yaml", "per-org", "per-org, of: {Orderer: fabric}");
    assert_contains!(project.stderr("render"), "crypto renew --missing-sans");
    let block = project.tree("channel-artifacts");
    project.ok("crypto renew --missing-sans");
    let ran = project.ok("render --frozen --secrets omit");
    let update = [
        "channel",
        "update",
        "--from",
        "channel-artifacts/mychannel.block",
    ];
    let update = project.run(&update).ok();
    let said = update.stdout + &update.stderr;
    assert_contains!(said, "AnchorPeers");
    assert_lacks!(ran.stderr, "FK0313");
    assert!(project.tree("channel-artifacts") == block);
}

#[test]
fn system_namespace_is_not_created_or_labelled() {
    let project = Project::sample();
    let manifests = project.stdout("render -n kube-system");
    assert!(manifests.contains("namespace: kube-system") && !manifests.contains("kind: Namespace"));
}

#[test]
fn the_defaults_of_an_org_reach_all_pods_in_its_own_namespace() {
    let project = Project::sample().with_values(indoc! {"
        namespaces: {create: true, mode: per-org}
        defaults: {nodeSelector: {owner: anyone}}
        cli: {enabled: true}
        orgs: {org1.example.com: {defaults: {nodeSelector: {owner: acme}}}}
    "});
    let operator = "--set operator.enabled=true,fabkube.image.repository=a,fabkube.image.tag=b";
    for options in ["", operator] {
        let text = project.stdout(&format!("render -f own.yaml {options}"));
        let pods = text
            .split("\n---\n")
            .filter(|object| object.contains("nodeSelector:"));
        assert_eq!(
            pods.clone()
                .filter(|object| object.contains("acme"))
                .count(),
            4
        );
        for object in pods {
            assert_eq!(
                object.contains("\n  namespace: org1\n"),
                object.contains("acme"),
                "{object}"
            );
        }
    }
}
