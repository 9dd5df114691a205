//! The record of hosts.

use super::*;
use fabkube_channel::ConsenterEntry;

const OLD: &str = "old.example.com old.fabric.svc.";
const NEW: &str = "new.example.com new.";

impl Case {
    /// The files have only the line [`NEW`], and the record has only [`OLD`].
    fn with_new_host(mut self) -> Self {
        self.input.desired.hosts = vec![NEW.into()];
        self.observed.inventory.recorded_hosts = [("fabric".into(), vec![OLD.into()])].into();
        self
    }

    fn written_hosts(&mut self) -> Vec<String> {
        self.plan()
            .ready_steps()
            .find_map(|step| match &step.action {
                Action::WriteHosts { lines, .. } => Some(lines.clone()),
                _ => None,
            })
            .unwrap_or_default()
    }
}

#[test]
fn hosts_are_added_before_anything_changes() {
    let mut case = Case::new(outdate).with_new_host();
    assert_eq!(case.written_hosts(), [OLD, NEW]);
    assert_eq!(case.ready().len(), 1);

    let lines = vec![OLD.into(), NEW.into()];
    case.observed.inventory.recorded_hosts = [("fabric".into(), lines)].into();
    assert_eq!(case.ready(), ["restart: o1"]);
}

#[test]
fn a_missing_record_starts_with_the_running_list() {
    let mut case = Case::new(outdate).with_new_host();
    let inventory = &mut case.observed.inventory;
    inventory.running_hosts = std::mem::take(&mut inventory.recorded_hosts);
    assert_eq!(case.written_hosts(), [OLD, NEW]);
}

#[test]
fn only_a_complete_run_removes_hosts() {
    let mut case = Case::running().with_new_host();
    assert_eq!(case.written_hosts(), [NEW]);

    let all_orgs = case.input.desired.nodes.iter().map(|node| node.org.clone());
    case.input.limits.orgs = Some(all_orgs.chain([String::new()]).collect());
    assert_eq!(case.written_hosts(), [OLD, NEW]);

    // An agent acts for all orgs of its namespace.
    case.hand_to_operator();
    assert_eq!(case.written_hosts(), [NEW]);
    case.input.limits.chaincodes = Some(BTreeSet::new());
    assert_eq!(case.written_hosts(), [OLD, NEW]);
}

#[test]
fn a_new_consenter_and_a_leaving_one_must_know_each_others_hosts() {
    let mut case = Case::new(|world| world.files.orderers = 4).with_new_host();
    let key = SettingKey::new(&["Orderer"], SettingPart::Consenter("o2".into()));
    case.comparison().running.get_mut(&key).unwrap().content =
        SettingContent::Consenter(ConsenterEntry {
            address: "Old.example.com:7050".into(),
            ..ConsenterEntry::default()
        });
    assert_eq!(case.refusals(), []);

    // The namespace of the leaving one is no longer in the files, so it gets no new host.
    let line = "old.example.com old.gone.svc.".to_owned();
    case.observed.inventory.recorded_hosts = [("fabric".into(), vec![line])].into();
    assert_eq!(case.refusals(), [Code::ConsenterNeedsTwoEdits]);

    // Now only another namespace has ever had that host.
    case.input
        .desired
        .workloads
        .last_mut()
        .unwrap()
        .key
        .namespace = "other".into();
    case.observed.inventory.recorded_hosts = [("other".into(), vec![OLD.into()])].into();
    assert_eq!(case.refusals(), [Code::ConsenterNeedsTwoEdits]);
}
