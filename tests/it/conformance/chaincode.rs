//! A chaincode as a service, wired by what was rendered alone: packages that real peers install, and the server of `tests/chaincode`, which
//! answers them. It takes `go`, and Fabric's `ccaas_builder` in the folder of its programs.

use super::cluster::Peers;
use super::lifecycle;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::programs::{ccaas_builder, programs_from, say};
use std::time::Instant;

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_chaincode_as_a_service_answers() {
    answers("a chaincode as a service", "");
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_chaincode_as_a_service_answers_by_tls() {
    answers(
        "a chaincode as a service, by TLS",
        "chaincode: {tls: {enabled: true}}",
    );
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_chaincode_as_a_service_of_each_peer_answers() {
    answers(
        "a chaincode as a service of each peer",
        "chaincode: {servers: peer, tls: {enabled: true}}",
    );
}

fn answers(case: &str, values: &str) {
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let builder = ccaas_builder(&bin);
    let begun = Instant::now();
    let project = lifecycle::project(values);
    let (mut cluster, server) = lifecycle::lay_out(&project, bin, Peers::OneOfEach);
    leave_couchdb_out(&mut cluster, case);
    lifecycle::serve(&mut cluster, &server, &builder);
    cluster.start("chaincode");
    lifecycle::answers(&cluster, &project);
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}
