//! Kafka and ZooKeeper: the number, names and settings of their pods. `brokers` finds out which
//! brokers the channels use.

mod brokers;
mod ensemble;
#[cfg(test)]
mod tests;
mod zookeeper;

use crate::context::Context;
use crate::topology::drafts::OrgDraft;
use brokers::{ClusterDns, KafkaLayout};
use ensemble::{StatefulSetSpec, pod_hosts, read_replica_count, with_user_properties};
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{BrokerService, Channel, Consensus, DataPaths, Kafka, ZooKeeper};
use fabkube_yaml::Spanned;
use std::collections::BTreeMap;

/// The default number of brokers behind one Service, and of ZooKeeper servers.
const DEFAULT_POD_COUNT: usize = 3;
/// The number of replicas that Fabric recommends, and how many of them must have a message (fabric
/// `docs/source/kafka.rst`, step 6).
const RECOMMENDED_REPLICAS: usize = 3;
const MIN_IN_SYNC_REPLICAS: usize = 2;
/// `KAFKA_MESSAGE_MAX_BYTES` of Fabric's samples (99 MiB). It is also used for smaller blocks, so
/// that brokers need no restart when a channel gets larger ones.
const MIN_MESSAGE_BYTES: u32 = 99 << 20;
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
pub(super) fn resolve(cx: &Context<'_>, channels: &[Channel], orgs: &[OrgDraft]) -> Option<Kafka> {
    // Read the brokers before the early return: a channel without brokers must be reported even if
    // fabkube does not create Kafka.
    let (broker_addresses, max_block_bytes) = brokers_and_max_block_bytes(cx, channels);
    let settings = &cx.inputs.values.settings.kafka;
    if !settings.create {
        return None;
    }

    let namespaces = orgs.iter().map(|org| org.namespace.as_str()).collect();
    let orderer_namespaces = orgs
        .iter()
        .filter(|org| org.has_orderers())
        .map(|org| org.namespace.as_str())
        .collect();
    let cluster_dns = ClusterDns {
        cluster_domain: &cx.cluster_domain,
        namespaces: &namespaces,
        orderer_namespaces: &orderer_namespaces,
    };
    let layout = brokers::layout(cx, &broker_addresses, cluster_dns)?;

    let broker_count = resolve_broker_count(cx, &layout, &settings.replicas);
    let is_count_automatic = settings.replicas.value == 0;
    let count_place = if is_count_automatic {
        &layout.place
    } else {
        &settings.replicas.place
    };
    warn_of_few_brokers(cx, broker_count, count_place);

    let zookeeper = zookeeper::resolve(cx, &layout);
    let (replication_factor, min_in_sync) = replication_and_min_in_sync(broker_count);
    let managed_properties =
        server_properties(cx, &layout, max_block_bytes, broker_count, &zookeeper);
    let pod_settings = cx.inputs.values.pod_settings("kafka");
    let stateful_set = StatefulSetSpec {
        component: "kafka",
        name: &layout.name,
        headless_service: &layout.headless_service,
        replicas: broker_count,
        max_unavailable: replication_factor - min_in_sync,
    };
    let pods = stateful_set.build_pods(cx, &layout, &settings.heap, &pod_settings);

    Some(Kafka {
        broker_services: broker_services(&layout),
        properties: with_user_properties(
            cx,
            managed_properties,
            "kafka",
            &pod_settings,
            RESERVED_PROPERTIES,
        ),
        pods,
        shared_service: layout.shared_service,
        port: layout.port,
        domain: layout.domain,
        replication_factor,
        paths: DataPaths::KAFKA,
        zookeeper,
    })
}

fn broker_services(layout: &KafkaLayout) -> Vec<BrokerService> {
    layout
        .broker_services
        .iter()
        .enumerate()
        .map(|(ordinal, name)| BrokerService {
            name: name.clone(),
            pod: format!("{}-{ordinal}", layout.name),
        })
        .collect()
}

/// The brokers of all channels that use Kafka, and the size of their largest possible block.
fn brokers_and_max_block_bytes<'a>(
    cx: &Context<'_>,
    channels: &'a [Channel],
) -> (Vec<&'a Spanned<String>>, u32) {
    let mut broker_addresses = Vec::new();
    let mut max_block_bytes = 0;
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
        broker_addresses.extend(brokers);
        max_block_bytes = max_block_bytes.max(orderer.batch_size.absolute_max_bytes);
    }
    (broker_addresses, max_block_bytes)
}

/// How many replicas a message has, and how many of them must have it before it is accepted.
fn replication_and_min_in_sync(brokers: usize) -> (usize, usize) {
    let replicas = brokers.min(RECOMMENDED_REPLICAS);
    (
        replicas,
        if replicas < RECOMMENDED_REPLICAS {
            1
        } else {
            MIN_IN_SYNC_REPLICAS
        },
    )
}

