//! Checks that the Kafka brokers in a stored block are those that the network runs. `network`
//! checks the brokers in the files.
//!
//! Brokers store a channel's messages, and a new orderer reads the whole channel, starting with the
//! genesis block. So the names in this block must keep working, even if a config update changes the
//! brokers.

use super::genesis::StoredGenesis;
use crate::config::consensus::{OrdererType, orderer_type};
use fabkube_diagnostics::{Code, Place, Problems, ValuesFile, advice, help_with_new_network_hint};
use fabkube_network::{Channel, Consensus, Kafka, Network, addresses};
use fabric_proto::orderer::KafkaBrokers;
use std::collections::BTreeSet;

/// Reports brokers in a block that the network's Kafka does not have (FK0414). If the network runs
/// no Kafka, the brokers are external.
pub(super) fn check(
    genesis: &StoredGenesis,
    channel: &Channel,
    network: &Network,
    problems: &mut Problems,
) {
    let Some(kafka) = &network.kafka else { return };
    let deployed_addresses = broker_addresses(kafka, network);
    let mut missing_brokers = brokers_in_block(genesis);
    missing_brokers.retain(|broker| {
        // A fully qualified host can end with a dot, as in `kafka0.example.com.:9092`.
        let normalized_address = broker.to_ascii_lowercase().replacen(".:", ":", 1);
        !deployed_addresses.contains(&normalized_address)
    });
    if missing_brokers.is_empty() {
        return;
    }

    let message = format!(
        "the genesis block of channel `{}` names Kafka brokers that your files do not deploy: `{}`",
        channel.name,
        missing_brokers.join("`, `")
    );
    let help = help_with_new_network_hint(advice!(
        "add these brokers to configtx.yaml again, because they store its messages; if others run \
         them, set `kafka: {{create: false}}` in {}",
        ValuesFile
    ));
    let places = [&Place::file(&genesis.path), place_of_brokers(channel)];
    problems.report_at_both(Code::BlockNamesOldBrokers, places, message, help);
}

/// The place in the files that lists the channel's current brokers.
fn place_of_brokers(channel: &Channel) -> &Place {
    match channel.config.consensus() {
        Some(Consensus::Kafka { brokers }) if !brokers.is_empty() => &brokers[0].place,
        _ => &channel.place,
    }
}

/// The Kafka brokers in a block. Empty for other consensus types.
fn brokers_in_block(genesis: &StoredGenesis) -> Vec<String> {
    let brokers = genesis
        .group
        .group_at(&["Orderer"])
        .and_then(|orderer| orderer.value::<KafkaBrokers>("KafkaBrokers"));
    match (orderer_type(&genesis.group), brokers) {
        (Some(OrdererType::Kafka), Some(brokers)) => brokers.brokers,
        _ => Vec::new(),
    }
}

