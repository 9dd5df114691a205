//! Reads the stored genesis blocks and checks them against `fabkube.lock` and the channels in the
//! files. `drift` checks whether their content still matches the files.

use super::genesis::{StoredGenesis, sha256, without_peer_metadata};
use super::kept::kept_blocks;
use super::{brokers, followed};
use crate::EncodingInput;
use crate::config::consensus::consenters;
use crate::config::{block, orgs};
use crate::encode::groups::new_channel_group;
use fabkube_crypto::{ConsenterKeyKind, KeyInBlock, OrgInBlock, key_fingerprint};
use fabkube_diagnostics::{
    Code, Place, Problem, Problems, Stop, advice, command, help_with_new_network_hint,
};
use fabkube_network::{Channel, CreatedBy, HostPort, Network, Role, SYSTEM_BLOCK_FILE};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::smartbft;
use std::path::{Path, PathBuf};

/// The stored genesis blocks of a network, and what they contain.
#[derive(Default)]
pub struct StoredChannels {
    /// The channels that have no block yet, not even one that was refused.
    blockless_channels: Vec<String>,
    /// The stored genesis block of each channel, in the order of [`Network::channels_with_block`].
    /// `None` if it is missing or was refused.
    pub(super) genesis_per_channel: Vec<Option<StoredGenesis>>,
    /// The keys of this network's consenters in the stored blocks. They cannot be replaced, because
    /// the blocks contain their certificates.
    pub consenter_keys: Vec<KeyInBlock>,
    /// The orgs of this network whose CAs are in the stored blocks.
    pub orgs_in_blocks: Vec<OrgInBlock>,
    /// The name of the network's former system channel, if the files no longer define one.
    pub(super) former_system_channel: Option<String>,
}

impl StoredChannels {
    /// Reports the channels without a block, for a command that must not create one.
    pub fn require_all_blocks(&self, network: &Network, store: &Store, problems: &mut Problems) {
        for channel in self.channels_without_block(network) {
            let message = format!(
                "the genesis block of channel `{}` does not exist yet: `{}`",
                channel.name,
                store.path(channel.artifact_file().as_ref()).display()
            );
            let help = advice!(
                "run {}, or {} without `--frozen` or `--check` to create it, and keep a backup of \
                 the file",
                command::apply(),
                command::fabkube("render")
            );
            problems.report_at(Code::MissingBlock, &channel.place, message, help);
        }
    }

    /// Records the project's consenter keys and orgs that a genesis block contains.
    fn record_keys_and_orgs(
        &mut self,
        network: &Network,
        channel: &Channel,
        genesis: &StoredGenesis,
    ) {
        self.consenter_keys.extend(consenter_keys(
            network,
            channel,
            &genesis.group,
            &genesis.path,
        ));
        for org_in_block in own_orgs_in_genesis(channel, genesis) {
            let is_already_listed = self
                .orgs_in_blocks
                .iter()
                .any(|listed| listed.org == org_in_block.org);
            if !is_already_listed {
                self.orgs_in_blocks.push(org_in_block);
            }
        }
    }

    /// The channels that have never had a block.
    pub fn channels_without_block<'n>(
        &self,
        network: &'n Network,
    ) -> impl Iterator<Item = &'n Channel> {
        network
            .channels_with_block()
            .filter(|channel| self.blockless_channels.contains(&channel.name))
    }

    /// Records the hash of each stored genesis block in the lock file. A block that the user has
    /// supplied or copied back pins all of them.
    pub fn record_in_lock(&self, network: &Network, lock: &mut Lock) {
        for (channel, genesis) in network.channels_with_block().zip(&self.genesis_per_channel) {
            let Some(genesis) = genesis else { continue };
            let hash = sha256(&genesis.bytes);
            let entry = lock.channels.entry(channel.name.clone()).or_default();
            let pending_hash = entry.pending_hash.take();
            let is_expected = pending_hash.as_ref() == Some(&hash) || entry.block_hash == hash;
            // A killed run has listed its new block too, but may not have written it.
            let is_pending = |replaced: &String| Some(replaced) == pending_hash.as_ref();
            if let Some(index) = lock.replaced_blocks.iter().rposition(is_pending) {
                lock.replaced_blocks.remove(index);
            }

            lock.switch_block(&channel.name, &hash);
            if !is_expected {
                lock.pin_blocks();
            }
        }
    }

    /// The channels whose stored genesis block is not what the files would generate now, each with
    /// that block. A channel that cannot be encoded is left to the step that reports it.
    pub fn edited_channels<'n>(&self, encoding: EncodingInput<'n>) -> Vec<(&'n Channel, &[u8])> {
        let mut edited = Vec::new();
        for (channel, genesis) in encoding
            .network
            .channels_with_block()
            .zip(&self.genesis_per_channel)
        {
            if let Some(genesis) = genesis
                && let Ok(config) = new_channel_group(channel, encoding, &mut Problems::new())
                && config != genesis.group
            {
                edited.push((channel, genesis.bytes.as_slice()));
            }
        }
        edited
    }

    /// Reports the stored block of `channel` if nodes could not work with it.
    pub fn check_block(
        &self,
        channel: &Channel,
        encoding: EncodingInput<'_>,
        problems: &mut Problems,
    ) {
        for (stored_channel, genesis) in encoding
            .network
            .channels_with_block()
            .zip(&self.genesis_per_channel)
        {
            if stored_channel.name == channel.name
                && let Some(genesis) = genesis
            {
                super::drift::check(genesis, channel, encoding, problems);
            }
        }
    }
}

