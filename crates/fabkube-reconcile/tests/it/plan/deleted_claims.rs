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

#[test]
fn only_claims_that_nobody_has_deleted_get_or_lose_the_finalizer() {
    for is_on in [true, false] {
        let mut case = Case::running();
        let claims = &mut case.observed.inventory.claims;
        for claim in claims.values_mut() {
            claim.is_protected = !is_on;
        }
        let keys: Vec<_> = claims.keys().take(2).cloned().collect();
        claims.get_mut(&keys[0]).unwrap().is_being_deleted = true;
        case.input.facts.protection = Some(fabkube_desired::VolumeProtection {
            is_on,
            claims: keys.iter().cloned().collect(),
        });

        let steps = fabkube_reconcile::plan(&case.input, &case.observed).steps;
        let changes: Vec<_> = steps
            .iter()
            .filter_map(|step| match &step.action {
                Action::ProtectVolume(claim) => Some((claim, true)),
                Action::UnprotectVolume(claim) => Some((claim, false)),
                _ => None,
            })
            .collect();
        assert_eq!(changes, [(&keys[1], is_on)]);
    }
}

#[test]
fn a_protected_claim_is_reported_without_any_pod() {
    let mut case = Case::running();
    case.observed.workloads.clear();
    case.observed.nodes.clear();
    for claim in case.observed.inventory.claims.values_mut() {
        claim.is_protected = true;
        claim.is_being_deleted = true;
    }
    assert_eq!(case.refusals(), [Code::DeletedClaim]);

    let now = time::OffsetDateTime::UNIX_EPOCH;
    let status = fabkube_reconcile::status::Status::new(
        case.input.scope(),
        &case.input.project,
        &case.observed,
        now,
    );
    let [finding] = &status.problems[..] else {
        panic!("{:?}", status.problems)
    };
    let help = finding.help.text_without_options();
    assert!(
        help.contains("rescue") && help.contains("--delete-volumes"),
        "{help}"
    );
}
