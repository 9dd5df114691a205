//! Tests of the decisions of backups and restores.

use super::*;
use fabkube_desired::Desired;
use fabkube_reconcile::observed::{ObservedLedger, PodState, Runnable};
use fabkube_reconcile::record::Record;
use fabkube_simulation::World;
use fabkube_simulation::files::key;
use std::time::Duration;

/// A simulated network, whose files and observation a test changes.
struct Case {
    input: PlanInput,
    observed: Observed,
}

impl Case {
    fn of(mut world: World) -> Self {
        let input = world.input();
        let observed = world.observe(&input);
        Self { input, observed }
    }

    fn ledger(&mut self, node: &str) -> &mut ObservedLedger {
        let node = self.observed.nodes.get_mut(&key(node)).unwrap();
        let ledgers = node.ledgers.as_mut().unwrap();
        ledgers.get_mut("one").unwrap().as_mut().unwrap()
    }
}

/// A running network, and a backup of all its nodes.
fn saved() -> (Case, BackupIndex) {
    let mut world = World::default();
    world.converge();
    let mut case = Case::of(world);
    case.input
        .desired
        .workloads
        .truncate(case.input.desired.nodes.len());

    let mut index = BackupIndex::new("monday", &case.input, 0);
    index.raft_consenters = raft_consenters_by_channel(&case.input.desired, &case.observed);
    let owners: BTreeSet<_> = case
        .input
        .desired
        .workloads
        .iter()
        .map(|workload| workload.backup_owner(0))
        .collect();
    index
        .volumes
        .extend(owners.into_iter().map(|owner| SavedVolume {
            owner,
            ..SavedVolume::default()
        }));
    (case, index)
}

fn orderer(case: &Case) -> Result<&str, String> {
    let found = StopSequence::new(case.input.scope())
        .choose_orderer(&case.observed, &channel_heights(&case.observed))?;
    Ok(&found.key.name)
}

#[test]
fn backup_takes_the_first_orderer_that_is_up_to_date() {
    let (mut case, _) = saved();
    assert_eq!(orderer(&case), Ok("o0"));
    case.ledger("o0").height -= 1;
    assert!(
        orderer(&case)
            .unwrap_err()
            .contains("quorum of `one` needs o1")
    );
    case.ledger("o1").height -= 1;
    case.ledger("o2").height -= 1;
    assert!(orderer(&case).is_err());
}

#[test]
fn a_backup_without_an_administrator_does_not_rely_on_a_stuck_orderer() {
    let (mut case, _) = saved();
    case.observed.channels.get_mut("one").unwrap().config = None;
    for node in case.observed.nodes.values_mut() {
        node.credentials_error = Some("no key".into());
    }
    assert_eq!(orderer(&case), Ok("o0"));
    case.ledger("o2").height -= 1;
    assert!(orderer(&case).unwrap_err().contains("quorum"));
}

#[test]
fn six_bft_orderers_can_spare_a_second_one_without_the_configuration() {
    for count in [5, 6] {
        let mut world = World::default();
        world.files.orderers = count;
        world.converge();
        let mut case = Case::of(world);
        case.input.desired.channels[0].is_bft = true;
        case.observed.channels.get_mut("one").unwrap().config = None;
        case.observed.nodes.retain(|key, _| key.name != "o2");
        assert_eq!(orderer(&case).is_ok(), count == 6, "{count}");
    }
}

#[test]
fn next_node_stops_only_after_the_previous_one_is_back() {
    let (mut case, _) = saved();
    let input = case.input.clone();
    let mut stops = StopSequence::new(input.scope());
    stops.set_baseline(case.observed.clone());
    assert_eq!(stops.reason_to_wait(&case.observed, Duration::ZERO), None);
    case.ledger("a0")
        .chaincodes
        .insert("cc".into(), Ok(Runnable::NoEndorsers));
    assert!(
        stops
            .reason_to_wait(&case.observed, Duration::ZERO)
            .is_some()
    );
}

#[test]
fn a_backup_waits_longer_for_a_machine_if_it_has_stopped_the_node() {
    let (mut case, _) = saved();
    let workload = &case.input.desired.workloads[0];
    let found = case.observed.workloads.get_mut(&workload.key).unwrap();
    found.pods[0].state = PodState::Unschedulable;

    let mut stops = StopSequence::new(case.input.scope());
    let later = Duration::from_secs(90);
    assert!(
        stops
            .reason_to_wait(&case.observed, Duration::ZERO)
            .is_some()
    );
    assert_eq!(stops.reason_to_wait(&case.observed, later), None);
    stops.record_stopped(workload);
    assert!(stops.reason_to_wait(&case.observed, later).is_some());
}

