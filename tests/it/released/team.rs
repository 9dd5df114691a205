//! The users in the lock file and in the cluster, the list of recipients, and a pipeline's settings.

use super::{assert_whole, frozen, frozen_by};
use crate::crypto::seal::{public, run_as};
use crate::support::{Project, read};
use fabkube_kubernetes::Cluster;
use fabkube_project::lock::Lock;
use serde_json::{Value, json};

const COMMIT: &str = "after-2ab57300b";
const ORG: &str = "peerOrganizations/org1.example.com";

#[test]
fn the_users_of_a_lock_file_and_of_a_cluster_open() {
    let text = read(&frozen_by(COMMIT, "team/fabkube.lock"));
    let lock: Lock = serde_yaml::from_str(&text).unwrap();
    assert_whole(&json!(lock), &serde_yaml::from_str(&text).unwrap(), "");
    assert!(text.contains("sharedNamespaces") && lock.network_name == "team");
    assert_eq!(lock.orgs[ORG].users["User1@org1.example.com"].len(), 1);

    let config_map: Value =
        serde_json::from_str(&read(&frozen_by(COMMIT, "deployed-users.json"))).unwrap();
    let record = Cluster::parse_recorded_users(&config_map).unwrap();
    assert!(record[ORG].users.contains_key("carol@org1.example.com"));
    assert!(
        record[ORG]
            .admin_serials
            .contains_key("bob@org1.example.com")
    );
}

#[test]
fn a_list_of_recipients_is_confirmed_and_keeps_its_removal() {
    let project = Project::copy_of(&frozen_by(COMMIT, "team"));
    let owner = read(&frozen("personal-key.txt"));
    let seal = |option: &str, name: &str| {
        run_as(
            &project,
            &owner,
            &format!("crypto seal {option} {}", public(name).trim()),
        )
    };
    assert_contains!(seal("--to", "ci").wrong().stderr, "was removed");
    seal("--add", "owner").ok();
    run_as(&project, &owner, "render --frozen").ok();
}

#[test]
fn a_pipeline_is_updated_with_its_settings() {
    let project = Project::copy_of(&frozen_by(COMMIT, "team"));
    let home = Project::empty();
    let mut command = project.command();
    let output = command.arg("ci").env("HOME", home.path()).output().unwrap();
    crate::support::Ran::new(output).ok();
    assert_contains!(project.read(".gitlab-ci.yml"), r#"tags: ["own"]"#);
}
