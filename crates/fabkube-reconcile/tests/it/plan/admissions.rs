//! No member joins a channel while a collection is more open than the files say.

use super::*;
use fabkube_reconcile::plan::proposed_admission_problem;

/// A network whose files add the member `b`, and make this edit of the collection.
fn admitting(edit: fn(&mut StaticCollectionConfig)) -> Case {
    let mut world = World::default();
    let peers = world.files.peers.remove("b").unwrap();
    world.converge();
    world.files.peers.insert("b", peers);
    let mut case = Case::of(world);
    edit(case.collection());
    case
}

fn commit_files(case: &mut Case) {
    let collections = case.input.desired.channels[0].chaincodes[0]
        .definition
        .collections
        .clone();
    case.chaincode()
        .committed
        .as_mut()
        .unwrap()
        .content
        .collections = collections;
}

fn admits(case: &mut Case) -> bool {
    let plan = case.plan();
    plan.refusals.is_empty()
        && plan
            .ready_steps()
            .any(|step| !step.added_org_groups.is_empty())
}

fn signs_proposal(case: &Case) -> bool {
    proposed_admission_problem(&case.input.desired, "one", &case.observed).is_none()
}

#[test]
fn a_collection_is_closed_before_a_member_joins() {
    let mut open = admitting(|_| {});
    assert!(admits(&mut open) && signs_proposal(&open));

    let edits: [fn(&mut StaticCollectionConfig); 2] = [
        |collection| collection.member_only_read = true,
        |collection| collection.member_only_write = true,
    ];
    for edit in edits {
        let mut case = admitting(edit);
        assert_eq!(case.refusals(), [Code::MemberBeforeClosing]);
        assert!(!signs_proposal(&case));
        commit_files(&mut case);
        assert!(admits(&mut case) && signs_proposal(&case));
    }
}

#[test]
fn a_job_with_the_image_does_not_admit_the_member_either() {
    let mut case = admitting(|collection| collection.member_only_read = true);
    case.hand_to_operator();
    assert_eq!(case.refusals(), [Code::MemberBeforeClosing]);
}

#[test]
fn a_member_waits_while_the_committed_definition_is_unknown() {
    let mut case = admitting(|collection| collection.member_only_read = true);
    commit_files(&mut case);
    case.observed
        .channels
        .get_mut("one")
        .unwrap()
        .chaincodes
        .clear();
    assert!(!admits(&mut case) && !signs_proposal(&case));
    assert_eq!(case.refusals(), []);
}
