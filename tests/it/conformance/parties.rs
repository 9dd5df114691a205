//! Runs companies in separate clusters on real Fabric binaries: one creates a channel and another
//! joins later. Each has only its own keys and the others' exports.

use super::cluster::{Cluster, Peers, World};
use super::jobs::{CHAINCODES, CHANNELS, Jobs, ORDERERS, PEERS};
use super::manifests::Manifests;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::programs::{ccaas_builder, passed, programs_from, version};
use super::{lifecycle, net};
use crate::import::parties::by_common_names;
use crate::support::{Project, indented, root, unlines};
use indoc::formatdoc;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// External hosts and the Services behind them.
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
    let chaincode = indented(
        2,
        &formatdoc! {r#"
            chaincodes:
              - name: store
                image: {}
                initRequired: true
                channels: [{{name: trade, policy: "AND('HarborMSP.peer', 'MillMSP.peer')"}}]
        "#, lifecycle::IMAGE},
    );
    project.append("network.yaml", &chaincode);
    project
}

/// Assigns an address to each external host.
fn addresses<'a>(hosts: impl Iterator<Item = &'a str>) -> BTreeMap<String, Ipv4Addr> {
    hosts
        .map(|host| (host.to_owned(), net::loopback()))
        .collect()
}

/// Exports from one project and imports into another.
fn pass(from: &Project, to: &Project, file: &str) {
    pass_with(from, to, file, &[]);
}

fn pass_with(from: &Project, to: &Project, file: &str, options: &[&str]) {
    let command = from.export_command();
    let arguments: Vec<_> = command.split(' ').chain(options.iter().copied()).collect();
    to.write(file, &from.run(&arguments).ok().stdout);
    to.run(&["import", file]).ok();
}

/// The updates, in order, that make the running channel match a company's files.
fn updates(at: Jobs) -> Vec<PathBuf> {
    let fetch = "rm -rf updates && mkdir updates && peer channel fetch config config.block -c \
                 trade $orderer";
    at.cluster.wait("the configuration", || at.shell(fetch));
    at.project
        .ok("channel update --from config.block -o updates/update.pb");
    at.project
        .tree("updates")
        .into_keys()
        .map(|name| at.project.join("updates").join(name))
        .collect()
}

/// Updates the channel with `peer`, collecting signatures from the other companies.
fn update(at: Jobs, others: &[&Project]) {
    let mut left = updates(at);
    assert!(!left.is_empty());
    while let Some(file) = left.first().and_then(|path| path.to_str()) {
        for other in others {
            other.run(&["channel", "sign", file]).ok();
        }
        at.project
            .run(&[
                "channel",
                "sign",
                file,
                "--envelope",
                "-o",
                "updates/envelope",
            ])
            .ok();
        let send = "peer channel update -f updates/envelope -c trade $orderer";
        at.cluster
            .wait("an orderer to accept the update", || at.shell(send));
        left = at.cluster.wait("the update to be in a block", || {
            let now = updates(at);
            (now.len() < left.len())
                .then_some(now)
                .ok_or(format!("{left:?}"))
        });
    }
}

/// Starts a company's cluster, without CouchDB.
fn start(
    project: &Project,
    dns: &[(&str, &str)],
    (bin, world): (&Path, &World),
    case: &str,
) -> Cluster {
    let manifests = Manifests::of(project, &[]);
    let mut cluster = Cluster::beside_others(manifests, bin, dns, Peers::All, world);
    leave_couchdb_out(&mut cluster, case);
    if !cluster.nodes("chaincode").is_empty() {
        let program = lifecycle::build(&cluster);
        lifecycle::serve(&mut cluster, &program, &ccaas_builder(bin));
    }
    for component in ["orderer", "peer", "chaincode"] {
        cluster.start(component);
    }
    cluster
}

