//! The operator keeps a network alive while pods and volumes disappear, and a CronJob saves it.

use crate::images;
use crate::leftovers::{count_objects, has_no_leftovers};
use crate::network::Network;
use crate::nodes::store_files;
use crate::process::{beside_client, within};
use serde_json::json;

pub fn long_operator_and_scheduled_backup() {
    let mut files = store_files(2);
    files.orderers = vec![0, 1, 2];
    files.values["fabkube"]["image"] = images::fabkube();
    files.values["operator"] = json!({"enabled": true});
    files.values["backup"] = json!({"claim": "backups", "schedule": "0 0 1 1 *"});
    let mut network = Network::new("chaos", files);
    deploy(&network);
    network.put("first");

    let at_first = count_objects(&network);
    network.files.chaincode["version"] = "2".into();
    deploy(&network);
    has_no_leftovers(&network, &at_first);

    let put = |number| {
        let call = format!("fabkube chaincode invoke store put call{number} Ada --timeout 15s");
        within(300, || network.try_sh(&call));
    };
    let calls = beside_client(1, put, || {
        harm(&network, "orderer-orderer0", "peer");
        harm(&network, "org1-peer0", "orderer");
    });
    network.put("healed");
    assert_has_all(&network, calls);

    restore_scheduled_backup(&network);
    assert_has_all(&network, calls);

    // Peers still call a chaincode that has left the files, so an idle operator must keep its server.
    network.files.chaincode["name"] = "other".into();
    deploy(&network);
    network.sh(
        "sleep 25; kubectl -n $NS rollout status deployment/$NS-operator --timeout 1s
        kubectl -n $NS get deployment/org1-cc-store-2 service/org1-cc-store-2",
    );
}

fn deploy(network: &Network) {
    network.start_pipe().unwrap();
    network.sh("kubectl -n $NS rollout status deployment/$NS-operator --timeout 5m");
}

/// Empties a node, and kills the operator and all pods of a component while it recovers.
fn harm(network: &Network, node: &str, component: &str) {
    network.lose_volume(node);
    network.kill_pods(&format!(
        "app.kubernetes.io/component in (operator, {component})"
    ));
    network.sh("fabkube status --wait --timeout 5m");
}

#[track_caller]
fn assert_has_all(network: &Network, calls: usize) {
    let stored = within(60, || network.try_store("org1-peer0", &["all"]));
    for number in 0..calls {
        let key = format!("call{number}");
        assert!(stored.contains(&format!("\"{key}\"")), "{key} is lost");
    }
    network.peers_answer(&["all"], &stored);
}

fn restore_scheduled_backup(network: &Network) {
    let claim = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    });
    network.sh(&format!(
        "kubectl -n $NS create -f - <<<'{claim}'
        kubectl -n $NS create job nightly --from cronjob/$NS-backup
        kubectl -n $NS wait job nightly --for condition=Complete --timeout 5m"
    ));
    network.put("late");
    network.sh("fabkube backup restore --yes $(fabkube backup list | grep -o '^scheduled-[^ ]*')");
    network.put("restored");
    network.peers_answer(&["get", "late"], "");
}
