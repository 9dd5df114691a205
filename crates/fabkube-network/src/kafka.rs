//! Kafka and its ZooKeeper, if fabkube runs the brokers of the channels.

use crate::workload::embeds;
use crate::{DisruptionBudget, Storage, Workload};
use serde::Serialize;
use std::collections::BTreeMap;

/// The Kafka brokers of an ordering service, if fabkube runs them.
#[derive(Clone, Debug, Serialize)]
pub struct Kafka {
    pub pods: PodSet,
    /// The name of the Service for all brokers, if channels name it instead of the brokers.
    pub shared_service: Option<String>,
    /// A Service for each broker, if channels name the brokers.
    pub broker_services: Vec<BrokerService>,
    /// The port that the brokers listen on, and that channels name.
    pub port: u16,
    /// The part of each broker's host after `<pod>.`. It is the same as in the channels, so that
    /// clients see no other names.
    pub domain: String,
    /// How many brokers store the messages of a channel.
    pub replication_factor: usize,
    /// server.properties, without the values that differ between pods.
    pub properties: BTreeMap<String, String>,
    pub paths: DataPaths,
    pub zookeeper: ZooKeeper,
}

/// The Service of one broker.
#[derive(Clone, Debug, Serialize)]
pub struct BrokerService {
    pub name: String,
    /// The name of the broker's pod.
    pub pod: String,
}

/// The ZooKeeper ensemble, where the brokers store their state.
#[derive(Clone, Debug, Serialize)]
pub struct ZooKeeper {
    pub pods: PodSet,
    pub ports: ZooKeeperPorts,
    /// zookeeper.properties, without the values that differ between pods.
    pub properties: BTreeMap<String, String>,
    pub paths: DataPaths,
}

/// What servers of ZooKeeper listen on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct ZooKeeperPorts {
    /// The port for Kafka's brokers.
    pub client: u16,
    /// The port on which the other ZooKeeper servers get data from the leader.
    pub peer: u16,
    /// The port on which the ZooKeeper servers elect their leader.
    pub election: u16,
}

/// Identical, numbered pods: a StatefulSet and its headless Service.
#[derive(Clone, Debug, Serialize)]
pub struct PodSet {
    #[serde(flatten)]
    pub workload: Workload,
    /// The Service that gives each pod its name.
    pub headless_service: String,
    pub replicas: usize,
    /// The heap size of the JVM, as in `-Xmx`.
    pub heap: String,
    pub storage: Storage,
    /// The PodDisruptionBudget; `None` for a single pod, which may be evicted at any time.
    pub budget: Option<DisruptionBudget>,
}

embeds!(PodSet, workload: Workload);

/// The mount paths in a container of Kafka or ZooKeeper.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct DataPaths {
    pub config: &'static str,
    /// Where the persistent volume is mounted.
    pub volume: &'static str,
    /// The data folder, below `volume`: Kafka refuses the `lost+found` that a new file system has.
    pub data: &'static str,
}

impl DataPaths {
    /// The mount paths of Kafka's brokers. The volume is mounted exactly where the image
    /// `apache/kafka` declares one (docker/jvm/Dockerfile). Under a parent folder, each new pod
    /// would hide it with an empty volume; and a read-only parent folder could not contain the
    /// image's other volumes.
    pub const KAFKA: DataPaths = DataPaths {
        config: "/etc/kafka-config",
        volume: "/var/lib/kafka/data",
        data: "/var/lib/kafka/data/log",
    };
    pub const ZOOKEEPER: DataPaths = DataPaths {
        config: "/etc/zookeeper-config",
        volume: "/var/lib/zookeeper",
        data: "/var/lib/zookeeper/data",
    };
}
