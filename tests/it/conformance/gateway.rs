//! Connects as docs/guides/clients.md describes: with a user identity, the org's root certificate
//! from its Secret, and the address of the gateway Service. `net` forwards each connection to the
//! first selected pod that accepts it.

use super::client::{Admin, CHANNEL, address};
use super::cluster::{Cluster, Peers, host};
use super::manifests::Manifests;
use super::network::leave_couchdb_out;
use super::pod::Pod;
use super::programs::{passed, programs_from};
use crate::support::Project;
use std::path::PathBuf;
use std::time::Instant;

const GATEWAY: &str = "org1-peer-gateway-svc";
/// A name that resolves to the gateway but is not in any certificate.
const STRANGE: &str = "peers.elsewhere.example.com";

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn gateway_lists_channels_while_either_peer_is_up() {
    lists_channels(
        "a user at the gateway",
        "org1-peer-gateway-svc.fabric.svc.cluster.local:7051",
        &[],
    );
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn gateway_lists_channels_with_per_org_namespaces() {
    let set = ["--set", "namespaces.create=true,namespaces.mode=per-org"];
    lists_channels(
        "a user at a namespace's gateway",
        "org1-peer-gateway-svc.org1.svc.cluster.local:7051",
        &set,
    );
}

fn lists_channels(case: &str, at: &str, set: &[&str]) {
    let bin = programs_from(2, 5);
    let begun = Instant::now();
    let project = Project::sample();
    let manifests = Manifests::of(&project, set);
    let mut cluster = Cluster::with(manifests, &bin, &[(STRANGE, GATEWAY)], Peers::All);
    leave_couchdb_out(&mut cluster, case);
    let service = cluster.manifests.service(GATEWAY);
    assert!(at.starts_with(&host(service)));
    // Otherwise clients would also be routed to unready peers.
    assert_eq!(
        service.spec.as_ref().unwrap().publish_not_ready_addresses,
        None
    );
    cluster.start("peer");
    let peers: Vec<&Pod> = cluster
        .nodes("peer")
        .into_iter()
        .filter(|pod| pod.label("org") == "org1")
        .collect();
    let [first, second] = peers.as_slice() else {
        panic!("Org1 has {} peers", peers.len())
    };
    let block = project.join(format!("channel-artifacts/{CHANNEL}.block"));
    for pod in [first, second] {
        let peer_address = address(&cluster, &[], &pod.name, "grpc");
        Admin::new(&cluster, pod).join_peer(&cluster, &peer_address, block.to_str().unwrap());
    }

    let list = ["channel", "list"];
    let listed = || user(&cluster, &project, "org1").peer(&cluster, &at.to_owned(), &list);
    let lists = |there: &str| match listed() {
        Ok(printed) => assert!(printed.contains(CHANNEL), "{there}: {printed}"),
        Err(e) => panic!("{there}: {e}{}", cluster.tails()),
    };
    lists("both peers");
    cluster.end(first);
    lists("only the second peer");
    cluster.restart(first);
    cluster.end(second);
    lists("only the first peer");

    // The connection fails with the wrong host name or root certificate.
    let port = at.rsplit_once(':').unwrap().1;
    let strange = user(&cluster, &project, "org1")
        .impatient()
        .peer(&cluster, &format!("{STRANGE}:{port}"), &list)
        .unwrap_err();
    assert_contains!(strange, "certificate is valid for");
    assert_contains!(strange, &format!("not {STRANGE}"));
    let other = user(&cluster, &project, "org2")
        .impatient()
        .peer(&cluster, &at.to_owned(), &list)
        .unwrap_err();
    assert_contains!(other, "certificate signed by unknown authority");
    cluster.end(first);
    assert!(
        user(&cluster, &project, "org1")
            .impatient()
            .peer(&cluster, &at.to_owned(), &list)
            .is_err()
    );
    passed(case, begun);
}

/// `User1` of Org1, trusting the TLS root of `root_of`, with no host name override.
fn user(cluster: &Cluster, project: &Project, root_of: &str) -> Admin {
    let pods = cluster.nodes("peer");
    let pod = pods.iter().find(|pod| pod.label("org") == "org1").unwrap();
    let config =
        crate::support::read(&PathBuf::from(pod.variable("FABRIC_CFG_PATH")).join("core.yaml"));
    assert!(
        !config.to_lowercase().contains("serverhostoverride"),
        "{config}"
    );
    let roots = cluster.folder(&format!("roots-of-{root_of}"));
    cluster.write_secret(&format!("{root_of}-msp"), &roots);
    let msp = project
        .join("crypto-config/peerOrganizations/org1.example.com/users/User1@org1.example.com/msp");
    Admin::new(cluster, pod)
        .acting_as(&msp, "Org1MSP")
        .trusting(&roots.join("tlscacert.pem"))
}
