//! Networks with a system channel: orderers bootstrap from its genesis block and create other
//! channels from transactions. Each release line runs the manifests rendered for it.

use super::client::{Address, Admin, CHANNEL, address};
use super::cluster::Cluster;
use super::manifests::Manifests;
use super::network::{metric, no_secret_is_logged};
use super::operations;
use super::pod::Pod;
use super::process::FABRIC_PATIENCE;
use super::programs::{passed, programs, programs_with_system_channel, say, version};
use crate::support::{Project, indented, words};
use fabkube_network::FabricVersion;
use indoc::indoc;
use std::path::Path;
use std::time::Instant;

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_the_solo_sample() {
    conforms("the Solo sample", &solo());
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_raft_with_a_system_channel() {
    conforms("Raft with a system channel", &raft());
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_raft_without_tls_for_clients() {
    conforms(
        "Raft with a system channel, clients without TLS",
        &without_tls(raft()),
    );
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_exports_monitored_metrics_with_a_system_channel() {
    let project = raft();
    project.append("values.yaml", operations::WATCHED);
    conforms("Raft with a system channel, monitored over TLS", &project);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn kafka_sample_starts_and_dials_its_brokers() {
    let case = "the Kafka sample";
    let project = Project::other_sample("kafka");
    // Fabric's Kafka client only logs at this level.
    let log = "orderer.logSpec=info:orderer.consensus.kafka.sarama=debug";
    let (cluster, _, begun) = cluster(&[log], &project);
    cluster.start("orderer");
    let brokers = [
        "kafka-0.kafka-headless.default",
        "kafka-1.kafka-headless.default",
        "kafka-2.kafka-headless.default",
    ];
    assert!(cluster.brokers.keys().eq(brokers), "{:?}", cluster.brokers);
    for (orderer, (broker, address)) in cluster
        .nodes("orderer")
        .iter()
        .flat_map(|pod| cluster.brokers.iter().map(move |to| (pod, to)))
    {
        let dialled =
            format!("Failed to connect to broker {broker}:9092: dial tcp {address}:9092: ");
        cluster.wait(&format!("{} to dial {broker}", orderer.name), || {
            let told = cluster
                .log_lines()
                .iter()
                .any(|(pod, line)| *pod == orderer.name && line.contains(&dialled));
            told.then_some(())
                .ok_or(format!("`{dialled}` is not in its log"))
        });
    }
    // The orderers must still pass their probes.
    cluster.are_well("orderer");
    no_secret_is_logged(&cluster);
    passed(&format!("{case}, without running brokers"), begun);
}

/// Docker is not available here, so it must be the only health check that fails. Fabric 2.0 peers
/// do not check it.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn peer_starts_without_its_docker_sidecar() {
    let (mut cluster, set, begun) = cluster(&["chaincode.runtime=dind"], &solo());
    for pod in &mut cluster.pods {
        let expected: &[&str] = if pod.label("org") == "orderer" {
            &[]
        } else {
            &["dind"]
        };
        let left_out: Vec<&str> = pod
            .left_out
            .iter()
            .map(|container| container.name.as_str())
            .collect();
        assert_eq!(left_out, expected, "{}", pod.name);
    }
    cluster.start("orderer");
    if set.iter().any(|set| set.starts_with("fabric.version=2.0.")) {
        cluster.start("peer");
    } else {
        cluster.start_but_ready("peer", r#""component":"docker""#);
    }
    passed("Solo peers start without their Docker sidecar", begun);
}

pub fn solo() -> Project {
    Project::other_sample("solo")
}

/// The Solo sample converted to Raft, with three orderers in two orgs.
pub fn raft() -> Project {
    let project = solo();
    project.replace(
        "crypto-config.yaml",
        "      - Hostname: orderer\n",
        "      - Hostname: orderer\n      - Hostname: second\n",
    );
    let other = "PeerOrgs:\n";
    let third = &indented(
        2,
        indoc! {"
            - Name: Third
              Domain: third.example.com
              EnableNodeOUs: true
              Specs: [{Hostname: orderer}]
        "},
    );
    project.replace("crypto-config.yaml", other, &format!("{third}{other}"));
    let org = "  - &Third
    Name: ThirdMSP
    ID: ThirdMSP
    MSPDir: crypto-config/ordererOrganizations/third.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: \"OR('ThirdMSP.member')\"}
      Writers: {Type: Signature, Rule: \"OR('ThirdMSP.member')\"}
      Admins: {Type: Signature, Rule: \"OR('ThirdMSP.admin')\"}
";
    project.replace(
        "configtx.yaml",
        "\nApplication: &",
        &format!("{org}\nApplication: &"),
    );
    project.replace(
        "configtx.yaml",
        "        - *OrdererOrg\n",
        "        - *OrdererOrg\n        - *Third\n",
    );
    let consenters = [
        ("example.com", "orderer"),
        ("example.com", "second"),
        ("third.example.com", "orderer"),
    ];
    let raft = by_raft(&consenters.map(|(domain, host)| consenter(domain, host)));
    project.replace("configtx.yaml", "  OrdererType: solo\n", &raft);
    project.replace(
        "configtx.yaml",
        "    - orderer.example.com:7050\n",
        "    - orderer.example.com:7050\n    - orderer.third.example.com:7050\n",
    );
    project
}

/// The configtx.yaml settings for Raft with these consenters.
pub fn by_raft(consenters: &[String]) -> String {
    let consenters = consenters.join(", ");
    format!("  OrdererType: etcdraft\n  EtcdRaft:\n    Consenters: [{consenters}]\n")
}

pub fn consenter(domain: &str, host: &str) -> String {
    let node = format!("crypto-config/ordererOrganizations/{domain}/orderers/{host}.{domain}");
    let tls = format!("{node}/tls/server.crt");
    format!("{{Host: {host}.{domain}, Port: 7050, ClientTLSCert: {tls}, ServerTLSCert: {tls}}}")
}

pub fn without_tls(project: Project) -> Project {
    project.replace(
        "network.yaml",
        "network:\n",
        "tlsEnabled: false\nnetwork:\n",
    );
    project
}

/// Renders a project for the local Fabric version. Returns its cluster, the `--set` arguments and
/// the start time.
fn cluster(set: &[&str], project: &Project) -> (Cluster, Vec<String>, Instant) {
    let bin = programs_with_system_channel();
    let version = version(&bin);
    let begun = Instant::now();
    let of_version = format!("fabric.version={version}");
    let set: Vec<String> = [of_version.as_str()]
        .iter()
        .chain(set)
        .flat_map(|pair| ["--set", pair])
        .map(str::to_owned)
        .collect();
    let manifests = Manifests::of(project, &set.iter().map(String::as_str).collect::<Vec<_>>());
    made(
        project,
        &["channel", "tx", "--channel", CHANNEL, "-o", "my.tx"],
        &set,
    );
    (Cluster::new(manifests, &bin, &[]), set, begun)
}

fn made(project: &Project, command: &[&str], set: &[String]) -> String {
    let set = set.iter().map(String::as_str);
    project
        .run(&command.iter().copied().chain(set).collect::<Vec<_>>())
        .ok()
        .stdout
}

/// Starts a network, creates a channel, joins the peers and checks that every orderer participates.
/// Docker sidecars are disabled, because Docker is not available here.
fn conforms(case: &str, project: &Project) {
    let has_docker = |bin: &Path| {
        version(bin)
            .parse()
            .is_ok_and(|version: FabricVersion| !version.features().has_ccaas_builder)
    };
    let without: &[&str] = if has_docker(&programs()) {
        &["chaincode.runtime=none"]
    } else {
        &[]
    };
    let (cluster, set, begun) = cluster(without, project);
    cluster.start("orderer");
    cluster.start("peer");
    let orderers = cluster.nodes("orderer");
    let [admins, peers] = ["orderer", "peer"].map(|component| administrators(&cluster, component));
    let block = peers[0].0.folder().join("my.block");
    let has_tls = orderers[0].variable("ORDERER_GENERAL_TLS_ENABLED") == "true";
    let send = |number: usize, args: &[&str], orderer: usize| {
        let (admin, at) = &peers[number];
        let (its_admin, orderer) = &admins[orderer];
        let ca = its_admin.ca();
        let tls = ["-o", orderer, "--tls", "--cafile", ca.to_str().unwrap()];
        admin.send(&cluster, at, if has_tls { &tls } else { &tls[..2] }, args)
    };
    let transaction = project.join("my.tx");
    let file = transaction.to_str().unwrap();
    let output = block.to_str().unwrap();
    let create = [
        "channel",
        "create",
        "-c",
        CHANNEL,
        "-f",
        file,
        "--outputBlock",
        output,
        "--timeout",
        FABRIC_PATIENCE,
    ];
    // Retries until Raft has elected a leader.
    send(0, &create, 0);
    for (admin, at) in &peers {
        admin.join_peer(&cluster, at, output);
    }
    for (number, org) in ["Org1MSP", "Org2MSP"].into_iter().enumerate() {
        let file = format!("{org}.tx");
        let anchors = format!("channel anchors --channel {CHANNEL} --org {org} -o {file}");
        made(project, &words(&anchors), &set);
        let file = project.join(&file);
        // Send each update to a different orderer, if there are several.
        let update = [
            "channel",
            "update",
            "-c",
            CHANNEL,
            "-f",
            file.to_str().unwrap(),
        ];
        send(number, &update, (number + 1) % orderers.len());
    }
    for (admin, at) in &peers {
        admin.wait_for_height(&cluster, at, 3);
    }
    if let several @ [_, _, ..] = orderers.as_slice() {
        raft_agrees(&cluster, several);
    }
    no_secret_is_logged(&cluster);
    if !cluster.manifests.monitoring.is_empty() {
        operations::told(&cluster, case);
    }
    say(&format!(
        "conformance: {case} in Fabric {}: passed in {:.0?}",
        &set[1]["fabric.version=".len()..],
        begun.elapsed()
    ));
}

/// The administrator and the address of each node of a component.
fn administrators(cluster: &Cluster, component: &str) -> Vec<(Admin, Address)> {
    let mut admins = Vec::new();
    for pod in cluster.nodes(component) {
        let at = address(cluster, &[], &pod.name, "grpc");
        admins.push((Admin::new(cluster, pod), at));
    }
    admins
}

fn raft_agrees(cluster: &Cluster, orderers: &[&Pod]) {
    cluster.wait("a leader, and three blocks on all orderers", || {
        let mut seen = Vec::new();
        for orderer in orderers {
            let leads = metric(orderer, "consensus_etcdraft_is_leader", CHANNEL)?;
            seen.push((
                leads,
                metric(
                    orderer,
                    "consensus_etcdraft_committed_block_number",
                    CHANNEL,
                )?,
            ));
        }
        let agreed = seen.iter().any(|(leads, _)| *leads > 0.0)
            && seen.iter().all(|(_, block)| *block >= 2.0);
        agreed
            .then_some(())
            .ok_or(format!("leader and last block: {seen:?}"))
    });
}
