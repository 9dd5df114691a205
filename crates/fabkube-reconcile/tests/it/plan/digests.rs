//! The digests that the loop shares with the scripts of Jobs.

use super::*;
use fabkube_desired::{DIGEST_FORMAT, Digests, digest};
use fabkube_network::names;

fn digests(version: &str) -> Digests {
    Digests::parse(&format!("{version} a setting"))
}

impl Case {
    /// The files have the digests `new`, and the cluster has `found`.
    pub(super) fn with_digests(mut self, recorded: Digests) -> Self {
        self.input
            .channels
            .digests
            .insert("one".into(), digests("new"));
        let key = key(&names::digests_config_map(&self.input.desired.name, "one"));
        self.observed
            .inventory
            .channel_digests
            .insert(key, recorded);
        self
    }

    fn written_digests(&mut self) -> Vec<Digests> {
        self.plan()
            .ready_steps()
            .filter_map(|step| match &step.action {
                Action::WriteDigests { digests, .. } => Some(digests.clone()),
                _ => None,
            })
            .collect()
    }
}

#[test]
fn digests_are_replaced_when_nothing_else_is_left() {
    for recorded in [digests("old"), digests("new").with_unfinished_mark()] {
        let mut case = Case::running().with_digests(recorded);
        assert_eq!(case.written_digests(), [digests("new")]);
    }
    assert!(
        Case::running()
            .with_digests(digests("new"))
            .plan()
            .is_empty()
    );
}

#[test]
fn a_run_that_skips_chaincodes_keeps_the_old_digests() {
    let mut case = Case::running().with_digests(digests("old"));
    case.input.limits.chaincodes = Some(BTreeSet::new());
    assert_eq!(case.written_digests(), []);
}

#[test]
fn old_digests_are_marked_before_the_network_changes() {
    let marked = digests("old").with_unfinished_mark();
    let mut case = Case::new(outdate).with_digests(digests("old"));
    assert_eq!(case.written_digests(), std::slice::from_ref(&marked));
    assert_eq!(case.ready().len(), 1);

    for recorded in [marked, digests("new")] {
        assert_eq!(
            Case::new(outdate).with_digests(recorded).ready(),
            ["restart: o1"]
        );
    }
}

#[test]
fn a_value_that_scripts_have_set_is_overwritten_without_consent() {
    let size = SettingKey::new(&["Orderer"], SettingPart::Value("BatchSize".into()));
    let hazards = |carried_out: &str| {
        let recorded = Digests::parse(&format!("{} {size}", digest(carried_out.as_bytes())));
        let mut case = Case::new(|world| world.files.batch_size = 1).with_digests(recorded);
        case.lose_record_of_updated_channel();
        case.comparison().running.get_mut(&size).unwrap().digest = "running".into();
        plan(&case.input, &case.observed).hazard_ids().len()
    };
    assert_eq!([hazards("running"), hazards("other")], [0, 1]);
}

/// Whether the plan changes a value from `running` to `wanted`, if the record has the value
/// `recorded`, and the digests have `values` and the lines in `rest`.
fn is_updated(recorded: &str, values: &[&str], rest: &str) -> bool {
    let size = SettingKey::new(&["Orderer"], SettingPart::Value("BatchSize".into()));
    let values: Vec<_> = values
        .iter()
        .map(|value| digest(value.as_bytes()))
        .collect();
    let deployed = Digests::parse(&format!(
        "{DIGEST_FORMAT} format\n{} {size}\n{rest}",
        values.join(",")
    ));
    let mut case = Case::new(|world| world.files.batch_size = 1).with_digests(deployed);
    let record = case.observed.inventory.records.get_mut("one").unwrap();
    record
        .value_digests
        .insert(size.to_string(), vec![recorded.into()]);
    case.comparison().running.get_mut(&size).unwrap().digest = "running".into();
    case.comparison().wanted.get_mut(&size).unwrap().digest = "wanted".into();
    // This is the second plan, so the record of the first must keep the decision.
    case.plan()
        .steps
        .iter()
        .any(|step| step.label().starts_with("update channel"))
}

#[test]
fn an_edit_that_scripts_have_made_can_be_undone_by_the_files() {
    assert!(is_updated("wanted", &["running"], ""));
    assert!(is_updated("wanted", &["wanted", "running"], ""));
    assert!(!is_updated("wanted", &["wanted"], ""));
    // The loop has run since, so its record is newer.
    assert!(!is_updated("wanted", &["running"], "1 unfinished"));
}

#[test]
fn an_edit_of_scripts_that_somebody_has_undone_stays_undone() {
    let editable = "1 value of /Channel/Orderer BatchSize";
    assert!(!is_updated("running", &["wanted"], editable));
    assert!(is_updated("running", &["wanted"], ""));
    assert!(is_updated(
        "running",
        &["wanted"],
        &format!("{editable}\n1 unfinished")
    ));
}

#[test]
fn only_the_versions_of_chaincodes_outlast_their_digests() {
    let recorded = Digests::parse("old a setting\nold another\nran version abc of assets");
    let mut case = Case::running().with_digests(recorded.with_unfinished_mark());
    let expected = Digests::parse("new a setting\nran version abc of assets");
    assert_eq!(case.written_digests(), [expected]);
}

#[test]
fn a_record_of_another_format_loses_only_the_digests_of_settings() {
    let mut case = Case::running();
    let record = case.observed.inventory.records.get_mut("one").unwrap();
    let current = record.clone();
    assert_eq!(current.clone().without_unusable_digests(), current);

    record.digest_format = 0;
    *record = record.clone().without_unusable_digests();
    assert!(record.value_digests["/Channel/Orderer BatchSize"].is_empty());
    assert!(
        record
            .value_digests
            .values()
            .any(|digests| !digests.is_empty())
    );

    assert!(case.plan().is_empty());
    let renewed = case.observed.inventory.records.get_mut("one").unwrap();
    renewed.revision = current.revision;
    assert_eq!(*renewed, current);
}
