//! A second company, with its own project and keys, joins a running channel.

use crate::files::Files;
use crate::network::Network;
use serde_json::json;

pub fn company(name: &str, number: u32) -> Network {
    let files = Files {
        company: Some(number),
        orgs: (1..=number).map(|org| (org, 1)).collect(),
        ..Files::default()
    };
    Network::new(name, files)
}

/// Exports with each genesis block that a project has.
pub const EXPORT: &str = "fabkube export $(ls channel-artifacts 2>/dev/null | sed -n 's/\\(.*\\)\\.block$/--channel=\\1/p')";

pub fn send_export(from: &Network, to: &Network) {
    let export = from.sh(&format!("{EXPORT} --same-cluster"));
    assert!(!export.contains("PRIVATE KEY"));
    std::fs::write(to.dir().join("export.yaml"), export).unwrap();
    to.sh("fabkube import export.yaml");
}

pub fn joins_and_signs() {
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

    // A majority of the administrators is now both of them.
    let rule = "/groups/Application/policies/Endorsement/policy/value/rule";
    host.files.endorsement = "ANY";
    host.write();
    for command in ["apply --yes", "status --wait", "plan --check"] {
        host.exits(3, &format!("fabkube {command}"));
    }
    assert_eq!(host.config().pointer(rule).unwrap(), "MAJORITY");
    guest.files.endorsement = "ANY";
    guest
        .apply(&format!("--proposal {}/proposals/*", host.dir().display()))
        .unwrap();
    assert_eq!(host.config().pointer(rule).unwrap(), "ANY");
    host.sh("fabkube plan --check");
}