/// Like [`start`], with owned pairs of external host and Service.
fn start_at(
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

/// A company and the environment outside its cluster.
struct Company<'a> {
    project: Project,
    world: World,
    /// The external names of its nodes and the Services behind them.
    dns: &'a [(&'a str, &'a str)],
    /// The `export` options that give the addresses of its nodes.
    told: &'a [&'a str],
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn company_joins_an_existing_channel() {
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

/// Harbor declared no external hosts, so Mill cannot resolve the names in the channel. Each company
/// exports its node port addresses instead.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn company_joins_without_external_host_names() {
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
    let harbor = company(0, "harbor");
    let mill = company(1, "mill");
    harbor
        .project
        .append("values.yaml", "orderer: {expose: {type: nodePort}}\n");
    // Exports are normally imported once the network runs. But the routes to other companies are in
    // the manifests, which this cluster only reads once.
    mill.project.ok("crypto generate");
    pass_with(&mill.project, &harbor.project, "mill.yaml", mill.told);
    join("two companies without names", &harbor, &mill);
}

/// Harbor creates a channel; Mill joins it and reads what Harbor writes.
fn join(case: &str, first: &Company, second: &Company) {
    let harbor = &first.project;
    let mill = &second.project;
    let bin = programs_from(2, 5);
    let begun = std::time::Instant::now();
    // The Jobs for Fabric 2.5 ask for instantiated chaincodes, which Fabric 3 does not know.
    let fabric = format!("fabric: {{version: {}}}\n", version(&bin));
    harbor.append("values.yaml", &fabric);
    mill.append("values.yaml", &fabric);
    // Harbor starts as the only member.
    harbor.replace("network.yaml", ", 'MillMSP.peer'", "");
    let of_harbor = start(harbor, first.dns, (&bin, &first.world), case);
    let at_harbor = Jobs::of(harbor, &of_harbor);
    at_harbor.run(CHANNELS);

    // Mill imports Harbor's export, sends its own, and is added to the channel.
    pass_with(harbor, mill, "harbor.yaml", first.told);
    let of_mill = start(mill, second.dns, (&bin, &second.world), case);
    let at_mill = Jobs::of(mill, &of_mill);
    pass_with(mill, harbor, "mill.yaml", second.told);
    harbor.replace("configtx.yaml", "Organizations: [*Harbor]", BOTH);
    harbor.replace(
        "network.yaml",
        "'HarborMSP.peer'",
        "'HarborMSP.peer', 'MillMSP.peer'",
    );
    update(at_harbor, &[]);
    at_mill.run(CHANNELS);

    // Each waits for the other's approval, and needs the other's peer to commit and to initialize.
    let waiting = at_mill.start(CHAINCODES);
    at_harbor.run(CHAINCODES);
    waiting.end_with(0);
    let put = r#"peer chaincode invoke -C trade -n store -c '{"Args":["put","from","harbor"]}' --waitForEvent $orderer $peers"#;
    of_harbor.wait("Harbor to write", || at_harbor.shell(put));
    of_mill.wait("Mill to read what Harbor wrote", || {
        let said = at_mill
            .shell(r#"peer chaincode query -C trade -n store -c '{"Args":["get","from"]}'"#)?;
        (said == "harbor\n").then_some(()).ok_or(said)
    });
    [&of_harbor, &of_mill]
        .into_iter()
        .for_each(no_secret_is_logged);
    passed(case, begun);
}

/// Each company has one orderer, so none has a quorum on its own.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn companies_create_a_channel_together() {
    let case = "three companies";
    let bin = programs_from(2, 5);
    let begun = std::time::Instant::now();
    let names = ["harbor", "mill", "quay"];
    let parties = names.map(|name| Project::copy_of(&root().join("samples/founders").join(name)));
    let chaincode = format!(
        "  chaincodes:\n    - {{name: store, image: {}, channels: [{{name: trade}}]}}\n",
        lifecycle::IMAGE
    );
    for party in &parties {
        party.append("network.yaml", &chaincode);
        party.ok("crypto generate");
    }
    let everybody_tells = || {
        for (from, name) in parties.iter().zip(names) {
            for to in parties.iter().filter(|to| to.path() != from.path()) {
                pass(from, to, &format!("{name}.yaml"));
            }
        }
    };
    everybody_tells();
    parties[0].ok("channel genesis --found");
    everybody_tells();

    let hosts = names.map(founders_hosts);
    let world = World {
        names: addresses(hosts.iter().flatten().map(|(host, _)| host.as_str())),
        ..World::default()
    };
    let mut clusters = Vec::new();
    for (party, hosts) in parties.iter().zip(&hosts) {
        clusters.push(start_at(party, hosts, (&bin, &world), case));
    }
    let jobs = |index: usize| Jobs::of(&parties[index], &clusters[index]);
    for index in 0..names.len() {
        jobs(index).run(&[ORDERERS]);
    }
    (0..names.len()).for_each(|index| drop(jobs(index).run(&[PEERS])));

    // Two of three must sign.
    for party in &parties {
        party.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    }
    update(jobs(0), &[&parties[1]]);
    clusters[2].wait("the third company to receive the update", || {
        let updates = updates(jobs(2));
        updates
            .is_empty()
            .then_some(())
            .ok_or(format!("{updates:?}"))
    });

    // Two of three approvals are enough to commit a chaincode.
    let waiting = jobs(1).start(CHAINCODES);
    let said = jobs(0).run(CHAINCODES);
    assert_contains!(said, "trade: store 1.0 is ready");
    waiting.end_with(0);
    clusters.iter().for_each(no_secret_is_logged);
    passed(case, begun);
}

