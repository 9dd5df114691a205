//! Approvals of packages that the files have never had.

use super::*;
use fabkube_desired::{Digests, digest};
use fabkube_network::names;
use fabkube_reconcile::action::ActionKind;

/// Both orgs run packages that others have approved, and fabkube has no record.
fn move_in(world: &mut World) {
    world.approve_foreign_package("a");
    world.approve_foreign_package("b");
    world.records.clear();
}

impl Case {
    /// The subject of the step that asks, for each foreign approval.
    fn replacements(&mut self) -> Vec<String> {
        let mut subjects = Vec::new();
        for step in self.plan().steps {
            for hazard in &step.hazards {
                if hazard.id.as_str().starts_with("replace-approval") {
                    subjects.push(step.subject.clone());
                }
            }
        }
        subjects
    }

    fn can_approve(&mut self) -> bool {
        self.plan()
            .ready_steps()
            .any(|step| step.action.kind() == ActionKind::LifecycleCall)
    }
}

#[test]
fn an_approval_stays_foreign_after_the_record_is_written() {
    let mut case = Case::new(move_in);
    assert_eq!(case.replacements(), ["a", "b"]);
    assert!(case.can_approve());
}

#[test]
fn a_later_approval_by_somebody_else_is_foreign() {
    let mut case = Case::new(|world| world.approve_foreign_package("b"));
    assert_eq!(case.replacements(), ["b"]);
}

#[test]
fn a_new_definition_needs_the_same_consent_until_it_is_committed() {
    let mut world = World::default();
    world.converge();
    world.approve_foreign_package("a");
    world.files.version = 2;
    let mut before = Case::of(world.clone());
    assert_eq!(before.replacements(), ["a"]);

    for _ in 0..10 {
        for step in world.plan().ready_steps() {
            if !step.title.starts_with("commit") {
                world.execute(&step.action, Consent::Given);
            }
        }
        world.tick(|| true);
    }
    let mut approved = Case::of(world);
    assert_eq!(approved.replacements(), ["one"]);
    assert_eq!(approved.hazards(), before.hazards());
}

#[test]
fn no_approval_is_replaced_while_a_node_lags() {
    for node in ["b1", "o2"] {
        let mut case = Case::new(move_in);
        case.ledger(node).height = 1;
        assert!(!case.can_approve(), "{node}");
    }
}

#[test]
fn an_org_that_catches_up_later_needs_no_second_consent() {
    let mut case = Case::new(move_in);
    case.chaincode().approvals_by_org.remove("b");
    assert_eq!(case.hazards(), Case::new(move_in).hazards());
}

#[test]
fn an_unreadable_approval_is_foreign_only_without_a_record() {
    let replacements = |mut case: Case| {
        let approvals = case.chaincode().approvals_by_org.get_mut("a").unwrap();
        approvals.current = None;
        approvals.is_package_id_lost = true;
        case.replacements()
    };
    assert_eq!(replacements(Case::running()), [""; 0]);
    assert_eq!(
        replacements(Case::new(|world| world.records.clear())),
        ["a"]
    );
}

#[test]
fn the_digests_know_the_packages_that_a_job_has_approved() {
    let replacements = |text: &str| {
        let mut case = Case::new(move_in);
        let key = key(&names::digests_config_map(&case.input.desired.name, "one"));
        case.observed
            .inventory
            .channel_digests
            .insert(key, Digests::parse(text));
        case.replacements()
    };
    let package = digest(b"foreign");
    let listed = format!("1 chaincode cc\n{package} value of chaincode cc package of a");

    assert_eq!(replacements(&listed), ["b"]);
    assert_eq!(replacements("1 chaincode other"), ["a", "b"]);
}
