//! One network and its ledger from Fabric 1.4 with a system channel to Fabric 3 with BFT, as `docs/upgrade.md` leads there, while a
//! client sends transactions.

use super::client::{Admin, CHANNEL, address};
use super::cluster::{Cluster, Peers};
use super::journey::{Client, Journey};
use super::manifests::Manifests;
use super::programs::{programs_of, say};
use super::system_channel::{self, SYSTEM, by_raft, consenter};
use super::updates::section;
use super::{docker, kafka, lifecycle, network};
use crate::support::Project;
use std::path::Path;
use std::time::Instant;

/// Applies what is rendered for another version, and restarts the nodes one by one.
fn upgrade(journey: &mut Journey, values: &str, bin: &Path) {
    journey.project.write("values.yaml", values);
    journey.cluster.sandbox.bin = bin.to_owned();
    journey.restart();
}

fn values(version: &str) -> String {
    format!("fabric: {{version: {version}}}\npeer: {{stateDatabase: leveldb}}\n")
}

/// Only Docker runs chaincodes of Fabric 1.4.
const DOCKER: &str = "chaincode: {runtime: dind}\n";

/// How network.yaml has the chaincode for Fabric 1.4.
const OF_1_4: &str = "version: v1, language: golang, path: store";

/// How a channel begins to change its orderers.
const MAINTENANCE: [&str; 3] = ["update", "--state", "maintenance"];

/// How network.yaml has the system channel.
const OF_SYSTEM: &str = "  genesisProfile: OrdererGenesis\n  systemChannelID: system\n";

const CONFIGTX: &str = "configtx.yaml";
const SECOND: &str = "      - Hostname: second\n";

/// Capabilities of Fabric 2 with the policies that they need, and the channel as it is without a system channel.
fn raise_to_2(project: &Project) {
    let edit = |old: &str, new: &str| project.replace(CONFIGTX, old, new);
    edit("V1_4_2: true", "V2_0: true");
    edit("V1_4_3: true", "V2_0: true");
    let of_all = "{Type: ImplicitMeta, Rule: \"MAJORITY Endorsement\"}";
    let application = "Application: &ApplicationDefaults\n  Organizations:\n  Policies:\n";
    edit(
        application,
        &format!("{application}    LifecycleEndorsement: {of_all}\n    Endorsement: {of_all}\n"),
    );
    for org in ["Org1MSP", "Org2MSP"] {
        let policies = format!(
            "    MSPDir: crypto-config/peerOrganizations/{}.example.com/msp\n    Policies:\n",
            &org[..4].to_lowercase()
        );
        let own = format!("      Endorsement: {{Type: Signature, Rule: \"OR('{org}.peer')\"}}\n");
        edit(&policies, &[&policies[..], &own].concat());
    }
    let consortium = "    Consortium: Everybody\n";
    let orderer = section(
        &project.read(CONFIGTX),
        "    Orderer:\n",
        "    Consortiums:",
    );
    edit(consortium, &[consortium, &orderer].concat());
}

/// The chaincode is a service from now on, also where peers have Docker.
fn change_chaincode(project: &Project) {
    let service = format!(
        "version: '1.0', runtime: ccaas, image: {}",
        lifecycle::IMAGE
    );
    project.replace("network.yaml", OF_1_4, &service);
}

