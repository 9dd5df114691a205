//! Reads and replaces the consensus type and the consenters in a configuration.

use super::policy::bft_block_validation;
use fabkube_network::Consensus;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::orderer::{ConsensusType, RaftConsenter, RaftMetadata};
use fabric_proto::smartbft::{self, Orderers};
use prost::Message;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The consensus type of a channel. It is printed and stored as `OrdererType` in configtx.yaml.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OrdererType {
    Solo,
    Kafka,
    #[serde(rename = "etcdraft")]
    Raft,
    #[serde(rename = "BFT")]
    Bft,
    /// The type is missing, or no release of Fabric has it.
    #[default]
    #[serde(other)]
    Unknown,
}

impl OrdererType {
    /// The type that has this name in a channel's configuration.
    pub(crate) fn from_name(name: &str) -> Self {
        [Self::Solo, Self::Kafka, Self::Raft, Self::Bft]
            .into_iter()
            .find(|orderer_type| orderer_type.name() == name)
            .unwrap_or_default()
    }

    /// Fabric's name for the type.
    pub fn name(self) -> &'static str {
        match self {
            Self::Solo => "solo",
            Self::Kafka => "kafka",
            Self::Raft => "etcdraft",
            Self::Bft => "BFT",
            Self::Unknown => "unknown",
        }
    }
}

impl From<&Consensus> for OrdererType {
    fn from(consensus: &Consensus) -> Self {
        match consensus {
            Consensus::Solo => Self::Solo,
            Consensus::Kafka { .. } => Self::Kafka,
            Consensus::Raft { .. } => Self::Raft,
            Consensus::Bft { .. } => Self::Bft,
        }
    }
}

impl fmt::Display for OrdererType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Converts a Raft consenter to BFT's form. Its ID, MSP ID and identity stay empty.
pub(crate) fn to_bft_consenter(raft: RaftConsenter) -> smartbft::Consenter {
    smartbft::Consenter {
        host: raft.host,
        port: raft.port,
        client_tls_cert: raft.client_tls_cert,
        server_tls_cert: raft.server_tls_cert,
        ..smartbft::Consenter::default()
    }
}

fn to_raft_consenter(bft: smartbft::Consenter) -> RaftConsenter {
    RaftConsenter {
        host: bft.host,
        port: bft.port,
        client_tls_cert: bft.client_tls_cert,
        server_tls_cert: bft.server_tls_cert,
    }
}

/// The `ConsensusType` value of a channel's configuration; `None` if it is missing or invalid.
pub(crate) fn consensus_type_of(group: &ConfigGroup) -> Option<ConsensusType> {
    group.group_at(&["Orderer"])?.value("ConsensusType")
}

/// The `OrdererType` of a channel, such as `etcdraft`; `None` if it has no `ConsensusType` value.
pub(crate) fn orderer_type(group: &ConfigGroup) -> Option<OrdererType> {
    consensus_type_of(group).map(|consensus| OrdererType::from_name(&consensus.r#type))
}

/// Whether a channel is ordered with BFT.
pub fn is_bft(group: &ConfigGroup) -> bool {
    orderer_type(group) == Some(OrdererType::Bft)
}

/// The options of BFT; empty for other consensus types.
pub(crate) fn bft_options(root: &ConfigGroup) -> smartbft::Options {
    consensus_type_of(root)
        .filter(|consensus| consensus.r#type == OrdererType::Bft.name())
        .and_then(|consensus| smartbft::Options::decode(&*consensus.metadata).ok())
        .unwrap_or_default()
}

/// The consenters of a channel in BFT's form. Those of Raft have no ID, no MSP ID and no identity.
pub(crate) fn consenters(root: &ConfigGroup) -> Vec<smartbft::Consenter> {
    if let Some(metadata) = raft_metadata(root) {
        return metadata
            .consenters
            .into_iter()
            .map(to_bft_consenter)
            .collect();
    }

    root.group_at(&["Orderer"])
        .and_then(|orderer| orderer.value::<Orderers>("Orderers"))
        .unwrap_or_default()
        .consenter_mapping
}

/// Replaces a channel's consenters with a list in the form of [`consenters`]. For BFT, also updates
/// the policy `BlockValidation`. Does nothing if there is no Orderer section.
pub(crate) fn replace_consenters(root: &mut ConfigGroup, consenters: Vec<smartbft::Consenter>) {
    let consensus_type = consensus_type_of(root);
    let raft_config = raft_metadata(root);
    let Some(orderer_group) = root.groups.get_mut("Orderer") else {
        return;
    };

    if let Some(mut consensus_type) = consensus_type
        && let Some(mut raft_config) = raft_config
    {
        raft_config.consenters = consenters.into_iter().map(to_raft_consenter).collect();
        consensus_type.metadata = raft_config.encode_to_vec();
        orderer_group.replace_value("ConsensusType", &consensus_type);
    } else {
        // Without Raft metadata, this is BFT, which lists its consenters in a value of their own.
        let bft_orderers = Orderers {
            consenter_mapping: consenters,
        };
        orderer_group.replace_value("Orderers", &bft_orderers);
        set_bft_block_validation(orderer_group);
    }
}

/// The consenters and options of Raft; `None` for other consensus types.
pub(crate) fn raft_metadata(group: &ConfigGroup) -> Option<RaftMetadata> {
    let raft = consensus_type_of(group)
        .filter(|consensus| consensus.r#type == OrdererType::Raft.name())?;
    RaftMetadata::decode(raft.metadata.as_slice()).ok()
}

/// Sets the policy `BlockValidation` of a BFT channel's Orderer group to the signatures of a quorum
/// of consenters. Orderers accept only this policy, byte for byte (fabric 3
/// `orderer/consensus/smartbft/configverifier.go`).
pub(crate) fn set_bft_block_validation(orderer: &mut ConfigGroup) {
    if let Some(orderers) = orderer.value::<Orderers>("Orderers")
        && let Some(validation) = orderer.policies.get_mut("BlockValidation")
    {
        validation.policy = Some(bft_block_validation(&orderers.consenter_mapping));
    }
}
