//! A network that was made without NodeOUs gets them, and renews its certificates and CAs, as `docs/keys.md` leads there, while a client
//! sends transactions.

use super::journey::Journey;
use super::lifecycle;
use super::network::no_secret_is_logged;
use super::programs::{programs_from, say};
use crate::support::Project;
use std::time::{Duration, Instant};

const ORGS: [&str; 2] = ["Org1MSP", "Org2MSP"];

/// What policies ask of peers and clients: their roles, or nothing but to be members.
fn policies(project: &Project, roles: [&str; 2]) -> String {
    let mut text = project.read("configtx.yaml");
    for id in ORGS {
        for (role, wanted) in ["peer", "client"].iter().zip(roles) {
            text = text.replace(&format!("'{id}.{role}'"), &format!("'{id}.{wanted}'"));
        }
    }
    text
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_running_network_gets_node_ous() {
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let begun = Instant::now();
    let project = lifecycle::project("peer: {stateDatabase: leveldb}\n");
    let (name, with_roles) = ("crypto-config.yaml", project.read("configtx.yaml"));
    let with_node_ous = project.read(name);
    let without = with_node_ous.replace("    EnableNodeOUs: true\n", "");
    project.write(name, &without);
    project.write("configtx.yaml", &policies(&project, ["member"; 2]));
    let chaincodes = project.read("network.yaml").replace(".peer'", ".member'");
    project.write("network.yaml", &chaincodes);
    let mut journey = Journey::with_chaincode(project, bin, |_| {});
    let mut calls = journey.begin();
    let updated = |said: String| {
        assert!(said.contains("mychannel: the update is applied"), "{said}");
        said
    };

    // The channel knows administrators only by their first certificates. Newer ones begin in another minute.
    std::thread::sleep(Duration::from_secs(60).saturating_sub(begun.elapsed()));
    let renew = ["crypto", "renew", "--node", "Admin@org1.example.com"];
    journey.project.run(&renew).ok();
    journey.restart();
    updated(journey.flow(&["update"]));
    calls.paused(&journey, "another administrator's certificate");

    journey.project.write(name, &with_node_ous);
    let said = journey.project.run(&["crypto", "renew", "--node-ous"]).ok();
    assert!(said.stderr.contains("fabkube apply"), "{}", said.stderr);
    journey.restart();
    calls.paused(&journey, "roles in certificates");
    let said = updated(journey.flow(&["update"]));
    assert!(said.contains("NodeOUs"), "{said}");
    calls.paused(&journey, "NodeOUs in the channel");

    // Administrators, clients and peers have their roles.
    journey.project.write("configtx.yaml", &with_roles);
    updated(journey.flow(&["update"]));
    calls.paused(&journey, "policies that ask for roles");

    let renew = ["crypto", "renew", "--expiring", "4000d"];
    journey.project.run(&renew).ok();
    journey.restart();
    calls.paused(&journey, "renewed certificates");
    let authorities = ["--ca", "ca.org1.example.com", "--ca", "tlsca.example.com"];
    let renew = [&["crypto", "renew"], &authorities[..]].concat();
    journey.project.run(&renew).ok();
    journey.restart();
    updated(journey.flow(&["update"]));
    calls.paused(&journey, "renewed CAs");
    let said = journey.call(&["evaluate", "get", "first"]);
    assert_eq!(said, "old\n");
    no_secret_is_logged(&journey.cluster);
    say(&format!(
        "conformance: NodeOUs in a running network: passed in {:.0?}",
        begun.elapsed()
    ));
}
