//! A peer that starts from a snapshot replaces the one with the whole ledger, as `docs/growth.md` says, while a client sends
//! transactions.

use super::client::{Admin, CHANNEL, address};
use super::journey::Journey;
use super::lifecycle;
use super::programs::{programs_from, say};
use crate::support::{Project, copy_tree};
use std::time::Instant;

const DATA: &str = "/var/hyperledger/production";
/// How many blocks the ledger has at least when the snapshot is made.
const BLOCKS: u64 = 20;

/// Says which peers Org1 has.
fn change_peers(project: &Project, template: &str) {
    let text = project.read("crypto-config.yaml");
    let (before, org1) = text.split_once("    Template:").unwrap();
    let (_, after) = org1.split_once("    Users:").unwrap();
    let text = format!("{before}    Template: {template}\n    Users:{after}");
    project.write("crypto-config.yaml", &text);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_peer_from_a_snapshot_replaces_another() {
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let begun = Instant::now();
    let project = lifecycle::project("peer: {stateDatabase: leveldb}\n");
    change_peers(&project, "{Count: 1}");
    let two = |later: &Project| change_peers(later, "{Count: 2}");
    let mut journey = Journey::with_chaincode(project, bin, two);
    let old = journey.nodes("peer")[0];
    let admin = Admin::new(&journey.cluster, old);
    let snapshots = old
        .folder_at(DATA)
        .join("snapshots/completed")
        .join(CHANNEL);
    let old = address(&journey.cluster, &[], &old.name, "grpc");
    let ask = |journey: &Journey, at: &String, args: &[&str]| {
        let answer = admin.peer(&journey.cluster, at, args);
        answer.unwrap_or_else(|e| panic!("{e}{}", journey.cluster.tails()))
    };
    let mut calls = journey.begin();
    journey.cluster.wait("a ledger of some blocks", || {
        let height = admin.height(&journey.cluster, &old)?;
        let is_enough = height >= BLOCKS;
        is_enough.then_some(()).ok_or(format!("it has {height}"))
    });

    let root = admin.ca();
    let request = ["snapshot", "submitrequest", "-c", CHANNEL];
    let tls = ["--tlsRootCertFile", root.to_str().unwrap()];
    let request = [&request[..], &["--peerAddress", &old], &tls].concat();
    ask(&journey, &old, &request);
    let snapshot = journey.cluster.wait("the snapshot", || {
        let mut found = std::fs::read_dir(&snapshots).map_err(|e| e.to_string())?;
        let first = found.next().and_then(Result::ok);
        first.map(|entry| entry.path()).ok_or("none".to_owned())
    });
    journey.call(&["submit", "put", "second", "after the snapshot"]);
    calls.paused(&journey, "a snapshot");

    change_peers(&journey.project, "{Count: 2}");
    journey.apply();
    let new = journey.nodes("peer")[1];
    journey.cluster.begin(new);
    let copy = new.folder_at(DATA).join("snapshots/copy");
    copy_tree(&snapshot, &copy);
    let new = address(&journey.cluster, &[], &new.name, "grpc");
    let join = ["channel", "joinbysnapshot", "--snapshotpath"];
    let join = [&join[..], &[copy.to_str().unwrap()]].concat();
    ask(&journey, &new, &join);
    journey.cluster.wait("the new peer to join", || {
        let status = ask(&journey, &new, &["channel", "joinbysnapshotstatus"]);
        let has_joined = status.contains("No joinbysnapshot operation");
        has_joined.then_some(()).ok_or(status)
    });
    journey.flow(&["channels"]);
    journey.flow(&["chaincodes"]);
    calls.paused(&journey, "a peer from the snapshot");

    let [anchor, other] = ["peer0", "peer1"].map(|peer| format!("Host: {peer}.org1.example.com"));
    journey.project.replace("configtx.yaml", &anchor, &other);
    journey.flow(&["update"]);
    change_peers(&journey.project, "{Start: 1, Count: 1}");
    journey.apply();
    journey.cluster.end(journey.cluster.nodes("peer")[0]);
    calls.paused(&journey, "the old peer leaves");
    let get = |key: &str| journey.call(&["evaluate", "get", key]);
    assert_eq!(get("first"), "old\n");
    assert_eq!(get("second"), "after the snapshot\n");
    say(&format!(
        "conformance: a peer from a snapshot: passed in {:.0?}",
        begun.elapsed()
    ));
}
