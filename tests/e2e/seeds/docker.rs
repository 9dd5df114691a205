//! Peers build a chaincode from its sources in Docker in Docker, and build it again for an upgrade.
//! Org1's peer has its own Docker, and Org2 has one in a separate pod.

use crate::files::Files;
use crate::network::Network;
use crate::process::{REPOSITORY, within};
use serde_json::json;

/// How `kubectl exec` reaches the Docker of each org.
const DOCKERS: [&str; 2] = [
    "org1-peer0-0 -c dind -- docker --host unix:///var/run/dind/docker.sock",
    "deployment/org2-docker -- docker --host unix:///var/run/docker.sock",
];

pub fn long_build_and_upgrade_a_chaincode() {
    let files = Files {
        writers: "member",
        chaincode: json!({
            "name": "store", "version": "1.0", "language": "golang", "channels": [{"name": "trade"}],
        }),
        values: json!({
            "peer": {"stateDatabase": "leveldb"},
            "chaincode": {"runtime": "dind"},
            "orgs": {"org2.example.com": {"chaincode": {"dind": {"servers": "org"}}}},
        }),
        ..Files::default()
    };
    let mut network = Network::new("docker", files);
    network.sh(&format!(
        "mkdir chaincode; cp -r '{REPOSITORY}/tests/chaincode' chaincode/store"
    ));
    network.green();
    network.put("first");
    check_containers(&network, "1.0");
    let answer = network
        .try_store("org1-peer0", &["read", "first"])
        .unwrap_err();
    assert!(answer.contains("is not known"), "{answer}");

    // Only a new build knows this function.
    network
        .sh(r#"sed -i 's/function == "get"/(& || function == "read")/' chaincode/store/main.go"#);
    network.files.chaincode["version"] = "2.0".into();
    network.green();
    check_containers(&network, "2.0");
    for peer in ["org1-peer0", "org2-peer0"] {
        let answer = within(60, || network.try_store(peer, &["read", "first"]));
        assert_eq!(answer, "Ada");
    }

    // Kubernetes does not see these containers, so the peers must start them again.
    for docker in DOCKERS {
        let docker = format!("timeout 60 kubectl -n $NS exec {docker}");
        network.sh(&format!("{docker} kill $({docker} ps --quiet)"));
    }
    network.put("second");
}

/// Each Docker must run this version of the chaincode.
#[track_caller]
fn check_containers(network: &Network, version: &str) {
    for docker in DOCKERS {
        within(60, || {
            network.try_sh(&format!(
                "timeout 30 kubectl -n $NS exec {docker} ps | grep -F store_{version}"
            ))
        });
    }
}
