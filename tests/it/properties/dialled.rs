//! Every address resolves to a listener whose certificate covers the host name.

use super::case::Case;
use crate::support::cluster::{container_port, environment, services_of_monitor};
use fabkube_network::EnvVar;
use serde_json::Value;
use std::collections::BTreeSet;

/// Every address in blocks and pod environments resolves, through a Service, to a listener whose
/// certificate covers the host name.
pub fn every_address_has_a_listener(case: &Case) {
    addresses_in_blocks(case);
    addresses_in_cli_pods(case);
    addresses_of_nodes(case);
}

fn addresses_in_blocks(case: &Case) {
    let Case { name, cluster, .. } = case;
    assert!(!case.made.generated.artifacts.blocks.is_empty());
    for block in &case.made.generated.artifacts.blocks {
        let addresses = crate::support::block::addresses(&block.bytes);
        assert!(!addresses.is_empty());
        for dialled in addresses
            .iter()
            .filter(|dialled| !case.external.contains(&dialled.address))
        {
            let sets = cluster
                .answering(&dialled.address)
                .unwrap_or_else(|e| panic!("{name}: {}: {e}", dialled.address));
            if let Some(certificate) = &dialled.certificate {
                assert!(
                    sets.iter()
                        .all(|set| &cluster.certificate(set) == certificate),
                    "{name}: {}",
                    dialled.address
                );
            }
        }
    }
}

fn addresses_in_cli_pods(case: &Case) {
    let Case { name, cluster, .. } = case;
    let orgs = &case.made.generated.network.orgs;
    for cli in orgs.iter().filter_map(|org| org.cli.as_ref()) {
        let exported = |line: &str| {
            let (name, value) = line["export ".len()..].split_once('=').unwrap();
            EnvVar::plain(name, value.trim_matches('\''))
        };
        let endpoints: Vec<EnvVar> = cli.endpoints.lines().map(exported).collect();
        for variable in cli
            .env
            .iter()
            .chain(&endpoints)
            .filter(|variable| variable.name.contains("ADDRESS"))
        {
            let address = variable.value.as_deref().unwrap();
            cluster
                .answering(address)
                .unwrap_or_else(|e| panic!("{name}: {}: {address}: {e}", variable.name));
        }
        // The sourced file must not override any of the pod's variables.
        let names: BTreeSet<&str> = cli
            .env
            .iter()
            .chain(&endpoints)
            .map(|variable| variable.name.as_str())
            .collect();
        assert_eq!(
            names.len(),
            cli.env.len() + endpoints.len(),
            "{name}: {names:?}"
        );
        let roots = cluster
            .find_in(&cli.namespace, "Secret", &cli.roots_secret)
            .unwrap();
        for variable in cli.env.iter().chain(&endpoints) {
            let Some(file) = variable
                .value
                .as_deref()
                .and_then(|path| path.strip_prefix("/etc/hyperledger/roots/"))
            else {
                continue;
            };
            assert!(roots["data"].get(file).is_some(), "{name}: {file}");
        }
    }
}

