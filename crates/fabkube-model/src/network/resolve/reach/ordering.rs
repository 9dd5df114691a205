//! How orderers start and reach each other, depending on the channels and the Fabric version.

use crate::network::resolve::context::Context;
use crate::network::resolve::wanted::Wanted;
use crate::network::{CreatedBy, Listener, Probe, Tls, names};

/// Settings that all orderers share.
#[derive(Clone, Debug)]
pub(crate) struct Ordering {
    /// The genesis block that they start with. Since Fabric 2.3, they can start without one and
    /// join channels later.
    pub genesis: Option<Genesis>,
    pub cluster: ClusterPort,
    /// Whether a channel uses Kafka.
    pub by_kafka: bool,
}

/// The genesis block of the system channel.
#[derive(Clone, Debug)]
pub(crate) struct Genesis {
    pub channel: String,
    /// The Secret with the block.
    pub name: String,
}

/// The port at which orderers reach each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClusterPort {
    /// None: Solo has one orderer, and Kafka connects the others.
    None,
    /// The gRPC port, as for clients.
    Shared,
    /// A separate port: consenters always use TLS, but clients do not.
    Own,
}

impl ClusterPort {
    /// The listener that the address of a consenter leads to.
    pub(crate) fn listener(self) -> Listener {
        match self {
            ClusterPort::None | ClusterPort::Shared => Listener::Grpc,
            ClusterPort::Own => Listener::Cluster,
        }
    }
}

impl Ordering {
    /// Derives the settings from the channels.
    pub(crate) fn new(cx: &Context<'_>) -> Self {
        let wanted = &cx.wanted.list;
        let system = wanted
            .iter()
            .find(|channel| channel.created_by == CreatedBy::SystemBlock);
        // Without a system channel, an orderer can always become one of several.
        let cluster = match (system.and_then(Wanted::orderer_type), cx.tls) {
            (Some("solo" | "kafka"), _) => ClusterPort::None,
            (_, Tls::On) => ClusterPort::Shared,
            (_, Tls::Off) => ClusterPort::Own,
        };
        let by_kafka = wanted
            .iter()
            .any(|channel| channel.orderer_type() == Some("kafka"));
        Self {
            genesis: system.map(|channel| Genesis {
                channel: channel.name.clone(),
                name: names::genesis(&cx.network),
            }),
            cluster,
            by_kafka,
        }
    }

    /// The readiness probe. With Kafka, every request to `/healthz` permanently adds a message to
    /// each channel's log, and crashes the orderer if the brokers are not ready yet
    /// (`HealthCheck` in orderer/consensus/kafka/chain.go has no producer then).
    pub(crate) fn readiness(&self) -> Probe {
        if self.by_kafka {
            Probe::Version
        } else {
            Probe::Health
        }
    }
}