#[test]
fn a_backup_gives_up_on_a_node_without_a_pod_unless_it_has_stopped_it() {
    let (mut case, _) = saved();
    let workload = &case.input.desired.workloads[0];
    let found = case.observed.workloads.get_mut(&workload.key).unwrap();
    found.pods.clear();

    let mut stops = StopSequence::new(case.input.scope());
    let (soon, later) = (Duration::from_secs(90), Duration::from_secs(240));
    assert!(stops.reason_to_wait(&case.observed, soon).is_some());
    assert_eq!(stops.reason_to_wait(&case.observed, later), None);
    stops.record_stopped(workload);
    assert!(stops.reason_to_wait(&case.observed, later).is_some());
}

#[test]
fn peer_missing_from_the_backup_is_reset_with_the_orderers() {
    let (mut case, mut index) = saved();
    index.volumes.retain(|volume| volume.owner != "a/a1-0");
    assert_eq!(restore_targets(&case.input, &index, &[]).unwrap().len(), 7);

    index
        .ca_fingerprints_by_org
        .insert("a".into(), ["ca".into()].into());
    case.input.limits.orgs = Some(["a".into()].into());
    assert_eq!(restore_targets(&case.input, &index, &[]).unwrap().len(), 1);
}

#[test]
fn a_restored_peer_has_caught_up_only_at_the_height_of_an_orderer() {
    let (mut case, index) = saved();
    let is_done = |case: &Case| {
        let targets = restore_targets(&case.input, &index, &[]).unwrap();
        let nodes = &case.input.desired.nodes;
        let peer = nodes.iter().find(|node| node.key.name == "a0").unwrap();
        has_caught_up(peer, &targets, &case.observed)
    };
    case.ledger("a0").height -= 1;
    assert!(!is_done(&case));
    case.ledger("a0").height += 1;
    assert!(is_done(&case));
    case.observed
        .nodes
        .retain(|key, _| !key.name.starts_with('o'));
    assert!(!is_done(&case));
}

#[test]
fn a_backup_that_has_skipped_the_orderers_restores_only_single_orgs() {
    let (mut case, mut index) = saved();
    index.volumes.retain(|volume| volume.owner != "orderers");
    for node in ["o0", "kafka", "removed-orderer"] {
        index.flaws = vec![Flaw {
            node: node.to_owned(),
            kind: FlawKind::Skipped,
        }];
        assert!(restore_targets(&case.input, &index, &[]).is_err(), "{node}");
    }

    case.input.limits.orgs = Some(["a".into()].into());
    assert_eq!(restore_targets(&case.input, &index, &[]).unwrap().len(), 2);
}

#[test]
fn a_backup_without_an_administrator_records_the_heights() {
    let (mut case, mut index) = saved();
    let channel = case.observed.channels.get_mut("one").unwrap();
    channel.config = None;
    channel.height = 7;
    index.record_observation(case.input.scope(), &case.observed);
    assert_eq!(index.heights["one"], 7);
}

#[test]
fn the_peers_of_one_org_are_not_restored_ahead_of_all_orderers() {
    let (mut case, mut index) = saved();
    index.record_observation(case.input.scope(), &case.observed);
    case.input.limits.orgs = Some(["a".into()].into());
    let is_allowed = |case: &Case| {
        let targets = restore_targets(&case.input, &index, &[]).unwrap();
        check_orderers_have_blocks(&case.input.desired, &case.observed, &index, &targets).is_ok()
    };
    for name in ["o0", "o1", "o2"] {
        assert!(is_allowed(&case));
        case.ledger(name).height -= 1;
    }
    assert!(!is_allowed(&case));

    // Silent orderers may have the blocks, unlike those of an empty cluster.
    case.observed.nodes.clear();
    assert!(is_allowed(&case));
    case.observed.workloads.clear();
    assert!(!is_allowed(&case));
}

