//! How a channel orders transactions: its ordering service with the consenters.

use crate::{Address, NodeId};
use fabkube_diagnostics::Place;
use fabkube_yaml::Spanned;
use serde::Serialize;
use std::path::PathBuf;

/// The consensus of an ordering service: its type, with its consenters or brokers and its options.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Consensus {
    Solo,
    Kafka {
        brokers: Vec<Spanned<String>>,
    },
    Raft {
        consenters: Vec<Consenter>,
        options: RaftOptions,
    },
    Bft {
        consenters: Vec<BftConsenter>,
        options: Box<BftOptions>,
    },
}

impl Consensus {
    /// The consenters that the channel's configuration names, in its order; Solo and Kafka have
    /// none.
    pub fn consenters(&self) -> Vec<&Consenter> {
        match self {
            Consensus::Solo | Consensus::Kafka { .. } => Vec::new(),
            Consensus::Raft { consenters, .. } => consenters.iter().collect(),
            Consensus::Bft { consenters, .. } => {
                consenters.iter().map(|bft| &bft.consenter).collect()
            }
        }
    }

    /// Whether a node of this network is one of the consenters.
    pub fn has_consenter(&self, node: NodeId) -> bool {
        self.consenters()
            .into_iter()
            .any(|consenter| consenter.local_node_id() == Some(node))
    }

    /// The consenters, mutable.
    pub fn consenters_mut(&mut self) -> Vec<&mut Consenter> {
        match self {
            Consensus::Solo | Consensus::Kafka { .. } => Vec::new(),
            Consensus::Raft { consenters, .. } => consenters.iter_mut().collect(),
            Consensus::Bft { consenters, .. } => consenters
                .iter_mut()
                .map(|bft| &mut bft.consenter)
                .collect(),
        }
    }

    /// The signing certificates of the consenters, if the channel's configuration has them, in its
    /// order.
    pub fn signing_certificates(&self) -> impl Iterator<Item = &CertificateSource> {
        let consenters = match self {
            Consensus::Bft { consenters, .. } => consenters.as_slice(),
            Consensus::Solo | Consensus::Kafka { .. } | Consensus::Raft { .. } => &[],
        };
        consenters.iter().map(|consenter| &consenter.identity)
    }

    /// How many of `orderers` may be down while the service still orders: Raft needs a majority of
    /// its consenters, BFT two thirds, Solo its one node, and Kafka any.
    pub fn tolerated_failures(&self, orderers: usize) -> usize {
        match self {
            Consensus::Solo => 0,
            Consensus::Kafka { .. } => orderers.saturating_sub(1),
            Consensus::Raft { consenters, .. } => consenters.len().saturating_sub(1) / 2,
            Consensus::Bft { consenters, .. } => consenters.len().saturating_sub(1) / 3,
        }
    }
}

/// `EtcdRaft.Options` of configtx.yaml; `tick_interval` is stored as written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RaftOptions {
    pub tick_interval: String,
    pub election_tick: u32,
    pub heartbeat_tick: u32,
    pub max_inflight_blocks: u32,
    /// The number of bytes after which a consenter takes a snapshot.
    pub snapshot_interval_size: u32,
}

/// `SmartBFT`: the options, with durations as written. Fields: fabric-protos
/// `orderer/smartbft/configuration.proto`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct BftOptions {
    pub request_batch_max_count: u64,
    pub request_batch_max_bytes: u64,
    pub request_batch_max_interval: String,
    pub incoming_message_buffer_size: u64,
    pub request_pool_size: u64,
    pub request_forward_timeout: String,
    pub request_complain_timeout: String,
    pub request_auto_remove_timeout: String,
    pub request_max_bytes: u64,
    pub view_change_resend_interval: String,
    pub view_change_timeout: String,
    pub leader_heartbeat_timeout: String,
    pub leader_heartbeat_count: u64,
    pub collect_timeout: String,
    pub sync_on_start: bool,
    pub speed_up_view_change: bool,
    pub leader_rotation: LeaderRotation,
    pub decisions_per_leader: u64,
}

/// Whether the leader of BFT rotates: `LeaderRotation` in configtx.yaml. The numbers are those of
/// `smartbft.Options.Rotation`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LeaderRotation {
    Unspecified = 0,
    Off = 1,
    On = 2,
}

/// One BFT consenter.
#[derive(Clone, Debug, Serialize)]
pub struct BftConsenter {
    pub id: u32,
    pub msp_id: String,
    /// The signing certificate of its node.
    pub identity: CertificateSource,
    pub consenter: Consenter,
}

/// A consenter: its address, and the TLS certificates that identify it.
#[derive(Clone, Debug, Serialize)]
pub struct Consenter {
    pub address: Address,
    pub client_tls_cert: CertificateSource,
    pub server_tls_cert: CertificateSource,
    #[serde(skip)]
    pub place: Place,
}

impl Consenter {
    /// The consenter's node; `None` if it does not belong to this network.
    pub fn local_node_id(&self) -> Option<NodeId> {
        match &self.server_tls_cert {
            CertificateSource::NodeTls(node) => Some(*node),
            CertificateSource::NodeSigning(_) | CertificateSource::File(_) => None,
        }
    }
}

/// Where a certificate that configtx.yaml names comes from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum CertificateSource {
    /// The TLS server certificate of a node, in the `crypto-config` folder.
    NodeTls(NodeId),
    /// The signing certificate of a node.
    NodeSigning(NodeId),
    /// A file elsewhere on disk.
    File(PathBuf),
}
