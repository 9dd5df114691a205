//! Chaincodes that the files have only in some channels, or in another version than a channel.

use super::*;
use fabkube_desired::Digests;

#[test]
fn an_unlisted_chaincode_with_our_approval_is_named_until_its_removal_is_confirmed() {
    let mut case = healthy();
    for (name, is_ours) in [("ours", true), ("theirs", false)] {
        let approvals = [("a".into(), is_ours), ("partner".into(), true)].into();
        case.channel().unlisted_chaincodes.insert(
            name.into(),
            ObservedDefinition::new(definition(), approvals),
        );
    }
    case.expect("Healthy; UnlistedChaincode ours");

    let record = case
        .observed
        .inventory
        .records
        .entry("trade".into())
        .or_default();
    record.ca_fingerprints.insert("ours".into());
    record.removed_chaincodes.insert("ours".into());
    case.expect("Healthy");
}

#[test]
fn an_unlisted_chaincode_is_named_while_a_package_of_the_files_serves_it() {
    let mut case = healthy();
    let approvals = [("a".into(), true)].into();
    case.channel().unlisted_chaincodes.insert(
        "docs".into(),
        ObservedDefinition::new(definition(), approvals),
    );
    let digests = Digests::parse("ran version 1 of docs");
    let name = fabkube_network::names::digests_config_map("sample", "trade");
    let inventory = &mut case.observed.inventory;
    inventory.channel_digests.insert(key(&name), digests);
    // The peers were switched off before the channel's item was removed.
    case.expect("Healthy");

    let usage = observed::PackageUse {
        channel: "trade".into(),
        chaincode: "docs".into(),
        version: "1".into(),
    };
    case.node("a").packages = Some(Ok([("docs_1:0".into(), vec![usage])].into()));
    let offers_to_switch_off = |case: &Case| {
        let status = case.expect("Healthy; UnlistedChaincode docs");
        let help = status.problems[0].help.text_without_options();
        help.contains("{name: trade, orgs: []}")
    };
    assert!(!offers_to_switch_off(&case));

    let server = case.observed.workloads.get_mut(&key("server")).unwrap();
    server.package_id = Some("docs_1:0".into());
    let records = &mut case.observed.inventory.records;
    let record = records.entry("trade".into()).or_default();
    record.ca_fingerprints.insert("ours".into());
    record.removed_chaincodes.insert("docs".into());
    assert!(offers_to_switch_off(&case));
}

#[test]
fn a_peer_without_the_committed_version_needs_the_earlier_files_while_partners_approve() {
    let mut case = healthy();
    let channel = &mut case.input.desired.channels[0];
    channel.external_msp_ids.insert("partner".into());
    channel.chaincodes[0].definition.version = "2".into();
    channel.chaincodes[0].definition.sequence = 2;
    case.node("a").packages = Some(Ok([].into()));

    let status = case.expect("Unhealthy; NotCommitted assets; NoPackage a");
    let help = status.problems[1].help.text_without_options();
    assert!(help.contains("with the earlier files first"), "{help}");
}
