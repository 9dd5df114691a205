//! Returns the genesis blocks of a network, and creates and stores the missing ones.

use super::genesis::{ReceivedBlock, as_created, sha256};
use super::history::History;
use super::overrides::{OrdererHistory, endpoints};
use super::{drift, followed, imported, ownership};
use crate::channel::config::block;
use crate::channel::encode::groups;
use crate::channel::encode::input::{AddressForm, Encoding};
use crate::crypto::PublicMaterial;
use fabkube_model::diag::{Code, Problem, Problems, Stop, start_again_or};
use fabkube_model::fs::FileMode;
use fabkube_model::lock::{ChannelLock, Lock};
use fabkube_model::network::{Channel, Network};
use fabkube_model::store::Store;
use fabkube_model::{advice, command};
use std::path::Path;

/// The stored genesis blocks of a network.
#[derive(Clone, Debug)]
pub struct Artifacts {
    /// The genesis block of each channel, in the order of [`Network::channels_with_block`].
    pub blocks: Vec<ChannelBlock>,
    /// The paths of the block files that this run has created, to report to the user.
    pub created_files: Vec<String>,
    /// How the orderers have changed since these blocks.
    pub orderers: OrdererHistory,
}

impl Artifacts {
    /// The newest imported config block of a channel; `None` unless the channel belongs to other
    /// companies.
    pub fn newest(&self, channel: &str) -> Option<&ReceivedBlock> {
        let block = self.blocks.iter().find(|block| block.channel == channel)?;
        block.newest.as_ref()
    }

    /// The orderers of all channels that belong to other companies, from their newest imported
    /// blocks.
    pub fn imported_orderers(&self) -> Vec<followed::ImportedOrderer> {
        let newest = self.blocks.iter().filter_map(|block| block.newest.as_ref());
        newest
            .flat_map(|block| block.content.imported_orderers())
            .collect()
    }

    /// Records the hash of each genesis block in the lock file, and marks it as checked.
    pub fn remember(&self, lock: &mut Lock) {
        for known in &self.blocks {
            let entry = ChannelLock {
                block: known.sha256.clone(),
                unchecked: false,
            };
            lock.channels.insert(known.channel.clone(), entry);
        }
    }
}

/// The genesis block of a channel.
#[derive(Clone, Debug)]
pub struct ChannelBlock {
    pub channel: String,
    /// The name of the block's file in the store, such as `mychannel.block`.
    pub file: String,
    pub bytes: Vec<u8>,
    /// `sha256:` and the hex SHA-256 of the file.
    pub sha256: String,
    /// The newest imported config block, which can be the genesis block. `None` unless the channel
    /// belongs to other companies.
    pub newest: Option<ReceivedBlock>,
}

impl ChannelBlock {
    fn new(channel: &Channel, bytes: Vec<u8>) -> Self {
        let bytes = as_created(bytes);
        Self {
            channel: channel.name.clone(),
            file: channel.file(),
            sha256: sha256(&bytes),
            bytes,
            newest: None,
        }
    }
}

/// Returns the genesis block of every channel, and stages missing ones in `store`. Fails if nodes
/// cannot work with a stored block, or if a missing one must not be created here.
pub(crate) fn encode(
    network: &Network,
    public: &PublicMaterial,
    history: History,
    store: &Store,
    problems: &mut Problems,
) -> Result<Artifacts, Stop> {
    let encoding = Encoding::new(network, public, AddressForm::Deployed);
    let mut blocks = Vec::new();
    let mut made = Vec::new();
    let mut orderers = OrdererHistory::new(network);
    for (channel, stored) in network.channels_with_block().zip(history.blocks) {
        let later = history.orderers.get(&channel.name);
        let later = later.cloned().unwrap_or_default();
        if channel.followed.is_some() {
            let Some(stored) = stored else {
                problems.push(followed::belongs_to_others(channel));
                continue;
            };
            drift::check(&stored, channel, encoding, problems);
            if let Some(newest) = &stored.newest {
                problems.extend(ownership::check(&newest.content, channel, network, public));
                let first = endpoints(&stored.group);
                orderers.follow(&channel.name, first, later, newest.content.orderers());
            }
            blocks.push(ChannelBlock {
                newest: stored.newest,
                ..ChannelBlock::new(channel, stored.bytes)
            });
            continue;
        }

        let group = groups::new_channel_group(channel, encoding, problems)?;
        let first = stored.as_ref().map_or(&group, |stored| &stored.group);
        orderers.add(&channel.name, first, later, &group);
        if let Some(stored) = stored {
            drift::check(&stored, channel, encoding, problems);
            problems.extend(imported::check(&stored, channel, network, group));
            blocks.push(ChannelBlock::new(channel, stored.bytes));
        } else if let Some(system) = &history.former_system {
            problems.push(may_run(channel, system, store));
        } else {
            let file = channel.file();
            let stamp = block::Stamp::now()?;
            let block = block::genesis(&channel.name, group, network.fabric_version, &stamp);
            store.add(Path::new(&file), &block, FileMode::Public)?;
            made.push(store.path(Path::new(&file)).display().to_string());
            blocks.push(ChannelBlock::new(channel, block));
        }
    }
    problems.extend(orderers.warnings());
    problems.stop_on_errors()?;
    Ok(Artifacts {
        blocks,
        created_files: made,
        orderers,
    })
}

/// The problem of a channel without a block that orderers may have created through the former
/// system channel. A second genesis block would split it.
fn may_run(channel: &Channel, system: &str, store: &Store) -> Problem {
    let name = &channel.name;
    let file = store.path(Path::new(&channel.file()));
    let file = file.display();
    let message = format!(
        "the genesis block of channel `{name}` was not found, but the channel may already be \
         running, because this network had the system channel `{system}`"
    );
    Problem::new(Code::ChannelMayRun, message)
        .at(&channel.place)
        .help(start_again_or(advice!(
            "fetch the genesis block with {}; if the channel is new, run {}",
            command::on_cluster(format!(
                "channel fetch 0 --channel {name} -o {}",
                command::quoted_path(&file)
            )),
            command::fabkube(format!("channel genesis --replace --channel {name}"))
        )))
}

/// The genesis blocks in the store. Channels without one are skipped.
pub(crate) fn blocks(network: &Network, store: &Store) -> Result<Vec<ChannelBlock>, Stop> {
    let mut blocks = Vec::new();
    for channel in network.channels_with_block() {
        let bytes = store.read(Path::new(&channel.file()))?;
        blocks.extend(bytes.map(|bytes| ChannelBlock::new(channel, bytes)));
    }
    Ok(blocks)
}
