//! A machine of a Raft network is drained, as in docs/guides/production.md.

use crate::client::{self, Client};
use crate::needs;
use crate::network::Network;
use serde_json::json;

/// Uncordons the machine, also if the test fails.
struct Cordon<'a> {
    network: &'a Network,
    machine: &'a str,
}

impl Drop for Cordon<'_> {
    fn drop(&mut self) {
        let uncordon = format!("kubectl uncordon {}", self.machine);
        if let Err(output) = self.network.try_sh(&uncordon) {
            eprintln!("{output}");
        }
    }
}

pub fn long_client_loses_no_call() {
    let machines = needs::machines(3);
    let mut files = client::files("drain");
    files.orderers = vec![0, 1, 2];
    // Each machine gets one orderer, also in a larger cluster.
    let term = json!({"matchExpressions": [
        {"key": "kubernetes.io/hostname", "operator": "In", "values": machines[..3]},
    ]});
    files.values["defaults"] = json!({
        "podAntiAffinity": "hard",
        "affinity": {"nodeAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]},
        }},
    });
    let network = Network::piped("drain", files);
    network.put("first");
    // Other tests would fail if their pods could not return to the machine of their volumes.
    needs::whole_cluster();
    let client = Client::start(&network, 45);

    // The client loses its own peer, and the orderer beside it.
    let host = client.peers().pop().unwrap();
    let peer = host.split('.').next().unwrap();
    let machine = network.sh(&format!(
        "kubectl -n $NS get pod org1-{peer}-0 -o jsonpath={{.spec.nodeName}}"
    ));
    let before = network.project.pods();
    let cordon = Cordon {
        network: &network,
        machine: &machine,
    };
    network.sh(&format!(
        "kubectl drain {machine} --pod-selector $OWN --delete-emptydir-data --timeout 3m"
    ));
    let after = network.project.pods();
    assert_eq!(before.iter().filter(|pod| !after.contains(pod)).count(), 2);
    client.makes_progress();

    // The evicted orderer has no machine to run on, so the others must stay for their quorum.
    let refusal = network.exits(
        1,
        "kubectl drain -l kubernetes.io/hostname --dry-run=server --delete-emptydir-data --timeout 8s \
        --pod-selector $OWN,app.kubernetes.io/component=orderer",
    );
    assert!(refusal.contains("disruption budget"), "{refusal}");

    drop(cordon);
    network.sh("fabkube status --wait --timeout 4m");
    client.finish();
}
