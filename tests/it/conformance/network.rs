//! Checks that every network must pass: orderers create a channel, peers join it, and transactions
//! reach all nodes.

use super::client::{Admin, CHANNEL, address};
use super::cluster::Cluster;
use super::operations;
use super::pod::Pod;
use super::programs::say;
use crate::support::objects::Container;

/// CouchDB is not part of Fabric, so peers use their built-in database instead.
pub fn leave_couchdb_out(cluster: &mut Cluster, case: &str) {
    let mut without = Vec::new();
    for pod in &mut cluster.pods {
        let others: Vec<&Container> = pod
            .left_out
            .iter()
            .filter(|container| container.name != "couchdb")
            .collect();
        assert!(
            others.is_empty(),
            "{} has containers that are not run: {others:?}",
            pod.name
        );
        if !pod.left_out.is_empty() {
            assert_eq!(
                pod.env.remove("CORE_LEDGER_STATE_STATEDATABASE").as_deref(),
                Some("CouchDB"),
                "{}",
                pod.name
            );
            without.push(pod.name.as_str());
        }
    }
    say(&format!(
        "conformance: {case}: {} run without CouchDB",
        without.join(", ")
    ));
}

/// Joins every consenter to the channel with the stored block, and waits for a leader.
pub fn join_orderers(cluster: &Cluster, dns: &[(&str, &str)], block: &str) {
    let orderers = consenters(cluster);
    for orderer in &orderers {
        let admin = Admin::new(cluster, orderer);
        let at = address(cluster, dns, &orderer.name, "admin");
        admin.join(cluster, &at, block);
    }
    for orderer in &orderers {
        let admin = Admin::new(cluster, orderer);
        let at = address(cluster, dns, &orderer.name, "admin");
        cluster.wait(&format!("{} in the channel", orderer.name), || {
            let info = admin.channel_info(cluster, &at)?;
            let good = info["status"] == "active" && info["consensusRelation"] == "consenter";
            good.then_some(()).ok_or(info.to_string())
        });
    }
    let (is_leader, nodes) = leader_metrics(cluster);
    cluster.wait("a leader that sees all orderers", || {
        let mut seen = Vec::new();
        for orderer in &orderers {
            seen.push((
                metric(orderer, is_leader, CHANNEL)?,
                metric(orderer, nodes, CHANNEL)?,
            ));
        }
        seen.contains(&(1.0, orderers.len() as f64))
            .then_some(())
            .ok_or(format!("leader and nodes: {seen:?}"))
    });
}

/// The names of the metrics for leadership and cluster size.
pub fn leader_metrics(cluster: &Cluster) -> (&'static str, &'static str) {
    if consenters(cluster).len() == BFT_CONSENTERS {
        ("consensus_BFT_is_leader", "consensus_BFT_cluster_size")
    } else {
        (
            "consensus_etcdraft_is_leader",
            "consensus_etcdraft_active_nodes",
        )
    }
}

/// The size of the smallest BFT cluster that tolerates one failure.
const BFT_CONSENTERS: usize = 4;

/// The channel's consenters. If all orderers belong to one org, a fourth is not yet a consenter.
fn consenters(cluster: &Cluster) -> Vec<&Pod> {
    let orderers = cluster.nodes("orderer");
    let of_several = orderers
        .iter()
        .any(|orderer| orderer.label("org") != orderers[0].label("org"));
    let consenters: Vec<&Pod> = orderers
        .into_iter()
        .take(if of_several { BFT_CONSENTERS } else { 3 })
        .collect();
    assert!(consenters.len() >= 3);
    consenters
}

/// Waits until every consenter has at least this many blocks.
fn orderers_agree(cluster: &Cluster, dns: &[(&str, &str)], blocks: u64) {
    for orderer in consenters(cluster) {
        let admin = Admin::new(cluster, orderer);
        let at = address(cluster, dns, &orderer.name, "admin");
        cluster.wait(&format!("{blocks} blocks on {}", orderer.name), || {
            let info = admin.channel_info(cluster, &at)?;
            (info["height"].as_u64() >= Some(blocks))
                .then_some(())
                .ok_or(info.to_string())
        });
    }
}

/// Joins the peers and checks that each org's transaction reaches the peers of both orgs.
pub fn transact(cluster: &Cluster, dns: &[(&str, &str)], block: &str) {
    let orderers = cluster.nodes("orderer");
    let nodes = cluster.nodes("peer");
    let peers: Vec<(Admin, String)> = nodes
        .iter()
        .map(|pod| {
            (
                Admin::new(cluster, pod),
                address(cluster, dns, &pod.name, "grpc"),
            )
        })
        .collect();
    let [first, second] = peers.as_slice() else {
        panic!("expected two peer orgs, found {}", peers.len())
    };
    for (admin, at) in &peers {
        admin.join_peer(cluster, at, block);
    }
    // Send one transaction through an orderer's own Service, and the next through the shared
    // Service.
    let ca = |orderer: &Pod| Admin::new(cluster, orderer).ca();
    let node_address = address(cluster, dns, &orderers[2].name, "grpc");
    let org_service = format!("{}-orderer-svc", orderers[2].label("org"));
    let shared = if dns.is_empty() {
        address(cluster, dns, &org_service, "grpc")
    } else {
        node_address.clone()
    };
    for (blocks, (admin, at), orderer) in [(2, first, &node_address), (3, second, &shared)] {
        admin.approve(cluster, at, orderer, &ca(orderers[2]));
        for (admin, at) in &peers {
            admin.wait_for_height(cluster, at, blocks);
        }
    }
    orderers_agree(cluster, dns, 3);
    for pod in &nodes {
        cluster.wait(
            &format!("{} to discover the other org's peer", pod.name),
            || {
                let peer_count = metric(pod, "gossip_membership_total_peers_known", CHANNEL)?;
                (peer_count >= 1.0)
                    .then_some(())
                    .ok_or(format!("{peer_count} peers known"))
            },
        );
    }
    if !dns.is_empty() {
        return;
    }
    for (pod, (admin, _)) in nodes.iter().zip(&peers) {
        let gateway = address(
            cluster,
            dns,
            &format!("{}-peer-gateway-svc", pod.label("org")),
            "grpc",
        );
        let listed = admin.peer(cluster, &gateway, &["channel", "list"]);
        assert!(
            matches!(&listed, Ok(printed) if printed.contains(CHANNEL)),
            "{listed:?}\n{}",
            cluster.tails()
        );
    }
}

/// The value of a node's metric for a channel, or 0 if it is not exported yet.
pub fn metric(pod: &Pod, name: &str, channel: &str) -> Result<f64, String> {
    let page = operations::metrics(pod)?;
    let line = page
        .lines()
        .find(|line| line.starts_with(&format!("{name}{{channel=\"{channel}\"}}")));
    let number = line.and_then(|line| line.rsplit(' ').next()).unwrap_or("0");
    number.parse().map_err(|e| format!("{name}: {e}"))
}

/// Checks that the logs contain no keys or passwords.
pub fn no_secret_is_logged(cluster: &Cluster) {
    let confidential = cluster.manifests.confidential();
    assert!(!confidential.is_empty());
    for (pod, line) in cluster.log_lines() {
        let told = confidential
            .iter()
            .find(|(_, value)| line.contains(value.as_str()));
        assert!(told.is_none(), "{pod} logs the Secret {}", told.unwrap().0);
    }
}
