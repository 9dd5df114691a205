//! Two companies with a cluster each, on real programs: one begins a channel, the other joins it later. Each has its own keys alone, and what the
//! other exports.

use super::cluster::{Cluster, Peers, World};
use super::flows::{Answers, Flows};
use super::lifecycle;
use super::manifests::Manifests;
use super::net;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::programs::{ccaas_builder, programs_from, say};
use crate::parties::by_common_names;
use crate::support::{Project, root};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::Path;

/// The hosts that others dial, and the Services behind them.
const HARBOR: [(&str, &str); 5] = [
    (
        "harbororderer-orderer0.harbor.example.com",
        "harbororderer-orderer0-external",
    ),
    (
        "harbororderer-orderer1.harbor.example.com",
        "harbororderer-orderer1-external",
    ),
    (
        "harbororderer-orderer2.harbor.example.com",
        "harbororderer-orderer2-external",
    ),
    ("harbor-peer0.harbor.example.com", "harbor-peer0-external"),
    ("harbor-peer1.harbor.example.com", "harbor-peer1-external"),
];
const MILL: [(&str, &str); 2] = [
    ("mill-peer0.mill.example.com", "mill-peer0-external"),
    ("mill-peer1.mill.example.com", "mill-peer1-external"),
];

const BOTH: &str = "Organizations: [*Harbor, *Mill]";

fn party(name: &str) -> Project {
    let project = Project::copy_of(&root().join("samples/parties").join(name));
    let chaincode = format!(
        "  chaincodes:\n    - {{name: store, image: {}, channels: [{{name: trade, policy: \"AND('HarborMSP.peer', 'MillMSP.peer')\"}}]}}\n",
        lifecycle::IMAGE
    );
    project.write("network.yaml", &(project.read("network.yaml") + &chaincode));
    project
}

/// An address for each host that others dial.
pub fn addresses<'a>(hosts: impl Iterator<Item = &'a str>) -> BTreeMap<String, Ipv4Addr> {
    hosts
        .map(|host| (host.to_owned(), net::loopback()))
        .collect()
}

/// What one says, another takes in.
fn pass(from: &Project, to: &Project, file: &str) {
    pass_with(from, to, file, &[]);
}

fn pass_with(from: &Project, to: &Project, file: &str, options: &[&str]) {
    to.write(
        file,
        &from.run(&[&["export"], options].concat()).ok().stdout,
    );
    to.run(&["import", file]).ok();
}

/// A company's cluster, with all of its nodes but CouchDB.
fn start(
    project: &Project,
    dns: &[(&str, &str)],
    (bin, world): (&Path, &World),
    case: &str,
) -> Cluster {
    let manifests = Manifests::read(&project.run(&["render"]).ok().stdout);
    let mut cluster =
        Cluster::beside_others(manifests, bin.to_path_buf(), dns, (Peers::All, world));
    leave_couchdb_out(&mut cluster, case);
    if !cluster.nodes("chaincode").is_empty() {
        let program = lifecycle::build(&cluster);
        lifecycle::serve(&mut cluster, &program, &ccaas_builder(bin));
    }
    ["orderer", "peer", "chaincode"]
        .into_iter()
        .for_each(|component| cluster.start(component));
    cluster
}

/// The same with the hosts that others dial, and the Services behind them.
pub fn start_at(
    project: &Project,
    hosts: &[(String, String)],
    around: (&Path, &World),
    case: &str,
) -> Cluster {
    let dns: Vec<(&str, &str)> = hosts
        .iter()
        .map(|(host, service)| (host.as_str(), service.as_str()))
        .collect();
    start(project, &dns, around, case)
}

/// A company, and what is outside of its cluster.
struct Company<'a> {
    project: Project,
    world: World,
    /// What the world calls its nodes, and the Services behind that.
    dns: &'a [(&'a str, &'a str)],
    /// How it says where its nodes are.
    told: &'a [&'a str],
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_company_joins_the_channel_of_another() {
    let names = addresses(HARBOR.iter().chain(&MILL).map(|(host, _)| *host));
    let company = |name, dns| {
        let world = World {
            names: names.clone(),
            ..World::default()
        };
        Company {
            project: party(name),
            world,
            dns,
            told: &[],
        }
    };
    join(
        "two companies",
        &company("harbor", &HARBOR),
        &company("mill", &MILL),
    );
}

