//! Fabric's configtx encoder: creates the genesis block of each channel once, stores it, and reports where the files have changed
//! since. `network` defines the channels; `crypto` provides the public parts of keys.

mod addresses;
mod block;
mod brokers;
mod compare;
mod consensus;
mod creation;
mod delta;
mod deployment;
mod difference;
mod encoder;
mod external;
mod foreign;
mod founding;
mod history;
mod inspect;
mod json;
mod msp;
mod objections;
mod organization;
mod policy;
mod settle;
mod signing;
mod steps;
mod summary;
mod suits;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests_encoding;
#[cfg(test)]
mod tests_history;
#[cfg(test)]
mod tests_reference;
#[cfg(test)]
mod tests_update;
#[cfg(test)]
mod tests_update_kinds;
mod update;
mod wanted;

pub use compare::KnownRoots;
pub use creation::{AnchorsOf, ArtifactFile, anchor_peers, channel_creation, without_time};
pub use deployment::deployment;
pub use external::preflight;
pub use founding::{check_founder, check_founders};
pub use history::{History, history, stored_system_channel};
pub use inspect::{Inspection, inspect};
pub use organization::organization;
pub use policy::endorsement;
pub use signing::{Origin, Signable, Wrapping};
pub use update::{ConsensusState, Current, Form, Target, Update};
pub use wanted::{Extent, Foreign, Wanted, wanted, without_foreign};

use crate::crypto::PublicMaterial;
use crate::diag::{Code, Place, Problem, Problems, Stop};
use crate::fs::Mode;
use crate::lock::{ChannelLock, Lock};
use crate::network::{Address, Channel, HostPort, Network, check_channel_name};
use crate::store::Store;
use sha2::{Digest, Sha256};
use std::path::Path;

/// The form of addresses in a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hosts {
    /// As deployed by `render`.
    Deployed,
    /// As written by the user. configtxgen uses these.
    AsWritten,
}

impl Hosts {
    fn of(self, address: &Address) -> &HostPort {
        match self {
            Hosts::Deployed => address.deployed(),
            Hosts::AsWritten => &address.written,
        }
    }
}

/// The input for encoding a configuration.
#[derive(Clone, Copy)]
pub struct Encoding<'a> {
    pub network: &'a Network,
    pub public: &'a PublicMaterial,
    pub hosts: Hosts,
}

/// The stored genesis blocks of a network.
#[derive(Clone, Debug)]
pub struct Artifacts {
    /// In the order of [`Network::channels_with_block`].
    pub blocks: Vec<ChannelBlock>,
    made: Vec<String>,
}

impl Artifacts {
    /// Adds the blocks to the lock file.
    pub fn remember(&self, lock: &mut Lock) {
        for known in &self.blocks {
            let block = known.sha256.clone();
            lock.channels
                .insert(known.channel.clone(), ChannelLock { block });
        }
    }

    /// The new files, to report to the user.
    pub fn made(&self) -> &[String] {
        &self.made
    }
}

/// The genesis block of a channel.
#[derive(Clone, Debug)]
pub struct ChannelBlock {
    pub channel: String,
    /// Its file in the store: `mychannel.block`.
    pub file: String,
    pub bytes: Vec<u8>,
    /// `sha256:` and the hex SHA-256 of the file.
    pub sha256: String,
}

impl ChannelBlock {
    fn new(channel: &Channel, bytes: Vec<u8>) -> Self {
        Self {
            channel: channel.name.clone(),
            file: channel.file(),
            sha256: sha256(&bytes),
            bytes,
        }
    }
}

