//! What `status` says of a node that cannot reach an orderer.

use super::*;
use fabric_client::symptom::FailedDial;

const UNKNOWN: &str = "dial tcp: lookup o0.fabric.test on 10.96.0.10:53: no such host";
const REFUSED: &str = "could not dial endpoint 'o0.fabric.test:443': connection refused";

/// A healthy network in which one node has logged this line.
fn logging(node: &str, line: &str) -> Case {
    let mut case = healthy();
    case.node(node).failed_dial = FailedDial::last_in_log(&[line.to_owned()]);
    case
}

fn blames_host(status: &Status) -> bool {
    status.problems.iter().any(|finding| {
        finding.message.contains("`o0.fabric.test`")
            && finding
                .help
                .text_without_options()
                .contains("coredns --outside")
    })
}

#[test]
fn an_unreachable_host_explains_a_lag_an_unready_peer_and_a_missing_leader() {
    for line in [UNKNOWN, REFUSED] {
        let mut case = logging("a", line);
        case.ledger("a").height = 5;
        assert!(blames_host(&case.expect("Unhealthy; Lagging a")));

        let mut case = logging("a", line);
        case.pod("a").state = PodState::NotReady;
        assert!(blames_host(&case.expect("Unhealthy; NotReady a")));

        let mut case = logging("o1", line);
        case.ledger("o0").is_leader = Some(false);
        assert!(blames_host(&case.expect("Unhealthy; NoLeader trade")));
    }
}

#[test]
fn an_orderer_that_is_down_explains_a_refused_connection() {
    let mut case = logging("a", REFUSED);
    case.ledger("a").height = 5;
    case.observed.nodes.remove(&key("o1"));
    case.pod("o1").state = PodState::Starting;
    let status = case.expect("Unhealthy; NotRunning o1; Lagging a");
    assert!(!blames_host(&status));
}
