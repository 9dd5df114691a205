//! A second company, with its own project and keys, joins two running channels.

use crate::files::Files;
use crate::network::Network;
use crate::process::{assert_refused, within};
use serde_json::json;

fn company(name: &str, number: u32) -> Network {
    let mut files = Files {
        channels: vec!["trade", "ports"],
        company: Some(number),
        orgs: (1..=number).map(|org| (org, 1)).collect(),
        ..Files::default()
    };
    files.chaincode["channels"] = json!(["trade", {"name": "ports"}]);
    Network::new(name, files)
}

/// Exports with each genesis block that a project has.
pub const EXPORT: &str = "fabkube export $(ls channel-artifacts 2>/dev/null | sed -n 's/\\(.*\\)\\.block$/--channel=\\1/p')";

fn send_export(from: &Network, to: &Network) {
    let export = from.sh(&format!("{EXPORT} --same-cluster"));
    assert!(!export.contains("PRIVATE KEY"));
    std::fs::write(to.dir().join("export.yaml"), export).unwrap();
    to.sh("fabkube import export.yaml");
}

pub fn joins_signs_and_approves() {
    let mut host = company("host", 1);
    let mut guest = company("guest", 2);
    host.apply("").unwrap();
    host.transact("car");

    send_export(&host, &guest);
    send_export(&guest, &host);
    host.files.orgs.insert(2, 1);
    host.write();
    // As soon as its peer has the update, the host waits for the guest to endorse.
    host.sh("fabkube apply --yes || [ $? = 3 ]");
    guest.apply("").unwrap();
    guest.has_asset("car");
    assert_eq!(
        host.definition()["approvals"],
        json!({"Org1MSP": true, "Org2MSP": true})
    );
    guest.transact("bus");
    host.has_asset("bus");
    // Until `apply` has seen the end of its change, the Job refuses the channel for that reason.
    host.apply("").unwrap();

    upgrade_one_channel_at_a_time(&mut host, &mut guest);
    sign_an_update(&mut host, &mut guest);
}

/// A majority of the administrators is now both of them.
fn sign_an_update(host: &mut Network, guest: &mut Network) {
    let rule = "/groups/Application/policies/Endorsement/policy/value/rule";
    host.files.endorsement = "ANY";
    host.write();
    for command in ["apply --yes", "status --wait", "plan --check"] {
        host.exits(3, &format!("fabkube {command}"));
    }
    assert_eq!(host.config().pointer(rule).unwrap(), "MAJORITY");
    guest.files.endorsement = "ANY";
    guest.write();
    // Each channel has its own proposal, so the first run still waits for the second.
    let proposals = format!("{}/proposals", host.dir().display());
    guest.exits(
        3,
        &format!("fabkube apply --yes --proposal {proposals}/ports-*"),
    );
    guest
        .apply(&format!("--proposal {proposals}/trade-*"))
        .unwrap();
    assert_eq!(host.config().pointer(rule).unwrap(), "ANY");
    host.sh("fabkube plan --check");
}

/// The guest approves only the channel that the host has upgraded.
fn upgrade_one_channel_at_a_time(host: &mut Network, guest: &mut Network) {
    let upgrade = json!({"name": "ports", "version": "2.0", "image": "assets:2.0", "sequence": 2});
    host.files.chaincode["channels"][1] = upgrade.clone();
    assert_refused(host.pipe(), "other companies are in the channel");
    host.exits(3, "fabkube apply --yes");
    guest.files.chaincode["channels"][1] = upgrade;
    guest.write();
    assert!(!guest.sh("fabkube plan").contains("trade"));
    guest.apply("").unwrap();
    host.apply("").unwrap();

    let ports = host.ask("peer lifecycle chaincode querycommitted -C ports -n assets -O json");
    assert_eq!(
        (&ports["version"], &ports["sequence"]),
        (&json!("2.0"), &json!(2))
    );
    assert_eq!(host.definition()["sequence"], 1);
    for channel in ["trade", "ports"] {
        let call = format!("fabkube chaincode invoke assets Create van Ada --channel {channel}");
        within(90, || guest.try_sh(&call));
    }

    // The old server stays while the last channel waits for the partner.
    for company in [&mut *host, &mut *guest] {
        let upgrade =
            json!({"name": "trade", "version": "2.0", "image": "assets:2.0", "sequence": 2});
        company.files.chaincode["channels"][0] = upgrade;
        company.files.chaincode["version"] = "2.0".into();
    }
    let old_server = "deployment/org1-cc-assets-1-0";
    assert_refused(host.pipe(), "other companies are in the channel");
    host.exits(3, "fabkube apply --yes");
    host.sh(&format!("kubectl -n $NS get {old_server}"));
    guest.apply("").unwrap();
    host.apply("").unwrap();
    host.lacks(old_server);
}
