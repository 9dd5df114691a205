//! Edits before the first deployment, and the same edits piped over a running network by mistake.

use crate::files::Files;
use crate::network::Network;
use crate::process::eventually;
use serde_json::json;

const CLASS: &str = "e2e-editing";
const NEW_NETWORK: &str = "fabkube render --new-network";
const WITHOUT_KEYS: &str = "rm -r crypto-config channel-artifacts fabkube.lock";

/// Makes the edits that Kubernetes refuses for an existing StatefulSet.
fn edit_volumes(files: &mut Files) {
    files.values["peer"]["stateDatabase"] = "leveldb".into();
    files.values["peer"]["storage"]["size"] = "20Gi".into();
    files.values["orderer"]["storage"]["className"] = CLASS.into();
}

fn smallest(database: &str) -> Files {
    Files {
        values: json!({"peer": {"stateDatabase": database}}),
        ..Files::one_org(1)
    }
}

/// Creates [`CLASS`] with the provisioner of the cluster's first class.
fn create_class(network: &Network) {
    let classes = network.json("kubectl get storageclasses -o json");
    let first = &classes["items"][0];
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": CLASS},
        "provisioner": first["provisioner"].as_str().unwrap_or("example.com/none"),
        "volumeBindingMode": first["volumeBindingMode"],
    });
    network.sh(&format!(
        "kubectl get storageclass {CLASS} || kubectl create -f - <<<'{class}'"
    ));
}

/// Each edit changes what a first `render` has fixed.
pub fn long_edits_after_a_render() {
    let mut files = smallest("couchdb");
    files.orderers = vec![0, 1, 2];
    files.orgs.insert(2, 1);
    let mut network = Network::new("edited", files);
    create_class(&network);
    network.sh("fabkube render");

    // The certificates have these names, so a draft cannot follow.
    network.files.values["namespaces"]["name"] = "e2e-moved".into();
    network.files.domain = "example.org";
    network.write();
    assert!(network.exits(1, "fabkube render").contains("--new-network"));
    network.sh(NEW_NETWORK);

    let files = &mut network.files;
    edit_volumes(files);
    files.values["addressing"] = "domain".into();
    files.batch_size = 7;
    files.capability = "V2_5";
    files.orderers = vec![3];
    files.orgs = [(1, 1), (3, 1)].into();
    files.fabric = "3.1";
    network.green();
    network.transact("car");
    network.sh(&format!("kubectl delete storageclass {CLASS}"));
}

/// Pinned blocks have three orderers, and the files only one. Ends with a running network.
fn fewer_orderers_get_the_same_remedy_everywhere() -> Network {
    let mut files = smallest("couchdb");
    files.orderers = vec![0, 1, 2];
    files.domain = "example.net";
    let mut network = Network::new("mistakes", files);
    network.sh("fabkube render");

    // Keys cannot follow their domain.
    network.files.domain = "example.com";
    let said = network.start_pipe().unwrap_err();
    assert!(said.contains("--new-network"), "{said}");
    network.sh(NEW_NETWORK);

    network.pin_blocks();
    network.files.orderers = vec![0];
    network.write();

    for said in [
        network.sh("fabkube render 2>&1 >/dev/null"),
        network.pipe().unwrap_err(),
        network.exits(1, "fabkube status"),
        network.apply("").unwrap_err(),
    ] {
        assert!(said.contains(NEW_NETWORK), "{said}");
    }
    network.sh(NEW_NETWORK);
    network.green();
    network
}

pub fn long_mistakes_over_a_running_network() {
    let mut network = fewer_orderers_get_the_same_remedy_everywhere();
    network.transact("car");
    refused_stateful_sets(&mut network);

    // The other network has the same CAs, other domains, or only other keys.
    for (domain, commands, asset) in [
        ("example.com", NEW_NETWORK, "bus"),
        ("example.org", NEW_NETWORK, "van"),
        ("example.com", WITHOUT_KEYS, "cab"),
    ] {
        pipe_other_network(&mut network, domain, commands);
        if asset == "van" {
            network.apply("").unwrap();
        } else {
            network.green();
        }
        network.transact(asset);
        network.has_asset("car");
    }
    start_again(&mut network);
}

/// Restarts the peer and the orderer, and waits until the orderer is ready.
fn restart_nodes(network: &Network) {
    network.sh("kubectl -n $NS delete pod -l statefulset.kubernetes.io/pod-name --now");
    eventually(|| {
        network.try_sh("kubectl -n $NS wait --for condition=Ready pod/orderer-orderer0-0")
    });
}

fn refused_stateful_sets(network: &mut Network) {
    edit_volumes(&mut network.files);
    network.start_pipe().unwrap_err();
    network.job_fails(120, "FK0921");
    for command in ["fabkube status", "fabkube plan"] {
        assert!(network.try_sh(command).unwrap_err().contains("FK0921"));
    }
    restart_nodes(network);
    network.sh("kubectl -n $NS wait --for condition=Ready pod/org1-peer0-0 --timeout 3m");
    network.has_asset("car");

    // As the Job says: the volumes go back, and `apply` changes the database.
    network.files = smallest("leveldb");
    network.apply("").unwrap();
    network.has_asset("car");
}

/// The pipe, `status` and `apply` must all name the way to start again.
#[track_caller]
fn assert_is_other_network(network: &Network) {
    for said in [
        network.pipe().unwrap_err(),
        network.try_sh("fabkube status").unwrap_err(),
        network.apply("--allow-destructive").unwrap_err(),
    ] {
        assert!(said.contains("--delete-volumes"), "{said}");
    }
}

/// Pipes a copy of the project that `commands` have made another network, and restarts the nodes.
fn pipe_other_network(network: &mut Network, domain: &'static str, commands: &str) {
    let pods = network.project.pods();
    let own_files = network.files.clone();
    network.sh("rm -rf ../$NS.copy; cp -a . ../$NS.copy");
    network.project.sh("cd ../$NS.copy");
    network.files.domain = domain;
    network.write();
    network.sh(commands);
    assert_is_other_network(network);
    assert_eq!(network.project.pods(), pods);
    restart_nodes(network);

    network.project.sh("cd ../$NS; rm -rf ../$NS.copy");
    network.files = own_files;
    let said = network.try_sh("fabkube status").unwrap_err();
    assert!(
        said.contains("fabkube apply") && !said.contains("--delete-volumes"),
        "{said}"
    );
}

fn start_again(network: &mut Network) {
    network.sh("fabkube destroy --yes");
    network.files.values["peer"]["storage"]["size"] = "20Gi".into();
    assert!(network.pipe().unwrap_err().contains("FK0921"));

    network.sh(WITHOUT_KEYS);
    assert_is_other_network(network);
    network
        .try_sh("fabkube destroy --delete-volumes --confirm $NS")
        .unwrap_err();
    network.sh("fabkube destroy --delete-volumes --confirm other/$NS");
    network.green();

    // This leaves the records, which must not count without their volumes.
    network.sh("fabkube destroy --yes; kubectl -n $NS delete pvc --all");
    network.sh(NEW_NETWORK);
    network.green();
    network.transact("car");
}
