//! Two companies share a channel through node ports. Then one of them replaces its keys and CAs, as
//! in docs/guides/leak.md.

use crate::files::Files;
use crate::network::Network;
use serde_json::json;
use std::collections::BTreeSet;

pub fn long_share_a_channel_and_replace_keys() {
    let mut host = company("dock", 1);
    let guest = company("barge", 2);
    host.green();
    send_export(&host, &guest).unwrap();
    send_export(&guest, &host).unwrap();
    host.files.orgs.insert(2, 1);
    host.write();
    // As soon as its peer has the update, the host waits for the guest to endorse.
    host.sh("fabkube apply --yes || [ $? = 3 ]");
    guest.apply("").unwrap();
    both_transact(&host, &guest, "car");

    host.sh("fabkube crypto renew --new-key --org Org1; fabkube apply --yes");
    both_transact(&host, &guest, "bus");

    let before = host.config();
    host.sh(
        "fabkube crypto renew --new-key --ca ca.org1.example.com --ca tlsca.org1.example.com \
            --ca ca.example.com --ca tlsca.example.com
        fabkube apply --yes --allow-destructive",
    );
    let refusal = send_export(&host, &guest).unwrap_err();
    let trust: BTreeSet<&str> = refusal
        .split('`')
        .filter(|text| text.starts_with("--trust "))
        .collect();
    // Both of the host's organizations have a new CA, a new TLS CA, and NodeOUs that name the new CA.
    assert_eq!(refusal.matches("error[FK0917]").count(), 6, "{refusal}");
    // One fingerprint accepts all these changes.
    assert_eq!(trust.len(), 1, "{refusal}");
    let option = trust.first().unwrap();
    guest.sh(&format!("fabkube import export.yaml {option}"));
    guest.apply("").unwrap();
    both_transact(&host, &guest, "van");

    let after = host.config();
    for org in ["Application/groups/Org1MSP", "Orderer/groups/OrdererMSP"] {
        for list in ["root_certs", "tls_root_certs"] {
            let old = format!("/groups/{org}/values/MSP/value/config/{list}/0");
            let old = before.pointer(&old).unwrap().as_str().unwrap();
            assert!(!after.to_string().contains(old), "{org} keeps its {list}");
        }
    }
    host.check_plan();
    guest.check_plan();
}

/// The first company runs three orderers: with fewer, none could get a new key.
fn company(name: &str, number: u32) -> Network {
    let files = Files {
        company: Some(number),
        orgs: (1..=number).map(|org| (org, 1)).collect(),
        orderers: vec![0, 1, 2],
        ..Files::default()
    };
    let mut network = Network::new(name, files);
    let machine = network.sh(
        r#"kubectl get nodes -o 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}'"#,
    );
    let expose = json!({"type": "nodePort", "host": machine});
    network.files.values = json!({
        "nodePorts": {"range": format!("316{number}0-316{number}9")},
        "peer": {"stateDatabase": "leveldb", "expose": expose},
        "orderer": {"expose": expose},
    });
    network.write();
    network
}

fn send_export(from: &Network, to: &Network) -> Result<String, String> {
    let export = from.sh(crate::partner::EXPORT);
    std::fs::write(to.dir().join("export.yaml"), export).unwrap();
    to.try_sh("fabkube import export.yaml")
}

/// The channel's policy needs the endorsements of both companies for each transaction.
#[track_caller]
fn both_transact(host: &Network, guest: &Network, asset: &str) {
    for (sender, other) in [(host, guest), (guest, host)] {
        let asset = format!("{asset}-of-{}", sender.name);
        sender.transact(&asset);
        other.has_asset(&asset);
    }
    eprintln!("{}: {asset}", host.name);
}
