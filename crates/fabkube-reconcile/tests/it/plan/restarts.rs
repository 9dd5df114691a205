//! Which node restarts next, and when none may.

use super::*;

/// Gives these orderers the new setting already.
fn outdated_except(current: &[&str]) -> Case {
    Case::new(|world| {
        outdate(world);
        for name in current {
            world.replace_pod(name);
        }
        world.tick(|| true);
    })
}

fn refuse(case: &mut Case, node: &str) {
    case.ledger(node).deliver_error = Some(Error::Refused("status 400".into()));
}

#[test]
fn nothing_restarts_after_a_node_that_delivers_no_blocks() {
    for current in [&["o1"][..], &["o0", "o1", "o2"], &["o0", "o1", "o2", "a0"]] {
        let mut case = outdated_except(current);
        assert_eq!(case.ready().len(), 1);
        refuse(&mut case, current.last().unwrap());
        assert_eq!(case.ready(), [""; 0]);
    }
}

#[test]
fn an_orderer_that_refuses_restarts_first_but_may_have_a_vote() {
    let mut case = outdated_except(&[]);
    refuse(&mut case, "o0");
    refuse(&mut case, "o2");
    assert_eq!(case.ready(), ["restart: o2"]);
    stop_machine(&mut case, "o1");
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn orderers_that_refuse_a_renewed_administrator_keep_their_votes() {
    let mut case = outdated_except(&["o2"]);
    stop_machine(&mut case, "o2");
    for node in ["o0", "o1"] {
        case.observed.nodes.get_mut(&key(node)).unwrap().ledgers = Err(Error::Tls(String::new()));
    }
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn without_a_quorum_orderers_restart_although_one_is_missing() {
    let mut case = outdated_except(&["o2"]);
    stop_machine(&mut case, "o2");
    assert_eq!(case.ready(), [""; 0]);
    for node in ["o0", "o1"] {
        let ledger = case.ledger(node);
        ledger.has_leader = Some(false);
        ledger.is_leader = Some(false);
    }
    assert_eq!(case.ready(), ["restart: o0"]);
}

#[test]
fn a_lone_peer_says_that_it_waits_for_private_data() {
    let says_so = |case: &mut Case| {
        let plan = case.plan();
        plan.network_waits()
            .any(|(_, why)| why.contains("private data"))
    };
    let mut case = Case::running();
    case.ledger("a0").height = 1;
    assert!(!says_so(&mut case));
    case.ledger("a1").height = 1;
    assert!(says_so(&mut case));
}

#[test]
fn the_leader_restarts_last_and_peers_after_orderers() {
    assert_eq!(Case::new(outdate).ready(), ["restart: o1"]);
}

#[test]
fn orderers_with_expired_certificates_restart_one_by_one() {
    let mut case = Case::new(outdate);
    case.observed.channels.clear();
    for node in case.observed.nodes.values_mut() {
        node.ledgers = Err(Error::CertificateExpired);
    }
    assert_eq!(case.ready(), ["restart: o0"]);
}
