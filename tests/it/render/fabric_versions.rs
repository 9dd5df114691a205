//! How the Fabric version, the chaincode runtime and disabling TLS change the manifests.

use crate::render::values::{Objects, changes, objects_without, parsed, render};
use crate::support::Project;
use insta::assert_snapshot;

/// Renders another sample with its fixture's keys and blocks, without Secrets.
fn of_sample(name: &str, values: &str) -> Objects {
    let project = Project::other_sample_with_stores(name).with_values(values);
    render(&project, &["-f", "own.yaml"])
}

/// Drops the checksums, which are derived from the rest.
fn plain(objects: &Objects) -> Objects {
    objects_without(objects, " checksum/")
}

/// The changes that these values cause in a sample.
fn change(name: &str, values: &str) -> String {
    changes(
        &plain(&of_sample(name, "{}")),
        &plain(&of_sample(name, values)),
    )
}

#[test]
fn runtime_none_only_removes_docker_from_peers() {
    assert_snapshot!(change("solo", "chaincode: {runtime: none}"));
}

#[test]
fn newer_fabric_bootstraps_from_the_same_genesis_block() {
    let project = Project::other_sample_with_stores("solo");
    let old = render(&project, &["-s", "orderer/*"]);
    let new = render(&project, &["-s", "orderer/*", "--fabric-version", "2.5"]);
    assert_snapshot!(changes(&plain(&old), &plain(&new)));
}

#[test]
fn dind_makes_only_peer_namespaces_privileged() {
    let project = Project::sample_with_stores();
    project.replace(
        "values.yaml",
        "network:\n",
        "chaincode: {runtime: dind}\nnamespaces: {create: true, mode: per-org}\nnetwork:\n",
    );
    project.ok("crypto renew --missing-sans");
    project.ok("channel genesis --replace --channel mychannel");
    let shown = project.stdout("show");
    assert_contains!(
        shown,
        "namespace orderer for orderer (Pod Security restricted"
    );
    assert_contains!(shown, "namespace org1 for org1 (Pod Security privileged)");
}

#[test]
fn consenters_get_a_separate_port_without_tls() {
    let rendered = |network: &str| {
        let project = Project::sample();
        project.write(
            "network.yaml",
            &format!("{network}{}", project.read("network.yaml")),
        );
        let stream = project.stdout("render --secrets omit -s orderer/* -s peer/*");
        let hosts =
            crate::support::block::addresses_in(&project, "channel-artifacts/mychannel.block");
        (plain(&parsed(&stream)), hosts)
    };
    let (with, _) = rendered("");
    let (without, hosts) = rendered("tlsEnabled: false\n");
    assert_snapshot!(changes(&with, &without));
    for host in [
        "orderer-orderer0.fabric.svc.cluster.local:7050",
        "orderer-orderer0.fabric.svc.cluster.local:7059",
    ] {
        assert!(hosts.contains(&host.to_owned()), "{hosts:?}");
    }
}

#[test]
fn genesis_block_is_only_in_orderer_namespaces() {
    let project = Project::other_sample("solo");
    project.replace(
        "values.yaml",
        "network:\n",
        "namespaces: {create: true, mode: per-org, of: {Orderer: ord}}\nnetwork:\n",
    );
    let stream = project.stdout("render --secrets redact");
    let secrets: Vec<&str> = stream
        .split("---\n")
        .filter(|text| text.contains("genesis.block:"))
        .collect();
    let [secret] = secrets.as_slice() else {
        panic!("{} Secrets", secrets.len())
    };
    assert_contains!(secret, "name: solo-genesis\n");
    assert_contains!(secret, "namespace: ord\n");
    assert_contains!(secret, "sha256:");
}

#[test]
fn each_release_gets_the_pause_between_attempts_in_the_form_that_it_reads() {
    let project = Project::other_sample_with_stores("solo");
    for (version, pause) in [
        ("1.4.6", "10000000000"),
        ("1.4.7", "10s"),
        ("2.0", "10000000000"),
        ("2.1", "10s"),
    ] {
        let config = project.stdout(&format!("render -s ConfigMap/* --fabric-version {version}"));
        assert_contains!(config, &format!("reConnectBackoffThreshold: {pause}\n"));
    }
}

#[test]
fn block_streams_are_unlimited_only_if_the_image_is_known_to_have_the_limit() {
    let digest = format!("sha256:{}", "0a".repeat(32));
    let pinned_by_digest = format!("orderer: {{image: {{digest: '{digest}'}}}}");
    let pinned_by_tag = format!("orderer: {{image: {{tag: '3.1.6@{digest}'}}}}");
    let patched = "patches: [{target: {kind: StatefulSet}, patch: [{op: replace, path: \
                   /spec/template/spec/containers/0/image, value: 'own:1'}]}]";
    let own_limit = "orderer: {config: {general: {limits: {concurrency: {deliverservice: 500}}}}}";
    let project = Project::sample_with_stores();
    for (version, values, is_unlimited) in [
        ("3.1.6", "{}", true),
        ("3.1.99", "{}", true),
        ("3.1", "orderer: {image: {tag: 3.1.6}}", true),
        ("3.1", "{}", false),
        ("2.5.17", "{}", false),
        ("3.1.6", "orderer: {image: {tag: 3.1.5}}", false),
        ("3.1.6", "orderer: {image: {tag: '3.1'}}", false),
        ("3.1.6", "orderer: {image: {tag: latest}}", false),
        ("3.1.6", &pinned_by_digest, false),
        ("3.1.6", &pinned_by_tag, false),
        ("3.1.6", patched, false),
        ("3.1.6", own_limit, false),
    ] {
        project.write("own.yaml", values);
        let options = format!("-f own.yaml --fabric-version {version} -s orderer/*");
        let manifests = project.stdout(&format!("render {options}"));
        let has_setting = manifests.to_lowercase().contains("deliverservice: -1");
        assert_eq!(has_setting, is_unlimited, "{version}: {values}");
    }
}
