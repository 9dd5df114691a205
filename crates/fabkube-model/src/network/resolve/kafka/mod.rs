//! Kafka and ZooKeeper: the number, names and settings of their pods. `brokers` finds out which
//! brokers the channels use.

mod brokers;
mod ensemble;
#[cfg(test)]
mod tests;
mod zookeeper;

use crate::diag::{Code, Place};
use crate::network::resolve::context::Context;
use crate::network::resolve::roster::drafts::OrgDraft;
use crate::network::{BrokerService, Channel, Consensus, DataPaths, Kafka, ZooKeeper};
use crate::yaml::Spanned;
use brokers::{KafkaLayout, NetworkNames};
use ensemble::{Set, hosts, properties, replica_count};
use std::collections::BTreeMap;

/// The default number of brokers behind one Service, and of ZooKeeper servers.
const DEFAULT_POD_COUNT: usize = 3;
/// The number of replicas that Fabric recommends, and how many of them must have a message (fabric
/// `docs/source/kafka.rst`, step 6).
const REPLICAS: usize = 3;
const IN_SYNC: usize = 2;
/// `KAFKA_MESSAGE_MAX_BYTES` of Fabric's samples (99 MiB). It is also used for smaller blocks, so
/// that brokers need no restart when a channel gets larger ones.
const MESSAGE_BYTES: u32 = 99 << 20;
/// The bytes that a Kafka message may need for headers, besides its block (fabric
/// `docs/source/kafka.rst`).
const HEADER_BYTES: u32 = 1 << 20;

/// Keys of server.properties that users cannot set, besides those that fabkube sets: those that
/// differ by pod, and those that would lose messages.
const RESERVED_PROPERTIES: &[&str] = &[
    "advertised.listeners",
    "broker.id",
    "log.cleanup.policy",
    "log.dir",
    "process.roles",
];

/// The Kafka cluster that the channels use; `None` if fabkube runs none.
pub(super) fn kafka(cx: &Context<'_>, channels: &[Channel], orgs: &[OrgDraft]) -> Option<Kafka> {
    let (named, largest) = brokers_of_channels(cx, channels);
    let given = &cx.inputs.values.settings.kafka;
    if !given.create {
        return None;
    }
    let namespaces = orgs.iter().map(|org| org.namespace.as_str()).collect();
    let of_orderers = orgs
        .iter()
        .filter(|org| org.has_orderers())
        .map(|org| org.namespace.as_str())
        .collect();
    let around = NetworkNames {
        cluster_domain: &cx.cluster_domain,
        namespaces: &namespaces,
        orderer_namespaces: &of_orderers,
    };
    let asked = brokers::layout(cx, &named, around)?;
    let replicas = replicas(cx, &asked, &given.replicas);
    let place = if given.replicas.value == 0 {
        &asked.place
    } else {
        &given.replicas.place
    };
    warn_of_few(cx, replicas, place);

    let zookeeper = zookeeper::zookeeper(cx, &asked);
    let (replication_factor, in_sync) = replication(replicas);
    let made = server_properties(cx, &asked, largest, replicas, &zookeeper);
    let pod_settings = cx.inputs.values.pod("kafka");
    let set = Set {
        component: "kafka",
        name: &asked.name,
        headless: &asked.headless,
        replicas,
        max_unavailable: replication_factor - in_sync,
    };
    let pods = set.pods(cx, &asked, &given.heap, &pod_settings);
    let services = asked.services.iter().enumerate();
    Some(Kafka {
        services: services
            .map(|(i, name)| BrokerService {
                name: name.clone(),
                pod: format!("{}-{i}", asked.name),
            })
            .collect(),
        properties: properties(cx, made, "kafka", &pod_settings, RESERVED_PROPERTIES),
        pods,
        service: asked.service,
        port: asked.port,
        domain: asked.domain,
        replication_factor,
        paths: DataPaths::KAFKA,
        zookeeper,
    })
}

/// The brokers of all channels that use Kafka, and the size of their largest possible block.
fn brokers_of_channels<'a>(
    cx: &Context<'_>,
    channels: &'a [Channel],
) -> (Vec<&'a Spanned<String>>, u32) {
    let mut named = Vec::new();
    let mut largest = 0;
    for channel in channels {
        let Some(orderer) = &channel.config.orderer else {
            continue;
        };
        let Consensus::Kafka { brokers } = &orderer.consensus else {
            continue;
        };
        if brokers.is_empty() {
            let message = format!(
                "the channel `{}` uses Kafka but names no broker",
                channel.name
            );
            let help = "write `Kafka: {Brokers: [kafka:9092]}` in the Orderer section";
            cx.report_at(Code::InvalidBrokers, &channel.place, message, help);
        }
        named.extend(brokers);
        largest = largest.max(orderer.batch_size.absolute_max_bytes);
    }
    (named, largest)
}

