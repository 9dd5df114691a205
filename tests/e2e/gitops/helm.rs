//! The manifests as a Helm chart.

use crate::files::Files;
use crate::network::Network;
use crate::pages::outline::gitops;
use crate::process::assert_refused;
use crate::{leftovers, needs};

pub fn long_typo_and_rollback() {
    needs::program("helm");
    let mut files = Files::one_org(1);
    files.values["namespaces"]["create"] = false.into();
    let mut network = Network::new("helm", files);
    let installed = upgrade(&network);
    // Helm's namespace lacks the label by which the tests clean up.
    let labeled = network.try_sh("kubectl label namespace $NS $OWN");
    installed.and(labeled).unwrap();

    let at_first = leftovers::count_objects(&network);
    for version in ["2", "1.0"] {
        network.files.chaincode["version"] = version.into();
        upgrade(&network).unwrap();
        leftovers::has_no_leftovers(&network, &at_first);
    }

    typo(&mut network);
    rollback(&mut network);
}

/// Runs the recipe in a shell that continues after errors, like a terminal.
fn upgrade(network: &Network) -> Result<String, String> {
    network.write();
    let commands = gitops::HELM_UPGRADE
        .content()
        .replace("-n fabric", "-n $NS");
    network.try_sh(&format!("set +e +o pipefail\n{commands}"))
}

fn typo(network: &mut Network) {
    // Each revision of a release is a Secret.
    let objects = "kubectl -n $NS get all,configmaps,secrets -o name";
    let before = network.sh(objects);
    let values = network.files.values.clone();
    network.files.values["orderer"]["resourcs"] = "small".into();
    assert_refused(upgrade(network), "resourcs");
    network
        .try_sh("helm upgrade -n $NS fabric chart")
        .expect_err("Helm accepts the empty chart");
    assert_eq!(network.sh(objects), before);
    network.files.values = values;
}

fn rollback(network: &mut Network) {
    network.files.orderers.push(1);
    upgrade(network).expect_err("the Job cannot add a consenter");
    network.apply("--skip-manifests").unwrap();
    network.sh("fabkube status --wait --timeout 3m");

    let objects =
        "kubectl -n $NS get all,configmaps,secrets,serviceaccounts -o name | grep orderer1";
    let before = network.sh(objects);
    network.sh("helm rollback -n $NS fabric 1");
    assert_eq!(network.sh(objects), before);

    // With two consenters, a block needs both.
    network.transact("car");
    let config = network.config();
    let raft = &config["groups"]["Orderer"]["values"]["ConsensusType"]["value"]["metadata"];
    assert_eq!(raft["consenters"].as_array().unwrap().len(), 2);

    upgrade(network).expect("Helm does not adopt what it has kept");
}
