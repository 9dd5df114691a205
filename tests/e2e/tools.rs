//! `bench`, `ledger` and `logs` on a running network, a peer from a snapshot, and `destroy`.

use crate::network::{Network, within};
use crate::nodes::store_files;
use serde_json::Value;

const LEDGER: &str = "XDG_CACHE_HOME=$PWD/.cache fabkube ledger";

#[test]
#[ignore = "needs a cluster"]
fn long_ledger_snapshot_and_destroy() {
    let mut network = Network::new("tools", store_files(1));
    network.apply("").unwrap();
    network.put("first");
    bench_and_ledger(&network);

    // Without its argument, this function panics.
    network.exits(1, "fabkube chaincode invoke store delete");
    within(60, || {
        network.try_sh("timeout 20 fabkube logs store | grep 'index out of range'")
    });

    network.files.values["peer"]["joinBy"] = "snapshot".into();
    network.files.orgs.insert(1, 2);
    network.apply("").unwrap();
    network.put("snapshot");
    let block =
        r#"peer chaincode query -C trade -n qscc -c '{"Args":["GetBlockByNumber","trade","1"]}'"#;
    let answer = network.try_in_peer("org1-peer1", block).unwrap_err();
    assert!(answer.contains("bootstrapped from a snapshot"), "{answer}");

    network.sh("fabkube destroy --yes");
    assert_eq!(network.sh("kubectl -n $NS get sts,deploy,svc -o name"), "");
    network.apply("").unwrap();
    network.put("again");
    network.sh("fabkube destroy --delete-volumes --confirm $NS");
    assert_eq!(network.sh("kubectl -n $NS get pvc,secret -o name"), "");
}

/// Both must count what the chaincode counts, while most calls lose a conflict.
fn bench_and_ledger(network: &Network) {
    let report = network
        .json("fabkube bench --yes -o json --duration 3s --clients 5 store copy first first 0s");
    let history = within(60, || {
        network.try_store("org1-peer0", &["history", "first"])
    });
    let history: Vec<(String, Value)> = serde_json::from_str(&history).unwrap();
    assert_eq!(report["valid"], history.len() - 1, "{report}");
    assert_eq!(report["limit"]["cause"], "key-conflicts", "{report}");

    let shown = network.json(&format!("{LEDGER} history store first -o json"));
    assert_eq!(shown.as_array().unwrap().len(), history.len());
    for (position, (id, _)) in history.iter().enumerate() {
        assert_eq!(shown[position]["transaction"]["id"], *id);
    }
    let invalid = network.sh(&format!("{LEDGER} blocks --invalid -o json"));
    let invalid = serde_json::Deserializer::from_str(&invalid).into_iter::<Value>();
    assert_eq!(report["failed"], invalid.count());
}
