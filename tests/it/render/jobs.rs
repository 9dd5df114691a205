//! The manifests of the Jobs. `job_scripts` and `conformance::set_up` run their scripts.

use crate::properties::restricted::violations;
use crate::render::agents::large_network;
use crate::schemas;
use crate::support::cluster::{Cluster, entries};
use crate::support::{OWN_IMAGE, Project};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::Command;

fn rendered(project: &Project, options: &[&str]) -> Cluster {
    Cluster::read(&project.run(&[&["render"], options].concat()).ok().stdout)
}

fn pod(job: &Value) -> &Value {
    &job["spec"]["template"]["spec"]
}

/// Projects that together have every script of the Jobs.
fn projects_with_all_scripts() -> [Project; 3] {
    let old = Project::other_sample("solo");
    old.write("chaincode/basic/main.go", "package main\n");
    let chaincodes =
        "  chaincodes: [{name: basic, language: golang, channels: [{name: mychannel}]}]\n";
    old.append("network.yaml", chaincodes);
    let [apart, chaincode] = ["namespaces", "chaincode"].map(Project::other_sample_with_stores);
    [apart, chaincode, old]
}

fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

/// A text file of the scripts.
fn file<'a>(cluster: &'a Cluster, name: &str) -> Option<&'a str> {
    cluster
        .of_kind("ConfigMap")
        .find_map(|map| map["data"][name].as_str())
}

/// The numbers of Jobs and of administrators' Secrets.
fn jobs_and_keys(cluster: &Cluster) -> [usize; 2] {
    let keys = cluster
        .of_kind("Secret")
        .filter(|secret| name(secret).contains("-admin-"));
    [cluster.of_kind("Job").count(), keys.count()]
}

#[test]
fn a_new_project_has_jobs_unless_it_turns_them_off() {
    let project = Project::sample();
    let without = rendered(&project, &["--set", "jobs.enabled=false"]);
    assert_eq!(jobs_and_keys(&without), [0, 0]);
    assert_eq!(jobs_and_keys(&rendered(&project, &[])), [1, 6]);
}

#[test]
fn an_old_first_block_is_noted_until_it_is_replaced() {
    let project = Project::sample_with_stores();
    project.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    let replace = "channel genesis --replace --channel mychannel";
    assert_contains!(project.stderr("render"), replace);
    let cluster = rendered(&project, &[]);
    assert_contains!(file(&cluster, "mychannel.stale").unwrap(), "BatchTimeout");

    project.ok(replace);
    assert_lacks!(project.stderr("render"), "FK1010");
    assert_eq!(file(&rendered(&project, &[]), "mychannel.stale"), None);
}

#[test]
fn an_org_without_anchor_peers_gets_its_first_peer() {
    let project = Project::sample();
    let anchors = "    AnchorPeers:\n      - Host: peer0.org1.example.com\n        Port: 7051\n";
    project.replace("configtx.yaml", anchors, "");
    let cluster = rendered(&project, &["--deny-warnings"]);
    assert_contains!(
        file(&cluster, "org1.peers.sh").unwrap(),
        "ANCHORS='mychannel org1-peer0"
    );
    assert_contains!(file(&cluster, "org2.peers.sh").unwrap(), "ANCHORS=''");
    assert_eq!(file(&cluster, "mychannel.stale"), None);
    let transaction = "Org1MSP.mychannel.anchors.tx";
    assert!(
        cluster
            .of_kind("ConfigMap")
            .any(|map| map["binaryData"][transaction].is_string())
    );
}

#[test]
fn scripts_read_no_secrets_and_change_only_named_objects() {
    let cluster = rendered(&Project::other_sample_with_stores("namespaces"), &[]);
    let mut unlimited = BTreeSet::new();
    for rule in cluster
        .of_kind("Role")
        .flat_map(|role| entries(&role["rules"]))
    {
        for resource in entries(&rule["resources"]).filter_map(Value::as_str) {
            assert_ne!(resource, "secrets");
            if entries(&rule["resourceNames"]).next().is_none() {
                let verbs = entries(&rule["verbs"]).filter_map(Value::as_str);
                unlimited.extend(verbs.map(|verb| format!("{verb} {resource}")));
            }
        }
    }
    assert_eq!(
        Vec::from_iter(unlimited),
        [
            "create leases",
            "delete jobs",
            "list jobs",
            "list pods",
            "list statefulsets"
        ]
    );
}

