//! Policies that need several identities of one organization.

use super::lessons::approve;
use super::*;
use fabkube_diagnostics::Problem;
use fabkube_network::Rule;

pub(super) fn two_of(org: &str) -> Rule {
    let rules = vec![Rule::member_of(org); 2];
    Rule::OutOf { n: 2, rules }
}

#[test]
fn a_channel_that_cannot_work_is_refused_only_if_it_is_new() {
    let refusals = |mut case: Case| {
        let problem = Problem::new(Code::BreaksChannel, "no administrators");
        case.input
            .limits
            .creation_problems
            .insert("one".into(), problem);
        case.refusals()
    };
    assert_eq!(refusals(Case::of(World::default())), [Code::BreaksChannel]);
    assert_eq!(refusals(Case::running()), []);
}

#[test]
fn a_commit_waits_for_all_peers_that_its_policy_needs() {
    let mut case = Case::new(|world| approve(world, &["a", "b"]));
    case.comparison().commit_policy = two_of("a");
    let Action::CallLifecycle { endorsers, .. } = case.first().action else {
        panic!();
    };
    assert!(endorsers.starts_with(&[key("a0"), key("a1")]));
    case.ledger("a0").height -= 1;
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn an_approval_waits_for_all_peers_that_its_policy_needs() {
    let mut case = Case::new(|world| approve(world, &["b"]));
    case.ledger("a0").height -= 1;
    assert_eq!(case.first().signers, ["a"]);
    case.comparison().approval_policies = [("a".into(), two_of("a"))].into();
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn as_many_administrators_sign_as_the_policy_needs() {
    let mut case = Case::new(|world| world.files.batch_size = 1);
    case.input.limits.additional_admins = vec!["o".into(); 2];
    assert_eq!(case.first().signers, ["o"]);
    for setting in case.comparison().running.values_mut() {
        setting.required_signers = two_of("o");
    }
    assert_eq!(case.first().signers, ["o", "o"]);
    case.input.limits.additional_admins.clear();
    assert_eq!(case.plan().steps[0].awaited_orgs, ["o"]);
}

#[test]
fn a_commit_leaves_out_an_endorser_who_would_make_it_invalid() {
    let mut case = Case::new(|world| approve(world, &["a", "b"]));
    let gate = |n, rules: [Rule; 2]| Rule::OutOf {
        n,
        rules: rules.into(),
    };
    let both = gate(2, ["a", "b"].map(Rule::member_of));
    let first = gate(1, [both, Rule::member_of("a")]);
    case.comparison().commit_policy = gate(2, [first, Rule::member_of("a")]);
    let Action::CallLifecycle { endorsers, .. } = case.first().action else {
        panic!();
    };
    assert_eq!(endorsers, [key("a0"), key("a1")]);
}
