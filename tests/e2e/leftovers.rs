//! What upgrades of a chaincode leave behind, without `fabkube apply`.

use crate::files::Files;
use crate::network::Network;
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

/// A Job reports its first wait after ten seconds.
fn pipe_until_the_job_waits(network: &Network) {
    network.start_pipe().unwrap();
    within(120, || {
        network.try_sh(
            "job=$(kubectl -n $NS get configmap $NS-job -o jsonpath={.data.current})
            timeout 20 kubectl -n $NS logs job/$job | grep ' waiting: '",
        )
    });
    assert_eq!(network.jobs_result(), None);
}

pub fn long_upgrades_and_a_rollback() {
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
    for version in ["3", "4", "3"] {
        upgrade(&mut network, version);
    }
    has_no_leftovers(&network, &after_first_upgrade);
    network.finish_calls("../client");

    // A missing image, and then a peer that is down.
    network.files.chaincode["version"] = "5".into();
    network.files.chaincode["image"] = "assets:absent".into();
    pipe_until_the_job_waits(&network);
    assert!(has_server(&network, "3"));
    network.hold_pod("org1-peer1");
    network.files.chaincode["image"] = "assets:1.0".into();
    pipe_until_the_job_waits(&network);
    assert!(has_server(&network, "3"));
    network.release_pod("org1-peer1");
    network.green();
    has_no_leftovers(&network, &after_first_upgrade);

    // Peers still call a chaincode that has left the files.
    network.files.chaincode["channels"] = json!([{"name": "trade"}]);
    network.pipe().unwrap();
    assert!(has_server(&network, "1-0"));
}
