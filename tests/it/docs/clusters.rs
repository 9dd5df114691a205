//! What the pages say about clusters that no test can start.

use crate::support::{Project, read, root};

fn page(name: &str) -> String {
    read(&root().join(format!("docs/guides/{name}.md")))
}

#[test]
fn pages_warn_of_clusters_that_cannot_run_a_network_safely() {
    assert_contains!(page("settings"), "must be dual-stack");
    assert_contains!(page("exposure"), "ingress-nginx itself is retired");
    assert_contains!(page("production"), "1.35.0 to 1.35.3");
}

/// `status` names this section as the remedy.
#[test]
fn example_for_volumes_of_root_changes_the_owners_before_couchdb_starts() {
    let text = page("settings");
    let (_, section) = text.split_once("## Volumes that belong to root").unwrap();
    let (_, rest) = section.split_once("```yaml\n").unwrap();
    let project = Project::sample_with_stores().with_values(rest.split_once("```").unwrap().0);
    let set = project.stdout("render -f own.yaml -s StatefulSet/org1-peer0");
    let (before, _) = set.split_once("- name: couchdb\n").unwrap();
    assert_contains!(before, "- name: set-owner\n");
    assert_contains!(before, "- name: set-couchdb-owner\n");
}
