//! Objects that may be somebody else's.

use super::*;
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_reconcile::observed::{ObjectChange, ObjectState};

fn service(namespace: &str) -> ObjectKey {
    ObjectKey {
        kind: "Service".to_owned(),
        key: NamespacedName::new(namespace, "db"),
    }
}

/// A network whose files have the Service `shop/db`, which exists in this state.
fn with_manifest(state: ObjectState) -> Case {
    let mut case = Case::running();
    case.add_manifest(service("shop"));
    case.observed
        .inventory
        .objects
        .insert(service("shop"), state);
    case
}

#[test]
fn a_redirection_never_replaces_another_service() {
    assert_eq!(
        with_manifest(ObjectState::NameTaken).refusals(),
        [Code::ForbiddenRedirect]
    );
}

#[test]
fn taking_over_an_object_needs_consent() {
    let unowned = ObjectState::Changed(ObjectChange {
        is_unowned: true,
        ..ObjectChange::default()
    });
    assert!(with_manifest(unowned).hazards()[0].starts_with("take-over-"));
}

#[test]
fn deleting_outside_of_the_named_namespaces_needs_consent() {
    let mut case = Case::running();
    let extra = ObjectState::Extra {
        org: String::new(),
        component: String::new(),
        guards_pods: false,
    };
    case.observed
        .inventory
        .objects
        .insert(service("shop"), extra);
    assert!(case.hazards()[0].starts_with("delete-elsewhere-"));

    case.input
        .desired
        .other_namespaces
        .insert("shop".to_owned());
    assert!(case.plan().hazard_ids().is_empty() && case.ready() == ["delete Service: db"]);

    // A partner has proposed this namespace, so it may contain another network with this name.
    case.input
        .project
        .partner_namespaces
        .insert("shop".to_owned());
    assert!(case.plan().is_empty());
}

#[test]
fn steps_for_objects_with_one_name_have_different_ids() {
    let mut case = with_manifest(ObjectState::Missing);
    case.add_manifest(service("mall"));
    case.observed
        .inventory
        .objects
        .insert(service("mall"), ObjectState::Missing);
    let plan = case.plan();
    let [one, other] = &plan.steps[..] else {
        panic!("{plan:?}")
    };
    assert!(one.label() == other.label() && one.id() != other.id());
}

#[test]
fn a_refusal_that_may_concern_only_the_trial_pod_stops_nothing() {
    let mut case = Case::running();
    for (kind, refusals) in [("Pod", 0), ("StatefulSet", 1)] {
        let state = ObjectState::PodRefused("denied".into());
        case.observed
            .inventory
            .objects
            .insert(ObjectKey::new(kind, "fabric", "a0"), state);
        assert_eq!(case.plan().warnings.len(), 1);
        assert_eq!(case.refusals().len(), refusals);
    }
}
