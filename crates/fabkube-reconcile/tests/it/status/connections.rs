//! Findings that cost further requests: peers that are cut off, and objects that are left over.

use super::*;
use fabkube_reconcile::status::PeerLogs;

fn status_of(case: &Case) -> Status {
    Status::new(case.input.scope(), &case.input.project, &case.observed, NOW)
}

/// The status after the peer `a` has logged these lines, which are read at `time`.
fn status_with_log(case: &Case, lines: Vec<String>, time: time::OffsetDateTime) -> Status {
    let logs = PeerLogs {
        lines: [(key("a"), lines)].into(),
        time,
    };
    let mut status = status_of(case);
    status.check_connections(
        &case.input.desired,
        &case.input.project,
        &case.observed,
        &logs,
    );
    status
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
    case.input.project.external_addresses = [(key("o0"), "10.0.0.1:30050".into())].into();
    let orderer = "Could not connect to ordering service: could not dial endpoint 'o0.fabric:7050'";
    let exposed = "Could not connect to ordering service: could not dial endpoint '10.0.0.1:30050'";
    let partner = "Could not connect to ordering service: could not dial endpoint '10.0.0.1:30060'";
    let fabric_1 = "Failed connecting to {o0.fabric:7050 [OrdererMSP]} , error: deadline exceeded";
    let server = "error cannot create connection for assets:1: error creating grpc connection to server.fabric:9999";
    let pause =
        "Disconnected from ordering service. Attempt to re-connect in 20m1.5s, totalDuration is 2h";

    // Each line has its minute, and the log is read in minute 50.
    for (lines, warnings) in [
        (vec![(48, orderer), (49, orderer)], 1),
        (vec![(48, exposed), (49, exposed)], 1),
        (vec![(48, partner), (49, partner)], 0),
        (vec![(48, fabric_1), (49, fabric_1)], 1),
        (vec![(48, server), (49, server)], 1),
        (vec![(49, server), (49, server)], 0),
        (vec![(30, server), (31, server)], 0),
        (vec![(0, orderer), (49, orderer)], 0),
        (
            vec![
                (47, orderer),
                (48, orderer),
                (49, "Pulling next blocks from ordering service"),
            ],
            0,
        ),
        (
            vec![(47, orderer), (48, orderer), (49, "BlockReceiver starting")],
            0,
        ),
        (vec![(20, orderer), (35, orderer), (35, pause)], 1),
        (vec![(5, orderer), (20, orderer), (20, pause)], 0),
    ] {
        let log = lines
            .iter()
            .map(|(minute, text)| format!("1970-01-01T00:{minute:02}:00.5Z {text}"))
            .collect();
        let status = status_with_log(&case, log, NOW + time::Duration::minutes(50));
        assert_eq!(status.problems.len(), warnings, "{lines:?}");
    }
}

#[test]
fn leftover_objects_are_one_warning() {
    let mut status = status_of(&healthy());
    status.warn_of_leftovers(
        &["Service", "Ingress"].map(|kind| fabkube_desired::ObjectKey::new(kind, "fabric", "old")),
    );
    assert_eq!(status.problems[0].details, ["Service/old, Ingress/old"]);
    assert_eq!(status.problems[0].severity, FindingSeverity::Warning);
}

#[test]
fn a_dropped_exposure_fails_the_status_and_names_apply() {
    let mut status = status_of(&healthy());
    status.report_open_exposures(&[fabkube_desired::ObjectKey::new(
        "Ingress",
        "fabric",
        "a-external",
    )]);
    assert_eq!(status.health, Health::Unhealthy);
    assert_eq!(status.problems[0].details, ["Ingress/a-external"]);
    assert!(
        status.problems[0]
            .help
            .text_without_options()
            .contains("fabkube apply")
    );
    assert!(status.is_stuck());
}

#[test]
fn leftover_objects_in_a_former_namespace_name_it() {
    let mut status = status_of(&healthy());
    status.warn_of_leftovers(
        &["fabric", "former"]
            .map(|namespace| fabkube_desired::ObjectKey::new("Service", namespace, "old")),
    );
    assert_eq!(
        status.problems[0].details,
        ["Service/old", "in `former`: Service/old"]
    );
}

#[test]
fn a_log_is_an_error_only_while_failures_for_all_orderers_keep_appearing() {
    let mut case = healthy();
    for workload in case.observed.workloads.values_mut() {
        workload.pods[0].ready_since = Some(NOW);
    }
    let addresses = ORDERERS.map(|name| format!("{name}.fabric:7050").parse().unwrap());
    case.config().orderer_endpoints = [("o".into(), addresses.into())].into();
    let failure = |orderer: &str, channel: &str| {
        format!(
            "Could not connect to ordering service: could not dial endpoint '{orderer}.fabric:7050': \
             dial tcp: lookup {orderer}.fabric: no such host channel={channel}"
        )
    };
    let [first, second, third] = ORDERERS.map(|orderer| failure(orderer, "trade"));
    let elsewhere = failure("o2", "dock");
    let success = "Pulling next blocks from ordering service channel=trade".to_owned();

    // Each line has its second, and the log is read in second 200.
    for (lines, health) in [
        (
            vec![(160, &first), (175, &second), (190, &third)],
            Health::Unhealthy,
        ),
        (
            vec![(160, &first), (175, &second), (190, &second)],
            Health::Healthy,
        ),
        (
            vec![(160, &first), (175, &second), (190, &elsewhere)],
            Health::Healthy,
        ),
        (
            vec![(100, &first), (175, &second), (190, &third)],
            Health::Healthy,
        ),
        (
            vec![(130, &first), (145, &second), (160, &third)],
            Health::Healthy,
        ),
        (
            vec![
                (160, &first),
                (175, &second),
                (190, &third),
                (195, &success),
            ],
            Health::Healthy,
        ),
    ] {
        let log = lines
            .iter()
            .map(|(second, text)| {
                format!(
                    "1970-01-01T00:{:02}:{:02}Z {text}",
                    second / 60,
                    second % 60
                )
            })
            .collect();
        let status = status_with_log(&case, log, NOW + time::Duration::seconds(200));
        assert_eq!(status.health, health, "{lines:?}");
        if health == Health::Unhealthy {
            let help = status.problems[0].help.text_without_options();
            assert!(help.contains("does not resolve"), "{help}");
        }
    }
}