/// Harbor began with nothing declared, so that its channel has names that mean nothing at Mill: each says where its node ports are.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn companies_join_whose_nodes_have_no_names_outside() {
    let ips = ["192.0.2.1", "192.0.2.2"];
    let machines = ips.map(|ip| (ip.parse().unwrap(), net::loopback()));
    let told = ips.each_ref().map(|ip| ["--node-ip", *ip]);
    let company = |index: usize, name: &str| {
        let project = party(name);
        let values = format!("network: {{name: {name}}}\npeer: {{expose: {{type: nodePort}}}}\n");
        project.write("values.yaml", &values);
        project.write(
            "configtx.yaml",
            &by_common_names(&project.read("configtx.yaml")),
        );
        let world = World {
            machine: Some(machines[index].1),
            machines: machines.into(),
            ..World::default()
        };
        Company {
            project,
            world,
            dns: &[],
            told: &told[index],
        }
    };
    let (harbor, mill) = (company(0, "harbor"), company(1, "mill"));
    harbor.project.write(
        "values.yaml",
        &(harbor.project.read("values.yaml") + "orderer: {expose: {type: nodePort}}\n"),
    );
    // As a rule, others are told of once all runs. What leads to them is in the manifests, which this cluster takes once.
    mill.project.run(&["crypto", "generate"]).ok();
    pass_with(&mill.project, &harbor.project, "mill.yaml", mill.told);
    join("two companies without names", &harbor, &mill);
}