/// As `docs/upgrade.md` says. Orderers are known by their orgs alone from then on, which Fabric 3 asks for; peers know the new root of
/// an address only when they have restarted.
fn remove_system_channel(journey: &Journey, endpoints: &[(&str, &str)]) {
    let project = &journey.project;
    journey.flow(&[&MAINTENANCE[..], &["--channel", SYSTEM]].concat());
    for orderer in journey.nodes("orderer") {
        let admin = Admin::new(&journey.cluster, orderer);
        let at = address(&journey.cluster, &[], &orderer.name, "admin");
        let remove = ["remove", "--channelID", SYSTEM];
        let removed = admin.osnadmin(&journey.cluster, &at, &remove);
        assert_eq!(
            removed.map(|(status, _)| status),
            Ok("Status: 204".to_owned())
        );
    }
    let block = format!("channel-artifacts/{CHANNEL}.block");
    std::fs::write(project.path().join(block), journey.block("0")).unwrap();
    project.replace("network.yaml", OF_SYSTEM, "");
    let addresses = section(&project.read(CONFIGTX), "  Addresses:", "  BatchTimeout");
    project.replace(CONFIGTX, &addresses, "");
    for (id, endpoints) in endpoints {
        let id = format!("    ID: {id}\n");
        let endpoints = format!("{id}    OrdererEndpoints: [{endpoints}]\n");
        project.replace(CONFIGTX, &id, &endpoints);
    }
    journey.flow(&["update"]);
}

pub fn raise_to_3(project: &Project) {
    let text = project.read(CONFIGTX);
    let (others, channel) = text.split_once("\nChannel: ").unwrap();
    let channel = channel.replacen("V2_0: true", "V3_0: true", 1);
    project.write(CONFIGTX, &[others, "\nChannel: ", &channel].concat());
}

fn add_host(project: &Project) {
    let more = [SECOND, "      - Hostname: fourth\n"].concat();
    project.replace("crypto-config.yaml", SECOND, &more);
}

fn change_to_raft(journey: &Journey, raft: &str) {
    let project = &journey.project;
    journey.flow(&MAINTENANCE);
    project.replace(CONFIGTX, &orderer_type(project), raft);
    journey.flow(&["update"]);
    restart_orderers(journey);
    journey.flow(&["update", "--state", "normal"]);
}

/// A fourth consenter.
fn add_orderer(project: &Project) {
    add_host(project);
    let endpoint = "second.example.com:7050";
    let both = format!("{endpoint}, fourth.example.com:7050");
    project.replace(CONFIGTX, endpoint, &both);
    let [second, fourth] = ["second", "fourth"].map(|host| consenter("example.com", host));
    project.replace(CONFIGTX, &second, &format!("{second}, {fourth}"));
}

/// How configtx.yaml says by what orderers agree.
fn orderer_type(project: &Project) -> String {
    section(&project.read(CONFIGTX), "  OrdererType", "  Addresses")
}

/// All at once.
fn restart_orderers(journey: &Journey) {
    let orderers = journey.nodes("orderer");
    orderers.iter().for_each(|pod| journey.cluster.end(pod));
    journey.start(&orderers);
}

