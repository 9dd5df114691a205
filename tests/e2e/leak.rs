//! After a leak, a BFT network replaces all its CAs. Then an old pipeline runs.

use crate::files::Files;
use crate::network::Network;
use crate::nodes::store_files;

const USERS: &str = "crypto-config/peerOrganizations/org1.example.com/users";

pub fn long_new_cas_with_bft() {
    let files = Files {
        fabric: "3.1",
        consensus: "BFT",
        orderers: vec![0, 1, 2, 3],
        ..store_files(1)
    };
    let network = Network::new("leak", files);
    network.apply("").unwrap();
    network.put("first");

    network.sh("mkdir .old; cp -a * .old");
    replace_cas(&network);
    old_pipeline(&network);
}

fn replace_cas(network: &Network) {
    let user = format!(".old/{USERS}/User1@org1.example.com/msp");
    query_as(network, &user).unwrap();
    network.sh("fabkube crypto renew --new-key --ca={,tls}ca.{,org1.}example.com");
    // Each run must continue the work of a killed one.
    for seconds in [3, 25, 40] {
        let apply = format!("timeout -s KILL {seconds} fabkube apply --yes");
        network.exits(137, &apply);
    }
    let refusal = network.exits(1, "fabkube apply --yes");
    assert!(refusal.contains("FK0928"), "{refusal}");
    network.apply("--allow-destructive").unwrap();
    network.put("new-cas");
    assert_is_denied(network, &user);
}

/// It overwrites the Secrets, so the nodes that restart get keys which the channel refuses.
fn old_pipeline(network: &Network) {
    let pods = network.project.pods();
    network.sh("fabkube -C .old render | kubectl apply -f -");
    network.job_fails(240, "older than the network");
    network.exits(1, "fabkube -C .old apply --yes");
    assert_eq!(network.project.pods(), pods);

    network.sh("kubectl -n $NS delete pod --now orderer-orderer{0,1}-0 org1-peer0-0");
    network.exits(1, "fabkube status");
    network.apply("").unwrap();
    network.put("recovered");
    network.sh("fabkube status --wait --timeout 3m");
}

fn query_as(network: &Network, msp: &str) -> Result<String, String> {
    network.try_as_admin(&format!(
        "CORE_PEER_MSPCONFIGPATH=$PWD/{msp} peer channel getinfo -c trade"
    ))
}

#[track_caller]
fn assert_is_denied(network: &Network, msp: &str) {
    let answer = query_as(network, msp).unwrap_err();
    assert!(answer.contains("access denied"), "{answer}");
}
