//! What upgrades of a chaincode leave behind, without `fabkube apply`.

use crate::files::Files;
use crate::network::{Network, Way};
use crate::process::within;
use serde_json::json;

/// The numbers of the objects that could pile up, in all namespaces of the network.
pub fn count_objects(network: &Network) -> String {
    let counts = network.sh(
        "for namespace in $(kubectl get namespaces -l $OWN -o jsonpath={..name}); do
            kubectl -n $namespace get deployments,services,serviceaccounts,configmaps -o name
        done | cut -d / -f 1 | sort | uniq -c",
    );
    assert!(counts.contains("service"), "{counts}");
    counts
}

/// Waits until the network has as many objects as `expected`, and `status` has no warning.
#[track_caller]
pub fn has_no_leftovers(network: &Network, expected: &str) {
    within(60, || match count_objects(network) {
        found if found == expected => Ok(()),
        found => Err(format!("{found}instead of\n{expected}")),
    });
    within(60, || {
        network.try_sh("fabkube status -o json | jq -e '.problems | debug == []'")
    });
}

fn has_server(network: &Network, version: &str) -> bool {
    let name = format!("org1-cc-assets-{version}");
    let command = format!("kubectl -n $NS get deployment/{name} service/{name}");
    network.try_sh(&command).is_ok()
}

pub fn long_five_upgrades_and_a_rollback() {
    let mut files = Files {
        channels: vec!["trade", "ports"],
        orgs: [(1, 2), (2, 1)].into(),
        ..Files::default()
    };
    let held_back = json!({"name": "ports", "version": "1.0", "image": "assets:1.0"});
    files.chaincode["channels"] = json!([{"name": "trade"}, held_back]);
    let mut network = Network::piped("leftovers", files);
    for channel in ["trade", "ports"] {
        let call = format!("fabkube chaincode invoke assets Create car Ada --channel {channel}");
        within(90, || network.try_sh(&call));
    }
    // The client has its own copy of the project, because the test rewrites the files.
    network.sh("cp -R . ../client; cd ../client
        (while [ ! -e stop ]; do for channel in trade ports; do
            fabkube chaincode query assets Read car --channel $channel || echo FAILED
        done; done; touch stopped) >calls.log 2>&1 </dev/null &");

    let upgrade = |network: &mut Network, version: &str| {
        network.files.chaincode["version"] = version.into();
        network.green();
    };
    upgrade(&mut network, "2");
    let after_first_upgrade = count_objects(&network);
    for version in ["3", "4", "5", "6", "5"] {
        upgrade(&mut network, version);
    }
    has_no_leftovers(&network, &after_first_upgrade);
    network.finish_calls("../client");

    // A missing image, and then a peer that is down.
    network.files.chaincode["version"] = "7".into();
    network.files.chaincode["image"] = "assets:absent".into();
    network.start_pipe().unwrap();
    network.sh("sleep 30");
    assert!(has_server(&network, "5"));
    network.hold_pod("org1-peer1");
    network.files.chaincode["image"] = "assets:1.0".into();
    network.start_pipe().unwrap();
    network.sh("sleep 30");
    assert!(has_server(&network, "5"));
    network.release_pod("org1-peer1");
    network.green();
    has_no_leftovers(&network, &after_first_upgrade);

    // Peers still call a chaincode that has left the files.
    network.files.chaincode["channels"] = json!([{"name": "trade"}]);
    network.pipe().unwrap();
    assert!(has_server(&network, "1-0"));
}

/// Makes two upgrades, which must leave nothing behind.
fn two_upgrades(network: &mut Network, deploy: impl Fn(&Network)) {
    deploy(network);
    let at_first = count_objects(network);
    for version in ["2", "3"] {
        network.files.chaincode["version"] = version.into();
        deploy(network);
        has_no_leftovers(network, &at_first);
    }
}

pub fn long_with_a_namespace_per_org() {
    for way in [Way::Scripts, Way::Image] {
        let mut files = Files::default();
        let namespaces = json!({"Orderer": "e2e-tidy", "Org1": "e2e-tidy-1", "Org2": "e2e-tidy-2"});
        files.values["namespaces"] = json!({"mode": "per-org", "of": namespaces});
        let mut network = Network::new("tidy", files);
        network.way = way;
        two_upgrades(&mut network, Network::green);
    }
}

pub fn long_with_the_operator() {
    let mut files = Files::default();
    files.values["operator"]["enabled"] = true.into();
    let mut network = Network::new("tidy-operator", files);
    network.way = Way::Image;
    let deploy = |network: &Network| {
        network.start_pipe().unwrap();
        network.sh("kubectl -n $NS rollout status deployment/$NS-operator --timeout 5m");
    };
    two_upgrades(&mut network, deploy);

    network.files.chaincode["name"] = "other".into();
    deploy(&network);
    network.sh("sleep 25; kubectl -n $NS rollout status deployment/$NS-operator --timeout 1s");
    assert!(has_server(&network, "3"));
}
