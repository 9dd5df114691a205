//! `flow update --replace` on networks of real programs: an orderer loses its volume, and is a consenter with all blocks afterwards.

use super::client::{Admin, CHANNEL, address};
use super::cluster::{Cluster, Peers};
use super::flows::{Answers, Flows};
use super::manifests::Manifests;
use super::network::no_secret_is_logged;
use super::pod::Pod;
use super::process::Process;
use super::programs::{programs_from, say};
use crate::support::{Project, root};
use std::path::PathBuf;
use std::time::Instant;

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn an_orderer_of_raft_that_lost_its_volume_is_replaced() {
    if let Some(bin) = programs_from(2, 5) {
        is_replaced("a lost orderer of Raft", Project::sample(), bin);
    }
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn an_orderer_of_bft_that_lost_its_volume_is_replaced() {
    if let Some(bin) = programs_from(3, 0) {
        let project = Project::copy_of(&root().join("samples/bft"));
        is_replaced("a lost orderer of BFT", project, bin);
    }
}

/// Sends one transaction after the other, and prints when each is in a block, in milliseconds.
const CALLS: &str = r#"version=0
while :; do
  version=$((version + 1))
  peer lifecycle chaincode approveformyorg --name conformance --sequence 1 --version "$version" "$@" && date +%s%3N
done"#;

const SET: [&str; 2] = ["--set", "peer.stateDatabase=leveldb"];

fn started(project: &Project, bin: PathBuf) -> Cluster {
    let rendered = project.run(&[&["render"], &SET[..]].concat()).ok().stdout;
    let cluster = Cluster::with(Manifests::read(&rendered), bin, &[], Peers::All);
    cluster.start("orderer");
    cluster.start("peer");
    flows(project, &cluster).run(&["channels"]);
    cluster
}

fn flows<'a>(project: &'a Project, cluster: &'a Cluster) -> Flows<'a> {
    Flows {
        project,
        cluster,
        set: &SET,
        answers: Answers::Come,
    }
}

fn lose_volume(cluster: &Cluster, orderer: &Pod) {
    cluster.end(orderer);
    let data = orderer.folder_at("/var/hyperledger/production/orderer");
    std::fs::remove_dir_all(data).unwrap();
    std::fs::create_dir(data).unwrap();
}

/// The other one cannot order without it, not even an update that removes it.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn one_of_two_orderers_of_raft_that_lost_its_volume_is_replaced() {
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let project = Project::sample();
    project.replace("crypto-config.yaml", "      - Hostname: orderer2\n", "");
    let files = project.read("configtx.yaml");
    let (before, consenter) = files.split_once("      - Host: orderer2.").unwrap();
    let after = &consenter[consenter.find("  Organizations:").unwrap()..];
    project.write("configtx.yaml", &[before, after].concat());
    project.replace("configtx.yaml", "      - orderer2.example.com:7050\n", "");
    let cluster = started(&project, bin);
    let [lost, kept] = cluster.nodes("orderer")[..] else {
        panic!("there are not two orderers")
    };
    let client = client(&cluster, kept);
    goes_on(&cluster, &client);
    lose_volume(&cluster, lost);
    cluster.begin(lost);
    flows(&project, &cluster).run(&["update", "--replace", &lost.name]);
    follows(&cluster, lost, kept);
    goes_on(&cluster, &client);
    say("conformance: a lost orderer of two: passed");
}

