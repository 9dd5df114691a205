//! The habits of Helm's and Kustomize's users, by the pipe.

use crate::files::Files;
use crate::network::Network;
use serde_json::json;

pub fn long_patch_set_and_revert() {
    let files = Files::one_org(2);
    let mut network = Network::piped("everyday", files);
    network.transact("first");

    // As in Kustomize, the new container comes before the peer.
    let before = network.project.pods();
    network.files.values["patches"] = json!([{
        "target": {"kind": "StatefulSet", "name": "org1-peer1"},
        "patch": {"spec": {"template": {"spec": {"containers": [{
            "name": "side", "image": "docker.io/hyperledger/fabric-tools:2.5.16", "command": ["sleep", "9999"],
            "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
        }]}}}},
    }]);
    network.green();
    let restarted = network
        .project
        .pods()
        .into_iter()
        .filter(|pod| !before.contains(pod));
    assert_eq!(restarted.count(), 1);
    network.sh("fabkube status; fabkube logs org1-peer1 | grep -q 'Started peer'");

    let options = "--set-string network.chaincodes.assets.version=1.1,network.chaincodes.assets.image=assets:2.0";
    network.sh(&format!(
        "fabkube render --frozen {options} | kubectl apply -f -; fabkube status --wait {options}"
    ));
    assert_eq!(network.definition()["version"], "1.1");

    assert!(network.sh("fabkube plan").contains("a rollback"));
    network.green();
    assert_eq!(network.definition()["version"], "1.0");
    assert!(
        network
            .sh("kubectl -n $NS logs -l fabkube/job --tail -1")
            .contains("rollback")
    );
    network.has_asset("first");
    network.transact("second");
}
