//! The pages about daily work: channels, chaincode, clients, monitoring and ledger.

use super::Project;
use super::outline::{chaincode, channels, clients, ledger, monitoring, private_data};
use super::procedures::PIPE;
use crate::process::{REPOSITORY, lock_ports, within, write_admin_script};
use serde_json::Value;

pub fn long_channels_chaincode_clients_and_ledger() {
    let mut project = Project::init("work", "--org Org2 --orderers 1 --peers 1");
    project.sh("fabkube render >/dev/null; cp channel-artifacts/mychannel.block .old");
    project.replace(
        "configtx.yaml",
        "BatchTimeout: 300ms",
        "BatchTimeout: 200ms",
    );
    project.follow(&channels::OUTDATED_BLOCK.steps());
    assert_ne!(
        project.bytes(".old"),
        project.bytes("channel-artifacts/mychannel.block")
    );
    project.deploy();
    project.procedure(&channels::SIGN_OFFLINE.steps());
    let size = "/groups/Orderer/values/BatchSize/value/max_message_count";
    assert_eq!(project.config().pointer(size).unwrap(), 100);

    chaincode(&mut project);
    clients(&mut project);
    monitoring(&mut project);
    ledger(&mut project);

    let example: Value = serde_yaml::from_str(&channels::SECOND_CHANNEL.content()).unwrap();
    project.edit("network.yaml", |file| {
        file["network"]["channels"] = example["network"]["channels"].clone();
    });
    project.sh(PIPE);
    project.check();
    project.expect("peer channel list | grep -c ^trade", "1\n");
    project.finish();
}

fn chaincode(project: &mut Project) {
    let [list, deploy] = chaincode::ADD.steps();
    project.sh(&format!(
        "mkdir -p samples/app; cp -r '{REPOSITORY}/samples/app/chaincode' samples/app"
    ));
    // The block is a whole file, and the reader keeps their own channels and chaincodes.
    let mut own_network = Value::Null;
    project.edit("network.yaml", |file| own_network = file["network"].clone());
    project.follow([&list]);
    let example: Value = serde_yaml::from_str(&private_data::COLLECTION.content()).unwrap();
    project.edit("network.yaml", |file| {
        let mut assets = file["network"]["chaincodes"][0].take();
        assets["collections"] = example["collections"].clone();
        own_network["chaincodes"]
            .as_array_mut()
            .unwrap()
            .push(assets);
        file["network"] = own_network;
    });
    project.procedure([&deploy]);
    project.sh("fabkube chaincode invoke assets Create car1 Ada");
    let read = r#"peer chaincode query -C mychannel -n assets -c '{"Args":["Read","car1"]}'"#;
    project.expect(read, "{\"id\":\"car1\",\"owner\":\"Ada\"}\n");
}

fn clients(project: &mut Project) {
    let [connect, set, deploy] = clients::IDENTITY.steps();
    // The application is Fabric's `peer`.
    let query = r#"peer chaincode query -C mychannel -n store -c '{"Args":["get","key0"]}'"#;
    write_admin_script(&project.folder, &format!("{query} | grep Ada"));
    let start = format!(
        "cd '{}'; bash -eo pipefail commands",
        project.folder.display()
    );
    project.terminal.stand_in("npm", &start);
    let ports = lock_ports();
    project.follow([&connect]);
    drop(ports);

    project.add_namespace("shop");
    project.procedure([&set, &deploy]);
    project.sh(r#"cp -a crypto-config/peerOrganizations/org1*/users/User1@*/msp .shop
        rm .shop/signcerts/* .shop/keystore/*
        save() { kubectl -n shop get secret org1-user-shop -o "jsonpath={.data.$1\.pem}" | base64 -d >$2; }
        save cert .shop/signcerts/cert.pem
        save key .shop/keystore/priv_sk"#);
    assert!(project.accepts(".shop"));

    project.follow(&clients::PROFILES.steps());
    assert!(project.json("cat connection.json")["peers"].is_object());
}

fn monitoring(project: &mut Project) {
    project.follow(&monitoring::TLS.steps());
    project.procedure(&monitoring::FASTER.steps());
}

/// `bench` and `ledger` must count what the chaincode counts, while most calls lose a conflict.
fn ledger(project: &mut Project) {
    let earlier = count_invalid(project);
    let report =
        project.json("fabkube bench -o json --duration 3s --clients 5 store copy key0 key0 0s");
    assert_eq!(report["limit"]["cause"], "key-conflicts", "{report}");
    // If one endorser is a block ahead of the other, the call fails before it reaches the ledger.
    let disagreements = report["failures"]["endorsers disagree"]["calls"]
        .as_u64()
        .unwrap_or_default();
    let invalid = (count_invalid(project) - earlier) as u64;
    assert_eq!(report["failed"], invalid + disagreements, "{report}");

    let history = within(60, || {
        project.in_peer("-n $NS org1-peer0-0", "store history key0")
    });
    let history: Vec<(String, Value)> = serde_json::from_str(&history).unwrap();
    assert_eq!(report["valid"], history.len() - 1, "{report}");
    let shown = project.json("fabkube ledger history store key0 -o json");
    assert_eq!(shown.as_array().unwrap().len(), history.len());
    for (position, (id, _)) in history.iter().enumerate() {
        assert_eq!(shown[position]["transaction"]["id"], *id);
    }
    let private = project.json("fabkube ledger history store key0 --collection deals -o json");
    assert_eq!(private.as_array().unwrap().len(), 1);

    project.sh(&format!("TRANSACTION={}", &history[0].0[..12]));
    project.follow(&ledger::FAILURE.steps());
    project.follow(&ledger::APPROVALS.steps());
    project.follow(&ledger::HISTORY.steps());

    // Without its argument, this function panics.
    project
        .try_sh("fabkube chaincode invoke store delete")
        .unwrap_err();
    within(60, || {
        project.try_sh("fabkube logs store | grep 'index out of range'")
    });
}

fn count_invalid(project: &mut Project) -> usize {
    let text = project.sh("fabkube ledger blocks --invalid -o json 2>/dev/null");
    serde_json::Deserializer::from_str(&text)
        .into_iter::<Value>()
        .count()
}
