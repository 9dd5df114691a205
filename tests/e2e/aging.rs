//! Peers join one network at each age, while a client keeps calling it.

use crate::files::Files;
use crate::network::Network;
use crate::process::{beside_client, eventually, within};
use serde_json::json;
use std::time::Duration;

const GATEWAY: &str = "org1-peer-gateway-svc";

/// Runs commands, which have no single quotes, as the org's administrator inside the cluster.
fn in_cluster(network: &Network, commands: &str) -> Result<String, String> {
    network.try_sh(&format!(
        "timeout 60 kubectl -n $NS exec deploy/org1-cli -- sh -ec '{commands}'"
    ))
}

/// Calls `assets` through the gateway Service. `verb` is `invoke` or `query`, with its options.
fn call(network: &Network, verb: &str, arguments: &[&str]) -> Result<String, String> {
    let input = json!({"Args": arguments}).to_string();
    let command = format!(
        "CORE_PEER_ADDRESS={GATEWAY}:7051 peer chaincode {verb} -C trade -n assets -c {input:?}"
    );
    in_cluster(network, &command)
}

/// Succeeds if a peer is a ready endpoint of the gateway Service.
fn gets_calls(network: &Network, peer: u32) -> Result<(), String> {
    let ready = network.sh(&format!(
        "kubectl -n $NS get endpointslices -l kubernetes.io/service-name={GATEWAY} -o 'jsonpath={{.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}}'"
    ));
    if ready.contains(&format!("org1-peer{peer}-0")) {
        Ok(())
    } else {
        Err(format!("peer{peer} is not among `{ready}`"))
    }
}

fn peer_gets_calls_once_it_has_caught_up(network: &Network) {
    in_cluster(network, "peer channel fetch 0 first.block -c trade").unwrap();

    network.sh(
        "kubectl -n $NS scale statefulset/orderer-orderer0 --replicas 0
        kubectl -n $NS delete pod orderer-orderer0-0 org1-peer0-0 --ignore-not-found --timeout 3m",
    );
    within(90, || gets_calls(network, 0));

    // The peer keeps its chaincode, so that only the missing blocks hold it back.
    network.sh(
        "timeout 30 kubectl -n $NS exec org1-peer0-0 -c peer -- rm -r /var/hyperledger/production/ledgersData
        kubectl -n $NS delete pod org1-peer0-0 --timeout 3m",
    );
    within(90, || {
        in_cluster(network, "peer channel join -b first.block")
    });
    std::thread::sleep(Duration::from_secs(15));
    assert!(gets_calls(network, 0).is_err());

    network.sh("kubectl -n $NS scale statefulset/orderer-orderer0 --replicas 1");
    within(120, || gets_calls(network, 0));
    in_cluster(
        network,
        "peer lifecycle chaincode querycommitted -C trade -n assets",
    )
    .unwrap();
}

/// Creates an asset. A call can be committed although its answer is lost.
fn create(network: &Network, asset: &str) -> Result<String, String> {
    let invoke = "invoke -o orderer-orderer-svc:7050 --tls --cafile $ORDERER_CA --waitForEvent";
    call(network, invoke, &["Create", asset, "Ada"])
        .or_else(|error| call(network, "query", &["Read", asset]).or(Err(error)))
}

pub fn long_peers_join_at_any_age() {
    let mut files = Files::one_org(1);
    files.values["cli"]["enabled"] = true.into();
    let mut network = Network::piped("aging", files);
    peer_gets_calls_once_it_has_caught_up(&network);

    network.sh("fabkube crypto renew --node orderer-orderer0 --node org1-peer0");
    age(&mut network, "renewed", 1);

    // Three, because they later get new TLS keys one by one, and must keep a quorum.
    network.files.orderers = vec![1, 2, 3];
    age(&mut network, "replaced", 1);

    network.sh("fabkube crypto renew --new-key --ca tlsca.example.com");
    age(&mut network, "tlsca", 2);

    network.files.fabric = "3.1";
    age(&mut network, "upgraded", 2);
}

/// Applies the edit. Then the last peer loses its volume, and the org grows to `peers`. All of them
/// must catch up.
fn age(network: &mut Network, step: &str, peers: u32) {
    apply_with_client(network, step);

    let emptied = network.files.orgs.insert(1, peers).unwrap() - 1;
    network.lose_volume(&format!("org1-peer{emptied}"));
    apply_with_client(network, &format!("{step}-joined"));

    let height = network.height();
    for peer in 0..peers {
        within(30, || gets_calls(network, peer));
        within(120, || {
            network.try_sh(&format!(
                "timeout 30 kubectl -n $NS exec org1-peer{peer}-0 -c peer -- peer channel getinfo -c trade | grep '\"height\":{height},'"
            ))
        });
    }
}

/// Runs `apply` beside a client that retries. All its assets must exist afterwards.
fn apply_with_client(network: &Network, step: &str) {
    network.write();
    network.sh("fabkube render");
    let calls = beside_client(
        10,
        |number| drop(eventually(|| create(network, &format!("{step}-{number}")))),
        || drop(network.sh("fabkube apply --yes --allow-destructive --timeout 900s")),
    );
    for number in 0..calls {
        let asset = format!("{step}-{number}");
        within(60, || call(network, "query", &["Read", &asset]));
    }
}
