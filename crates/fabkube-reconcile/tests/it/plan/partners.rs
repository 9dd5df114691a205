//! Channels with other companies: waiting in one of them, and leaving one.

use super::*;
use fabkube_desired::{DesiredOrg, Digests, NamespacedName};
use fabkube_network::{Rule, names};
use fabkube_reconcile::Plan;
use std::collections::BTreeMap;

const OLD: &str = "old chaincode cc\nold value of chaincode cc package of a\nran version 0 of cc";
const NEW: &str = "new chaincode cc\nnew value of chaincode cc package of a\nran version 1 of cc";

/// Our orgs have approved sequence 2 in the shared channel `one`, and `two` is private. An `apply`
/// has begun to change both.
fn waiting() -> Case {
    waiting_with(|_| {})
}

fn waiting_with(edit: fn(&mut World)) -> Case {
    let mut world = World::default();
    world.files.channels.insert("two");
    world.converge();
    edit(&mut world);
    let mut case = Case::of(world);
    for name in ["one", "two"] {
        let channels = &mut case.input.channels;
        channels.digests.insert(name.into(), Digests::parse(NEW));
        let key = key(&names::digests_config_map(&case.input.desired.name, name));
        let stored = Digests::parse(OLD).with_unfinished_mark();
        case.observed.inventory.channel_digests.insert(key, stored);
    }

    let channel = &mut case.input.desired.channels[0];
    channel.external_msp_ids.insert(files::PARTNER.into());
    channel.chaincodes[0].definition.sequence = 2;
    let definition = channel.chaincodes[0].definition.clone();
    let approvals = [("a".into(), true), ("b".into(), true)].into();
    case.chaincode().pending = Some(observed::ObservedDefinition::new(definition, approvals));
    case.comparison().commit_policy = Rule::member_of(files::PARTNER);
    case
}

/// The digests that the plan finishes, by channel.
fn finished(case: &mut Case) -> BTreeMap<&'static str, Digests> {
    let mut finished = BTreeMap::new();
    for step in case.plan().ready_steps() {
        if let Action::WriteDigests { key, digests } = &step.action
            && !digests.is_unfinished()
        {
            let is_one = key.name == names::digests_config_map(&case.input.desired.name, "one");
            finished.insert(if is_one { "one" } else { "two" }, digests.clone());
        }
    }
    finished
}

