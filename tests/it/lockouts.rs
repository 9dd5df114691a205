//! Updates after which a channel would not work. See also `conformance::trial`.

use crate::support::{Project, Ran};

const WRITERS: &str = r#"Writers: {Type: Signature, Rule: "OR('OrdererMSP.member')"}"#;

fn update(old: &str, new: &str) -> Ran {
    let project = Project::sample_with_stores();
    project.replace("configtx.yaml", old, new);
    project.run(&[
        "channel",
        "update",
        "--from",
        "channel-artifacts/mychannel.block",
    ])
}

#[test]
fn fatal_updates_are_refused() {
    let (admins, acls) = (
        "OR('Org1MSP.admin')",
        "ApplicationDefaults\n  ACLs: {peer/Propose: X}\n  Org",
    );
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
        assert!(
            stderr.contains("error[FK0438]") && stderr.contains(reason),
            "{stderr}"
        );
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
fn sign_warns_of_an_update_that_would_break_the_files() {
    let project = Project::sample_with_stores();
    project.replace(
        "configtx.yaml",
        "OR('Org1MSP.peer')",
        "OR('Org1MSP.orderer')",
    );
    let block = "channel-artifacts/mychannel.block";
    project
        .run(&["channel", "update", "--from", block, "-o", "update.pb"])
        .ok();
    project.replace(
        "configtx.yaml",
        "OR('Org1MSP.orderer')",
        "OR('Org1MSP.peer')",
    );
    assert!(
        project
            .run(&["channel", "sign", "update.pb"])
            .ok()
            .stderr
            .contains("FK0439")
    );
}

#[test]
fn genesis_block_from_a_peer_replaces_a_lost_one() {
    let project = Project::sample_with_stores();
    let before = project.run(&["render", "--frozen"]).ok().stdout;
    let path = project.path().join("channel-artifacts/mychannel.block");
    let mut block =
        fabric_proto::common::Block::from_bytes(&std::fs::read(&path).unwrap()).unwrap();
    block.metadata.as_mut().unwrap().metadata[2] = vec![0];
    std::fs::write(&path, block.to_bytes()).unwrap();
    assert!(project.run(&["render", "--frozen"]).ok().stdout == before);
}
