//! Returns the genesis blocks of a network, and creates and stores the missing ones.

use super::genesis::{ReceivedBlock, StoredGenesis, sha256, without_peer_metadata};
use super::history::StoredChannels;
use super::key_kinds::ed25519_warning;
use super::overrides::{OrdererHistory, orderer_endpoints};
use super::{drift, followed, imported, ownership};
use crate::config::block;
use crate::encode::groups;
use crate::encode::input::EncodingInput;
use fabkube_diagnostics::{
    Code, Problem, Problems, Stop, advice, command, help_with_new_network_hint,
};
use fabkube_fs::FileMode;
use fabkube_network::{Channel, Network};
use fabkube_project::lock::{ChannelLock, Lock};
use fabkube_project::store::Store;
use fabric_proto::configtx::ConfigGroup;
use std::path::{Path, PathBuf};

/// The stored genesis blocks of a network.
#[derive(Clone, Debug)]
pub struct Artifacts {
    /// The genesis block of each channel, in the order of [`Network::channels_with_block`].
    pub blocks: Vec<ChannelBlock>,
    /// The paths of the block files that this run has created, to report to the user.
    pub created_files: Vec<String>,
    /// How the orderers have changed since these blocks.
    pub orderer_history: OrdererHistory,
}

impl Artifacts {
    /// The newest imported config block of a channel; `None` unless the channel belongs to other
    /// companies.
    pub fn newest_block(&self, channel: &str) -> Option<&ReceivedBlock> {
        let block = self.blocks.iter().find(|block| block.channel == channel)?;
        block.newest_block.as_ref()
    }

    /// The orderers of all channels that belong to other companies, from their newest imported
    /// blocks.
    pub fn imported_orderers(&self) -> Vec<followed::ImportedOrderer> {
        self.blocks
            .iter()
            .filter_map(|block| block.newest_block.as_ref())
            .flat_map(|block| block.content.imported_orderers())
            .collect()
    }