/// Writes a configtx.yaml whose channel contains only these parties.
fn only(project: &Project, parties: &[&str]) {
    let harbor_configtx = root().join("samples/founders/harbor/configtx.yaml");
    let text = std::fs::read_to_string(harbor_configtx).unwrap();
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
    let text = unlines(lines)
        .replace(
            "*HarborOrderer, *MillOrderer, *QuayOrderer",
            &orgs("Orderer"),
        )
        .replace("*Harbor, *Mill, *Quay", &orgs(""));
    project.write("configtx.yaml", &text);
}

/// The second company's orderer becomes a consenter of the first company's channel.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn a_company_joins_with_an_orderer() {
    let case = "an orderer joins";
    let bin = programs_from(2, 5);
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
    let at_harbor = Jobs::of(&harbor, &of_harbor);
    at_harbor.run(CHANNELS);

    pass(&harbor, &mill, "harbor.yaml");
    mill.ok("crypto generate");
    only(&mill, &["Harbor", "Mill"]);
    let of_mill = start(&mill, &hosts[1]);
    let at_mill = Jobs::of(&mill, &of_mill);
    at_mill.run(&[ORDERERS]);
    at_mill.refuse(&[PEERS], "may read the running channel");
    pass(&mill, &harbor, "mill.yaml");
    only(&harbor, &["Harbor", "Mill"]);
    // An orderer crashes if its twelfth attempt is the first to succeed (`tryFetchBlock` in fabric
    // `orderer/common/cluster/deliver.go`), and no kubelet restarts it here. This resets the count.
    of_mill.restart(of_mill.nodes("orderer")[0]);
    update(at_harbor, &[]);
    at_mill.run(&[PEERS]);

    // From now on, both companies are needed for ordering and for signing.
    harbor.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    mill.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    update(at_harbor, &[&mill]);
    [&of_harbor, &of_mill]
        .into_iter()
        .for_each(no_secret_is_logged);
    passed(case, begun);
}

/// A founder's external hosts and the Services behind them.
fn founders_hosts(name: &str) -> [(String, String); 3] {
    let nodes = ["orderer-orderer", "-peer0", "-peer1"].map(|node| format!("{name}{node}"));
    hosts_of(nodes, name)
}

/// The external hosts of a company's nodes and the Services behind them.
fn hosts_of(nodes: [String; 3], company: &str) -> [(String, String); 3] {
    nodes.map(|node| {
        (
            format!("{node}.{company}.example.com"),
            format!("{node}-external"),
        )
    })
}
