//! When a run gives up.

use super::*;
use fabkube_diagnostics::Problem;
use fabkube_reconcile::observed::PodState;
use fabkube_reconcile::progress::{Attempt, Consent, Ending, RunState};
use fabkube_reconcile::status::Status;
use std::time::Duration;
use time::OffsetDateTime;

fn at(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// A plan whose only step is an update.
fn update() -> Plan {
    Case::new(|world| world.files.batch_size = 1).plan()
}

/// The first second at which a run with this plan gives up, and how.
fn end(plan: &Plan, mut round: impl FnMut(&mut RunState, u64)) -> Option<(u64, Ending)> {
    let mut progress = RunState::default();
    (0..200).find_map(|second| {
        let ending = progress.record_plan_or_end(plan.clone(), &Consent::All);
        round(&mut progress, second);
        Some((second, ending.or(progress.ending_if_stuck(at(second)))?))
    })
}

#[test]
fn consent_covers_only_what_was_shown() {
    let removal = |orderers| Case::new(|world| world.files.orderers = orderers).plan();
    let is_covered = |plan, consent| {
        RunState::default()
            .record_plan_or_end(plan, &consent)
            .is_none()
    };
    assert!(is_covered(
        removal(2),
        Consent::OnlyHazards(removal(2).hazard_ids())
    ));
    assert!(!is_covered(
        removal(1),
        Consent::OnlyHazards(removal(2).hazard_ids())
    ));
    assert!(is_covered(removal(1), Consent::All));
    assert!(!is_covered(update(), Consent::Nothing));
    assert!(is_covered(Plan::default(), Consent::Nothing));
}

#[test]
fn a_plan_whose_steps_only_wait_for_each_other_is_an_error() {
    let waiting_for = |wait| {
        let mut plan = update();
        plan.steps[0].wait = Some(wait);
        plan
    };
    let stuck_plan = waiting_for(Wait::EarlierSteps);
    let Some((21, Ending::Refused(plan))) = end(&stuck_plan, |_, _| {}) else {
        panic!("the run goes on");
    };
    assert_eq!(plan.obstacles[0].code, Code::StuckPlan);
    assert!(plan.obstacles[0].message.contains(&plan.steps[0].label()));

    // One such plan after a long wait can come from an observation during a change.
    let mut state = RunState::default();
    state.record_plan_or_end(stuck_plan, &Consent::All);
    assert!(state.ending_if_stuck(at(100)).is_none());
    assert!(matches!(state.timeout_ending(), Ending::Refused(_)));

    assert!(end(&waiting_for(Wait::Network("a0".into())), |_, _| {}).is_none());
}

#[test]
fn only_a_lasting_refusal_ends_a_run() {
    let step = &update().steps[0];
    let with = |attempt: fn(u64) -> Attempt| {
        end(&update(), |progress, second| {
            progress.note_attempt(step, attempt(second), at(second));
        })
    };
    assert!(matches!(
        with(|_| Attempt::Refused(String::new())),
        Some((21, Ending::Failed { .. }))
    ));
    assert!(matches!(
        with(|second| if second < 10 {
            Attempt::FailedTransiently
        } else {
            Attempt::Refused(String::new())
        }),
        Some((31, _))
    ));
    assert!(with(|_| Attempt::FailedTransiently).is_none());
    assert!(matches!(
        with(|_| Attempt::Succeeded),
        Some((5, Ending::Ineffective(_)))
    ));
}

#[test]
fn a_change_that_is_undone_again_and_again_ends_a_run() {
    let mut case = Case::new(|world| world.files.setting = 1);
    for state in case.observed.inventory.objects.values_mut() {
        if let observed::ObjectState::Changed(changed) = state {
            changed.last_writer = Some("rival".into());
        }
    }
    let plan = case.plan();
    let mut progress = RunState::default();
    let ending = (0..10).find_map(|second| {
        let ending = progress.record_plan_or_end(plan.clone(), &Consent::All);
        progress.note_attempt(&plan.steps[0], Attempt::Succeeded, at(second));
        // The next observation comes before the other program reacts.
        progress.record_plan_or_end(update(), &Consent::All);
        ending
    });
    let (_, reason) = fabkube_deploy::controller::outcome_and_reason(&ending.unwrap());
    assert!(reason.unwrap().contains("`rival` undoes it"));
}

#[test]
fn the_timeout_starts_again_while_a_node_catches_up() {
    let mut case = Case::running();
    let mut progress = RunState::default();
    for (second, height) in [(0, 1), (50, 2), (90, 2)] {
        case.ledger("a0").height = height;
        progress.note_lags(case.input.scope(), &case.observed, at(second));
    }
    assert_eq!(progress.time_left(at(60), at(100)), at(10));
}

#[test]
fn a_record_can_be_written_again_and_again() {
    let case = Case::new(|world| world.files.batch_size = 1);
    let plan = plan(&case.input, &case.observed);
    let record = plan.ready_steps().next().unwrap().clone();
    assert!(
        end(&plan, |progress, second| progress.note_attempt(
            &record,
            Attempt::Succeeded,
            at(second)
        ))
        .is_none()
    );
}

#[test]
fn the_success_of_another_step_gives_a_refused_one_more_time() {
    let step = &update().steps[0];
    let other = &Case::new(outdate).first();
    let ended = end(&update(), |progress, second| {
        progress.note_attempt(step, Attempt::Refused(String::new()), at(second));
        if second == 10 {
            progress.note_attempt(other, Attempt::Succeeded, at(second));
        }
    });
    assert!(matches!(ended, Some((31, _))));
}

#[test]
fn other_companies_and_obstacles_end_a_run_when_nothing_else_can_happen() {
    let step = |wait, others: &[&str]| Step {
        wait: Some(wait),
        awaited_orgs: others.iter().map(ToString::to_string).collect(),
        ..update().steps.remove(0)
    };
    let with = |steps: &[Step], obstacles: usize| {
        let obstacles = vec![Problem::new(Code::ChannelDrift, ""); obstacles];
        end(
            &Plan {
                steps: steps.to_vec(),
                obstacles,
                ..Plan::default()
            },
            |_, _| {},
        )
    };
    let network = || Wait::Network(String::new());
    let signature = step(Wait::OtherOrgs, &["x"]);
    let gossip = step(network(), &["x"]);
    let pod = step(network(), &[]);

    assert!(with(&[signature.clone(), pod.clone()], 0).is_none());
    assert!(matches!(
        with(&[signature], 0),
        Some((0, Ending::WaitsForOtherOrgs(_)))
    ));
    assert!(matches!(
        with(&[gossip], 0),
        Some((46, Ending::WaitsForOtherOrgs(_)))
    ));
    assert!(matches!(with(&[], 1), Some((0, Ending::Refused(_)))));
    assert!(matches!(with(&[pod], 1), Some((46, Ending::Refused(_)))));
}

/// When the state of a pod is reported, and when it ends the run.
fn with_pod(mut case: Case, state: PodState) -> (Vec<u64>, Option<u64>) {
    case.observed.workloads.get_mut(&key("a0")).unwrap().pods[0].state = state;
    let status = Status::new(
        case.input.scope(),
        &case.input.project,
        &case.observed,
        OffsetDateTime::UNIX_EPOCH,
    );
    let mut reports = Vec::new();
    let ended = end(&case.plan(), |progress, second| {
        let new =
            progress.note_pod_findings(case.input.scope(), status.problems.clone(), at(second));
        reports.extend(new.iter().map(|_| second));
    });
    (reports, ended.map(|(second, _)| second))
}

#[test]
fn a_pod_that_cannot_heal_ends_a_run() {
    let no_image = || PodState::NoImage {
        image: String::new(),
    };
    let pulled = |mut case: Case, error: &str| {
        case.observed.workloads.get_mut(&key("a0")).unwrap().pods[0].details = vec![error.into()];
        with_pod(case, no_image())
    };
    assert_eq!(
        pulled(Case::running(), "peer:9: not found"),
        (vec![0], Some(21))
    );
    assert_eq!(
        pulled(Case::running(), "context deadline exceeded"),
        (vec![0], None)
    );
    assert_eq!(
        with_pod(Case::running(), PodState::Unschedulable),
        (vec![10], None)
    );
    assert_eq!(
        with_pod(Case::running(), PodState::Starting),
        (vec![], None)
    );
    // Its next pod may run.
    assert_eq!(pulled(Case::new(outdate), "not found"), (vec![], None));
}

#[test]
fn an_agent_keeps_the_lease_while_its_restarted_node_starts() {
    let mut progress = RunState::new(Case::new(|world| _ = world.down.insert("o0".into())).plan());
    assert!(!progress.awaits_restart(at(1)));
    progress.note_attempt(
        &Case::new(outdate).first(),
        Attempt::FailedTransiently,
        at(10),
    );
    assert!(progress.awaits_restart(at(129)) && !progress.awaits_restart(at(130)));
    progress.record_plan_or_end(Plan::default(), &Consent::All);
    assert!(!progress.awaits_restart(at(11)));
}
