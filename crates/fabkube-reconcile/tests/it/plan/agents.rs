//! Plans of the operator, alone and with the operators of other namespaces.

use super::lessons::{approve, upgrade};
use super::policies::two_of;
use super::*;
use fabkube_desired::{DesiredOrg, NamespacedName};
use fabkube_network::Rule;
use fabkube_reconcile::action::UpdateDelivery;
use fabkube_reconcile::record::PublishedSignature;

/// The plan is that of the only operator.
fn operated(change: impl FnOnce(&mut World)) -> Case {
    let mut case = Case::new(change);
    case.hand_to_operator();
    case
}

/// The plan is that of the operator of `a`. The other orgs have their own.
fn with_partners(change: impl FnOnce(&mut World)) -> Case {
    let mut case = operated(change);
    case.input.limits.orgs = Some(["a".into()].into());
    case.input.limits.signer_msp_ids = ["a".into()].into();
    case.input
        .desired
        .orgs
        .extend(["b", "o"].map(|name| DesiredOrg {
            msp_id: name.into(),
            msp_secret: NamespacedName::new(name, "msp"),
            ..DesiredOrg::default()
        }));
    case
}

fn obstacles(case: &mut Case) -> Vec<Code> {
    case.plan()
        .obstacles
        .iter()
        .map(|obstacle| obstacle.code)
        .collect()
}

/// Like [`roll_back`], but version 2 has also changed a collection.
fn revert(world: &mut World) {
    world.files.shares_data = true;
    roll_back(world);
    world.files.shares_data = false;
}

/// Version 2 is committed, and the files have version 1 again.
fn roll_back(world: &mut World) {
    world.files.version = 2;
    world.converge();
    world.files.version = 1;
    for server in ["a-1", "b-1"] {
        world.execute(&Action::Apply(files::object(server)), Consent::Withheld);
    }
    world.tick(|| true);
}

#[test]
fn a_rollback_needs_consent_only_if_fabric_calls_init() {
    let mut case = operated(roll_back);
    assert_eq!((case.ready().len(), obstacles(&mut case)), (2, vec![]));
    let steps = format!("{:?}", case.plan().steps);
    assert!(steps.contains("a rollback from version 2 to 1"), "{steps}");

    case.input.desired.channels[0].chaincodes[0]
        .definition
        .init_required = true;
    assert_eq!(obstacles(&mut case), [Code::NoConsent]);

    let help = case.plan().obstacles.remove(0).help.unwrap();
    let allow_list = format!("`allow: [{}]`", case.hazards().remove(0));
    assert!(help.text_without_options().contains(&allow_list));
    case.input.desired.allowed_hazards = case.hazards().into_iter().collect();
    assert_eq!((case.ready().len(), obstacles(&mut case)), (2, vec![]));
}

#[test]
fn a_revert_that_takes_a_member_out_of_a_collection_is_left_to_a_person() {
    let mut case = operated(revert);
    // Users have this ID in their files, so it must never change.
    assert_eq!(case.hazards(), ["downgrade-dc9e3649e674"]);
    let problem = case.plan().obstacles.remove(1);
    assert!(
        problem
            .message
            .ends_with("version 2 to 1, with its earlier `Init` or collections")
    );
    let help = problem.help.unwrap().text_without_options();
    assert!(!help.contains("allow"), "{help}");

    case.input.desired.allowed_hazards = case.hazards().into_iter().collect();
    assert_eq!(
        (case.ready().len(), obstacles(&mut case)),
        (0, vec![Code::UncheckedPrivateData])
    );
}

#[test]
fn consent_for_one_revert_does_not_permit_the_next() {
    let mut second = operated(|world| {
        revert(world);
        world.converge();
        revert(world);
    });
    second.input.desired.allowed_hazards = operated(revert).hazards().into_iter().collect();
    assert!(obstacles(&mut second).contains(&Code::NoConsent));
}

#[test]
fn a_blocked_operator_still_repairs() {
    let mut case = operated(|world| {
        revert(world);
        world.volumes.get_mut("a1").unwrap().heights.clear();
    });
    assert_eq!(case.ready(), ["join `one`: a1"]);
}

#[test]
fn an_operator_removes_nothing_even_with_consent() {
    let mut case = operated(|world| {
        world.files.channels.insert("two");
        world.converge();
        world.files.channels.remove("two");
    });
    case.input.desired.allowed_hazards = case.hazards().into_iter().collect();
    assert_eq!(case.ready(), [""; 0]);
    assert!(obstacles(&mut case).contains(&Code::NoConsent));
}

#[test]
fn an_operator_with_older_files_does_nothing() {
    let mut case = operated(outdate);
    case.input.limits.bundle_checksum = "old".into();
    assert_eq!(case.refusals(), [Code::OperatorDiffers]);
}

#[test]
fn only_an_operator_that_the_files_lack_has_to_be_removed() {
    let is_removed = |bundle| {
        let mut case = Case::running();
        case.observed
            .inventory
            .bundle_checksums
            .insert(key(bundle), "old".into());
        case.plan()
            .refusals
            .remove(0)
            .help
            .unwrap()
            .text_without_options()
            .contains("remove it")
    };
    assert!(is_removed("fabric-operator") && !is_removed("flow"));
}

#[test]
fn an_operator_reports_removed_nodes() {
    let mut case = operated(|_| {});
    let node = observed::ObservedWorkload {
        is_node: true,
        network: "fabric".into(),
        ..Default::default()
    };
    case.observed.workloads.insert(key("gone"), node);
    assert_eq!(obstacles(&mut case), [Code::NoConsent]);
}

