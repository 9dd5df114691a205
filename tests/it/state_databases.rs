//! How the choice of state database changes the manifests.

use crate::support::Project;
use crate::variants::{expect, parsed, with_values};

/// A diff without its removed lines.
fn without_removals(changes: &str) -> String {
    changes
        .lines()
        .filter(|line| !line.starts_with("- "))
        .map(|line| format!("{line}\n"))
        .collect()
}

/// One node's objects, as text.
fn of_node(node: &str, values: &str) -> String {
    let project = Project::sample_with_stores();
    project.write("own.yaml", values);
    let stream = project
        .run(&["render", "--frozen", "-f", "values.yaml", "-f", "own.yaml"])
        .ok()
        .stdout;
    let of_node = |(name, _): &(String, String)| name.contains(&format!("/{node}"));
    parsed(&stream)
        .into_iter()
        .filter(of_node)
        .map(|(_, text)| text)
        .collect()
}

#[test]
fn a_peer_with_leveldb_has_no_couchdb() {
    let values = "orgs: {org2.example.com: {nodes: {peer1: {stateDatabase: leveldb}}}}";
    expect(
        &without_removals(&with_values(values)),
        "
        ConfigMap/org2-peer1
        StatefulSet/org2-peer1
        + checksum/config
        + checksum/material
        + value: goleveldb
        ",
    );
    let text = of_node("org2-peer1", values)
        .to_lowercase()
        .replace("couchdbconfig:", "");
    assert!(
        text.contains("kind: secret") && !text.contains("couchdb"),
        "{text}"
    );
}

const EXTERNAL: &str = "
    orgs:
      org2.example.com:
        peer: {stateDatabase: external}
        couchdb: {external: {existingSecret: couchdb-admin}}
        nodes:
          peer0: {couchdb: {external: {address: 'couchdb0.example.com:5984'}}}
          peer1: {couchdb: {external: {address: 'couchdb1.example.com:5984', existingSecret: \
                        other}}}
";

#[test]
fn external_couchdb_uses_an_existing_secret() {
    expect(
        &without_removals(&with_values(EXTERNAL)),
        "
        ConfigMap/org2-peer0 ConfigMap/org2-peer1
        StatefulSet/org2-peer0
        + checksum/config
        + checksum/material
        + - rebuild-on-request
        + value: couchdb0.example.com:5984
        + name: couchdb-admin
        + name: couchdb-admin
        StatefulSet/org2-peer1
        + checksum/config
        + checksum/material
        + - rebuild-on-request
        + value: couchdb1.example.com:5984
        + name: other
        + name: other
        ",
    );
    let text = of_node("org2-peer0", EXTERNAL);
    assert!(
        !text.contains("name: org2-peer0-couchdb") && !text.contains("library/couchdb"),
        "{text}"
    );
}

#[test]
fn node_can_override_the_state_database() {
    let all = with_values(
        "{peer: {stateDatabase: leveldb}, orgs: {org1.example.com: {nodes: {peer0: \
         {stateDatabase: couchdb}}}}}",
    );
    assert!(
        all.contains("org1-peer1") && !all.contains("org1-peer0"),
        "{all}"
    );
}

#[test]
fn a_peer_empties_an_external_couchdb_only_on_request() {
    let external =
        "{stateDatabase: external, couchdb: {external: {address: 'db:5984', existingSecret: db}}}";
    let values = format!("orgs: {{org2.example.com: {{nodes: {{peer1: {external}}}}}}}");
    assert!(of_node("org2-peer0", &values).contains("- rebuild-if-empty\n"));
    assert!(of_node("org2-peer1", &values).contains("- rebuild-on-request\n"));
}