fn is_replaced(case: &str, project: Project, bin: PathBuf) {
    let begun = Instant::now();
    let cluster = started(&project, bin);
    let flows = flows(&project, &cluster);
    let orderers = cluster.nodes("orderer");
    let [lost, asked, kept, ..] = orderers[..] else {
        panic!("there are not three orderers")
    };
    let client = client(&cluster, asked);
    goes_on(&cluster, &client);

    // The others first have to agree on another leader, which then knows what the lost one had.
    cluster.end(lost);
    goes_on(&cluster, &client);
    cluster.begin(lost);
    follows(&cluster, lost, asked);
    lose_volume(&cluster, lost);
    let restarting = restarting(&cluster, lost);
    goes_on(&cluster, &client);
    if project.read("configtx.yaml").contains("EtcdRaft:") {
        // An orderer that joins by mistake crashes again and again.
        flows.run(&["channels"]);
        cluster.wait("a crash", || {
            let log = restarting.log();
            log.contains("panic").then_some(()).ok_or(log)
        });
    }
    let before = calls(&client).len();
    // Other changes in the files wait for their own update.
    project.replace(
        "configtx.yaml",
        "MaxMessageCount: 500",
        "MaxMessageCount: 400",
    );
    let said = flows.run(&["update", "--replace", &lost.name]);
    assert!(!said.contains("BatchSize"), "{said}");
    let calls = calls(&client);
    let meanwhile = calls.len() - before;
    let pauses = calls[before - 1..].windows(2);
    let pause = pauses.map(|pair| pair[1] - pair[0]).max();
    // BFT needs no update, so that the flow may be faster than a transaction.
    assert!(meanwhile > 0 || !said.contains("is applied"), "{said}");
    follows(&cluster, lost, asked);

    // It counts: without it, the others would be too few.
    cluster.end(kept);
    goes_on(&cluster, &client);
    cluster.begin(kept);

    // An orderer that has all blocks keeps them, for example if the command is repeated.
    follows(&cluster, kept, asked);
    let said = flows.run(&["update", "--replace", &kept.name]);
    assert!(
        said.contains("has joined already") && !said.contains("is applied"),
        "{said}"
    );
    follows(&cluster, kept, asked);

    // With Raft, an interrupted run leaves an orderer that is not a consenter anymore. The next one continues.
    let files = project.read("configtx.yaml");
    if let Some((before, consenter)) = files.split_once("      - Host: orderer2.") {
        let after = &consenter[consenter.find("  Organizations:").unwrap()..];
        project.write("configtx.yaml", &[before, after].concat());
        flows.run(&["update"]);
        project.write("configtx.yaml", &files);
        let said = flows.run(&["update", "--replace", &kept.name]);
        assert!(!said.contains("mychannel: -"), "{said}");
        follows(&cluster, kept, asked);
    }
    goes_on(&cluster, &client);
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: {meanwhile} transactions meanwhile, at most {} ms apart, passed in {:.0?}",
        pause.unwrap_or_default(),
        begun.elapsed()
    ));
}

/// Starts an orderer again and again, as Kubernetes does.
fn restarting(cluster: &Cluster, orderer: &Pod) -> Process {
    const RESTARTS: &str = r#"while :; do setpriv --pdeathsig KILL "$@"; sleep 3; done"#;
    let mut invocation = orderer.invocation();
    let shell = ["sh", "-c", RESTARTS, "sh"].map(str::to_owned);
    let command = [&shell[..], invocation.command].concat();
    invocation.command = &command;
    let log = invocation.working_dir.with_file_name("log-of-restarts");
    cluster.sandbox.start(&orderer.name, &invocation, log)
}

fn client(cluster: &Cluster, orderer: &Pod) -> Process {
    let peer = cluster.nodes("peer")[0];
    let admin = Admin::new(cluster, peer);
    let ca = Admin::new(cluster, orderer).ca();
    let [at, orderer] = [peer, orderer].map(|pod| address(cluster, &[], &pod.name, "grpc"));
    let to = ["-C", CHANNEL, "-o", &orderer, "--tls", "--cafile"];
    let args = [&to[..], &[ca.to_str().unwrap()]].concat();
    admin.start(
        cluster,
        &at,
        &[&["sh", "-c", CALLS, "sh"], &args[..]].concat(),
    )
}

/// When the client's transactions were in blocks.
fn calls(client: &Process) -> Vec<u64> {
    let log = client.log();
    log.lines().filter_map(|line| line.parse().ok()).collect()
}

fn goes_on(cluster: &Cluster, client: &Process) {
    let before = calls(client).len();
    cluster.wait("transactions", || {
        (calls(client).len() > before + 2)
            .then_some(())
            .ok_or_else(|| client.tail())
    });
}

/// Whether an orderer is a consenter with all blocks that another one has.
fn follows(cluster: &Cluster, orderer: &Pod, other: &Pod) {
    let info = |pod: &Pod| -> Result<serde_json::Value, String> {
        let at = address(cluster, &[], &pod.name, "admin");
        let list = ["list", "--channelID", CHANNEL];
        let (_, body) = Admin::new(cluster, pod).osnadmin(cluster, &at, &list)?;
        serde_json::from_str(&body).map_err(|e| format!("{e} in {body}"))
    };
    let height = cluster.wait("the height", || Ok(info(other)?["height"].as_u64()));
    cluster.wait("a consenter with all blocks", || {
        let own = info(orderer)?;
        let is_consenter = own["status"] == "active" && own["consensusRelation"] == "consenter";
        (is_consenter && own["height"].as_u64() >= height)
            .then_some(())
            .ok_or_else(|| own.to_string())
    });
}
