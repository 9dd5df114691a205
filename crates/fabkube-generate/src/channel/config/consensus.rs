//! Reads and replaces the consensus type and the consenters in a configuration.

use super::policy::bft_block_validation;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::orderer::{ConsensusType, RaftConsenter, RaftMetadata};
use fabric_proto::smartbft::{self, Orderers};
use prost::Message;

/// `OrdererType` of Raft.
pub const ETCDRAFT: &str = "etcdraft";

/// `OrdererType` of Kafka.
pub const KAFKA: &str = "kafka";

/// `OrdererType` of BFT.
pub const BFT: &str = "BFT";

/// BFT stores the same as Raft for each consenter, and an ID, an MSP ID and an identity.
pub fn as_in_bft(raft: RaftConsenter) -> smartbft::Consenter {
    smartbft::Consenter {
        host: raft.host,
        port: raft.port,
        client_tls_cert: raft.client_tls_cert,
        server_tls_cert: raft.server_tls_cert,
        ..smartbft::Consenter::default()
    }
}

/// The consensus type in a channel's configuration.
pub fn of_channel(group: &ConfigGroup) -> Option<ConsensusType> {
    group.at(&["Orderer"])?.value("ConsensusType")
}

/// The options of BFT; empty for other consensus types.
pub fn bft_options(root: &ConfigGroup) -> smartbft::Options {
    let bft = of_channel(root).filter(|consensus| consensus.r#type == BFT);
    bft.and_then(|bft| smartbft::Options::decode(&*bft.metadata).ok())
        .unwrap_or_default()
}

/// The consenters of a channel in BFT's form. Those of Raft have no ID, no MSP ID and no identity.
pub fn consenters(group: &ConfigGroup) -> Vec<smartbft::Consenter> {
    if let Some(metadata) = of_channel(group).as_ref().and_then(raft_metadata) {
        return metadata.consenters.into_iter().map(as_in_bft).collect();
    }
    let orderers = group
        .at(&["Orderer"])
        .and_then(|orderer| orderer.value::<Orderers>("Orderers"));
    orderers.unwrap_or_default().consenter_mapping
}

/// Replaces a channel's consenters. They have the form of [`consenters`].
pub fn replace_consenters(group: &mut ConfigGroup, consenters: Vec<smartbft::Consenter>) {
    let consensus = of_channel(group);
    let Some(orderer) = group.groups.get_mut("Orderer") else {
        return;
    };
    if let Some(consensus) = consensus
        && let Some(mut metadata) = raft_metadata(&consensus)
    {
        let consenter = |bft: smartbft::Consenter| RaftConsenter {
            host: bft.host,
            port: bft.port,
            client_tls_cert: bft.client_tls_cert,
            server_tls_cert: bft.server_tls_cert,
        };
        metadata.consenters = consenters.into_iter().map(consenter).collect();
        let consensus = ConsensusType {
            metadata: metadata.encode_to_vec(),
            ..consensus
        };
        orderer.replace_value("ConsensusType", &consensus);
    } else {
        let consenter_mapping = consenters;
        orderer.replace_value("Orderers", &Orderers { consenter_mapping });
        validate_by_consenters(orderer);
    }
}

fn raft_metadata(consensus: &ConsensusType) -> Option<RaftMetadata> {
    (consensus.r#type == ETCDRAFT)
        .then(|| RaftMetadata::decode(consensus.metadata.as_slice()).ok())?
}

/// Sets BFT's policy for blocks: the signatures of a quorum of consenters. Orderers accept only
/// this policy, byte for byte (fabric 3 `orderer/consensus/smartbft/configverifier.go`).
pub fn validate_by_consenters(orderer: &mut ConfigGroup) {
    if let Some(orderers) = orderer.value::<Orderers>("Orderers")
        && let Some(validation) = orderer.policies.get_mut("BlockValidation")
    {
        validation.policy = Some(bft_block_validation(&orderers.consenter_mapping));
    }
}
