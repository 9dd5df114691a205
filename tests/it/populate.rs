//! The manifests of `render --populate`, and the note about changes that kubectl cannot apply.
//! `conformance::populate` runs the Jobs.

use crate::agents::large_network;
use crate::cluster::Cluster;
use crate::properties::restricted::violations;
use crate::schemas;
use crate::support::{OWN_IMAGE, Project, root};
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

#[test]
fn jobs_are_valid_restricted_and_pass_shell_checks() {
    let old = Project::copy_of(&root().join("samples/solo"));
    old.write("chaincode/basic/main.go", "package main\n");
    let chaincodes =
        "  chaincodes: [{name: basic, language: golang, channels: [{name: mychannel}]}]\n";
    old.write("network.yaml", &(old.read("network.yaml") + chaincodes));
    let [apart, chaincode] = ["namespaces", "chaincode"].map(Project::other_sample_with_stores);

    let mut scripts = BTreeSet::new();
    for project in [apart, chaincode, old] {
        let cluster = populated(&project, &[]);
        cluster
            .objects
            .iter()
            .for_each(|it| schemas::check(it).unwrap());
        for job in cluster.of_kind("Job") {
            assert_eq!(violations(pod(job), "restricted"), [""; 0]);
            scripts.insert(
                pod(job)["containers"][0]["command"][2]
                    .as_str()
                    .unwrap()
                    .to_owned(),
            );
            for volume in pod(job)["volumes"].as_array().unwrap() {
                let maps = volume["projected"]["sources"]
                    .as_array()
                    .into_iter()
                    .flatten();
                let maps = maps.map(|it| ("ConfigMap", &it["configMap"]["name"]));
                let secret = volume
                    .pointer("/secret/secretName")
                    .map(|it| ("Secret", it));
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
    scripts.iter().for_each(|it| is_clean(it));
}

/// Checks a script with `sh`, and with ShellCheck if it is installed.
fn is_clean(script: &str) {
    let read = Command::new("sh")
        .args(["-n", "-c", script])
        .output()
        .unwrap();
    assert!(
        read.status.success(),
        "{}\n{script}",
        String::from_utf8_lossy(&read.stderr)
    );
    if Command::new("shellcheck")
        .arg("--version")
        .output()
        .is_err()
    {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("script.sh");
    std::fs::write(&file, script).unwrap();
    let output = Command::new("shellcheck")
        .args(["-s", "sh"])
        .arg(&file)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stdout)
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
        .flat_map(|it| pod(it)["containers"][0]["env"].as_array().unwrap());
    let definitions = env.filter(|it| it["name"] == "DEFINITIONS");
    let lines = definitions.map(|it| it["value"].as_str().unwrap().lines().count());
    assert_eq!(Vec::from_iter(lines), [2, 2]);
}

/// Kubernetes cannot store objects larger than 1.5 MB.
#[test]
fn objects_of_a_large_network_stay_small() {
    let cluster = populated(&large_network(), &["--secrets", "omit"]);
    assert_eq!(cluster.of_kind("Job").count(), 21);
    let largest = cluster.objects.iter().map(|it| it.to_string().len()).max();
    assert!(largest < Some(1024 * 1024), "{largest:?}");
}

#[test]
fn a_note_names_the_changes_that_kubectl_cannot_apply() {
    let project = Project::other_sample_with_stores("chaincode");
    let note = |args: &[&str]| {
        let said = project.run(args).ok().stderr;
        let notes = said.lines().filter(|it| it.contains("kubectl cannot"));
        Vec::from_iter(notes).join("\n")
    };
    assert_eq!(note(&["render"]), "");

    project.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    project.replace(
        "network.yaml",
        "- name: audit\n",
        "- name: audit\n      validationPlugin: own\n",
    );
    let values = project.read("values.yaml");
    project.write(
        "values.yaml",
        &(values + "orderer: {resources: {limits: {memory: 1Gi}}}\n"),
    );
    let operator = [&["check", "--set", "operator.enabled=true"], OWN_IMAGE].concat();
    assert_eq!(note(&operator), "");

    let expected = "note: kubectl cannot restart orderer-orderer0, or update \
        chaincode audit in mychannel, channel mychannel; if the network is running, use `fabkube apply`";
    // `check` writes nothing, so the note is repeated until `render` has run.
    assert_eq!(note(&["check"]), expected);
    assert_eq!(note(&["render"]), expected);
    assert_eq!(note(&["render"]), "");
}
