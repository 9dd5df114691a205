//! Secrets that another controller owns, and whose data differs from the files.

use super::*;
use fabkube_reconcile::observed::{Controller, ObjectState, StaleSecret};

impl Case {
    /// Makes the Secret of a node stale. `kind` is that of its controller.
    fn make_stale(&mut self, node: &str, kind: &str) {
        let name = format!("{node}-tls");
        let stale = StaleSecret {
            controller: Controller {
                kind: kind.into(),
                name: name.clone(),
            },
            readers: [key(node)].into(),
        };
        let objects = &mut self.observed.inventory.objects;
        objects.insert(files::object(&name), ObjectState::Stale(stale));
    }

    fn help(&mut self) -> String {
        let problem = self.plan().obstacles.remove(0);
        assert_eq!(problem.code, Code::StaleSecret);
        problem.help.unwrap().text_without_options()
    }
}

#[test]
fn only_the_workloads_that_read_a_stale_secret_wait() {
    let mut case = Case::new(|world| world.files.setting = 1);
    case.make_stale("a0", "SealedSecret");
    let ready = case.ready();
    assert!(ready.contains(&"update StatefulSet: a1".to_owned()));
    assert!(!ready.contains(&"update StatefulSet: a0".to_owned()));
    let help = case.help();
    assert!(help.contains("`fabkube render --secrets store`") && help.contains("SealedSecret"));

    let mut case = Case::new(outdate);
    case.make_stale("o1", "ExternalSecret");
    assert!(!case.ready().contains(&"restart: o1".to_owned()));
}

#[test]
fn the_store_gets_the_key_of_one_consenter_at_a_time() {
    for is_bft in [false, true] {
        let orderers = ["o0", "o1", "o2"];
        let mut case = Case::with_new_keys(&orderers);
        case.input.desired.channels[0].is_bft = is_bft;
        for orderer in orderers {
            case.make_stale(orderer, "ExternalSecret");
        }
        assert_eq!(case.ready(), [""; 0]);
        let help = case.help();
        assert!(
            help.contains("--secrets store -s Secret/o1-tls`")
                && help.contains("externalsecrets o1-tls force-sync"),
            "{help}"
        );
    }
}

#[test]
fn a_channel_keeps_the_old_key_until_another_tool_has_applied_the_secret() {
    let mut case = Case::with_new_keys(&["o1"]);
    case.input.limits.mode = RunMode::WithoutManifests;
    assert_eq!(case.ready(), ["replace the key of consenter o1: one"]);
    let fault = fabkube_reconcile::observed::SecretFault::Unreadable;
    let faults = [("o1-tls".into(), fault)].into();
    case.observed.outdated_secrets.insert(key("o1"), faults);
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn a_stale_secret_does_not_delay_the_revocation_of_a_user() {
    let mut case = Case::new(|_| ());
    case.revoke("a");
    case.make_stale("a1", "ExternalSecret");
    assert_eq!(case.ready(), ["update channel: one"]);

    // The same MSP also revokes the key that `a1` still runs with.
    case.input
        .facts
        .signing_keys
        .insert(key("a1"), "new".into());
    let mut case = Case {
        observed: Case::new(outdate).observed,
        ..case
    };
    case.revoke("a");
    case.make_stale("a1", "ExternalSecret");
    let users = &mut case.input.project.revoked_user_serials;
    users.insert("a".into(), ["1".into()].into());
    assert_eq!(case.ready(), ["revoke users of a: one"]);

    let msp = SettingKey::new(&["Application", "a"], SettingPart::Value("MSP".into()));
    let running = &mut case.comparison().running;
    msp_at(running, &msp).parts.insert(revocation_of("1"));
    running.get_mut(&msp).unwrap().digest = "only users".into();
    let plan = case.plan();
    assert!(plan.hazard_ids().is_empty() && plan.obstacles.len() == 1);
    assert!(plan.ready_steps().all(|step| step.subject != "one"));
}

#[test]
fn a_node_does_not_restart_without_an_object_that_it_needs() {
    let mut case = Case::new(|world| world.workloads.get_mut("a0").unwrap().setting = 1);
    assert_eq!(case.ready(), ["restart: a0"]);
    let workload = case.observed.workloads.get_mut(&key("a0")).unwrap();
    workload.mounts.insert(("Secret", "database".into()));
    case.observed.missing_mounts = [("Secret", key("database"))].into();
    assert!(case.ready().is_empty());
}