/// Reads the stored block of every channel. A block that `fabkube.lock` lists must exist and be
/// unchanged, or be a kept one. Errors are only collected, so that the next stage can add those of
/// the keys.
pub fn read_stored_channels(
    network: &Network,
    store: &Store,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<StoredChannels, Stop> {
    let mut stored = StoredChannels::default();
    if network.system_channel().is_none() {
        let name_in_lock_file =
            (!lock.system_channel.is_empty()).then(|| lock.system_channel.clone());
        stored.former_system_channel = stored_system_channel(store)?.or(name_in_lock_file);
    }

    for channel in network.channels_with_block() {
        let channel_lock = lock.channels.get(&channel.name);
        let file = channel.artifact_file();
        let path = store.path(Path::new(&file));
        let is_own_channel = channel.followed.is_none();
        let Some(bytes) = store.read(Path::new(&file))? else {
            match channel_lock {
                Some(_) => problems.push(missing_block_problem(channel, &path)),
                None if is_own_channel => stored.blockless_channels.push(channel.name.clone()),
                // A partner provides the block. Only commands that need it report its absence.
                None => {}
            }
            stored.genesis_per_channel.push(None);
            continue;
        };

        let mut genesis = parse_stored_genesis(channel, path, bytes, lock, problems);
        if let Some(genesis) = &mut genesis {
            genesis.newest_block =
                followed::read_newest_block(channel, &genesis.bytes, network, store, problems)?;
            // Skip a partner's block, whose nodes may have the same names as ours.
            if is_own_channel {
                brokers::check(genesis, channel, network, problems);
                stored.record_keys_and_orgs(network, channel, genesis);
            }
        }
        stored.genesis_per_channel.push(genesis);
    }

    // Until the blocks are pinned, the network may run with a kept one, and so with its keys.
    if !lock.is_pinned() {
        for block in kept_blocks(network, store, lock)? {
            if let Some(channel) = network.channel(&block.content.channel) {
                let keys = consenter_keys(network, channel, &block.content.group, &block.path);
                stored.consenter_keys.extend(keys);
            }
        }
    }
    Ok(stored)
}

/// The name of the system channel whose genesis block is stored; `None` if there is no such block.
pub fn stored_system_channel(store: &Store) -> Result<Option<String>, Stop> {
    let bytes = store.read(Path::new(SYSTEM_BLOCK_FILE))?;
    Ok(bytes
        .and_then(|bytes| block::read_genesis(&bytes).ok())
        .filter(|block| block.root_group.groups.contains_key("Consortiums"))
        .map(|block| block.channel_id))
}

fn missing_block_problem(channel: &Channel, path: &Path) -> Problem {
    let name = &channel.name;
    let path = path.display();
    let message = format!(
        "`{path}` was not found, but `fabkube.lock` lists it as the genesis block of channel \
         `{name}`"
    );
    let remedy = advice!(
        "restore this file from git, or fetch it from the running channel: {}; if it is in \
         another folder, add `--artifacts-dir DIR`",
        command::on_cluster(format!(
            "channel fetch 0 --channel {name} -o {}",
            command::shell_quoted_path(&path)
        ))
    );
    Problem::new(Code::BlocksElsewhere, message)
        .at(&channel.place)
        .help(help_with_new_network_hint(remedy))
}

fn parse_stored_genesis(
    channel: &Channel,
    path: PathBuf,
    bytes: Vec<u8>,
    lock: &Lock,
    problems: &mut Problems,
) -> Option<StoredGenesis> {
    let place = Place::file(&path);
    let bytes = without_peer_metadata(bytes);
    let hash = sha256(&bytes);
    let channel_lock = lock.channels.get(&channel.name);
    if let Some(locked_hash) = channel_lock.map(|channel_lock| &channel_lock.block_hash)
        && *locked_hash != hash
        && !lock.replaced_blocks.contains(&hash)
    {
        problems.push(changed_block_problem(&channel.name, locked_hash).at(&place));
        return None;
    }

    let replace_help = advice!(
        "replace this file with the genesis block of channel `{}`; if the channel is new, delete \
         the file, and {} creates the block",
        channel.name,
        command::fabkube("render")
    );
    match block::read_genesis(&bytes) {
        Ok(block) if block.channel_id == channel.name => Some(StoredGenesis {
            path,
            bytes,
            group: block.root_group,
            is_unchecked_import: channel_lock.is_some_and(|entry| entry.has_unchecked_rights),
            newest_block: None,
        }),
        Ok(block) => {
            let message = format!(
                "this block belongs to channel `{}`, not to `{}`",
                block.channel_id, channel.name
            );
            // configtxgen takes the system channel's name from its command line, so the user's
            // files may not have it yet.
            let help = match channel.created_by {
                CreatedBy::SystemBlock => help_with_new_network_hint(format!(
                    "write `network: {{systemChannelID: {}}}` in network.yaml",
                    block.channel_id
                )),
                CreatedBy::Block | CreatedBy::Transaction => replace_help,
            };
            let places = [&place, &channel.place];
            problems.report_at_both(Code::BlockOfOtherChannel, places, message, help);
            None
        }
        Err(reason) => {
            let message = format!("this is not a genesis block: {reason}");
            problems.report_at(Code::NotAGenesisBlock, &place, message, replace_help);
            None
        }
    }
}

fn changed_block_problem(channel_name: &str, locked_hash: &str) -> Problem {
    let message = format!(
        "the genesis block of channel `{channel_name}` has changed: its hash is not the one in \
         `fabkube.lock`"
    );
    let restore_help = format!(
        "restore the original block, which has the hash `{locked_hash}`; if another company has \
         also created this channel, see `fabkube explain FK0915`"
    );
    let help = advice!(
        "if this file is the real block of the running channel, from {}, delete the entry of \
         `{channel_name}` under `channels` in `fabkube.lock`\n{}",
        command::on_cluster(format!("channel fetch 0 --channel {channel_name} -o FILE")),
        help_with_new_network_hint(restore_help)
    );
    Problem::new(Code::ChangedBlock, message).help(help)
}

/// The keys of a block's consenters that are nodes of this network. Finds nodes by a consenter's
/// address in the files, else by their names.
fn consenter_keys(
    network: &Network,
    channel: &Channel,
    root_group: &ConfigGroup,
    block_file: &Path,
) -> Vec<KeyInBlock> {
    let mut keys = Vec::new();
    for consenter in consenters(root_group) {
        if !is_project_consenter(&consenter, channel, network) {
            continue;
        }

        let certificates = [
            (ConsenterKeyKind::Tls, &consenter.server_tls_cert),
            (ConsenterKeyKind::Signing, &consenter.identity),
        ];
        for (key_kind, certificate) in certificates {
            if let Some(fingerprint) = key_fingerprint(certificate) {
                keys.push(KeyInBlock {
                    fingerprint,
                    kind: key_kind,
                    consenter_address: consenter.address(),
                    place: Place::file(block_file),
                });
            }
        }
    }
    keys
}

fn is_project_consenter(
    consenter: &smartbft::Consenter,
    channel: &Channel,
    network: &Network,
) -> bool {
    let is_same_address = |address: &HostPort| {
        address.host == consenter.host && u32::from(address.port) == consenter.port
    };
    let configtx_entry = channel.config.consenters().into_iter().find(|entry| {
        is_same_address(&entry.address.written)
            || is_same_address(entry.address.deployed_host_port())
    });
    match configtx_entry {
        Some(entry) => entry.local_node_id().is_some(),
        // configtx.yaml no longer lists the consenter, so look for an orderer with its host.
        None => network
            .nodes()
            .filter(|node| node.role == Role::Orderer)
            .any(|node| node.host == consenter.host || node.sans.contains(&consenter.host)),
    }
}

/// The orgs of this network that have an MSP in the block.
fn own_orgs_in_genesis(channel: &Channel, genesis: &StoredGenesis) -> Vec<OrgInBlock> {
    channel
        .config
        .orgs()
        .filter(|(section, member)| orgs::stored_msp(&genesis.group, section, member).is_some())
        .filter_map(|(_, member)| {
            Some(OrgInBlock {
                org: member.local_org_id()?,
                channel: channel.name.clone(),
                place: Place::file(&genesis.path),
            })
        })
        .collect()
}