#[test]
fn an_operator_neither_restarts_nor_touches_a_node_whose_manifest_is_missing() {
    let mut case = operated(|world| {
        outdate(world);
        world.workloads.get_mut("a1").unwrap().setting = 1;
        world.volumes.get_mut("a1").unwrap().heights.clear();
    });
    let workload = case.input.desired.workloads[4].key.clone();
    case.input
        .checksums
        .by_workload
        .insert(workload, "new".into());
    assert_eq!(case.plan().changes().count(), 0);

    let without = |name: &str| obstacles(&mut operated(|world| _ = world.workloads.remove(name)));
    assert_eq!(
        (without("a1"), without("a-1")),
        (vec![Code::OperatorDiffers], vec![])
    );
}

#[test]
fn an_operator_only_repairs_until_all_manifests_are_applied() {
    let mut case = operated(|world| {
        world.files.batch_size = 1;
        world.volumes.get_mut("b1").unwrap().heights.clear();
    });
    let workload = case.input.desired.workloads[4].key.clone();
    case.input
        .checksums
        .by_workload
        .insert(workload, "new".into());
    assert_eq!(case.ready(), ["join `one`: b1"]);
    assert_eq!(obstacles(&mut case), [Code::OperatorDiffers]);
}

#[test]
fn an_operator_ignores_the_channels_of_its_partners() {
    let mut case = with_partners(|world| world.files.channels = ["one", "two"].into());
    case.input
        .desired
        .nodes
        .iter_mut()
        .filter(|node| node.org == "a")
        .for_each(|node| node.channels.truncate(1));
    assert!(case.plan().is_empty());
}

#[test]
fn no_node_restarts_with_different_keys() {
    let mut case = operated(outdate);
    assert_eq!(case.ready(), ["restart: o1"]);
    let fault = fabkube_reconcile::observed::SecretFault::Unreadable;
    let faults = [("o1-tls".into(), fault)].into();
    case.observed.outdated_secrets.insert(key("o1"), faults);
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn a_commit_waits_for_the_approvals_of_partners() {
    assert_eq!(
        with_partners(upgrade).ready(),
        ["approve `cc` 2 in `one` as sequence 2: a"]
    );
    assert_eq!(
        with_partners(|world| approve(world, &["a"]))
            .first()
            .awaited_orgs,
        ["b"]
    );
    assert_eq!(
        with_partners(|world| approve(world, &["a", "b"])).ready(),
        ["commit `cc` 2 as sequence 2: one"]
    );
}

#[test]
fn only_a_commit_that_waits_points_to_other_approvals() {
    let hint = |orgs: &'static [&str]| {
        let steps = [with_partners(|world| approve(world, orgs)).first().clone()];
        fabkube_reconcile::approval_hint(&steps).map(|hint| hint.text_without_options())
    };
    assert_eq!(
        hint(&["a"]).unwrap(),
        "to see the approvals of b so far, run `fabkube chaincode approvals`"
    );
    assert_eq!(hint(&["a", "b"]), None);
}

/// An update that `a` and `b` must sign, and how the operator of `a` delivers it.
fn delivery(
    published: impl Fn(PublishedSignature) -> Vec<PublishedSignature>,
) -> Option<UpdateDelivery> {
    let mut case = with_partners(|_| {});
    let msp = SettingKey::new(&["Application", "a"], SettingPart::Value("MSP".into()));
    case.comparison().wanted.get_mut(&msp).unwrap().digest = "new".into();
    case.observed.inventory.signatures = published(signed_by_b(Edit::Settings(vec![msp])));
    case.plan()
        .ready_steps()
        .find_map(|step| match step.action {
            Action::UpdateConfig { delivery, .. } => Some(delivery),
            _ => None,
        })
}

#[test]
fn the_operator_that_completes_the_signatures_submits() {
    assert_eq!(delivery(|_| vec![]), Some(UpdateDelivery::Publish));
    assert_eq!(
        delivery(|signature| vec![PublishedSignature {
            msp_id: "a".into(),
            ..signature
        }]),
        None
    );
    assert_eq!(
        delivery(|signature| vec![signature]),
        Some(UpdateDelivery::Submit)
    );
}

#[test]
fn signatures_for_other_files_or_configurations_do_not_count() {
    let other_files = |signature| {
        vec![PublishedSignature {
            bundle_checksum: "old".into(),
            ..signature
        }]
    };
    assert_eq!(delivery(other_files), Some(UpdateDelivery::Publish));
    assert_eq!(
        delivery(|signature| vec![PublishedSignature {
            sequence: 7,
            ..signature
        }]),
        Some(UpdateDelivery::Publish)
    );
}

fn signed_by_b(edit: Edit) -> PublishedSignature {
    PublishedSignature {
        channel: "one".into(),
        sequence: 0,
        bundle_checksum: String::new(),
        edit,
        msp_id: "b".into(),
        header: String::new(),
        signature: String::new(),
    }
}

#[test]
fn partner_cannot_request_changes_that_are_not_in_the_files() {
    let mut case = with_partners(|_| {});
    let member = SettingKey::new(&["Application", "a"], SettingPart::Group);
    case.observed
        .inventory
        .signatures
        .push(signed_by_b(Edit::Settings(vec![member])));
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn an_agent_asks_for_a_second_administrator_only_if_no_partner_can_help() {
    for (needed, expected) in [(1, &[][..]), (2, &[Code::NeedsSeveralAdmins])] {
        let mut case = with_partners(|world| world.files.batch_size = 1);
        for setting in case.comparison().running.values_mut() {
            setting.required_signers =
                Rule::from_sub_policies(needed, vec![two_of("a"), Rule::member_of("b")]);
        }
        assert_eq!(obstacles(&mut case), expected);
        let asks_itself = case.plan().steps[0].awaited_orgs.contains(&"a".to_owned());
        assert_eq!(asks_itself, needed == 2);
    }
}
