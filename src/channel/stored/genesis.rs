//! A genesis block that already exists: its content and its hash.

use crate::channel::config::orgs::{self, KnownRoots};
use crate::channel::config::{addresses, block};
use crate::network::{HostPort, check_channel_name};
use fabric_client::proto::configtx::ConfigGroup;
use sha2::{Digest, Sha256};
use std::path::PathBuf;

/// A genesis block in the store.
pub(super) struct Stored {
    pub path: PathBuf,
    pub bytes: Vec<u8>,
    pub group: ConfigGroup,
    /// See [`crate::lock::ChannelLock::unchecked`].
    pub is_unchecked: bool,
}

/// The content of a genesis block, for members that did not create it.
pub struct FirstBlock {
    pub channel: String,
    pub addresses: Vec<HostPort>,
    pub orgs: Vec<KnownRoots>,
    pub(super) group: ConfigGroup,
}

/// Reads a genesis block, or returns why the bytes are not one.
pub fn first_block(bytes: &[u8]) -> Result<FirstBlock, String> {
    let block::ConfigBlock {
        channel_id, group, ..
    } = block::read(bytes)?;
    check_channel_name(&channel_id)?;
    Ok(FirstBlock {
        channel: channel_id,
        addresses: addresses::addresses(&group),
        orgs: orgs::known_roots(&group),
        group,
    })
}

/// How the lock file identifies a block: `sha256:` and the hex SHA-256.
pub fn sha256(bytes: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(bytes)))
}
