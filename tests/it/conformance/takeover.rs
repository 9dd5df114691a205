//! A network that runs elsewhere moves into the cluster while clients send transactions: new nodes join beside the old ones, which then
//! leave.

use super::journey::{Client, Journey};
use super::lifecycle;
use super::parties::{addresses, hosts_of, only, start_at};
use super::programs::{programs_from, say};
use crate::support::{Project, root};

const OLD: [&str; 3] = ["harbororderer-orderer", "harbor-peer0", "harbor-peer1"];
const NEW: [&str; 3] = ["harbororderer-orderer2", "harbor-peer2", "harbor-peer3"];

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_running_network_moves_into_the_cluster() {
    let case = "a network moves";
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let begun = std::time::Instant::now();
    let hosts = [OLD, NEW].map(|nodes| hosts_of(nodes.map(str::to_owned), "harbor"));
    let world = super::cluster::World {
        names: addresses(hosts.iter().flatten().map(|(host, _)| host.as_str())),
        ..Default::default()
    };
    let start = |project: Project, hosts: &[(String, String)]| {
        let cluster = start_at(&project, hosts, (&bin, &world), case);
        Journey::new(project, cluster, "trade")
    };
    let old = Project::copy_of(&root().join("samples/founders/harbor"));
    only(&old, &["Harbor"]);
    // Both sides install the same package. With another one, calls at old peers fail as soon as the new one is approved.
    let chaincode = format!(
        "  chaincodes:\n    - {{name: store, image: {}, channels: [{{name: trade}}]}}\n",
        lifecycle::IMAGE
    );
    old.write("network.yaml", &(old.read("network.yaml") + &chaincode));
    let old = start(old, &hosts[0]);
    let mut calls = old.populate();

    // What its owner has: keys, the first block, and files that name the new nodes, and the old ones only in the channel.
    let new = Project::copy_of(old.project.path());
    new.remove("fabkube.lock");
    new.replace(
        "crypto-config.yaml",
        "Hostname: orderer",
        "Hostname: orderer2",
    );
    new.replace("crypto-config.yaml", "Count: 2", "Count: 2\n      Start: 2");
    let text = new.read("configtx.yaml");
    let from = text.find("          - Host: harbor").unwrap();
    let to = text.find("      BatchTimeout").unwrap();
    let consenter = &text[from..to];
    let renamed = consenter
        .replace("harbororderer-orderer.", "harbororderer-orderer2.")
        .replace("/orderer.orderers", "/orderer2.orderers");
    let endpoint = "      - harbororderer-orderer.harbor.example.com:7050\n";
    let new_endpoint = endpoint.replace("orderer.harbor", "orderer2.harbor");
    new.replace("configtx.yaml", consenter, &format!("{consenter}{renamed}"));
    new.replace(
        "configtx.yaml",
        endpoint,
        &format!("{endpoint}{new_endpoint}"),
    );
    let new = start(new, &hosts[1]);
    new.flow(&["channels"]);
    new.flow(&["chaincodes"]);
    let applied = |said: String| assert!(said.contains("trade: the update is applied"), "{said}");
    applied(new.flow(&["update"]));
    calls.paused(&old, "new nodes join");
    drop(calls);

    // The old ones leave, and the new ones order alone.
    new.call(&["submit", "put", "second", "new"]);
    let mut calls = Client::start(&new);
    new.project.replace("configtx.yaml", consenter, "");
    new.project.replace("configtx.yaml", endpoint, "");
    new.project
        .replace("configtx.yaml", "harbor-peer0", "harbor-peer2");
    applied(new.flow(&["update"]));
    old.cluster.end_all();
    new.project
        .replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    applied(new.flow(&["update"]));
    calls.paused(&new, "the old nodes leave");
    let said = new.call(&["evaluate", "get", "first"]);
    assert_eq!(said, "old\n");
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}
