//! Tests of how damaged ledgers are found.

use crate::plan::Case;
use fabkube_desired::CouchDbLocation;
use fabkube_diagnostics::Problem;
use fabkube_reconcile::damage::*;
use fabkube_reconcile::observed::{ObservedLedger, PodState, PrivateLedger, StoreError};
use fabkube_reconcile::status::{Health, Status};
use fabkube_simulation::files::key;
use fabric_proto::block::BlockHashes;
use std::collections::BTreeMap;

const PEERS: [&str; 4] = ["a0", "a1", "b0", "b1"];
const ORDERERS: [&str; 3] = ["o0", "o1", "o2"];
const MVCC_READ_CONFLICT: u8 = 11;

/// A running network whose nodes agree on the blocks 1 and 2.
fn agreeing() -> Case {
    let mut case = Case::running();
    for node in PEERS.into_iter().chain(ORDERERS) {
        let verdict = if PEERS.contains(&node) {
            vec![0]
        } else {
            Vec::new()
        };
        let hashes = BlockHashes {
            header: vec![1],
            validation_codes: verdict.clone(),
            commit_hash: verdict,
        };
        case.ledger(node).block_hashes = [(1, hashes.clone()), (2, hashes)].into();
    }
    case
}

impl Case {
    fn block(&mut self, node: &str, number: u64) -> &mut BlockHashes {
        self.ledger(node).block_hashes.get_mut(&number).unwrap()
    }

    fn lose_ledger(&mut self, node: &str) {
        self.observed.nodes.get_mut(&key(node)).unwrap().ledgers = Ok(BTreeMap::new());
    }

    fn crash(&mut self, node: &str, container: &str, panic: &str) {
        self.observed.nodes.remove(&key(node));
        let pod = &mut self.observed.workloads.get_mut(&key(node)).unwrap().pods[0];
        pod.state = PodState::Crashing {
            container: container.into(),
            exit_code: 2,
        };
        pod.details = vec![panic.into()];
    }

    /// The subjects of the damage. Neither the plan nor the status may hide it.
    fn damaged(&self) -> Vec<String> {
        let plan = fabkube_reconcile::plan(&self.input, &self.observed);
        let now = time::OffsetDateTime::UNIX_EPOCH;
        let status = Status::new(self.input.scope(), &self.input.project, &self.observed, now);
        assert!(plan.damage.is_empty() || !plan.is_empty() && status.health == Health::Unhealthy);
        plan.damage
            .iter()
            .map(|damage| damage.subject().clone())
            .collect()
    }

