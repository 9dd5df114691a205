//! Reads the stored genesis blocks and checks them against `fabkube.lock` and the channels in the
//! files. `drift` checks whether their content still matches the files.

use super::genesis::{StoredGenesis, as_created, sha256};
use super::{brokers, followed};
use crate::channel::config::consensus::consenters;
use crate::channel::config::{block, orgs};
use crate::crypto::{ConsenterKeyKind, KeyInBlock, OrgInBlock, key_fingerprint};
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop, start_again_or};
use fabkube_model::lock::{ChannelLock, Lock, OrdererStates};
use fabkube_model::network::{Channel, CreatedBy, HostPort, Network, Role, SYSTEM_BLOCK};
use fabkube_model::store::Store;
use fabkube_model::{advice, command};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The stored genesis blocks of a network, and what they contain.
#[derive(Default)]
pub(crate) struct History {
    /// The channels that have no block yet, not even one that was refused.
    absent: Vec<String>,
    /// The stored genesis block of each channel, in the order of [`Network::channels_with_block`].
    /// `None` if it is missing or was refused.
    pub(super) blocks: Vec<Option<StoredGenesis>>,
    /// The keys of this network's consenters in the stored blocks. They cannot be replaced, because
    /// the blocks contain their certificates.
    pub consenter_keys: Vec<KeyInBlock>,
    /// The orgs of this network whose CAs are in the stored blocks.
    pub orgs_in_blocks: Vec<OrgInBlock>,
    /// The name of the network's former system channel, if the files no longer define one.
    pub(super) former_system: Option<String>,
    /// How the orderers have changed since each genesis block, by channel name: a copy of
    /// [`Lock::orderer_history`].
    pub(super) orderers: BTreeMap<String, OrdererStates>,
}

