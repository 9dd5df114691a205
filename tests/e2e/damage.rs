//! Damaged volumes, and `fabkube repair`.

use crate::network::{Network, within};
use crate::nodes::store_files;
use serde_json::json;

#[test]
#[ignore = "needs a cluster"]
fn long_repair_with_couchdb_and_private_data() {
    let mut files = store_files(2);
    files.orderers = vec![0, 1, 2];
    files.values["peer"] = json!({
        "stateDatabase": "couchdb",
        "extraEnv": [{"name": "CORE_PEER_GOSSIP_PVTDATA_RECONCILESLEEPINTERVAL", "value": "5s"}],
    });
    let network = Network::new("damage", files);
    network.apply("").unwrap();
    network.sh("fabkube chaincode invoke store hide deals price 42");
    assert_is_whole(&network, "first");

    network.lose_volume("org1-peer0");
    network.apply("").unwrap();
    assert_is_whole(&network, "stale-couchdb");

    // With this folder, the peer does not notice that its CouchDB is older than its volume.
    let decoy = "rm -r ledgersData; mkdir -p ledgersData/chains/chains/decoy";
    network.damage("org1-peer1", decoy);
    assert_needs_repair(&network);
    network.try_sh("fabkube repair --yes").unwrap_err();
    network.sh("fabkube repair --yes --allow-destructive");
    assert_is_whole(&network, "fork");

    let index = "truncate -s 9 ledgersData/chains/index/MANIFEST-*";
    network.damage("orderer-orderer1", "truncate -s 9 index/MANIFEST-*");
    network.damage("org1-peer0", index);
    assert_needs_repair(&network);
    network.sh("fabkube repair --yes");
    assert_is_whole(&network, "databases");

    network.lose_volume("orderer-orderer1");
    network.lose_volume("orderer-orderer2");
    assert_needs_repair(&network);
    network.sh("fabkube repair --yes");
    assert_is_whole(&network, "quorum");
}

#[track_caller]
fn assert_needs_repair(network: &Network) {
    within(400, || match network.apply("--timeout 2m") {
        Err(output) if output.contains("FK0927") => Ok(()),
        other => Err(format!("{other:?}")),
    });
    network.try_sh("fabkube status").unwrap_err();
}

#[track_caller]
fn assert_is_whole(network: &Network, step: &str) {
    network.sh("fabkube status --wait --timeout 3m");
    network.put(step);
    network.peers_answer(&["reveal", "deals", "price"], "42");
}

impl Network {
    /// Stops a node, runs a script in its volume, and starts it again.
    fn damage(&self, node: &str, script: &str) {
        let pod = self.json(&format!("kubectl -n $NS get pod {node}-0 -o json"));
        let mut containers = pod["spec"]["containers"].as_array().unwrap().iter();
        let owner = containers.find(|one| one["name"] != "couchdb").unwrap();
        let vandal = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "vandal"}, "spec": {
            "restartPolicy": "Never", "securityContext": pod["spec"]["securityContext"],
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": format!("data-{node}-0")}}],
            "containers": [{
                "name": "vandal", "image": owner["image"], "securityContext": owner["securityContext"],
                "command": ["sh", "-ec", script], "workingDir": "/data",
                "volumeMounts": [{"name": "data", "mountPath": "/data"}],
            }],
        }});
        std::fs::write(self.folder.join("vandal.json"), vandal.to_string()).unwrap();
        self.sh(&format!(
            "kubectl -n $NS scale statefulset {node} --replicas 0
            kubectl -n $NS delete pod {node}-0 --now --ignore-not-found
            kubectl -n $NS create -f vandal.json
            kubectl -n $NS wait pod vandal --for jsonpath={{.status.phase}}=Succeeded --timeout 2m
            kubectl -n $NS delete pod vandal
            kubectl -n $NS scale statefulset {node} --replicas 1"
        ));
    }
}