/// How many replicas a message has, and how many of them must have it before it is accepted.
fn replication(brokers: usize) -> (usize, usize) {
    let replicas = brokers.min(REPLICAS);
    (replicas, if replicas < REPLICAS { 1 } else { IN_SYNC })
}

/// The number of brokers: at least as many as the channels name. Clients learn about more of them
/// from the others.
fn replicas(cx: &Context<'_>, asked: &KafkaLayout, given: &Spanned<i64>) -> usize {
    let least = asked.listed_brokers.unwrap_or(1);
    if given.value == 0 {
        return asked.listed_brokers.unwrap_or(DEFAULT_POD_COUNT);
    }
    let number = replica_count(cx, given, "brokers");
    if number < least {
        let message = format!("`kafka.replicas` is {number}, but channels name {least} brokers");
        let help = "remove `kafka.replicas`: the default is the number of brokers in the channels";
        let places = [&given.place, &asked.place];
        cx.report_at_both(Code::InvalidBrokers, places, message, help);
    }
    number.max(least)
}

fn warn_of_few(cx: &Context<'_>, replicas: usize, place: &Place) {
    if replicas < REPLICAS {
        let brokers = if replicas == 1 {
            "only one broker stores"
        } else {
            "only two brokers store"
        };
        let message =
            format!("{brokers} the messages of all channels, but Fabric recommends three copies");
        let help = "use four brokers: with three, no channel can be created while one is down";
        cx.report_at(Code::TooFewBrokers, place, message, help);
    }
}

/// The part of the brokers' server.properties that fabkube sets (fabric `docs/source/kafka.rst`,
/// step 6).
fn server_properties(
    cx: &Context<'_>,
    asked: &KafkaLayout,
    largest: u32,
    brokers: usize,
    zookeeper: &ZooKeeper,
) -> BTreeMap<String, String> {
    let (replication, in_sync) = replication(brokers);
    let servers: Vec<String> = hosts(cx, &zookeeper.pods)
        .iter()
        .map(|host| format!("{host}:{}", zookeeper.ports.client))
        .collect();
    let message = message_bytes(largest);
    let properties = [
        // An orderer creates a channel's topic by asking for it, and the brokers decide about the
        // number of replicas (fabric `orderer/consensus/kafka/chain.go`,
        // `setupTopicForChannel`).
        ("auto.create.topics.enable", "true".to_owned()),
        ("default.replication.factor", replication.to_string()),
        ("listeners", format!("PLAINTEXT://:{}", asked.port)),
        ("log.dirs", DataPaths::KAFKA.data.to_owned()),
        // A channel needs its whole log.
        ("log.retention.bytes", "-1".to_owned()),
        ("log.retention.ms", "-1".to_owned()),
        ("message.max.bytes", message.to_string()),
        ("min.insync.replicas", in_sync.to_string()),
        ("offsets.topic.replication.factor", replication.to_string()),
        ("replica.fetch.max.bytes", message.to_string()),
        (
            "socket.request.max.bytes",
            (message + HEADER_BYTES).to_string(),
        ),
        ("transaction.state.log.min.isr", in_sync.to_string()),
        (
            "transaction.state.log.replication.factor",
            replication.to_string(),
        ),
        // If a replica without the latest messages became leader, the channel would lose them.
        ("unclean.leader.election.enable", "false".to_owned()),
        ("zookeeper.connect", servers.join(",")),
        // Brokers and ZooKeeper start at the same time.
        ("zookeeper.connection.timeout.ms", "60000".to_owned()),
    ];
    properties
        .map(|(key, value)| (key.to_owned(), value))
        .into()
}

/// The size of messages that brokers must accept, so that the largest block of all channels fits.
/// Kafka uses signed numbers, and a block of 2 GiB would fail elsewhere first.
fn message_bytes(largest_block: u32) -> u32 {
    largest_block
        .saturating_add(HEADER_BYTES)
        .clamp(MESSAGE_BYTES, i32::MAX.unsigned_abs() - HEADER_BYTES)
}

/// Fabric's default number of replicas (`Kafka.Topic.ReplicationFactor` of its orderer.yaml), used
/// with external brokers.
const TOPIC_REPLICAS: usize = 3;

/// The number of replicas that orderers request for a channel's topic.
pub(super) fn topic_replicas(kafka: Option<&Kafka>) -> usize {
    kafka.map_or(TOPIC_REPLICAS, |kafka| kafka.replication_factor)
}
