//! Plans for channels that they cannot read, or have no record of.

use super::*;
use fabkube_desired::Digests;
use fabkube_network::names;
use fabkube_reconcile::progress::{Consent, Ending, RunState};
use std::time::Duration;

/// The consent of `--yes --allow-destructive`.
fn accept(plan: &Plan) -> Consent {
    Consent::Shown {
        plan: plan.clone().into(),
        allows_destructive: true,
    }
}

fn asks_again(shown_plan: &Plan, plan: &Plan) -> bool {
    let mut state = RunState::default();
    let ending = state.record_plan_or_end(plan.clone(), &accept(shown_plan));
    matches!(
        ending.unwrap_or_else(|| state.timeout_ending()),
        Ending::Unconfirmed(_)
    )
}

/// The plan for volumes without pods.
fn blind_plan() -> Plan {
    Case::new(|world| world.workloads.clear()).plan()
}

fn admission() -> Plan {
    Case::new(|world| _ = world.files.peers.insert("c", 1)).plan()
}

fn overwrite(world: &mut World) {
    world.files.batch_size = 1;
    world.channels.get_mut("one").unwrap().config.batch_size = 100;
}

#[test]
fn only_unseen_hazards_and_members_need_a_second_consent() {
    let blind = blind_plan();
    assert!(blind.unread_channels.contains("one"));
    let edit = Case::new(|world| world.files.batch_size = 1).plan();
    assert!(edit.unread_channels.is_empty() && !asks_again(&blind, &edit));

    let overwriting = Case::new(overwrite);
    for later in [
        plan(&overwriting.input, &overwriting.observed),
        Case::new(|world| world.files.channels = ["two"].into()).plan(),
        admission(),
    ] {
        assert!(asks_again(&blind, &later));
        assert!(!asks_again(&later, &later));
    }
}

#[test]
fn only_a_channel_that_the_run_starts_needs_no_second_consent() {
    let without_volumes = World::default().plan();
    assert!(without_volumes.unread_channels.is_empty());
    assert!(asks_again(&without_volumes, &admission()));

    let creation = Case::new(|world| {
        world.channels.clear();
        world.records.clear();
        for volume in world.volumes.values_mut() {
            volume.heights.clear();
        }
    })
    .plan();
    let consent = accept(&blind_plan());
    let mut state = RunState::default();
    assert!(state.record_plan_or_end(creation, &consent).is_none());
    assert!(state.record_plan_or_end(admission(), &consent).is_none());
    assert!(matches!(state.timeout_ending(), Ending::TimedOut(..)));
}

#[test]
fn a_run_changes_nothing_while_it_waits_for_the_rest_of_a_new_plan() {
    let case = Case::new(|world| {
        overwrite(world);
        world.down.extend(["a0", "a1", "b0", "b1"].map(Into::into));
    });
    let partial = plan(&case.input, &case.observed);
    assert!(partial.ready_steps().next().is_some());

    let mut state = RunState::default();
    assert!(
        state
            .record_plan_or_end(partial, &accept(&blind_plan()))
            .is_none()
    );
    assert!(state.plan.ready_steps().next().is_none());
    assert!(state.ending_if_stuck(Duration::ZERO).is_none());
    let ending = state.ending_if_stuck(Duration::MAX);
    assert!(matches!(ending, Some(Ending::Unconfirmed(_))));
}

#[test]
fn new_nodes_do_not_show_the_state_of_a_channel_with_other_consenters() {
    let empty = Case::of(World::default());
    let mut fetching = Case::new(|world| {
        world.records.clear();
        world.channels.get_mut("one").unwrap().committed = None;
    });
    for workload in fetching.observed.workloads.values_mut() {
        workload.pods[0].state = observed::PodState::NotReady;
    }

    for mut case in [empty, fetching] {
        case.input.desired.channels[0].has_external_consenters = true;
        let plan = case.plan();
        assert!(plan.unread_channels.contains("one"));
        assert!(!plan.changes().any(|step| step.title.contains("sequence")));
        assert!(case.observed.inventory.records.is_empty());
    }
}

#[test]
fn a_channel_is_deleted_only_with_a_record_or_digests() {
    let mut case = Case::new(|world| {
        world.files.channels = ["two"].into();
        world.records.clear();
    });
    let leaves = |plan: &Plan| plan.changes().any(|step| step.title == "leave `one`");
    let unrecorded = case.plan();
    let codes: Vec<_> = unrecorded.problems().map(|problem| problem.code).collect();
    assert_eq!(codes, [Code::UnrecordedChannel]);
    assert!(!leaves(&unrecorded));

    let name = names::digests_config_map(&case.input.desired.name, "one");
    case.observed
        .inventory
        .channel_digests
        .insert(key(&name), Digests::default());
    assert!(leaves(&case.plan()));
}

#[test]
fn the_record_notes_a_removed_chaincode_until_it_returns() {
    let mut case = Case::running();
    let chaincodes = std::mem::take(&mut case.input.desired.channels[0].chaincodes);
    case.plan();
    assert!(
        case.observed.inventory.records["one"]
            .removed_chaincodes
            .contains("cc")
    );

    case.input.desired.channels[0].chaincodes = chaincodes;
    case.plan();
    assert!(
        case.observed.inventory.records["one"]
            .removed_chaincodes
            .is_empty()
    );
}

#[test]
fn old_blocks_of_a_shared_channel_settle_no_record() {
    let mut case = Case::new(|world| {
        world.records.clear();
        world.files.batch_size = 1;
    });
    let channel = &mut case.input.desired.channels[0];
    channel.has_external_consenters = true;
    channel.external_msp_ids.insert("x".into());
    case.comparison().membership.consenter_keys = ["old".to_owned()].into();
    for workload in case.observed.workloads.values_mut() {
        workload.pods[0].state = observed::PodState::NotReady;
    }
    let has_update = |plan: Plan| {
        plan.changes()
            .any(|step| step.label().starts_with("update channel"))
    };
    assert!(!has_update(case.plan()));
    assert!(case.observed.inventory.records.is_empty());

    // Without chaincodes, the peers may never become ready.
    case.input.limits.chaincodes = Some(BTreeSet::new());
    assert!(has_update(case.plan()));
    assert!(case.observed.inventory.records["one"].is_provisional);
}

#[test]
fn a_chaincode_that_fabkube_never_approved_does_not_count_as_removed() {
    let mut case = Case::running();
    case.input.desired.channels[0].chaincodes.clear();
    let record = case.observed.inventory.records.get_mut("one").unwrap();
    for approval in record.approvals.get_mut("cc").unwrap().values_mut() {
        approval.has_ever_matched_files = false;
    }
    case.plan();
    let record = &case.observed.inventory.records["one"];
    assert!(record.removed_chaincodes.is_empty());
}
