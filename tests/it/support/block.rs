//! Extracts the addresses that Fabric nodes would dial from a genesis block.

use fabric_proto::common::Block;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::OrdererAddresses;
use fabric_proto::orderer::{ConsensusType, RaftMetadata};
use fabric_proto::peer::AnchorPeers;
use fabric_proto::smartbft::Orderers;
use prost::Message;

/// An address in a block, with the TLS certificate expected there if the block specifies one.
#[derive(Clone, Debug, PartialEq)]
pub struct Dialled {
    pub address: String,
    pub certificate: Option<Vec<u8>>,
}

/// All addresses in the block.
pub fn addresses(block: &[u8]) -> Vec<Dialled> {
    let config = Block::from_bytes(block).unwrap().config().unwrap();
    let mut dialled = Vec::new();
    collect(&config.channel_group.unwrap(), &mut dialled);
    dialled
}

/// The addresses in a block of a project.
pub fn addresses_in(project: &crate::support::Project, file: &str) -> Vec<String> {
    addresses(&project.bytes(file))
        .into_iter()
        .map(|dialled| dialled.address)
        .collect()
}

fn collect(group: &ConfigGroup, dialled: &mut Vec<Dialled>) {
    for (name, value) in &group.values {
        let bytes = value.value.as_slice();
        match name.as_str() {
            "Endpoints" | "OrdererAddresses" => {
                let addresses = OrdererAddresses::decode(bytes).unwrap().addresses;
                dialled.extend(addresses.into_iter().map(|address| Dialled {
                    address,
                    certificate: None,
                }));
            }
            "AnchorPeers" => {
                let peers = AnchorPeers::decode(bytes).unwrap().anchor_peers;
                dialled.extend(peers.into_iter().map(|peer| Dialled {
                    address: format!("{}:{}", peer.host, peer.port),
                    certificate: None,
                }));
            }
            "ConsensusType" => {
                let consensus = ConsensusType::decode(bytes).unwrap();
                if consensus.r#type != "etcdraft" {
                    continue;
                }
                let raft = RaftMetadata::decode(consensus.metadata.as_slice()).unwrap();
                dialled.extend(raft.consenters.into_iter().map(|consenter| Dialled {
                    address: format!("{}:{}", consenter.host, consenter.port),
                    certificate: Some(consenter.server_tls_cert),
                }));
            }
            "Orderers" => {
                let consenters = Orderers::decode(bytes).unwrap().consenter_mapping;
                dialled.extend(consenters.into_iter().map(|consenter| Dialled {
                    address: format!("{}:{}", consenter.host, consenter.port),
                    certificate: Some(consenter.server_tls_cert),
                }));
            }
            _ => {}
        }
    }
    for group in group.groups.values() {
        collect(group, dialled);
    }
}
