//! Warnings that leave a network healthy: peers that are cut off, and objects that are left over.

use super::*;

fn status_of(case: &Case) -> Status {
    Status::new(case.input.scope(), &case.input.project, &case.observed, NOW)
}

#[test]
fn only_repeated_failures_while_the_target_was_ready_are_a_warning() {
    let mut case = healthy();
    case.input.desired.nodes[0].host = "o0.fabric".into();
    for workload in case.observed.workloads.values_mut() {
        workload.pods[0].ready_since = Some(NOW);
    }
    case.observed
        .workloads
        .get_mut(&key("server"))
        .unwrap()
        .package_id = Some("assets:1".into());
    let orderer = "Could not connect to ordering service: could not dial endpoint 'o0.fabric:7050'";
    let server = "error cannot create connection for assets:1: error creating grpc connection to server.fabric:9999";
    let success = "Pulling next blocks from ordering service";

    for (lines, warnings) in [
        (vec![(1, orderer), (2, orderer)], 1),
        (vec![(1, server), (2, server)], 1),
        (vec![(1, server), (1, server)], 0),
        (vec![(0, orderer), (1, orderer)], 0),
        (vec![(1, orderer), (2, orderer), (3, success)], 0),
    ] {
        let log = lines
            .iter()
            .map(|(minute, text)| format!("1970-01-01T00:0{minute}:00.5Z {text}"))
            .collect();
        let mut status = status_of(&case);
        status.check_connections(
            &case.input.desired,
            &case.observed,
            &[(key("a"), log)].into(),
        );
        assert_eq!(status.problems.len(), warnings, "{lines:?}");
    }
}

#[test]
fn leftover_objects_are_one_warning() {
    let mut status = status_of(&healthy());
    status.warn_of_leftovers(
        &["Service", "Ingress"].map(|kind| desired::ObjectKey::new(kind, "fabric", "old")),
    );
    assert_eq!(status.problems[0].details, ["Service/old, Ingress/old"]);
    assert_eq!(status.problems[0].severity, FindingSeverity::Warning);
}
