//! Another tool may deploy the Secrets after the nodes, so whatever restarts nodes knows their files.

use crate::support::cluster::{Cluster, entries};
use crate::support::{OWN_IMAGE, Project};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_desired::{AgentBundle, NamespacedName};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const SETTINGS: &str = "{mutualTls: true, monitoring: {serviceMonitor: {enabled: true}}}";

/// Each file that the projected volumes of a workload take from a Secret, as `SECRET/KEY`.
fn projected_files(workload: &Value) -> BTreeSet<String> {
    let mut files = BTreeSet::new();
    for volume in entries(&workload["spec"]["template"]["spec"]["volumes"]) {
        for secret in entries(&volume["projected"]["sources"]).map(|source| &source["secret"]) {
            for item in entries(&secret["items"]) {
                let [name, key] =
                    [&secret["name"], &item["key"]].map(|text| text.as_str().unwrap());
                files.insert(format!("{name}/{key}"));
            }
        }
    }
    files
}

fn decoded_data(secret: &Value) -> BTreeMap<String, Vec<u8>> {
    let decode = |text: &Value| BASE64_STANDARD.decode(text.as_str().unwrap()).unwrap();
    let data = secret["data"].as_object().unwrap();
    data.iter()
        .map(|(key, text)| (key.clone(), decode(text)))
        .collect()
}

fn is_private(content: &[u8]) -> bool {
    String::from_utf8_lossy(content).contains("PRIVATE KEY")
}

#[test]
fn the_job_mounts_each_public_file_of_its_nodes_and_no_key() {
    let project = Project::sample_with_stores().with_values(SETTINGS);
    let cluster = Cluster::read(&project.stdout("render -f own.yaml"));
    let mut expected = BTreeSet::new();
    for set in cluster.of_kind("StatefulSet") {
        for part in ["msp", "tls"] {
            let name = format!("{}-{part}", set["metadata"]["name"].as_str().unwrap());
            let data = decoded_data(cluster.find(set, "Secret", &name).unwrap());
            let public = data.iter().filter(|(_, content)| !is_private(content));
            expected.extend(public.map(|(key, _)| format!("{name}/{key}")));
        }
    }
    assert!(expected.contains("org1-peer0-tls/prometheus-ca.crt"));
    assert_eq!(
        projected_files(cluster.of_kind("Job").next().unwrap()),
        expected
    );
}

#[test]
fn the_operator_finds_each_public_file_that_an_earlier_secret_lacks() {
    let project = Project::sample_with_stores();
    let tls_data = |cluster: &Cluster| {
        decoded_data(
            cluster
                .find_in("fabric", "Secret", "org1-peer0-tls")
                .unwrap(),
        )
    };
    let before = tls_data(&Cluster::read(&project.stdout("render")));
    let project = project.with_values(SETTINGS);
    let ran = project.run(
        &[
            &["render", "-f", "own.yaml", "--set", "operator.enabled=true"],
            OWN_IMAGE,
        ]
        .concat(),
    );
    let cluster = Cluster::read(&ran.ok().stdout);
    let parts = cluster
        .of_kind("ConfigMap")
        .filter(|map| {
            map["metadata"]["name"]
                .as_str()
                .unwrap()
                .contains("operator")
        })
        .filter_map(|map| map["data"]["files.json"].as_str());
    let facts = AgentBundle::from_text(&parts.collect::<String>())
        .unwrap()
        .bundle
        .facts;
    let files = &facts.secret_files[&NamespacedName::new("fabric", "org1-peer0")]["org1-peer0-tls"];

    let mut after = tls_data(&cluster);
    assert!(files.outdated_in(&before).any(|key| key == "clients.crt"));
    assert_eq!(files.outdated_in(&after).count(), 0);
    after.insert("ca.crt".into(), after["tls.crt"].clone());
    after.remove("prometheus-ca.crt");
    let outdated: Vec<_> = files.outdated_in(&after).collect();
    assert_eq!(outdated, ["ca.crt", "prometheus-ca.crt"]);
}

#[test]
fn a_job_waits_for_the_users_own_client_secret() {
    let values = "operations: {tls: {clientSecret: own}}";
    let project = Project::sample_with_stores().with_values(values);
    for options in [&[], OWN_IMAGE] {
        let stream = project
            .run(&[&["render", "-f", "own.yaml"], options].concat())
            .ok()
            .stdout
            .clone();
        let files = projected_files(Cluster::read(&stream).of_kind("Job").next().unwrap());
        assert!(files.contains("own/ca.crt") && !files.contains("own/tls.key"));
    }
}
