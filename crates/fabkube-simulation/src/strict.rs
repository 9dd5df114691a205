//! Runs commands in a cluster that changes and refuses objects.

use crate::block_on;
use crate::cluster::{Fake, manifests, path};
use crate::faults::{back_up, deployed};
use crate::files::object;
use fabkube_deploy::controller::LoadedAgent;
use fabkube_desired::ObjectKey;
use fabkube_reconcile::observed::Inventory;
use fabkube_reconcile::{Plan, RunMode};
use std::future::pending;

const MISSING_LABEL: &str = r#"admission webhook "labels.example" denied the request: no `team`"#;
const MISSING_RIGHT: &str = r#"pods is forbidden: User "ada" cannot create resource "pods""#;
const NO_ROOM_FOR_A_SECOND_POD: &str = r#"pods "a0-x" is forbidden: exceeded quota: q, requested: pods=1, used: pods=3, limited: pods=3"#;
const NO_ROOM: &str =
    r#"pods "a0-x" is forbidden: exceeded quota: q, requested: cpu=2, used: cpu=2, limited: cpu=3"#;

fn plan(fake: &Fake, mode: Option<RunMode>) -> Plan {
    block_on(async {
        let LoadedAgent {
            input,
            live,
            apply_inputs,
        } = fake.process(mode);
        let observed = live.observe_for_plan(&apply_inputs).await.unwrap();
        fabkube_reconcile::plan(&input, &observed)
    })
}

/// A running network whose files have a new setting for all nodes.
fn edited() -> Fake {
    let mut api = deployed();
    api.controller.files.setting += 1;
    Fake::new(api)
}

#[test]
fn only_a_certain_refusal_of_a_trial_pod_stops_a_plan() {
    for (refusal, stops, warns) in [
        (NO_ROOM, true, false),
        (MISSING_LABEL, false, true),
        (MISSING_RIGHT, false, false),
        (NO_ROOM_FOR_A_SECOND_POD, false, false),
    ] {
        let fake = edited();
        fake.api().pod_refusal = Some(refusal);
        let plan = plan(&fake, None);
        assert_eq!(!plan.refusals.is_empty(), stops, "{refusal}");
        assert_eq!(!plan.warnings.is_empty(), warns, "{refusal}");
    }
}

#[test]
fn the_next_pod_is_tried_after_another_tool_has_applied_its_manifest() {
    let fake = edited();
    let manifest = manifests(&fake.api().controller.files)[&object("a0")].clone();
    fake.api().put(&path("StatefulSet", "a0"), manifest);
    fake.api().pod_refusal = Some(NO_ROOM);

    for mode in [None, Some(RunMode::WithoutManifests)] {
        let refusals = plan(&fake, mode).refusals;
        let is_about_the_pod = |message: &str| message.contains("refuse the pods of `a0`");
        assert!(
            refusals
                .iter()
                .any(|problem| is_about_the_pod(&problem.message))
        );
    }
}

#[test]
fn a_backup_stops_no_node_if_its_helper_would_be_refused() {
    let fake = Fake::new(deployed());
    fake.api().pod_refusal = Some(MISSING_LABEL);
    let error = block_on(back_up(&fake, pending::<()>())).unwrap_err();
    assert!(error.contains("would refuse the helper pod"), "{error}");
    assert!(!fake.api().requests.concat().contains("/scale"));
}

#[test]
fn only_objects_that_are_not_rendered_are_leftovers() {
    let fake = Fake::new(deployed());
    let mut rendered = manifests(&fake.api().controller.files);
    rendered.remove(&object("a0"));
    let rendered = rendered.into_keys().collect();
    let leftovers: Vec<ObjectKey> = block_on(async {
        let LoadedAgent { live, .. } = fake.process(Some(RunMode::WithoutManifests));
        live.leftover_objects(&rendered, &Inventory::default())
            .await
    });
    assert_eq!(leftovers, [object("a0")]);
}
