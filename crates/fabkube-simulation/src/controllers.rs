//! Commands in a cluster in which another controller owns the Secrets.

use crate::api::Api;
use crate::block_on;
use crate::cluster::{Fake, manifests, path};
use crate::faults::{after, apply};
use crate::files::{key, object};
use crate::world::World;
use fabkube_deploy::controller::LoadedAgent;
use fabkube_diagnostics::Code;
use fabkube_kubernetes::Manifests;
use fabkube_reconcile::{RunMode, plan};
use serde_json::json;

/// A running network with three orderers, whose Secrets a controller has written.
fn with_store() -> Fake {
    let fake = Fake::new(after(Api::new(World::default()), apply));
    sync(&fake);
    fake
}

/// Lets the controller write the data of the files, with its own metadata.
fn sync(fake: &Fake) {
    let mut api = fake.api();
    for (object, mut manifest) in manifests(&api.controller.files) {
        let name = &object.key.name;
        if object.kind == "Secret" {
            let owner = json!({"kind": "ExternalSecret", "name": name, "controller": true});
            manifest["metadata"] = json!({"name": name, "ownerReferences": [owner]});
            api.put(&path("Secret", name), manifest);
        }
    }
}

#[track_caller]
fn assert_only_reads_secrets(fake: &Fake) {
    let api = fake.api();
    for request in api.requests.iter().filter(|one| one.contains("/secrets")) {
        assert!(request.starts_with("GET"), "{request}");
    }
}

#[test]
fn a_secret_with_the_same_data_is_no_drift() {
    let fake = with_store();
    block_on(apply(&fake)).unwrap();
    assert_only_reads_secrets(&fake);
}

#[test]
fn a_consenter_keeps_its_vote_until_the_store_has_its_new_key() {
    let fake = with_store();
    fake.api().controller.files.renew("o1");
    let reason = block_on(apply(&fake)).unwrap_err();
    assert!(reason.contains("another controller"), "{reason}");
    assert_eq!(fake.api().controller.votes("one"), 3);

    sync(&fake);
    block_on(apply(&fake)).unwrap();
    assert_only_reads_secrets(&fake);
}

#[test]
fn no_node_restarts_before_its_secret_has_the_files_that_it_mounts() {
    let fake = with_store();
    {
        let mut api = fake.api();
        api.controller.files.setting = 1;
        let mut set = api.objects[&path("StatefulSet", "o1")].clone();
        set["spec"]["template"]["spec"]["volumes"][0]["secret"]["items"] =
            json!([{"key": "crls-0"}]);
        api.put(&path("StatefulSet", "o1"), set);
    }
    let plan = block_on(async {
        let loaded = fake.process(Some(RunMode::WithoutManifests));
        let observed = loaded.live.observe_for_plan(&loaded.apply_inputs).await;
        plan(&loaded.input, &observed.unwrap())
    });
    assert!(plan.ready_steps().all(|step| step.title != "restart"));
    assert_eq!(plan.obstacles[0].code, Code::StaleSecret);
}

#[test]
fn a_restore_finds_the_secrets_that_it_may_not_write() {
    let fake = with_store();
    let mut rendered = manifests(&fake.api().controller.files);
    rendered.get_mut(&object("o1-tls")).unwrap()["data"]["tls.crt"] = "b2xk".into();
    let rendered = Manifests::from(rendered);

    block_on(async {
        let LoadedAgent { live, .. } = fake.process(None);
        let sets = [&key("o0"), &key("o1")];
        let unwritable = live
            .cluster
            .unwritable_secrets(&rendered, &sets)
            .await
            .unwrap();
        assert!(unwritable.keys().eq([&key("o1-tls")]));
        live.cluster.apply_stopped(&rendered, &sets).await.unwrap();
    });
    assert_only_reads_secrets(&fake);
}