/// The number of brokers: at least as many as the channels name. Clients learn about more of them
/// from the others.
fn resolve_broker_count(
    cx: &Context<'_>,
    layout: &KafkaLayout,
    replicas_setting: &Spanned<i64>,
) -> usize {
    let is_automatic = replicas_setting.value == 0;
    if is_automatic {
        return layout.listed_broker_count.unwrap_or(DEFAULT_POD_COUNT);
    }

    let minimum = layout.listed_broker_count.unwrap_or(1);
    let count = read_replica_count(cx, replicas_setting, "brokers");
    if count < minimum {
        let message = format!("`kafka.replicas` is {count}, but channels name {minimum} brokers");
        let help = "remove `kafka.replicas`: the default is the number of brokers in the channels";
        let places = [&replicas_setting.place, &layout.place];
        cx.report_at_both(Code::InvalidBrokers, places, message, help);
    }
    count.max(minimum)
}

fn warn_of_few_brokers(cx: &Context<'_>, replicas: usize, place: &Place) {
    if replicas < RECOMMENDED_REPLICAS {
        let opening = if replicas == 1 {
            "only one broker stores"
        } else {
            "only two brokers store"
        };
        let message =
            format!("{opening} the messages of all channels, but Fabric recommends three copies");
        let help = "use four brokers: with three, no channel can be created while one is down";
        cx.report_at(Code::TooFewBrokers, place, message, help);
    }
}

/// The part of the brokers' server.properties that fabkube sets (fabric `docs/source/kafka.rst`,
/// step 6).
fn server_properties(
    cx: &Context<'_>,
    layout: &KafkaLayout,
    max_block_bytes: u32,
    broker_count: usize,
    zookeeper: &ZooKeeper,
) -> BTreeMap<String, String> {
    let (replication_factor, min_in_sync) = replication_and_min_in_sync(broker_count);
    let zookeeper_addresses: Vec<String> = pod_hosts(cx, &zookeeper.pods)
        .iter()
        .map(|host| format!("{host}:{}", zookeeper.ports.client))
        .collect();
    let max_message_bytes = message_limit_for_block(max_block_bytes);

    let properties = [
        // With the default `Kafka.Version`, brokers create a channel's topic with their replication
        // factor (fabric `orderer/consensus/kafka/chain.go`, `setupTopicForChannel`).
        ("auto.create.topics.enable", "true".to_owned()),
        ("default.replication.factor", replication_factor.to_string()),
        ("listeners", format!("PLAINTEXT://:{}", layout.port)),
        ("log.dirs", DataPaths::KAFKA.data.to_owned()),
        // A channel needs its whole log, so retention is unlimited.
        ("log.retention.bytes", "-1".to_owned()),
        ("log.retention.ms", "-1".to_owned()),
        ("message.max.bytes", max_message_bytes.to_string()),
        ("min.insync.replicas", min_in_sync.to_string()),
        (
            "offsets.topic.replication.factor",
            replication_factor.to_string(),
        ),
        ("replica.fetch.max.bytes", max_message_bytes.to_string()),
        (
            "socket.request.max.bytes",
            (max_message_bytes + HEADER_BYTES).to_string(),
        ),
        ("transaction.state.log.min.isr", min_in_sync.to_string()),
        (
            "transaction.state.log.replication.factor",
            replication_factor.to_string(),
        ),
        // If a replica without the latest messages became leader, the channel would lose them.
        ("unclean.leader.election.enable", "false".to_owned()),
        ("zookeeper.connect", zookeeper_addresses.join(",")),
        // Brokers start at the same time as ZooKeeper, so they may have to wait for it.
        ("zookeeper.connection.timeout.ms", "60000".to_owned()),
    ];
    properties
        .map(|(key, value)| (key.to_owned(), value))
        .into()
}

/// The size of messages that brokers must accept, so that the largest block of all channels fits.
/// Kafka uses signed numbers, and a block of 2 GiB would fail elsewhere first.
fn message_limit_for_block(largest_block: u32) -> u32 {
    largest_block
        .saturating_add(HEADER_BYTES)
        .clamp(MIN_MESSAGE_BYTES, i32::MAX.unsigned_abs() - HEADER_BYTES)
}

/// Fabric's default number of replicas (`Kafka.Topic.ReplicationFactor` of its orderer.yaml), used
/// with external brokers.
const DEFAULT_TOPIC_REPLICAS: usize = 3;

/// The number of replicas that orderers request for a channel's topic.
pub(super) fn topic_replicas(kafka: Option<&Kafka>) -> usize {
    kafka.map_or(DEFAULT_TOPIC_REPLICAS, |kafka| kafka.replication_factor)
}
