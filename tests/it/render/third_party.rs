//! Every host in a channel must resolve in the cluster, also in files written for Fabric's own tools.

use crate::support::objects::{Service, StatefulSet};
use crate::support::{Project, files, root};
use fabkube_diagnostics::{Problems, Severity};
use fabkube_network::{Consensus, Network, Role};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::path::Path;

#[test]
fn channel_hosts_of_own_networks_resolve() {
    for folder in [
        "tests/fixtures/bft-four-orgs",
        "samples/kafka",
        "samples/namespaces",
    ] {
        let project = Project::empty();
        inputs(&root().join(folder), &project);
        every_host_is_known(folder, &project, &network(&project));
    }
}

/// Asserts that each host is a Service, a pod behind a Service, or an entry in the pods' hosts
/// files.
fn every_host_is_known(name: &str, project: &Project, network: &Network) {
    let rendered = project.ok("render");
    let names = names(&rendered.stdout);
    let hosts = hosts(network);
    assert!(hosts.len() >= 3, "{name}: {hosts:?}");
    for host in hosts {
        let is_in_file = rendered
            .stdout
            .lines()
            .any(|line| line.trim_start().starts_with(&format!("{host} ")));
        assert!(
            names.contains(&host) || is_in_file,
            "{name}: {host} is neither a Service nor in hosts files"
        );
    }
    let brokers = brokers(network);
    assert_eq!(
        !brokers.is_empty(),
        name.contains("kafka"),
        "{name}: {brokers:?}"
    );
    for (namespace, broker) in brokers {
        // Apply the DNS search path of an orderer pod.
        let searched = [
            "",
            ".cluster.local",
            ".svc.cluster.local",
            &format!(".{namespace}.svc.cluster.local"),
        ];
        let is_known = searched
            .iter()
            .any(|suffix| names.contains(&format!("{broker}{suffix}")));
        assert!(
            is_known,
            "{name}: {broker} is neither a Service nor a pod, for an orderer in {namespace}"
        );
    }
}

/// Copies a folder's top-level YAML files into a project.
fn inputs(folder: &Path, project: &Project) {
    let inputs = files(folder)
        .into_iter()
        .filter(|(path, _)| path.components().count() == 1);
    for (path, bytes) in
        inputs.filter(|(path, _)| path.extension().is_some_and(|ending| ending == "yaml"))
    {
        std::fs::write(project.join(path), bytes).unwrap();
    }
}

fn network(project: &Project) -> Network {
    let mut problems = Problems::new();
    let folder = fabkube_project::Project::in_dir(project.path());
    let network = fabkube_pipeline::load_network(&folder, &mut problems);
    assert_eq!(problems.count(Severity::Error), 0, "{problems:?}");
    network.unwrap()
}

/// Every host in the channel configurations.
fn hosts(network: &Network) -> BTreeSet<String> {
    let mut addresses = Vec::new();
    for config in network.channels.iter().map(|channel| &channel.config) {
        for consenter in config.consenters() {
            addresses.push(&consenter.address);
        }
        addresses.extend(config.orderer.iter().flat_map(|orderer| &orderer.addresses));
        for (_, org) in config.orgs() {
            addresses.extend(&org.orderer_endpoints);
            addresses.extend(org.anchor_peers.iter().map(|anchor| &anchor.address));
        }
    }
    addresses
        .iter()
        .map(|address| address.deployed_host_port().host.clone())
        .collect()
}

/// Every broker host in the channels, paired with each namespace that has orderers.
fn brokers(network: &Network) -> BTreeSet<(String, String)> {
    let mut hosts = BTreeSet::new();
    for channel in &network.channels {
        let Some(Consensus::Kafka { brokers }) = channel.config.consensus() else {
            continue;
        };
        for broker in brokers {
            let (host, _) = broker.value.rsplit_once(':').expect("a broker has a port");
            for orderer in network.nodes().filter(|node| node.role == Role::Orderer) {
                hosts.insert((orderer.namespace.clone(), host.to_owned()));
            }
        }
    }
    hosts
}

/// The DNS names that the manifests create for Services and StatefulSet pods.
fn names(stream: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for document in serde_yaml::Deserializer::from_str(stream)
        .map(|document| serde_json::Value::deserialize(document).unwrap())
    {
        if document["kind"] == "Service" {
            let of = serde_json::from_value::<Service>(document)
                .unwrap()
                .metadata;
            names.insert(format!(
                "{}.{}.svc.cluster.local",
                of.name.unwrap(),
                of.namespace.unwrap()
            ));
        } else if document["kind"] == "StatefulSet" {
            let set: StatefulSet = serde_json::from_value(document).unwrap();
            let of = set.metadata;
            let spec = set.spec.unwrap();
            let name = of.name.unwrap();
            let namespace = of.namespace.unwrap();
            let pods = (0..spec.replicas.unwrap_or(1)).map(|number| format!("{name}-{number}"));
            names.extend(
                pods.map(|pod| {
                    format!("{pod}.{}.{namespace}.svc.cluster.local", spec.service_name)
                }),
            );
        }
    }
    names
}