#[test]
fn a_drill_does_not_overwrite_an_external_couchdb() {
    let (mut case, mut index) = saved();
    index.claim_uids = ["production".to_owned(), "lost".to_owned()].into();
    let is_allowed = |case: &Case, claim_uid: &str| {
        let targets = restore_targets(&case.input, &index, &[]).unwrap();
        let claim_uids = BTreeSet::from([claim_uid.to_owned()]);
        check_external_couchdbs(&case.input.desired, &claim_uids, &index, &targets).is_ok()
    };
    assert!(is_allowed(&case, "drill"));

    case.input.desired.nodes.last_mut().unwrap().couchdb = Some(CouchDbLocation::External);
    assert!(!is_allowed(&case, "drill"));
    assert!(is_allowed(&case, "production"));
}

#[test]
fn a_later_orderer_gets_no_raft_log() {
    let (case, mut index) = saved();
    index.raft_consenters.get_mut("one").unwrap().remove("o2");
    let targets = restore_targets(&case.input, &index, &[]).unwrap();
    let without = targets
        .iter()
        .filter(|target| !target.channels_with_logs_to_discard.is_empty());
    assert_eq!(
        without
            .map(|target| &target.workload.key.name)
            .collect::<Vec<_>>(),
        ["o2"]
    );
}

#[test]
fn orderers_are_not_restored_without_those_of_other_companies() {
    let (mut case, index) = saved();
    case.input.desired.channels[0].has_external_consenters = true;
    assert_eq!(
        restore_targets(&case.input, &index, &[]).unwrap_err().code,
        Code::PartialOrdererRestore
    );
}

#[test]
fn a_backup_of_another_network_is_refused() {
    let (case, index) = saved();
    let mut keys = index.clone();
    let mut blocks = index;
    keys.ca_fingerprints_by_org
        .values_mut()
        .for_each(|authorities| *authorities = ["other".into()].into());
    blocks.genesis_hashes.insert("one".into(), "00".into());
    for index in [keys, blocks] {
        assert_eq!(
            restore_targets(&case.input, &index, &[]).unwrap_err().code,
            Code::UnusableBackup
        );
    }
}

#[test]
fn restore_refuses_to_leave_nodes_ahead_of_the_orderers() {
    let (mut case, mut index) = saved();
    let removed = case.input.desired.nodes.pop().unwrap();
    case.input.desired.workloads.pop();
    let found = case.observed.workloads.get_mut(&removed.key).unwrap();
    found.is_node = true;
    found.network = case.input.desired.name.clone();
    let targets = restore_targets(&case.input, &index, &[]).unwrap();
    assert!(check_unrestored_nodes(&case.input.desired, &case.observed, &targets).is_err());

    // One that was added after the backup starts empty.
    index.records.push(Record::default());
    let later = nodes_added_since(&case.input.desired, &case.observed, &index);
    let targets = super::restore_targets(&case.input, &index, &later).unwrap();
    assert!(check_unrestored_nodes(&case.input.desired, &case.observed, &targets).is_ok());
}

#[test]
fn restore_needs_the_version_the_consensus_and_a_quorum_of_the_keys() {
    let (case, mut index) = saved();
    index.record_observation(case.input.scope(), &case.observed);
    let refusal = |change: fn(&mut Desired)| {
        let mut input = case.input.clone();
        change(&mut input.desired);
        index
            .restore_adjustments(&input, &[])
            .err()
            .map(|problem| problem.message)
            .unwrap_or_default()
    };
    assert_eq!(
        refusal(|desired| desired.nodes[0].tls_key_fingerprint = None),
        ""
    );
    assert!(
        refusal(|desired| desired.nodes[..2]
            .iter_mut()
            .for_each(|node| node.tls_key_fingerprint = None))
        .contains("keys of 2")
    );
    assert!(
        refusal(|desired| desired.version = "3.1.5".parse().unwrap()).contains("Fabric 2.5.16")
    );
    assert!(refusal(|desired| desired.channels[0].is_bft = true).contains("etcdraft"));
}

#[test]
fn backup_from_before_a_revocation_accepts_old_keys() {
    let (mut case, index) = saved();
    assert!(
        !index
            .restore_adjustments(&case.input, &[])
            .unwrap()
            .accepts_old_keys
    );
    let org = case.input.desired.orgs[0].name.clone();
    case.input
        .facts
        .revocations
        .insert(org, ["leaked".into()].into());
    assert!(
        index
            .restore_adjustments(&case.input, &[])
            .unwrap()
            .accepts_old_keys
    );
}
