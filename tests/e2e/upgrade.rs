//! One ledger goes from Fabric 1.4 with Solo and a system channel to Fabric 3.1 with BFT.

use crate::files::Files;
use crate::network::Network;
use crate::nodes::store_files;
use serde_json::{Value, json};

#[test]
#[ignore = "needs a cluster"]
fn long_from_solo_to_bft() {
    let files = Files {
        consensus: "solo",
        capability: "V1_4_2",
        ..store_files(1)
    };
    let mut network = Network::new("upgrade", files);
    for fabric in ["1.4", "2.5"] {
        network.files.fabric = fabric;
        apply_with_system_channel(&network);
    }
    network.files.capability = "V2_5";
    apply_with_system_channel(&network);
    network.put("first");

    network.files.consensus = "etcdraft";
    apply_with_system_channel(&network);
    assert_consensus(&network);

    network.write();
    converge(&network);
    network.put("no-system-channel");

    network.files.fabric = "3.1";
    network.write();
    converge(&network);

    network.files.orderers = vec![0, 1, 2, 3];
    network.write();
    edit(&network, "configtx.yaml", |file| {
        file["Profiles"]["trade"]["Capabilities"] = json!({"V3_0": true});
    });
    converge(&network);

    network.files.consensus = "BFT";
    network.write();
    converge(&network);
    assert_consensus(&network);
}

/// One run must be enough.
#[track_caller]
fn converge(network: &Network) {
    network.sh("fabkube apply --yes --allow-destructive --timeout 5m; fabkube plan --check");
}

#[track_caller]
fn assert_consensus(network: &Network) {
    network.put(network.files.consensus);
    let value = &network.config()["groups"]["Orderer"]["values"]["ConsensusType"]["value"];
    assert_eq!(value["type"], network.files.consensus);
}

/// The chaincode only comes with the capabilities of Fabric 2, because 1.4 would need Docker.
#[track_caller]
fn apply_with_system_channel(network: &Network) {
    let is_legacy = network.files.capability == "V1_4_2";
    network.write();
    edit(network, "network.yaml", |file| {
        file["network"]["genesisProfile"] = "system".into();
        if is_legacy {
            file["network"]["chaincodes"] = json!([]);
        }
    });
    if is_legacy {
        edit(network, "values.yaml", |file| {
            file["chaincode"]["runtime"] = "none".into();
        });
    }
    edit(network, "configtx.yaml", |file| {
        let trade = &mut file["Profiles"]["trade"];
        if is_legacy {
            trade["Capabilities"] = json!({"V1_4_3": true});
            trade["Orderer"]["Capabilities"] = json!({"V1_4_2": true});
        }
        let mut orderer = trade.as_object_mut().unwrap().remove("Orderer").unwrap();
        orderer["Addresses"] = orderer["Organizations"][0]["OrdererEndpoints"].take();
        trade["Consortium"] = "All".into();
        file["Profiles"]["system"] = json!({
            "Policies": trade["Policies"], "Capabilities": trade["Capabilities"], "Orderer": orderer,
            "Consortiums": {"All": {"Organizations": trade["Application"]["Organizations"]}},
        });
    });
    converge(network);
}

fn edit(network: &Network, file: &str, change: impl FnOnce(&mut Value)) {
    let path = network.folder.join(file);
    let mut content = serde_yaml::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    change(&mut content);
    std::fs::write(path, serde_yaml::to_string(&content).unwrap()).unwrap();
}