fn change_to_bft(project: &Project) {
    let consenter = |id: usize, msp_id: &str, domain: &str, host: &str| {
        let host = format!("{host}.{domain}");
        let node = format!("crypto-config/ordererOrganizations/{domain}/orderers/{host}");
        let identity = format!("{node}/msp/signcerts/{host}-cert.pem");
        let tls = format!("{node}/tls/server.crt");
        format!(
            "    - {{ID: {id}, Host: {host}, Port: 7050, MSPID: {msp_id}, Identity: {identity}, ClientTLSCert: {tls}, ServerTLSCert: {tls}}}\n"
        )
    };
    let consenters = [
        consenter(1, "OrdererMSP", "example.com", "orderer"),
        consenter(2, "OrdererMSP", "example.com", "second"),
        consenter(3, "ThirdMSP", "third.example.com", "orderer"),
        consenter(4, "OrdererMSP", "example.com", "fourth"),
    ];
    let text = project.read(CONFIGTX);
    let (before, raft) = text.split_once("  OrdererType: etcdraft\n").unwrap();
    let (_, after) = raft.split_once("  BatchTimeout").unwrap();
    let bft = format!(
        "  OrdererType: BFT\n  ConsenterMapping:\n{}",
        consenters.concat()
    );
    project.write(CONFIGTX, &format!("{before}{bft}  BatchTimeout{after}"));
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_VERSIONS"]
fn a_network_goes_from_fabric_1_4_to_bft() {
    goes_to_bft(None);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_VERSIONS and FABKUBE_KAFKA"]
fn a_network_goes_from_kafka_to_bft() {
    goes_to_bft(Some(crate::support::path_from("FABKUBE_KAFKA")));
}

/// Begins with Kafka if `broker` names its programs, and otherwise with Raft.
fn goes_to_bft(broker: Option<std::path::PathBuf>) {
    let [first, second, third] = programs_of(["1.4.12", "2.5.16", "3.1.5"]);
    let begun = Instant::now();
    let project = system_channel::raft();
    let two = "    Template:\n      Count: 2\n";
    project.replace("crypto-config.yaml", "    Template:\n      Count: 1\n", two);
    let chaincode = format!(
        "  chaincodes:\n    - {{name: store, {OF_1_4}, channels: [{{name: mychannel, policy: \"OR('Org1MSP.peer', 'Org2MSP.peer')\"}}]}}\n"
    );
    project.write("network.yaml", &(project.read("network.yaml") + &chaincode));
    project.write("store/main.go", "package main\n");
    project.write("values.yaml", &values("1.4.12"));
    let raft = orderer_type(&project);
    let world = kafka::world();
    if broker.is_some() {
        let brokers = format!(
            "  OrdererType: kafka\n  Kafka: {{Brokers: ['{}:9092']}}\n",
            kafka::BROKER
        );
        project.replace(CONFIGTX, &raft, &brokers);
    }
    let rendered = project.run(&["render"]).ok().stdout;
    // The Services of all pods that there will be.
    let later = Project::copy_of(project.path());
    later.write("values.yaml", &values("2.5.16"));
    add_host(&later);
    raise_to_2(&later);
    change_chaincode(&later);
    let later = Manifests::read(&later.run(&["render"]).ok().stdout);
    let mut cluster = Cluster::beside_others(later, first, &[], (Peers::All, &world));
    let chaincode = lifecycle::build(&cluster);
    lifecycle::serve(&mut cluster, &chaincode, &second.join("ccaas_builder"));
    std::fs::remove_dir_all(cluster.folder("orderer-fourth")).unwrap();
    cluster.apply(Manifests::read(&rendered));
    let mut journey = Journey::new(project, cluster, CHANNEL);
    let has_kafka = broker.is_some();
    let broker = broker.map(|programs| kafka::start(&journey.cluster, &world, &programs));
    for peer in journey.nodes("peer") {
        docker::serve(&journey.cluster.sandbox, peer, &chaincode);
    }
    for pod in [journey.nodes("orderer"), journey.nodes("peer")].concat() {
        journey.cluster.begin(pod);
    }
    journey.flow(&["channels"]);
    journey.flow(&["chaincodes"]);
    journey.flow(&["invoke", r#"{"Args":["put","first","1.4"]}"#]);
    let blocks = ["0", "1", "2"].map(|number| journey.block(number));
    let mut calls = Client::start_without_gateway(&journey);

    upgrade(&mut journey, &(values("2.5.16") + DOCKER), &second);
    raise_to_2(&journey.project);
    journey.flow(&["update"]);
    calls.paused(&journey, "from Fabric 1.4 to 2.5");

    journey.cluster.start("chaincode");
    change_chaincode(&journey.project);
    journey.flow(&["chaincodes"]);
    calls.paused(&journey, "the chaincode becomes a service");
    upgrade(&mut journey, &values("2.5.16"), &second);
    calls.paused(&journey, "peers without Docker");
    drop(calls);
    journey.call(&["submit", "put", "second", "2.5"]);
    let mut calls = Client::start(&journey);

    if let Some(broker) = broker {
        change_to_raft(&journey, &raft);
        calls.paused(&journey, "from Kafka to Raft");
        drop(broker);
    }

    let endpoints = "orderer.example.com:7050, second.example.com:7050";
    let of_third = ("ThirdMSP", "orderer.third.example.com:7050");
    remove_system_channel(&journey, &[("OrdererMSP", endpoints), of_third]);
    calls.paused(&journey, "the system channel is removed");

    upgrade(&mut journey, &values("3.1.5"), &third);
    raise_to_3(&journey.project);
    journey.flow(&["update"]);
    calls.paused(&journey, "from Fabric 2.5 to 3.1");

    add_orderer(&journey.project);
    journey.apply();
    let orderers = journey.nodes("orderer");
    let fourth = orderers.iter().find(|pod| pod.name == "orderer-fourth");
    journey.cluster.begin(fourth.unwrap());
    if has_kafka {
        // It cannot join by a first block that says Kafka.
        journey.flow(&["update", "--replace", "orderer-fourth"]);
    } else {
        journey.flow(&["channels"]);
        journey.flow(&["update"]);
    }
    calls.paused(&journey, "a fourth orderer");

    journey.flow(&MAINTENANCE);
    change_to_bft(&journey.project);
    journey.flow(&["update"]);
    restart_orderers(&journey);
    journey.flow(&["update", "--state", "normal"]);
    calls.paused(&journey, "from Raft to BFT");

    assert_eq!(["0", "1", "2"].map(|number| journey.block(number)), blocks);
    let said = journey.call(&["evaluate", "get", "first"]);
    assert_eq!(said, "1.4\n");
    network::no_secret_is_logged(&journey.cluster);
    say(&format!(
        "conformance: from Fabric 1.4 to BFT: passed in {:.0?}",
        begun.elapsed()
    ));
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_VERSIONS"]
fn a_network_of_solo_gets_three_orderers_of_raft() {
    let [bin] = programs_of(["2.5.16"]);
    let begun = Instant::now();
    let project = lifecycle::with_chaincode(system_channel::solo(), &values("2.5.16"));
    raise_to_2(&project);
    let hosts = ["orderer", "second", "third"];
    let [own, second, third] = hosts.map(|host| consenter("example.com", host));
    let (solo, raft) = (orderer_type(&project), by_raft(std::slice::from_ref(&own)));
    let add_hosts = |project: &Project| {
        let hosts = hosts.map(|host| format!("      - Hostname: {host}\n"));
        project.replace("crypto-config.yaml", &hosts[0], &hosts.concat());
    };
    let mut journey = Journey::with_chaincode(project, bin, |later| {
        later.replace(CONFIGTX, &solo, &raft);
        add_hosts(later);
    });
    let mut calls = journey.begin();
    change_to_raft(&journey, &raft);
    calls.paused(&journey, "from Solo to Raft");

    let endpoint = "orderer.example.com:7050";
    remove_system_channel(&journey, &[("OrdererMSP", endpoint)]);
    calls.paused(&journey, "the system channel of Solo is removed");
    add_hosts(&journey.project);
    let consenters = [own.as_str(), &second, &third].join(", ");
    journey.project.replace(CONFIGTX, &own, &consenters);
    let endpoints = hosts.map(|host| format!("{host}.example.com:7050"));
    let endpoints = endpoints.join(", ");
    journey.project.replace(CONFIGTX, endpoint, &endpoints);
    journey.apply();
    journey.start(&journey.nodes("orderer")[1..]);
    // Ordering stops if one is added before it has joined, and goes on when it does.
    let early = ["update", "--timeout", "20"];
    let (said, ended_well) = journey.flows().run_to_its_end(&early);
    assert!(!ended_well, "{said}");
    for host in &hosts[1..] {
        journey.flow(&["update", "--replace", &format!("orderer-{host}")]);
    }
    journey.flow(&["update"]);
    calls.paused(&journey, "two more orderers");

    // They agree without the first.
    journey.cluster.end(journey.nodes("orderer")[0]);
    journey.call(&["submit", "put", "second", "new"]);
    assert_eq!(journey.call(&["evaluate", "get", "first"]), "old\n");
    say(&format!(
        "conformance: from Solo to Raft: passed in {:.0?}",
        begun.elapsed()
    ));
}
