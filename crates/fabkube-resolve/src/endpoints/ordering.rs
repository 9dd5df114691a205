//! How orderers start and reach each other, depending on the channels and the Fabric version.

use crate::channel_selection::SelectedChannel;
use crate::context::Context;
use fabkube_network::{CreatedBy, Listener, Probe, Tls, names};

/// Settings that all orderers share.
#[derive(Clone, Debug)]
pub(crate) struct OrderingService {
    /// The genesis block that orderers start with; `None` without a system channel. Since Fabric
    /// 2.3, they can start without one and join channels later.
    pub genesis: Option<Genesis>,
    pub cluster_port: ClusterPort,
    /// Whether any channel is ordered by Kafka.
    pub uses_kafka: bool,
}

/// The genesis block of the system channel.
#[derive(Clone, Debug)]
pub(crate) struct Genesis {
    /// The name of the system channel.
    pub channel: String,
    /// The name of the Secret that holds the block.
    pub secret: String,
}

/// The port at which orderers reach each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClusterPort {
    /// No port: Solo has only one orderer, and with Kafka, orderers connect only to the brokers.
    None,
    /// The gRPC port, as for clients.
    Shared,
    /// A separate port: consenters always use TLS, but clients do not.
    Separate,
}

impl ClusterPort {
    /// The listener that the address of a consenter leads to.
    pub(crate) fn listener(self) -> Listener {
        match self {
            ClusterPort::None | ClusterPort::Shared => Listener::Grpc,
            ClusterPort::Separate => Listener::Cluster,
        }
    }
}

impl OrderingService {
    /// Derives the settings that all orderers share from the channels and from whether TLS is on.
    pub(crate) fn new(cx: &Context<'_>) -> Self {
        let channels = &cx.selected_channels.with_profile;
        let system_channel = channels
            .iter()
            .find(|channel| channel.created_by == CreatedBy::SystemBlock);
        let system_orderer_type = system_channel.and_then(SelectedChannel::orderer_type);
        // Without a system channel, any orderer may become a Raft or BFT consenter later, so only
        // a Solo or Kafka system channel rules out the cluster port.
        let needs_cluster_port = !matches!(system_orderer_type, Some("solo" | "kafka"));
        let cluster_port = if needs_cluster_port {
            match cx.tls {
                Tls::On => ClusterPort::Shared,
                Tls::Off => ClusterPort::Separate,
            }
        } else {
            ClusterPort::None
        };
        let uses_kafka = channels
            .iter()
            .any(|channel| channel.orderer_type() == Some("kafka"));

        Self {
            genesis: system_channel.map(|channel| Genesis {
                channel: channel.name.clone(),
                secret: names::genesis_secret(&cx.network_name),
            }),
            cluster_port,
            uses_kafka,
        }
    }

    /// The readiness probe of orderers. With Kafka, it avoids `/healthz`: every request to it
    /// permanently adds a message to each channel's log, and crashes the orderer if the brokers are
    /// not ready yet (`HealthCheck` in orderer/consensus/kafka/chain.go has no producer then).
    pub(crate) fn readiness(&self) -> Probe {
        if self.uses_kafka {
            Probe::Version
        } else {
            Probe::Health
        }
    }
}
