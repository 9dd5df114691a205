//! A company with its own orderers and channels follows the channel of another one.

use super::follow::{genesis, refused, send, with_orderer};
use crate::support::Project;

/// The address of Harbor's orderer, which has the same default name as Mill's.
const ORDERER: &str = "orderer-orderer0.harbor.svc.cluster.local:7050";
const BOTH: &str = "network: {channels: [mychannel, trade]}";

fn company(org: &str) -> Project {
    let project = Project::empty();
    project.ok(&format!(
        "init --org {org} --peers 1 --orderers 1 -n fabric-mill"
    ));
    project
}

#[test]
fn their_orderers_may_have_our_names_and_our_msp_id() {
    for orderer in [ORDERER, "orderer0.example.com:7050"] {
        let project = company("Mill");
        let block = genesis("trade", orderer);
        send(&project, &block);
        project.ok("import sent");
        project.write("network.yaml", BOTH);
        assert_contains!(project.stdout("render"), orderer);

        project.ok(&send(&project, &with_orderer(&block, 1, orderer)));
        let orderers = "crypto-config/ordererOrganizations";
        let before = project.tree(orderers);
        project.ok("render --new-network");
        assert!(project.tree(orderers) == before);
    }
}

#[test]
fn their_member_may_not_have_our_msp_id() {
    let block = genesis("trade", ORDERER);
    let project = company("Harbor");
    project.ok("crypto generate");
    assert_contains!(refused(&project, &send(&project, &block)), "same MSP ID");

    // Our files get the ID after the import: for peers, or for orderers.
    for id in ["MillMSP", "OrdererMSP"] {
        let project = company("Mill");
        project.ok(&send(&project, &block));
        project.write("network.yaml", BOTH);
        let files = project.read("configtx.yaml").replace(id, "HarborMSP");
        project.write("configtx.yaml", &files);
        assert_contains!(project.refusal("render"), "same MSP ID");
    }
}

#[test]
fn their_orderer_may_not_have_our_address() {
    let project = company("Mill");
    project.ok(&send(&project, &genesis("trade", ORDERER)));
    project.write("network.yaml", BOTH);
    assert_contains!(project.refusal("render -n harbor"), "FK1106");
}

#[test]
fn no_help_names_the_namespace_in_their_block() {
    let project = company("Mill");
    project.ok(&send(&project, &genesis("trade", ORDERER)));
    let as_ours = "network: {channels: [{name: trade, profile: mychannel}]}";
    project.write("network.yaml", as_ours);
    let refusal = project.refusal("render");
    assert_contains!(refusal, "FK0906");
    assert_lacks!(refusal, "-n harbor");
}

#[test]
fn advice_keeps_the_channels_of_our_profiles() {
    let project = company("Mill");
    let import = send(&project, &genesis("trade", ORDERER));
    assert_contains!(project.stderr(&import), "add `trade` to `channels`");

    project.remove("network.yaml");
    project.replace("configtx.yaml", "  mychannel:", "  TwoOrgs:");
    let advice = project.stderr(&import);
    let file = advice
        .split('`')
        .find(|text| text.starts_with("network: "))
        .unwrap();
    project.write("network.yaml", file);
    let manifests = project.stdout("render");
    assert_contains!(manifests, "channel-mychannel-config");
    assert_contains!(manifests, "channel-trade-config");
}
