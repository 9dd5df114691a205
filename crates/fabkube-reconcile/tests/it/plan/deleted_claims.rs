//! Nodes whose claims are being deleted.

use super::*;

fn with_deleted_claim(node: &str, edit: impl FnOnce(&mut World)) -> Case {
    Case::new(|world| {
        world.deleted_claims.insert(node.to_owned());
        edit(world);
    })
}

#[test]
fn only_the_other_stateful_sets_change() {
    let mut case = with_deleted_claim("a0", |world| world.files.setting = 1);
    let ready = case.ready();
    assert!(ready.contains(&"update StatefulSet: a1".to_owned()));
    assert!(!ready.contains(&"update StatefulSet: a0".to_owned()));
    assert_eq!(case.plan().obstacles[0].code, Code::DeletedClaim);
}

#[test]
fn a_channel_does_not_get_a_key_that_its_orderer_cannot_load() {
    let mut case = with_deleted_claim("o1", |world| world.files.renew("o1"));
    let plan = case.plan();
    let is_update = |step: &Step| matches!(step.action, Action::UpdateConfig { .. });
    assert!(plan.steps.iter().any(is_update));
    assert!(!plan.ready_steps().any(is_update));
}

#[test]
fn removing_the_node_names_the_loss() {
    let mut case = with_deleted_claim("a1", |world| _ = world.files.peers.insert("a", 1));
    assert!(
        case.hazards()
            .iter()
            .any(|id| id.starts_with("lose-volume-"))
    );
    assert!(case.plan().obstacles.is_empty());
}

#[test]
fn a_pod_without_its_stateful_set_gets_no_new_one() {
    let mut case = with_deleted_claim("a0", |_| {});
    case.observed.workloads.remove(&key("a0"));
    case.observed
        .inventory
        .objects
        .retain(|object, _| object.key != key("a0"));
    assert!(!case.ready().contains(&"create StatefulSet: a0".to_owned()));
    assert_eq!(case.plan().obstacles[0].code, Code::DeletedClaim);
}
