//! How the choice of state database changes the manifests.

use crate::render::values::{parsed, with_values};
use crate::support::{Project, unlines};
use indoc::indoc;
use insta::assert_snapshot;

/// A diff without its removed lines.
fn without_removals(changes: &str) -> String {
    unlines(changes.lines().filter(|line| !line.starts_with("- ")))
}

/// One node's objects, as text.
fn of_node(node: &str, values: &str) -> String {
    let project = Project::sample_with_stores().with_values(values);
    let stream = project.stdout("render --frozen -f own.yaml");
    let of_node = |(name, _): &(String, String)| name.contains(&format!("/{node}"));
    parsed(&stream)
        .into_iter()
        .filter(of_node)
        .map(|(_, text)| text)
        .collect()
}

/// Its ConfigMap stays the same, because Kubernetes may keep the old StatefulSet.
#[test]
fn a_peer_with_leveldb_has_no_couchdb() {
    let values =
        "allow: [FK1160]\norgs: {org2.example.com: {nodes: {peer1: {stateDatabase: leveldb}}}}";
    assert_snapshot!(without_removals(&with_values(values)));
    let text = of_node("org2-peer1", values).to_lowercase();
    assert_contains!(text, "kind: secret");
    assert_lacks!(text, "name: couchdb");
    assert_lacks!(text, "org2-peer1-couchdb");
}

const EXTERNAL: &str = indoc! {"
    orgs:
      org2.example.com:
        peer: {stateDatabase: external}
        couchdb: {external: {existingSecret: couchdb-admin}}
        nodes:
          peer0: {couchdb: {external: {address: 'couchdb0.example.com:5984'}}}
          peer1:
            couchdb: {external: {address: 'couchdb1.example.com:5984', existingSecret: other}}
"};

#[test]
fn external_couchdb_uses_an_existing_secret() {
    assert_snapshot!(without_removals(&with_values(EXTERNAL)));
    let text = of_node("org2-peer0", EXTERNAL);
    assert_lacks!(text, "name: org2-peer0-couchdb");
    assert_lacks!(text, "library/couchdb");
}

#[test]
fn node_can_override_the_state_database() {
    let on_leveldb = with_values(indoc! {"
        allow: [FK1160]
        peer: {stateDatabase: leveldb}
        orgs: {org1.example.com: {nodes: {peer0: {stateDatabase: couchdb}}}}
    "});
    assert_contains!(on_leveldb, "org1-peer1");
    assert_lacks!(on_leveldb, "org1-peer0");
}

#[test]
fn databases_may_differ_only_between_channels() {
    let project = Project::empty();
    project.ok("init --org Left --org Right --peers 1 --orderers 1 --channel left=Left --channel right=Right");
    project.append(
        "values.yaml",
        "orgs: {Left: {peer: {stateDatabase: leveldb}}}\n",
    );
    project.ok("check");

    let mixed = Project::sample();
    mixed.write(
        "values.yaml",
        "orgs: {Org1: {peer: {stateDatabase: leveldb}}}\n",
    );
    assert_contains!(mixed.refusal("render"), "error[FK1160]");
    assert_lacks!(mixed.stderr("images"), "FK1160");
    mixed.ok("render --allow FK1160");
}
