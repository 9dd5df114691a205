//! The manifests of `render --populate`. `conformance::populate` runs the Jobs.

use crate::agents::large_network;
use crate::cluster::{Cluster, entries};
use crate::properties::restricted::violations;
use crate::schemas;
use crate::support::Project;
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;

fn populated(project: &Project, options: &[&str]) -> Cluster {
    Cluster::read(
        &project
            .run(&[&["render", "--populate"], options].concat())
            .ok()
            .stdout,
    )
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

fn script(job: &Value) -> String {
    let script = &pod(job)["containers"][0]["command"][2];
    script.as_str().unwrap().to_owned()
}

#[test]
fn jobs_are_valid_restricted_and_have_valid_shell_syntax() {
    let mut scripts = BTreeSet::new();
    for project in projects_with_all_scripts() {
        let cluster = populated(&project, &[]);
        cluster
            .objects
            .iter()
            .for_each(|object| schemas::check(object).unwrap());
        for job in cluster.of_kind("Job") {
            assert_eq!(violations(pod(job), "restricted"), [""; 0]);
            scripts.insert(script(job));
            for volume in pod(job)["volumes"].as_array().unwrap() {
                let maps = entries(&volume["projected"]["sources"]);
                let maps = maps.map(|source| ("ConfigMap", &source["configMap"]["name"]));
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
    assert_eq!(scripts.len(), 4);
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

/// Jobs are immutable, so their names are derived from their content.
#[test]
fn job_names_change_with_their_content() {
    let project = Project::other_sample_with_stores("chaincode");
    let names = |args: &[&str]| -> BTreeSet<String> {
        let stream = project
            .run(
                &[
                    &["render", "--frozen", "--secrets", "omit", "--populate"],
                    args,
                ]
                .concat(),
            )
            .ok()
            .stdout;
        Cluster::read(&stream)
            .of_kind("Job")
            .map(|job| job["metadata"]["name"].as_str().unwrap().to_owned())
            .collect()
    };
    let first = names(&[]);
    assert_eq!((first.len(), &first), (5, &names(&[])), "{first:?}");
    assert!(first.is_disjoint(&names(&["--set", "flow.resources.limits.memory=1Gi"])));
}

/// Argo CD and Flux would recreate the Jobs in a folder after Kubernetes deletes them.
#[test]
fn jobs_have_a_ttl_unless_written_to_a_folder() {
    let project = Project::other_sample_with_stores("chaincode");
    let render = ["render", "--frozen", "--secrets", "omit", "--populate"];
    let stream = project.run(&render).ok().stdout;
    project
        .run(&[&render[..], &["--output-dir", "out"]].concat())
        .ok();
    let mut jobs = project.tree("out");
    jobs.retain(|path, _| path.to_str().unwrap().ends_with(".job.yaml"));
    assert_eq!(jobs.len(), stream.matches("\nkind: Job\n").count());
    assert_eq!(
        jobs.len(),
        stream.matches("ttlSecondsAfterFinished").count()
    );
    for (path, job) in jobs {
        let job = String::from_utf8(job).unwrap();
        assert!(
            !job.contains("ttlSecondsAfterFinished"),
            "{}",
            path.display()
        );
    }
}

#[test]
fn an_org_without_a_runtime_approves_chaincodes_too() {
    let project = Project::other_sample_with_stores("chaincode");
    let cluster = populated(
        &project,
        &["--set", "orgs.org1\\.example\\.com.chaincode.runtime=none"],
    );
    let env = cluster
        .of_kind("Job")
        .flat_map(|job| pod(job)["containers"][0]["env"].as_array().unwrap());
    let definitions = env.filter(|variable| variable["name"] == "DEFINITIONS");
    let lines = definitions.map(|variable| variable["value"].as_str().unwrap().lines().count());
    assert_eq!(lines.collect::<Vec<_>>(), [2, 2]);
}

/// Kubernetes cannot store objects larger than 1.5 MB.
#[test]
fn objects_of_a_large_network_stay_small() {
    let cluster = populated(&large_network(), &["--secrets", "omit"]);
    assert_eq!(cluster.of_kind("Job").count(), 21);
    let largest = cluster
        .objects
        .iter()
        .map(|object| object.to_string().len())
        .max();
    assert!(largest < Some(1024 * 1024), "{largest:?}");
}