/// Every `host:port` at which orderers reach a broker or the Service over all brokers.
fn broker_addresses(kafka: &Kafka, network: &Network) -> BTreeSet<String> {
    let pods = &kafka.pods;
    let has_orderers_in_other_namespaces = network
        .orgs
        .iter()
        .any(|org| org.is_ordering_org() && org.namespace != pods.namespace);
    let service_addresses = |service: &str| {
        let [short_name, qualified_names @ ..] =
            addresses::service_names(service, &pods.namespace, &network.cluster_domain);
        let mut hosts = Vec::from(qualified_names);
        // The short name only resolves in the namespace of the Service.
        if !has_orderers_in_other_namespaces {
            hosts.push(short_name);
        }
        hosts
            .into_iter()
            .map(|host| format!("{host}:{}", kafka.port))
    };

    let mut host_ports = BTreeSet::new();
    for headless_address in service_addresses(&pods.headless_service) {
        for ordinal in 0..pods.replicas {
            host_ports.insert(format!("{}-{ordinal}.{headless_address}", pods.name));
        }
    }
    if let Some(shared_service) = &kafka.shared_service {
        host_ports.extend(service_addresses(shared_service));
    }
    for broker_service in &kafka.broker_services {
        host_ports.extend(service_addresses(&broker_service.name));
    }
    host_ports
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_resolve::sample::by_kafka;
    use fabric_proto::configtx::ConfigGroup;
    use fabric_proto::orderer::ConsensusType;

    /// The genesis block of a network with Kafka.
    fn block(brokers: &[&str]) -> StoredGenesis {
        let consensus = ConsensusType {
            r#type: OrdererType::Kafka.to_string(),
            ..ConsensusType::default()
        };
        let brokers = KafkaBrokers {
            brokers: brokers.iter().map(|broker| (*broker).to_owned()).collect(),
        };
        let mut orderer = ConfigGroup::default();
        orderer.add_value("ConsensusType", &consensus, "");
        orderer.add_value("KafkaBrokers", &brokers, "");
        let mut group = ConfigGroup::default();
        group.groups.insert("Orderer".to_owned(), orderer);
        StoredGenesis {
            is_unchecked_import: false,
            newest_block: None,
            path: "mychannel.block".into(),
            bytes: Vec::new(),
            group,
        }
    }

    const OF_BLOCK: [&str; 3] = [
        "kafka-0.kafka.fabric:9092",
        "kafka-1.kafka.fabric:9092",
        "KAFKA-2.kafka.fabric.:9092",
    ];

    /// The messages about a block, if the files name these brokers.
    fn messages(in_block: &[&str], in_files: &[&str], values: &str) -> Vec<String> {
        let (network, _) = by_kafka(in_files, values);
        let mut problems = Problems::new();
        check(
            &block(in_block),
            &network.channels[0],
            &network,
            &mut problems,
        );
        problems
            .iter()
            .map(|problem| problem.message.clone())
            .collect()
    }

    #[test]
    fn brokers_can_be_added_but_not_removed() {
        assert!(messages(&OF_BLOCK, &OF_BLOCK, "").is_empty());
        assert!(messages(&OF_BLOCK[..2], &OF_BLOCK, "").is_empty());
        assert!(messages(&OF_BLOCK, &OF_BLOCK[..1], "kafka: {replicas: 3}").is_empty());
        let fewer = messages(&OF_BLOCK, &OF_BLOCK[..1], "");
        assert!(
            matches!(fewer.as_slice(), [one] if one.contains("deploy: `kafka-1.kafka.fabric:9092`, `KAFKA-2.")),
            "{fewer:?}"
        );
    }

    #[test]
    fn another_spelling_of_a_broker_is_the_same_broker() {
        let of_service = [
            "kafka:9092",
            "kafka.fabric:9092",
            "kafka.fabric.svc:9092",
            "kafka.fabric.svc.cluster.local:9092",
        ];
        assert!(messages(&of_service, &["kafka:9092"], "").is_empty());
        assert!(
            messages(
                &OF_BLOCK,
                &OF_BLOCK
                    .map(|broker| broker.replace("fabric", "fabric.svc"))
                    .each_ref()
                    .map(String::as_str),
                ""
            )
            .is_empty()
        );
        assert!(messages(&["kafka-0.kafka:9092"], &["kafka-0.kafka.fabric:9092"], "").is_empty());
    }

    #[test]
    fn different_kafka_cluster_conflicts_with_the_block() {
        for (in_block, in_files) in [
            ("kafka-0.kafka.fabric:9092", "kafka-0.kafka.kafka:9092"),
            ("kafka-0.kafka.fabric:9092", "kafka-0.kafka.fabric:9093"),
            ("kafka-0.kafka:9092", "kafka-0.kafka.kafka:9092"),
            ("kafka:9092", "kafka-0.kafka.fabric:9092"),
            ("10.0.0.1:9092", "kafka:9092"),
        ] {
            assert_eq!(
                messages(&[in_block], &[in_files], "").len(),
                1,
                "{in_block}, {in_files}"
            );
            assert!(messages(&[in_block], &[in_files], "kafka: {create: false}").is_empty());
        }
    }
}