#[test]
fn a_definition_that_only_waits_for_partners_is_recorded_as_awaited() {
    let mut case = waiting();
    let digests = finished(&mut case);
    let private = format!("{NEW}\nran version 0 of cc");
    assert_eq!(digests["two"], Digests::parse(&private));
    let awaited = "new chaincode cc\nnew,old value of chaincode cc package of a\n\
                   ran version 0 of cc\n2 value of chaincode cc awaited";
    assert_eq!(digests["one"], Digests::parse(awaited));

    for (name, digests) in digests {
        let key = key(&names::digests_config_map(&case.input.desired.name, name));
        case.observed.inventory.channel_digests.insert(key, digests);
    }
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn any_other_wait_in_a_channel_leaves_only_that_channel_unfinished() {
    let mut case = waiting();
    case.ledger("a0").is_refused_by_orderers = true;
    let channels: Vec<_> = finished(&mut case).into_keys().collect();
    assert_eq!(channels, ["two"]);
}

#[test]
fn a_missing_approval_of_ours_or_a_wait_for_a_node_finishes_nothing() {
    let mut unapproved = waiting();
    unapproved.chaincode().pending = None;
    let mut stopped = waiting();
    stop_machine(&mut stopped, "o2");
    for mut case in [unapproved, stopped] {
        assert_eq!(finished(&mut case), BTreeMap::new());
    }
}

#[test]
fn taking_all_peers_out_of_a_shared_channel_is_a_hazard_until_the_org_is_removed() {
    let deserts = |change: fn(&mut Case)| {
        let mut case = Case::running();
        case.input.desired.channels.clear();
        for node in &mut case.input.desired.nodes {
            node.channels.clear();
        }
        let records = &mut case.observed.inventory.records;
        records.get_mut("one").unwrap().is_shared = true;
        let channel = case.observed.channels.get_mut("one").unwrap();
        let membership = channel.config.as_mut().unwrap().as_mut().unwrap();
        membership.anchor_peer_counts = [("a".into(), 1), (files::PARTNER.into(), 1)].into();
        change(&mut case);
        case.hazards().iter().any(|id| id.starts_with("desert-"))
    };
    assert!(deserts(|_| {}));
    assert!(deserts(|case| {
        let key = key(&names::digests_config_map(&case.input.desired.name, "one"));
        let inventory = &mut case.observed.inventory;
        inventory.records.clear();
        inventory.channel_digests.insert(key, Digests::default());
    }));
    assert!(!deserts(
        |case| case.ledger("a1").is_refused_by_orderers = true
    ));
    assert!(!deserts(|case| {
        let records = &mut case.observed.inventory.records;
        records.get_mut("one").unwrap().is_shared = false;
    }));
}

#[test]
fn an_old_peer_goes_although_a_commit_waits() {
    let mut case = waiting_with(|world| _ = world.files.peers.insert("a", 1));
    assert_eq!(case.ready(), ["delete StatefulSet: a1"]);
}

#[test]
fn removing_an_org_together_with_its_shared_channel_is_a_hazard() {
    let mut case = Case::new(|world| _ = world.files.peers.remove("b"));
    case.input.desired.channels.clear();
    let digests = Digests::parse(&format!("{} peers of b", fabkube_desired::digest(b"")));
    assert!(digests.has_peers_of("b"));
    let key = key(&names::digests_config_map(&case.input.desired.name, "one"));
    let inventory = &mut case.observed.inventory;
    inventory.channel_digests.insert(key, digests);
    inventory.records.get_mut("one").unwrap().is_shared = true;
    case.observed.channels.clear();
    assert!(case.hazards().iter().any(|id| id.starts_with("desert-")));
}

/// A network whose upgrade waits for a partner. The files no longer have the old version's server.
fn upgrading() -> (Case, NamespacedName) {
    let mut world = World::default();
    world.converge();
    world.files.version = 2;
    // This stops before the commit.
    for _ in 0..10 {
        for step in world.plan().ready_steps() {
            if !step.title.starts_with("commit") {
                world.execute(&step.action, Consent::Withheld);
            }
        }
        world.tick(|| true);
    }

    let mut case = Case::of(world);
    let channel = &mut case.input.desired.channels[0];
    channel.external_msp_ids.insert(files::PARTNER.into());
    channel.chaincodes[0].definition.sequence = 2;
    case.comparison().commit_policy = Rule::member_of(files::PARTNER);
    let old_server = (case.observed)
        .all_committed_servers(&case.input.desired)
        .next()
        .cloned();
    (case, old_server.unwrap())
}

#[test]
fn the_committed_version_stays_managed_while_its_upgrade_waits() {
    let (mut case, server) = upgrading();
    assert!(case.plan().waits_only_for_others());
    let deletion = format!("delete Deployment: {server}");
    let deletes_server = |plan: Plan| plan.changes().any(|step| step.label() == deletion);
    assert!(!deletes_server(case.plan()));
    let (mut approved, _) = upgrading();
    approved.comparison().commit_policy = Rule::member_of("a");
    assert!(deletes_server(approved.plan()));

    let (mut pruned, _) = upgrading();
    let new_servers = &pruned.input.desired.channels[0].chaincodes[0].servers;
    pruned.add_manifest(ObjectKey {
        kind: "Service".into(),
        key: new_servers.first().unwrap().clone(),
    });
    assert!(
        pruned.plan().obstacles[0]
            .message
            .contains("lost its Service")
    );

    let workload = case.observed.workloads.get_mut(&server).unwrap();
    (workload.replicas, workload.pods) = (0, Vec::new());
    assert_eq!(case.ready(), [format!("start: {server}")]);
    assert!(!case.plan().waits_only_for_others());

    // A copy is not started in place of the original.
    let workload = case.observed.workloads.get_mut(&server).unwrap();
    workload.server_annotation = Some("another/name".into());
    assert!(!case.ready().contains(&format!("start: {server}")));
    assert_eq!(case.plan().obstacles[0].code, Code::CommittedVersionDown);
}

#[test]
fn a_missing_approval_of_ours_is_no_wait_for_others() {
    let mut case = waiting();
    assert!(case.plan().waits_only_for_others());
    case.chaincode().pending = None;
    assert!(!case.plan().waits_only_for_others());
}

#[test]
fn missing_endorsers_are_a_wait_for_others_only_in_a_shared_channel() {
    let mut case = Case::running();
    let no_endorsers = Ok(observed::Runnable::NoEndorsers);
    case.ledger("a0").chaincodes = [("cc".into(), no_endorsers)].into();
    assert!(!case.plan().waits_only_for_others());
    let channel = &mut case.input.desired.channels[0];
    channel.external_msp_ids.insert(files::PARTNER.into());
    assert!(case.plan().waits_only_for_others());
}

#[test]
fn a_new_member_approves_no_later_sequence_unless_a_partner_has() {
    let mut case = waiting();
    let committed = case.chaincode().committed.as_mut().unwrap();
    committed.approvals.insert("a".into(), false);
    let plan = case.plan();
    assert_eq!(plan.obstacles[0].code, Code::WrongSequence);
    assert_eq!(plan.changes().count(), 0);

    let pending = case.chaincode().pending.as_mut().unwrap();
    pending.approvals.insert(files::PARTNER.into(), true);
    assert!(case.plan().obstacles.is_empty());
}

#[test]
fn an_update_that_needs_a_partner_is_recorded_with_its_signers() {
    let mut case = Case::new(|world| world.files.batch_size = 1);
    let channel = &mut case.input.desired.channels[0];
    channel.external_msp_ids.insert(files::PARTNER.into());
    for setting in case.comparison().running.values_mut() {
        setting.required_signers = Rule::member_of(files::PARTNER);
    }
    assert!(!plan(&case.input, &case.observed).waits_only_for_others());
    assert!(case.plan().waits_only_for_others());
    let update = case.observed.inventory.records["one"]
        .awaited_update
        .clone();
    assert_eq!(update.unwrap().signers, [files::PARTNER]);
}

#[test]
fn an_added_orderer_restarts_only_the_peers_that_started_with_the_channel() {
    let mut case = Case::running();
    let record = case.observed.inventory.records.get_mut("one").unwrap();
    record.endpoints.pop_last();
    assert!(!record.endpoints.is_empty());
    for (name, workload) in &mut case.observed.workloads {
        workload.pods[0].uid = name.to_string();
    }
    case.ledger("a1").has_joined_since_start = true;
    let restarts: Vec<_> = case.plan().changes().map(Step::label).collect();
    assert!(restarts.contains(&"restart: a0".to_owned()), "{restarts:?}");
    assert!(!restarts.contains(&"restart: a1".to_owned()));
}

#[test]
fn gaining_a_collection_needs_consent_only_from_those_who_hold_it() {
    // The files add `b` to a collection that only `a` holds.
    let needs_consent = |own_msp_ids: &[&str]| {
        let mut case = Case::new(|world| world.files.shares_data = true);
        let orgs = &mut case.input.desired.orgs;
        for msp_id in own_msp_ids {
            orgs.push(DesiredOrg {
                msp_id: (*msp_id).to_owned(),
                ..orgs[0].clone()
            });
        }
        case.hazards().iter().any(|id| id.starts_with("share-data"))
    };
    assert!(needs_consent(&["a"]) && needs_consent(&["a", "b"]));
    assert!(!needs_consent(&["b"]));
}
