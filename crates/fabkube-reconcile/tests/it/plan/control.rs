//! Rights that other companies have over our organizations.

use super::*;
use fabkube_channel::{ForeignRight, GrantingSetting};
use fabkube_reconcile::status::{Cause, Status};

impl Case {
    fn add_right(&mut self, right: ForeignRight) {
        let channel = self.observed.channels.get_mut("one").unwrap();
        channel.foreign_rights.push(right);
    }

    /// Changes the running channel's batch size, as if that gave a right to others.
    fn change_to_right(&mut self) {
        let (key, setting) = self
            .comparison()
            .running
            .iter_mut()
            .find(|(key, _)| key.is_value_named("BatchSize"))
            .unwrap();
        setting.digest = "theirs".into();
        setting.content = SettingContent::Unreadable(b"theirs".into());
        let setting = Some(GrantingSetting {
            key: key.clone(),
            digest: setting.digest.clone(),
        });
        self.add_right(ForeignRight {
            fixable_setting: setting,
            ..ForeignRight::default()
        });
    }
}

#[test]
fn a_right_is_reported_and_delays_nothing() {
    let mut case = Case::running();
    case.add_right(ForeignRight::default());
    let plan = case.plan();
    assert!(plan.is_empty());
    assert_eq!(plan.foreign_rights_problems[0].code, Code::ForeignRights);

    let now = fabkube_project::clock::now();
    let status = Status::new(case.input.scope(), &case.input.project, &case.observed, now);
    assert_eq!(status.problems[0].cause, Cause::ForeignRights);
}

#[test]
fn a_right_is_taken_back_with_consent() {
    let mut case = Case::running();
    case.change_to_right();
    let plan = case.plan();
    assert_eq!(
        (plan.obstacles.len(), plan.foreign_rights_problems.len()),
        (0, 1)
    );
    assert!(plan.ready_steps().any(|step| !step.hazards.is_empty()));
}

#[test]
fn a_right_that_our_earlier_files_granted_is_not_reported() {
    let mut case = Case::new(|world| world.files.batch_size = 1);
    let (key, setting) = case
        .comparison()
        .running
        .iter()
        .find(|(key, _)| key.is_value_named("BatchSize"))
        .unwrap();
    let setting = Some(GrantingSetting {
        key: key.clone(),
        digest: setting.digest.clone(),
    });
    case.add_right(ForeignRight {
        fixable_setting: setting,
        ..ForeignRight::default()
    });
    assert_eq!(case.plan().foreign_rights_problems, []);
}
