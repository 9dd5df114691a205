//! What the pipe's Jobs leave to `apply` and to backups.

use crate::files::Files;
use crate::network::Network;

const READ: &str = r#"peer chaincode query -C trade -n assets -c '{"Args":["Read","car"]}'"#;

pub fn apply_new_keys_and_restore() {
    let mut network = Network::new("operations", Files::one_org(1));
    apply(&mut network);
    network.sh("fabkube backup create friday");
    network.transact("late");
    new_keys(&network);
    restore(&network);
}

fn apply(network: &mut Network) {
    network.files.channels.push("second");
    network.apply("").unwrap();
    network.transact("car");
    let before = (network.project.pods(), network.height());
    network.sh("fabkube plan --check; fabkube apply --yes");
    assert_eq!((network.project.pods(), network.height()), before);

    network.files.channels.pop();
    network.files.batch_size = 50;
    network.write();
    network.exits(1, "fabkube plan --check");
    let refusal = network.exits(1, "fabkube apply --yes");
    assert!(refusal.contains("FK0928"), "{refusal}");
    assert_eq!(network.height(), before.1);

    network.apply("--allow-destructive").unwrap();
    assert_eq!(batch_size(network), 50);
    let channels = network.try_as_admin("peer channel list").unwrap();
    assert!(
        channels.contains("trade") && !channels.contains("second"),
        "{channels}"
    );
}

fn batch_size(network: &Network) -> u64 {
    let path = "/groups/Orderer/values/BatchSize/value/max_message_count";
    network.config().pointer(path).unwrap().as_u64().unwrap()
}

fn new_keys(network: &Network) {
    network.sh("cp -a crypto-config/peerOrganizations/*/users/Admin@*/msp leaked");
    read_with_leaked_key(network).unwrap();
    network.sh("fabkube crypto renew --new-key --org Org1");
    network.apply("").unwrap();
    network.transact("bus");
    assert_leaked_key_is_refused(network);
}

fn read_with_leaked_key(network: &Network) -> Result<String, String> {
    network.try_as_admin(&format!("CORE_PEER_MSPCONFIGPATH=$PWD/leaked {READ}"))
}

#[track_caller]
fn assert_leaked_key_is_refused(network: &Network) {
    let answer = read_with_leaked_key(network).unwrap_err();
    assert!(answer.contains("access denied"), "{answer}");
}

/// The backup is older than the new keys, and must not make the leaked one valid again.
fn restore(network: &Network) {
    network.sh("kubectl delete namespace $NS --timeout 3m; fabkube backup restore friday --yes");
    network.apply("").unwrap();
    network.has_asset("car");
    // The chaincode refuses to create an asset twice.
    network.transact("late");
    assert_leaked_key_is_refused(network);
    network.sh("fabkube plan --check");
}
