//! Updates after which a channel would not work. See also `conformance::trial`.

use crate::render::jobs::endorsers;
use crate::support::{Project, Ran, indented};
use fabkube_project::test_sampling;
use indoc::indoc;

const WRITERS: &str = r#"Writers: {Type: Signature, Rule: "OR('OrdererMSP.member')"}"#;

fn update(old: &str, new: &str) -> Ran {
    let project = Project::sample_with_stores();
    project.replace("configtx.yaml", old, new);
    project.fabkube("channel update --from channel-artifacts/mychannel.block")
}

#[test]
fn fatal_updates_are_refused() {
    let admins = "OR('Org1MSP.admin')";
    let acls = "ApplicationDefaults\n  ACLs: {peer/Propose: X}\n  Org";
    for (old, new, reason) in [
        (
            WRITERS,
            &*WRITERS.replace("member", "admin"),
            "could not sign blocks",
        ),
        (admins, "OR('Org1.admin')", "Org1MSP/Admins"),
        (
            admins,
            "AND('Org1MSP.admin', 'Org1MSP.admin')",
            "Org1MSP/Admins",
        ),
        (
            "'Org1MSP.peer', 'Org1MSP.client'",
            "'Org1MSP.client'",
            "could not fetch blocks",
        ),
        (
            "ApplicationDefaults\n  Org",
            acls,
            "users could not send a transaction",
        ),
        (
            "10 MB\n    PreferredMaxBytes: 2 MB",
            "9 KB\n    PreferredMaxBytes: 2 KB",
            "AbsoluteMaxBytes",
        ),
    ] {
        let stderr = update(old, new).wrong().stderr;
        assert_contains!(stderr, "error[FK0438]");
        assert_contains!(stderr, reason);
    }
}

#[test]
fn strict_policies_that_the_project_satisfies_pass() {
    let ran = update(
        "OR('Org1MSP.peer')",
        "AND('Org1MSP.peer', 'Org1MSP.member')",
    );
    assert!(!ran.ok().stderr.contains("FK043"));
}

#[test]
fn scripts_ask_two_peers_if_a_policy_needs_them() {
    let project = Project::sample();
    let both = "AND('Org1MSP.peer', 'Org1MSP.peer')";
    project.replace("configtx.yaml", "OR('Org1MSP.peer')", both);
    project.append(
        "network.yaml",
        "  chaincodes: [{name: basic, image: a/b:1, channels: [mychannel]}]\n",
    );
    assert_eq!(
        endorsers(&project, "committers"),
        ["org1-peer0", "org1-peer1", "org2-peer0"]
    );
}

#[test]
fn scripts_get_exact_sets_if_gates_compete_for_signatures() {
    let project = Project::sample();
    project.append(
        "network.yaml",
        &indented(
            2,
            indoc! {r#"
                chaincodes:
                  - name: basic
                    image: a/b:1
                    initRequired: true
                    channels:
                      - name: mychannel
                        policy: "AND(OR('Org2MSP.peer', 'Org1MSP.peer'), 'Org1MSP.peer')"
            "#},
        ),
    );
    assert_eq!(
        endorsers(&project, "initializers"),
        ["org1-peer0", "org1-peer1"]
    );
}

#[test]
fn two_administrators_satisfy_a_policy_wherever_their_keys_are() {
    let project = Project::sample();
    project.write("values.yaml", "orgs: {Org1: {users: {bob: {role: admin}}}}");
    let both = "AND('Org1MSP.admin', 'Org1MSP.admin')";
    project.replace("configtx.yaml", "OR('Org1MSP.admin')", both);
    for command in ["check", "render", "check"] {
        project.ok(&format!("{command} --deny-warnings"));
    }
    project.remove_private_keys(
        "crypto-config/peerOrganizations/org1.example.com/users/bob@org1.example.com",
    );
    project.ok("render");
}

#[test]
fn a_chaincode_that_cannot_be_deployed_is_an_error_unless_it_is_allowed() {
    const CONFIGTX: &str = "configtx.yaml";
    let acls =
        "ApplicationDefaults\n  ACLs: {_lifecycle/CommitChaincodeDefinition: Endorsement}\n  Org";
    let init = "basic, orgs: [Org1], initRequired: true";
    let project = Project::sample_with_stores();
    project.append(
        "network.yaml",
        "  chaincodes: [{name: basic, image: a/b:1}]\n",
    );
    let cases = [
        (
            "network.yaml",
            "TwoOrgs",
            "TwoOrgs\n      orgs: [Org1]",
            "the commit needs",
        ),
        ("network.yaml", "basic", init, "`Init` needs"),
        (
            CONFIGTX,
            " Endorsement: {Type: S",
            " X: {Type: S",
            "the commit needs",
        ),
        (
            CONFIGTX,
            " Endorsement: {Type: I",
            " X: {Type: I",
            "missing policy",
        ),
        (
            CONFIGTX,
            "'Org2MSP.admin', 'Org2MSP.c",
            "'Org2MSP.c",
            "/Writers`",
        ),
        (
            CONFIGTX,
            "'Org2MSP.admin', 'Org2MSP.p",
            "'Org2MSP.p",
            "/Readers`",
        ),
        (
            CONFIGTX,
            "ApplicationDefaults\n  Org",
            acls,
            "the ACL of `_lifecycle/Commit",
        ),
    ];
    for (file, old, new, reason) in test_sampling::cases(cases, 4) {
        let sound = project.read(file);
        project.replace(file, old, new);
        let report = project.fabkube("check").wrong().stdout;
        let error = report
            .lines()
            .find(|line| line.starts_with("error[FK1067]"));
        assert!(error.is_some_and(|line| line.contains(reason)), "{report}");
        project.write(file, &sound);
    }
    project.replace("network.yaml", "basic", init);
    project.ok("render --allow FK1067");
}

#[test]
fn sign_warns_of_an_update_that_would_break_the_files() {
    let project = Project::sample_with_stores();
    project.replace(
        "configtx.yaml",
        "OR('Org1MSP.peer')",
        "OR('Org1MSP.orderer')",
    );
    let block = "channel-artifacts/mychannel.block";
    project.ok(&format!("channel update --from {block} -o update.pb"));
    project.replace(
        "configtx.yaml",
        "OR('Org1MSP.orderer')",
        "OR('Org1MSP.peer')",
    );
    assert_contains!(project.stderr("channel sign update.pb"), "FK0439");
}

#[test]
fn genesis_block_from_a_peer_replaces_a_lost_one() {
    let project = Project::sample_with_stores();
    let before = project.stdout("render --frozen");
    let path = project.join("channel-artifacts/mychannel.block");
    let mut block =
        fabric_proto::common::Block::from_bytes(&std::fs::read(&path).unwrap()).unwrap();
    block.metadata.as_mut().unwrap().metadata[2] = vec![0];
    std::fs::write(&path, block.to_bytes()).unwrap();
    assert!(project.stdout("render --frozen") == before);
}
