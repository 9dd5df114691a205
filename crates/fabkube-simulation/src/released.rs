//! Reads the records, marks and markers that released commits have stored in a cluster.

use crate::api::{Api, Controller, Objects, client};
use fabkube_kubernetes::Cluster;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

const NAME: &str = "e2e-released";

struct NoController;

impl Controller for NoController {
    fn sync(&mut self, _: &mut Objects, _: Option<&str>) {}
}

/// The objects in a file of `tests/released`.
fn frozen(file: &str) -> Vec<Value> {
    let path = format!("{}/../../tests/released/{file}", env!("CARGO_MANIFEST_DIR"));
    #[expect(clippy::disallowed_methods, reason = "a test reads its own files")]
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

fn cluster_with(objects: &[Value]) -> Cluster {
    let mut api = Api::new(NoController);
    for object in objects {
        let kind = object["kind"].as_str().unwrap().to_lowercase();
        let name = object["metadata"]["name"].as_str().unwrap();
        api.put(
            &format!("/api/v1/namespaces/{NAME}/{kind}s/{name}"),
            object.clone(),
        );
    }
    let api = Arc::new(Mutex::new(api));
    Cluster::with_client("fake".to_owned(), "fake".to_owned(), client(&api))
}

/// The JSON in the text at `pointer`, in the first object that has one.
fn stored(objects: &[Value], pointer: &str) -> Value {
    let text = objects.iter().find_map(|object| object.pointer(pointer));
    serde_json::from_str(text.unwrap().as_str().unwrap()).unwrap()
}

/// Asserts that `today` has each field of `stored`. It may have gained others.
#[track_caller]
fn assert_whole(today: &Value, stored: &Value) {
    for (key, value) in stored.as_object().unwrap() {
        assert_eq!(today.get(key), Some(value), "{key}");
    }
}

#[tokio::test]
async fn marks_digests_and_hosts_of_both_engines_are_read() {
    for file in ["after-job.json", "after-apply.json"] {
        let objects = frozen(&format!("e23d8c803/cluster/{file}"));
        let cluster = cluster_with(&objects);
        let claims = cluster.claims(NAME).await.unwrap();
        let (_, claim) = claims.first_key_value().unwrap();
        let mark = stored(&objects, "/metadata/annotations/fabkube~1ledgers");
        assert_whole(&json!(claim.mark), &mark);
        assert_eq!(claim.network, NAME);

        let bookkeeping = cluster.read_bookkeeping(NAME).await.unwrap();
        assert!(bookkeeping.digests.values().next().unwrap().has_settings());
        let hosts = &bookkeeping.hosts[&fabkube_network::names::hosts_record(NAME)];
        assert!(
            hosts
                .iter()
                .any(|line| line.starts_with("orderer0.example.com "))
        );
    }
}

#[tokio::test]
async fn the_record_and_the_history_are_read() {
    let objects = frozen("e23d8c803/cluster/after-apply.json");
    let cluster = cluster_with(&objects);
    let records = cluster.read_bookkeeping(NAME).await.unwrap().records;
    assert_whole(&json!(records[0].1), &stored(&objects, "/data/record.json"));
    let name = fabkube_network::names::record_config_map(NAME, "trade");
    assert!(
        objects
            .iter()
            .any(|object| object["metadata"]["name"] == name)
    );

    let history = cluster.history(NAME, NAME).await.unwrap();
    assert_whole(
        &json!(history[0]),
        &stored(&objects, "/data/run-01799153707574236606"),
    );
}

#[tokio::test]
async fn the_markers_of_a_backup_and_a_restore_are_read() {
    let objects = frozen("e23d8c803/cluster/markers.json");
    let cluster = cluster_with(&objects);
    let stopped = cluster
        .read_bookkeeping(NAME)
        .await
        .unwrap()
        .stopped_by_backup;
    let (node, revision) = stopped.first_key_value().unwrap();
    assert_whole(
        &json!(revision),
        &stored(&objects, "/data/stopped.json")[&node.name],
    );

    let restore = cluster
        .unfinished_restore(NAME, &[NAME].into())
        .await
        .unwrap();
    assert_whole(&json!(restore), &stored(&objects, "/data/restore"));
}

#[tokio::test]
async fn an_unreadable_mark_differs_from_none() {
    let claim = |name, annotations| json!({"kind": "PersistentVolumeClaim", "metadata": {"name": name, "annotations": annotations}});
    let cluster = cluster_with(&[
        claim("damaged", json!({"fabkube/ledgers": "{\"blocks\": []}"})),
        claim("new", json!({})),
    ]);
    let claims = cluster.claims(NAME).await.unwrap();
    let unreadable: Vec<_> = claims
        .values()
        .map(|claim| claim.has_unreadable_mark)
        .collect();
    assert_eq!(unreadable, [true, false]);
}

#[tokio::test]
async fn a_claim_keeps_its_protection() {
    let cluster = cluster_with(&frozen("60c87f4c0/claim.json"));
    let claims = cluster.claims(NAME).await.unwrap();
    assert!(claims.values().next().unwrap().is_protected);
}