impl History {
    /// Reports the channels without a block, for a command that must not create one.
    pub(crate) fn require_all(&self, network: &Network, store: &Store, problems: &mut Problems) {
        for channel in self.channels_without_block(network) {
            let message = format!(
                "the genesis block of channel `{}` does not exist yet: `{}`",
                channel.name,
                store.path(channel.file().as_ref()).display()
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

    /// The channels that have never had a block.
    pub(super) fn channels_without_block<'n>(
        &self,
        network: &'n Network,
    ) -> impl Iterator<Item = &'n Channel> {
        network
            .channels_with_block()
            .filter(|channel| self.absent.contains(&channel.name))
    }

    /// Records the hash of each stored genesis block in the lock file.
    pub(crate) fn remember(&self, network: &Network, lock: &mut Lock) {
        for (channel, stored) in network.channels_with_block().zip(&self.blocks) {
            if let Some(stored) = stored {
                let entry = ChannelLock {
                    block: sha256(&stored.bytes),
                    unchecked: stored.is_unchecked,
                };
                lock.channels.insert(channel.name.clone(), entry);
            }
        }
    }
}

/// Reads the stored block of every channel. A block that `fabkube.lock` lists must exist and be
/// unchanged. Errors are only collected, so that the next stage can add those of the keys.
pub(crate) fn history(
    network: &Network,
    store: &Store,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<History, Stop> {
    let mut history = History {
        orderers: lock.orderer_history.clone(),
        ..History::default()
    };
    let is_system = |channel: &Channel| channel.created_by == CreatedBy::SystemBlock;
    if !network.channels.iter().any(is_system) {
        let known = Some(&lock.system_channel).filter(|name| !name.is_empty());
        history.former_system = stored_system_channel(store)?.or(known.cloned());
    }
    for channel in network.channels_with_block() {
        let known = lock.channels.get(&channel.name);
        let file = channel.file();
        let path = store.path(Path::new(&file));
        let bytes = store.read(Path::new(&file))?;
        if bytes.is_none() {
            match known {
                Some(_) => problems.push(lost(channel, &path)),
                // fabkube never creates this block, so only a command that needs it reports it.
                None if channel.followed.is_some() => {}
                None => history.absent.push(channel.name.clone()),
            }
        }
        let mut stored = bytes.and_then(|bytes| stored(channel, path, bytes, known, problems));
        if let Some(stored) = &mut stored {
            stored.newest = followed::newest(channel, &stored.bytes, network, store, problems)?;
        }
        // Names in the block of a followed channel do not show that anything in it is ours.
        if let Some(stored) = &stored
            && channel.followed.is_none()
        {
            brokers::check(stored, channel, network, problems);
            history
                .consenter_keys
                .extend(consenter_keys(network, channel, stored));
            for in_block in orgs_in_blocks(channel, stored) {
                if !history
                    .orgs_in_blocks
                    .iter()
                    .any(|known| known.org == in_block.org)
                {
                    history.orgs_in_blocks.push(in_block);
                }
            }
        }
        history.blocks.push(stored);
    }
    Ok(history)
}

/// The name of the system channel whose genesis block is stored; `None` if there is no such block.
pub(crate) fn stored_system_channel(store: &Store) -> Result<Option<String>, Stop> {
    let bytes = store.read(Path::new(SYSTEM_BLOCK))?;
    let block = bytes.and_then(|bytes| block::read(&bytes).ok());
    Ok(block
        .filter(|block| block.group.groups.contains_key("Consortiums"))
        .map(|block| block.channel_id))
}

fn lost(channel: &Channel, path: &Path) -> Problem {
    let name = &channel.name;
    let path = path.display();
    let message = format!(
        "`{path}` was not found, but `fabkube.lock` lists it as the genesis block of channel \
         `{name}`"
    );
    let help = advice!(
        "restore this file from git, or fetch it from the running channel: {}; if it is in \
         another folder, add `--artifacts-dir DIR`",
        command::on_cluster(format!(
            "channel fetch 0 --channel {name} -o {}",
            command::quoted_path(&path)
        ))
    );
    Problem::new(Code::BlocksElsewhere, message)
        .at(&channel.place)
        .help(start_again_or(help))
}

fn stored(
    channel: &Channel,
    path: PathBuf,
    bytes: Vec<u8>,
    known: Option<&ChannelLock>,
    problems: &mut Problems,
) -> Option<StoredGenesis> {
    let at = Place::file(&path);
    let bytes = as_created(bytes);
    let hash = sha256(&bytes);
    if let Some(ChannelLock { block: known, .. }) = known
        && *known != hash
    {
        let message = format!(
            "the genesis block of channel `{}` has changed: its hash is not the one in \
             `fabkube.lock`",
            channel.name
        );
        let help = format!(
            "restore the original block, which has the hash `{known}`; if another company has \
             also created this channel, see `fabkube explain parties`"
        );
        problems.report_at(Code::ChangedBlock, &at, message, start_again_or(help));
        return None;
    }
    let help = advice!(
        "replace this file with the genesis block of channel `{}`; if the channel is new, delete \
         the file, and {} creates the block",
        channel.name,
        command::fabkube("render")
    );
    match block::read(&bytes) {
        Ok(block) if block.channel_id == channel.name => Some(StoredGenesis {
            path,
            bytes,
            group: block.group,
            is_unchecked: known.is_some_and(|locked| locked.unchecked),
            newest: None,
        }),
        Ok(other) => {
            let message = format!(
                "this block belongs to channel `{}`, not to `{}`",
                other.channel_id, channel.name
            );
            // The channel's name is only on configtxgen's command line, not in any file.
            let help = match channel.created_by {
                CreatedBy::SystemBlock => start_again_or(format!(
                    "write `network: {{systemChannelID: {}}}` in network.yaml",
                    other.channel_id
                )),
                CreatedBy::Block | CreatedBy::Transaction => help,
            };
            let places = [&at, &channel.place];
            problems.report_at_both(Code::BlockOfOtherChannel, places, message, help);
            None
        }
        Err(reason) => {
            let message = format!("this is not a genesis block: {reason}");
            problems.report_at(Code::NotAGenesisBlock, &at, message, help);
            None
        }
    }
}

/// The keys of a block's consenters that are nodes of this network. Finds nodes by a consenter's
/// address in the files, else by their names.
fn consenter_keys(network: &Network, channel: &Channel, stored: &StoredGenesis) -> Vec<KeyInBlock> {
    let mut found = Vec::new();
    for named in consenters(&stored.group) {
        let same =
            |known: &HostPort| known.host == named.host && u32::from(known.port) == named.port;
        let modelled = channel
            .config
            .consenters()
            .into_iter()
            .find(|known| same(&known.address.written) || same(known.address.deployed()));
        let ours = match modelled {
            Some(modelled) => modelled.node().is_some(),
            None => network
                .nodes()
                .filter(|node| node.role == Role::Orderer)
                .any(|node| node.host == named.host || node.sans.contains(&named.host)),
        };
        if !ours {
            continue;
        }

        let keys = [
            (ConsenterKeyKind::Tls, &named.server_tls_cert),
            (ConsenterKeyKind::Signing, &named.identity),
        ];
        for (key, certificate) in keys {
            found.extend(key_fingerprint(certificate).map(|fingerprint| KeyInBlock {
                fingerprint,
                key,
                holder: named.address(),
                place: Place::file(&stored.path),
            }));
        }
    }
    found
}

/// The orgs of this network that have an MSP in the block.
fn orgs_in_blocks(channel: &Channel, stored: &StoredGenesis) -> Vec<OrgInBlock> {
    channel
        .config
        .orgs()
        .filter(|(section, org)| orgs::stored_msp(&stored.group, section, org).is_some())
        .filter_map(|(_, org)| {
            Some(OrgInBlock {
                org: org.org()?,
                channel: channel.name.clone(),
                place: Place::file(&stored.path),
            })
        })
        .collect()
}
