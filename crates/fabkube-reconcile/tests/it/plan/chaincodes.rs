//! Chaincodes that differ from channel to channel.

use super::*;

#[test]
fn an_org_that_no_longer_runs_a_chaincode_approves_it_without_a_package() {
    let mut case = Case::running();
    case.input.desired.channels[0].chaincodes[0].orgs.clear();
    case.input.facts.packages.clear();

    let plan = case.plan();
    let approvals = plan.ready_steps().filter_map(|step| match &step.action {
        Action::CallLifecycle { definition, .. } => Some(definition),
        _ => None,
    });
    let sources: Vec<_> = approvals
        .map(|approval| approval.source.clone().unwrap().local_package)
        .collect();
    assert_eq!(sources, [None, None]);
    assert!(plan.hazard_ids().is_empty());
}

#[test]
fn advice_about_a_changed_definition_has_only_the_keys_that_differ() {
    let mut case = Case::running();
    let committed = &mut case.chaincode().committed.as_mut().unwrap().content;
    committed.init_required = true;
    let help = |case: &mut Case| {
        let help = case.plan().obstacles[0].help.clone();
        help.unwrap().text_without_options()
    };
    let for_one_channel = help(&mut case);
    assert!(for_one_channel.contains("`sequence: 2` for the chaincode"));
    assert!(for_one_channel.ends_with("entry:\ninitRequired: true"));

    let item = &mut case.input.desired.channels[0].chaincodes[0].item;
    item.channel = "one".into();
    item.has_siblings = true;
    let for_several_channels = help(&mut case);
    assert!(for_several_channels.contains("`{name: one, sequence: 2}`"));
    assert!(for_several_channels.ends_with(":\n- name: one\n  initRequired: true"));
}