    fn cures(&self, done: &[Cure<'_>]) -> Result<Vec<Cure<'_>>, Problem> {
        next_cures(
            self.input.scope(),
            &self.observed,
            &diagnose(self.input.scope(), &self.observed),
            done,
        )
    }

    fn labels(&self, done: &[Cure<'_>]) -> Vec<String> {
        self.cures(done)
            .unwrap()
            .iter()
            .map(|cure| cure.to_step(&self.input.desired).label())
            .collect()
    }
}

#[test]
fn a_missing_hash_is_not_a_fork() {
    let mut case = agreeing();
    case.block("a0", 2).commit_hash.clear();
    case.ledger("a1").block_hashes.clear();
    assert_eq!(case.damaged(), [""; 0]);
}

#[test]
fn the_minority_of_peers_has_forked_and_is_emptied() {
    let mut case = agreeing();
    case.block("a0", 2).validation_codes = vec![MVCC_READ_CONFLICT];
    assert_eq!(case.labels(&[]), ["empty: a0"]);
}

#[test]
fn a_majority_that_sees_conflicts_is_not_trusted() {
    let mut case = agreeing();
    for peer in ["a1", "b0", "b1"] {
        case.block(peer, 2).validation_codes = vec![MVCC_READ_CONFLICT];
    }
    let damage = diagnose(case.input.scope(), &case.observed);
    assert!(damage.len() == 4 && !damage.iter().any(Damage::is_certain));
}

#[test]
fn an_orderer_is_emptied_only_if_another_has_all_blocks() {
    let mut case = agreeing();
    case.crash(
        "o0",
        "orderer",
        "panic: tocommit(9) is out of range [lastIndex(5)]",
    );
    assert_eq!(case.labels(&[]), ["empty: o0"]);
    for orderer in ["o1", "o2"] {
        case.ledger(orderer).height -= 1;
    }
    assert!(case.cures(&[]).is_err());
}

#[test]
fn a_peer_with_an_older_volume_does_not_join_with_its_newer_couchdb() {
    let mut case = agreeing();
    case.input
        .desired
        .nodes
        .iter_mut()
        .for_each(|node| node.couchdb = Some(CouchDbLocation::InPod));
    case.ready();
    case.lose_ledger("a0");
    assert_eq!(case.damaged(), [""; 0]);
    let other = [("two".to_owned(), Ok(ObservedLedger::default()))];
    case.observed.nodes.get_mut(&key("a0")).unwrap().ledgers = Ok(other.into());
    assert_eq!(case.labels(&[]), ["rebuild databases: a0"]);
}

#[test]
fn in_a_tie_the_peers_that_see_conflicts_have_forked() {
    let mut case = agreeing();
    for peer in ["b0", "b1"] {
        case.block(peer, 2).validation_codes = vec![MVCC_READ_CONFLICT];
    }
    assert_eq!(case.damaged(), ["b0", "b1"]);
}

#[test]
fn another_commit_hash_is_a_fork_unless_it_begins_with_equal_verdicts() {
    let mut case = agreeing();
    case.block("b0", 2).commit_hash = vec![7];
    assert_eq!(case.damaged(), [""; 0]);
    assert_eq!(
        first_block_with_differing_hash(
            &case.input.desired,
            &case.observed,
            &case.input.desired.channels[0]
        ),
        Some(2)
    );
    case.ledger("b0").block_hashes.remove(&1);
    assert_eq!(case.damaged(), ["b0"]);
}

#[test]
fn a_node_with_other_blocks_has_no_cure() {
    let mut case = agreeing();
    case.block("o1", 2).header = vec![7];
    assert_eq!(case.damaged(), ["o1"]);
    assert_eq!(case.labels(&[]), [""; 0]);
}

#[test]
fn orderers_that_no_peer_agrees_with_have_lost_blocks() {
    let mut case = agreeing();
    for peer in ["a1", "b0", "b1"] {
        case.ledger(peer).block_hashes.clear();
    }
    for orderer in ORDERERS {
        case.block(orderer, 2).header = vec![7];
    }
    assert_eq!(case.damaged(), ["one"]);
}

#[test]
fn orderers_are_behind_only_if_all_are_known_to_be() {
    let mut case = agreeing();
    for orderer in ORDERERS {
        case.ledger(orderer).height -= 1;
    }
    assert_eq!(case.damaged(), ["one"]);
    case.observed.nodes.remove(&key("o2"));
    assert_eq!(case.damaged(), [""; 0]);
}

#[test]
fn a_quorum_is_rescued_only_if_the_survivor_has_every_block_of_the_peers() {
    let mut case = agreeing();
    case.lose_ledger("o0");
    assert_eq!(case.damaged(), [""; 0]);
    case.lose_ledger("o2");
    assert_eq!(case.labels(&[]), ["copy `one` from o1: o0, o2"]);

    let peer = case.observed.nodes.remove(&key("b1")).unwrap();
    assert!(case.cures(&[]).is_err());
    case.observed.nodes.insert(key("b1"), peer);
    case.ledger("o1").height -= 1;
    assert_eq!(
        (case.damaged(), case.labels(&[])),
        (vec!["one".into()], Vec::new())
    );
}

#[test]
fn a_node_is_emptied_only_after_a_rebuild_has_failed() {
    let mut case = agreeing();
    case.crash(
        "a0",
        "peer",
        "panic: Error opening leveldb: leveldb: manifest corrupted",
    );
    assert_eq!(case.labels(&[]), ["rebuild databases: a0"]);
    let rebuild = case.cures(&[]).unwrap();
    assert_eq!(case.labels(&rebuild), ["empty: a0"]);
    let emptying = case.cures(&rebuild).unwrap();
    assert_eq!(
        case.labels(&emptying),
        ["empty, and delete private data: a0"]
    );
    assert!(case.cures(&case.cures(&emptying).unwrap()).is_err());

    case.crash("a0", "peer", "panic: runtime error: invalid memory address");
    assert_eq!(case.damaged(), [""; 0]);
}

#[test]
fn a_peer_whose_kept_private_data_does_not_fit_its_blocks_is_damaged() {
    let mut case = agreeing();
    let panic = "panic: Cannot commit block to the ledger due to hash of pvt data for collection \
                 [cc:prices] does not match with the corresponding hash in the public data";
    case.crash("a0", "peer", panic);
    assert_eq!(case.damaged(), ["a0"]);
}

#[test]
fn a_store_is_faulty_if_it_is_unreadable_or_lacks_a_joined_channel() {
    let case = Case::running();
    let peer = case.input.desired.node(&key("a0")).unwrap();
    let with_height = |channel: &str, height| {
        let ledger = PrivateLedger {
            height,
            ..PrivateLedger::default()
        };
        store_fault(peer, &Ok([(channel.to_owned(), ledger)].into()))
    };
    assert_eq!(with_height("one", 3), None);
    assert_eq!(with_height("unlisted", 0), None);
    assert!(with_height("one", 0).is_some());
    assert!(store_fault(peer, &Err(StoreError::Unreadable("torn".into()))).is_some());
}

#[test]
fn a_rebuild_that_a_purge_has_stopped_is_named_and_left_to_the_user() {
    let mut case = agreeing();
    case.lose_ledger("a0");
    let log_line = "Failed to load ledger one(hash of pvt data for collection [cc:prices] does not \
                    match with the corresponding hash in the public data";
    let peer = case.observed.nodes.get_mut(&key("a0")).unwrap();
    peer.unloaded_channels.insert("one".into(), log_line.into());

    let damage = diagnose(case.input.scope(), &case.observed).remove(0);
    assert!(damage.message().contains("purged") && damage.needs_decision());
    assert!(
        damage
            .help()
            .text_without_options()
            .starts_with("keep its volume")
    );
    assert_eq!(case.labels(&[]), ["empty: a0"]);
}

#[test]
fn a_peer_does_not_join_again_until_its_external_couchdb_is_empty() {
    let mut case = agreeing();
    case.input
        .desired
        .nodes
        .iter_mut()
        .for_each(|node| node.couchdb = Some(CouchDbLocation::External));
    case.ready();
    case.lose_ledger("a0");
    assert_eq!(
        (case.ready(), case.damaged()),
        (Vec::new(), vec!["a0".into()])
    );
    case.observed.emptied_databases.insert(key("a0"));
    assert_eq!(case.ready(), ["join `one`: a0"]);
}

#[test]
fn an_unreachable_database_is_no_damage_and_gets_one_restart_once_it_answers() {
    let mut case = Case::running();
    let peer = case.observed.nodes.get_mut(&key("a0")).unwrap();
    peer.ledgers = Ok(BTreeMap::new());
    let failure = "Failed to load ledger one(http error calling couchdb: Get \"http://db\": EOF)";
    peer.unloaded_channels = [("one".into(), failure.into())].into();
    peer.details = vec!["couchdb: failed to connect".into()];
    assert!(diagnose(case.input.scope(), &case.observed).is_empty());
    assert!(case.ready().is_empty());

    case.observed
        .nodes
        .get_mut(&key("a0"))
        .unwrap()
        .details
        .clear();
    assert_eq!(case.ready(), ["restart: a0"]);

    case.observed.pods_ended_to_load_ledgers = [(key("a0"), "earlier".into())].into();
    assert!(case.ready().is_empty());
    let plan = fabkube_reconcile::plan(&case.input, &case.observed);
    assert_eq!(
        plan.obstacles[0].code,
        fabkube_diagnostics::Code::UnloadedLedger
    );
}
