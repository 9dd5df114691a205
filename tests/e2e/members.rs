//! A channel with an auditor, an endorser, and a member that has only clients.

use crate::client::Client;
use crate::files::Files;
use crate::leftovers::{count_objects, has_no_leftovers};
use crate::network::{Network, Way};
use crate::nodes::store_files;
use crate::process::within;
use serde_json::json;

pub fn long_added_to_a_running_channel() {
    for way in [Way::Scripts, Way::Apply] {
        let mut network = Network::new("late-members", store_files(1));
        network.way = way;
        network.green();
        add_members_and_upgrade(&mut network);
    }
}

pub fn long_an_endorser_becomes_an_auditor() {
    let files = Files {
        orgs: [(0, 1), (1, 1)].into(),
        ..Files::default()
    };
    let mut network = Network::piped("demoted", files);
    network.files.add_auditor_and_shop();
    network.green();
    network.apply("--allow-destructive").unwrap();
    assert_healthy(&network);
}

/// The Job of the auditor's namespace has no key with which it could send anything.
pub fn long_in_their_own_namespaces() {
    for (way, mut files) in [(Way::Scripts, Files::bft()), (Way::Image, Files::default())] {
        files.add_auditor_and_shop();
        files.values["namespaces"] = json!({"mode": "per-org", "of": {
            "Orderer": "e2e-audited", "Org0": "e2e-audited-0", "Org1": "e2e-audited-1", "Org2": "e2e-audited-2",
        }});
        let mut network = Network::new("audited", files);
        network.way = way;
        network.green();
        assert_healthy(&network);

        let at_first = count_objects(&network);
        network.files.chaincode["version"] = "1.1".into();
        network.green();
        has_no_leftovers(&network, &at_first);

        if way == Way::Image {
            // Only the auditor can sign this update, and only a partner can send it.
            network
                .files
                .replacements
                .push(("'Org0MSP.peer'", "'Org0MSP.member'"));
            network.green();
        }
    }
}

fn add_members_and_upgrade(network: &mut Network) {
    network.files.add_auditor_and_shop();
    network.files.values["orgs"]["org2.example.com"]["users"]["User1"] =
        json!({"secretNamespace": network.name});
    network.green();
    assert_each_member_has_its_rights(network);
    assert_healthy(network);
    network.sh("fabkube check --deny-warnings; fabkube chaincode invoke store put a b --org Org2");
    let said = network.exits(1, "fabkube chaincode query store get a --org Org0");
    assert!(said.contains("ledger state store"), "{said}");

    network.files.chaincode["version"] = "1.1".into();
    network.green();
    let committed = "peer lifecycle chaincode querycommitted -C trade -n store";
    let definition = within(60, || network.try_in_peer("org1-peer0", committed));
    assert!(
        definition.contains("Version: 1.1") && definition.contains("Org0MSP: false"),
        "{definition}"
    );
    assert_each_member_has_its_rights(network);
}

fn assert_each_member_has_its_rights(network: &Network) {
    Client::start_as(network, "org2-user-user1", 60);
    network.sh("kubectl -n $NS delete pod client --now");

    // The auditor is the first org, so these commands use its administrator and its peer.
    within(60, || {
        network.try_as_admin(
            "[[ $CORE_PEER_LOCALMSPID = Org0MSP ]]
            peer channel fetch newest ../newest.block -c trade
            configtxlator proto_decode --type common.Block --input ../newest.block |
              jq -e '.data.data[0].payload.header.signature_header.creator.mspid == \"Org2MSP\"
                and .metadata.metadata[2] == \"AA==\"'",
        )
    });
    let write = r#"peer chaincode invoke $ORDERER -C trade -n store -c '{"Args":["put","a","b"]}'"#;
    let refusal = network.try_as_admin(write).unwrap_err();
    assert!(
        refusal.contains("/Channel/Application/Writers"),
        "{refusal}"
    );
}

fn assert_healthy(network: &Network) {
    let said = network.sh("fabkube status --wait");
    assert!(!said.contains("warning"), "{said}");
}
