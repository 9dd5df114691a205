//! A genesis block that already exists: its content and its hash.

use crate::config::orgs::{OrgRoots, all_orgs, msp_of};
use crate::config::{addresses, block};
use fabkube_network::{HostPort, check_channel_name};
use fabric_proto::common::Block;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::Capabilities;
use sha2::{Digest, Sha256};
use std::path::PathBuf;

/// A genesis block in the store.
pub(super) struct StoredGenesis {
    pub path: PathBuf,
    pub bytes: Vec<u8>,
    /// The root group of the block's configuration: `/Channel`.
    pub group: ConfigGroup,
    /// Whether the block was imported, and still has to be compared with configtx.yaml.
    pub is_unchecked_import: bool,
    /// The newest imported config block, which can be the genesis block. `None` unless the channel
    /// belongs to other companies.
    pub newest_block: Option<ReceivedBlock>,
}

/// A config block from another company.
#[derive(Clone, Debug)]
pub struct ReceivedBlock {
    pub bytes: Vec<u8>,
    pub content: BlockContent,
}

/// The content of a config block, for members that did not create it.
#[derive(Clone, Debug)]
pub struct BlockContent {
    pub channel: String,
    /// The block's number; 0 for a genesis block.
    pub number: u64,
    /// The addresses of all consenters, orderer endpoints and anchor peers in the block.
    pub addresses: Vec<HostPort>,
    /// The MSP ID and the root CAs of each org in the block.
    pub org_roots: Vec<OrgRoots>,
    /// The number of updates that have led to this configuration.
    pub(super) sequence: u64,
    /// The root group of the block's configuration: `/Channel`.
    pub(crate) group: ConfigGroup,
}

impl BlockContent {
    /// The addresses at which peers and consenters dial the orderers.
    pub fn orderer_addresses(&self) -> Vec<HostPort> {
        addresses::orderer_addresses(&self.group)
    }

    /// The names of the capabilities of the channel and of its sections, such as `V2_5`.
    pub fn capabilities(&self) -> impl Iterator<Item = String> {
        std::iter::once(&self.group)
            .chain(self.group.groups.values())
            .filter_map(|group| group.value::<Capabilities>("Capabilities"))
            .flat_map(|value| value.capabilities.into_keys())
    }
}

/// Reads a genesis block, or returns why the bytes are not one.
pub fn read_genesis_block(bytes: &[u8]) -> Result<BlockContent, String> {
    to_block_content(block::read_genesis(bytes)?)
}

/// Reads a config block with any number, or returns why the bytes are not one.
pub fn read_config_block(bytes: &[u8]) -> Result<BlockContent, String> {
    to_block_content(block::read_received(bytes)?)
}

fn to_block_content(block: block::ConfigBlock) -> Result<BlockContent, String> {
    let block::ConfigBlock {
        channel_id,
        number,
        sequence,
        root_group: group,
    } = block;
    check_channel_name(&channel_id)?;
    Ok(BlockContent {
        channel: channel_id,
        number,
        addresses: addresses::node_addresses(&group),
        org_roots: all_orgs(&group)
            .filter_map(msp_of)
            .map(OrgRoots::from_msp)
            .collect(),
        sequence,
        group,
    })
}

/// Restores a block to the bytes with which it was created, by removing the metadata that a peer
/// adds. The header and the data, which identify the block, stay the same.
pub fn without_peer_metadata(bytes: Vec<u8>) -> Vec<u8> {
    let mut block = Block::from_bytes(&bytes).unwrap_or_default();
    if block.clear_node_metadata() {
        block.to_bytes()
    } else {
        bytes
    }
}

/// `sha256:` and the hex SHA-256 of the bytes. The lock file identifies a block by this digest of
/// its bytes [`without_peer_metadata`].
pub fn sha256(bytes: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(bytes)))
}
