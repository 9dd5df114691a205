//! A genesis block that already exists: its content and its hash.

use crate::channel::config::orgs::{KnownRoots, all_orgs, msp_of};
use crate::channel::config::{addresses, block};
use fabkube_model::network::{HostPort, check_channel_name};
use fabric_proto::common::Block;
use fabric_proto::configtx::ConfigGroup;
use sha2::{Digest, Sha256};
use std::path::PathBuf;

/// A genesis block in the store.
pub(super) struct Stored {
    pub path: PathBuf,
    pub bytes: Vec<u8>,
    pub group: ConfigGroup,
    /// See [`fabkube_model::lock::ChannelLock::unchecked`].
    pub is_unchecked: bool,
    /// For a followed channel, the newest config block that was imported. It can be this one.
    pub newest: Option<ReceivedBlock>,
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
    /// 0 for a genesis block.
    pub number: u64,
    pub addresses: Vec<HostPort>,
    pub orgs: Vec<KnownRoots>,
    pub(super) sequence: u64,
    pub(super) group: ConfigGroup,
}

/// Reads a genesis block, or returns why the bytes are not one.
pub fn first_block(bytes: &[u8]) -> Result<BlockContent, String> {
    content(block::read(bytes)?)
}

/// Reads a config block with any number, or returns why the bytes are not one.
pub(crate) fn config_block(bytes: &[u8]) -> Result<BlockContent, String> {
    content(block::read_received(bytes)?)
}

fn content(block: block::ConfigBlock) -> Result<BlockContent, String> {
    let block::ConfigBlock {
        channel_id,
        number,
        sequence,
        group,
    } = block;
    check_channel_name(&channel_id)?;
    let msps = all_orgs(&group).filter_map(msp_of);
    Ok(BlockContent {
        channel: channel_id,
        number,
        addresses: addresses::addresses(&group),
        orgs: msps.map(KnownRoots::of).collect(),
        sequence,
        group,
    })
}

/// A genesis block as it was created, even if it was fetched from a peer. Only its header
/// identifies a block, and covers all of its data; a peer adds its verdicts beside these.
pub(crate) fn as_created(bytes: Vec<u8>) -> Vec<u8> {
    let mut block = Block::from_bytes(&bytes).unwrap_or_default();
    if block.remove_additions() {
        block.to_bytes()
    } else {
        bytes
    }
}

/// How the lock file identifies a block, [`as_created`]: `sha256:` and the hex SHA-256.
pub(crate) fn sha256(bytes: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(bytes)))
}