#[test]
fn with_the_image_each_namespace_runs_the_loop() {
    let cluster = rendered(&Project::other_sample_with_stores("namespaces"), OWN_IMAGE);
    let containers = cluster
        .of_kind("Job")
        .flat_map(|job| entries(&pod(job)["containers"]));
    let commands: Vec<_> = containers.map(|container| &container["command"]).collect();
    assert_eq!(commands, [&json!(["fabkube", "agent"]); 2]);
    assert_eq!(file(&cluster, "network.sh"), None);
}

#[test]
fn jobs_are_valid_restricted_and_have_valid_shell_syntax() {
    let mut scripts = BTreeSet::new();
    for project in projects_with_all_scripts() {
        let cluster = rendered(&project, &[]);
        cluster
            .objects
            .iter()
            .for_each(|object| schemas::check(object).unwrap());
        for job in cluster.of_kind("Job") {
            assert_eq!(violations(pod(job), "restricted"), [""; 0]);
            // Argo CD and Flux would create a deleted Job again.
            assert!(job["spec"]["ttlSecondsAfterFinished"].is_null());
            for container in entries(&pod(job)["containers"]) {
                scripts.insert(container["command"][2].as_str().unwrap().to_owned());
            }
            for volume in pod(job)["volumes"].as_array().unwrap() {
                let maps = entries(&volume["projected"]["sources"]);
                let maps = maps.map(|source| match source.get("secret") {
                    Some(secret) => ("Secret", &secret["name"]),
                    None => ("ConfigMap", &source["configMap"]["name"]),
                });
                let secret = volume
                    .pointer("/secret/secretName")
                    .map(|name| ("Secret", name));
                for (kind, name) in maps.chain(secret) {
                    assert!(
                        cluster.find(job, kind, name.as_str().unwrap()).is_some(),
                        "{name}"
                    );
                }
            }
        }
    }
    assert_eq!(scripts.len(), 3);
    for script in &scripts {
        check_syntax(script);
    }
}

fn check_syntax(script: &str) {
    let read = Command::new("sh")
        .args(["-n", "-c", script])
        .output()
        .unwrap();
    assert!(
        read.status.success(),
        "{}\n{script}",
        String::from_utf8_lossy(&read.stderr)
    );
}

/// kubectl runs a Job only if its name is new.
#[test]
fn the_name_of_a_job_changes_with_the_network() {
    for image in [&[][..], OWN_IMAGE] {
        let project = Project::sample_with_stores();
        let job = |option: &str| {
            let cluster = rendered(&project, &[&[option], image].concat());
            let name = name(cluster.of_kind("Job").next().unwrap());
            assert_eq!(file(&cluster, "current"), Some(name));
            name.to_owned()
        };
        let first = job("--frozen");
        assert_eq!(first, job("--secrets=omit"));
        assert_ne!(first, job("--set=flow.resources.limits.memory=3Gi"));
        assert_ne!(first, job("--set=peer.resources.limits.memory=3Gi"));
        project.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
        assert_ne!(first, job("--frozen"));
    }
}

#[test]
fn an_org_without_a_runtime_approves_chaincodes_too() {
    let project = Project::other_sample_with_stores("chaincode");
    let cluster = rendered(
        &project,
        &["--set", "orgs.org1\\.example\\.com.chaincode.runtime=none"],
    );
    for name in ["org1.peers.sh", "org2.peers.sh"] {
        assert_count!(file(&cluster, name).unwrap(), "mychannel|", 2);
    }
}

/// Kubernetes cannot store objects larger than 1.5 MB.
#[test]
fn objects_of_a_large_network_stay_small() {
    let cluster = rendered(&large_network(), &["--secrets", "omit"]);
    assert_eq!(cluster.of_kind("Job").count(), 1);
    let largest = cluster
        .objects
        .iter()
        .map(|object| object.to_string().len())
        .max();
    assert!(largest < Some(1024 * 1024), "{largest:?}");
}