    /// Records the hash of each new genesis block in the lock file as a draft, and marks all blocks
    /// as checked.
    pub fn record_in_lock(&self, lock: &mut Lock) {
        for block in &self.blocks {
            let new_entry = ChannelLock {
                block_hash: block.sha256.clone(),
                is_draft: true,
                pending_hash: None,
                has_unchecked_rights: false,
            };
            lock.channels
                .entry(block.channel.clone())
                .and_modify(|entry| entry.has_unchecked_rights = false)
                .or_insert(new_entry);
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
    pub newest_block: Option<ReceivedBlock>,
}

impl ChannelBlock {
    fn new(channel: &Channel, bytes: Vec<u8>) -> Self {
        let bytes = without_peer_metadata(bytes);
        Self {
            channel: channel.name.clone(),
            file: channel.artifact_file(),
            sha256: sha256(&bytes),
            bytes,
            newest_block: None,
        }
    }
}

/// Returns the genesis block of every channel, and stages missing ones in `store`. Fails if nodes
/// cannot work with a stored block, or if a missing one must not be created here.
pub fn ensure_genesis_blocks(
    encoding: EncodingInput<'_>,
    stored: StoredChannels,
    store: &Store,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<Artifacts, Stop> {
    let network = encoding.network;
    let mut blocks = Vec::new();
    let mut created_files = Vec::new();
    let mut orderer_history = OrdererHistory::new(network);

    // `genesis_per_channel` was read in the order of `channels_with_block`.
    let channels_with_genesis = network
        .channels_with_block()
        .zip(stored.genesis_per_channel);
    for (channel, stored_genesis) in channels_with_genesis {
        let locked_orderer_states = lock
            .orderer_history
            .get(&channel.name)
            .cloned()
            .unwrap_or_default();

        if channel.belongs_to_other_party() {
            let Some(stored_genesis) = stored_genesis else {
                problems.push(followed::missing_followed_block_problem(channel));
                continue;
            };
            check_partner_genesis(&stored_genesis, channel, encoding, problems);
            if let Some(newest_block) = &stored_genesis.newest_block {
                problems.extend(ed25519_warning(
                    channel,
                    &newest_block.content.group,
                    encoding,
                ));
                let genesis_endpoints = orderer_endpoints(&stored_genesis.group);
                orderer_history.add_followed_channel(
                    &channel.name,
                    genesis_endpoints,
                    locked_orderer_states,
                    newest_block.content.orderer_endpoints(),
                );
            }
            blocks.push(ChannelBlock {
                newest_block: stored_genesis.newest_block,
                ..ChannelBlock::new(channel, stored_genesis.bytes)
            });
            continue;
        }

        let desired_config = groups::new_channel_group(channel, encoding, problems)?;
        problems.extend(ed25519_warning(channel, &desired_config, encoding));
        let genesis_config = stored_genesis
            .as_ref()
            .map_or(&desired_config, |stored_genesis| &stored_genesis.group);
        orderer_history.add_own_channel(
            &channel.name,
            genesis_config,
            locked_orderer_states,
            &desired_config,
        );

        if let Some(stored_genesis) = stored_genesis {
            check_own_genesis(&stored_genesis, channel, desired_config, encoding, problems);
            blocks.push(ChannelBlock::new(channel, stored_genesis.bytes));
        } else if let Some(system_channel) = &stored.former_system_channel {
            problems.push(may_be_running_problem(channel, system_channel, store));
        } else {
            let block = block::encode_genesis(
                &channel.name,
                desired_config,
                network.fabric_version,
                &block::TimeAndNonce::now()?,
            );
            let block_file = PathBuf::from(channel.artifact_file());
            store.add(&block_file, &block, FileMode::Public)?;
            created_files.push(store.path(&block_file).display().to_string());
            blocks.push(ChannelBlock::new(channel, block));
        }
    }

    problems.extend(orderer_history.warnings(network));
    problems.stop_on_errors()?;
    Ok(Artifacts {
        blocks,
        created_files,
        orderer_history,
    })
}

fn check_partner_genesis(
    genesis: &StoredGenesis,
    channel: &Channel,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) {
    drift::check(genesis, channel, encoding, problems);
    if let Some(newest_block) = &genesis.newest_block
        && let Some(problem) = ownership::conflict_problem(
            &newest_block.content,
            channel,
            encoding.network,
            encoding.public_material,
        )
    {
        problems.push(problem);
    }
}

fn check_own_genesis(
    genesis: &StoredGenesis,
    channel: &Channel,
    desired_config: ConfigGroup,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) {
    drift::check(genesis, channel, encoding, problems);
    if let Some(problem) =
        imported::unexpected_rights_problem(genesis, channel, encoding.network, desired_config)
    {
        problems.push(problem);
    }
}

/// The problem of a channel without a block that orderers may have created through the former
/// system channel. A second genesis block would split it.
fn may_be_running_problem(channel: &Channel, system_channel: &str, store: &Store) -> Problem {
    let name = &channel.name;
    let path = store.path(Path::new(&channel.artifact_file()));
    let message = format!(
        "the genesis block of channel `{name}` was not found, but the channel may already be \
         running, because this network had the system channel `{system_channel}`"
    );
    let remedy = advice!(
        "fetch the genesis block with {}; if the channel is new, run {}",
        command::on_cluster(format!(
            "channel fetch 0 --channel {name} -o {}",
            command::shell_quoted_path(path.display())
        )),
        command::fabkube(format!("channel genesis --replace --channel {name}"))
    );
    Problem::new(Code::ChannelMayRun, message)
        .at(&channel.place)
        .help(help_with_new_network_hint(remedy))
}

/// The note for a channel that gets a new genesis block, although its keys come from elsewhere.
pub fn new_block_for_existing_keys_note(channel: &Channel, store: &Store) -> Problem {
    let name = &channel.name;
    let path = store.path(Path::new(&channel.artifact_file()));
    let message = format!(
        "`{name}` gets a new genesis block for your existing keys, which fits only a new channel"
    );
    let help = format!(
        "if the channel is already running, fetch its real block with `peer channel fetch 0 {} -c \
         {name}`, and delete any entry of `{name}` under `channels` in `fabkube.lock` (`fabkube \
         explain migrate`)",
        command::shell_quoted_path(path.display())
    );
    Problem::new(Code::BlockForExistingKeys, message)
        .at(&channel.place)
        .help(help)
}

/// The genesis blocks in the store. Channels without one are skipped.
pub fn stored_blocks(network: &Network, store: &Store) -> Result<Vec<ChannelBlock>, Stop> {
    let mut blocks = Vec::new();
    for channel in network.channels_with_block() {
        if let Some(bytes) = store.read(Path::new(&channel.artifact_file()))? {
            blocks.push(ChannelBlock::new(channel, bytes));
        }
    }
    Ok(blocks)
}
