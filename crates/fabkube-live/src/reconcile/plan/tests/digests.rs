//! The digests that the loop shares with the scripts of Jobs.

use super::*;
use fabkube_generate::desired::{Digests, digest};
use fabkube_model::names;

fn digests(version: &str) -> Digests {
    Digests::parse(&format!("{version} a setting"))
}

impl Case {
    /// The files have the digests `new`, and the cluster has `found`.
    fn with_digests(mut self, found: Digests) -> Self {
        self.desired.channels[0].digests = digests("new");
        let key = key(&names::digests(&self.desired.name, "one"));
        self.observed.inventory.digests.insert(key, found);
        self
    }

    fn written_digests(&mut self) -> Vec<Digests> {
        self.plan()
            .ready()
            .filter_map(|step| match &step.action {
                Action::Digests { digests, .. } => Some(digests.clone()),
                _ => None,
            })
            .collect()
    }
}

#[test]
fn digests_are_replaced_when_nothing_else_is_left() {
    for found in [digests("old"), digests("new").unfinished()] {
        let mut case = Case::running().with_digests(found);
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
    case.desired.limits.chaincodes = Some(BTreeSet::new());
    assert_eq!(case.written_digests(), []);
}

#[test]
fn old_digests_are_marked_before_the_network_changes() {
    let marked = digests("old").unfinished();
    let mut case = Case::new(outdate).with_digests(digests("old"));
    assert_eq!(case.written_digests(), std::slice::from_ref(&marked));
    assert_eq!(case.ready().len(), 1);

    for found in [marked, digests("new")] {
        assert_eq!(
            Case::new(outdate).with_digests(found).ready(),
            ["restart: o1"]
        );
    }
}

#[test]
fn a_value_that_scripts_have_set_is_overwritten_without_consent() {
    let size = SettingKey::new(&["Orderer"], Part::Value("BatchSize".into()));
    let hazards = |carried_out: &str| {
        let found = Digests::parse(&format!("{} {size}", digest(carried_out.as_bytes())));
        let mut case = Case::new(|world| world.files.batch_size = 1).with_digests(found);
        case.observed.inventory.records.clear();
        case.comparison().running.get_mut(&size).unwrap().digest = "running".into();
        plan(&case.desired, &case.observed).hazards().len()
    };
    assert_eq!([hazards("running"), hazards("other")], [0, 1]);
}
