//! The manifests of the Jobs. `job_scripts` and `conformance::set_up` run their scripts.

use crate::properties::restricted::violations;
use crate::render::agents::large_network;
use crate::schemas;
use crate::support::cluster::{Cluster, entries};
use crate::support::{OWN_IMAGE, Project};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn rendered(project: &Project, options: &[&str]) -> Cluster {
    Cluster::read(&project.run(&[&["render"], options].concat()).ok().stdout)
}

fn pod(job: &Value) -> &Value {
    &job["spec"]["template"]["spec"]
}

/// Projects that together have every kind of file of the Jobs.
fn projects_with_all_files() -> [Project; 3] {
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
pub fn file<'a>(cluster: &'a Cluster, name: &str) -> Option<&'a str> {
    cluster
        .of_kind("ConfigMap")
        .find_map(|map| map["data"][name].as_str())
}

/// The text of network.json.
fn document(cluster: &Cluster) -> Vec<u8> {
    let name = "network.json";
    if let Some(text) = file(cluster, name) {
        return text.into();
    }
    let encoded = cluster
        .of_kind("ConfigMap")
        .find_map(|map| map["binaryData"][name].as_str());
    BASE64_STANDARD.decode(encoded.unwrap()).unwrap()
}

/// The entries of the channels in network.json.
pub fn channels(cluster: &Cluster) -> Value {
    serde_json::from_slice::<Value>(&document(cluster)).unwrap()["channels"].take()
}

/// Its entry in network.json.
pub fn first_channel(cluster: &Cluster) -> Value {
    channels(cluster)[0].take()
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
fn the_job_of_the_sample_is_short_enough_to_read() {
    let job = Project::sample_with_stores().stdout("render -s Job/*");
    assert!((1..=210).contains(&job.lines().count()), "{job}");
}

#[test]
fn an_org_without_anchor_peers_gets_its_first_peer() {
    let project = Project::sample();
    let anchors = "    AnchorPeers:\n      - Host: peer0.org1.example.com\n        Port: 7051\n";
    project.replace("configtx.yaml", anchors, "");
    let cluster = rendered(&project, &["--deny-warnings"]);
    let channel = first_channel(&cluster);
    let part = entries(&channel["parts"])
        .find(|part| part["subject"] == "/Channel/Application/Org1MSP AnchorPeers");
    assert_contains!(part.unwrap()["element"].to_string(), "org1-peer0");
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
            "delete deployments",
            "delete jobs",
            "delete services",
            "list deployments",
            "list jobs",
            "list persistentvolumeclaims",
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
    assert_eq!(file(&cluster, "_main.sh"), None);
}

#[test]
fn jobs_are_valid_and_restricted() {
    for project in projects_with_all_files() {
        let cluster = rendered(&project, &[]);
        cluster
            .objects
            .iter()
            .for_each(|object| schemas::check(object).unwrap());
        for job in cluster.of_kind("Job") {
            assert_eq!(violations(pod(job), "restricted"), [""; 0]);
            // Argo CD and Flux would create a deleted Job again.
            assert!(job["spec"]["ttlSecondsAfterFinished"].is_null());
            for volume in pod(job)["volumes"].as_array().unwrap() {
                let maps = entries(&volume["projected"]["sources"]).map(|source| {
                    match source.get("secret") {
                        Some(secret) => ("Secret", &secret["name"]),
                        None => ("ConfigMap", &source["configMap"]["name"]),
                    }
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
        assert_ne!(first, job("--set=jobs.resources.limits.memory=3Gi"));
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
    let chaincode = &first_channel(&cluster)["chaincodes"][0];
    assert_eq!(chaincode["orgs"], json!(["org1", "org2"]));
    assert!(chaincode["packages"]["org1"].is_null());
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

/// Running networks have such digests in their records. If they change, raise `DIGEST_FORMAT`.
#[test]
fn the_digests_of_settings_change_only_with_their_format() {
    let manifests = Project::sample_with_stores().stdout("render");
    let consenter =
        "Orderer consenter sha256:1200415ac91ad6212a16e386f7a924b525d5e38e3a27ff043dcdea086c06e930";
    for (setting, digest) in [
        ("Application/Org1MSP MSP", "91f5214b62744b9d8100"),
        ("Application/Org1MSP policy Admins", "be89abb8eb57568b5cac"),
        ("Orderer/OrdererOrg MSP", "8d69820a8777af663096"),
        (consenter, "e6f5d8b92fdd05d4896c"),
    ] {
        assert_contains!(manifests, &format!(r#""/Channel/{setting}":"{digest}""#));
    }
}

/// The peers that the Job asks for one transaction of the first chaincode.
pub fn endorsers(project: &Project, kind: &str) -> Vec<String> {
    let channel = first_channel(&Cluster::read(&project.stdout("render")));
    entries(&channel["chaincodes"][0][kind][0])
        .filter_map(|peer| peer["address"].as_str()?.split('.').next())
        .map(str::to_owned)
        .collect()
}
