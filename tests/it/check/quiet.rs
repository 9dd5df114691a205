//! A second render of unchanged files prints only what needs an action.

use crate::support::Project;

#[test]
fn a_guess_is_reported_when_it_is_made_and_by_check() {
    let project = Project::sample();
    project.remove("network.yaml");
    assert_contains!(project.stderr("render"), "note[FK0300]");
    assert_eq!(project.stderr("render"), "");
    assert_contains!(project.stdout("check"), "note[FK0300]");
}

#[test]
fn a_later_guess_is_reported_although_its_channel_has_no_block() {
    let project = Project::other_sample("solo");
    project.remove("network.yaml");
    project.ok("render");
    project.replace("configtx.yaml", "  mychannel:\n", "  Renamed:\n");
    assert_contains!(project.stderr("render"), "note[FK0300]");
    assert_lacks!(project.stderr("render"), "note[FK0300]");
}

#[test]
fn next_steps_are_not_repeated() {
    let project = Project::empty();
    project.ok("init --org Org1 --peers 1 --orderers 1 --sample node");
    project.append("values.yaml", "kubeContext: prod\n");
    for command in [
        "render",
        "render --output-dir out",
        "render --output-dir review --secrets redact",
    ] {
        assert_contains!(project.stderr(command), "next: ");
        assert_lacks!(project.stderr(command), "next: ");
    }
}

#[test]
fn a_clone_without_keys_gets_one_message() {
    let project = Project::sample_with_stores();
    project.remove_private_keys("crypto-config");
    assert_count!(project.refusal("render"), "error[", 1);
}
