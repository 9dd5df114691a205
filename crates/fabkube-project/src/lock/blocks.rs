//! The genesis blocks in the lock file. A block is a draft, which follows the user's files, until
//! the project pins it.

use super::Lock;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The genesis block of a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChannelLock {
    /// `sha256:` and the hex SHA-256 of the block file.
    #[serde(rename = "block")]
    pub block_hash: String,
    /// Whether `render` has generated the block, and no command has pinned it since.
    #[serde(rename = "draft", skip_serializing_if = "std::ops::Not::not")]
    pub is_draft: bool,
    /// The hash of the draft that a run is about to write. Only a killed run leaves it in the file.
    #[serde(rename = "pending", skip_serializing_if = "Option::is_none")]
    pub pending_hash: Option<String>,
    /// Whether the block was imported, and still has to be compared with configtx.yaml.
    #[serde(rename = "unchecked", skip_serializing_if = "std::ops::Not::not")]
    pub has_unchecked_rights: bool,
}

impl Lock {
    /// The fingerprints of all recorded genesis blocks, including replaced ones and those of
    /// channels that the user's files no longer have.
    pub fn genesis_fingerprints(&self) -> BTreeSet<String> {
        self.channels
            .values()
            .map(|channel| &channel.block_hash)
            .chain(&self.replaced_blocks)
            .cloned()
            .collect()
    }

    /// The fingerprints of the replaced genesis blocks that no channel has taken back.
    pub fn kept_fingerprints(&self) -> BTreeSet<String> {
        self.replaced_blocks
            .iter()
            .filter(|hash| {
                self.channels
                    .values()
                    .all(|channel| channel.block_hash != **hash)
            })
            .cloned()
            .collect()
    }

    /// Whether the project has committed to its genesis blocks. One pinned block pins them all.
    pub fn is_pinned(&self) -> bool {
        self.channels.values().any(|channel| !channel.is_draft)
    }

    /// Whether [`Self::pin_blocks`] would change an entry.
    pub fn has_drafts(&self) -> bool {
        self.channels.values().any(|channel| channel.is_draft)
    }

    /// Ends all drafts, so that no later render replaces a genesis block.
    pub fn pin_blocks(&mut self) {
        self.drafts_span_namespaces = false;
        for channel in self.channels.values_mut() {
            channel.is_draft = false;
        }
    }

    /// Gives a channel the block with the fingerprint `hash`, and lists its former one as replaced.
    /// Each block keeps its own history of orderers. A channel without an entry gets a pinned one.
    pub fn switch_block(&mut self, channel: &str, hash: &str) {
        let entry = self.channels.entry(channel.to_owned()).or_default();
        let old_hash = std::mem::replace(&mut entry.block_hash, hash.to_owned());
        if old_hash.is_empty() || old_hash == hash {
            return;
        }
        entry.has_unchecked_rights = false;

        if let Some(history) = self.orderer_history.remove(channel) {
            self.orderer_history.insert(old_hash.clone(), history);
        }
        if let Some(history) = self.orderer_history.remove(hash) {
            self.orderer_history.insert(channel.to_owned(), history);
        }
        self.replaced_blocks
            .retain(|replaced| *replaced != old_hash);
        self.replaced_blocks.push(old_hash);
    }
}