fn addresses_of_nodes(case: &Case) {
    let Case { name, cluster, .. } = case;
    let orgs = &case.made.generated.network.orgs;
    for ca in orgs.iter().filter_map(|org| org.fabric_ca.as_ref()) {
        cluster
            .answering(&ca.address)
            .unwrap_or_else(|e| panic!("{name}: {}: {e}", ca.address));
    }
    for set in cluster.of_kind("StatefulSet") {
        let variables = environment(set);
        let addresses = [
            "CORE_PEER_ADDRESS",
            "CORE_PEER_GOSSIP_BOOTSTRAP",
            "CORE_PEER_GOSSIP_EXTERNALENDPOINT",
            "CORE_PEER_CHAINCODEADDRESS",
        ];
        // The host's Docker cannot use cluster DNS, so its containers connect to the pod's IP.
        let by_name = |address: &&&str| !address.starts_with("$(POD_IP):");
        for address in addresses
            .into_iter()
            .filter_map(|name| variables.get(name))
            .filter(by_name)
        {
            cluster
                .answering(address)
                .unwrap_or_else(|e| panic!("{name}: {address}: {e}"));
        }
        let listeners = [
            ("CORE_PEER_LISTENADDRESS", "grpc"),
            ("CORE_PEER_CHAINCODELISTENADDRESS", "chaincode"),
            ("CORE_OPERATIONS_LISTENADDRESS", "operations"),
            ("ORDERER_GENERAL_LISTENPORT", "grpc"),
            ("ORDERER_ADMIN_LISTENADDRESS", "admin"),
            ("ORDERER_OPERATIONS_LISTENADDRESS", "operations"),
        ];
        for (variable, port) in listeners {
            let Some(listening) = variables
                .get(variable)
                .map(|text| text.rsplit(':').next().unwrap())
            else {
                continue;
            };
            assert_eq!(
                container_port(set, port).unwrap().to_string(),
                listening,
                "{name}: {variable}"
            );
        }
    }
}

/// An exposed host is in its node's certificate, or in every peer's for a gateway. No two endpoints
/// share an address.
pub fn external_hosts_are_in_certificates(case: &Case) {
    let Case { name, cluster, .. } = case;
    let network = &case.made.generated.network;
    let mut seen_addresses = BTreeSet::new();
    let mut ports = BTreeSet::new();
    let nodes = network
        .nodes()
        .filter_map(|node| Some((vec![node], node.exposure.as_ref()?)));
    let gateways = network
        .orgs
        .iter()
        .filter_map(|org| Some((org.all_nodes().iter().collect(), org.exposure.as_ref()?)));
    for (nodes, exposure) in nodes.chain(gateways) {
        let host = exposure.host.as_ref().unwrap();
        for node in nodes {
            let set = cluster
                .find_in(&node.namespace, "StatefulSet", &node.name)
                .unwrap();
            assert!(
                cluster.certificate_names(set).contains(host),
                "{name}: {} lacks {host}",
                node.name
            );
        }
        for port in &exposure.ports {
            assert!(seen_addresses.insert((host, port.port)), "{name}: {host}");
            assert!(
                port.node_port.is_none_or(|port| ports.insert(port)),
                "{name}: {host}"
            );
        }
    }
}

/// Certificates cover the server name that Prometheus uses and the hosts in connection profiles.
pub fn monitor_and_profile_hosts_are_in_certificates(Case { name, cluster, .. }: &Case) {
    for monitor in cluster.of_kind("ServiceMonitor") {
        for endpoint in monitor["spec"]["endpoints"].as_array().unwrap() {
            let Some(host) = endpoint["tlsConfig"]["serverName"].as_str() else {
                continue;
            };
            for service in services_of_monitor(cluster, monitor) {
                for set in cluster.selected(service, &service["spec"]["selector"]) {
                    assert!(
                        cluster.certificate_names(set).contains(host),
                        "{name}: {} lacks {host}",
                        set["metadata"]["name"]
                    );
                }
            }
        }
    }
    let profiles = cluster
        .of_kind("ConfigMap")
        .filter_map(|object| object["data"]["connection.json"].as_str());
    for profile in profiles {
        let profile: Value = serde_json::from_str(profile).unwrap();
        let urls: Vec<&str> = ["peers", "orderers", "certificateAuthorities"]
            .into_iter()
            .filter_map(|key| profile[key].as_object())
            .flatten()
            .map(|(_, part)| part["url"].as_str().unwrap())
            .collect();
        assert!(!urls.is_empty(), "{name}: {profile}");
        for url in urls {
            let (_, address) = url.split_once("://").unwrap();
            cluster
                .answering(address)
                .unwrap_or_else(|e| panic!("{name}: {url}: {e}"));
        }
    }
}
