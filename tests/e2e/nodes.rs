//! Questions to single nodes, and access to their volumes.

use crate::files::Files;
use crate::images;
use crate::network::Network;
use crate::process::within;
use serde_json::json;

/// One org with the chaincode of `tests/chaincode`, which its peers may call themselves.
pub fn store_files(peers: u32) -> Files {
    images::store();
    Files {
        orgs: [(1, peers)].into(),
        writers: "member",
        chaincode: json!({
            "name": "store", "version": "1.0", "image": "store:1.0", "channels": [{"name": "trade"}],
            "collections": [{"name": "deals", "policy": "OR('Org1MSP.member')", "memberOnlyRead": true, "memberOnlyWrite": false}],
        }),
        ..Files::default()
    }
}

impl Network {
    /// Runs a command in a peer's container, where Fabric's `peer` calls that very peer.
    pub fn try_in_peer(&self, peer: &str, command: &str) -> Result<String, String> {
        self.try_sh(&format!(
            "timeout 30 kubectl -n $NS exec {peer}-0 -c peer -- {command}"
        ))
    }

    /// The answer of `store` at a peer.
    pub fn try_store(&self, peer: &str, arguments: &[&str]) -> Result<String, String> {
        let call = json!({"Args": arguments});
        let query = format!("peer chaincode query -C trade -n store -c '{call}'");
        Ok(self.try_in_peer(peer, &query)?.trim().to_owned())
    }

    /// Waits until `store` gives this answer at each peer of the first org.
    #[track_caller]
    pub fn peers_answer(&self, arguments: &[&str], expected: &str) {
        for number in 0..self.files.orgs[&1] {
            within(150, || {
                match self.try_store(&format!("org1-peer{number}"), arguments)? {
                    answer if answer == expected => Ok(()),
                    answer => Err(format!("peer{number}: {arguments:?} gives `{answer}`")),
                }
            });
        }
    }

    /// Writes a key of `store`. Each peer must then have it, and also the key `first`.
    #[track_caller]
    pub fn put(&self, key: &str) {
        within(120, || {
            self.try_sh(&format!("fabkube chaincode invoke store put {key} Ada"))
        });
        self.peers_answer(&["get", key], "Ada");
        self.peers_answer(&["get", "first"], "Ada");
        eprintln!("{}: {key}", self.name);
    }

    /// Ends a node's pod, but keeps Kubernetes from replacing it, as a dead machine does.
    pub fn hold_pod(&self, node: &str) {
        self.set_finalizers(node, &["example.com/dead-machine"]);
        self.sh(&format!(
            "kubectl -n $NS delete pod {node}-0 --now --wait=false"
        ));
    }

    /// Undoes [`Self::hold_pod`], and waits for the new pod.
    pub fn release_pod(&self, node: &str) {
        self.set_finalizers(node, &[]);
        within(120, || {
            self.try_sh(&format!(
                "kubectl -n $NS wait pod {node}-0 --for condition=Ready"
            ))
        });
    }

    fn set_finalizers(&self, node: &str, finalizers: &[&str]) {
        let patch = json!({"metadata": {"finalizers": finalizers}});
        self.sh(&format!(
            "kubectl -n $NS patch pod {node}-0 --type merge -p '{patch}'"
        ));
    }

    /// Gives a node an empty volume. That of its CouchDB stays.
    pub fn lose_volume(&self, node: &str) {
        self.sh(&format!(
            "kubectl -n $NS delete pvc/data-{node}-0 pod/{node}-0 --now --timeout 3m"
        ));
    }
}
