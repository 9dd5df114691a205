//! Everyday edits by the pipe, and their undo.

use crate::files::Files;
use crate::network::Network;
use serde_json::{Value, json};

#[test]
#[ignore = "needs a cluster"]
fn fabric_2_5() {
    all_edits("edits2", "2.5");
}

#[test]
#[ignore = "needs a cluster"]
fn long_fabric_3_1() {
    all_edits("edits3", "3.1");
}

fn all_edits(name: &str, fabric: &'static str) {
    let mut network = Network::new(
        name,
        Files {
            fabric,
            orgs: [(1, 2)].into(),
            ..Files::default()
        },
    );
    // The first block has another value.
    network.sh("fabkube render");
    network.files.batch_size = 99;
    network.green();

    configuration(&mut network);
    chaincode(&mut network);
    renewal(&network);
    organization(&mut network);
}

/// The values that [`edit_settings`] edits.
pub fn settings(network: &Network) -> Value {
    let config = network.config();
    let orderer = &config["groups"]["Orderer"]["values"];
    let application = &config["groups"]["Application"];
    let org = &application["groups"]["Org1MSP"];
    let anchor = org["values"]["AnchorPeers"]["value"]["anchor_peers"][0]["host"]
        .as_str()
        .unwrap();
    json!([
        orderer["BatchTimeout"]["value"]["timeout"],
        orderer["BatchSize"]["value"]["max_message_count"],
        application["values"]["ACLs"]["value"]["acls"]["qscc/GetBlockByHash"]["policy_ref"],
        application["policies"]["Endorsement"]["policy"]["value"]["rule"],
        org["policies"]["Writers"]["policy"]["value"]["identities"][1]["principal"]["role"],
        anchor.split('.').next(),
    ])
}

/// Edits the files. Returns the [`settings`] that the channel must get.
pub fn edit_settings(network: &mut Network) -> Value {
    let admins = "/Channel/Application/Admins";
    network.files = Files {
        timeout: "100ms".into(),
        batch_size: 50,
        acls: json!({"qscc/GetBlockByHash": admins}),
        endorsement: "ANY",
        writers: "member",
        anchor: 1,
        ..network.files.clone()
    };
    json!(["100ms", 50, admins, "ANY", "MEMBER", "org1-peer1"])
}

fn configuration(network: &mut Network) {
    let before = network.files.clone();
    let height = network.height();
    let expected = edit_settings(network);
    network.green();
    assert_eq!(settings(network), expected);
    assert_eq!(network.height(), height + 1);

    network.files.timeout = "5m".into();
    network.red();

    network.files = before;
    network.green();
    assert_eq!(
        settings(network),
        json!(["200ms", 99, null, "MAJORITY", "CLIENT", "org1-peer0"])
    );
}

fn chaincode(network: &mut Network) {
    let before = network.definition();
    network.files.chaincode["version"] = "1.1".into();
    network.files.chaincode["image"] = "assets:2.0".into();
    network.files.set_policy("OR('Org1MSP.peer')");
    network.files.add_collection();
    network.green();
    let after = network.definition();
    assert_eq!(after["version"], "1.1");
    assert_ne!(
        after["validation_parameter"],
        before["validation_parameter"]
    );
    assert!(after["collections"].to_string().contains("private0"));
    network.transact("upgraded");

    network.files.chaincode["channels"] = json!([{"name": "trade"}]);
    network.files.chaincode["image"] = "assets:1.0".into();
    network.green();
    assert_eq!(
        network.definition()["validation_parameter"],
        before["validation_parameter"]
    );

    network.files.chaincode["collections"] = json!([]);
    network.red();
    network.files.add_collection();

    network.files.chaincode["version"] = "1.0".into();
    follow_advice(network);
    assert_eq!(network.definition()["version"], "1.0");
    network.transact("downgraded");
}

/// The pipe must be red, with a command after which it is green.
#[track_caller]
fn follow_advice(network: &Network) {
    let reason = network.red();
    assert!(reason.contains("`fabkube apply"), "{reason}");
    network.apply("--allow-destructive").unwrap();
    network.green();
}

fn renewal(network: &Network) {
    let height = network.height();
    network.sh("cp -a crypto-config old; cp fabkube.lock old.lock");
    for edit in [
        "fabkube crypto renew --node orderer0.example.com; fabkube crypto renew --node peer1.org1.example.com",
        "rm -r crypto-config; mv old crypto-config; mv old.lock fabkube.lock",
    ] {
        let before = network.pods();
        network.sh(edit);
        network.green();
        assert_eq!(
            network
                .pods()
                .iter()
                .filter(|pod| !before.contains(pod))
                .count(),
            2
        );
    }
    assert_eq!(network.height(), height);
}

fn organization(network: &mut Network) {
    network.files.orgs.insert(2, 1);
    network.green();
    assert_eq!(
        network.definition()["approvals"],
        json!({"Org1MSP": true, "Org2MSP": true})
    );
    network.transact("together");

    network.files.orgs.remove(&2);
    follow_advice(network);
    assert_eq!(network.definition()["approvals"], json!({"Org1MSP": true}));
}

#[test]
#[ignore = "needs a cluster"]
fn long_bft() {
    let mut network = Network::piped("bft", Files::bft());
    chaincode(&mut network);
    network.files.batch_size = 50;
    follow_advice(&network);
}

#[test]
#[ignore = "needs a cluster"]
fn long_namespace_per_org() {
    let mut files = Files::default();
    files.values["namespaces"] = json!({"mode": "per-org", "of": {"Orderer": "e2e-apart", "Org1": "e2e-apart-1", "Org2": "e2e-apart-2"}});
    let mut network = Network::piped("apart", files);

    network.files.timeout = "100ms".into();
    network.files.writers = "member";
    network.files.chaincode["version"] = "1.1".into();
    network.green();
    network.transact("car");

    // No namespace has a majority of the administrators.
    network.files.endorsement = "ANY";
    follow_advice(&network);
}