/// Harbor begins a channel, Mill joins it, and reads what Harbor writes.
fn join(case: &str, first: &Company, second: &Company) {
    let (harbor, mill) = (&first.project, &second.project);
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let begun = std::time::Instant::now();
    // Harbor begins alone.
    harbor.replace("network.yaml", ", 'MillMSP.peer'", "");
    let of_harbor = start(harbor, first.dns, (&bin, &first.world), case);
    let at_harbor = Flows {
        project: harbor,
        cluster: &of_harbor,
        set: &[],
        answers: Answers::Come,
    };
    at_harbor.run(&["channels"]);

    // Mill gets what it needs, tells who it is, and is let in.
    pass_with(harbor, mill, "harbor.yaml", first.told);
    let of_mill = start(mill, second.dns, (&bin, &second.world), case);
    let at_mill = Flows {
        project: mill,
        cluster: &of_mill,
        set: &[],
        answers: Answers::Come,
    };
    at_mill.run(&["channels"]);
    pass_with(mill, harbor, "mill.yaml", second.told);
    harbor.replace("configtx.yaml", "Organizations: [*Harbor]", BOTH);
    harbor.replace(
        "network.yaml",
        "'HarborMSP.peer'",
        "'HarborMSP.peer', 'MillMSP.peer'",
    );
    let said = at_harbor.run(&["update"]);
    assert!(said.contains("trade: the update is applied"), "{said}");

    // Both define the chaincode: Mill approves first, and Harbor commits it with Mill's peer.
    let (said, _) = at_mill.run_to_its_end(&["chaincodes", "--timeout", "20"]);
    assert!(said.contains("trade: store 1.0 is approved"), "{said}");
    let said = at_harbor.run(&["chaincodes"]);
    assert!(said.contains("trade: store 1.0 is committed"), "{said}");
    at_mill.run(&["chaincodes"]);
    at_harbor.run(&["invoke", r#"{"Args":["put","from","harbor"]}"#]);
    of_mill.wait("what Harbor wrote to be read at Mill", || {
        let said = at_mill.run(&["invoke", "--query", r#"{"Args":["get","from"]}"#]);
        (said.matches(":7051: harbor\n").count() == 2)
            .then_some(())
            .ok_or(said)
    });
    [&of_harbor, &of_mill]
        .into_iter()
        .for_each(no_secret_is_logged);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// Each has one orderer, and none could order alone.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn companies_begin_a_channel_together() {
    let case = "three companies";
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let begun = std::time::Instant::now();
    let names = ["harbor", "mill", "quay"];
    let parties = names.map(|name| Project::copy_of(&root().join("samples/founders").join(name)));
    let chaincode = format!(
        "  chaincodes:\n    - {{name: store, image: {}, channels: [{{name: trade}}]}}\n",
        lifecycle::IMAGE
    );
    parties
        .iter()
        .for_each(|party| party.write("network.yaml", &(party.read("network.yaml") + &chaincode)));
    parties
        .iter()
        .for_each(|party| drop(party.run(&["crypto", "generate"]).ok()));
    let everybody_tells = || {
        for (from, name) in parties.iter().zip(names) {
            for to in parties.iter().filter(|to| to.path() != from.path()) {
                pass(from, to, &format!("{name}.yaml"));
            }
        }
    };
    everybody_tells();
    parties[0].run(&["channel", "genesis", "--found"]).ok();
    everybody_tells();

    let hosts = names.map(founders_hosts);
    let world = World {
        names: addresses(hosts.iter().flatten().map(|(host, _)| host.as_str())),
        ..World::default()
    };
    let mut clusters = Vec::new();
    for (party, hosts) in parties.iter().zip(&hosts) {
        let dns: Vec<(&str, &str)> = hosts
            .iter()
            .map(|(host, service)| (host.as_str(), service.as_str()))
            .collect();
        let cluster = start(party, &dns, (&bin, &world), case);
        clusters.push(cluster);
    }
    let flows = |index: usize| Flows {
        project: &parties[index],
        cluster: &clusters[index],
        set: &[],
        answers: Answers::Come,
    };
    for index in 0..names.len() {
        flows(index).run(&["channels", "--step", "orderers"]);
    }
    // What all have to agree on goes round, and is there for all.
    parties
        .iter()
        .for_each(|party| party.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s"));
    let (said, ended_well) = flows(0).run_to_its_end(&["update"]);
    assert!(!ended_well && said.contains("others must sign"), "{said}");
    parties[1].write("log.txt", &said);
    let said = flows(1).run(&["update", "log.txt"]);
    assert!(said.contains("trade: the update is applied"), "{said}");
    assert!(
        flows(2)
            .run(&["update"])
            .contains("trade: no update needed")
    );

    // Two of three are enough for a chaincode, whatever the third does.
    (0..names.len()).for_each(|index| drop(flows(index).run(&["channels"])));
    let (said, _) = flows(1).run_to_its_end(&["chaincodes", "--timeout", "20"]);
    assert!(said.contains("trade: store 1.0 is approved"), "{said}");
    let said = flows(0).run(&["chaincodes"]);
    assert!(said.contains("trade: store 1.0 is committed"), "{said}");
    clusters.iter().for_each(no_secret_is_logged);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// configtx.yaml with the first parties alone in the channel.
pub fn only(project: &Project, parties: &[&str]) {
    let all = root().join("samples/founders/harbor/configtx.yaml");
    let text = std::fs::read_to_string(all).unwrap();
    let mut keeps = true;
    let lines = text.lines().filter(|line| {
        if let Some(host) = line.strip_prefix("          - Host: ") {
            keeps = parties
                .iter()
                .any(|party| host.starts_with(&party.to_lowercase()));
        }
        let is_consenters = line.starts_with("            ") || line.starts_with("          - ");
        keeps || !is_consenters
    });
    let orgs = |kind: &str| {
        parties
            .iter()
            .map(|party| format!("*{party}{kind}"))
            .collect::<Vec<_>>()
            .join(", ")
    };
    let text = lines.map(|line| format!("{line}\n")).collect::<String>();
    let text = text
        .replace(
            "*HarborOrderer, *MillOrderer, *QuayOrderer",
            &orgs("Orderer"),
        )
        .replace("*Harbor, *Mill, *Quay", &orgs(""));
    project.write("configtx.yaml", &text);
}

/// The second brings an orderer, which becomes a consenter of the first one's channel.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_company_joins_with_an_orderer() {
    let case = "an orderer joins";
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let begun = std::time::Instant::now();
    let names = ["harbor", "mill"];
    let hosts = names.map(founders_hosts);
    let world = World {
        names: addresses(hosts.iter().flatten().map(|(host, _)| host.as_str())),
        ..World::default()
    };
    let start = |party, hosts| start_at(party, hosts, (&bin, &world), case);
    let [harbor, mill] =
        names.map(|name| Project::copy_of(&root().join("samples/founders").join(name)));
    only(&harbor, &["Harbor"]);
    only(&mill, &["Harbor"]);
    let of_harbor = start(&harbor, &hosts[0]);
    let at_harbor = Flows {
        project: &harbor,
        cluster: &of_harbor,
        set: &[],
        answers: Answers::Come,
    };
    at_harbor.run(&["channels"]);

    pass(&harbor, &mill, "harbor.yaml");
    mill.run(&["crypto", "generate"]).ok();
    only(&mill, &["Harbor", "Mill"]);
    let of_mill = start(&mill, &hosts[1]);
    let at_mill = Flows {
        project: &mill,
        cluster: &of_mill,
        set: &[],
        answers: Answers::Come,
    };
    at_mill.run(&["channels"]);
    pass(&mill, &harbor, "mill.yaml");
    only(&harbor, &["Harbor", "Mill"]);
    let said = at_harbor.run(&["update"]);
    assert!(said.contains("trade: the update is applied"), "{said}");

    // From now on neither orders alone, and both sign.
    harbor.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    mill.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    let (said, ended_well) = at_mill.run_to_its_end(&["update"]);
    assert!(!ended_well && said.contains("others must sign"), "{said}");
    harbor.write("log.txt", &said);
    let said = at_harbor.run(&["update", "log.txt"]);
    assert!(said.contains("trade: the update is applied"), "{said}");
    [&of_harbor, &of_mill]
        .into_iter()
        .for_each(no_secret_is_logged);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// What others dial of a founder, and the Services behind it.
fn founders_hosts(name: &str) -> [(String, String); 3] {
    let nodes = ["orderer-orderer", "-peer0", "-peer1"].map(|node| format!("{name}{node}"));
    hosts_of(nodes, name)
}

/// What others dial of a company's nodes, and the Services behind it.
pub fn hosts_of(nodes: [String; 3], company: &str) -> [(String, String); 3] {
    nodes.map(|node| {
        (
            format!("{node}.{company}.example.com"),
            format!("{node}-external"),
        )
    })
}
