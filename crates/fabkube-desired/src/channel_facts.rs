//! The facts that a plan needs about each channel, computed from a bundle.

use super::{Bundle, Digests};
use fabkube_channel::{ChannelSettings, Comparison, RunningConfig};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::CreatedBy;
use fabric_proto::common::Block;
use std::collections::{BTreeMap, BTreeSet};

/// The facts that follow from the genesis blocks and configurations of the channels. Bundles do not
/// store them: [`super::Bundle::channel_facts`] computes them.
#[derive(Clone, Debug, Default)]
pub struct ChannelFacts {
    /// The facts about the genesis block of each channel that no transaction creates, by channel
    /// name.
    pub genesis: BTreeMap<String, GenesisFacts>,
    /// The digests of each channel, by channel name.
    pub digests: BTreeMap<String, Digests>,
    /// The names of the channels that other companies define, and that the files only follow.
    pub followed: BTreeSet<String>,
}

/// The facts that a plan needs about the genesis block of a channel.
#[derive(Clone, Debug)]
pub struct GenesisFacts {
    /// `sha256:` and the hex SHA-256 of the block, as in the lock file and the marks of volumes.
    pub fingerprint: String,
    /// The hash of the genesis block's data, not of its header.
    pub data_hash: Vec<u8>,
    /// The settings in the genesis block.
    pub settings: ChannelSettings,
    /// The comparison of the genesis block's configuration with that in the files; `None` if no
    /// update can lead from one to the other.
    pub comparison: Option<Comparison>,
}

impl Bundle {
    /// Computes each channel's [`Digests`], and its [`GenesisFacts`] unless a transaction creates
    /// it. Fails if a genesis block is invalid.
    pub fn channel_facts(&self, problems: &mut Problems) -> Result<ChannelFacts, Stop> {
        let digests = |index| Digests::new(&self.desired.channels[index], self);
        self.channel_facts_with(digests, &BTreeSet::new(), problems)
    }

    /// Like [`Self::channel_facts`], with the `digests` of the channel at each index. The channels
    /// that are known to be `running` get no [`GenesisFacts::comparison`], which a plan needs only
    /// to start a channel.
    pub fn channel_facts_with(
        &self,
        digests: impl Fn(usize) -> Digests,
        running: &BTreeSet<&str>,
        problems: &mut Problems,
    ) -> Result<ChannelFacts, Stop> {
        let mut facts = ChannelFacts::default();
        for (index, channel) in self.desired.channels.iter().enumerate() {
            let name = &channel.name;
            // An agent's bundle has only the channels of its namespace.
            let Some(desired_config) = self.payload.configs.get(name) else {
                continue;
            };
            facts.digests.insert(name.clone(), digests(index));
            if desired_config.is_followed() {
                facts.followed.insert(name.clone());
            }

            // A channel that is created by a transaction has no genesis block to read.
            if channel.created_by == CreatedBy::Transaction {
                continue;
            }
            let Some(block_bytes) = self.payload.genesis_artifacts.get(name) else {
                continue;
            };

            let genesis_config =
                RunningConfig::from_bytes(block_bytes, channel.place.clone(), problems)?;
            let genesis = GenesisFacts {
                fingerprint: fabkube_channel::sha256(block_bytes),
                data_hash: Block::from_bytes(block_bytes)
                    .unwrap_or_default()
                    .data_hash(),
                settings: genesis_config.settings(),
                comparison: if running.contains(name.as_str()) {
                    None
                } else {
                    genesis_config.compare(desired_config).ok()
                },
            };
            facts.genesis.insert(name.clone(), genesis);
        }
        Ok(facts)
    }
}