/// Returns the genesis block of every channel. Creates and stores missing ones.
pub fn encode(
    network: &Network,
    public: &PublicMaterial,
    history: History<'_>,
    problems: &mut Problems,
) -> Result<Artifacts, Stop> {
    let encoding = Encoding {
        network,
        public,
        hosts: Hosts::Deployed,
    };
    let store = history.store;
    let mut missing = Vec::new();
    for (channel, stored) in network.channels_with_block().zip(&history.blocks) {
        let group = encoder::new_channel_group(channel, encoding, problems)?;
        match stored {
            Some(stored) => compare::check(stored, channel, &group, encoding, problems),
            None => missing.push((channel, group)),
        }
    }
    if let Some(system) = history.former_system {
        for (channel, _) in &missing {
            problems.push(may_run(channel, &system));
        }
    }
    problems.stop_on_errors()?;

    let mut made = Vec::new();
    for (channel, group) in missing {
        let file = channel.file();
        let block = block::genesis(
            &channel.name,
            group,
            network.fabric_version,
            &block::Stamp::now()?,
        );
        store.add(Path::new(&file), &block, Mode::Public)?;
        made.push(store.path(Path::new(&file)).display().to_string());
    }
    if !made.is_empty() {
        store.keep()?;
    }
    let mut blocks = Vec::new();
    for (channel, stored) in network.channels_with_block().zip(history.blocks) {
        let bytes = match stored {
            Some(stored) => stored.bytes,
            None => store.read(Path::new(&channel.file()))?.ok_or_else(|| {
                Stop::Internal(format!(
                    "the block of channel `{}` was written, but cannot be found",
                    channel.name
                ))
            })?,
        };
        blocks.push(ChannelBlock::new(channel, bytes));
    }
    Ok(Artifacts { blocks, made })
}

/// Orderers may have created the channel through a system channel. A second genesis block would split it.
fn may_run(channel: &Channel, system: &str) -> Problem {
    let (name, file) = (&channel.name, channel.file());
    let message = format!(
        "the genesis block of channel `{name}` was not found, but the channel may already be running, because this network had the system channel `{system}`"
    );
    Problem::new(Code::FK0418, message).at(&channel.place).help(format!(
        "if the channel is running, fetch its genesis block with `peer channel fetch 0 {file} -c {name} -o ORDERER:7050`, and move it to `channel-artifacts`; if the channel is new, run `fabkube channel genesis --replace --channel {name}`"
    ))
}

/// The genesis blocks in the store. Channels without one are skipped.
pub fn blocks(network: &Network, store: &Store) -> Result<Vec<ChannelBlock>, Stop> {
    let mut blocks = Vec::new();
    for channel in network.channels_with_block() {
        let bytes = store.read(Path::new(&channel.file()))?;
        blocks.extend(bytes.map(|bytes| ChannelBlock::new(channel, bytes)));
    }
    Ok(blocks)
}

/// The content of a genesis block, for members that did not create it.
pub struct FirstBlock {
    pub channel: String,
    pub addresses: Vec<HostPort>,
    pub orgs: Vec<KnownRoots>,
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
        orgs: compare::known_roots(&group),
    })
}

/// Creates a new genesis block for one channel without storing it. Every call returns another one.
pub fn genesis_block(
    channel: &Channel,
    encoding: Encoding<'_>,
    problems: &mut Problems,
) -> Result<Vec<u8>, Stop> {
    let group = encoder::new_channel_group(channel, encoding, problems)?;
    problems.stop_on_errors()?;
    Ok(block::genesis(
        &channel.name,
        group,
        encoding.network.fabric_version,
        &block::Stamp::now()?,
    ))
}

/// How the lock file identifies a block: `sha256:` and the hex SHA-256.
pub fn sha256(bytes: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(bytes)))
}

/// The content of a file. `None` if it does not exist or is a folder.
fn read_if_exists(path: &Path) -> Result<Option<Vec<u8>>, Stop> {
    if crate::fs::is_dir(path)? {
        return Ok(None);
    }
    Ok(crate::fs::read_if_there(path)?)
}

/// Reads a file that the user named on the command line.
fn file_bytes(path: &Path, problems: &mut Problems) -> Result<Vec<u8>, Stop> {
    if let Some(bytes) = read_if_exists(path)? {
        return Ok(bytes);
    }
    let problem = Problem::new(Code::FK0102, format!("`{}` was not found", path.display()));
    problems.push(problem.at(&Place::file(path)).help("check the path"));
    Err(Stop::Reported)
}
