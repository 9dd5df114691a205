//! Rules that somebody has added to the objects that guard a network.

use crate::api::{Api, Controller, Objects, client};
use crate::block_on;
use fabkube_desired::ObjectKey;
use fabkube_kubernetes::{Cluster, Manifests, SearchedNamespaces};
use fabkube_network::names;
use fabkube_reconcile::observed::ObjectState;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

struct NoController;

impl Controller for NoController {
    fn sync(&mut self, _: &mut Objects, _: Option<&str>) {}
}

fn manifest(kind: &str, field: &str, value: Value) -> Value {
    let mut manifest = json!({"kind": kind, "metadata": {
        "name": "guard",
        "labels": names::labels("net", names::FLOW_PROGRAM, names::FLOW, None),
        "annotations": {names::MANIFEST_CHECKSUM: "1"},
    }});
    manifest[field] = value;
    manifest
}

/// The fields that a plan lists for a `live` object. A Role counts as that of the Job.
fn changes(manifest: &Value, live: Option<&Value>) -> Vec<String> {
    let kind = manifest["kind"].as_str().unwrap();
    let key = ObjectKey::new(kind, "fabric", "guard");
    let mut manifests = Manifests::from(BTreeMap::from([(key.clone(), manifest.clone())]));
    let mut path = "/apis/networking.k8s.io/v1/namespaces/fabric/networkpolicies/guard";
    if kind == "Role" {
        manifests = Manifests::default().with_job_access(manifests);
        path = "/apis/rbac.authorization.k8s.io/v1/namespaces/fabric/roles/guard";
    }
    let mut api = Api::new(NoController);
    api.objects
        .extend(live.map(|live| (path.to_owned(), live.clone())));

    let api = Arc::new(Mutex::new(api));
    let namespaces = SearchedNamespaces {
        searched: ["fabric"].into(),
        required: BTreeSet::new(),
    };
    let states = block_on(async {
        let cluster = Cluster::with_client("fake".to_owned(), "fake".to_owned(), client(&api));
        cluster.object_states("net", &namespaces, &manifests).await
    });
    match states.unwrap().remove(&key).unwrap() {
        ObjectState::Same => Vec::new(),
        ObjectState::Changed(change) => change.fields,
        state => panic!("{state:?}"),
    }
}

#[test]
fn a_rule_that_admits_everybody_is_removed() {
    let policy = |spec| manifest("NetworkPolicy", "spec", spec);
    let rule = json!({"ports": [{"port": 1}]});
    let wanted = policy(json!({"ingress": [rule]}));
    assert!(changes(&wanted, Some(&wanted)).is_empty());
    let live = policy(json!({"ingress": [rule, {}]}));
    assert_eq!(changes(&wanted, Some(&live)), ["spec.ingress[1] (removed)"]);

    let live = policy(json!({"ingress": [{}]}));
    assert_eq!(
        changes(&policy(json!({})), Some(&live)),
        ["spec.ingress[0] (removed)"]
    );
}

#[test]
fn the_role_of_the_job_is_corrected_but_neither_created_nor_kept_current() {
    let wanted = manifest("Role", "rules", json!([{"verbs": ["get"]}]));
    assert!(changes(&wanted, None).is_empty());
    let mut live = wanted.clone();
    live["rules"] = json!([{"verbs": ["get"]}, {"verbs": ["*"]}]);
    assert_eq!(changes(&wanted, Some(&live)), ["rules[1] (removed)"]);

    live["metadata"]["annotations"][names::MANIFEST_CHECKSUM] = "earlier".into();
    assert!(changes(&wanted, Some(&live)).is_empty());
    live["metadata"]["managedFields"] =
        json!([{"manager": "kubectl-edit", "fieldsV1": {"f:rules": {}}}]);
    assert_eq!(changes(&wanted, Some(&live)), ["rules[1] (removed)"]);
}
