//! Members that only read, that only send, or that would have both kinds of nodes.

use super::drafts::{Files, project_with};
use crate::support::Project;
use serde_json::json;

fn with_auditor_and_shop() -> Files {
    let mut files = Files::default();
    files.add_auditor_and_shop();
    files
}

fn init(options: &str) -> Project {
    let project = Project::empty();
    project.ok(&format!(
        "init . --peers 1 --orderers 1 --chaincode assets=assets:1.0 {options}"
    ));
    project
}

#[test]
fn an_auditor_approves_nothing_however_it_is_kept_from_writing() {
    for own_writers in [
        None,
        Some("'Org0MSP.orderer'"),
        Some("'Org1MSP.admin'"),
        Some("AND('Org0MSP.admin', 'Org0MSP.admin')"),
    ] {
        let mut files = with_auditor_and_shop();
        if own_writers.is_some() {
            files
                .signature_policies
                .retain(|(name, _)| *name != "Writers");
        }
        let project = project_with(&files);
        if let Some(principal) = own_writers {
            let text = project.read("configtx.yaml");
            let (start, end) = text.rsplit_once("'Org0MSP.member'").unwrap();
            project.write("configtx.yaml", &format!("{start}{principal}{end}"));
        }

        project.ok("check --deny-warnings");
        let manifests: String = project.stdout("render").split_whitespace().collect();
        assert_contains!(manifests, r#""approvers":["Org1MSP"]"#);
    }
}

#[test]
fn the_help_gives_an_auditor_no_rights() {
    let mut files = with_auditor_and_shop();
    files.chaincode["orgs"] = json!(["Org0", "Org1"]);
    assert_contains!(
        project_with(&files).refusal("render"),
        "help: write `orgs: [Org1]`"
    );

    files.chaincode["orgs"] = json!(["Org0"]);
    files.channels.push("other");
    files.chaincode["channels"] = json!(["trade", "other"]);
    assert_contains!(
        project_with(&files).refusal("render"),
        "help: write `{name: trade, orgs: [Org1]}`"
    );

    let mut files = with_auditor_and_shop();
    files.signature_policies.truncate(2);
    assert_contains!(
        project_with(&files).stdout("check"),
        "names only the orgs that run"
    );
    files.signature_policies.truncate(1);
    assert_contains!(
        project_with(&files).refusal("render"),
        "names only the others"
    );
}

#[test]
fn a_member_that_only_sends_need_not_read() {
    let mut files = with_auditor_and_shop();
    let readers = "'Org0MSP.member', 'Org1MSP.member', 'Org2MSP.client'";
    files.signature_policies.push(("Readers", readers));
    project_with(&files).ok("check --deny-warnings");
}

#[test]
fn a_missing_endorsement_policy_is_an_error_only_for_our_member_and_if_it_is_used() {
    const POLICY: &str = "Endorsement: {Type: Signature, Rule: \"OR('Org3MSP.peer')\"}";

    let project = init("--org Org1 --org Org2 --org Org3");
    project.replace("configtx.yaml", POLICY, "");
    assert_contains!(project.refusal("render"), &format!("help: add `{POLICY}`"));

    let network = project.read("network.yaml");
    project.append("network.yaml", "      policy: OR('Org1MSP.peer')\n");
    project.ok("check --deny-warnings");
    project.ok("crypto generate");
    project.append(
        "network.yaml",
        "      collections: [{name: deals, policy: \"OR('Org1MSP.member')\", endorsementPolicy: \
         {channelConfigPolicy: /Channel/Application/Endorsement}}]\n",
    );
    assert_contains!(project.refusal("render"), "error[FK1125]");

    project.write("network.yaml", &network);
    let orgs = project.read("crypto-config.yaml");
    project.write(
        "crypto-config.yaml",
        orgs.split_once("  - Name: Org3").unwrap().0,
    );
    project.ok("channel genesis --found");
    let said = project.stdout("check");
    assert_contains!(said, "warning[FK1125]");
    assert_contains!(said, "ask this member");

    // The partner becomes an auditor, without which the commit is impossible.
    let configtx = project
        .read("configtx.yaml")
        .replace("'Org3MSP.admin', 'Org3MSP.client'", "'Org3MSP.orderer'")
        .replace("MAJORITY Endorsement", "ALL Endorsement");
    project.write("configtx.yaml", &configtx);
    assert_contains!(project.stdout("check"), "needs members that may not write");
}

#[test]
fn each_wrong_way_to_give_peers_and_orderers_one_msp_names_the_right_one() {
    const PEERS: &str = "peerOrganizations/org1.example.com/msp";
    const ORDERERS: &str = "ordererOrganizations/org1.example.com/msp";

    let same_org = ("[*Orderer]", "[*Org1]");
    let under_peer_orgs = "PeerOrgs: [{Name: Org1, Domain: org1.example.com, EnableNodeOUs: true, \
                           Specs: [{Hostname: peer0}, {Hostname: orderer0}]}]";
    let under_orderer_orgs = under_peer_orgs.replace("PeerOrgs", "OrdererOrgs");
    for ((old, new), crypto_config) in [
        ((PEERS, ORDERERS), Some(under_orderer_orgs.as_str())),
        (same_org, None),
        (("[*Org1]", "[*Orderer]"), None),
        (("OrdererMSP", "Org1MSP"), None),
        ((ORDERERS, PEERS), None),
        ((PEERS, ORDERERS), None),
    ] {
        let project = init("--org Org1");
        project.replace("crypto-config.yaml", " example.com", " org1.example.com");
        let configtx = project
            .read("configtx.yaml")
            .replace("orderer0.", "orderer0.org1.")
            .replace("/example.com", "/org1.example.com")
            .replace(
                "    AnchorPeers:",
                "    OrdererEndpoints: [orderer0.org1.example.com:7050]\n    AnchorPeers:",
            );
        project.write("configtx.yaml", &configtx.replace(old, new));
        if let Some(text) = crypto_config {
            project.write("crypto-config.yaml", text);
        }

        let said = project.refusal("render");
        assert_contains!(said, "in one org under `PeerOrgs`");
    }
}

#[test]
fn a_counted_user_keeps_its_key_and_gets_the_gateway_of_a_writer() {
    let mut files = with_auditor_and_shop();
    let project = project_with(&files);
    project.ok("render");
    let keys = project.tree("crypto-config");

    for org in ["org1.example.com", "org2.example.com"] {
        files.values["orgs"][org]["users"]["User1"]["secretNamespace"] = "shop".into();
    }
    files.write(project.path(), "p");
    let [bank, shop] = ["org1", "org2"].map(|org| {
        let text = project.stdout(&format!("render -s Secret/{org}-user-user1"));
        serde_yaml::from_str::<serde_json::Value>(&text).unwrap()["data"].take()
    });
    assert_eq!(
        [&shop["address"], &shop["ca.crt"]],
        [&bank["address"], &bank["ca.crt"]]
    );
    assert_ne!(shop["key.pem"], bank["key.pem"]);
    assert!(project.tree("crypto-config") == keys);
    assert_contains!(
        project.stdout("profile --org Org2"),
        "peer0.org1.example.com"
    );
}

#[test]
fn a_local_profile_names_the_ports_that_peers_must_announce() {
    let project = init("--org Org1 --org Org2");
    project.ok("render");
    let setting = "orgs: {org2.example.com: {peer: {discoveryPort: 9051}}}";
    assert_contains!(project.stderr("profile --org Org1 --local"), setting);
    project.append("values.yaml", setting);
    assert_lacks!(
        project.stderr("profile --org Org1 --local"),
        "discoveryPort"
    );
}

#[test]
fn an_auditor_in_its_own_namespace_gets_a_note_for_anchor_peers_that_need_an_update() {
    let project = Project::other_sample("solo");
    let text = project.read("configtx.yaml");
    let (start, end) = text.split_once("\nApplication:").unwrap();
    let rule = "{Type: Signature, Rule: \"OR('Org2MSP.member')\"}";
    let end = end.replacen(
        "    Writers:",
        &format!("    Writers: {rule}\n    Unused:"),
        1,
    );
    project.write("configtx.yaml", &format!("{start}\nApplication:{end}"));

    assert_lacks!(project.stdout("check"), "FK1129");
    assert_contains!(
        project.stdout("check --set namespaces.create=true,namespaces.mode=per-org"),
        "FK1129"
    );
}
