//! Peers join one network at each age, while a client keeps calling it.

use crate::files::Files;
use crate::network::{Network, eventually, within};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

#[test]
#[ignore = "needs a cluster"]
fn long_peers_join_at_any_age() {
    let files = Files {
        orgs: [(1, 1)].into(),
        ..Files::default()
    };
    let mut network = Network::piped("aging", files);

    network.sh("fabkube crypto renew --node orderer-orderer0 --node org1-peer0");
    age(&mut network, "renewed");

    network.files.orderers = vec![1];
    age(&mut network, "replaced");

    // Consenters get new TLS keys one by one, and the others must keep a quorum.
    network.files.orderers = vec![1, 2, 3];
    apply_with_client(&network, "grown");
    network.sh("fabkube crypto renew --new-key --ca tlsca.example.com");
    age(&mut network, "tlsca");

    network.files.fabric = "3.1";
    age(&mut network, "upgraded");
}

/// Applies the edit. Then one peer is added and the previous one loses its volume, and both must
/// catch up.
fn age(network: &mut Network, step: &str) {
    apply_with_client(network, step);

    let new = network.files.orgs[&1];
    let emptied = new - 1;
    network.files.orgs.insert(1, new + 1);
    network.sh(&format!(
        "kubectl -n $NS delete pvc/data-org1-peer{emptied}-0 pod/org1-peer{emptied}-0 --timeout 3m"
    ));
    apply_with_client(network, &format!("{step}-joined"));

    let height = network.height();
    for peer in [emptied, new] {
        within(120, || {
            network.try_sh(&format!(
                "timeout 30 kubectl -n $NS exec org1-peer{peer}-0 -c peer -- peer channel getinfo -c trade | grep '\"height\":{height},'"
            ))
        });
    }
}

/// Runs `apply` beside a client that retries. All its assets must exist afterwards.
fn apply_with_client(network: &Network, step: &str) {
    // The client reads the same project, so its files and keys must be complete.
    network.write();
    network.sh("fabkube render");
    let assets = std::thread::scope(|scope| {
        // A panic also drops the sender, which stops the client.
        let (running, stopped) = channel::<()>();
        let client = scope.spawn(move || {
            let mut assets = Vec::new();
            loop {
                let asset = format!("{step}-{}", assets.len());
                // A call can be committed although its answer is lost.
                let call = format!("fabkube chaincode invoke assets Create {asset} Ada || fabkube chaincode query assets Read {asset}");
                eventually(|| network.try_sh(&call));
                assets.push(asset);
                if stopped.recv_timeout(Duration::from_secs(10)) != Err(RecvTimeoutError::Timeout) {
                    return assets;
                }
            }
        });
        network.sh("fabkube apply --yes --allow-destructive --timeout 900s");
        drop(running);
        client.join().unwrap()
    });
    for asset in assets {
        network.has_asset(&asset);
    }
}
