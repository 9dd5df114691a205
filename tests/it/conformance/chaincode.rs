//! Runs chaincode as a service using only the rendered configuration: real peers install the
//! packages and call the server in `tests/chaincode`. Requires `go`, and `ccaas_builder` next to
//! Fabric's binaries.

use super::cluster::Peers;
use super::lifecycle;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::programs::{ccaas_builder, passed, programs_from};
use std::time::Instant;

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn ccaas_responds() {
    answers("a chaincode as a service", "");
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn ccaas_responds_over_tls() {
    answers(
        "a chaincode as a service, over TLS",
        "chaincode: {tls: {enabled: true}}",
    );
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn ccaas_responds_with_one_server_per_peer() {
    answers(
        "a chaincode as a service, one server per peer",
        "chaincode: {servers: peer, tls: {enabled: true}}",
    );
}

fn answers(case: &str, values: &str) {
    let bin = programs_from(2, 5);
    let builder = ccaas_builder(&bin);
    let begun = Instant::now();
    let project = lifecycle::project(values);
    let (mut cluster, server) = lifecycle::lay_out(&project, &bin, Peers::OneOfEach);
    leave_couchdb_out(&mut cluster, case);
    lifecycle::serve(&mut cluster, &server, &builder);
    cluster.start("chaincode");
    lifecycle::answers(&cluster, &project);
    no_secret_is_logged(&cluster);
    passed(case, begun);
}
