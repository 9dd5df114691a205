//! Tests which Kafka pods are created for the brokers in configtx.yaml and the settings.

use super::*;
use crate::sample::by_kafka;

const THREE: &[&str] = &[
    "kafka-0.kafka-headless.default:9092",
    "kafka-1.kafka-headless.default:9092",
    "kafka-2.kafka-headless.default:9092",
];

#[test]
fn larger_blocks_fit_with_their_headers() {
    let most = (1 << 31) - 1 - (1 << 20);
    for (block, message) in [
        (0, 99 << 20),
        (98 << 20, 99 << 20),
        (99 << 20, 100 << 20),
        (u32::MAX, most),
    ] {
        assert_eq!(message_limit_for_block(block), message, "{block}");
    }
}

#[test]
fn orderers_request_as_many_replicas_as_possible() {
    assert_eq!(crate::sample::two_orgs().topic_replicas, None);
    for (brokers, values, replicas) in [
        (&THREE[..1], "", 1),
        (THREE, "kafka: {replicas: 4}", 3),
        (THREE, "kafka: {create: false}", 3),
    ] {
        assert_eq!(
            by_kafka(brokers, values).0.topic_replicas,
            Some(replicas),
            "{brokers:?} {values}"
        );
    }
}

#[test]
fn broker_namespaces_are_created_except_default() {
    let namespaces = |broker: &str| -> Vec<(String, bool)> {
        let (network, _) = by_kafka(&[broker], "");
        network
            .namespaces
            .into_iter()
            .map(|namespace| (namespace.name, namespace.create))
            .collect()
    };
    let fabric = ("fabric".to_owned(), true);
    assert_eq!(
        namespaces("kafka-0.k.default:9092"),
        [fabric.clone(), ("default".to_owned(), false)]
    );
    assert_eq!(
        namespaces("kafka-0.k.messages.svc:9092"),
        [fabric.clone(), ("messages".to_owned(), true)]
    );
    assert_eq!(namespaces("kafka:9092"), [fabric]);
}
