//! `channel genesis`, `tx` and `anchors` on the command line: what they generate, where, and for
//! which Fabric version. The tests in `crates/fabkube-channel` cover block contents.

use crate::support::{Project, block};
use fabkube_desired::org_joins_channel;
use fabkube_diagnostics::Problems;
use indoc::indoc;

const SYSTEM_CHANNEL: &str = indoc! {"
    network:
      genesisProfile: SystemChannelGenesis
      systemChannelID: ordering
      channels:
        - name: mychannel
"};

#[test]
fn system_channel_gets_a_block_and_other_channels_get_transactions() {
    let project = Project::fixture("raft-two-orgs");
    project.write("network.yaml", SYSTEM_CHANNEL);
    let made = project.ok("channel genesis");
    assert_contains!(made.stderr, "generated channel-artifacts/genesis.block");
    assert!(
        project
            .read("fabkube.lock")
            .contains("ordering:\n    block: sha256:")
    );
    let hosts = block::addresses(&project.bytes("channel-artifacts/genesis.block"));
    assert!(hosts.iter().any(|host| host.address
        == "orderer-orderer0.fabric.svc.cluster.local:7050"
        && host.certificate.is_some()));
    project.ok("channel tx");
    project.ok("channel anchors --org Org1");
    let made = project.tree("channel-artifacts");
    let names: Vec<_> = made.keys().map(|path| path.to_str().unwrap()).collect();
    assert_eq!(
        names,
        [
            "Org1MSP.mychannel.anchors.tx",
            "genesis.block",
            "mychannel.tx"
        ]
    );
    let anchors = made.values().next().unwrap();
    let host = b"org1-peer0.fabric.svc.cluster.local";
    assert!(anchors.windows(host.len()).any(|part| part == host));

    // Nothing is regenerated or overwritten.
    let again = project.ok("channel genesis");
    assert_contains!(again.stderr, "`--replace` generates a new one");
    let again = project.ok("channel tx");
    assert_contains!(again.stderr, "have their transactions already");
    project.fabkube("channel anchors --org Org1MSP").wrong();
    project
        .fabkube("channel tx -o channel-artifacts/mychannel.tx")
        .wrong();
    assert_eq!(project.tree("channel-artifacts"), made);
}

#[test]
fn naming_a_channel_keeps_the_only_system_channel() {
    let project = Project::other_sample("solo");
    project.write("network.yaml", "network: {channels: [{name: mychannel}]}");
    project.ok("render");
    assert!(project.join("channel-artifacts/genesis.block").exists());
}

#[test]
fn any_profile_works_without_network_yaml() {
    let project = Project::fixture("raft-two-orgs");
    for (command, profile, file) in [
        ("genesis", "SystemChannelGenesis", "system.block"),
        ("genesis", "TwoOrgsApplicationGenesis", "application.block"),
        ("tx", "mychannel", "one.tx"),
    ] {
        project.ok(&format!(
            "channel {command} --profile {profile} --channel one -o {file}"
        ));
    }
    // Transactions need no keys.
    project.remove("crypto-config");
    project.ok("channel tx --profile mychannel --channel one -o two.tx");
    project.ok(
        "channel anchors --profile mychannel --channel one -o anchors.tx --org org2.example.com",
    );
    assert!(!project.join("crypto-config").exists());
}

#[test]
fn bft_network_infers_its_fabric_version() {
    let project = Project::fixture("bft-four-orgs");
    project.ok("channel genesis");
    let made = project.bytes("channel-artifacts/trade.block");
    let text = |wanted: &str| {
        made.windows(wanted.len())
            .any(|part| part == wanted.as_bytes())
    };
    assert!(
        text("alphaorderer-orderer.fabric.svc.cluster.local")
            && !text("orderer.alpha.example.org:7050")
    );
    // The block also identifies consenters by their signing certificates.
    let signcerts = "crypto-config/ordererOrganizations/beta.example.org/orderers/orderer.beta.\
                     example.org/msp/signcerts";
    let folder =
        "crypto-config/ordererOrganizations/beta.example.org/orderers/orderer.beta.example.org/msp";
    assert!(project.join(signcerts).exists());
    // So does the lock file. An older lock file without them is updated.
    let lock = project.read("fabkube.lock");
    let before = lock.split_inclusive('\n').scan(false, |inside, line| {
        *inside = line.trim_end().ends_with("signers:") || *inside && line.starts_with("      ");
        Some(if *inside { "" } else { line })
    });
    project.write("fabkube.lock", &before.collect::<String>());
    assert_ne!(project.read("fabkube.lock"), lock);
    project.ok("channel genesis");
    assert_eq!(project.read("fabkube.lock"), lock);
    project.remove(folder);
    let refused = project.fabkube("channel genesis").wrong();
    assert_contains!(refused.stderr, "FK0304");
    assert_contains!(refused.stderr, "the signing key");
    assert_contains!(
        refused.stderr,
        "[FK0304]: the signing key of the consenter `orderer.beta.example.org`"
    );
    assert!(!project.join(signcerts).exists());
}

fn with_capabilities_of_1_4(project: &Project) {
    for (newer, older) in [
        ("V2_0: true", "V1_4_3: true"),
        ("V2_5: true", "V1_4_2: true"),
    ] {
        project.replace("configtx.yaml", newer, older);
    }
    let orderer = "Orderer: &OrdererCapabilities\n    V1_4_3: true";
    project.replace(
        "configtx.yaml",
        orderer,
        "Orderer: &OrdererCapabilities\n    V1_4_2: true",
    );
}

#[test]
fn fabric_1_4_is_inferred_from_system_channel_capabilities() {
    let project = Project::fixture("raft-two-orgs");
    project.write("network.yaml", SYSTEM_CHANNEL);
    with_capabilities_of_1_4(&project);
    project.ok("channel genesis");
    let block = project.bytes("channel-artifacts/genesis.block");
    // Five empty metadata entries: only later versions fill in the first.
    assert!(
        block.ends_with(&[0x1a, 10, 10, 0, 10, 0, 10, 0, 10, 0, 10, 0]),
        "{:?}",
        &block[block.len() - 20..]
    );
    project
        .fabkube("channel genesis --fabric-version 2.5 --channel ordering -o later.block")
        .ok();
    let block = project.bytes("later.block");
    assert!(
        block.ends_with(&[0x1a, 14, 10, 4, 10, 2, 10, 0, 10, 0, 10, 0, 10, 0, 10, 0]),
        "{:?}",
        &block[block.len() - 20..]
    );
}

#[test]
fn fabric_1_4_treats_an_empty_address_list_as_unset() {
    let project = Project::fixture("raft-two-orgs");
    let text = project.read("configtx.yaml");
    let (before, rest) = text.split_once("  Addresses:\n").unwrap();
    let (_, after) = rest.split_once("  BatchTimeout:").unwrap();
    project.write(
        "configtx.yaml",
        &format!("{before}  Addresses: []\n  BatchTimeout:{after}"),
    );
    with_capabilities_of_1_4(&project);
    let genesis = "channel genesis --profile SystemChannelGenesis --channel one";
    for (version, filled_in) in [("1.4", true), ("2.5", false)] {
        let file = format!("{version}.block");
        project.ok(&format!(
            "{genesis} --as-written --fabric-version {version} -o {file}"
        ));
        let block = project.bytes(&file);
        assert_eq!(
            block.windows(14).any(|part| part == b"127.0.0.1:7050"),
            filled_in,
            "{version}"
        );
    }
    // Without `--as-written`, the default loopback address is not added.
    project.ok(&format!("{genesis} --fabric-version 1.4 -o deployed.block"));
    let block = project.bytes("deployed.block");
    assert!(!block.windows(14).any(|part| part == b"127.0.0.1:7050"));
}

#[test]
fn block_with_other_brokers_can_be_replaced() {
    let project = Project::other_sample_with_stores("kafka");
    project.replace("configtx.yaml", ":9092", ":9093");
    assert_contains!(project.refusal("render"), "FK0414");
    project.ok("render --new-network");
    project.ok("render");
}

#[test]
fn peers_do_not_join_a_channel_because_their_org_is_listed_under_orderer() {
    let folder = Project::other_sample("solo");
    folder.replace(
        "configtx.yaml",
        "- *OrdererOrg",
        "- *OrdererOrg\n        - *Org1\n        - *Org2",
    );
    folder.append("network.yaml", "      orgs: [Org1]\n");
    let project = fabkube_project::Project::in_dir(folder.path());
    let network = fabkube_pipeline::load_network(&project, &mut Problems::new()).unwrap();
    let members = |name: &str| -> Vec<&str> {
        let channel = network.channels.iter().find(|channel| channel.name == name);
        network
            .orgs
            .iter()
            .filter(|org| org_joins_channel(&network, org.id, channel.unwrap()))
            .map(|org| org.msp_id.as_str())
            .collect()
    };
    assert_eq!(members("system"), ["OrdererMSP"]);
    assert_eq!(members("mychannel"), ["OrdererMSP", "Org1MSP"]);
}

#[test]
fn only_a_block_for_keys_from_elsewhere_comes_with_a_note() {
    let project = Project::sample_with_stores();
    project.remove("channel-artifacts");
    project.remove("fabkube.lock");
    let genesis = || project.run(&["channel", "genesis"]).ok().stderr;
    assert_contains!(
        genesis(),
        "peer channel fetch 0 channel-artifacts/mychannel.block"
    );

    for path in ["channel-artifacts", "crypto-config", "fabkube.lock"] {
        project.remove(path);
    }
    project.ok("crypto generate");
    assert_lacks!(genesis(), "FK1096");
}
