//! Secrets whose contents are kept in an external store.

use crate::support::Project;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

fn rendered(project: &Project, secrets: &str) -> String {
    let store = "externalSecrets.store=vault,externalSecrets.prefix=fabric/";
    project.stdout(&format!(
        "render --frozen --secrets {secrets} --set {store}"
    ))
}

/// The objects of one kind, by namespace and name.
fn of_kind(stream: &str, kind: &str) -> BTreeMap<String, Value> {
    let objects = serde_yaml::Deserializer::from_str(stream)
        .map(|object| Value::deserialize(object).unwrap());
    let name = |object: &Value| {
        let part = |key: &str| object["metadata"][key].as_str().unwrap().to_owned();
        format!("{}-{}", part("namespace"), part("name"))
    };
    objects
        .filter(|object| object["kind"] == kind)
        .map(|object| (name(&object), object))
        .collect()
}

#[test]
fn store_has_an_entry_for_every_external_secret() {
    let project = Project::other_sample_with_stores("production");
    let secrets = of_kind(&rendered(&project, "only"), "Secret");
    let entries = rendered(&project, "store");
    let store: BTreeMap<&str, Value> = entries
        .lines()
        .map(|line| line.split_once(' ').unwrap())
        .map(|(key, value)| (key, serde_json::from_str(value).unwrap()))
        .collect();
    let stream = rendered(&project, "external");
    let external = of_kind(&stream, "ExternalSecret");
    assert!(of_kind(&stream, "Secret").is_empty());
    assert!(!secrets.is_empty() && secrets.keys().eq(external.keys()));
    for (name, secret) in secrets {
        let spec = &external[&name]["spec"];
        let from = &spec["dataFrom"][0]["extract"];
        assert_eq!(from["decodingStrategy"], "Base64");
        assert_eq!(store[from["key"].as_str().unwrap()], secret["data"]);
        assert_eq!(spec["target"]["template"]["type"], secret["type"]);
    }
}

/// External Secrets Operator rereads the store when an annotation changes, and the pod restarts
/// when its checksum changes.
#[test]
fn renewal_updates_the_external_secret_and_the_pod() {
    let project = Project::sample_with_stores();
    let before = rendered(&project, "external");
    project.ok("crypto renew --node org1-peer0");
    let after = rendered(&project, "external");
    for (kind, changed) in [
        ("StatefulSet", vec!["fabric-org1-peer0"]),
        (
            "ExternalSecret",
            vec!["fabric-org1-peer0-msp", "fabric-org1-peer0-tls"],
        ),
    ] {
        let before = of_kind(&before, kind);
        let after = of_kind(&after, kind);
        let differ = before
            .iter()
            .filter(|(name, object)| after[*name] != **object);
        assert_eq!(differ.map(|(name, _)| name).collect::<Vec<_>>(), changed);
    }
}
